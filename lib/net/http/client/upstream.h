/*
 * net/http/client/upstream.h: requests that a server relays to another, over reused connections.
 *
 * Owns      a pool owns its idle connections; an open one is the caller's until sc_upstream_close.
 * Errors    those of transport.h and httpanswer.h.
 * Safety    a pool and its connections stay in the thread of its loop. Pools may share TLS settings.
 * Source    RFC 9112, section 9.
 *
 * Nothing is read unless the caller asks, so a slow recipient slows the sender. Time limits and
 * retries are the caller's. No proxy is used.
 */
#ifndef SC_NET_HTTP_CLIENT_UPSTREAM_H
#define SC_NET_HTTP_CLIENT_UPSTREAM_H

#include <pthread.h>
#include <sys/queue.h>

#include "net/http/client/httpanswer.h"
#include "net/loop/loop.h"
#include "net/tls.h"

struct sc_upstream;

struct sc_upstream_tls { /* initialize `lock`; free `context` after the pools */
	pthread_mutex_t lock;
	struct sc_tls_context *context;
};

/* Any thread. Reads FILES for new connections; on failure the previous ones stay in use. */
int sc_upstream_tls_load(struct sc_upstream_tls *tls, const struct sc_tls_files *files,
			 struct sc_err *err);

struct sc_upstream_pool { /* zero it and set the first three members */
	struct sc_loop *loop;
	struct sc_upstream_tls *tls;
	int64_t idle_ms; /* less than the other server's own limit */
	LIST_HEAD(, sc_upstream) idle;
	size_t idle_count;
};

/* After the loop has been freed. */
void sc_upstream_pool_done(struct sc_upstream_pool *pool);

struct sc_upstream_request {
	const char *url;
	struct sc_span head; /* copied */
	struct sc_span body; /* borrowed until sc_upstream_close */
	/* From the loop: call sc_upstream_step. */
	void (*ready)(void *arg);
	/* From sc_upstream_step; they must not close the connection. */
	void (*response)(void *arg, const struct sc_httpanswer *response);
	void (*data)(void *arg, struct sc_span piece);
	void *arg;
};

int sc_upstream_open(struct sc_upstream_pool *pool, const struct sc_upstream_request *request,
		     struct sc_upstream **ret_upstream, struct sc_err *err);

enum {
	SC_UPSTREAM_BLOCKED, /* only after this is a call of `ready` guaranteed */
	SC_UPSTREAM_MOVED,
	SC_UPSTREAM_COMPLETE,
};
/* Sends and receives at most 64 KiB each. Returns one of the above, or an error. */
int sc_upstream_step(struct sc_upstream *upstream, struct sc_err *err);
const char *sc_upstream_url(const struct sc_upstream *upstream);
/* False as long as the server cannot have received any of the request. */
bool sc_upstream_sent(const struct sc_upstream *upstream);
/* Whether the response is chunked and `data` has received only whole chunks. */
bool sc_upstream_between_chunks(const struct sc_upstream *upstream);
/* Returns the connection to its pool if the exchange was complete. Accepts NULL. */
void sc_upstream_close(struct sc_upstream *upstream);

#endif
