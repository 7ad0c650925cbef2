/* Relayed requests against a scripted server on a Unix socket, where every write arrives at once. */
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/file.h"
#include "../../../check.h"
#include "net/http/client/upstream.h"

#define OK "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok"

static struct sc_upstream_tls tls = { .lock = PTHREAD_MUTEX_INITIALIZER };
static struct sc_upstream_pool pool;
static struct sc_upstream *upstream;
static struct sc_bytes received;
static struct sockaddr_un address = { .sun_family = AF_UNIX };
static char directory[32], url[160];
static int listener, server, connections, status;
static struct sc_err err;

static void set_up(void)
{
	snprintf(directory, sizeof(directory), "/tmp/sc-upstream-XXXXXX");
	CHECK(mkdtemp(directory));
	snprintf(address.sun_path, sizeof(address.sun_path), "%s/socket", directory);
	snprintf(url, sizeof(url), "ws+unix:%s:/", address.sun_path);
	listener = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0);
	CHECK_INT(bind(listener, (struct sockaddr *)&address, sizeof(address)), 0);
	CHECK_INT(listen(listener, 4), 0);
	pool = (struct sc_upstream_pool){ .tls = &tls, .idle_ms = 600000 };
	CHECK_OK(sc_loop_new(&pool.loop, &err), &err);
	sc_bytes_init(&received, 4096);
	upstream = NULL;
	server = -1;
	connections = 0;
}

static void tear_down(void)
{
	sc_upstream_close(upstream);
	sc_loop_free(pool.loop);
	sc_upstream_pool_done(&pool);
	sc_bytes_done(&received);
	sc_close(&server);
	sc_close(&listener);
	unlink(address.sun_path);
	rmdir(directory);
}

static void on_ready(void *arg)
{
	sc_loop_stop(arg);
}

static void on_response(void *arg, const struct sc_httpanswer *response)
{
	(void)arg;
	status = response->head.status;
}

static void on_data(void *arg, struct sc_span piece)
{
	(void)arg;
	CHECK_INT(sc_bytes_put(&received, piece.data, piece.len), 0);
}

/* Returns the result of the first step that is not blocked. */
static int send_request(struct sc_span body)
{
	const struct sc_upstream_request request = {
		.url = url,
		.head = SC_SPAN("POST / HTTP/1.1\r\n\r\n"),
		.body = body,
		.ready = on_ready,
		.response = on_response,
		.data = on_data,
		.arg = pool.loop,
	};
	int rc, fd;

	sc_upstream_close(upstream);
	CHECK_OK(sc_upstream_open(&pool, &request, &upstream, &err), &err);
	while ((rc = sc_upstream_step(upstream, &err)) == SC_UPSTREAM_BLOCKED)
		CHECK_OK(sc_loop_run(pool.loop, &err), &err);
	fd = rc < 0 ? -1 : accept(listener, NULL, NULL);
	if (fd >= 0) {
		sc_close(&server);
		server = fd;
		connections++;
	}
	return rc;
}

static int respond(const char *text)
{
	CHECK_INT(write(server, text, strlen(text)), strlen(text));
	return sc_upstream_step(upstream, &err);
}

static void exchange(struct sc_span body, const char *response)
{
	CHECK_INT(send_request(body), SC_UPSTREAM_MOVED);
	CHECK_INT(respond(response), SC_UPSTREAM_COMPLETE);
}

TEST(a_connection_is_reused_until_the_server_closes_it)
{
	set_up();
	exchange(SC_SPAN("a"), OK);
	exchange(SC_SPAN("b"), OK);
	CHECK_INT(connections, 1);
	sc_close(&server);
	exchange(SC_SPAN("c"), OK);
	CHECK_INT(connections, 2);
	CHECK_SPAN(received, "okokok");
	tear_down();
}

TEST(an_early_response_or_surplus_bytes_prevent_reuse)
{
	static char large[1 << 20];

	set_up();
	exchange(sc_span(large, sizeof(large)), "HTTP/1.1 413 Large\r\nContent-Length: 0\r\n\r\n");
	CHECK_INT(status, 413);
	exchange(SC_SPAN(""), OK OK);
	exchange(SC_SPAN(""), OK);
	CHECK_INT(connections, 3);
	tear_down();
}

TEST(a_failure_tells_whether_the_request_was_sent)
{
	set_up();
	CHECK_INT(send_request(SC_SPAN("a")), SC_UPSTREAM_MOVED);
	sc_close(&server);
	CHECK_INT(sc_upstream_step(upstream, &err), SC_E_UNAVAILABLE);
	CHECK(sc_upstream_sent(upstream));
	sc_close(&listener);
	CHECK_INT(send_request(SC_SPAN("a")), SC_E_UNAVAILABLE);
	CHECK(!sc_upstream_sent(upstream));
	tear_down();
}

TEST(a_partial_chunk_is_reported)
{
	set_up();
	CHECK_INT(send_request(SC_SPAN("")), SC_UPSTREAM_MOVED);
	CHECK_INT(respond("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n4\r\nab"),
		  SC_UPSTREAM_MOVED);
	CHECK(!sc_upstream_between_chunks(upstream));
	CHECK_INT(respond("cd\r\n"), SC_UPSTREAM_MOVED);
	CHECK(sc_upstream_between_chunks(upstream));
	CHECK_INT(respond("0\r\n\r\n"), SC_UPSTREAM_COMPLETE);
	CHECK_SPAN(received, "abcd");
	tear_down();
}
