/* lookup.c: finding rows and segments in a log whose index others may replace at any time. */
#include <stdlib.h>
#include <sys/param.h>

#include "base/search.h"
#include "log/log_internal.h"
#include "log/mount.h"

#define TRIES 16

int sc_log_list_segments(struct sc_log *log, struct sc_sealed **ret_items, size_t *ret_count,
			 struct sc_err *err)
{
	return sc_segments_list(log, SC_SEGMENTS_FROM(0, SIZE_MAX), ret_items, ret_count, err);
}

int sc_log_segments(struct sc_log *log, int (*each)(void *arg, const struct sc_sealed *segment),
		    void *arg, struct sc_err *err)
{
	struct sc_sealed *items = NULL;
	size_t count = 0;
	int rc = sc_log_list_segments(log, &items, &count, err);

	for (size_t i = 0; rc == 0 && i < count; i++)
		rc = each(arg, &items[i]);
	free(items);
	return rc;
}

int sc_find_before(struct sc_log *log, uint64_t offset, struct sc_sealed *ret_segment,
		   struct sc_err *err)
{
	struct sc_sealed *items = NULL;
	struct sc_kv_txn *txn = NULL;
	uint64_t below = offset - 1;
	size_t count = 0;
	int rc;

	if (!log->kv) {
		rc = sc_log_list_segments(log, &items, &count, err);
		while (rc == 0 && count && items[count - 1].first >= offset)
			count--;
		if (rc == 0 && count)
			*ret_segment = items[count - 1];
		free(items);
		return rc < 0 ? rc : count != 0;
	}
	rc = sc_kv_read(log->kv, &txn, err);
	if (rc < 0)
		return rc;
	rc = sc_index_near(txn, SC_T_SEGMENTS, SC_AT_OR_BELOW, &below, ret_segment,
			   sizeof(*ret_segment), err);
	sc_kv_abort(&txn);
	return rc;
}

int sc_find_again(struct sc_log *log, uint64_t offset, struct sc_spot *spot, struct sc_err *err)
{
	struct sc_state state;
	uint64_t end, next = 0;
	int rc = sc_index_now(log, &state, err); /* opens a new index if ours was replaced */

	if (rc < 0)
		return rc;
	rc = sc_find_moved(log, offset, spot, err);
	if (rc == SC_E_DATA && !spot->sealed &&
	    sc_find_journal(log, &state, spot->place.journal, &end, &next, NULL) == 0) {
		uint64_t first = MAX(offset, spot->begin), last = next ? next - 1 : state.last;

		if (first <= last)
			sc_err_range(err, first, last);
	}
	return rc;
}

/* The file of SPOT is missing. 1; 0: it has no rows. */
static int row_in_missing(struct sc_log *log, const struct sc_state *state, uint64_t offset,
			  const struct sc_spot *spot, struct sc_found *found, struct sc_err *err)
{
	struct sc_loss loss;
	int rc = 0;

	if (spot->sealed)
		loss = sc_find_segment_loss(&spot->segment);
	else if (!spot->uncounted)
		rc = sc_find_journal_loss(log, state, &spot->place, spot->begin, &loss, err);
	else
		return SC_E_DATA;
	if (rc < 0)
		return rc;
	*found = sc_find_lost(&loss, offset);
	found->sealed = spot->sealed;
	return 1;
}

/* As sc_find_row_in, but with the hole that may precede SPOT. */
static int row_from_spot(struct sc_log *log, const struct sc_state *state, uint64_t offset,
			 struct sc_spot *spot, struct sc_found *found, struct sc_err *err)
{
	struct sc_loss loss;
	int rc = sc_hole_before(log, state, offset, spot, &loss, err);

	if (rc == 1)
		*found = sc_find_lost(&loss, offset);
	return rc != 0 ? rc : sc_find_row_in(log, state, offset, spot, found, err);
}

int sc_find_row(struct sc_log *log, const struct sc_state *state, uint64_t offset,
		struct sc_found *ret_found, struct sc_err *err)
{
	struct sc_found found = { .offset = 0 };
	struct sc_spot spot;
	int rc;

	if (offset >= state->next)
		return 0;
	rc = sc_find_spot(log, offset, &spot, err);
	while (rc == 1) {
		rc = row_from_spot(log, state, offset, &spot, &found, err);
		if (rc != SC_E_NOLOG)
			break;
		rc = sc_find_again(log, MAX(offset, spot.sealed ? 0 : spot.place.journal), &spot,
				   err);
		if (rc == SC_E_DATA) {
			rc = row_in_missing(log, state, offset, &spot, &found, err);
			break;
		}
		if (rc == 1)
			rc = sc_find_spot(log, offset, &spot, err);
	}
	if (rc == 1 && found.offset >= state->next)
		rc = 0; /* appended since the state was looked at */
	found.block.appended_us = sc_log_time(log, found.offset, found.block.appended_us);
	if (rc == 1)
		*ret_found = found;
	return sc_mount_or_stale(log, rc, err);
}

int sc_find_held(struct sc_log *log, const struct sc_state *state, uint64_t offset, bool accepted,
		 struct sc_found *ret_found, struct sc_err *err)
{
	const struct sc_loss *lost = &ret_found->lost;
	int rc;

	while ((rc = sc_find_row(log, state, offset, ret_found, err)) == 1 && lost->to.offset &&
	       (accepted ? sc_hole_accepted(log, lost->from.rows, lost->to.rows) : lost->absent))
		offset = lost->to.offset;
	return rc;
}

static int refuse_lost(const struct sc_log *log, const struct sc_found *found, struct sc_err *err)
{
	return sc_hole_error(log, found->lost.from.offset, found->lost.to.offset, err);
}

int sc_log_locate(struct sc_log *log, uint64_t offset, struct sc_log_point *ret_point,
		  struct sc_err *err)
{
	struct sc_state state;
	struct sc_found found = { .offset = 0 };
	int rc = sc_index_now(log, &state, err);

	if (rc == 0)
		rc = sc_find_held(log, &state, MAX(offset, state.floor), true, &found, err);
	if (rc == 1 && found.lost.to.offset &&
	    found.offset > MAX(found.lost.from.offset, state.floor))
		return refuse_lost(log, &found, err);
	if (rc == 1)
		*ret_point = (struct sc_log_point){ found.offset, found.rows, found.bytes,
						    found.block.appended_us };
	else if (rc == 0)
		*ret_point = sc_state_end(&state);
	return rc;
}

/* The first row of SEGMENT from LOW on that is not older than WHEN. 1, 0. */
static int time_in_segment(struct sc_log *log, const struct sc_sealed *segment, int64_t when_us,
			   uint64_t low, uint64_t *ret_offset, struct sc_err *err)
{
	struct sc_segment_place place = { .offset = 0 };
	struct sc_tier *tier = NULL;
	int rc = sc_tier_open(log, segment->first, segment->last, &tier, err);

	if (rc == 0)
		rc = sc_hole_advise_repair(
			log, sc_segment_find_time(tier->segment, when_us, &place, err), err);
	if (rc == 1 && place.offset < low)
		rc = sc_segment_find(tier->segment, low, &place, err);
	if (rc == 1)
		*ret_offset = place.offset;
	sc_tier_close(tier);
	return rc;
}

/*
 * The first row at or after WHEN among the sealed ones from *LOW on: 1 and its offset, or 0: they
 * all are older, and *LOW is behind them. Times rise with offsets: the index tells which segment,
 * without opening any.
 */
static int time_in_segments(struct sc_log *log, const struct sc_state *state, int64_t when_us,
			    uint64_t *low, uint64_t *ret_offset, struct sc_err *err)
{
	struct sc_sealed *items = NULL;
	struct sc_found found = { .offset = 0 };
	size_t count = 0, from;
	struct sc_segments_range range;
	int rc = sc_segments_around(log, when_us, *low, &range, err);

	if (rc == 0)
		rc = sc_segments_list(log, range, &items, &count, err);
	if (rc < 0)
		return rc;
	from = SC_SEARCH(i, count, items[i].last_us >= when_us && items[i].last >= *low);
	if (from)
		*low = MAX(*low, items[from - 1].next);
	if (from < count && items[from].first_us < when_us) {
		rc = time_in_segment(log, &items[from], when_us, *low, ret_offset, err);
		if (rc == SC_E_NOLOG && sc_hole_read(log, items[from].last, 0, NULL) == SC_E_DATA)
			rc = sc_tier_missing(log, items[from].first, items[from].last, err);
	} else if (from < count) {
		/* All of it is late enough, and so may be lost rows before it. */
		rc = sc_find_row(log, state, *low, &found, err);
		if (rc == 1 && found.lost.absent)
			rc = refuse_lost(log, &found, err);
		if (rc == 1)
			*ret_offset = found.offset;
	}
	free(items);
	return rc;
}

/* The sparse entries hold times, and times rise with offsets: halve the range of offsets. */
static int time_in_journals(struct sc_log *log, const struct sc_state *state, int64_t when_us,
			    uint64_t low, uint64_t *ret_offset, struct sc_err *err)
{
	struct sc_found found = { .offset = 0 };
	uint64_t high = state->next;
	int rc;

	/*
	 * invariant: every row below LOW is older than WHEN; the row found at HIGH is not, or
	 * HIGH is the frontier
	 */
	while (low < high) {
		uint64_t mid = low + (high - low) / 2;

		rc = sc_find_row(log, state, mid, &found, err);
		if (rc < 0)
			return rc;
		if (rc == 1 && found.block.appended_us < when_us)
			low = found.offset + 1;
		else
			high = mid;
	}
	/* LOW may lie in a gap: name the row itself */
	if (low < state->next) {
		rc = sc_find_row(log, state, low, &found, err);
		if (rc < 0)
			return rc;
		if (rc == 1 && found.lost.to.offset)
			return refuse_lost(log, &found, err);
		if (rc == 1)
			low = found.offset;
	}
	*ret_offset = low;
	return 0;
}

int sc_log_offset_at(struct sc_log *log, int64_t when_us, uint64_t *ret_offset, struct sc_err *err)
{
	struct sc_state state;
	uint64_t low;
	int rc;

	for (int i = 0;; i++) {
		rc = sc_settings_check(log, err); /* the search needs every correction */
		if (rc >= 0)
			rc = sc_index_now(log, &state, err);
		if (rc < 0)
			return rc;
		low = state.floor;
		if (state.last_us < when_us || state.rows == state.floor_rows) {
			*ret_offset = state.next;
			return 0;
		}
		rc = time_in_segments(log, &state, when_us, &low, ret_offset, err);
		if (rc != SC_E_NOLOG || i == TRIES)
			break;
	}
	if (rc != 0)
		return rc == 1 ? 0 : sc_mount_or_stale(log, rc, err);
	return time_in_journals(log, &state, when_us, low, ret_offset, err);
}

int sc_log_count_from(struct sc_log *log, uint64_t from, uint64_t *ret_rows, struct sc_err *err)
{
	struct sc_state state;
	struct sc_found found = { .offset = 0 };
	int rc = sc_index_now(log, &state, err);

	if (rc < 0)
		return rc;
	if (from < state.floor)
		from = state.floor;
	rc = sc_find_row(log, &state, from, &found, err);
	if (rc < 0)
		return rc;
	*ret_rows = rc == 1 ? state.rows - found.rows : 0;
	return 0;
}

int sc_log_idle_since(struct sc_log *log, int64_t *ret_us, struct sc_err *err)
{
	char path[PATH_MAX];
	struct sc_state state;
	int rc = sc_index_now(log, &state, err);

	if (rc < 0)
		return rc;
	sc_journal_path(log, state.journal, path);
	*ret_us = sc_time_or_mtime(sc_state_latest_us(log, &state), path);
	return 0;
}
