/*
 * durable/node/forks.h: a node's forks across shards: the way to other shards, and the repair job.
 *
 * Owns      the repair thread. The options' texts are borrowed.
 * Safety    start and stop belong to one thread. The others may be called from any thread and
 *           block; their caller holds a reference to DS, the engine of SHARD.
 */
#ifndef SC_DURABLE_NODE_FORKS_H
#define SC_DURABLE_NODE_FORKS_H

#include "durable/fork.h"
#include "durable/node/node.h"
#include "net/tls.h"

#define SC_DS_FORKS_TARGET "/__ds/fork" /* a query is the body of a POST */

struct sc_ds_forks;

struct sc_ds_forks_options {
	struct sc_ds_node *node;
	struct sc_tls_files tls;
	bool tls_only; /* refuses an owner with an http:// URL */
	uint64_t copy_max;
	int64_t timeout_ms; /* of one query */
	int64_t audit_ms;   /* between two runs of sc_ds_fork_audit */
	void (*warn)(void *arg, const struct sc_err *err);
	void *arg;
};

int sc_ds_forks_start(const struct sc_ds_forks_options *options, struct sc_ds_forks **ret_forks,
		      struct sc_err *err);
/* After the node has begun to drain. Accepts NULL. */
void sc_ds_forks_stop(struct sc_ds_forks *forks);

/* The shard that answers QUERY. False if the store has no such shard. */
bool sc_ds_forks_place(const struct sc_ds_node *node, const struct sc_ds_fork_query *query,
		       unsigned *ret_shard);
/* Whether REQUEST, for a stream of SHARD, creates a fork whose source is in another shard. */
bool sc_ds_forks_crosses(const struct sc_ds_node *node, unsigned shard,
			 const struct sc_ds_request *request);
/* These are sc_ds_fork_create and sc_ds_fork_settle. */
void sc_ds_forks_create(struct sc_ds_forks *forks, unsigned shard, struct sc_ds *ds,
			const struct sc_ds_request *request, struct sc_ds_answer *answer);
void sc_ds_forks_settle(struct sc_ds_forks *forks, unsigned shard, struct sc_ds *ds, uint64_t sid);

#endif
