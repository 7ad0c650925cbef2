/*
 * slatedb/wal.h: reading the changes to a database in order, from its numbered WAL files.
 *
 * It writes and fences nothing. Garbage collection deletes files after a few minutes.
 *
 * Errors    those of slatedb/db.h and store/store.h. SC_E_DATA also for a file that is gone.
 * Safety    a handle stays in one thread.
 */
#ifndef SC_SLATEDB_WAL_H
#define SC_SLATEDB_WAL_H

#include "base/bytes.h"
#include "slatedb/settings.h"

struct sc_slate_wal;

/* Of SETTINGS it uses `stop`, for every call. Makes no request to the bucket. */
int sc_slate_wal_open(const char *url, const struct sc_slate_settings *settings,
		      struct sc_slate_wal **ret_wal, struct sc_err *err);
void sc_slate_wal_close(struct sc_slate_wal *wal);

/*
 * The number of a file that holds or follows every commit that was durable when the call began.
 * KNOWN is an earlier result or 0, and makes it cheaper. A result below KNOWN means that the database
 * has lost commits. Returns 1 instead of 0 if file KNOWN was replaced, which may mean the same.
 */
int sc_slate_wal_last(struct sc_slate_wal *wal, uint64_t known, uint64_t *ret_last,
		      struct sc_err *err);

/* Passes each value that the files FIRST to LAST put; deletions are omitted. EACH may be NULL. */
typedef int sc_slate_wal_each(void *arg, struct sc_span key, struct sc_span value,
			      struct sc_err *err);
int sc_slate_wal_read(struct sc_slate_wal *wal, uint64_t first, uint64_t last,
		      sc_slate_wal_each *each, void *arg, struct sc_err *err);

/*
 * 1 if the database exists, 0 if not, and SC_E_DATA if it has lost a commit before its newest. Safe
 * beside a writer and garbage collection. sc_slate_open calls it.
 */
int sc_slate_wal_check(const char *url, const struct sc_slate_settings *settings,
		       struct sc_err *err);

#endif
