/* net/http/server/exchange.c: message framing: reads a request, queues its response. */
#include "net/http/server/server_internal.h"

enum {
	DIRECT_MIN_BYTES = 16384, /* a longer body is read straight into the handler's buffer */
	DIRECT_MAX_BYTES = 1 << 20,
};

static const struct sc_http_options *options_of(const struct sc_http_conn *c)
{
	return &c->worker->server->options;
}

static void malformed(struct sc_http_conn *c, int status, const char *why)
{
	c->exchange.close = true;
	sc_http_conn_enter(c, SC_HTTP_ACTIVE);
	options_of(c)->hooks->malformed(c, status, why);
}

static bool append(struct sc_http_conn *c, struct sc_bytes *to, const char *data, size_t len)
{
	if (sc_bytes_put(to, data, len) == 0)
		return true;
	sc_http_conn_abort(c);
	return false;
}

static bool read_more(struct sc_http_conn *c)
{
	char *data;
	size_t len = sc_http_conn_read(c, &data);

	return len > 0 && append(c, &c->in, data, len);
}

/* The request head. */

/* Rejects whatever could make a proxy and this server disagree on where the request ends. */
void sc_http_read_framing(struct sc_http_exchange *x, const struct sc_http_head *head)
{
	size_t lengths = sc_http_field_count(head, "Content-Length");
	size_t codings = sc_http_field_count(head, "Transfer-Encoding");
	size_t hosts = sc_http_field_count(head, "Host");

	x->http10 = head->minor == 0;
	x->head_only = sc_span_is(head->method, "HEAD");
	x->expects_continue = sc_span_is_nocase(sc_http_field(head, "Expect"), "100-continue");
	x->chunked = codings &&
		     sc_span_is_nocase(sc_http_field(head, "Transfer-Encoding"), "chunked");
	if (codings && lengths)
		x->error = "Content-Length and Transfer-Encoding are both there";
	else if (codings > 1 || (codings && (!x->chunked || x->http10)))
		x->error = "the only Transfer-Encoding known here is chunked";
	else if (lengths > 1 ||
		 (lengths && !sc_u64_parse(sc_http_field(head, "Content-Length"), &x->length)))
		x->error = "Content-Length is there twice, or is no number";
	else if (hosts > 1 || (!hosts && !x->http10))
		x->error = "a request names one Host";
	if (x->error || x->http10 || sc_http_lists(head, "Connection", "close"))
		x->close = true;
}

/* The head is the first LEN bytes of the input. */
static void begin_request(struct sc_http_conn *c, size_t len)
{
	struct sc_http_head head;
	int status;

	if (!append(c, &c->head, c->in.data, len))
		return;
	sc_bytes_drop(&c->in, len);
	c->scanned = 0;
	status = sc_http_parse(c->head.data, len, &head);
	if (status != 0) {
		malformed(c, status,
			  status == 431   ? "the request's head has too many fields"
			  : status == 505 ? "only HTTP/1.1 is spoken here"
					  : "the request's head is malformed");
		return;
	}
	sc_http_read_framing(&c->exchange, &head);
	sc_http_conn_enter(c, SC_HTTP_ACTIVE);
	options_of(c)->hooks->request(c, &head);
}

/* Some clients send a line break after a body (RFC 9112, 2.2). */
static void skip_line_breaks(struct sc_bytes *in)
{
	size_t n = 0;

	while (n < in->len && (in->data[n] == '\r' || in->data[n] == '\n'))
		n++;
	sc_bytes_drop(in, n);
}

static void scan_head(struct sc_http_conn *c)
{
	const struct sc_http_options *o = options_of(c);
	size_t len, end;

	if (o->keep_alive_ms)
		skip_line_breaks(&c->in);
	len = c->in.len < o->head_max_bytes ? c->in.len : o->head_max_bytes;
	if (len == 0)
		return;
	end = sc_http_head_end(c->in.data, len, c->scanned);
	if (end > 0) {
		begin_request(c, end);
	} else if (!sc_http_begins(c->in.data[0])) {
		malformed(c, 400, "this is no HTTP request");
	} else if (len < o->head_max_bytes) {
		if (o->keep_alive_ms && c->scanned == 0) /* the connection is no longer idle */
			sc_timer_start(c->timer, o->head_ms);
		c->scanned = len;
	} else if (memmem(c->in.data, len, "\r\n", 2)) {
		malformed(c, 431, SC_HTTP_HEAD_TOO_LARGE);
	} else {
		malformed(c, 414, "the request's target is too long");
	}
}

void sc_http_receive_head(struct sc_http_conn *c)
{
	(void)sc_http_conn_flush(c); /* TLS handshake records */
	if (c->handshaking && !sc_http_conn_handshake(c))
		malformed(c, 400, SC_HTTP_WANTS_TLS);
	if (c->handshaking || c->state != SC_HTTP_HEAD)
		return;
	do
		scan_head(c);
	while (c->state == SC_HTTP_HEAD && read_more(c));
}

/* The request body. */

void sc_http_read_body(struct sc_http_conn *c, struct sc_bytes *into)
{
	struct sc_http_exchange *x = &c->exchange;

	x->body = into;
	x->body_left = x->length;
	if (x->expects_continue && !x->http10 && c->in.len == 0)
		sc_http_put(c, SC_SPAN("HTTP/1.1 100 Continue\r\n\r\n"));
	sc_http_conn_enter(c, SC_HTTP_BODY);
}

static bool handler_accepts(struct sc_http_conn *c, size_t len)
{
	options_of(c)->hooks->body(c, len);
	return c->state == SC_HTTP_BODY;
}

static void store(struct sc_http_conn *c, struct sc_span data)
{
	struct sc_bytes *body = c->exchange.body;

	if (handler_accepts(c, data.len) && body && append(c, body, data.data, data.len))
		sc_http_count(&c->worker->body_bytes, data.len);
}

/* Consumes the part of the body that is in the input buffer. */
static void scan_body(struct sc_http_conn *c)
{
	struct sc_http_exchange *x = &c->exchange;
	struct sc_span rest = sc_span(c->in.data, c->in.len), data;
	size_t used = rest.len < x->body_left ? rest.len : (size_t)x->body_left;
	int rc = 0;

	if (x->chunked) {
		while (c->state == SC_HTTP_BODY &&
		       (rc = sc_chunks_next(&x->chunks, &rest, &data)) > 0)
			store(c, data);
		used = c->in.len - rest.len;
	} else if (used > 0) {
		store(c, sc_span(rest.data, used));
		x->body_left -= used;
	}
	sc_bytes_drop(&c->in, used);
	if (rc < 0)
		malformed(c, 400, "the body is not in chunks, as its head says");
	else if (c->state == SC_HTTP_BODY && (x->chunked ? x->chunks.done : x->body_left == 0))
		sc_http_conn_enter(c, SC_HTTP_ACTIVE);
}

static bool read_more_body(struct sc_http_conn *c)
{
	struct sc_http_exchange *x = &c->exchange;
	size_t len = x->body_left < DIRECT_MAX_BYTES ? (size_t)x->body_left : DIRECT_MAX_BYTES;

	if (!x->body || len < DIRECT_MIN_BYTES)
		return read_more(c);
	if (!handler_accepts(c, len))
		return false;
	if (sc_bytes_reserve(x->body, len) < 0) {
		sc_http_conn_abort(c);
		return false;
	}
	len = sc_http_conn_read_into(c, x->body->data + x->body->len, len);
	x->body->len += len;
	x->body_left -= len;
	sc_http_count(&c->worker->body_bytes, len);
	return len > 0;
}

void sc_http_receive_body(struct sc_http_conn *c)
{
	if (!sc_http_conn_flush(c)) /* 100 Continue */
		return;
	do
		scan_body(c);
	while (c->state == SC_HTTP_BODY && read_more_body(c));
}

/* The response. */

void sc_http_put(struct sc_http_conn *c, struct sc_span text)
{
	(void)append(c, &c->out, text.data, text.len);
}

void sc_http_put_status(struct sc_http_conn *c, int status)
{
	char digits[20];

	sc_http_put(c, SC_SPAN("HTTP/1.1 "));
	sc_http_put(c, sc_span(digits, sc_i64_digits(digits, status)));
	sc_http_put(c, SC_SPAN(" "));
	sc_http_put(c, sc_span_str(sc_http_reason(status)));
	sc_http_put(c, SC_SPAN("\r\n"));
}

void sc_http_put_field(struct sc_http_conn *c, const char *name, const char *value)
{
	if (!value)
		return;
	sc_http_put(c, sc_span_str(name));
	sc_http_put(c, SC_SPAN(": "));
	sc_http_put(c, sc_span_str(value));
	sc_http_put(c, SC_SPAN("\r\n"));
}

void sc_http_put_length(struct sc_http_conn *c, uint64_t length)
{
	char digits[21];

	digits[sc_u64_digits(digits, length)] = '\0';
	sc_http_put_field(c, "Content-Length", digits);
}

void sc_http_end_head(struct sc_http_conn *c, bool chunked)
{
	if (c->exchange.close)
		sc_http_put_field(c, "Connection", "close");
	if (chunked && !c->exchange.http10)
		sc_http_put_field(c, "Transfer-Encoding", "chunked");
	sc_http_put(c, SC_SPAN("\r\n"));
}

void sc_http_put_body(struct sc_http_conn *c, struct sc_span body)
{
	c->borrowed[0] = (struct iovec){ (char *)body.data, body.len };
}

void sc_http_put_chunk(struct sc_http_conn *c, struct sc_span data)
{
	static char line_end[] = "\r\n";

	sc_http_put_body(c, data);
	if (c->exchange.http10)
		return;
	if (sc_bytes_putf(&c->out, "%zx\r\n", data.len) < 0)
		sc_http_conn_abort(c);
	c->borrowed[1] = (struct iovec){ line_end, 2 };
}

void sc_http_finish(struct sc_http_conn *c)
{
	if (c->state < SC_HTTP_FINISHING)
		sc_http_conn_enter(c, SC_HTTP_FINISHING);
}
