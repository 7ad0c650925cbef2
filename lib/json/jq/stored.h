/*
 * json/jq/stored.h: conditions on stored rows. Those are valid JSON, so only their needed part is read.
 *
 * Owns      a tester until sc_jq_tester_free; it borrows the program.
 * Errors    as json/jq/jq.h. Invalid JSON is safe input, but may get a verdict in place of an error.
 * Safety    a tester stays in its thread. Other threads may use the program meanwhile.
 */
#ifndef SC_JSON_JQ_STORED_H
#define SC_JSON_JQ_STORED_H

#include "json/jq/jq.h"

/* The result of sc_jq_filter, or that it has to be called. */
enum sc_jq_verdict { SC_JQ_UNDECIDED, SC_JQ_MISMATCH, SC_JQ_MATCH };

/* As sc_jq_filter. */
int sc_jq_filter_stored(struct sc_jq *jq, struct sc_span text, bool *ret_keep, struct sc_err *err);

struct sc_jq_tester;
/* NULL if the program needs libjq, or there is no memory. */
struct sc_jq_tester *sc_jq_tester_new(const struct sc_jq *jq);
void sc_jq_tester_free(struct sc_jq_tester *tester);
enum sc_jq_verdict sc_jq_test(struct sc_jq_tester *tester, struct sc_span text);
/* Adds ROWS whose verdicts were used to sc_jq_counts. */
void sc_jq_count_tested(struct sc_jq *jq, uint64_t rows);

#endif
