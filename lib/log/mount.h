/*
 * log/mount.h: reading a log whose writers may be on another machine or mount.
 *
 * Such a reader's lock stops no writer, and its mount may show files as they were a minute ago. It
 * therefore changes nothing. It takes the end of the log from index.state, whatever boot and index
 * that names, and finds rows by the names of their files. If the record shows that the writers use
 * the reader's own mount, the reader uses their index instead, as a local one does.
 *
 * Owns      log->mount. The state that it finds is log->scanned.
 * Errors    as log/log.h; SC_E_BUSY instead of damage that the mount's cache may have caused.
 * Safety    inside lib/log only.
 * Source    lib/durability.md, "Readers that may not repair".
 */
#ifndef SC_LOG_MOUNT_H
#define SC_LOG_MOUNT_H

#include "log/log_internal.h"

/* Through a mount, opening this many segments takes about a second. */
#define SC_MOUNT_SEGMENTS_FEW 256

/* It may not repair the log, and does not use the writers' index either. */
static inline bool sc_mount_is_foreign(const struct sc_log *log)
{
	return !sc_log_may_repair(log) && !sc_log_shares_index(log);
}
/* Did a process of this boot write index.state through this very mount? */
bool sc_mount_has_writers(const struct sc_log *log);
/* Finds the state without the index and without a lock. */
int sc_mount_open(struct sc_log *log, struct sc_err *err);
/* Brings the state up to date. 1: the writers or the directory have changed, so open the log again. */
int sc_mount_poll(struct sc_log *log, struct sc_err *err);
/* RC, or SC_E_BUSY if that is a missing, damaged or unreadable file which may be intact on the log's machine. */
int sc_mount_or_stale(const struct sc_log *log, int rc, struct sc_err *err);

#endif
