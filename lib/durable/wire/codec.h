/*
 * durable/wire/codec.h: the fields of stored records: big-endian numbers, and texts with a 32-bit
 * length. A writer reserves the space first. A reader checks `torn` once, at the end.
 */
#ifndef SC_DURABLE_WIRE_CODEC_H
#define SC_DURABLE_WIRE_CODEC_H

#include "base/bytes.h"
#include "base/endian.h"

static inline void sc_ds_put(struct sc_bytes *out, uint64_t number, size_t len)
{
	sc_put_be(out->data + out->len, len, number);
	out->len += len;
}

static inline void sc_ds_put_text(struct sc_bytes *out, bool present, struct sc_span text)
{
	if (!present)
		return;
	sc_ds_put(out, text.len, 4);
	(void)sc_bytes_put(out, text.data, text.len);
}

struct sc_ds_in {
	struct sc_span rest;
	bool torn; /* the record ended early; later fields read as empty or 0 */
};

static inline struct sc_span sc_ds_get_raw(struct sc_ds_in *in, size_t len)
{
	struct sc_span raw = sc_span(in->rest.data, len);

	in->torn |= in->rest.len < len;
	if (in->torn)
		return SC_SPAN("");
	in->rest = sc_span_skip(in->rest, len);
	return raw;
}

static inline uint64_t sc_ds_get(struct sc_ds_in *in, size_t len)
{
	struct sc_span raw = sc_ds_get_raw(in, len);

	return in->torn ? 0 : sc_get_be(raw.data, len);
}

static inline struct sc_span sc_ds_get_text(struct sc_ds_in *in, bool present)
{
	return present ? sc_ds_get_raw(in, sc_ds_get(in, 4)) : sc_span(NULL, 0);
}

#endif
