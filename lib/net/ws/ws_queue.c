/* net/ws/ws_queue.c: the events that libwebsockets has parsed and the caller has not yet taken.
 * Messages are decompressed and validated on the way out, one at a time. */
#include <sys/param.h>

#include "base/utf8.h"
#include "net/ws/ws_internal.h"

/* A client keeps this much of an empty queue. A server, with its many connections, keeps none. */
enum { CLIENT_KEEP_BYTES = 1 << 20 };

/* Precedes each event's data, unaligned. Fields narrower than a word are slow to copy. */
struct record {
	size_t len;
	size_t type; /* the kind, plus SC_FRAME_RSV1 if it is compressed */
};

void sc_ws_queue_fault(struct sc_ws *w, uint16_t code, const char *reason)
{
	if (w->ended)
		return;
	w->ended = true;
	w->fault_code = code;
	w->fault_reason = reason;
}

static inline bool reserve(struct sc_ws *w, struct sc_bytes *to, size_t len)
{
	if (!w->ended && sc_bytes_reserve(to, len) < 0)
		sc_ws_queue_fault(w, to->full ? 1009 : 1011, NULL);
	return !w->ended;
}

static inline void append(struct sc_ws *w, struct sc_bytes *to, size_t type, struct sc_span data)
{
	char *at;

	if (!reserve(w, to, sizeof(struct record) + data.len))
		return;
	at = to->data + to->len;
	to->len += sizeof(struct record) + data.len;
	memcpy(at + offsetof(struct record, len), &data.len, sizeof(data.len));
	memcpy(at + offsetof(struct record, type), &type, sizeof(type));
	if (data.len)
		memcpy(at + sizeof(struct record), data.data, data.len);
}

void sc_ws_queue(struct sc_ws *w, enum sc_frame_kind kind, struct sc_span data)
{
	append(w, &w->queue, kind, data);
}

static void finish_partial(struct sc_ws *w)
{
	size_t len = w->partial.len - sizeof(struct record);
	struct sc_bytes queue = w->queue;

	memcpy(w->partial.data + offsetof(struct record, len), &len, sizeof(len));
	if (queue.len == 0 &&
	    (w->client || queue.cap < w->partial.len)) { /* saves copying a large message */
		w->queue = w->partial;
		w->queue.max = queue.max;
		w->partial = queue;
	} else if (reserve(w, &w->queue, w->partial.len)) {
		(void)sc_bytes_put(&w->queue, w->partial.data, w->partial.len);
	}
	sc_bytes_clear(&w->partial);
	if (!w->client || w->partial.cap > CLIENT_KEEP_BYTES)
		sc_bytes_done(&w->partial);
}

void sc_ws_queue_piece(struct sc_ws *w, enum sc_frame_kind kind, bool compressed, bool last,
		       struct sc_span data)
{
	if (w->partial.len == 0) {
		w->partial.max = sizeof(struct record) + w->options.message_max_bytes;
		append(w, last ? &w->queue : &w->partial, kind | (compressed ? SC_FRAME_RSV1 : 0),
		       data);
	} else if (reserve(w, &w->partial, data.len)) {
		(void)sc_bytes_put(&w->partial, data.data, data.len);
		if (last)
			finish_partial(w);
	}
}

/* RFC 6455, 7.4, and the IANA registry. */
static bool valid_code(uint16_t code)
{
	return (code >= 1000 && code <= 1003) || (code >= 1007 && code <= 1014) ||
	       (code >= 3000 && code <= 4999);
}

void sc_ws_queue_close(struct sc_ws *w, uint16_t code, struct sc_span payload)
{
	struct sc_span reason = sc_span_skip(payload, MIN(payload.len, 2));

	if (payload.len == 1)
		sc_ws_queue_fault(w, 1002, "a close frame has half a code");
	else if (payload.len && !valid_code(code))
		sc_ws_queue_fault(w, 1002, "a close frame has a code that may not be sent");
	else if (!sc_utf8_valid(reason))
		sc_ws_queue_fault(w, 1007, "the reason in a close frame is not UTF-8");
	sc_ws_queue(w, SC_FRAME_CLOSE, reason);
	w->close_code = payload.len ? code : 1005;
	w->ended = true;
}

static int report_fault(const struct sc_ws *w, struct sc_ws_event *event, struct sc_err *err)
{
	event->code = w->fault_code;
	if (w->fault_code == 1011)
		return sc_err_nomem(err, "cannot read a message of");
	if (w->fault_code != 1009)
		return sc_err_set(err, SC_E_PROTOCOL, "cannot read a frame of", "%s",
				  w->fault_reason);
	sc_err_set(err, SC_E_PROTOCOL, "cannot read a message of", "it is larger than %zu bytes",
		   w->options.message_max_bytes);
	sc_err_field_u64(err, "max_message", w->options.message_max_bytes);
	sc_err_next(err, "raise the limit with --max-message");
	return SC_E_PROTOCOL;
}

/* The events after an invalid message are dropped. */
static int reject(struct sc_ws *w, uint16_t code, const char *reason, struct sc_ws_event *event,
		  struct sc_err *err)
{
	sc_ws_stop(w);
	w->fault_code = code;
	w->fault_reason = reason;
	return report_fault(w, event, err);
}

int sc_ws_next(struct sc_ws *w, struct sc_ws_event *event, struct sc_err *err)
{
	struct record record;

	if (w->queue_at == w->queue.len) {
		w->queue_at = w->queue.len = 0;
		if (!w->client || w->queue.cap > CLIENT_KEEP_BYTES)
			sc_bytes_done(&w->queue);
		return w->fault_code ? report_fault(w, event, err) : 0;
	}
	memcpy(&record, w->queue.data + w->queue_at, sizeof(record));
	event->kind = record.type & ~SC_FRAME_RSV1;
	event->data = sc_span(w->queue.data + w->queue_at + sizeof(record), record.len);
	event->code = w->close_code;
	w->queue_at += sizeof(record) + record.len;
	if ((record.type & SC_FRAME_RSV1) && w->discard)
		return 1;
	if (record.type & SC_FRAME_RSV1) {
		uint16_t code = sc_inflate_message(w->inflate, w->takeover,
						   w->options.message_max_bytes, &event->data);

		if (code)
			return reject(w, code, "a compressed message is not deflate data", event,
				      err);
	}
	if (event->kind == SC_FRAME_TEXT && !sc_utf8_valid(event->data))
		return reject(w, 1007, "a text message is not UTF-8", event, err);
	return 1;
}

bool sc_ws_pending(const struct sc_ws *w)
{
	return w->queue_at < w->queue.len || w->fault_code;
}

bool sc_ws_close_seen(const struct sc_ws *w)
{
	return w->close_code != 0;
}

void sc_ws_discard(struct sc_ws *w, size_t max_bytes)
{
	w->discard = true;
	w->options.message_max_bytes = MIN(w->options.message_max_bytes, max_bytes);
}

size_t sc_ws_memory(const struct sc_ws *w)
{
	return w->queue.cap + w->partial.cap;
}

void sc_ws_trim(struct sc_ws *w)
{
	struct sc_bytes rest = { .max = w->queue.max };

	if (!w->queue_at ||
	    sc_bytes_put(&rest, w->queue.data + w->queue_at, w->queue.len - w->queue_at) < 0)
		return;
	sc_bytes_done(&w->queue);
	w->queue = rest;
	w->queue_at = 0;
}

void sc_ws_stop(struct sc_ws *w)
{
	w->ended = true;
	w->queue_at = 0;
	sc_bytes_done(&w->queue);
	sc_bytes_done(&w->partial);
}
