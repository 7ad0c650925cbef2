/*
 * durable/node/node.c: the life cycle of a node.
 *
 * One thread keeps the lease and another opens and closes the engine, so that neither delays the
 * other. A term lasts from the start of an open to the end of the close.
 */
#include "durable/node/node.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "base/sys.h"
#include "base/thread.h"
#include "cluster/lease.h"
#include "durable/backend.h"
#include "durable/engine_internal.h"
#include "durable/node/bucket.h"
#include "durable/subs/subs.h"

#define CHECK_MS 100   /* between checks of an open engine */
#define REFRESH_MS 200 /* at least, between reads of the lease that requests cause */
#define REQUEST_MIN_MS 2000
#define START_MS 10000
#define PROBATION_MS 60000 /* a second failure within this time may be the fault of this node */
#define YIELD_MAX_MS 5000

struct sc_ds_node {
	struct sc_ds_node_options o;
	struct sc_ds_node_hooks hooks;
	struct sc_ds_bucket bucket; /* the engine thread's */
	struct sc_kv *kv;           /* likewise; owned by the open engine */
	struct sc_lease lease;      /* the lease thread's, with a store handle of its own */
	pthread_t lease_thread, engine_thread;
	bool has_lease_thread, has_engine_thread;

	pthread_mutex_t lock; /* for all that follows */
	pthread_cond_t changed;
	struct sc_lease_record record;
	int64_t valid_until_ms;
	int64_t contact_ms;     /* the start of the last lease step that succeeded */
	int64_t claim_after_ms; /* until then, the other nodes get their chance first */
	int64_t probation_until_ms;
	struct sc_ds *ds; /* while it can be acquired */
	size_t references;
	bool in_term, lost;
	bool refresh, draining, finished;
	bool open_failed;
	bool settled; /* the first attempt to become the owner is over */
	struct sc_err start_err;
	uint64_t claims, losses, lease_errors;
};

static void warn(const struct sc_ds_node *node, const struct sc_err *err)
{
	char line[1024];

	sc_err_line(err, line, sizeof(line));
	node->o.say(SC_WARNING, NULL, "%s", line);
}

/* The functions from here to the lease thread need the lock. */

static void wait_for_change(struct sc_ds_node *node, int64_t limit_ms)
{
	struct timespec until;
	int64_t ns;

	clock_gettime(CLOCK_MONOTONIC, &until);
	ns = until.tv_nsec + limit_ms * 1000000;
	until.tv_sec += ns / 1000000000;
	until.tv_nsec = ns % 1000000000;
	pthread_cond_timedwait(&node->changed, &node->lock, &until);
}

static bool holds_lease(const struct sc_ds_node *node)
{
	return sc_lease_clock_ms() < node->valid_until_ms;
}

static bool term_valid(const struct sc_ds_node *node)
{
	return node->in_term && !node->lost && holds_lease(node);
}

static bool wants_lease(const struct sc_ds_node *node)
{
	if (node->in_term)
		return !node->lost;
	return !node->draining && sc_lease_clock_ms() >= node->claim_after_ms;
}

/* Ends the wait in sc_ds_node_start. True if that will return ERR, which no retry would cure. */
static bool settle(struct sc_ds_node *node, int rc, const struct sc_err *err)
{
	bool fatal = !node->settled && rc < 0 && rc != SC_E_BUSY && rc != SC_E_TIMEOUT &&
		     rc != SC_E_UNAVAILABLE && rc != SC_E_STALE;

	if (fatal) {
		node->start_err = *err;
		node->draining = true;
	}
	node->settled = true;
	pthread_cond_broadcast(&node->changed);
	return fatal;
}

/* The lease thread. */

static void report_holder(const struct sc_ds_node *node, const struct sc_lease_record *before)
{
	const struct sc_lease_record *now = &node->lease.current;
	bool same_url = strcmp(now->url, node->o.advertise) == 0;

	if (sc_lease_is_own(&node->lease) || !now->url[0] || !node->o.directory)
		return;
	if (now->epoch != before->epoch && same_url)
		node->o.say(
			SC_NOTICE, NULL,
			"standby: waiting %g s for the lease of an earlier process at %s to expire",
			(double)now->ttl_ms / 1000, now->url);
	else if (now->epoch != before->epoch)
		node->o.say(SC_NOTICE, NULL, "standby: the owner is %s", now->url);
	else if (same_url && now->sequence != before->sequence)
		node->o.say(SC_WARNING, NULL,
			    "the owner also advertises %s; give each node its own --advertise URL",
			    now->url);
}

/* Releases the lock meanwhile. */
static void step_lease(struct sc_ds_node *node, bool wanted)
{
	struct sc_lease_record before = node->record;
	int64_t began_ms = sc_lease_clock_ms();
	struct sc_lease *lease = &node->lease;
	bool settled = node->settled;
	struct sc_err err;
	int rc;

	node->refresh = false;
	if (!wanted)
		node->valid_until_ms = 0;
	pthread_mutex_unlock(&node->lock);
	rc = sc_lease_step(lease, wanted, &err);
	if (rc < 0 && settled)
		warn(node, &err);
	report_holder(node, &before);
	pthread_mutex_lock(&node->lock);

	/* A late renewal must not revive a term that requests have seen as over. */
	if (!holds_lease(node) || lease->current.epoch != before.epoch)
		node->lost = true;
	node->record = lease->current;
	node->valid_until_ms = lease->valid_until_ms;
	if (rc < 0)
		node->lease_errors++;
	else
		node->contact_ms = began_ms;
	if (!node->in_term && !holds_lease(node))
		settle(node, rc, &err);
	pthread_cond_broadcast(&node->changed);
}

static void *keep_lease(void *arg)
{
	struct sc_ds_node *node = arg;
	int64_t stepped_ms = 0;
	bool wanted = false;

	pthread_mutex_lock(&node->lock);
	while (!node->finished) {
		int64_t now_ms = sc_lease_clock_ms(), due_ms = node->lease.next_step_ms;

		if (node->refresh && stepped_ms + REFRESH_MS < due_ms)
			due_ms = stepped_ms + REFRESH_MS;
		if (now_ms < node->claim_after_ms && node->claim_after_ms < due_ms)
			due_ms = node->claim_after_ms;
		if (now_ms < due_ms && (node->draining || wanted == wants_lease(node))) {
			wait_for_change(node, due_ms - now_ms);
			continue;
		}
		wanted = wants_lease(node);
		stepped_ms = now_ms;
		step_lease(node, wanted);
	}
	if (sc_lease_is_own(&node->lease) || node->lease.in_doubt)
		step_lease(node, false);
	pthread_mutex_unlock(&node->lock);
	return NULL;
}

/* The engine thread. */

static int check_term(struct sc_ds_node *node, struct sc_err *err)
{
	if (sc_ds_node_valid(node, NULL))
		return 0;
	sc_err_set(err, SC_E_BUSY, "lost the lease of", "it was not renewed in time");
	sc_err_on(err, "store", node->o.store);
	return sc_err_next(err, "if this recurs, check the bucket's latency or raise --lease-ttl");
}

static bool cancel_open(void *arg)
{
	struct sc_ds_node *node = arg;
	bool cancel;

	pthread_mutex_lock(&node->lock);
	cancel = node->draining || !term_valid(node);
	pthread_mutex_unlock(&node->lock);
	return cancel;
}

static int open_kv(struct sc_ds_node *node, struct sc_err *err)
{
	struct sc_slate_settings settings = {
		.cache_bytes = node->o.cache_bytes,
		.commit_interval_ms = node->o.commit_interval_ms,
		.stop = cancel_open,
		.stop_arg = node,
	};
	char cache[PATH_MAX];

	if (node->o.directory) {
		snprintf(cache, sizeof(cache), "%s/" SC_DS_CACHE_BLOCKS, node->o.directory);
		settings.cache_dir = cache;
	}
	return sc_ds_bucket_open_kv(&node->bucket, &settings, &node->kv, err);
}

/* Sets *DS even if a later step fails. */
static int open_engine(struct sc_ds_node *node, struct sc_ds **ds, struct sc_err *err)
{
	int rc = sc_ds_bucket_check_identity(&node->bucket, err);

	/* An open fences the owner, so the lease is checked as late as possible. */
	if (rc == 0)
		rc = check_term(node, err);
	if (rc == 0)
		rc = open_kv(node, err);
	if (rc == 0)
		rc = sc_ds_open_on(node->kv, node->o.directory, &node->o.engine, ds, err);
	if (rc == 0 && node->o.subscriptions)
		rc = sc_ds_subs_enable(*ds, err);
	if (check_term(node, err) < 0) /* also explains a canceled open */
		return SC_E_BUSY;
	if (rc == 0 && node->hooks.gained)
		rc = node->hooks.gained(node->hooks.arg, *ds, err);
	return rc;
}

/* The engine also stops accepting writes after errors that leave its database usable. */
static int check_engine(struct sc_ds_node *node, struct sc_ds *ds, struct sc_err *err)
{
	int rc = sc_kv_slate_check(node->kv, err);

	if (rc < 0 || !atomic_load(&ds->broken))
		return rc;
	sc_err_set(err, SC_E_IO, "closing", "a write failed");
	return sc_err_on(err, "store", node->o.store);
}

/* Lends DS until the node drains and all references are back (0), or the term fails. */
static int lend_engine(struct sc_ds_node *node, struct sc_ds *ds, struct sc_err *err)
{
	bool drained = false;
	int rc = 0;

	if (node->o.directory)
		node->o.say(SC_NOTICE, NULL, "owner: serving store '%s'", node->o.store);
	pthread_mutex_lock(&node->lock);
	node->ds = ds;
	node->open_failed = false;
	settle(node, 0, NULL);
	pthread_mutex_unlock(&node->lock);
	while (rc == 0 && !drained) {
		bool draining;

		pthread_mutex_lock(&node->lock);
		wait_for_change(node, CHECK_MS);
		draining = node->draining;
		drained = draining && node->references == 0;
		pthread_mutex_unlock(&node->lock);
		if (draining)
			sc_ds_stop(ds);
		rc = check_term(node, err);
		if (rc == 0)
			rc = check_engine(node, ds, err);
	}
	return rc;
}

/* From here on no response is valid, so the lease can be released before the engine is closed. */
static void fail_term(struct sc_ds_node *node, const struct sc_err *err)
{
	int64_t now_ms = sc_lease_clock_ms(), yield_ms = node->o.lease_ttl_ms * 3 / 10;
	bool fatal;

	pthread_mutex_lock(&node->lock);
	if (term_valid(node)) {
		node->open_failed = !node->ds;
		if (node->open_failed || now_ms < node->probation_until_ms)
			node->claim_after_ms = now_ms +
					       (yield_ms < YIELD_MAX_MS ? yield_ms : YIELD_MAX_MS);
		node->probation_until_ms = now_ms + PROBATION_MS;
	}
	node->lost = true;
	node->losses++;
	fatal = settle(node, err->code, err);
	pthread_mutex_unlock(&node->lock);
	if (!fatal)
		warn(node, err);
}

static void run_term(struct sc_ds_node *node)
{
	struct sc_ds *ds = NULL;
	struct sc_err err;
	bool opened = open_engine(node, &ds, &err) == 0;

	if (!opened || lend_engine(node, ds, &err) < 0) {
		fail_term(node, &err);
		if (ds) {
			sc_kv_slate_abandon(node->kv);
			sc_ds_stop(ds);
		}
	}
	if (opened && node->hooks.losing)
		node->hooks.losing(node->hooks.arg, ds);
	pthread_mutex_lock(&node->lock);
	node->ds = NULL;
	while (node->references)
		pthread_cond_wait(&node->changed, &node->lock);
	pthread_mutex_unlock(&node->lock);
	sc_ds_close(ds);
}

static void *run_terms(void *arg)
{
	struct sc_ds_node *node = arg;

	pthread_mutex_lock(&node->lock);
	while (!node->draining) {
		if (!holds_lease(node) || !wants_lease(node)) {
			pthread_cond_wait(&node->changed, &node->lock);
			continue;
		}
		node->in_term = true;
		node->lost = false;
		node->claims++;
		pthread_mutex_unlock(&node->lock);
		run_term(node);
		pthread_mutex_lock(&node->lock);
		node->in_term = false;
		pthread_cond_broadcast(&node->changed);
	}
	node->finished = true;
	pthread_cond_broadcast(&node->changed);
	pthread_mutex_unlock(&node->lock);
	return NULL;
}

/* The callers' threads. */

/* A request that hangs must leave time for another before the lease expires. */
static int open_lease(struct sc_ds_node *node, struct sc_err *err)
{
	int64_t limit_ms = node->o.lease_ttl_ms / 5;
	struct sc_store_settings settings = {
		.tries = 1,
		.retry_for_ms = limit_ms < REQUEST_MIN_MS ? REQUEST_MIN_MS : limit_ms,
	};
	struct sc_store *store;
	int rc = sc_store_open(node->o.store, &settings, &store, err);

	if (rc == 0)
		sc_lease_init(&node->lease, store, 0, node->o.advertise, node->o.lease_ttl_ms);
	return rc;
}

static int join_store(struct sc_ds_node *node, struct sc_err *err)
{
	struct sc_ds_bucket *b = &node->bucket;
	int rc;

	if (!node->o.directory)
		return sc_descriptor_read(b->store, &b->descriptor, err);
	rc = sc_descriptor_ensure(b->store, &b->descriptor, err);
	if (rc == 1)
		node->o.say(SC_NOTICE, NULL, "created store '%s'", node->o.store);
	if (rc >= 0)
		rc = sc_ds_cache_mark(node->o.directory, b, err);
	if (rc == 0 && node->o.subscriptions)
		rc = sc_ds_bucket_share_keys(b, node->o.directory, err);
	return rc;
}

int sc_ds_node_open(const struct sc_ds_node_options *options, struct sc_ds_node **ret_node,
		    struct sc_err *err)
{
	struct sc_ds_node *node = sc_calloc(1, sizeof(*node));
	pthread_condattr_t attr;
	int rc;

	if (!node)
		return sc_err_nomem(err, "cannot open the store");
	node->o = *options;
	pthread_mutex_init(&node->lock, NULL);
	pthread_condattr_init(&attr);
	pthread_condattr_setclock(&attr, CLOCK_MONOTONIC);
	pthread_cond_init(&node->changed, &attr);
	pthread_condattr_destroy(&attr);
	rc = sc_ds_bucket_open(&node->bucket, options->store, err);
	if (rc == 0)
		rc = join_store(node, err);
	if (rc == 0)
		rc = open_lease(node, err);
	if (rc < 0)
		sc_ds_node_close(node);
	else
		*ret_node = node;
	return rc;
}

int sc_ds_node_start(struct sc_ds_node *node, const struct sc_ds_node_hooks *hooks,
		     struct sc_err *err)
{
	int64_t until_ms = sc_lease_clock_ms() + START_MS;
	int failed;

	node->hooks = *hooks;
	failed = sc_thread_start(&node->engine_thread, run_terms, node);
	node->has_engine_thread = !failed;
	if (!failed)
		failed = sc_thread_start(&node->lease_thread, keep_lease, node);
	node->has_lease_thread = !failed;
	if (failed)
		return sc_err_sys(err, SC_E_INTERNAL, failed, "cannot start a thread");
	pthread_mutex_lock(&node->lock);
	while (!node->settled && sc_lease_clock_ms() < until_ms)
		wait_for_change(node, CHECK_MS);
	node->settled = true;
	pthread_mutex_unlock(&node->lock);
	if (node->start_err.code && err)
		*err = node->start_err;
	return node->start_err.code;
}

void sc_ds_node_drain(struct sc_ds_node *node)
{
	pthread_mutex_lock(&node->lock);
	node->draining = true;
	pthread_cond_broadcast(&node->changed);
	pthread_mutex_unlock(&node->lock);
}

void sc_ds_node_stop(struct sc_ds_node *node)
{
	sc_ds_node_drain(node);
	if (node->has_engine_thread)
		pthread_join(node->engine_thread, NULL);
	if (node->has_lease_thread)
		pthread_join(node->lease_thread, NULL);
	node->has_engine_thread = node->has_lease_thread = false;
}

void sc_ds_node_close(struct sc_ds_node *node)
{
	if (!node)
		return;
	sc_ds_node_stop(node);
	sc_store_close(node->lease.store);
	sc_ds_bucket_close(&node->bucket);
	pthread_cond_destroy(&node->changed);
	pthread_mutex_destroy(&node->lock);
	free(node);
}

struct sc_ds *sc_ds_node_acquire(struct sc_ds_node *node)
{
	struct sc_ds *ds;

	pthread_mutex_lock(&node->lock);
	ds = term_valid(node) && !node->draining ? node->ds : NULL;
	node->references += ds != NULL;
	pthread_mutex_unlock(&node->lock);
	return ds;
}

void sc_ds_node_release(struct sc_ds_node *node, struct sc_ds *ds)
{
	if (!ds)
		return;
	pthread_mutex_lock(&node->lock);
	if (--node->references == 0 && (node->draining || !node->ds))
		pthread_cond_broadcast(&node->changed);
	pthread_mutex_unlock(&node->lock);
}

bool sc_ds_node_valid(struct sc_ds_node *node, const struct sc_ds *ds)
{
	bool valid;

	(void)ds; /* no other term begins while it is referenced */
	pthread_mutex_lock(&node->lock);
	valid = term_valid(node);
	pthread_mutex_unlock(&node->lock);
	return valid;
}

void sc_ds_node_status(struct sc_ds_node *node, struct sc_ds_node_status *ret_status)
{
	struct sc_ds_node_status s = { .role = SC_DS_STANDBY };

	pthread_mutex_lock(&node->lock);
	if (term_valid(node))
		s.role = node->ds ? SC_DS_OWNER : SC_DS_OPENING;
	if (strcmp(node->record.url, node->o.advertise) != 0)
		snprintf(s.owner, sizeof(s.owner), "%s", node->record.url);
	if (s.role != SC_DS_OWNER &&
	    sc_lease_clock_ms() - node->contact_ms >= node->o.lease_ttl_ms * 4 / 5)
		s.problem = "the bucket is unreachable";
	else if (node->open_failed && !s.owner[0])
		s.problem = "the store cannot be opened";
	s.epoch = node->record.epoch;
	s.owner_ttl_ms = node->record.ttl_ms;
	s.claims = node->claims;
	s.losses = node->losses;
	s.lease_errors = node->lease_errors;
	pthread_mutex_unlock(&node->lock);
	*ret_status = s;
}

void sc_ds_node_refresh(struct sc_ds_node *node)
{
	pthread_mutex_lock(&node->lock);
	if (!node->refresh && !holds_lease(node)) {
		node->refresh = true;
		pthread_cond_broadcast(&node->changed);
	}
	pthread_mutex_unlock(&node->lock);
}

const char *sc_ds_node_secret(const struct sc_ds_node *node)
{
	return node->bucket.descriptor.secret;
}
