/* slatedb/db_internal.h: what the files of lib/slatedb share. */
#ifndef SC_SLATEDB_DB_INTERNAL_H
#define SC_SLATEDB_DB_INTERNAL_H

#include <pthread.h>
#include <stdatomic.h>
#include <sys/queue.h>

#include "slatedb/call.h"
#include "slatedb/db.h"
#include "store/place.h"

#define SC_SLATE_BACKGROUND_MS 900000 /* the deadline of a call that nothing waits for */
#define SC_SLATE_MEMTABLE_BYTES (32U << 20)

struct sc_slate_memtable {
	LIST_ENTRY(sc_slate) link;
	unsigned commits; /* these two since the last flush began */
	uint64_t bytes;
	pthread_t flusher;
	bool has_flusher;
};

struct sc_slate {
	struct sc_place place;
	uint64_t handle; /* a DbReader if read_only, else a Db */
	bool read_only;
	int64_t timeout_ms, commit_interval_ms;
	atomic_int_fast64_t next_commit_us;

	pthread_mutex_t poison_lock;
	atomic_bool poisoned;
	struct sc_err failure; /* constant once poisoned */

	struct sc_slate_memtable memtable; /* of a writer */
};

/* The path of a database within its ObjectStore. */
static inline const char *sc_slate_path(const struct sc_place *place)
{
	return place->kind == SC_PLACE_S3 ? place->prefix : place->path;
}

struct sc_slate_manifest {
	bool exists;
	uint64_t flushed_file,
		flushed_sequence; /* the last WAL file and commit that the tables hold */
};

/* manifest.c: the latest one. STORE is borrowed. */
int sc_slate_manifest_read(struct sc_ffi_call *call, const struct sc_place *place, uint64_t store,
			   struct sc_slate_manifest *ret_manifest);
/* build.c: an operation with the deadline for opening. The caller sets its URL. */
struct sc_ffi_call sc_slate_opening(const struct sc_slate_settings *settings, struct sc_err *err);

/* bucket.c: the ObjectStore that holds PLACE. */
int sc_slate_bucket(struct sc_ffi_call *call, const struct sc_place *place, uint64_t *ret_store);
/* build.c: a Db or a DbReader. */
int sc_slate_build(struct sc_ffi_call *call, const struct sc_place *place,
		   const struct sc_slate_settings *settings, uint64_t *ret_handle);

/* txn.c: fails if SlateDB would hold up a commit until this machine's clock has caught up. */
int sc_slate_check_clock(struct sc_slate *db, int64_t wait_ms, struct sc_err *err);

/* poison.c. An operation with the standard deadline, which poisoning cancels. */
struct sc_ffi_call sc_slate_call(struct sc_slate *db, const char *tried, struct sc_err *err);
/* The first CAUSE is kept. */
void sc_slate_poison(struct sc_slate *db, const struct sc_err *cause);
int sc_slate_failure(struct sc_slate *db, struct sc_err *err);

/* memtable.c, for writers. Add after each commit, and poison the database before done. */
void sc_slate_memtable_init(struct sc_slate *db);
void sc_slate_memtable_add(struct sc_slate *db, uint64_t bytes);
void sc_slate_memtable_done(struct sc_slate *db);
int sc_slate_flush(struct sc_slate *db, struct sc_ffi_call *call);

#endif
