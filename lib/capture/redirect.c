/* capture/redirect.c: see capture/redirect.h. */
#include "capture/redirect.h"

#include "base/hex.h"
#include "net/url.h"

#define TRIED "cannot follow a redirect"

/* URL up to its path, with the user and password of LOGIN. */
static bool put_origin(const struct sc_url *url, const struct sc_url *login, struct sc_bytes *out)
{
	if (url->socket)
		return sc_bytes_putf(out, "%s%s:", url->scheme, url->socket) == 0;
	if (sc_bytes_puts(out, url->scheme) < 0)
		return false;
	if (login->user &&
	    (sc_percent_encode(out, sc_span_str(login->user), "") < 0 ||
	     sc_bytes_putc(out, ':') < 0 ||
	     sc_percent_encode(out, sc_span_str(login->password ? login->password : ""), "") < 0 ||
	     sc_bytes_putc(out, '@') < 0))
		return false;
	return sc_url_put_host(url, out) == 0;
}

static bool has_scheme(struct sc_span location)
{
	for (size_t i = 0; i < location.len && !strchr("/?", location.data[i]); i++)
		if (location.data[i] == ':')
			return true;
	return false;
}

/* PATH starts with a slash. */
static struct sc_span directory(struct sc_span path)
{
	while (path.data[path.len - 1] != '/')
		path.len--;
	return path;
}

static bool put_absolute(const struct sc_url *base, struct sc_span location, struct sc_bytes *out)
{
	struct sc_span path = sc_span(base->target, strcspn(base->target, "?"));

	if (has_scheme(location))
		return SC_BYTES_JOIN(out, location) == 0;
	if (sc_span_starts(location, SC_SPAN("//")))
		return SC_BYTES_JOIN(out, sc_span_str(base->tls ? "https:" : "http:"), location) ==
		       0;
	if (sc_span_starts(location, SC_SPAN("/")))
		path.len = 0;
	else if (location.len && location.data[0] != '?')
		path = directory(path);
	while (sc_span_starts(location, SC_SPAN("./")) || sc_span_starts(location, SC_SPAN("../")))
		if (sc_span_split(&location, '/').len == 2 && path.len > 1)
			path = directory(sc_span(path.data, path.len - 1));
	return put_origin(base, base, out) && SC_BYTES_JOIN(out, path, location) == 0;
}

static bool same_origin(const struct sc_url *from, const struct sc_url *to)
{
	if (from->socket || to->socket)
		return from->socket && to->socket && strcmp(from->socket, to->socket) == 0;
	return strcmp(from->host, to->host) == 0 &&
	       (from->port == to->port || (from->port == 80 && to->port == 443 && to->tls));
}

static int follow(const struct sc_url *from, struct sc_span location, struct sc_url *to,
		  struct sc_bytes *url, struct sc_err *err)
{
	sc_bytes_clear(url);
	if (!put_absolute(from, sc_span_split(&location, '#'), url) || !sc_bytes_str(url))
		return sc_err_nomem(err, TRIED);
	if (sc_url_parse(url->data, to, NULL) < 0 || (to->socket && !same_origin(from, to)))
		return sc_err_set(err, SC_E_PROTOCOL, TRIED,
				  "its Location is not an HTTP or WebSocket URL");
	if (from->tls && !to->tls)
		return sc_err_set(err, SC_E_PROTOCOL, TRIED,
				  "it leads from TLS to an unencrypted URL");
	if (!same_origin(from, to))
		return 1;
	sc_bytes_clear(url);
	if (!put_origin(to, from, url) || sc_bytes_puts(url, to->target) < 0)
		return sc_err_nomem(err, TRIED);
	return 0;
}

int sc_redirect_follow(struct sc_bytes *url, struct sc_span location, struct sc_err *err)
{
	struct sc_url from = { 0 }, to = { 0 };
	int rc;

	if (!sc_bytes_str(url))
		return sc_err_nomem(err, TRIED);
	rc = sc_url_parse(url->data, &from, err);
	if (rc == 0)
		rc = follow(&from, location, &to, url, err);
	sc_url_done(&from);
	sc_url_done(&to);
	return rc;
}
