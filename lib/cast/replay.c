/*
 * cast/replay.c: frames for a subscriber that is behind the ring.
 *
 * The first subscriber to need a row reads, verifies and frames a chunk of the log. The others find
 * it in the stream's cache and need no reader. Chunks are unfiltered, so all filters share them.
 */
#include <errno.h>
#include <sys/param.h>

#include "cast/stream_internal.h"
#include "json/line.h"
#include "net/ws/frame.h"

static const char tried[] = "cannot replay";

static int open_reader(struct sc_subscriber *sub, uint64_t from, struct sc_err *err)
{
	int rc = sc_reader_open(sub->stream->log, from, &sub->reader, err);

	if (rc == 0) {
		sub->stream->readers++;
		sub->read_bytes = 0;
		if (sub->gets_blocks)
			sc_reader_allow_compressed(sub->reader);
	}
	return rc;
}

void sc_subscriber_let_go(struct sc_subscriber *sub)
{
	if (!sub->reader)
		return;
	sub->stream->readers--;
	sc_reader_close(sub->reader);
	sub->reader = NULL;
	sub->lines.len = 0;
	sub->ahead.rows = 0;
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

bool sc_subscriber_scanned(struct sc_subscriber *sub, struct sc_framing *batch, struct sc_span row,
			   bool matched)
{
	batch->count += matched;
	batch->next = sc_line_offset(row) + 1;
	if (!batch->count)
		sub->want = batch->next;
	batch->bytes += row.len;
	return ++batch->rows < SC_SCAN_ROWS_MAX && batch->bytes < SC_SCAN_BYTES_MAX;
}

int sc_subscriber_frame_lines(struct sc_subscriber *sub, struct sc_framing *batch,
			      struct sc_err *err)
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

int sc_subscriber_read(struct sc_subscriber *sub, uint64_t from, size_t max, struct sc_run *ret_run,
		       struct sc_err *err)
{
	int rc;

	do {
		rc = sub->reader ? 0 : open_reader(sub, from, err);
		if (rc == 0)
			rc = sc_reader_next(sub->reader, max, ret_run, err);
	} while (rc < 0 && sc_stream_spare(sub->stream, sub, err));
	return rc;
}

/* Fills sub->lines. 1, 0 at the end of the log, or a negative code. */
static int fetch(struct sc_subscriber *sub, uint64_t from, struct sc_err *err)
{
	struct sc_run run = { .rows = 0 };
	int rc;

	if (sub->lines.len)
		return 1;
	rc = sc_subscriber_read(sub, from, 0, &run, err);
	if (rc > 0) {
		sub->lines = run.lines;
		sub->lines_us = run.appended_us;
	}
	return rc;
}

/* Adds the chunk that starts at FROM to the cache. Returns as fetch does. */
static int read_chunk(struct sc_subscriber *sub, uint64_t from, size_t max, struct sc_err *err)
{
	struct sc_stream *stream = sub->stream;
	struct sc_chunk chunk = { .from = from, .triples = sub->triples };
	struct sc_framing batch = { .out = &chunk.frames,
				    .max = MAX(max, SC_SUBSCRIBER_RUN),
				    .unfiltered = true };
	int rc = 0, more = 1;

	if (sub->read_next != from)
		sc_subscriber_let_go(sub);
	if (stream->stats.subscribers == 1) /* nobody else can use the earlier chunks */
		sc_chunks_clear(&stream->chunks);
	sub->read_next = from;
	sc_bytes_init(&chunk.frames, SIZE_MAX);
	while (more > 0 && (rc = fetch(sub, from, err)) > 0)
		more = sc_subscriber_frame_lines(sub, &batch, err);
	if (more < 0)
		sc_subscriber_let_go(sub); /* it has passed rows that are in no chunk */
	if (more < 0 || !batch.count) {
		sc_bytes_done(&chunk.frames);
		return more < 0 ? more : rc;
	}
	if (rc < 0)
		sc_err_clear(err); /* these rows are good; the next read fails again */
	chunk.next = sub->read_next = batch.next;
	chunk.count = batch.count;
	return sc_chunks_add(&stream->chunks, &chunk) < 0 ? sc_err_nomem(err, tried) : 1;
}

/* Unfiltered frames, starting at offset FROM. MAX only sizes a new chunk. Returns as fetch does. */
static int view_at(struct sc_subscriber *sub, uint64_t from, size_t max,
		   struct sc_chunk_view *ret_view, struct sc_err *err)
{
	struct sc_stream *stream = sub->stream;

	while (!sc_chunks_find(&stream->chunks, from, sub->triples, &sub->hint, ret_view)) {
		int rc = read_chunk(sub, from, max, err);

		if (rc <= 0)
			return rc;
	}
	if (sub->read_next < ret_view->next) /* another subscriber has overtaken this reader */
		sc_subscriber_let_go(sub);
	return 1;
}

/* Copies the matching FRAMES. 1: more fit; 0: the batch is complete. */
static int filter_frames(struct sc_subscriber *sub, struct sc_span frames, struct sc_framing *batch,
			 struct sc_err *err)
{
	while (frames.len) {
		size_t header;
		size_t len = (size_t)sc_frame_payload_len((const unsigned char *)frames.data,
							  &header);
		struct sc_span payload = sc_span(frames.data + header, len);
		int match = sc_subscriber_match(sub, payload, sub->triples);

		if (match > 0 && batch->count && batch->out->len + header + len > batch->max)
			return 0;
		if (match < 0 || (match && sc_bytes_put(batch->out, frames.data, header + len) < 0))
			return sc_err_nomem(err, tried);
		if (!sc_subscriber_scanned(sub, batch, payload, match) ||
		    batch->out->len >= batch->max)
			return 0;
		frames = sc_span_skip(frames, header + len);
	}
	return 1;
}

/* Like view_at for `want`, but the view holds only matching frames and may be empty. */
static int filtered_view(struct sc_subscriber *sub, size_t max, struct sc_chunk_view *ret_view,
			 struct sc_err *err)
{
	struct sc_framing batch = { .out = &sub->stream->scratch, .max = max, .next = sub->want };
	uint64_t last = sc_ring_head(sub->ring)->last;
	struct sc_chunk_view all;
	int rc = 0, more = 1;

	sc_bytes_clear(batch.out);
	while (more > 0 && batch.next <= last &&
	       (rc = view_at(sub, batch.next, max, &all, err)) > 0)
		more = filter_frames(sub, all.frames, &batch, err);
	if (more < 0)
		return more;
	if (rc <= 0 && !batch.count)
		return rc;
	if (rc < 0)
		sc_err_clear(err); /* as in read_chunk */
	*ret_view = (struct sc_chunk_view){ sc_bytes_span(batch.out), batch.count, batch.next };
	return 1;
}

int sc_subscriber_from_log(struct sc_subscriber *sub, size_t max, struct sc_err *err)
{
	struct sc_chunk_view view = { .count = 0 };
	int rc = sub->where ? filtered_view(sub, max, &view, err)
			    : view_at(sub, sub->want, max, &view, err);

	if (rc <= 0 || !view.count)
		return rc;
	sub->pending = SC_PENDING_LOG;
	sub->pending_want = view.next;
	sub->pending_count = view.count;
	sub->pending_frames = view.frames;
	sc_subscriber_shorten(sub, max);
	return 1;
}
