/*
 * cast/outages.c: the log's outages, for the subscribers that ask for them.
 *
 * The stream frames its record once, and a subscriber is a position in those frames. If the file is
 * replaced, all begin again: the clients remove repeats.
 */
#include "cast/wire/outages.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/sys.h"
#include "cast/stream_internal.h"
#include "net/ws/frame.h"

#define NOTICE(value) SC_SPAN(SC_OUTAGE_START value "}")

static int add_line(struct sc_stream_outages *all, struct sc_span line)
{
	const struct sc_span start = SC_SPAN(SC_OUTAGE_START);
	const size_t at = all->frames.len;
	unsigned char header[SC_FRAME_HEADER_MAX];
	struct sc_outage outage;
	size_t len;

	if (!sc_outage_parse(line, &outage)) {
		all->is_damaged |= sc_outage_is_damaged(line);
		return 0;
	}
	if (!strcmp(outage.kind, SC_LOSS_KIND))
		return 0;
	len = sc_frame_put_header(header, SC_FRAME_FIN | SC_FRAME_TEXT, start.len + line.len + 1);
	if (SC_ARRAY_RESERVE(all->items, all->cap, all->count + 1) < 0 ||
	    SC_BYTES_JOIN(&all->frames, sc_span((char *)header, len), start, line, SC_SPAN("}")) <
		    0)
		return SC_E_NOMEM;
	all->items[all->count++] = (struct sc_outage_frame){ at, all->frames.len - at,
							     sc_outage_reach(&outage) };
	return 0;
}

static void begin_again(struct sc_stream *s)
{
	if (s->outages.count)
		for (struct sc_subscriber *sub = LIST_FIRST(&s->all); sub;
		     sub = LIST_NEXT(sub, all))
			sub->outages.next = 0;
	sc_bytes_done(&s->outages.frames);
	s->outages.frames = SC_OUTAGES_TEXT;
	s->outages.count = 0;
	s->outages.is_damaged = false;
}

/* Reads what the record has gained. The row at VISIBLE, and those in the ring, were stored before. */
static void look(struct sc_stream *s, uint64_t visible)
{
	struct sc_stream_outages *all = &s->outages;
	struct sc_bytes lines = SC_OUTAGES_TEXT;
	struct sc_err err;
	int rc;

	if (!s->log)
		return;
	do
		rc = sc_outage_tail_read(&all->tail, s->log, &lines, &err);
	while (rc < 0 && sc_stream_spare(s, NULL, &err));
	if (rc == 0 && all->tail.position == (off_t)lines.len) /* they are the whole file */
		begin_again(s);
	for (struct sc_span rest = sc_bytes_span(&lines); rc == 0 && rest.len;)
		rc = add_line(all, sc_span_split(&rest, '\n'));
	all->is_unreadable = rc < 0;
	if (rc < 0)
		sc_outage_tail_done(&all->tail);
	all->covered = MAX(all->covered, MAX(visible, sc_ring_head(s->ring)->last));
	sc_bytes_done(&lines);
}

void sc_stream_outages_done(struct sc_stream *s)
{
	sc_outage_tail_done(&s->outages.tail);
	sc_bytes_done(&s->outages.frames);
	free(s->outages.items);
	s->outages = (struct sc_stream_outages){ .count = 0 };
}

/* The notice that SUB is owed, or nothing. */
static struct sc_span notice_for(const struct sc_subscriber *sub)
{
	const struct sc_stream_outages *all = &sub->stream->outages;

	if (all->is_unreadable && !sub->outages.knows_unreadable)
		return NOTICE(SC_OUTAGES_UNREADABLE);
	if (all->is_damaged && !sub->outages.knows_damage)
		return NOTICE(SC_OUTAGES_DAMAGED);
	if (!all->count && sub->greeting.len && !sub->outages.got_notice)
		return NOTICE(SC_OUTAGES_NONE);
	return SC_SPAN("");
}

void sc_stream_outages_tick(struct sc_stream *s)
{
	bool has_looked = false;

	for (struct sc_subscriber *sub = LIST_FIRST(&s->all); sub; sub = LIST_NEXT(sub, all)) {
		if (!sub->outages.start)
			continue;
		if (!has_looked)
			look(s, 0);
		has_looked = true;
		if (s->settings.wake &&
		    (sub->outages.next < s->outages.count || notice_for(sub).len))
			s->settings.wake(sub->arg);
	}
	if (!has_looked)
		sc_stream_outages_done(s);
}

void sc_subscriber_want_outages(struct sc_subscriber *sub)
{
	sub->outages.are_wanted = !sub->lookup;
}

static struct sc_span frame_notice(struct sc_stream_outages *all, struct sc_span notice)
{
	const size_t header = sc_frame_put_header((unsigned char *)all->notice,
						  SC_FRAME_FIN | SC_FRAME_TEXT, notice.len);

	memcpy(all->notice + header, notice.data, notice.len);
	return sc_span(all->notice, header + notice.len);
}

/* The next run of frames that SUB needs: at most MAX bytes, or one longer frame. */
static struct sc_span next_run(struct sc_subscriber *sub, size_t max)
{
	const struct sc_stream_outages *all = &sub->stream->outages;
	size_t len = 0;

	for (size_t i = sub->outages.next; i < all->count; i++) {
		const bool is_needed = all->items[i].reach >= sub->outages.start;

		if (len && (!is_needed || len + all->items[i].len > max))
			break;
		if (is_needed)
			len += all->items[i].len;
		else
			sub->outages.next++;
	}
	return len ? sc_span(all->frames.data + all->items[sub->outages.next].at, len)
		   : SC_SPAN("");
}

bool sc_subscriber_outages_due(struct sc_subscriber *sub, uint64_t row, size_t max)
{
	const bool begins = sub->greeting.len && !sub->outages.start;
	struct sc_span notice, frames;

	if (!sub->greeting.len && (sub->asking || sub->closing))
		return false;
	if (begins)
		sub->outages.start = MAX(sub->want, 1);
	if (begins || row > sub->stream->outages.covered)
		look(sub->stream, row);
	notice = notice_for(sub);
	frames = notice.len ? frame_notice(&sub->stream->outages, notice) : next_run(sub, max);
	if (!frames.len)
		return false;
	sub->pending = SC_PENDING_OUTAGES;
	sub->pending_frames = frames;
	return true;
}

void sc_subscriber_outages_sent(struct sc_subscriber *sub, size_t bytes)
{
	const struct sc_stream_outages *all = &sub->stream->outages;

	if (bytes && sub->pending_frames.data == all->notice) {
		sub->outages.got_notice = true;
		if (all->is_unreadable && !sub->outages.knows_unreadable)
			sub->outages.knows_unreadable = true;
		else
			sub->outages.knows_damage = all->is_damaged;
	} else {
		while (bytes)
			bytes -= all->items[sub->outages.next++].len;
	}
	sub->pending = SC_PENDING_NONE;
}
