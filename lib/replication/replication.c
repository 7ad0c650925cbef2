/* replication/replication.c: a node's thread, which polls the store or maintains it. */
#include <poll.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/sys.h"
#include "base/thread.h"
#include "log/replica/mark.h"
#include "replication/replication_internal.h"

#define PRUNE_EVERY 10 /* rounds */
#define WAIT_STEP_MS 20

struct sc_replication {
	struct sc_replication_options o;
	struct sc_leader leader;
	pthread_t thread;
	bool has_thread;
	atomic_bool closing;

	/* The thread's. */
	struct sc_site site;
	struct sc_follower follower;
	struct sc_log *log; /* writes for the leader */
	struct sc_archive_note note;
	struct sc_archive_record shared; /* the store's */
	unsigned until_prune;
	bool warned_local;

	pthread_mutex_t lock; /* for all that follows */
	pthread_cond_t changed;
	bool started;
	bool due, thorough;          /* the next round begins now; it includes everything */
	uint64_t begun, finished;    /* rounds */
	struct sc_err result, fatal; /* of the last round; code 0: none */
};

static bool is_stopped(void *arg)
{
	struct sc_replication *r = arg;

	return r->closing || (r->o.stop && r->o.stop(NULL));
}

static void wake(void *arg)
{
	struct sc_replication *r = arg;

	pthread_mutex_lock(&r->lock);
	r->due = true;
	pthread_cond_broadcast(&r->changed);
	pthread_mutex_unlock(&r->lock);
}

static int maintain(struct sc_replication *r, bool prune, struct sc_err *err)
{
	int rc = sc_request_serve(&r->site, &r->leader, r->log, err);

	if (rc < 0 || r->o.keep_store_ms < 0 || !prune)
		return rc;
	if (r->shared.url[0] && !r->warned_local) {
		sc_archived_warn_local(&r->site, &r->shared);
		r->warned_local = true;
	}
	rc = sc_prune_store(&r->site, &r->leader, r->log, &r->shared, err);
	if (rc == 1) {
		r->until_prune = 0;
		wake(r);
	}
	return rc < 0 ? rc : 0;
}

static int run_round(struct sc_replication *r, struct sc_err *err)
{
	struct sc_tenure *tenure = r->leader.tenure;
	struct sc_err note_err;
	bool due = r->until_prune-- == 0;
	int noted = 0, rc;

	if (due)
		r->until_prune = PRUNE_EVERY - 1;
	/* Before any deletion: a store that knows of no archive follows local retention. */
	if (sc_archive_note_is_stale(r->log, &r->note) || due)
		noted = sc_archived_exchange(&r->site, r->log, &r->shared, &note_err);
	if (tenure && sc_tenure_acquire(tenure)) {
		sc_follower_reset(&r->follower);
		rc = maintain(r, due && noted == 0, err);
		sc_tenure_release(tenure);
	} else {
		rc = sc_follower_poll(&r->follower, err);
	}
	if (rc == 0 && noted < 0 && !is_stopped(r))
		sc_site_warn(&r->o, &note_err);
	return rc;
}

static void run_rounds(struct sc_replication *r)
{
	int64_t began_ms = sc_lease_clock_ms();

	pthread_mutex_lock(&r->lock);
	while (!r->closing && !r->fatal.code) {
		int64_t left_ms = began_ms + r->o.poll_ms - sc_lease_clock_ms();
		struct sc_err err;
		bool fatal;
		int rc;

		if (!r->due && left_ms > 0) {
			sc_cond_wait_ms(&r->changed, &r->lock, left_ms);
			continue;
		}
		if (r->thorough)
			r->until_prune = 0;
		r->due = r->thorough = false;
		r->begun++;
		pthread_mutex_unlock(&r->lock);
		began_ms = sc_lease_clock_ms();
		rc = run_round(r, &err);
		if (rc == 0)
			rc = sc_tenure_rollback(r->leader.tenure, &err);
		fatal = rc == SC_E_REFUSED || (rc < 0 && sc_err_has_cause(&err, SC_CAUSE_DIVERGED));
		if (rc == 0)
			sc_err_clear(&err);
		else if (!fatal && !is_stopped(r))
			sc_site_warn(&r->o, &err);
		pthread_mutex_lock(&r->lock);
		r->result = err;
		if (fatal)
			r->fatal = err;
		r->finished++;
		pthread_cond_broadcast(&r->changed);
	}
	pthread_mutex_unlock(&r->lock);
}

static int join_store(struct sc_replication *r, struct sc_err *err)
{
	struct sc_bucket *b = &r->site.bucket;
	struct sc_replica_mark mark;
	struct sc_err warning;
	int rc = sc_site_open(&r->site, &r->o, is_stopped, r, err);

	if (rc < 0)
		return rc;
	if (r->o.candidate && sc_bucket_is_scattered(b->url, &warning))
		sc_site_warn(&r->o, &warning);
	rc = sc_descriptor_read(b->store, &b->descriptor, err);
	if (rc == SC_E_NOLOG && sc_err_has_cause(err, SC_CAUSE_NO_STORE))
		sc_err_next(err, "check the URL, or create the store with sc-log create --store or "
				 "sc-log attach");
	sc_site_mark(&r->site, 0, &mark);
	if (rc == 0 && r->o.candidate)
		rc = sc_replica_check_name(r->o.path, &mark, "cannot write to", err);
	if (rc == 0 && r->o.candidate)
		rc = sc_descriptor_check_server(b->store, err);
	return rc;
}

/* sc-seal has only the mark to check the log's name, and to find a store that has moved. */
static int update_mark(struct sc_replication *r, struct sc_err *err)
{
	const struct sc_replica_mark *now = &sc_settings_of(r->log)->replica;
	struct sc_replica_mark mark;

	sc_site_mark(&r->site, now->revision, &mark);
	if (!strcmp(now->name, mark.name) && !strcmp(now->store, mark.store))
		return 0;
	return sc_replica_set_mark(r->log, &mark, 0, err);
}

static int start(struct sc_replication *r, struct sc_err *err)
{
	int rc = join_store(r, err);

	r->follower.site = &r->site;
	r->leader.wake = wake;
	r->leader.arg = r;
	if (rc == 0)
		rc = sc_seed_replica(&r->site, err);
	/* A candidate that held the lease while catching up would keep the others from leading. */
	if (rc == 0)
		rc = sc_follower_poll(&r->follower, err);
	if (rc == 0)
		rc = sc_log_open(r->o.path, SC_LOG_APPEND, &r->log, err);
	if (rc == 0)
		rc = update_mark(r, err);
	if (rc == 0 && r->o.candidate)
		rc = sc_leader_open(&r->leader, &r->site, err);
	if (rc == 0)
		sc_replication_connect(r, r->log);
	return rc;
}

/* Even the start runs here, because the threads that SlateDB creates inherit the signal mask. */
static void *run(void *arg)
{
	struct sc_replication *r = arg;
	struct sc_err err;
	int rc = start(r, &err);

	pthread_mutex_lock(&r->lock);
	if (rc < 0)
		r->fatal = err;
	r->started = true;
	pthread_cond_broadcast(&r->changed);
	pthread_mutex_unlock(&r->lock);
	run_rounds(r);
	return NULL;
}

static int await_start(struct sc_replication *r, struct sc_err *err)
{
	int failed = sc_thread_start(&r->thread, run, r);

	if (failed)
		return sc_err_sys(err, SC_E_INTERNAL, failed, "cannot start a thread");
	r->has_thread = true;
	pthread_mutex_lock(&r->lock);
	while (!r->started)
		pthread_cond_wait(&r->changed, &r->lock);
	pthread_mutex_unlock(&r->lock);
	return sc_replication_check(r, err);
}

int sc_replication_open(const struct sc_replication_options *options,
			struct sc_replication **ret_replication, struct sc_err *err)
{
	struct sc_replication *r = sc_calloc(1, sizeof(*r));
	int rc;

	if (!r)
		return sc_err_nomem(err, "cannot open the store");
	r->o = *options;
	pthread_mutex_init(&r->lock, NULL);
	pthread_cond_init(&r->changed, NULL);
	rc = await_start(r, err);
	if (rc < 0)
		sc_replication_close(r);
	else
		*ret_replication = r;
	return rc;
}

void sc_replication_close(struct sc_replication *r)
{
	if (!r)
		return;
	r->closing = true;
	wake(r);
	if (r->has_thread)
		pthread_join(r->thread, NULL);
	sc_leader_close(&r->leader);
	sc_follower_reset(&r->follower);
	sc_log_close(r->log);
	sc_archive_record_done(&r->shared);
	sc_site_close(&r->site);
	pthread_cond_destroy(&r->changed);
	pthread_mutex_destroy(&r->lock);
	free(r);
}

static int copy_error(const struct sc_err *from, struct sc_err *err)
{
	if (from->code && err)
		*err = *from;
	return from->code;
}

int sc_replication_check(struct sc_replication *r, struct sc_err *err)
{
	int rc;

	pthread_mutex_lock(&r->lock);
	rc = copy_error(&r->fatal, err);
	pthread_mutex_unlock(&r->lock);
	return rc;
}

int sc_replication_sync(struct sc_replication *r, struct sc_err *err)
{
	uint64_t round;
	int rc;

	pthread_mutex_lock(&r->lock);
	round = r->begun + 1;
	r->due = r->thorough = true;
	pthread_cond_broadcast(&r->changed);
	while (r->finished < round && !r->fatal.code)
		pthread_cond_wait(&r->changed, &r->lock);
	rc = copy_error(&r->result, err);
	pthread_mutex_unlock(&r->lock);
	return rc;
}

bool sc_replication_leads(struct sc_replication *r)
{
	return sc_leader_leads(&r->leader);
}

int sc_replication_await_lead(struct sc_replication *r, struct sc_err *err)
{
	int rc = 0;

	while (rc == 0 && !sc_replication_leads(r)) {
		rc = sc_site_stopped(&r->site, err) ? SC_E_TIMEOUT : sc_replication_check(r, err);
		poll(NULL, 0, WAIT_STEP_MS);
	}
	return rc;
}

void sc_replication_connect(struct sc_replication *r, struct sc_log *log)
{
	sc_log_set_remote(log, r->o.candidate ? &r->leader.remote : NULL);
}

int sc_replication_change(struct sc_replication *r, const struct sc_change *change,
			  struct sc_err *err)
{
	struct sc_site site;
	int changed = sc_site_open(&site, &r->o, NULL, NULL, err), rc;

	site.bucket.descriptor = r->site.bucket.descriptor;
	if (changed == 0)
		changed = sc_request_submit(&site, &r->leader, change, err);
	sc_site_close(&site);
	rc = changed < 0 ? changed : sc_replication_sync(r, err);
	return rc < 0 ? rc : changed;
}
