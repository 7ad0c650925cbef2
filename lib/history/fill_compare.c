/* history/fill_compare.c: pairs the rows around a group of seams with the other log's, in bounded memory. */
#include <xxhash.h>

#include "base/search.h"
#include "history/fill_internal.h"

#define SECOND_US INT64_C(1000000)
#define CHUNK_ROWS 100000
/* Beyond the outages, the recordings are compared for some seconds and some rows. */
#define MARGIN_MIN_US (5 * SECOND_US)
#define MARGIN_US (60 * SECOND_US)
#define MARGIN_ROWS_MIN 100
#define MARGIN_ROWS 8000
#define ANCHORS_MIN 3 /* fewer may be equal greetings */

struct comparison {
	struct sc_fill *f;
	const struct sc_fill_seam *before; /* the current stretch */
	struct sc_fill_stretch now;
	uint64_t other_next;     /* after the last twin of any stretch, or 0 */
	struct sc_match keyless; /* the chunk's rows that --fill-key ignores; only for a warning */
};

static struct sc_match_row by_bytes(struct sc_match_row row, const struct sc_source *s)
{
	row.key = XXH3_64bits(s->row.msg.data, s->row.msg.len);
	return row;
}

static int read_chunk(struct comparison *c, struct sc_match *m, struct sc_err *err)
{
	const struct sc_source *s = &c->f->own.source;
	uint64_t key;
	int rc = 0;

	while (m->own.count < CHUNK_ROWS &&
	       (rc = sc_fill_scan_next(c->f, &c->f->own, &key, err)) > 0) {
		const struct sc_match_row row = { .key = key,
						  .offset = s->row.offset,
						  .time_us = s->time_us,
						  .is_opening = s->time_us <=
								c->before->opened_us };

		c->now.last_us = s->time_us;
		if (!key && !c->f->ignored.code && c->keyless.own.count < MARGIN_ROWS &&
		    sc_match_add_own(&c->keyless, by_bytes(row, s)) < 0)
			return sc_err_nomem(err, SC_FILL_TRIED);
		if (key && sc_match_add_own(m, row) < 0)
			return sc_err_nomem(err, SC_FILL_TRIED);
	}
	return MIN(rc, 0);
}

static bool is_opening(const struct sc_fill_log *log, const struct sc_source *s)
{
	const size_t passed = SC_SEARCH(i, log->seams.count,
					log->seams.items[i].offset > s->row.offset);

	return s->time_us <= (passed ? &log->seams.items[passed - 1] : &log->start)->opened_us;
}

/* With the other log's rows between two of its times, and those of the outage, which a feed may replay. */
static int pair_between(struct comparison *c, struct sc_match *m, int64_t from_us, int64_t until_us,
			struct sc_err *err)
{
	struct sc_fill_log *other = &c->f->other;
	const struct sc_source *s = &other->source;
	uint64_t from = 0, end = 0, key;
	int rc = sc_match_begin(m) < 0 ? sc_err_nomem(err, SC_FILL_TRIED) : 0;

	if (c->keyless.own.count && sc_match_begin(&c->keyless) < 0)
		rc = sc_err_nomem(err, SC_FILL_TRIED);
	if (rc == 0)
		rc = sc_fill_offset_at(other, from_us, &from, err);
	if (rc == 0)
		rc = sc_fill_offset_at(other, until_us, &end, err);
	if (rc == 0)
		rc = sc_fill_scan(other, c->other_next ? MIN(from, c->other_next) : from, end, err);
	while (rc >= 0 && (rc = sc_fill_scan_next(c->f, other, &key, err)) > 0) {
		const struct sc_match_row row = { .key = key,
						  .offset = s->row.offset,
						  .time_us = s->time_us,
						  .is_opening = is_opening(other, s) };

		if (!key && c->keyless.own.count &&
		    sc_match_add_other(&c->keyless, by_bytes(row, s), row.offset < from) < 0)
			return sc_err_nomem(err, SC_FILL_TRIED);
		if (key && sc_ranges_reach(&c->f->taken, row.offset) == row.offset &&
		    sc_match_add_other(m, row, row.offset < from) < 0)
			return sc_err_nomem(err, SC_FILL_TRIED);
	}
	if (rc == 0)
		sc_match_pair(m);
	return rc;
}

/* The search widens until it has found most rows, with some time to spare at both ends. */
static int pair_chunk(struct comparison *c, struct sc_match *m, struct sc_err *err)
{
	static const int64_t reaches_us[] = { 2 * SECOND_US, 10 * SECOND_US, 45 * SECOND_US,
					      300 * SECOND_US };
	const struct sc_match_row *first = m->own.rows, *last = first + m->own.count - 1;

	for (size_t i = 0; i < SC_COUNT(reaches_us); i++) {
		const int64_t from_us = first->time_us - c->now.ahead_us - reaches_us[i];
		const int64_t until_us = last->time_us - c->now.ahead_us + reaches_us[i];
		int rc = pair_between(c, m, from_us, until_us, err);

		if (rc < 0)
			return rc;
		if (m->anchor_count && 2 * m->pairs > m->own.count &&
		    first->aligned_us > from_us + SECOND_US &&
		    last->aligned_us < until_us - SECOND_US)
			break;
	}
	return 0;
}

static bool other_was_listening(const struct sc_fill_log *other, int64_t other_us)
{
	for (size_t i = 0; i < other->seams.count; i++)
		if (other_us >= other->seams.items[i].began_us - SC_MATCH_APART_US &&
		    other_us <= other->seams.items[i].opened_us)
			return false;
	return other->has_outages && !other->is_copy && other_us > other->start.opened_us;
}

/* A connection may begin with snapshots, and end with an error message. */
static void look_for_own_rows(struct comparison *c, const struct sc_match *m)
{
	const int64_t until_us = m->anchors[m->anchor_count - 1]->time_us - SC_MATCH_APART_US;

	for (const struct sc_match_row *row = m->anchors[0];
	     row->time_us < until_us && !c->now.has_own_rows; row++)
		c->now.has_own_rows = !row->twin && row->time_us > c->before->opened_us &&
				      other_was_listening(&c->f->other, row->aligned_us);
}

/* The seams of a merged outage are unknown, so missing rows follow the twins of all rows before them. */
static int add_merged_inserts(struct comparison *c, const struct sc_match *m, struct sc_err *err)
{
	const struct sc_match_row *latest = NULL;
	int rc = 0;

	for (const struct sc_match_row *row = m->other.rows;
	     rc == 0 && row < m->other.rows + m->other.count; row++) {
		struct sc_fill_insert insert = { .other_from = row->offset + 1,
						 .ahead_us = m->ahead_us };

		if (!row->twin || row->twin->offset >= c->before->last_offset)
			continue;
		latest = latest ? MAX(latest, row->twin) : row->twin;
		insert.offset = latest->offset + 1;
		insert.earliest_us = latest->time_us;
		if (sc_ranges_reach(&c->f->taken, insert.other_from) == insert.other_from)
			rc = SC_FILL_PUSH(c->f->inserts, insert, err);
	}
	return rc;
}

static int take_twins(struct comparison *c, const struct sc_match *m, struct sc_err *err)
{
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < m->other.count; i++) {
		const struct sc_match_row *row = &m->other.rows[i];

		if (row->twin)
			rc = sc_ranges_add(&c->f->taken, row->offset, row->offset + 1, err);
	}
	return rc;
}

static int note_pairs(struct comparison *c, const struct sc_match *m, struct sc_err *err)
{
	struct sc_fill_stretch *now = &c->now;
	const bool agrees = llabs(m->ahead_us - now->ahead_us) < SC_MATCH_APART_US;
	const struct sc_match_row *last;
	int rc;

	if (m->anchor_count < ANCHORS_MIN && c->other_next && !agrees)
		return 0;
	rc = take_twins(c, m, err);
	if (rc < 0 || !m->anchor_count)
		return rc;
	last = m->anchors[m->anchor_count - 1];
	if (!now->anchors) {
		now->other_first = now->other_least = m->anchors[0]->twin->offset;
		now->other_first_us = m->anchors[0]->twin->time_us;
	}
	for (size_t i = 0; i < m->anchor_count; i++)
		now->other_least = MIN(now->other_least, m->anchors[i]->twin->offset);
	now->anchors += m->anchor_count;
	now->ahead_us = m->ahead_us;
	now->late_us = last->time_us - last->twin->time_us;
	now->other_last_us = last->twin->time_us;
	for (const struct sc_match_row *row = m->other.rows; row < m->other.rows + m->other.count;
	     row++) {
		if (row->twin && row->time_us <= now->other_last_us + SC_MATCH_APART_US)
			now->other_last = MAX(now->other_last, row->offset);
	}
	c->other_next = now->other_last + 1;
	look_for_own_rows(c, m);
	return add_merged_inserts(c, m, err);
}

/* What each log received once, at the same moment and not as a greeting, belongs to no one connection. */
static int look_for_ignored_messages(struct comparison *c, struct sc_err *err)
{
	struct sc_fill *f = c->f;
	uint64_t count = 0, example = 0;
	int rc;

	sc_match_pair(&c->keyless);
	for (size_t i = 0; i < c->keyless.anchor_count; i++) {
		const struct sc_match_row *row = c->keyless.anchors[i];
		const int64_t apart_us = row->time_us - c->now.ahead_us - row->twin->time_us;

		if (!row->twin->is_opening && llabs(apart_us) < SC_MATCH_SKEW_US) {
			example = row->twin->offset;
			count++;
		}
	}
	rc = count < ANCHORS_MIN ? 0 : sc_fill_read_row(f, &f->other, example, err);
	if (rc < 1)
		return rc;
	sc_fill_describe_row(f, "some messages are not filled",
			     "--fill-key ignores messages that both logs have, such as",
			     &f->ignored);
	sc_err_next(&f->ignored,
		    "if you need them, omit only the rows that differ, as in " SC_FILL_KEY_EXAMPLE);
	return 0;
}

static int compare_stretch(struct comparison *c, uint64_t from, uint64_t end, struct sc_err *err)
{
	int rc = sc_fill_scan(&c->f->own, from, end, err);

	c->now = (struct sc_fill_stretch){ .last_us = c->now.last_us,
					   .ahead_us = c->now.ahead_us,
					   .late_us = c->now.ahead_us };
	while (rc == 0 && !c->f->own.source.done) {
		struct sc_match m = { .is_resumed = c->before->is_resumed,
				      .known_ahead_us = c->other_next ? &c->now.ahead_us : NULL };

		c->keyless = (struct sc_match){ .known_ahead_us = &c->now.ahead_us };
		rc = read_chunk(c, &m, err);
		c->now.rows += m.own.count;
		if (rc == 0 && m.own.count)
			rc = pair_chunk(c, &m, err);
		if (rc == 0)
			rc = note_pairs(c, &m, err);
		if (rc == 0 && m.anchor_count && c->keyless.own.count)
			rc = look_for_ignored_messages(c, err);
		sc_match_done(&c->keyless);
		sc_match_done(&m);
	}
	return rc < 0 ? rc : SC_FILL_PUSH(c->f->stretches, c->now, err);
}

/* Where the comparison ends, before TIME_US and SEAM if SIGN is -1, or after them if it is 1. */
static int find_margin(struct sc_fill *f, int64_t time_us, uint64_t seam, int sign,
		       uint64_t *ret_offset, struct sc_err *err)
{
	uint64_t near = 0, far = 0, rows;
	int rc = sc_fill_offset_at(&f->own, time_us + sign * MARGIN_MIN_US, &near, err);

	if (rc == 0)
		rc = sc_fill_offset_at(&f->own, time_us + sign * MARGIN_US, &far, err);
	rows = MAX(MIN(MAX(near, far) - MIN(near, far), MARGIN_ROWS), MARGIN_ROWS_MIN);
	near = sign > 0 ? MAX(near, seam) : MIN(near, seam);
	*ret_offset = sign > 0 ? near + rows : near - MIN(near, rows);
	return rc;
}

int sc_fill_align_end(struct sc_fill *f, int64_t last_us, int64_t *ret_other_us, struct sc_err *err)
{
	struct comparison c = { .f = f, .before = &f->own.start };
	struct sc_match m = { .known_ahead_us = NULL };
	uint64_t from = 0;
	int rc = find_margin(f, last_us, f->own.next, -1, &from, err);

	if (rc == 0)
		rc = sc_fill_scan(&f->own, MAX(from, f->own.first), f->own.next, err);
	if (rc == 0)
		rc = read_chunk(&c, &m, err);
	if (rc == 0 && m.own.count)
		rc = pair_chunk(&c, &m, err);
	if (rc == 0 && m.anchor_count >= ANCHORS_MIN) {
		const struct sc_match_row *row = &m.own.rows[m.own.count - 1];

		*ret_other_us = row->aligned_us + (last_us - row->time_us);
		rc = 1;
	}
	sc_match_done(&c.keyless);
	sc_match_done(&m);
	return rc;
}

int sc_fill_compare(struct sc_fill *f, const struct sc_fill_group *g, struct sc_err *err)
{
	const struct sc_fill_seam *first = f->own.seams.items + g->first,
				  *last = first + g->count - 1;
	const bool has_next = g->first + g->count < f->own.seams.count;
	struct comparison c = { .f = f, .before = g->first ? first - 1 : &f->own.start };
	uint64_t from = 0, end = 0, next;
	int rc = find_margin(f, g->began_us, first->offset, -1, &from, err);

	if (rc == 0)
		rc = find_margin(f, g->opened_us, last->last_offset, 1, &end, err);
	if (rc == 0 && from < f->own.first) /* the archive may have earlier rows */
		rc = sc_history_range(f->own.source.history, &(struct sc_range){ .from = 0 }, false,
				      &f->own.first, &next, err);
	from = MAX(MAX(from, f->own.first), c.before->last_offset);
	for (const struct sc_fill_seam *seam = first; rc == 0 && seam <= last; seam++) {
		rc = compare_stretch(&c, from, seam->offset, err);
		from = MAX(from, seam->offset);
		c.before = seam;
	}
	return rc < 0 ? rc
		      : compare_stretch(&c, from, MIN(end, has_next ? last[1].offset : f->own.next),
					err);
}
