/* net/http/server/conn.c: the byte stream of a connection, over an edge-triggered socket and TLS. */
#include <errno.h>
#include <linux/sockios.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include "net/http/server/server_internal.h"

enum {
	TURN_READ_BYTES = 4 * SC_HTTP_READ_BYTES, /* before other connections get a turn */
	TURN_SENDS = 16,                          /* likewise */
	TLS_RECORD_BYTES = 16384,
	/* Data waits one record at a time. Only a peer that requests key updates and reads nothing
	 * reaches this. */
	ENCRYPTED_MAX_BYTES = 65536,
	OUT_KEEP_BYTES = 4096,
};

void sc_http_conn_schedule(struct sc_http_conn *c)
{
	sc_task_queue(c->worker->loop, &c->task);
}

void sc_http_conn_enter(struct sc_http_conn *c, enum sc_http_state state)
{
	if (c->state == SC_HTTP_ABORTED)
		return;
	c->state = state;
	if (!c->in_turn)
		sc_http_conn_schedule(c);
}

void sc_http_conn_abort(struct sc_http_conn *c)
{
	c->readable = c->writable = false;
	sc_http_conn_enter(c, SC_HTTP_ABORTED);
}

/* The socket. It never blocks, so no call is interrupted. */

static size_t socket_read(void *arg, char *into, size_t size)
{
	struct sc_http_conn *c = arg;
	ssize_t n;

	if (!c->readable)
		return 0;
	if (c->turn_bytes >= TURN_READ_BYTES) {
		sc_http_conn_schedule(c);
		return 0;
	}
	n = recv(c->fd, into, size, MSG_DONTWAIT);
	if (n < 0 && errno != EAGAIN)
		sc_http_conn_abort(c);
	if (n <= 0) {
		c->readable = false;
		c->eof = n == 0;
		return 0;
	}
	/* A short read empties the socket, and new data brings a new edge. An end of input that was
	 * already reported does not. */
	c->readable = (size_t)n == size || c->input_ends;
	c->turn_bytes += (size_t)n;
	c->bytes_in += (size_t)n;
	sc_http_count(&c->worker->bytes_in, (size_t)n);
	return (size_t)n;
}

/* N is the result of send(2) or sendmsg(2). */
static size_t record_send(struct sc_http_conn *c, ssize_t n)
{
	if (n < 0) {
		c->writable = false;
		if (errno != EAGAIN && errno != ENOBUFS)
			sc_http_conn_abort(c);
		return 0;
	}
	c->bytes_out += (size_t)n;
	sc_http_count(&c->worker->bytes_out, (size_t)n);
	return (size_t)n;
}

static size_t socket_write(struct sc_http_conn *c, const char *data, size_t len)
{
	size_t n;

	if (!c->writable || len == 0)
		return 0;
	n = record_send(c, send(c->fd, data, len, MSG_NOSIGNAL | MSG_DONTWAIT));
	c->writable = n == len;
	return n;
}

/* Removes N bytes from the front of PARTS. Returns how many parts are now empty at the front. */
static size_t consume(struct iovec *parts, size_t count, size_t n)
{
	size_t i = 0;

	for (; i < count && n >= parts[i].iov_len; i++) {
		n -= parts[i].iov_len;
		parts[i].iov_len = 0;
	}
	if (i < count)
		parts[i] = (struct iovec){ (char *)parts[i].iov_base + n, parts[i].iov_len - n };
	return i;
}

/* A short write is retried: its cause may be an unreadable page of a mapped file, which only the
 * next call reports. */
static size_t socket_writev(struct sc_http_conn *c, struct iovec *parts, size_t count)
{
	size_t total = 0, at = 0;

	for (int i = 0; i < TURN_SENDS && at < count && c->writable; i++) {
		struct msghdr message = { .msg_iov = parts + at, .msg_iovlen = count - at };
		size_t n = record_send(c, sendmsg(c->fd, &message, MSG_NOSIGNAL | MSG_DONTWAIT));

		at += consume(parts + at, count - at, n);
		total += n;
	}
	if (at < count && c->writable)
		sc_http_conn_schedule(c);
	return total;
}

/* TLS. Records that the socket refuses are queued, so a TLS write never has to be repeated. */

static bool flush_encrypted(struct sc_http_conn *c)
{
	if (c->encrypted.len == 0)
		return true;
	sc_bytes_drop(&c->encrypted, socket_write(c, c->encrypted.data, c->encrypted.len));
	if (c->encrypted.len == 0)
		sc_bytes_done(&c->encrypted);
	return c->encrypted.len == 0;
}

static void write_encrypted(void *arg, const char *data, size_t len)
{
	struct sc_http_conn *c = arg;
	size_t n = flush_encrypted(c) ? socket_write(c, data, len) : 0;

	if (sc_bytes_put(&c->encrypted, data + n, len - n) < 0)
		sc_http_conn_abort(c);
}

int sc_http_conn_start_tls(struct sc_http_conn *c, struct sc_tls_context *context)
{
	static const struct sc_tls_transport transport = { socket_read, write_encrypted };
	int rc = sc_tls_accept(context, c->fd, &c->tls, NULL);

	if (rc < 0)
		return rc;
	sc_tls_set_transport(c->tls, &transport, c);
	sc_bytes_init(&c->encrypted, ENCRYPTED_MAX_BYTES);
	c->handshaking = true;
	return 0;
}

bool sc_http_conn_handshake(struct sc_http_conn *c)
{
	int rc = sc_tls_handshake(c->tls, NULL);

	if (sc_tls_heard(c->tls) == SC_TLS_FOREIGN) {
		c->worker->server->tls_failures++;
		sc_tls_free(c->tls);
		c->tls = NULL;
		c->handshaking = false;
		return false;
	}
	if (rc == 0) {
		c->handshaking = false;
	} else if (rc != SC_TLS_READ || c->eof) {
		c->worker->server->tls_failures += !c->eof;
		sc_http_conn_abort(c);
	}
	return true;
}

/* Input. */

size_t sc_http_conn_read_into(struct sc_http_conn *c, char *into, size_t size)
{
	ssize_t n;

	if (c->state == SC_HTTP_ABORTED)
		return 0;
	n = c->tls ? sc_tls_read(c->tls, into, size, NULL) : (ssize_t)socket_read(c, into, size);
	if (n > 0)
		return c->state == SC_HTTP_ABORTED ? 0 : (size_t)n;
	if (c->eof || (c->tls && n != SC_TLS_READ))
		sc_http_conn_abort(c);
	return 0;
}

size_t sc_http_conn_read(struct sc_http_conn *c, char **ret_data)
{
	*ret_data = c->worker->input;
	return sc_http_conn_read_into(c, *ret_data, SC_HTTP_READ_BYTES);
}

bool sc_http_conn_discard(struct sc_http_conn *c)
{
	sc_bytes_done(&c->in);
	while (socket_read(c, c->worker->input, SC_HTTP_READ_BYTES) > 0)
		continue;
	return !c->eof;
}

/* Output. */

static size_t write_through(struct sc_http_conn *c, const char *data, size_t len)
{
	size_t done = 0;

	if (!c->tls)
		return socket_write(c, data, len);
	while (done < len && c->writable && flush_encrypted(c)) {
		size_t part = len - done < TLS_RECORD_BYTES ? len - done : TLS_RECORD_BYTES;
		ssize_t n = sc_tls_write(c->tls, data + done, part, NULL);

		if (n < 0)
			sc_http_conn_abort(c);
		else
			done += (size_t)n;
	}
	return done;
}

/* Removes up to N sent bytes from `out`; returns the rest of N. */
static size_t drop_sent(struct sc_http_conn *c, size_t n)
{
	size_t own = n < c->out.len ? n : c->out.len;

	sc_bytes_drop(&c->out, own);
	/* The buffer is kept only for a next response: upgraded connections are many, and idle. */
	if (c->out.len == 0 && (c->exchange.close || c->out.cap > OUT_KEEP_BYTES))
		sc_bytes_done(&c->out);
	return n - own;
}

size_t sc_http_conn_writev(struct sc_http_conn *c, const struct iovec *parts, size_t count)
{
	struct iovec all[1 + SC_HTTP_PARTS_MAX];
	size_t total = 0;

	all[0] = (struct iovec){ c->out.data, c->out.len };
	memcpy(all + 1, parts, count * sizeof(*parts));
	if (!c->tls)
		return drop_sent(c, socket_writev(c, all, 1 + count));
	for (size_t i = 0; i <= count && c->writable; i++)
		total += write_through(c, all[i].iov_base, all[i].iov_len);
	return drop_sent(c, total);
}

static bool has_borrowed(const struct sc_http_conn *c)
{
	return c->borrowed[0].iov_len > 0 || c->borrowed[1].iov_len > 0;
}

static bool has_output(const struct sc_http_conn *c)
{
	return c->out.len > 0 || c->encrypted.len > 0 || has_borrowed(c);
}

bool sc_http_conn_flush(struct sc_http_conn *c)
{
	if (!flush_encrypted(c))
		return false;
	if (has_borrowed(c))
		(void)consume(c->borrowed, 2, sc_http_conn_writev(c, c->borrowed, 2));
	else if (c->out.len > 0)
		(void)drop_sent(c, write_through(c, c->out.data, c->out.len));
	return !has_output(c) && c->state != SC_HTTP_ABORTED;
}

size_t sc_http_conn_write(struct sc_http_conn *c, const void *data, size_t len)
{
	return sc_http_conn_flush(c) ? write_through(c, data, len) : 0;
}

enum sc_http_flow sc_http_conn_flow(struct sc_http_conn *c)
{
	int64_t before = c->acked;
	int queued = 0;

	if (ioctl(c->fd, SIOCOUTQ, &queued) < 0)
		queued = 0;
	c->acked = (int64_t)c->bytes_out - queued;
	if (queued == 0 && !has_output(c))
		return SC_HTTP_FLOW_IDLE;
	return c->acked > before ? SC_HTTP_FLOW_MOVING : SC_HTTP_FLOW_STALLED;
}
