/*
 * net/http/server/conn.h: one connection of the HTTP server: its byte stream, request and response.
 *
 * Owns      the server owns a connection, from the `open` hook until `closed` returns.
 * Units     bytes and ms.
 * Errors    none are returned. A failed read, write or allocation aborts the connection, and all
 *           functions accept an aborted connection.
 * Safety    the thread of the connection's worker. No function here calls a hook.
 * Source    RFC 9110, RFC 9112.
 *
 * The server reads a request head and makes the connection ACTIVE. The handler then has control
 * until it calls sc_http_finish. It may respond at once, wait, stream a body, or switch protocols:
 * an upgraded connection stays ACTIVE, and its handler uses the byte stream directly.
 */
#ifndef SC_NET_HTTP_SERVER_CONN_H
#define SC_NET_HTTP_SERVER_CONN_H

#include <sys/queue.h>
#include <sys/uio.h>

#include "net/http/chunks.h"
#include "net/http/http.h"
#include "net/loop/task.h"

enum { SC_HTTP_PARTS_MAX = 512 }; /* of one sc_http_conn_writev */

enum sc_http_state {
	SC_HTTP_HEAD,      /* TLS handshake, request head, or idle between requests */
	SC_HTTP_BODY,      /* reading the request body */
	SC_HTTP_ACTIVE,    /* the handler has control */
	SC_HTTP_FINISHING, /* sending the rest of the response */
	SC_HTTP_LINGERING, /* discarding input, so that a reset does not destroy the response */
	SC_HTTP_ABORTED,   /* freed at the end of its turn */
};

/* The framing of the current request and its response. */
struct sc_http_exchange {
	const char *error;     /* why the request must get 400, or NULL */
	uint64_t length;       /* Content-Length */
	bool chunked;          /* the request body */
	bool expects_continue;
	bool http10;
	bool head_only;        /* a HEAD request */
	bool close;            /* the connection ends after this response; the handler may set it */

	/* Private. */
	struct sc_bytes *body;
	uint64_t body_left;
	struct sc_chunks chunks;
};

/* The first member of the handler's own connection structure. */
struct sc_http_conn {
	enum sc_http_state state;
	int fd;                 /* a handler that closes it frees `watch` first and clears both */
	struct sc_watch *watch;
	struct sc_tls *tls;     /* or NULL */
	struct sc_timer *timer; /* the handler's, from `request` until the response is sent */
	bool writable;          /* the socket was not full at the last write */
	bool input_ends;        /* the peer has shut down its side; input may remain */
	bool hangup;            /* the connection broke since the last turn */
	bool in_turn;
	bool woken;             /* by sc_http_conn_wake; the handler clears it */
	bool over_limit;        /* see over_limit_max in net/http/server/server.h */
	struct sc_bytes out;    /* queued output; the handler may append to it */
	struct sc_bytes in;     /* input that was read but not consumed */
	struct sc_bytes head;   /* the text of the request head; the handler may free it early */
	uint64_t bytes_in, bytes_out; /* on the socket */
	struct sc_http_exchange exchange;
	char peer[56];          /* as sc_listen_name */

	/* Private. */
	struct sc_http_worker *worker;
	struct sc_task task;
	TAILQ_ENTRY(sc_http_conn) link, wake_link;
	struct sc_peer *address;     /* its entry in the per-address limit, or NULL */
	struct iovec borrowed[2];    /* sent after `out`: a body, the end of its chunk */
	struct sc_bytes encrypted;   /* TLS records that the socket has not accepted */
	size_t scanned;              /* bytes of `in` searched for the end of the head */
	size_t turn_bytes;           /* read in this turn */
	int64_t acked;               /* bytes acknowledged at the last sc_http_conn_flow */
	bool readable, eof, handshaking;
	bool opened;                 /* the handler knows it */
	bool counted;                /* against the connection limit */
	bool suspended, wake_queued;
};

/* The byte stream (conn.c). */

/* Requests a turn: a call of the `run` hook if the connection is ACTIVE. */
void sc_http_conn_schedule(struct sc_http_conn *conn);
void sc_http_conn_abort(struct sc_http_conn *conn);
/* New input, after what `in` holds, in a buffer that the worker's connections share. Returns 0 if
 * there is none in this turn; only then is a turn for later input guaranteed. The end of the input
 * aborts the connection. */
size_t sc_http_conn_read(struct sc_http_conn *conn, char **ret_data);
/* Reads and drops input. False once it has ended. */
bool sc_http_conn_discard(struct sc_http_conn *conn);
/* Sends queued output. True if none is left; otherwise a turn follows when more can be sent. */
bool sc_http_conn_flush(struct sc_http_conn *conn);
/* Sends queued output and then DATA, without a copy. Returns how much of DATA was accepted. */
size_t sc_http_conn_write(struct sc_http_conn *conn, const void *data, size_t len);
/* The same for several parts, which share a system call with `out`. */
size_t sc_http_conn_writev(struct sc_http_conn *conn, const struct iovec *parts, size_t count);

enum sc_http_flow { SC_HTTP_FLOW_IDLE, SC_HTTP_FLOW_MOVING, SC_HTTP_FLOW_STALLED };
/* Whether output is in transit, and whether the peer has accepted any since the last call. */
enum sc_http_flow sc_http_conn_flow(struct sc_http_conn *conn);

/* The request body and the response (exchange.c). */

/* Fills a zeroed EXCHANGE from HEAD, as the server does before the `request` hook. */
void sc_http_read_framing(struct sc_http_exchange *exchange, const struct sc_http_head *head);
/* Appends the request body to INTO, or drops it if INTO is NULL. `run` follows when all is read. */
void sc_http_read_body(struct sc_http_conn *conn, struct sc_bytes *into);

/* Queues a copy of TEXT: header lines with their CRLF, or part of the body. */
void sc_http_put(struct sc_http_conn *conn, struct sc_span text);
void sc_http_put_status(struct sc_http_conn *conn, int status);
/* Omitted if VALUE is NULL. */
void sc_http_put_field(struct sc_http_conn *conn, const char *name, const char *value);
void sc_http_put_length(struct sc_http_conn *conn, uint64_t length);
/* Ends the head. CHUNKED: the body comes from sc_http_put_chunk. */
void sc_http_end_head(struct sc_http_conn *conn, bool chunked);
/* Queues BODY without a copy. Until it is flushed, it must stay valid and nothing may be queued. */
void sc_http_put_body(struct sc_http_conn *conn, struct sc_span body);
/* The same for one chunk; an empty one ends the body. HTTP/1.0 clients get the bare data. */
void sc_http_put_chunk(struct sc_http_conn *conn, struct sc_span data);
/* The response is complete. The server sends it, then reads the next request or closes. */
void sc_http_finish(struct sc_http_conn *conn);

#endif
