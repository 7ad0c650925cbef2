/*
 * log/pending.h: how long a row may wait after its append time, for a commit interval or a standby connection.
 *
 * A writer announces its interval as the length of a shared lock on the log's directory. That needs no
 * file, and ends with the process.
 *
 * Errors    none: without the lock, readers do not wait.
 * Safety    any thread and process. LOG is the path of a log.
 * Source    man/sc.7, --commit-interval.
 */
#ifndef SC_LOG_PENDING_H
#define SC_LOG_PENDING_H

#include <stdint.h>

/* Lasts until the returned descriptor is closed. -1 after a failure, and for an interval of 0. */
int sc_pending_announce(const char *log, int64_t interval_ms);
/* The longest interval of the running writers, plus time for a sync; 0 if none has an interval. */
int64_t sc_pending_ms(const char *log);

#endif
