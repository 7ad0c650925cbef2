/*
 * history/last.h: where --last begins, if it counts only the rows that other options keep.
 *
 * Owns      nothing after the call.
 * Errors    those of history/reverse.h. ERR must not be NULL.
 * Safety    the history's thread.
 * Source    man/sc-read.7, under --last.
 *
 * The start is searched for backwards from the end of the range, so older rows cost nothing.
 */
#ifndef SC_HISTORY_LAST_H
#define SC_HISTORY_LAST_H

#include "history/source.h"

/* Otherwise REPLAY has no --last, or that counts all rows, as sc_history_select does. */
bool sc_last_needs_search(const struct sc_replay *replay);
/* Sets the range of SOURCE, and begins its history there. */
int sc_last_select(struct sc_source *source, struct sc_err *err);

#endif
