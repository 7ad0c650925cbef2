/*
 * net/ws/server_internal.h: what the parts of the server share: the server and its connections.
 *
 * Owns      as net/ws/server.h.
 * Units     bytes, ms and us as the names say.
 * Errors    as net/ws/server.h.
 * Safety    the loop's thread.
 * Source    our own.
 *
 * Sockets, TLS and request heads belong to net/http/server. Each file calls only those after it:
 * server.c configures that server, server_http.c handles its hooks, server_ws.c acts on frames,
 * server_conn.c writes and closes.
 */
#ifndef SC_NET_WS_SERVER_INTERNAL_H
#define SC_NET_WS_SERVER_INTERNAL_H

#include "net/http/access.h"
#include "net/http/server/server.h"
#include "net/ws/deflate.h"
#include "net/ws/server.h"
#include "net/ws/ws.h"

enum {
	SC_CONN_OUT_BATCH = 65536,    /* framed here, so much may wait */
	SC_CONN_DISCARD_MAX = 65536,  /* largest message of a connection whose messages are discarded */
	SC_CONN_FREE = 8192,          /* a connection may hold that much however full memory is */
};

enum sc_conn_state {
	SC_CONN_REQUEST,   /* no response yet */
	SC_CONN_OPEN,      /* a WebSocket */
	SC_CONN_STREAM,    /* an HTTP answer without an end yet */
	SC_CONN_CLOSING,   /* our Close is on its way, or sent: the peer's is awaited */
	SC_CONN_DONE,      /* finished or aborted; only from sc_conn_state */
};

struct sc_conn {
	struct sc_http_conn http;
	struct sc_server *server;
	void *user;
	enum sc_conn_state state;                 /* read it with sc_conn_state */
	bool reports;                             /* see sc_conn_accept_reports */
	bool want, paused, discard, told;         /* told: `closed` is due */
	bool counted;                             /* in stats.clients */
	bool by_peer;
	bool ping_due, ping_sent;                 /* a ping waits for its turn; its pong is awaited */
	int64_t heard_us;                         /* when bytes last arrived */
	int64_t upload_us;                        /* since when they keep arriving while nothing is sent */
	uint64_t upload_bytes_out;                /* http.bytes_out at that time */
	bool busy;                                /* when the last ping arrived */
	struct sc_bytes pongs;                    /* frames that wait for `out` to drain */
	int code;                                 /* for `closed` */
	char reason[SC_FRAME_REASON_MAX];
	uint8_t reason_len;
	char *cors_origin;                        /* whose pages may read the response, or NULL */
	struct sc_ws *ws;                         /* NULL before an upgrade */
	struct sc_deflate *deflate;               /* NULL without permessage-deflate */
	uint64_t messages_in;
	size_t held, weighed;                     /* kept for it by the user; counted of it in stats.memory_bytes */
	int64_t opened_us;
};

static inline enum sc_conn_state sc_conn_state(const struct sc_conn *conn)
{
	return conn->http.state > SC_HTTP_ACTIVE ? SC_CONN_DONE : conn->state;
}

struct sc_server {
	struct sc_http_server *http;
	struct sc_server_options options;
	struct sc_access access;                  /* its lists are parts of `texts` */
	struct sc_server_hooks hooks;
	void *arg;
	char **texts;                             /* copies for options */
	size_t text_count;
	struct sc_listen_list listeners;
	struct sc_ws_pool *pool;
	struct sc_server_stats stats;             /* without those of `http` */
};

static inline bool sc_server_over_memory(const struct sc_server *s)
{
	return s->options.memory_max_bytes && s->stats.memory_bytes > s->options.memory_max_bytes;
}

/* server_http.c */
extern const struct sc_http_hooks sc_server_http_hooks;

/* server_ws.c */
void sc_conn_input(struct sc_conn *conn);                /* a WebSocket's input, until it is paused */
void sc_conn_keepalive(struct sc_conn *conn);            /* the timer of an open WebSocket has expired */

/* server_conn.c */
void sc_conn_output(struct sc_conn *conn);               /* sends, and calls `writable` if that is due */
void sc_conn_kill(struct sc_conn *conn, int code);       /* dead, to be freed in its turn */
void sc_conn_finish(struct sc_conn *conn);               /* send what is there, then linger, then end */
/* OPEN or STREAM: time-outs of that */
void sc_conn_open(struct sc_conn *conn, enum sc_conn_state state);
void sc_conn_weigh(struct sc_conn *conn);                /* what it holds has changed */

#endif
