/*
 * http_events.c: server-sent events: a batch at a time, the next when the last has been taken.
 *
 * A client that stops reading holds one batch of SC_DS_SSE_BYTES, unless a single message is larger
 * or consists of line breaks, which the event format expands.
 */
#include "base/clock.h"
#include "durable/server/http_internal.h"
#include "net/http/sse.h"

#define TURN_BATCHES 32 /* before other connections get a turn */

static void set_patience(struct sc_ds_conn *conn)
{
	sc_ds_conn_time_send(conn, conn->call.answer.body.len);
	conn->comment_us = sc_mono_us() + SC_DS_SSE_COMMENT_MS * 1000L;
}

/* Nothing is held for one that waits. */
static void empty(struct sc_ds_conn *conn)
{
	sc_bytes_done(&conn->call.answer.body);
	sc_ds_conn_charge(conn);
}

/* The wait is over in time: for the life, or for a sign of it. true: the response goes on. */
static bool time_passed(struct sc_ds_conn *conn)
{
	conn->over = false;
	if (sc_mono_us() >= conn->ends_us)
		return false;
	if (sc_bytes_puts(&conn->call.answer.body, SC_SSE_KEEP_ALIVE) < 0)
		return false;
	set_patience(conn);
	return true;
}

/* true: the answer's body holds something, or the connection waits or is suspended; false: the end. */
static bool next_batch(struct sc_ds_conn *conn)
{
	struct sc_ds_http *http = conn->worker->http;
	struct sc_ds_answer *answer = &conn->call.answer;
	bool read = conn->read_pending || conn->resumed || !answer->wait;
	int rc;

	conn->resumed = false;
	if (!conn->read_pending) {
		empty(conn);
		if (answer->end)
			return false;
		if (conn->over)
			return time_passed(conn);
	}
	for (;; read = true) {
		if (conn->net.input_ends || atomic_load(&http->stopping) ||
		    sc_ds_conn_handing_over(conn) || sc_mono_us() >= conn->ends_us)
			return false;
		if (read) {
			if (!sc_ds_conn_read(conn))
				return true;
			set_patience(conn);
			if (answer->status != 200)
				return false;
			if (answer->body.len)
				return true;
			if (answer->end)
				return false;
		}
		if (!answer->wait)
			continue;
		empty(conn);
		rc = sc_ds_conn_wait(conn, conn->ends_us < conn->comment_us ? conn->ends_us
									    : conn->comment_us);
		if (rc <= 0)
			return rc == 0;
	}
}

static void put_chunk(struct sc_ds_conn *conn)
{
	sc_http_put_chunk(&conn->net, sc_bytes_span(&conn->call.answer.body));
	conn->sent_bytes += conn->call.answer.body.len;
}

static void end_events(struct sc_ds_conn *conn)
{
	empty(conn);
	put_chunk(conn);
	set_patience(conn);
	if (atomic_load(&conn->worker->http->stopping))
		conn->net.exchange.close = true;
	sc_http_finish(&conn->net);
}

void sc_ds_conn_more_events(struct sc_ds_conn *conn)
{
	for (int i = 0; i < TURN_BATCHES; i++) {
		if (!sc_http_conn_flush(&conn->net))
			return;
		if (!next_batch(conn)) {
			end_events(conn);
			return;
		}
		if (conn->waiting || conn->suspended)
			return;
		put_chunk(conn);
	}
	sc_http_conn_schedule(&conn->net);
}

void sc_ds_conn_events(struct sc_ds_conn *conn)
{
	struct sc_ds_answer *answer = &conn->call.answer;

	answer->has_next = answer->up_to_date = answer->closed = false; /* the events say it */
	answer->cursor[0] = 0;
	sc_ds_conn_put_head(conn);
	sc_http_end_head(&conn->net, true);
	conn->phase = SC_DS_AT_EVENTS;
	conn->ends_us = sc_mono_us() + conn->worker->http->o.sse_ms * 1000;
	set_patience(conn);
	if (answer->body.len)
		put_chunk(conn);
	sc_ds_conn_more_events(conn);
}
