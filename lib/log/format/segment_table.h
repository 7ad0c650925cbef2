/*
 * log/format/segment_table.h: the commits of a frame: how many rows each has in it, and when they were appended.
 *
 * Owns      nothing.
 * Units     sizes in bytes; times in us since 1970 UTC.
 * Errors    SC_E_NOMEM.
 * Safety    any thread; any bytes are safe input.
 * Source    man/sc-format.5, "Commits of a frame". A block with times has the same table (man/sc-wire.7).
 */
#ifndef SC_LOG_FORMAT_SEGMENT_TABLE_H
#define SC_LOG_FORMAT_SEGMENT_TABLE_H

#include "log/format/segment.h"

#define SC_SEGMENT_TABLE_HEAD 9 /* of its skippable frame, with the byte that says whether it is compressed */

struct sc_segment_commit {
	uint64_t first, last;     /* filled by who reads the lines */
	int64_t appended_us;
	uint32_t rows;
	uint32_t end;             /* where its last line ends among the frame's */
};

/* How long the plain form can be. */
size_t sc_segment_table_max(uint64_t rows);
/* Appends the skippable frame of an uncompressed table to OUT. */
int sc_segment_table_write(const struct sc_segment_commit *commits, size_t count, struct sc_bytes *out);

struct sc_segment_table_reader {
	struct ZSTD_DCtx_s *dctx;
	struct sc_bytes *plain;            /* scratch */
	struct sc_segment_commit *commits; /* with room for the frame's rows */
};
/*
 * DATA is the skippable frame of FRAME, of which only `table`, `rows` and the times are used. Returns the number
 * of commits, 0 if it is not the table of such a frame, or an error.
 */
int sc_segment_table_read(const struct sc_segment_table_reader *reader, const struct sc_segment_frame *frame,
			  const char *data);

#endif
