/* http_cluster_metrics.c: the metrics of a cluster node and its shards. */
#include <stdio.h>
#include <stdlib.h>

#include "base/sys.h"
#include "durable/server/http_internal.h"

struct figures {
	uint64_t owned, epoch, claims, losses; /* of any shard */
	bool has_stats;
	struct sc_ds_stats stats;
	uint64_t slate[SC_SLATE_METRICS];
};

#define STAT(member) offsetof(struct figures, stats.member)

static uint64_t figure(const struct figures *f, size_t at)
{
	return *(const uint64_t *)((const char *)f + at);
}

/* Subscriptions require one shard, so their figures need no sum. */
static void add_stats(struct sc_ds_stats *sum, const struct sc_ds_stats *s)
{
	for (size_t i = 0; i <= SC_DS_BOUNDS; i++)
		sum->append_us.buckets[i] += s->append_us.buckets[i];
	sum->append_us.count += s->append_us.count;
	sum->append_us.sum_us += s->append_us.sum_us;
	sum->appended += s->appended;
	sum->closed += s->closed;
	sum->append_bytes += s->append_bytes;
	sum->overloaded += s->overloaded;
	sum->write_failures += s->write_failures;
	sum->commits += s->commits;
	sum->calls += s->calls;
	sum->reads += s->reads;
	sum->read_bytes += s->read_bytes;
	sum->expired += s->expired;
	sum->trimmed += s->trimmed;
	sum->deleted_bytes += s->deleted_bytes;
	sum->inflight_bytes += s->inflight_bytes;
	sum->inflight_calls += s->inflight_calls;
	sum->waiters += s->waiters;
	sum->streams += s->streams;
	sum->delete_backlog += s->delete_backlog;
	sum->expiry_due += s->expiry_due;
	sum->set_aside += s->set_aside;
	sum->broken |= s->broken;
}

static void collect(struct sc_ds_node *node, unsigned shard, struct figures *f)
{
	struct sc_ds *ds = sc_ds_node_acquire(node, shard);
	struct sc_ds_shard_status status;

	sc_ds_node_shard_status(node, shard, &status);
	*f = (struct figures){ .owned = ds != NULL,
			       .epoch = status.tenure.record.epoch,
			       .claims = status.tenure.claims,
			       .losses = status.tenure.losses };
	if (!ds)
		return;
	f->has_stats = sc_ds_stats(ds, &f->stats, &(struct sc_err){ 0 }) == 0;
	sc_ds_node_measure(node, shard, f->slate);
	sc_ds_node_release(node, shard);
}

static void put_samples(const struct figures *shards, unsigned count, size_t at,
			struct sc_metrics *out)
{
	for (unsigned i = 0; i < count; i++) {
		char label[12];

		if (at >= offsetof(struct figures, stats) && !shards[i].has_stats)
			continue;
		snprintf(label, sizeof(label), "%u", i);
		sc_metrics_sample_by(out, "shard", label, figure(&shards[i], at));
	}
}

static void put_shards(const struct figures *shards, unsigned count, struct sc_metrics *out)
{
	static const struct {
		const char *name, *help;
		size_t at;
	} rows[] = {
		{ "shard_owned", "1 if this node serves the shard.",
		  offsetof(struct figures, owned) },
		{ "shard_lease_epoch", "Increases with every change of the shard's owner.",
		  offsetof(struct figures, epoch) },
		{ "shard_lease_claims_total", "Times this node took the shard's lease.",
		  offsetof(struct figures, claims) },
		{ "shard_lease_losses_total", "Times this node lost the shard's lease.",
		  offsetof(struct figures, losses) },
		{ "shard_streams", "Streams in the shard.", STAT(streams) },
		{ "shard_appends_total", "Appends.", STAT(appended) },
		{ "shard_append_bytes_total", "Bytes of appended messages.", STAT(append_bytes) },
		{ "shard_appends_rejected_total", "Appends refused because of bytes in flight.",
		  STAT(overloaded) },
		{ "shard_commits_total", "Commits.", STAT(commits) },
		{ "shard_write_failures_total", "Commits that failed.", STAT(write_failures) },
		{ "shard_reads_total", "Reads of streams.", STAT(reads) },
		{ "shard_read_bytes_total", "Bytes read from streams.", STAT(read_bytes) },
		{ "shard_inflight_bytes", "Bytes written and not yet durable.",
		  STAT(inflight_bytes) },
		{ "shard_inflight_requests", "Writes not yet durable.", STAT(inflight_calls) },
		{ "shard_waiters", "Long-polls and SSE readers that wait.", STAT(waiters) },
		{ "shard_delete_backlog", "Streams whose messages are still to be removed.",
		  STAT(delete_backlog) },
		{ "shard_expiry_due", "Streams that have expired and are still to be removed.",
		  STAT(expiry_due) },
	};

	for (size_t r = 0; r < SC_COUNT(rows); r++) {
		sc_metrics_family(out, rows[r].name, rows[r].help);
		put_samples(shards, count, rows[r].at, out);
	}
	for (size_t r = 0; r < SC_SLATE_METRICS; r++) {
		sc_metrics_family(out, sc_slate_metrics[r].name, sc_slate_metrics[r].help);
		put_samples(shards, count, offsetof(struct figures, slate) + r * sizeof(uint64_t),
			    out);
	}
}

static void put_node(struct sc_ds_http *http, struct sc_metrics *out)
{
	struct sc_ds_node_status s;

	sc_ds_node_status(http->o.node, &s);
	sc_metrics_family(out, "role", "1 for this node's current role.");
	sc_metrics_sample_by(out, "role", "owner", s.role == SC_TENURE_OWNER);
	sc_metrics_sample_by(out, "role", "opening", s.role == SC_TENURE_OPENING);
	sc_metrics_sample_by(out, "role", "standby", s.role == SC_TENURE_STANDBY);
	sc_metrics_put(out, "node_ok", "1 while the health check passes.", !s.problem);
	sc_metrics_put(out, "shards", "Shards of the store.",
		       sc_ds_node_store(http->o.node)->shards);
	sc_metrics_put(out, "shards_owned", "Shards that this node serves.", s.owned);
	sc_metrics_put(out, "shards_quota", "Shards that this node should serve at most.", s.quota);
	if (s.nodes)
		sc_metrics_put(out, "nodes", "Live nodes, as this one counts them.", s.nodes);
	sc_metrics_put(out, "lease_epoch", "Increases with every change of owner.", s.epoch);
	sc_metrics_put(out, "lease_claims_total", "Times this node took a lease.", s.claims);
	sc_metrics_put(out, "lease_losses_total", "Times this node lost a lease.", s.losses);
	sc_metrics_put(out, "lease_errors_total", "Failed requests for leases and presence.",
		       s.lease_errors);
	sc_metrics_put(out, "forwarded_total", "Responses relayed from an owner.", http->forwarded);
	sc_metrics_put(out, "forward_failures_total",
		       "Requests that got no complete response from an owner.",
		       http->forward_failures);
}

bool sc_ds_put_cluster_metrics(struct sc_ds_http *http, struct sc_metrics *out,
			       struct sc_ds_stats *ret_sum)
{
	unsigned count = sc_ds_node_store(http->o.node)->shards;
	struct figures *shards = sc_calloc(count, sizeof(*shards));
	bool any = false;

	if (!shards) {
		out->rc = SC_E_NOMEM;
		return false;
	}
	for (unsigned i = 0; i < count; i++) {
		collect(http->o.node, i, &shards[i]);
		if (shards[i].has_stats && any)
			add_stats(ret_sum, &shards[i].stats);
		else if (shards[i].has_stats)
			*ret_sum = shards[i].stats;
		any |= shards[i].has_stats;
	}
	put_node(http, out);
	put_shards(shards, count, out);
	free(shards);
	return any;
}
