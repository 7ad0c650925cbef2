/*
 * durable/node/node.h: one of the servers that share a store in a bucket.
 *
 * A node is a standby until it holds the store's lease. It then opens the engine and lends it to
 * requests. If it loses the lease or the engine fails, it closes the engine and is a standby again.
 *
 * Owns      two threads, the lease and the engine. The options are borrowed until close.
 * Safety    open, start, stop and close belong to one thread. The other functions may be called
 *           from any thread and never wait for the bucket.
 */
#ifndef SC_DURABLE_NODE_NODE_H
#define SC_DURABLE_NODE_NODE_H

#include "cli/say.h"
#include "durable/engine.h"

#define SC_DS_NODE_URL_SIZE 512

struct sc_ds_node;

/* A command that only needs the lease passes no directory and advertises "". It creates no store. */
struct sc_ds_node_options {
	const char *store;     /* the store's URL */
	const char *directory; /* this node's cache, which must exist */
	const char *advertise; /* http(s)://HOST[:PORT], where the other nodes reach this one */
	int64_t lease_ttl_ms;
	uint64_t cache_bytes; /* these two as in slatedb/settings.h */
	int64_t commit_interval_ms;
	bool subscriptions; /* enable them in each engine, with the store's keys */
	struct sc_ds_settings engine;
	void (*say)(enum sc_level level, const char *fields, const char *format, ...);
};

/* Called in the node's thread, in pairs. Either may be NULL. */
struct sc_ds_node_hooks {
	/* Before DS can be acquired. After an error, DS is closed without a call of `losing`. */
	int (*gained)(void *arg, struct sc_ds *ds, struct sc_err *err);
	/* After sc_ds_stop. DS is closed when this has returned and all references are released. */
	void (*losing)(void *arg, struct sc_ds *ds);
	void *arg;
};

enum sc_ds_role {
	SC_DS_STANDBY,
	SC_DS_OPENING, /* holds the lease, but cannot serve yet */
	SC_DS_OWNER
};

struct sc_ds_node_status {
	enum sc_ds_role role;
	char owner[SC_DS_NODE_URL_SIZE]; /* without a trailing slash; "": none, or this node */
	const char *problem;             /* a static text; NULL: healthy */
	uint64_t epoch;                  /* increases with every change of owner */
	int64_t owner_ttl_ms;
	uint64_t claims, losses, lease_errors;
};

/* Checks the library and the store, and creates the store if the prefix is empty. */
int sc_ds_node_open(const struct sc_ds_node_options *options, struct sc_ds_node **ret_node,
		    struct sc_err *err);
/* Starts competing for the lease. If it is free, waits up to 10 s for the engine to open. */
int sc_ds_node_start(struct sc_ds_node *node, const struct sc_ds_node_hooks *hooks,
		     struct sc_err *err);
/* Begins the shutdown without waiting: stops the engine, and after the last reference closes it
 * and releases the lease. Existing references stay valid. */
void sc_ds_node_drain(struct sc_ds_node *node);
/* Drains and waits for the result. No hook runs afterwards. Accepts a node that never started. */
void sc_ds_node_stop(struct sc_ds_node *node);
void sc_ds_node_close(struct sc_ds_node *node);

/* A reference to the engine, or NULL unless this node is the owner. */
struct sc_ds *sc_ds_node_acquire(struct sc_ds_node *node);
void sc_ds_node_release(struct sc_ds_node *node, struct sc_ds *ds);
/* Whether no other node can have written since DS was opened. Check it after reading and before
 * responding. Once false, it stays false. */
bool sc_ds_node_valid(struct sc_ds_node *node, const struct sc_ds *ds);

void sc_ds_node_status(struct sc_ds_node *node, struct sc_ds_node_status *ret_status);
/* The owner is absent or unreachable: reads the lease again soon, at a limited rate. */
void sc_ds_node_refresh(struct sc_ds_node *node);
/* A random text that only those who can read the bucket know. */
const char *sc_ds_node_secret(const struct sc_ds_node *node);

#endif
