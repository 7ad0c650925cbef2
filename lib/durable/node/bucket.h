/*
 * durable/node/bucket.h: a store of streams in a bucket, and the directory that caches it.
 *
 * Errors    those of cluster/descriptor.h and kv/slate/slate.h; SC_E_CONFIG for a directory of the
 *           wrong kind.
 * Safety    a handle stays in one thread.
 */
#ifndef SC_DURABLE_NODE_BUCKET_H
#define SC_DURABLE_NODE_BUCKET_H

#include "cluster/bucket.h"
#include "durable/engine.h"
#include "kv/slate/slate.h"

#define SC_DS_BUCKET_KIND "streams"
#define SC_DS_CACHE_BLOCKS "slatedb-cache" /* in a cache directory */

/* sc_bucket_open for a store of streams. SHARDS is as in cluster/descriptor.h. */
int sc_ds_bucket_open(struct sc_bucket *b, const char *url, unsigned shards, struct sc_err *err);
/* Unless read-only, this fences the shard's owner. Any thread. */
int sc_ds_bucket_open_kv(const struct sc_bucket *b, unsigned shard,
			 const struct sc_slate_settings *settings, struct sc_kv **ret_kv,
			 struct sc_err *err);
/* Makes the checks of that opening without writing. A shard that was never opened passes. */
int sc_ds_bucket_check_shard(const struct sc_bucket *b, unsigned shard, struct sc_err *err);

/* Uploads the subscription keys of DIRECTORY, if it has keys and the store has none. */
int sc_ds_bucket_offer_keys(struct sc_bucket *b, const char *directory, struct sc_err *err);
/* Gives DIRECTORY the store's subscription keys, which the first caller generates. */
int sc_ds_bucket_share_keys(struct sc_bucket *b, const char *directory, struct sc_err *err);

/* Fails if DIRECTORY holds a local store. */
int sc_ds_cache_check(const char *directory, struct sc_err *err);
/* The same, and creates DIRECTORY if necessary. */
int sc_ds_cache_create(const char *directory, struct sc_err *err);
/* Records that DIRECTORY is a cache of B. */
int sc_ds_cache_mark(const char *directory, const struct sc_bucket *b, struct sc_err *err);
/* Fails if DIRECTORY is a cache and not a local store. */
int sc_ds_cache_refuse(const char *directory, struct sc_err *err);

#endif
