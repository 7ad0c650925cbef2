/*
 * log/range.h: --from --to --since --until: which rows, the same in every program.
 *
 * Owns      nothing.
 * Units     offsets count rows from 1; times in us since 1970 UTC.
 * Errors    SC_E_REFUSED for an offset that is not held or ahead; SC_E_USAGE for a clash.
 * Safety    one thread.
 * Source    man/sc-log.1.
 */
#ifndef SC_LOG_RANGE_H
#define SC_LOG_RANGE_H

#include "cli/opt.h"
#include "log/log.h"

struct sc_range {
	bool from_given, to_given, since_given, until_given;
	uint64_t from, to;        /* 0 = earliest; both are inclusive */
	int64_t since_us, until_us;
};

/* SC_E_USAGE if it ends before it begins. */
int sc_range_check(const struct sc_range *range, const char *tried, struct sc_err *err);
/*
 * The first offset and the one behind the last, as the log is now: "until the end" means the end
 * as it was at the start. With FOLLOW an end that was not given is UINT64_MAX.
 */
int sc_range_resolve(const struct sc_range *range, struct sc_log *log, bool follow, uint64_t *ret_from,
		     uint64_t *ret_end, struct sc_err *err);
/* The offset of the COUNTth row from the end (the earliest if there are fewer). */
int sc_range_last(struct sc_log *log, uint64_t count, uint64_t *ret_from, struct sc_err *err);
/* SC_E_DATA if rows before the first one held were lost rather than trimmed. */
int sc_range_check_earliest(struct sc_log *log, struct sc_err *err);
/* The time of the newest trimmed row, or 0 if that is not known. */
int64_t sc_range_trimmed_us(struct sc_log *log);
/* Whether rows up to REMOVED_US, which may be unknown, are all older than SINCE. */
static inline bool sc_range_excludes(int64_t since_us, int64_t removed_us)
{
	return removed_us && removed_us < since_us;
}

#endif
