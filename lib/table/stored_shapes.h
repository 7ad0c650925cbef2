/*
 * table/stored_shapes.h: gives an inference the shapes in a segment's index, in place of its rows.
 *
 * Safety    the reader's thread; the structure must not move after sc_stored_shapes_init.
 * Source    json/shapes.h.
 */
#ifndef SC_TABLE_STORED_SHAPES_H
#define SC_TABLE_STORED_SHAPES_H

#include "json/schema_import.h"
#include "log/format/segment.h"

struct sc_stored_shapes {
	struct sc_segment_skip skip; /* for sc_history_skip */
	/* private */
	const struct sc_schema_infer *infer;
	uint64_t from;
	uint64_t first, last; /* of the current segment */
	struct sc_bytes text; /* its shapes; empty if it must be read */
	struct sc_json_walk rest;
};

/* INFER is about to get every row from offset FROM on. */
void sc_stored_shapes_init(struct sc_stored_shapes *shapes, const struct sc_schema_infer *infer, uint64_t from);
void sc_stored_shapes_done(struct sc_stored_shapes *shapes);
/* The next shape of the skipped rows in [FROM, END). */
bool sc_stored_shapes_next(struct sc_stored_shapes *shapes, uint64_t from, uint64_t end, uint64_t *ret_offset,
			   struct sc_json *ret_row);

#endif
