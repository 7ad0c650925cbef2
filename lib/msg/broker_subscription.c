/* msg/broker_subscription.c: who wants what. */
#include <stdlib.h>
#include <string.h>

#include "base/file.h"
#include "msg/broker_internal.h"
#include "msg/pattern.h"

/* To channels. */

static struct sc_broker_pattern *pattern_of(struct sc_router_entry *e)
{
	return SC_CONTAINER_OF(e, struct sc_broker_pattern, entry);
}

static struct sc_broker_subject *subject_of(struct sc_router_entry *e)
{
	return SC_CONTAINER_OF(e, struct sc_broker_subject, entry);
}

static struct sc_broker_pattern *need_pattern(struct sc_broker *b, struct sc_span text)
{
	struct sc_router_entry *found = sc_router_find(&b->patterns, text);
	struct sc_broker_pattern *p;

	if (found)
		return pattern_of(found);
	p = sc_calloc(1, sizeof(*p) + text.len);
	if (!p)
		return NULL;
	memcpy(p->text, text.data, text.len);
	p->entry.pattern = sc_span(p->text, text.len);
	if (sc_router_add(&b->patterns, &p->entry) < 0) {
		free(p);
		return NULL;
	}
	sc_broker_hold(b, sizeof(*p) + text.len);
	return p;
}

static void settle_pattern(struct sc_broker *b, struct sc_broker_pattern *p)
{
	if (p->subjects.table.count)
		return;
	sc_router_remove(&b->patterns, &p->entry);
	sc_broker_unhold(b, sizeof(*p) + p->entry.pattern.len);
	free(p);
}

static struct sc_broker_subject *need_subject(struct sc_broker *b, struct sc_broker_pattern *p,
					      struct sc_span text)
{
	struct sc_router_entry *found = sc_router_find(&p->subjects, text);
	struct sc_broker_subject *s;

	if (found)
		return subject_of(found);
	s = sc_calloc(1, sizeof(*s) + text.len);
	if (!s)
		return NULL;
	memcpy(s->text, text.data, text.len);
	s->entry.pattern = sc_span(s->text, text.len);
	s->channel = p;
	TAILQ_INIT(&s->subscriptions);
	if (sc_router_add(&p->subjects, &s->entry) < 0) {
		free(s);
		return NULL;
	}
	sc_broker_hold(b, sizeof(*s) + text.len);
	return s;
}

static void settle_subject(struct sc_broker *b, struct sc_broker_subject *s)
{
	struct sc_broker_pattern *p = s->channel;

	if (!TAILQ_EMPTY(&s->subscriptions))
		return;
	sc_router_remove(&p->subjects, &s->entry);
	sc_broker_unhold(b, sizeof(*s) + s->entry.pattern.len);
	free(s);
	settle_pattern(b, p);
}

static bool has(const struct sc_broker_endpoint *e, const struct sc_broker_subject *s)
{
	const struct sc_broker_subscription *sub;

	TAILQ_FOREACH(sub, &e->subscriptions, of_endpoint) {
		if (sub->subject == s)
			return true;
	}
	return false;
}

static int add(struct sc_broker *b, struct sc_broker_endpoint *e, struct sc_broker_subject *s)
{
	struct sc_broker_subscription *sub;

	if (has(e, s))
		return 0;
	if (e->subscription_count >= b->o.subscriptions_max)
		return SC_E_BUSY;
	sub = sc_calloc(1, sizeof(*sub));
	if (!sub)
		return SC_E_NOMEM;
	sc_broker_hold(b, sizeof(*sub));
	sub->subject = s;
	sub->endpoint = e;
	TAILQ_INSERT_TAIL(&s->subscriptions, sub, of_subject);
	TAILQ_INSERT_TAIL(&e->subscriptions, sub, of_endpoint);
	e->subscription_count++;
	b->count.subscriptions++;
	return 0;
}

int sc_broker_subscribe(struct sc_broker *b, struct sc_broker_endpoint *e, struct sc_span channel,
			struct sc_span subject)
{
	struct sc_broker_pattern *p = need_pattern(b, channel);
	struct sc_broker_subject *s = p ? need_subject(b, p, subject) : NULL;
	int rc = s ? add(b, e, s) : SC_E_NOMEM;

	if (s)
		settle_subject(b, s);
	else if (p)
		settle_pattern(b, p);
	return rc;
}

bool sc_broker_subscribed(const struct sc_broker *b, const struct sc_broker_endpoint *e,
			  struct sc_span channel, struct sc_span subject)
{
	struct sc_router_entry *p = sc_router_find(&b->patterns, channel);
	struct sc_router_entry *s = p ? sc_router_find(&pattern_of(p)->subjects, subject) : NULL;

	return s && has(e, subject_of(s));
}

static void drop(struct sc_broker *b, struct sc_broker_subscription *sub)
{
	TAILQ_REMOVE(&sub->subject->subscriptions, sub, of_subject);
	TAILQ_REMOVE(&sub->endpoint->subscriptions, sub, of_endpoint);
	sub->endpoint->subscription_count--;
	b->count.subscriptions--;
	settle_subject(b, sub->subject);
	sc_broker_unhold(b, sizeof(*sub));
	free(sub);
}

void sc_broker_unsubscribe(struct sc_broker *b, struct sc_broker_endpoint *e,
			   struct sc_span pattern)
{
	struct sc_broker_subscription *sub, *next;

	for (sub = TAILQ_FIRST(&e->subscriptions); sub; sub = next) {
		struct sc_span text = sub->subject->channel->entry.pattern;

		next = TAILQ_NEXT(sub, of_endpoint);
		if (sc_span_equal(text, pattern) || sc_pattern_match(pattern, text))
			drop(b, sub);
	}
}

bool sc_broker_channel_wanted(const struct sc_broker *b, struct sc_span name)
{
	struct sc_router_entry *e = sc_router_find(&b->patterns, name);

	return e && e->literal;
}

/* To references. */

static struct sc_broker_await *await_of(struct sc_table_entry *e)
{
	return SC_CONTAINER_OF(e, struct sc_broker_await, by_uid);
}

static struct sc_broker_await *find_await(const struct sc_broker *b,
					  const struct sc_broker_endpoint *endpoint,
					  struct sc_span uid)
{
	struct sc_table_entry *e = sc_table_find(&b->awaits, uid);

	while (e && await_of(e)->endpoint != endpoint)
		e = sc_table_find_next(e);
	return e ? await_of(e) : NULL;
}

bool sc_broker_awaits(const struct sc_broker *b, const struct sc_broker_endpoint *e,
		      struct sc_span uid)
{
	return find_await(b, e, uid) != NULL;
}

static void drop_await(struct sc_broker *b, struct sc_broker_await *a)
{
	sc_table_remove(&b->awaits, &a->by_uid);
	sc_heap_remove(&b->expiries, &a->expiry);
	TAILQ_REMOVE(&a->endpoint->awaits, a, of_endpoint);
	a->endpoint->subscription_count--;
	b->count.subscriptions--;
	sc_broker_unhold(b, sizeof(*a) + a->by_uid.key.len);
	free(a);
	if (b->expiries.count == 0)
		sc_heap_done(&b->expiries);
}

/* Those that are over do not count. */
static void drop_expired(struct sc_broker *b, struct sc_broker_endpoint *e)
{
	for (struct sc_broker_await *a = TAILQ_FIRST(&e->awaits), *next; a; a = next) {
		next = TAILQ_NEXT(a, of_endpoint);
		if (a->expires_us <= b->wall_us)
			drop_await(b, a);
	}
}

int sc_broker_await(struct sc_broker *b, struct sc_broker_endpoint *e, struct sc_span uid,
		    int64_t expires_us, bool once)
{
	struct sc_broker_await *a = find_await(b, e, uid);
	bool fresh = !a;

	if (fresh) {
		if (e->subscription_count >= b->o.subscriptions_max)
			drop_expired(b, e);
		if (e->subscription_count >= b->o.subscriptions_max)
			return SC_E_BUSY;
		a = sc_calloc(1, sizeof(*a) + uid.len);
		if (!a)
			return SC_E_NOMEM;
	}
	if (sc_heap_put(&b->expiries, &a->expiry, (uint64_t)expires_us, 0) < 0) {
		free(a); /* only a fresh one can fail */
		return SC_E_NOMEM;
	}
	a->expires_us = expires_us;
	a->once = once;
	if (!fresh)
		return 0;
	sc_broker_hold(b, sizeof(*a) + uid.len);
	a->endpoint = e;
	memcpy(a->uid, uid.data, uid.len);
	sc_table_insert(&b->awaits, &a->by_uid, sc_span(a->uid, uid.len));
	TAILQ_INSERT_TAIL(&e->awaits, a, of_endpoint);
	e->subscription_count++;
	b->count.subscriptions++;
	return 0;
}

void sc_broker_unawait(struct sc_broker *b, struct sc_broker_endpoint *e, struct sc_span uid)
{
	struct sc_broker_await *a = find_await(b, e, uid);

	if (a)
		drop_await(b, a);
}

struct sc_broker_endpoint *sc_broker_await_expire(struct sc_broker *b)
{
	struct sc_heap_item *first = sc_heap_first(&b->expiries);
	struct sc_broker_await *a = first ? SC_CONTAINER_OF(first, struct sc_broker_await, expiry)
					  : NULL;
	struct sc_broker_endpoint *e;

	if (!a || a->expires_us > b->wall_us)
		return NULL;
	e = a->endpoint;
	drop_await(b, a);
	return e;
}

void sc_broker_subscriptions_drop(struct sc_broker *b, struct sc_broker_endpoint *e)
{
	while (!TAILQ_EMPTY(&e->subscriptions))
		drop(b, TAILQ_FIRST(&e->subscriptions));
	while (!TAILQ_EMPTY(&e->awaits))
		drop_await(b, TAILQ_FIRST(&e->awaits));
}

/* Who wants a message. */

struct search {
	struct sc_broker *b;
	struct sc_span subject;
	bool system;
};

static void found(struct sc_broker *b, struct sc_broker_endpoint *e)
{
	if (e->mark == b->mark)
		return;
	e->mark = b->mark;
	if (SC_ARRAY_RESERVE(b->targets, b->target_cap, b->target_count + 1) < 0)
		b->totals.dropped_full++;
	else
		b->targets[b->target_count++] = e;
}

static void found_subject(void *arg, struct sc_router_entry *entry)
{
	struct search *s = arg;
	struct sc_broker_subscription *sub;

	TAILQ_FOREACH(sub, &subject_of(entry)->subscriptions, of_subject)
		found(s->b, sub->endpoint);
}

static void found_channel(void *arg, struct sc_router_entry *entry)
{
	struct search *s = arg;

	if (!s->system || !sc_pattern_leads_wild(entry->pattern))
		sc_router_match(&pattern_of(entry)->subjects, s->subject, found_subject, s);
}

static void find_awaits(struct sc_broker *b, struct sc_span reference)
{
	struct sc_table_entry *e = sc_table_find(&b->awaits, reference), *next;

	for (; e; e = next) {
		struct sc_broker_await *a = await_of(e);

		next = sc_table_find_next(e);
		if (a->expires_us <= b->wall_us)
			continue;
		found(b, a->endpoint);
		if (a->once)
			drop_await(b, a);
	}
}

void sc_broker_targets(struct sc_broker *b, const struct sc_msg *msg)
{
	struct search s = { b, msg->subject, sc_span_is(msg->channel, SC_MSG_SYSTEM) };

	b->mark++;
	b->target_count = 0;
	sc_router_match(&b->patterns, msg->channel, found_channel, &s);
	if (msg->reference.len && b->awaits.count)
		find_awaits(b, msg->reference);
}
