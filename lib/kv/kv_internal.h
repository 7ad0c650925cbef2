/*
 * kv/kv_internal.h: what the files of lib/kv share.
 *
 * Owns      see kv/kv.h.
 * Units     none.
 * Errors    sc_kv_fail turns an LMDB or system code into ours.
 * Safety    inside lib/kv only: LMDB's types stop here.
 * Source    lmdb.h.
 */
#ifndef SC_KV_KV_INTERNAL_H
#define SC_KV_KV_INTERNAL_H

#include <lmdb.h>
#include <pthread.h>
#include <stdatomic.h>
#include <sys/types.h>

#include "kv/backend.h"

struct sc_kv {
	const struct sc_kv_ops *ops; /* NULL: see kv/backend.h */
	MDB_env *env;
	MDB_dbi dbis[SC_KV_TABLES_MAX];
	atomic_bool dbis_open; /* with a view, not before the first write */
	const char *const *tables;
	uint32_t integer_keys;
	pthread_mutex_t writer_lock, view_lock;
	MDB_env *view; /* for reading without a reader slot (lock.c), or NULL */
	MDB_dbi view_dbis[SC_KV_TABLES_MAX];
	unsigned view_readers;
	struct sc_kv_mount *mount; /* NULL unless it is read through a mount (mount.c) */
	char *path;
	const char *kind; /* NULL for the index of a log */
	uint64_t dev, ino;
	int watch_fd; /* of a synced one: the data file once more, for room.c; or -1 */
	uint64_t room_end; /* up to here the disk has given its file room; the writers' lock */
	pid_t pid;
	unsigned users;
	struct sc_kv *next;
};

struct sc_kv_txn {
	const struct sc_kv_ops *ops; /* NULL: see kv/backend.h */
	MDB_txn *txn;
	struct sc_kv *kv;
	const MDB_dbi *dbis; /* of the environment or of the view */
	bool writes;
};

/* Sizes of the data file, in bytes. sc_kv_measure returns an LMDB or system code. */
struct sc_kv_extent {
	uint64_t used, file, page;
	MDB_envinfo info;
	mdb_filehandle_t fd;
};
int sc_kv_measure(MDB_env *env, struct sc_kv_extent *ret_size);

int sc_kv_fail(const struct sc_kv *kv, int rc, const char *tried, struct sc_err *err);
/* A data file at PATH, if there is none; with sync it is durable, whole or not there. An LMDB or
 * system code. */
int sc_kv_make(const char *path, const struct sc_kv_options *options);
/* Creates PATH-lock and secures its disk space. 0 or an errno value. Not while this process has the
 * environment open: closing the file would release its locks. */
int sc_kv_prepare_lock_file(const char *path, unsigned readers);
/* Until the returned descriptor is closed, LMDB sees one more user of PATH-lock. Close it after the
 * environment, for the reason above. -1 on failure. */
int sc_kv_pin_lock_file(const char *path);
/* A file that is shorter than what it says it holds, a copy that broke off, would be a SIGBUS for
 * whoever reads it. With zeros in place of what is missing LMDB says that it is damaged. */
void sc_kv_lengthen(MDB_env *env, const char *path);
/* The data file that LMDB has open, opened once more; -1 when it cannot be. */
int sc_kv_watch_open(const char *path, mdb_filehandle_t theirs);
/* After a commit that failed with RC: ENOSPC when it was for want of room, EIO when
 * something that was written is not on disk, else RC. */
int sc_kv_why(struct sc_kv *kv, int rc);

/* lock.c. A write transaction runs under the writer lock, one on the view under the view lock. */
void sc_kv_lock_writer(struct sc_kv *kv);
void sc_kv_unlock_writer(struct sc_kv *kv);
int sc_kv_lock_view(struct sc_kv *kv);
void sc_kv_unlock_view(struct sc_kv *kv);
/* mdb_txn_commit of a write transaction, once no view is being read. */
int sc_kv_commit_locked(struct sc_kv *kv, MDB_txn *txn);
/* The lock of a view, on the data file FD. It is only attempted. */
void sc_kv_delay_commits(int fd, bool delay);

/* kv.c, for mount.c. These and the following return an LMDB or system code. */
int sc_kv_map_unlocked(struct sc_kv *kv, const struct sc_kv_options *options);
int sc_kv_open_tables(struct sc_kv *kv);
void sc_kv_unmap(struct sc_kv *kv);

/* mount.c. A transaction that has begun needs sc_kv_mount_end, after LMDB has ended it. */
int sc_kv_mount_open(struct sc_kv *kv, const struct sc_kv_options *options);
void sc_kv_mount_close(struct sc_kv *kv);
int sc_kv_mount_begin(struct sc_kv *kv, MDB_txn **ret_txn);
void sc_kv_mount_end(struct sc_kv *kv);

#endif
