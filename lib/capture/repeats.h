/*
 * capture/repeats.h: finds the rows of a recovery that a resumed feed has sent more than once.
 *
 * A message that gives no row does not move the cursor. So each reconnect sets it aside again, and a
 * corrected capture may fetch and store it before it is recovered. As in capture/overlap.h, rows are
 * compared by content, and only those that have a cursor. Equal rows of one connection are no repeats.
 *
 * Owns      one entry for each distinct row of the recovery.
 */
#ifndef SC_CAPTURE_REPEATS_H
#define SC_CAPTURE_REPEATS_H

#include "capture/capture.h"

struct sc_repeats;

/* For OPTIONS with --log and --resume. The calls come in this order. */
int sc_repeats_new(const struct sc_capture_options *options, struct sc_repeats **ret_repeats,
		   struct sc_err *err);
/* The recovery will give ROW, which was received at TIME_US. */
int sc_repeats_expect(struct sc_repeats *repeats, struct sc_span row, int64_t time_us, struct sc_err *err);
/* Looks for those rows in the log, from the earliest of their times. */
int sc_repeats_read_log(struct sc_repeats *repeats, struct sc_err *err);
/* Does the log have all copies of ROW? If not, this call counts as storing one. */
bool sc_repeats_has(struct sc_repeats *repeats, struct sc_span row);
void sc_repeats_free(struct sc_repeats *repeats);

#endif
