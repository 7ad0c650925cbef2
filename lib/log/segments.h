/*
 * log/segments.h: parts of a log's list of segments, at a cost that does not depend on its length.
 *
 * A log with more than SC_SEGMENTS_SHARE segments is large, and routine work on it reads neither the
 * whole list nor the whole directory. A handle without the index has to read the files.
 *
 * Owns      nothing; the caller frees each array.
 * Units     as log/log.h; times are corrected.
 * Errors    as log/log.h.
 * Safety    the thread of the log's handle.
 * Source    man/sc-log.5, "LARGE LOGS".
 */
#ifndef SC_LOG_SEGMENTS_H
#define SC_LOG_SEGMENTS_H

#include "log/log.h"

#define SC_SEGMENTS_SHARE 4096

/* The segments with a row at or above FROM that begin below END: the first LIMIT of them. */
struct sc_segments_range {
	uint64_t from, end;
	size_t limit;
};
#define SC_SEGMENTS_FROM(from, limit) ((struct sc_segments_range){ from, UINT64_MAX, limit })
#define SC_SEGMENTS_BELOW(end) ((struct sc_segments_range){ 0, end, SIZE_MAX })

int sc_segments_list(struct sc_log *log, struct sc_segments_range range,
		     struct sc_sealed **ret_items, size_t *ret_count, struct sc_err *err);
/* Where the newest SC_SEGMENTS_SHARE segments of a large log begin; 0 for another log. */
int sc_segments_recent(struct sc_log *log, uint64_t *ret_from, struct sc_err *err);
/* A range with the first segment that reaches both WHEN and the offset LOW, and the one before. */
int sc_segments_around(struct sc_log *log, int64_t when_us, uint64_t low,
		       struct sc_segments_range *ret_range, struct sc_err *err);

struct sc_segments_total {
	struct sc_sealed sum; /* as if they were one segment */
	uint64_t count;
	bool has_holes; /* rows are lost before or between them */
};
/* 1 for a large log; otherwise 0, and no result. */
int sc_segments_total(struct sc_log *log, struct sc_segments_total *ret_total, struct sc_err *err);

/*
 * A large log is tidy while its directory of segments is known to match the index: no file is missing
 * or left over. Whoever holds the seal lock marks it so, and any change to either of them ends that.
 */
bool sc_segments_are_tidy(struct sc_log *log);
/* Unless the directory has changed since it was LISTED. A failure only costs the next run a listing. */
struct stat;
void sc_segments_mark_tidy(struct sc_log *log, const struct stat *listed);
/* Before changing a tidy log: a descriptor that collects the names that anyone changes; otherwise -1. */
int sc_segments_watch(struct sc_log *log);
/* Marks the log as tidy again if all those names match the index. Closes the descriptor. */
void sc_segments_keep_tidy(struct sc_log *log, int *watch_fd);

#endif
