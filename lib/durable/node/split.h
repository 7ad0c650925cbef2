/*
 * durable/node/split.h: the rows that one shard gets of a local store.
 *
 * A single shard gets every row unchanged. With several, each stream goes to its shard and keeps its
 * sid, and every fork becomes a copy as in durable/fork.h, so that no stream needs another's rows.
 *
 * Errors    those of the store; SC_E_CONFIG for subscriptions, which require one shard.
 */
#ifndef SC_DURABLE_NODE_SPLIT_H
#define SC_DURABLE_NODE_SPLIT_H

#include "kv/kv.h"

struct sc_ds_split_target {
	unsigned shard, shards;
	/* A negative result ends the split. The spans last for the call. */
	int (*row)(void *arg, int table, struct sc_span key, struct sc_span value,
		   struct sc_err *err);
	void *arg;
};

/* Whether the store can be divided into SHARDS. */
int sc_ds_split_check(struct sc_kv *local, unsigned shards, struct sc_err *err);
/* The shard's rows of TABLE, which is below SC_KV_TABLES_MAX, in key order. */
int sc_ds_split_table(struct sc_kv_txn *local, int table, const struct sc_ds_split_target *target,
		      struct sc_err *err);

#endif
