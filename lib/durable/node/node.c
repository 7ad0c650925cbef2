/* durable/node/node.c: joining a store, and the state of a node's shards. */
#include "durable/node/node.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/sys.h"
#include "durable/node/bucket.h"
#include "durable/node/node_internal.h"
#include "durable/node/placement.h"

/* Writes nothing. */
static int check_subscriptions(const struct sc_bucket *b, struct sc_err *err)
{
	struct sc_descriptor stored = { .kind = b->descriptor.kind };
	int rc = sc_descriptor_read(b->store, &stored, err);

	if (rc < 0 || stored.shards == 1)
		return rc == SC_E_NOLOG ? 0 : rc;
	sc_err_set(err, SC_E_CONFIG, "cannot use --subscriptions with",
		   "it has %u shards, and subscriptions require one", stored.shards);
	sc_err_on(err, "store", b->url);
	return sc_err_next(err, "omit --subscriptions, or use a store with one shard");
}

/*
 * After a crash the node would otherwise start as a standby, and find the damage only when the lease
 * has expired. With several shards it can still serve the others. An outage is left to the tenure.
 */
static int check_only_shard(const struct sc_bucket *b, struct sc_err *err)
{
	int rc = b->descriptor.shards == 1 ? sc_ds_bucket_check_shard(b, 0, err) : 0;

	return rc == SC_E_DATA || rc == SC_E_NOLOG ? rc : 0;
}

/* The descriptor's own advice is for a command line. */
static int advise_application(const struct sc_bucket *b, struct sc_err *err)
{
	struct sc_descriptor stored = { .kind = b->descriptor.kind };

	if (sc_descriptor_read(b->store, &stored, NULL) < 0 ||
	    stored.shards == b->descriptor.shards)
		return SC_E_CONFIG;
	if (err)
		err->code = SC_E_USAGE;
	sc_err_next(err, "set shards to 0; a store's shard count cannot be changed");
	return SC_E_USAGE;
}

static int join_as_server(const struct sc_ds_node_options *o, struct sc_bucket *b,
			  struct sc_err *err)
{
	int rc = o->subscriptions ? check_subscriptions(b, err) : 0;

	if (rc == 0)
		rc = sc_descriptor_ensure(b->store, &b->descriptor, err);
	if (rc == SC_E_CONFIG && o->embedded && o->shards)
		return advise_application(b, err);
	if (rc == 1 && o->shards > 1)
		o->say(SC_NOTICE, NULL, "created store '%s' with %u shards", o->store, o->shards);
	else if (rc == 1)
		o->say(SC_NOTICE, NULL, "created store '%s'", o->store);
	else if (rc == 0)
		rc = check_only_shard(b, err);
	if (rc >= 0)
		rc = sc_ds_cache_mark(o->directory, b, err);
	if (rc == 0 && o->subscriptions)
		rc = sc_ds_bucket_share_keys(b, o->directory, err);
	return rc;
}

static int join_store(struct sc_ds_node *node, struct sc_err *err)
{
	const struct sc_ds_node_options *o = &node->o;
	struct sc_bucket b;
	int rc = sc_bucket_open(&b, o->store, SC_DS_BUCKET_KIND, o->stop, o->stop_arg, err);

	b.descriptor.shards = o->subscriptions ? 1 : o->shards;
	if (rc == 0)
		rc = o->directory ? join_as_server(o, &b, err)
				  : sc_descriptor_read(b.store, &b.descriptor, err);
	node->descriptor = b.descriptor;
	sc_bucket_close(&b);
	return rc;
}

static int open_shards(struct sc_ds_node *node, struct sc_err *err)
{
	const struct sc_balancer_options options = {
		.store = node->o.store,
		.url = node->o.advertise,
		.ttl_ms = node->o.lease_ttl_ms,
		.tenures = node->tenures,
		.shards = node->descriptor.shards,
		.warn = sc_ds_shard_warn,
		.arg = node,
	};
	int rc = 0;

	if (!node->o.embedded && (options.shards == 1 || !node->o.directory))
		return sc_ds_shard_open(node, sc_ds_node_place(node, node->o.path), false, err);
	for (unsigned i = 0; rc == 0 && i < options.shards; i++)
		rc = sc_ds_shard_open(node, i, true, err);
	if (rc < 0 || node->o.embedded)
		return rc;
	return sc_balancer_open(&options, &node->balancer, err);
}

int sc_ds_node_open(const struct sc_ds_node_options *options, struct sc_ds_node **ret_node,
		    struct sc_err *err)
{
	struct sc_ds_node *node = sc_calloc(1, sizeof(*node));
	int rc;

	if (!node)
		return sc_err_nomem(err, "cannot open the store");
	node->o = *options;
	rc = join_store(node, err);
	if (rc == 0) {
		sc_holder_open(&node->holder, options->directory);
		rc = open_shards(node, err);
	}
	if (rc < 0)
		sc_ds_node_close(node);
	else
		*ret_node = node;
	return rc;
}

int sc_ds_node_start(struct sc_ds_node *node, const struct sc_ds_node_hooks *hooks,
		     struct sc_err *err)
{
	node->hooks = *hooks;
	if (node->balancer)
		return sc_balancer_start(node->balancer, err);
	return sc_tenure_start(node->tenures[sc_ds_node_place(node, node->o.path)], err);
}

static void for_each_tenure(struct sc_ds_node *node, void (*function)(struct sc_tenure *tenure))
{
	for (unsigned i = 0; i < node->descriptor.shards; i++)
		if (node->tenures[i])
			function(node->tenures[i]);
}

void sc_ds_node_drain(struct sc_ds_node *node)
{
	if (node->balancer)
		sc_balancer_drain(node->balancer);
	for_each_tenure(node, sc_tenure_drain);
}

void sc_ds_node_stop(struct sc_ds_node *node)
{
	sc_ds_node_drain(node);
	for_each_tenure(node, sc_tenure_stop);
}

void sc_ds_node_close(struct sc_ds_node *node)
{
	if (!node)
		return;
	sc_ds_node_stop(node);
	sc_balancer_close(node->balancer);
	for_each_tenure(node, sc_tenure_close);
	sc_holder_close(&node->holder);
	free(node);
}

const struct sc_descriptor *sc_ds_node_store(const struct sc_ds_node *node)
{
	return &node->descriptor;
}

unsigned sc_ds_node_place(const struct sc_ds_node *node, struct sc_span path)
{
	return sc_ds_place(path, node->descriptor.shards);
}

struct sc_ds *sc_ds_node_acquire(struct sc_ds_node *node, unsigned shard)
{
	return sc_tenure_acquire(node->tenures[shard]) ? node->shards[shard].ds : NULL;
}

void sc_ds_node_release(struct sc_ds_node *node, unsigned shard)
{
	sc_tenure_release(node->tenures[shard]);
}

bool sc_ds_node_valid(struct sc_ds_node *node, unsigned shard)
{
	return sc_tenure_check(node->tenures[shard], NULL) == 0;
}

void sc_ds_node_measure(struct sc_ds_node *node, unsigned shard,
			uint64_t ret_values[SC_SLATE_METRICS])
{
	sc_slate_recorder_read(node->shards[shard].recorder, ret_values);
}

void sc_ds_node_shard_status(struct sc_ds_node *node, unsigned shard,
			     struct sc_ds_shard_status *ret_status)
{
	struct sc_ds_shard_status s = { 0 };
	struct sc_tenure_status *t = &s.tenure;
	struct sc_balancer_status balancer;

	sc_tenure_status(node->tenures[shard], t);
	if (node->balancer) { /* a directed tenure may make no requests */
		sc_balancer_status(node->balancer, &balancer);
		t->unreachable = balancer.unreachable && t->role != SC_TENURE_OWNER;
	}
	if (strcmp(t->record.url, node->o.advertise) != 0 && !t->rolled_back && !node->o.embedded)
		snprintf(s.owner, sizeof(s.owner), "%s", t->record.url);
	if (t->rolled_back || t->store_gone)
		s.problem = "the store was deleted, restored or replaced";
	else if (t->unreachable)
		s.problem = "the bucket is unreachable";
	else if (t->open_failed && !s.owner[0])
		s.problem = "the store cannot be opened";
	*ret_status = s;
}

/* One shard that cannot be opened must not take every node out of a load balancer. */
void sc_ds_node_status(struct sc_ds_node *node, struct sc_ds_node_status *ret_status)
{
	struct sc_balancer_status balancer = { .quota = 1 };
	struct sc_ds_node_status s;

	if (node->balancer)
		sc_balancer_status(node->balancer, &balancer);
	s = (struct sc_ds_node_status){ .quota = balancer.quota,
					.nodes = balancer.nodes,
					.lease_errors = balancer.errors };
	for (unsigned i = 0; i < node->descriptor.shards; i++) {
		struct sc_ds_shard_status shard;

		sc_ds_node_shard_status(node, i, &shard);
		if (shard.tenure.role > s.role)
			s.role = shard.tenure.role;
		if (shard.problem)
			s.problem = shard.problem;
		s.owned += shard.tenure.role == SC_TENURE_OWNER;
		s.epoch += shard.tenure.record.epoch;
		s.claims += shard.tenure.claims;
		s.losses += shard.tenure.losses;
		s.lease_errors += shard.tenure.lease_errors;
	}
	if (s.owned)
		s.problem = NULL;
	*ret_status = s;
}

void sc_ds_node_refresh(struct sc_ds_node *node, unsigned shard)
{
	sc_tenure_refresh(node->tenures[shard]);
}
