/* net/http/sse.c: see net/http/sse.h. */
#include "net/http/sse.h"

#include <stdio.h>

#include "base/base64.h"
#include "json/scan.h"

void sc_sse_init(struct sc_sse *s, size_t data_max)
{
	memset(s, 0, sizeof(*s));
	sc_bytes_init(&s->line, data_max);
	sc_bytes_init(&s->data, data_max);
	sc_bytes_init(&s->id, data_max);
	sc_bytes_init(&s->next_id, data_max);
}

void sc_sse_done(struct sc_sse *s)
{
	sc_bytes_done(&s->line);
	sc_bytes_done(&s->data);
	sc_bytes_done(&s->id);
	sc_bytes_done(&s->next_id);
}

void sc_sse_begin(struct sc_sse *s)
{
	sc_bytes_clear(&s->line);
	sc_bytes_clear(&s->data);
	s->name[0] = '\0';
	s->has_data = s->has_id = s->after_cr = s->begun = s->told = false;
	s->had_data = s->has_stray_lines = s->id_is_own = false;
}

static int too_long(const struct sc_bytes *b, struct sc_err *err)
{
	if (!b->full)
		return sc_err_nomem(err, "cannot read an event of");
	sc_err_set(err, SC_E_PROTOCOL, "cannot read an event of", "it is longer than %zu bytes",
		   b->max);
	return sc_err_next(err, "allow longer ones with --max-message");
}

/* A field; one blank behind the colon belongs to the form. */
static int take_field(struct sc_sse *s, struct sc_span line, struct sc_err *err)
{
	const char *colon = memchr(line.data, ':', line.len);
	struct sc_span name = sc_span(line.data, colon ? (size_t)(colon - line.data) : line.len);
	struct sc_span value = sc_span("", 0);
	uint64_t ms;

	if (colon)
		value = sc_span(colon + 1, line.len - name.len - 1);
	if (value.len && value.data[0] == ' ')
		value = sc_span(value.data + 1, value.len - 1);
	if (sc_span_is(name, "event")) {
		snprintf(s->name, sizeof(s->name), "%.*s",
			 value.len < sizeof(s->name) ? (int)value.len : (int)sizeof(s->name) - 1,
			 value.data);
	} else if (sc_span_is(name, "data")) {
		if ((s->has_data && sc_bytes_putc(&s->data, '\n') < 0) ||
		    sc_bytes_put(&s->data, value.data, value.len) < 0)
			return too_long(&s->data, err);
		s->has_data = s->had_data = true;
	} else if (sc_span_is(name, "id") && !memchr(value.data, '\0', value.len)) {
		sc_bytes_clear(&s->next_id);
		if (sc_bytes_put(&s->next_id, value.data, value.len) < 0)
			return too_long(&s->next_id, err);
		s->has_id = true;
	} else if (sc_span_is(name, "retry") && sc_u64_parse(value, &ms) && ms <= INT32_MAX) {
		s->retry_ms = (int64_t)ms;
	} else {
		s->has_stray_lines |= sc_span_trim(line).len > 0;
	}
	return 0;
}

/* MinIO's notifications, for example, are JSON Lines with the type of an event stream. */
static bool is_json_line(const struct sc_sse *s, struct sc_span line)
{
	struct sc_json value;

	return s->accepts_json_lines && !s->had_data && sc_json_scan(line, &value, NULL) == 0;
}

/* 1: the line ends an event that has data. */
static int take_line(struct sc_sse *s, struct sc_span line, struct sc_err *err)
{
	bool due;

	if (!s->begun && line.len >= 3 && !memcmp(line.data, "\xef\xbb\xbf", 3))
		line = sc_span(line.data + 3, line.len - 3);
	s->begun = true;
	if (is_json_line(s, line))
		return SC_BYTES_JOIN(&s->data, line) < 0 ? too_long(&s->data, err) : 1;
	if (line.len)
		return line.data[0] == ':' ? 0 : take_field(s, line, err);
	s->id_is_own = s->has_id;
	if (s->has_id) {
		struct sc_bytes old = s->id;

		s->id = s->next_id;
		s->next_id = old;
		s->has_id = false;
	}
	due = s->has_data;
	if (!due)
		s->name[0] = '\0';
	return due;
}

int sc_sse_read(struct sc_sse *s, const char *data, size_t len, size_t *ret_used,
		struct sc_sse_event *ret_event, struct sc_err *err)
{
	size_t at = 0;

	if (s->told) {
		sc_bytes_clear(&s->data);
		s->name[0] = '\0';
		s->has_data = s->told = false;
	}
	while (at < len) {
		size_t n = 0;
		int rc;

		if (s->after_cr && data[at] == '\n') {
			s->after_cr = false;
			at++;
			continue;
		}
		s->after_cr = false;
		while (at + n < len && data[at + n] != '\n' && data[at + n] != '\r')
			n++;
		if (sc_bytes_put(&s->line, data + at, n) < 0)
			return too_long(&s->line, err);
		at += n;
		if (at == len)
			break;
		s->after_cr = data[at++] == '\r';
		rc = take_line(s, sc_span(s->line.data ? s->line.data : "", s->line.len), err);
		sc_bytes_clear(&s->line);
		if (rc < 0)
			return rc;
		if (rc == 1) {
			*ret_event = (struct sc_sse_event){
				s->name, sc_span(s->data.data ? s->data.data : "", s->data.len)
			};
			s->told = true;
			*ret_used = at;
			return 1;
		}
	}
	*ret_used = at;
	return 0;
}

/*
 * Each line under a "data:" of its own; a leading blank is doubled, because parsers take one off.
 * LF is looked for once a line that ends with one, so that a payload of CRs costs no more than
 * another.
 */
static int put_lines(struct sc_bytes *out, struct sc_span payload)
{
	const char *at = payload.len ? payload.data : "", *end = at + payload.len, *lf = NULL;
	int rc = 0;

	for (;;) {
		const char *stop;

		if (!lf || lf < at) {
			lf = memchr(at, '\n', (size_t)(end - at));
			if (!lf)
				lf = end;
		}
		stop = memchr(at, '\r', (size_t)(lf - at));
		if (!stop)
			stop = lf;
		rc = sc_bytes_puts(out, stop > at && *at == ' ' ? "data: " : "data:");
		if (rc == 0)
			rc = sc_bytes_put(out, at, (size_t)(stop - at));
		if (rc == 0)
			rc = sc_bytes_putc(out, '\n');
		if (rc < 0 || stop == end)
			return rc;
		at = stop + (end - stop > 1 && stop[0] == '\r' && stop[1] == '\n' ? 2 : 1);
	}
}

static int put_field(struct sc_bytes *out, const char *prefix, struct sc_span value)
{
	return SC_BYTES_JOIN(out, sc_span_str(prefix), value, SC_SPAN("\n"));
}

static int put_id(struct sc_bytes *out, const struct sc_sse_message *m)
{
	char digits[20];

	if (m->id_text)
		return put_field(out, "id: ", sc_span_str(m->id_text));
	return m->id ? put_field(out, "id: ", sc_span(digits, sc_u64_digits(digits, *m->id))) : 0;
}

static int put_data(struct sc_bytes *out, const struct sc_sse_message *m)
{
	if (m->form == SC_SSE_LINE)
		return put_field(out, "data: ", m->data);
	if (m->form == SC_SSE_TEXT)
		return put_lines(out, m->data);
	if (sc_bytes_puts(out, "data:") < 0 || sc_base64_put(out, m->data) < 0)
		return SC_E_NOMEM;
	return sc_bytes_putc(out, '\n');
}

int sc_sse_put(struct sc_bytes *out, const struct sc_sse_message *m)
{
	size_t before = out->len;
	int rc = m->name ? put_field(out, "event: ", sc_span_str(m->name)) : put_id(out, m);

	if (rc < 0 || put_data(out, m) < 0 || (m->name && put_id(out, m) < 0) ||
	    sc_bytes_putc(out, '\n') < 0) {
		out->len = before;
		return SC_E_NOMEM;
	}
	return 0;
}
