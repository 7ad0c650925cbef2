/*
 * history/outages.h: the outages (log/report/outages.h) of a history, and those that a replay crossed.
 *
 * Errors    as history/history.h; SC_E_DATA if a line is damaged.
 * Safety    the history's thread.
 * Source    man/sc-catchup.1, "OUTAGES".
 */
#ifndef SC_HISTORY_OUTAGES_H
#define SC_HISTORY_OUTAGES_H

#include "history/outage_queue.h"
#include "history/replay.h"
#include "log/report/outage_tail.h"

#define SC_OUTAGES_NO_RECORD \
	"the log has no record of outages, so messages may be missing without one; only sc-capture --log " \
	"and sc-log copy record them"

struct sc_source_outages {
	struct sc_outage_queue queue;
	struct sc_outage_tail tail;
};

/* A reader's warnings, about the log or stream NAME. The second is false if there is nothing to report. */
void sc_outage_describe(const struct sc_outage *outage, const char *name, struct sc_err *ret_warning);
bool sc_outages_describe_counts(const struct sc_outage_counts *counts, const char *name,
				struct sc_err *ret_warning);

/* Once its range is set: gives a source its `outages`, if the replay prints them or warns as it follows. */
int sc_source_open_outages(struct sc_source *source, struct sc_err *err);
/* After each read of a follower: adds the new ones. */
int sc_source_update_outages(struct sc_source *source, struct sc_err *err);
void sc_source_close_outages(struct sc_source *source);
/* The time at which the range of a finished source has ended, or 0 if an offset has ended it. */
int64_t sc_source_until_us(const struct sc_source *source);

/* Into LINES, ordered by time. */
int sc_history_outages(struct sc_history *history, struct sc_bytes *lines, struct sc_err *err);

/*
 * After a replay that neither follows nor prints outages: one warning for each source that lacks
 * messages in what was read. With CONTINUES, as from a cursor, an outage just before the first row counts.
 */
void sc_history_warn_of_outages(const struct sc_replay *replay, bool continues);
/* The same after a stop, for the rows that were printed, up to offset LIMIT. */
void sc_history_warn_of_passed_outages(const struct sc_replay *replay, uint64_t limit,
				       bool continues);

#endif
