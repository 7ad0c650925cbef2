/* repeats.c: see log/intake/repeats.h. */
#include "log/intake/repeats.h"

#include <inttypes.h>
#include <sys/param.h>
#include <xxhash.h>

void sc_repeats_note(struct sc_repeats *r, uint64_t position, uint64_t offset, struct sc_span msg)
{
	if (!r->first)
		r->first = offset;
	r->lines[offset % SC_REPEATS_MAX].offset = offset;
	r->lines[offset % SC_REPEATS_MAX].hash = XXH3_64bits(msg.data, msg.len);
	if (offset - 1 > position) {
		const size_t at = r->gap_count++ % SC_REPEATS_MAX;

		r->gaps[at].first = position + 1;
		r->gaps[at].last = offset - 1;
	}
}

bool sc_repeats_may_be_restart(const struct sc_repeats *r, uint64_t first, uint64_t last)
{
	return r->first > MAX(first, 1) || r->first == last;
}

static bool is_in_gap(const struct sc_repeats *r, uint64_t offset)
{
	for (size_t i = 0; i < r->gap_count && i < SC_REPEATS_MAX; i++)
		if (offset >= r->gaps[i].first && offset <= r->gaps[i].last)
			return true;
	return false;
}

int sc_repeats_check(struct sc_repeats *r, uint64_t position, uint64_t offset, struct sc_span msg,
		     const char *tried, struct sc_err *err)
{
	const size_t at = offset % SC_REPEATS_MAX;

	if (r->lines[at].offset == offset && r->lines[at].hash != XXH3_64bits(msg.data, msg.len)) {
		sc_err_set(err, SC_E_DATA, tried,
			   "offset %" PRIu64
			   " came before with another message, and only that first line is stored",
			   offset);
		return sc_err_next(
			err, "print one line for each row, as with --filter '[.data[]]'; %s",
			r->unnests ? "then begin a new log, since this one has a part of that row"
				   : "to store each element as a row, begin a new log with sc-log "
				     "append --unnest");
	}
	if (r->refuse || is_in_gap(r, offset)) {
		sc_err_set(err, SC_E_DATA, tried,
			   "its offset is %" PRIu64 ", and %" PRIu64 " came before it", offset,
			   position);
		return sc_err_next(err,
				   "sort the input by offset; another run would skip this line, "
				   "so if its row is missing, store it with only --pairs");
	}
	sc_repeats_note(r, position, offset, msg);
	return 0;
}
