/* cluster/balancer.c: see cluster/balancer.h. */
#include "cluster/balancer.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/sys.h"
#include "base/thread.h"
#include "cluster/balance.h"
#include "cluster/roster.h"

#define TICK_MS 50
#define LIST_MIN_MS 200  /* between listings while shards are expected to move */
#define LIST_MAX_MS 3000 /* otherwise, however long the TTL is */
#define SLACK_MS 1000
#define ADOPTION_TTLS 20 /* then an adopted shard is offered to the others again */

struct watch {
	uint64_t size, losses; /* at the last look */
	bool stalled;
	int64_t free_since_ms; /* 0: it is not free */
	int64_t claim_after_ms, adopted_until_ms;
};

struct sc_balancer {
	struct sc_balancer_options o;
	pthread_t thread;
	bool has_thread;

	/* The thread's. */
	struct sc_store *store;
	struct sc_roster roster;
	struct watch *watches;
	struct sc_balance_shard *plan;
	unsigned first;
	int64_t interval_ms; /* of listings: a fifth of the shortest TTL */
	int64_t announce_ms, list_began_ms;
	int64_t expecting_until_ms; /* other nodes may be handing over shards */
	bool hurried;

	pthread_mutex_t lock; /* for all that follows */
	pthread_cond_t changed;
	bool draining;
	bool quiet; /* the last plan left nothing to claim or open */
	unsigned nodes;
	int64_t contact_ms;
	uint64_t errors;
};

/* The time in which every node notices a change and acts on it. */
static int64_t reaction_ms(const struct sc_balancer *b)
{
	return 2 * b->interval_ms + SLACK_MS;
}

/* A renewal changes a lease's ETag but rarely its size. A release changes the size, and a takeover
 * follows a stall. A change that escapes this is found by the first request that it misdirects. */
static void review_lease(struct sc_balancer *b, unsigned shard)
{
	const struct sc_roster_version *listed = &b->roster.leases[shard];
	struct watch *w = &b->watches[shard];
	struct sc_tenure_status s;
	bool stalled, suspect;

	sc_tenure_status(b->o.tenures[shard], &s);
	if (s.record.holder[0])
		b->interval_ms = MIN(b->interval_ms, s.record.ttl_ms / 5);
	stalled = b->roster.listed_ms - listed->since_ms > s.record.ttl_ms * 3 / 10;
	suspect = stalled || w->stalled || listed->size != w->size || !s.record.holder[0];
	if (s.step_failed || (suspect && !sc_lease_same_etag(s.etag, listed->etag)))
		sc_tenure_refresh(b->o.tenures[shard]);
	w->size = listed->size;
	w->stalled = stalled && s.record.holder[0];
}

static int list(struct sc_balancer *b, struct sc_err *err)
{
	unsigned nodes = b->roster.live;
	int rc;

	b->list_began_ms = sc_lease_clock_ms();
	rc = sc_roster_list(&b->roster, err);
	if (rc < 0)
		return rc;
	b->interval_ms = MIN(b->o.ttl_ms / 5, LIST_MAX_MS);
	for (unsigned i = 0; i < b->o.shards; i++)
		review_lease(b, i);
	if (b->roster.live != nodes)
		b->expecting_until_ms = b->roster.listed_ms + reaction_ms(b);
	return 0;
}

static int make_requests(struct sc_balancer *b, struct sc_err *err)
{
	int64_t now_ms = sc_lease_clock_ms(), contact_ms = 0;
	int64_t interval_ms = b->hurried ? MIN(LIST_MIN_MS, b->interval_ms) : b->interval_ms;
	int rc = 0;

	if (now_ms >= b->announce_ms) {
		rc = sc_roster_announce(&b->roster, err);
		b->announce_ms = now_ms + b->o.ttl_ms / (rc < 0 ? 10 : 5);
		contact_ms = rc < 0 ? 0 : now_ms;
	}
	if (rc == 0 && now_ms >= b->list_began_ms + interval_ms)
		rc = list(b, err);
	pthread_mutex_lock(&b->lock);
	b->nodes = b->roster.live;
	b->contact_ms = MAX(b->contact_ms, contact_ms);
	b->errors += rc < 0;
	pthread_mutex_unlock(&b->lock);
	return rc;
}

static enum sc_balance_state assess(struct sc_balancer *b, unsigned shard,
				    const struct sc_tenure_status *s, int64_t now_ms)
{
	struct watch *w = &b->watches[shard];
	bool expired = w->stalled && now_ms >= b->roster.leases[shard].since_ms + s->record.ttl_ms;

	/* Long enough for a node at its quota to adopt the shard. */
	if (s->losses != w->losses && s->open_failed && b->roster.live > 1)
		w->claim_after_ms = now_ms + 2 * reaction_ms(b);
	w->losses = s->losses;
	if (s->claiming || s->leaving || (s->record.holder[0] && !expired && !s->abandoned))
		w->free_since_ms = 0;
	else if (!w->free_since_ms)
		w->free_since_ms = now_ms;
	if (s->leaving)
		return SC_BALANCE_LEAVING;
	if (s->claiming)
		return now_ms < w->adopted_until_ms ? SC_BALANCE_ADOPTED : SC_BALANCE_HELD;
	if (!w->free_since_ms || s->resting || now_ms < w->claim_after_ms)
		return SC_BALANCE_FOREIGN;
	return now_ms - w->free_since_ms < reaction_ms(b) ? SC_BALANCE_FREE : SC_BALANCE_ORPHANED;
}

static void act(struct sc_balancer *b, unsigned shard, int64_t now_ms)
{
	const struct sc_roster_version *listed = &b->roster.leases[shard];
	enum sc_balance_action action = b->plan[shard].action;
	struct watch *w = &b->watches[shard];

	if (action == SC_BALANCE_YIELD) {
		sc_tenure_yield(b->o.tenures[shard]);
		return;
	}
	sc_tenure_claim(b->o.tenures[shard], listed->etag, listed->since_ms);
	w->adopted_until_ms = action == SC_BALANCE_ADOPT ? now_ms + ADOPTION_TTLS * b->o.ttl_ms : 0;
	w->claim_after_ms = now_ms + MAX(b->interval_ms / 2, LIST_MIN_MS);
	b->expecting_until_ms = now_ms + reaction_ms(b);
}

/* Returns whether nothing is being claimed or opened. */
static bool rebalance(struct sc_balancer *b)
{
	int64_t now_ms = sc_lease_clock_ms();
	bool quiet = true, newly_free = false;
	unsigned room;

	for (unsigned i = 0; i < b->o.shards; i++) {
		struct sc_tenure_status s;

		sc_tenure_status(b->o.tenures[i], &s);
		if (s.abandoned)
			sc_roster_dismiss(&b->roster, s.record.url, s.record.ttl_ms);
		b->plan[i].state = assess(b, i, &s, now_ms);
		quiet &= !s.claiming || s.role == SC_TENURE_OWNER;
		newly_free |= b->plan[i].state == SC_BALANCE_FREE &&
			      now_ms - b->watches[i].free_since_ms < SLACK_MS;
	}
	room = sc_balance_plan(b->plan, b->o.shards, b->roster.live, b->first);
	for (unsigned i = 0; i < b->o.shards; i++) {
		if (b->plan[i].action == SC_BALANCE_KEEP)
			continue;
		act(b, i, now_ms);
		quiet = false;
	}
	/* A shard that has just become free may belong to a node that is withdrawing. */
	b->hurried = newly_free || (room > 0 && now_ms < b->expecting_until_ms);
	return quiet;
}

static void *run(void *arg)
{
	struct sc_balancer *b = arg;
	struct sc_err err;

	pthread_mutex_lock(&b->lock);
	while (!b->draining) {
		bool quiet;

		pthread_mutex_unlock(&b->lock);
		if (make_requests(b, &err) < 0)
			b->o.warn(b->o.arg, &err);
		quiet = rebalance(b);
		pthread_mutex_lock(&b->lock);
		b->quiet = quiet;
		pthread_cond_broadcast(&b->changed);
		if (!b->draining)
			sc_cond_wait_ms(&b->changed, &b->lock, TICK_MS);
	}
	pthread_mutex_unlock(&b->lock);
	if (sc_roster_withdraw(&b->roster, &err) < 0)
		b->o.warn(b->o.arg, &err);
	return NULL;
}

int sc_balancer_open(const struct sc_balancer_options *options, struct sc_balancer **ret_balancer,
		     struct sc_err *err)
{
	struct sc_balancer *b = sc_calloc(1, sizeof(*b));
	int rc;

	if (!b)
		return sc_err_nomem(err, "cannot open the store");
	b->o = *options;
	b->nodes = 1;
	b->first = (unsigned)sc_random_below(options->shards);
	b->interval_ms = MIN(options->ttl_ms / 5, LIST_MAX_MS);
	b->list_began_ms = -LIST_MAX_MS;
	b->watches = sc_calloc(options->shards, sizeof(*b->watches));
	b->plan = sc_calloc(options->shards, sizeof(*b->plan));
	pthread_mutex_init(&b->lock, NULL);
	pthread_cond_init(&b->changed, NULL);
	rc = b->watches && b->plan
		     ? sc_lease_open_store(options->store, options->ttl_ms, &b->store, err)
		     : sc_err_nomem(err, "cannot open the store");
	if (rc == 0)
		rc = sc_roster_init(&b->roster, b->store, options->shards, options->url,
				    options->ttl_ms, err);
	if (rc < 0)
		sc_balancer_close(b);
	else
		*ret_balancer = b;
	return rc;
}

static int start_thread(struct sc_balancer *b, struct sc_err *err)
{
	int rc = make_requests(b, err);

	if (rc == SC_E_TIMEOUT || rc == SC_E_UNAVAILABLE)
		b->o.warn(b->o.arg, err);
	else if (rc < 0)
		return rc;
	rc = sc_thread_start(&b->thread, run, b);
	b->has_thread = rc == 0;
	return rc ? sc_err_sys(err, SC_E_INTERNAL, rc, "cannot start a thread") : 0;
}

int sc_balancer_start(struct sc_balancer *b, struct sc_err *err)
{
	int64_t until_ms = sc_lease_clock_ms() + SC_TENURE_START_MS;
	int rc = 0;

	for (unsigned i = 0; rc == 0 && i < b->o.shards; i++)
		rc = sc_tenure_start(b->o.tenures[i], err);
	if (rc == 0)
		rc = start_thread(b, err);
	pthread_mutex_lock(&b->lock);
	while (rc == 0 && !b->quiet && sc_lease_clock_ms() < until_ms)
		sc_cond_wait_ms(&b->changed, &b->lock, TICK_MS);
	pthread_mutex_unlock(&b->lock);
	for (unsigned i = 0; rc == 0 && i < b->o.shards; i++)
		rc = sc_tenure_end_start(b->o.tenures[i], err);
	return rc;
}

void sc_balancer_drain(struct sc_balancer *b)
{
	pthread_mutex_lock(&b->lock);
	b->draining = true;
	pthread_cond_broadcast(&b->changed);
	pthread_mutex_unlock(&b->lock);
}

void sc_balancer_close(struct sc_balancer *b)
{
	if (!b)
		return;
	sc_balancer_drain(b);
	if (b->has_thread)
		pthread_join(b->thread, NULL);
	sc_roster_done(&b->roster);
	sc_store_close(b->store);
	pthread_cond_destroy(&b->changed);
	pthread_mutex_destroy(&b->lock);
	free(b->watches);
	free(b->plan);
	free(b);
}

void sc_balancer_status(struct sc_balancer *b, struct sc_balancer_status *ret_status)
{
	pthread_mutex_lock(&b->lock);
	*ret_status = (struct sc_balancer_status){
		.nodes = b->nodes,
		.quota = sc_balance_quota(b->o.shards, b->nodes),
		.unreachable = sc_lease_clock_ms() - b->contact_ms >= b->o.ttl_ms * 4 / 5,
		.errors = b->errors,
	};
	pthread_mutex_unlock(&b->lock);
}
