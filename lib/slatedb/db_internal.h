/* slatedb/db_internal.h: what the files of lib/slatedb share. */
#ifndef SC_SLATEDB_DB_INTERNAL_H
#define SC_SLATEDB_DB_INTERNAL_H

#include <pthread.h>
#include <stdatomic.h>

#include "slatedb/call.h"
#include "slatedb/db.h"
#include "store/place.h"

struct sc_slate {
	struct sc_place place;
	uint64_t handle; /* a DbReader if read_only, else a Db */
	bool read_only;
	int64_t timeout_ms, commit_interval_ms;
	atomic_int_fast64_t next_commit_us;

	pthread_mutex_t poison_lock;
	atomic_bool poisoned;
	struct sc_err failure; /* constant once poisoned */

	unsigned wal_commits; /* since the last memtable flush began */
	pthread_t flusher;
	bool has_flusher;
};

/* bucket.c: the ObjectStore that holds PLACE. */
int sc_slate_bucket(struct sc_ffi_call *call, const struct sc_place *place, uint64_t *ret_store);
/* build.c: a Db or a DbReader. */
int sc_slate_build(struct sc_ffi_call *call, const struct sc_place *place,
		   const struct sc_slate_settings *settings, uint64_t *ret_handle);

/* db.c. An operation with the standard deadline, which poisoning cancels. */
struct sc_ffi_call sc_slate_call(struct sc_slate *db, const char *tried, struct sc_err *err);
/* The first CAUSE is kept. */
void sc_slate_poison(struct sc_slate *db, const struct sc_err *cause);
int sc_slate_failure(struct sc_slate *db, struct sc_err *err);
/* After each commit: keeps the WAL short, because the next open replays it. */
void sc_slate_limit_wal(struct sc_slate *db);

#endif
