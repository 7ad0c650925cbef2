/*
 * text/encoding.h: recognizes input that is not UTF-8 text by its first bytes.
 *
 * Safety    any bytes are safe input. No JSON text matches.
 */
#ifndef SC_TEXT_ENCODING_H
#define SC_TEXT_ENCODING_H

#include <iconv.h>

#include "base/bytes.h"

#define SC_UTF8_BOM "\xef\xbb\xbf"

struct sc_encoding {
	const char *name; /* completes "it is ...": "UTF-16", "gzip-compressed" */
	const char *hint; /* how to convert it, in a pipeline */
	/* MARKED is UTF-16 or UTF-32 with a byte order mark. */
	enum { SC_ENCODING_OTHER, SC_ENCODING_MARKED, SC_ENCODING_GZIP, SC_ENCODING_ZSTD, SC_ENCODING_PARQUET } format;
};

/* NULL if START may be the beginning of UTF-8 text. */
const struct sc_encoding *sc_encoding_detect(struct sc_span start);
/* A converter to UTF-8, for iconv_close. NULL unless the encoding is MARKED and the system has one. */
iconv_t sc_encoding_open(const struct sc_encoding *encoding);
/* Appends TEXT to OUT, which has room, as UTF-8. Returns how many bytes were valid. */
size_t sc_encoding_transcode(iconv_t from, struct sc_span text, struct sc_bytes *out);

static inline struct sc_span sc_encoding_skip_bom(struct sc_span text)
{
	return text.len >= 3 && memcmp(text.data, SC_UTF8_BOM, 3) == 0 ? sc_span_skip(text, 3) : text;
}

#endif
