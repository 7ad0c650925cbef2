/*
 * history/outages.h: the outages (log/report/outages.h) of a history, and those that a replay crossed.
 *
 * Errors    as history/history.h; SC_E_DATA if a line is damaged.
 * Safety    the history's thread.
 * Source    man/sc-catchup.1, "OUTAGES".
 */
#ifndef SC_HISTORY_OUTAGES_H
#define SC_HISTORY_OUTAGES_H

#include "history/replay.h"

/* Into LINES, ordered by time. */
int sc_history_outages(struct sc_history *history, struct sc_bytes *lines, struct sc_err *err);

/*
 * After a replay with --contiguous or -v, or at a terminal: one warning for each source that lacks
 * messages in what was read. With CONTINUES, as from a cursor, an outage just before the first row counts.
 */
void sc_history_warn_of_outages(const struct sc_replay *replay, bool continues);

#endif
