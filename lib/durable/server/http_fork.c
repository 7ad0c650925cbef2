/*
 * http_fork.c: forks across shards.
 *
 * A request that asks another shard runs in a pool of its own. In the pool for reads, such requests
 * could occupy every thread of two nodes, each waiting for the other.
 */
#include "durable/server/http_internal.h"

static void answer_query(struct sc_ds_conn *conn)
{
	struct sc_ds_fork_query query;

	if (sc_ds_fork_query_decode(sc_bytes_span(&conn->body), &query))
		sc_ds_fork_serve(conn->ds, &query, &conn->call.answer);
	sc_ds_conn_charge(conn);
}

void sc_ds_conn_place_query(struct sc_ds_conn *conn)
{
	struct sc_ds_fork_query query;

	if (!sc_ds_fork_query_decode(sc_bytes_span(&conn->body), &query) ||
	    !sc_ds_forks_place(conn->worker->http->o.node, &query, &conn->shard))
		sc_ds_conn_refuse(conn, 403, "the body is not a query that this version supports");
}

bool sc_ds_conn_answer_query(struct sc_ds_conn *conn)
{
	return sc_ds_conn_query(conn, answer_query);
}

static void run_create(struct sc_ds_job *job)
{
	struct sc_ds_conn *conn = SC_CONTAINER_OF(job, struct sc_ds_conn, job);

	sc_ds_forks_create(conn->worker->http->forks, conn->shard, conn->ds, &conn->call.request,
			   &conn->call.answer);
	sc_http_conn_wake(&conn->net);
}

static void run_settle(struct sc_ds_job *job)
{
	struct sc_ds_conn *conn = SC_CONTAINER_OF(job, struct sc_ds_conn, job);

	sc_ds_forks_settle(conn->worker->http->forks, conn->shard, conn->ds, conn->call.position);
	conn->call.position = 0;
	sc_http_conn_wake(&conn->net);
}

static bool start(struct sc_ds_conn *conn, void (*run)(struct sc_ds_job *job))
{
	conn->phase = SC_DS_AT_CALLING;
	sc_ds_conn_start_job(conn, conn->worker->http->fork_pool, run);
	return true;
}

bool sc_ds_conn_write_shard(struct sc_ds_conn *conn)
{
	const struct sc_ds_request *request = &conn->call.request;

	if (sc_ds_forks_crosses(conn->worker->http->o.node, conn->shard, request))
		return start(conn, run_create);
	if (request->method == SC_DS_DELETE)
		sc_ds_fork_watch_delete(&conn->call);
	return sc_ds_conn_submit(conn);
}

bool sc_ds_conn_settle_fork(struct sc_ds_conn *conn)
{
	return conn->route == SC_DS_ROUTE_STREAM && conn->call.answer.status == 204 &&
	       conn->call.position && start(conn, run_settle);
}
