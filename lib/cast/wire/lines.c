/* cast/wire/lines.c: see cast/wire/lines.h. */
#include "cast/wire/lines.h"

#include <stdlib.h>
#include <zstd.h>

#include "base/endian.h"
#include "base/sys.h"
#include "json/line.h"
#include "json/scan.h"

#define TRIED "cannot read a block"

constexpr size_t LINE_MIN = sizeof("[1,0]");
constexpr size_t TIME_TEXT_MAX =
	24; /* with its comma, and rounded up so that it is copied in whole words */

void sc_lines_put_trailer(char ret_trailer[SC_LINES_TRAILER], const struct sc_run *run)
{
	sc_put_le32(ret_trailer, run->table);
	sc_put_le32(ret_trailer + 4, (uint32_t)run->rows);
	sc_put_le64(ret_trailer + 8, (uint64_t)run->first_us);
	sc_put_le64(ret_trailer + 16, (uint64_t)run->appended_us);
}

static int kind_of(struct sc_span message)
{
	return message.len > 1 ? message.data[1] : 0;
}

bool sc_lines_are_timed(struct sc_span message)
{
	return kind_of(message) == SC_ENVELOPE_TIMED_LINES ||
	       kind_of(message) == SC_ENVELOPE_TIMED_ZSTD;
}

bool sc_lines_are_compressed(struct sc_span message)
{
	return kind_of(message) == SC_ENVELOPE_ZSTD || kind_of(message) == SC_ENVELOPE_TIMED_ZSTD;
}

static int refuse_times(struct sc_err *err)
{
	return sc_err_set(err, SC_E_PROTOCOL, TRIED, "its times do not match its rows");
}

/* Takes the times off the end of BODY, and returns the number of commits. */
static int read_times(struct sc_lines_decoder *d, struct sc_span *body, struct sc_err *err)
{
	struct sc_segment_frame frame;
	const char *trailer;
	int count;

	if (body->len < SC_LINES_TRAILER)
		return refuse_times(err);
	body->len -= SC_LINES_TRAILER;
	trailer = body->data + body->len;
	frame = (struct sc_segment_frame){ .table = sc_get_le32(trailer),
					   .rows = sc_get_le32(trailer + 4),
					   .first_us = (int64_t)sc_get_le64(trailer + 8),
					   .last_us = (int64_t)sc_get_le64(trailer + 16) };
	if (frame.table > body->len || !frame.rows || frame.rows > SC_LINES_MAX / LINE_MIN ||
	    frame.last_us < frame.first_us)
		return refuse_times(err);
	body->len -= frame.table;
	d->table.max = d->timed.max = SIZE_MAX / 2;
	sc_bytes_clear(&d->timed);
	if (SC_ARRAY_RESERVE(d->commits, d->commit_cap, frame.rows) < 0 ||
	    sc_bytes_reserve(&d->timed, SC_LINES_MAX + frame.rows * TIME_TEXT_MAX) < 0)
		return sc_err_nomem(err, TRIED);
	count = sc_segment_table_read(&(struct sc_segment_table_reader){ d->zstd, &d->table,
									 d->commits },
				      &frame, body->data + body->len);
	if (count < 0)
		return sc_err_nomem(err, TRIED);
	return count ? count : refuse_times(err);
}

/* Replaces LINES by those with the times of the first COUNT commits. */
static int add_times(struct sc_lines_decoder *d, int count, struct sc_span *lines,
		     struct sc_err *err)
{
	const char *at = lines->data, *end = at + lines->len;
	char *out = d->timed.data, time[TIME_TEXT_MAX] = "";

	for (int i = 0; i < count; i++) {
		size_t time_len = sc_i64_digits(time, d->commits[i].appended_us);

		time[time_len++] = ',';
		for (uint32_t row = 0; row < d->commits[i].rows; row++) {
			const char *line = at;
			struct sc_span msg;
			uint64_t offset;

			at = sc_segment_line(at, end, &offset, &msg);
			if (!at)
				return refuse_times(err);
			out = mempcpy(out, line, (size_t)(msg.data - line));
			memcpy(out, time, sizeof(time));
			out = mempcpy(out + time_len, msg.data, (size_t)(at - msg.data));
		}
	}
	*lines = sc_span(d->timed.data, (size_t)(out - d->timed.data));
	return at == end ? 0 : refuse_times(err);
}

static int decompress(struct sc_lines_decoder *d, struct sc_span *body, struct sc_err *err)
{
	const size_t size = ZSTD_decompressDCtx(d->zstd, d->buffer, SC_LINES_MAX, body->data,
						body->len);

	if (ZSTD_isError(size))
		return sc_err_set(err, SC_E_PROTOCOL, TRIED, "it cannot be decompressed: %s",
				  ZSTD_getErrorName(size));
	*body = sc_span(d->buffer, size);
	return 0;
}

int sc_lines_decode(struct sc_lines_decoder *d, struct sc_span message, struct sc_span *ret_lines,
		    struct sc_err *err)
{
	struct sc_span lines;
	const int kind = sc_envelope_open(message, &lines, err);
	const bool is_timed = sc_lines_are_timed(message),
		   is_compressed = sc_lines_are_compressed(message);
	int commits, rc;

	if (kind < 0)
		return kind;
	if (kind != SC_ENVELOPE_LINES && !is_timed && !is_compressed)
		return sc_err_set(err, SC_E_PROTOCOL, TRIED, "its kind %d has no rows", kind);
	if (!d->buffer)
		d->buffer = sc_malloc(SC_LINES_MAX);
	if (!d->zstd && kind != SC_ENVELOPE_LINES)
		d->zstd = ZSTD_createDCtx();
	if (!d->buffer || (!d->zstd && kind != SC_ENVELOPE_LINES))
		return sc_err_nomem(err, TRIED);
	commits = is_timed ? read_times(d, &lines, err) : 0;
	if (commits < 0)
		return commits;
	rc = is_compressed ? decompress(d, &lines, err) : 0;
	if (rc < 0)
		return rc;
	if (lines.len > SC_LINES_MAX || !sc_span_ends(lines, SC_SPAN("\n")))
		return sc_err_set(err, SC_E_PROTOCOL, TRIED,
				  "it is not whole lines of at most %u bytes", SC_LINES_MAX);
	/* The server replaces unpaired surrogates in a frame, but sends a block as it is stored. */
	if (memchr(lines.data, '\\', lines.len)) {
		lines.data = memmove(d->buffer, lines.data, lines.len);
		sc_json_replace_surrogates(d->buffer, lines.len);
	}
	rc = is_timed ? add_times(d, commits, &lines, err) : 0;
	if (rc == 0)
		*ret_lines = lines;
	return rc;
}

void sc_lines_done(struct sc_lines_decoder *d)
{
	ZSTD_freeDCtx(d->zstd);
	free(d->buffer);
	free(d->commits);
	sc_bytes_done(&d->timed);
	sc_bytes_done(&d->table);
	*d = (struct sc_lines_decoder){ 0 };
}

/* For so few bytes, a call of memcmp costs more than the comparison. */
static bool is_same_head(const char *a, const char *b, size_t len)
{
	const size_t word = sizeof(uint32_t);

	if (len < word)
		return memcmp(a, b, len) == 0;
	for (size_t at = 0; at + word < len; at += word)
		if (memcmp(a + at, b + at, word) != 0)
			return false;
	return memcmp(a + len - word, b + len - word, word) == 0;
}

/* Whether the text [AT, END) begins with the LEN bytes of HEAD, and then has DIGIT and a comma. */
static bool begins_line(const char *at, const char *end, const char *head, size_t len, char digit)
{
	return (size_t)(end - at) > len + 2 && at[len] == digit && at[len + 1] == ',' &&
	       is_same_head(at, head, len);
}

struct sc_run sc_lines_consecutive(struct sc_span lines, uint64_t first, uint64_t max_rows)
{
	const char *at = lines.data, *end = at + lines.len;
	char head[SC_LINE_HEAD_MAX];
	size_t len = 0; /* of the head before its last digit, which ten lines share */
	uint64_t next = first;

	for (; next - first < max_rows; next++) {
		const char *lf;

		if (!len || next % 10 == 0)
			len = sc_line_head(head, next) - 2;
		if (!begins_line(at, end, head, len, (char)('0' + next % 10)))
			break;
		lf = memchr(at, '\n', (size_t)(end - at));
		if (!lf || (size_t)(lf - at) < len + 4 || lf[-1] != ']')
			break;
		at = lf + 1;
	}
	return (struct sc_run){ .lines = sc_span(lines.data, (size_t)(at - lines.data)),
				.first = first,
				.last = next - 1,
				.rows = next - first };
}
