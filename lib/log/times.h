/*
 * log/times.h: append times that are ahead of the clock, and their correction.
 *
 * A row never gets a lower time than the one before it, so one commit under a wrong clock passes
 * its time on to all later rows. A correction, or fix, is a pair (next, time) in log.json: no row
 * below the offset `next` is later than `time`. Stored times thus decrease at `next`, but corrected
 * ones never do. Logs and archives return only corrected times, except in raw blocks and segments.
 *
 * Units     times in us since 1970 UTC.
 * Safety    the thread of the log's handle.
 * Source    man/sc-format.5, "CORRECTED TIMES".
 */
#ifndef SC_LOG_TIMES_H
#define SC_LOG_TIMES_H

#include "log/meta.h"

/* By more than the clocks of two machines may differ. */
bool sc_time_is_ahead(int64_t time_us, int64_t now_us);
/* TIME, or the modification time of PATH as an estimate if only TIME is ahead. */
int64_t sc_time_or_mtime(int64_t time_us, const char *path);
/* The time of the row at OFFSET, stored as TIME. A corrected time stays as it is. */
int64_t sc_time_fixed(const struct sc_pair_list *fixes, uint64_t offset, int64_t time_us);
int64_t sc_log_time(const struct sc_log *log, uint64_t offset, int64_t time_us);
/* How far the log's latest time is ahead, with a warning for the user; 0 if it is not. */
int64_t sc_log_ahead_us(struct sc_log *log, struct sc_err *ret_warning);

#endif
