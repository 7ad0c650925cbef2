/*
 * Goal: a segment that its statistics exclude has no matching row. Method: fixed cases, and seeded
 * random conditions on the values between the bounds.
 */
#include <stdlib.h>

#include "../../check.h"
#include "generator.h"
#include "json/jq/stored.h"

static bool may_match(const struct sc_jq *jq, const char *min, const char *max, bool nulls,
		      bool integers)
{
	struct sc_json one = { .kind = SC_JSON_INTEGER, .text = SC_SPAN("1") };
	struct sc_jq_column columns[] = {
		{ .name = SC_SPAN("a"), .nulls = nulls, .integers = integers },
		{ .name = SC_SPAN("b"), .min = one, .max = one },
	};

	CHECK_INT(sc_json_scan(sc_span_str(min), &columns[0].min, NULL), 0);
	CHECK_INT(sc_json_scan(sc_span_str(max), &columns[0].max, NULL), 0);
	return sc_jq_may_match(jq, columns, SC_COUNT(columns));
}

TEST(statistics_exclude_conditions)
{
	static const struct {
		const char *program, *min, *max;
		bool nulls, integers, match;
	} cases[] = {
		{ ".a > 5", "1", "5", true, true, false },
		{ ".a > 5", "1", "5", false, false, true }, /* 5.00000000000000000001 */
		{ ".a > 5.1", "1", "5", false, false, false },
		{ "1 > .a", "1", "5", false, true, false },
		{ "1 > .a", "1", "5", true, true, true },
		{ ".a == 9007199254740993", "1", "9007199254740992", false, true, false },
		{ ".b == 1 and .a == 7", "1", "5", false, true, false },
		{ ".b == 1 or .a == 7", "1", "5", false, true, true },
		{ ".b.c and .a == 7", "1", "5", false, true, true }, /* may fail */
		{ "select(.a == 7) | .b.c", "1", "5", false, true, false },
		{ ".a | IN(0, 7)", "1", "5", false, true, false },
		{ ".a == (0, 7)", "1", "5", false, true, false },
		{ ".a == (0, 3)", "1", "5", false, true, true },
		{ ".c > 0", "1", "5", false, true, false },
		{ ".c < 0", "1", "5", false, true, true },
		{ ".a > \"5\"", "1", "5", false, true, false },
		{ ".a > \"x\"", "1", "5", false, true, true },                   /* fails */
		{ ".a < 0", "\"a\"", "\"b\"", false, false, true },              /* fails */
		{ ".a < .b and .b == 2", "\"a\"", "\"b\"", false, false, true }, /* fails */
		{ ".a < .b and .b == 2", "1", "5", false, true, false },
		{ ".a > \"99\"", "\"10\"", "\"9\"", false, false, true }, /* "500" */
		{ ".a > \"2027\"", "\"2026-01-01\"", "\"2026-02-01\"", false, false, false },
		{ ".a != null", "null", "null", true, false, false },
		{ ".a | not", "true", "true", false, false, false },
		{ ".a == \"bz\"", "\"a\"", "{\"prefix\":\"b\"}", false, false, true },
		{ ".a == \"c\"", "\"a\"", "{\"prefix\":\"b\"}", false, false, false },
		{ ".a > (\"1970-01-01T00:00:01Z\" | fromdate_us)", "1", "1000000", false, true,
		  false },
		{ ".a > (\"1970-01-01T00:00:01Z\" | fromdate_us)", "1", "1000001", false, true,
		  true },
	};

	for (size_t i = 0; i < SC_COUNT(cases); i++) {
		struct sc_jq *jq = compiled(cases[i].program);

		if (may_match(jq, cases[i].min, cases[i].max, cases[i].nulls, cases[i].integers) !=
		    cases[i].match)
			FAIL("case %zu: %s", i, cases[i].program);
		sc_jq_free(jq);
	}
}

static void check_dropped(struct sc_jq *jq, const char *program, const char *value)
{
	bool keep = true;
	char row[80];

	snprintf(row, sizeof(row), "{\"a\":%s,\"b\":1}", value);
	if (sc_jq_filter(jq, sc_span_str(row), &keep, NULL) < 0 || keep)
		FAIL("%s must not skip %s", program, row);
}

static void check_skipping(size_t programs)
{
	static const char *const sorted[][4] = {
		{ "-9007199254740993", "0", "1", "9007199254740992" },
		{ "-2.5", "0.0001", "1.00000000000000000001", "1" }, /* sorted as doubles */
		{ "\"\"", "\"\\n\"", "\"a\"", "\"é\"" },
		{ "false", "false", "true", "true" },
		{ "\"-2.50\"", "\"1.0\"", "\"1e400\"", "\"9\"" }, /* sorted as text */
	};
	struct sc_bytes text;
	size_t skipped = 0;

	unsetenv("HOME"); /* with ~/.jq, libjq would compile every program */
	random_state = 4;
	sc_bytes_init(&text, TEXT_MAX);
	for (size_t i = 0; i < programs; i++) {
		const char *program = generate(&text, "@B");
		size_t type = below(SC_COUNT(sorted)), min = below(4), max = min + below(4 - min);
		struct sc_jq *jq = compiled(program);
		bool nulls = below(2);

		if (!may_match(jq, sorted[type][min], sorted[type][max], nulls, type == 0)) {
			skipped++;
			for (size_t at = min; at <= max; at++)
				check_dropped(jq, program, sorted[type][at]);
			if (nulls)
				check_dropped(jq, program, "null");
		}
		sc_jq_free(jq);
	}
	sc_bytes_done(&text);
	CHECK(skipped > programs * 15 / 100);
}

TAGGED_TEST(skipped_rows_never_match, "release, asan:release")
{
	check_skipping(10000);
}

TEST(a_sample_of_skipped_rows_never_matches)
{
	check_skipping(600);
}
