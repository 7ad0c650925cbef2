/* cast/lookup.c: see cast/lookup.h. */
#include "cast/lookup.h"

#include "log/range.h"
#include "log/seal/damage.h"

static int by_time(struct sc_log *log, const struct sc_log_state *state, int64_t since_us,
		   struct sc_lookup *l, struct sc_err *err)
{
	l->removed_us = sc_range_trimmed_us(log);
	l->older = state->rows_before && (!state->rows || since_us <= state->first_us) &&
		   !sc_range_excludes(since_us, l->removed_us);
	l->seek = (struct sc_feed_seek){ .by = SC_FEED_BY_TIME, .time_us = since_us };
	return sc_log_offset_at(log, since_us, &l->start, err);
}

static int by_count(struct sc_log *log, const struct sc_log_state *state, uint64_t count,
		    struct sc_lookup *l, struct sc_err *err)
{
	uint64_t all = state->rows_before + state->rows;

	l->older = state->rows_before && count > state->rows;
	l->seek = (struct sc_feed_seek){ .by = SC_FEED_BY_ROW,
					 .row = count < all ? all - count : 0 };
	if (count >= state->rows) /* they include the rows of lost files before the first offset */
		l->start = sc_range_check_earliest(log, NULL) == SC_E_DATA ? state->floor
									   : state->first_offset;
	else if (state->rows == state->next_offset - state->first_offset)
		l->start = state->next_offset - count; /* exact even while others append */
	else
		return sc_range_last(log, count, &l->start, err);
	return 0;
}

int sc_lookup_log(struct sc_log *log, const struct sc_target *target, struct sc_lookup *ret_lookup,
		  struct sc_err *err)
{
	struct sc_lookup l = { 0 };
	struct sc_log_state state;
	int rc = sc_log_state(log, &state, err);

	if (rc == 0)
		rc = target->tail ? by_count(log, &state, target->tail, &l, err)
				  : by_time(log, &state, target->since_us, &l, err);
	if (rc == SC_E_DATA && err && err->first) /* the client retries until it is repaired */
		sc_damage_hint(log, SC_RETAIN_LOCAL, err->first, err->last + 1);
	if (rc < 0)
		return rc;
	l.end = state.next_offset > l.start ? state.next_offset : l.start;
	l.seek.log_start = l.start;
	*ret_lookup = l;
	return 0;
}
