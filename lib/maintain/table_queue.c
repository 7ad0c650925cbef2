/*
 * table_queue.c: the queue of table updates.
 *
 * One child process works at a time. While it waits for its archive it is paused, and another gets
 * the turn. A child that has begun to convert holds much memory, so only a few of those may wait.
 */
#include "base/clock.h"
#include "cli/stop.h"
#include "maintain/schedule_internal.h"

#define POLL_MS 10
#define WAITING_POLL_MS 100
#define PAUSE_US 10000
#define CONVERTING_MAX 4
#define HEAD_START_MS 2000

static void collect(struct sc_schedule_entry *e, const struct sc_upkeep_report *report)
{
	e->schedule->hooks.retyped(e, &report->retypes);
	for (int table = 0; table < SC_UPKEEP_TABLES; table++) {
		for (int action = 0; action < SC_UPKEEP_ACTIONS; action++) {
			const struct sc_upkeep_step *step = &report->steps[table][action];

			if (!step->done)
				continue;
			sc_upkeep_note(&e->steps[table][action], step->first, step->last);
			e->table_changed = true;
			e->schedule->hooks.table_step(e, table, action, step);
		}
		if (report->repaired[table].reason[0])
			e->schedule->round.store.warn(&report->repaired[table]);
	}
	if (report->warning.reason[0])
		e->schedule->round.store.warn(&report->warning);
	if (report->configured)
		e->job.request.rebuild = e->job.request.drop = false;
}

static void show_phase(const struct sc_schedule *s, const char *name)
{
	s->hooks.round.phase(&(struct sc_round){ .arg = s->arg }, name);
}

static void show_progress(struct sc_schedule *s, const struct sc_upkeep_report *report)
{
	double offsets = (double)report->batch_offsets, read = (double)report->source.offsets_read;
	double batch = (double)report->batch_bytes * (read < offsets ? read / offsets : 1);
	uint64_t done = report->done_bytes + (uint64_t)batch, total = report->total_bytes;

	if (total)
		s->hooks.round.progress(&(struct sc_round){ .arg = s->arg },
					done < total ? done : total, total);
}

/* Frees the entry's worker, if it has one. WHY, if not NULL, is the result of the update. */
static void end_update(struct sc_schedule_entry *e, const struct sc_err *why)
{
	if (e->worker) {
		sc_upkeep_worker_free(e->worker);
		e->worker = NULL;
		sc_phase_enter_table(e, SC_TABLE_IDLE);
	}
	if (!why)
		return;
	e->table_err = e->table_failure = *why;
	sc_outcome_of_table(e);
	if (why->code && e->schedule->round.watch)
		e->schedule->hooks.retrying(why);
	sc_stall_clear(e, SC_STALL_OF_TABLE);
	sc_schedule_updated(e);
}

void sc_table_queue_cancel(struct sc_schedule_entry *e, const struct sc_err *why)
{
	e->table_due = false;
	end_update(e, why);
}

/* False if the entry's worker has ended. */
static bool poll_worker(struct sc_schedule_entry *e)
{
	struct sc_schedule *s = e->schedule;
	struct sc_upkeep_shared *shared = sc_upkeep_worker_shared(e->worker);
	struct sc_err result = { .code = 0 };
	int rc = sc_upkeep_worker_poll(e->worker, &result);
	bool ignored;

	if (shared->announces) {
		s->round.store.warn(&shared->announcement);
		shared->announces = false;
	}
	if (e->table_phase == SC_TABLE_STARTED && shared->report.total_bytes)
		sc_phase_enter_table(e, SC_TABLE_CONVERTING);
	if (rc == 1 &&
	    (s->round.watch || sc_store_watch_silent_us(&shared->watch) < SC_GIVE_UP_S * 1000000))
		return true;
	show_phase(s, NULL);
	if (rc == 1)
		sc_stall_describe(e, &shared->watch, &result);
	else
		collect(e, &shared->report);
	/* The child may have received the stop signal too, and a single run may be updating. */
	ignored = sc_stop_signal() ||
		  (s->round.watch && (rc == SC_E_BUSY || !sc_log_exists(e->target.path)));
	end_update(e, ignored ? NULL : &result);
	return false;
}

/* The next entry that can use the turn, in rotation. FULL: none may begin to convert. */
static struct sc_schedule_entry *next_ready(struct sc_schedule *s, bool full)
{
	struct sc_schedule_entry *e = s->turn, *queued = NULL;

	for (size_t i = 0; i < s->count && !TAILQ_EMPTY(&s->entries); i++) {
		e = e && TAILQ_NEXT(e, link) ? TAILQ_NEXT(e, link) : TAILQ_FIRST(&s->entries);
		if (full && e->table_phase != SC_TABLE_CONVERTING)
			continue;
		if (e->worker && !sc_upkeep_worker_shared(e->worker)->watch.calls)
			return e;
		if (!e->worker && e->table_due && !queued)
			queued = e;
	}
	return queued;
}

static void give_turn(struct sc_schedule_entry *e)
{
	struct sc_schedule *s = e->schedule;
	struct sc_err err;

	if (e->worker) {
		sc_upkeep_worker_shared(e->worker)->paused = false;
		return;
	}
	s->turn = e;
	e->table_due = false;
	show_phase(s, "table");
	if (sc_upkeep_worker_new(&e->job, &e->worker, &err) < 0) {
		end_update(e, &err);
		return;
	}
	sc_phase_enter_table(e, SC_TABLE_STARTED);
	memset(e->job.scrub, 0, sizeof(e->job.scrub)); /* the worker has a copy */
}

int64_t sc_table_queue_poll(struct sc_schedule *s)
{
	struct sc_schedule_entry *e, *stalled = NULL;
	struct sc_upkeep_shared *working = NULL;
	size_t workers = 0, converting = 0;

	TAILQ_FOREACH(e, &s->entries, link) {
		struct sc_upkeep_shared *shared;

		if (!e->worker || !poll_worker(e))
			continue;
		shared = sc_upkeep_worker_shared(e->worker);
		workers++;
		if (!shared->paused)
			working = shared;
		if (e->table_phase != SC_TABLE_CONVERTING)
			continue;
		converting++;
		if (e->stall.code && e->stall_of == SC_STALL_OF_TABLE)
			stalled = e;
	}
	if (working)
		show_progress(s, &working->report);
	if (sc_stop_signal() || (working && sc_store_watch_waited_us(&working->watch) < PAUSE_US))
		return POLL_MS;
	if (converting >= CONVERTING_MAX && stalled && next_ready(s, false)) {
		sc_table_queue_cancel(stalled, &stalled->stall);
		return 0;
	}
	e = next_ready(s, converting >= CONVERTING_MAX);
	if (!e)
		return workers ? WAITING_POLL_MS : INT64_MAX;
	if (working)
		working->paused = true;
	give_turn(e);
	return POLL_MS;
}

bool sc_table_queue_has(const struct sc_schedule_entry *e)
{
	return e->table_due || e->worker;
}

void sc_table_queue_add(const struct sc_round *r)
{
	struct sc_schedule_entry *e = sc_schedule_entry_of(r);
	struct sc_upkeep_report expected = { .configured = false };
	int64_t end_us = sc_mono_us() + HEAD_START_MS * INT64_C(1000);
	struct sc_err err;
	int rc;

	if (e->schedule->skip_tables || r->local)
		return;
	rc = sc_round_prepare_tables(r, &e->job, &expected, &err);
	if (rc < 0)
		e->table_err = err;
	else
		collect(e, &expected);
	e->table_due = rc == 1;
	if (!e->table_due)
		e->table_failure = e->table_err;
	if (!sc_table_queue_has(e)) {
		sc_outcome_of_table(e);
		sc_stall_clear(e, SC_STALL_OF_TABLE);
	}
	/* Rows that retention deletes before they are converted have to be downloaded again. */
	while (e->job.archive && r->floor && !r->o->watch && sc_table_queue_has(e) &&
	       sc_mono_us() < end_us && !r->o->store.stop(r->o->store.stop_arg))
		sc_task_sleep(e->task, POLL_MS);
}
