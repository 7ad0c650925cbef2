/* log/seal/repair.c: see log/seal/repair.h. This file chooses the range that rewrite.c replaces. */
#include "log/seal/repair.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/file.h"
#include "log/breaks.h"
#include "log/hole.h"
#include "log/proof.h"
#include "log/seal/seal_internal.h"

#define CHUNK_BYTES (1U << 20)

/* A file, or a hole where files should be. */
struct target {
	struct sc_rewrite range;
	uint64_t journal;      /* for SC_REWRITE_JOURNALS */
	uint64_t next_journal; /* the one that directly follows a hole, or 0 */
	uint64_t bytes;
};

static struct sc_rewrite segment_range(const struct sc_sealed *segment)
{
	struct sc_rewrite range = { .kind = SC_REWRITE_SEGMENT,
				    .first = segment->first,
				    .end = sc_find_segment_loss(segment).to };

	range.end.offset = segment->next;
	return range;
}

static int verify_segment(struct sc_log *log, const struct sc_sealed *segment, struct target *t,
			  struct sc_err *err)
{
	struct sc_tier *tier = NULL;
	int rc = sc_tier_open(log, segment->first, segment->last, &tier, err);

	t->range = segment_range(segment);
	t->bytes = segment->file_bytes;
	if (rc == 0)
		rc = sc_hole_advise_repair(log, sc_segment_verify(tier->segment, err), err);
	sc_tier_close(tier);
	return rc;
}

/* Every block of journal NAME up to END, and their chain. */
static int verify_blocks(struct sc_log *log, uint64_t name, uint64_t end, struct sc_hash *ret_last,
			 struct sc_err *err)
{
	struct sc_walk walk;
	struct sc_block block, previous = { .last = name - 1 };
	const char *data;
	uint64_t at = 0;
	int rc = sc_walk_open(&walk, log, name, 0, MAX(end, SC_BLOCK_HEAD), CHUNK_BYTES, err);

	while (rc >= 0 && (rc = sc_walk_next(&walk, SC_WALK_CHECK, &block, &data, err)) == 1) {
		if (at ? !sc_hash_same(&block.prev, &previous.hash) : block.first != name) {
			rc = SC_E_DATA;
			break;
		}
		previous = block;
		at = walk.pos;
	}
	sc_walk_close(&walk);
	if (rc == 0)
		*ret_last = previous.hash;
	return rc == SC_E_DATA ? sc_walk_damage(log, name, at, previous.last, err) : rc;
}

/* Includes the rows of any missing journals that follow it. */
static int verify_journal(struct sc_log *log, const struct sc_state *state, uint64_t name,
			  struct target *t, struct sc_err *err)
{
	const uint64_t offset = MAX(name, MAX(state->sealed_next, state->floor));
	struct sc_err why = { .first = 0 };
	struct sc_bounds bounds;
	struct sc_hash last = { { 0 } };
	int rc = sc_find_bounds(log, state, name, &bounds, err);

	if (rc < 0)
		return rc;
	t->range = (struct sc_rewrite){ .kind = SC_REWRITE_JOURNALS,
					.first = name,
					.end = bounds.next };
	t->journal = name;
	t->bytes = bounds.end;
	rc = verify_blocks(log, name, bounds.end, &last, err);
	if (rc == 0)
		rc = sc_breaks_check_ends(log, name, bounds.next.offset, &last, err);
	if (rc != SC_E_DATA && (rc < 0 || bounds.joined))
		return rc;
	if (sc_hole_read(log, offset, bounds.next.offset, &why) != SC_E_DATA || !why.first ||
	    why.first >= bounds.next.offset)
		return rc;
	if (err)
		*err = why;
	return SC_E_DATA;
}

static int verify_spot(struct sc_log *log, const struct sc_state *state, uint64_t offset,
		       struct sc_spot *spot, struct target *t, struct sc_err *err)
{
	struct sc_loss loss;
	int rc = sc_hole_before(log, state, offset, spot, &loss, err);

	if (rc == 1) {
		t->range = (struct sc_rewrite){ .kind = SC_REWRITE_HOLE,
						.first = loss.from.offset,
						.end = loss.to };
		t->next_journal = spot->sealed ? 0 : spot->place.journal;
		return sc_hole_error(log, loss.from.offset, loss.to.offset, err);
	}
	if (rc < 0)
		return rc;
	sc_log_uncache_spot(log, spot);
	return spot->sealed ? verify_segment(log, &spot->segment, t, err)
			    : verify_journal(log, state, spot->place.journal, t, err);
}

/* As sc_repair_verify. */
static int verify(struct sc_log *log, uint64_t offset, struct target *t, struct sc_err *err)
{
	struct sc_state state;
	struct sc_spot spot = { .begin = 0 };
	int rc = 1;

	while (rc == 1) {
		*t = (struct target){ .journal = 0 };
		rc = sc_index_now(log, &state, err);
		if (rc < 0)
			return rc;
		offset = MAX(offset, state.floor);
		if (offset > state.last && offset > state.journal)
			return 0;
		rc = sc_find_spot(log, offset, &spot, err);
		if (rc != 1)
			return rc;
		rc = verify_spot(log, &state, offset, &spot, t, err);
		if (rc != SC_E_NOLOG)
			return rc < 0 ? rc : offset <= state.last;
		rc = sc_find_again(log, offset, &spot, err); /* 1: its rows have moved */
	}
	return rc;
}

int sc_repair_verify(struct sc_log *log, uint64_t offset, uint64_t *ret_next, uint64_t *ret_bytes,
		     struct sc_err *err)
{
	struct target t = { .bytes = 0 };
	int rc = verify(log, offset, &t, err);

	if (rc == 1 || rc == SC_E_DATA) {
		*ret_next = t.range.first ? MAX(t.range.end.offset, offset + 1) : UINT64_MAX;
		*ret_bytes = t.bytes;
	}
	return rc;
}

/* Sealing passes the lost rows that reindex has accepted, but that is no repair. */
static int repair_journal(struct sc_seal *seal, const struct target *t,
			  const struct sc_repair_source *source, const struct sc_seal_options *o,
			  struct sc_err *err)
{
	struct sc_err why = { .first = 0 };
	struct sc_state state = { .floor = 0 };
	uint64_t end, next;
	int rc = sc_seal_journals(seal, t->journal, source, o, err);

	if (rc == 0)
		rc = sc_index_now(seal->log, &state, err);
	if (rc < 0 || sc_find_journal(seal->log, &state, t->journal, &end, &next, NULL) == 0)
		return rc; /* or it was stopped */
	rc = sc_hole_read(seal->log, MAX(t->journal, state.floor), t->range.end.offset, &why);
	if (rc != SC_E_DATA || why.first >= t->range.end.offset)
		return 0;
	if (err)
		*err = why;
	return rc;
}

int sc_repair_cut_trimmed(struct sc_seal *seal, const struct sc_seal_options *options,
			  struct sc_err *err)
{
	struct sc_rewrite range;
	struct sc_sealed *items = NULL, oldest = { .first = 0 };
	struct sc_state state;
	size_t count = 0;
	int rc = sc_index_now(seal->log, &state, err);

	if (rc == 0)
		rc = sc_segments_list(seal->log, SC_SEGMENTS_FROM(0, 1), &items, &count, err);
	if (count)
		oldest = items[0];
	free(items);
	if (rc < 0 || !count || oldest.first >= state.floor)
		return rc;
	if (oldest.last < state.floor) { /* its journal was the active one, which a trim leaves */
		rc = sc_log_trim(seal->log, state.floor, err);
		return rc < 0 ? rc : 1;
	}
	range = segment_range(&oldest);
	rc = sc_rewrite(seal, &range, options, err);
	if (rc != 1)
		return sc_log_or_gone(seal->log, rc, err);
	rc = sc_tier_remove(seal->log, oldest.first, oldest.last, err);
	if (rc == 0)
		rc = sc_tier_sync(seal->log, err);
	return rc < 0 ? rc : 1;
}

/*
 * Finds the first intact anchor after the journal NAME that counts more than ROWS rows, and starts a
 * new journal if there is none. 1; 0: the active journal has no rows.
 */
static int find_anchor_after(struct sc_seal *seal, uint64_t name, uint64_t rows,
			     struct sc_log_point *ret_point, struct sc_err *err)
{
	struct sc_place place;
	struct sc_state state;
	uint64_t end, next;
	int rc;

	while ((rc = sc_index_now(seal->log, &state, err)) == 0 &&
	       (rc = sc_find_journal(seal->log, &state, name, &end, &next, err)) == 0) {
		if (!next && state.last < name)
			return 0;
		if (!next) {
			rc = sc_seal_end_active(seal, name, err);
		} else if (sc_find_anchor(seal->log, next, &place, NULL, NULL) == 0 &&
			   place.rows > rows) {
			*ret_point = (struct sc_log_point){ next, place.rows, place.bytes, 0 };
			return 1;
		} else {
			name = next;
		}
		if (rc < 0)
			break;
	}
	return rc;
}

/* A rebuild replaces an active journal that has neither rows nor an anchor. 1 if it did, 0. */
static int replace_empty(struct sc_log *log, struct sc_err *err)
{
	struct sc_state state;
	struct sc_place place;
	int rc = sc_index_now(log, &state, err);

	if (rc == 0)
		rc = sc_find_anchor(log, state.journal, &place, NULL, err);
	if (rc != SC_E_DATA && rc != SC_E_NOLOG)
		return rc;
	rc = sc_index_redo(log, err);
	return rc < 0 ? rc : 1;
}

/* Whether rows from FIRST to below NEXT are lost, and were not given up. 1, 0. */
static int has_open_loss(struct sc_log *log, uint64_t first, uint64_t next, struct sc_err *err)
{
	struct sc_hole *holes = NULL;
	size_t count = 0;
	int rc = sc_hole_list(log, &holes, &count, err);

	for (size_t i = 0; rc == 0 && i < count; i++)
		rc = !holes[i].accepted && holes[i].first < next && holes[i].next > first;
	free(holes);
	return rc;
}

/* Their intact rows are in segments. The files stay unless all others were given up. */
static int remove_journals(struct sc_seal *seal, uint64_t first, uint64_t next, struct sc_err *err)
{
	struct sc_names names = { NULL, 0 };
	struct sc_kv_txn *txn = NULL;
	struct sc_state state;
	int rc = sc_seal_begin(seal, &txn, &state, err);

	if (rc < 0)
		return rc;
	rc = sc_seal_end(seal, &txn, &state, sc_seal_forget_journals(txn, &state, next, err), err);
	if (rc == 0)
		rc = has_open_loss(seal->log, first, next, err);
	if (rc == 0)
		rc = sc_journal_list(seal->log, &names, NULL, err);
	for (size_t i = 0; rc == 0 && i < names.count && names.items[i] < next; i++)
		if (names.items[i] >= first)
			rc = sc_journal_remove(seal->log, names.items[i], err);
	sc_journal_list_done(&names);
	return rc < 0 ? rc : sc_journal_sync_dir(seal->log, err);
}

/* Replaces the journals from FIRST on. The segments will fit their neighbours, which would hide a break. */
static int rewrite_journals(struct sc_seal *seal, uint64_t first, const struct sc_rewrite *range,
			    const struct sc_seal_options *o, struct sc_err *err)
{
	int rc = sc_breaks_check(seal->log, first, range->end.offset, err);

	if (rc == 0)
		rc = sc_rewrite(seal, range, o, err);
	if (rc != 1)
		return rc;
	rc = remove_journals(seal, first, range->end.offset, err);
	return rc < 0 ? rc : 1;
}

int sc_repair_journals(struct sc_seal *seal, uint64_t damaged,
		       const struct sc_repair_source *source, const struct sc_seal_options *o,
		       struct sc_err *err)
{
	struct sc_rewrite range = { .kind = SC_REWRITE_JOURNALS, .source = source };
	struct sc_state state;
	struct sc_spot spot = { .begin = 0 };
	struct sc_place start;
	int rc = sc_index_now(seal->log, &state, err);

	if (rc == 0)
		rc = sc_find_spot(seal->log, state.sealed_next, &spot, err);
	if (rc != 1 || spot.sealed)
		return MIN(rc, 0);
	rc = sc_find_start(seal->log, &state, spot.place.journal, &start, NULL, err);
	if (rc == 0)
		rc = find_anchor_after(seal, damaged, start.rows, &range.end, err);
	if (rc == 0)
		return replace_empty(seal->log, err);
	if (rc == 1) {
		range.first = MAX(start.journal, state.sealed_next);
		range.resumes = start.journal < state.sealed_next;
		rc = rewrite_journals(seal, start.journal, &range, o, err);
	}
	return rc == SC_E_NOLOG ? sc_log_gone(seal->log, err) : rc; /* or trimmed meanwhile */
}

/*
 * If the journal after HOLE has lost its anchor, only the total of their rows is known, and the hole
 * may be a mere offset gap. This replaces both together. 1; 0: that is not possible.
 */
static int repair_hole_with_journal(struct sc_seal *seal, const struct target *hole,
				    const struct sc_seal_options *o, struct sc_err *err)
{
	const uint64_t journal = hole->next_journal;
	struct sc_rewrite range = { .kind = SC_REWRITE_JOURNALS,
				    .source = hole->range.source,
				    .is_strict = true };
	struct sc_state state;
	struct sc_place start;
	int rc = sc_find_anchor(seal->log, journal, &start, NULL, NULL);

	if (rc != SC_E_DATA && rc != SC_E_NOLOG)
		return 0;
	rc = sc_index_now(seal->log, &state, err);
	if (rc < 0)
		return rc;
	range.first = MAX(state.sealed_next, state.floor);
	if (range.first > hole->range.first &&
	    sc_hole_read(seal->log, hole->range.first, range.first, NULL) < 0)
		return 0; /* rows before a part that was just repaired remain lost */
	rc = find_anchor_after(seal, journal, 0, &range.end, err);
	if (rc == 1)
		rc = rewrite_journals(seal, journal, &range, o, err);
	return rc == SC_E_DATA ? 0 : rc;
}

int sc_repair_file(struct sc_seal *seal, uint64_t offset, const struct sc_repair_source *source,
		   const struct sc_seal_options *options, struct sc_err *err)
{
	struct target t = { .bytes = 0 };
	int rc = verify(seal->log, offset, &t, err);

	if (rc != SC_E_DATA || seal->dry || !t.range.first)
		return MIN(rc, 0);
	if (t.journal)
		return repair_journal(seal, &t, source, options, err);
	t.range.source = source;
	rc = sc_rewrite(seal, &t.range, options, err);
	if (rc == SC_E_DATA && source && t.next_journal) {
		struct sc_err why;
		const int joint = repair_hole_with_journal(seal, &t, options, &why);

		if (joint == 1) {
			rc = sc_seal_sweep(seal, err);
			return rc < 0 ? rc : 1;
		}
		if (joint < 0 && err)
			*err = why;
		rc = joint ? joint : rc;
	}
	return rc == 1 ? sc_seal_sweep(seal, err) : sc_log_or_gone(seal->log, rc, err);
}
