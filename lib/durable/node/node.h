/*
 * durable/node/node.h: one of the servers that share a store in a bucket.
 *
 * For each shard, a node is a standby until it holds that shard's lease. It then opens the engine
 * and lends it to requests. If it loses the lease or the engine fails, it closes the engine and is a
 * standby again. The nodes of a store with several shards divide them (cluster/balancer.h).
 *
 * Owns      two threads for each shard, the leases and the engines. The options are borrowed until
 *           close.
 * Safety    open, start, stop and close belong to one thread. The other functions may be called
 *           from any thread and never wait for the bucket.
 */
#ifndef SC_DURABLE_NODE_NODE_H
#define SC_DURABLE_NODE_NODE_H

#include "cli/say.h"
#include "cluster/tenure.h"
#include "durable/engine.h"
#include "slatedb/recorder.h"

struct sc_ds_node;

/* A command that only needs a lease passes no directory and advertises "". It creates no store, and
 * can use only the shard of `path`. */
struct sc_ds_node_options {
	const char *store;     /* the store's URL */
	const char *directory; /* this node's cache, which must exist */
	const char *advertise; /* http(s)://HOST[:PORT], where the other nodes reach this one */
	struct sc_span path;
	unsigned shards; /* as in cluster/descriptor.h */
	int64_t lease_ttl_ms;
	uint64_t cache_bytes; /* these two as in slatedb/settings.h; the shards share the cache */
	int64_t commit_interval_ms;
	bool subscriptions; /* enable them, with the store's keys; requires one shard */
	bool embedded;      /* durable/node/embedded.c starts it, and claims every shard */
	struct sc_ds_settings engine;
	bool (*stop)(void *arg); /* true cancels sc_ds_node_open; may be NULL */
	void *stop_arg;
	void (*say)(enum sc_level level, const char *fields, const char *format, ...);
	void (*warn)(void *arg, const struct sc_err *err); /* if set, it gets the errors, not `say` */
	void *warn_arg;
};

/* Called in each shard's own thread, in pairs. Either may be NULL. */
struct sc_ds_node_hooks {
	/* Before DS can be acquired. After an error, DS is closed without a call of `losing`. */
	int (*gained)(void *arg, struct sc_ds *ds, struct sc_err *err);
	/* After sc_ds_stop. DS is closed when this has returned and all references are released. */
	void (*losing)(void *arg, struct sc_ds *ds);
	void *arg;
};

struct sc_ds_shard_status {
	struct sc_tenure_status tenure;
	char owner[SC_LEASE_URL_SIZE]; /* without a trailing slash; "": none, or this node */
	const char *problem;           /* a static text; NULL: healthy */
};

struct sc_ds_node_status {
	enum sc_tenure_role role; /* the highest of any shard */
	const char *problem;      /* of any shard, unless this node serves one */
	unsigned owned, quota;
	unsigned nodes; /* that are live; 0 with one shard, where they are not counted */
	uint64_t epoch, claims, losses, lease_errors; /* sums */
};

/* Checks the library and the store, and creates the store if the prefix is empty. */
int sc_ds_node_open(const struct sc_ds_node_options *options, struct sc_ds_node **ret_node,
		    struct sc_err *err);
/* Starts competing for leases. Waits up to 10 s for the engines of those that it gets at once. */
int sc_ds_node_start(struct sc_ds_node *node, const struct sc_ds_node_hooks *hooks,
		     struct sc_err *err);
/* Begins the shutdown without waiting: stops each engine, and after its last reference closes it
 * and releases its lease. Existing references stay valid. */
void sc_ds_node_drain(struct sc_ds_node *node);
/* Drains and waits for the result. No hook runs afterwards. Accepts a node that never started. */
void sc_ds_node_stop(struct sc_ds_node *node);
void sc_ds_node_close(struct sc_ds_node *node);

const struct sc_descriptor *sc_ds_node_store(const struct sc_ds_node *node);
/* The shard of the stream or group at PATH. */
unsigned sc_ds_node_place(const struct sc_ds_node *node, struct sc_span path);

/* A reference to the shard's engine, or NULL unless this node is its owner. The engine is stopped
 * when the shard is handed over; the reference must then be released soon. */
struct sc_ds *sc_ds_node_acquire(struct sc_ds_node *node, unsigned shard);
void sc_ds_node_release(struct sc_ds_node *node, unsigned shard);
/* Whether no other node can have written since the referenced engine was opened. Check it after
 * reading and before responding. Once false, it stays false. */
bool sc_ds_node_valid(struct sc_ds_node *node, unsigned shard);
/* SlateDB's metrics since the referenced engine was opened. */
void sc_ds_node_measure(struct sc_ds_node *node, unsigned shard,
			uint64_t ret_values[SC_SLATE_METRICS]);

void sc_ds_node_shard_status(struct sc_ds_node *node, unsigned shard,
			     struct sc_ds_shard_status *ret_status);
void sc_ds_node_status(struct sc_ds_node *node, struct sc_ds_node_status *ret_status);
/* The shard's owner is absent or unreachable: reads its lease again soon, at a limited rate. */
void sc_ds_node_refresh(struct sc_ds_node *node, unsigned shard);

#endif
