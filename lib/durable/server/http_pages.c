/* http_pages.c: /health, /metrics, and the counting and telling of requests. */
#include <stdio.h>

#include "base/clock.h"
#include "base/jsonw.h"
#include "base/version.h"
#include "durable/server/http_internal.h"
#include "net/http/metrics.h"

static const char *const method_names[SC_DS_METHOD_KINDS] = { "GET",  "POST",    "PUT",  "DELETE",
							      "HEAD", "OPTIONS", "OTHER" };
/* The last counts what is none of them: a connection that ended before its answer. */
static const int statuses[SC_DS_STATUS_KINDS] = { 200, 201, 204, 304, 400, 401, 403, 404, 405, 409,
						  410, 413, 414, 429, 431, 500, 503, 505, 0 };

static size_t method_at(const char *method)
{
	for (size_t i = 0; method && i + 1 < SC_DS_METHOD_KINDS; i++)
		if (strcmp(method_names[i], method) == 0)
			return i;
	return SC_DS_METHOD_KINDS - 1;
}

static size_t status_at(int status)
{
	size_t i = 0;

	while (statuses[i] && statuses[i] != status)
		i++;
	return i;
}

static void add(atomic_uint_fast64_t *count, uint64_t more)
{
	atomic_fetch_add_explicit(count, more, memory_order_relaxed);
}

static void tell(const struct sc_ds_conn *conn, int64_t took_us)
{
	const struct sc_ds_http *http = conn->worker->http;
	struct sc_bytes fields = { .max = 4 << 20 };
	struct sc_jsonw w = sc_jsonw_bytes(&fields);

	sc_jsonw_str(&w, "method", conn->method);
	sc_jsonw_span(&w, "target", conn->target);
	sc_jsonw_i64(&w, "status", conn->status);
	sc_jsonw_u64(&w, "received", conn->body.len);
	sc_jsonw_u64(&w, "sent", conn->sent_bytes);
	sc_jsonw_i64(&w, "us", took_us);
	if (sc_jsonw_finish(&w) == 0)
		http->o.say(SC_INFO, sc_bytes_str(&fields), "%s %.*s %d, %zu in, %llu out, %.1f ms",
			    conn->method, (int)conn->target.len, conn->target.data, conn->status,
			    conn->body.len, (unsigned long long)conn->sent_bytes,
			    (double)took_us / 1000);
	sc_bytes_done(&fields);
}

void sc_ds_count(struct sc_ds_conn *conn)
{
	struct sc_ds_counts *counts = &conn->worker->counts;
	size_t method = method_at(conn->method), bucket = 0;
	int64_t took_us = sc_mono_us() - conn->started_us;

	add(&counts->requests[method][status_at(conn->status)], 1);
	add(&counts->sent_bytes, conn->sent_bytes);
	if (!conn->live) {
		while (bucket < SC_DS_BOUNDS && took_us > sc_ds_bounds_us[bucket])
			bucket++;
		add(&counts->buckets[method][bucket], 1);
		add(&counts->sum_us[method], took_us > 0 ? (uint64_t)took_us : 0);
	}
	if (conn->worker->http->o.access_log && conn->worker->http->o.say)
		tell(conn, took_us);
}

/* Pages. */

/* One damaged stream must not take all the others out of a load balancer. */
void sc_ds_page_health(struct sc_ds_conn *conn)
{
	struct sc_ds_answer *answer = &conn->call.answer;
	const struct sc_ds_health health = sc_ds_http_health(conn->worker->http);

	answer->cache = SC_DS_CACHE_NO_STORE;
	if (health.outage) {
		sc_ds_answer_busy(answer, health.outage);
		return;
	}
	answer->status = 200;
	(void)sc_bytes_putf(&answer->body, "%s\n", sc_verdict_word(&health.verdict));
	for (size_t i = 0; i < health.verdict.count; i++)
		(void)sc_bytes_putf(&answer->body, "%s\n", health.verdict.problems[i].reason);
}

static void put_health(const struct sc_verdict *verdict, struct sc_metrics *out)
{
	sc_metrics_put(out, "health", SC_VERDICT_HELP, (uint64_t)sc_verdict_status(verdict));
	sc_metrics_family(out, "finding", "1 for each problem that the server has now.");
	sc_verdict_samples(verdict, NULL, NULL, out);
}

static void put_requests(const struct sc_ds_http *http, struct sc_metrics *out)
{
	sc_metrics_family(out, "http_requests_total",
			  "Requests, by method and status; 0 means that the connection closed "
			  "before the response.");
	for (size_t m = 0; m < SC_DS_METHOD_KINDS; m++)
		for (size_t s = 0; s < SC_DS_STATUS_KINDS; s++) {
			uint64_t total = 0;
			char status[12];

			for (size_t i = 0; i < http->worker_count; i++)
				total += atomic_load_explicit(
					&http->workers[i].counts.requests[m][s],
					memory_order_relaxed);
			if (!total)
				continue;
			snprintf(status, sizeof(status), "%d", statuses[s]);
			sc_metrics_label(out, "method", sc_span_str(method_names[m]));
			sc_metrics_sample_by(out, "status", status, total);
		}
}

static void put_durations(const struct sc_ds_http *http, struct sc_metrics *out)
{
	sc_metrics_histogram_family(out, "http_request_duration_seconds",
				    "Time from the request line to the last byte of the response, "
				    "excluding live reads.");
	for (size_t m = 0; m < SC_DS_METHOD_KINDS; m++) {
		uint64_t buckets[SC_DS_BOUNDS + 1] = { 0 }, sum_us = 0, any = 0;

		for (size_t i = 0; i < http->worker_count; i++) {
			const struct sc_ds_counts *c = &http->workers[i].counts;

			sum_us += atomic_load_explicit(&c->sum_us[m], memory_order_relaxed);
			for (size_t b = 0; b <= SC_DS_BOUNDS; b++) {
				buckets[b] += atomic_load_explicit(&c->buckets[m][b],
								   memory_order_relaxed);
				any |= buckets[b];
			}
		}
		if (!any)
			continue;
		sc_metrics_label(out, "method", sc_span_str(method_names[m]));
		sc_metrics_histogram(out, sc_ds_bounds_us, SC_DS_BOUNDS, buckets, sum_us);
	}
}

static void put_face(struct sc_ds_http *http, struct sc_metrics *out)
{
	struct sc_http_stats net;
	uint64_t sent = 0;

	sc_http_server_stats(http->server, &net);
	for (size_t i = 0; i < http->worker_count; i++)
		sent += atomic_load(&http->workers[i].counts.sent_bytes);
	put_requests(http, out);
	pthread_mutex_lock(&http->webhooks_lock);
	if (http->webhooks)
		sc_metrics_put(out, "webhook_deliveries_running", "Webhook deliveries in progress.",
			       sc_ds_webhooks_running(http->webhooks));
	pthread_mutex_unlock(&http->webhooks_lock);
	put_durations(http, out);
	sc_metrics_put(out, "http_received_bytes_total", "Bytes of request bodies.",
		       net.body_bytes);
	sc_metrics_put(out, "http_sent_bytes_total", "Bytes of response bodies.", sent);
	sc_metrics_put(out, "connections", "Connections that are open.", net.connections);
	sc_metrics_put(out, "connections_total", "Connections accepted.", net.accepted);
	sc_metrics_put(out, "connections_refused_total", "Connections refused because of a limit.",
		       net.rejected);
	sc_metrics_put(out, "connections_shed_total",
		       "TLS connections closed without a handshake, to shorten a long queue.",
		       net.shed);
	sc_metrics_put(out, "body_bytes", "Request bodies in memory.", atomic_load(&http->held));
	sc_metrics_put(out, "answer_bytes", "Responses in memory.", atomic_load(&http->held_out));
	sc_metrics_family(out, "live_reads", "Waiting readers.");
	sc_metrics_sample_by(out, "mode", "long-poll", atomic_load(&http->waiting[0]));
	sc_metrics_sample_by(out, "mode", "sse", atomic_load(&http->waiting[1]));
}

static void put_engine(const struct sc_ds_stats *s, struct sc_metrics *out)
{
	const struct {
		const char *name, *help;
		uint64_t value;
	} rows[] = {
		{ "append_bytes_total", "Bytes of stored messages.", s->append_bytes },
		{ "write_failures_total", "Commits that failed.", s->write_failures },
		{ "commits_total", "Commits.", s->commits },
		{ "calls_total", "Writes of all kinds processed by commits.", s->calls },
		{ "reads_total", "Reads of streams.", s->reads },
		{ "read_bytes_total", "Bytes read from streams.", s->read_bytes },
		{ "expired_total", "Streams that expired.", s->expired },
		{ "trimmed_bytes_total", "Bytes trimmed from streams.", s->trimmed },
		{ "deleted_bytes_total", "Bytes removed from the store.", s->deleted_bytes },
		{ "inflight_bytes", "Bytes written and not yet durable.", s->inflight_bytes },
		{ "inflight_requests", "Writes not yet durable.", s->inflight_calls },
		{ "waiters", "Long-polls and SSE readers that wait for a stream.", s->waiters },
		{ "streams", "Streams in the store.", s->streams },
		{ "delete_backlog", "Streams whose messages are still to be removed.",
		  s->delete_backlog },
		{ "expiry_due", "Streams that have expired and are still to be removed.",
		  s->expiry_due },
		{ "set_aside", "Corrupt streams that cannot be expired, trimmed or repaired.",
		  s->set_aside },
		{ "store_used_bytes", "Bytes of the store in use.", s->store_used_bytes },
		{ "store_file_bytes", "Bytes of the store's file.", s->store_file_bytes },
		{ "subscriptions", "Subscriptions.", s->subs },
		{ "subscription_links", "Links of subscriptions to streams.", s->links },
		{ "subscription_links_pending", "Links with unacknowledged data.",
		  s->links_pending },
		{ "subscription_links_refused_total", "Links not created because of --max-links.",
		  s->links_refused },
		{ "subscription_wakes_total", "Wakes of subscriptions.", s->wakes },
		{ "subscription_wakes_unheard_total",
		  "Wakes whose wake stream could not be written.", s->wakes_unheard },
		{ "subscription_leases_over_total", "Leases that expired.", s->leases_over },
		{ "subscription_fenced_total", "Worker requests for a wake that had ended.",
		  s->fenced },
	};

	sc_metrics_family(out, "appends_total", "Appends, by outcome.");
	sc_metrics_sample_by(out, "result", "appended", s->appended);
	sc_metrics_sample_by(out, "result", "closed", s->closed);
	sc_metrics_family(out, "appends_rejected_total", "Appends refused.");
	sc_metrics_sample_by(out, "reason", "overloaded", s->overloaded);
	sc_metrics_histogram_family(out, "append_duration_seconds",
				    "From an append's acceptance to its durability.");
	sc_metrics_histogram(out, sc_ds_bounds_us, SC_DS_BOUNDS, s->append_us.buckets,
			     s->append_us.sum_us);
	sc_metrics_family(out, "webhook_deliveries_total", "Webhook deliveries, by outcome.");
	sc_metrics_sample_by(out, "result", "done", s->hooks_done);
	sc_metrics_sample_by(out, "result", "taken", s->hooks_taken);
	sc_metrics_sample_by(out, "result", "failed", s->hooks_failed);
	for (size_t i = 0; i < sizeof(rows) / sizeof(*rows); i++)
		sc_metrics_put(out, rows[i].name, rows[i].help, rows[i].value);
}

/* A cluster node reports the sum of its engines' metrics, and omits them when it has none. */
void sc_ds_page_metrics(struct sc_ds_conn *conn)
{
	struct sc_ds_http *http = conn->worker->http;
	struct sc_ds_answer *answer = &conn->call.answer;
	struct sc_metrics m = { .out = &answer->body, .prefix = "sc_" };
	const struct sc_ds_health health = sc_ds_http_health(http);
	struct sc_ds_stats stats;
	struct sc_err err;

	if (http->ds && sc_ds_stats(conn->ds, &stats, &err) < 0) {
		sc_ds_http_warn(conn->worker->http, &err, "");
		sc_ds_answer_busy(answer, "the store cannot be asked now");
		return;
	}
	answer->status = 200;
	answer->cache = SC_DS_CACHE_NO_STORE;
	sc_metrics_family(&m, "build_info", "The program's version.");
	sc_metrics_sample_by(&m, "version", sc_version(), 1);
	sc_metrics_put_credentials(&m, http->tokens_unusable,
				   http->peer_tls_unusable ||
					   sc_http_server_tls_unusable(http->server));
	m.prefix = "sc_streams_";
	put_health(&health.verdict, &m);
	sc_metrics_family(&m, "info", "The program's version.");
	sc_metrics_sample_by(&m, "version", sc_version(), 1);
	sc_metrics_put(&m, "start_time_seconds", "When the server started, since 1970 UTC.",
		       (uint64_t)(http->began_us / 1000000));
	put_face(http, &m);
	if (http->ds || (http->o.node && sc_ds_put_cluster_metrics(http, &m, &stats))) {
		put_engine(&stats, &m);
		sc_metrics_put(&m, "store_ok", "1 while the store accepts writes.",
			       !stats.broken && !health.outage);
	}
	if (m.rc < 0 || sc_bytes_puts(&answer->type, SC_METRICS_TYPE) < 0)
		sc_ds_answer_busy(answer, "out of memory");
}
