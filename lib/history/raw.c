/* history/raw.c: see history/raw.h. */
#include "history/raw.h"

#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "base/base64.h"
#include "base/err.h"
#include "base/utf8.h"
#include "json/scan.h"

#define POSITION_START "{\"sc_at\":["
#define SECOND_US 1000000
#define FRACTION_DIGITS 6

void sc_raw_init(struct sc_raw *r, bool times, bool to_terminal)
{
	*r = (struct sc_raw){ .times = times, .to_terminal = to_terminal };
	sc_bytes_init(&r->text, SIZE_MAX / 4);
	sc_bytes_init(&r->object, SIZE_MAX / 4);
}

void sc_raw_done(struct sc_raw *r)
{
	sc_bytes_done(&r->text);
	sc_bytes_done(&r->object);
}

/* examples/follow-file puts a line's position, a list of integers, before its own members.
 * Returns 1 if MSG had one. */
static int drop_position(struct sc_raw *r, struct sc_span *msg)
{
	size_t at = strlen(POSITION_START);

	if (!sc_span_starts(*msg, SC_SPAN(POSITION_START)))
		return 0;
	while (at < msg->len && msg->data[at] && strchr("0123456789-,", msg->data[at]))
		at++;
	if (!sc_span_starts(sc_span_skip(*msg, at), SC_SPAN("],")))
		return 0;
	sc_bytes_clear(&r->object);
	if (SC_BYTES_JOIN(&r->object, SC_SPAN("{"), sc_span_skip(*msg, at + strlen("],"))) < 0)
		return SC_E_NOMEM;
	*msg = sc_bytes_span(&r->object);
	return 1;
}

/* Whether "$text" or "$base64" could be the first key, or any key of a file's line. Elsewhere,
 * such a key may be the message's own, because sc_wrap_message does not wrap that message. */
static bool may_be_wrapped(struct sc_span msg, bool is_file_line)
{
	if (is_file_line && memmem(msg.data, msg.len, "\"$", strlen("\"$")))
		return true;
	sc_span_split(&msg, '"');
	return msg.len && (msg.data[0] == '$' || msg.data[0] == '\\');
}

/* Like sc_unwrap_message, but ignores the nulls that a schema adds for its other columns. It also ignores
 * all that accompanies the bytes of a file's line, which is only for searches. */
static int unwrap(struct sc_span msg, bool is_file_line, struct sc_bytes *out)
{
	struct sc_span key, text = {}, base64 = {};
	struct sc_json object, member;
	struct sc_json_walk walk;
	size_t values = 0;

	if (sc_json_scan(msg, &object, NULL) < 0 || object.kind != SC_JSON_OBJECT)
		return 0;
	sc_json_walk_init(&walk, &object);
	while (sc_json_walk_next(&walk, &key, &member)) {
		values += member.kind != SC_JSON_NULL;
		if (member.kind == SC_JSON_STRING && sc_json_key_is(key, SC_SPAN("$text")))
			text = member.text;
		else if (member.kind == SC_JSON_STRING && sc_json_key_is(key, SC_SPAN("$base64")))
			base64 = member.text;
	}
	if (base64.len && (values == 1 || is_file_line)) {
		const int rc = sc_base64_get(out, sc_span(base64.data + 1, base64.len - 2));

		if (rc < 0)
			return rc == SC_E_DATA ? 0 : rc;
		return 1;
	}
	if (text.len && values == 1)
		return sc_json_unescape(text, out) < 0 ? SC_E_NOMEM : 1;
	return 0;
}

/* Replaces MSG with its text, if it is a string or is wrapped. */
static int decode(struct sc_raw *r, struct sc_span *msg)
{
	const int dropped = drop_position(r, msg);
	int rc = 0;

	if (dropped < 0)
		return dropped;
	sc_bytes_clear(&r->text);
	if (sc_span_starts(*msg, SC_SPAN("\"")))
		rc = sc_json_unescape(*msg, &r->text) < 0 ? SC_E_NOMEM : 1;
	else if (may_be_wrapped(*msg, dropped == 1))
		rc = unwrap(*msg, dropped == 1, &r->text);
	if (rc == 1)
		*msg = sc_bytes_span(&r->text);
	return rc < 0 ? rc : 0;
}

static void set_second(struct sc_raw *r, time_t second)
{
	struct tm local = { 0 };
	long minutes;

	if (!localtime_r(&second, &local))
		local = (struct tm){ 0 };
	minutes = labs(local.tm_gmtoff) / 60;
	r->second = second;
	r->fraction_at = strftime(r->time, sizeof(r->time), "%FT%T.", &local);
	snprintf(r->time + r->fraction_at, sizeof(r->time) - r->fraction_at, "000000%c%02ld:%02ld ",
		 local.tm_gmtoff < 0 ? '-' : '+', minutes / 60, minutes % 60);
	r->time_len = strlen(r->time);
}

/* Converting a time costs more than the rest of a row, so that is done once for each second. */
static void set_time(struct sc_raw *r, int64_t time_us)
{
	const int64_t second = time_us / SECOND_US - (time_us % SECOND_US < 0);
	int64_t fraction = (time_us % SECOND_US + SECOND_US) % SECOND_US;

	if (!r->time_len || second != r->second)
		set_second(r, (time_t)second);
	for (size_t i = FRACTION_DIGITS; i > 0; i--, fraction /= 10)
		r->time[r->fraction_at + i - 1] = (char)('0' + fraction % 10);
}

/* The bytes before the first control character other than a tab, or the first invalid UTF-8. */
static size_t printable_len(struct sc_span text)
{
	size_t at = 0;

	while (at < text.len) {
		const char *c = text.data + at;
		int len = 1;

		if ((*c < ' ' || *c > '~') && *c != '\t')
			len = sc_control_len(c, text.len - at) ? -1
							       : sc_utf8_char(c, text.len - at);
		if (len < 0)
			break;
		at += (size_t)len;
	}
	return at;
}

/* Appends TEXT with each other byte as \xNN, and then END. */
static int put_escaped(struct sc_span text, struct sc_span end, struct sc_bytes *out)
{
	size_t len;

	while ((len = printable_len(text)) < text.len) {
		if (sc_bytes_put(out, text.data, len) < 0 ||
		    sc_bytes_putf(out, "\\x%02x", (unsigned char)text.data[len]) < 0)
			return SC_E_NOMEM;
		text = sc_span_skip(text, len + 1);
	}
	return SC_BYTES_JOIN(out, text, end);
}

static int put_line(const struct sc_raw *r, const char *name, struct sc_span line,
		    struct sc_bytes *out)
{
	int rc = r->times ? sc_bytes_put(out, r->time, r->time_len) : 0;

	if (rc == 0 && name)
		rc = put_escaped(sc_span_str(name), SC_SPAN(": "), out);
	return rc < 0 ? rc : put_escaped(line, SC_SPAN("\n"), out);
}

int sc_raw_put(struct sc_raw *r, int64_t time_us, const char *name, struct sc_span msg,
	       struct sc_bytes *out)
{
	int rc = decode(r, &msg);
	bool has_more = true;

	if (rc == 0 && !r->times && !name && !r->to_terminal)
		return SC_BYTES_JOIN(out, msg, SC_SPAN("\n"));
	if (r->times)
		set_time(r, time_us);
	while (rc == 0 && has_more) {
		const size_t len = msg.len;
		const struct sc_span line = sc_span_split(&msg, '\n');

		has_more = line.len < len;
		rc = put_line(r, name, line, out);
	}
	return rc;
}
