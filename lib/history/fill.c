/* history/fill.c: see history/fill.h. */
#include "history/fill_internal.h"
#include "json/jq/stored.h"

static int load_groups(struct sc_fill *f, struct sc_err *err)
{
	int rc = sc_fill_load_seams(&f->own, err);

	if (rc == 0)
		rc = sc_fill_add_open_seam(f, err);
	if (rc == 0)
		rc = sc_fill_group_seams(f, err);
	f->planned = 0;
	while (f->planned < f->groups.count && f->groups.items[f->planned].opened_us < f->since_us)
		f->planned++;
	return rc;
}

int sc_fill_new(const struct sc_fill_options *o, struct sc_range *range, struct sc_fill **ret_fill,
		struct sc_err *err)
{
	static const struct sc_selection all = { .times = true };
	struct sc_fill *f = sc_calloc(1, sizeof(*f));
	int rc;

	if (!f)
		return sc_err_nomem(err, SC_FILL_TRIED);
	*f = (struct sc_fill){ .replay = o->replay,
			       .key = o->key,
			       .scan = { .rows = &all, .count = 2, .names = o->replay->names },
			       .own.source = o->own,
			       .other.source = o->other,
			       .since_us = range->since_given ? range->since_us : INT64_MIN,
			       .until_us = range->until_given ? range->until_us : INT64_MAX,
			       .floor_us = INT64_MIN };
	f->own.source.o = f->other.source.o = &f->scan;
	rc = load_groups(f, err);
	if (rc < 0) {
		sc_fill_free(f);
		return rc;
	}
	/* An earlier start only finds the outage's first row, so it is no reason for a refusal. */
	if (range->since_given && sc_history_excludes_removed(o->own.history, range->since_us))
		range->from_given = true;
	if (range->since_given && f->planned < f->groups.count)
		range->since_us = MIN(range->since_us, f->groups.items[f->planned].began_us);
	*ret_fill = f;
	return 0;
}

void sc_fill_free(struct sc_fill *f)
{
	if (!f)
		return;
	sc_fill_scan_done(&f->own);
	sc_fill_scan_done(&f->other);
	sc_ranges_done(&f->taken);
	free(f->own.seams.items);
	free(f->other.seams.items);
	free(f->groups.items);
	free(f->stretches.items);
	free(f->inserts.items);
	free(f->periods.items);
	free(f);
}

/* An outage is stored before the row after it. Now that the replay has an end, all of its own are. */
static int begin(struct sc_fill *f, struct sc_err *err)
{
	const struct sc_source *first = f->replay->sources;
	int rc = load_groups(f, err);

	f->has_begun = true;
	for (; f->planned < f->groups.count; f->planned++) { /* those whose rows have expired */
		const struct sc_fill_group *g = &f->groups.items[f->planned];

		if (f->own.seams.items[g->first + g->count - 1].last_offset >= first->from)
			break;
	}
	return rc < 0 ? rc : sc_fill_load_seams(&f->other, err);
}

/* A group is planned once the replay has reached its beginning, because --count may end it there. */
static bool has_due_group(const struct sc_fill *f, uint64_t offset)
{
	const struct sc_source *first = f->replay->sources;
	const struct sc_fill_group *g;

	if (f->planned == f->groups.count)
		return false;
	g = &f->groups.items[f->planned];
	if (f->own.seams.items[g->first].offset <= offset)
		return true;
	return first->done ? f->until_us < INT64_MAX && g->began_us < f->until_us
			   : g->began_us < first->time_us;
}

static int plan_group(struct sc_fill *f, struct sc_err *err)
{
	const struct sc_fill_group *group = &f->groups.items[f->planned++];
	int rc;

	f->stretches.count = f->inserts.count = f->taken.count = f->inserted = 0;
	f->first_period = f->periods.count;
	rc = sc_fill_compare(f, group, err);
	return rc < 0 ? rc : sc_fill_plan(f, group, err);
}

static int begin_insert(struct sc_fill *f, const struct sc_fill_insert *insert, struct sc_err *err)
{
	uint64_t from = 0, end = insert[1].other_from;
	const struct sc_offsets *last_taken = sc_ranges_find(&f->taken, end - 1);
	int rc = 0;

	f->is_inserting = true;
	if (MAX(f->floor_us, insert->earliest_us) < f->since_us)
		rc = sc_fill_offset_at(&f->other, f->since_us - insert->ahead_us, &from, err);
	from = sc_ranges_reach(&f->taken, MAX(from, insert->other_from));
	return rc < 0 ? rc
		      : sc_fill_scan(&f->other, from,
				     last_taken ? MIN(end, last_taken->first) : end, err);
}

/* As after a restore, or an accepted loss. */
static void note_offset_gap(struct sc_fill *f)
{
	for (size_t i = f->first_period; i < f->periods.count; i++) {
		if (f->periods.items[i].state != SC_FILL_MISSED) /* its line is due again */
			f->passed_periods = MIN(f->passed_periods, i);
		f->periods.items[i].state = SC_FILL_MISSED;
		f->periods.items[i].reason = "the other log has an offset gap there";
	}
}

/* 1 with the next selected row of INSERT, or 0 at its end. */
static int continue_insert(struct sc_fill *f, const struct sc_fill_insert *insert,
			   struct sc_err *err)
{
	const int64_t latest_us = f->groups.items[f->planned - 1].opened_us;
	struct sc_source *s = &f->other.source;
	uint64_t key;
	int rc = f->is_inserting ? 0 : begin_insert(f, insert, err);

	while (rc >= 0 && f->floor_us < f->until_us &&
	       (rc = sc_fill_scan_next(f, &f->other, &key, err)) > 0) {
		const int64_t aligned_us = MIN(s->time_us + insert->ahead_us, latest_us);
		bool matches = true;

		if (s->gaps.count)
			note_offset_gap(f);
		if (!key || sc_ranges_reach(&f->taken, s->row.offset) > s->row.offset)
			continue;
		s->time_us = f->floor_us = MAX(f->floor_us, MAX(aligned_us, insert->earliest_us));
		if (!sc_fill_passes(f, s))
			continue;
		if (f->replay->where)
			rc = sc_source_explain(s, true,
					       sc_jq_filter_stored(f->replay->where, s->row.msg,
								   &matches, err),
					       err);
		if (rc >= 0 && matches)
			return 1;
	}
	if (s->done && s->gaps.next < s->end)
		note_offset_gap(f);
	f->is_inserting = false;
	f->inserted++;
	return MIN(rc, 0);
}

int sc_fill_next(struct sc_fill *f, const struct sc_source **ret_row, struct sc_err *err)
{
	const struct sc_source *first = f->replay->sources;
	const uint64_t offset = first->done ? MAX(first->from, first->end) : first->row.offset;
	int rc = f->has_begun ? 0 : begin(f, err);

	while (rc == 0) {
		const bool has_insert = f->inserted + 1 < f->inserts.count;

		if (has_insert && f->inserts.items[f->inserted].offset <= offset)
			rc = continue_insert(f, &f->inserts.items[f->inserted], err);
		else if (!has_insert && has_due_group(f, offset))
			rc = plan_group(f, err);
		else
			break;
	}
	*ret_row = &f->other.source;
	return rc;
}

bool sc_fill_passes(struct sc_fill *f, struct sc_source *first)
{
	first->time_us = f->printed_us = MAX(first->time_us, f->floor_us);
	return first->time_us >= f->since_us && first->time_us < f->until_us;
}
