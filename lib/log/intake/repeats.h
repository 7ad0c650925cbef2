/*
 * log/intake/repeats.h: whether a line whose offset does not increase repeats an earlier one of the run.
 *
 * Owns      nothing. One zeroed struct sc_repeats follows one input.
 * Units     offsets count rows from 1.
 * Errors    SC_E_DATA. The caller adds the line number.
 * Safety    one thread.
 * Source    --source in man/sc-log.1, and --producer in man/sc-pub.1.
 */
#ifndef SC_LOG_INTAKE_REPEATS_H
#define SC_LOG_INTAKE_REPEATS_H

#include "base/bytes.h"
#include "base/err.h"

#define SC_REPEATS_MAX 1024

struct sc_repeats {
	bool refuse;  /* also a line that may be a repeat */
	bool unnests; /* each message is an array of rows */
	uint64_t first; /* the offset of the input's first line */
	struct {
		uint64_t offset, hash;
	} lines[SC_REPEATS_MAX]; /* by the remainder of the offset */
	struct {
		uint64_t first, last;
	} gaps[SC_REPEATS_MAX]; /* the latest ranges that the input omitted, as a ring */
	size_t gap_count;
};

/* The line [OFFSET,MSG] is accepted. POSITION is the highest offset before it, or 0. */
void sc_repeats_note(struct sc_repeats *repeats, uint64_t position, uint64_t offset, struct sc_span msg);
/* For a line at or below POSITION: 0 if it may be skipped. */
int sc_repeats_check(struct sc_repeats *repeats, uint64_t position, uint64_t offset, struct sc_span msg,
		     const char *tried, struct sc_err *err);
/*
 * Earlier runs have stored the lines from FIRST (0 if unknown) to LAST. Whether this input begins as that of a
 * restarted reader does. Its repeated lines may then have other content, such as a new time stamp.
 */
bool sc_repeats_may_be_restart(const struct sc_repeats *repeats, uint64_t first, uint64_t last);

#endif
