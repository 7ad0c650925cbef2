/*
 * replication/leader.c: the terms of a candidate, and the commits of its writers.
 *
 * A term opens the database, which fences the previous leader, and then catches up. A commit that
 * is in doubt or is missing locally ends the term, so its offsets are never assigned again: the next
 * term finds it in the database, or it can never arrive.
 */
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

#include "log/replica/status.h"
#include "replication/replication_internal.h"

#define WAIT_STEP_MS 20
#define LEADS_MS 1000 /* how long the status outlasts the time of its next update */
#define VALUE_KEEP_BYTES (4u << 20)

void sc_report_status(const struct sc_replication_options *options, const struct sc_log *log,
		      int64_t synced_us, int64_t leads_us, uint64_t wal_file)
{
	struct sc_replica_status status = sc_replica_status_read(log);

	/* Another process may be further, unless the clock was set back. */
	if (status.synced_us < synced_us || status.synced_us > sc_wall_us())
		status.synced_us = synced_us;
	if (leads_us >= 0)
		status.leads_us = leads_us;
	if (wal_file)
		status.wal_file = wal_file;
	status.lag_max_us = 1000 * MAX(options->lag_max_ms, 3 * options->poll_ms);
	sc_replica_status_write(log, &status);
}

/* The hooks of the tenure. */

static int catch_up(struct sc_leader *l, const struct sc_log_point *earlier, struct sc_err *err)
{
	struct sc_slate_txn txn;
	int rc = sc_slate_read(l->db, &txn, err);

	if (rc == 0)
		rc = sc_catch_up(&l->site, &l->applier, &txn, earlier, err);
	sc_slate_end(&txn);
	return rc;
}

static int open_term(void *arg, struct sc_err *err)
{
	struct sc_leader *l = arg;
	struct sc_log_point earlier;
	int rc = sc_applier_open(&l->applier, l->o->path, l->site.bucket.descriptor.id, err);

	if (rc == 0)
		rc = sc_applier_end(&l->applier, &earlier, err);
	/* An open fences the leader, so the lease is checked as late as possible. */
	if (rc == 0)
		rc = sc_tenure_check(l->tenure, err);
	if (rc == 0)
		rc = sc_site_open_database(&l->site, false, &l->db, err);
	if (rc == 0)
		rc = catch_up(l, &earlier, err);
	if (sc_tenure_check(l->tenure, err) < 0) /* also explains a canceled open */
		rc = SC_E_BUSY;
	if (rc < 0 && l->db)
		sc_slate_abandon(l->db);
	l->rows = l->applier.end.rows;
	l->revision = l->applier.revision.number;
	l->failed = false;
	l->reported_us = 0;
	return rc;
}

static int check_term(void *arg, bool draining, struct sc_err *err)
{
	struct sc_leader *l = arg;
	int64_t now_us = sc_wall_us();
	int rc = sc_slate_check(l->db, err);

	if (rc == 0 && l->failed) {
		sc_err_set(err, SC_E_IO, "giving up the lead of", "a local write failed");
		rc = sc_err_on(err, "store", l->o->store);
	}
	if (rc == 0)
		rc = sc_tenure_check(l->tenure, err);
	if (rc < 0 || draining || llabs(now_us - l->reported_us) < 1000 * l->o->poll_ms)
		return rc;
	if (!l->reported_us) {
		l->o->say(l->o->leader_level, NULL, "leader: writing to store '%s'", l->o->store);
		l->wake(l->arg);
	}
	l->reported_us = now_us;
	sc_report_status(l->o, l->applier.log, now_us, now_us + 1000 * (l->o->poll_ms + LEADS_MS),
			 0);
	return 0;
}

static void end_term(void *arg, bool failed)
{
	struct sc_leader *l = arg;

	if (failed)
		sc_slate_abandon(l->db);
	sc_report_status(l->o, l->applier.log, 0, 0, 0);
}

static void close_term(void *arg)
{
	struct sc_leader *l = arg;

	sc_slate_close(l->db);
	l->db = NULL;
	sc_applier_close(&l->applier);
}

static void report_holder(void *arg, const struct sc_lease_record *before,
			  const struct sc_lease_record *now)
{
	const struct sc_leader *l = arg;

	if (now->epoch != before->epoch)
		l->o->say(l->o->standby_level, NULL,
			  "standby: the leader is %s, with a lease of %g s", now->url,
			  (double)now->ttl_ms / 1000);
}

static void warn(void *arg, const struct sc_err *err)
{
	sc_site_warn(((const struct sc_leader *)arg)->o, err);
}

static bool cancel_open(void *arg)
{
	const struct sc_leader *l = arg;

	return sc_tenure_cancelled(l->tenure) || (l->o->stop && l->o->stop(NULL));
}

/* The hooks of a writer's log. */

static int not_leading(const struct sc_leader *l, struct sc_err *err)
{
	struct sc_tenure_status status;

	sc_tenure_status(l->tenure, &status);
	if (status.rolled_back)
		return sc_lease_rollback_error(l->o->store, err);
	if (status.unreachable)
		sc_err_set(err, SC_E_UNAVAILABLE, "cannot write to", "%s",
			   status.store_gone ? "it was deleted or replaced"
					     : "the bucket is unreachable");
	else if (status.record.url[0] && strcmp(status.record.url, l->name) != 0)
		sc_err_set(err, SC_E_BUSY, "cannot write to", "its leader is now %s",
			   status.record.url);
	else
		sc_err_set(err, SC_E_BUSY, "cannot write to",
			   "this process is no longer its leader");
	sc_err_on(err, "store", l->o->store);
	return status.unreachable ? SC_E_UNAVAILABLE : SC_E_BUSY;
}

/* A term that has failed lasts until its thread notices. */
static bool acquire(struct sc_leader *l)
{
	if (!sc_tenure_acquire(l->tenure))
		return false;
	if (!l->failed && sc_slate_check(l->db, NULL) == 0)
		return true;
	sc_tenure_release(l->tenure);
	return false;
}

bool sc_leader_leads(struct sc_leader *l)
{
	if (!l->tenure || !acquire(l))
		return false;
	sc_tenure_release(l->tenure);
	return true;
}

static int await_lead(struct sc_leader *l, struct sc_err *err)
{
	const int64_t until_ms = sc_lease_clock_ms() + l->o->append_wait_ms;

	while (!acquire(l)) {
		if (sc_lease_clock_ms() >= until_ms || (l->o->stop && l->o->stop(NULL)) ||
		    sc_tenure_rollback(l->tenure, NULL) < 0)
			return not_leading(l, err);
		poll(NULL, 0, WAIT_STEP_MS);
	}
	return 0;
}

/* With a commit interval, a pause most likely falls into its wait, when no commit is in doubt yet. */
static int begin_append(void *arg, struct sc_err *err)
{
	struct sc_leader *l = arg;
	int rc;

	while ((rc = await_lead(l, err)) == 0) {
		const int64_t delay_ms = sc_slate_commit_delay_ms(l->db);

		if (delay_ms)
			poll(NULL, 0, (int)delay_ms);
		if (!delay_ms || sc_tenure_check(l->tenure, NULL) == 0)
			break;
		sc_tenure_release(l->tenure);
	}
	return rc;
}

/* SlateDB takes any conflict for a fence. The next term shows whether the commit was stored. */
static bool end_append(void *arg, bool failed)
{
	struct sc_leader *l = arg;
	bool repeat = atomic_exchange(&l->conflict, false);
	uint64_t rows = l->rows;

	if (failed)
		l->failed = true;
	sc_tenure_release(l->tenure);
	if (!repeat || begin_append(l, NULL) < 0)
		return false;
	repeat = l->rows == rows;
	sc_tenure_release(l->tenure);
	return repeat;
}

/* With the write lock: does the replica end where the store does? */
static int check_position(struct sc_leader *l, const struct sc_log *log,
			  const struct sc_log_point *state, uint64_t revision, struct sc_err *err)
{
	int rc = sc_applier_check_store(log, l->site.bucket.descriptor.id, err);

	if (rc == 0 && state->rows == l->rows && revision == l->revision)
		return 0;
	l->failed = true;
	return rc < 0 ? rc : not_leading(l, err);
}

/* With the write lock. Callers take other codes to mean a bad row or a changed schema. */
static int store_value(struct sc_leader *l, struct sc_span key, struct sc_err *err)
{
	int rc = sc_site_put(l->db, key, sc_bytes_span(&l->value), err);

	if (l->value.cap > VALUE_KEEP_BYTES)
		sc_bytes_done(&l->value);
	if (rc == 0)
		return 0;
	rc = rc == SC_E_STALE ? SC_E_BUSY : SC_E_UNAVAILABLE;
	if (err)
		err->code = rc;
	sc_err_on(err, "store", l->o->store);
	sc_err_cause(err, SC_CAUSE_IN_DOUBT);
	return rc;
}

static int store_rows(void *arg, const struct sc_log *log, const struct sc_pending *commit,
		      struct sc_err *err)
{
	char key[SC_ENTRY_KEY_LEN];
	struct sc_leader *l = arg;
	int rc;

	pthread_mutex_lock(&l->write_lock);
	rc = check_position(l, log, &commit->before, sc_settings_of(log)->replica.revision, err);
	if (rc == 0 && sc_entry_put_pending(&l->value, commit, l->revision) < 0)
		rc = sc_err_nomem(err, "cannot append");
	if (rc == 0) {
		commit->release_lines(commit->arg);
		rc = store_value(l, sc_entry_key(commit->last, key), err);
		l->conflict = rc == SC_E_BUSY;
	}
	if (rc == 0)
		l->rows += commit->rows->count;
	pthread_mutex_unlock(&l->write_lock);
	return rc;
}

static int store_settings(void *arg, const struct sc_log *log, const struct sc_log_point *state,
			  struct sc_err *err)
{
	struct sc_leader *l = arg;
	int rc;

	pthread_mutex_lock(&l->write_lock);
	rc = check_position(l, log, state, sc_settings_of(log)->replica.revision - 1, err);
	if (rc == 0)
		rc = sc_revision_put(&l->value, sc_settings_of(log), state, err);
	if (rc == 0)
		rc = store_value(l, SC_REVISION_KEY, err);
	if (rc == 0)
		l->revision++;
	pthread_mutex_unlock(&l->write_lock);
	return rc;
}

int sc_leader_open(struct sc_leader *l, const struct sc_site *like, struct sc_err *err)
{
	const struct sc_tenure_options options = {
		.store = like->o->store,
		.descriptor = &l->site.bucket.descriptor,
		.holder = &l->holder,
		.url = l->name,
		.ttl_ms = like->o->lease_ttl_ms,
		.open = open_term,
		.check = check_term,
		.end = end_term,
		.close = close_term,
		.observed = report_holder,
		.warn = warn,
		.arg = l,
	};
	char host[HOST_NAME_MAX + 1] = "";
	int rc = sc_site_open(&l->site, like->o, cancel_open, l, err);

	l->o = like->o;
	l->site.bucket.descriptor = like->bucket.descriptor;
	l->remote = (struct sc_log_remote){ begin_append, end_append, store_rows, store_settings,
					    l };
	l->value.max = SC_ENTRY_MAX;
	pthread_mutex_init(&l->write_lock, NULL);
	(void)gethostname(host, sizeof(host) - 1);
	snprintf(l->name, sizeof(l->name), "process %ld on %s", (long)getpid(), host);
	sc_holder_open(&l->holder, l->o->path);
	if (rc == 0)
		rc = sc_tenure_open(&options, &l->tenure, err);
	return rc < 0 ? rc : sc_tenure_start(l->tenure, err);
}

void sc_leader_close(struct sc_leader *l)
{
	if (!l->o)
		return;
	sc_tenure_close(l->tenure);
	sc_holder_close(&l->holder);
	sc_site_close(&l->site);
	sc_bytes_done(&l->value);
	pthread_mutex_destroy(&l->write_lock);
}
