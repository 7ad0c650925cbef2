/*
 * tests/fuzz/jqfast.c: a jq program on the first line, then a row. Whatever the fast path accepts,
 * libjq must compile and run with the same results. libjq gets nothing else, since it may not end.
 */
#include <stdlib.h>

#include "../unit/json/jq/both_paths.h"
#include "json/jq/fast_internal.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* Other calls of libjq could exhaust the fuzzer's time or memory. */
static bool calls_are_cheap(const struct sc_fast_program *program)
{
	for (size_t i = 0; i < program->count; i++) {
		const struct sc_fast_node *n = &program->nodes[i];

		if (n->op == SC_FAST_CALL && n->call.source.len > 20)
			return false;
	}
	return true;
}

static bool runs_on_fast_path(const char *source, struct sc_span row)
{
	struct sc_fast_program program = { 0 };
	struct sc_fast fast = { 0 };
	struct sc_jq_run run;
	bool accepted;

	sc_jq_run_init(&run);
	accepted = !sc_fast_parse(&program, source) && sc_fast_run(&fast, &program, row, &run);
	if (!accepted && program.root && calls_are_cheap(&program)) {
		sc_fast_find_needs(&program);
		fast.calls = sc_fast_calls_new(&program, false);
		accepted = sc_fast_test(&fast, &program, row) != SC_JQ_UNDECIDED;
	}
	sc_fast_done(&fast);
	sc_fast_program_done(&program);
	sc_jq_run_done(&run);
	return accepted;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct sc_span row = sc_span((const char *)data, size);
	char *source = sc_span_dup(sc_span_split(&row, '\n'));
	struct sc_jq *jq = NULL;

	if (source && runs_on_fast_path(source, row) && sc_jq_compile(source, &jq, NULL) == 0 &&
	    !paths_agree(jq, row))
		abort();
	sc_jq_free(jq);
	free(source);
	return 0;
}
