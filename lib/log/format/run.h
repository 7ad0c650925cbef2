/*
 * log/format/run.h: consecutive rows as "[offset,msg]" lines, the unit that every tier returns.
 *
 * Owns      nothing; a run borrows its lines.
 * Units     offsets count rows from 1; times in us since 1970 UTC.
 * Errors    none.
 * Safety    any thread.
 * Source    man/sc-log.5.
 */
#ifndef SC_LOG_FORMAT_RUN_H
#define SC_LOG_FORMAT_RUN_H

#include "base/bytes.h"

#define SC_BLOCK_BODY_MAX (256u << 10)  /* a commit over this becomes more blocks */
#define SC_MESSAGE_MAX (64u << 20)      /* hard limit of one message; a log's own limit is a setting */

struct sc_run {
	struct sc_span lines;    /* whole lines, each ending in LF, from one commit */
	uint64_t first, last;    /* offsets of the first and last line */
	uint64_t rows;
	int64_t appended_us;     /* of all of them */
};

#endif
