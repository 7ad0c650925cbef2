/* The chunk cache: lookups with gaps and stale hints, its limits, and expiry. */
#include "cast/chunks.h"

#include "../check.h"
#include "json/line.h"
#include "net/ws/frame.h"

static struct sc_chunks cache;
static struct sc_chunk_hint hint;
static struct sc_chunk_view view;

/* Covers FROM to FROM + 9, with a row at every second offset, in a buffer of at least BYTES. */
static void add(uint64_t from, size_t bytes)
{
	struct sc_chunk chunk = { .from = from, .next = from + 10, .count = 5 };

	sc_bytes_init(&chunk.frames, SIZE_MAX);
	CHECK(sc_bytes_reserve(&chunk.frames, bytes) == 0);
	for (uint64_t offset = from + 1; offset < chunk.next; offset += 2) {
		char line[32];

		snprintf(line, sizeof(line), "[%" PRIu64 ",0]", offset);
		CHECK(sc_frame_put(&chunk.frames, SC_FRAME_TEXT, true, false, false,
				   sc_span_str(line)) == 0);
	}
	CHECK(sc_chunks_add(&cache, &chunk) == 0);
}

/* The offset of the first frame found, or 0. */
static uint64_t find(uint64_t offset)
{
	if (!sc_chunks_find(&cache, offset, false, &hint, &view))
		return 0;
	return sc_line_offset(sc_span_skip(view.frames, 2));
}

TEST(finds_the_first_row_at_or_after_an_offset)
{
	add(10, 0);
	CHECK_INT(find(9), 0);
	CHECK_INT(find(20), 0);
	CHECK_INT(find(16), 17);
	CHECK_INT(view.count, 2);
	CHECK_INT(view.next, 20);
	CHECK_INT(find(10), 11);
	CHECK_INT(view.count, 5);
	CHECK(!sc_chunks_find(&cache, 10, true, &hint, &view));
	sc_chunks_clear(&cache);
}

TEST(ignores_the_hint_of_a_replaced_chunk)
{
	add(10, 0);
	CHECK_INT(find(17), 17);
	sc_chunks_clear(&cache);
	add(16, 0);
	CHECK_INT(find(17), 17);
	sc_chunks_clear(&cache);
}

TEST(evicts_the_least_recently_used_at_either_limit)
{
	for (size_t bytes = 0; bytes <= 1u << 20; bytes += 1u << 20) {
		for (uint64_t i = 1; i <= (bytes ? SC_CHUNKS_BYTES / bytes : SC_CHUNKS_MAX) + 1;
		     i++) {
			add(10 * i, bytes);
			CHECK_INT(find(10), 11);
			CHECK(cache.bytes <= SC_CHUNKS_BYTES && cache.count <= SC_CHUNKS_MAX);
		}
		CHECK_INT(find(20), 0);
		CHECK_INT(find(30), 31);
		sc_chunks_clear(&cache);
	}
}

TEST(keeps_an_oversized_chunk_alone)
{
	add(10, 0);
	add(20, SC_CHUNKS_BYTES + 1);
	CHECK_INT(find(10), 0);
	CHECK_INT(find(20), 21);
	add(30, 0);
	CHECK_INT(find(20), 0);
	sc_chunks_clear(&cache);
}

TEST(expires_unused_chunks)
{
	add(10, 0);
	add(20, 0);
	sc_chunks_expire(&cache);
	CHECK_INT(find(20), 21);
	sc_chunks_expire(&cache);
	CHECK_INT(find(10), 0);
	CHECK_INT(cache.count, 1);
	sc_chunks_expire(&cache);
	CHECK_INT(cache.bytes, 0);
	sc_chunks_clear(&cache);
}
