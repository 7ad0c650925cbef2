/*
 * sql/cache.h: a directory of downloaded files, bounded in size and shared between processes.
 *
 * A file is not evicted while a descriptor from here is open. The least recently used go first.
 * Other files in the directory are left alone, except a record of the files that were verified.
 *
 * Owns      nothing; the caller closes the descriptors.
 * Errors    those of store/store.h; SC_E_IO for the directory; SC_E_DATA for an unexpected size
 *           or checksum.
 */
#ifndef SC_SQL_CACHE_H
#define SC_SQL_CACHE_H

#include <limits.h>

#include "store/store.h"

struct sc_sql_cache {
	const char *dir; /* NULL: sc/sql in $XDG_CACHE_HOME or ~/.cache */
	uint64_t max_bytes;
	void (*progress)(void *arg, uint64_t more_bytes); /* may be NULL */
	void *arg;
	bool (*stop)(void *arg); /* true ends a verification */
	void *stop_arg;
};

/* An object that never changes, and whose last path component is unique. */
struct sc_sql_cache_object {
	struct sc_store *store;
	const char *key;
	uint64_t size;
	bool hashed; /* its contents must match sha256 */
	unsigned char sha256[SC_STORE_SHA256];
};

bool sc_sql_cache_path(const struct sc_sql_cache *cache, const struct sc_sql_cache_object *object,
		       char ret_path[PATH_MAX]);
/* A descriptor, or -1 if OBJECT is not cached. */
int sc_sql_cache_find(const struct sc_sql_cache *cache, const struct sc_sql_cache_object *object);
/* Downloads OBJECT. *RET_FD is -1 if it does not fit, or if another process is downloading it. */
int sc_sql_cache_fetch(const struct sc_sql_cache *cache, const struct sc_sql_cache_object *object,
		       int *ret_fd, struct sc_err *err);
/*
 * Compares FD, which has the size of OBJECT, with its checksum. A large file is read only if it has
 * changed since it last matched.
 */
int sc_sql_cache_verify(const struct sc_sql_cache *cache, const struct sc_sql_cache_object *object, int fd,
			struct sc_err *err);
/* Whether FD is known to match. */
bool sc_sql_cache_is_verified(const struct sc_sql_cache *cache, const struct sc_sql_cache_object *object, int fd);
void sc_sql_cache_remove(const struct sc_sql_cache *cache, const struct sc_sql_cache_object *object);

/* For sql/sparse.h: a writable file with the size of OBJECT, which counts in full; or -1. */
int sc_sql_cache_open_sparse(const struct sc_sql_cache *cache, const struct sc_sql_cache_object *object);
bool sc_sql_cache_sparse_path(const struct sc_sql_cache *cache, const struct sc_sql_cache_object *object,
			      char ret_path[PATH_MAX]);

#endif
