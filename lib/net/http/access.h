/*
 * net/http/access.h: what web pages may do on a server: the rules for Origin and Host.
 *
 * Owns      nothing; the lists of a policy are the caller's.
 * Units     none.
 * Errors    SC_E_USAGE for a --host value that no request could match.
 * Safety    pure functions over any bytes; any thread.
 * Source    RFC 6454; the Fetch standard, "CORS protocol"; man/sc-serve.1, "BROWSERS".
 *
 * A browser lets any page open a WebSocket or send a simple POST to any server that the browser
 * can reach, loopback included. The Origin header, which a page cannot set, is the only sign of it.
 */
#ifndef SC_NET_HTTP_ACCESS_H
#define SC_NET_HTTP_ACCESS_H

#include "base/err.h"
#include "cli/say.h"
#include "net/http/http.h"
#include "net/listen.h"

struct sc_access {
	const char *const *origins; /* allowed origins; "*" matches all */
	size_t origin_count;
	const char *const *hosts;   /* allowed host names; none: all */
	size_t host_count;
	bool tokens;                /* requests need a token */
};

/* How a request's Origin relates to the server: the first that applies. */
enum sc_origin_kind {
	SC_ORIGIN_ABSENT,
	SC_ORIGIN_LISTED,
	SC_ORIGIN_SAME,    /* the host and port that the request was sent to */
	SC_ORIGIN_LOCAL,   /* another port of that host, or a loopback host */
	SC_ORIGIN_FOREIGN, /* all others, "null" included */
};

#define SC_ACCESS_HOST_REFUSED "this Host is not allowed; add it to the server's --host"

int sc_access_check(const struct sc_access *access, struct sc_err *err);
/* IP addresses and localhost always pass: DNS rebinding needs a name that others control. */
bool sc_access_host_allowed(const struct sc_access *access, const struct sc_http_head *head);
enum sc_origin_kind sc_access_origin(const struct sc_access *access,
				     const struct sc_http_head *head);
bool sc_access_lists_all(const struct sc_access *access); /* "*" is among the origins */

/* The start-up notice of a server that accepts every origin: any web page can do WHAT, and OPTION
 * restricts that. Omitted if requests need a token, no socket is TCP, or SAY is NULL. */
void sc_access_notice(const struct sc_access *access, const struct sc_listen_list *sockets,
		      const char *what, const char *option,
		      void (*say)(enum sc_level level, const char *fields, const char *format, ...));

#endif
