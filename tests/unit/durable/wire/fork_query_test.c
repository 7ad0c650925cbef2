/* Queries and grants survive encoding, and no truncated or extended one is accepted. */
#include "durable/wire/fork_query.h"

#include "../../check.h"

TEST(a_query_keeps_every_field)
{
	const struct sc_ds_fork_query sent = {
		.op = SC_DS_FORK_READ,
		.shard = 255,
		.sid = UINT64_MAX,
		.asked = { .type = SC_SPAN("text/plain"),
			   .forked_from = SC_SPAN("/source"),
			   .has_offset = true,
			   .offset = 1,
			   .sub_offset = 2 },
		.copy_max = 3,
		.from = 4,
		.to = 5,
	};
	char buffer[SC_DS_FORK_QUERY_MAX] = "";
	struct sc_bytes out = sc_bytes_fixed(buffer, sizeof(buffer));
	struct sc_ds_fork_query got;

	CHECK_INT(sc_ds_fork_query_encode(&sent, &out), 0);
	for (size_t len = 0; len <= out.len + 1; len++)
		CHECK_INT(sc_ds_fork_query_decode(sc_span(buffer, len), &got), len == out.len);
	CHECK(got.op == sent.op && got.shard == 255 && got.sid == UINT64_MAX);
	CHECK(sc_span_is(got.asked.type, "text/plain") &&
	      sc_span_is(got.asked.forked_from, "/source"));
	CHECK(got.asked.has_offset && got.asked.offset == 1 && got.asked.sub_offset == 2);
	CHECK(got.copy_max == 3 && got.from == 4 && got.to == 5);
	for (size_t i = 0; i < 3; i++) { /* the version, the operation and the flags */
		buffer[i] ^= 0x40;
		CHECK(!sc_ds_fork_query_decode(sc_bytes_span(&out), &got));
		buffer[i] ^= 0x40;
	}
}

TEST(a_grant_cannot_begin_past_the_tail)
{
	struct sc_ds_fork_grant got, sent = {
		.source = { .sid = 1, .path = SC_SPAN("/s"), .type = SC_SPAN("a/b"), .tail = 9 },
		.at = 9,
		.prefix = SC_SPAN("pre"),
	};
	char buffer[1024] = "";
	struct sc_bytes out = sc_bytes_fixed(buffer, sizeof(buffer));

	CHECK_INT(sc_ds_fork_grant_encode(&sent, &out), 0);
	for (size_t len = 0; len <= out.len + 1; len++)
		CHECK_INT(sc_ds_fork_grant_decode(sc_span(buffer, len), &got), len == out.len);
	CHECK(got.at == 9 && sc_span_is(got.prefix, "pre") && sc_span_is(got.source.type, "a/b"));
	sent.at = 10;
	sc_bytes_clear(&out);
	CHECK_INT(sc_ds_fork_grant_encode(&sent, &out), 0);
	CHECK(!sc_ds_fork_grant_decode(sc_bytes_span(&out), &got));
}
