/* capture/pairing.c: see capture/pairing.h. */
#include "capture/pairing.h"

#include <stdlib.h>
#include <sys/param.h>
#include <sys/queue.h>

#include "base/file.h"
#include "base/table.h"
#include "capture/kind.h"

#define GRACE_US SC_PAIRING_GRACE_US
#define SETTLE_US 1000000
#define TRIAL_US 2000000
#define SKEW_US 250000      /* between the channels of one connection, unless more is seen */
#define SKEW_STEP_US 60000  /* a recurring message may pair with a much older copy */
#define OPENING_US 20000000 /* after a subscription, in which snapshots are expected */
#define TIMER_MIN_US 400000
#define STRAY_KEPT_US SC_PAIRING_RARE_US
#define STRAYS_MAX 3
#define IRREGULAR_MAX 20
#define SERIES_MIN 5
#define TRIALS_MAX 10
#define QUEUE_BYTES_MAX (10U << 20)
#define EARLY_BITS (1U << 20)

struct entry {
	struct sc_table_entry by_key; /* first */
	TAILQ_ENTRY(entry) by_time;
	struct sc_pairing_message message;
	uint64_t kind;
	int64_t at_us; /* no two are equal */
	bool is_overdue;
	bool is_expected; /* after a switch, from the new connection */
	bool is_reply;    /* its kind has come once for each heartbeat */
	bool is_periodic; /* as far from the previous one of its kind as that was from its own */
	bool is_first;    /* of its kind on its connection */
	bool is_opening;  /* soon after the subscription */
	bool has_value;
	bool is_early; /* its key was seen before the standby had settled */
	char payload[];
};

/* The unpaired messages of one connection. */
struct queue {
	TAILQ_HEAD(, entry) entries;
	struct sc_table keys;
	size_t bytes;
};

/* What is known of a connection since the standby joined. */
struct side {
	int64_t data_us;   /* its latest row that is no heartbeat */
	int64_t paired_us; /* its latest row that has a twin */
	uint64_t alone;    /* rows that stayed unpaired */
};

struct connection {
	int64_t opened_us, subscribed_us, heartbeat_us;
	uint32_t heartbeats;
};

struct standby {
	int64_t joined_us, settled_us, ready_us; /* each 0 until it is known */
	int64_t checked_us; /* its messages until then were compared before it became ready */
	int64_t skew_us;    /* the most by which a message was overtaken before it paired */
	struct side sides[2];
	uint64_t pairs, unpaired_rows;
	uint64_t matches; /* pairs, including early ones after the first second */
	unsigned trials;
	bool has_private_data;
	bool is_broken; /* a message could not be kept */
};

struct sc_pairing {
	int64_t now_us;
	struct connection connections[2];
	struct queue queues[2];
	struct standby standby;
	struct queue recorded; /* by the former active connection, ahead of the present one */
	int64_t caught_up_us;  /* when that first delivered anything else, or 0 */
	struct sc_kind kinds[SC_KINDS];
	uint64_t novel_pairs;             /* each the first of its kind, and without a value */
	uint8_t early[EARLY_BITS / NBBY]; /* by key */
};

static void put(struct queue *q, struct entry *e)
{
	e->by_key.hash = e->message.key;
	sc_table_add(&q->keys, &e->by_key);
	TAILQ_INSERT_TAIL(&q->entries, e, by_time);
	q->bytes += sizeof(*e) + e->message.payload.len;
}

static struct entry *take(struct queue *q, struct entry *e)
{
	sc_table_remove(&q->keys, &e->by_key);
	TAILQ_REMOVE(&q->entries, e, by_time);
	q->bytes -= sizeof(*e) + e->message.payload.len;
	return e;
}

/* The body may take E out of Q. */
#define FOR_EACH(e, q) \
	for (struct entry * (e) = TAILQ_FIRST(&(q)->entries), *next; \
	     (e) && (next = TAILQ_NEXT(e, by_time), true); (e) = next)

static void clear(struct queue *q)
{
	FOR_EACH(e, q)
		free(take(q, e));
}

static struct entry *find_twin(const struct queue *q, uint64_t key)
{
	struct entry *oldest = NULL;

	for (struct sc_table_entry *t = sc_table_chain(&q->keys, key); t; t = t->next) {
		struct entry *e = (struct entry *)t;
		const bool is_spent = e->is_overdue && (e->is_early || !e->has_value);

		if (t->hash == key && !is_spent && (!oldest || e->at_us < oldest->at_us))
			oldest = e;
	}
	return oldest;
}

static struct sc_kind *kind_of(struct sc_pairing *p, const struct entry *e)
{
	return sc_kind_find(p->kinds, e->kind, p->now_us);
}

static bool is_settled(const struct sc_pairing *p, const struct entry *e)
{
	return p->standby.joined_us && e->at_us > p->standby.settled_us;
}

/* The other connection has delivered later messages, so it is not merely behind. */
static bool is_overtaken(const struct sc_pairing *p, enum sc_side side, const struct entry *e)
{
	return p->standby.sides[side].paired_us - e->at_us > MAX(p->standby.skew_us, SKEW_US);
}

/* Each connection gets its own messages of this kind, and the other one still did. */
static bool is_private(const struct sc_kind *kind, enum sc_side side, const struct entry *e)
{
	const struct sc_kind_side *own = &kind->sides[side], *other = &kind->sides[!side];
	const int64_t interval_us = MAX(own->interval_us, other->interval_us);

	if (kind->is_shared || kind->is_broadcast || !own->alone || !other->alone)
		return false;
	return own->alone / 3 <= other->alone &&
	       e->at_us < other->latest_us + 2 * interval_us + SETTLE_US;
}

/* A late reply to the subscription. Updates that follow it make it stale. */
static bool is_snapshot(struct sc_pairing *p, enum sc_side side, const struct entry *e)
{
	const struct sc_kind *kind = kind_of(p, e);
	const struct sc_kind_side *own = &kind->sides[side];

	if (side == SC_SIDE_ACTIVE || !e->is_opening)
		return false;
	if (e->is_first && kind->paired_us > e->at_us)
		return true; /* some channels begin with their last value */
	if (own->latest_us > p->connections[side].subscribed_us + OPENING_US)
		return false;
	return !kind->is_shared && !kind->is_broadcast &&
	       own->opening <= kind->sides[!side].opening;
}

static bool is_pong(const struct sc_kind *kind, const struct entry *e)
{
	return e->is_reply && !kind->is_unprompted;
}

static bool is_heartbeat(const struct sc_kind *kind, const struct entry *e)
{
	return !kind->is_shared && !kind->is_broadcast && (is_pong(kind, e) || !e->has_value);
}

/* Whether the other connection should get it too, as far as is known. */
static bool is_data(struct sc_pairing *p, enum sc_side side, const struct entry *e)
{
	const struct sc_kind *kind = kind_of(p, e);

	return e->message.is_row && is_settled(p, e) && !e->is_early &&
	       !is_private(kind, side, e) && !is_heartbeat(kind, e) && !is_snapshot(p, side, e);
}

/* It has only part of a series that the active connection got, and is too young for the rest. */
static bool awaits_snapshots(const struct sc_pairing *p)
{
	const int64_t age_us = p->now_us - p->standby.joined_us;

	for (const struct sc_kind *kind = p->kinds; kind < p->kinds + SC_KINDS; kind++) {
		const struct sc_kind_side *all = &kind->sides[SC_SIDE_ACTIVE];
		const struct sc_kind_side *part = &kind->sides[SC_SIDE_STANDBY];
		const int64_t due_us = all->latest_us - p->connections[SC_SIDE_ACTIVE].opened_us;
		const bool is_series = !kind->is_shared && !kind->is_broadcast &&
				       kind->is_unprompted && all->count == all->opening &&
				       p->now_us - part->latest_us > 2 * part->interval_us;

		if (is_series && part->count >= SERIES_MIN && part->count < all->count &&
		    age_us < due_us + GRACE_US)
			return true;
	}
	return false;
}

static bool lacks_channel(struct sc_pairing *p)
{
	unsigned overtaken = 0;

	FOR_EACH(e, &p->queues[SC_SIDE_ACTIVE])
		if (is_overtaken(p, SC_SIDE_ACTIVE, e) && is_data(p, SC_SIDE_ACTIVE, e))
			overtaken += kind_of(p, e)->is_shared ? STRAYS_MAX : 1;
	return overtaken >= STRAYS_MAX;
}

/*
 * A message that recurs unchanged can pair with a copy that only one connection could get, and then
 * stays one step off. The surplus copy shows by being overtaken further than any other message.
 */
static void forget_early(struct sc_pairing *p, enum sc_side side)
{
	const int64_t before_us = p->standby.sides[side].paired_us - p->standby.skew_us * 3 / 2;

	FOR_EACH(e, &p->queues[side])
		if (e->is_early && e->at_us < before_us)
			free(take(&p->queues[side], e));
}

static void continue_trial(struct sc_pairing *p)
{
	struct standby *s = &p->standby;
	const int64_t paired_us = MIN(s->sides[0].paired_us, s->sides[1].paired_us);

	if (s->ready_us || paired_us < s->settled_us + TRIAL_US / 2)
		return;
	forget_early(p, SC_SIDE_ACTIVE);
	forget_early(p, SC_SIDE_STANDBY);
	if (p->now_us < s->settled_us + TRIAL_US || lacks_channel(p) || awaits_snapshots(p))
		return;
	s->ready_us = p->now_us;
	s->checked_us = s->sides[SC_SIDE_STANDBY].paired_us - s->skew_us;
}

/* Numbered pings and unchanged snapshots are equal too, but come at the same age of each connection. */
static void note_pair(struct sc_pairing *p, enum sc_side side, const struct entry *e,
		      const struct entry *twin)
{
	struct standby *s = &p->standby;
	struct sc_kind *kind = kind_of(p, e);
	const int64_t age_us = e->at_us - p->connections[side].opened_us;
	const int64_t twin_age_us = twin->at_us - p->connections[!side].opened_us;
	const int64_t overtaken_us = s->sides[!side].paired_us - twin->at_us;
	const bool has_same_age = llabs(age_us - twin_age_us) < SKEW_US;
	const bool is_in_step = !is_overtaken(p, !side, twin);
	const bool is_new = kind->paired_us && kind->paired_key != e->message.key;

	if (!is_pong(kind, e) && !twin->is_overdue) {
		kind->is_broadcast |= e->has_value && !has_same_age && is_in_step && s->pairs;
		kind->is_shared |= is_new && (is_in_step || !has_same_age);
	}
	if (!twin->is_overdue && kind->is_shared)
		s->skew_us = MAX(s->skew_us, MIN(overtaken_us, s->skew_us + SKEW_STEP_US));
	p->novel_pairs += e->is_first && !kind->paired_us && !e->has_value && !has_same_age;
	kind->paired_key = e->message.key;
	kind->paired_us = (side == SC_SIDE_STANDBY ? e : twin)->at_us;
	kind->sides[side].alone = kind->sides[!side].alone = 0;
	if (is_heartbeat(kind, e) && is_pong(kind, e) && s->pairs)
		return; /* equal pongs do not show how far a connection has come */
	s->sides[side].paired_us = e->at_us;
	s->sides[!side].paired_us = MAX(s->sides[!side].paired_us, twin->at_us);
	s->pairs++;
}

static void pair(struct sc_pairing *p, enum sc_side side, const struct entry *e, struct entry *twin)
{
	p->standby.unpaired_rows -= (side == SC_SIDE_STANDBY ? e : twin)->message.is_row;
	if (e->message.is_row && !e->is_early && !twin->is_early)
		note_pair(p, side, e, twin);
	if (e->message.is_row && e->has_value && twin->at_us > p->standby.joined_us + SETTLE_US)
		p->standby.matches++;
	free(take(&p->queues[!side], twin));
}

static void keep(struct sc_pairing *p, enum sc_side side, const struct entry *e)
{
	/* Only these can be recorded. Of the others, short ones serve to explain a difference. */
	const bool is_needed = side == SC_SIDE_STANDBY && is_settled(p, e);
	struct queue *q = &p->queues[side];
	const bool is_sample = p->standby.joined_us &&
			       q->bytes + e->message.payload.len < QUEUE_BYTES_MAX / 4;
	const size_t len = is_needed || is_sample ? e->message.payload.len : 0;
	const size_t limit = side == SC_SIDE_STANDBY ? 2 * QUEUE_BYTES_MAX : QUEUE_BYTES_MAX;
	struct entry *copy = q->bytes < limit ? sc_malloc(sizeof(*e) + len) : NULL;

	if (!copy) {
		p->standby.is_broken = p->standby.joined_us != 0;
		return;
	}
	*copy = *e;
	if (len)
		memcpy(copy->payload, e->message.payload.data, len);
	copy->message.payload = sc_span(copy->payload, len);
	put(q, copy);
}

static void settle(struct sc_pairing *p)
{
	p->standby.settled_us = p->now_us + SETTLE_US;
	p->standby.ready_us = 0;
	memset(p->early, 0, sizeof(p->early));
	for (size_t side = 0; side < SC_COUNT(p->queues); side++) {
		FOR_EACH(e, &p->queues[side]) {
			setbit(p->early, e->message.key % EARLY_BITS);
			e->is_early = true;
		}
	}
}

static void join(struct sc_pairing *p)
{
	p->standby.joined_us = p->now_us;
	for (struct sc_kind *kind = p->kinds; kind < p->kinds + SC_KINDS; kind++)
		if (kind->is_shared)
			kind->is_shared = kind->is_broadcast;
	settle(p);
}

static struct entry observe(struct sc_pairing *p, enum sc_side side,
			    const struct sc_pairing_message *m)
{
	struct entry e = { .message = *m,
			   .kind = sc_kind_of(m->binary ? SC_SPAN("") : m->payload),
			   .at_us = ++p->now_us,
			   .has_value = m->binary || sc_kind_has_value(m->payload) };
	struct connection *from = &p->connections[side];
	struct sc_kind *kind = kind_of(p, &e);
	struct sc_kind_side *seen = &kind->sides[side];
	const int64_t interval_us = e.at_us - seen->latest_us;

	if (!from->opened_us)
		from->opened_us = from->subscribed_us = e.at_us;
	e.is_first = !seen->latest_us;
	e.has_value |= e.is_first && p->novel_pairs >= STRAYS_MAX; /* the feed is prose */
	e.is_opening = e.at_us - from->subscribed_us < OPENING_US;
	e.is_reply = from->heartbeats == seen->heartbeat + 1 &&
		     e.at_us - from->heartbeat_us < GRACE_US;
	e.is_periodic = interval_us > TIMER_MIN_US &&
			llabs(interval_us - seen->interval_us) < interval_us / 8;
	seen->latest_us = e.at_us;
	seen->interval_us = interval_us;
	seen->heartbeat = from->heartbeats;
	seen->opening += e.is_opening;
	kind->is_unprompted |= ++seen->count > from->heartbeats;
	return e;
}

void sc_pairing_add(struct sc_pairing *p, enum sc_side side, const struct sc_pairing_message *m)
{
	struct entry e = observe(p, side, m);
	struct entry *twin = find_twin(&p->queues[!side], m->key);

	if (side == SC_SIDE_STANDBY && !p->standby.joined_us)
		join(p);
	if (!is_settled(p, &e))
		setbit(p->early, m->key % EARLY_BITS);
	e.is_early = !p->standby.ready_us && isset(p->early, m->key % EARLY_BITS);
	if (m->is_row && !is_heartbeat(kind_of(p, &e), &e))
		p->standby.sides[side].data_us = e.at_us;
	p->standby.unpaired_rows += side == SC_SIDE_STANDBY && m->is_row;
	if (twin)
		pair(p, side, &e, twin);
	else
		keep(p, side, &e);
}

static void note_overdue(struct sc_pairing *p, enum sc_side side, struct entry *e)
{
	struct standby *s = &p->standby;
	struct sc_kind *kind = kind_of(p, e);
	const bool is_new_timer = e->is_opening && kind->sides[side].alone < 2 && s->ready_us;
	const bool may_be_own = e->is_periodic || is_new_timer;
	const bool is_past_on_other = kind->sides[!side].latest_us < s->joined_us;

	e->is_overdue = true;
	if (!s->joined_us || !e->message.is_row || is_heartbeat(kind, e))
		return;
	if (!(s->matches && may_be_own) && !(is_past_on_other && is_snapshot(p, side, e)))
		s->sides[side].alone += e->at_us > s->joined_us + SETTLE_US;
	kind->sides[side].alone += !e->is_early;
	if (side == SC_SIDE_ACTIVE || !is_private(kind, side, e) || is_snapshot(p, side, e))
		return;
	if (e->is_periodic)
		kind->irregular -= kind->irregular > 0;
	else if (++kind->irregular >= IRREGULAR_MAX)
		s->has_private_data = true;
}

/* The other connection got something else in its place, as when a feed batches for each one. */
static bool has_substitute(struct sc_pairing *p, enum sc_side side, const struct entry *e)
{
	FOR_EACH(other, &p->queues[!side])
		if (other->kind == e->kind && is_overtaken(p, !side, other) &&
		    is_data(p, !side, other))
			return true;
	return false;
}

static enum sc_pairing_verdict blame(struct sc_pairing *p, enum sc_side side, const struct entry *e)
{
	const enum sc_pairing_verdict failure = side == SC_SIDE_STANDBY ? SC_PAIRING_ACTIVE_FAILS
									: SC_PAIRING_STANDBY_FAILS;
	struct standby *s = &p->standby;

	if (side == SC_SIDE_STANDBY && !s->ready_us && p->now_us - e->at_us < STRAY_KEPT_US)
		return SC_PAIRING_FINE; /* the active connection may have a backlog */
	if (s->sides[!side].data_us < e->at_us)
		return failure;
	if (!s->ready_us) { /* a feed may take long to subscribe to many channels */
		if (side == SC_SIDE_STANDBY || !s->pairs)
			return SC_PAIRING_FINE;
		settle(p);
		return ++s->trials < TRIALS_MAX ? SC_PAIRING_FINE : failure;
	}
	return has_substitute(p, side, e) ? SC_PAIRING_DIFFERENT : failure;
}

static bool is_missing(struct sc_pairing *p, enum sc_side side, const struct entry *e)
{
	const bool may_be_last_value = side == SC_SIDE_STANDBY && e->is_first && e->is_opening;

	return (kind_of(p, e)->is_shared && !may_be_last_value) ||
	       p->now_us - e->at_us > STRAY_KEPT_US;
}

/* The other connection's timer may not have fired yet. */
static bool may_be_private(const struct sc_kind *kind, enum sc_side side, const struct entry *e)
{
	const bool recurs = !e->is_first || kind->sides[!side].latest_us;

	return recurs && !kind->is_broadcast && kind->sides[side].alone < STRAYS_MAX;
}

/* What looks like the standby's own may yet turn out to be the start of an omitted channel. */
static bool is_worth_keeping(struct sc_pairing *p, enum sc_side side, const struct entry *e)
{
	return side == SC_SIDE_STANDBY && is_settled(p, e) &&
	       p->now_us - e->at_us < STRAY_KEPT_US && p->queues[side].bytes < QUEUE_BYTES_MAX / 4;
}

static enum sc_pairing_verdict judge_side(struct sc_pairing *p, enum sc_side side)
{
	enum sc_pairing_verdict verdict = SC_PAIRING_FINE;
	unsigned strays = 0;

	FOR_EACH(e, &p->queues[side]) {
		bool has_begun_since;

		if (verdict != SC_PAIRING_FINE || p->now_us - e->at_us < GRACE_US)
			break;
		if (!e->is_overdue)
			note_overdue(p, side, e);
		has_begun_since = side == SC_SIDE_ACTIVE && !kind_of(p, e)->sides[side].alone;
		if (has_begun_since || !is_data(p, side, e)) {
			if (!is_worth_keeping(p, side, e))
				free(take(&p->queues[side], e));
			continue;
		}
		strays += !may_be_private(kind_of(p, e), side, e);
		if (is_missing(p, side, e) || strays >= STRAYS_MAX)
			verdict = blame(p, side, e);
	}
	return verdict;
}

/* True if twins of data have failed to come. Then later messages may be missing too. */
static bool expire_recorded(struct sc_pairing *p)
{
	bool has_skipped = false;

	if (!p->caught_up_us || p->now_us - p->caught_up_us < GRACE_US)
		return false;
	FOR_EACH(e, &p->recorded)
		has_skipped |= e->is_expected;
	clear(&p->recorded);
	return has_skipped;
}

enum sc_pairing_verdict sc_pairing_judge(struct sc_pairing *p)
{
	const struct standby *s = &p->standby;
	enum sc_pairing_verdict verdict;

	if (expire_recorded(p))
		return SC_PAIRING_GAP;
	if (s->is_broken || p->queues[SC_SIDE_STANDBY].bytes > QUEUE_BYTES_MAX * 3 / 2)
		return SC_PAIRING_FULL;
	verdict = judge_side(p, SC_SIDE_ACTIVE);
	if (verdict == SC_PAIRING_FINE)
		verdict = judge_side(p, SC_SIDE_STANDBY);
	if (s->has_private_data ||
	    MIN(s->sides[0].alone, s->sides[1].alone) >= s->matches + STRAYS_MAX)
		return SC_PAIRING_DIFFERENT;
	if (verdict == SC_PAIRING_FINE)
		continue_trial(p);
	return verdict;
}

bool sc_pairing_is_recorded(struct sc_pairing *p, uint64_t key)
{
	struct entry *twin = find_twin(&p->recorded, key);

	if (!twin) {
		p->caught_up_us = p->caught_up_us ? p->caught_up_us : p->now_us;
		return false;
	}
	free(take(&p->recorded, twin));
	return true;
}

/* The first of the standby's data without which the active connection has continued, or NULL. */
static const struct entry *first_omitted(struct sc_pairing *p)
{
	FOR_EACH(e, &p->queues[SC_SIDE_STANDBY])
		if (is_overtaken(p, SC_SIDE_STANDBY, e) && is_data(p, SC_SIDE_STANDBY, e))
			return e;
	return NULL;
}

/* What a switch drops as a snapshot may be data, if it keeps coming or is close to omitted data. */
static bool has_doubtful_snapshot(struct sc_pairing *p, const struct entry *omitted)
{
	FOR_EACH(e, &p->queues[SC_SIDE_STANDBY]) {
		const struct sc_kind *kind = kind_of(p, e);
		const struct sc_kind_side *own = &kind->sides[SC_SIDE_STANDBY];
		const bool is_on_active = kind->sides[SC_SIDE_ACTIVE].latest_us >
					  e->at_us - SETTLE_US;
		const bool keeps_coming = kind->paired_us < e->at_us && own->latest_us > e->at_us &&
					  !is_private(kind, SC_SIDE_STANDBY, e) &&
					  own->opening != kind->sides[SC_SIDE_ACTIVE].opening;

		if (!e->message.is_row || !is_snapshot(p, SC_SIDE_STANDBY, e) ||
		    !is_settled(p, e) || !is_overtaken(p, SC_SIDE_STANDBY, e))
			continue;
		if (is_heartbeat(kind, e) || is_on_active)
			continue;
		if (keeps_coming || (omitted && e->at_us > omitted->at_us - GRACE_US))
			return true;
	}
	return false;
}

/* An omitted channel must have been on both connections, and still when the standby became ready. */
bool sc_pairing_is_seamless(struct sc_pairing *p)
{
	const struct entry *omitted = first_omitted(p);

	if (has_doubtful_snapshot(p, omitted) ||
	    (omitted && omitted->at_us < p->standby.checked_us))
		return false;
	FOR_EACH(e, &p->queues[SC_SIDE_STANDBY])
		if (is_overtaken(p, SC_SIDE_STANDBY, e) && is_data(p, SC_SIDE_STANDBY, e) &&
		    kind_of(p, e)->paired_us > p->standby.settled_us)
			return true;
	return !omitted;
}

static bool is_to_record(struct sc_pairing *p, const struct entry *e)
{
	const struct standby *s = &p->standby;
	const int64_t followed_us = s->sides[SC_SIDE_STANDBY].paired_us - e->at_us;

	if (!is_settled(p, e))
		return false;
	if (is_snapshot(p, SC_SIDE_STANDBY, e))
		return followed_us < s->skew_us;
	if (is_private(kind_of(p, e), SC_SIDE_STANDBY, e))
		return followed_us < 0;
	return !is_overtaken(p, SC_SIDE_STANDBY, e) || !is_heartbeat(kind_of(p, e), e);
}

/* Unused slots are not written, so that they take no memory. */
static void promote_standby(struct sc_pairing *p)
{
	clear(&p->queues[SC_SIDE_ACTIVE]);
	p->connections[SC_SIDE_ACTIVE] = p->connections[SC_SIDE_STANDBY];
	for (struct sc_kind *kind = p->kinds; kind < p->kinds + SC_KINDS; kind++)
		if (kind->id)
			kind->sides[SC_SIDE_ACTIVE] = kind->sides[SC_SIDE_STANDBY];
}

void sc_pairing_switch(struct sc_pairing *p, sc_pairing_visit *record, void *arg)
{
	FOR_EACH(e, &p->queues[SC_SIDE_STANDBY])
		if (is_to_record(p, e))
			record(arg, &e->message);
	clear(&p->recorded);
	FOR_EACH(e, &p->queues[SC_SIDE_ACTIVE]) {
		const struct sc_kind *kind = kind_of(p, e);
		const bool is_for_both = is_data(p, SC_SIDE_ACTIVE, e);

		e->is_expected = is_for_both && (kind->is_shared || kind->is_broadcast);
		if (is_for_both || !is_overtaken(p, SC_SIDE_ACTIVE, e))
			put(&p->recorded, take(&p->queues[SC_SIDE_ACTIVE], e));
	}
	promote_standby(p);
	p->caught_up_us = 0;
	sc_pairing_leave(p);
}

void sc_pairing_leave(struct sc_pairing *p)
{
	clear(&p->queues[SC_SIDE_STANDBY]);
	p->standby = (struct standby){ .joined_us = 0 };
	p->connections[SC_SIDE_STANDBY] = (struct connection){ .opened_us = 0 };
	for (struct sc_kind *kind = p->kinds; kind < p->kinds + SC_KINDS; kind++) {
		if (!kind->id)
			continue;
		kind->sides[SC_SIDE_STANDBY] = (struct sc_kind_side){ .alone = 0 };
		kind->sides[SC_SIDE_ACTIVE].alone = kind->irregular = 0;
	}
}

void sc_pairing_restart(struct sc_pairing *p)
{
	clear(&p->recorded);
	sc_pairing_leave(p);
	promote_standby(p); /* which is empty now */
}

bool sc_pairing_has_surplus(struct sc_pairing *p, int64_t age_us)
{
	FOR_EACH(e, &p->queues[SC_SIDE_STANDBY])
		if (p->now_us - e->at_us >= age_us && is_data(p, SC_SIDE_STANDBY, e))
			return true;
	return p->standby.ready_us && has_doubtful_snapshot(p, NULL);
}

void sc_pairing_each(const struct sc_pairing *p, enum sc_side side, sc_pairing_visit *visit,
		     void *arg)
{
	FOR_EACH(e, &p->queues[side])
		if (e->message.is_row && e->message.payload.len && !e->is_overdue)
			visit(arg, &e->message);
}

void sc_pairing_advance(struct sc_pairing *p, int64_t elapsed_us)
{
	p->now_us += elapsed_us;
}

void sc_pairing_subscribed(struct sc_pairing *p)
{
	p->connections[SC_SIDE_STANDBY].subscribed_us = p->now_us;
	if (p->standby.joined_us)
		settle(p);
}

void sc_pairing_sent_heartbeat(struct sc_pairing *p, enum sc_side side)
{
	p->connections[side].heartbeat_us = p->now_us;
	p->connections[side].heartbeats++;
}

bool sc_pairing_is_ready(const struct sc_pairing *p)
{
	return p->standby.ready_us && !p->standby.is_broken;
}

bool sc_pairing_has_pairs(const struct sc_pairing *p)
{
	return p->standby.pairs > 0;
}

uint64_t sc_pairing_unpaired_rows(const struct sc_pairing *p)
{
	return p->standby.unpaired_rows;
}

struct sc_pairing *sc_pairing_new(void)
{
	struct sc_pairing *p = sc_calloc(1, sizeof(*p));

	if (!p)
		return NULL;
	TAILQ_INIT(&p->queues[SC_SIDE_ACTIVE].entries);
	TAILQ_INIT(&p->queues[SC_SIDE_STANDBY].entries);
	TAILQ_INIT(&p->recorded.entries);
	return p;
}

void sc_pairing_free(struct sc_pairing *p)
{
	if (!p)
		return;
	sc_pairing_restart(p);
	sc_table_done(&p->queues[SC_SIDE_ACTIVE].keys);
	sc_table_done(&p->queues[SC_SIDE_STANDBY].keys);
	sc_table_done(&p->recorded.keys);
	free(p);
}
