/*
 * cluster/balancer.h: a node's part in dividing the shards of a store among the live nodes.
 *
 * It directs one tenure for each shard, by the rules of cluster/balance.h. Each tenure renews its
 * own lease in its own thread. The leases of other nodes are watched with one listing, and one is
 * read only when that suggests a new holder, so a node's requests do not grow with their number.
 *
 * Owns      a thread and the node's presence object. The options are borrowed until close.
 * Errors    those of cluster/tenure.h.
 * Safety    open, start and close belong to one thread; the others do not wait for the bucket.
 */
#ifndef SC_CLUSTER_BALANCER_H
#define SC_CLUSTER_BALANCER_H

#include "cluster/tenure.h"

struct sc_balancer;

struct sc_balancer_options {
	const char *store, *url; /* these three as for the tenures */
	int64_t ttl_ms;
	struct sc_tenure *const *tenures; /* by shard: directed, and not started */
	unsigned shards;
	void (*warn)(void *arg, const struct sc_err *err);
	void *arg;
};

struct sc_balancer_status {
	unsigned nodes, quota;
	bool unreachable; /* no announcement has succeeded for 0.8 TTL */
	uint64_t errors;
};

/* Makes no request. */
int sc_balancer_open(const struct sc_balancer_options *options, struct sc_balancer **ret_balancer,
		     struct sc_err *err);
/* Starts the tenures, and waits as sc_tenure_start does for the shards that it can claim at once. */
int sc_balancer_start(struct sc_balancer *balancer, struct sc_err *err);
/* Stops claiming and withdraws the node. Draining the tenures is the caller's task. */
void sc_balancer_drain(struct sc_balancer *balancer);
/* Drains and waits. Accepts NULL. */
void sc_balancer_close(struct sc_balancer *balancer);
void sc_balancer_status(struct sc_balancer *balancer, struct sc_balancer_status *ret_status);

#endif
