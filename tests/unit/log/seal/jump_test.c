/* jump_test: the time by which last copies expire, for sequences of readings of the clock. */
#include "log/seal/jump.h"

#include "../../check.h"

#define MINUTE INT64_C(60)
#define DAY (1440 * MINUTE)
#define START (20000 * DAY)

static struct sc_jump last;

/* The trusted time of a run at CLOCK, in seconds after the start, as is UPTIME. */
static int64_t run_at(uint64_t boot, int64_t uptime_s, int64_t clock_s)
{
	last = sc_jump_follow(&last, (struct sc_jump){ .boot = boot,
						       .uptime_s = (uint64_t)uptime_s,
						       .clock_us = (START + clock_s) * 1000000 });
	return last.trusted_us / 1000000 - START;
}

static void begin(void)
{
	last = (struct sc_jump){ .boot = 1,
				 .clock_us = START * 1000000,
				 .trusted_us = START * 1000000 };
}

TEST(a_clock_that_agrees_with_the_uptime_is_trusted)
{
	begin();
	CHECK_INT(run_at(1, 5 * MINUTE, 5 * MINUTE), 5 * MINUTE);
	CHECK_INT(run_at(1, 400 * DAY, 400 * DAY + 30 * MINUTE), 400 * DAY + 30 * MINUTE);
	CHECK_INT(last.since_us, 0);
}

TEST(after_a_jump_the_former_clock_continues_for_a_day)
{
	begin();
	for (int64_t at = 0; at < DAY; at += 5 * MINUTE)
		CHECK_INT(run_at(1, at, 365 * DAY + at), at);
	CHECK_INT(run_at(1, DAY, 366 * DAY), 366 * DAY);
	CHECK_INT(last.since_us, 0);
}

TEST(a_corrected_clock_is_trusted_at_once_and_a_second_jump_waits_again)
{
	begin();
	CHECK_INT(run_at(1, MINUTE, 365 * DAY), MINUTE);
	CHECK_INT(run_at(1, 2 * MINUTE, 2 * MINUTE), 2 * MINUTE);
	CHECK_INT(last.since_us, 0);
	CHECK_INT(run_at(1, 2 * DAY, 367 * DAY), 2 * DAY);
}

TEST(a_jump_on_top_of_another_restarts_the_wait)
{
	begin();
	run_at(1, 0, 100 * DAY);
	CHECK_INT(run_at(1, MINUTE, 500 * DAY), MINUTE);
	CHECK_INT(run_at(1, DAY, 501 * DAY - MINUTE), DAY);
	CHECK_INT(run_at(1, DAY + MINUTE, 501 * DAY), 501 * DAY);
}

TEST(a_small_second_jump_does_not_end_the_wait)
{
	begin();
	run_at(1, 0, 100 * DAY);
	last.withholds = 1;
	CHECK_INT(run_at(1, MINUTE, 101 * DAY + MINUTE), MINUTE);
	CHECK_INT(run_at(1, DAY + MINUTE, 102 * DAY + MINUTE), 102 * DAY + MINUTE);
}

TEST(a_machine_that_is_paused_between_rare_runs_lags_by_one_run)
{
	begin();
	run_at(1, MINUTE, 7 * DAY);
	last.withholds = 1;
	CHECK_INT(run_at(1, 2 * MINUTE, 14 * DAY), 2 * MINUTE);
	for (int64_t run = 3; run < 7; run++)
		CHECK_INT(run_at(1, run * MINUTE, run * 7 * DAY), (run - 1) * 7 * DAY + DAY);
}

TEST(a_second_jump_across_a_reboot_gains_only_the_day)
{
	begin();
	run_at(1, 0, 100 * DAY);
	CHECK_INT(run_at(2, MINUTE, 500 * DAY), 101 * DAY);
	CHECK(last.since_us);
}

TEST(the_return_from_a_short_jump_back_is_no_jump)
{
	begin();
	run_at(1, MINUTE, -30 * DAY);
	CHECK_INT(run_at(1, 10 * MINUTE, 10 * MINUTE), 10 * MINUTE);
	CHECK_INT(last.since_us, 0);
}

TEST(a_reboot_may_take_a_day)
{
	begin();
	CHECK_INT(run_at(2, MINUTE, DAY - MINUTE), DAY - MINUTE);
	CHECK_INT(run_at(3, MINUTE, 3 * DAY), DAY - MINUTE);
}

TEST(a_job_that_reboots_between_rare_runs_lags_by_one_run)
{
	begin();
	run_at(2, MINUTE, 30 * DAY);
	for (int64_t run = 2; run < 6; run++)
		CHECK_INT(run_at((uint64_t)run + 1, MINUTE, run * 30 * DAY),
			  (run - 1) * 30 * DAY + DAY);
}
