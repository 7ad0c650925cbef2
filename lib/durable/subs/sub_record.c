/*
 * sub_record.c: subscriptions and links as records of the store.
 *
 * A record is one version byte, one byte of kind and one of flags, numbers of 64 bits, and texts
 * with a 32-bit length each; everything big-endian. A text that is not there has its flag off, and
 * no length.
 */
#include <string.h>

#include "durable/subs/subscription.h"
#include "durable/wire/codec.h"

#define VERSION 1

enum { PATTERN = 1, URL = 2, WAKE_STREAM = 4, DESCRIPTION = 8, HOLDER = 16, WAKE = 32 };
enum { BY_PATTERN = 1, BY_NAME = 2, FRESH = 4 };

int sc_ds_sub_encode(const struct sc_ds_sub *s, struct sc_bytes *out)
{
	const struct sc_span texts[] = { s->id,  s->prefix,      s->base,        s->pattern,
					 s->url, s->wake_stream, s->description, s->holder };
	const uint64_t numbers[] = {
		s->number,
		s->lease_ms,
		s->links,
		(uint64_t)s->created_us,
		s->generation,
		s->attempts,
		(uint64_t)s->lease_us,
		(uint64_t)s->attempt_us,
	};
	size_t size = 4 + sizeof(numbers) + SC_DS_SUB_HASH + SC_DS_WAKE_ID;

	for (size_t i = 0; i < sizeof(texts) / sizeof(*texts); i++)
		size += 4 + texts[i].len;
	if (sc_bytes_reserve(out, size) < 0)
		return SC_E_NOMEM;
	sc_ds_put(out, VERSION, 1);
	sc_ds_put(out, s->type, 1);
	sc_ds_put(out,
		  (s->pattern.data ? PATTERN : 0) | (s->url.data ? URL : 0) |
			  (s->wake_stream.data ? WAKE_STREAM : 0) |
			  (s->description.data ? DESCRIPTION : 0) | (s->holder.data ? HOLDER : 0) |
			  (s->wake_id[0] ? WAKE : 0),
		  1);
	sc_ds_put(out, s->phase, 1);
	for (size_t i = 0; i < sizeof(numbers) / sizeof(*numbers); i++)
		sc_ds_put(out, numbers[i], 8);
	(void)sc_bytes_put(out, s->hash, SC_DS_SUB_HASH);
	if (s->wake_id[0])
		(void)sc_bytes_put(out, s->wake_id, SC_DS_WAKE_ID);
	for (size_t i = 0; i < sizeof(texts) / sizeof(*texts); i++)
		sc_ds_put_text(out, texts[i].data != NULL, texts[i]);
	return 0;
}

static int damaged(struct sc_err *err, const char *what)
{
	return sc_err_set(err, SC_E_DATA, "cannot read the record of a subscription",
			  "%s is corrupt or has an unsupported format", what);
}

static void get_numbers(struct sc_ds_in *in, struct sc_ds_sub *s)
{
	s->number = sc_ds_get(in, 8);
	s->lease_ms = sc_ds_get(in, 8);
	s->links = sc_ds_get(in, 8);
	s->created_us = (int64_t)sc_ds_get(in, 8);
	s->generation = sc_ds_get(in, 8);
	s->attempts = sc_ds_get(in, 8);
	s->lease_us = (int64_t)sc_ds_get(in, 8);
	s->attempt_us = (int64_t)sc_ds_get(in, 8);
}

int sc_ds_sub_decode(struct sc_span record, struct sc_ds_sub *ret_sub, struct sc_err *err)
{
	struct sc_ds_in in = { .rest = record };
	struct sc_ds_sub s = { 0 };
	uint64_t version = sc_ds_get(&in, 1), flags;
	struct sc_span raw;

	s.type = (enum sc_ds_sub_type)sc_ds_get(&in, 1);
	flags = sc_ds_get(&in, 1);
	s.phase = (enum sc_ds_sub_phase)sc_ds_get(&in, 1);
	get_numbers(&in, &s);
	raw = sc_ds_get_raw(&in, SC_DS_SUB_HASH);
	memcpy(s.hash, raw.data, raw.len);
	raw = sc_ds_get_raw(&in, flags & WAKE ? SC_DS_WAKE_ID : 0);
	memcpy(s.wake_id, raw.data, raw.len);
	s.id = sc_ds_get_text(&in, true);
	s.prefix = sc_ds_get_text(&in, true);
	s.base = sc_ds_get_text(&in, true);
	s.pattern = sc_ds_get_text(&in, flags & PATTERN);
	s.url = sc_ds_get_text(&in, flags & URL);
	s.wake_stream = sc_ds_get_text(&in, flags & WAKE_STREAM);
	s.description = sc_ds_get_text(&in, flags & DESCRIPTION);
	s.holder = sc_ds_get_text(&in, flags & HOLDER);
	if (version != VERSION || in.torn || in.rest.len || flags > 63 || !s.number || !s.id.len ||
	    s.phase > SC_DS_SUB_HELD || s.lease_ms > SC_DS_LEASE_MAX_MS ||
	    !s.url.data != (s.type != SC_DS_WEBHOOK) ||
	    !s.wake_stream.data != (s.type != SC_DS_PULL_WAKE) ||
	    !s.wake_id[0] != (s.phase == SC_DS_SUB_IDLE))
		return damaged(err, "it");
	*ret_sub = s;
	return 0;
}

int sc_ds_link_encode(const struct sc_ds_link *l, struct sc_bytes *out)
{
	if (sc_bytes_reserve(out, 2 + 24 + 4 + l->path.len) < 0)
		return SC_E_NOMEM;
	sc_ds_put(out, VERSION, 1);
	sc_ds_put(out,
		  (l->by_pattern ? BY_PATTERN : 0) | (l->by_name ? BY_NAME : 0) |
			  (l->fresh ? FRESH : 0),
		  1);
	sc_ds_put(out, l->acked, 8);
	sc_ds_put(out, l->told, 8);
	sc_ds_put(out, l->told_generation, 8);
	sc_ds_put_text(out, true, l->path);
	return 0;
}

int sc_ds_link_decode(struct sc_span record, struct sc_ds_link *ret_link, struct sc_err *err)
{
	struct sc_ds_in in = { .rest = record };
	struct sc_ds_link l = { 0 };
	uint64_t version = sc_ds_get(&in, 1), flags = sc_ds_get(&in, 1);

	l.by_pattern = flags & BY_PATTERN;
	l.by_name = flags & BY_NAME;
	l.fresh = flags & FRESH;
	l.acked = sc_ds_get(&in, 8);
	l.told = sc_ds_get(&in, 8);
	l.told_generation = sc_ds_get(&in, 8);
	l.path = sc_ds_get_text(&in, true);
	if (version != VERSION || in.torn || in.rest.len || flags > 7 || !(flags & 3) ||
	    !l.path.len || (l.fresh && l.acked))
		return damaged(err, "one of its links");
	*ret_link = l;
	return 0;
}
