/* http_conn.c: the life of a connection, as hooks of the HTTP server. */
#include "base/clock.h"
#include "crypto/sign.h"
#include "durable/server/http_internal.h"

#define TEXT_MAX (1u << 18) /* of a decoded query or a Location */
#define BODY_RATE 65536     /* bytes a second: the least a sender must give */

static void on_open(void *arg, struct sc_http_conn *net, unsigned worker)
{
	struct sc_ds_conn *conn = (struct sc_ds_conn *)net;
	struct sc_ds_http *http = arg;

	conn->worker = &http->workers[worker];
	conn->client = (struct sc_access_client){ .access = &http->access, .fd = net->fd };
	conn->ds = http->ds;
	sc_bytes_init(&conn->scratch, TEXT_MAX);
	sc_bytes_init(&conn->location, TEXT_MAX);
	sc_bytes_init(&conn->body, http->o.body_max + 1 + (http->forks ? SC_DS_FORK_QUERY_MAX : 0));
	sc_ds_answer_init(&conn->call.answer);
}

static void begin_request(struct sc_ds_conn *conn, struct sc_span method)
{
	if (method.len >= sizeof(conn->method))
		method.len = sizeof(conn->method) - 1;
	(void)sc_span_copy(conn->method, sizeof(conn->method), method);
	conn->target = SC_SPAN("");
	conn->started_us = sc_mono_us();
	conn->phase = SC_DS_AT_REQUEST;
}

/* Another node carries the requests of many clients, and has applied the per-address limit itself. */
static void identify_peer(struct sc_ds_conn *conn, const struct sc_http_head *head)
{
	struct sc_span key = sc_span_str(sc_ds_node_store(conn->worker->http->o.node)->secret);
	struct sc_span given = sc_http_field(head, SC_DS_PEER_FIELD);

	conn->hop = sc_http_field(head, SC_DS_HOP_FIELD);
	conn->from_peer = key.len && given.len == key.len &&
			  sc_same_secret(given.data, key.data, key.len);
	if (conn->from_peer)
		sc_http_conn_exempt(&conn->net);
}

static void on_request(struct sc_http_conn *net, const struct sc_http_head *head)
{
	struct sc_ds_conn *conn = (struct sc_ds_conn *)net;
	const struct sc_ds_http_options *o = &conn->worker->http->o;
	uint64_t len = net->exchange.length;

	begin_request(conn, head->method);
	if (o->node)
		identify_peer(conn, head);
	if (net->over_limit) {
		conn->status = 503;
		sc_http_conn_reject(net);
		return;
	}
	sc_ds_conn_head(conn, head);
	if (!net->exchange.chunked && len == 0)
		return;
	if (!sc_ds_conn_body_fits(conn)) {
		sc_ds_conn_reply(conn);
		return;
	}
	if (net->exchange.chunked || len > o->body_max)
		len = o->body_max;
	sc_timer_start(net->timer, o->idle_ms + (int64_t)(len / BODY_RATE) * 1000);
	sc_http_read_body(net, conn->collects ? &conn->body : NULL);
}

static void on_malformed(struct sc_http_conn *net, int status, const char *why)
{
	struct sc_ds_conn *conn = (struct sc_ds_conn *)net;

	if (conn->phase == SC_DS_AT_HEAD)
		begin_request(conn, SC_SPAN("?"));
	if (status == 414) /* this server uses 414 for --max-path only */
		sc_ds_conn_refuse(conn, 431, SC_HTTP_HEAD_TOO_LARGE);
	else
		sc_ds_conn_refuse(conn, status, why);
	sc_ds_conn_reply(conn);
}

static void on_body(struct sc_http_conn *net, size_t len)
{
	struct sc_ds_conn *conn = (struct sc_ds_conn *)net;

	if (!sc_ds_conn_body(conn, len))
		sc_ds_conn_reply(conn);
}

/* Sets conn->shard. False if the request needs no engine. */
static bool place(struct sc_ds_conn *conn)
{
	const struct sc_ds_node *node = conn->worker->http->o.node;

	if (conn->route == SC_DS_ROUTE_FORK)
		sc_ds_conn_place_query(conn);
	else if (conn->route == SC_DS_ROUTE_STREAM)
		conn->shard = sc_ds_node_place(node, conn->call.request.path);
	else if (conn->route == SC_DS_ROUTE_ADMIN)
		conn->shard = sc_ds_node_place(node, sc_bytes_span(&conn->body));
	return conn->route == SC_DS_ROUTE_STREAM || conn->route == SC_DS_ROUTE_ADMIN ||
	       conn->route == SC_DS_ROUTE_FORK || conn->route == SC_DS_ROUTE_RESERVED;
}

/* True if the turn was spent on forwarding. */
static bool forward(struct sc_ds_conn *conn)
{
	if (conn->phase == SC_DS_AT_REQUEST && place(conn) && !sc_ds_conn_hold(conn))
		sc_ds_forward_begin(conn);
	if (conn->phase == SC_DS_AT_FORWARDING)
		sc_ds_forward_run(conn);
	return conn->phase == SC_DS_AT_FORWARDING;
}

static void finish_call(struct sc_ds_conn *conn)
{
	if (sc_ds_conn_settle_fork(conn))
		return;
	/* A 503 from the engine already tells whether the write is in doubt. */
	if (conn->call.answer.status != 503 && !sc_ds_conn_check_lease(conn))
		sc_ds_conn_mark_in_doubt(conn);
	sc_ds_conn_reply(conn);
}

static void on_run(struct sc_http_conn *net)
{
	struct sc_ds_conn *conn = (struct sc_ds_conn *)net;

	if (conn->phase == SC_DS_AT_REQUEST && conn->route != SC_DS_ROUTE_REFUSED &&
	    !sc_ds_conn_may_still(conn))
		conn->route = SC_DS_ROUTE_REFUSED;
	if (conn->phase == SC_DS_AT_REQUEST && conn->route == SC_DS_ROUTE_ADMIN)
		sc_ds_conn_check_admin_path(conn);
	if (!conn->ds && forward(conn))
		return;
	if (conn->waiting && !net->woken && !conn->over) {
		if (net->input_ends)
			sc_http_conn_abort(net); /* who waits for nobody frees the place */
		return;
	}
	net->woken = conn->suspended = false;
	if (conn->waiting)
		sc_ds_conn_unwait(conn);
	if (conn->phase == SC_DS_AT_CALLING)
		finish_call(conn);
	else if (conn->phase == SC_DS_AT_POLLING)
		sc_ds_conn_poll(conn);
	else if (conn->phase == SC_DS_AT_EVENTS)
		sc_ds_conn_more_events(conn);
	else
		sc_ds_conn_work(conn);
}

static void after_turn(struct sc_http_conn *net)
{
	struct sc_ds_conn *conn = (struct sc_ds_conn *)net;

	if (!conn->suspended && !conn->waiting)
		sc_ds_conn_release(conn);
}

static void on_expired(struct sc_http_conn *net)
{
	struct sc_ds_conn *conn = (struct sc_ds_conn *)net;

	if (conn->waiting || (conn->phase == SC_DS_AT_FORWARDING && net->state == SC_HTTP_ACTIVE)) {
		conn->over = true;
	} else {
		sc_tls_end(net->tls);
		sc_http_conn_abort(net);
	}
}

static void drop(struct sc_bytes *bytes)
{
	if (bytes->cap > SC_DS_KEEP_BYTES)
		sc_bytes_done(bytes);
	else
		sc_bytes_clear(bytes);
}

static void end_request(struct sc_http_conn *net)
{
	struct sc_ds_conn *conn = (struct sc_ds_conn *)net;
	struct sc_ds_answer answer = conn->call.answer;

	sc_ds_count(conn);
	sc_ds_forward_end(conn);
	sc_ds_conn_release(conn);
	atomic_fetch_sub_explicit(&conn->worker->http->held, conn->held, memory_order_relaxed);
	sc_ds_reserved_forget(conn);
	sc_grant_done(&conn->grant);
	conn->need = 0;
	drop(&conn->body);
	drop(&answer.body);
	drop(&conn->scratch);
	sc_ds_answer_clear(&answer);
	conn->call = (struct sc_ds_call){ .answer = answer };
	sc_ds_conn_charge(conn);
	conn->phase = SC_DS_AT_HEAD;
	conn->query = conn->host = conn->authorization = conn->forwarded_host =
		conn->forwarded_proto = (struct sc_span){ NULL, 0 };
	conn->discarded = conn->held = conn->sent_bytes = 0;
	conn->collects = conn->live = conn->over = conn->resumed = false;
	conn->read_pending = conn->from_peer = conn->not_owner = false;
	conn->status = 0;
	sc_ds_reader_init(&conn->reader);
	conn->log_reader = (struct sc_ds_log_reader){ .started = false };
}

static void on_closed(struct sc_http_conn *net)
{
	struct sc_ds_conn *conn = (struct sc_ds_conn *)net;

	if (conn->waiting)
		sc_ds_conn_unwait(conn);
	if (conn->phase != SC_DS_AT_HEAD)
		end_request(net);
	sc_bytes_done(&conn->scratch);
	sc_bytes_done(&conn->location);
	sc_bytes_done(&conn->body);
	sc_ds_answer_done(&conn->call.answer);
}

const struct sc_http_hooks sc_ds_http_hooks = {
	.open = on_open,
	.request = on_request,
	.malformed = on_malformed,
	.body = on_body,
	.run = on_run,
	.expired = on_expired,
	.sent = end_request,
	.after_turn = after_turn,
	.closed = on_closed,
};
