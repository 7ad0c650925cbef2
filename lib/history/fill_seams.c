/* history/fill_seams.c: the outages of a log as seams, and their groups. */
#include "archive/format/join.h"
#include "base/search.h"
#include "history/fill_internal.h"
#include "history/outages.h"
#include "log/report/outages.h"
#include "log/report/status.h"

#define OPENING_US 10000000 /* a stored outage can end with the first channel */
#define STRETCH_ROWS_MIN 8  /* fewer may have no anchor */

static struct sc_fill_seam seam_of(const struct sc_outage *o)
{
	const int64_t ended_us = o->ended_us ? o->ended_us : SC_FILL_NEVER;
	const int64_t connected_us = o->connected_us ? o->connected_us : ended_us;
	const bool is_gap = strcmp(o->kind, "gap") == 0;

	return (struct sc_fill_seam){
		.offset = o->next_offset,
		.last_offset = MAX(o->next_offset, o->last_offset),
		.began_us = o->began_us,
		.ended_us = ended_us,
		.opened_us = MAX(ended_us, connected_us + (is_gap ? SC_MATCH_SKEW_US : OPENING_US)),
		.is_gap = is_gap,
		.is_resumed = o->resumed,
	};
}

static int by_offset(const void *a, const void *b)
{
	const struct sc_fill_seam *x = a, *y = b;

	return (x->offset > y->offset) - (x->offset < y->offset);
}

/* A sequence gap that spans a reconnect is a part of its outage. */
static void join_seams(struct sc_fill_log *log)
{
	struct sc_fill_seam *last = log->seams.items;

	for (const struct sc_fill_seam *s = last + 1; s < log->seams.items + log->seams.count;
	     s++) {
		const bool spans_last = s->is_gap && !last->is_gap &&
					s->began_us < last->opened_us - OPENING_US;

		if (s->offset > last->last_offset && !spans_last) {
			*++last = *s;
			continue;
		}
		if (!spans_last) {
			last->last_offset = MAX(last->last_offset, s->last_offset);
			last->ended_us = MAX(last->ended_us, s->ended_us);
			last->opened_us = MAX(last->opened_us, s->opened_us);
		}
		last->began_us = MIN(last->began_us, s->began_us);
		last->is_gap &= s->is_gap;
		last->is_resumed &= s->is_resumed;
	}
	log->seams.count = (size_t)(last - log->seams.items) + 1;
}

int sc_fill_load_seams(struct sc_fill_log *log, struct sc_err *err)
{
	struct sc_bytes lines = SC_OUTAGES_TEXT;
	struct sc_outage o;
	int rc = sc_history_outages(log->source.history, &lines, err);

	if (rc == 0)
		rc = sc_history_bounds(log->source.history, &log->first, &log->next, err);
	log->seams.count = 0;
	for (struct sc_span rest = sc_bytes_span(&lines); rc == 0 && sc_outages_next(&rest, &o);) {
		log->has_outages = true;
		log->is_copy |= o.copied;
		if (sc_outage_precedes_log(&o))
			log->start = seam_of(&o);
		else if (!o.confirmed && o.next_offset <= log->next)
			rc = SC_FILL_PUSH(log->seams, seam_of(&o), err);
	}
	sc_bytes_done(&lines);
	if (rc == 0 && log->seams.count) {
		qsort(log->seams.items, log->seams.count, sizeof(*log->seams.items), by_offset);
		join_seams(log);
	}
	return rc;
}

/* Then the log's outages include an open one if nobody is listening. */
static bool has_local_capture(struct sc_log *log)
{
	if (sc_log_store(log))
		return sc_status_is_held(sc_log_path(log), SC_STATUS_CAPTURE);
	return sc_status_read(sc_log_path(log), SC_STATUS_CAPTURE).updated_us != 0;
}

static int has_rows_after(struct sc_fill_log *log, int64_t time_us, struct sc_err *err)
{
	const struct sc_range later = { .since_given = true, .since_us = time_us + 1 };
	uint64_t from = 0, end = 0;
	int rc = sc_history_range(log->source.history, &later, false, &from, &end, err);

	return rc < 0 ? sc_source_explain(&log->source, false, rc, err) : from < end;
}

/* 1 if the range continues after the last row, at TIME_US. Without --until, it ends with the rows of both logs. */
static int continues_after(struct sc_fill *f, int64_t time_us, struct sc_err *err)
{
	int64_t other_us = 0;
	int rc;

	if (f->until_us < INT64_MAX || f->since_us > time_us)
		return f->until_us > time_us;
	rc = has_rows_after(&f->other, time_us, err);
	if (rc != 0)
		return rc;
	/* A slow clock can put all of the other log's rows before that time. */
	rc = sc_fill_load_seams(&f->other, err);
	if (rc == 0)
		rc = sc_fill_align_end(f, time_us, &other_us, err);
	return rc < 1 ? rc : has_rows_after(&f->other, other_us, err);
}

int sc_fill_add_open_seam(struct sc_fill *f, struct sc_err *err)
{
	struct sc_fill_log *own = &f->own;
	struct sc_log *log = sc_history_log(own->source.history);
	struct sc_outage open = { .kind = "open", .next_offset = own->next };
	const bool has_grown = f->replay->sources->end > own->next;
	uint64_t last = 0, end = 0;
	int rc;

	if (!own->has_outages || has_grown || (log && has_local_capture(log)))
		return 0;
	rc = sc_fill_offset_at(own, f->until_us, &end, err);
	if (rc == 0)
		rc = sc_history_last(own->source.history, 1, &last, err);
	if (rc == 0 && last >= end) /* the range ends before that row, which need not be read */
		return 0;
	if (rc == 0)
		rc = sc_fill_read_row(f, own, last, err);
	if (rc == 1)
		rc = continues_after(f, own->source.time_us, err);
	if (rc < 1)
		return rc;
	open.began_us = own->source.time_us + 1;
	/* A replica or a mirror may be up to date with a quiet feed. A log that was just restored is not. */
	open.resumed = log && last + 1 == own->next;
	rc = SC_FILL_PUSH(own->seams, seam_of(&open), err);
	if (rc == 0)
		join_seams(own);
	return rc;
}

int sc_fill_covers_gap(struct sc_fill *f, uint64_t first, uint64_t next, struct sc_err *err)
{
	struct sc_fill_log *own = &f->own;
	const size_t n = SC_SEARCH(i, own->seams.count, own->seams.items[i].last_offset >= next);
	int rc;

	if (next - first < SC_RESTORE_JUMP || n == own->seams.count ||
	    own->seams.items[n].offset > next)
		return 0;
	/* If the outage began later than the row before the gap, rows were lost outside it. */
	rc = sc_fill_read_row(f, own, first - 1, err);
	return rc < 1 ? rc
		      : own->seams.items[n].began_us <= own->source.time_us + SC_MATCH_APART_US;
}

static bool are_close(const struct sc_fill *f, const struct sc_fill_group *earlier,
		      const struct sc_fill_group *g)
{
	const struct sc_fill_seam *seam = &f->own.seams.items[g->first];

	return g->began_us - earlier->opened_us < 2 * SC_MATCH_APART_US ||
	       seam->offset - seam[-1].last_offset < STRETCH_ROWS_MIN;
}

int sc_fill_group_seams(struct sc_fill *f, struct sc_err *err)
{
	int rc = 0;

	f->groups.count = 0;
	for (size_t i = 0; rc == 0 && i < f->own.seams.count; i++) {
		const struct sc_fill_seam *seam = &f->own.seams.items[i];
		struct sc_fill_group g = { i, 1, seam->began_us, seam->opened_us };

		while (f->groups.count && are_close(f, &f->groups.items[f->groups.count - 1], &g)) {
			const struct sc_fill_group *earlier = &f->groups.items[--f->groups.count];

			g = (struct sc_fill_group){ earlier->first, earlier->count + g.count,
						    MIN(earlier->began_us, g.began_us),
						    MAX(earlier->opened_us, g.opened_us) };
		}
		rc = SC_FILL_PUSH(f->groups, g, err);
	}
	return rc;
}
