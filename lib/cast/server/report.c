/* cast/server/report.c: the numbers of a server: for Prometheus, for programs, for people. */
#include "base/clock.h"
#include "base/jsonw.h"
#include "cli/program.h"
#include "cast/server/app.h"
#include "net/http/metrics.h"

struct stream_metric {
	const char *name, *help; /* NULL: another sample of the family above */
	size_t at;               /* of its uint64_t */
	const char *label, *text;
};

#define OF(member) .at = offsetof(struct sc_stream_stats, member)
static const struct stream_metric stream_metrics[] = {
	{ "stream_subscribers", "Subscribers connected now.", OF(subscribers) },
	{ "stream_replaying", "Subscribers that read the log or its archive, not the ring.",
	  OF(replaying) },
	{ "stream_replaying_archive", "Subscribers of them that read the archive.",
	  OF(replaying_archive) },
	{ "stream_backlog_max_messages", "Messages that the slowest live subscriber is behind.",
	  OF(backlog_max) },
	{ "stream_lag_rows", "Rows committed and not yet in the ring.", OF(lag_rows) },
	{ "stream_first_offset", "First offset that can be replayed.", OF(first_offset) },
	{ "stream_end_offset", "Offset that the next row will get.", OF(end_offset) },
	{ "stream_messages_in_total", "Messages taken into the ring.", OF(messages_in) },
	{ "stream_bytes_in_total", "Bytes taken into the ring.", OF(bytes_in) },
	{ "stream_messages_out_total", "Messages sent to subscribers.", OF(messages_out) },
	{ "stream_archive_messages_out_total", "Messages of them that came from the archive.",
	  OF(archive_out) },
	{ "stream_bytes_out_total", "Bytes of frames sent to subscribers.", OF(bytes_out) },
	{ "stream_attached_total", "Subscribers accepted.", OF(attached) },
	{ "stream_dropped_total", "Subscribers dropped, by reason.", OF(dropped_slow), "reason",
	  "too_slow" },
	{ OF(dropped_evicted), "reason", "evicted" },
	{ OF(dropped_failed), "reason", "failed" },
	{ OF(dropped_archive), "reason", "archive" },
	{ "stream_refused_total", "Subscribers refused, by reason.",
	  OF(refused[SC_WHY_NOT_DURABLE]), "why", "not_durable" },
	{ OF(refused[SC_WHY_EVICTED]), "why", "evicted" },
	{ OF(refused[SC_WHY_AHEAD]), "why", "ahead" },
	{ OF(refused[SC_WHY_TOO_OLD]), "why", "too_old" },
	{ OF(refused_bad), "why", "bad_request" },
};
#undef OF

#define OF(member) .at = offsetof(struct sc_writer_stats, member)
static const struct stream_metric writer_metrics[] = {
	{ "publish_publishers", "Publishers connected now.", OF(publishers) },
	{ "publish_rows_total", "Published rows stored.", OF(rows) },
	{ "publish_commits_total", "Commits of published rows.", OF(commits) },
	{ "publish_duplicates_total", "Frames that were already stored.", OF(duplicates) },
	{ "publish_refused_total", "Frames refused.", OF(refused) },
	{ "publish_failed_total", "Frames whose commit failed.", OF(failed) },
	{ "publish_queued_bytes", "Bytes of frames waiting for a commit.", OF(queued_bytes) },
};
#undef OF

/* Each metric of TABLE for each stream, from its writer's statistics or its own. */
static void put_per_stream(const struct sc_app *app, struct sc_metrics *m,
			   const struct stream_metric *table, size_t count, bool of_writer)
{
	for (const struct stream_metric *metric = table; metric < table + count; metric++) {
		if (metric->name)
			sc_metrics_family(m, metric->name, metric->help);
		for (size_t i = 0; i < app->host_count; i++) {
			const struct sc_host *h = app->hosts[i];
			union {
				struct sc_stream_stats stream;
				struct sc_writer_stats writer;
			} stats;

			if (of_writer && h->writer)
				sc_writer_stats(h->writer, &stats.writer);
			else if (of_writer || sc_stream_stats(h->stream, &stats.stream, NULL) < 0)
				continue;
			sc_metrics_label(m, "stream", sc_span_str(h->name));
			if (metric->label)
				sc_metrics_label(m, metric->label, sc_span_str(metric->text));
			sc_metrics_sample(m,
					  *(const uint64_t *)((const char *)&stats + metric->at));
		}
	}
}

int sc_report_metrics(void *arg, struct sc_bytes *out)
{
	const struct sc_app *app = arg;
	struct sc_metrics m = { .out = out, .prefix = "sc_" };
	struct sc_server_stats s;

	sc_server_stats(app->service.server, &s);
	sc_metrics_family(&m, "build_info", "The program's version.");
	sc_metrics_sample_by(&m, "version", sc_version(), 1);
	sc_metrics_family(&m, "uptime_seconds", "Seconds since the start.");
	sc_metrics_sample_seconds(&m, sc_wall_us() - app->started_us);
	sc_metrics_put(&m, "connections", "Sockets open now.", s.connections);
	sc_metrics_put(&m, "clients", "WebSockets and event streams open now.", s.clients);
	sc_metrics_put(&m, "accepted_total", "Sockets accepted.", s.accepted);
	sc_metrics_put(&m, "opened_total", "WebSockets and event streams opened.", s.opened);
	sc_metrics_put(&m, "refused_limit_total", "Connections refused for a limit.",
		       s.refused_limit);
	sc_metrics_put(&m, "refused_auth_total", "Requests refused for want of a token.",
		       s.refused_auth);
	sc_metrics_put(&m, "refused_origin_total", "Requests refused for their origin.",
		       s.refused_origin);
	sc_metrics_put(&m, "bad_requests_total", "Requests that were none.", s.bad_requests);
	sc_metrics_put(&m, "handshake_timeouts_total", "Connections too slow to ask.",
		       s.handshake_timeouts);
	sc_metrics_put(&m, "protocol_errors_total", "WebSockets closed for a fault of the peer.",
		       s.protocol_errors);
	sc_metrics_put(&m, "keepalive_drops_total", "WebSockets closed for want of a pong.",
		       s.keepalive_drops);
	sc_metrics_put(&m, "connection_memory_bytes",
		       "Bytes that connections hold: half received, or not taken yet.",
		       s.memory_bytes);
	sc_metrics_put(&m, "refused_memory_total",
		       "Answers, messages and connections refused for want of such memory.",
		       s.refused_memory);
	sc_metrics_put(&m, "bytes_in_total", "Bytes received.", s.bytes_in);
	sc_metrics_put(&m, "bytes_out_total", "Bytes sent.", s.bytes_out);
	put_per_stream(app, &m, stream_metrics, SC_COUNT(stream_metrics), false);
	if (app->o->stream.publish)
		put_per_stream(app, &m, writer_metrics, SC_COUNT(writer_metrics), true);
	return m.rc;
}

static void put_seconds(struct sc_jsonw *w, const char *name, int64_t us)
{
	if (us)
		sc_jsonw_seconds(w, name, us);
	else
		sc_jsonw_null(w, name);
}

/* The members that the original has (streamcast-wire 13), then ours. */
int sc_report_stats(void *arg, struct sc_bytes *out)
{
	const struct sc_app *app = arg;
	struct sc_jsonw w = sc_jsonw_bytes(out);
	int64_t now_us = sc_wall_us();

	sc_jsonw_object(&w, NULL);
	sc_jsonw_seconds(&w, "served_at", now_us);
	sc_jsonw_array(&w, "streams");
	for (size_t i = 0; i < app->host_count; i++) {
		struct sc_host *h = app->hosts[i];
		struct sc_stream_stats s;
		int rc = sc_stream_stats(h->stream, &s, NULL);

		if (rc < 0)
			return rc;
		sc_jsonw_object(&w, NULL);
		sc_jsonw_str(&w, "name", h->name);
		sc_jsonw_bool(&w, "durable", s.durable);
		sc_jsonw_u64_or_null(&w, "end_offset", s.durable, s.end_offset);
		sc_jsonw_u64(&w, "subscribers", s.subscribers);
		put_seconds(&w, "started_ts", s.started_us);
		sc_jsonw_seconds(&w, "uptime_s", now_us - s.started_us);
		put_seconds(&w, "last_send_ts", s.last_send_us);
		put_seconds(&w, "last_send_age_s", s.last_send_us ? now_us - s.last_send_us : 0);
		if (s.durable)
			sc_jsonw_u64(&w, "first_offset", s.first_offset);
		sc_jsonw_u64(&w, "replaying", s.replaying);
		sc_jsonw_u64(&w, "replaying_archive", s.replaying_archive);
		sc_jsonw_u64(&w, "backlog_max", s.backlog_max);
		sc_jsonw_u64(&w, "lag_rows", s.lag_rows);
		sc_jsonw_u64(&w, "messages_in", s.messages_in);
		sc_jsonw_u64(&w, "messages_out", s.messages_out);
		sc_jsonw_u64(&w, "bytes_out", s.bytes_out);
		sc_jsonw_u64(&w, "dropped_slow", s.dropped_slow);
		sc_jsonw_end(&w);
	}
	return sc_jsonw_finish_line(&w);
}

/* Appends until one fails; then nothing more, and the failure is kept. */
struct text {
	struct sc_bytes *out;
	int rc;
};

#define PUT(T, ...) ((T)->rc = (T)->rc < 0 ? (T)->rc : sc_bytes_putf((T)->out, __VA_ARGS__))

static void put_html(struct text *t, const char *text)
{
	static const char *const entities[128] = {
		['<'] = "lt", ['>'] = "gt", ['&'] = "amp", ['"'] = "quot"
	};

	for (const unsigned char *p = (const unsigned char *)text; *p; p++)
		if (*p < SC_COUNT(entities) && entities[*p])
			PUT(t, "&%s;", entities[*p]);
		else
			PUT(t, "%c", *p);
}

int sc_report_page(void *arg, struct sc_bytes *out)
{
	const struct sc_app *app = arg;
	struct text t = { out, 0 };
	char now[SC_TIME_TEXT];

	sc_time_text(sc_wall_us(), now);
	PUT(&t,
	    "<!doctype html>\n<html lang=\"en\"><head><meta "
	    "charset=\"utf-8\"><title>sc-serve</title>\n"
	    "<meta http-equiv=\"refresh\" content=\"5\">\n"
	    "<style>body{font:14px/1.5 "
	    "system-ui,sans-serif;margin:2em}table{border-collapse:collapse}"
	    "td,th{padding:.3em .9em;border-bottom:1px solid #ccc;text-align:right}"
	    "td:first-child,th:first-child{text-align:left}</style></head>\n"
	    "<body><h1>sc-serve %s</h1>\n<table><tr><th>stream</th><th>first offset</th><th>next "
	    "offset</th>"
	    "<th>subscribers</th><th>replaying</th><th>backlog</th><th>sent</th><th>dropped</th></"
	    "tr>\n",
	    sc_version());
	for (size_t i = 0; i < app->host_count; i++) {
		struct sc_stream_stats s;
		int rc = sc_stream_stats(app->hosts[i]->stream, &s, NULL);

		if (rc < 0)
			return rc;
		PUT(&t, "<tr><td>/");
		put_html(&t, app->hosts[i]->name);
		if (s.durable)
			PUT(&t, "</td><td>%llu</td><td>%llu</td>",
			    (unsigned long long)s.first_offset, (unsigned long long)s.end_offset);
		else
			PUT(&t, "</td><td>&ndash;</td><td>&ndash;</td>");
		PUT(&t, "<td>%llu</td><td>%llu</td><td>%llu</td><td>%llu</td><td>%llu</td></tr>\n",
		    (unsigned long long)s.subscribers, (unsigned long long)s.replaying,
		    (unsigned long long)s.backlog_max, (unsigned long long)s.messages_out,
		    (unsigned long long)s.dropped_slow);
	}
	PUT(&t,
	    "</table>\n<p>%s &middot; <a href=\"/stats\">stats</a> &middot; <a "
	    "href=\"/metrics\">metrics</a> &middot; "
	    "<a href=\"/healthz\">health</a></p></body></html>\n",
	    now);
	return t.rc;
}
