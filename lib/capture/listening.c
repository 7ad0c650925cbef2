/* capture/listening.c: tells the ledger when the capture was listening, and what it has missed. */
#include <sys/param.h>

#include "base/peer.h"
#include "capture/capture_internal.h"

#define NO_CLOSE_FRAME 1006

void sc_feed_mark(struct sc_capture *c, int rc)
{
	struct sc_err err;

	if (rc < 0)
		sc_err_nomem(&err, "cannot record the state of the capture");
	else if (c->writer && c->marks.len)
		rc = sc_sink_put(c->pipe.sink, sc_bytes_span(&c->marks), 0, &err);
	sc_bytes_clear(&c->marks);
	if (rc < 0)
		sc_pipe_fail(&c->pipe, &err);
}

void sc_feed_outage(struct sc_capture *c, const char *kind, int64_t began_us, struct sc_span key,
		    const char *reason)
{
	struct sc_outage outage = { .began_us = began_us, .ended_us = sc_wall_us(), .key = key };

	if (!c->writer)
		return;
	sc_span_copy(outage.kind, sizeof(outage.kind), sc_span_str(kind));
	sc_span_copy(outage.reason, sizeof(outage.reason),
		     sc_utf8_truncate(sc_span_str(reason), sizeof(outage.reason) - 1));
	sc_feed_mark(c, sc_mark_outage(&c->marks, &outage));
}

void sc_feed_listening_opened(struct sc_capture *c)
{
	struct sc_feed_listening *l = &c->listening;

	sc_feed_outage(c, l->deaf_us ? "disconnect" : "start", l->deaf_us, SC_SPAN(""), l->reason);
	l->heard_us = sc_wall_us();
	sc_feed_mark(c, sc_mark_connection(&c->marks, 0, ""));
	sc_sink_push(c->pipe.sink);
}

/* A connection that ends without a close frame may have been dead since its last message. */
void sc_feed_listening_ended(struct sc_capture *c, const struct sc_client_ended *ended)
{
	struct sc_feed_listening *l = &c->listening;
	bool was_alive = c->pipe.ending || ended->close_code != NO_CLOSE_FRAME;
	const struct sc_err own = sc_peer_strip(ended->err);

	if (ended->was_open) {
		l->deaf_us = was_alive ? sc_wall_us() : MAX(l->heard_us, c->monitor.message_us);
		snprintf(l->reason, sizeof(l->reason), "%s", own.reason);
	}
	sc_feed_mark(c, sc_mark_connection(&c->marks, l->deaf_us ? l->deaf_us : sc_wall_us(),
					   own.reason));
	sc_sink_push(c->pipe.sink);
}
