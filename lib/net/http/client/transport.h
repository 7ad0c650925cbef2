/*
 * net/http/client/transport.h: a client's byte stream to the server of a URL, through the proxy and
 * TLS that apply. It never blocks; the caller watches `fd` and sets the time limits.
 *
 * Owns      the socket and everything else in the struct, except `tls_context` and `server_name`.
 * Errors    those of net/dial.h, net/tls.h and proxy.h.
 * Safety    the loop's thread.
 *
 * Order of calls: route, dial, start (from the dial's callback), advance until the state is READY.
 */
#ifndef SC_NET_HTTP_CLIENT_TRANSPORT_H
#define SC_NET_HTTP_CLIENT_TRANSPORT_H

#include "net/dial.h"
#include "net/http/client/proxy.h"
#include "net/tls.h"

#define SC_TRANSPORT_WHERE 640

enum sc_transport_state {
	SC_TRANSPORT_DIAL,
	SC_TRANSPORT_PROXY_TLS,
	SC_TRANSPORT_PROXY,
	SC_TRANSPORT_TLS,
	SC_TRANSPORT_READY,
};

struct sc_transport { /* zero it, set fd to -1 and initialize `out` */
	struct sc_tls_context *tls_context; /* set by the caller if the URL or the proxy uses TLS */
	const char *server_name;            /* set by the caller; NULL for the URL's host */
	const char *broken_address;         /* may be set by the caller; see sc_dial_new */
	bool scheme_proven;                 /* set by the caller once the URL has worked */
	struct sc_bytes out;                /* the caller appends, sc_transport_flush sends */
	size_t out_at;

	enum sc_transport_state state;
	struct sc_url url;
	struct sc_proxy proxy;
	char where[SC_TRANSPORT_WHERE];     /* "host:port through proxy host:port" */
	struct sc_dial *dial;
	int fd;
	bool is_pipe;                       /* set by the caller with `fd`, in place of a dial */
	struct sc_tls *proxy_tls, *tls, *top; /* top: the one to talk through, or NULL */
	struct sc_proxy_talk talk;
	bool read_wants_write, write_wants_read;
	bool heard;                         /* the server has sent something */
	bool final;                         /* a retry would fail in the same way */
};

/* PROXY: NULL to follow the environment, "" for none. */
int sc_transport_route(struct sc_transport *t, const char *url, const char *proxy, struct sc_err *err);
int sc_transport_dial(struct sc_transport *t, struct sc_loop *loop, sc_dial_done *done, void *arg, struct sc_err *err);
int sc_transport_start(struct sc_transport *t, int fd, struct sc_err *err);
int sc_transport_advance(struct sc_transport *t, struct sc_err *err);
/* Describes the step at which LIMIT_MS ran out. */
void sc_transport_timed_out(const struct sc_transport *t, int64_t limit_ms, struct sc_err *err);

ssize_t sc_transport_read(struct sc_transport *t, void *data, size_t size, struct sc_err *err); /* as sc_tls_read */
int sc_transport_flush(struct sc_transport *t, struct sc_err *err);

static inline size_t sc_transport_unsent(const struct sc_transport *t)
{
	return t->out.len - t->out_at;
}

void sc_transport_close(struct sc_transport *t); /* only the dial or the socket */
void sc_transport_done(struct sc_transport *t);

/* scheme.c: recognizes a peer that uses TLS where the URL says it does not, or the reverse. */

/* Fails if RESPONSE, the first from this peer, shows that it expects TLS. */
int sc_scheme_check(struct sc_transport *t, struct sc_span response, struct sc_err *err);
/* ERR is from a failed TLS handshake: adds advice if the peer did not speak TLS. */
void sc_scheme_refused(struct sc_transport *t, struct sc_err *err);
/* ERR ended the connection: adds advice if the scheme may be the cause. */
void sc_scheme_doubt(const struct sc_transport *t, struct sc_err *err);

#endif
