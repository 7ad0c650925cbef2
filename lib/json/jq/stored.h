/*
 * json/jq/stored.h: conditions on stored rows. Those are valid JSON, so only their needed part is read.
 *
 * Owns      the program owns its testers, and lends each until sc_jq_tester_return.
 * Errors    as json/jq/jq.h. Invalid JSON is safe input, but may get a verdict in place of an error.
 * Safety    a tester stays in its thread. Other threads may use the program meanwhile.
 */
#ifndef SC_JSON_JQ_STORED_H
#define SC_JSON_JQ_STORED_H

#include "json/jq/jq.h"

/* The result of sc_jq_filter, or that it has to be called. */
enum sc_jq_verdict {
	SC_JQ_UNDECIDED,
	SC_JQ_MISMATCH, SC_JQ_MATCH, /* from the fast path */
	SC_JQ_LIBJQ_MISMATCH, SC_JQ_LIBJQ_MATCH,
};

/* As sc_jq_filter. */
int sc_jq_filter_stored(struct sc_jq *jq, struct sc_span text, bool *ret_keep, struct sc_err *err);

struct sc_jq_tester;
/* NULL if no row can be tested ahead, or there is no memory. */
struct sc_jq_tester *sc_jq_tester_borrow(struct sc_jq *jq);
void sc_jq_tester_return(struct sc_jq_tester *tester);
/* A row that causes an error or a warning stays undecided. */
enum sc_jq_verdict sc_jq_test(struct sc_jq_tester *tester, struct sc_span text);
/* Adds ROWS whose VERDICT was used to sc_jq_counts. */
void sc_jq_count_tested(struct sc_jq *jq, enum sc_jq_verdict verdict, uint64_t rows);

static inline bool sc_jq_rejects(enum sc_jq_verdict verdict)
{
	return verdict == SC_JQ_MISMATCH || verdict == SC_JQ_LIBJQ_MISMATCH;
}

#endif
