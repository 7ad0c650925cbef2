/*
 * capture/redirect.h: resolves the Location of a redirect.
 *
 * Errors    SC_E_PROTOCOL for an invalid location, a Unix socket or a downgrade from TLS. No error
 *           quotes a URL.
 * Source    RFC 3986, section 5.2; dot segments are resolved only at the start of a reference.
 */
#ifndef SC_CAPTURE_REDIRECT_H
#define SC_CAPTURE_REDIRECT_H

#include "base/bytes.h"
#include "base/err.h"

/* Replaces the content of URL. Returns 1 if the origin changed, otherwise 0; the user and password
 * are then kept. An upgrade to TLS on the default ports keeps the origin. */
int sc_redirect_follow(struct sc_bytes *url, struct sc_span location, struct sc_err *err);

#endif
