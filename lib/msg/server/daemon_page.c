/* msg/server/daemon_page.c: numbers, for people, programs and Prometheus. */
#include "base/jsonw.h"
#include "base/version.h"
#include "msg/server/daemon_internal.h"
#include "net/http/http.h"
#include "net/http/metrics.h"

static int put_endpoint(void *arg, const struct sc_broker_endpoint_stats *s)
{
	struct sc_jsonw *w = arg;

	sc_jsonw_key(w, s->name);
	sc_jsonw_object(w, NULL);
	sc_jsonw_u64(w, "nodes", s->nodes);
	sc_jsonw_u64(w, "queued", s->queued);
	sc_jsonw_u64(w, "waiting_ack", s->waiting_ack);
	sc_jsonw_end(w);
	return w->error;
}

static void put_problems(struct sc_jsonw *w, struct sc_daemon *d)
{
	const struct sc_verdict verdict = sc_daemon_examine(d);

	sc_jsonw_str(w, "health", sc_verdict_word(&verdict));
	sc_jsonw_array(w, "problems");
	for (size_t i = 0; i < verdict.count; i++)
		sc_verdict_put_problem(w, verdict.problems[i].kind, verdict.problems[i].reason,
				       verdict.problems[i].level);
	sc_jsonw_end(w);
}

int sc_daemon_stats_line(void *daemon, struct sc_bytes *out)
{
	struct sc_daemon *d = daemon;
	struct sc_jsonw w = sc_jsonw_bytes(out);
	struct sc_broker_stats s;

	sc_broker_stats(d->broker, &s);
	sc_jsonw_object(&w, NULL);
	sc_jsonw_u64(&w, "uptime_s", s.uptime_s);
#define X(name, help, grows) sc_jsonw_u64(&w, #name, s.name);
	SC_BROKER_COUNTERS(X)
#undef X
	put_problems(&w, d);
	sc_jsonw_object(&w, "per_endpoint");
	(void)sc_broker_each_endpoint(d->broker, put_endpoint, &w);
	return sc_jsonw_finish_line(&w);
}

static const struct {
	const char *name, *help;
	size_t at;
} endpoint_metrics[] = {
#define AT(member) offsetof(struct sc_broker_endpoint_stats, member)
	{ "endpoint_nodes", "nodes connected.", AT(nodes) },
	{ "endpoint_queued", "messages in the queue.", AT(queued) },
	{ "endpoint_waiting_ack", "nodes that hold a message.", AT(waiting_ack) },
	{ "endpoint_dropped_full_total", "messages dropped, the queue was full.",
	  AT(dropped_full) },
	{ "endpoint_dropped_age_total", "messages dropped, too old.", AT(dropped_age) },
#undef AT
};

struct family {
	struct sc_metrics *m;
	size_t at; /* of its value in the endpoint's statistics */
};

static int put_endpoint_metric(void *arg, const struct sc_broker_endpoint_stats *s)
{
	const struct family *f = arg;

	sc_metrics_label(f->m, "endpoint", s->name);
	sc_metrics_sample(f->m, *(const uint64_t *)((const char *)s + f->at));
	return f->m->rc;
}

static void put_server(struct sc_metrics *m, const struct sc_daemon *d)
{
	struct sc_server_stats s;

	sc_server_stats(d->service.server, &s);
	sc_metrics_put(m, "connections", "sockets open.", s.connections);
	sc_metrics_put(m, "accepted_total", "sockets accepted.", s.accepted);
	sc_metrics_put(m, "refused_auth_total", "requests refused, missing or invalid token.",
		       s.refused_auth);
	sc_metrics_put(m, "refused_path_total", "requests refused, no endpoint.", d->refused_path);
	sc_metrics_put(m, "refused_limit_total", "requests refused, a limit was reached.",
		       s.refused_limit + d->refused_full);
	sc_metrics_put(m, "connections_shed_total",
		       "TLS connections closed without a handshake, to shorten a long queue.",
		       s.shed);
	sc_metrics_put(m, "keepalive_drops_total", "connections dropped, silent too long.",
		       s.keepalive_drops);
	sc_metrics_put(m, "connection_memory_bytes",
		       "bytes of partly received and unsent data in connection buffers.",
		       s.memory_bytes);
	sc_metrics_put(m, "refused_memory_total",
		       "responses, messages and connections refused for lack of connection memory.",
		       s.refused_memory);
	sc_metrics_put(m, "bytes_in_total", "bytes received.", s.bytes_in);
	sc_metrics_put(m, "bytes_out_total", "bytes sent.", s.bytes_out);
}

static int put_metrics(void *daemon, struct sc_bytes *out)
{
	struct sc_daemon *d = daemon;
	const struct sc_verdict verdict = sc_daemon_examine(d);
	struct sc_metrics m = { .out = out, .prefix = "sc_" };
	struct sc_broker_stats s;

	sc_metrics_family(&m, "build_info", "The program's version.");
	sc_metrics_sample_by(&m, "version", sc_version(), 1);
	sc_service_put_metrics(&d->service, &m);
	m.prefix = "sc_broker_";
	sc_metrics_put(&m, "health", SC_VERDICT_HELP, (uint64_t)sc_verdict_status(&verdict));
	sc_metrics_family(&m, "finding", "1 for each problem that the broker has now.");
	sc_verdict_samples(&verdict, NULL, NULL, &m);
	sc_broker_stats(d->broker, &s);
	sc_metrics_put(&m, "uptime_seconds", "seconds since the start.", s.uptime_s);
#define X(name, help, grows) sc_metrics_put(&m, (grows) ? #name "_total" : #name, help ".", s.name);
	SC_BROKER_COUNTERS(X)
#undef X
	put_server(&m, d);
	for (size_t i = 0; i < SC_COUNT(endpoint_metrics); i++) {
		struct family f = { &m, endpoint_metrics[i].at };

		sc_metrics_family(&m, endpoint_metrics[i].name, endpoint_metrics[i].help);
		(void)sc_broker_each_endpoint(d->broker, put_endpoint_metric, &f);
	}
	return m.rc;
}

/* NULL if there is none. It gives no reason, because those name endpoints and this needs no token. */
static const char *outage(struct sc_daemon *d)
{
	const struct sc_verdict verdict = sc_daemon_examine(d);

	if (d->stopping)
		return "stopping";
	return sc_verdict_status(&verdict) >= SC_HEALTH_CRITICAL ? sc_verdict_word(&verdict) : NULL;
}

/* Plain requests; an endpoint of the same name is there all the same, for WebSockets. */
void sc_daemon_http(void *arg, struct sc_conn *conn, const struct sc_request *request,
		    struct sc_reply *reply)
{
	struct sc_daemon *d = arg;
	struct sc_span path = sc_http_path(request->target);
	char name[SC_MSG_NAME_MAX];
	unsigned char len;

	(void)conn;
	sc_daemon_now(d);
	if (sc_metrics_is_health(path)) {
		sc_service_health(&d->service, outage(d), reply);
	} else if (sc_span_is(path, "/metrics")) {
		sc_service_page(&d->service, SC_METRICS_TYPE, put_metrics, reply);
	} else if (sc_span_is(path, "/stats")) {
		sc_service_page(&d->service, "application/json", sc_daemon_stats_line, reply);
	} else if (sc_daemon_endpoint(d, request->target, name, &len)) {
		reply->status = 426;
		reply->fields = "Upgrade: websocket\r\nSec-WebSocket-Version: 13\r\n";
		reply->body = SC_SPAN("an endpoint is reached by WebSocket\n");
	} else {
		reply->status = 404;
		reply->body = SC_SPAN("there is nothing of that name\n");
	}
}
