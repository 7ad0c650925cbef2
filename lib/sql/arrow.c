/*
 * arrow.c: a result as an Arrow IPC stream (https://arrow.apache.org/docs/format/Columnar.html).
 *
 * DuckDB converts each chunk to buffers in Arrow's layout. This file adds the message headers: the
 * FlatBuffers tables of Arrow's Message.fbs and Schema.fbs. Each object follows the slot that refers
 * to it, and each field has a slot of 8 bytes, which suits any scalar on a little-endian host.
 */
#include <limits.h>
#include <stdio.h>

#include "sql/sql_internal.h"

#define TRIED "cannot print the result as Arrow"
#define MARKER UINT32_MAX /* begins every message */
#define HELD 8            /* the bytes of a body that are written with the next message */

#define ABSENT (-1) /* omits a field */
#define LATER 0     /* a reference, which is set when its object is appended */
#define SLOT(table, field) ((table) + 8 * (size_t)(field))
#define TABLE(a, from, ...) \
	put_table(a, from, (int64_t[]){ __VA_ARGS__ }, SC_COUNT(((int64_t[]){ __VA_ARGS__ })))

enum { SCHEMA = 1, RECORD_BATCH = 3, VERSION_5 = 4 };
enum { INT = 2, FLOAT, BINARY, UTF8, BOOL, DECIMAL, DATE, TIME, TIMESTAMP, INTERVAL };
enum { LIST = 12, STRUCT, FIXED_LIST = 16, MAP };

/* What DuckDB converts exactly. Time units count from seconds (0) to nanoseconds (3). */
static const struct type {
	int id, bits;      /* Arrow's type, and the size of a value or an offset */
	int first, second; /* the fields of the type's table */
} types[] = {
	[DUCKDB_TYPE_BOOLEAN] = { .id = BOOL, 1 },
	[DUCKDB_TYPE_TINYINT] = { .id = INT, 8, 8, true },
	[DUCKDB_TYPE_SMALLINT] = { .id = INT, 16, 16, true },
	[DUCKDB_TYPE_INTEGER] = { .id = INT, 32, 32, true },
	[DUCKDB_TYPE_BIGINT] = { .id = INT, 64, 64, true },
	[DUCKDB_TYPE_UTINYINT] = { .id = INT, 8, 8 },
	[DUCKDB_TYPE_USMALLINT] = { .id = INT, 16, 16 },
	[DUCKDB_TYPE_UINTEGER] = { .id = INT, 32, 32 },
	[DUCKDB_TYPE_UBIGINT] = { .id = INT, 64, 64 },
	[DUCKDB_TYPE_HUGEINT] = { .id = DECIMAL, 128, 38 },
	[DUCKDB_TYPE_DECIMAL] = { .id = DECIMAL, 128 },
	[DUCKDB_TYPE_FLOAT] = { .id = FLOAT, 32, 1 },
	[DUCKDB_TYPE_DOUBLE] = { .id = FLOAT, 64, 2 },
	[DUCKDB_TYPE_VARCHAR] = { .id = UTF8, 32 },
	[DUCKDB_TYPE_UUID] = { .id = UTF8, 32 },
	[DUCKDB_TYPE_BLOB] = { .id = BINARY, 32 },
	[DUCKDB_TYPE_DATE] = { .id = DATE, 32 },
	[DUCKDB_TYPE_TIME] = { .id = TIME, 64, 2, 64 },
	[DUCKDB_TYPE_TIMESTAMP_S] = { .id = TIMESTAMP, 64, 0 },
	[DUCKDB_TYPE_TIMESTAMP_MS] = { .id = TIMESTAMP, 64, 1 },
	[DUCKDB_TYPE_TIMESTAMP] = { .id = TIMESTAMP, 64, 2 },
	[DUCKDB_TYPE_TIMESTAMP_TZ] = { .id = TIMESTAMP, 64, 2, .second = true },
	[DUCKDB_TYPE_TIMESTAMP_NS] = { .id = TIMESTAMP, 64, 3 },
	[DUCKDB_TYPE_TIMESTAMP_TZ_NS] = { .id = TIMESTAMP, 64, 3, .second = true },
	[DUCKDB_TYPE_INTERVAL] = { .id = INTERVAL, 128, 2 }, /* months, days and nanoseconds */
	[DUCKDB_TYPE_LIST] = { .id = LIST, 32 },
	[DUCKDB_TYPE_ARRAY] = { .id = FIXED_LIST },
	[DUCKDB_TYPE_STRUCT] = { .id = STRUCT },
	[DUCKDB_TYPE_MAP] = { .id = MAP, 32 },
};

struct arrow {
	struct sc_sql *sql;
	const struct sc_print_column *columns;
	struct sc_bytes fields; /* the duckdb_type of each field, depth first, in one byte */
	struct sc_bytes header, out;
	struct sc_bytes nodes, buffers, body; /* of a batch */
	bool failed;                          /* without memory */
};

static void put(struct arrow *a, struct sc_bytes *to, const void *data, size_t len)
{
	a->failed |= sc_bytes_put(to, data, len) < 0;
}

static void put_u32(struct arrow *a, struct sc_bytes *to, size_t value)
{
	put(a, to, &(uint32_t){ (uint32_t)value }, 4);
}

/* Pads the header so that an object's data, after its first 4 bytes, is aligned to 8. */
static void begin_object(struct arrow *a, size_t from)
{
	put(a, &a->header, &(uint64_t){ 0 }, (4 - a->header.len) % 8);
	if (!a->failed)
		memcpy(a->header.data + from, &(uint32_t){ (uint32_t)(a->header.len - from) }, 4);
}

/* Returns the position of the first slot. */
static size_t put_table(struct arrow *a, size_t from, const int64_t *fields, size_t count)
{
	uint16_t layout[8] = { (uint16_t)(4 + 2 * count), (uint16_t)(4 + 8 * count) };
	size_t start = a->header.len + a->header.len % 2;

	for (size_t i = 0; i < count; i++)
		layout[2 + i] = fields[i] == ABSENT ? 0 : (uint16_t)SLOT(4, i);
	put(a, &a->header, "", a->header.len % 2);
	put(a, &a->header, layout, layout[0]);
	begin_object(a, from);
	put_u32(a, &a->header, a->header.len - start);
	put(a, &a->header, fields, 8 * count);
	return a->header.len - 8 * count;
}

/* Returns the position of the first item. If DATA is NULL, the items are references. */
static size_t put_vector(struct arrow *a, size_t from, size_t count, const void *data, size_t len)
{
	begin_object(a, from);
	put_u32(a, &a->header, count);
	put(a, &a->header, data, len);
	for (size_t i = 0; !data && i < count; i++)
		put_u32(a, &a->header, LATER);
	return a->header.len - (data ? len : 4 * count);
}

enum role { ANY, ENTRY, KEY }; /* a map's entries and keys are not nullable */

/* Destroys TYPE. False if Arrow cannot hold it exactly. */
static bool put_field(struct arrow *a, size_t from, const char *name, duckdb_logical_type type,
		      enum role role)
{
	uint8_t id = (uint8_t)sc_duckdb.get_type_id(type);
	struct type t = id < SC_COUNT(types) ? types[id] : types[DUCKDB_TYPE_INVALID];
	size_t field = TABLE(a, from, LATER, role == ANY, t.id, LATER, ABSENT, LATER);
	size_t count = t.id == STRUCT ? sc_duckdb.struct_type_child_count(type) : t.id >= LIST;
	size_t children = put_vector(a, SLOT(field, 5), count, NULL, 0), details;
	bool ok = t.id;

	put(a, &a->fields, &id, 1);
	put_vector(a, SLOT(field, 0), strlen(name), name, strlen(name) + 1);
	if (id == DUCKDB_TYPE_DECIMAL) {
		t.first = sc_duckdb.decimal_width(type);
		t.second = sc_duckdb.decimal_scale(type);
	} else if (id == DUCKDB_TYPE_ARRAY) {
		t.first = (int)sc_duckdb.array_type_array_size(type);
	}
	details = TABLE(a, SLOT(field, 3), t.first, t.second ? t.second : ABSENT);
	if (t.id == TIMESTAMP && t.second)
		put_vector(a, SLOT(details, 1), 3, "UTC", 4);
	else if (id == DUCKDB_TYPE_LIST)
		ok = put_field(a, children, "item", sc_duckdb.list_type_child_type(type), ANY);
	else if (id == DUCKDB_TYPE_ARRAY)
		ok = put_field(a, children, "item", sc_duckdb.array_type_child_type(type), ANY);
	else if (id == DUCKDB_TYPE_MAP)
		ok = put_field(a, children, "entries", sc_duckdb.list_type_child_type(type), ENTRY);
	for (size_t i = 0; ok && t.id == STRUCT && i < count; i++) {
		char *member = sc_duckdb.struct_type_child_name(type, i), unnamed[32];
		struct sc_bytes shown = SC_DB_TEXT.bytes;

		a->failed |= sc_sql_restore_names(a->sql, sc_span_str(member), false, &shown) < 0;
		snprintf(unnamed, sizeof(unnamed), "element%zu", i + 1); /* as in Parquet */
		ok = put_field(a, children + 4 * i, shown.len && !a->failed ? shown.data : unnamed,
			       sc_duckdb.struct_type_child_type(type, i),
			       role == ENTRY && i == 0 ? KEY : ANY);
		sc_bytes_done(&shown);
		sc_duckdb.free(member);
	}
	sc_duckdb.destroy_logical_type(&type);
	return ok;
}

static int flush(struct arrow *a, struct sc_bytes *bytes, struct sc_err *err)
{
	int rc = a->failed ? sc_err_nomem(err, TRIED)
			   : sc_sql_write(a->sql, sc_bytes_span(bytes), err);

	sc_bytes_clear(bytes);
	return rc;
}

/* Returns the slot for the table of KIND. */
static size_t begin_header(struct arrow *a, int kind)
{
	sc_bytes_clear(&a->header);
	put_u32(a, &a->header, LATER);
	return SLOT(TABLE(a, 0, VERSION_5, kind, LATER, (int64_t)a->body.len), 2);
}

static void end_header(struct arrow *a)
{
	put(a, &a->header, &(uint64_t){ 0 }, -a->header.len % 8);
	if ((a->out.len + 8 + a->header.len) % PIPE_BUF == HELD)
		put(a, &a->header, &(uint64_t){ 0 }, 8); /* a full pipe must not accept only HELD */
	put_u32(a, &a->out, MARKER);
	put_u32(a, &a->out, a->header.len);
	put(a, &a->out, a->header.data, a->header.len);
}

static int refuse(const struct arrow *a, const char *what, size_t column, struct sc_err *err)
{
	sc_err_set(err, SC_E_DATA, TRIED, "Arrow cannot hold %s of column '%s'", what,
		   a->columns[column].name);
	return sc_err_next(err, "cast it, for example with ::VARCHAR");
}

/* It is written with the first batch, so that a query that fails before that can be retried. */
static int put_schema(struct arrow *a, size_t count, struct sc_err *err)
{
	size_t schema = TABLE(a, begin_header(a, SCHEMA), ABSENT, LATER);
	size_t fields = put_vector(a, SLOT(schema, 1), count, NULL, 0);

	for (size_t i = 0; i < count; i++)
		if (!put_field(a, fields + 4 * i, a->columns[i].name,
			       sc_duckdb.column_logical_type(a->sql->result, i), ANY))
			return refuse(a, "the type", i, err);
	end_header(a);
	return a->failed ? sc_err_nomem(err, TRIED) : 0;
}

static void put_buffer(struct arrow *a, const void *data, size_t bits)
{
	put(a, &a->buffers, (uint64_t[]){ a->body.len, (bits + 7) / 8 }, 16);
	put(a, &a->body, data, (bits + 7) / 8);
	put(a, &a->body, &(uint64_t){ 0 }, -a->body.len % 8);
}

/* DuckDB converts without checking Arrow's narrower ranges. */
static bool fits(uint8_t id, const int64_t *values, size_t row)
{
	const __int128 limit = (__int128)UINT64_C(10000000000000000000) *
			       UINT64_C(10000000000000000000);
	__int128 huge;

	if (id == DUCKDB_TYPE_TIME)
		return values[row] < INT64_C(86400000000);
	/* An overflow leaves a fraction of a microsecond, unless the hours exceed 70,000 years. */
	if (id == DUCKDB_TYPE_INTERVAL)
		return values[2 * row + 1] % 1000 == 0;
	memcpy(&huge, values + 2 * row, sizeof(huge));
	return -limit < huge && huge < limit;
}

/* ARRAY belongs to the first field that has no node yet. False if a value is out of range. */
static bool put_array(struct arrow *a, const struct ArrowArray *array)
{
	uint8_t id = (uint8_t)a->fields.data[a->nodes.len / 16];
	const struct type *t = &types[id];
	bool ok = true, narrower = t->id == TIME || t->id == INTERVAL || id == DUCKDB_TYPE_HUGEINT;
	const uint8_t *valid = array->buffers[0];
	bool has_offsets = t->id == UTF8 || t->id == BINARY || t->id == LIST || t->id == MAP;
	size_t rows = (size_t)array->length, nulls = (size_t)array->null_count;
	const int32_t *values = rows && t->bits ? array->buffers[1] : &(int32_t){ 0 };

	put(a, &a->nodes, (uint64_t[]){ rows, nulls }, 16);
	put_buffer(a, valid, nulls ? rows : 0);
	if (t->bits)
		put_buffer(a, values, (rows + has_offsets) * (size_t)t->bits);
	if (t->id == UTF8 || t->id == BINARY)
		put_buffer(a, array->buffers[2], 8 * (size_t)values[rows]);
	for (size_t i = 0; narrower && ok && i < rows; i++)
		ok = (nulls && !(valid[i / 8] >> i % 8 & 1)) || fits(id, array->buffers[1], i);
	for (int64_t i = 0; ok && !a->failed && i < array->n_children; i++)
		ok = put_array(a, array->children[i]);
	return ok;
}

/* Destroys CHUNK. */
static int write_batch(struct arrow *a, duckdb_arrow_options options, duckdb_data_chunk chunk,
		       struct sc_err *err)
{
	struct ArrowArray batch;
	duckdb_error_data error = sc_duckdb.data_chunk_to_arrow(options, chunk, &batch);
	size_t table;
	int rc;

	sc_duckdb.destroy_data_chunk(&chunk);
	if (error) {
		sc_duckdb.destroy_error_data(&error);
		return sc_err_set(err, SC_E_DATA, TRIED,
				  "2,048 values of a column exceed 2 GiB or the memory");
	}
	a->nodes.len = a->buffers.len = 0;
	for (int64_t i = 0; !a->failed && i < batch.n_children; i++) {
		if (put_array(a, batch.children[i]))
			continue;
		batch.release(&batch);
		return refuse(a, "a value", (size_t)i, err);
	}
	if (!a->body.len)
		put(a, &a->body, &(uint64_t){ 0 }, HELD);
	table = TABLE(a, begin_header(a, RECORD_BATCH), batch.length, LATER, LATER);
	batch.release(&batch);
	put_vector(a, SLOT(table, 1), a->nodes.len / 16, a->nodes.data, a->nodes.len);
	put_vector(a, SLOT(table, 2), a->buffers.len / 16, a->buffers.data, a->buffers.len);
	end_header(a);
	rc = flush(a, &a->out, err);
	if (rc < 0)
		return rc;
	/* Readers accept a stream that stops between messages, and some even after the next marker.
	 * One that stops inside a body makes them fail after any error or signal, even SIGKILL. */
	a->body.len -= HELD;
	put(a, &a->out, a->body.data + a->body.len, HELD);
	return flush(a, &a->body, err);
}

int sc_sql_arrow_print(struct sc_sql *sql, const struct sc_print_column *columns, size_t count,
		       struct sc_err *err)
{
	duckdb_arrow_options options = sc_duckdb.result_get_arrow_options(sql->result);
	struct arrow a = { .sql = sql, .columns = columns };
	struct sc_bytes *all[] = { &a.fields, &a.header, &a.out, &a.nodes, &a.buffers, &a.body };
	duckdb_data_chunk chunk;
	int rc;

	for (size_t i = 0; i < SC_COUNT(all); i++)
		sc_bytes_init(all[i], SIZE_MAX / 2);
	rc = put_schema(&a, count, err);
	while (rc == 0 && (chunk = sc_sql_result_fetch(sql)))
		rc = write_batch(&a, options, chunk, err);
	if (rc == 0 && sc_duckdb.result_error(sql->result))
		rc = sc_sql_fail(sql, sc_duckdb.result_error(sql->result), err);
	put_u32(&a, &a.out, MARKER);
	put_u32(&a, &a.out, 0); /* an empty header ends the stream */
	if (rc == 0)
		rc = flush(&a, &a.out, err);
	for (size_t i = 0; i < SC_COUNT(all); i++)
		sc_bytes_done(all[i]);
	sc_duckdb.destroy_arrow_options(&options);
	return rc;
}
