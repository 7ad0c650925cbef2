/* durable/client/dssub.c: see durable/client/dssub.h. */
#include "durable/client/dssub_internal.h"

#include <string.h>

#define PAGE_ROOM (4u << 20) /* of a page, besides one message */

static void on_ending(void *arg)
{
	sc_pipe_close(arg);
}

/* Deliver and write until the input runs out or the consumer blocks. */
static void pump(void *arg)
{
	struct sc_dssub *s = arg;
	bool was_full;

	do {
		sc_dssub_process(s);
		was_full = sc_pipe_full(&s->pipe);
	} while (sc_sink_push(s->pipe.sink) && was_full && !sc_pipe_full(&s->pipe));
}

/* The client. */

static void on_opened(void *arg, const struct sc_client_opened *opened)
{
	struct sc_dssub *s = arg;

	sc_pipe_opened(&s->pipe, opened, "stream");
	pump(s);
}

static void on_message(void *arg, const struct sc_client_message *m)
{
	struct sc_dssub *s = arg;
	struct sc_err err;

	if (s->pipe.ending)
		return;
	if (!s->http.asking) {
		sc_err_set(&err, SC_E_PROTOCOL, "cannot read",
			   "unexpected data after the response");
		sc_pipe_give_up(&s->pipe, &err);
		return;
	}
	if (s->in_at > s->piece_left) {
		sc_bytes_drop(&s->in, s->in_at - s->piece_left);
		s->in_at = s->piece_left;
	}
	if (sc_bytes_put(&s->in, m->payload.data, m->payload.len) < 0) {
		sc_err_nomem(&err, "cannot read");
		sc_pipe_give_up(&s->pipe, &err);
		return;
	}
	sc_dssub_process(s);
}

/* An idle connection may be closed at any time, and a body may extend to the end of one. */
static bool ended_normally(struct sc_dssub *s, const struct sc_client_ended *ended)
{
	struct sc_err err;

	if (!s->http.asking)
		return ended->was_open && !sc_client_failing_over(s->pipe.client);
	if (!sc_httpanswer_ends(&s->http.answer))
		return false;
	if (s->kind == SC_DS_EVENTS)
		return s->result.rows > s->rows_before;
	if (s->kind != SC_DS_PAGE || ended->err->code == SC_E_TIMEOUT)
		return false;
	if (sc_dssub_page(s, &err) < 0)
		sc_pipe_give_up(&s->pipe, &err);
	return true;
}

static enum sc_client_next on_ended(void *arg, const struct sc_client_ended *ended)
{
	struct sc_dssub *s = arg;
	enum sc_client_next next = SC_CLIENT_STANDARD;

	if (!ended->next_where)
		sc_dssub_answered(s);
	s->pipe.silent &= ended->was_open && !s->pipe.ending;
	if (!s->pipe.ending && !s->pipe.silent && ended_normally(s, ended)) {
		s->pipe.silent = true;
		next = SC_CLIENT_AT_ONCE;
	}
	if (!s->pipe.silent)
		sc_pipe_check_stuck(&s->pipe, ended, s->result.rows);
	sc_dshttp_end(&s->http);
	sc_bytes_clear(&s->in);
	s->in_at = s->piece_left = 0;
	return sc_pipe_ended(&s->pipe, ended, next, 0);
}

/* Setting up. */

static const char *begin_at(struct sc_dssub *s)
{
	struct sc_cursor *cursor = sc_delivery_cursor(s->delivery);

	if (s->o->offset)
		return s->o->offset;
	if (cursor && sc_cursor_exists(cursor))
		return sc_cursor_text(cursor);
	s->needs_start = cursor && !s->o->start;
	return s->o->start ? s->o->start : cursor || s->o->until_end ? "-1" : "now";
}

static int set_up_read(struct sc_dssub *s, struct sc_err *err)
{
	struct sc_dsread_options o = { .target = s->http.url.target,
				       .offset = begin_at(s),
				       .live = s->o->live,
				       .until_end = s->o->until_end,
				       .held_max = s->body.max };
	struct sc_cursor *cursor = sc_delivery_cursor(s->delivery);
	uint64_t position = 0;

	if (cursor && sc_cursor_exists(cursor) &&
	    !sc_ds_offset_valid(sc_span_str(sc_cursor_text(cursor))))
		return sc_cursor_reject(cursor, err);
	(void)sc_ds_position(sc_span_str(o.offset), &position);
	if (s->o->offset && sc_delivery_override(s->delivery, position + 1, err) < 0)
		return SC_E_USAGE;
	return sc_dsread_new(&o, &s->read, err);
}

static int set_up(struct sc_dssub *s, struct sc_err *err)
{
	static const struct sc_delivery_hooks delivery = { .room = pump, .keep = sc_dssub_keep };
	static const struct sc_client_hooks hooks = {
		.opened = on_opened,
		.message = on_message,
		.batch = pump,
		.ended = on_ended,
	};
	struct sc_client_options connection = s->o->connection;
	int rc = sc_pipe_open(&s->pipe, &s->o->events, on_ending, err);

	if (rc == 0)
		rc = sc_delivery_new(&s->pipe, &s->o->delivery, &delivery, &s->delivery, err);
	if (rc == 0)
		rc = sc_dshttp_open(&s->http, &s->pipe, &connection, sc_dssub_late, sc_dssub_later,
				    err);
	if (rc == 0)
		rc = set_up_read(s, err);
	connection.raw = true;
	if (rc == 0)
		rc = sc_pipe_connect(&s->pipe, &connection, &hooks, err);
	return rc;
}

static void tear_down(struct sc_dssub *s)
{
	sc_pipe_done(&s->pipe);
	sc_dsread_free(s->read);
	sc_delivery_free(s->delivery);
	sc_dshttp_done(&s->http);
	sc_sse_done(&s->sse);
	sc_dssub_forget(s);
	sc_bytes_done(&s->in);
	sc_bytes_done(&s->body);
	sc_bytes_done(&s->target);
}

/* It stopped by itself before any request succeeded: report why. */
static int never_served(struct sc_dssub *s, struct sc_err *err)
{
	if (sc_client_check_reached(s->pipe.client, err) < 0)
		return SC_E_UNAVAILABLE;
	if (!s->refusal.code)
		sc_err_set(&s->refusal, SC_E_UNAVAILABLE, "cannot read",
			   "the server sent no complete response");
	sc_pipe_note(&s->pipe, &s->refusal);
	return sc_pipe_result(&s->pipe, err);
}

int sc_dssub_run(const struct sc_dssub_options *options, struct sc_subscription_result *ret_result,
		 struct sc_err *err)
{
	struct sc_dssub s = { .o = options };
	size_t page_max = (size_t)s.o->connection.message_max + PAGE_ROOM;
	int rc;

	s.end_mark = &s.first_mark;
	sc_sse_init(&s.sse, page_max);
	sc_bytes_init(&s.in, SIZE_MAX / 4); /* bounded: the client is paused while messages wait */
	sc_bytes_init(&s.body, page_max);
	sc_bytes_init(&s.target, 1 << 20);
	rc = set_up(&s, err);
	if (rc == 0) {
		sc_pipe_await(&s.pipe, sc_client_first_response_ms(&s.o->connection));
		rc = sc_delivery_run(s.delivery, err);
		if (rc == 0 && !s.served && !s.pipe.signo)
			rc = never_served(&s, err);
		s.result.lines = sc_delivery_lines(s.delivery);
		s.result.undelivered = sc_dssub_undelivered(&s);
		s.result.signo = s.pipe.signo;
	}
	tear_down(&s);
	*ret_result = s.result;
	return rc;
}
