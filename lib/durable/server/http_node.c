/* http_node.c: what starts and stops with the engine, and with the node of a cluster. */
#include "durable/server/http_internal.h"
#include "net/http/post.h"

enum { FORWARD_MS = 30000 };

static void set_webhooks(struct sc_ds_http *http, struct sc_ds_webhooks *webhooks)
{
	pthread_mutex_lock(&http->webhooks_lock);
	http->webhooks = webhooks;
	pthread_mutex_unlock(&http->webhooks_lock);
}

static int start_webhooks(void *arg, struct sc_ds *ds, struct sc_err *err)
{
	struct sc_ds_http *http = arg;
	struct sc_ds_webhook_options options = {
		.ca = http->o.webhook_ca,
		.limit_ms = http->o.webhook_ms,
		.node = http->o.node,
		.say = http->o.say,
	};
	struct sc_ds_webhooks *webhooks = NULL;
	int rc = http->o.subscriptions ? sc_ds_webhooks_start(ds, &options, &webhooks, err) : 0;

	set_webhooks(http, webhooks);
	return rc;
}

static void stop_webhooks(void *arg, struct sc_ds *ds)
{
	struct sc_ds_http *http = arg;
	struct sc_ds_webhooks *webhooks = http->webhooks;

	(void)ds;
	set_webhooks(http, NULL);
	sc_ds_webhooks_stop(webhooks);
}

/* A standby reports an unusable --webhook-ca at its start, not at a takeover. */
static int check_webhooks(struct sc_ds_http *http, struct sc_err *err)
{
	struct sc_poster *poster = NULL;
	int rc = sc_poster_new(http->loop, http->o.webhook_ca, &poster, err);

	sc_poster_free(poster);
	return rc;
}

int sc_ds_http_load_peer_tls(struct sc_ds_http *http, struct sc_err *err)
{
	const struct sc_ds_http_options *o = &http->o;
	const struct sc_tls_files files = {
		.ca = o->peer_ca,
		.cert = o->peer_cert ? o->peer_cert : o->cert,
		.key = o->peer_cert ? o->peer_key : o->key,
	};

	return sc_upstream_tls_load(&http->peer_tls, &files, err);
}

static int start_node(struct sc_ds_http *http, struct sc_err *err)
{
	const struct sc_ds_node_hooks hooks = { .gained = start_webhooks,
						.losing = stop_webhooks,
						.arg = http };
	int rc = sc_ds_http_load_peer_tls(http, err);

	if (!http->o.forward_ms)
		http->o.forward_ms = FORWARD_MS;
	for (size_t i = 0; i < http->shard_count; i++) {
		http->shards[i].upstreams.tls = &http->peer_tls;
		http->shards[i].upstreams.idle_ms = http->o.idle_ms / 2;
	}
	if (rc == 0 && http->o.subscriptions)
		rc = check_webhooks(http, err);
	if (rc == 0)
		rc = sc_ds_jobs_new(&http->pool, err);
	return rc < 0 ? rc : sc_ds_node_start(http->o.node, &hooks, err);
}

int sc_ds_http_attach(struct sc_ds_http *http, struct sc_err *err)
{
	int rc;

	if (http->o.node)
		return start_node(http, err);
	rc = http->o.subscriptions ? sc_ds_subs_enable(http->ds, err) : 0;
	return rc < 0 ? rc : start_webhooks(http, http->ds, err);
}

void sc_ds_http_detach(struct sc_ds_http *http)
{
	sc_ds_jobs_free(http->pool);
	if (http->o.node)
		sc_ds_node_stop(http->o.node);
	else
		stop_webhooks(http, http->ds);
	for (size_t i = 0; http->shards && i < http->shard_count; i++)
		sc_upstream_pool_done(&http->shards[i].upstreams);
	sc_tls_context_free(http->peer_tls.context);
}
