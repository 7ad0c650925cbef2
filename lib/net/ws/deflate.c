/* net/ws/deflate.c: see net/ws/deflate.h. */
#include "net/ws/deflate.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <zlib.h>

#include "base/file.h"

#define STEP 16384
#define KEEP (1u << 20) /* memory that one large message leaves behind */

struct sc_inflate {
	z_stream z;
	struct sc_bytes out;
};

/* A window of 8 KiB and a small table: 64 KiB a subscriber, and rows of one feed still find each
 * other. */
enum { WINDOW_BITS = 13, MEM_LEVEL = 6, KEEP_MAX = 16384 };

struct sc_deflate {
	z_stream z;
	bool takeover;
	struct sc_bytes out;
};

struct offer {
	bool no_takeover;
	unsigned window; /* 0: not said */
	bool valid;
};

static struct sc_span next_part(struct sc_span *rest, char separator)
{
	return sc_span_trim(sc_span_split(rest, separator));
}

static bool read_bits(struct sc_span value, unsigned *ret_bits)
{
	uint64_t bits;

	if (value.len > 2 && value.data[0] == '"' && value.data[value.len - 1] == '"')
		value = sc_span(value.data + 1, value.len - 2);
	if (!sc_u64_parse(value, &bits) || bits < 8 || bits > 15)
		return false;
	*ret_bits = (unsigned)bits;
	return true;
}

/* A response has the same form, except that client_max_window_bits needs a value. */
static struct offer read_offer(struct sc_span text, bool response)
{
	struct offer o = { 0 };
	unsigned seen = 0;

	if (!sc_span_is_nocase(next_part(&text, ';'), "permessage-deflate"))
		return o;
	while (text.len) {
		struct sc_span value = next_part(&text, ';'), key;
		bool has_value = value.len && memchr(value.data, '=', value.len);
		unsigned bit = 0, bits;

		key = next_part(&value, '=');
		value = sc_span_trim(value);
		if (sc_span_is_nocase(key, "server_no_context_takeover") && !has_value) {
			o.no_takeover = true;
			bit = 1;
		} else if (sc_span_is_nocase(key, "client_no_context_takeover") && !has_value) {
			bit = 2;
		} else if (sc_span_is_nocase(key, "server_max_window_bits") && has_value &&
			   read_bits(value, &bits)) {
			o.window = bits;
			bit = 4;
		} else if (sc_span_is_nocase(key, "client_max_window_bits") &&
			   (has_value ? read_bits(value, &bits) : !response)) {
			bit = 8;
		}
		if (!bit || seen & bit)
			return o;
		seen |= bit;
	}
	o.valid = true;
	return o;
}

static struct sc_deflate *make(const struct offer *offer, char *ret_answer, size_t size)
{
	struct sc_deflate *d = sc_calloc(1, sizeof(*d));
	int window = offer->window && offer->window < WINDOW_BITS ? (int)offer->window
								  : WINDOW_BITS;
	char bits[40] = "";

	if (!d)
		return NULL;
	if (deflateInit2(&d->z, Z_DEFAULT_COMPRESSION, Z_DEFLATED, -window, MEM_LEVEL,
			 Z_DEFAULT_STRATEGY) != Z_OK) {
		free(d);
		return NULL;
	}
	d->takeover = !offer->no_takeover;
	sc_bytes_init(&d->out, SIZE_MAX / 2);
	if (offer->window)
		snprintf(bits, sizeof(bits), "; server_max_window_bits=%d", window);
	/* One inflater serves all clients, since none of them may refer to its earlier messages. */
	snprintf(ret_answer, size, "permessage-deflate; client_no_context_takeover%s%s",
		 d->takeover ? "" : "; server_no_context_takeover", bits);
	return d;
}

struct sc_deflate *sc_deflate_agree(const struct sc_http_head *head, char ret_answer[128])
{
	for (size_t i = 0; i < head->count; i++) {
		struct sc_span rest = head->fields[i].value;

		if (!sc_span_is_nocase(head->fields[i].name, "sec-websocket-extensions"))
			continue;
		while (rest.len) {
			struct offer offer = read_offer(next_part(&rest, ','), false);

			/* zlib cannot keep to a window of 256 bytes. */
			if (offer.valid && offer.window != 8)
				return make(&offer, ret_answer, 128);
		}
	}
	return NULL;
}

void sc_deflate_free(struct sc_deflate *d)
{
	if (!d)
		return;
	deflateEnd(&d->z);
	sc_bytes_done(&d->out);
	free(d);
}

void sc_deflate_trim(struct sc_deflate *d)
{
	if (d->out.cap > KEEP_MAX)
		sc_bytes_done(&d->out);
}

struct sc_span sc_deflate_message(struct sc_deflate *d, struct sc_span message)
{
	const char *at = message.data;
	size_t left = message.len;

	/* zlib flushes nothing twice, so an empty message is spelled here (RFC 7692, 7.2.3.6). */
	if (left == 0)
		return sc_span("", 1);
	sc_bytes_clear(&d->out);
	do {
		uInt part = left > UINT_MAX / 2 ? UINT_MAX / 2 : (uInt)left;

		d->z.next_in = (Bytef *)(uintptr_t)at;
		d->z.avail_in = part;
		at += part;
		left -= part;
		do {
			size_t room;

			if (sc_bytes_reserve(&d->out, 512 + part / 2) < 0)
				return sc_span(NULL, 0);
			room = d->out.cap - d->out.len;
			if (room > UINT_MAX)
				room = UINT_MAX;
			d->z.next_out = (Bytef *)d->out.data + d->out.len;
			d->z.avail_out = (uInt)room;
			(void)deflate(&d->z, left ? Z_NO_FLUSH : Z_SYNC_FLUSH);
			d->out.len += room - d->z.avail_out;
		} while (d->z.avail_out == 0);
	} while (left);
	if (!d->takeover)
		deflateReset(&d->z);
	/* The last four bytes, 00 00 FF FF, are left out (RFC 7692, 7.2.1). */
	return sc_span(d->out.data, d->out.len - 4);
}

static int refuse(struct sc_err *err, const char *reason)
{
	return sc_err_set(err, SC_E_PROTOCOL, "cannot negotiate compression", "%s", reason);
}

int sc_inflate_agree(struct sc_span response, bool *ret_takeover, struct sc_err *err)
{
	struct offer chosen = read_offer(response, true);

	if (!sc_span_is_nocase(next_part(&response, ';'), "permessage-deflate"))
		return refuse(err, "the server chose an extension that was not offered");
	if (!chosen.valid)
		return refuse(err, "the server's parameters for permessage-deflate are not valid, "
				   "or repeated");
	*ret_takeover = !chosen.no_takeover;
	return 0;
}

void sc_inflate_free(struct sc_inflate *in)
{
	if (!in)
		return;
	inflateEnd(&in->z);
	sc_bytes_done(&in->out);
	free(in);
}

/* Appends to in->out, which may not become full. Returns 0 or a close code. */
static uint16_t inflate_part(struct sc_inflate *in, struct sc_span part)
{
	in->z.next_in = (unsigned char *)part.data;
	in->z.avail_in = (unsigned)part.len;
	do {
		size_t room = MIN(in->out.max - in->out.len, STEP);
		int rc;

		if (sc_bytes_reserve(&in->out, room) < 0)
			return 1011;
		in->z.next_out = (unsigned char *)in->out.data + in->out.len;
		in->z.avail_out = (unsigned)room;
		rc = inflate(&in->z, Z_SYNC_FLUSH);
		in->out.len += room - in->z.avail_out;
		if (in->out.len == in->out.max)
			return 1009;
		/* A message may hold a final block (RFC 7692, 7.2.3.4); what follows starts a new
		 * stream. */
		if (rc == Z_STREAM_END)
			rc = inflateReset(&in->z);
		if (rc != Z_OK && (rc != Z_BUF_ERROR || in->z.avail_in))
			return rc == Z_MEM_ERROR ? 1011 : 1007;
	} while (in->z.avail_in || in->z.avail_out == 0);
	return 0;
}

uint16_t sc_inflate_message(struct sc_inflate **inflate, bool takeover, size_t max_bytes,
			    struct sc_span *message)
{
	struct sc_inflate *in = *inflate ? *inflate : sc_calloc(1, sizeof(*in));
	uint16_t code;

	/* The largest window reads whatever window the peer chose. */
	if (!in || (!*inflate && inflateInit2(&in->z, -15) != Z_OK)) {
		free(in);
		return 1011;
	}
	*inflate = in;
	if (in->out.cap > KEEP)
		sc_bytes_done(&in->out);
	sc_bytes_clear(&in->out);
	in->out.max = max_bytes + 1;
	code = message->len > UINT_MAX ? 1009 : inflate_part(in, *message);
	if (!code)
		code = inflate_part(in, SC_SPAN("\0\0\xff\xff"));
	if (code)
		sc_bytes_done(&in->out);
	if (!takeover)
		inflateReset(&in->z);
	*message = sc_bytes_span(&in->out);
	return code;
}
