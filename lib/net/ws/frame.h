/*
 * net/ws/frame.h: outgoing WebSocket frames. They are built here because libwebsockets makes a system
 * call for each frame, while sc sends batches and shares ready frames between subscribers.
 *
 * Errors    SC_E_NOMEM; the buffer is unchanged then.
 * Safety    any thread.
 * Source    RFC 6455 section 5; RFC 7692 section 6 for the first reserved bit.
 */
#ifndef SC_NET_WS_FRAME_H
#define SC_NET_WS_FRAME_H

#include "base/bytes.h"
#include "base/endian.h"

/* Payload of an unsolicited pong: the server is still searching for messages (man/sc-wire.7). */
#define SC_FRAME_BUSY "sc.busy"
#define SC_FRAME_HEADER_MAX 10u /* without a mask */
#define SC_FRAME_REASON_MAX 123u

enum sc_frame_kind {
	SC_FRAME_MORE = 0, /* a continuation */
	SC_FRAME_TEXT = 1,
	SC_FRAME_BINARY = 2,
	SC_FRAME_CLOSE = 8,
	SC_FRAME_PING = 9,
	SC_FRAME_PONG = 10,
};

/* Bits of a header's first byte, and of its second. */
enum { SC_FRAME_FIN = 0x80, SC_FRAME_RSV = 0x70, SC_FRAME_RSV1 = 0x40 };
enum { SC_FRAME_MASKED = 0x80 };

static inline size_t sc_frame_header_len(uint64_t payload_len) /* without a mask */
{
	return payload_len < 126 ? 2 : payload_len < 65536 ? 4 : 10;
}

/* Writes an unmasked header and returns its length. */
static inline size_t sc_frame_put_header(unsigned char *ret_header, unsigned first_byte, uint64_t payload_len)
{
	size_t len = sc_frame_header_len(payload_len);

	ret_header[0] = first_byte;
	ret_header[1] = len == 2 ? payload_len : len == 4 ? 126 : 127;
	if (len == 4)
		sc_put_be(ret_header + 2, 2, payload_len);
	if (len == 10)
		sc_put_be(ret_header + 2, 8, payload_len);
	return len;
}

/* The two lengths that lead from a complete HEADER to the next frame. */
static inline uint64_t sc_frame_payload_len(const unsigned char *header, size_t *ret_header_len)
{
	unsigned len = header[1] & ~SC_FRAME_MASKED;

	*ret_header_len = (len < 126 ? 2 : len == 126 ? 4 : 10) + (header[1] & SC_FRAME_MASKED ? 4 : 0);
	return len < 126 ? len : len == 126 ? sc_get_be(header + 2, 2) : sc_get_be(header + 2, 8);
}

/* One whole frame; masked with fresh random bytes when MASKED. COMPRESSED sets the first reserved
 * bit. */
int sc_frame_put(struct sc_bytes *out, enum sc_frame_kind kind, bool final, bool compressed, bool masked,
		 struct sc_span payload);
/* A close frame; a reason longer than 123 bytes is cut between letters. Code 1005 sends an empty
 * one. */
int sc_frame_put_close(struct sc_bytes *out, bool masked, uint16_t code, struct sc_span reason);

#endif
