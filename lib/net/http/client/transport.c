/* net/http/client/transport.c: see net/http/client/transport.h. */
#include "net/http/client/transport.h"

#include <errno.h>
#include <stdio.h>
#include <unistd.h>

#include "base/file.h"

enum { COMPACT_AT = 1 << 20, PROXY_READ_BYTES = 16384 };

/* Converts the result of recv or send to that of sc_tls_read or sc_tls_write. */
static ssize_t socket_result(ssize_t n, int would_block, struct sc_err *err)
{
	if (n >= 0)
		return n;
	if (errno == EAGAIN || errno == EINTR)
		return would_block;
	return sc_err_sys(err, SC_E_UNAVAILABLE, errno, "lost the connection to");
}

static ssize_t read_plain(const struct sc_transport *t, void *data, size_t size)
{
	return t->is_pipe ? read(t->fd, data, size) : recv(t->fd, data, size, 0);
}

ssize_t sc_transport_read(struct sc_transport *t, void *data, size_t size, struct sc_err *err)
{
	ssize_t n = t->top ? sc_tls_read(t->top, data, size, err)
			   : socket_result(read_plain(t, data, size), SC_TLS_READ, err);

	t->read_wants_write = n == SC_TLS_WRITE;
	t->heard |= n > 0 && t->state == SC_TRANSPORT_READY;
	return n;
}

int sc_transport_flush(struct sc_transport *t, struct sc_err *err)
{
	size_t len;

	while ((len = sc_transport_unsent(t)) > 0) {
		const char *data = t->out.data + t->out_at;
		ssize_t n = t->top ? sc_tls_write(t->top, data, len, err)
				   : socket_result(send(t->fd, data, len, MSG_NOSIGNAL),
						   SC_TLS_WRITE, err);

		t->write_wants_read = n == SC_TLS_READ;
		if (n == SC_TLS_READ || n == SC_TLS_WRITE)
			break;
		if (n < 0)
			return (int)n;
		t->out_at += (size_t)n;
	}
	if (len == 0 || t->out_at >= COMPACT_AT) {
		sc_bytes_drop(&t->out, t->out_at);
		t->out_at = 0;
	}
	return 0;
}

int sc_transport_route(struct sc_transport *t, const char *url, const char *proxy,
		       struct sc_err *err)
{
	char at[300];
	size_t n;
	int rc = sc_url_parse(url, &t->url, err);

	if (rc < 0)
		return rc;
	if (!t->url.socket)
		rc = proxy ? sc_proxy_parse(proxy, &t->proxy, err)
			   : sc_proxy_from_env(&t->url, &t->proxy, err);
	sc_url_where(&t->url, t->where, sizeof(t->where));
	if (rc < 0 || t->proxy.kind == SC_PROXY_NONE)
		return rc;
	sc_url_where(&t->proxy.url, at, sizeof(at));
	n = strlen(t->where);
	snprintf(t->where + n, sizeof(t->where) - n, " through proxy %s", at);
	return 0;
}

int sc_transport_dial(struct sc_transport *t, struct sc_loop *loop, sc_dial_done *done, void *arg,
		      struct sc_err *err)
{
	const struct sc_url *to = t->proxy.kind == SC_PROXY_NONE ? &t->url : &t->proxy.url;

	return sc_dial_new(loop, to->host, to->port, to->socket, t->broken_address, done, arg,
			   &t->dial, err);
}

/* Enters the next state that applies to this URL and proxy. */
static int next_step(struct sc_transport *t, struct sc_err *err)
{
	int rc = 0;

	if (t->state < SC_TRANSPORT_PROXY_TLS && t->proxy.url.tls) {
		t->state = SC_TRANSPORT_PROXY_TLS;
		rc = sc_tls_new(t->tls_context, t->proxy.url.host, t->fd, NULL, &t->proxy_tls, err);
	} else if (t->state < SC_TRANSPORT_PROXY && t->proxy.kind != SC_PROXY_NONE) {
		t->state = SC_TRANSPORT_PROXY;
		rc = sc_proxy_begin(&t->talk, &t->proxy, t->url.host, t->url.port, err);
	} else if (t->state < SC_TRANSPORT_TLS && t->url.tls) {
		t->state = SC_TRANSPORT_TLS;
		rc = sc_tls_new(t->tls_context, t->server_name ? t->server_name : t->url.host,
				t->fd, t->proxy_tls, &t->tls, err);
	} else {
		t->state = SC_TRANSPORT_READY;
	}
	t->top = t->tls ? t->tls : t->proxy_tls;
	return rc;
}

int sc_transport_start(struct sc_transport *t, int fd, struct sc_err *err)
{
	sc_transport_close(t);
	t->fd = fd;
	return next_step(t, err);
}

/* This and talk return 0 after progress, SC_TLS_READ or SC_TLS_WRITE, or a failure. */
static int shake(struct sc_transport *t, struct sc_err *err)
{
	int rc = sc_tls_handshake(t->top, err);

	t->read_wants_write = rc == SC_TLS_WRITE;
	if (rc == 0)
		return next_step(t, err);
	if (rc != SC_TLS_READ && rc != SC_TLS_WRITE) {
		t->final = sc_tls_untrusted(t->top);
		sc_scheme_refused(t, err);
	}
	return rc;
}

static int talk(struct sc_transport *t, struct sc_err *err)
{
	char in[PROXY_READ_BYTES];
	size_t used = 0;
	ssize_t n;
	int rc;

	if (sc_bytes_put(&t->out, t->talk.out.data, t->talk.out.len) < 0)
		return sc_err_nomem(err, "cannot build the proxy request");
	sc_bytes_wipe(&t->talk.out);
	rc = sc_transport_flush(t, err);
	n = rc < 0 ? rc : sc_transport_read(t, in, sizeof(in), err);
	if (n == 0)
		return sc_err_set(err, SC_E_UNAVAILABLE, "cannot open a WebSocket at",
				  "the connection ended before the proxy's response");
	rc = n < 0 ? (int)n : sc_scheme_check(t, sc_span(in, (size_t)n), err);
	if (rc == 0)
		rc = sc_proxy_feed(&t->talk, in, (size_t)n, &used, err);
	if (rc == 1 && used < (size_t)n)
		return sc_err_set(err, SC_E_PROTOCOL, "cannot use the proxy",
				  "it sent unexpected data after its response");
	return rc == 1 ? next_step(t, err) : rc;
}

int sc_transport_advance(struct sc_transport *t, struct sc_err *err)
{
	int rc = 0;

	while (rc == 0 && t->state != SC_TRANSPORT_READY)
		rc = t->state == SC_TRANSPORT_PROXY ? talk(t, err) : shake(t, err);
	return rc == SC_TLS_READ || rc == SC_TLS_WRITE ? 0 : rc;
}

void sc_transport_timed_out(const struct sc_transport *t, int64_t limit_ms, struct sc_err *err)
{
	static const char *const steps[] = {
		[SC_TRANSPORT_DIAL] = "to connect",
		[SC_TRANSPORT_PROXY_TLS] = "for TLS with the proxy",
		[SC_TRANSPORT_PROXY] = "for the proxy's response",
		[SC_TRANSPORT_TLS] = "for TLS",
	};
	const bool looks_up = sc_dial_is_looking_up(t->dial);

	sc_err_set(err, SC_E_TIMEOUT, "cannot connect to", "timed out after %lld ms waiting %s",
		   (long long)limit_ms, looks_up ? "for the look-up of its name" : steps[t->state]);
	if (looks_up)
		sc_err_next(err, "check the DNS settings, or raise --connect-timeout");
}

void sc_transport_close(struct sc_transport *t)
{
	sc_dial_free(t->dial);
	t->dial = NULL;
	sc_close(&t->fd);
}

void sc_transport_done(struct sc_transport *t)
{
	sc_tls_free(t->tls);
	sc_tls_free(t->proxy_tls);
	sc_transport_close(t);
	sc_proxy_talk_done(&t->talk);
	sc_bytes_wipe(&t->out);
	sc_proxy_done(&t->proxy);
	sc_url_done(&t->url);
}
