/* net/http/access.c: see net/http/access.h. */
#include "net/http/access.h"

#include <arpa/inet.h>
#include <strings.h>

#include "net/address.h"

union address {
	struct sockaddr any;
	struct sockaddr_in v4;
	struct sockaddr_in6 v6;
};

static bool same_name(struct sc_span a, struct sc_span b)
{
	return a.len > 0 && a.len == b.len && strncasecmp(a.data, b.data, a.len) == 0;
}

/* HOST of HOST[:PORT]; an IPv6 address keeps its brackets. */
static struct sc_span without_port(struct sc_span authority)
{
	size_t len = authority.len;

	while (len > 0 && authority.data[len - 1] >= '0' && authority.data[len - 1] <= '9')
		len--;
	if (len > 0 && authority.data[len - 1] == ':')
		authority.len = len - 1;
	return authority;
}

static bool parse_address(struct sc_span host, union address *ret_address)
{
	char text[INET6_ADDRSTRLEN + 2];

	if (host.len == 0 || !sc_span_copy(text, sizeof(text), host))
		return false;
	if (text[0] == '[' && text[host.len - 1] == ']') {
		text[host.len - 1] = 0;
		ret_address->v6.sin6_family = AF_INET6;
		return inet_pton(AF_INET6, text + 1, &ret_address->v6.sin6_addr) == 1;
	}
	ret_address->v4.sin_family = AF_INET;
	return inet_pton(AF_INET, text, &ret_address->v4.sin_addr) == 1;
}

/* Names below localhost are loopback too (RFC 6761, 6.3). */
static bool is_loopback(struct sc_span host)
{
	struct sc_span suffix = SC_SPAN(".localhost");
	union address address;

	if (parse_address(host, &address))
		return sc_address_loopback(&address.any);
	if (host.len > suffix.len)
		return same_name(sc_span(host.data + host.len - suffix.len, suffix.len), suffix);
	return sc_span_is_nocase(host, "localhost");
}

static bool listed(const char *const *list, size_t count, struct sc_span value)
{
	for (size_t i = 0; i < count; i++)
		if (sc_span_is_nocase(value, list[i]))
			return true;
	return false;
}

int sc_access_check(const struct sc_access *access, struct sc_err *err)
{
	for (size_t i = 0; i < access->host_count; i++) {
		const char *given = access->hosts[i];
		struct sc_span host = without_port(sc_span_str(given));
		union address address;

		if ((sc_http_token(host) && !strchr(given, '*')) || parse_address(host, &address))
			continue;
		sc_err_set(err, SC_E_USAGE, "cannot use --host", "'%s' is not a host name", given);
		sc_err_next(err, "specify NAME or NAME:PORT, without a scheme or wildcard");
		return SC_E_USAGE;
	}
	return 0;
}

bool sc_access_host_allowed(const struct sc_access *access, const struct sc_http_head *head)
{
	struct sc_span authority, host;
	union address address;

	if (access->host_count == 0)
		return true;
	authority = sc_http_field(head, "host");
	if (!authority.data) /* HTTP/1.0, so not a browser */
		return true;
	host = without_port(authority);
	return listed(access->hosts, access->host_count, host) ||
	       listed(access->hosts, access->host_count, authority) ||
	       parse_address(host, &address) || is_loopback(host);
}

bool sc_access_lists_all(const struct sc_access *access)
{
	return listed(access->origins, access->origin_count, SC_SPAN("*"));
}

enum sc_origin_kind sc_access_origin(const struct sc_access *access,
				     const struct sc_http_head *head)
{
	struct sc_span origin = sc_http_field(head, "origin"), page, server;
	const char *separator;

	if (!origin.data)
		return SC_ORIGIN_ABSENT;
	if (sc_access_lists_all(access) || listed(access->origins, access->origin_count, origin))
		return SC_ORIGIN_LISTED;
	separator = memmem(origin.data, origin.len, "://", 3);
	if (!separator)
		return SC_ORIGIN_FOREIGN;
	page = sc_span(separator + 3, origin.len - (size_t)(separator + 3 - origin.data));
	server = sc_http_field(head, "host");
	/* A reverse proxy may change the scheme and rewrite Host. Pages cannot set Sec- headers. */
	if (same_name(page, server) ||
	    sc_span_is_nocase(sc_http_field(head, "sec-fetch-site"), "same-origin"))
		return SC_ORIGIN_SAME;
	page = without_port(page);
	if (same_name(page, without_port(server)) || is_loopback(page))
		return SC_ORIGIN_LOCAL;
	return SC_ORIGIN_FOREIGN;
}

void sc_access_notice(const struct sc_access *access, const struct sc_listen_list *sockets,
		      const char *what, const char *option,
		      void (*say)(enum sc_level level, const char *fields, const char *format, ...))
{
	bool tcp = false;

	for (size_t i = 0; i < sockets->count; i++)
		tcp = tcp || !sockets->sockets[i].local;
	if (say && tcp && !access->tokens)
		say(SC_NOTICE, "\"event\":\"any_origin\"",
		    "any web page can %s; restrict this with %s or --token-file", what, option);
}
