/* capture/receipts.c: --reply-stored, whose replies wait until the writer has stored their rows. */
#include "capture/capture_internal.h"

#define WAITING_BYTES_MAX (64U << 20)

/* The text follows. */
struct reply {
	uint64_t connection;
	size_t len;
};

int sc_feed_receipts_add(struct sc_capture *c, struct sc_span text, struct sc_err *err)
{
	const struct reply reply = { c->monitor.connections, text.len };
	struct sc_bytes *waiting = &c->receipts.waiting;

	waiting->max = WAITING_BYTES_MAX;
	if (SC_BYTES_JOIN(waiting, sc_span((const char *)&reply, sizeof(reply)), text) < 0)
		return sc_err_nomem(err, "cannot hold a reply");
	sc_feed_mark(c, sc_mark_receipt(&c->marks));
	return 0;
}

/* A reply belongs to its connection: after a reconnect, the feed sends the message again. */
void sc_feed_receipts_send(struct sc_capture *c)
{
	struct sc_feed_receipts *r = &c->receipts;
	const uint64_t stored = sc_feed_writer_receipts(c->writer);
	size_t at = 0;

	for (; r->done < stored; r->done++) {
		struct reply reply;

		memcpy(&reply, r->waiting.data + at, sizeof(reply));
		at += sizeof(reply);
		if (reply.connection == c->monitor.connections)
			sc_feed_sender_send(c->active, sc_span(r->waiting.data + at, reply.len),
					    false);
		at += reply.len;
	}
	sc_bytes_drop(&r->waiting, at);
}
