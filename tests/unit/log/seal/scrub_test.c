/* scrub_test: the pace of scrubbing, on a simulated tier whose file N has the offset N. */
#include "log/seal/scrub.h"

#include "../help.h"
#include "base/clock.h"

#define HOUR_US INT64_C(3600000000)
#define PERIOD_US (720 * HOUR_US)
#define FILES_MAX 4000
#define FILE_BYTES 1000

static struct {
	struct sc_log *log;
	int64_t now_us, verified_us[FILES_MAX];
	uint64_t first, next;
} tier;

static int64_t wall_us(void)
{
	return tier.now_us;
}

static void write_files(uint64_t count)
{
	while (count--)
		tier.verified_us[tier.next++] = tier.now_us;
}

static void begin(uint64_t files)
{
	log_new(4096);
	tier.log = open_log(SC_LOG_APPEND);
	tier.now_us = sc_wall_us();
	tier.first = tier.next = 1;
	sc_clock_set(wall_us, NULL);
	write_files(files);
}

static void end(void)
{
	sc_clock_set(NULL, NULL);
	sc_log_close(tier.log);
	log_done();
}

/* Returns how many files it read, which is at most LIMIT. */
static uint64_t run_round(int64_t period_us, uint64_t limit)
{
	struct sc_scrub scrub = { .log = tier.log,
				  .tier = SC_RETAIN_ARCHIVE,
				  .period_us = period_us,
				  .now_us = tier.now_us,
				  .next = tier.next,
				  .bytes = (tier.next - tier.first) * FILE_BYTES };
	uint64_t at, count = 0;

	sc_scrub_begin(&scrub);
	for (; count < limit && (at = sc_scrub_due(&scrub)); count++) {
		at = at > tier.first ? at : tier.first;
		tier.verified_us[at] = tier.now_us;
		sc_scrub_advance(&scrub, at + 1, FILE_BYTES);
	}
	sc_scrub_end(&scrub);
	return count;
}

/* No file is overdue, and the reported time claims nothing that is untrue. */
static void check_ages(int64_t slack_us)
{
	int64_t reported_us = sc_scrub_verified_us(tier.log, SC_RETAIN_ARCHIVE);

	CHECK(tier.now_us - reported_us <= PERIOD_US + slack_us);
	for (uint64_t i = tier.first; i < tier.next; i++)
		CHECK(tier.verified_us[i] >= reported_us);
}

TEST(a_growing_tier_is_verified_within_the_period_in_small_shares)
{
	begin(360);
	for (int hour = 0; hour < 3000; hour++) {
		tier.now_us += HOUR_US;
		write_files(1);
		CHECK(run_round(PERIOD_US, UINT64_MAX) <= 2 * (tier.next / 360 + 1));
		check_ages(2 * HOUR_US);
	}
	end();
}

TEST(retention_does_not_slow_a_pass)
{
	begin(3000);
	for (int hour = 0; hour < 2900; hour++) {
		tier.now_us += HOUR_US;
		tier.first++;
		run_round(PERIOD_US, UINT64_MAX);
		check_ages(2 * HOUR_US);
	}
	end();
}

TEST(a_small_tier_is_not_read_in_every_round)
{
	uint64_t read = 0;

	begin(1);
	for (int hour = 0; hour < 720; hour++) {
		tier.now_us += HOUR_US;
		read += run_round(PERIOD_US, UINT64_MAX);
	}
	CHECK(read >= 2 && read <= 3);
	end();
}

TEST(a_rare_run_reads_everything_once_and_resumes_if_it_is_cut_short)
{
	begin(100);
	tier.now_us += PERIOD_US;
	CHECK_INT(run_round(PERIOD_US, UINT64_MAX), 100);
	tier.now_us += PERIOD_US;
	CHECK_INT(run_round(PERIOD_US, 60), 60);
	tier.now_us += PERIOD_US;
	CHECK_INT(run_round(PERIOD_US, 60), 40);
	CHECK_INT(run_round(PERIOD_US, UINT64_MAX), 0);
	CHECK_INT(run_round(0, UINT64_MAX), 100);
	CHECK_INT(sc_scrub_verified_us(tier.log, SC_RETAIN_ARCHIVE), tier.now_us);
	end();
}

TEST(a_verification_under_a_wrong_clock_is_not_reported)
{
	int64_t created_us;

	begin(10);
	created_us = sc_scrub_verified_us(tier.log, SC_RETAIN_ARCHIVE);
	tier.now_us += 12 * PERIOD_US;
	run_round(PERIOD_US, UINT64_MAX);
	tier.now_us -= 11 * PERIOD_US;
	CHECK_INT(sc_scrub_verified_us(tier.log, SC_RETAIN_ARCHIVE), created_us);
	CHECK_INT(run_round(PERIOD_US, UINT64_MAX), 10);
	end();
}
