/*
 * Goal: a program pays for libjq only where it needs it. Method: this file stands between sc and two
 * functions of libjq, and counts the compilations and the runs.
 */
#include <dlfcn.h>
#include <sys/stat.h>
#include <unistd.h>

#include "../../check.h"
#include "both_paths.h"

#define TEXT_MAX (4u << 20)

static int compilations, comparison_guards, runs;

int jq_compile(jq_state *state, const char *text)
{
	/* The list of builtins is asked for once in a process. */
	compilations += !sc_span_starts(sc_span_str(text), SC_SPAN("builtins"));
	comparison_guards += strstr(text, "def _equal(") != NULL;
	return jq_compile_args(state, text, jv_object());
}

void jq_start(jq_state *state, jv input, int flags)
{
	void (*start)(jq_state *, jv, int);

	*(void **)&start = dlsym(RTLD_NEXT, "jq_start");
	runs++;
	start(state, input, flags);
}

/* Resets the counts. */
static struct sc_jq *compiled(const char *program)
{
	struct sc_jq *jq = NULL;

	unsetenv("HOME");
	compilations = comparison_guards = runs = 0;
	CHECK_INT(sc_jq_compile(program, &jq, NULL), 0);
	return jq;
}

static void check_map(struct sc_jq *jq, const char *row, const char *want)
{
	struct sc_bytes out = { .max = TEXT_MAX };

	CHECK_INT(sc_jq_map(jq, sc_span_str(row), record_result, &out, NULL), 0);
	CHECK_STR(sc_bytes_str(&out), want);
	sc_bytes_done(&out);
}

TEST(searches_and_templates_need_no_libjq)
{
	static const char *const cases[][2] = {
		{ ".. | strings | test(\"error\"; \"i\")", "false\ntrue\n" },
		{ "[.. | numbers]", "[1.10,7]\n" },
		{ "\"\\(.p) \\(.o.n / 2) \\(.absent) \\(.absent // 0)\"", "\"1.1 3.5 null 0\"\n" },
		{ "\"\\(.s)\\t\\(\"<\\(.o.l[0])>\")\"", "\"a\\\"b\\t<Error>\"\n" },
		{ ".s + \"\\n\" + (.p | tostring)", "\"a\\\"b\\n1.1\"\n" },
	};
	const char *row = "{\"s\":\"a\\\"b\",\"p\":1.10,\"o\":{\"n\":7,\"l\":[\"Error\"]}}";

	for (size_t i = 0; i < SC_COUNT(cases); i++) {
		struct sc_jq *jq = compiled(cases[i][0]);

		check_map(jq, row, cases[i][1]);
		CHECK_INT(compilations, 0);
		CHECK_STR(sc_jq_path(jq), "uses the fast path");
		CHECK(paths_agree(jq, sc_span_str(row)));
		sc_jq_free(jq);
	}
}

TEST(what_libjq_would_spell_differently_is_left_to_it)
{
	static const char *const cases[][2] = {
		{ "\"<\\(.s)>\"", "{\"s\":\"\\u0041\"}" },
		{ "\"<\\(.s)>\"", "{\"s\":\"a\\/b\"}" },
		{ ".s + \"x\"", "{\"s\":\"a\\/b\"}" },
		{ "\"\\u0041\\(.s)\"", "{\"s\":1}" },
		{ "\"\\(1.0)\"", "{}" },
		{ "[..]", "{\"a\":1,\"b\":2,\"a\":3}" },
		{ "[..]", "{\"a\":1,\"\\u0061\":3}" },
		{ "..|=1", "{\"a\":null}" },
		{ "[path(..)]", "{\"a\":[1]}" },
	};

	for (size_t i = 0; i < SC_COUNT(cases); i++) {
		struct sc_jq *jq = compiled(cases[i][0]);
		bool keep;

		(void)sc_jq_filter(jq, sc_span_str(cases[i][1]), &keep, NULL);
		if (sc_jq_counts(jq).libjq != 1 || !paths_agree(jq, sc_span_str(cases[i][1])))
			FAIL("%s on %s", cases[i][0], cases[i][1]);
		sc_jq_free(jq);
	}
}

TEST(a_word_is_found_however_it_is_spelled)
{
	struct sc_jq *jq = compiled(".[] | test(\"oks|no route\"; \"i\")");

	check_map(jq, "[\"\\u006fks\",\"o\u212as\",\"OK\u017f\",\"\\no route\",\"ok\",\"s\"]",
		  "true\ntrue\ntrue\nfalse\nfalse\nfalse\n");
	sc_jq_free(jq);
}

TEST(a_row_with_thousands_of_templates_needs_no_libjq)
{
	struct sc_jq *jq = compiled("[.[] | \"\\(.symbol) \\(.price)\"] | length");
	struct sc_bytes row = { .max = TEXT_MAX };

	for (int i = 0; i < 10000; i++)
		sc_bytes_putf(&row, "%c{\"symbol\":\"XBTUSD\",\"price\":%d.5}", i ? ',' : '[', i);
	sc_bytes_putc(&row, ']');
	check_map(jq, sc_bytes_str(&row), "10000\n");
	CHECK_INT(compilations, 0);
	sc_bytes_done(&row);
	sc_jq_free(jq);
}

/* Once libjq has given WANT for ROW, it must not run again. */
static void check_cached(const char *program, const char *row, const char *want)
{
	struct sc_jq *jq = compiled(program);

	check_map(jq, row, want);
	CHECK(runs > 0);
	runs = 0;
	check_map(jq, row, want);
	CHECK_INT(runs, 0);
	sc_jq_free(jq);
}

TEST(a_template_that_needs_libjq_is_cached)
{
	check_cached(".city | \"in \\(.)\"", "{\"city\":\"K\\u00f6ln\"}", "\"in Köln\"\n");
}

/* No earlier value has needed scratch memory. */
TEST(a_call_without_results_is_cached)
{
	check_cached(".s | scan(\"x\")", "{\"s\":\"a\"}", "");
}

TEST(a_value_of_114_characters_is_cached)
{
	char row[200];

	snprintf(row, sizeof(row), "{\"s\":\"%0114d\"}", 0);
	check_cached(".s | isempty(.)", row, "false\n");
}

TEST(the_choice_among_calls_has_no_guard)
{
	struct sc_jq *jq = compiled("[.a, .b] | @csv");

	check_map(jq, "{\"a\":1,\"b\":2}", "\"1,2\"\n");
	CHECK_INT(sc_jq_counts(jq).libjq, 0);
	CHECK_INT(comparison_guards, 0);
	sc_jq_free(jq);
}

TEST(the_state_with_guards_is_compiled_at_the_first_inexact_number)
{
	struct sc_jq *jq = compiled("del(.time)");

	check_map(jq, "{\"a\":1,\"time\":1}", "{\"a\":1}\n");
	CHECK_INT(compilations, 1);
	for (int i = 0; i < 2; i++)
		check_map(jq, "{\"a\":9007199254740993,\"time\":1}", "{\"a\":9007199254740993}\n");
	check_map(jq, "{\"a\":2,\"time\":1}", "{\"a\":2}\n");
	CHECK_INT(compilations, 2);
	sc_jq_free(jq);
}

TEST(a_program_with_an_inexact_number_needs_only_the_state_with_guards)
{
	struct sc_jq *jq = compiled("add == 9007199254740993");

	check_map(jq, "[9007199254740993]", "true\n");
	CHECK_INT(compilations, 1);
	sc_jq_free(jq);
}

/* Later, threads may run, and HOME could not be hidden. */
TEST(with_a_library_at_home_both_states_are_compiled_at_once)
{
	char home[] = "/tmp/sc-jq-home-XXXXXX", library[64];
	struct sc_jq *jq = NULL;
	int rc;

	CHECK(mkdtemp(home));
	snprintf(library, sizeof(library), "%s/.jq", home);
	CHECK_INT(mkdir(library, 0700), 0);
	setenv("HOME", home, 1);
	compilations = 0;
	rc = sc_jq_compile("del(.time)", &jq, NULL);
	rmdir(library);
	rmdir(home);
	CHECK_INT(rc, 0);
	CHECK_INT(compilations, 2);
	sc_jq_free(jq);
}

/* A call of a guard takes more of libjq's 65,535 words than a call of the builtin. */
TAGGED_TEST(a_program_that_is_too_long_only_with_guards_is_refused_at_once, "long, asan:release")
{
	struct sc_bytes program = { .max = TEXT_MAX };
	struct sc_jq *jq = NULL;

	sc_bytes_puts(&program, "explode");
	for (int i = 0; i < 8700; i++)
		sc_bytes_puts(&program, ",explode");
	compilations = 0;
	CHECK_INT(sc_jq_compile(sc_bytes_str(&program), &jq, NULL), SC_E_CONFIG);
	CHECK_INT(compilations, 3); /* without guards, with them, and alone for the message */
	sc_bytes_done(&program);
}
