/*
 * log/discard.h: takes back the creation of a log.
 *
 * Owns      nothing.
 * Errors    none. After a failure, the log stays.
 * Safety    only for a log whose directory this process has created.
 * Source    --create in man/sc-log.1.
 */
#ifndef SC_LOG_DISCARD_H
#define SC_LOG_DISCARD_H

#include "log/log.h"

/* Deletes LOG, unless it has had a row or another process has it open. Afterwards it can only be closed. */
void sc_log_discard_unused(struct sc_log *log);

#endif
