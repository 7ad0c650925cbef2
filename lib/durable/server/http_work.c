/* http_work.c: what is done with a request whose body is there, and with one that waited. */
#include "base/clock.h"
#include "durable/server/http_internal.h"
#include "durable/wire/sse.h"

static bool write_stream(struct sc_ds_conn *conn)
{
	struct sc_ds_call *call = &conn->call;

	call->op = SC_DS_OP_REQUEST;
	call->request.body = sc_span(conn->body.data ? conn->body.data : "", conn->body.len);
	return conn->worker->http->forks ? sc_ds_conn_write_shard(conn) : sc_ds_conn_submit(conn);
}

static bool parse_position(struct sc_ds_conn *conn)
{
	struct sc_ds_query query;
	enum sc_ds_offset_kind kind;

	return sc_ds_query_parse(conn->query, &conn->scratch, &query) == 0 && query.offset.len &&
	       !query.offset_repeated &&
	       sc_ds_offset_parse(query.offset, &kind, &conn->call.position) &&
	       kind != SC_DS_OFFSET_NOW;
}

/* Trims the stream, or seals the group, whose path is the request body. */
static bool administer(struct sc_ds_conn *conn)
{
	struct sc_ds_call *call = &conn->call;

	call->request.path = sc_span(conn->body.data ? conn->body.data : "", conn->body.len);
	if (call->op == SC_DS_OP_SEAL || parse_position(conn))
		return sc_ds_conn_submit(conn);
	sc_ds_conn_refuse(conn, 400, "the offset parameter is missing or invalid");
	return false;
}

static bool is_events(const struct sc_ds_conn *conn)
{
	if (conn->call.answer.status != 200)
		return false;
	return conn->route == SC_DS_ROUTE_LOG ? conn->log_reader.live == SC_DS_SSE
					      : conn->reader.live == SC_DS_SSE;
}

void sc_ds_conn_poll(struct sc_ds_conn *conn)
{
	struct sc_ds_http *http = conn->worker->http;
	struct sc_ds_answer *answer = &conn->call.answer;
	int rc = 1;

	do {
		if (!sc_ds_conn_read(conn))
			return;
		if (is_events(conn)) {
			sc_ds_conn_events(conn);
			return;
		}
		if (!answer->wait || atomic_load(&http->stopping)) {
			if (answer->wait)
				sc_ds_answer_busy(answer, "the server is stopping");
			sc_ds_conn_reply(conn);
			return;
		}
		if (conn->phase != SC_DS_AT_POLLING)
			conn->ends_us = sc_mono_us() + http->o.long_poll_ms * 1000;
		conn->phase = SC_DS_AT_POLLING;
		if (sc_mono_us() >= conn->ends_us || sc_ds_conn_handing_over(conn))
			conn->over = true;
		else
			rc = sc_ds_conn_wait(conn, conn->ends_us);
	} while (rc == 1);
	if (rc < 0)
		sc_http_conn_abort(&conn->net);
}

/* An EventSource reconnects to its first URL, so the ID of its last event replaces that offset. */
static bool resume_events(struct sc_ds_conn *conn)
{
	enum sc_ds_offset_kind kind;
	uint64_t position;

	if (!conn->last_event_id.len) /* libraries that replace EventSource use the query */
		conn->last_event_id = conn->call.request.query.last_event_id;
	if (!conn->last_event_id.len)
		return true;
	if (!sc_ds_offset_parse(conn->last_event_id, &kind, &position)) {
		sc_ds_conn_refuse(
			conn, 400,
			"Last-Event-ID is not an offset; send the id of an event, or omit it");
		return false;
	}
	conn->call.request.query.offset = conn->last_event_id;
	return true;
}

static void begin_read(struct sc_ds_conn *conn)
{
	struct sc_ds_request *request = &conn->call.request;

	if (conn->query.data &&
	    sc_ds_query_parse(conn->query, &conn->scratch, &request->query) < 0) {
		sc_http_conn_abort(&conn->net);
		return;
	}
	if (request->query.live.data && sc_span_is(request->query.live, "sse")) {
		conn->reader.read_bytes = SC_DS_SSE_BYTES;
		if (!resume_events(conn)) {
			sc_ds_conn_reply(conn);
			return;
		}
	}
	if (!conn->net.tls && !conn->worker->http->pool)
		conn->reader.loan = &conn->worker->loan;
	sc_ds_conn_poll(conn);
}

static void head_stream(struct sc_ds_conn *conn)
{
	struct sc_ds_http *http = conn->worker->http;
	struct sc_ds_answer *answer = &conn->call.answer;
	struct sc_err err;
	int rc;

	if (conn->route == SC_DS_ROUTE_LOG)
		rc = sc_ds_log_head(&http->logs, conn->log_at, &conn->worker->logs[conn->log_at],
				    answer, &err);
	else
		rc = sc_ds_head(conn->ds, conn->call.request.path, answer, &err);
	if (rc < 0)
		sc_ds_conn_read_failed(conn, &err);
}

void sc_ds_conn_work(struct sc_ds_conn *conn)
{
	struct sc_ds_answer *answer = &conn->call.answer;
	bool stream = conn->route == SC_DS_ROUTE_STREAM || conn->route == SC_DS_ROUTE_LOG;
	bool submitted = false;

	if (stream && conn->call.request.method == SC_DS_GET) {
		begin_read(conn);
		return;
	}
	if (stream && conn->call.request.method == SC_DS_HEAD)
		submitted = sc_ds_conn_query(conn, head_stream);
	else if (stream)
		submitted = write_stream(conn);
	else if (conn->route == SC_DS_ROUTE_OPTIONS)
		answer->status = 204;
	else if (conn->route == SC_DS_ROUTE_HEALTH)
		sc_ds_page_health(conn);
	else if (conn->route == SC_DS_ROUTE_METRICS)
		submitted = sc_ds_conn_query(conn, sc_ds_page_metrics);
	else if (conn->route == SC_DS_ROUTE_ADMIN)
		submitted = administer(conn);
	else if (conn->route == SC_DS_ROUTE_FORK)
		submitted = sc_ds_conn_answer_query(conn);
	else if (conn->route == SC_DS_ROUTE_RESERVED)
		submitted = sc_ds_reserved(conn);
	if (!submitted)
		sc_ds_conn_reply(conn);
}
