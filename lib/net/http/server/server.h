/*
 * net/http/server/server.h: the HTTP/1.1 server under sc-serve, sc-broker and sc-streams.
 *
 * Owns      its connections, threads and TLS context. The listening sockets, the hooks and all that
 *           the options point to stay the caller's.
 * Units     bytes and ms.
 * Errors    SC_E_CONFIG (certificates), SC_E_IO, SC_E_NOMEM.
 * Safety    call from the thread of the server's loop, except where noted. A connection belongs to
 *           one worker, and its hooks run in that worker's thread.
 * Source    RFC 9110, RFC 9112.
 *
 * The server accepts, applies connection limits, terminates TLS and frames messages. Routing, header
 * fields and error pages are the handler's, which acts through net/http/server/conn.h.
 */
#ifndef SC_NET_HTTP_SERVER_SERVER_H
#define SC_NET_HTTP_SERVER_SERVER_H

#include "cli/say.h"
#include "net/http/server/conn.h"
#include "net/listen.h"
#include "net/tls.h"

struct sc_http_server;

struct sc_http_hooks {
	/* WORKER is below options.threads, or 0. */
	void (*open)(void *arg, struct sc_http_conn *conn, unsigned worker);
	/* The spans of HEAD point into conn->head. Check conn->exchange.error. */
	void (*request)(struct sc_http_conn *conn, const struct sc_http_head *head);
	/* The head or the body is unreadable: respond with STATUS. */
	void (*malformed)(struct sc_http_conn *conn, int status, const char *why);
	/* After sc_http_read_body: up to LEN more bytes are about to be stored or dropped. To refuse
	 * them, finish a response that closes the connection. */
	void (*body)(struct sc_http_conn *conn, size_t len);
	/* A turn of an ACTIVE connection: after `request`, the body, a socket event or a wake-up. */
	void (*run)(struct sc_http_conn *conn);
	/* conn->timer has expired, in any state before LINGERING. A turn follows. */
	void (*expired)(struct sc_http_conn *conn);
	/* Optional. The kernel has the whole response. */
	void (*sent)(struct sc_http_conn *conn);
	/* Optional. The end of every turn that the connection survives. */
	void (*after_turn)(struct sc_http_conn *conn);
	/* The watch is freed before this, and the socket is closed after it. */
	void (*closed)(struct sc_http_conn *conn);
};

struct sc_http_options {
	const struct sc_http_hooks *hooks;
	void *arg;
	size_t conn_bytes;       /* of the handler's connection structure, which starts zeroed */
	unsigned threads;        /* workers with a loop each; 0: one worker on the server's loop */
	struct sc_tls_files tls; /* no certificate: no TLS */
	size_t head_max_bytes;
	int64_t head_ms;         /* for the TLS handshake and a request head */
	int64_t keep_alive_ms;   /* between requests; 0: one request per connection */
	int sndbuf_bytes;        /* SO_SNDBUF; 0: the kernel's default */
	int unsent_max_bytes;    /* TCP_NOTSENT_LOWAT; likewise */

	/* Limits, 0 for none. A connection beyond one is rejected without a call to any hook. */
	size_t connections_max, per_address_max;
	bool ipv6_by_network;    /* count a /64 as one address */
	bool spare_descriptors;  /* leave the last ones (an eighth, 8 to 128) to the process */
	struct sc_span rejection; /* the whole response to it; a TLS port just closes */
	/* So many connections beyond per_address_max reach the handler, marked `over_limit`. */
	size_t over_limit_max;
	/* So many connections, finished or rejected, may linger outside the limits. */
	size_t uncounted_max;
};

struct sc_http_stats {
	uint64_t connections; /* now; the others are totals */
	uint64_t accepted, rejected, accept_failures, tls_failures;
	uint64_t shed; /* closed without a TLS handshake, to shorten a long queue */
	uint64_t bytes_in, bytes_out; /* on the sockets */
	uint64_t body_bytes;          /* of request bodies that were stored */
};

int sc_http_server_new(struct sc_loop *loop, const struct sc_http_options *options,
		       struct sc_http_server **ret_server, struct sc_err *err);
/* Starts the workers and accepts from SOCKETS, which must stay open until shutdown or free. */
int sc_http_server_start(struct sc_http_server *server, const struct sc_listen_list *sockets,
			 struct sc_err *err);
/* Stops accepting and closes idle connections. The others are aborted after GRACE_MS; a second
 * call replaces that time. DONE runs once, when none is left, and may free the server. */
void sc_http_server_shutdown(struct sc_http_server *server, int64_t grace_ms,
			     void (*done)(void *arg), void *arg);
/* The same, without telling the service manager that the program is stopping. */
void sc_http_server_drain(struct sc_http_server *server, int64_t grace_ms, void (*done)(void *arg),
			  void *arg);
/* Aborts all connections and waits for the threads. Not from a hook. */
void sc_http_server_free(struct sc_http_server *server);
/*
 * Call it regularly. Reads the TLS files again, for new connections, if FORCED or if the last attempt
 * failed; until one succeeds the old ones stay in use. Also checks the certificate's dates. SAY, which
 * may be NULL, gets each change. True if the files were reloaded.
 */
bool sc_http_server_refresh_tls(struct sc_http_server *server, bool forced,
				void (*say)(enum sc_level level, const char *fields, const char *format, ...));
/* The last refresh found either problem. Any thread. */
bool sc_http_server_tls_unusable(const struct sc_http_server *server);
/* Any thread. */
void sc_http_server_stats(const struct sc_http_server *server, struct sc_http_stats *ret_stats);
/* Iterates over the connections of a server without threads, from and to NULL. */
struct sc_http_conn *sc_http_server_next(struct sc_http_server *server, struct sc_http_conn *conn);

/* Any thread, one wake-up at a time: sets conn->woken and gives the connection a turn. The handler
 * either suspends the connection or ensures in `closed` that no call follows. */
void sc_http_conn_wake(struct sc_http_conn *conn);
/* From a hook: drops a wake-up that has not been handled. */
void sc_http_conn_cancel_wake(struct sc_http_conn *conn);
/* From a hook of a server with threads: no turn, time-out or `closed` until the next wake-up. */
void sc_http_conn_suspend(struct sc_http_conn *conn);
/* From the `request` hook: the connection no longer counts against per_address_max. */
void sc_http_conn_exempt(struct sc_http_conn *conn);
/* From the `request` hook: sends options.rejection and closes, as for any connection beyond a limit. */
void sc_http_conn_reject(struct sc_http_conn *conn);
/* The loop of the connection's worker, which sc_http_server_free frees if the server has threads. */
struct sc_loop *sc_http_conn_loop(const struct sc_http_conn *conn);

#endif
