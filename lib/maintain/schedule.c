/* maintain/schedule.c: see maintain/schedule.h. */
#include <errno.h>
#include <sys/param.h>
#include <sys/resource.h>

#include "base/clock.h"
#include "base/file.h"
#include "cli/notify.h"
#include "cli/say.h"
#include "cli/stop.h"
#include "log/directory.h"
#include "maintain/claim.h"
#include "maintain/schedule_internal.h"

#define STAGGER_MS 5     /* a task that is still running by then no longer delays the next one */
#define IN_TURN_MS 250   /* the same in a single run, until one log has turned out to be slow */
#define BUSY_POLL_MS 100 /* signals do not interrupt sc_task_wait */
#define IDLE_POLL_MS 500 /* for requests to borrow a log */
#define STOP_MS 1300     /* libcurl polls for a stop once a second */
#define REMOVAL_MS 1000
#define DESCRIPTORS_PER_LOG 16

static int64_t now_ms(void)
{
	return sc_mono_us() / 1000;
}

static bool is_stopping(const struct sc_schedule *s)
{
	return s->fatal.code || sc_stop_signal();
}

/* Long local work keeps the turn, so it has to look after the other logs. */
static void on_progress(const struct sc_round *r, uint64_t done, uint64_t total)
{
	struct sc_schedule *s = sc_schedule_entry_of(r)->schedule;

	s->hooks.round.progress(r, done, total);
	if (r->local)
		sc_notify_alive();
	else
		sc_stall_inspect(s);
}

/* A new error of this kind may be the work of rm -r, which a warning or a retry would only disturb. */
static bool hold_if_vanishing(struct sc_schedule_entry *e, const struct sc_err *err)
{
	if (e->err.code || (err->code != SC_E_NOLOG && err->code != SC_E_DATA &&
			    err->code != SC_E_NOAUTH && err->errnum != ENOENT))
		return false;
	e->held_ms = now_ms() + REMOVAL_MS;
	return true;
}

static void on_ship_failed(const struct sc_round *r, const struct sc_err *err)
{
	struct sc_schedule_entry *e = sc_schedule_entry_of(r);

	if (hold_if_vanishing(e, err))
		sc_phase_request(e, SC_DUE_ROUND);
	else
		e->schedule->hooks.round.ship_failed(r, err);
}

int sc_schedule_init(struct sc_schedule *s, struct sc_err *err)
{
	TAILQ_INIT(&s->entries);
	s->ship_ms = s->round.ships ? 0 : INT64_MAX;
	s->round_hooks = s->hooks.round;
	s->round_hooks.progress = on_progress;
	s->round_hooks.ship_failed = on_ship_failed;
	s->round_hooks.table = sc_table_queue_add;
	sc_task_begin();
	return sc_schedule_scan(s, err);
}

void sc_schedule_done(struct sc_schedule *s)
{
	while (!TAILQ_EMPTY(&s->entries))
		sc_schedule_drop(TAILQ_FIRST(&s->entries));
}

/* Reports R, whose error is ERR, with the table updates since the last report. */
static int report(struct sc_round *r, struct sc_err *err)
{
	struct sc_schedule_entry *e = sc_schedule_entry_of(r);
	struct sc_schedule *s = e->schedule;
	struct sc_err printing;

	if (!err->code)
		*err = e->table_err;
	else if (e->table_err.code)
		s->round.store.warn(&e->table_err);
	if (s->hooks.report(r, err->code ? err : NULL, &printing) < 0 && !err->code)
		s->fatal = printing;
	sc_err_clear(&e->table_err);
	memset(e->steps, 0, sizeof(e->steps));
	e->table_changed = false;
	return err->code;
}

/* If the watched log is gone, releases it and reports that once. */
static bool is_missing(struct sc_schedule_entry *e)
{
	bool was_missing = e->phase == SC_PHASE_MISSING;

	if (sc_schedule_is_present(e))
		return false;
	sc_phase_enter(e, SC_PHASE_MISSING);
	sc_table_queue_cancel(e, NULL);
	sc_round_target_close(&e->target);
	sc_close(&e->claim_fd);
	sc_outcome_end(e);
	sc_err_clear(&e->stall);
	if (!e->named)
		return true; /* the next scan drops it */
	sc_err_set(&e->err, SC_E_NOLOG, "cannot seal", "it was removed or renamed");
	sc_err_on(&e->err, "log", e->target.path);
	if (!was_missing)
		sc_say(e->schedule->supervisor ? SC_INFO : SC_NOTICE,
		       "log '%s' was removed or renamed; sealing resumes if it returns",
		       e->target.path);
	sc_schedule_updated(e);
	return true;
}

static void record_result(struct sc_schedule_entry *e)
{
	sc_schedule_explain(e, &e->task->err);
	e->err = e->task->err;
	e->ended_us = sc_wall_us();
	sc_outcome_begin(e); /* in case the log lacked its log.json until this round */
	sc_outcome_of_round(e);
	if (!e->task->yield_us && !is_stopping(e->schedule))
		sc_stall_clear(e, SC_STALL_OF_TASK);
	sc_schedule_updated(e);
}

static void report_watched_round(struct sc_schedule_entry *e)
{
	struct sc_err *err = &e->task->err;
	bool held = hold_if_vanishing(e, err);

	if (!is_missing(e)) {
		record_result(e);
		if (report(&e->round, err) < 0 && !held)
			e->schedule->hooks.retrying(err);
	}
	sc_round_done(&e->round);
}

/* Processes the result of the entry's task, if it has ended. */
static void collect(struct sc_schedule_entry *e)
{
	bool was_round = e->phase == SC_PHASE_ROUND_ENDED;

	if (!sc_phase_has_ended(e->phase))
		return;
	sc_task_join(e->task);
	if (!e->schedule->round.watch) {
		sc_phase_enter(e, SC_PHASE_FINISHED);
		record_result(e);
		sc_round_target_unlock(&e->target);
		sc_close(&e->claim_fd);
		return;
	}
	sc_phase_enter(e, SC_PHASE_IDLE);
	if (was_round)
		report_watched_round(e);
	if (e->phase == SC_PHASE_IDLE && e->held_ms)
		sc_phase_enter(e, SC_PHASE_HELD);
}

static void collect_all(struct sc_schedule *s)
{
	struct sc_schedule_entry *e;

	TAILQ_FOREACH(e, &s->entries, link)
		collect(e);
	sc_stall_inspect(s);
}

static bool is_forced(const struct sc_schedule_entry *e)
{
	return e->due == SC_DUE_FORCED_ROUND || e->schedule->force;
}

static void start(struct sc_schedule_entry *e, enum sc_phase phase, int64_t wait_ms)
{
	e->round = sc_task_round(e->task);
	e->round.force = phase == SC_PHASE_ROUND && is_forced(e);
	e->due = SC_DUE_NOTHING;
	e->fell_behind = false;
	e->held_ms = 0;
	sc_outcome_begin(e);
	sc_task_start(e->task, phase);
	sc_task_wait(wait_ms);
	collect(e);
}

/* A request to a server can be interrupted, but a call to a hung mount cannot. */
static bool any_task_can_end(const struct sc_schedule *s)
{
	const struct sc_schedule_entry *e;

	TAILQ_FOREACH(e, &s->entries, link)
		if (sc_phase_is_busy(e->phase) && (!sc_stall_exists(&e->task->watch) ||
						   !sc_store_is_directory(e->task->watch.url)))
			break;
	return e;
}

/* Ends all tasks. Those on a hung mount are left behind. */
static void stop_tasks(struct sc_schedule *s)
{
	int64_t end_ms = now_ms() + STOP_MS;
	struct sc_schedule_entry *e;

	sc_notify_stopping();
	sc_task_stop_all();
	while (any_task_can_end(s) && now_ms() < end_ms) {
		sc_task_wait(BUSY_POLL_MS);
		collect_all(s);
	}
	/* A thread that cannot be abandoned keeps its task, but never gets the turn again. */
	TAILQ_FOREACH(e, &s->entries, link)
		if (sc_phase_is_running(e->phase) && !sc_task_abandon(e, &e->stall))
			e->task = NULL;
}

static size_t open_logs_max(void)
{
	struct rlimit limit;

	return getrlimit(RLIMIT_NOFILE, &limit) < 0 ? 1 : limit.rlim_cur / DESCRIPTORS_PER_LOG + 1;
}

/* The next log of a single run to report, or NULL. Only with ANY_ORDER may it overtake another. */
static struct sc_schedule_entry *find_finished(struct sc_schedule_entry *e, bool any_order,
					       bool stopped)
{
	for (; e; e = any_order ? TAILQ_NEXT(e, link) : NULL)
		if (e->phase == SC_PHASE_FINISHED && (stopped || !sc_table_queue_has(e)))
			break;
	return e;
}

static int exit_status(const struct sc_schedule *s, struct sc_err *err)
{
	const struct sc_schedule_entry *e;

	TAILQ_FOREACH(e, &s->entries, link)
		if (e->status)
			break;
	if (s->fatal.code)
		*err = s->fatal;
	if (s->fatal.code || (e && s->count == 1))
		return err->code;
	if (sc_stop_signal())
		return 128 + sc_stop_signal();
	return e ? e->status : 0;
}

int sc_schedule_once(struct sc_schedule *s, struct sc_err *err)
{
	struct sc_schedule_entry *next = TAILQ_FIRST(&s->entries), *first = next;
	size_t open = 0, open_max = open_logs_max();
	bool stopped = false;

	while (first && !s->fatal.code) {
		struct sc_schedule_entry *e;
		int64_t wait_ms = 0;

		if (!stopped) {
			collect_all(s);
			wait_ms = sc_table_queue_poll(s);
			stopped = sc_stop_signal();
			if (stopped)
				stop_tasks(s);
		}
		/* A log stays open until it is reported, so the order could hold up the rest. */
		e = find_finished(first, stopped || (next && open == open_max && first->stall.code),
				  stopped);
		if (e) {
			*err = e->err;
			e->status = sc_code_status(report(&e->round, err));
			if (e->status && s->count > 1)
				s->hooks.failed(err);
			sc_round_done(&e->round);
			sc_round_target_close(&e->target);
			sc_outcome_end(e);
			sc_phase_enter(e, SC_PHASE_REPORTED);
			open--;
			while (first && first->phase == SC_PHASE_REPORTED)
				first = TAILQ_NEXT(first, link);
		} else if (stopped) {
			break;
		} else if (next && open < open_max) {
			start(next, SC_PHASE_ROUND, s->busy ? STAGGER_MS : IN_TURN_MS);
			open++;
			next = TAILQ_NEXT(next, link);
		} else {
			sc_task_wait(MIN(wait_ms, BUSY_POLL_MS));
		}
	}
	if (!stopped)
		stop_tasks(s);
	return exit_status(s, err);
}

int sc_schedule_open(struct sc_schedule *s, struct sc_err *err)
{
	struct sc_schedule_entry *e;

	TAILQ_FOREACH(e, &s->entries, link) {
		int rc = sc_round_target_open(&e->target, false, err);

		if (rc < 0 && (e->named || rc == SC_E_BUSY)) {
			e->err = *err;
			e->ended_us = sc_wall_us();
			sc_outcome_of_round(e);
			sc_schedule_updated(e);
			return rc;
		}
	}
	return 0;
}

/* The log's task is blocked in a call to its archive, and so does not use the log. */
static void run_local_round(struct sc_schedule_entry *e)
{
	struct sc_round r = sc_task_round(e->task);
	struct sc_err err;

	r.o = &e->schedule->round; /* without the reasons for which only the task stops */
	r.local = true;
	r.force = is_forced(e);
	e->due = r.o->ships ? SC_DUE_SHIPMENT : SC_DUE_NOTHING; /* it cannot ship */
	if (sc_round_target_is_outdated(&e->target))
		return;
	if (sc_round_run(&r, &err) < 0)
		e->schedule->hooks.retrying(&err);
	else
		sc_stall_describe(e, &e->task->watch, &err);
	e->fell_behind |= r.count > 0;
	report(&r, &err);
	sc_round_done(&r);
	sc_schedule_updated(e);
}

static void start_if_due(struct sc_schedule_entry *e)
{
	if (e->fell_behind) /* nothing is shipped until the new segments are uploaded */
		sc_phase_request(e, SC_DUE_ROUND);
	if (e->due == SC_DUE_SHIPMENT && !sc_round_has_unshipped(&e->target))
		e->due = SC_DUE_NOTHING;
	if (e->due == SC_DUE_NOTHING || e->task->yield_us || sc_claim_is_wanted(e->claim_fd) ||
	    is_missing(e))
		return;
	if (sc_claim_was_removed(&e->claim_fd)) {
		sc_outcome_end(e);
		e->held_ms = now_ms() + REMOVAL_MS;
		sc_phase_enter(e, SC_PHASE_HELD);
		return;
	}
	start(e, e->due == SC_DUE_SHIPMENT ? SC_PHASE_SHIPMENT : SC_PHASE_ROUND, STAGGER_MS);
}

static void advance(struct sc_schedule_entry *e)
{
	if (e->phase == SC_PHASE_HELD && now_ms() >= e->held_ms) {
		sc_phase_enter(e, SC_PHASE_IDLE);
		if (!is_missing(e) && e->err.code)
			e->schedule->hooks.retrying(&e->err);
	}
	if (e->phase == SC_PHASE_IDLE)
		start_if_due(e);
	else if (sc_phase_is_running(e->phase) && e->due >= SC_DUE_ROUND &&
		 sc_stall_exists(&e->task->watch))
		run_local_round(e);
}

static void begin_pass(struct sc_schedule *s, bool force)
{
	struct sc_schedule_entry *e;
	struct sc_err err;

	if (sc_schedule_scan(s, &err) < 0)
		s->hooks.retrying(&err);
	TAILQ_FOREACH(e, &s->entries, link) {
		bool in_round = e->phase == SC_PHASE_ROUND || e->phase == SC_PHASE_ROUND_ENDED;

		if (e->phase == SC_PHASE_MISSING && !is_missing(e))
			sc_phase_enter(e, SC_PHASE_IDLE);
		if (force)
			sc_phase_request(e, SC_DUE_FORCED_ROUND);
		else if (!in_round || e->stall.code) /* a round in progress counts for this pass */
			sc_phase_request(e, SC_DUE_ROUND);
	}
}

int64_t sc_schedule_step(struct sc_schedule *s, int64_t interval_ms, bool force)
{
	bool passes = force || now_ms() >= s->pass_ms, ships = now_ms() >= s->ship_ms;
	struct sc_schedule_entry *e;
	int64_t table_ms;

	collect_all(s);
	if (passes)
		begin_pass(s, force);
	if (ships)
		s->ship_ms = now_ms() + s->round.ship_ms;
	for (e = TAILQ_FIRST(&s->entries); e && !is_stopping(s); e = TAILQ_NEXT(e, link)) {
		if (ships)
			sc_phase_request(e, SC_DUE_SHIPMENT);
		collect(e);
		advance(e);
		sc_stall_inspect(s);
	}
	if (passes)
		s->pass_ms = now_ms() + interval_ms;
	table_ms = sc_table_queue_poll(s);
	if (s->updated_us && !s->busy) {
		s->updated_us = 0;
		s->hooks.publish(s);
	}
	return MIN(table_ms, MIN(s->pass_ms, s->ship_ms) - now_ms());
}

/* True if SIGHUP arrived. */
static bool pause_for(struct sc_schedule *s, int64_t wait_ms)
{
	if (sc_notify_interval_ms())
		wait_ms = MIN(wait_ms, sc_notify_interval_ms());
	wait_ms = MAX(0, MIN(wait_ms, s->busy ? BUSY_POLL_MS : IDLE_POLL_MS));
	if (!s->busy)
		return sc_stop_wait(wait_ms);
	sc_task_wait(wait_ms);
	return sc_stop_wait(0);
}

int sc_schedule_watch(struct sc_schedule *s, int64_t interval_ms, struct sc_err *err)
{
	bool force = false;

	while (!is_stopping(s))
		force = pause_for(s, sc_schedule_step(s, interval_ms, force));
	stop_tasks(s);
	*err = s->fatal;
	return err->code;
}
