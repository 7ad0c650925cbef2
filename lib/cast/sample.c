/* cast/sample.c: see cast/sample.h. */
#include "cast/sample.h"

#include <sys/param.h>

#include "base/clock.h"
#include "cast/stream_internal.h"
#include "cast/wire/progress.h"
#include "json/line.h"
#include "log/times.h"

#define RECENT_US (SC_PROGRESS_MS * INT64_C(2500)) /* two and a half intervals */
#define UNCOUNTED_MAX 1000U

struct sample {
	uint64_t after;
	sc_sample_row_fn *each;
	void *arg;
};

static void emit(const struct sample *sample, uint64_t position, struct sc_span row, bool triple)
{
	if (position <= sample->after)
		return;
	sc_span_split(&row, ',');
	if (triple)
		sc_span_split(&row, ',');
	sample->each(sample->arg, position, sc_span(row.data, row.len - 1));
}

static void sample_ring(const struct sc_stream *stream, const struct sample *sample)
{
	const struct sc_ring *ring = stream->ring;
	const struct sc_ring_at *head = sc_ring_head(ring);
	struct sc_ring_at at = *sc_ring_tail(ring), next;
	struct sc_span row;

	/* Approach the head in shrinking strides, the last of which is a single frame. */
	for (size_t stride = (size_t)(head->pos - at.pos); stride; stride /= 2)
		while (sc_ring_run(ring, &at, stride, &row, &next) &&
		       head->number - next.number >= SC_SAMPLE_ROWS)
			at = next;
	for (; sc_ring_message(ring, &at, &row, &next); at = next)
		emit(sample, stream->log ? next.last : next.number, row, stream->triples);
}

/* Up to COUNT rows from just before the ring: fewer if the log's rows are long. */
static int sample_log(struct sc_stream *stream, uint64_t count, const struct sample *sample,
		      struct sc_err *err)
{
	struct sc_reader *reader = NULL;
	struct sc_log_state state;
	struct sc_run run;
	uint64_t last, done;
	int rc = sc_log_state(stream->log, &state, err);

	if (rc < 0 || !state.rows)
		return rc;
	count = MIN(count, 1 + SC_SCAN_BYTES_MAX / (1 + state.bytes / state.rows));
	last = MIN(state.last_offset, sc_ring_tail(stream->ring)->last);
	done = MAX(sample->after, state.first_offset - 1);
	if (done >= last)
		return 0;
	if (last - done > count)
		done = last - count;
	rc = sc_reader_open(stream->log, done + 1, &reader, err);
	while (rc >= 0 && done < last) {
		rc = sc_reader_next(reader, 1, &run, err);
		if (rc <= 0)
			break;
		done = sc_line_offset(run.lines);
		if (done <= last)
			emit(sample, done, sc_span_split(&run.lines, '\n'), false);
	}
	sc_reader_close(reader);
	return MIN(rc, 0);
}

int sc_sample_rows(struct sc_stream *stream, uint64_t after, sc_sample_row_fn *each, void *arg,
		   struct sc_err *err)
{
	struct sample sample = { after, each, arg };
	uint64_t held = sc_ring_head(stream->ring)->number - sc_ring_tail(stream->ring)->number;
	int rc = 0;

	if (stream->log && held < SC_SAMPLE_ROWS)
		rc = sample_log(stream, SC_SAMPLE_ROWS - held, &sample, err);
	sample_ring(stream, &sample);
	return rc;
}

struct sc_position *sc_subscriber_position(struct sc_subscriber *sub)
{
	if (sub->where && sub->want)
		sub->position.scanned = sub->place == SC_PLACE_RING ? sub->at.last : sub->want - 1;
	return &sub->position;
}

void sc_position_report(struct sc_position *p, const struct sc_stream *stream, uint64_t finished)
{
	p->finished = finished;
	p->last = sc_ring_head(stream->ring)->last;
	p->reported_us = sc_mono_us();
}

uint64_t sc_position_finished(const struct sc_position *p)
{
	return p->finished >= p->sent ? MAX(p->finished, p->scanned) : p->finished;
}

/* The rows after offset AFTER, up to LAST. Counting reads the log, which is worth it only where a
 * large offset gap may lie between. */
static uint64_t rows_between(const struct sc_stream *stream, uint64_t after, uint64_t last)
{
	struct sc_log_state state;
	int64_t all, later;

	if (after >= last)
		return 0;
	if (last - after <= UNCOUNTED_MAX || !stream->log ||
	    sc_log_state(stream->log, &state, NULL) < 0 ||
	    state.rows_before + state.rows + 1 == state.next_offset)
		return last - after;
	later = sc_stream_count_from(stream, last + 1);
	all = sc_stream_count_from(stream, after + 1);
	return later < 0 || all < later ? last - after : (uint64_t)(all - later);
}

uint64_t sc_position_lag(const struct sc_position *p, const struct sc_stream *stream,
			 bool connected)
{
	bool recent = connected && sc_mono_us() - p->reported_us < RECENT_US;

	return rows_between(stream, sc_position_finished(p),
			    recent ? p->last : sc_ring_head(stream->ring)->last);
}

static uint64_t unsent_rows(const struct sc_subscriber *sub)
{
	const struct sc_ring_at *head = sc_ring_head(sub->ring);

	if (sub->asking || sub->lookup)
		return 0; /* it has no position */
	if (sub->place == SC_PLACE_RING)
		return head->number - sub->at.number;
	return rows_between(sub->stream, MAX(sub->want, 1) - 1, head->last);
}

static uint64_t lag_of(struct sc_subscriber *sub)
{
	const struct sc_position *p = sc_subscriber_position(sub);
	uint64_t unfinished = p->reported_us ? sc_position_lag(p, sub->stream, true) : 0;

	return MAX(unfinished, unsent_rows(sub));
}

size_t sc_sample_subscribers(const struct sc_stream *stream, size_t max,
			     struct sc_sample_subscriber *ret_slowest)
{
	size_t count = 0;

	for (struct sc_subscriber *sub = LIST_FIRST(&stream->all); sub; sub = LIST_NEXT(sub, all)) {
		uint64_t lag = lag_of(sub);
		size_t i = count;

		for (; i > 0 && ret_slowest[i - 1].lag_rows < lag; i--)
			if (i < max)
				ret_slowest[i] = ret_slowest[i - 1];
		if (i < max)
			ret_slowest[i] = (struct sc_sample_subscriber){ sub->arg, lag };
		count = MIN(count + 1, max);
	}
	return count;
}

struct sc_sample_activity sc_sample_activity(const struct sc_stream *stream)
{
	int64_t last_us = stream->log ? stream->lines_us : stream->stats.last_send_us;
	struct sc_sample_subscriber slowest = { 0 };

	sc_sample_subscribers(stream, 1, &slowest);
	return (struct sc_sample_activity){
		.rows_in = stream->stats.messages_in,
		.subscribers = stream->stats.subscribers,
		.lag_rows = slowest.lag_rows,
		.started_us = stream->stats.started_us,
		.last_row_us = sc_time_is_ahead(last_us, sc_wall_us()) ? 0 : last_us,
	};
}
