/* source.c: reads a file or a pipe, and converts it step by step into temporary files. */
#define ZLIB_CONST
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>
#include <zlib.h>
#include <zstd.h>

#include "cli/pipe_form.h"
#include "sql/file.h"

#define CHUNK_BYTES (1u << 20)

struct decoder {
	const struct sc_encoding *encoding; /* NULL: only copy */
	iconv_t unicode;
	z_stream zlib;
	ZSTD_DCtx *zstd;
	bool inside; /* a compressed frame has begun and not ended */
	size_t consumed;
};

/* Appends a chunk to f->unread, or the rest of the file. */
static int fill(struct sc_sql_file *f, struct sc_err *err)
{
	struct sc_bytes *b = &f->unread;
	size_t goal = b->len + CHUNK_BYTES;
	int rc = sc_bytes_reserve(b, CHUNK_BYTES) < 0 ? sc_err_nomem(err, "cannot read") : 0;

	while (rc == 0 && !f->at_end && b->len < goal &&
	       (rc = sc_sql_cancelled(f->sql, err)) == 0) {
		ssize_t len = read(f->fd, b->data + b->len, goal - b->len);

		if (len < 0 && errno == EAGAIN)
			poll(&(struct pollfd){ .fd = f->fd, .events = POLLIN }, 1, -1);
		else if (len < 0 && errno != EINTR)
			rc = sc_err_sys(err, SC_E_IO, errno, "cannot read");
		b->len += len > 0 ? (size_t)len : 0;
		f->at_end = len == 0;
	}
	return rc;
}

static int spool_failed(struct sc_err *err)
{
	sc_err_sys(err, SC_E_IO, errno, "cannot write a temporary copy of");
	return sc_err_next(err, "set TMPDIR to a writable directory with enough space");
}

int sc_sql_source_filter(struct sc_sql_file *f, sc_sql_filter *filter, void *arg,
			 struct sc_err *err)
{
	struct sc_bytes out = { .max = SIZE_MAX / 2 };
	char path[PATH_MAX];
	int fd, rc = 0;

	snprintf(path, sizeof(path), "%s/input-XXXXXX", sc_db_temp_dir(f->sql->db));
	if (!*sc_db_temp_dir(f->sql->db) || (fd = mkostemp(path, O_CLOEXEC)) < 0)
		return spool_failed(err);
	for (bool done = false; rc == 0 && !done; sc_bytes_clear(&out)) {
		struct sc_span in = sc_bytes_span(&f->unread);

		rc = filter(arg, &in, &out, err);
		if (rc == 0 && in.len == f->unread.len && !out.len) {
			done = f->at_end;
			rc = fill(f, err);
		} else if (rc == 0) {
			sc_bytes_drop(&f->unread, f->unread.len - in.len);
			rc = sc_write_all(fd, out.data, out.len, path, NULL) ? spool_failed(err)
									     : 0;
		}
	}
	sc_bytes_done(&out);
	unlink(path);
	close(f->fd);
	f->fd = fd;
	f->copied = true;
	f->at_end = lseek(fd, 0, SEEK_SET) < 0;
	if (rc == 0 && f->unread.len)
		return SC_FILE_ERROR(err, "it ends inside a character");
	return rc < 0 ? rc : fill(f, err);
}

/* DuckDB could decompress too, but not a pipe, and before 2.0 it accepts a truncated gzip file. */
static int decode(void *arg, struct sc_span *in, struct sc_bytes *out, struct sc_err *err)
{
	struct decoder *d = arg;
	ZSTD_inBuffer from = { in->data, in->len, 0 };
	bool valid = true, ended = true;

	if (sc_bytes_reserve(out, 4 * CHUNK_BYTES) < 0)
		return sc_err_nomem(err, "cannot read");
	if (!d->encoding) {
		sc_bytes_put(out, in->data, from.pos = in->len);
	} else if (d->unicode) {
		from.pos = sc_encoding_transcode(d->unicode, *in, out);
		valid = in->len - from.pos < 4; /* the rest of a character may follow */
	} else if (d->zstd) {
		ZSTD_outBuffer to = { out->data, out->cap, 0 };
		size_t status = ZSTD_decompressStream(d->zstd, &to, &from);

		valid = !ZSTD_isError(status);
		ended = status == 0;
		out->len = to.pos;
	} else {
		z_stream *z = &d->zlib;
		int status;

		z->next_in = from.src, z->avail_in = (uInt)in->len;
		z->next_out = (Bytef *)out->data, z->avail_out = (uInt)out->cap;
		status = inflate(z, Z_NO_FLUSH);
		valid = status >= Z_OK || status == Z_BUF_ERROR;
		ended = status == Z_STREAM_END && inflateReset(z) == Z_OK;
		from.pos = in->len - z->avail_in;
		out->len = out->cap - z->avail_out;
	}
	d->inside = from.pos || out->len ? !ended : d->inside;
	d->consumed += from.pos;
	*in = sc_span_skip(*in, from.pos);
	return valid ? 0
		     : SC_FILE_ERROR(err, "its %s data is damaged after byte %zu",
				     d->encoding->name, d->consumed);
}

static int open_decoder(struct decoder *d, struct sc_err *err)
{
	if (d->encoding->format == SC_ENCODING_ZSTD)
		return (d->zstd = ZSTD_createDCtx()) ? 0 : sc_err_nomem(err, "cannot read");
	if (d->encoding->format == SC_ENCODING_GZIP)
		return inflateInit2(&d->zlib, MAX_WBITS + 16) ? sc_err_nomem(err, "cannot read")
							      : 0;
	d->unicode = sc_encoding_open(d->encoding);
	if (d->unicode)
		return 0;
	SC_FILE_ERROR(err, "it is %s", d->encoding->name);
	return sc_err_next(err, "%s", d->encoding->hint);
}

int sc_sql_source_convert(struct sc_sql_file *f, const struct sc_encoding *encoding,
			  struct sc_err *err)
{
	struct decoder d = { .encoding = encoding };
	int rc = encoding ? open_decoder(&d, err) : 0;

	if (rc < 0)
		return rc;
	rc = sc_sql_source_filter(f, decode, &d, err);
	if (rc == 0 && encoding && d.inside)
		rc = SC_FILE_ERROR(err, "its %s data is truncated at byte %zu", encoding->name,
				   d.consumed);
	if (d.unicode)
		iconv_close(d.unicode);
	inflateEnd(&d.zlib);
	ZSTD_freeDCtx(d.zstd);
	return rc;
}

/* A pipe shows its form only once its first line has come. */
static int find_form_of_input(struct sc_sql_file *f, struct sc_err *err)
{
	struct pollfd input = { .fd = STDIN_FILENO, .events = POLLIN };
	int rc;

	while ((rc = sc_sql_cancelled(f->sql, err)) == 0 && poll(&input, 1, -1) < 0)
		if (errno != EINTR)
			return sc_err_sys(err, SC_E_IO, errno, "cannot read");
	if (rc < 0)
		return rc;
	sc_pipe_form_before_read(STDIN_FILENO);
	f->has_messages = sc_pipe_form_of_input() == SC_PIPE_FORM_MESSAGES;
	return 0;
}

int sc_sql_source_open(struct sc_sql_file *f, struct sc_err *err)
{
	const bool is_stdin = strcmp(f->location, "-") == 0;
	const struct sc_encoding *e;
	int rc;

	f->fd = is_stdin ? fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, 3)
			 : open(f->location, O_RDONLY | O_CLOEXEC);
	if (f->fd < 0)
		return sc_err_sys(err, errno == EACCES ? SC_E_NOAUTH : SC_E_IO, errno,
				  "cannot open");
	f->piped = lseek(f->fd, 0, SEEK_CUR) != 0;
	rc = is_stdin ? find_form_of_input(f, err) : 0;
	if (rc == 0)
		rc = fill(f, err);
	while (rc == 0) {
		e = sc_encoding_detect(sc_bytes_span(&f->unread));
		if (!e || e->format == SC_ENCODING_PARQUET)
			break;
		rc = sc_sql_source_convert(f, e, err);
	}
	return rc;
}
