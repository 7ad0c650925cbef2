/*
 * cast/producer_start.h: the number with which a producer began, so that it can tell a backfill from a repeat.
 *
 * Owns      nothing.
 * Units     a producer numbers its rows from 1.
 * Errors    those of log/log.h.
 * Safety    the thread that uses the log's handle.
 * Source    lib/formats.md, "The note of a producer"; sc_first in man/sc-wire.7.
 */
#ifndef SC_CAST_PRODUCER_START_H
#define SC_CAST_PRODUCER_START_H

#include "log/log.h"

#define SC_PRODUCER_NOTE_SIZE 128

/* *RET_FIRST is 0 if the log has no note, as for a producer that began with 1. */
int sc_producer_start_read(struct sc_log *log, struct sc_span producer, uint64_t *ret_first,
			   struct sc_err *err);
/* Appends the note that the commit of ROWS needs, if any. NOTES must hold SC_PRODUCER_NOTE_SIZE. */
int sc_producer_start_note(struct sc_log *log, const struct sc_log_rows *rows,
			   struct sc_bytes *notes, struct sc_err *err);

#endif
