/* net/ws/server_ws.c: what each frame of a client does. */
#include <string.h>

#include "net/ws/server_internal.h"

static void fail(struct sc_conn *c, int code, const struct sc_err *err)
{
	c->server->stats.protocol_errors++;
	if (sc_conn_state(c) == SC_CONN_CLOSING) {
		sc_conn_kill(c, code);
		return;
	}
	c->code = code;
	c->reason_len = (uint8_t)strnlen(err->reason, sizeof(c->reason));
	memcpy(c->reason, err->reason, c->reason_len);
	sc_conn_begin_close(c);
	/* What follows cannot be read as frames any more. */
	sc_conn_finish(c);
}

static void got_close(struct sc_conn *c, const struct sc_frame *f)
{
	if (sc_conn_state(c) == SC_CONN_CLOSING) {
		sc_conn_finish(c);
		return;
	}
	c->by_peer = true;
	c->code = f->close_code;
	c->reason_len = (uint8_t)(f->payload.len < sizeof(c->reason) ? f->payload.len
								     : sizeof(c->reason));
	if (c->reason_len)
		memcpy(c->reason, f->payload.data, c->reason_len);
	sc_conn_begin_close(c);
	sc_conn_finish(c);
}

static void got_ping(struct sc_conn *c, struct sc_span payload)
{
	/* Only the last of several waiting pings is answered (RFC 6455, 5.5.3): a flood needs no
	 * memory. */
	c->pong_len = (uint8_t)payload.len;
	if (payload.len)
		memcpy(c->pong, payload.data, payload.len);
	c->pong_due = true;
	c->busy = c->server->hooks.busy && c->server->hooks.busy(c->server->arg, c);
	sc_http_conn_schedule(&c->http);
}

static void got_pong(struct sc_conn *c)
{
	if (!c->ping_sent)
		return;
	c->ping_sent = false;
	sc_timer_start(c->http.timer, c->server->options.ping_ms);
}

static void got_message(struct sc_conn *c, const struct sc_frame *f)
{
	struct sc_server *s = c->server;
	struct sc_span data = f->payload;
	struct sc_err err;
	uint16_t code = 0;

	c->messages_in++;
	s->stats.messages_in++;
	if (c->discard || !s->hooks.message)
		return;
	if (f->compressed) {
		if (s->inflate_max_bytes != c->message_max_bytes) {
			sc_inflate_free(s->inflate);
			s->inflate = NULL;
			s->inflate_max_bytes = c->message_max_bytes;
		}
		if (!s->inflate &&
		    sc_inflate_new(false, c->message_max_bytes, &s->inflate, &err) < 0) {
			fail(c, 1011, &err);
			return;
		}
		if (sc_inflate_message(s->inflate, data, &data, &code, &err) < 0) {
			/* It serves all clients and is now in the middle of a bad message. */
			sc_inflate_free(s->inflate);
			s->inflate = NULL;
			fail(c, code, &err);
			return;
		}
		if (f->kind == SC_FRAME_TEXT && !sc_frame_utf8(data.data, data.len)) {
			sc_err_set(&err, SC_E_PROTOCOL, "cannot read a message",
				   "a text message is not UTF-8");
			fail(c, 1007, &err);
			return;
		}
	}
	s->hooks.message(s->arg, c, f->kind == SC_FRAME_TEXT ? SC_TEXT : SC_BINARY, data);
}

/* Whether a Close is among these frames of a client. */
static bool holds_close(const unsigned char *p, size_t len)
{
	while (len >= 2) {
		uint64_t n = p[1] & 127;
		size_t more = n == 126 ? 2 : n == 127 ? 8 : 0, head = 2 + more + 4;

		if ((p[0] & 15) == 8)
			return true;
		if (len < head)
			return false;
		if (more)
			n = 0;
		for (size_t i = 0; i < more; i++)
			n = n << 8 | p[2 + i];
		if (n > len - head)
			return false;
		p += head + (size_t)n;
		len -= head + (size_t)n;
	}
	return false;
}

bool sc_conn_leaves(struct sc_conn *c)
{
	if (sc_conn_state(c) != SC_CONN_OPEN)
		return true;
	if (c->ahead.len == 0)
		return false;
	if (!c->ahead_known) { /* once a read: a Close that is there stays ahead */
		c->ahead_known = true;
		c->close_ahead = holds_close((const unsigned char *)c->ahead.data, c->ahead.len);
	}
	return c->close_ahead;
}

static bool reads_frames(const struct sc_conn *c)
{
	return sc_conn_state(c) == SC_CONN_OPEN || sc_conn_state(c) == SC_CONN_CLOSING;
}

/* Returns how many bytes were used: fewer when it was paused or ended. */
static size_t read_frames(struct sc_conn *c, char *data, size_t len)
{
	size_t at = 0;

	c->ahead_known = false;
	while (!c->paused && reads_frames(c)) {
		struct sc_frame f;
		struct sc_err err;
		size_t used = 0;
		int rc = sc_frame_read(&c->reader, data + at, len - at, &used, &f, &err);

		at += used;
		if (rc < 0) {
			fail(c, c->reader.close_code, &err);
			break;
		}
		if (rc == 0)
			break;
		if (f.kind == SC_FRAME_CLOSE)
			got_close(c, &f);
		else if (f.kind == SC_FRAME_PONG)
			got_pong(c);
		else if (sc_conn_state(c) == SC_CONN_CLOSING)
			continue;
		else if (f.kind == SC_FRAME_PING)
			got_ping(c, f.payload);
		else {
			c->ahead = sc_span(data + at, len - at);
			got_message(c, &f);
		}
		/* A large message's memory is not kept for the next. */
		if (c->reader.whole.cap > SC_CONN_OUT_BATCH &&
		    c->reader.message_kind == SC_FRAME_NONE)
			sc_bytes_done(&c->reader.whole);
	}
	c->ahead.len = 0;
	return at;
}

/* It has brought more than there is room for. What it sent before is with its reader; the rest of
 * that message is not taken. */
static void refuse_more(struct sc_conn *c)
{
	static const char why[] = "messages hold as much as they may (--max-memory); try again "
				  "later";

	if (sc_conn_state(c) == SC_CONN_CLOSING) {
		sc_conn_lose(c);
		return;
	}
	if (sc_conn_state(c) != SC_CONN_OPEN)
		return;
	sc_conn_refused(c);
	sc_conn_close(c, 1013, SC_SPAN(why));
	sc_conn_finish(c); /* no more is read as frames */
	sc_bytes_done(&c->http.in);
	sc_frame_reader_done(&c->reader);
}

/* After what was read last. A message that came whole is in no memory of its own, however full that
 * is. */
static void look_at_room(struct sc_conn *c)
{
	sc_conn_weigh(c);
	if (!sc_server_over_memory(c->server))
		return;
	if (c->reader.message_kind == SC_FRAME_NONE)
		sc_bytes_done(&c->reader.whole);
	if (c->http.in.cap + c->reader.whole.cap > SC_CONN_FREE)
		refuse_more(c);
	sc_conn_weigh(c);
}

static void take_frames(struct sc_conn *c, char *data, size_t len)
{
	size_t used = 0;

	if (len == 0)
		return;
	if (!c->paused && c->http.in.len == 0)
		used = read_frames(c, data, len);
	if (used < len && reads_frames(c) && sc_bytes_put(&c->http.in, data + used, len - used) < 0)
		sc_conn_kill(c, 1011);
}

/* What came while it was paused. */
static void take_kept(struct sc_conn *c)
{
	struct sc_bytes kept = c->http.in;

	if (kept.len == 0 || c->paused || !reads_frames(c))
		return;
	sc_bytes_init(&c->http.in, SIZE_MAX / 2);
	take_frames(c, kept.data, kept.len);
	sc_bytes_done(&kept);
}

void sc_conn_input(struct sc_conn *c)
{
	char *data;
	size_t len;

	if (c->http.hangup && c->paused)
		sc_conn_kill(c, 1006); /* nobody reads, so nobody would notice */
	take_kept(c);
	while (!c->paused && reads_frames(c) && (len = sc_http_conn_read(&c->http, &data)) > 0) {
		take_frames(c, data, len);
		look_at_room(c);
	}
}

void sc_conn_keepalive(struct sc_conn *c)
{
	static const char why[] = "keepalive ping timeout";
	const struct sc_server_options *o = &c->server->options;
	enum sc_http_flow flow = sc_http_conn_flow(&c->http);

	if (!c->ping_sent) {
		c->ping_sent = c->ping_due = true;
		sc_timer_start(c->http.timer, o->pong_ms);
		sc_http_conn_schedule(&c->http);
		return;
	}
	/* A slow reader that still reads is alive: its pong is behind what it has not read yet.
	 * From one that is paused no pong can come: it is alive as long as it takes what it is
	 * sent. */
	if (flow == SC_HTTP_FLOW_MOVING || (c->paused && flow == SC_HTTP_FLOW_IDLE)) {
		sc_timer_start(c->http.timer, o->pong_ms);
		return;
	}
	c->server->stats.keepalive_drops++;
	c->code = 1011;
	c->reason_len = sizeof(why) - 1;
	memcpy(c->reason, why, sizeof(why) - 1);
	sc_conn_begin_close(c);
	(void)sc_http_conn_flush(&c->http);
	sc_conn_kill(c, 1011);
}
