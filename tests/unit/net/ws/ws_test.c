/*
 * Goal    what net/ws/ws.c assumes about libwebsockets holds, and the library's known faults do not
 *         reach its callers.
 * Method  generated frames are fed to both roles in pieces of many sizes; the events are compared.
 */
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <sys/epoll.h>
#include <sys/resource.h>
#include <zlib.h>

#include "../../check.h"
#include "base/file.h"
#include "endpoint.h"

#define KEY SC_SPAN("dGhlIHNhbXBsZSBub25jZQ==")
#define HELLO SC_SPAN("\x81\x85\x37\xfa\x21\x3d\x7f\x9f\x4d\x51\x58") /* RFC 6455, 5.7 */

static const struct sc_ws_options plain = { 1 << 20, false }, compressed = { 1 << 20, true };
static const char zeros[2 << 20];
/* The same frames as a client and as a server receives them. */
static struct sc_bytes wire[2] = { { .max = 1 << 26 }, { .max = 1 << 26 } };

static struct sc_ws_pool *new_pool(void)
{
	struct sc_ws_pool *pool = NULL;

	must(sc_ws_pool_new(&pool, NULL) == 0);
	return pool;
}

static void put_span(int first_byte, struct sc_span payload)
{
	for (int server = 0; server < 2; server++) {
		size_t at = wire[server].len;

		must(sc_frame_put(&wire[server], SC_FRAME_MORE, false, false, server, payload) ==
		     0);
		wire[server].data[at] = (char)first_byte;
	}
}

static void put(int first_byte, const char *payload)
{
	put_span(first_byte, sc_span_str(payload));
}

/* Feeds the frames put so far in pieces of STEP bytes and more. Meanwhile a second connection on the
 * same bridge is in the middle of a frame, and must not notice. */
static void expect_from(size_t step, struct sc_ws_options options, const char *want)
{
	struct sc_span input[2] = { sc_bytes_span(&wire[0]), sc_bytes_span(&wire[1]) };
	struct sc_ws_pool *pool = new_pool();
	struct endpoint e, other;

	wire[0].len = wire[1].len = 0;
	endpoint_open(&other, pool, SERVER, plain);
	endpoint_feed(&other, sc_span(HELLO.data, 8), 8);
	for (bool whole = false; !whole; step = step < 20 ? step + 1 : step * 4) {
		whole = step >= input[1].len;
		for (enum role role = CLIENT; role < ROLES; role++) {
			bool server = role != CLIENT;

			endpoint_open(&e, pool, role, options);
			if (strcmp(endpoint_feed(&e, input[server], step), want))
				FAIL("role %d, step %zu: '%.500s', not '%.500s'", role, step,
				     e.log.data, want);
			/* The socket is still usable for a Close, and libwebsockets wrote nothing to it. */
			CHECK(!server || send(e.sockets[0], "x", 1, MSG_NOSIGNAL) == 1);
			CHECK(!server || read(e.sockets[1], (char[8]){ 0 }, 8) == 1);
			endpoint_close(&e);
		}
	}
	endpoint_feed(&other, sc_span_skip(HELLO, 8), 8);
	endpoint_feed(&other, SC_SPAN("\x89\x81\0\0\0\0x"), 8);
	CHECK_SPAN(other.log, "t:Hello;p:x;");
	endpoint_close(&other);
	sc_ws_pool_free(pool);
}

static void expect(const char *want)
{
	expect_from(1, plain, want);
}

TEST(pings_back_to_back_each_get_their_pong)
{
	put(0x89, "1");
	put(0x89, "");
	put(0x01, "\xc3");
	put(0x89, "\x89\x01");
	put(0x89, "4");
	put(0x00, "\x89");
	put(0x80, "");
	put(0x81, "");
	expect("p:1;p:;p:\x89\x01;p:4;t:\xc3\x89;t:;");
}

TEST(a_flood_of_pings_gets_a_bounded_number_of_pongs_including_the_last)
{
	struct sc_bytes want = { .max = 1000 };

	for (int i = 0; i < 5000; i++)
		put(0x89, "x");
	put(0x89, "last");
	for (int i = 1; i < SC_WS_PONGS_MAX; i++)
		sc_bytes_puts(&want, "p:x;");
	sc_bytes_puts(&want, "p:last;");
	expect_from(1 << 20, plain, sc_bytes_str(&want));
	sc_bytes_done(&want);
}

TEST(pongs_are_reported_even_when_empty)
{
	put(0x8a, SC_FRAME_BUSY);
	put(0x8a, "");
	expect("o:sc.busy;o:;");
}

TEST(a_close_keeps_its_code_whatever_surrounds_it)
{
	static const int codes[] = { 1000, 1002, 1011, 1012, 1013, 1014, 4404 };

	for (size_t i = 0; i < SC_COUNT(codes); i++) {
		char payload[] = "..why", want[40];

		sc_put_be(payload, 2, codes[i]);
		put(0x82, "\x88\x05\x03\xf5why");
		put(0x89, "p");
		put(0x88, payload);
		put(0x88, "\x03\xf4why");
		put_span(0x83, sc_span(zeros, 3000));
		snprintf(want, sizeof(want), "b:7;p:p;c:%d:why;", codes[i]);
		expect(want);
	}
}

TEST(a_fault_follows_the_earlier_messages_and_harms_no_other_connection)
{
	const struct {
		int first_byte;
		struct sc_span payload;
		const char *want;
	} cases[] = {
		{ 0x83, SC_SPAN(""), "t:a;!1002" },
		{ 0x8b, SC_SPAN(""), "t:a;!1002" },
		{ 0x80, SC_SPAN("x"), "t:a;!1002" },
		{ 0x09, SC_SPAN("x"), "t:a;!1002" },
		{ 0xc1, SC_SPAN("x"), "t:a;!1002" },
		{ 0x89, sc_span(zeros, 126), "t:a;!1002" },
		{ 0x88, sc_span(zeros, 126), "t:a;!1002" },
		{ 0x88, SC_SPAN("x"), "t:a;!1002" },
		{ 0x88, SC_SPAN("\x03\xf7"), "t:a;!1002" },
		{ 0x88, SC_SPAN("\x03\xe8\xff"), "t:a;!1007" },
		{ 0x81, SC_SPAN("\xff"), "t:a;!1007" },
	};

	for (size_t i = 0; i < SC_COUNT(cases); i++) {
		put(0x81, "a");
		put_span(cases[i].first_byte, cases[i].payload);
		put_span(0x82, sc_span(zeros, 5000)); /* more than the server reads at once */
		expect(cases[i].want);
	}
}

TEST(input_may_be_larger_than_the_bridge)
{
	put_span(0x82, sc_span(zeros, 1 << 20));
	put(0x89, "p");
	put_span(0x82, sc_span(zeros, (1 << 20) + 1));
	expect_from(1 << 16, plain, "b:1048576;p:p;!1009");
}

static struct sc_span deflated(struct sc_span message, int flush)
{
	static char out[8192];
	z_stream z = { .next_in = (Bytef *)message.data,
		       .avail_in = message.len,
		       .next_out = (Bytef *)out,
		       .avail_out = sizeof(out) };

	must(deflateInit2(&z, 6, Z_DEFLATED, -10, 2, Z_DEFAULT_STRATEGY) == Z_OK);
	must(deflate(&z, flush) >= 0 && z.avail_out > 0);
	deflateEnd(&z);
	out[z.total_out] = 0; /* RFC 7692, 7.2.3.4 */
	return sc_span(out, flush == Z_FINISH ? z.total_out + 1 : z.total_out - 4);
}

/* The library's own extension repeats the plain message, hangs on the Pong, and loses the message
 * after the final block. */
TEST(compressed_messages_mix_with_everything_else)
{
	struct sc_span hello = deflated(SC_SPAN("hello"), Z_SYNC_FLUSH);

	SKIP_UNLESS(sc_ws_can_compress());
	put(0x41, "");
	put_span(0x00, sc_span(hello.data, 3));
	put(0x89, "p");
	put_span(0x80, sc_span_skip(hello, 3));
	put(0x81, "plain");
	put(0x8a, "12345678");
	put_span(0xc1, deflated(SC_SPAN("final"), Z_FINISH));
	put_span(0xc1, deflated(SC_SPAN("next"), Z_SYNC_FLUSH));
	put_span(0xc1, deflated(SC_SPAN("\xff"), Z_SYNC_FLUSH));
	expect_from(1, compressed, "p:p;t:hello;t:plain;o:12345678;t:final;t:next;!1007");
}

/* The library's own extension fails an assertion on these. */
TEST(compressed_messages_of_every_size_arrive_up_to_the_limit)
{
	struct sc_bytes want = { .max = 1 << 20 };

	SKIP_UNLESS(sc_ws_can_compress());
	for (size_t len = 1; len <= 1 << 20; len += len < 4096 ? 1 : len) {
		put_span(0xc2, deflated(sc_span(zeros, len), Z_SYNC_FLUSH));
		sc_bytes_putf(&want, "b:%zu;", len);
	}
	put_span(0xc2, deflated(sc_span(zeros, (1 << 20) + 1), Z_SYNC_FLUSH));
	sc_bytes_puts(&want, "!1009");
	expect_from(1 << 16, compressed, sc_bytes_str(&want));
	sc_bytes_done(&want);
}

TEST(a_key_is_16_bytes_in_base64)
{
	CHECK(sc_ws_key_valid(SC_SPAN("dGhlIHNhbXBsZSBub25jZQ==")));
	CHECK(!sc_ws_key_valid(SC_SPAN("dGhlIHNhbXBsZSBub25jZQ=")));
	CHECK(!sc_ws_key_valid(SC_SPAN("dGhlIHNhbXBsZSBub25jZQA=")));
	CHECK(!sc_ws_key_valid(SC_SPAN("dGhlIHNhbXBsZ\nBub25jZQ==")));
	CHECK(!sc_ws_key_valid(sc_span(NULL, 0)));
}

TEST(the_server_completes_its_handshake_in_one_call)
{
	struct sc_ws_pool *pool = new_pool();
	struct sc_bytes out = { .max = 1000 };
	int fd = socket(AF_UNIX, SOCK_STREAM, 0);
	struct sc_ws *ws;

	CHECK_INT(sc_ws_accept(pool, &fd, KEY, compressed, &out, &ws, NULL), 0);
	CHECK_SPAN(header_value(&out, "Accept: "),
		   "s3pPLMBiTxaQ9kYGzzhZRbK+xOo="); /* RFC 6455, 1.3 */
	sc_ws_free(ws);
	sc_ws_pool_free(pool);
	sc_bytes_done(&out);
}

TEST(a_handshake_that_the_library_abandons_leaves_the_pool_usable)
{
	struct sc_ws_pool *pool = new_pool();
	struct sc_bytes out = { .max = 1000 };
	struct endpoint e;
	struct sc_ws *ws;
	int ends[2];

	endpoint_open(&e, pool, SERVER, plain);
	CHECK_INT(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends), 0);
	CHECK(sc_ws_accept(pool, &ends[0], SC_SPAN(""), plain, &out, &ws, NULL) < 0);
	CHECK_INT(ends[0], -1);
	CHECK_INT(read(ends[1], (char[1]){ 0 }, 1), 0);
	endpoint_feed(&e, SC_SPAN("\x89\x81\0\0\0\0x"), 8);
	CHECK_SPAN(e.log, "p:x;");
	close(ends[1]);
	endpoint_close(&e);
	sc_ws_pool_free(pool);
}

TEST(the_client_offers_compression_on_request_and_checks_the_accept_value)
{
	for (int offer = 0; offer < 2; offer++) {
		struct sc_bytes out = { .max = 1000 };
		struct sc_ws *ws;

		CHECK_INT(sc_ws_connect(offer ? compressed : plain, &out, &ws, NULL), 0);
		CHECK_INT(strstr(sc_bytes_str(&out), "deflate") != NULL,
			  offer && sc_ws_can_compress());
		CHECK(sc_span_ends(sc_bytes_span(&out), SC_SPAN("\r\n\r\n")));
		CHECK_INT(sc_ws_confirm(ws, offer ? KEY : SC_SPAN(""), SC_SPAN(""), NULL),
			  SC_E_PROTOCOL);
		sc_ws_free(ws);
		sc_bytes_done(&out);
	}
}

TEST(a_socket_keeps_its_input_and_its_watch_until_the_connection_is_freed)
{
	struct sc_ws_pool *pool = new_pool();
	struct epoll_event event = { .events = EPOLLIN | EPOLLET };
	int poller = epoll_create1(0);
	struct endpoint e;
	char byte;

	endpoint_open(&e, pool, SERVER, plain);
	CHECK_INT(epoll_ctl(poller, EPOLL_CTL_ADD, e.sockets[0], &event), 0);
	CHECK_INT(write(e.sockets[1], "x", 1), 1);
	endpoint_feed(&e, HELLO, 4);
	CHECK_INT(epoll_wait(poller, &event, 1, 0), 1);
	CHECK_INT(read(e.sockets[0], &byte, 1), 1);
	CHECK_INT(sc_ws_memory(e.ws), 0);
	sc_ws_free(e.ws);
	e.ws = NULL;
	CHECK_INT(e.sockets[0], -1);
	CHECK_INT(read(e.sockets[1], &byte, 1), 0);
	endpoint_close(&e);
	close(poller);
	sc_ws_pool_free(pool);
}

static int descriptors(bool only_inherited)
{
	int count = 0;

	for (int fd = 0; fd < 2048; fd++)
		count += only_inherited ? fcntl(fd, F_GETFD) == 0 : fcntl(fd, F_GETFD) >= 0;
	return count;
}

static void serve_many(void)
{
	static struct endpoint many[600];
	int before = descriptors(false);
	struct sc_ws_pool *pool = new_pool();
	size_t heap = mallinfo2().uordblks;

	for (size_t i = 0; i < SC_COUNT(many); i++) {
		endpoint_open(&many[i], pool, SERVER, plain);
		sc_close(&many[i].sockets[1]);
	}
	CHECK(descriptors(false) <= before + 600 + 3 * 6);
	/* A known fault: with libwebsockets 5.0, an idle connection needs more, so this fails. */
	CHECK(SC_SANITIZED || mallinfo2().uordblks - heap < SC_COUNT(many) * 3072);
	for (size_t i = 0; i < SC_COUNT(many); i++) {
		endpoint_feed(&many[i], HELLO, 100);
		CHECK_SPAN(many[i].log, "t:Hello;");
		endpoint_close(&many[i]);
	}
	sc_ws_pool_free(pool);
}

TEST(connections_on_a_shared_bridge_cost_few_descriptors_and_little_memory)
{
	int before = descriptors(false), with_spares;

	serve_many();
	with_spares = descriptors(false);
	CHECK(with_spares <= before + 3 * 3);
	serve_many();
	CHECK_INT(descriptors(false), with_spares);
}

TEST(a_pool_does_not_grow_into_the_last_descriptors)
{
	static struct endpoint many[256];
	struct sc_ws_pool *pool = new_pool();
	struct sc_bytes out = { .max = 1000 };
	struct rlimit limit;
	struct sc_ws *ws;
	int fd, rc;

	for (size_t i = 0; i < SC_COUNT(many); i++)
		endpoint_open(&many[i], pool, SERVER, plain);
	fd = socket(AF_UNIX, SOCK_STREAM, 0);
	getrlimit(RLIMIT_NOFILE, &limit);
	setrlimit(RLIMIT_NOFILE, &(struct rlimit){ fd + 20, limit.rlim_max });
	rc = sc_ws_accept(pool, &fd, KEY, plain, &out, &ws, NULL);
	setrlimit(RLIMIT_NOFILE, &limit);
	CHECK_INT(rc, SC_E_IO);
	CHECK_INT(close(fd), 0);
	for (size_t i = 0; i < SC_COUNT(many); i++)
		endpoint_close(&many[i]);
	sc_ws_pool_free(pool);
}

TEST(the_library_ignores_http_proxy_and_leaves_sigpipe_and_child_processes_alone)
{
	int inherited = descriptors(true);
	struct sc_ws_pool *pool;
	struct endpoint e[2];

	signal(SIGPIPE, SIG_DFL);
	setenv("http_proxy", "+/nonexistent/proxy.sock:1", 1);
	pool = new_pool();
	endpoint_open(&e[0], pool, CLIENT, plain);
	endpoint_open(&e[1], pool, SERVER, plain);
	unsetenv("http_proxy");
	CHECK(signal(SIGPIPE, SIG_DFL) == SIG_DFL);
	CHECK_INT(descriptors(true), inherited);
	endpoint_close(&e[0]);
	endpoint_close(&e[1]);
	sc_ws_pool_free(pool);
}

static void *churn(void *arg)
{
	struct sc_ws_pool *pool = new_pool();
	struct endpoint e;

	for (int i = 0; i < 100; i++) {
		endpoint_open(&e, pool, i % ROLES, plain);
		endpoint_feed(&e, i % ROLES ? HELLO : SC_SPAN("\x81\x05Hello"), 3);
		must(strcmp(endpoint_feed(&e, SC_SPAN("\x83"), 1), "t:Hello;!1002") == 0);
		endpoint_close(&e);
	}
	sc_ws_pool_free(pool);
	return arg;
}

TEST(threads_run_their_own_servers_and_clients)
{
	pthread_t threads[4];

	for (size_t i = 0; i < SC_COUNT(threads); i++)
		CHECK_INT(pthread_create(&threads[i], NULL, churn, NULL), 0);
	for (size_t i = 0; i < SC_COUNT(threads); i++)
		pthread_join(threads[i], NULL);
}
