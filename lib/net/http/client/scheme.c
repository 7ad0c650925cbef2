/* net/http/client/scheme.c: a peer that speaks TLS where the URL, or the proxy's, says that it speaks
 * none, and the other way round: what shows it, and what to write instead. */
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "net/http/client/transport.h"

enum { TLS_ALERT = 21 }; /* the type of a record, RFC 8446, 5.1 */

/* Whose scheme it is that what is said now goes by. */
static bool is_proxy(const struct sc_transport *t)
{
	return t->state == SC_TRANSPORT_PROXY_TLS || t->state == SC_TRANSPORT_PROXY;
}

static bool says_tls(const struct sc_transport *t)
{
	return is_proxy(t) ? t->proxy.url.tls : t->url.tls;
}

/* What to write instead. */
static void put_instead(const struct sc_transport *t, char *ret_text, size_t size)
{
	bool http = is_proxy(t) || strncasecmp(t->url.scheme, "http", 4) == 0;

	snprintf(ret_text, size, "write the %s with %s%s://", is_proxy(t) ? "proxy" : "URL",
		 http ? "http" : "ws", says_tls(t) ? "" : "s");
}

/* Servers that take the trouble to tell say it in the body of a 400. */
static bool told_in_words(struct sc_span answer)
{
	static const char *const words[] = { "HTTPS", "TLS", "SSL-enabled" };
	const char *body;

	if (answer.len < 13 || memcmp(answer.data, "HTTP/1.", 7) != 0 ||
	    memcmp(answer.data + 8, " 400", 4) != 0)
		return false;
	body = memmem(answer.data, answer.len, "\r\n\r\n", 4);
	if (!body)
		return false;
	for (size_t i = 0; i < sizeof(words) / sizeof(*words); i++)
		if (memmem(body, (size_t)(answer.data + answer.len - body), words[i],
			   strlen(words[i])))
			return true;
	return false;
}

int sc_scheme_check(struct sc_transport *t, struct sc_span response, struct sc_err *err)
{
	char instead[64];

	if (says_tls(t) || !response.len || t->scheme_proven || t->url.socket ||
	    (is_proxy(t) && t->proxy.kind != SC_PROXY_HTTP))
		return 0;
	if ((unsigned char)response.data[0] != TLS_ALERT && !told_in_words(response))
		return 0;
	put_instead(t, instead, sizeof(instead));
	sc_err_set(err, SC_E_UNAVAILABLE, "cannot talk to", "it uses TLS");
	sc_err_next(err, "%s", instead);
	t->final = true;
	return SC_E_UNAVAILABLE;
}

void sc_scheme_refused(struct sc_transport *t, struct sc_err *err)
{
	char instead[64];

	if (sc_tls_heard(t->top) != SC_TLS_FOREIGN)
		return;
	put_instead(t, instead, sizeof(instead));
	sc_err_next(err, "%s", instead);
	t->final = true;
}

/* Has the peer, whose turn it was, said nothing at all? */
static bool unanswered(const struct sc_transport *t)
{
	switch (t->state) {
	case SC_TRANSPORT_PROXY_TLS:
	case SC_TRANSPORT_TLS:
		return sc_tls_heard(t->top) == SC_TLS_NOTHING;
	case SC_TRANSPORT_PROXY:
		return t->proxy.kind == SC_PROXY_HTTP && !t->proxy.url.tls;
	case SC_TRANSPORT_READY:
		return !t->url.tls && !t->heard;
	default:
		return false;
	}
}

void sc_scheme_doubt(const struct sc_transport *t, struct sc_err *err)
{
	char instead[64];

	/* one that speaks no TLS may wait for more; one that speaks it ends at once */
	if (err->code != SC_E_UNAVAILABLE && !(err->code == SC_E_TIMEOUT && says_tls(t)))
		return;
	if (t->scheme_proven || t->url.socket || err->next[0] || !unanswered(t))
		return;
	put_instead(t, instead, sizeof(instead));
	sc_err_next(err, "if it %s TLS, %s", says_tls(t) ? "does not use" : "uses", instead);
}
