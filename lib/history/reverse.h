/*
 * history/reverse.h: the matching rows of one source, newest first.
 *
 * Owns      the source's position, from sc_reverse_new to sc_reverse_free. It holds at most 32 MiB
 *           of rows, and one more run. A row is borrowed until the next call.
 * Errors    those of history/source.h. Damage, a gap or a failed program is reported after all
 *           newer rows, and only if the caller asks for another row.
 * Safety    the history's thread.
 * Source    man/sc-catchup.1, --reverse.
 *
 * The range is divided into slices, from its end. Each is read forwards, so it gets the checks, the
 * archive and the threads of any other replay. Slices grow with what was read, so a short search
 * wastes little.
 */
#ifndef SC_HISTORY_REVERSE_H
#define SC_HISTORY_REVERSE_H

#include "history/source.h"

struct sc_reverse;

/* Sets the source's range. If that has no given start, the archive's part is added only when needed. */
int sc_reverse_select(struct sc_source *source, struct sc_err *err);

/* After sc_source_init. NULL without memory. */
struct sc_reverse *sc_reverse_new(struct sc_source *source);
/* Leaves the source as a forward replay of the rows that were passed would. */
void sc_reverse_free(struct sc_reverse *reverse);

/* 1 with the source's `row`, `line` and `time_us`; or 0 after a short step that gave no row. */
int sc_reverse_next(struct sc_reverse *reverse, struct sc_err *err);
bool sc_reverse_has_ended(const struct sc_reverse *reverse);

#endif
