/*
 * Goal: --filter runs ahead of a replay only for the rows and options for which the reader can use the
 * result. Method: the job of a frame is run directly, for a replay that began some time ago.
 */
#include "history/work_ahead.h"

#include "../check.h"
#include "base/pool.h"
#include "json/jq/condition.h"
#include "json/jq/stored.h"

#define ROWS 1000 /* a tester gives libjq none of its first few hundred */
#define TEXT_MAX (8u << 20)
#define LONG_AGO_US 10000000

static struct sc_jq *compiled(const char *program)
{
	struct sc_jq *jq = NULL;

	unsetenv("HOME");
	CHECK_INT(sc_jq_compile(program, &jq, NULL), 0);
	return jq;
}

/* Whether the last of many frames, each with only MSG, has a note. Without a second core, none has. */
static bool is_noted(const struct sc_replay *replay, const char *msg, int64_t lasted_us)
{
	struct sc_bytes line = { .max = TEXT_MAX }, notes = { .max = SC_AHEAD_NOTES_MAX };
	struct sc_row_mark mark = { 0 };
	struct sc_ahead ahead = { 0 };
	struct sc_work_ahead work;

	sc_bytes_putf(&line, "[1,%s]\n", msg);
	sc_work_ahead_init(&work, replay, &ahead);
	work.began_us -= lasted_us;
	for (int i = 0; ahead.filter && i < ROWS; i++) {
		mark = (struct sc_row_mark){ .len = (uint32_t)line.len, .head = strlen("[1,") };
		sc_bytes_clear(&notes);
		ahead.filter(ahead.arg, line.data, &mark, 1, &notes);
	}
	sc_bytes_done(&notes);
	sc_bytes_done(&line);
	return mark.has_note;
}

static void ignore_warning(const struct sc_err *)
{
}

static void check_filter(const char *program, const char *msg, bool want)
{
	const struct sc_selection rows = { 0 };
	const struct sc_replay replay = { .rows = &rows, .filter = compiled(program) };

	sc_jq_watch_comparisons(replay.filter, ignore_warning);
	if (is_noted(&replay, msg, LONG_AGO_US) != (want && sc_pool_depth()))
		FAIL("%s on %.40s", program, msg);
	sc_jq_free(replay.filter);
}

TEST(ordinary_programs_run_ahead)
{
	check_filter("\"\\(.a)\"", "{\"a\":1}", true);
	check_filter("[.a] | @csv", "{\"a\":1}", true);
	check_filter("del(.a)", "{\"a\":1}", true);
	check_filter("empty", "{\"a\":1}", true);
}

TEST(errors_warnings_and_impure_code_stay_with_the_reader)
{
	check_filter(".a.b", "{\"a\":1}", false);
	check_filter("select(.absent < 1)", "{\"a\":1}", false);
	check_filter("{a, at: now}", "{\"a\":1}", false);
	check_filter("first(try .a catch .)", "{\"a\":1}", false);
}

TEST(libjq_gets_no_large_row_ahead)
{
	char msg[5000];

	snprintf(msg, sizeof(msg), "{\"a\":\"%04100d\"}", 0);
	check_filter("del(.a)", msg, false);
	check_filter(".a", msg, true);
}

TEST(results_that_do_not_fit_stay_with_the_reader)
{
	static char msg[300000];

	snprintf(msg, sizeof(msg), "{\"a\":\"%0270000d\"}", 0);
	check_filter(".a, .a, .a, .a", msg, false);
}

TEST(a_short_replay_and_rows_that_do_not_match_get_no_note)
{
	const struct sc_selection rows = { 0 };
	const struct sc_replay replay = { .rows = &rows,
					  .where = compiled(".a == 1"),
					  .filter = compiled(".a") };

	CHECK_INT(is_noted(&replay, "{\"a\":1}", LONG_AGO_US), sc_pool_depth() > 0);
	CHECK(!is_noted(&replay, "{\"a\":2}", LONG_AGO_US));
	CHECK(!is_noted(&replay, "{\"a\":1}", -3600 * INT64_C(1000000)));
	sc_jq_free(replay.where);
	sc_jq_free(replay.filter);
}

TEST(options_that_hold_drop_or_delay_rows_keep_the_filter_with_the_reader)
{
	const struct sc_selection rows = { 0 }, paced = { .speed = 1 };
	struct sc_jq *jq = compiled(".a");
	const struct sc_replay replays[] = {
		{ .rows = &rows, .filter = jq, .latest = jq },
		{ .rows = &rows, .filter = jq, .unique = jq },
		{ .rows = &rows, .filter = jq, .reverse = true },
		{ .rows = &rows, .filter = jq, .fill = (struct sc_fill *)&rows },
		{ .rows = &paced, .filter = jq },
	};

	for (size_t i = 0; i < SC_COUNT(replays); i++)
		if (is_noted(&replays[i], "{\"a\":1}", LONG_AGO_US))
			FAIL("replay %zu", i);
	sc_jq_free(jq);
}
