/*
 * Goal    the payload of an expected block, and of nothing else, bypasses libwebsockets, and no event
 *         changes.
 * Method  clients with and without sc_ws_expect_blocks get the same frames.
 */
#include "../../check.h"
#include "twins.h"

enum { SMALL = 20, LIMIT = 70000, EDGE_BYTES = 40 };

static struct sc_bytes wire = { .max = 1 << 20 };

static void put(int first_byte, struct sc_span payload)
{
	size_t at = wire.len;

	must(sc_frame_put(&wire, SC_FRAME_MORE, false, false, false, payload) == 0);
	wire.data[at] = (char)first_byte;
}

static struct sc_span pattern(size_t len)
{
	static char bytes[LIMIT + 1];

	for (size_t i = 0; i < len; i++)
		bytes[i] = (char)(1 + i % 251);
	return sc_span(bytes, len);
}

static struct sc_span take_wire(void)
{
	struct sc_span input = sc_bytes_span(&wire);

	wire.len = 0;
	return input;
}

static void expect_split(struct sc_span input, size_t at, const char *want)
{
	struct twins t;

	twins_open(&t, (struct sc_ws_options){ LIMIT, false }, SMALL);
	twins_feed(&t, sc_span(input.data, at));
	twins_feed(&t, sc_span_skip(input, at));
	if (strcmp(sc_bytes_str(&t.fast.log), want) != 0)
		FAIL("split at %zu: '%s', not '%s'", at, t.fast.log.data, want);
	twins_close(&t);
}

/* Splits the frames put so far at every byte, or if they are long, at those near either end. */
static void expect(const char *want)
{
	struct sc_span input = take_wire();

	for (size_t at = 0; at < input.len; at++)
		if (input.len < 1000 || at < EDGE_BYTES || input.len - at < EDGE_BYTES)
			expect_split(input, at, want);
}

TEST(a_block_may_be_split_at_any_byte)
{
	put(0x82, pattern(SMALL));
	put(0x82, pattern(126));
	put(0x82, pattern(SMALL - 1));
	put(0x81, SC_SPAN("a"));
	expect("b:20;b:126;b:19;t:a;");
}

TEST(a_block_inside_a_fragmented_message_is_a_fault)
{
	for (size_t len = 0; len < 2; len++) {
		put(0x02, pattern(len));
		put(0x82, pattern(SMALL));
		put(0x80, SC_SPAN("a"));
		expect("!1002");
	}
}

TEST(a_block_may_follow_a_fragmented_message_but_has_no_continuation)
{
	put(0x02, pattern(SMALL));
	put(0x80, pattern(SMALL));
	put(0x82, pattern(SMALL));
	put(0x80, SC_SPAN("a"));
	expect("b:40;b:20;!1002");
}

TEST(pings_and_a_close_keep_their_places_beside_blocks)
{
	put(0x89, SC_SPAN("1"));
	put(0x82, pattern(SMALL));
	put(0x89, SC_SPAN("2"));
	put(0x82, pattern(SMALL));
	put(0x88, SC_SPAN("\x03\xf5why"));
	put(0x82, pattern(SMALL));
	expect("p:1;b:20;p:2;b:20;c:1013:why;");
}

TEST(the_size_limit_applies_to_blocks)
{
	put(0x82, pattern(LIMIT));
	put(0x81, SC_SPAN("a"));
	expect("b:70000;t:a;");
	put(0x82, pattern(LIMIT + 1));
	expect("!1009");
}

TEST(a_block_with_an_invalid_header_is_a_fault)
{
	const struct sc_span headers[] = {
		SC_SPAN("\xc2\x14"),         /* a reserved bit */
		SC_SPAN("\x82\x94mask"),     /* from a server */
		SC_SPAN("\x82\x7e\x00\x14"), /* a padded length */
	};

	for (size_t i = 0; i < SC_COUNT(headers); i++) {
		SC_BYTES_JOIN(&wire, headers[i], pattern(SMALL));
		expect("!1002");
	}
}

/* Whether E accepts the middle of FRAME while it has no bridge. */
static bool bypasses(struct endpoint *e, struct sc_span frame)
{
	int bridge = e->ws->bridge;

	endpoint_feed(e, sc_span(frame.data, EDGE_BYTES), EDGE_BYTES);
	e->ws->bridge = -1;
	endpoint_feed(e, sc_span(frame.data + EDGE_BYTES, frame.len - EDGE_BYTES - 1), 1);
	e->ws->bridge = bridge;
	return !e->failed;
}

static void expect_bypass(int first_byte, size_t len, bool want)
{
	const struct sc_ws_options options = { LIMIT, sc_ws_can_compress() };
	struct sc_span frame;
	struct twins t;

	put(first_byte, pattern(len));
	frame = take_wire();
	twins_open(&t, options, SC_WS_BLOCK_MIN_BYTES);
	CHECK_INT(bypasses(&t.fast, frame), want);
	CHECK(!bypasses(&t.plain, frame));
	twins_close(&t);
}

TEST(only_an_expected_block_bypasses_the_library)
{
	expect_bypass(0x82, SC_WS_BLOCK_MIN_BYTES, true);
	expect_bypass(0x82, SC_WS_BLOCK_MIN_BYTES - 1, false);
	expect_bypass(0x81, SC_WS_BLOCK_MIN_BYTES, false); /* text */
	expect_bypass(0x02, SC_WS_BLOCK_MIN_BYTES, false); /* a fragment */
	expect_bypass(0xc2, SC_WS_BLOCK_MIN_BYTES, false); /* compressed */
}
