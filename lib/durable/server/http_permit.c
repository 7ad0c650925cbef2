/* http_permit.c: what a request's token allows, at its start and after a reload. */
#include "durable/server/http_internal.h"

static int load_grant(struct sc_ds_conn *conn)
{
	struct sc_ds_http *http = conn->worker->http;
	int rc;

	sc_grant_done(&conn->grant);
	if (!http->tokens) {
		conn->grant = sc_grant_unlimited(SC_DS_MAY_READ | SC_DS_MAY_WRITE |
						 SC_DS_MAY_ADMIN);
		return 0;
	}
	pthread_rwlock_rdlock(&http->tokens_lock);
	conn->token_reloads = http->token_reloads;
	rc = sc_tokens_grant(http->tokens, conn->authorization, &conn->grant);
	pthread_rwlock_unlock(&http->tokens_lock);
	return rc;
}

/* A path outside --prefix gets the empty name, which no token's prefix matches. */
static struct sc_span name_of(const struct sc_ds_conn *conn, struct sc_span path)
{
	struct sc_span root = conn->worker->http->prefix;

	return sc_span_starts(path, root) ? sc_span_skip(path, root.len) : SC_SPAN("");
}

static bool allows(const struct sc_ds_conn *conn, unsigned need, struct sc_span path)
{
	return sc_grant_allows(&conn->grant, need, name_of(conn, path));
}

static bool require(struct sc_ds_conn *conn, bool allowed, const char *error)
{
	if (!allowed)
		sc_ds_conn_refuse(conn, 403, error);
	return allowed;
}

bool sc_ds_conn_may_somewhere(struct sc_ds_conn *conn, unsigned need)
{
	if (load_grant(conn) < 0) {
		sc_ds_answer_busy(&conn->call.answer, "out of memory");
		conn->route = SC_DS_ROUTE_REFUSED;
		return false;
	}
	if (conn->grant.somewhere)
		return require(conn, conn->grant.somewhere & need, "the token does not allow this");
	if (conn->authorization.data)
		sc_ds_conn_refuse(conn, 401, "the token is not known here");
	else
		sc_ds_conn_refuse(conn, 401, "a token is needed: Authorization: Bearer TOKEN");
	return false;
}

bool sc_ds_conn_may(struct sc_ds_conn *conn, unsigned need)
{
	return sc_ds_conn_may_somewhere(conn, need) &&
	       require(conn, conn->grant.everywhere & need, SC_GRANT_REFUSED_ROUTE);
}

bool sc_ds_conn_may_on_stream(struct sc_ds_conn *conn, unsigned need)
{
	const struct sc_ds_request *request = &conn->call.request;
	bool forks = request->method == SC_DS_PUT && sc_ds_filled(request->forked_from);

	if (!sc_ds_conn_may_somewhere(conn, need) ||
	    !require(conn, allows(conn, need, request->path), SC_GRANT_REFUSED))
		return false;
	if (!forks || !sc_grant_is_limited(&conn->grant))
		return true;
	/* Permission to write to the source is not enough: the token may be able to read the fork. */
	return require(conn, allows(conn, SC_DS_MAY_READ, request->forked_from),
		       "this token is limited by prefix; use one that may read the fork's source");
}

void sc_ds_conn_check_admin_path(struct sc_ds_conn *conn)
{
	struct sc_span path = sc_bytes_span(&conn->body);

	if (conn->call.op == SC_DS_OP_SEAL)
		path = sc_ds_path_group(path);
	(void)require(conn, allows(conn, SC_DS_MAY_ADMIN, path), SC_GRANT_REFUSED);
}

/* Each thread notices a reload at its connection's next read, so the log counts the repeats. */
static void warn_if_removed(const struct sc_ds_conn *conn)
{
	const struct sc_ds_http *http = conn->worker->http;
	const bool stays_open = conn->phase == SC_DS_AT_EVENTS;

	if (http->o.say && stays_open && !allows(conn, SC_DS_MAY_READ, conn->call.request.path))
		http->o.say(SC_WARNING, NULL,
			    "an open connection uses a removed token or permission; restart the "
			    "server to end it");
}

bool sc_ds_conn_may_still_read(struct sc_ds_conn *conn)
{
	bool was_limited = sc_grant_is_limited(&conn->grant);

	if (conn->token_reloads == conn->worker->http->token_reloads)
		return true;
	if (load_grant(conn) < 0) {
		sc_ds_answer_busy(&conn->call.answer, "out of memory");
	} else if (sc_grant_withdrawn(&conn->grant, was_limited, SC_DS_MAY_READ,
				      name_of(conn, conn->call.request.path))) {
		sc_ds_answer_error(&conn->call.answer, 403, SC_GRANT_WITHDRAWN);
	} else {
		warn_if_removed(conn);
		return true;
	}
	return false;
}
