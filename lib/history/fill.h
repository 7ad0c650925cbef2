/*
 * history/fill.h: the rows that another recording of a feed adds to a log's outages.
 *
 * It only inserts. What it inserts for an outage depends on the two recordings alone, and not on the
 * selection, so consecutive periods add up to the whole.
 *
 * Owns      its memory until sc_fill_free, and neither the histories nor the program.
 * Errors    those of history/source.h and history/outages.h, for either recording.
 * Safety    the histories' thread.
 * Source    man/sc-catchup.1, "FILLING OUTAGES".
 */
#ifndef SC_HISTORY_FILL_H
#define SC_HISTORY_FILL_H

#include "history/source.h"
#include "log/report/outages.h"

struct sc_fill_options {
	const struct sc_replay *replay; /* of the first log alone */
	struct sc_source own,
		other;     /* names and histories; the former is a second handle on that log */
	struct sc_jq *key; /* or NULL: messages are compared by their bytes */
};

/* Before the replay is positioned. It may move the start of RANGE back, to rows whose times it raises. */
int sc_fill_new(const struct sc_fill_options *options, struct sc_range *range,
		struct sc_fill **ret_fill, struct sc_err *err);
void sc_fill_free(struct sc_fill *fill);

/* 1 with the next selected row that precedes the first log's current one, or its end; otherwise 0. */
int sc_fill_next(struct sc_fill *fill, const struct sc_source **ret_row, struct sc_err *err);
/* Then: raises the time of that current row if necessary, and returns whether it is selected. */
bool sc_fill_passes(struct sc_fill *fill, struct sc_source *first);
/* Takes the next period that remains before ROW, which is either of those, or NULL at the range's end. */
bool sc_fill_next_outage(struct sc_fill *fill, const struct sc_source *row,
			 struct sc_outage *ret_outage);
/* ROW, which followed those periods, was printed. */
void sc_fill_printed(struct sc_fill *fill, const struct sc_source *row);
/* 1 if a restore of the first log skipped the offsets [FIRST, NEXT) inside an outage; otherwise 0. */
int sc_fill_covers_gap(struct sc_fill *fill, uint64_t first, uint64_t next, struct sc_err *err);
/* After the replay: reports what was filled and what remains. SC_E_REFUSED: see --contiguous.
 * If it WAS_STOPPED, only periods before the last printed row count, and they cause no error. */
int sc_fill_report(struct sc_fill *fill, bool was_stopped, struct sc_err *err);

#endif
