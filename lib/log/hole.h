/*
 * log/hole.h: distinguish rows whose files are gone from other read failures.
 *
 * Owns      nothing.
 * Units     offsets count rows from 1.
 * Errors    none: a failed check finds no hole.
 * Safety    the thread of the log's handle.
 * Source    man/sc-log.5.
 */
#ifndef SC_LOG_HOLE_H
#define SC_LOG_HOLE_H

#include "log/log.h"

/* After a read at OFFSET failed with SC_E_DATA: the first offset after the missing rows, or 0 if
 * the cause is another, such as a corrupt file. */
uint64_t sc_hole_end(struct sc_log *log, uint64_t offset);

#endif
