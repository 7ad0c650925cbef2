/* net/ws/client_request.c: a request's headers, from the options and the files that they name. */
#include <stdio.h>
#include <string.h>

#include "base/file.h"
#include "base/base64.h"
#include "base/version.h"
#include "net/http/client/basic.h"
#include "net/ws/client_internal.h"
#include "net/http/http.h"
#include "text/textfile.h"

#define FILE_MAX 65536

/* Names that the handshake itself writes. */
static bool reserved(struct sc_span name)
{
	static const char *const names[] = {
		"Upgrade",
		"Connection",
		"Sec-WebSocket-Key",
		"Sec-WebSocket-Version",
		"Sec-WebSocket-Extensions",
		"Content-Length",
		"Transfer-Encoding",
	};

	for (size_t i = 0; i < sizeof(names) / sizeof(*names); i++)
		if (sc_span_is_nocase(name, names[i]))
			return true;
	return false;
}

/* Which of the standard headers the user's own ones replace. */
struct given {
	bool host, user_agent, authorization, origin, subprotocol, accept, content_type;
	bool cursor; /* one of them is for the cursor */
	char accept_value[SC_CLIENT_TYPE_SIZE];
};

static int put_line(struct sc_client *c, struct sc_bytes *out, struct sc_span line,
		    const struct sc_textfile *from, struct given *g, struct sc_err *err)
{
	struct sc_http_field field;
	int replaced = c->hooks.header ? c->hooks.header(c->arg, &line, err) : 0;

	if (replaced < 0)
		return replaced;
	g->cursor |= replaced > 0;
	if (replaced && !line.len)
		return 0;
	if (!sc_http_parse_field(line, &field))
		return sc_textfile_error(from, err, SC_E_CONFIG,
					 "expected NAME: VALUE on one line");
	if (reserved(field.name))
		return sc_textfile_error(from, err, SC_E_CONFIG,
					 "the %.*s header is reserved for the handshake",
					 (int)field.name.len, field.name.data);
	g->host |= sc_span_is_nocase(field.name, "Host");
	g->user_agent |= sc_span_is_nocase(field.name, "User-Agent");
	g->authorization |= sc_span_is_nocase(field.name, "Authorization");
	if (sc_span_is_nocase(field.name, "Accept")) {
		g->accept = true;
		(void)sc_span_copy(g->accept_value, sizeof(g->accept_value), field.value);
	}
	g->content_type |= sc_span_is_nocase(field.name, "Content-Type");
	g->origin |= sc_span_is_nocase(field.name, "Origin");
	g->subprotocol |= sc_span_is_nocase(field.name, "Sec-WebSocket-Protocol");
	if (sc_bytes_put(out, line.data, line.len) < 0 || sc_bytes_puts(out, "\r\n") < 0)
		return sc_err_nomem(err, "cannot write the request");
	return 0;
}

static int put_file(struct sc_client *c, struct sc_bytes *out, const char *path, struct given *g,
		    struct sc_err *err)
{
	struct sc_textfile file;
	struct sc_span line;
	int rc = sc_textfile_read(&file, path, "header file", FILE_MAX, err);

	while (rc == 0 && sc_textfile_entry(&file, &line))
		rc = put_line(c, out, line, &file, g, err);
	sc_textfile_done(&file);
	return rc;
}

static int read_secret(const char *path, const char *kind, struct sc_textfile *file,
		       struct sc_span *ret_secret, struct sc_err *err)
{
	int rc = sc_textfile_read(file, path, kind, FILE_MAX, err);

	return rc < 0 ? rc : sc_textfile_value(file, ret_secret, err);
}

static int put_authorization(struct sc_link *l, struct sc_bytes *out, struct sc_err *err)
{
	const struct sc_client_options *o = &l->client->o;
	struct sc_textfile text = { 0 };
	struct sc_span secret;
	int rc = 0, put = 0;

	if (o->token_file) {
		rc = read_secret(o->token_file, "token file", &text, &secret, err);
		if (rc == 0)
			put = sc_bytes_putf(out, "Authorization: Bearer %.*s\r\n", (int)secret.len,
					    secret.data);
	} else if (o->user_file) {
		rc = read_secret(o->user_file, "user file", &text, &secret, err);
		if (rc == 0) {
			put = sc_bytes_puts(out, "Authorization: Basic ");
			put = put < 0 ? put : sc_base64_put(out, sc_span(secret.data, secret.len));
			put = put < 0 ? put : sc_bytes_puts(out, "\r\n");
		}
	} else if (l->net.url.user) {
		put = sc_bytes_puts(out, "Authorization: ");
		put = put < 0 ? put : sc_basic_put(out, l->net.url.user, l->net.url.password);
		put = put < 0 ? put : sc_bytes_puts(out, "\r\n");
	}
	sc_textfile_done(&text);
	if (rc == 0 && put < 0)
		rc = sc_err_nomem(err, "cannot write the request");
	return rc;
}

/* The user's lines, each judged. */
static int put_own(struct sc_client *c, struct sc_bytes *own, struct given *g, struct sc_err *err)
{
	static const struct sc_textfile option = { .kind = "option", .path = "--header" };
	int rc = 0;

	for (size_t i = 0; i < c->o.header_count && rc == 0; i++)
		rc = put_line(c, own, sc_span_str(c->o.headers[i]), &option, g, err);
	for (size_t i = 0; i < c->o.header_file_count && rc == 0; i++)
		rc = put_file(c, own, c->o.header_files[i], g, err);
	memcpy(c->accept, g->accept_value, sizeof(c->accept));
	return rc;
}

static void warn_override(struct sc_client *c, const char *winner, const char *loser)
{
	char text[160];

	snprintf(text, sizeof(text), "%s overrides %s; specify only one of them", winner, loser);
	sc_client_warn(c, text);
}

/* Several options can set one header. Report, once, each value that is not sent. */
static void warn_overrides(const struct sc_link *l, const struct given *g)
{
	struct sc_client *c = l->client;
	const char *const credentials[] = {
		g->authorization ? "the Authorization header" : NULL,
		c->o.token_file ? "--token-file" : NULL,
		c->o.user_file ? "--user-file" : NULL,
		l->net.url.user ? "the credentials in the URL" : NULL,
	};
	const char *used = NULL;

	if (c->checked_overrides)
		return;
	c->checked_overrides = true;
	for (size_t i = 0; i < sizeof(credentials) / sizeof(*credentials); i++) {
		if (!used)
			used = credentials[i];
		else if (credentials[i])
			warn_override(c, used, credentials[i]);
	}
	if (g->origin && c->o.origin)
		warn_override(c, "the Origin header", "--origin");
	if (g->user_agent && c->o.user_agent)
		warn_override(c, "the User-Agent header", "--user-agent");
	if (g->subprotocol && c->o.subprotocol)
		warn_override(c, "the Sec-WebSocket-Protocol header", "--subprotocol");
}

/* Up to what is special to the request. */
static int put_head(struct sc_link *l, const char *method, struct sc_span target,
		    struct sc_bytes *out, struct given *g, struct sc_err *err)
{
	struct sc_bytes own; /* first judged, then put behind Host */
	int rc, put;

	sc_bytes_init(&own, 1 << 20);
	rc = l->target.anonymous ? 0 : put_own(l->client, &own, g, err);
	if (rc < 0)
		goto out;
	warn_overrides(l, g);
	put = SC_BYTES_JOIN(out, sc_span_str(method), SC_SPAN(" "), target,
			    SC_SPAN(" HTTP/1.1\r\n"));
	if (put == 0 && !g->host) {
		put = sc_bytes_puts(out, "Host: ");
		put = put < 0 ? put : sc_url_put_host(&l->net.url, out);
		put = put < 0 ? put : sc_bytes_puts(out, "\r\n");
	}
	if (put == 0)
		put = sc_bytes_put(out, own.data, own.len);
	if (put == 0 && !g->authorization && !l->target.anonymous)
		rc = put_authorization(l, out, err);
	if (rc == 0 && put < 0)
		rc = sc_err_nomem(err, "cannot write the request");
out:
	sc_bytes_wipe(&own);
	return rc;
}

static int put_agent_and_origin(const struct sc_client_options *o, const struct given *g,
				struct sc_bytes *out)
{
	int rc = 0;

	if (!g->user_agent && !o->user_agent && o->product)
		rc = sc_bytes_putf(out, "User-Agent: %s %s\r\n", sc_version_user_agent(),
				   o->product);
	else if (!g->user_agent)
		rc = sc_bytes_putf(out, "User-Agent: %s\r\n",
				   o->user_agent ? o->user_agent : sc_version_user_agent());
	if (rc == 0 && o->origin && !g->origin)
		rc = sc_bytes_putf(out, "Origin: %s\r\n", o->origin);
	return rc;
}

/* Ends the headers, and appends the body of a POST. */
static int put_body(const struct sc_client_target *target, const struct given *g,
		    struct sc_bytes *out)
{
	int rc = 0;

	if (!target->content_type)
		return sc_bytes_puts(out, "\r\n");
	if (!g->content_type)
		rc = sc_bytes_putf(out, "Content-Type: %s\r\n", target->content_type);
	if (rc == 0)
		rc = sc_bytes_putf(out, "Content-Length: %zu\r\n\r\n", target->body.len);
	return rc < 0 ? rc : sc_bytes_put(out, target->body.data, target->body.len);
}

static int put_event_request(struct sc_link *l, const struct given *g, struct sc_err *err)
{
	struct sc_span id = l->target.last_event_id;
	struct sc_bytes *out = &l->net.out;

	for (size_t i = 0; i < id.len; i++)
		if (id.data[i] == '\r' || id.data[i] == '\n' || !id.data[i])
			return sc_err_set(
				err, SC_E_CONFIG, sc_link_tried(l),
				"the value for Last-Event-ID contains a line break or NUL");
	if ((!g->accept && sc_bytes_putf(out, "Accept: %s\r\n", l->target.accept) < 0) ||
	    (id.len && SC_BYTES_JOIN(out, SC_SPAN("Last-Event-ID: "), id, SC_SPAN("\r\n")) < 0) ||
	    sc_bytes_puts(out, "Accept-Encoding: identity\r\nCache-Control: no-cache\r\n") < 0 ||
	    put_body(&l->target, g, out) < 0)
		return sc_err_nomem(err, "cannot write the request");
	return 0;
}

int sc_link_put_upgrade(struct sc_link *l, struct sc_err *err)
{
	const struct sc_client_options *o = &l->client->o;
	struct sc_bytes *out = &l->net.out;
	struct given g = { 0 };
	const char *method = l->target.content_type ? "POST" : "GET";
	int rc = put_head(l, method, sc_span_str(l->net.url.target), out, &g, err);

	if (rc < 0)
		return rc;
	if (g.cursor && l->target.id_is_cursor)
		l->target.last_event_id = SC_SPAN("");
	rc = put_agent_and_origin(o, &g, out);
	if (rc == 0 && l->target.events)
		return put_event_request(l, &g, err);
	if (rc == 0 && o->subprotocol && !g.subprotocol)
		rc = sc_bytes_putf(out, "Sec-WebSocket-Protocol: %s\r\n", o->subprotocol);
	if (rc < 0)
		return sc_err_nomem(err, "cannot write the request");
	return sc_ws_connect((struct sc_ws_options){ o->message_max, o->compress }, out, &l->ws,
			     err);
}

/* Report, once, the headers of the caller's LINES that the user has already put into HEAD. */
static void warn_duplicates(struct sc_client *c, struct sc_bytes *head, struct sc_span lines)
{
	const char *end = lines.data + lines.len, *lf;

	if (c->warned_duplicate || !sc_bytes_str(head))
		return;
	for (const char *at = lines.data; (lf = memchr(at, '\n', (size_t)(end - at)));
	     at = lf + 1) {
		const char *colon = memchr(at, ':', (size_t)(lf - at));
		char text[200];

		if (!colon)
			continue;
		snprintf(text, sizeof(text), "\n%.*s:", (int)(colon - at), at);
		if (!strcasestr(head->data, text))
			continue;
		snprintf(text, sizeof(text),
			 "the %.*s header is sent twice, because the protocol sets it too; remove "
			 "it from --header or --header-file",
			 (int)(colon - at), at);
		c->warned_duplicate = true;
		sc_client_warn(c, text);
	}
}

int sc_client_head(struct sc_client *c, const char *method, struct sc_span target,
		   struct sc_span lines, struct sc_bytes *out, struct sc_err *err)
{
	struct given g = { 0 };
	int rc, put = 0;

	if (!c->link || c->link->state != SC_LINK_OPEN)
		return sc_err_set(err, SC_E_UNAVAILABLE, "cannot write the request",
				  "the connection is not open");
	rc = put_head(c->link, method, target, out, &g, err);
	if (rc < 0)
		return rc;
	if (lines.len && (c->o.header_count || c->o.header_file_count))
		warn_duplicates(c, out, lines);
	put = put_agent_and_origin(&c->o, &g, out);
	if (put == 0)
		put = sc_bytes_put(out, lines.data, lines.len);
	return put < 0 ? sc_err_nomem(err, "cannot write the request") : 0;
}
