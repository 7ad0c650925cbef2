/*
 * json/jq/program_internal.h: a compiled program, shared by jq.c and the testers of jq_tester.c.
 *
 * Owns      as json/jq/jq.h and json/jq/stored.h.
 * Safety    a tester reads only `warned` and what is constant after compiling, and takes a lock for
 *           `idle_testers`.
 */
#ifndef SC_JSON_JQ_PROGRAM_INTERNAL_H
#define SC_JSON_JQ_PROGRAM_INTERNAL_H

#include <stdatomic.h>

#include "json/jq/fast_internal.h"

#define SC_JQ_ENGINE_RESULTS_MAX (1u << 20) /* there is an engine for each core */

struct sc_jq {
	jq_state *plain;     /* as jq has it, but for quoted numbers, tonumber and fromjson */
	jq_state *careful;   /* with a guard on all that looks into numbers */
	bool always_careful; /* the program itself holds inexact numbers */
	struct sc_jq_run run;
	struct sc_jq_counts counts;
	char *source;
	struct sc_bytes rewritten;
	char path[120];
	bool use_fast_path, is_pure, is_engine;
	void (*warn)(const struct sc_err *warning);
	atomic_bool warned;
	struct sc_jq_tester *idle_testers;
	struct sc_fast_program program;
	struct sc_fast fast;
};

bool sc_jq_has_home_library(void);
/* Applies the rules of sc_jq_pass to the results of RUN. */
int sc_jq_pass_results(const struct sc_jq_run *run, sc_jq_emit emit, void *arg,
		       enum sc_jq_answer *ret_answer, struct sc_err *err);
/* All of them must have been returned. */
void sc_jq_free_testers(struct sc_jq *jq);

/* Whether the last run of FAST is the first to earn the warning of sc_jq_watch_comparisons. */
static inline bool sc_jq_owes_warning(const struct sc_jq *jq, const struct sc_fast *fast)
{
	return fast->selected_mixed && jq->warn && !jq->warned;
}

#endif
