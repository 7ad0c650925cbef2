/* http_call.c: calls to the engine or a served log, and the waits for them. */
#include "base/clock.h"
#include "durable/server/http_internal.h"

/* Writes. */

/* In the engine's writer thread. */
static void on_done(struct sc_ds_call *call)
{
	sc_http_conn_wake(call->arg);
}

bool sc_ds_conn_submit(struct sc_ds_conn *conn)
{
	struct sc_ds_call *call = &conn->call;

	call->done = on_done;
	call->arg = conn;
	if (sc_ds_submit(conn->shard->http->ds, call) != 0)
		return false;
	conn->phase = SC_DS_AT_WRITING;
	sc_http_conn_suspend(&conn->net);
	return true;
}

/* Reads. */

void sc_ds_conn_read(struct sc_ds_conn *conn)
{
	struct sc_ds_http *http = conn->shard->http;
	struct sc_ds_answer *answer = &conn->call.answer;
	struct sc_err err;
	int rc;

	if (atomic_load_explicit(&http->held_out, memory_order_relaxed) >= http->o.held_max) {
		sc_ds_answer_busy(answer, "too many answers are on their way");
		return;
	}
	if (conn->route == SC_DS_ROUTE_LOG)
		rc = sc_ds_log_read(&http->logs, conn->log_at, &conn->shard->logs[conn->log_at],
				    &conn->call.request, &conn->log_reader, conn->over, answer,
				    &err);
	else
		rc = sc_ds_read(http->ds, &conn->call.request, &conn->reader, conn->over, answer,
				&err);
	if (rc < 0) {
		sc_ds_http_warn(http, &err, "");
		sc_ds_answer_busy(answer, "the stream cannot be read now");
	}
	sc_ds_conn_charge(conn);
}

/* In the engine's writer thread, with its lock held. */
static void on_woken(struct sc_ds_waiter *waiter, enum sc_ds_woken why)
{
	(void)why;
	sc_http_conn_wake(waiter->arg);
}

static void on_log(struct sc_ds_log_wait *wait)
{
	sc_http_conn_wake(wait->arg);
}

int sc_ds_conn_wait(struct sc_ds_conn *conn, int64_t until_us)
{
	struct sc_ds_http *http = conn->shard->http;
	struct sc_err err;
	int rc;

	if (conn->net.input_ends)
		return -1;
	if (conn->route == SC_DS_ROUTE_LOG) {
		conn->log_wait = (struct sc_ds_log_wait){ .woken = on_log, .arg = conn };
		rc = sc_ds_logs_wait(&http->logs, &conn->log_reader, &conn->log_wait);
	} else {
		conn->waiter = (struct sc_ds_waiter){ .woken = on_woken, .arg = conn };
		rc = sc_ds_wait(http->ds, &conn->reader, &conn->waiter, &err);
		if (rc < 0)
			sc_ds_http_warn(http, &err, "");
	}
	if (rc != 0)
		return rc;
	conn->live = conn->waiting = true;
	atomic_fetch_add(&http->waiting[conn->phase == SC_DS_AT_EVENTS], 1);
	sc_timer_start(conn->net.timer, (until_us - sc_mono_us() + 999) / 1000);
	return 0;
}

void sc_ds_conn_unwait(struct sc_ds_conn *conn)
{
	struct sc_ds_http *http = conn->shard->http;

	if (conn->route == SC_DS_ROUTE_LOG)
		sc_ds_logs_unwait(&http->logs, &conn->log_wait);
	else
		sc_ds_unwait(http->ds, &conn->waiter);
	sc_http_conn_cancel_wake(&conn->net);
	sc_timer_stop(conn->net.timer);
	atomic_fetch_sub(&http->waiting[conn->phase == SC_DS_AT_EVENTS], 1);
	conn->waiting = false;
	conn->resumed = true;
}
