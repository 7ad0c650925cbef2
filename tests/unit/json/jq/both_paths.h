/* Runs a program on the fast path and on libjq, for the unit test and the fuzz target. */
#ifndef SC_TESTS_BOTH_PATHS_H
#define SC_TESTS_BOTH_PATHS_H

#include <stdio.h>

#include "json/jq/jq_internal.h"
#include "json/jq/stored.h"

/* Before 1.8, libjq leaks a key when an error ends an iteration over an object. */
/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */
const char *__lsan_default_suppressions(void);
const char *__lsan_default_suppressions(void)
{
	return "leak:libjq.so\n";
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */

static int record_result(void *out, struct sc_span result, struct sc_err *err)
{
	(void)err;
	return SC_BYTES_JOIN(out, result, SC_SPAN("\n"));
}

/* Everything that a caller can observe. */
static void record_run(struct sc_jq *jq, struct sc_span row, struct sc_bytes *out)
{
	enum sc_jq_answer answer = SC_JQ_DROP;
	struct sc_err err = { 0 };
	bool keep = false;
	int mapped = sc_jq_map(jq, row, record_result, out, &err);
	int passed = sc_jq_pass(jq, row, record_result, out, &answer, NULL);
	int filtered = sc_jq_filter(jq, row, &keep, NULL);

	sc_bytes_putf(out, "map %d '%s', pass %d %d, filter %d %d", mapped,
		      mapped < 0 ? err.reason : "", passed, (int)answer, filtered, keep);
}

/* Invalid JSON only has to be safe. */
static bool stored_agrees(struct sc_jq *jq, struct sc_span row)
{
	struct sc_jq_tester *tester = sc_jq_tester_borrow(jq);
	enum sc_jq_verdict verdict = tester ? sc_jq_test(tester, row) : SC_JQ_UNDECIDED;
	struct sc_json value;
	bool keep = false;

	sc_jq_tester_return(tester);
	if (verdict == SC_JQ_UNDECIDED || sc_json_scan(row, &value, NULL) < 0)
		return true;
	return sc_jq_filter(jq, row, &keep, NULL) == 0 && keep != sc_jq_rejects(verdict);
}

/* A tester need not write a note, but one that it writes must give what sc_jq_pass gives. */
static bool note_agrees(struct sc_jq *jq, struct sc_span row)
{
	struct sc_jq_tester *tester = sc_jq_can_note(jq) ? sc_jq_tester_borrow(jq) : NULL;
	struct sc_bytes note = { .max = SC_JQ_RESULTS_MAX }, noted = note, passed = note;
	enum sc_jq_answer noted_answer, answer;
	bool same = true;

	if (tester && sc_jq_note(tester, row, &note))
		same = sc_jq_pass_noted(sc_bytes_span(&note), record_result, &noted, &noted_answer,
					NULL) == 0 &&
		       sc_jq_pass(jq, row, record_result, &passed, &answer, NULL) == 0 &&
		       noted_answer == answer &&
		       sc_span_equal(sc_bytes_span(&noted), sc_bytes_span(&passed));
	sc_jq_tester_return(tester);
	sc_bytes_done(&passed);
	sc_bytes_done(&noted);
	sc_bytes_done(&note);
	return same;
}

/* Prints the difference, if there is one. */
static bool paths_agree(struct sc_jq *jq, struct sc_span row)
{
	struct sc_bytes slow, fast;
	bool same;

	sc_bytes_init(&slow, SC_JQ_RESULTS_MAX);
	sc_bytes_init(&fast, SC_JQ_RESULTS_MAX);
	record_run(jq, row, &fast);
	sc_jq_allow_fast_path(jq, false);
	record_run(jq, row, &slow);
	sc_jq_allow_fast_path(jq, true);
	same = sc_span_equal(sc_bytes_span(&slow), sc_bytes_span(&fast));
	if (!same)
		fprintf(stderr, "libjq:\n%.*s\nfast path:\n%.*s\n", (int)slow.len, slow.data,
			(int)fast.len, fast.data);
	sc_bytes_done(&slow);
	sc_bytes_done(&fast);
	return same && stored_agrees(jq, row) && note_agrees(jq, row);
}

#endif
