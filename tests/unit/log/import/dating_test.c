/* When too many rows of an import have borrowed their time, at the limits of each rule. */
#include "../../check.h"
#include "log/import/dating.h"

#define SECOND_US INT64_C(1000000)
#define LATEST_S 100000

/* Counts ROWS rows whose times begin at FIRST_S, which is 0 for rows without one. */
static void add(struct sc_dating *d, int rows, int64_t first_s, int64_t step_s)
{
	for (int i = 0; i < rows; i++)
		sc_dating_count(d, (first_s + i * step_s) * SECOND_US, LATEST_S * SECOND_US);
}

static enum sc_dating_fault judge_tail(int own, int borrowed, int64_t time_s)
{
	struct sc_dating d = {};

	add(&d, own, LATEST_S, 0);
	add(&d, borrowed, time_s, 0);
	CHECK_INT(sc_dating_is_unproven(&d), borrowed > own);
	CHECK_INT(sc_dating_judge(&d, false), SC_DATING_SOUND);
	return sc_dating_judge(&d, true);
}

TEST(times_have_stalled_if_the_last_40_and_nine_tenths_are_borrowed)
{
	CHECK_INT(judge_tail(5, 5, 0), SC_DATING_SOUND);
	CHECK_INT(judge_tail(1, 39, 0), SC_DATING_SOUND);
	CHECK_INT(judge_tail(1, 40, 0), SC_DATING_STALLED);
	CHECK_INT(judge_tail(5, 44, 0), SC_DATING_SOUND);
	CHECK_INT(judge_tail(5, 45, 0), SC_DATING_STALLED);
	CHECK_INT(judge_tail(5, 45, LATEST_S - 60), SC_DATING_STALLED);
}

TEST(an_input_may_end_with_one_old_row)
{
	CHECK_INT(judge_tail(9, 1, LATEST_S - 61), SC_DATING_SOUND);
	CHECK_INT(judge_tail(9, 2, LATEST_S - 61), SC_DATING_OLDER_FILE);
	CHECK_INT(judge_tail(9, 2, LATEST_S - 60), SC_DATING_SOUND);
}

TEST(forty_old_times_that_ascend_are_an_older_file_despite_jitter_and_whatever_follows)
{
	struct sc_dating d = {};

	for (int i = 1; i <= 40; i++) {
		CHECK_INT(sc_dating_judge(&d, false), SC_DATING_SOUND);
		add(&d, 2, 1000 + i, -60);
		add(&d, 1, 0, 0);
	}
	add(&d, 1, LATEST_S, 0);
	CHECK_INT(sc_dating_judge(&d, false), SC_DATING_OLDER_FILE);
}

TEST(old_times_that_are_scattered_equal_or_between_current_ones_are_tickers)
{
	struct sc_dating d = {};

	for (int i = 0; i < 3; i++)
		add(&d, 39, 1000, 2);
	add(&d, 100, 500, 0);
	for (int i = 0; i < 100; i++) {
		add(&d, 1, 2000 + i, 0);
		add(&d, 1, LATEST_S, 0);
	}
	CHECK_INT(sc_dating_judge(&d, true), SC_DATING_SOUND);
}
