/* The blocks of a replay as a client checks them. */
#include <zstd.h>

#include "../../check.h"
#include "cast/wire/lines.h"

static char message[2 * SC_LINES_MAX], text[SC_LINES_MAX + 1];
static struct sc_lines_decoder decoder;
static struct sc_span lines;
static struct sc_err err;

static struct sc_span block(enum sc_envelope_kind kind, struct sc_span body)
{
	char *at = message + SC_ENVELOPE_BYTES;
	size_t len = body.len;

	if (kind == SC_ENVELOPE_ZSTD)
		len = ZSTD_compress(at, sizeof(message) - SC_ENVELOPE_BYTES, body.data, len, 1);
	else
		memcpy(at, body.data, len);
	sc_envelope_finish(message, SC_ENVELOPE_BYTES + len, kind);
	return sc_span(message, SC_ENVELOPE_BYTES + len);
}

static int decode(struct sc_span data)
{
	return sc_lines_decode(&decoder, data, &lines, &err);
}

static uint64_t consecutive(const char *given, uint64_t first)
{
	return sc_lines_consecutive(sc_span_str(given), first, 1000).rows;
}

TEST(lines_have_the_bytes_of_frames)
{
	for (int kind = SC_ENVELOPE_LINES; kind <= SC_ENVELOPE_ZSTD; kind++) {
		CHECK_OK(decode(block(kind, SC_SPAN("[1,\"\\ud800\"]\n[2,\"\\\\ud800\"]\n"))),
			 &err);
		CHECK_SPAN(lines, "[1,\"\\ufffd\"]\n[2,\"\\\\ud800\"]\n");
	}
	sc_lines_done(&decoder);
}

/* Two rows of one time, and one that is 200 us later. The table claims ROWS for the first. */
static struct sc_span timed_block(const char *rows, uint32_t first_rows)
{
	const struct sc_segment_commit commits[] = { { .rows = first_rows, .appended_us = 1000 },
						     { .rows = 1, .appended_us = 1200 } };
	struct sc_bytes body = { .max = sizeof(text) };
	struct sc_run run = { .rows = first_rows + 1, .first_us = 1000, .appended_us = 1200 };
	char trailer[SC_LINES_TRAILER];
	struct sc_span made;

	CHECK(sc_bytes_puts(&body, rows) == 0 && sc_segment_table_write(commits, 2, &body) == 0);
	run.table = (uint32_t)(body.len - strlen(rows));
	sc_lines_put_trailer(trailer, &run);
	CHECK(sc_bytes_put(&body, trailer, sizeof(trailer)) == 0);
	made = block(SC_ENVELOPE_TIMED_LINES, sc_bytes_span(&body));
	sc_bytes_done(&body);
	return made;
}

TEST(times_go_into_the_lines_and_must_match_them)
{
	const char *const rows = "[1,true]\n[2,\"\\ud800\"]\n[5,0]\n";
	struct sc_span data;

	CHECK_OK(decode(timed_block(rows, 2)), &err);
	CHECK_SPAN(lines, "[1,1000,true]\n[2,1000,\"\\ufffd\"]\n[5,1200,0]\n");
	CHECK_INT(decode(timed_block(rows, 1)), SC_E_PROTOCOL);
	CHECK_INT(decode(timed_block(rows, 3)), SC_E_PROTOCOL);
	CHECK_INT(decode(timed_block("[1,1]\n[2,]\n[3,333]\n", 2)), SC_E_PROTOCOL);
	data = timed_block(rows, 2);
	for (size_t bit = 8 * (SC_ENVELOPE_BYTES + strlen(rows)); bit < 8 * data.len; bit++) {
		message[bit / 8] = (char)(message[bit / 8] ^ 1 << bit % 8);
		sc_envelope_finish(message, data.len, SC_ENVELOPE_TIMED_LINES);
		CHECK_INT(decode(data), SC_E_PROTOCOL);
		data = timed_block(rows, 2);
	}
	sc_lines_done(&decoder);
}

TEST(any_changed_bit_or_missing_byte_is_an_error)
{
	struct sc_span data = block(SC_ENVELOPE_LINES, SC_SPAN("[1,true]\n[2,false]\n"));

	for (size_t bit = 0; bit < 8 * data.len; bit++) {
		char saved = message[bit / 8];

		message[bit / 8] = (char)(saved ^ 1 << bit % 8);
		CHECK_INT(decode(data), SC_E_PROTOCOL);
		message[bit / 8] = saved;
		CHECK_INT(decode(sc_span(message, bit / 8)), SC_E_PROTOCOL);
	}
	CHECK_OK(decode(data), &err);
	sc_lines_done(&decoder);
}

TEST(a_block_is_whole_lines_within_the_limit)
{
	memset(text, '\n', sizeof(text));
	for (int kind = SC_ENVELOPE_LINES; kind <= SC_ENVELOPE_ZSTD; kind++) {
		CHECK_OK(decode(block(kind, sc_span(text, SC_LINES_MAX))), &err);
		CHECK_INT(decode(block(kind, sc_span(text, SC_LINES_MAX + 1))), SC_E_PROTOCOL);
		CHECK_INT(decode(block(kind, SC_SPAN(""))), SC_E_PROTOCOL);
		CHECK_INT(decode(block(kind, SC_SPAN("[1,1]\n[2,2]"))), SC_E_PROTOCOL);
	}
	CHECK_INT(decode(block(SC_ENVELOPE_PUBLISH, SC_SPAN("[1,1]\n"))), SC_E_PROTOCOL);
	sc_lines_done(&decoder);
}

TEST(a_run_ends_at_any_other_offset_or_shape)
{
	CHECK_INT(consecutive("[9,1]\n[10,1]\n[11,1]\n[13,1]\n", 9), 3);
	CHECK_INT(consecutive("[99,1]\n[100,1]\n[201,1]\n", 99), 2);
	CHECK_INT(consecutive("[1,1]\n[21,1]\n", 1), 1);
	CHECK_INT(consecutive("[1,1]\n[1,1]\n", 1), 1);
	CHECK_INT(consecutive("[1,1]\n[2,]\n", 1), 1);
	CHECK_INT(consecutive("[1,1]\n[2,11\n", 1), 1);
	CHECK_INT(consecutive("[1,1]\n[2,1]", 1), 1);
	CHECK_INT(consecutive("[2,1]\n", 1), 0);
	CHECK_SPAN(sc_lines_consecutive(SC_SPAN("[1,1]\n[2,1]\n"), 1, 1).lines, "[1,1]\n");
}

TEST(every_digit_of_an_offset_is_compared)
{
	for (uint64_t offset = 1; offset < UINT64_MAX / 10; offset *= 10) {
		snprintf(text, sizeof(text), "[%llu,1]\n", (unsigned long long)offset);
		CHECK_INT(consecutive(text, offset), 1);
		for (char *at = text; *at != ','; at++) {
			++*at;
			CHECK_INT(consecutive(text, offset), 0);
			--*at;
		}
	}
}
