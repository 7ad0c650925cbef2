/* file_rows.c: the temporary copy of JSON Lines, and the table function that reads it. */
#include <stdlib.h>

#include "base/sys.h"
#include "sql/file.h"
#include "table/chunk.h"

#define TRIED "cannot read the temporary copy of"
#define READ_BYTES (256u << 10)

/* In the copy, the log's name, the message and a newline follow it. */
struct header {
	int64_t offset, time_us;
	uint32_t log_bytes, msg_bytes;
};

struct scan {
	struct sc_sql_view *view;
	uint64_t next, from, end; /* rows count from 1 */
	struct sc_chunk *chunk;
	struct sc_bytes buffer;
	size_t consumed; /* of the buffer */
	off_t position;  /* of the buffer's end in the copy */
};

int sc_sql_rows_put(const struct sc_sql_row *row, struct sc_bytes *out)
{
	struct header header = { .offset = row->offset, .time_us = row->time_us };
	size_t start = out->len, msg_start;

	if (sc_bytes_put(out, &header, sizeof(header)) < 0 || sc_json_unescape(row->log, out) < 0)
		return SC_E_NOMEM;
	msg_start = out->len;
	if (sc_json_put_line(&row->msg, out) < 0)
		return SC_E_NOMEM;
	header.log_bytes = (uint32_t)(msg_start - start - sizeof(header));
	header.msg_bytes = (uint32_t)(out->len - msg_start);
	memcpy(out->data + start, &header, sizeof(header));
	return sc_bytes_putc(out, '\n');
}

/* Makes the buffer hold at least LEN bytes that are not consumed. */
static int require(struct scan *s, size_t len, struct sc_err *err)
{
	struct sc_bytes *b = &s->buffer;
	size_t wanted = len > READ_BYTES ? len : READ_BYTES, got = 0;
	int rc;

	if (b->len - s->consumed >= len)
		return 0;
	sc_bytes_drop(b, s->consumed);
	s->consumed = 0;
	wanted -= b->len;
	if (sc_bytes_reserve(b, wanted) < 0)
		return sc_err_nomem(err, TRIED);
	rc = sc_pread_all(s->view->file_fd, b->data + b->len, wanted, s->position, &got,
			  s->view->rows.place, err);
	b->len += got;
	s->position += (off_t)got;
	return rc == 0 && b->len < len ? sc_err_set(err, SC_E_IO, TRIED, "it is truncated") : rc;
}

/* TEXT follows the HEADER. Returns as sc_chunk_add does. */
static int put_row(struct scan *s, const struct header *header, const char *text)
{
	struct sc_span msg = sc_span(text + header->log_bytes, header->msg_bytes);
	int rc = sc_chunk_set_text(s->chunk, SC_FILE_LOG, sc_span(text, header->log_bytes));

	if (header->offset)
		sc_chunk_set_i64(s->chunk, SC_FILE_OFFSET, header->offset);
	else
		sc_chunk_set_null(s->chunk, SC_FILE_OFFSET);
	sc_chunk_set_i64(s->chunk, SC_FILE_TIME, header->time_us);
	if (rc == 0)
		rc = sc_chunk_set_text(s->chunk, SC_FILE_MSG, msg);
	return rc < 0 ? rc : sc_chunk_add(s->chunk, msg);
}

/* 1 if the chunk has space for another row. */
static int read_row(struct scan *s, struct sc_err *err)
{
	struct header header;
	size_t size;
	int rc = require(s, sizeof(header), err);

	if (rc < 0)
		return rc;
	memcpy(&header, s->buffer.data + s->consumed, sizeof(header));
	size = sizeof(header) + header.log_bytes + header.msg_bytes + 1;
	rc = require(s, size, err);
	if (rc < 0)
		return rc;
	rc = s->next < s->from ? 1
			       : put_row(s, &header, s->buffer.data + s->consumed + sizeof(header));
	if (rc == SC_E_DATA) {
		SC_FILE_ERROR(err, "row %zu does not fit the inferred columns", (size_t)s->next);
		return sc_err_next(err, "query the column msg, without --infer");
	}
	s->consumed += size;
	s->next++;
	return rc < 0 ? sc_err_nomem(err, "cannot read") : rc;
}

static void next_chunk(duckdb_function_info info, duckdb_data_chunk out)
{
	struct scan *s = sc_duckdb.function_get_init_data(info);
	struct sc_rows *rows = &s->view->rows;
	struct sc_err err;
	int rc = 1;

	rows->parsing++;
	sc_chunk_begin(s->chunk, out);
	while (rc == 1 && s->next < s->end)
		rc = read_row(s, &err);
	rows->offsets_read += sc_chunk_end(s->chunk);
	rows->parsing--;
	if (rc < 0) {
		sc_err_on(&err, "input", rows->place);
		sc_db_set_failure(rows->db, &err);
		sc_duckdb.function_set_error(info, err.reason);
	}
}

static void free_scan(void *arg)
{
	struct scan *s = arg;

	sc_chunk_free(s->chunk);
	sc_bytes_done(&s->buffer);
	free(s);
}

static void init_scan(duckdb_init_info info)
{
	const struct sc_rows_call *call = sc_duckdb.init_get_bind_data(info);
	const struct sc_columns *columns = call->rows->columns;
	struct scan *s = sc_malloc(sizeof(*s));

	if (s) {
		*s = (struct scan){ .view = call->rows->owner,
				    .next = 1,
				    .from = call->from,
				    .end = call->end,
				    .chunk = sc_chunk_new(columns, info),
				    .buffer.max = SIZE_MAX / 2 };
		sc_duckdb.init_set_init_data(info, s, free_scan);
	}
	if (s && s->chunk)
		sc_chunk_use_schema(s->chunk, columns->inferred, false);
	else
		sc_duckdb.init_set_error(info, sc_rows_out_of_memory(call->rows));
}

int sc_sql_rows_register(struct sc_sql_file *f, size_t count, struct sc_err *err)
{
	struct sc_sql_view *view = f->view;

	view->segment_offsets = count;
	pthread_mutex_lock(&f->sql->terminal);
	view->rows = (struct sc_rows){ .place = f->location,
				       .columns = view->file_columns,
				       .json_alias = "JSON",
				       .db = f->sql->db,
				       .owner = view };
	pthread_mutex_unlock(&f->sql->terminal);
	sc_db_putf(&f->select, " FROM %s(1, %zu)", view->function, count + 1);
	return sc_rows_define(&view->rows, view->function, sc_rows_bind, init_scan, next_chunk,
			      err);
}
