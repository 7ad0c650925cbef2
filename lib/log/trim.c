/*
 * trim.c: rows given up from the lowest on.
 *
 * The floor is on disk in log.json before anything is removed, so a crash leaves at most journals
 * and segments below the floor, which the next trim, seal or rebuild removes. The journal in use
 * always stays: it names the next offset.
 */
#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/advice.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/search.h"
#include "log/log_internal.h"

/* Removes the journals below KEEP, and the segments below the floor, from the index. */
static int forget(struct sc_kv_txn *txn, struct sc_state *state, uint64_t keep, struct sc_err *err)
{
	uint64_t count;
	int rc = sc_index_forget(txn, SC_T_BLOCKS, keep, &count, err);

	if (rc == 0)
		rc = sc_index_forget(txn, SC_T_JOURNALS, keep, &count, err);
	if (rc < 0)
		return rc;
	state->journals -= count < state->journals ? count : state->journals - 1;
	for (;;) {
		struct sc_sealed entry;
		uint64_t lowest = 0;

		rc = sc_index_near(txn, SC_T_SEGMENTS, SC_AT_OR_ABOVE, &lowest, NULL, 0, err);
		/* A wrong-sized entry is no error: a rebuild may need the space that this frees. */
		if (rc == 1)
			rc = sc_index_get(txn, SC_T_SEGMENTS, sc_u64_key(&lowest), &entry,
					  sizeof(entry), err);
		if (rc != 1 || entry.last >= state->floor)
			return rc < 0 ? rc : 0;
		rc = sc_index_delete(txn, SC_T_SEGMENTS, sc_u64_key(&entry.first), err);
		if (rc < 0)
			return rc;
		state->segments--;
		state->sealed_rows -= entry.rows;
		state->sealed_bytes -= entry.bytes;
		state->sealed_file_bytes -= entry.file_bytes;
	}
}

/* The files that a trim will remove, if the index can tell that; otherwise an empty list. */
static struct sc_tier_names names_from_index(struct sc_log *log, uint64_t before)
{
	struct sc_tier_names names = { .items = NULL };
	struct sc_segments_total total;
	struct sc_sealed *items = NULL;
	size_t count = 0;

	/* A hole may have an unreadable file, which is not in the index. */
	if (!sc_segments_are_tidy(log) || sc_segments_total(log, &total, NULL) != 1 ||
	    total.has_holes)
		return names;
	if (sc_segments_list(log, SC_SEGMENTS_BELOW(before), &items, &count, NULL) == 0 &&
	    SC_ARRAY_RESERVE(names.items, names.cap, count) == 0)
		for (size_t i = 0; i < count; i++)
			names.items[names.count++] = (struct sc_tier_name){ items[i].first,
									    items[i].last };
	free(items);
	return names;
}

static int unlink_segments(struct sc_log *log, const struct sc_tier_names *known, uint64_t floor,
			   struct sc_err *err)
{
	struct sc_tier_names listed = { .items = NULL };
	const struct sc_tier_names *names = known->count ? known : &listed;
	int rc = known->count ? 0 : sc_tier_list(log, &listed, err);

	for (size_t i = 0; rc == 0 && i < names->count; i++)
		if (names->items[i].last < floor)
			rc = sc_tier_remove(log, names->items[i].first, names->items[i].last, err);
	sc_tier_list_done(&listed);
	return rc < 0 ? rc : sc_tier_sync(log, err);
}

static int refuse_ahead(const struct sc_log *log, uint64_t before, uint64_t next,
			struct sc_err *err)
{
	sc_err_set(err, SC_E_REFUSED, "cannot trim", "offset %llu is ahead of the end, %llu",
		   (unsigned long long)before, (unsigned long long)next);
	sc_log_err(log, err);
	sc_err_next(err, "specify that offset or a lower one");
	sc_err_field_str(err, "why", "ahead");
	sc_err_field_u64(err, "offset", before);
	sc_err_field_u64(err, "end_offset", next);
	return SC_E_REFUSED;
}

/* A time that no row below BEFORE exceeds, or 0. It is the last one's, unless an offset gap hides that. */
static int64_t latest_time_below(struct sc_log *log, const struct sc_state *state, uint64_t before)
{
	struct sc_sealed segment;
	struct sc_found found;
	struct sc_err ignored;

	if (sc_find_before(log, before, &segment, &ignored) == 1 && segment.last < before &&
	    before <= segment.next)
		return segment.last_us;
	if (sc_find_row(log, state, before - 1, &found, &ignored) == 1 && !found.lost.to.offset)
		return found.block.appended_us;
	return 0;
}

/* The new floor, in STATE and log.json. */
static int raise_floor(struct sc_log *log, struct sc_state *state, uint64_t before,
		       struct sc_err *err)
{
	const int64_t floor_us = latest_time_below(log, state, before);
	struct sc_found found;
	int rc = sc_find_row(log, state, before, &found, err);

	if (rc < 0)
		return rc;
	/* That row may be a lost one: counting it as trimmed would turn a hole into an offset gap. */
	state->floor_rows = rc == 1 ? found.rows : state->rows;
	state->floor_bytes = rc == 1 ? found.bytes : state->bytes;
	if (rc == 1 && found.lost.absent)
		rc = sc_find_held(log, state, before, false, &found, err);
	if (rc < 0)
		return rc;
	state->floor = before;
	state->first = rc == 1 ? found.offset : 0;
	state->first_us = rc == 1 ? found.block.appended_us : 0;
	log->settings.floor = (struct sc_floor){ before, state->floor_rows, state->floor_bytes };
	log->settings.floor_us = floor_us;
	sc_hole_forget_trimmed(log);
	return sc_settings_put(log, err);
}

/*
 * The floor records how many rows precede it. Among lost rows with an offset gap that is unknown, and
 * a wrong count would prevent their repair.
 */
static int check_countable(struct sc_log *log, const struct sc_state *state, uint64_t before,
			   struct sc_err *err)
{
	struct sc_found found;
	const struct sc_log_point *from = &found.lost.from, *to = &found.lost.to;
	uint64_t first;
	int rc = sc_find_row(log, state, before, &found, err);

	if (rc != 1 || !to->offset)
		return MIN(rc, 0);
	first = MAX(from->offset, state->floor);
	if (before <= first || to->rows - from->rows >= to->offset - from->offset)
		return 0;
	sc_err_set(err, SC_E_DATA, "cannot trim",
		   "offsets %" PRIu64 " to %" PRIu64 " are missing or damaged and include an "
		   "offset gap, so the rows before %" PRIu64 " cannot be counted",
		   first, to->offset - 1, before);
	sc_log_err(log, err);
	sc_err_next(err,
		    "if the archive has them, run: " SC_CMD "sc-seal %s --scrub 0" SC_CMD_END
		    "; otherwise keep them all "
		    "with --before %" PRIu64 ", or delete them all with --before %" PRIu64,
		    SC_WORD(log->path), first, to->offset);
	sc_err_cause(err, SC_CAUSE_DAMAGED);
	sc_err_range(err, first, to->offset - 1);
	return SC_E_DATA;
}

int sc_log_check_trim(struct sc_log *log, uint64_t before, struct sc_err *err)
{
	struct sc_state state;
	int rc = sc_index_now(log, &state, err);

	if (rc < 0 || before <= state.floor)
		return rc;
	if (before > state.next)
		return refuse_ahead(log, before, state.next, err);
	return check_countable(log, &state, before, err);
}

int sc_log_trim(struct sc_log *log, uint64_t before, struct sc_err *err)
{
	int64_t held_us;

	return sc_trim_held(log, before, &held_us, err);
}

/* Unless INDEXED, it needs no space but that for log.json, which the reserve has. */
static int trim(struct sc_log *log, uint64_t before, const struct sc_tier_names *known,
		bool indexed, int64_t *ret_held_us, struct sc_err *err)
{
	struct sc_names names = { NULL, 0 };
	struct sc_kv_txn *txn = NULL;
	struct sc_state state;
	uint64_t keep = 0;
	int64_t begun_us;
	int rc;

	rc = indexed ? sc_index_begin(log, &txn, &state, err) : sc_index_bypass(log, &state, err);
	if (rc < 0)
		return rc;
	begun_us = sc_mono_us();
	rc = before > state.next ? refuse_ahead(log, before, state.next, err)
				 : sc_journal_list(log, &names, NULL, err);
	if (rc == 0)
		rc = sc_settings_refresh(log, err);
	if (rc == 0 && before > state.floor)
		rc = raise_floor(log, &state, before, err);
	for (size_t i = 0; i < names.count; i++)
		if (names.items[i] <= state.floor || !keep)
			keep = names.items[i];
	if (keep > state.journal)
		keep = state.journal;
	if (rc == 0 && indexed)
		rc = forget(txn, &state, keep, err);
	if (rc == 0 && indexed)
		rc = sc_index_end(log, &txn, &state, 0, err);
	else
		sc_index_abort(log, &txn);
	if (!indexed)
		sc_index_close(log); /* the scanned state counts the files that go */
	*ret_held_us = sc_mono_us() - begun_us;
	for (size_t i = 0; rc == 0 && i < names.count && names.items[i] < keep; i++)
		rc = sc_journal_remove(log, names.items[i], err);
	if (rc == 0)
		rc = sc_journal_sync_dir(log, err);
	if (rc == 0)
		rc = unlink_segments(log, known, state.floor, err);
	sc_reserve_fill(log);
	sc_journal_list_done(&names);
	return rc;
}

int sc_trim_held(struct sc_log *log, uint64_t before, int64_t *ret_held_us, struct sc_err *err)
{
	struct sc_tier_names known;
	struct sc_err own;
	int rc;

	if (log->mode != SC_LOG_APPEND)
		return sc_err_set(err, SC_E_INTERNAL, "cannot trim",
				  "the handle was opened for reading");
	err = err ? err : &own;
	known = names_from_index(log, before);
	rc = trim(log, before, &known, true, ret_held_us, err);
	if (rc < 0 && sc_log_no_space(err))
		rc = trim(log, before, &known, false, ret_held_us, err);
	sc_tier_list_done(&known);
	return rc;
}

/* Does one of the index's segments cover it, and is not it? Or is it below the floor? */
static bool is_covered(const struct sc_tier_name *n, const struct sc_sealed *items, size_t count,
		       uint64_t floor)
{
	size_t i = SC_SEARCH(at, count, items[at].last >= n->last);

	if (i < count && items[i].first <= n->first)
		return items[i].first != n->first || items[i].last != n->last;
	return n->last < floor;
}

/*
 * Best effort, since it is in nobody's way. The index says what is held, not a new look at the
 * folder: a compaction may be giving its file a name just now.
 */
void sc_recover_sweep(struct sc_log *log, const struct sc_state *state)
{
	struct sc_tier_names tiers = { .items = NULL };
	struct sc_names names = { NULL, 0 };
	struct sc_sealed *items = NULL;
	size_t count = 0;

	if (log->tolerant || !state->segments || sc_tier_list(log, &tiers, NULL) < 0)
		return;
	if (tiers.count > state->segments)
		sc_tier_held(log, SC_SEGMENTS_FROM(0, SIZE_MAX), &items, &count, NULL);
	for (size_t i = 0; count && tiers.count > count && i < tiers.count; i++) {
		const struct sc_tier_name *n = &tiers.items[i];

		if (is_covered(n, items, count, state->floor) &&
		    sc_hole_spares_segment(log, state, n->first, n->last))
			sc_tier_remove(log, n->first, n->last, NULL);
	}
	sc_journal_list(log, &names, NULL, NULL);
	for (size_t i = 0; i < names.count && names.items[i] < state->sealed_next; i++) {
		uint64_t end, next;

		if (sc_find_journal(log, state, names.items[i], &end, &next, NULL) == SC_E_NOLOG &&
		    sc_hole_spares_journal(log, state, names.items[i]))
			sc_journal_remove(log, names.items[i], NULL);
	}
	free(items);
	sc_journal_list_done(&names);
	sc_tier_list_done(&tiers);
}
