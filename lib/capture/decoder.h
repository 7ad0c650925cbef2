/*
 * capture/decoder.h: decompresses messages, each on its own, up to a size limit.
 *
 * Errors    SC_E_DATA: the message is corrupt or too large; the decoder stays usable.
 */
#ifndef SC_CAPTURE_DECODER_H
#define SC_CAPTURE_DECODER_H

#include "base/bytes.h"
#include "base/err.h"

enum sc_codec { SC_CODEC_NONE, SC_CODEC_GZIP, SC_CODEC_DEFLATE, SC_CODEC_ZSTD };

struct sc_decoder;

/* DICTIONARY is a path, or NULL. */
int sc_decoder_new(enum sc_codec codec, const char *dictionary, size_t max_bytes,
		   struct sc_decoder **ret_decoder, struct sc_err *err);
void sc_decoder_free(struct sc_decoder *d);
/* The result is valid until the next call. */
int sc_decoder_run(struct sc_decoder *d, struct sc_span message, struct sc_span *ret_plain,
		   struct sc_err *err);

#endif
