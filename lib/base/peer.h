/*
 * base/peer.h: errors that quote a peer, such as a response body or a close reason.
 *
 * A peer may repeat the request, and with it a credential. Its text is therefore only for standard
 * error. Code that quotes a peer does so through this header, and code that stores or serves an error
 * first strips it. The marks are among the error's fields, so they survive a copy of the struct, but
 * not a copy of its text into another error.
 *
 * Errors    none. The calls that mark an error accept NULL.
 * Safety    any thread.
 * Source    man/sc.7, "Credentials".
 */
#ifndef SC_BASE_PEER_H
#define SC_BASE_PEER_H

#include "base/err.h"

/* Appends to the reason. Call it before adding fields: if the mark does not fit, the text is omitted. */
void sc_peer_quote(struct sc_err *err, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* The advice quotes the peer. This also holds for any later advice, which may include it. */
void sc_peer_mark_advice(struct sc_err *err);

/* ERR in sc's own words: the reason ends where the first quotation began. */
struct sc_err sc_peer_strip(const struct sc_err *err);
/* sc_err_line of that. */
size_t sc_peer_strip_line(const struct sc_err *err, char *ret_text, size_t size);

#endif
