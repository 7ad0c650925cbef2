/* durable/node/shard.c: the engine of one shard, open while the node holds its lease. */
#include <limits.h>
#include <stdio.h>

#include "durable/backend.h"
#include "durable/engine_internal.h"
#include "durable/node/bucket.h"
#include "durable/node/node_internal.h"
#include "durable/subs/subs.h"

#define WARNING_INTERVAL_MS 1000

static bool is_one_of_several(const struct sc_ds_shard *shard)
{
	return shard->node->descriptor.shards > 1;
}

static struct sc_tenure *tenure_of(const struct sc_ds_shard *shard)
{
	return shard->node->tenures[shard->number];
}

static bool may_warn(struct sc_ds_node *node)
{
	int64_t now_ms = sc_lease_clock_ms(), next_ms = node->next_warning_ms;

	return node->descriptor.shards == 1 ||
	       (now_ms >= next_ms &&
		atomic_compare_exchange_strong(&node->next_warning_ms, &next_ms,
					       now_ms + WARNING_INTERVAL_MS));
}

static void warn_with_prefix(struct sc_ds_node *node, const char *prefix, const struct sc_err *err)
{
	char line[1024];
	unsigned omitted;

	if (node->o.warn) {
		node->o.warn(node->o.warn_arg, err);
		return;
	}
	if (!may_warn(node)) {
		node->omitted_warnings++;
		return;
	}
	sc_err_line(err, line, sizeof(line));
	omitted = atomic_exchange(&node->omitted_warnings, 0);
	if (omitted)
		node->o.say(SC_WARNING, NULL, "%s%s (%u earlier warnings omitted)", prefix, line,
			    omitted);
	else
		node->o.say(SC_WARNING, NULL, "%s%s", prefix, line);
}

void sc_ds_shard_warn(void *node, const struct sc_err *err)
{
	warn_with_prefix(node, "", err);
}

static void warn(void *arg, const struct sc_err *err)
{
	const struct sc_ds_shard *shard = arg;
	char prefix[32] = "";

	if (is_one_of_several(shard))
		snprintf(prefix, sizeof(prefix), "shard %u: ", shard->number);
	warn_with_prefix(shard->node, prefix, err);
}

static void report_holder(void *arg, const struct sc_lease_record *before,
			  const struct sc_lease_record *now)
{
	const struct sc_ds_shard *shard = arg;
	struct sc_ds_node *node = shard->node;
	bool same_url = strcmp(now->url, node->o.advertise) == 0;

	if (now->process[0] && now->epoch != before->epoch && node->o.directory)
		node->o.say(SC_NOTICE, NULL, "shard %u: the owner is %s, which accepts no requests",
			    shard->number, now->process);
	if (!now->url[0] || !node->o.directory || (same_url && !may_warn(node)))
		return;
	if (now->epoch != before->epoch && same_url)
		node->o.say(
			SC_NOTICE, NULL,
			"standby: waiting %g s for the lease of an earlier process at %s to expire",
			(double)now->ttl_ms / 1000, now->url);
	else if (now->epoch != before->epoch && is_one_of_several(shard))
		node->o.say(SC_INFO, NULL, "shard %u: the owner is %s", shard->number, now->url);
	else if (now->epoch != before->epoch)
		node->o.say(SC_NOTICE, NULL, "standby: the owner is %s", now->url);
	else if (same_url && now->sequence != before->sequence)
		node->o.say(SC_WARNING, NULL,
			    "the owner also advertises %s; give each node its own --advertise URL",
			    now->url);
}

static int open_kv(struct sc_ds_shard *shard, struct sc_err *err)
{
	const struct sc_ds_node_options *o = &shard->node->o;
	const struct sc_bucket bucket = { .url = o->store, .descriptor = shard->node->descriptor };
	struct sc_slate_settings settings = {
		.cache_bytes = o->cache_bytes / bucket.descriptor.shards,
		.commit_interval_ms = o->commit_interval_ms,
		.databases = bucket.descriptor.shards,
		.stop = sc_tenure_cancelled,
		.stop_arg = tenure_of(shard),
	};
	char cache[PATH_MAX], subdirectory[16] = "";
	struct sc_tenure_status tenure;
	int rc = sc_slate_load(err);

	if (rc == 0)
		settings.recorder = shard->recorder = sc_slate_recorder_new();
	sc_tenure_status(tenure_of(shard), &tenure);
	settings.must_exist = tenure.record.opened;
	if (is_one_of_several(shard))
		snprintf(subdirectory, sizeof(subdirectory), "/%u", shard->number);
	if (o->directory) {
		snprintf(cache, sizeof(cache), "%s/" SC_DS_CACHE_BLOCKS "%s", o->directory,
			 subdirectory);
		settings.cache_dir = cache;
	}
	/* This node may not have known the latest lease of this shard, but that of another. */
	for (unsigned i = 0; rc == 0 && i < bucket.descriptor.shards; i++)
		rc = sc_tenure_rollback(shard->node->tenures[i], err);
	/* An open fences the owner, so the lease is checked as late as possible. */
	if (rc == 0)
		rc = sc_tenure_check(tenure_of(shard), err);
	return rc < 0 ? rc
		      : sc_ds_bucket_open_kv(&bucket, shard->number, &settings, &shard->kv, err);
}

static void abandon_engine(struct sc_ds_shard *shard)
{
	sc_kv_slate_abandon(shard->kv);
	sc_ds_stop(shard->ds);
}

static int open_engine(void *arg, struct sc_err *err)
{
	struct sc_ds_shard *shard = arg;
	struct sc_ds_node *node = shard->node;
	int rc = open_kv(shard, err);

	if (rc == 0)
		rc = sc_ds_open_on(shard->kv, node->o.directory, &node->o.engine, &shard->ds, err);
	if (rc == 0 && node->o.subscriptions)
		rc = sc_ds_subs_enable(shard->ds, err);
	if (sc_tenure_check(tenure_of(shard), err) < 0) /* also explains a canceled open */
		rc = SC_E_BUSY;
	if (rc == 0 && node->hooks.gained)
		rc = node->hooks.gained(node->hooks.arg, shard->ds, err);
	if (rc == 0 && node->o.directory && is_one_of_several(shard))
		node->o.say(SC_NOTICE, NULL, "shard %u: serving", shard->number);
	else if (rc == 0 && node->o.directory)
		node->o.say(SC_NOTICE, NULL, "owner: serving store '%s'", node->o.store);
	if (rc < 0 && shard->ds)
		abandon_engine(shard);
	return rc;
}

/* The engine also stops accepting writes after errors that leave its database usable. */
static int check_engine(void *arg, bool draining, struct sc_err *err)
{
	struct sc_ds_shard *shard = arg;
	int rc = sc_kv_slate_check(shard->kv, err);

	if (draining)
		sc_ds_stop(shard->ds);
	if (rc < 0 || !atomic_load(&shard->ds->broken))
		return rc;
	sc_err_set(err, SC_E_IO, "closing", "a write failed");
	return sc_err_on(err, "store", shard->node->o.store);
}

static void end_engine(void *arg, bool failed)
{
	struct sc_ds_shard *shard = arg;
	struct sc_ds_node *node = shard->node;

	if (failed)
		abandon_engine(shard);
	else if (node->o.directory && is_one_of_several(shard))
		node->o.say(SC_NOTICE, NULL, "shard %u: handing over", shard->number);
	if (node->hooks.losing)
		node->hooks.losing(node->hooks.arg, shard->ds);
}

static void close_engine(void *arg)
{
	struct sc_ds_shard *shard = arg;

	sc_ds_close(shard->ds);
	shard->ds = NULL;
	sc_slate_recorder_free(&shard->recorder);
}

int sc_ds_shard_open(struct sc_ds_node *node, unsigned number, bool directed, struct sc_err *err)
{
	const struct sc_tenure_options options = {
		.store = node->o.store,
		.descriptor = &node->descriptor,
		.shard = number,
		.holder = &node->holder,
		.url = node->o.advertise,
		.ttl_ms = node->o.lease_ttl_ms,
		.directed = directed,
		.open = open_engine,
		.check = check_engine,
		.end = end_engine,
		.close = close_engine,
		.observed = report_holder,
		.warn = warn,
		.arg = &node->shards[number],
	};

	node->shards[number] = (struct sc_ds_shard){ .node = node, .number = number };
	return sc_tenure_open(&options, &node->tenures[number], err);
}
