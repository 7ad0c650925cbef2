/* history/replay_report.h: what a replay reports about its jq programs. */
#ifndef SC_HISTORY_REPLAY_REPORT_H
#define SC_HISTORY_REPLAY_REPORT_H

#include "history/replay.h"

/* Call it once the sources are initialized. It fails a merge in which --time-from finds no time. */
int sc_replay_check_times(const struct sc_replay *o, struct sc_err *err);

/* For -v: whether each program runs on the fast path, and at the end, what --where has skipped. */
void sc_replay_report_paths(const struct sc_replay *o);
void sc_replay_report_totals(const struct sc_replay *o);

#endif
