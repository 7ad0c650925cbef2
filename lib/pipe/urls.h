/*
 * pipe/urls.h: the URL operands of sc-sub and sc-pub, which name one stream on one or more servers.
 *
 * Owns      nothing.
 * Errors    SC_E_USAGE, SC_E_NOMEM. No message shows a URL's password or query.
 * Safety    pure.
 * Source    man/sc.7, "Several URLs".
 */
#ifndef SC_PIPE_URLS_H
#define SC_PIPE_URLS_H

#include "net/ws/client.h"
#include "pipe/protocol.h"

struct sc_urls {
	const char *const *items;
	size_t count;
};

/* OPERANDS ends with NULL and is borrowed. PROGRAM and whether it reads rows affect only the errors. */
int sc_urls_from_operands(const char *program, bool reads_rows, char *const *operands,
			  struct sc_urls *ret_urls, struct sc_err *err);
/* As sc_protocol_choose. Several URLs must also agree in protocol, path and query, and differ in
 * their servers. */
int sc_urls_check(const struct sc_urls *urls, enum sc_protocol said, const char *option,
		  bool *ret_durable, struct sc_err *err);
void sc_urls_fill(const struct sc_urls *urls, struct sc_client_options *options);

#endif
