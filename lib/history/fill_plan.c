/* history/fill_plan.c: which of the other log's unpaired rows a group of seams gets, and what remains. */
#include "history/fill_internal.h"

#define APART_US SC_MATCH_APART_US
#define ANCHORS_MIN 3 /* among more than UNRELATED_ROWS; fewer may be equal greetings */
#define UNRELATED_ROWS 20

/* Seam N lies between the stretches N and N + 1. After a failure, the rest has no effect. */
struct plan {
	struct sc_fill *f;
	const struct sc_fill_group *group;
	const struct sc_fill_seam *seams;
	struct sc_fill_stretch *stretches;
	size_t first_anchored, last_anchored; /* stretches */
	struct sc_ranges
		doubtful; /* rows of the other log that were dropped, or may be at the wrong seam */
	uint64_t from, end; /* those that may be inserted */
	bool lacks_rows;
	int rc;
	struct sc_err *err;
};

static uint64_t offset_at(struct plan *p, int64_t other_us)
{
	uint64_t offset = p->f->other.next;

	if (p->rc == 0)
		p->rc = sc_fill_offset_at(&p->f->other, other_us, &offset, p->err);
	return offset;
}

static void add_range(struct plan *p, struct sc_ranges *set, uint64_t first, uint64_t next)
{
	if (p->rc == 0)
		p->rc = sc_ranges_add(set, first, next, p->err);
}

/* Whether a row in the range has a key but no twin. The other log's source is then at that row. */
static bool has_unpaired(struct plan *p, uint64_t from, uint64_t end)
{
	struct sc_fill *f = p->f;
	uint64_t key;
	int rc = p->rc < 0 ? p->rc
			   : sc_fill_scan(&f->other, sc_ranges_reach(&f->taken, from), end, p->err);

	while (rc >= 0 && (rc = sc_fill_scan_next(f, &f->other, &key, p->err)) > 0)
		if (key && sc_ranges_reach(&f->taken, f->other.source.row.offset) ==
				   f->other.source.row.offset)
			return true;
	p->rc = rc;
	return false;
}

/* False if the two logs have nothing in common here. */
static bool find_anchors(struct plan *p)
{
	uint64_t anchors = 0, rows = 0;

	for (size_t i = 0; i <= p->group->count; i++) {
		if (p->stretches[i].anchors) {
			p->first_anchored = anchors ? p->first_anchored : i;
			p->last_anchored = i;
		}
		anchors += p->stretches[i].anchors;
		rows += p->stretches[i].rows;
		p->lacks_rows |= p->stretches[i].has_own_rows;
	}
	for (size_t i = 0; i < p->first_anchored; i++)
		p->stretches[i].ahead_us = p->stretches[i].late_us =
			p->stretches[p->first_anchored].ahead_us;
	/* An import may have only the rows that were fetched for this outage. */
	return anchors >= (rows > UNRELATED_ROWS && p->f->other.has_outages ? ANCHORS_MIN : 1);
}

/* When an outage that follows LEFT really began. Its connection may have been behind, or stalled. */
static int64_t other_began_us(const struct sc_fill_stretch *left, int64_t began_us)
{
	const int64_t aligned_us = began_us - MAX(left->ahead_us, left->late_us);

	return left->anchors ? MIN(aligned_us, left->other_last_us) : aligned_us;
}

/* Until then, unpaired rows belong to the previous outage. */
static int64_t other_earliest_us(const struct plan *p)
{
	const struct sc_fill_group *previous = p->group->first ? p->group - 1 : NULL;

	return (previous ? previous->opened_us : p->f->own.start.opened_us) -
	       p->stretches->ahead_us + APART_US;
}

static void find_bounds(struct plan *p)
{
	const struct sc_fill_stretch *left = p->stretches, *right = left + p->group->count;
	const int64_t ended_us = right->rows ? p->group->opened_us
					     : p->seams[p->group->count - 1].ended_us;
	int64_t from_us = other_began_us(left, p->group->began_us) - APART_US;

	/* What the log's first connection lacked while its channels began precedes the recording. */
	if (p->group->first)
		from_us = MAX(from_us, other_earliest_us(p));
	else if (left->anchors)
		from_us = MAX(from_us,
			      MIN(other_earliest_us(p), left->other_last_us - SC_MATCH_SKEW_US));
	p->from = offset_at(p, from_us);
	p->from = MAX(p->from, left->other_first);
	p->end = offset_at(p, ended_us - right->ahead_us);
	if (right->anchors)
		p->end = MIN(MAX(p->end, right->other_first), right->other_last);
	p->end = MAX(p->end, p->from);
}

/* Among rows that the first log has too, a snapshot of the other log would be out of place. */
static void drop_opening(struct plan *p, const struct sc_fill_seam *seam)
{
	const struct sc_fill_stretch *first = &p->stretches[p->first_anchored],
				     *last = &p->stretches[p->last_anchored];
	uint64_t opened;

	if (seam->is_gap || seam->opened_us < first->other_first_us ||
	    seam->offset > last->other_last)
		return;
	opened = offset_at(p, seam->opened_us);
	for (const struct sc_fill_stretch *s = first; s <= last; s++) {
		const uint64_t from = MAX(seam->offset, s->other_least),
			       end = MIN(opened, s->other_last);

		if (has_unpaired(p, MAX(from, p->from), MIN(end, p->end)))
			add_range(p, &p->doubtful, from, end);
		add_range(p, &p->f->taken, from, end);
	}
}

/* Between two of the other log's times, apart from the ends of S, where channels may be out of step. */
static bool differs_in(struct plan *p, const struct sc_fill_stretch *s, int64_t from_us,
		       int64_t until_us)
{
	from_us = MAX(from_us, s->other_first_us + SC_MATCH_SKEW_US * 4);
	until_us = MIN(until_us, s->other_last_us - SC_MATCH_SKEW_US * 4);
	if (!s->anchors || from_us >= until_us ||
	    sc_ranges_reach(&p->f->taken, s->other_first) > s->other_last)
		return false;
	return has_unpaired(p, offset_at(p, from_us), offset_at(p, until_us));
}

/* Inside an outage, unpaired rows show a difference only if the first log has such rows too. */
static bool differs(struct plan *p)
{
	const struct sc_fill_group *g = p->group;
	int64_t began_us = g + 1 < p->f->groups.items + p->f->groups.count ? g[1].began_us
									   : SC_FILL_NEVER;

	for (size_t i = g->count + 1; i-- > 0;) {
		const struct sc_fill_stretch *s = &p->stretches[i];
		const int64_t from_us = i ? p->seams[i - 1].opened_us - s->ahead_us
					  : other_earliest_us(p);

		if (i < g->count)
			began_us = MIN(began_us, p->seams[i].began_us);
		if (differs_in(p, s, from_us,
			       s->has_own_rows ? SC_FILL_NEVER
					       : other_began_us(s, began_us) - APART_US))
			return true;
	}
	return false;
}

static void describe_difference(struct sc_fill *f)
{
	if (f->difference.code)
		return;
	sc_fill_describe_row(f, "cannot fill an outage",
			     "the recordings differ where both were listening: only this one has",
			     &f->difference);
	sc_err_next(&f->difference, "give --fill-key a jq program that omits only such rows, as "
				    "in " SC_FILL_KEY_EXAMPLE);
}

/* Stretch N has no anchor. Its rows may be snapshots, whose place among the other log's is not known. */
static uint64_t find_cut_by_time(struct plan *p, size_t n)
{
	const struct sc_fill_stretch *s = &p->stretches[n];
	const int64_t last_us = s->last_us - s->ahead_us;
	const uint64_t from = offset_at(p, last_us - APART_US),
		       end = offset_at(p, last_us + SC_MATCH_SKEW_US);

	if (s->rows && !p->seams[n - 1].is_gap && has_unpaired(p, from, end))
		add_range(p, &p->doubtful, from, end);
	return offset_at(p, last_us);
}

/* Stretch N lacks the first rows of its channels, which precede it, and the last ones, which follow it. */
static uint64_t find_cut(struct plan *p, size_t n)
{
	const struct sc_fill_stretch *s = &p->stretches[n];
	const int64_t opened_us = p->seams[n - 1].opened_us - s->ahead_us;
	const int64_t closing_us = s->other_last_us - SC_MATCH_SKEW_US;
	uint64_t cut, near;

	if (!s->anchors)
		return find_cut_by_time(p, n);
	if (p->seams[n].began_us - s->ahead_us < s->other_first_us + SC_MATCH_SKEW_US &&
	    p->seams[n].is_gap && has_unpaired(p, s->other_least, s->other_first))
		add_range(p, &p->doubtful, s->other_least,
			  s->other_first + 1); /* it may be of either */
	if (p->seams[n - 1].is_gap)
		return s->other_first;
	cut = offset_at(p, MIN(opened_us, closing_us));
	near = offset_at(p, closing_us - APART_US / 2);
	if (opened_us > closing_us && has_unpaired(p, near, cut))
		add_range(p, &p->doubtful, near,
			  s->other_last + 1); /* channels were still beginning */
	if (sc_ranges_reach(&p->f->taken, s->other_first) > s->other_last)
		return s->other_first;
	return MAX(cut, s->other_first);
}

static void add_period(struct plan *p, const struct sc_fill_seam *seam,
		       struct sc_fill_period period)
{
	period.offset = seam->offset;
	period.is_gap = seam->is_gap;
	if (seam->is_resumed)
		period.state = MIN(period.state, SC_FILL_UNCONFIRMED);
	if (p->rc == 0)
		p->rc = SC_FILL_PUSH(p->f->periods, period, p->err);
}

/* The part of seam N during which the other log was not listening either. False if there is none. */
static bool add_common_part(struct plan *p, size_t n, const struct sc_fill_seam *other)
{
	const struct sc_fill_stretch *left = &p->stretches[n];
	const int64_t began_us = p->seams[n].began_us - MAX(left->late_us - left->ahead_us, 0);
	const struct sc_fill_period both = {
		.began_us = MAX(began_us, other->began_us + left->ahead_us),
		.ended_us = MIN(p->seams[n].ended_us, other->ended_us + left->ahead_us),
		.state = other->is_resumed ? SC_FILL_UNCONFIRMED : SC_FILL_MISSED,
		.reason = "neither log covers it",
		.other_offset = other->offset,
	};

	if (both.ended_us > SC_FILL_NEVER / 2 && p->f->until_us == INT64_MAX &&
	    p->f->since_us < both.began_us)
		return false; /* both have ended, and so has the range */
	if (both.began_us < both.ended_us)
		add_period(p, &p->seams[n], both);
	return both.began_us < both.ended_us;
}

/* Of the other log's first row from OFFSET on. */
static int64_t time_at(struct plan *p, uint64_t offset)
{
	struct sc_fill_log *other = &p->f->other;

	if (p->rc == 0 && sc_fill_read_row(p->f, other, offset, p->err) < 0)
		p->rc = p->err->code;
	return other->source.time_us;
}

/* The times before the other log's first row and after its last count as its outages. */
static bool add_common_parts(struct plan *p, size_t n)
{
	struct sc_fill_log *other = &p->f->other;
	struct sc_fill_seam before = { .offset = 1, .ended_us = other->start.ended_us },
			    after = { .ended_us = SC_FILL_NEVER };
	uint64_t last = 0;
	bool has_any;

	if (!other->has_outages)
		return false;
	if (n < p->first_anchored)
		before.ended_us = time_at(p, offset_at(p, 0));
	has_any = add_common_part(p, n, &before);
	for (size_t i = 0; i < other->seams.count; i++)
		has_any |= add_common_part(p, n, &other->seams.items[i]);
	if (n < p->last_anchored || p->end < other->next || has_any || p->rc < 0)
		return has_any;
	p->rc = sc_history_last(other->source.history, 1, &last, p->err);
	after.began_us = time_at(p, last) + 1;
	return add_common_part(p, n, &after);
}

static const char *find_doubt(const struct plan *p, size_t n, uint64_t from, uint64_t end)
{
	if (!p->f->other.has_outages)
		return "the other log has no record of outages";
	if (p->f->other.is_copy)
		return "the other log is a copy, whose record of outages may be incomplete";
	if (n < p->first_anchored || n >= p->last_anchored)
		return "the logs have no message in common on one side of it";
	if (p->seams[n].last_offset > p->seams[n].offset)
		return "it consists of several outages, whose places are not recorded";
	if (sc_ranges_overlap(&p->doubtful, from, end))
		return "another outage was so close that rows may be missing or out of order";
	return NULL;
}

static void judge_seam(struct plan *p, size_t n, uint64_t from, uint64_t end)
{
	const struct sc_fill_seam *seam = &p->seams[n];
	struct sc_fill_period whole = { .began_us = seam->began_us,
					.ended_us = seam->ended_us,
					.state = SC_FILL_UNCONFIRMED,
					.reason = find_doubt(p, n, from, end) };

	if (p->lacks_rows) {
		whole.state = SC_FILL_MISSED;
		whole.reason =
			"the other log lacks some of this log's messages, so it may have fewer "
			"channels; if those are heartbeats, let --fill-key return null for them";
	} else if (!add_common_parts(p, n) && !whole.reason) {
		whole.state = SC_FILL_FILLED;
	}
	if (whole.reason || whole.state == SC_FILL_FILLED)
		add_period(p, seam, whole);
}

static int by_place(const void *a, const void *b)
{
	const struct sc_fill_insert *x = a, *y = b;

	if (x->offset != y->offset)
		return x->offset < y->offset ? -1 : 1;
	return (x->other_from > y->other_from) - (x->other_from < y->other_from);
}

static void add_inserts(struct plan *p)
{
	struct sc_fill *f = p->f;
	uint64_t from = p->from;

	for (size_t n = 0; p->rc == 0 && n < p->group->count; n++) {
		const struct sc_fill_insert insert = { p->seams[n].offset, from,
						       p->stretches[n].last_us,
						       p->stretches[n].ahead_us };
		const bool has_expired = p->seams[n].last_offset <=
					 f->own.first; /* no row precedes it */
		const uint64_t end = n + 1 < p->group->count ? find_cut(p, n + 1) : p->end;

		if (!has_expired)
			judge_seam(p, n, from, end);
		if (!has_expired && p->rc == 0)
			p->rc = SC_FILL_PUSH(f->inserts, insert, p->err);
		from = end;
	}
	if (p->rc == 0)
		p->rc = SC_FILL_PUSH(
			f->inserts,
			((struct sc_fill_insert){ .offset = UINT64_MAX, .other_from = p->end }),
			p->err);
	if (p->rc == 0)
		qsort(f->inserts.items, f->inserts.count, sizeof(*f->inserts.items), by_place);
	from = p->from;
	for (size_t i = 0; i < f->inserts.count; i++) { /* so that no row belongs to two */
		from = MIN(MAX(from, f->inserts.items[i].other_from), p->end);
		f->inserts.items[i].other_from = from;
	}
}

static int decline(struct plan *p, const char *reason)
{
	p->f->inserts.count = 0;
	for (const struct sc_fill_seam *seam = p->seams; seam < p->seams + p->group->count; seam++)
		add_period(p, seam,
			   (struct sc_fill_period){ .began_us = seam->began_us,
						    .ended_us = seam->ended_us,
						    .state = SC_FILL_MISSED,
						    .reason = reason });
	return p->rc;
}

int sc_fill_plan(struct sc_fill *f, const struct sc_fill_group *group, struct sc_err *err)
{
	struct plan p = { .f = f,
			  .group = group,
			  .seams = f->own.seams.items + group->first,
			  .stretches = f->stretches.items,
			  .err = err };

	if (!find_anchors(&p)) {
		f->lacks_anchor = true;
		return decline(&p, "the logs have no message in common around it");
	}
	f->has_anchor = true;
	find_bounds(&p);
	drop_opening(&p, &f->other.start);
	for (size_t i = 0; i < f->other.seams.count; i++)
		drop_opening(&p, &f->other.seams.items[i]);
	if (differs(&p)) {
		describe_difference(f);
		decline(&p, "the recordings differ");
	} else {
		add_inserts(&p);
	}
	sc_ranges_done(&p.doubtful);
	return p.rc;
}
