/* text/textfile.c: the reader for small files that people save. */
#include "text/textfile.h"

#include <stdio.h>

#include "base/file.h"
#include "text/encoding.h"

#define SAVE_HINT "save it as plain UTF-8 text"

int sc_textfile_error(const struct sc_textfile *file, struct sc_err *err, int code,
		      const char *reason, ...)
{
	char text[sizeof(err->reason)];
	va_list args;

	va_start(args, reason);
	vsnprintf(text, sizeof(text), reason, args);
	va_end(args);
	if (file->line)
		sc_err_set(err, code, "cannot use", "line %u: %s", file->line, text);
	else
		sc_err_set(err, code, "cannot use", "%s", text);
	sc_err_on(err, file->kind, file->path);
	return code;
}

unsigned sc_textfile_line_at(const struct sc_textfile *file, size_t position)
{
	unsigned line = 1;

	for (size_t i = 0; i < position && i < file->text.len; i++)
		line += file->text.data[i] == '\n';
	return line;
}

/* A byte order mark is dropped at the start of any line, where cat(1) leaves it. */
static void normalize(struct sc_bytes *text)
{
	struct sc_span rest = sc_bytes_span(text);

	text->len = 0;
	while (rest.len) {
		char c = rest.data[0];
		size_t used = 1;

		if ((!text->len || text->data[text->len - 1] == '\n') &&
		    sc_span_starts(rest, SC_SPAN(SC_UTF8_BOM))) {
			rest = sc_encoding_skip_bom(rest);
			continue;
		}
		if (c == '\r') {
			/* CR CR LF is CRLF that was converted twice. */
			used = sc_span_starts(rest, SC_SPAN("\r\r\n")) ? 3
			       : sc_span_starts(rest, SC_SPAN("\r\n")) ? 2
								       : 1;
			c = '\n';
		}
		text->data[text->len++] = c;
		rest = sc_span_skip(rest, used);
	}
}

static int decode(struct sc_textfile *file, struct sc_span raw, struct sc_err *err)
{
	const struct sc_encoding *encoding = sc_encoding_detect(raw);
	iconv_t from = encoding ? sc_encoding_open(encoding) : NULL;
	struct sc_bytes *text = &file->text;
	const char *nul;

	if (from) {
		const size_t valid = sc_encoding_transcode(from, raw, text);

		iconv_close(from);
		if (valid < raw.len) {
			file->line = sc_textfile_line_at(file, text->len);
			return sc_textfile_error(file, err, SC_E_CONFIG, "invalid %s",
						 encoding->name);
		}
	} else if (encoding) {
		sc_textfile_error(file, err, SC_E_CONFIG, "it is %s", encoding->name);
		sc_err_next(err, "%s", encoding->hint);
		return SC_E_CONFIG;
	} else {
		sc_bytes_put(text, raw.data, raw.len);
	}
	normalize(text);
	nul = memchr(text->data, 0, text->len);
	if (!nul)
		return 0;
	file->line = sc_textfile_line_at(file, (size_t)(nul - text->data));
	return sc_textfile_error(file, err, SC_E_CONFIG,
				 "a NUL byte, as in binary data or appended UTF-16");
}

int sc_textfile_init(struct sc_textfile *file, struct sc_span text, const char *path,
		     const char *kind, struct sc_err *err)
{
	size_t room = text.len + text.len / 2 + 1; /* two bytes of UTF-16 become at most three */
	int rc;

	*file = (struct sc_textfile){ .path = path, .kind = kind };
	sc_bytes_init(&file->text, room);
	if (sc_bytes_reserve(&file->text, room) < 0)
		return sc_err_nomem(err, "cannot read");
	rc = decode(file, text, err);
	if (rc < 0 && err && !err->next[0])
		sc_err_next(err, SAVE_HINT);
	if (rc < 0)
		sc_textfile_done(file);
	return rc;
}

int sc_textfile_read(struct sc_textfile *file, const char *path, const char *kind, size_t max_bytes,
		     struct sc_err *err)
{
	struct sc_bytes raw;
	int rc;

	*file = (struct sc_textfile){ .path = path, .kind = kind };
	sc_bytes_init(&raw, max_bytes);
	rc = sc_read_file(path, &raw, err);
	if (rc == 0)
		rc = sc_textfile_init(file, sc_bytes_span(&raw), path, kind, err);
	sc_bytes_wipe(&raw);
	return rc;
}

void sc_textfile_done(struct sc_textfile *file)
{
	sc_bytes_wipe(&file->text);
	file->position = 0;
}

struct sc_span sc_textfile_trim(struct sc_span text)
{
	static const char *const spaces[] = { " ", "\t", "\f", "\v", "\xc2\xa0", "\xe2\x80\x8b" };
	size_t before;

	do {
		before = text.len;
		for (size_t i = 0; i < SC_COUNT(spaces); i++) {
			struct sc_span space = sc_span_str(spaces[i]);

			if (sc_span_starts(text, space))
				text = sc_span_skip(text, space.len);
			if (sc_span_ends(text, space))
				text.len -= space.len;
		}
	} while (text.len < before);
	return text;
}

bool sc_textfile_line(struct sc_textfile *file, struct sc_span *ret_line)
{
	struct sc_span rest = sc_span_skip(sc_bytes_span(&file->text), file->position);

	for (unsigned number = file->line + 1; rest.len; number++) {
		struct sc_span line = sc_span_split(&rest, '\n');

		if (sc_textfile_trim(line).len) {
			file->position = file->text.len - rest.len;
			file->line = number;
			*ret_line = line;
			return true;
		}
	}
	return false;
}

bool sc_textfile_entry(struct sc_textfile *file, struct sc_span *ret_entry)
{
	struct sc_span line;

	while (sc_textfile_line(file, &line)) {
		line = sc_textfile_trim(line);
		if (line.data[0] != '#') {
			*ret_entry = line;
			return true;
		}
	}
	return false;
}

int sc_textfile_value(struct sc_textfile *file, struct sc_span *ret_value, struct sc_err *err)
{
	struct sc_span value, extra;

	if (!sc_textfile_line(file, &value))
		return sc_textfile_error(file, err, SC_E_CONFIG, "it is empty");
	value = sc_textfile_trim(value);
	for (size_t i = 0; i < value.len; i++)
		if (sc_control_len(value.data + i, 1))
			return sc_textfile_error(file, err, SC_E_CONFIG,
						 "it contains a control character");
	if (sc_textfile_line(file, &extra)) {
		sc_textfile_error(file, err, SC_E_CONFIG, "it holds more than one line");
		sc_err_next(err, "keep only the value");
		return SC_E_CONFIG;
	}
	*ret_value = value;
	return 0;
}
