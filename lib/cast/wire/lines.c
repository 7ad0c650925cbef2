/* cast/wire/lines.c: see cast/wire/lines.h. */
#include "cast/wire/lines.h"

#include <stdlib.h>
#include <zstd.h>

#include "base/sys.h"
#include "json/line.h"
#include "json/scan.h"

#define TRIED "cannot read a block"

static int decompress(struct sc_lines_decoder *d, struct sc_span *body, struct sc_err *err)
{
	size_t size;

	if (!d->zstd)
		d->zstd = ZSTD_createDCtx();
	if (!d->zstd)
		return sc_err_nomem(err, TRIED);
	size = ZSTD_decompressDCtx(d->zstd, d->buffer, SC_LINES_MAX, body->data, body->len);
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
	int kind = sc_envelope_open(message, &lines, err), rc;

	if (kind < 0)
		return kind;
	if (kind != SC_ENVELOPE_LINES && kind != SC_ENVELOPE_ZSTD)
		return sc_err_set(err, SC_E_PROTOCOL, TRIED, "its kind %d has no rows", kind);
	if (!d->buffer)
		d->buffer = sc_malloc(SC_LINES_MAX);
	if (!d->buffer)
		return sc_err_nomem(err, TRIED);
	rc = kind == SC_ENVELOPE_ZSTD ? decompress(d, &lines, err) : 0;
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
	*ret_lines = lines;
	return 0;
}

void sc_lines_done(struct sc_lines_decoder *d)
{
	ZSTD_freeDCtx(d->zstd);
	free(d->buffer);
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
