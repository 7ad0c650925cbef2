/*
 * tests/bench/crowdbench.c: TLS subscribers that connect at once, with sc-sub's time limits and
 * backoff.
 *
 * One process stands for many machines, and must be faster than the server. It prepares each
 * ClientHello beforehand and reuses it until it gets a response, accepts any certificate, and
 * discards each subscriber's rows once a second, without decrypting them.
 */
#include "bench.h"

#include <openssl/ssl.h>

#include "base/file.h"
#include "net/loop/task.h"
#include "net/tls_internal.h"

enum {
	CONNECT_MS = 10000,
	UPGRADE_MS = 10000,
	BACKOFF_FIRST_MS = 1000,
	BACKOFF_MAX_MS = 30000,
	DISCARD_MS = 1000,
};

struct client {
	enum { BACKING_OFF, CONNECTING, HANDSHAKING, UPGRADING, SUBSCRIBED } state;
	int fd;
	int backoff_ms;
	struct sc_tls *tls;
	struct buf hello;
	struct sc_watch *watch;
	struct sc_timer *timer;
};

static struct sc_loop *loop;
static struct sc_tls_context *context;
static struct sockaddr_in server = { .sin_family = AF_INET };
static char request[1024];
static size_t request_len;
static size_t wanted, subscribed, attempts, timeouts;
static uint64_t discarded_bytes;
static struct gen jitter;

static size_t read_encrypted(void *arg, char *into, size_t size)
{
	struct client *c = arg;
	ssize_t n = c->state == BACKING_OFF ? 0 : recv(c->fd, into, size, 0);

	return n > 0 ? (size_t)n : 0;
}

/* These few bytes fit into the socket's buffer, and on_socket learns of an error. */
static void write_encrypted(void *arg, const char *data, size_t len)
{
	struct client *c = arg;

	if (c->state == BACKING_OFF)
		buf_put(&c->hello, data, len);
	else
		(void)!send(c->fd, data, len, MSG_NOSIGNAL);
}

static void prepare_hello(struct client *c)
{
	static const struct sc_tls_transport transport = { read_encrypted, write_encrypted };

	sc_tls_free(c->tls);
	c->hello.n = 0;
	if (sc_tls_new(context, "127.0.0.1", -1, NULL, &c->tls, NULL) < 0)
		die("out of memory");
	sc_tls_set_transport(c->tls, &transport, c);
	if (sc_tls_handshake(c->tls, NULL) != SC_TLS_READ)
		die("cannot begin a handshake");
}

static void send_hello(struct client *c)
{
	if (send(c->fd, c->hello.p, c->hello.n, MSG_NOSIGNAL) > 0)
		c->state = HANDSHAKING;
}

static void back_off(struct client *c)
{
	int64_t thousandths = 100 + (int64_t)(gen_rand(&jitter) % 901);

	sc_watch_free(c->watch);
	sc_close(&c->fd);
	c->state = BACKING_OFF;
	if (sc_tls_heard(c->tls) != SC_TLS_NOTHING)
		prepare_hello(c);
	sc_timer_start(c->timer, c->backoff_ms * thousandths / 1000);
	c->backoff_ms = c->backoff_ms < BACKOFF_MAX_MS / 2 ? 2 * c->backoff_ms : BACKOFF_MAX_MS;
}

static void shake_hands(struct client *c)
{
	int rc = sc_tls_handshake(c->tls, NULL);

	if (rc == SC_TLS_READ)
		return;
	if (rc < 0 || sc_tls_write(c->tls, request, request_len, NULL) != (ssize_t)request_len) {
		back_off(c);
		return;
	}
	c->state = UPGRADING;
	sc_timer_start(c->timer, UPGRADE_MS);
}

static void read_response(struct client *c)
{
	char status[sizeof("HTTP/1.1 101")] = "";
	ssize_t n = sc_tls_read(c->tls, status, sizeof(status) - 1, NULL);

	if (n == SC_TLS_READ)
		return;
	if (n <= 0) {
		back_off(c);
		return;
	}
	if (strcmp(status, "HTTP/1.1 101") != 0)
		die("the server responded with %s", status);
	sc_watch_free(c->watch);
	sc_tls_free(c->tls);
	c->state = SUBSCRIBED;
	sc_timer_start(c->timer, DISCARD_MS);
	if (++subscribed == wanted)
		sc_loop_stop(loop);
}

static void on_socket(void *arg, int events)
{
	struct client *c = arg;

	if (events & SC_ENDS)
		back_off(c);
	else if (c->state == CONNECTING)
		send_hello(c);
	else if (c->state == HANDSHAKING)
		shake_hands(c);
	else
		read_response(c);
}

static void dial(struct client *c)
{
	const int one = 1;

	c->fd = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	if (c->fd < 0 || setsockopt(c->fd, IPPROTO_TCP, TCP_NODELAY, &one, sizeof(one)) < 0)
		die("socket: %s", strerror(errno));
	if (connect(c->fd, (struct sockaddr *)&server, sizeof(server)) < 0 && errno != EINPROGRESS)
		die("connect: %s", strerror(errno));
	if (sc_watch_new(loop, c->fd, SC_READABLE | SC_WRITABLE | SC_EDGE, on_socket, c, &c->watch,
			 NULL) < 0)
		die("out of memory");
	attempts++;
	c->state = CONNECTING;
	sc_timer_start(c->timer, CONNECT_MS);
	send_hello(c);
}

static void discard_rows(struct client *c)
{
	static char rows[1 << 20];
	ssize_t n = recv(c->fd, rows, sizeof(rows), MSG_TRUNC);

	if (n > 0)
		discarded_bytes += (uint64_t)n;
	else if (n == 0 || errno != EAGAIN)
		die("a subscriber was disconnected");
	sc_timer_start(c->timer, DISCARD_MS);
}

static void on_timer(void *arg)
{
	struct client *c = arg;

	if (c->state == BACKING_OFF) {
		dial(c);
	} else if (c->state == SUBSCRIBED) {
		discard_rows(c);
	} else {
		timeouts++;
		back_off(c);
	}
}

int main(int argc, char **argv)
{
	const struct sc_tls_files files = { .insecure = true };
	struct client *clients;
	uint64_t began_ns;
	int port;

	if (argc != 4)
		die("usage: crowdbench PORT PATH SUBSCRIBERS");
	port = (int)num_arg("PORT", argv[1]);
	server.sin_port = htons((uint16_t)port);
	server.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
	request_len = ws_request(request, sizeof(request), argv[2], port);
	wanted = (size_t)num_arg("SUBSCRIBERS", argv[3]);
	gen_init(&jitter, FMT_FILL, 0, 0, 1);
	raise_nofile();
	if (sc_loop_new(&loop, NULL) < 0 || sc_tls_context_new(&files, &context, NULL) < 0)
		die("cannot start");
	/* OpenSSL's default. A system may prefer a slower group, which would overload this process. */
	if (SSL_CTX_set1_groups_list(sc_tls_context_ssl(context), "X25519") != 1)
		die("cannot use X25519");
	clients = xrealloc(NULL, wanted * sizeof(*clients));
	for (size_t i = 0; i < wanted; i++) {
		clients[i] = (struct client){ .backoff_ms = BACKOFF_FIRST_MS };
		if (sc_timer_new(loop, on_timer, &clients[i], &clients[i].timer, NULL) < 0)
			die("out of memory");
		prepare_hello(&clients[i]);
		sc_timer_start(clients[i].timer, 0);
	}
	began_ns = now_ns();
	if (sc_loop_run(loop, NULL) < 0)
		die("cannot wait for events");
	printf("{\"secs\":%.3f,\"attempts\":%zu,\"timeouts\":%zu,\"bytes\":%" PRIu64
	       ",\"cpu_s\":%.3f}\n",
	       (double)(now_ns() - began_ns) / 1e9, attempts, timeouts, discarded_bytes,
	       self_cpu_s());
	free(clients);
	return 0;
}
