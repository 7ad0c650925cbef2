/* One open WebSocket of either role, without a transport, for unit tests and the fuzz target. */
#ifndef SC_TESTS_ENDPOINT_H
#define SC_TESTS_ENDPOINT_H

#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/file.h"
#include "net/ws/ws_internal.h"

enum role {
	CLIENT,
	SERVER, /* uses the shared bridge */
	PRIVATE_SERVER,
	ROLES,
};

struct endpoint {
	struct sc_ws *ws;
	bool server, failed;
	int sockets[2];      /* a server's, and its peer's */
	struct sc_bytes log; /* "t:TEXT;b:LEN;p:PING;o:PONG;c:CODE:REASON;", and "!CODE" for a fault */
};

static inline void must(bool ok)
{
	if (!ok)
		abort();
}

static inline struct sc_span header_value(struct sc_bytes *text, const char *name)
{
	const char *at = strstr(sc_bytes_str(text), name);

	must(at);
	at += strlen(name);
	return sc_span(at, strcspn(at, "\r"));
}

/* A client completes its handshake with a server of POOL. */
static inline void endpoint_open(struct endpoint *e, struct sc_ws_pool *pool, enum role role, struct sc_ws_options options)
{
	bool server = role == SERVER || role == PRIVATE_SERVER;
	struct sc_bytes request = { .max = 1000 }, response = { .max = 1000 };
	struct sc_span key = SC_SPAN("dGhlIHNhbXBsZSBub25jZQ==");
	struct sc_ws *client = NULL;

	*e = (struct endpoint){ .server = server, .log.max = SIZE_MAX / 2 };
	if (!server) {
		must(sc_ws_connect(options, &request, &client, NULL) == 0);
		key = header_value(&request, "Sec-WebSocket-Key: ");
	}
	must(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, e->sockets) == 0);
	must(sc_ws_accept(pool, role == SERVER ? &e->sockets[0] : NULL, key, options, &response, &e->ws, NULL) == 0);
	if (!server) {
		sc_ws_free(e->ws);
		e->ws = client;
		must(sc_ws_confirm(client, header_value(&response, "Sec-WebSocket-Accept: "),
				   sc_span_str(options.compress ? "permessage-deflate" : ""), NULL) == 0);
	}
	sc_bytes_done(&request);
	sc_bytes_done(&response);
}

static inline void endpoint_close(struct endpoint *e)
{
	sc_ws_free(e->ws);
	sc_close(&e->sockets[0]);
	sc_close(&e->sockets[1]);
	sc_bytes_done(&e->log);
}

/* A Ping is logged with the payload of its Pong, which must be masked only by a client. */
static inline void log_pong_frame(struct endpoint *e, struct sc_span frame)
{
	size_t header = e->server ? 2 : 6;

	must(frame.len >= header && frame.data[0] == '\x8a');
	must((unsigned char)frame.data[1] == frame.len - header + (e->server ? 0 : 0x80));
	sc_bytes_puts(&e->log, "p:");
	for (size_t i = 0; i < frame.len - header; i++)
		sc_bytes_putc(&e->log, (char)(frame.data[header + i] ^ (e->server ? 0 : frame.data[2 + i % 4])));
}

static inline void log_event(struct endpoint *e, const struct sc_ws_event *event)
{
	if (event->kind == SC_FRAME_PING)
		log_pong_frame(e, event->data);
	else if (event->kind == SC_FRAME_BINARY)
		sc_bytes_putf(&e->log, "b:%zu", event->data.len);
	else if (event->kind == SC_FRAME_CLOSE)
		sc_bytes_putf(&e->log, "c:%u:%.*s", event->code, (int)event->data.len, event->data.data);
	else
		SC_BYTES_JOIN(&e->log, sc_span_str(event->kind == SC_FRAME_TEXT ? "t:" : "o:"), event->data);
	sc_bytes_putc(&e->log, ';');
}

/* Feeds INPUT in pieces of STEP bytes and returns the log so far. */
static inline const char *endpoint_feed(struct endpoint *e, struct sc_span input, size_t step)
{
	struct sc_ws_event event;
	int rc;

	for (size_t at = 0; at < input.len; at += step) {
		sc_ws_feed(e->ws, sc_span(input.data + at, input.len - at < step ? input.len - at : step));
		while ((rc = sc_ws_next(e->ws, &event, NULL)) > 0)
			log_event(e, &event);
		if (rc < 0 && !e->failed)
			sc_bytes_putf(&e->log, "!%u", event.code);
		e->failed = rc < 0;
	}
	return sc_bytes_str(&e->log);
}

#endif
