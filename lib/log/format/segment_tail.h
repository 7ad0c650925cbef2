/* log/format/segment_tail.h: for readers that need only the end of a segment, where its index is. */
#ifndef SC_LOG_FORMAT_SEGMENT_TAIL_H
#define SC_LOG_FORMAT_SEGMENT_TAIL_H

#include "log/format/segment.h"

#define SC_SEGMENT_TAIL_MIN (1U << 10)

/* As sc_segment_open, but the first read is of TAIL_BYTES, which is at least SC_SEGMENT_TAIL_MIN. */
int sc_segment_open_tail(const struct sc_segment_source *source, size_t tail_bytes,
			 struct sc_segment **ret_segment, struct sc_err *err);
/* The size of its index and seek table. */
size_t sc_segment_tail_bytes(const struct sc_segment *segment);
/* Finds the array that json/shapes.h describes. INFO is that of an open segment, and not a copy. */
bool sc_segment_shapes(const struct sc_segment_info *info, struct sc_json *ret_shapes);

#endif
