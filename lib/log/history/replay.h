/*
 * log/history/replay.h: write the rows of a history to a descriptor, filtered, paced or followed.
 *
 * Owns      nothing after the call.
 * Errors    those of the history, the filter and log/history/gaps.h; SC_E_IO with EPIPE when the
 *           reader leaves. The rows before an error are written.
 * Safety    the history's thread; it blocks.
 * Source    man/sc-log.1, man/sc-catchup.1.
 */
#ifndef SC_LOG_HISTORY_REPLAY_H
#define SC_LOG_HISTORY_REPLAY_H

#include "json/line.h"
#include "log/follow.h"
#include "log/history/history.h"

struct sc_replay {
	const struct sc_range *range; /* as requested */
	uint64_t from, end;           /* as passed to sc_history_begin */
	uint64_t count;               /* end after this many rows; 0: no limit */
	bool payload, times;          /* write msg or [offset,time,msg] instead of the line */
	bool contiguous;              /* an offset gap is an error instead of a warning */
	double speed;                 /* of the append times; 0: no pacing */
	struct sc_follow *follow;     /* wait for more rows; may be NULL */
	int out_fd;                   /* errors call it standard output */
	int stop_fd;                  /* readable once STOP returns true */
	void *arg;                    /* of STOP and FILTER */
	bool (*stop)(void *arg);      /* true ends the replay with 0 */
	int (*filter)(void *arg, const struct sc_line *row, struct sc_err *err); /* 1 keeps; may be NULL */
	void (*warn)(const struct sc_err *gap);
};

int sc_replay_run(struct sc_history *history, const struct sc_replay *o, struct sc_err *err);

#endif
