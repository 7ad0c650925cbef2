/* net/ws/frame.c: see net/ws/frame.h. */
#include "net/ws/frame.h"

#include "base/clock.h"
#include "base/err.h"
#include "base/utf8.h"

static void copy_masked(char *to, const char *data, size_t len, const unsigned char mask[4])
{
	unsigned char key[8];
	uint64_t wide, words[2];
	size_t i = 0;

	for (size_t k = 0; k < 8; k++)
		key[k] = mask[k & 3];
	memcpy(&wide, key, 8);
	for (; i + sizeof(words) <= len; i += sizeof(words)) {
		memcpy(words, data + i, sizeof(words));
		words[0] ^= wide;
		words[1] ^= wide;
		memcpy(to + i, words, sizeof(words));
	}
	for (; i < len; i++)
		to[i] = (char)(data[i] ^ key[i & 7]);
}

/* A system call for each frame would cost more than the frame. */
static void fresh_mask(unsigned char mask[4])
{
	static _Thread_local unsigned char pool[1024];
	static _Thread_local size_t left;

	if (left == 0) {
		sc_random(pool, sizeof(pool));
		left = sizeof(pool);
	}
	left -= 4;
	memcpy(mask, pool + left, 4);
}

int sc_frame_put(struct sc_bytes *out, enum sc_frame_kind kind, bool final, bool compressed,
		 bool masked, struct sc_span payload)
{
	unsigned char head[SC_FRAME_HEADER_MAX + 4];
	unsigned first = (final ? SC_FRAME_FIN : 0) | (compressed ? SC_FRAME_RSV1 : 0) | kind;
	size_t n = sc_frame_put_header(head, first, payload.len);

	if (masked) {
		head[1] |= SC_FRAME_MASKED;
		fresh_mask(head + n);
		n += 4;
	}
	if (payload.len > SIZE_MAX - n || sc_bytes_reserve(out, n + payload.len) < 0)
		return SC_E_NOMEM;
	(void)sc_bytes_put(out, head, n);
	if (!masked)
		return sc_bytes_put(out, payload.data, payload.len);
	copy_masked(out->data + out->len, payload.data, payload.len, head + n - 4);
	out->len += payload.len;
	return 0;
}

int sc_frame_put_close(struct sc_bytes *out, bool masked, uint16_t code, struct sc_span reason)
{
	char payload[125];
	size_t n = sc_utf8_truncate(reason, SC_FRAME_REASON_MAX).len;

	if (code == 1005 || code == 0)
		return sc_frame_put(out, SC_FRAME_CLOSE, true, false, masked, sc_span(payload, 0));
	sc_put_be(payload, 2, code);
	if (n)
		memcpy(payload + 2, reason.data, n);
	return sc_frame_put(out, SC_FRAME_CLOSE, true, false, masked, sc_span(payload, n + 2));
}
