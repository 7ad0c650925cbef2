/* run.c: cutting runs of lines by offset and by size. */
#include "log/format/run.h"

#include "json/line.h"

/* N lines off the front of TEXT: their length. */
static size_t skip_lines(struct sc_span text, uint64_t n)
{
	const char *at = text.data, *end = text.data + text.len;

	while (n-- > 0 && at < end) {
		const char *lf = memchr(at, '\n', (size_t)(end - at));

		at = lf ? lf + 1 : end;
	}
	return (size_t)(at - text.data);
}

void sc_run_drop(struct sc_run *rest, uint64_t offset)
{
	if (rest->last < offset) {
		rest->rows = 0;
		return;
	}
	if (rest->first < offset && rest->last - rest->first + 1 == rest->rows) {
		uint64_t n = offset - rest->first;
		size_t len = skip_lines(rest->lines, n);

		rest->lines = sc_span(rest->lines.data + len, rest->lines.len - len);
		rest->first = offset;
		rest->rows -= n;
		return;
	}
	while (rest->rows && rest->first < offset) {
		size_t len = skip_lines(rest->lines, 1);

		rest->lines = sc_span(rest->lines.data + len, rest->lines.len - len);
		rest->rows--;
		rest->first = sc_line_offset(rest->lines);
	}
}

static void cut(struct sc_run *rest, size_t max, struct sc_run *ret_run)
{
	const char *text = rest->lines.data;
	const char *lf = memrchr(text, '\n', max);
	size_t len;
	uint64_t rows = 0;

	if (!lf)
		lf = memchr(text + max, '\n', rest->lines.len - max);
	len = lf ? (size_t)(lf - text) + 1 : rest->lines.len;
	for (const char *at = text; at < text + len; rows++) {
		const char *end = memchr(at, '\n', (size_t)(text + len - at));

		at = end ? end + 1 : text + len;
	}
	*ret_run = *rest;
	ret_run->lines.len = len;
	ret_run->rows = rows;
	rest->lines = sc_span(text + len, rest->lines.len - len);
	rest->rows -= rows;
	if (rest->rows == 0)
		return;
	rest->first = sc_line_offset(rest->lines);
	ret_run->last = rest->first - 1;
	if (ret_run->last - ret_run->first + 1 != rows) {
		/* there are gaps: read the last line's own number */
		const char *last = memrchr(text, '\n', len - 1);

		last = last ? last + 1 : text;
		ret_run->last = sc_line_offset(sc_span(last, (size_t)(text + len - last)));
	}
}

void sc_run_take(struct sc_run *rest, size_t max_bytes, struct sc_run *ret_run)
{
	if (max_bytes && rest->lines.len > max_bytes) {
		cut(rest, max_bytes, ret_run);
	} else {
		*ret_run = *rest;
		rest->rows = 0;
	}
}

void sc_run_truncate(struct sc_run *run, uint64_t end)
{
	struct sc_span rest = run->lines;

	if (run->last < end)
		return;
	for (run->rows = 0; rest.len && sc_line_offset(rest) < end; run->rows++) {
		size_t len = skip_lines(rest, 1);

		run->last = sc_line_offset(rest);
		rest = sc_span(rest.data + len, rest.len - len);
	}
	run->lines.len -= rest.len;
}

size_t sc_run_bytes_before(struct sc_span lines, uint64_t offset)
{
	size_t low = 0, high = lines.len;

	while (low < high) {
		const char *lf = memrchr(lines.data + low, '\n', (high - low) / 2);
		const size_t middle = lf ? (size_t)(lf + 1 - lines.data) : low;
		const struct sc_span rest = sc_span_skip(lines, middle);

		if (sc_line_offset(rest) < offset)
			low = middle + skip_lines(rest, 1);
		else
			high = middle;
	}
	return low;
}

uint64_t sc_run_offset(const struct sc_run *run, uint64_t n)
{
	size_t len = skip_lines(run->lines, n);

	return sc_line_offset(sc_span(run->lines.data + len, run->lines.len - len));
}
