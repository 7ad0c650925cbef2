/* json/jq/jq_tester.c: runs a program in other threads, ahead of its reader; see json/jq/stored.h. */
#include <pthread.h>
#include <stdlib.h>

#include "json/jq/program_internal.h"

#define ENGINE_ROWS_MIN 500 /* compiling an engine does not pay for a few odd rows */

static pthread_mutex_t testers_lock = PTHREAD_MUTEX_INITIALIZER;

struct sc_jq_tester {
	struct sc_jq *jq;
	struct sc_jq *engine; /* NULL if the program is not pure */
	uint64_t rows_for_libjq;
	struct sc_jq_tester *next;
	struct sc_fast fast;
	struct sc_jq_run run; /* the results of `fast` */
};

static struct sc_jq_tester *new_tester(struct sc_jq *jq)
{
	struct sc_jq_tester *tester = sc_calloc(1, sizeof(*tester));

	if (!tester)
		return NULL;
	tester->jq = jq;
	tester->fast.small = true;
	sc_jq_run_init(&tester->run);
	tester->run.results.max = SC_JQ_ENGINE_RESULTS_MAX;
	if (sc_jq_has_home_library())
		return tester;
	if (jq->use_fast_path)
		tester->fast.calls = sc_fast_calls_new(&jq->program, false);
	if (jq->is_pure)
		tester->engine = sc_jq_engine_new(jq->source, false);
	return tester;
}

void sc_jq_free_testers(struct sc_jq *jq)
{
	while (jq->idle_testers) {
		struct sc_jq_tester *tester = jq->idle_testers;

		jq->idle_testers = tester->next;
		sc_jq_free(tester->engine);
		sc_fast_done(&tester->fast);
		sc_jq_run_done(&tester->run);
		free(tester);
	}
}

struct sc_jq_tester *sc_jq_tester_borrow(struct sc_jq *jq)
{
	struct sc_jq_tester *tester;

	if (!jq->use_fast_path && !jq->is_pure)
		return NULL;
	pthread_mutex_lock(&testers_lock);
	tester = jq->idle_testers;
	if (tester)
		jq->idle_testers = tester->next;
	pthread_mutex_unlock(&testers_lock);
	return tester ? tester : new_tester(jq);
}

void sc_jq_tester_return(struct sc_jq_tester *tester)
{
	if (!tester)
		return;
	pthread_mutex_lock(&testers_lock);
	tester->next = tester->jq->idle_testers;
	tester->jq->idle_testers = tester;
	pthread_mutex_unlock(&testers_lock);
}

/* Whether the tester's engine is to run TEXT, which its fast path has declined. */
static bool engine_accepts(struct sc_jq_tester *tester, struct sc_span text)
{
	/* The program's own fast path has higher limits, and can print any result. */
	return tester->engine && text.len <= SC_JQ_AHEAD_BYTES_MAX && !tester->fast.deferred &&
	       ++tester->rows_for_libjq >= ENGINE_ROWS_MIN;
}

enum sc_jq_verdict sc_jq_test(struct sc_jq_tester *tester, struct sc_span text)
{
	const struct sc_jq *jq = tester->jq;
	enum sc_jq_verdict verdict = SC_JQ_UNDECIDED;
	bool keep = false;

	if (jq->use_fast_path)
		verdict = sc_fast_test(&tester->fast, &jq->program, text);
	if (sc_jq_owes_warning(jq, &tester->fast))
		return SC_JQ_UNDECIDED;
	if (verdict != SC_JQ_UNDECIDED || !engine_accepts(tester, text))
		return verdict;
	if (sc_jq_filter(tester->engine, text, &keep, NULL) < 0)
		return SC_JQ_UNDECIDED;
	return keep ? SC_JQ_LIBJQ_MATCH : SC_JQ_LIBJQ_MISMATCH;
}

void sc_jq_count_tested(struct sc_jq *jq, enum sc_jq_verdict verdict, uint64_t rows)
{
	if (verdict == SC_JQ_MATCH || verdict == SC_JQ_MISMATCH)
		jq->counts.fast += rows;
	else
		jq->counts.libjq += rows;
}

/*
 * In libjq 1.6, a "catch" inside "first" or "limit" receives a count of the state's earlier runs. That
 * stays the same only if one state runs every row.
 */
bool sc_jq_can_note(const struct sc_jq *jq)
{
	return (jq->use_fast_path || jq->is_pure) && !sc_jq_uses(jq->source, "catch");
}

/* A note has a line for each result, an empty line, and the answer in one byte. */
static int note_result(void *notes, struct sc_span result, struct sc_err *)
{
	return SC_BYTES_JOIN(notes, result, SC_SPAN("\n"));
}

bool sc_jq_note(struct sc_jq_tester *tester, struct sc_span text, struct sc_bytes *notes)
{
	const struct sc_jq *jq = tester->jq;
	const struct sc_jq_run *run = &tester->run;
	const bool is_done = jq->use_fast_path &&
			     sc_fast_run(&tester->fast, &jq->program, text, &tester->run);
	enum sc_jq_answer answer;

	if (sc_jq_owes_warning(jq, &tester->fast))
		return false;
	if (!is_done &&
	    (!engine_accepts(tester, text) || sc_jq_engine_run(tester->engine, text, &run) < 0))
		return false;
	return sc_jq_pass_results(run, note_result, notes, &answer, NULL) == 0 &&
	       sc_bytes_put(notes, (char[]){ '\n', (char)answer }, 2) == 0;
}

int sc_jq_pass_noted(struct sc_span notes, sc_jq_emit emit, void *arg,
		     enum sc_jq_answer *ret_answer, struct sc_err *err)
{
	for (struct sc_span result; (result = sc_span_split(&notes, '\n')).len;) {
		int rc = emit(arg, result, err);

		if (rc < 0)
			return rc;
	}
	*ret_answer = (enum sc_jq_answer)notes.data[0];
	return 0;
}
