/* find.c: from an offset to a place in a segment or a journal, by the index as it is open. */
#include <stdlib.h>
#include <sys/param.h>

#include "base/file.h"
#include "log/log_internal.h"
#include "log/mount.h"

#define CHUNK (16u << 10)
#define TRIES 16

int sc_find_anchor(struct sc_log *log, uint64_t name, struct sc_place *ret_place,
		   struct sc_anchor *ret_anchor, struct sc_err *err)
{
	struct sc_walk walk;
	struct sc_block block;
	struct sc_anchor anchor;
	struct sc_span exts;
	int rc = sc_walk_anchor(&walk, log, name, &block, &anchor, &exts, err);

	sc_walk_close(&walk);
	if (rc != 1)
		return rc < 0 ? rc : sc_walk_damage(log, name, 0, name - 1, err);
	*ret_place = (struct sc_place){ name, 0, anchor.rows, anchor.bytes, block.appended_us };
	anchor.stream_id = sc_span(NULL, 0);
	if (ret_anchor)
		*ret_anchor = anchor;
	return 0;
}

static int start_from_index(struct sc_log *log, uint64_t name, struct sc_place *ret_place,
			    struct sc_err *err)
{
	struct sc_kv_txn *txn = NULL;
	int rc = sc_kv_read(log->kv, &txn, err);

	if (rc == 0)
		rc = sc_index_get(txn, SC_T_BLOCKS, sc_u64_key(&name), ret_place,
				  sizeof(*ret_place), err);
	sc_kv_abort(&txn);
	return rc == 0 ? SC_E_NOLOG : MIN(rc, 0);
}

static int note_segment_end(void *end, const struct sc_segment_info *info, struct sc_err *err)
{
	(void)err;
	*(struct sc_log_point *)end = (struct sc_log_point){ info->tie.next,
							     info->tie.rows_before + info->rows,
							     info->tie.bytes_before + info->bytes,
							     0 };
	return 0;
}

/* The most rows that can precede a journal if its damaged part, which M has measured, had any. */
static uint64_t most_rows_before(const struct sc_bounds *bounds, const struct sc_measure *m)
{
	const uint64_t fewest_inside = m->at.rows - (m->lost_to - m->lost_from) + 1;

	if (!bounds->joined) /* the count at its end may be an estimate too */
		return UINT64_MAX;
	return bounds->next.rows - MIN(fewest_inside, bounds->next.rows);
}

/*
 * The estimated counts of START must not hide a hole between the segments and that journal. Above
 * ROWS_MAX they would hide the journal's own loss instead.
 */
static int correct_estimate(const struct sc_log *log, uint64_t rows_max, struct sc_place *start,
			    struct sc_err *err)
{
	const struct sc_floor *floor = &log->settings.floor;
	struct sc_log_point sealed = { floor->offset, floor->rows, floor->bytes, 0 };
	int rc = sc_tier_each(log, note_segment_end, &sealed, err);

	if (start->journal == sealed.offset) {
		start->rows = sealed.rows;
		start->bytes = sealed.bytes;
	} else if (start->journal > sealed.offset) {
		const bool may_have_hole = rows_max > sealed.rows;

		start->rows = MAX(start->rows, sealed.rows + may_have_hole);
	}
	return rc;
}

/* Counts backwards from what follows: a missing file before the journal then still shows. */
static int start_from_end(struct sc_log *log, const struct sc_state *state, uint64_t name,
			  struct sc_place *ret_place, struct sc_err *err)
{
	struct sc_measure m = { .at.next = name };
	struct sc_bounds bounds = { .end = 0 };
	int rc = sc_find_bounds(log, state, name, &bounds, err);

	if (rc == 0)
		rc = sc_walk_measure(log, name, &bounds, &m, err);
	if (rc == SC_E_NOLOG && name == state->journal) {
		m.lost_to = m.at.rows = state->last < name ? 0 : state->last + 1 - name;
		rc = 0;
	}
	if (rc < 0)
		return rc;
	*ret_place = (struct sc_place){
		.journal = name,
		.rows = bounds.next.rows - MIN(m.at.rows, bounds.next.rows),
		.bytes = bounds.next.bytes - MIN(m.at.bytes, bounds.next.bytes),
		.appended_us = bounds.next.time_us,
	};
	return m.lost_to ? correct_estimate(log, most_rows_before(&bounds, &m), ret_place, err) : 0;
}

int sc_find_start(struct sc_log *log, const struct sc_state *state, uint64_t name,
		  struct sc_place *ret_place, struct sc_anchor *ret_anchor, struct sc_err *err)
{
	int rc = sc_find_anchor(log, name, ret_place, ret_anchor, err);

	if (!log->kv && (rc == SC_E_DATA || (rc == SC_E_NOLOG && name == state->journal)))
		rc = start_from_end(log, state, name, ret_place, err);
	else if (log->kv && (rc == SC_E_DATA || rc == SC_E_NOLOG))
		rc = start_from_index(log, name, ret_place, err);
	else
		return rc;
	if (rc == 0 && ret_anchor)
		*ret_anchor = (struct sc_anchor){ .rows = ret_place->rows,
						  .bytes = ret_place->bytes };
	return rc;
}

int sc_find_counts(struct sc_log *log, const struct sc_state *state, struct sc_spot *spot,
		   struct sc_err *err)
{
	int rc = spot->uncounted
			 ? sc_find_start(log, state, spot->place.journal, &spot->place, NULL, err)
			 : 0;

	spot->uncounted = rc < 0;
	return rc;
}

/* The journal above SEALED that begins at or below OFFSET, or else the first above SEALED. 1, 0. */
static int journal_spot(struct sc_log *log, uint64_t offset, uint64_t sealed, struct sc_spot *spot,
			struct sc_err *err)
{
	struct sc_names names = { NULL, 0 };
	uint64_t name = 0;
	int rc = sc_journal_list(log, &names, NULL, err);

	for (size_t i = 0; i < names.count && (names.items[i] <= offset || !name); i++)
		if (names.items[i] > sealed)
			name = names.items[i];
	sc_journal_list_done(&names);
	if (log->active > MAX(name, sealed) && (log->active <= offset || !name))
		name = log->active;
	*spot = (struct sc_spot){ .begin = name, .place.journal = name, .uncounted = true };
	return rc < 0 ? rc : name != 0;
}

/* Without an index: the segment that reaches OFFSET, or the journal that begins at or below it. */
static int spot_from_files(struct sc_log *log, uint64_t offset, struct sc_spot *spot,
			   struct sc_err *err)
{
	struct sc_sealed segment = { .first = 0 };
	uint64_t sealed = 0;
	int rc = sc_tier_relist(log, err);

	for (size_t i = 0; rc == 0 && !segment.first && i < log->listed.count; i++) {
		const struct sc_tier_name *n = &log->listed.items[i];

		if (n->last < offset)
			sealed = MAX(sealed, n->last);
		else
			rc = sc_tier_summarize(log, n, &segment, err);
		rc = rc == SC_E_DATA ? 0 : rc;
	}
	if (rc == SC_E_NOLOG)
		log->is_listing_kept = false;
	if (!segment.first)
		return rc < 0 ? rc : journal_spot(log, offset, sealed, spot, err);
	*spot = (struct sc_spot){ .sealed = true, .begin = segment.first, .segment = segment };
	return 1;
}

/* The segment that holds OFFSET or is the first above it: 1, 0. */
static int segment_at(struct sc_kv_txn *txn, uint64_t offset, struct sc_sealed *segment,
		      struct sc_err *err)
{
	uint64_t key = offset;
	int rc = sc_index_near(txn, SC_T_SEGMENTS, SC_AT_OR_BELOW, &key, segment, sizeof(*segment),
			       err);

	if (rc == 0 || (rc == 1 && segment->last < offset))
		rc = sc_index_near(txn, SC_T_SEGMENTS, SC_AT_OR_ABOVE, &offset, segment,
				   sizeof(*segment), err);
	return rc;
}

/* The last known block at or before OFFSET, or the first of all: 1, 0. */
static int block_at(struct sc_kv_txn *txn, uint64_t offset, struct sc_spot *spot,
		    struct sc_err *err)
{
	int rc = sc_index_near(txn, SC_T_BLOCKS, SC_AT_OR_BELOW, &offset, &spot->place,
			       sizeof(spot->place), err);

	if (rc == 0)
		rc = sc_index_near(txn, SC_T_BLOCKS, SC_AT_OR_ABOVE, &offset, &spot->place,
				   sizeof(spot->place), err);
	spot->begin = offset;
	return rc;
}

int sc_find_spot(struct sc_log *log, uint64_t offset, struct sc_spot *ret_spot, struct sc_err *err)
{
	struct sc_spot spot = { .sealed = true };
	struct sc_kv_txn *txn = NULL;
	int rc = SC_E_NOLOG;

	/* what was listed may be gone: then it was sealed, compacted or trimmed just now */
	for (int i = 0; !log->kv && i < TRIES && rc == SC_E_NOLOG; i++)
		rc = spot_from_files(log, offset, &spot, err);
	if (!log->kv)
		goto out;
	rc = sc_kv_read(log->kv, &txn, err);
	if (rc < 0)
		return rc;
	rc = segment_at(txn, offset, &spot.segment, err);
	spot.begin = spot.segment.first;
	if (rc == 0) {
		spot.sealed = false;
		rc = block_at(txn, offset, &spot, err);
	}
	sc_kv_abort(&txn);
out:
	if (rc == 1)
		*ret_spot = spot;
	return sc_mount_or_stale(log, rc, err);
}

bool sc_find_unindexed(struct sc_log *log, uint64_t offset, struct sc_sealed *ret_segment)
{
	struct sc_spot indexed = { .sealed = false }, listed = { .sealed = false };

	if (sc_find_spot(log, offset, &indexed, NULL) != 1 || indexed.sealed ||
	    indexed.begin > offset || spot_from_files(log, offset, &listed, NULL) != 1)
		return false;
	*ret_segment = listed.segment;
	/* By the counts, because the journal may begin with an offset gap. */
	return listed.sealed && listed.segment.rows_before <= indexed.place.rows;
}

static bool same_file(const struct sc_spot *a, const struct sc_spot *b)
{
	if (a->sealed != b->sealed)
		return false;
	if (a->sealed)
		return a->segment.first == b->segment.first && a->segment.last == b->segment.last;
	return a->place.journal == b->place.journal;
}

int sc_find_moved(struct sc_log *log, uint64_t offset, struct sc_spot *spot, struct sc_err *err)
{
	struct sc_spot now;
	int rc;

	log->is_listing_kept = false;
	rc = sc_find_spot(log, offset, &now, err);
	if (rc != 1)
		return rc;
	/* the index forgets a file before it is removed */
	if (same_file(spot, &now))
		return spot->sealed
			       ? sc_tier_missing(log, spot->segment.first, spot->segment.last, err)
			       : sc_walk_damage(log, spot->place.journal, 0,
						offset ? offset - 1 : 0, err);
	*spot = now;
	return 1;
}

int sc_find_end(struct sc_log *log, uint64_t name, uint64_t next, uint64_t *ret_end,
		struct sc_err *err)
{
	struct sc_state found = { .next = name };
	struct sc_place place;
	struct sc_anchor anchor = { .prev_journal = 0 };
	int rc = sc_find_anchor(log, next, &place, &anchor, err);

	if (anchor.prev_journal == name)
		found.end = anchor.prev_end;
	else if (rc == 0 || rc == SC_E_DATA || (rc == SC_E_NOLOG && next == log->active))
		rc = sc_walk_end(log, name, next, &found, NULL, err);
	if (rc == 0)
		*ret_end = found.end;
	return rc;
}

static int journal_from_files(struct sc_log *log, const struct sc_state *state, uint64_t name,
			      uint64_t *ret_end, uint64_t *ret_next, struct sc_err *err)
{
	struct sc_names names = { NULL, 0 };
	uint64_t next = state->journal > name ? state->journal : 0;
	bool listed = false;
	int rc = sc_journal_list(log, &names, NULL, err);

	for (size_t i = names.count; i-- > 0 && names.items[i] >= name;) {
		listed = names.items[i] == name;
		next = listed ? next : names.items[i];
	}
	sc_journal_list_done(&names);
	if (rc == 0)
		rc = listed && next ? sc_find_end(log, name, next, ret_end, err) : SC_E_NOLOG;
	if (rc == 0)
		*ret_next = next;
	return rc;
}

int sc_find_journal(struct sc_log *log, const struct sc_state *state, uint64_t name,
		    uint64_t *ret_end, uint64_t *ret_next, struct sc_err *err)
{
	struct sc_kv_txn *txn = NULL;
	struct sc_journal_entry entry;
	uint64_t next = name + 1;
	int rc;

	if (name == state->journal) {
		*ret_end = state->end;
		*ret_next = 0;
		return 0;
	}
	if (!log->kv)
		return journal_from_files(log, state, name, ret_end, ret_next, err);
	rc = sc_kv_read(log->kv, &txn, err);
	if (rc < 0)
		return rc;
	rc = sc_index_get(txn, SC_T_JOURNALS, sc_u64_key(&name), &entry, sizeof(entry), err);
	if (rc == 1)
		rc = sc_index_near(txn, SC_T_JOURNALS, SC_AT_OR_ABOVE, &next, NULL, 0, err);
	sc_kv_abort(&txn);
	if (rc != 1)
		return rc < 0 ? rc : SC_E_NOLOG;
	*ret_end = entry.end;
	*ret_next = next;
	return 0;
}

int sc_find_bounds(struct sc_log *log, const struct sc_state *state, uint64_t name,
		   struct sc_bounds *ret_bounds, struct sc_err *err)
{
	struct sc_bounds b = { .next = sc_state_end(state), .joined = true };
	struct sc_anchor anchor;
	struct sc_place place;
	int rc = sc_find_journal(log, state, name, &b.end, &b.following, err);

	if (rc == 0 && b.following)
		rc = sc_find_start(log, state, b.following, &place, &anchor, err);
	if (rc < 0)
		return rc;
	if (b.following) {
		b.next = (struct sc_log_point){ b.following, place.rows, place.bytes,
						place.appended_us };
		b.joined = anchor.prev_journal == name;
	}
	*ret_bounds = b;
	return 0;
}

struct sc_found sc_find_lost(const struct sc_loss *loss, uint64_t offset)
{
	const struct sc_log_point *from = &loss->from, *to = &loss->to;
	const uint64_t count = to->rows - from->rows;
	const uint64_t passed = count - MIN(count, to->offset - MAX(offset, from->offset));
	const uint64_t bytes = to->bytes - MIN(from->bytes, to->bytes);

	return (struct sc_found){
		.block.appended_us = offset <= from->offset ? from->time_us : to->time_us,
		.offset = MAX(offset, from->offset),
		.rows = from->rows + passed,
		.bytes = from->bytes + (passed ? bytes / count * passed : 0),
		.lost = *loss,
	};
}

struct sc_loss sc_find_segment_loss(const struct sc_sealed *s)
{
	return (struct sc_loss){
		.from = { s->first, s->rows_before, s->bytes_before, s->first_us },
		.to = { s->last + 1, s->rows_before + s->rows, s->bytes_before + s->bytes,
			s->last_us },
	};
}

int sc_find_journal_loss(struct sc_log *log, const struct sc_state *state,
			 const struct sc_place *place, uint64_t first, struct sc_loss *ret_loss,
			 struct sc_err *err)
{
	struct sc_bounds bounds;
	int rc = sc_find_bounds(log, state, place->journal, &bounds, err);

	if (rc == 0)
		*ret_loss = (struct sc_loss){
			.from = { first, place->rows, place->bytes, bounds.next.time_us },
			.to = bounds.next,
		};
	return rc;
}

/*
 * Inside one block: how many rows and bytes of lines stand before OFFSET, and the offset of the
 * row found there.
 */
static void find_line(const char *data, const struct sc_block *block, uint64_t offset,
		      struct sc_found *found)
{
	struct sc_run run = sc_block_run(block, data);

	sc_run_drop(&run, offset);
	found->offset = run.first;
	found->rows += block->rows - run.rows;
	found->bytes += block->body_len - run.lines.len;
}

/*
 * WALK stands at damage, which follows loss->from. Moves it to the next intact block, and sets the
 * rest of LOSS.
 */
static int pass_damage(struct sc_walk *walk, const struct sc_bounds *bounds, struct sc_loss *loss,
		       struct sc_err *err)
{
	struct sc_measure rest = { .exts = NULL };
	struct sc_block block;
	uint64_t least = loss->from.rows;
	int rc = sc_walk_resync(walk, &block, err);

	loss->to = bounds->next;
	if (rc != 1)
		return rc;
	rest.at = (struct sc_state){ .end = walk->pos, .next = block.first };
	rc = sc_walk_measure(walk->log, walk->journal, bounds, &rest, err);
	/* With more damage in the rest its count is an estimate, which must not hide this loss. */
	least += rest.lost_to && block.first > loss->from.offset;
	loss->to.offset = block.first;
	loss->to.rows = MAX(least, loss->to.rows - MIN(rest.at.rows, loss->to.rows));
	loss->to.bytes = MAX(loss->from.bytes, loss->to.bytes - MIN(rest.at.bytes, loss->to.bytes));
	loss->to.time_us = block.appended_us;
	return rc;
}

/* The next block, checked if HOW says so, if it reaches OFFSET, or if its header alone is doubtful. */
static int next_block(struct sc_walk *walk, enum sc_walk_how how, uint64_t next, uint64_t offset,
		      struct sc_block *block, const char **ret_data, struct sc_err *err)
{
	uint64_t at = walk->pos;
	int rc = sc_walk_next(walk, how, block, ret_data, err);

	if (rc != 1 || how == SC_WALK_CHECK)
		return rc;
	if (block->last < offset && block->first == next && block->last + 1 == next + block->rows)
		return 1;
	walk->pos = at;
	return sc_walk_next(walk, SC_WALK_CHECK, block, ret_data, err);
}

/*
 * From SPOT on to the first row at or above OFFSET. 1, or 0 at the journal's end. With SC_WALK_HEADS,
 * damage is SC_E_DATA, since the headers before it may be wrong too.
 */
static int find_in_journal(struct sc_log *log, const struct sc_spot *spot,
			   const struct sc_bounds *bounds, enum sc_walk_how how, uint64_t offset,
			   struct sc_found *ret_found, struct sc_err *err)
{
	const struct sc_place *place = &spot->place;
	struct sc_loss loss = { .to = { spot->begin, place->rows, place->bytes, 0 } };
	struct sc_walk walk;
	struct sc_block block = { .last = 0 };
	const char *data = NULL;
	int rc = sc_walk_open(&walk, log, place->journal, place->at, bounds->end, CHUNK, err);

	for (bool ended = false; rc == 0 && !ended;) {
		uint64_t at = walk.pos;

		loss.from = loss.to;
		rc = next_block(&walk, how, loss.from.offset, offset, &block, &data, err);
		if (rc == 1 && block.rows && block.last >= offset) {
			*ret_found = (struct sc_found){
				.block = { place->journal, at, loss.from.rows, loss.from.bytes,
					   block.appended_us },
				.rows = loss.from.rows,
				.bytes = loss.from.bytes,
			};
			find_line(data, &block, offset, ret_found);
			break;
		}
		if (rc == 1) {
			loss.to.offset = block.last + 1;
			loss.to.rows += block.rows;
			loss.to.bytes += block.body_len;
			rc = 0;
			continue;
		}
		ended = loss.absent = rc == 0; /* the counts show whether a journal is missing */
		if (ended)
			loss.to = bounds->next;
		else if (rc == SC_E_DATA && how == SC_WALK_CHECK)
			rc = pass_damage(&walk, bounds, &loss, err);
		if (rc == 0 && loss.to.rows > loss.from.rows &&
		    loss.to.offset > MAX(offset, loss.from.offset)) {
			loss.from.time_us = loss.to.time_us;
			*ret_found = sc_find_lost(&loss, offset);
			rc = 1;
		}
	}
	sc_walk_close(&walk);
	return rc;
}

/* From a block on, through the journals: 1, 0, SC_E_NOLOG: one of them is not there. */
static int row_in_journals(struct sc_log *log, const struct sc_state *state, uint64_t offset,
			   struct sc_spot *spot, struct sc_found *ret_found, struct sc_err *err)
{
	struct sc_bounds b;
	int rc = sc_find_counts(log, state, spot, err);

	while (rc == 0) {
		rc = sc_find_bounds(log, state, spot->place.journal, &b, err);
		if (rc < 0)
			return rc;
		rc = find_in_journal(log, spot, &b, SC_WALK_HEADS, offset, ret_found, err);
		if (rc == SC_E_DATA)
			rc = find_in_journal(log, spot, &b, SC_WALK_CHECK, offset, ret_found, err);
		if (rc != 0 || !b.following)
			return rc;
		/* its end was read: the row is in the next one, at its beginning */
		spot->begin = b.following;
		spot->place = (struct sc_place){ b.following, 0, b.next.rows, b.next.bytes,
						 b.next.time_us };
	}
	return rc;
}

static struct sc_loss frame_loss(const struct sc_sealed *segment, const struct sc_segment_frame *f)
{
	return sc_find_segment_loss(&(struct sc_sealed){
		.first = f->first,
		.last = f->last,
		.rows = f->rows,
		.bytes = f->size,
		.rows_before = segment->rows_before + f->rows_before,
		.bytes_before = segment->bytes_before + f->bytes_before,
		.first_us = f->first_us,
		.last_us = f->last_us,
	});
}

static int row_in_segment(struct sc_log *log, const struct sc_sealed *segment, uint64_t offset,
			  struct sc_found *found, struct sc_err *err)
{
	struct sc_segment_place place = { segment->first, 0, 0, segment->first_us };
	struct sc_tier *tier = NULL;
	int rc = 1;

	if (offset > segment->first)
		rc = sc_tier_open(log, segment->first, segment->last, &tier, err);
	if (rc == 0)
		rc = sc_segment_find(tier->segment, offset, &place, err);
	if (rc == 1) {
		*found = (struct sc_found){
			.block.appended_us = place.appended_us,
			.offset = place.offset,
			.rows = segment->rows_before + place.rows,
			.bytes = segment->bytes_before + place.bytes,
			.sealed = true,
		};
	} else if (rc == SC_E_DATA) {
		struct sc_loss loss = tier ? frame_loss(segment,
							sc_segment_frame_of(tier->segment, offset))
					   : sc_find_segment_loss(segment);

		*found = sc_find_lost(&loss, offset);
		found->sealed = true;
		rc = 1;
	}
	sc_tier_close(tier);
	return rc;
}

int sc_find_row_in(struct sc_log *log, const struct sc_state *state, uint64_t offset,
		   struct sc_spot *spot, struct sc_found *ret_found, struct sc_err *err)
{
	return spot->sealed ? row_in_segment(log, &spot->segment, offset, ret_found, err)
			    : row_in_journals(log, state, offset, spot, ret_found, err);
}

int sc_find_first(struct sc_log *log, struct sc_state *state, struct sc_err *err)
{
	struct sc_found found = { .offset = 0 };
	struct sc_spot spot;
	int rc;

	do {
		const uint64_t offset = MAX(state->floor, found.lost.to.offset);

		rc = sc_find_spot(log, offset, &spot, err);
		while (rc == 1 &&
		       (rc = sc_find_row_in(log, state, offset, &spot, &found, err)) == SC_E_NOLOG)
			rc = sc_find_moved(log, offset, &spot, err);
	} while (rc == 1 && found.lost.absent);
	if (rc == 1 && found.offset < state->next) {
		state->first = found.offset;
		state->first_us = found.block.appended_us;
	}
	return rc < 0 && rc != SC_E_DATA ? rc : 0;
}

bool sc_find_lacks_active(struct sc_log *log, const struct sc_state *state)
{
	const bool has_rows = state->last >= state->journal;
	struct sc_place start;
	int rc;

	if (sc_log_shares_index(log))
		return false;
	rc = sc_mount_or_stale(log, sc_find_anchor(log, state->journal, &start, NULL, NULL), NULL);
	return rc == SC_E_NOLOG || (rc == SC_E_DATA && !has_rows);
}
