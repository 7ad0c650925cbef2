/* durable/wire/wire_internal.h: the rejections that all methods share. */
#ifndef SC_DURABLE_WIRE_WIRE_INTERNAL_H
#define SC_DURABLE_WIRE_WIRE_INTERNAL_H

#include "durable/wire/protocol.h"

static inline bool refuse(struct sc_ds_answer *answer, int status, const char *error)
{
	sc_ds_answer_error(answer, status, error);
	return false;
}

static inline bool refuse_placeholder(struct sc_ds_answer *answer)
{
	sc_ds_answer_busy(answer, "the fork is still being copied");
	return false;
}

/* True if STREAM, which may be NULL, is live. ANSWER is then empty, otherwise 404, 410 or 503. */
static inline bool lives(const struct sc_ds_stream *stream, int64_t now_us, struct sc_ds_answer *answer)
{
	sc_ds_answer_clear(answer);
	if (stream && stream->copying)
		return refuse_placeholder(answer);
	if (stream && stream->gone)
		return refuse(answer, 410, "the stream was deleted");
	if (!stream || sc_ds_stream_expired(stream, now_us))
		return refuse(answer, 404, "there is no such stream");
	return true;
}

#endif
