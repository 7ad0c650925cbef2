/* durable/node/node.c: the engine of a node, open while it holds the lease. */
#include "durable/node/node.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/sys.h"
#include "cluster/tenure.h"
#include "durable/backend.h"
#include "durable/engine_internal.h"
#include "durable/node/bucket.h"
#include "durable/subs/subs.h"

struct sc_ds_node {
	struct sc_ds_node_options o;
	struct sc_ds_node_hooks hooks;
	struct sc_tenure *tenure;
	/* The term thread's. A reference keeps `ds` unchanged. */
	struct sc_bucket bucket;
	struct sc_kv *kv; /* owned by the open engine */
	struct sc_ds *ds;
};

static void warn(void *arg, const struct sc_err *err)
{
	const struct sc_ds_node *node = arg;
	char line[1024];

	sc_err_line(err, line, sizeof(line));
	node->o.say(SC_WARNING, NULL, "%s", line);
}

static void report_holder(void *arg, const struct sc_lease_record *before,
			  const struct sc_lease_record *now)
{
	const struct sc_ds_node *node = arg;
	bool same_url = strcmp(now->url, node->o.advertise) == 0;

	if (!now->url[0] || !node->o.directory)
		return;
	if (now->epoch != before->epoch && same_url)
		node->o.say(
			SC_NOTICE, NULL,
			"standby: waiting %g s for the lease of an earlier process at %s to expire",
			(double)now->ttl_ms / 1000, now->url);
	else if (now->epoch != before->epoch)
		node->o.say(SC_NOTICE, NULL, "standby: the owner is %s", now->url);
	else if (same_url && now->sequence != before->sequence)
		node->o.say(SC_WARNING, NULL,
			    "the owner also advertises %s; give each node its own --advertise URL",
			    now->url);
}

static int open_kv(struct sc_ds_node *node, struct sc_err *err)
{
	struct sc_slate_settings settings = {
		.cache_bytes = node->o.cache_bytes,
		.commit_interval_ms = node->o.commit_interval_ms,
		.stop = sc_tenure_cancelled,
		.stop_arg = node->tenure,
	};
	char cache[PATH_MAX];

	if (node->o.directory) {
		snprintf(cache, sizeof(cache), "%s/" SC_DS_CACHE_BLOCKS, node->o.directory);
		settings.cache_dir = cache;
	}
	return sc_ds_bucket_open_kv(&node->bucket, &settings, &node->kv, err);
}

static void abandon_engine(struct sc_ds_node *node)
{
	sc_kv_slate_abandon(node->kv);
	sc_ds_stop(node->ds);
}

static int open_engine(void *arg, struct sc_err *err)
{
	struct sc_ds_node *node = arg;
	int rc = sc_bucket_check_identity(&node->bucket, err);

	/* An open fences the owner, so the lease is checked as late as possible. */
	if (rc == 0)
		rc = sc_tenure_check(node->tenure, err);
	if (rc == 0)
		rc = open_kv(node, err);
	if (rc == 0)
		rc = sc_ds_open_on(node->kv, node->o.directory, &node->o.engine, &node->ds, err);
	if (rc == 0 && node->o.subscriptions)
		rc = sc_ds_subs_enable(node->ds, err);
	if (sc_tenure_check(node->tenure, err) < 0) /* also explains a canceled open */
		rc = SC_E_BUSY;
	if (rc == 0 && node->hooks.gained)
		rc = node->hooks.gained(node->hooks.arg, node->ds, err);
	if (rc == 0 && node->o.directory)
		node->o.say(SC_NOTICE, NULL, "owner: serving store '%s'", node->o.store);
	if (rc < 0 && node->ds)
		abandon_engine(node);
	return rc;
}

/* The engine also stops accepting writes after errors that leave its database usable. */
static int check_engine(void *arg, bool draining, struct sc_err *err)
{
	struct sc_ds_node *node = arg;
	int rc = sc_kv_slate_check(node->kv, err);

	if (draining)
		sc_ds_stop(node->ds);
	if (rc < 0 || !atomic_load(&node->ds->broken))
		return rc;
	sc_err_set(err, SC_E_IO, "closing", "a write failed");
	return sc_err_on(err, "store", node->o.store);
}

static void end_engine(void *arg, bool failed)
{
	struct sc_ds_node *node = arg;

	if (failed)
		abandon_engine(node);
	if (node->hooks.losing)
		node->hooks.losing(node->hooks.arg, node->ds);
}

static void close_engine(void *arg)
{
	struct sc_ds_node *node = arg;

	sc_ds_close(node->ds);
	node->ds = NULL;
}

static int open_tenure(struct sc_ds_node *node, struct sc_err *err)
{
	const struct sc_tenure_options options = {
		.store = node->o.store,
		.url = node->o.advertise,
		.ttl_ms = node->o.lease_ttl_ms,
		.open = open_engine,
		.check = check_engine,
		.end = end_engine,
		.close = close_engine,
		.observed = report_holder,
		.warn = warn,
		.arg = node,
	};

	return sc_tenure_open(&options, &node->tenure, err);
}

static int join_store(struct sc_ds_node *node, struct sc_err *err)
{
	struct sc_bucket *b = &node->bucket;
	int rc;

	if (!node->o.directory)
		return sc_descriptor_read(b->store, &b->descriptor, err);
	rc = sc_descriptor_ensure(b->store, &b->descriptor, err);
	if (rc == 1)
		node->o.say(SC_NOTICE, NULL, "created store '%s'", node->o.store);
	if (rc >= 0)
		rc = sc_ds_cache_mark(node->o.directory, b, err);
	if (rc == 0 && node->o.subscriptions)
		rc = sc_ds_bucket_share_keys(b, node->o.directory, err);
	return rc;
}

int sc_ds_node_open(const struct sc_ds_node_options *options, struct sc_ds_node **ret_node,
		    struct sc_err *err)
{
	struct sc_ds_node *node = sc_calloc(1, sizeof(*node));
	int rc;

	if (!node)
		return sc_err_nomem(err, "cannot open the store");
	node->o = *options;
	rc = sc_ds_bucket_open(&node->bucket, options->store, err);
	if (rc == 0)
		rc = join_store(node, err);
	if (rc == 0)
		rc = open_tenure(node, err);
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
	return sc_tenure_start(node->tenure, err);
}

void sc_ds_node_drain(struct sc_ds_node *node)
{
	sc_tenure_drain(node->tenure);
}

void sc_ds_node_stop(struct sc_ds_node *node)
{
	sc_tenure_stop(node->tenure);
}

void sc_ds_node_close(struct sc_ds_node *node)
{
	if (!node)
		return;
	sc_tenure_close(node->tenure);
	sc_bucket_close(&node->bucket);
	free(node);
}

struct sc_ds *sc_ds_node_acquire(struct sc_ds_node *node)
{
	return sc_tenure_acquire(node->tenure) ? node->ds : NULL;
}

void sc_ds_node_release(struct sc_ds_node *node, struct sc_ds *ds)
{
	if (ds)
		sc_tenure_release(node->tenure);
}

bool sc_ds_node_valid(struct sc_ds_node *node, const struct sc_ds *ds)
{
	(void)ds; /* no other term begins while it is referenced */
	return sc_tenure_check(node->tenure, NULL) == 0;
}

void sc_ds_node_status(struct sc_ds_node *node, struct sc_ds_node_status *ret_status)
{
	static const enum sc_ds_role roles[] = { [SC_TENURE_STANDBY] = SC_DS_STANDBY,
						 [SC_TENURE_OPENING] = SC_DS_OPENING,
						 [SC_TENURE_OWNER] = SC_DS_OWNER };
	struct sc_ds_node_status s = { 0 };
	struct sc_tenure_status t;

	sc_tenure_status(node->tenure, &t);
	s.role = roles[t.role];
	if (strcmp(t.record.url, node->o.advertise) != 0)
		snprintf(s.owner, sizeof(s.owner), "%s", t.record.url);
	if (t.unreachable)
		s.problem = "the bucket is unreachable";
	else if (t.open_failed && !s.owner[0])
		s.problem = "the store cannot be opened";
	s.epoch = t.record.epoch;
	s.owner_ttl_ms = t.record.ttl_ms;
	s.claims = t.claims;
	s.losses = t.losses;
	s.lease_errors = t.lease_errors;
	*ret_status = s;
}

void sc_ds_node_refresh(struct sc_ds_node *node)
{
	sc_tenure_refresh(node->tenure);
}

const char *sc_ds_node_secret(const struct sc_ds_node *node)
{
	return node->bucket.descriptor.secret;
}
