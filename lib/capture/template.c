/* capture/template.c: see capture/template.h. */
#include "capture/template.h"

#include <ctype.h>

#include "base/hex.h"
#include "json/scan.h"

#define OPENER SC_SPAN("{cursor")

/* If *TEXT starts with a placeholder, consumes it and returns its value: empty if missing or null. */
static bool take_placeholder(struct sc_span *text, struct sc_span cursor, struct sc_span *ret_value)
{
	size_t at = OPENER.len;
	struct sc_json value;
	bool found;

	if (!sc_span_starts(*text, OPENER))
		return false;
	found = cursor.len && sc_json_scan(cursor, &value, NULL) == 0;
	while (at < text->len && text->data[at] == '.') {
		size_t start = ++at;
		struct sc_json member;
		char key[128];

		while (at < text->len && (isalnum((unsigned char)text->data[at]) ||
					  text->data[at] == '_' || text->data[at] == '-'))
			at++;
		found = found &&
			sc_span_copy(key, sizeof(key), sc_span(text->data + start, at - start)) &&
			sc_json_get(&value, key, &member);
		if (found)
			value = member;
	}
	if (at == text->len || text->data[at] != '}')
		return false;
	*text = sc_span_skip(*text, at + 1);
	*ret_value = found && value.kind != SC_JSON_NULL ? value.text : SC_SPAN("");
	return true;
}

bool sc_template_has_cursor(struct sc_span text)
{
	for (struct sc_span value; text.len; text = sc_span_skip(text, 1))
		if (take_placeholder(&text, SC_SPAN(""), &value))
			return true;
	return false;
}

int sc_template_plain(struct sc_span json, struct sc_bytes *out)
{
	return json.len && json.data[0] == '"' ? sc_json_unescape(json, out)
					       : SC_BYTES_JOIN(out, json);
}

static int put_in_string(struct sc_span value, struct sc_bytes *out)
{
	struct sc_bytes quoted;
	int rc = 0;

	sc_bytes_init(&quoted, out->max);
	if (!sc_span_starts(value, SC_SPAN("\""))) {
		rc = sc_bytes_put_json(&quoted, value);
		value = sc_bytes_span(&quoted);
	}
	if (rc == 0)
		rc = sc_bytes_put(out, value.data + 1, value.len - 2);
	sc_bytes_done(&quoted);
	return rc;
}

int sc_template_message(struct sc_span text, struct sc_span cursor, struct sc_bytes *out)
{
	bool in_string = false;
	int depth = 0, rc = 0;

	while (rc == 0 && text.len) {
		struct sc_span value;
		char c = text.data[0];
		size_t len = in_string && c == '\\' && text.len > 1 ? 2 : 1;

		if (!take_placeholder(&text, cursor, &value)) {
			in_string ^= c == '"';
			if (!in_string)
				depth += (c == '{' || c == '[') - (c == '}' || c == ']');
			rc = sc_bytes_put(out, text.data, len);
			text = sc_span_skip(text, len);
		} else if (in_string) {
			rc = put_in_string(value, out);
		} else if (!value.len) {
			rc = sc_bytes_puts(out, "null");
		} else {
			rc = depth > 0 ? SC_BYTES_JOIN(out, value) : sc_template_plain(value, out);
		}
	}
	return rc;
}

int sc_template_header(struct sc_span line, struct sc_span cursor, struct sc_bytes *out)
{
	const size_t start = out->len;
	struct sc_span value;
	int rc = 0;

	while (rc == 0 && line.len) {
		if (!take_placeholder(&line, cursor, &value)) {
			rc = sc_bytes_putc(out, line.data[0]);
			line = sc_span_skip(line, 1);
		} else if (value.len) {
			rc = sc_template_plain(value, out);
		} else {
			out->len = start;
			break;
		}
	}
	return rc;
}

/* Returns 1 if a placeholder has no value. */
static int put_url_part(struct sc_span text, struct sc_span cursor, struct sc_bytes *out)
{
	struct sc_bytes plain;
	struct sc_span value;
	int rc = 0;

	sc_bytes_init(&plain, out->max);
	while (rc == 0 && text.len) {
		if (take_placeholder(&text, cursor, &value)) {
			sc_bytes_clear(&plain);
			rc = value.len ? sc_template_plain(value, &plain) : 1;
			if (rc == 0)
				rc = sc_percent_encode(out, sc_bytes_span(&plain),
						       SC_PERCENT_UNRESERVED);
		} else {
			rc = sc_bytes_putc(out, text.data[0]);
			text = sc_span_skip(text, 1);
		}
	}
	sc_bytes_done(&plain);
	return rc;
}

int sc_template_query(struct sc_span query, struct sc_span cursor, const char *prefix,
		      struct sc_bytes *out)
{
	size_t start = out->len;
	int rc = 0;

	while (rc >= 0 && query.len) {
		size_t before = out->len;

		rc = sc_bytes_puts(out, before == start ? prefix : "&");
		if (rc == 0)
			rc = put_url_part(sc_span_split(&query, '&'), cursor, out);
		if (rc > 0)
			out->len = before;
	}
	return rc < 0 ? rc : 0;
}

int sc_template_url(struct sc_span url, struct sc_span cursor, struct sc_bytes *out,
		    struct sc_err *err)
{
	int rc = put_url_part(sc_span_split(&url, '?'), cursor, out);

	if (rc > 0) {
		sc_err_set(err, SC_E_USAGE, "cannot use the URL",
			   "{cursor} in its path has no value yet");
		return sc_err_next(err, "set the first value with --resume-start");
	}
	if (rc == 0)
		rc = sc_template_query(url, cursor, "?", out);
	return rc < 0 ? sc_err_nomem(err, "cannot use the URL") : 0;
}

int sc_template_unescape(struct sc_span text, struct sc_bytes *out)
{
	static const char letters[] = "0nrt\\", bytes[] = "\0\n\r\t\\";
	int rc = 0;

	while (rc == 0 && text.len) {
		const char *letter = text.len > 1
					     ? memchr(letters, text.data[1], sizeof(letters) - 1)
					     : NULL;
		char byte = text.data[0];
		size_t used = byte != '\\' ? 1 : letter ? 2 : 4;

		if (used == 2)
			byte = bytes[letter - letters];
		if (used == 4 && (text.len < 4 || text.data[1] != 'x' ||
				  !sc_hex_decode(&byte, 1, sc_span(text.data + 2, 2))))
			return SC_E_DATA;
		rc = sc_bytes_putc(out, byte);
		text = sc_span_skip(text, used);
	}
	return rc;
}
