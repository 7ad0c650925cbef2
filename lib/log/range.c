/* range.c: offsets and times to a range of rows. */
#include "log/range.h"

#include "log/log_internal.h"
#include "log/reader.h"

int sc_range_resolve(const struct sc_range *range, struct sc_log *log, bool follow,
		     uint64_t *ret_from, uint64_t *ret_end, struct sc_err *err)
{
	struct sc_log_state state;
	uint64_t from = range->from, end, at;
	int rc = sc_log_state(log, &state, err);

	if (rc < 0)
		return rc;
	end = follow ? UINT64_MAX : state.next_offset;
	if (range->to_given && range->to < end)
		end = range->to + 1;
	if (!from)
		from = state.first_offset;
	if (range->since_given) {
		rc = sc_log_offset_at(log, range->since_us, &at, err);
		if (rc < 0)
			return rc;
		if (at > from)
			from = at;
	}
	if (range->until_given) {
		rc = sc_log_offset_at(log, range->until_us, &at, err);
		if (rc < 0)
			return rc;
		if (at < end && (at < state.next_offset || !follow))
			end = at;
	}
	*ret_from = from;
	*ret_end = end;
	return 0;
}

/* SC_E_DATA if OFFSET is among lost rows with gaps, so that the count from it is an estimate. */
static int check_counted(struct sc_log *log, uint64_t offset, struct sc_err *err)
{
	struct sc_found found = { .offset = 0 };
	const struct sc_log_point *from = &found.lost.from, *to = &found.lost.to;
	struct sc_state state;
	int rc = sc_index_now(log, &state, err);

	if (rc == 0)
		rc = sc_find_row(log, &state, offset, &found, err);
	if (rc == 1 && to->offset - from->offset != to->rows - from->rows)
		return sc_hole_error(log, from->offset, to->offset, err);
	return rc < 0 ? rc : 0;
}

int sc_range_last(struct sc_log *log, uint64_t count, uint64_t *ret_from, struct sc_err *err)
{
	struct sc_log_state state;
	uint64_t low, high, rows;
	int rc = sc_log_state(log, &state, err);

	if (rc < 0)
		return rc;
	low = state.first_offset;
	high = state.next_offset;
	if (count < high - low && state.rows == high - low) {
		*ret_from = high - count; /* no gaps */
		return 0;
	}
	/* the highest offset that still has COUNT rows at or above it */
	low = state.floor;
	count = count < state.rows ? count : state.rows;
	while (low < high) {
		uint64_t mid = high - (high - low) / 2;

		rc = sc_log_count_from(log, mid, &rows, err);
		if (rc < 0)
			return rc;
		if (rows >= count)
			low = mid;
		else
			high = mid - 1;
	}
	rc = check_counted(log, low, err);
	if (rc == 0)
		*ret_from = low;
	return rc;
}

int sc_range_check_earliest(struct sc_log *log, struct sc_err *err)
{
	struct sc_state state, after;
	struct sc_found found;
	uint64_t first;
	int rc = sc_index_now(log, &state, err);

	if (rc < 0)
		return rc;
	first = state.first ? state.first : state.next;
	if (state.floor >= first)
		return 0;
	rc = sc_find_row(log, &state, state.floor, &found, err);
	if (rc == 0 || (rc == 1 && found.offset >= first))
		return 0;
	if (sc_index_now(log, &after, NULL) == 0 &&
	    (after.floor >= first || after.first != state.first))
		return 0; /* trimmed or repaired during the search, which is no loss */
	return rc < 0 ? rc : sc_hole_error(log, found.offset, first, err);
}

int sc_range_check(const struct sc_range *range, const char *tried, struct sc_err *err)
{
	if (range->to_given && range->to < range->from)
		return sc_err_set(err, SC_E_USAGE, tried, "--to is before --from");
	if (range->since_given && range->until_given && range->until_us < range->since_us)
		return sc_err_set(err, SC_E_USAGE, tried, "--until is before --since");
	return 0;
}

int64_t sc_range_trimmed_us(struct sc_log *log)
{
	const bool is_known = sc_settings_check(log, NULL) == 0 && log->settings.floor_us &&
			      sc_range_check_earliest(log, NULL) == 0;

	return is_known ? log->settings.floor_us : 0;
}
