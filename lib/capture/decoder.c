/* capture/decoder.c: see capture/decoder.h. */
#include "capture/decoder.h"

#define ZLIB_CONST
#include <limits.h>
#include <stdlib.h>
#include <zlib.h>
#include <zstd.h>

#include "base/file.h"

#define TRIED "cannot decompress a message"
#define DICTIONARY_MAX (32u << 20)
#define STEP_BYTES (64u << 10)

struct sc_decoder {
	enum sc_codec codec;
	size_t max_bytes;
	struct sc_bytes dictionary, out;
	z_stream zlib;
	ZSTD_DCtx *zstd;
};

static int set_up(struct sc_decoder *d, const char *dictionary, struct sc_err *err)
{
	int rc = dictionary ? sc_read_file(dictionary, &d->dictionary, err) : 0;

	if (rc < 0)
		return rc;
	if (d->codec != SC_CODEC_ZSTD)
		return inflateInit(&d->zlib) == Z_OK ? 0 : sc_err_nomem(err, TRIED);
	d->zstd = ZSTD_createDCtx();
	if (!d->zstd)
		return sc_err_nomem(err, TRIED);
	if (!ZSTD_isError(ZSTD_DCtx_loadDictionary(d->zstd, d->dictionary.data, d->dictionary.len)))
		return 0;
	sc_err_set(err, SC_E_CONFIG, "cannot use", "it is not a valid zstd dictionary");
	return sc_err_on(err, "dictionary", dictionary);
}

int sc_decoder_new(enum sc_codec codec, const char *dictionary, size_t max_bytes,
		   struct sc_decoder **ret_decoder, struct sc_err *err)
{
	struct sc_decoder *d = sc_calloc(1, sizeof(*d));
	int rc;

	if (!d)
		return sc_err_nomem(err, TRIED);
	d->codec = codec;
	d->max_bytes = max_bytes;
	sc_bytes_init(&d->dictionary, DICTIONARY_MAX);
	sc_bytes_init(&d->out, max_bytes + STEP_BYTES);
	rc = set_up(d, dictionary, err);
	if (rc < 0)
		sc_decoder_free(d);
	else
		*ret_decoder = d;
	return rc;
}

void sc_decoder_free(struct sc_decoder *d)
{
	if (!d)
		return;
	inflateEnd(&d->zlib);
	ZSTD_freeDCtx(d->zstd);
	sc_bytes_done(&d->dictionary);
	sc_bytes_done(&d->out);
	free(d);
}

static int corrupt(const char *reason, struct sc_err *err)
{
	sc_err_set(err, SC_E_DATA, TRIED, "decompression failed: %s", reason);
	return sc_err_next(err, "check --decode and --dictionary");
}

/* Accounts for PRODUCED bytes and reserves the next step. */
static int grow(struct sc_decoder *d, size_t produced, struct sc_err *err)
{
	d->out.len += produced;
	if (d->out.len > d->max_bytes) {
		sc_err_set(err, SC_E_DATA, TRIED, "it decompresses to more than %zu bytes",
			   d->max_bytes);
		return sc_err_next(err, "raise --max-message");
	}
	return sc_bytes_reserve(&d->out, STEP_BYTES) < 0 ? sc_err_nomem(err, TRIED) : 0;
}

static int run_zstd(struct sc_decoder *d, struct sc_span message, struct sc_err *err)
{
	ZSTD_inBuffer in = { message.data, message.len, 0 };

	ZSTD_DCtx_reset(d->zstd, ZSTD_reset_session_only);
	for (;;) {
		ZSTD_outBuffer out = { d->out.data + d->out.len, STEP_BYTES, 0 };
		size_t left = ZSTD_decompressStream(d->zstd, &out, &in);
		int rc = ZSTD_isError(left) ? corrupt(ZSTD_getErrorName(left), err)
					    : grow(d, out.pos, err);

		if (rc < 0 || (in.pos == in.size && !left))
			return rc;
		if (in.pos == in.size && out.pos < out.size)
			return corrupt("truncated data", err);
	}
}

/* Feeds say "deflate" for both RFC 1950 and RFC 1951; the header tells them apart. */
static int window_bits(const struct sc_decoder *d, struct sc_span message)
{
	const unsigned char *p = (const unsigned char *)message.data;

	if (d->codec == SC_CODEC_GZIP)
		return MAX_WBITS + 16;
	return message.len >= 2 && (p[0] & 0x8f) == Z_DEFLATED && (p[0] << 8 | p[1]) % 31 == 0
		       ? MAX_WBITS
		       : -MAX_WBITS;
}

static bool set_dictionary(struct sc_decoder *d)
{
	return d->dictionary.len &&
	       inflateSetDictionary(&d->zlib, (const Bytef *)d->dictionary.data,
				    (uInt)d->dictionary.len) == Z_OK;
}

static int run_zlib(struct sc_decoder *d, struct sc_span message, struct sc_err *err)
{
	z_stream *z = &d->zlib;
	int bits = window_bits(d, message);

	if (message.len > UINT_MAX)
		return corrupt("the input exceeds 4 GiB", err);
	inflateReset2(z, bits);
	if (bits < 0)
		set_dictionary(d);
	z->next_in = (const Bytef *)message.data;
	z->avail_in = (uInt)message.len;
	for (;;) {
		int status, rc;

		z->next_out = (Bytef *)d->out.data + d->out.len;
		z->avail_out = STEP_BYTES;
		status = inflate(z, Z_NO_FLUSH);
		rc = grow(d, STEP_BYTES - z->avail_out, err);
		if (rc < 0 || (status == Z_STREAM_END && !z->avail_in))
			return rc;
		if (status == Z_STREAM_END) /* another member follows */
			inflateReset(z);
		else if (status == Z_NEED_DICT && !set_dictionary(d))
			return corrupt("missing or wrong dictionary", err);
		else if (status == Z_BUF_ERROR) /* a sync flush is an acceptable end */
			return sc_span_ends(message, SC_SPAN("\0\0\xff\xff"))
				       ? 0
				       : corrupt("truncated data", err);
		else if (status < 0)
			return corrupt(z->msg ? z->msg : zError(status), err);
	}
}

int sc_decoder_run(struct sc_decoder *d, struct sc_span message, struct sc_span *ret_plain,
		   struct sc_err *err)
{
	int rc;

	sc_bytes_clear(&d->out);
	rc = grow(d, 0, err);
	if (rc == 0)
		rc = d->zstd ? run_zstd(d, message, err) : run_zlib(d, message, err);
	if (rc == 0)
		*ret_plain = sc_bytes_span(&d->out);
	return rc;
}
