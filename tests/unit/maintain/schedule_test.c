/* The phases of a schedule's logs: reports, removal, stalls and borrowing. See schedule_help.h. */
#include <sys/resource.h>

#include "maintain/claim.h"
#include "schedule_help.h"

#define HOLD_MS 1000
#define ABANDON_MS 2500

static void move(const struct subject *log, bool away)
{
	char hidden[240];

	snprintf(hidden, sizeof(hidden), "%s/.away", log_dir);
	CHECK(rename(away ? log->path : hidden, away ? hidden : log->path) == 0);
}

static uint64_t sealed_next(const struct subject *log)
{
	struct sc_log_state state;

	CHECK_OK(sc_log_state(entry(log)->target.log, &state, &err), &err);
	return state.sealed_next;
}

static void release_a_after_c(const struct sc_schedule_entry *e)
{
	if (e != entry(c))
		return;
	CHECK_INT(entry(a)->phase, SC_PHASE_ROUND);
	CHECK_INT(entry(c)->phase, SC_PHASE_FINISHED);
	release(a);
}

SCHEDULE_TEST(a_single_run_reports_in_order_although_the_first_log_ends_last)
{
	prepare(3);
	a->will_hang = true;
	after_update = release_a_after_c;
	CHECK_INT(run_once(), 0);
	CHECK_STR(reported, "abc");
	CHECK_INT(schedule.busy, 0);
}

SCHEDULE_TEST(a_single_run_continues_after_a_failure_and_returns_its_status)
{
	prepare(3);
	move(b, true);
	CHECK_INT(run_once(), 66);
	CHECK_STR(reported, "abc");
	CHECK_INT(failures, 1);
	CHECK_INT(b->code, SC_E_NOLOG);
	CHECK_INT(c->code, 0);
}

static void give_up_on_a(const struct sc_schedule_entry *e)
{
	if (e == entry(b))
		clock_us += (SC_GIVE_UP_S + 1) * INT64_C(1000000);
}

SCHEDULE_TEST(a_single_run_gives_up_on_a_hung_archive)
{
	prepare(2);
	a->will_hang = true;
	after_update = give_up_on_a;
	CHECK_INT(run_once(), 80);
	CHECK_STR(reported, "ab");
	CHECK_INT(a->code, SC_E_TIMEOUT);
	CHECK_INT(b->code, 0);
}

SCHEDULE_TEST(a_watcher_runs_one_round_for_each_interval_and_each_sighup)
{
	prepare(1);
	watch();
	pass_time(INTERVAL_MS - 1);
	CHECK_INT(a->rounds, 1);
	pass_time(1);
	CHECK_INT(a->rounds, 2);
	CHECK(!a->forced);
	settle(true);
	CHECK_INT(a->rounds, 3);
	CHECK_INT(sealed_next(a), 2);
	pass_time(INTERVAL_MS);
	CHECK(!a->forced);
}

SCHEDULE_TEST(new_rows_are_shipped_between_rounds)
{
	prepare(1);
	schedule.round.ships = true;
	schedule.round.ship_ms = 2000;
	watch();
	add_row(a);
	pass_time(1999);
	CHECK(sc_round_has_unshipped(&entry(a)->target));
	pass_time(1);
	CHECK(!sc_round_has_unshipped(&entry(a)->target));
	CHECK_INT(entry(a)->phase, SC_PHASE_IDLE);
	CHECK_INT(a->rounds, 1);
}

SCHEDULE_TEST(a_named_log_vanishes_and_returns)
{
	prepare(2);
	watch();
	move(a, true);
	pass_time(INTERVAL_MS);
	CHECK_INT(entry(a)->phase, SC_PHASE_MISSING);
	CHECK_INT(sc_schedule_failure(entry(a))->code, SC_E_NOLOG);
	CHECK(!entry(a)->target.log);
	settle(true);
	CHECK_INT(a->rounds, 1);
	CHECK_INT(b->rounds, 3);

	move(a, false);
	pass_time(INTERVAL_MS);
	CHECK_INT(entry(a)->phase, SC_PHASE_IDLE);
	CHECK(!sc_schedule_failure(entry(a)));
	CHECK_INT(a->rounds, 2);
	CHECK(a->forced); /* by the SIGHUP that it missed */
	CHECK_INT(retries + warnings, 0);
}

SCHEDULE_TEST(a_log_leaves_its_directory_and_returns)
{
	prepare(2);
	operands[0] = log_dir;
	operands[1] = NULL;
	watch();
	move(a, true);
	pass_time(INTERVAL_MS);
	CHECK_INT(schedule.count, 1);
	move(a, false);
	pass_time(INTERVAL_MS);
	CHECK_INT(schedule.count, 2);
	CHECK_INT(a->rounds, 2);
	CHECK_INT(retries + warnings, 0);
}

SCHEDULE_TEST(a_log_that_vanishes_during_its_round_is_not_reported)
{
	prepare(1);
	a->will_hang = true;
	watch();
	move(a, true);
	release(a);
	settle(false);
	CHECK_INT(entry(a)->phase, SC_PHASE_MISSING);
	CHECK_INT(a->rounds, 0);
	CHECK_INT(retries, 0);
}

SCHEDULE_TEST(a_log_that_may_be_being_removed_is_left_alone_for_a_moment)
{
	char lock[240];

	prepare(1);
	watch();
	snprintf(lock, sizeof(lock), "%s/watch.lock", a->path);
	CHECK(unlink(lock) == 0);
	pass_time(INTERVAL_MS);
	pass_time(HOLD_MS - 1);
	CHECK_INT(entry(a)->phase, SC_PHASE_HELD);
	CHECK_INT(a->rounds, 1);
	pass_time(1);
	CHECK_INT(entry(a)->phase, SC_PHASE_IDLE);
	CHECK_INT(a->rounds, 2);
}

SCHEDULE_TEST(an_error_that_a_removal_could_cause_is_announced_after_the_hold)
{
	static const char *const names[] = { "log.json", "log.copy.json" };
	char path[240];

	prepare(1);
	for (size_t i = 0; i < SC_COUNT(names); i++) {
		snprintf(path, sizeof(path), "%s/%s", a->path, names[i]);
		copy_file("/dev/null", path);
	}
	watch();
	CHECK_INT(a->code, SC_E_DATA);
	CHECK_INT(entry(a)->phase, SC_PHASE_HELD);
	CHECK_INT(retries, 0);
	pass_time(HOLD_MS);
	CHECK_INT(retries, 1);
	pass_time(INTERVAL_MS);
	CHECK_INT(entry(a)->phase, SC_PHASE_IDLE);
	CHECK_INT(retries, 2);
}

SCHEDULE_TEST(a_stalled_log_is_sealed_by_local_rounds_and_uploaded_afterwards)
{
	prepare(2);
	a->will_hang = true;
	watch();
	pass_time(STALL_MS - INSPECT_MS);
	CHECK(!sc_schedule_failure(entry(a)));
	pass_time(INSPECT_MS);
	CHECK_INT(sc_schedule_failure(entry(a))->code, SC_E_TIMEOUT);
	CHECK_INT(a->local_rounds, 1);
	settle(true);
	CHECK_INT(a->local_rounds, 2);
	CHECK_INT(sealed_next(a), 2);
	pass_time(INTERVAL_MS);
	CHECK_INT(a->local_rounds, 3);
	CHECK_INT(a->rounds, 0);
	CHECK_INT(b->rounds, 3);
	CHECK_INT(warnings, 1);

	release(a);
	settle(false);
	CHECK_INT(a->rounds, 2); /* the second does not wait for the interval */
	CHECK(!sc_schedule_failure(entry(a)));
}

SCHEDULE_TEST(a_local_round_that_changes_nothing_causes_no_further_round)
{
	prepare(1);
	a->will_hang = true;
	watch();
	pass_time(STALL_MS);
	CHECK_INT(a->local_rounds, 1);
	release(a);
	settle(false);
	CHECK_INT(a->rounds, 1);
	CHECK(!sc_schedule_failure(entry(a)));
}

SCHEDULE_TEST(a_watcher_lends_a_log_and_resumes_at_once)
{
	struct sc_round_target borrower = { .path = a->path };
	int claim_fd;

	prepare(2);
	watch();
	CHECK_INT(sc_round_target_open(&borrower, false, &err), SC_E_BUSY);
	claim_fd = sc_claim_borrow(a->path);
	CHECK(claim_fd >= 0);
	CHECK_INT(sc_claim_borrow(a->path), -1);
	pass_time(INSPECT_MS);
	CHECK_OK(sc_round_target_open(&borrower, false, &err), &err);
	pass_time(INTERVAL_MS);
	CHECK_INT(a->rounds, 1);
	CHECK_INT(b->rounds, 2);

	sc_round_target_close(&borrower);
	close(claim_fd);
	settle(false);
	CHECK_INT(a->rounds, 2);
	CHECK_INT(a->code, 0);
}

SCHEDULE_TEST(a_hung_round_is_abandoned_for_a_borrower)
{
	struct sc_round_target borrower = { .path = a->path };
	int claim_fd;

	prepare(1);
	a->will_hang = true;
	watch();
	claim_fd = sc_claim_borrow(a->path);
	pass_time(STALL_MS);
	CHECK_INT(entry(a)->phase, SC_PHASE_ROUND);
	pass_time(ABANDON_MS);
	CHECK_INT(a->rounds, 1);
	CHECK_INT(a->code, SC_E_TIMEOUT);
	pass_time(INSPECT_MS);
	CHECK_OK(sc_round_target_open(&borrower, false, &err), &err);

	sc_round_target_close(&borrower);
	close(claim_fd);
	release(a);
	settle(false);
	CHECK_INT(a->rounds, 2);
	CHECK(!sc_schedule_failure(entry(a)));
}

static int watcher_fd = -1;
static struct sc_round_target watcher = { .claim_fd = &watcher_fd };

static void lend_a_after_b(const struct sc_schedule_entry *e)
{
	if (e != entry(b))
		return;
	CHECK_INT(entry(a)->phase, SC_PHASE_ROUND);
	CHECK(sc_claim_is_wanted(watcher_fd));
	sc_round_target_close(&watcher);
}

SCHEDULE_TEST(a_single_run_waits_for_a_watcher_to_lend_its_log)
{
	prepare(2);
	watcher.path = a->path;
	CHECK_OK(sc_round_target_open(&watcher, false, &err), &err);
	after_update = lend_a_after_b;
	CHECK_INT(run_once(), 0);
	CHECK_STR(reported, "ab");
	CHECK(!sc_claim_is_wanted(watcher_fd));
	CHECK(sc_claim_was_borrowed(watcher_fd));
}

static void start_a_round_on_a_missing_log(void)
{
	struct sc_schedule_entry e = { .schedule = &schedule, .phase = SC_PHASE_MISSING };

	setrlimit(RLIMIT_CORE, &(struct rlimit){ 0, 0 });
	close(STDERR_FILENO);
	sc_phase_enter(&e, SC_PHASE_ROUND);
}

TEST(a_transition_that_is_not_allowed_aborts)
{
	CHECK(run_isolated(start_a_round_on_a_missing_log) != 0);
}
