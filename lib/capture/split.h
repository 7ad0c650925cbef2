/*
 * capture/split.h: --split, which divides a frame into messages.
 *
 * Owns      nothing; parts point into the frame.
 */
#ifndef SC_CAPTURE_SPLIT_H
#define SC_CAPTURE_SPLIT_H

#include "capture/capture.h"

/* Appends the bytes that TEXT, the argument of the option, stands for; or SC_E_USAGE. */
int sc_split_parse(const char *text, struct sc_bytes *separator, struct sc_err *err);

/* BINARY is false once the frame is decompressed. In opaque bytes, the separator would be data. */
static inline bool sc_split_applies(const struct sc_capture_options *o, bool binary)
{
	const bool is_text = !binary || (o->rows.binary == SC_BINARY_TEXT && o->codec == SC_CODEC_NONE);

	return o->separator.len && is_text;
}

/* Removes the next nonempty part from *REST. The result is empty after the last one. */
struct sc_span sc_split_next(struct sc_span *rest, struct sc_span separator);

#endif
