/*
 * log/gaps.h: report the offsets that a rising sequence of rows omits.
 *
 * Owns      nothing; the state is in the caller's memory.
 * Units     offsets count rows from 1.
 * Errors    SC_E_REFUSED with why "gap", first and last. Warnings have the same fields.
 * Safety    one thread.
 * Source    man/sc-log.1, "Offset gaps".
 */
#ifndef SC_LOG_GAPS_H
#define SC_LOG_GAPS_H

#include "base/err.h"
#include "log/format/run.h"

struct sc_gaps {
	void (*warn)(const struct sc_err *warning); /* rate-limited; may be NULL */
	const char *log; /* for messages; may be NULL */
	bool refuse;   /* a gap is an error */
	uint64_t next; /* the expected offset; 0 accepts any */
	uint64_t quiet_from; /* unless 0, a gap that begins here or later is neither counted nor reported */
	uint64_t count, warnings, offsets;
	int64_t warned_us;
};

/* The next row has OFFSET. An offset below the expected one is ignored. */
int sc_gaps_row(struct sc_gaps *gaps, uint64_t offset, struct sc_err *err);
/*
 * True, with the rows noted, if RUN has no gap before or in it. Otherwise call sc_gaps_row for each
 * of its rows.
 */
bool sc_gaps_pass_run(struct sc_gaps *gaps, const struct sc_run *run);
/* Warn with the totals if the rate limit suppressed a warning. */
void sc_gaps_finish(const struct sc_gaps *gaps);

#endif
