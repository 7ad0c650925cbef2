/* net/ws/server_ws.c: what each frame of a client does. */
#include "base/clock.h"
#include "net/ws/server_internal.h"

#define HEARTBEATS_PER_TIMEOUT 4

static void fail(struct sc_conn *c, int code, const struct sc_err *err)
{
	c->server->stats.protocol_errors++;
	if (sc_conn_state(c) == SC_CONN_CLOSING) {
		sc_conn_kill(c, code);
		return;
	}
	sc_conn_close(c, code, sc_span_str(err->reason));
	/* What follows cannot be read as frames any more. */
	sc_conn_finish(c);
}

static void got_close(struct sc_conn *c, const struct sc_ws_event *close)
{
	c->by_peer = sc_conn_state(c) == SC_CONN_OPEN;
	sc_conn_close(c, close->code, close->data);
	sc_conn_finish(c);
}

static void got_ping(struct sc_conn *c, struct sc_span pong)
{
	/* A peer that pings without reading gets only the latest Pongs (RFC 6455, 5.5.3). */
	if (c->pongs.len + pong.len > c->pongs.max)
		sc_bytes_clear(&c->pongs);
	if (sc_bytes_put(&c->pongs, pong.data, pong.len) < 0)
		sc_conn_kill(c, 1011);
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

static void got_message(struct sc_conn *c, const struct sc_ws_event *message)
{
	struct sc_server *s = c->server;

	c->messages_in++;
	s->stats.messages_in++;
	if (c->reports)
		got_pong(c);
	if ((!c->discard || c->reports) && s->hooks.message)
		s->hooks.message(s->arg, c, message->kind == SC_FRAME_TEXT ? SC_TEXT : SC_BINARY,
				 message->data);
}

bool sc_conn_leaves(struct sc_conn *c)
{
	return sc_conn_state(c) != SC_CONN_OPEN || sc_ws_close_seen(c->ws);
}

static bool reads_frames(const struct sc_conn *c)
{
	return sc_conn_state(c) == SC_CONN_OPEN || sc_conn_state(c) == SC_CONN_CLOSING;
}

/* Adds INPUT, then handles the queued events until the connection is paused or ends. */
static void take_input(struct sc_conn *c, struct sc_span input)
{
	struct sc_ws_event event;
	struct sc_err err;
	int rc;

	sc_ws_feed(c->ws, input);
	if (c->http.fd < 0)
		sc_conn_kill(c, 1011);
	while (!c->paused && reads_frames(c) && (rc = sc_ws_next(c->ws, &event, &err)) != 0) {
		if (rc < 0)
			fail(c, event.code, &err);
		else if (event.kind == SC_FRAME_CLOSE)
			got_close(c, &event);
		else if (event.kind == SC_FRAME_PONG)
			got_pong(c);
		else if (sc_conn_state(c) == SC_CONN_CLOSING)
			continue;
		else if (event.kind == SC_FRAME_PING)
			got_ping(c, event.data);
		else
			got_message(c, &event);
	}
	if (!reads_frames(c))
		sc_ws_stop(c->ws);
	else if (c->paused)
		sc_ws_trim(c->ws);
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
	sc_ws_stop(c->ws);
}

/* After what was read last. A message that came whole is in no memory of its own, however full that
 * is. */
static void look_at_room(struct sc_conn *c)
{
	sc_conn_weigh(c);
	if (sc_server_over_memory(c->server) && sc_ws_memory(c->ws) > SC_CONN_FREE)
		refuse_more(c);
	sc_conn_weigh(c);
}

/* On a slow link the peer's pings wait behind its upload, so it would take our silence for death.
 * An unsolicited Pong is a heartbeat (RFC 6455, 5.5.3). */
static void note_arrival(struct sc_conn *c)
{
	int64_t now = sc_mono_us();
	int64_t heartbeat_ms = c->server->options.pong_ms / HEARTBEATS_PER_TIMEOUT;
	bool keeps_sending = !c->discard && (now - c->heard_us) / 1000 < heartbeat_ms;
	bool gets_nothing = c->http.bytes_out == c->upload_bytes_out && !c->pongs.len;

	c->heard_us = now;
	if (!keeps_sending || !gets_nothing) {
		c->upload_us = now;
		c->upload_bytes_out = c->http.bytes_out;
	} else if ((now - c->upload_us) / 1000 >= heartbeat_ms) {
		if (sc_frame_put(&c->pongs, SC_FRAME_PONG, true, false, false, SC_SPAN("")) < 0)
			sc_conn_kill(c, 1011);
		sc_http_conn_schedule(&c->http);
	}
}

void sc_conn_input(struct sc_conn *c)
{
	uint64_t bytes_before = c->http.bytes_in; /* this counts part of a TLS record too */
	char *data;
	size_t len;

	if (c->http.hangup && c->paused)
		sc_conn_kill(c, 1006); /* nobody reads, so nobody would notice */
	if (reads_frames(c) && (c->http.in.data || sc_ws_pending(c->ws))) {
		take_input(c, sc_bytes_span(&c->http.in)); /* what followed the request */
		sc_bytes_done(&c->http.in);
	}
	while (!c->paused && reads_frames(c) && (len = sc_http_conn_read(&c->http, &data)) > 0) {
		take_input(c, sc_span(data, len));
		look_at_room(c);
	}
	if (c->http.bytes_in != bytes_before && sc_conn_state(c) == SC_CONN_OPEN)
		note_arrival(c);
}

void sc_conn_keepalive(struct sc_conn *c)
{
	const struct sc_server_options *o = &c->server->options;
	enum sc_http_flow flow = sc_http_conn_flow(&c->http);
	int64_t left_ms;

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
	/* The ping or its pong may be queued in a relay, so whatever arrives earns as much time as a
	 * pong. That does not keep a peer that sends but has stopped reading. */
	left_ms = o->ping_ms + o->pong_ms - (sc_mono_us() - c->heard_us) / 1000;
	if (c->heard_us && left_ms > 0 && flow != SC_HTTP_FLOW_STALLED) {
		sc_timer_start(c->http.timer, left_ms);
		return;
	}
	c->server->stats.keepalive_drops++;
	sc_conn_close(c, 1011, SC_SPAN("keepalive ping timeout"));
	(void)sc_http_conn_flush(&c->http);
	sc_conn_kill(c, 1011);
}
