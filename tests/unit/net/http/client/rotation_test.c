/*
 * Goal    servers are tried in order with no wait inside a round; Retry-After and refusals apply to
 *         one server only.
 * Method  sequences of failures on three servers, with a made-up clock.
 */
#include "../../../check.h"
#include "net/http/client/rotation.h"

enum { NOW = 5000, BACKOFF = 300 };

static struct sc_rotation three(void)
{
	static const char *const urls[] = { "ws://a/t", "wss://u:secret@b/t", "ws+unix:/c:/t" };
	struct sc_rotation r;
	struct sc_err err;

	CHECK_OK(sc_rotation_init(&r, urls, SC_COUNT(urls), &err), &err);
	return r;
}

static int64_t fail(struct sc_rotation *r, int64_t hold_ms, int64_t now_ms)
{
	return sc_rotation_fail(r, &(struct sc_rotation_failure){ false, hold_ms, BACKOFF },
				now_ms);
}

static void refuse(struct sc_rotation *r)
{
	(void)sc_rotation_fail(r, &(struct sc_rotation_failure){ true, -1, BACKOFF }, NOW);
}

TEST(backs_off_only_between_rounds)
{
	struct sc_rotation r = three();

	for (int round = 0; round < 2; round++) {
		CHECK_STR(sc_rotation_current(&r)->where, "a:80");
		CHECK_STR(sc_rotation_next(&r, NOW)->where, "b:443");
		CHECK_INT(fail(&r, -1, NOW), 0);
		CHECK_STR(sc_rotation_next(&r, NOW)->where, "unix:/c");
		CHECK_INT(fail(&r, -1, NOW), 0);
		CHECK(!sc_rotation_next(&r, NOW));
		CHECK_INT(fail(&r, -1, NOW), BACKOFF);
	}
	sc_rotation_done(&r);
}

TEST(a_server_that_worked_begins_a_new_round)
{
	struct sc_rotation r = three();

	CHECK_INT(fail(&r, 9000, NOW), 0);
	CHECK_INT(fail(&r, -1, NOW), 0);
	sc_rotation_restart(&r);
	CHECK_INT(r.current, 2);
	CHECK_INT(fail(&r, -1, NOW), 0);
	CHECK_INT(r.current, 0);
	CHECK_INT(fail(&r, -1, NOW), 0);
	CHECK_INT(fail(&r, -1, NOW), BACKOFF);
	CHECK_INT(r.current, 2);
	sc_rotation_done(&r);
}

TEST(retry_after_holds_only_its_server)
{
	struct sc_rotation r = three();

	CHECK_INT(fail(&r, 9000, NOW), 0);
	CHECK_INT(fail(&r, -1, NOW), 0);
	CHECK_INT(fail(&r, -1, NOW), BACKOFF);
	CHECK_INT(r.current, 1);
	CHECK_INT(fail(&r, -1, NOW + BACKOFF), 0);
	CHECK(!sc_rotation_next(&r, NOW + 8999));
	CHECK_STR(sc_rotation_next(&r, NOW + 9000)->where, "a:80");
	sc_rotation_done(&r);
}

TEST(waits_for_the_earliest_if_all_are_held)
{
	struct sc_rotation r = three();

	CHECK_INT(fail(&r, 9000, NOW), 0);
	CHECK_INT(fail(&r, 2000, NOW), 0);
	CHECK_INT(sc_rotation_hold_ms(&r, 4000, NOW + 100), 1900);
	CHECK_INT(fail(&r, 4000, NOW + 100), 1900);
	CHECK_INT(r.current, 1);
	CHECK_INT(fail(&r, 500, NOW + 2000), 500);
	CHECK_INT(r.current, 1);
	sc_rotation_done(&r);
}

TEST(only_the_latest_failure_counts_as_a_refusal)
{
	struct sc_rotation r = three();

	refuse(&r);
	CHECK(!sc_rotation_others_refused(&r));
	refuse(&r);
	CHECK(sc_rotation_others_refused(&r));
	(void)fail(&r, -1, NOW);
	(void)fail(&r, -1, NOW); /* a is now merely down */
	refuse(&r);
	CHECK(!sc_rotation_others_refused(&r));
	refuse(&r);
	CHECK(sc_rotation_others_refused(&r));
	sc_rotation_forget_refusals(&r);
	CHECK(!sc_rotation_others_refused(&r));
	sc_rotation_done(&r);
}

TEST(all_zero_is_one_server)
{
	struct sc_rotation r = { 0 };

	CHECK(!sc_rotation_current(&r));
	CHECK(!sc_rotation_next(&r, NOW));
	CHECK(sc_rotation_others_refused(&r));
	CHECK_INT(sc_rotation_hold_ms(&r, 700, NOW), 700);
	CHECK_INT(fail(&r, -1, NOW), BACKOFF);
	sc_rotation_done(&r);
}
