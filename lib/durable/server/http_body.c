/* http_body.c: the limits on request bodies. */
#include "durable/server/http_internal.h"

#define DISCARD_MAX 262144 /* of a body that nobody wants: read, so that the connection goes on */
#define FIRST_BYTES 65536

static bool refused(const struct sc_ds_conn *conn)
{
	return conn->route == SC_DS_ROUTE_REFUSED;
}

static void too_large(struct sc_ds_conn *conn)
{
	bool reserved = conn->route == SC_DS_ROUTE_RESERVED;

	sc_ds_conn_refuse(conn, 413, "the body is too large");
	if (reserved)
		sc_ds_sub_refuse_long(&conn->call.answer);
	conn->net.exchange.close = true;
}

/* The longest body that is taken. */
static uint64_t body_max(const struct sc_ds_conn *conn)
{
	uint64_t max = conn->worker->http->o.body_max;

	if (conn->route == SC_DS_ROUTE_FORK)
		return SC_DS_FORK_QUERY_MAX;
	if (conn->route == SC_DS_ROUTE_ADMIN && max > SC_DS_PATH_MAX)
		return SC_DS_PATH_MAX;
	return conn->route == SC_DS_ROUTE_RESERVED && max > SC_DS_SUB_BODY_MAX ? SC_DS_SUB_BODY_MAX
									       : max;
}

static void too_much(struct sc_ds_conn *conn)
{
	sc_ds_conn_refuse(conn, 503, "too many bodies are on their way");
	conn->call.answer.retry_after_s = 1;
	conn->net.exchange.close = true;
}

/* The syntax of a PUT is looked at before its length. */
static bool has_syntax(struct sc_ds_conn *conn)
{
	struct sc_ds_create create;

	if (conn->route != SC_DS_ROUTE_STREAM || conn->call.request.method != SC_DS_PUT ||
	    sc_ds_create_parse(&conn->call.request, &create, &conn->call.answer))
		return true;
	conn->route = SC_DS_ROUTE_REFUSED;
	conn->net.exchange.close = true;
	return false;
}

bool sc_ds_conn_body_fits(struct sc_ds_conn *conn)
{
	struct sc_ds_http *http = conn->worker->http;
	uint64_t held = atomic_load_explicit(&http->held, memory_order_relaxed);
	bool long_one = conn->net.exchange.length > DISCARD_MAX;
	bool large = conn->net.exchange.length > (conn->collects ? body_max(conn) : DISCARD_MAX);
	bool much = conn->collects && (held >= http->o.held_max ||
				       conn->net.exchange.length > http->o.held_max - held);

	if (!refused(conn) && (large || much) && has_syntax(conn)) {
		if (large)
			too_large(conn);
		else
			too_much(conn);
	}
	if (!refused(conn))
		return true;
	conn->collects = false;
	/* what is short is read, so that the connection goes on */
	conn->net.exchange.close |= conn->net.exchange.chunked ||
				    conn->net.exchange.expects_continue || long_one;
	return !conn->net.exchange.close;
}

/* Room for MORE bytes, counted. The buffer grows with what comes, whatever was declared. */
static bool make_room(struct sc_ds_conn *conn, size_t more)
{
	struct sc_ds_http *http = conn->worker->http;
	struct sc_bytes *body = &conn->body;
	size_t need = body->len + more, want = (size_t)conn->held * 2;
	uint64_t held;

	if (need <= conn->held)
		return true;
	if (want < FIRST_BYTES)
		want = FIRST_BYTES;
	if (conn->net.exchange.length && want > conn->net.exchange.length)
		want = (size_t)conn->net.exchange.length;
	if (want > http->o.body_max)
		want = (size_t)http->o.body_max;
	if (want < need)
		want = need;
	held = atomic_load_explicit(&http->held, memory_order_relaxed);
	if (held + want - conn->held > http->o.held_max ||
	    sc_bytes_reserve(body, want - body->len) < 0)
		return false;
	atomic_fetch_add_explicit(&http->held, want - conn->held, memory_order_relaxed);
	conn->held = want;
	return true;
}

bool sc_ds_conn_body(struct sc_ds_conn *conn, size_t len)
{
	if (!conn->collects) {
		conn->discarded += len;
		if (conn->discarded > DISCARD_MAX && !refused(conn))
			too_large(conn);
		conn->net.exchange.close |= conn->discarded > DISCARD_MAX;
		return conn->discarded <= DISCARD_MAX;
	}
	if (conn->body.len + len > body_max(conn))
		too_large(conn);
	else if (!make_room(conn, len))
		too_much(conn);
	else
		return true;
	sc_bytes_done(&conn->body);
	return false;
}
