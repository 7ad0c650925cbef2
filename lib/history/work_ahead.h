/*
 * history/work_ahead.h: runs --where and --filter on the frames that are decoded ahead of a replay.
 *
 * Owns      nothing. The structure must not move, and must outlast the sc_ahead that it serves.
 * Errors    none. A row that would cause an error or a warning gets no verdict or note, so the reader
 *           runs the program itself, and reports in the order of the rows.
 * Safety    the threads of base/pool.h only read the structure.
 */
#ifndef SC_HISTORY_WORK_AHEAD_H
#define SC_HISTORY_WORK_AHEAD_H

#include "history/replay.h"
#include "log/format/ahead.h"

struct sc_work_ahead {
	struct sc_jq *where, *filter; /* each is NULL unless it runs ahead */
	int64_t began_us;             /* by the monotonic clock */
};

/* Makes AHEAD mark its rows with the verdicts and notes of json/jq/stored.h, if REPLAY can use any. */
void sc_work_ahead_init(struct sc_work_ahead *work, const struct sc_replay *replay,
			struct sc_ahead *ahead);

#endif
