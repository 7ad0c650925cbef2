/* history/fill_seams.c: the outages of a log as seams, and their groups. */
#include "history/fill_internal.h"
#include "history/outages.h"
#include "log/report/outages.h"

#define OPENING_US 10000000 /* the outages of earlier releases end with the first channel */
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
