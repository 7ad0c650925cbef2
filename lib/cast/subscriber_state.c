/*
 * cast/subscriber_state.c: what the ring, log and archive paths of a subscriber share: opening and
 * releasing its readers, closing it, and turning lines into frames.
 */
#include <errno.h>

#include "cast/stream_internal.h"
#include "json/line.h"
#include "net/ws/frame.h"

/* What is known of the archive may be so old, if it does. */
#define AGE_MS 2000

/* A place that does not answer is given up before the clients give up on us. */
const struct sc_store_settings sc_stream_archive_settings = { .tries = 4,
							      .retry_for_ms = 20000,
							      .connect_ms = 5000,
							      .stall_ms = 10000 };

void sc_subscriber_let_go(struct sc_subscriber *sub)
{
	if (!sub->reader)
		return;
	sub->stream->readers--;
	sc_reader_close(sub->reader);
	sub->reader = NULL;
	sub->lines.len = 0;
}

bool sc_stream_spare(struct sc_stream *s, const struct sc_subscriber *keep, struct sc_err *err)
{
	bool any = false;

	if (!err || (err->errnum != EMFILE && err->errnum != ENFILE))
		return false;
	for (struct sc_subscriber *sub = LIST_FIRST(&s->all); sub; sub = LIST_NEXT(sub, all)) {
		if (sub == keep || !sub->reader)
			continue;
		sc_subscriber_let_go(sub);
		any = true;
	}
	if (any)
		sc_err_clear(err);
	return any;
}

bool sc_stream_replays_archive(const struct sc_stream *stream)
{
	return stream->settings.feeds && stream->archive;
}

void sc_subscriber_leave_archive(struct sc_subscriber *sub)
{
	if (!sub->feed)
		return;
	sc_feed_close(sub->feed);
	sub->feed = NULL;
	sub->lines.len = 0;
}

int sc_subscriber_enter_archive(struct sc_subscriber *sub, uint64_t from, bool fresh,
				struct sc_err *err)
{
	struct sc_stream *stream = sub->stream;
	struct sc_log_state state;
	int rc = sc_log_state(stream->log, &state, err);

	sc_subscriber_leave_archive(sub);
	if (rc == 0 && !stream->archive)
		return sc_err_set(err, SC_E_CONFIG, "cannot read the archive",
				  "the log no longer has one");
	if (rc == 0)
		rc = sc_feed_open(stream->settings.feeds, stream->archive,
				  &sc_stream_archive_settings, from, fresh ? 0 : AGE_MS, sub,
				  &sub->feed, err);
	if (rc < 0)
		return rc;
	sub->place = SC_PLACE_ARCHIVE;
	sub->feed_known = false;
	sub->feed_fresh = fresh;
	sub->feed_floor = state.floor;
	sub->framed = from;
	sub->lines.len = 0;
	return 0;
}

void sc_subscriber_end(struct sc_subscriber *sub, struct sc_close close)
{
	if (sub->closing)
		return;
	sub->closing = true;
	sub->close = close;
	sc_subscriber_let_go(sub);
	sc_subscriber_leave_archive(sub);
}

void sc_subscriber_evicted(struct sc_subscriber *sub, uint64_t earliest, bool lost)
{
	struct sc_refusal r;

	sc_refusal_init_lost(&r, sub->wire, sub->want, earliest);
	r.lost = lost;
	if (sub->asking)
		sub->stream->stats.refused[SC_WHY_EVICTED]++;
	else
		sub->stream->stats.dropped_evicted++;
	sub->asking = false;
	sc_subscriber_end(sub, sc_refusal_close(&r));
}

static void too_slow(struct sc_subscriber *sub, uint64_t limit)
{
	struct sc_refusal r;

	sc_refusal_init(&r, SC_REFUSAL_TOO_SLOW);
	r.backlog = limit;
	if (sub->stream->log) {
		r.has |= SC_HAS_RESUME;
		r.resume = sub->place == SC_PLACE_RING ? sub->at.last + 1 : sub->want;
	}
	sub->stream->stats.dropped_slow++;
	sc_subscriber_end(sub, sc_refusal_close(&r));
}

uint64_t sc_subscriber_backlog(const struct sc_subscriber *sub)
{
	const struct sc_ring_at *head = sc_ring_head(sub->ring);

	if (!sub->was_live)
		return 0; /* a replay is never dropped for being long: it counts only once it had caught up */
	if (sub->place == SC_PLACE_RING)
		return head->number - sub->at.number;
	return head->last >= sub->want ? head->last + 1 - sub->want : 0;
}

bool sc_subscriber_check(struct sc_subscriber *sub)
{
	struct sc_stream *stream = sub->stream;
	uint64_t limit = stream->settings.max_backlog;

	if (sub->closing)
		return false;
	if (limit && sc_subscriber_backlog(sub) > limit) {
		too_slow(sub, limit);
		return true;
	}
	if (!stream->log && !sc_ring_holds(sub->ring, &sub->at)) {
		const struct sc_ring_at *head = sc_ring_head(sub->ring),
					*tail = sc_ring_tail(sub->ring);

		too_slow(sub, limit ? limit : head->number - tail->number);
		return true;
	}
	return false;
}

/* msg of a payload [offset,msg] or [offset,ts,msg]. */
static struct sc_span message_of(struct sc_span payload, bool triples)
{
	const char *end = payload.data + payload.len - 1,
		   *at = memchr(payload.data, ',', payload.len);

	if (at && triples)
		at = memchr(at + 1, ',', (size_t)(end - at - 1));
	return at ? sc_span(at + 1, (size_t)(end - at - 1)) : sc_span("null", 4);
}

int sc_subscriber_match(const struct sc_subscriber *sub, struct sc_span payload, bool triples)
{
	return sc_where_match(sub->where, message_of(payload, triples));
}

static int put_frame(struct sc_subscriber *sub, struct sc_bytes *out, struct sc_span line)
{
	size_t size = sc_stream_payload_size(sub->triples, line, sub->lines_us);

	if (sc_bytes_reserve(out, SC_FRAME_HEADER_MAX + size) < 0)
		return SC_E_NOMEM;
	out->len += sc_frame_put_header((unsigned char *)out->data + out->len,
					SC_FRAME_FIN | SC_FRAME_TEXT, size);
	sc_stream_payload(sub->triples, line, sub->lines_us, out->data + out->len);
	out->len += size;
	return 0;
}

bool sc_subscriber_scanned(struct sc_subscriber *sub, struct sc_batch *batch, struct sc_span row,
			   bool matched)
{
	batch->count += matched;
	batch->next = sc_line_offset(row) + 1;
	if (!batch->count)
		sub->want = batch->next;
	batch->bytes += row.len;
	return ++batch->rows < SC_SCAN_ROWS_MAX && batch->bytes < SC_SCAN_BYTES_MAX;
}

int sc_subscriber_frame_lines(struct sc_subscriber *sub, struct sc_batch *batch, struct sc_err *err)
{
	while (sub->lines.len) {
		size_t left = sub->lines.len;
		struct sc_span line = sc_span_split(&sub->lines, '\n');
		int match = sub->where && !batch->unfiltered ? sc_subscriber_match(sub, line, false)
							     : 1;

		if (match > 0 && batch->count &&
		    batch->out->len + line.len + SC_FRAME_HEADER_MAX + SC_TIME_BYTES_MAX >
			    batch->max) {
			sub->lines = sc_span(line.data, left); /* for the next batch */
			return 0;
		}
		if (match < 0 || (match && put_frame(sub, batch->out, line) < 0))
			return sc_err_nomem(err, "cannot replay");
		if (!sc_subscriber_scanned(sub, batch, line, match))
			return 0;
	}
	return 1;
}

void sc_subscriber_shorten(struct sc_subscriber *sub, size_t max)
{
	const char *frames = sub->pending_frames.data;
	size_t len = 0, head;

	if (sub->pending_frames.len <= max)
		return;
	sub->pending_count = 0;
	do {
		size_t payload = (size_t)sc_frame_payload_len((const unsigned char *)frames + len,
							      &head);

		if (len && len + head + payload > max)
			break;
		if (len + head + payload < sub->pending_frames.len)
			sub->pending_want = sc_line_offset(sc_span(frames + len + head, payload)) +
					    1;
		sub->pending_count++;
		len += head + payload;
	} while (len < max);
	sub->pending_frames.len = len;
}
