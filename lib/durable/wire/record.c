/*
 * record.c: the state of a stream as a record of the store.
 *
 * A record is one version byte, one 32-bit word of flags, the numbers below as 64 bits each, and
 * the texts below with a 32-bit length each; everything big-endian. A text that is not there has no
 * length either: its flag is off.
 */
#include <string.h>

#include "durable/wire/codec.h"
#include "durable/wire/stream.h"

#define VERSION 1

enum {
	CLOSED = 1u << 0,
	GONE = 1u << 1,
	CLOSER = 1u << 2,
	SEQ = 1u << 3,
	TTL = 1u << 4,
	EXPIRY = 1u << 5,
	ASKED_TYPE = 1u << 6,
	ASKED_TTL = 1u << 7,
	ASKED_EXPIRY = 1u << 8,
	ASKED_FORK = 1u << 9,
	ASKED_OFFSET = 1u << 10,
	COPYING = 1u << 11,
	KNOWN = (1u << 12) - 1,
};

int64_t sc_ds_stream_deadline(const struct sc_ds_stream *stream)
{
	if (stream->gone)
		return INT64_MAX;
	if (stream->life.has_ttl) {
		int64_t window = (int64_t)stream->life.ttl_s * 1000000;

		return stream->accessed_us > INT64_MAX - window ? INT64_MAX
								: stream->accessed_us + window;
	}
	return stream->life.has_expiry ? stream->life.expires_us : INT64_MAX;
}

static uint32_t flags_of(const struct sc_ds_stream *s)
{
	return (s->closed ? CLOSED : 0) | (s->gone ? GONE : 0) | (s->has_closer ? CLOSER : 0) |
	       (s->seq.len ? SEQ : 0) | (s->life.has_ttl ? TTL : 0) |
	       (s->life.has_expiry ? EXPIRY : 0) | (s->asked.type.data ? ASKED_TYPE : 0) |
	       (s->asked.life.has_ttl ? ASKED_TTL : 0) |
	       (s->asked.life.has_expiry ? ASKED_EXPIRY : 0) |
	       (s->asked.forked_from.data ? ASKED_FORK : 0) |
	       (s->asked.has_offset ? ASKED_OFFSET : 0) | (s->copying ? COPYING : 0);
}

int sc_ds_stream_encode(const struct sc_ds_stream *s, struct sc_bytes *out)
{
	const uint64_t numbers[] = {
		s->sid,
		s->tail,
		s->first,
		s->closer_epoch,
		s->closer_seq,
		s->life.ttl_s,
		(uint64_t)s->life.expires_us,
		(uint64_t)s->created_us,
		(uint64_t)s->accessed_us,
		(uint64_t)s->indexed_us,
		s->source_sid,
		s->fork_at,
		s->fork_depth,
		s->forks,
		s->asked.life.ttl_s,
		(uint64_t)s->asked.life.expires_us,
		s->asked.offset,
		s->asked.sub_offset,
	};
	size_t texts = s->path.len + s->type.len + s->closer.len + s->seq.len + s->asked.type.len +
		       s->asked.forked_from.len;
	int rc = sc_bytes_reserve(out, 1 + 4 + sizeof(numbers) + 6 * 4 + texts);

	if (rc < 0)
		return rc;
	out->data[out->len++] = VERSION;
	sc_ds_put(out, flags_of(s), 4);
	for (size_t i = 0; i < sizeof(numbers) / sizeof(*numbers); i++)
		sc_ds_put(out, numbers[i], 8);
	sc_ds_put_text(out, true, s->path);
	sc_ds_put_text(out, true, s->type);
	sc_ds_put_text(out, s->has_closer, s->closer);
	sc_ds_put_text(out, s->seq.len > 0, s->seq);
	sc_ds_put_text(out, s->asked.type.data != NULL, s->asked.type);
	sc_ds_put_text(out, s->asked.forked_from.data != NULL, s->asked.forked_from);
	return 0;
}

static void get_numbers(struct sc_ds_in *in, struct sc_ds_stream *s)
{
	s->sid = sc_ds_get(in, 8);
	s->tail = sc_ds_get(in, 8);
	s->first = sc_ds_get(in, 8);
	s->closer_epoch = sc_ds_get(in, 8);
	s->closer_seq = sc_ds_get(in, 8);
	s->life.ttl_s = sc_ds_get(in, 8);
	s->life.expires_us = (int64_t)sc_ds_get(in, 8);
	s->created_us = (int64_t)sc_ds_get(in, 8);
	s->accessed_us = (int64_t)sc_ds_get(in, 8);
	s->indexed_us = (int64_t)sc_ds_get(in, 8);
	s->source_sid = sc_ds_get(in, 8);
	s->fork_at = sc_ds_get(in, 8);
	s->fork_depth = (uint32_t)sc_ds_get(in, 8);
	s->forks = sc_ds_get(in, 8);
	s->asked.life.ttl_s = sc_ds_get(in, 8);
	s->asked.life.expires_us = (int64_t)sc_ds_get(in, 8);
	s->asked.offset = sc_ds_get(in, 8);
	s->asked.sub_offset = sc_ds_get(in, 8);
}

int sc_ds_stream_decode(struct sc_span record, struct sc_ds_stream *ret_stream, struct sc_err *err)
{
	static const char tried[] = "cannot read the record of a stream";
	struct sc_ds_in in = { .rest = record };
	struct sc_ds_stream s = { 0 };
	uint64_t version = sc_ds_get(&in, 1), flags = sc_ds_get(&in, 4);

	if (!in.torn && (version != VERSION || flags & ~(uint64_t)KNOWN))
		return sc_err_set(err, SC_E_DATA, tried, "its version %d is not supported",
				  (int)version);
	s.closed = flags & CLOSED;
	s.gone = flags & GONE;
	s.copying = flags & COPYING;
	s.has_closer = flags & CLOSER;
	s.life.has_ttl = flags & TTL;
	s.life.has_expiry = flags & EXPIRY;
	s.asked.life.has_ttl = flags & ASKED_TTL;
	s.asked.life.has_expiry = flags & ASKED_EXPIRY;
	s.asked.has_offset = flags & ASKED_OFFSET;
	get_numbers(&in, &s);
	s.path = sc_ds_get_text(&in, true);
	s.type = sc_ds_get_text(&in, true);
	s.closer = sc_ds_get_text(&in, s.has_closer);
	s.seq = sc_ds_get_text(&in, flags & SEQ);
	s.asked.type = sc_ds_get_text(&in, flags & ASKED_TYPE);
	s.asked.forked_from = sc_ds_get_text(&in, flags & ASKED_FORK);
	if (in.torn || in.rest.len || s.tail < s.fork_at || s.first > s.tail || !s.sid ||
	    s.life.ttl_s > INT64_MAX / 1000000)
		return sc_err_set(err, SC_E_DATA, tried, "it is corrupt");
	*ret_stream = s;
	return 0;
}

void sc_ds_producer_encode(const struct sc_ds_producer *producer,
			   char ret_record[SC_DS_PRODUCER_RECORD])
{
	struct sc_bytes out = { .data = ret_record, .cap = SC_DS_PRODUCER_RECORD };

	sc_ds_put(&out, producer->epoch, 8);
	sc_ds_put(&out, producer->seq, 8);
}

bool sc_ds_producer_decode(struct sc_span record, struct sc_ds_producer *ret_producer)
{
	struct sc_ds_in in = { .rest = record };

	if (record.len != SC_DS_PRODUCER_RECORD)
		return false;
	ret_producer->epoch = sc_ds_get(&in, 8);
	ret_producer->seq = sc_ds_get(&in, 8);
	return true;
}
