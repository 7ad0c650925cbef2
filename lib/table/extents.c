/* table/extents.c: writes and reads the list of extents, which lies just before a file's footer. */
#include "table/extents.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <xxhash.h>

#include "base/endian.h"
#include "base/file.h"

#define TRIED "cannot write"
#define MAGIC "scfields"
#define MAGIC_BYTES 8
#define CHECKSUM_BYTES 8 /* of the rest of the tail */
#define ENTRY_BYTES 16
#define TRAILER_BYTES (4 + MAGIC_BYTES) /* the count, and the magic */
#define PARQUET_END_BYTES 8             /* the length of the footer, and "PAR1" */

struct writer {
	const char *path;
	int fd;
	uint64_t at; /* the end of the extents so far */
	char *buffer;
	struct sc_bytes ids; /* of the file's leaf columns, 4 bytes each */
	struct sc_bytes tail;
};

static int put_number(struct sc_bytes *out, size_t len, uint64_t value)
{
	char bytes[sizeof(value)];

	sc_put_le(bytes, len, value);
	return sc_bytes_put(out, bytes, len);
}

static int put_leaf_ids(struct sc_bytes *ids, const struct sc_iceberg_field *fields, size_t count)
{
	int rc = 0;

	for (const struct sc_iceberg_field *f = fields; rc == 0 && f < fields + count; f++)
		rc = f->children ? put_leaf_ids(ids, f->children, f->child_count)
				 : put_number(ids, 4, (uint64_t)f->id);
	return rc;
}

static int read_exactly(const struct writer *w, char *data, size_t len, uint64_t at,
			struct sc_err *err)
{
	size_t got;
	int rc = sc_pread_all(w->fd, data, len, (off_t)at, &got, w->path, err);

	return rc == 0 && got < len ? sc_err_set(err, SC_E_IO, TRIED, "it is truncated") : rc;
}

/* Gives the bytes up to END to a field. */
static int add_extents(struct writer *w, uint64_t end, uint32_t field_id, struct sc_err *err)
{
	while (w->at < end) {
		size_t size = MIN(end - w->at, SC_EXTENT_BYTES_MAX);
		int rc = read_exactly(w, w->buffer, size, w->at, err);

		if (rc < 0)
			return rc;
		if (put_number(&w->tail, 4, size) < 0 || put_number(&w->tail, 4, field_id) < 0 ||
		    put_number(&w->tail, 8, XXH3_64bits(w->buffer, size)) < 0)
			return sc_err_nomem(err, TRIED);
		w->at += size;
	}
	return 0;
}

static const uint64_t *numbers_of(duckdb_data_chunk chunk, idx_t column)
{
	return sc_duckdb.vector_get_data(sc_duckdb.data_chunk_get_vector(chunk, column));
}

static int add_column_chunks(struct writer *w, duckdb_data_chunk rows, struct sc_err *err)
{
	const uint64_t *starts = numbers_of(rows, 0), *sizes = numbers_of(rows, 1);
	const uint64_t *leaves = numbers_of(rows, 2);
	int rc = 0;

	for (idx_t i = 0; rc == 0 && i < sc_duckdb.data_chunk_get_size(rows); i++) {
		uint32_t id = leaves[i] < w->ids.len / 4 ? sc_get_le32(w->ids.data + 4 * leaves[i])
							 : 0;

		rc = add_extents(w, starts[i], 0, err);
		if (rc == 0)
			rc = add_extents(w, starts[i] + sizes[i], id, err);
	}
	return rc;
}

static int add_fields(struct writer *w, struct sc_db *db, struct sc_err *err)
{
	struct sc_db_text sql = SC_DB_TEXT;
	duckdb_data_chunk rows;
	duckdb_result result;
	int rc;

	sc_db_putf(&sql, "SELECT coalesce(dictionary_page_offset, data_page_offset)::BIGINT, "
			 "total_compressed_size::BIGINT, column_id::BIGINT FROM parquet_metadata(");
	sc_db_put_path(&sql, w->path);
	sc_db_putf(&sql, ") ORDER BY 1");
	rc = sc_db_run_text(db, &sql, TRIED, &result, err);
	if (rc < 0)
		return rc;
	while (rc == 0 && (rows = sc_duckdb.fetch_chunk(result))) {
		rc = add_column_chunks(w, rows, err);
		sc_duckdb.destroy_data_chunk(&rows);
	}
	sc_duckdb.destroy_result(&result);
	return rc;
}

static uint64_t checksum_of(struct sc_span tail, uint64_t first)
{
	return XXH3_64bits_withSeed(tail.data + CHECKSUM_BYTES, tail.len - CHECKSUM_BYTES, first);
}

/* END is that of a file. */
static size_t footer_size_of(const char *end)
{
	return (size_t)sc_get_le32(end - PARQUET_END_BYTES) + PARQUET_END_BYTES;
}

/* Parquet's positions count from the start of the file, so the footer can move. */
static int write_tail(struct writer *w, size_t footer_size, uint64_t first, struct sc_err *err)
{
	struct sc_bytes *tail = &w->tail;
	int rc;

	if (put_number(tail, 4, (tail->len - CHECKSUM_BYTES) / ENTRY_BYTES) < 0 ||
	    sc_bytes_puts(tail, MAGIC) < 0 || sc_bytes_reserve(tail, footer_size) < 0)
		return sc_err_nomem(err, TRIED);
	rc = read_exactly(w, tail->data + tail->len, footer_size, w->at, err);
	if (rc < 0)
		return rc;
	tail->len += footer_size;
	sc_put_le64(tail->data, checksum_of(sc_bytes_span(tail), first));
	return sc_pwrite_all(w->fd, tail->data, tail->len, (off_t)w->at, w->path, err);
}

static int add_list(struct writer *w, struct sc_db *db, uint64_t file_size, uint64_t first,
		    struct sc_err *err)
{
	char end[PARQUET_END_BYTES];
	size_t footer_size;
	int rc = read_exactly(w, end, sizeof(end), file_size - sizeof(end), err);

	if (rc < 0)
		return rc;
	footer_size = footer_size_of(end + sizeof(end));
	if (footer_size > SC_EXTENTS_TAIL_MAX / 2) /* the list is smaller than the footer */
		return 0;
	rc = add_fields(w, db, err);
	if (rc == 0)
		rc = add_extents(w, file_size - footer_size, 0, err);
	return rc < 0 ? rc : write_tail(w, footer_size, first, err);
}

int sc_extents_add(struct sc_db *db, const char *path, const struct sc_columns *columns,
		   uint64_t first, struct sc_err *err)
{
	struct writer w = { .path = path, .ids.max = SIZE_MAX / 2, .tail.max = SIZE_MAX / 2 };
	struct stat st;
	int rc;

	if (stat(path, &st) < 0)
		return sc_err_sys(err, SC_E_IO, errno, TRIED);
	if (st.st_size < SC_EXTENTS_FILE_MIN)
		return 0;
	w.fd = open(path, O_RDWR | O_CLOEXEC);
	if (w.fd < 0)
		return sc_err_sys(err, SC_E_IO, errno, TRIED);
	w.buffer = sc_malloc(SC_EXTENT_BYTES_MAX);
	if (!w.buffer || put_number(&w.tail, CHECKSUM_BYTES, 0) < 0 ||
	    put_leaf_ids(&w.ids, columns->fields, columns->count) < 0)
		rc = sc_err_nomem(err, TRIED);
	else
		rc = add_list(&w, db, (uint64_t)st.st_size, first, err);
	sc_bytes_done(&w.ids);
	sc_bytes_done(&w.tail);
	free(w.buffer);
	sc_close(&w.fd);
	return rc;
}

size_t sc_extents_tail_size(struct sc_span end)
{
	size_t size = PARQUET_END_BYTES;

	if (size <= end.len)
		size = footer_size_of(end.data + end.len) + TRAILER_BYTES;
	if (size <= end.len) {
		const char *trailer = end.data + end.len - size;

		if (memcmp(trailer + 4, MAGIC, MAGIC_BYTES) != 0)
			return 0;
		size += (size_t)sc_get_le32(trailer) * ENTRY_BYTES + CHECKSUM_BYTES;
	}
	return size <= SC_EXTENTS_TAIL_MAX ? size : 0;
}

bool sc_extents_read(struct sc_span tail, uint64_t file_size, uint64_t first,
		     struct sc_extents *ret_extents)
{
	const char *end = tail.data + tail.len;
	struct sc_extents extents;
	uint64_t total = tail.len;

	if (sc_extents_tail_size(tail) != tail.len ||
	    sc_get_le64(tail.data) != checksum_of(tail, first))
		return false;
	extents.entries = tail.data + CHECKSUM_BYTES;
	extents.count = sc_get_le32(end - footer_size_of(end) - TRAILER_BYTES);
	for (size_t i = 0; i < extents.count; i++) {
		uint32_t size = sc_extents_get(&extents, i).size;

		if (size > SC_EXTENT_BYTES_MAX)
			return false;
		total += size;
	}
	if (total == file_size)
		*ret_extents = extents;
	return total == file_size;
}

struct sc_extent_entry sc_extents_get(const struct sc_extents *extents, size_t index)
{
	const char *entry = extents->entries + index * ENTRY_BYTES;

	return (struct sc_extent_entry){ .size = sc_get_le32(entry),
					 .field_id = sc_get_le32(entry + 4),
					 .checksum = sc_get_le64(entry + 8) };
}

bool sc_extents_match(struct sc_extent_entry entry, const char *data)
{
	return XXH3_64bits(data, entry.size) == entry.checksum;
}
