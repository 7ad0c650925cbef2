/* history/last.c: see history/last.h. */
#include "history/last.h"

#include <sys/param.h>

#include "history/history_internal.h"
#include "history/reverse.h"

struct search {
	uint64_t first, end; /* the oldest row that was counted, or `end` */
	int64_t missing;     /* rows that --last still wants */
	bool has_gaps;
};

/*
 * A follower would otherwise repeat old matches at each restart. With --latest, the keys decide how many
 * rows there are.
 */
static bool counts_matches(const struct sc_replay *o)
{
	return o->where && !o->follow && !o->latest;
}

bool sc_last_needs_search(const struct sc_replay *o)
{
	const struct sc_range *range = &o->rows->range;

	return o->rows->last && !o->has_cursor &&
	       (range->to_given || range->until_given || counts_matches(o));
}

static int count_back(struct sc_source *s, struct search *search, struct sc_err *err)
{
	struct sc_reverse *reverse = NULL;
	int rc = sc_source_init(s, err);

	search->first = search->end = s->end;
	if (rc == 0 && !(reverse = sc_reverse_new(s)))
		rc = sc_err_nomem(err, "cannot read");
	while (rc >= 0 && search->missing && !sc_reverse_has_ended(reverse) &&
	       !s->o->stop(s->o->arg)) {
		rc = sc_reverse_next(reverse, err);
		if (rc == 1) {
			search->first = s->row.offset;
			search->missing--;
		}
	}
	sc_reverse_free(reverse);
	search->has_gaps = s->gaps.count > 0;
	sc_source_done(s);
	return MIN(rc, 0);
}

/* ROWS has no --last. The search gives no warnings, since it may not need all of that range. */
static int search_source(const struct sc_source *s, const struct sc_selection *rows,
			 struct search *search, struct sc_err *err)
{
	const struct sc_replay replay = { .rows = rows,
					  .where = counts_matches(s->o) ? s->o->where : NULL,
					  .count = 1,
					  .stop = s->o->stop,
					  .arg = s->o->arg };
	struct sc_source back = { .name = s->name, .history = s->history, .o = &replay };
	struct sc_history *h = s->history;
	int rc;

	h->warned_of_removed = h->warned_of_losses = true;
	rc = sc_reverse_select(&back, err);
	if (rc == 0)
		rc = count_back(&back, search, err);
	h->warned_of_removed = h->warned_of_losses = false;
	return rc;
}

int sc_last_select(struct sc_source *s, struct sc_err *err)
{
	const struct sc_replay *o = s->o;
	struct sc_selection rows = *o->rows;
	struct search search = { .missing = rows.last };
	int rc;

	rows.last = 0;
	rc = search_source(s, &rows, &search, err);
	if (rc < 0)
		return rc;
	/* If there are too few rows, a gap or an outage anywhere in the range may hide others. */
	s->is_counted = true;
	s->is_short = search.missing && !o->stop(o->arg);
	rows.range.from_given = !s->is_short;
	rows.range.from = s->is_short ? 0 : search.first;
	rc = sc_history_select(s->history, &rows, o->follow, &s->from, &s->end, err);
	if (rc < 0)
		return rc;
	if (!o->follow)
		s->end = MIN(s->end, search.end);
	if (search.first > s->from && !search.has_gaps && !o->reverse)
		s->first_match = search.first;
	return sc_history_begin(s->history, MAX(s->from, s->first_match), s->end, err);
}
