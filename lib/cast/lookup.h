/*
 * cast/lookup.h: finds the offset at which sc_since or sc_tail begins (sc-wire(7), LOOKUPS).
 *
 * Owns      nothing.
 * Errors    those of reading the log's index and segments.
 */
#ifndef SC_CAST_LOOKUP_H
#define SC_CAST_LOOKUP_H

#include "cast/wire/target.h"
#include "history/feed.h"

struct sc_lookup {
	uint64_t start, end; /* the first matching row in the log; the log's end at that moment */
	bool older;          /* removed rows may match too; `seek` finds them in an archive */
	int64_t removed_us;  /* for sc_since: the time of the newest removed row; 0: not known */
	struct sc_feed_seek seek;
	bool has_fallback;     /* if the archive cannot be read, the client gets the log's result */
	struct sc_err failure; /* then: why, for the server to report */
};

int sc_lookup_log(struct sc_log *log, const struct sc_target *target, struct sc_lookup *ret_lookup,
		  struct sc_err *err);

#endif
