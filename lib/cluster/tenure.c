/* cluster/tenure.c: see cluster/tenure.h. */
#include "cluster/tenure.h"

#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/sys.h"
#include "base/thread.h"

#define CHECK_MS 100   /* between checks of an open term */
#define REFRESH_MS 200 /* at least, between reads of the lease that requests cause */
#define IDLE_MS 3600000
#define PROBATION_MS 60000 /* a second failure within this time may be the fault of this node */
#define YIELD_MAX_MS 5000

struct sc_tenure {
	struct sc_tenure_options o;
	struct sc_lease lease; /* the lease thread's, with a store handle of its own */
	pthread_t lease_thread, term_thread;
	bool has_lease_thread, has_term_thread;

	pthread_mutex_t lock; /* for all that follows */
	pthread_cond_t changed;
	struct sc_lease_record record;
	char etag[SC_STORE_ETAG_SIZE];
	int64_t valid_until_ms;
	int64_t contact_ms;     /* the start of the last lease step that succeeded */
	int64_t claim_after_ms; /* until then, the other nodes get their chance first */
	int64_t probation_until_ms;
	size_t references;
	bool in_term, lending, lost;
	bool refresh, draining, finished;
	bool open_failed, step_failed, store_gone, abandoned;
	atomic_bool rolled_back;
	bool opened;   /* in any term */
	bool claiming; /* if directed */
	char listed_etag[SC_STORE_ETAG_SIZE];
	int64_t listed_ms;
	bool settled; /* the first attempt to become the owner is over */
	struct sc_err start_err;
	uint64_t claims, losses, lease_errors;
};

/* The functions from here to the lease thread need the lock. */

static void wait_for_change(struct sc_tenure *t, int64_t limit_ms)
{
	sc_cond_wait_ms(&t->changed, &t->lock, limit_ms);
}

static bool holds_lease(const struct sc_tenure *t)
{
	return sc_lease_clock_ms() < t->valid_until_ms;
}

static bool term_valid(const struct sc_tenure *t)
{
	return t->in_term && !t->lost && holds_lease(t);
}

static bool is_leaving(const struct sc_tenure *t)
{
	return t->draining || (t->o.directed && !t->claiming);
}

static bool wants_lease(const struct sc_tenure *t)
{
	if (t->in_term)
		return !t->lost;
	return !is_leaving(t) && sc_lease_clock_ms() >= t->claim_after_ms;
}

/* Ends the wait in sc_tenure_start. True if that will return ERR, which no retry would cure. */
static bool settle(struct sc_tenure *t, int rc, const struct sc_err *err)
{
	bool fatal = !t->settled && rc < 0 && rc != SC_E_BUSY && rc != SC_E_TIMEOUT &&
		     rc != SC_E_UNAVAILABLE && rc != SC_E_STALE;

	if (fatal) {
		t->start_err = *err;
		t->draining = true;
	}
	t->settled = true;
	pthread_cond_broadcast(&t->changed);
	return fatal;
}

/* The lease thread. */

/* Releases the lock meanwhile. */
static void step_lease(struct sc_tenure *t, bool wanted)
{
	struct sc_lease_record before = t->record;
	int64_t began_ms = sc_lease_clock_ms();
	struct sc_lease *lease = &t->lease;
	bool settled = t->settled;
	struct sc_err err;
	int rc;

	t->refresh = false;
	lease->own.opened = t->opened;
	sc_lease_backdate(lease, t->listed_etag, t->listed_ms);
	if (!wanted)
		t->valid_until_ms = 0;
	pthread_mutex_unlock(&t->lock);
	rc = sc_lease_step(lease, wanted, &err);
	if (rc < 0 && settled)
		t->o.warn(t->o.arg, &err);
	if (t->o.observed && !sc_lease_is_own(lease) && lease->current.holder[0] &&
	    !lease->abandoned)
		t->o.observed(t->o.arg, &before, &lease->current);
	pthread_mutex_lock(&t->lock);

	/* A late renewal must not revive a term that requests have seen as over. */
	if (!holds_lease(t) || lease->current.epoch != before.epoch)
		t->lost = true;
	t->record = lease->current;
	t->valid_until_ms = lease->valid_until_ms;
	memcpy(t->etag, lease->etag, sizeof(t->etag));
	t->step_failed = rc < 0;
	t->rolled_back = lease->rolled_back;
	t->store_gone = lease->store_gone;
	t->abandoned = lease->abandoned;
	if (rc < 0)
		t->lease_errors++;
	else
		t->contact_ms = began_ms;
	if (!t->in_term && !holds_lease(t)) {
		t->claiming &= !wanted;
		if (!t->o.directed || rc < 0)
			settle(t, rc, &err);
	}
	pthread_cond_broadcast(&t->changed);
}

static void *keep_lease(void *arg)
{
	struct sc_tenure *t = arg;
	int64_t stepped_ms = 0;
	bool wanted = false;

	pthread_mutex_lock(&t->lock);
	while (!t->finished) {
		int64_t now_ms = sc_lease_clock_ms(), due_ms = t->lease.next_step_ms;

		if (t->o.directed && !sc_lease_is_own(&t->lease) && !t->lease.in_doubt) {
			due_ms = now_ms + IDLE_MS;
			wanted = wanted && t->in_term;
		}
		if (t->refresh && stepped_ms + REFRESH_MS < due_ms)
			due_ms = stepped_ms + REFRESH_MS;
		if (!t->o.directed && now_ms < t->claim_after_ms && t->claim_after_ms < due_ms)
			due_ms = t->claim_after_ms;
		if (now_ms < due_ms && (t->draining || wanted == wants_lease(t))) {
			wait_for_change(t, due_ms - now_ms);
			continue;
		}
		wanted = wants_lease(t);
		stepped_ms = now_ms;
		step_lease(t, wanted);
	}
	if (sc_lease_is_own(&t->lease) || t->lease.in_doubt)
		step_lease(t, false);
	pthread_mutex_unlock(&t->lock);
	return NULL;
}

/* The term thread. */

int sc_tenure_check(struct sc_tenure *t, struct sc_err *err)
{
	bool valid, changed;

	pthread_mutex_lock(&t->lock);
	valid = term_valid(t);
	changed = t->rolled_back || t->store_gone;
	pthread_mutex_unlock(&t->lock);
	if (valid)
		return 0;
	sc_err_set(err, SC_E_BUSY, "lost the lease of", "%s",
		   changed ? "the store was deleted, restored or replaced"
			   : "it was not renewed in time");
	sc_err_on(err, "store", t->o.store);
	if (!changed)
		sc_err_next(err, "if this recurs, check the bucket's latency or raise --lease-ttl");
	return SC_E_BUSY;
}

int sc_tenure_rollback(struct sc_tenure *t, struct sc_err *err)
{
	return t && t->rolled_back ? sc_lease_rollback_error(t->o.store, err) : 0;
}

bool sc_tenure_cancelled(void *tenure)
{
	struct sc_tenure *t = tenure;
	bool cancel;

	pthread_mutex_lock(&t->lock);
	cancel = is_leaving(t) || !term_valid(t);
	pthread_mutex_unlock(&t->lock);
	return cancel;
}

/* Lends references until a drain is complete (0), or the term fails. */
static int lend(struct sc_tenure *t, struct sc_err *err)
{
	bool drained = false;
	int rc = 0;

	pthread_mutex_lock(&t->lock);
	t->lending = t->opened = true;
	t->open_failed = false;
	settle(t, 0, NULL);
	pthread_mutex_unlock(&t->lock);
	while (rc == 0 && !drained) {
		bool draining;

		pthread_mutex_lock(&t->lock);
		wait_for_change(t, CHECK_MS);
		draining = is_leaving(t);
		drained = draining && t->references == 0;
		pthread_mutex_unlock(&t->lock);
		rc = sc_tenure_check(t, err);
		if (rc == 0)
			rc = t->o.check(t->o.arg, draining, err);
	}
	return rc;
}

/* From here on no response is valid, so the lease can be released before the term is closed. */
static void fail_term(struct sc_tenure *t, const struct sc_err *err)
{
	int64_t now_ms = sc_lease_clock_ms(), yield_ms = t->o.ttl_ms * 3 / 10;
	bool fatal;

	pthread_mutex_lock(&t->lock);
	if (term_valid(t)) {
		t->open_failed = !t->lending;
		if (t->open_failed || now_ms < t->probation_until_ms)
			t->claim_after_ms = now_ms +
					    (yield_ms < YIELD_MAX_MS ? yield_ms : YIELD_MAX_MS);
		t->probation_until_ms = now_ms + PROBATION_MS;
	}
	t->lost = true;
	t->losses++;
	fatal = settle(t, err->code, err);
	pthread_mutex_unlock(&t->lock);
	if (!fatal)
		t->o.warn(t->o.arg, err);
}

/* A yield cancels an open, which is then no failure. */
static bool has_yielded(struct sc_tenure *t)
{
	bool yielded;

	pthread_mutex_lock(&t->lock);
	yielded = t->o.directed && is_leaving(t);
	pthread_mutex_unlock(&t->lock);
	return yielded;
}

static void run_term(struct sc_tenure *t)
{
	struct sc_err err;
	bool opened = t->o.open(t->o.arg, &err) == 0;
	bool failed = !opened || lend(t, &err) < 0;

	if (failed && (opened || !has_yielded(t)))
		fail_term(t, &err);
	if (opened)
		t->o.end(t->o.arg, failed);
	pthread_mutex_lock(&t->lock);
	t->lending = false;
	while (t->references)
		pthread_cond_wait(&t->changed, &t->lock);
	pthread_mutex_unlock(&t->lock);
	t->o.close(t->o.arg);
}

static void *run_terms(void *arg)
{
	struct sc_tenure *t = arg;

	pthread_mutex_lock(&t->lock);
	while (!t->draining) {
		if (!holds_lease(t) || !wants_lease(t)) {
			pthread_cond_wait(&t->changed, &t->lock);
			continue;
		}
		t->in_term = true;
		t->lost = false;
		t->claims++;
		pthread_mutex_unlock(&t->lock);
		run_term(t);
		pthread_mutex_lock(&t->lock);
		t->in_term = t->claiming = false;
		pthread_cond_broadcast(&t->changed);
	}
	t->finished = true;
	pthread_cond_broadcast(&t->changed);
	pthread_mutex_unlock(&t->lock);
	return NULL;
}

/* The callers' threads. */

int sc_tenure_open(const struct sc_tenure_options *options, struct sc_tenure **ret_tenure,
		   struct sc_err *err)
{
	struct sc_tenure *t = sc_calloc(1, sizeof(*t));
	struct sc_store *store;
	int rc;

	if (!t)
		return sc_err_nomem(err, "cannot open the store");
	rc = sc_lease_open_store(options->store, options->ttl_ms, &store, err);
	if (rc < 0) {
		free(t);
		return rc;
	}
	t->o = *options;
	sc_lease_init(&t->lease, store, options->shard, options->url, options->ttl_ms);
	sc_lease_set_holder(&t->lease, options->holder);
	t->lease.descriptor = options->descriptor;
	pthread_mutex_init(&t->lock, NULL);
	pthread_cond_init(&t->changed, NULL);
	*ret_tenure = t;
	return 0;
}

int sc_tenure_start(struct sc_tenure *t, struct sc_err *err)
{
	int64_t until_ms = sc_lease_clock_ms() + SC_TENURE_START_MS;
	int failed;

	failed = sc_thread_start(&t->term_thread, run_terms, t);
	t->has_term_thread = !failed;
	if (!failed)
		failed = sc_thread_start(&t->lease_thread, keep_lease, t);
	t->has_lease_thread = !failed;
	if (failed)
		return sc_err_sys(err, SC_E_INTERNAL, failed, "cannot start a thread");
	if (t->o.directed)
		return 0;
	pthread_mutex_lock(&t->lock);
	while (!t->settled && sc_lease_clock_ms() < until_ms)
		wait_for_change(t, CHECK_MS);
	pthread_mutex_unlock(&t->lock);
	return sc_tenure_end_start(t, err);
}

int sc_tenure_end_start(struct sc_tenure *t, struct sc_err *err)
{
	pthread_mutex_lock(&t->lock);
	t->settled = true;
	pthread_mutex_unlock(&t->lock);
	if (t->start_err.code && err)
		*err = t->start_err;
	return t->start_err.code;
}

void sc_tenure_drain(struct sc_tenure *t)
{
	pthread_mutex_lock(&t->lock);
	t->draining = true;
	pthread_cond_broadcast(&t->changed);
	pthread_mutex_unlock(&t->lock);
}

void sc_tenure_stop(struct sc_tenure *t)
{
	sc_tenure_drain(t);
	if (t->has_term_thread)
		pthread_join(t->term_thread, NULL);
	if (t->has_lease_thread)
		pthread_join(t->lease_thread, NULL);
	t->has_term_thread = t->has_lease_thread = false;
}

void sc_tenure_close(struct sc_tenure *t)
{
	if (!t)
		return;
	sc_tenure_stop(t);
	sc_store_close(t->lease.store);
	pthread_cond_destroy(&t->changed);
	pthread_mutex_destroy(&t->lock);
	free(t);
}

static bool is_resting(const struct sc_tenure *t)
{
	return t->in_term || t->draining || sc_lease_clock_ms() < t->claim_after_ms;
}

void sc_tenure_claim(struct sc_tenure *t, const char *etag, int64_t seen_ms)
{
	pthread_mutex_lock(&t->lock);
	if (!is_resting(t)) {
		t->claiming = true;
		snprintf(t->listed_etag, sizeof(t->listed_etag), "%s", etag);
		t->listed_ms = seen_ms;
		pthread_cond_broadcast(&t->changed);
	}
	pthread_mutex_unlock(&t->lock);
}

void sc_tenure_yield(struct sc_tenure *t)
{
	pthread_mutex_lock(&t->lock);
	t->claiming = false;
	pthread_cond_broadcast(&t->changed);
	pthread_mutex_unlock(&t->lock);
}

bool sc_tenure_acquire(struct sc_tenure *t)
{
	bool acquired;

	pthread_mutex_lock(&t->lock);
	acquired = term_valid(t) && !is_leaving(t) && t->lending;
	t->references += acquired;
	pthread_mutex_unlock(&t->lock);
	return acquired;
}

void sc_tenure_release(struct sc_tenure *t)
{
	pthread_mutex_lock(&t->lock);
	if (--t->references == 0 && (is_leaving(t) || !t->lending))
		pthread_cond_broadcast(&t->changed);
	pthread_mutex_unlock(&t->lock);
}

void sc_tenure_status(struct sc_tenure *t, struct sc_tenure_status *ret_status)
{
	struct sc_tenure_status s = { .role = SC_TENURE_STANDBY };

	pthread_mutex_lock(&t->lock);
	if (term_valid(t))
		s.role = t->lending ? SC_TENURE_OWNER : SC_TENURE_OPENING;
	s.record = t->record;
	s.unreachable = s.role != SC_TENURE_OWNER &&
			sc_lease_clock_ms() - t->contact_ms >= t->o.ttl_ms * 4 / 5;
	memcpy(s.etag, t->etag, sizeof(s.etag));
	s.open_failed = t->open_failed;
	s.step_failed = t->step_failed;
	s.rolled_back = t->rolled_back;
	s.store_gone = t->store_gone;
	s.abandoned = t->abandoned;
	s.leaving = t->in_term && (t->lost || is_leaving(t));
	s.claiming = t->claiming && !s.leaving && !t->draining;
	s.resting = is_resting(t);
	s.claims = t->claims;
	s.losses = t->losses;
	s.lease_errors = t->lease_errors;
	pthread_mutex_unlock(&t->lock);
	*ret_status = s;
}

void sc_tenure_refresh(struct sc_tenure *t)
{
	pthread_mutex_lock(&t->lock);
	if (!t->refresh && !holds_lease(t)) {
		t->refresh = true;
		pthread_cond_broadcast(&t->changed);
	}
	pthread_mutex_unlock(&t->lock);
}
