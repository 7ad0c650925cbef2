/* durable/node/node_internal.h: what node.c and shard.c share. */
#ifndef SC_DURABLE_NODE_NODE_INTERNAL_H
#define SC_DURABLE_NODE_NODE_INTERNAL_H

#include <stdatomic.h>

#include "cluster/balancer.h"
#include "durable/node/node.h"

struct sc_ds_shard {
	struct sc_ds_node *node;
	unsigned number;
	/* The term thread's. A reference keeps `ds` unchanged. */
	struct sc_kv *kv; /* owned by the open engine */
	struct sc_ds *ds;
	uint64_t recorder;
};

struct sc_ds_node {
	struct sc_ds_node_options o;
	struct sc_ds_node_hooks hooks;
	struct sc_descriptor descriptor;
	struct sc_holder holder;
	struct sc_ds_shard shards[SC_DESCRIPTOR_SHARDS_MAX];
	struct sc_tenure *tenures[SC_DESCRIPTOR_SHARDS_MAX]; /* a command has only one */
	struct sc_balancer *balancer;                        /* of a server with several shards */
	_Atomic int64_t next_warning_ms;
	atomic_uint omitted_warnings;
};

/* Sets node->tenures[NUMBER], whose terms open and close the shard's engine. */
int sc_ds_shard_open(struct sc_ds_node *node, unsigned number, bool directed, struct sc_err *err);
/* Many shards fail together, so their warnings are limited to one a second. */
void sc_ds_shard_warn(void *node, const struct sc_err *err);

#endif
