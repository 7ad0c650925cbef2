/*
 * cast/wire/lines.h: the blocks of a replay or a live burst, as a client reads them.
 *
 * Owns      a decoder's buffers, of about 3 MiB at most, until sc_lines_done.
 * Units     sizes in bytes; offsets count rows from 1.
 * Errors    SC_E_PROTOCOL, SC_E_NOMEM.
 * Safety    one thread; any bytes are safe input. A zeroed decoder is valid.
 * Source    man/sc-wire.7, "BLOCKS".
 */
#ifndef SC_CAST_WIRE_LINES_H
#define SC_CAST_WIRE_LINES_H

#include "cast/wire/envelope.h"
#include "log/format/segment_table.h"

#define SC_LINES_MAX (256u << 10)                     /* of one block, after decompression */
#define SC_LINES_MESSAGE_MAX (SC_LINES_MAX + 4096u) /* zstd can expand its input */

struct sc_lines_decoder {
	struct ZSTD_DCtx_s *zstd;
	char *buffer;
	struct sc_bytes timed, table;
	struct sc_segment_commit *commits;
	size_t commit_cap;
};

/* What ends the body of a block with times, after its table. */
#define SC_LINES_TRAILER 24
void sc_lines_put_trailer(char ret_trailer[SC_LINES_TRAILER], const struct sc_run *run);
/* For a MESSAGE that sc_envelope_is. */
bool sc_lines_are_timed(struct sc_span message);
bool sc_lines_are_compressed(struct sc_span message);

/*
 * The lines of the block MESSAGE, with the bytes that single frames would have had. They are
 * [offset,time,msg] if it has times, and the last one ends with LF.
 * They borrow from MESSAGE, or from the decoder until its next use.
 */
int sc_lines_decode(struct sc_lines_decoder *decoder, struct sc_span message, struct sc_span *ret_lines,
		    struct sc_err *err);
void sc_lines_done(struct sc_lines_decoder *decoder);
/* The leading LINES, at most MAX_ROWS, that are [offset,...] for consecutive offsets from FIRST. */
struct sc_run sc_lines_consecutive(struct sc_span lines, uint64_t first, uint64_t max_rows);

#endif
