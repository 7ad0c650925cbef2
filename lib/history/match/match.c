/* history/match/match.c: see history/match/match.h. */
#include "history/match/match.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/err.h"
#include "base/sys.h"

#define SAMPLE 256

struct sc_match_key {
	struct sc_table_entry entry;      /* first; it has only a hash */
	struct sc_match_row *own, *other; /* the first of each */
	size_t own_count, other_count;
};

/* Consecutive copies of one message. */
struct copies {
	struct sc_match_row *first;
	size_t count;
};

static struct sc_match_key *find(const struct sc_match *m, uint64_t key)
{
	struct sc_table_entry *e = sc_table_chain(&m->table, key);

	while (e && e->hash != key)
		e = e->next;
	return (struct sc_match_key *)e;
}

static int add(struct sc_match_side *side, struct sc_match_row row)
{
	if (SC_ARRAY_RESERVE(side->rows, side->cap, side->count + 1) < 0)
		return SC_E_NOMEM;
	row.aligned_us = row.time_us;
	side->rows[side->count++] = row;
	return 0;
}

int sc_match_add_own(struct sc_match *m, struct sc_match_row row)
{
	return add(&m->own, row);
}

int sc_match_begin(struct sc_match *m)
{
	if (!m->keys) {
		m->keys = sc_calloc(m->own.count + 1, sizeof(*m->keys));
		m->anchors = sc_calloc(m->own.count + 1, sizeof(struct sc_match_row *));
	}
	if (!m->keys || !m->anchors)
		return SC_E_NOMEM;
	sc_table_done(&m->table);
	m->other.count = m->key_count = m->anchor_count = m->pairs = 0;
	for (size_t i = m->own.count; i-- > 0;) {
		struct sc_match_row *row = &m->own.rows[i];
		struct sc_match_key *key = find(m, row->key);

		if (!key) {
			key = &m->keys[m->key_count++];
			*key = (struct sc_match_key){ .entry.hash = row->key };
			sc_table_add(&m->table, &key->entry);
		}
		row->is_stray = false;
		row->twin = NULL;
		row->next = key->own;
		key->own = row;
		key->own_count++;
	}
	return 0;
}

int sc_match_add_other(struct sc_match *m, struct sc_match_row row, bool is_far)
{
	struct sc_match_key *key = find(m, row.key);

	if (!key || (is_far && key->other_count > key->own_count))
		return 0;
	key->other_count++;
	return add(&m->other, row);
}

static void pair(struct sc_match *m, struct sc_match_row *own, struct sc_match_row *other)
{
	own->twin = other;
	other->twin = own;
	m->pairs++;
}

static int64_t ahead_us(const struct sc_match_row *anchor)
{
	return anchor->time_us - anchor->twin->time_us;
}

/* Two connections get equal snapshots of a quiet book, but at different times. */
static bool may_be_snapshot(const struct sc_match_row *anchor)
{
	return anchor->is_opening && anchor->twin->is_opening;
}

static int by_ahead(const void *a, const void *b)
{
	const int64_t x = ahead_us(*(struct sc_match_row *const *)a),
		      y = ahead_us(*(struct sc_match_row *const *)b);

	return (x > y) - (x < y);
}

/* One without lag: the lower quartile of a sample, without snapshots if possible. */
static const struct sc_match_row *usual_anchor(const struct sc_match *m)
{
	struct sc_match_row *sample[SAMPLE];
	size_t count = 0;

	for (bool takes_all = false; !count; takes_all = true)
		for (size_t i = 0; i < m->anchor_count; i += m->anchor_count / SAMPLE + 1)
			if (takes_all || !may_be_snapshot(m->anchors[i]))
				sample[count++] = m->anchors[i];
	qsort(sample, count, sizeof(struct sc_match_row *), by_ahead);
	return sample[count / 4];
}

/* Unless the other side has ended by then, it would have a new copy too. */
static bool may_be_replay(const struct sc_match *m, const struct sc_match_row *row)
{
	const int64_t ended_us = m->other.rows[m->other.count - 1].time_us;

	return m->is_resumed || (row->is_opening && row->time_us - m->ahead_us <= ended_us);
}

/*
 * If the other side lacks a row, a copy from another time can pass for its twin, but is out of order.
 * Marks such anchors, from the one at START on in the direction of STEP.
 */
static void mark_strays(struct sc_match *m, size_t start, int step)
{
	int64_t reached_us = step * m->anchors[start]->twin->time_us;

	for (size_t i = start + step; i < m->anchor_count; i += step) {
		struct sc_match_row *row = m->anchors[i];
		const int64_t at_us = step * row->twin->time_us;
		const int64_t next_us =
			step * m->anchors[i + step < m->anchor_count ? i + step : i]->twin->time_us;
		const bool is_in_order = at_us >= reached_us - SC_MATCH_APART_US &&
					 at_us <= next_us + SC_MATCH_APART_US;

		if (llabs(ahead_us(row) - m->ahead_us) < SC_MATCH_SKEW_US ||
		    (is_in_order && !may_be_snapshot(row))) {
			reached_us = MAX(reached_us, at_us);
			continue;
		}
		row->is_stray = true;
		if (!may_be_replay(m, row) && at_us < reached_us - SC_MATCH_APART_US) {
			row->twin->twin = NULL;
			row->twin = NULL;
			m->pairs--;
		}
	}
}

static void choose_anchors(struct sc_match *m)
{
	const struct sc_match_row *usual = usual_anchor(m);
	size_t start = 0, kept = 0;

	m->ahead_us = ahead_us(usual);
	while (m->anchors[start] != usual)
		start++;
	mark_strays(m, start, 1);
	mark_strays(m, start, -1);
	for (size_t i = 0; i < m->anchor_count; i++)
		if (!m->anchors[i]->is_stray)
			m->anchors[kept++] = m->anchors[i];
	m->anchor_count = kept;
}

/* Each row by its nearest anchor. */
static void align(struct sc_match *m)
{
	size_t i = 0;

	for (struct sc_match_row *row = m->own.rows; row < m->own.rows + m->own.count; row++) {
		while (i + 1 < m->anchor_count && m->anchors[i + 1] - row <= row - m->anchors[i])
			i++;
		row->aligned_us = row->time_us -
				  (m->anchor_count ? ahead_us(m->anchors[i]) : m->ahead_us);
	}
}

static struct sc_match_row *unpaired(struct sc_match_row *row)
{
	while (row && row->twin)
		row = row->next;
	return row;
}

/* Pairs all of FEW with as many consecutive ones of MANY, chosen so that their times agree on average. */
static void pair_run(struct sc_match *m, struct copies few, struct copies many)
{
	struct sc_match_row *row = few.first, *start = many.first, *end = many.first;
	int64_t early_us = 0;

	for (size_t i = 0; i < few.count; i++, row = unpaired(row->next), end = unpaired(end->next))
		early_us += row->aligned_us - end->aligned_us;
	for (size_t i = few.count; few.count && i < many.count; i++) {
		const int64_t step_us = end->aligned_us - start->aligned_us;

		if (2 * early_us <= step_us)
			break;
		early_us -= step_us;
		start = unpaired(start->next);
		end = unpaired(end->next);
	}
	for (row = few.first; few.count--; row = unpaired(row->next), start = unpaired(start->next))
		pair(m, row, start);
}

/* The copies of a message form runs, between pauses of over PAUSE_US on both sides. */
static void pair_copies(struct sc_match *m, const struct sc_match_key *key, int64_t pause_us)
{
	struct sc_match_row *at[2] = { unpaired(key->own), unpaired(key->other) };

	while (at[0] && at[1]) {
		struct copies run[2] = { { at[0], 0 }, { at[1], 0 } };
		int64_t latest_us = MIN(at[0]->aligned_us, at[1]->aligned_us);

		while (at[0] || at[1]) {
			const bool side = !at[0] ||
					  (at[1] && at[1]->aligned_us < at[0]->aligned_us);

			if (at[side]->aligned_us - latest_us > pause_us)
				break;
			latest_us = MAX(latest_us, at[side]->aligned_us);
			at[side] = unpaired(at[side]->next);
			run[side].count++;
		}
		if (run[0].count <= run[1].count)
			pair_run(m, run[0], run[1]);
		else
			pair_run(m, run[1], run[0]);
	}
}

void sc_match_pair(struct sc_match *m)
{
	for (size_t i = m->other.count; i-- > 0;) {
		struct sc_match_row *row = &m->other.rows[i];
		struct sc_match_key *key = find(m, row->key);

		row->next = key->other;
		key->other = row;
	}
	for (size_t i = m->key_count; i-- > 0;) { /* they were added from the end */
		const struct sc_match_key *key = &m->keys[i];

		if (key->own_count == 1 && key->other_count == 1) {
			pair(m, key->own, key->other);
			m->anchors[m->anchor_count++] = key->own;
		}
	}
	if (m->anchor_count)
		choose_anchors(m);
	else if (m->known_ahead_us)
		m->ahead_us = *m->known_ahead_us;
	else
		return;
	align(m);
	for (size_t i = 0; i < m->key_count; i++) {
		pair_copies(m, &m->keys[i], SC_MATCH_SKEW_US);
		pair_copies(m, &m->keys[i], m->is_resumed ? INT64_MAX : SC_MATCH_APART_US);
	}
}

void sc_match_done(struct sc_match *m)
{
	sc_table_done(&m->table);
	free(m->keys);
	free(m->anchors);
	free(m->own.rows);
	free(m->other.rows);
}
