/*
 * The queue of table updates. The workers are replaced with records that the test controls. They
 * never write a table, so every round finds work for one.
 */
#include "schedule_help.h"

#define PAUSE_MS 10

static struct sc_upkeep_worker {
	struct sc_upkeep_shared shared;
	int result; /* 1 while it runs */
	int starts;
} workers[SC_COUNT(subjects)];

static void (*before_poll)(struct sc_upkeep_worker *w);
static int start_error;

static struct sc_upkeep_worker *worker_of(const struct subject *log)
{
	return &workers[log - subjects];
}

int sc_upkeep_worker_new(const struct sc_upkeep_job *job, struct sc_upkeep_worker **ret_worker,
			 struct sc_err *why)
{
	struct sc_upkeep_worker *w = worker_of(subject_at(job->path));

	if (start_error)
		return sc_err_set(why, start_error, "cannot start", "as the test asks");
	*w = (struct sc_upkeep_worker){ .result = 1, .starts = w->starts + 1 };
	*ret_worker = w;
	return 0;
}

void sc_upkeep_worker_free(struct sc_upkeep_worker *w)
{
	(void)w;
}

int sc_upkeep_worker_poll(struct sc_upkeep_worker *w, struct sc_err *why)
{
	if (before_poll)
		before_poll(w);
	return w->result < 0 ? sc_err_set(why, w->result, "cannot update", "as the test asks")
			     : w->result;
}

struct sc_upkeep_shared *sc_upkeep_worker_shared(struct sc_upkeep_worker *w)
{
	return &w->shared;
}

static void prepare_tables(size_t count)
{
	prepare(count);
	schedule.round.archive = NULL; /* so the rounds need no threads, and end in order */
	schedule.table.enable = true;
}

/* One letter for each log: Working, Paused, Queued, or '-'. */
static const char *queue(void)
{
	static char text[SC_COUNT(subjects) + 1];

	for (size_t i = 0; i < schedule.count; i++) {
		const struct sc_schedule_entry *e = entry(&subjects[i]);

		if (e->table_phase == SC_TABLE_IDLE)
			text[i] = e->table_due ? 'Q' : '-';
		else
			text[i] = workers[i].shared.paused ? 'P' : 'W';
	}
	return text;
}

static void finish(const struct subject *log, int result)
{
	worker_of(log)->result = result;
	settle(false);
}

static void wait_for_archive(const struct subject *log)
{
	sc_store_watch_begin(&worker_of(log)->shared.watch, "s3://bucket");
	pass_time(PAUSE_MS);
}

SCHEDULE_TEST(updates_run_one_at_a_time_and_in_rotation)
{
	prepare_tables(3);
	watch();
	CHECK_STR(queue(), "WQQ");
	pass_time(INTERVAL_MS);
	CHECK_INT(a->rounds, 2);
	CHECK_INT(worker_of(a)->starts, 1);
	finish(a, 0);
	CHECK_STR(queue(), "QWQ"); /* the second round of a needs another update */
	finish(b, 0);
	CHECK_STR(queue(), "Q-W");
	finish(c, 0);
	CHECK_STR(queue(), "W--");
	finish(a, 0);
	CHECK_STR(queue(), "---");
}

SCHEDULE_TEST(an_update_that_waits_for_its_archive_gives_up_its_turn)
{
	prepare_tables(3);
	watch();
	wait_for_archive(a);
	CHECK_STR(queue(), "PWQ");
	sc_store_watch_end(&worker_of(a)->shared.watch, 0);
	pass_time(PAUSE_MS);
	CHECK_STR(queue(), "PWQ");
	finish(b, 0);
	CHECK_STR(queue(), "W-Q"); /* before one that has not begun */
}

SCHEDULE_TEST(only_four_updates_convert_and_a_stalled_one_makes_way)
{
	prepare_tables(5);
	watch();
	for (size_t i = 0; i < 4; i++) {
		workers[i].shared.report.total_bytes = 1;
		wait_for_archive(&subjects[i]);
		workers[i].shared.report.total_bytes = 0; /* as between its two tables */
	}
	CHECK_STR(queue(), "PPPWQ");
	pass_time(STALL_MS);
	CHECK_STR(queue(), "PPP-W");
	CHECK_INT(entry(&subjects[3])->table_failure.code, SC_E_TIMEOUT);
}

SCHEDULE_TEST(a_round_does_not_end_the_stall_of_an_update)
{
	prepare_tables(1);
	watch();
	wait_for_archive(a);
	pass_time(STALL_MS);
	CHECK_INT(a->rounds, 2);
	CHECK_INT(warnings, 1);
	CHECK_INT(entry(a)->stall.code, SC_E_TIMEOUT);
	clock_us++;
	sc_store_watch_moved(&worker_of(a)->shared.watch);
	pass_time(INSPECT_MS);
	CHECK(!sc_schedule_failure(entry(a)));
}

SCHEDULE_TEST(a_failed_update_is_reported_once_and_counts_until_one_succeeds)
{
	prepare_tables(1);
	watch();
	finish(a, SC_E_IO);
	CHECK_INT(retries, 1);
	pass_time(INTERVAL_MS);
	CHECK_INT(a->code, SC_E_IO);
	pass_time(INTERVAL_MS);
	CHECK_INT(a->code, 0);
	CHECK_INT(entry(a)->table_failure.code, SC_E_IO);
	finish(a, 0);
	CHECK(!sc_schedule_failure(entry(a)));
}

SCHEDULE_TEST(the_removal_of_a_log_cancels_its_updates)
{
	prepare_tables(2);
	watch();
	pass_time(INTERVAL_MS);
	remove_tree(a->path);
	pass_time(INTERVAL_MS);
	CHECK_STR(queue(), "-W");
	CHECK_INT(retries, 0);
}

static void fail_a_after_all_rounds(struct sc_upkeep_worker *w)
{
	if (w != worker_of(a))
		w->result = 0;
	else if (entry(b)->phase == SC_PHASE_FINISHED)
		w->result = SC_E_IO;
}

SCHEDULE_TEST(the_report_of_a_single_run_waits_for_the_update)
{
	prepare_tables(2);
	before_poll = fail_a_after_all_rounds;
	CHECK_INT(run_once(), 74);
	CHECK_STR(reported, "ab");
	CHECK_INT(a->code, SC_E_IO);
	CHECK_INT(b->code, 0);
	CHECK_INT(worker_of(b)->starts, 1);
}

SCHEDULE_TEST(a_worker_that_cannot_start_fails_its_log)
{
	prepare_tables(1);
	start_error = SC_E_INTERNAL;
	CHECK_INT(run_once(), SC_E_INTERNAL);
	CHECK_STR(queue(), "-");
}
