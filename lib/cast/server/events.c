/* cast/server/events.c: a stream as server-sent events, for clients without a WebSocket. */
#include "base/jsonw.h"
#include "cast/server/app.h"
#include "cast/wire/refusal.h"
#include "net/http/sse.h"

#define MESSAGES_MAX 512
#define BATCH_BYTES (32u << 10)      /* of events in one write */
#define KEEP_BYTES (2 * BATCH_BYTES) /* the buffer of a longer message is freed */
#define HEADERS "Cache-Control: no-store\r\nX-Accel-Buffering: no\r\n"

static const struct sc_reply accepted = {
	.status = 200,
	.type = "text/event-stream",
	.fields = HEADERS,
	.stream = true,
};

/* A payload holds no newline: it is a line of a log, or a greeting of ours. */
static int put_event(struct sc_bytes *out, const struct sc_delivery *d)
{
	/* EventSource sends Last-Event-ID only once it has an id, so the greeting needs one. */
	struct sc_sse_message event = { .name = d->greeting ? "greeting" : NULL,
					.id = d->has_offset ? &d->offset : NULL,
					.data = d->payload };

	return sc_sse_put(out, &event);
}

static int put_close(struct sc_bytes *out, const struct sc_close *c)
{
	char json[6 * SC_REASON_MAX + 40]; /* an escape has at most six bytes */
	struct sc_jsonw w = sc_jsonw_fixed(json, sizeof(json));

	sc_jsonw_object(&w, NULL);
	sc_jsonw_i64(&w, "code", c->code);
	sc_jsonw_span(&w, "reason", sc_span(c->reason, c->len));
	sc_jsonw_end(&w);
	return sc_sse_put(out,
			  &(struct sc_sse_message){ .name = "close", .data = sc_span_str(json) });
}

/* The end, after what waits. */
static void end(struct sc_visit *v)
{
	v->ended = true;
	if (put_close(&v->out, sc_subscriber_close(v->subscriber)) < 0 ||
	    sc_visit_flush(v, KEEP_BYTES))
		sc_conn_end_stream(v->conn);
}

/* Events into `out`, as many as one write should have. */
static enum sc_next gather(struct sc_visit *v, int *left)
{
	struct sc_err err;

	sc_err_clear(&err);
	while (v->out.len < BATCH_BYTES && (*left)-- > 0) {
		struct sc_delivery d;
		enum sc_next next = sc_subscriber_message(v->subscriber, &d, &err);

		if (next == SC_NEXT_CLOSE && err.code)
			sc_host_report_failure(v, &err);
		if (next != SC_NEXT_DATA)
			return next;
		if (d.payload.len > BATCH_BYTES && !sc_conn_has_room(v->conn, d.payload.len)) {
			sc_conn_lose(v->conn);
			return SC_NEXT_IDLE;
		}
		if (put_event(&v->out, &d) < 0) {
			sc_conn_abort(v->conn);
			return SC_NEXT_IDLE;
		}
		sc_visit_weigh(v);
		sc_subscriber_sent(v->subscriber);
	}
	return SC_NEXT_DATA;
}

/* A replay from the archive is accepted or refused once the archive has replied, because
 * EventSource reconnects after every 200. NEXT is the subscriber's first result. False: refused. */
static bool respond(struct sc_visit *v, enum sc_next next)
{
	const struct sc_close *c = sc_subscriber_close(v->subscriber);
	struct sc_reply reply = accepted;
	struct sc_refusal refusal;
	bool is_final;

	sc_refusal_parse(c->code, sc_span(c->reason, c->len), &refusal);
	is_final = c->code == SC_CLOSE_NOT_REPLAYABLE && !refusal.retry;
	if (next == SC_NEXT_CLOSE && v->out.len == 0 && is_final) {
		reply = sc_events_refusal(v->app, c);
		v->ended = true;
	}
	v->deferred = false;
	sc_conn_respond(v->conn, &reply);
	return reply.stream;
}

void sc_events_writable(struct sc_visit *v)
{
	int left = MESSAGES_MAX;

	while (sc_visit_flush(v, KEEP_BYTES)) {
		enum sc_next next = SC_NEXT_AGAIN;

		if (v->ended) {
			sc_conn_end_stream(v->conn);
			return;
		}
		if (left > 0)
			next = gather(v, &left);
		if (v->deferred && (v->out.len > 0 || next == SC_NEXT_CLOSE) && !respond(v, next))
			return;
		if (next == SC_NEXT_CLOSE) {
			end(v);
			return;
		}
		if (next == SC_NEXT_IDLE && sc_visit_flush(v, KEEP_BYTES))
			return;
		if (next != SC_NEXT_DATA)
			break;
	}
	sc_conn_want_write(v->conn);
}

void sc_events_keep_alive(struct sc_app *app)
{
	for (struct sc_visit *v = LIST_FIRST(&app->subscribers); v; v = LIST_NEXT(v, link))
		if (v->kind == SC_VISIT_EVENTS && !v->deferred && v->out_at == v->out.len &&
		    !v->ended && sc_bytes_puts(&v->out, SC_SSE_KEEP_ALIVE) == 0)
			sc_visit_flush(v, KEEP_BYTES);
}

void sc_events_accept(struct sc_visit *v, struct sc_reply *reply)
{
	*reply = accepted;
	reply->deferred = v->deferred = !v->subscriber || sc_subscriber_in_archive(v->subscriber);
	sc_conn_want_write(v->conn);
}

/* The same JSON as for a WebSocket, whose refusal codes are 4000 plus the HTTP status. */
struct sc_reply sc_events_refusal(struct sc_app *app, const struct sc_close *close)
{
	struct sc_bytes *body = &app->service.body;

	if (close->code == SC_CLOSE_FAILED || close->code == SC_CLOSE_TRY_AGAIN)
		return (struct sc_reply){ .status = 503 };
	sc_bytes_clear(body);
	(void)sc_bytes_putf(body, "%s\n", close->reason); /* the status is enough without it */
	return (struct sc_reply){ .status = close->code - 4000,
				  .type = "application/json",
				  .body = sc_bytes_span(body) };
}
