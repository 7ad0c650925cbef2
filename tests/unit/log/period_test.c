/* The periods at which journals and segments end. */
#include "log/period.h"

#include "../check.h"

static constexpr int64_t day_us = INT64_C(86400) * 1000 * 1000;
static constexpr int64_t now_us = (20800 * day_us) + (day_us / 3);

TEST(recent_periods_end_at_midnight_utc)
{
	const int64_t midnight_us = 20800 * day_us;

	CHECK(sc_period_ends(midnight_us - 1, midnight_us, now_us));
	CHECK(!sc_period_ends(midnight_us, now_us, now_us));
	CHECK(!sc_period_ends(midnight_us - day_us, midnight_us - 1, now_us));
}

TEST(no_period_ends_before_the_first_row_or_when_times_fall)
{
	CHECK(!sc_period_ends(0, now_us, now_us));
	CHECK(!sc_period_ends(now_us, now_us - (9 * day_us), now_us));
}

TEST(ten_years_have_about_eighty_periods_of_about_an_eighth_of_their_age)
{
	int64_t first_us = now_us - (3650 * day_us);
	int periods = 1;

	for (int64_t us = first_us + day_us; us <= now_us; us += day_us) {
		if (sc_period_ends(us - day_us, us, now_us)) {
			periods++;
			first_us = us;
		}
		/* Where the length halves, the last long period gains a few younger rows. */
		CHECK(us - first_us <= (now_us - us) / 7);
	}
	CHECK(periods >= 70 && periods <= 90);
}

TEST(rows_that_share_a_period_continue_to_share_one)
{
	for (int64_t us = now_us - (400 * day_us); us <= now_us; us += day_us) {
		bool was_shared = false;

		for (int64_t at_us = us; at_us <= us + (4000 * day_us); at_us += 7 * day_us) {
			const bool is_shared = !sc_period_ends(us - (3 * day_us), us, at_us);

			CHECK(is_shared || !was_shared);
			was_shared = is_shared;
		}
	}
}
