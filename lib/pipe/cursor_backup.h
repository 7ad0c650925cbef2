/*
 * pipe/cursor_backup.h: a copy of the cursor file in S3, so that a consumer can resume on another host.
 *
 * Owns      the store, and a thread during each upload. The cursor and the events are borrowed.
 * Units     ms.
 * Errors    only opening and restoring can fail; a failed upload is a warning and is retried.
 * Safety    the loop's thread. Restoring and finishing block, so they run outside the loop.
 * Source    man/sc-sub.1, --cursor-uri.
 *
 * Only what the cursor file already holds is uploaded, one upload at a time.
 */
#ifndef SC_PIPE_CURSOR_BACKUP_H
#define SC_PIPE_CURSOR_BACKUP_H

#include "pipe/cursor.h"
#include "pipe/events.h"

struct sc_cursor_backup;

/* Checks URI, which is borrowed, and the S3 settings. Sends no request. */
int sc_cursor_backup_open(const char *uri, int64_t interval_ms, struct sc_events *events,
			  struct sc_cursor_backup **ret_backup, struct sc_err *err);
void sc_cursor_backup_close(struct sc_cursor_backup *backup);

/* Creates the missing cursor file from the object, if that exists. NUMERIC as in sc_cursor_import. */
int sc_cursor_backup_restore(struct sc_cursor_backup *backup, struct sc_cursor *cursor, bool numeric,
			     struct sc_err *err);
/* Reports a finished upload, and starts one if it is due. Call it regularly. */
void sc_cursor_backup_poll(struct sc_cursor_backup *backup, const struct sc_cursor *cursor);
/* The final upload. It is abandoned after about WAIT_MS, or when a stop signal is pending. */
void sc_cursor_backup_finish(struct sc_cursor_backup *backup, const struct sc_cursor *cursor,
			     int64_t wait_ms);

#endif
