/*
 * net/ws/deflate.h: permessage-deflate: negotiation and the zlib calls. The implementation in
 * libwebsockets 4.1.6 aborts or hangs on valid input, so it is not used.
 *
 * Owns      a message that was compressed or decompressed is borrowed until the next call.
 * Safety    one thread for each handle. A bomb costs at most the largest message.
 * Source    RFC 7692 section 7.
 */
#ifndef SC_NET_WS_DEFLATE_H
#define SC_NET_WS_DEFLATE_H

#include "base/err.h"
#include "net/http/http.h"

/* What a client asks for. It never compresses itself, which the extension allows. */
#define SC_DEFLATE_OFFER "permessage-deflate; client_max_window_bits"

struct sc_inflate;
struct sc_deflate;

/* Checks the server's response to that offer; *ret_takeover: the window lives across messages. */
int sc_inflate_agree(struct sc_span response, bool *ret_takeover, struct sc_err *err);
/* Replaces *MESSAGE with its decompressed form. *INFLATE starts as NULL; without TAKEOVER it can
 * serve many connections. Returns 0 or a close code: 1007 invalid, 1009 too large, 1011 no memory. */
uint16_t sc_inflate_message(struct sc_inflate **inflate, bool takeover, size_t max_bytes, struct sc_span *message);
void sc_inflate_free(struct sc_inflate *inflate);

/* A server's compressor for the first offer that can be met, or NULL. *ret_answer: the value for
 * Sec-WebSocket-Extensions. */
struct sc_deflate *sc_deflate_agree(const struct sc_http_head *head, char ret_answer[128]);
/* The payload of one compressed message; NULL data: out of memory. */
struct sc_span sc_deflate_message(struct sc_deflate *deflate, struct sc_span message);
void sc_deflate_trim(struct sc_deflate *deflate); /* frees what a long message left behind */
void sc_deflate_free(struct sc_deflate *deflate);

#endif
