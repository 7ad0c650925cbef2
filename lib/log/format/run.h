/*
 * log/format/run.h: consecutive rows as "[offset,msg]" lines, the unit that every tier returns.
 *
 * Owns      nothing; a run borrows its lines.
 * Units     offsets count rows from 1; times in us since 1970 UTC.
 * Errors    none.
 * Safety    any thread.
 * Source    man/sc-format.5.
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
	/* Only on request: `lines` is a zstd frame of them, from any commits, and then their table. */
	bool compressed;
	uint32_t table;          /* its length (log/format/segment_table.h) */
	int64_t first_us;        /* the time of the first row; appended_us is the last one's */
};

/* Drop the rows below OFFSET; those from END on. If none is left, only rows = 0 is meaningful. */
void sc_run_drop(struct sc_run *rest, uint64_t offset);
void sc_run_truncate(struct sc_run *run, uint64_t end);
/* Moves whole lines within MAX_BYTES (0: all), or one longer line, off the front of REST. */
void sc_run_take(struct sc_run *rest, size_t max_bytes, struct sc_run *ret_run);
/* The length of the LINES before the first one at or after OFFSET, by a binary search. */
size_t sc_run_bytes_before(struct sc_span lines, uint64_t offset);
/* The offset of the row that has N rows before it; N is below run->rows. */
uint64_t sc_run_offset(const struct sc_run *run, uint64_t n);

#endif
