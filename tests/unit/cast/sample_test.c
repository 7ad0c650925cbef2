/* Samples of a stream: the last rows at every fill level of the ring, and the slowest readers. */
#include "cast/sample.h"

#include "../check.h"

static struct sc_stream *stream;

static void open_stream(int wire)
{
	struct sc_stream_settings settings = { .wire = wire,
					       .ring_bytes = SC_RING_MIN,
					       .message_max = 400 };

	CHECK_INT(sc_stream_open(&settings, NULL, &stream, NULL), 0);
}

/* The length varies with NUMBER. */
static struct sc_span message_of(uint64_t number)
{
	static char text[400];

	snprintf(text, sizeof(text), "[0,%*" PRIu64 "]", (int)(number * 7919 % 300), number);
	return sc_span_str(text);
}

static void expect_next(void *arg, uint64_t position, struct sc_span message)
{
	uint64_t *last = arg;

	*last += 1;
	CHECK_INT(position, *last);
	CHECK(sc_span_equal(message, message_of(position)));
}

TEST(samples_the_last_rows_as_the_ring_wraps)
{
	for (int wire = 1; wire <= 5; wire += 4) {
		open_stream(wire);
		for (uint64_t count = 1; count <= 1000; count++) {
			uint64_t last = count > SC_SAMPLE_ROWS ? count - SC_SAMPLE_ROWS : 0;

			CHECK_INT(sc_stream_add(stream, message_of(count), NULL), 0);
			CHECK_INT(sc_sample_rows(stream, 0, expect_next, &last, NULL), 0);
			CHECK_INT(last, count);
			last = count - 1;
			CHECK_INT(sc_sample_rows(stream, last, expect_next, &last, NULL), 0);
			CHECK_INT(last, count);
		}
		sc_stream_close(stream);
	}
}

TEST(lists_the_slowest_subscribers_first)
{
	struct sc_sample_subscriber slowest[3];
	struct sc_subscriber *subs[5];
	struct sc_target target = { 0 };
	struct sc_refusal refusal;

	open_stream(1);
	CHECK_INT(sc_sample_activity(stream).lag_rows, 0);
	for (size_t i = 0; i < 5; i++) {
		CHECK_INT(sc_stream_attach(stream, &target, &subs[i], &subs[i], &refusal, NULL), 0);
		CHECK_INT(sc_stream_add(stream, message_of(i), NULL), 0);
	}
	CHECK_INT(sc_sample_activity(stream).lag_rows, 5);
	CHECK_INT(sc_sample_subscribers(stream, 3, slowest), 3);
	for (size_t i = 0; i < 3; i++) {
		CHECK(slowest[i].arg == &subs[i]);
		CHECK_INT(slowest[i].lag_rows, 5 - i);
	}
	for (size_t i = 0; i < 5; i++)
		sc_subscriber_free(subs[i]);
	sc_stream_close(stream);
}
