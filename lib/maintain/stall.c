/* stall.c: archives that make no progress, and logs that another process asks for. */
#include "base/clock.h"
#include "cli/notify.h"
#include "cli/say.h"
#include "log/report/jobs.h"
#include "maintain/claim.h"
#include "maintain/schedule_internal.h"

#define INSPECT_US 200000
#define YIELD_US 2000000 /* a request that can be interrupted has ended by then */
#define PUBLISH_US 1000000

bool sc_stall_is_failure(const struct sc_schedule_entry *e)
{
	return e->stall.code && !e->stall_is_quiet;
}

const struct sc_err *sc_schedule_failure(const struct sc_schedule_entry *e)
{
	if (sc_stall_is_failure(e))
		return &e->stall;
	if (e->err.code)
		return &e->err;
	return e->table_failure.code ? &e->table_failure : NULL;
}

void sc_schedule_updated(struct sc_schedule_entry *e)
{
	struct sc_schedule *s = e->schedule;

	sc_outcome_record(e);
	s->hooks.updated(e);
	if (!s->updated_us && (s->round.watch || s->has_stalled))
		s->updated_us = sc_mono_us();
}

bool sc_stall_exists(const struct sc_store_watch *watch)
{
	return sc_store_watch_silent_us(watch) > SC_STALL_S * 1000000;
}

void sc_stall_describe(const struct sc_schedule_entry *e, const struct sc_store_watch *watch,
		       struct sc_err *err)
{
	sc_err_set(err, SC_E_TIMEOUT, "cannot archive", "'%.*s' has not responded for over %d s",
		   (int)sizeof(watch->url), watch->url, SC_STALL_S);
	sc_err_on(err, "log", e->target.path);
	sc_err_next(err, "check the archive's server, network or mount");
}

void sc_stall_clear(struct sc_schedule_entry *e, enum sc_stall_of of)
{
	if (!e->stall.code || e->stall_of != of)
		return;
	sc_err_clear(&e->stall);
	if (!e->stall_is_quiet) /* an error that has ended the wait is recorded with this */
		e->succeeded |= SC_JOB_ARCHIVE;
}

static void inspect_watch(struct sc_schedule_entry *e, const struct sc_store_watch *watch,
			  enum sc_stall_of of)
{
	if (!e->stall.code && sc_stall_exists(watch)) {
		sc_stall_describe(e, watch, &e->stall);
		e->stalled_us = sc_mono_us();
		e->stall_of = of;
		/* A request to a server times out, but a call to a hung mount may never end. */
		e->stall_is_quiet = of == SC_STALL_OF_TASK && e->round.archive_is_optional &&
				    !sc_store_is_directory(watch->url);
		e->schedule->has_stalled = true;
		sc_phase_request(e, SC_DUE_ROUND); /* the hang may have come before the sealing */
		if (!e->stall_is_quiet)
			e->schedule->round.store.warn(&e->stall);
		sc_schedule_updated(e);
	} else if (e->stall.code && e->stall_of == of && watch->moved_us > e->stalled_us) {
		sc_stall_clear(e, of);
		sc_say(e->stall_is_quiet ? SC_INFO : SC_NOTICE,
		       "log '%s': the archive responds again", e->target.path);
		sc_schedule_updated(e);
	}
}

static bool must_yield(const struct sc_schedule_entry *e)
{
	return e->task->yield_us || sc_claim_is_wanted(e->claim_fd) ||
	       (sc_stall_exists(&e->task->watch) && sc_round_target_is_outdated(&e->target));
}

/* Closing the target also discards what is cached about the log and its archive. */
static void yield(struct sc_schedule_entry *e)
{
	struct sc_task *task = e->task;

	sc_table_queue_cancel(e, NULL);
	if (!sc_phase_is_busy(e->phase)) {
		sc_phase_request(e, SC_DUE_ROUND);
		sc_round_target_close(&e->target);
		task->yield_us = 0;
	} else if (!task->yield_us) {
		task->yield_us = sc_mono_us();
	} else if (sc_mono_us() - task->yield_us > YIELD_US &&
		   sc_store_watch_silent_us(&task->watch) > SC_STALL_S * 1000000 + YIELD_US) {
		sc_task_abandon(e, &e->stall);
	}
}

void sc_stall_inspect(struct sc_schedule *s)
{
	int64_t now_us = sc_mono_us();
	struct sc_schedule_entry *e;

	sc_notify_alive();
	if (now_us - s->inspected_us < INSPECT_US)
		return;
	s->inspected_us = now_us;
	TAILQ_FOREACH(e, &s->entries, link) {
		inspect_watch(e, &e->task->watch, SC_STALL_OF_TASK);
		if (e->worker)
			inspect_watch(e, &sc_upkeep_worker_shared(e->worker)->watch,
				      SC_STALL_OF_TABLE);
		if (s->round.watch && must_yield(e))
			yield(e);
		else if (s->round.watch && !e->target.seal && sc_claim_was_borrowed(e->claim_fd))
			sc_phase_request(e, SC_DUE_ROUND);
		/* A run that never ended would keep the log locked against all later ones. */
		if (!s->round.watch &&
		    sc_store_watch_silent_us(&e->task->watch) > SC_GIVE_UP_S * 1000000)
			sc_task_abandon(e, &e->stall);
	}
	if (s->updated_us && now_us - s->updated_us > PUBLISH_US) {
		s->updated_us = 0;
		s->hooks.publish(s);
	}
}
