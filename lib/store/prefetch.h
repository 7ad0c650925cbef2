/*
 * store/prefetch.h: byte ranges that one reader expects to need, downloaded in the background.
 *
 * Owns      a handle owns its downloads, and borrows its store.
 * Errors    none. Each range gets one attempt. The reader requests whatever is not available in the
 *           ordinary way, which alone retries, renews credentials, warns and fails.
 * Safety    a handle stays with its store. store/background.c has the limits of the process.
 */
#ifndef SC_STORE_PREFETCH_H
#define SC_STORE_PREFETCH_H

#include "store/store.h"

#define SC_PREFETCH_RANGES_MAX 64

struct sc_prefetch;

struct sc_prefetch_range {
	const char *key;
	uint64_t size; /* of the object; one of another size is not used */
	uint64_t at;
	size_t len;
};

/* NULL for a directory, or without memory. */
struct sc_prefetch *sc_prefetch_new(struct sc_store *store);
void sc_prefetch_free(struct sc_prefetch *prefetch);
/* Drops every download that serves none of RANGES, and starts the missing ones in order, as far as
 * the limits allow. After a failure, it ignores a growing number of calls. */
void sc_prefetch_expect(struct sc_prefetch *prefetch, const struct sc_prefetch_range *ranges,
			size_t count);
/* Waits for the start of RANGE, copies it and returns its length, which may be 0. The bytes are
 * of the version ETAG, which is set if it is empty. */
size_t sc_prefetch_read(struct sc_prefetch *prefetch, const struct sc_prefetch_range *range,
			char etag[SC_STORE_ETAG_SIZE], void *ret_data);
/* As sc_store_copy, for an object whose first AT bytes were prefetched with the size and ETag in INFO. */
int sc_store_copy_rest(struct sc_store *store, const char *key, struct sc_store_info *info,
		       uint64_t at, int fd, const char *path, struct sc_err *err);

#endif
