/* Every value survives its stored form, which is smaller if it can be, and corruption is refused. */
#include "../check.h"
#include "slatedb/value.h"

static struct sc_err err;
static char bytes[4096];

/* Returns the stored length. */
static size_t round_trip(struct sc_span value)
{
	char *frame = NULL, *memory = NULL;
	struct sc_span stored, back;

	CHECK_OK(sc_slate_value_encode(value, &stored, &frame, &err), &err);
	CHECK_OK(sc_slate_value_decode(stored, &back, &memory, &err), &err);
	CHECK(sc_span_equal(back, value));
	free(frame);
	free(memory);
	return stored.len;
}

TEST(only_a_long_value_that_shrinks_is_compressed)
{
	uint64_t state = 1;

	memset(bytes, 'x', sizeof(bytes));
	CHECK_INT(round_trip(SC_SPAN("")), 0);
	CHECK_INT(round_trip(sc_span(bytes, 1023)), 1023);
	CHECK(round_trip(sc_span(bytes, 1024)) < 100);
	for (size_t i = 0; i < sizeof(bytes); i++) {
		state = state * 6364136223846793005U + 1442695040888963407U;
		bytes[i] = (char)(state >> 56);
	}
	CHECK_INT(round_trip(sc_span(bytes, sizeof(bytes))), sizeof(bytes));
}

TEST(a_value_that_begins_like_a_frame_keeps_its_bytes)
{
	CHECK(round_trip(SC_SPAN("\x28\xb5\x2f\xfd")) > 4);
	CHECK_INT(round_trip(SC_SPAN("\x28\xb5\x2f")), 3);
}

TEST(a_truncated_frame_is_corrupt)
{
	char *frame = NULL, *memory = NULL;
	struct sc_span stored, back;

	memset(bytes, 'x', sizeof(bytes));
	CHECK_OK(sc_slate_value_encode(sc_span(bytes, sizeof(bytes)), &stored, &frame, &err), &err);
	while (--stored.len >= 4)
		CHECK_INT(sc_slate_value_decode(stored, &back, &memory, &err), SC_E_DATA);
	free(frame);
}
