/*
 * net/http/server/server_internal.h: what the files of the HTTP server share.
 *
 * Owns      as net/http/server/server.h.
 * Units     bytes.
 * Errors    as net/http/server/server.h.
 * Safety    atomic members: any thread. Others: the thread of the structure's loop.
 * Source    our own.
 *
 * Each file calls only those after it: server.c accepts, worker.c runs connections, exchange.c
 * reads requests and writes responses, conn.c moves bytes.
 */
#ifndef SC_NET_HTTP_SERVER_SERVER_INTERNAL_H
#define SC_NET_HTTP_SERVER_SERVER_INTERNAL_H

#include <pthread.h>
#include <stdatomic.h>

#include "net/http/server/server.h"
#include "net/http/server/peers.h"

enum { SC_HTTP_READ_BYTES = 65536 };
enum { SC_HTTP_TURN_ACCEPTS = 64 };
enum sc_http_phase { SC_HTTP_SERVING, SC_HTTP_DRAINING, SC_HTTP_ABORTING, SC_HTTP_EXITING };

TAILQ_HEAD(sc_http_conns, sc_http_conn);

struct sc_http_worker {
	struct sc_http_server *server;
	struct sc_loop *loop;
	pthread_t thread;
	bool has_thread;
	enum sc_http_phase phase; /* the server's, as last seen */
	struct sc_http_conns conns;
	atomic_size_t conn_count; /* including new ones in `woken` */
	atomic_size_t new_count;  /* those new ones */
	size_t peak_count;        /* since memory was last returned to the system */
	_Atomic uint64_t bytes_in, bytes_out, body_bytes; /* see sc_http_count */
	char *input;              /* SC_HTTP_READ_BYTES */

	struct sc_wake *wake;
	pthread_mutex_t lock; /* of `woken` */
	struct sc_http_conns woken;
	atomic_size_t wakers; /* threads inside sc_http_conn_wake */
	atomic_bool probed;   /* the watchdog waits for its loop to respond */
};

struct sc_http_server {
	struct sc_loop *loop;
	struct sc_http_options options;
	struct sc_tls_context *tls; /* or NULL */
	int64_t tls_check_us;       /* monotonic: when the next refresh is due */
	atomic_bool tls_reload_failed, tls_out_of_date;
	struct sc_http_worker *workers;
	size_t worker_count;
	struct sc_http_listener *listeners;
	size_t listener_count;
	struct sc_timer *accept_timer;
	struct sc_wake *caught_up;     /* a worker's new_count fell below SC_HTTP_TURN_ACCEPTS */
	struct sc_timer *notify_timer; /* NULL without a service manager */
	int fd_limit;
	struct sc_peers peers;
	atomic_size_t counted, uncounted, over_limit; /* connections */
	_Atomic uint64_t accepted, rejected, accept_failures, tls_failures, shed;

	_Atomic enum sc_http_phase phase;
	struct sc_timer *grace_timer;
	struct sc_wake *emptied; /* a worker has no connection left */
	void (*done)(void *arg);
	void *done_arg;
};

/* Adds to a counter that only this thread writes, without a locked instruction. */
static inline void sc_http_count(_Atomic uint64_t *counter, uint64_t more)
{
	atomic_store_explicit(counter, atomic_load_explicit(counter, memory_order_relaxed) + more,
			      memory_order_relaxed);
}

/* worker.c */
int sc_http_worker_start(struct sc_http_worker *worker, struct sc_http_server *server,
			 struct sc_err *err);
/* The server must be EXITING. */
void sc_http_worker_stop(struct sc_http_worker *worker);
/* In the server's thread. */
void sc_http_worker_adopt(struct sc_http_worker *worker, struct sc_http_conn *conn);

/* exchange.c: each reads until the state changes or there is no input. */
void sc_http_receive_head(struct sc_http_conn *conn);
void sc_http_receive_body(struct sc_http_conn *conn);

/* conn.c */
int sc_http_conn_start_tls(struct sc_http_conn *conn, struct sc_tls_context *context);
/* Continues the handshake. False: the peer sends plain text, and TLS is now off. */
bool sc_http_conn_handshake(struct sc_http_conn *conn);
size_t sc_http_conn_read_into(struct sc_http_conn *conn, char *into, size_t size);
/* Changes the state, unless it is ABORTED, and ensures that a turn acts on it. */
void sc_http_conn_enter(struct sc_http_conn *conn, enum sc_http_state state);

#endif
