/* batch.c: one transaction of the writer: calls, last accesses and upkeep, in one commit. */
#include <errno.h>

#include "durable/engine_internal.h"

#define SWEEP_MAX 500u /* streams in one transaction */
#define REPAIR_MAX 1000u
#define ACCESSES_MAX 1000u
#define LEASES_MAX 1000u
#define DELETE_BUSY 200u /* runs, when there is other work */
#define DELETE_IDLE 2000u
#define DELETE_FULL 64u  /* and when the disk is full, or less */
#define AHEAD (4u << 20) /* of the file, for small writes; large ones would only be written twice */

/* What follows a commit: accesses are stored, who waits learns of it, numbers. */
static void settle(struct sc_ds_work *work)
{
	struct sc_ds *ds = work->ds;

	for (struct sc_ds_entry *entry = work->entries; entry; entry = entry->next_all) {
		if (entry->exists && entry->stored && entry->stream.life.has_ttl)
			sc_ds_access_stored(ds, entry->stream.sid, entry->stream.accessed_us);
		if (entry->told)
			ds->events[entry->told - 1].tail = entry->stream.tail;
	}
	if (work->unsettled)
		atomic_store(&ds->forks_due, true);
	pthread_mutex_lock(&ds->lock);
	ds->stats.commits++;
	ds->stats.appended += work->appended;
	ds->stats.closed += work->closed;
	ds->stats.append_bytes += work->append_bytes;
	ds->stats.expired += work->expired;
	ds->stats.trimmed += work->trimmed;
	ds->stats.deleted_bytes += work->deleted_bytes;
	ds->stats.wakes += work->wakes;
	ds->stats.leases_over += work->leases_over;
	ds->stats.fenced += work->fenced;
	ds->stats.links_refused += work->links_refused;
	ds->stats.wakes_unheard += work->wakes_unheard;
	ds->stats.hooks_failed += work->hooks[0];
	ds->stats.hooks_taken += work->hooks[1];
	ds->stats.hooks_done += work->hooks[2];
	if (work->hooks_due && ds->hooks_due)
		ds->hooks_due(ds->hooks_arg);
	pthread_mutex_unlock(&ds->lock);
}

static int upkeep(struct sc_ds_work *work, struct sc_ds_chores *chores, bool busy,
		  struct sc_err *err)
{
	struct sc_ds *ds = work->ds;
	unsigned page = ds->set.delete_page ? ds->set.delete_page : DELETE_IDLE;
	int rc;

	if (chores->sweep || chores->all_visits)
		sc_ds_access_press(ds, chores->all_visits);
	rc = sc_ds_store_accesses(work, chores->all_visits ? SIZE_MAX : ACCESSES_MAX, err);

	/* LMDB gives a page away in the second commit after the one that freed it; if nobody else
	 * commits, a full store would stay full */
	if (rc == 0 && ds->turns)
		rc = sc_kv_put(work->txn, SC_DS_META, SC_SPAN("turn"), SC_SPAN("."), err);
	if (busy && page > DELETE_BUSY)
		page = DELETE_BUSY;
	if (ds->delete_most && page > ds->delete_most)
		page = ds->delete_most;
	if (rc == 0 && chores->sweep)
		rc = sc_ds_sweep(work, SWEEP_MAX, &chores->sweep_more, err);
	if (rc == 0 && chores->repair)
		rc = sc_ds_repair(work, REPAIR_MAX, &chores->repair_more, err);
	if (rc == 0 && chores->leases)
		rc = ds->subs->lapse(work, LEASES_MAX, err);
	/* what was trimmed is counted from the records */
	if (rc == 0 && ds->backlog)
		rc = sc_ds_work_flush(work, err);
	if (rc == 0 && ds->backlog)
		rc = sc_ds_delete_page(work, page, &ds->backlog, err);
	if (rc == 0)
		ds->doing = 0;
	return rc;
}

static void wake_all(struct sc_ds *ds)
{
	/*
	 * A reader counts itself and then looks at the store, which LMDB publishes with a plain write.
	 * A load could be done before that write. With a change on both sides, either the reader sees
	 * the commit or it is counted here.
	 */
	if (atomic_fetch_add(&ds->waiters, 0) == 0)
		return;
	for (size_t i = 0; i < ds->events_count; i++) {
		const struct sc_ds_event *event = &ds->events[i];

		if (event->happened != SC_DS_CREATED)
			sc_ds_wake(ds, event->sid,
				   event->happened == SC_DS_CHANGED ? SC_DS_WOKEN_CHANGED
								    : SC_DS_WOKEN_GONE);
	}
}

/* One transaction. On failure nothing of it happened, and no call is answered. */
static int attempt(struct sc_ds *ds, struct sc_ds_call *calls, struct sc_ds_chores *chores,
		   struct sc_err *err)
{
	struct sc_ds_work work = { .ds = ds };
	bool backlog = ds->backlog;
	int rc = sc_kv_write(ds->kv, &work.txn, err);

	ds->doing = 0;
	if (rc < 0)
		return rc;
	ds->events_count = 0;
	work.has_subs = sc_kv_count(work.txn, SC_DS_SUBS) > 0;
	if (calls && calls->bytes < AHEAD / 16)
		sc_kv_ahead(work.txn, AHEAD);
	for (struct sc_ds_call *call = calls; rc == 0 && call; call = call->next)
		rc = sc_ds_write(&work, call, err);
	if (rc == 0 && chores)
		rc = upkeep(&work, chores, calls != NULL, err);
	if (rc == 0)
		rc = ds->subs->hear(&work, err);
	if (rc == 0)
		rc = sc_ds_work_flush(&work, err);
	if (rc == 0) /* readers would see a commit that fails only the second check */
		rc = sc_ds_store_confirm_place(ds, err);
	if (rc == 0)
		rc = sc_kv_commit(&work.txn, err);
	if (rc == 0)
		rc = sc_ds_store_confirm_place(ds, err);
	sc_kv_abort(&work.txn);
	if (rc == 0) {
		settle(&work);
		if (work.deleted_bytes && !sc_kv_is_remote(ds->kv))
			ds->turns = 2;
		else if (ds->turns)
			ds->turns--;
		if (calls)
			ds->turned = false;
		if (ds->set.committed && ds->events_count)
			ds->set.committed(ds->set.arg, ds->events, ds->events_count);
		sc_ds_finish(ds, calls);
		wake_all(ds);
	} else {
		ds->backlog = backlog;
		sc_ds_chores_lost(ds);
	}
	/* a server that was killed may have deleted what nobody can use yet */
	if (rc < 0 && err->errnum == ENOSPC && !ds->turns && !ds->turned) {
		ds->turns = 2;
		ds->turned = true;
	}
	sc_ds_work_done(&work);
	return rc;
}

/* A commit failed: nothing more is written until the store is opened again, unless it was for want
 * of space or memory. */
static void commit_failed(struct sc_ds *ds, const struct sc_err *err)
{
	bool passing = err->errnum == ENOSPC || err->errnum == EDQUOT || err->code == SC_E_NOMEM ||
		       err->code == SC_E_BUSY || err->code == SC_E_DATA;

	pthread_mutex_lock(&ds->lock);
	ds->stats.write_failures++;
	pthread_mutex_unlock(&ds->lock);
	if (atomic_load(&ds->broken))
		return;
	if (!passing)
		atomic_store(&ds->broken, true);
	sc_ds_trouble(ds, err);
}

/* After a commit that the disk failed nobody knows what is there when the store is opened again: so
 * no Retry-After, which a client could take for leave to send it once more. */
static void refuse_all(struct sc_ds *ds, struct sc_ds_call *calls, bool in_doubt)
{
	for (struct sc_ds_call *call = calls; call; call = call->next) {
		if (in_doubt)
			sc_ds_answer_error(&call->answer, 503,
					   "the write failed: it may have been stored or not");
		else
			sc_ds_answer_busy(&call->answer, "the write failed: it was not stored");
	}
	sc_ds_finish(ds, calls);
}

/* What is too much together may fit one by one (a delete, above all, that makes room), and a
 * damaged stream is the trouble of its own calls only. */
static bool goes_apart(int rc, const struct sc_err *err)
{
	return err->errnum == ENOSPC || rc == SC_E_NOMEM || rc == SC_E_DATA;
}

/* What is deleted makes room, but at first it takes some, for the list of its pages: the less, the
 * less is deleted at once. */
static bool deletes_less(struct sc_ds *ds, const struct sc_err *err)
{
	if (err->errnum != ENOSPC || !ds->backlog || ds->delete_most == 1)
		return false;
	ds->delete_most = ds->delete_most ? ds->delete_most / 4 : DELETE_FULL;
	if (!ds->delete_most)
		ds->delete_most = 1;
	return true;
}

/* The chores alone. What is damaged must not keep the others from being done. */
static int do_chores(struct sc_ds *ds, struct sc_ds_chores *chores, struct sc_err *err)
{
	int rc = attempt(ds, NULL, chores, err);

	while (rc < 0 && ((rc == SC_E_DATA && sc_ds_set_aside(ds, err)) || deletes_less(ds, err)))
		rc = attempt(ds, NULL, chores, err);
	if (rc < 0) {
		ds->turns = 0;
		commit_failed(ds, err);
	} else if (!ds->backlog) {
		ds->delete_most = 0;
	}
	return rc;
}

int sc_ds_batch(struct sc_ds *ds, struct sc_ds_call *calls, struct sc_ds_chores *chores,
		struct sc_err *err)
{
	bool broken = atomic_load(&ds->broken), apart, tried = !broken;
	int rc;

	if (!calls)
		return broken ? SC_E_IO : do_chores(ds, chores, err);
	rc = broken ? SC_E_IO : attempt(ds, calls, chores, err);
	if (rc == 0)
		return 0;
	apart = goes_apart(rc, err);
	while (apart && calls) {
		struct sc_ds_call *call = calls;

		calls = call->next;
		call->next = NULL;
		rc = attempt(ds, call, NULL, err);
		if (rc < 0) {
			commit_failed(ds, err);
			sc_ds_condition_note(ds, call, err);
			refuse_all(ds, call, atomic_load(&ds->broken));
		}
		tried = false;
		apart = rc == 0 || goes_apart(rc, err);
	}
	if (apart)
		return do_chores(ds, chores, err);
	if (calls) {
		commit_failed(ds, err);
		sc_ds_condition_note(ds, calls, err);
		refuse_all(ds, calls, tried && atomic_load(&ds->broken));
	}
	return rc;
}

int sc_ds_batch_look(struct sc_ds *ds, struct sc_err *err)
{
	struct sc_kv_txn *txn = NULL;
	struct sc_ds_key key;
	struct sc_span value;
	int rc;

	/* a process that was killed while it read would keep what is deleted from being used
	 * again */
	sc_kv_reap(ds->kv);
	rc = sc_kv_read(ds->kv, &txn, err);
	if (rc == 0)
		rc = sc_ds_row_to_do(ds, txn, SC_DS_EXPIRY, sc_span(NULL, 0), &key, &value, err);
	if (rc >= 0) {
		ds->due_us = rc == 1 && key.len == 16 ? sc_ds_key_time(key.data) : INT64_MAX;
		rc = ds->subs->lease_first(ds, txn, err);
		ds->backlog = sc_kv_count(txn, SC_DS_DELETES) > 0;
	}
	ds->doing = 0;
	sc_kv_abort(&txn);
	return rc < 0 ? rc : 0;
}
