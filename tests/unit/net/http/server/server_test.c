/*
 * Goal    the HTTP server frames requests and responses, wakes suspended connections, applies its
 *         limits and drains, whatever its handler is.
 * Method  a small handler on two worker threads; raw loopback sockets compare exact bytes.
 */
#include <arpa/inet.h>
#include <pthread.h>
#include <stdatomic.h>
#include <unistd.h>

#include "../../../check.h"
#include "../../test_clock.h"
#include "net/http/server/server.h"

#define GET(PATH) "GET " PATH " HTTP/1.1\r\nHost: t\r\n\r\n"
#define POST "POST / HTTP/1.1\r\nHost: t\r\n"
#define OK(LENGTH, BODY) "HTTP/1.1 200 OK\r\nContent-Length: " #LENGTH "\r\n\r\n" BODY
#define REFUSAL(STATUS) \
	"HTTP/1.1 " STATUS "\r\nContent-Length: 0\r\nAllow: GET\r\nConnection: close\r\n\r\n"

enum { BODY_MAX = 8 << 20, WAIT_S = 60 };

struct client {
	struct sc_http_conn http;
	struct sc_span target;
	struct sc_bytes body;
};

static struct sc_loop *loop;
static struct sc_http_server *server;
static struct sc_listen_list sockets;
static struct sc_wake *stop_request;
static pthread_t thread;
static int64_t grace_ms;
static atomic_int open_count;
static _Atomic(struct sc_http_conn *) suspended;

/* The handler. */

static void on_open(void *arg, struct sc_http_conn *conn, unsigned worker)
{
	(void)arg;
	CHECK(worker < 2);
	sc_bytes_init(&((struct client *)conn)->body, BODY_MAX);
	open_count++;
}

static void refuse(struct sc_http_conn *conn, int status, const char *why)
{
	(void)why;
	conn->exchange.close = true;
	sc_http_put_status(conn, status);
	sc_http_put_field(conn, "Content-Type", NULL);
	sc_http_put_length(conn, 0);
	sc_http_put_field(conn, "Allow", "GET");
	sc_http_end_head(conn, false);
	sc_http_finish(conn);
}

static void on_request(struct sc_http_conn *conn, const struct sc_http_head *head)
{
	struct client *c = (struct client *)conn;

	c->target = head->target;
	sc_bytes_clear(&c->body);
	if (conn->exchange.error)
		refuse(conn, 400, NULL);
	else if (sc_span_is(head->method, "POST"))
		sc_http_read_body(conn, &c->body);
	else if (!sc_span_is(head->method, "GET"))
		refuse(conn, 405, NULL);
}

static void on_body(struct sc_http_conn *conn, size_t len)
{
	(void)len;
	if (conn->exchange.length > BODY_MAX)
		refuse(conn, 413, NULL);
}

static void on_run(struct sc_http_conn *conn)
{
	struct client *c = (struct client *)conn;

	if (sc_span_is(c->target, "/wait") && !conn->woken) {
		sc_http_conn_suspend(conn);
		suspended = conn;
		return;
	}
	conn->woken = false;
	sc_http_put_status(conn, 200);
	if (sc_span_is(c->target, "/chunks")) {
		sc_http_end_head(conn, true);
		sc_http_put_chunk(conn, SC_SPAN("0123456789"));
		CHECK(sc_http_conn_flush(conn));
		sc_http_put_chunk(conn, SC_SPAN(""));
	} else {
		sc_http_put_length(conn, c->body.len);
		sc_http_end_head(conn, false);
		sc_http_put_body(conn, sc_bytes_span(&c->body));
	}
	sc_http_finish(conn);
}

static void on_closed(struct sc_http_conn *conn)
{
	sc_bytes_done(&((struct client *)conn)->body);
	open_count--;
}

/* The server's thread. */

static void on_drained(void *arg)
{
	CHECK_INT(open_count, 0);
	sc_loop_stop(arg);
}

static void on_stop_request(void *arg)
{
	sc_http_server_shutdown(server, grace_ms, on_drained, arg);
}

static void *run_loop(void *arg)
{
	CHECK_INT(sc_loop_run(arg, NULL), 0);
	return NULL;
}

static void start(int64_t grace)
{
	static const struct sc_http_hooks hooks = {
		.open = on_open,
		.request = on_request,
		.malformed = refuse,
		.body = on_body,
		.run = on_run,
		.expired = sc_http_conn_abort,
		.closed = on_closed,
	};
	const struct sc_http_options options = {
		.hooks = &hooks,
		.conn_bytes = sizeof(struct client),
		.threads = 2,
		.head_max_bytes = 256,
		.head_ms = HOUR_MS,
		.keep_alive_ms = HOUR_MS,
		.connections_max = 3,
		.rejection = SC_SPAN("full"),
		.uncounted_max = 100,
	};
	struct sc_err err;

	grace_ms = grace;
	CHECK_OK(sc_loop_new(&loop, &err), &err);
	CHECK_OK(sc_wake_new(loop, on_stop_request, loop, &stop_request, &err), &err);
	CHECK_OK(sc_listen_add(&sockets, "127.0.0.1:0", &err), &err);
	CHECK_OK(sc_http_server_new(loop, &options, &server, &err), &err);
	CHECK_OK(sc_http_server_start(server, &sockets, &err), &err);
	CHECK_INT(pthread_create(&thread, NULL, run_loop, loop), 0);
}

static void stop(void)
{
	sc_wake_up(stop_request);
	pthread_join(thread, NULL);
	sc_http_server_free(server);
	sc_listen_done(&sockets);
	sc_loop_free(loop);
}

/* The client. */

static void put(int fd, const char *text)
{
	CHECK_INT(send(fd, text, strlen(text), MSG_NOSIGNAL), strlen(text));
}

static int dial(const char *request)
{
	struct sockaddr_in address = { .sin_family = AF_INET,
				       .sin_port = htons((uint16_t)sockets.sockets[0].port),
				       .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	struct timeval limit = { .tv_sec = WAIT_S };
	int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

	CHECK_INT(setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof(limit)), 0);
	CHECK_INT(connect(fd, (struct sockaddr *)&address, sizeof(address)), 0);
	put(fd, request);
	return fd;
}

static void expect(int fd, const char *text)
{
	static char got[BODY_MAX];
	size_t len = strlen(text);

	CHECK_INT(recv(fd, got, len, MSG_WAITALL), len);
	CHECK_MEM(got, len, text);
}

static void expect_last(int fd, const char *text)
{
	char byte;

	expect(fd, text);
	CHECK_INT(recv(fd, &byte, 1, 0), 0);
	close(fd);
}

static struct sc_http_conn *wait_for_suspension(void)
{
	for (int ms = 0; !suspended; ms++) {
		CHECK(ms < WAIT_S * 1000);
		usleep(1000);
	}
	return atomic_exchange(&suspended, NULL);
}

TEST(pipelined_requests_get_their_responses_in_order)
{
	int fd;

	start(0);
	fd = dial(GET("/wait"));
	for (int i = 0; i < 100; i++) { /* more than one turn handles */
		put(fd, POST "Content-Length: 2\r\n\r\nab\r\n");
		put(fd, POST "Transfer-Encoding: chunked\r\n\r\n1\r\nc\r\n2\r\nde\r\n0\r\n\r\n");
	}
	CHECK_INT(shutdown(fd, SHUT_WR), 0);
	sc_http_conn_wake(wait_for_suspension());
	expect(fd, OK(0, ""));
	for (int i = 0; i < 100; i++)
		expect(fd, OK(2, "ab") OK(3, "cde"));
	expect_last(fd, "");
	stop();
}

TEST(a_body_larger_than_the_socket_buffers_is_echoed)
{
	static char body[8000001];
	int fd;

	for (size_t i = 0; i + 1 < sizeof(body); i++)
		body[i] = (char)('a' + i % 23);
	start(0);
	fd = dial(POST "Expect: 100-continue\r\nContent-Length: 8000000\r\n\r\n");
	expect(fd, "HTTP/1.1 100 Continue\r\n\r\n");
	put(fd, body);
	expect(fd, OK(8000000, ""));
	expect(fd, body);
	close(fd);
	stop();
}

TEST(a_streamed_body_is_chunked_except_for_http_1_0)
{
	int fd;

	start(0);
	fd = dial(GET("/chunks") "GET /chunks HTTP/1.0\r\n\r\n");
	expect(fd, "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n");
	expect(fd, "a\r\n0123456789\r\n0\r\n\r\n");
	expect_last(fd, "HTTP/1.1 200 OK\r\nConnection: close\r\n\r\n0123456789");
	stop();
}

TEST(a_refusal_is_the_last_response)
{
	char text[400];

	start(0);
	expect_last(dial("PUT / HTTP/1.1\r\nHost: t\r\n\r\n" GET("/")),
		    REFUSAL("405 Method Not Allowed"));
	expect_last(dial(POST "Content-Length: 0\r\nTransfer-Encoding: chunked\r\n\r\n" GET("/")),
		    REFUSAL("400 Bad Request"));
	expect_last(dial(POST "Transfer-Encoding: chunked\r\n\r\n" GET("/")),
		    REFUSAL("400 Bad Request"));
	expect_last(dial(POST "Content-Length: 9000000\r\n\r\n" GET("/")),
		    REFUSAL("413 Content Too Large"));
	snprintf(text, sizeof(text), GET("/%0300d"), 0);
	expect_last(dial(text), REFUSAL("414 URI Too Long"));
	snprintf(text, sizeof(text), POST "X: %0300d\r\n\r\n", 0);
	expect_last(dial(text), REFUSAL("431 Request Header Fields Too Large"));
	stop();
}

TEST(a_connection_beyond_the_limit_is_rejected)
{
	struct sc_http_stats stats;
	int fds[3];

	start(0);
	for (size_t i = 0; i < SC_COUNT(fds); i++) {
		fds[i] = dial(GET("/"));
		expect(fds[i], OK(0, ""));
	}
	expect_last(dial(GET("/")), "full");
	sc_http_server_stats(server, &stats);
	CHECK(stats.connections == 3 && stats.accepted == 4 && stats.rejected == 1);
	stop();
	for (size_t i = 0; i < SC_COUNT(fds); i++)
		expect_last(fds[i], "");
}

TEST(shutdown_closes_idle_connections_and_completes_requests)
{
	int idle, busy;

	start(HOUR_MS);
	idle = dial(GET("/"));
	expect(idle, OK(0, ""));
	busy = dial(POST "Expect: 100-continue\r\nContent-Length: 1\r\n\r\n");
	expect(busy, "HTTP/1.1 100 Continue\r\n\r\n");
	sc_wake_up(stop_request);
	expect_last(idle, "");
	put(busy, "x");
	expect_last(busy, OK(1, "x"));
	stop();
}

TEST(a_suspended_connection_outlives_the_grace_period)
{
	struct sc_http_conn *conn;
	int waiting, slow[2];

	start(0);
	waiting = dial(GET("/wait"));
	conn = wait_for_suspension();
	for (size_t i = 0; i < SC_COUNT(slow); i++) { /* one on each worker */
		slow[i] = dial(POST "Expect: 100-continue\r\nContent-Length: 1\r\n\r\n");
		expect(slow[i], "HTTP/1.1 100 Continue\r\n\r\n");
	}
	sc_wake_up(stop_request);
	for (size_t i = 0; i < SC_COUNT(slow); i++)
		expect_last(slow[i], "");
	CHECK_INT(open_count, 1);
	sc_http_conn_wake(conn);
	expect_last(waiting, "");
	stop();
}
