/* table/chunk.c: distributes the members of rows to the vectors of their columns. */
#include "table/chunk.h"

#include <stdlib.h>

#include "base/sys.h"
#include "json/schema_import.h"
#include "log/format/run.h"
#include "table/vector_internal.h"

#define CHUNK_BYTES (1u << 20) /* of JSON: large rows end a chunk early */
/* So do wide rows: DuckDB needs over 100 bytes to turn a value into JSON, even a null. */
#define CHUNK_VALUES (1u << 19)

struct output {
	struct sc_vector vector;  /* without a field if the query does not use the column */
	idx_t position;           /* in the chunk */
	bool absent;              /* from the current schema */
	struct sc_vector *member; /* in output I: for column I of that schema, or NULL if unused */
};

struct sc_chunk {
	const struct sc_columns *columns;
	duckdb_data_chunk out;
	idx_t rows, rows_max;
	size_t bytes;
	const struct sc_schema *schema;
	struct sc_bytes projected; /* a row as a log with that schema would store it */
	size_t members;            /* of each row that must be parsed */
	bool any_absent;
	bool nested; /* some column has children */
	bool flat;   /* all members are parsed, and none has children */
	struct sc_vector_shared shared;
	struct output outputs[]; /* one for each column of the table */
};

size_t sc_chunk_width(const struct sc_iceberg_field *field)
{
	size_t width = 1;

	for (size_t i = 0; i < field->child_count; i++)
		width += sc_chunk_width(&field->children[i]);
	return width;
}

struct sc_chunk *sc_chunk_new(const struct sc_columns *columns, duckdb_init_info info)
{
	struct sc_chunk *c = sc_calloc(1, sizeof(*c) + columns->count * sizeof(c->outputs[0]));
	size_t width = 0;

	if (!c)
		return NULL;
	c->columns = columns;
	c->rows_max = sc_duckdb.vector_size();
	sc_bytes_init(&c->shared.scratch, 2 * SC_MESSAGE_MAX);
	sc_bytes_init(&c->shared.projected, SIZE_MAX / 2);
	sc_bytes_init(&c->projected, SIZE_MAX / 2);
	for (idx_t i = 0; i < sc_duckdb.init_get_column_count(info); i++) {
		idx_t at = sc_duckdb.init_get_column_index(info, i);

		if (at >= columns->count)
			continue; /* a placeholder, in a query that only counts rows */
		c->outputs[at].position = i;
		width += sc_chunk_width(&columns->fields[at]);
		if (sc_vector_init(&c->outputs[at].vector, &columns->fields[at], &c->shared) < 0) {
			sc_chunk_free(c);
			return NULL;
		}
	}
	if (width > CHUNK_VALUES / c->rows_max)
		c->rows_max = CHUNK_VALUES / width;
	return c;
}

void sc_chunk_free(struct sc_chunk *c)
{
	if (!c)
		return;
	for (size_t i = 0; i < c->columns->count; i++)
		sc_vector_done(&c->outputs[i].vector);
	sc_bytes_done(&c->shared.scratch);
	sc_bytes_done(&c->shared.projected);
	sc_bytes_done(&c->projected);
	free(c);
}

/* NULL if the query does not use the column. */
static struct sc_vector *vector_of(struct sc_chunk *c, size_t column)
{
	return c->outputs[column].vector.field ? &c->outputs[column].vector : NULL;
}

void sc_chunk_use_schema(struct sc_chunk *c, const struct sc_schema *schema, bool stored)
{
	c->schema = schema;
	c->shared.stored = stored;
	c->members = 0;
	c->any_absent = false;
	for (size_t i = 0; i < c->columns->count; i++) {
		const struct sc_column *source = c->columns->fields[i].source;
		int at = schema && source ? sc_schema_find(schema, source->name) : -1;
		struct sc_vector *v = vector_of(c, i);

		c->outputs[i].absent = v && source && at < 0;
		c->any_absent |= c->outputs[i].absent;
		if (at < 0)
			continue;
		c->outputs[at].member = v;
		if (v)
			sc_vector_bind(v, sc_schema_column(schema, (size_t)at));
		if (v && (size_t)at >= c->members)
			c->members = (size_t)at + 1;
	}
	c->nested = false;
	for (size_t i = 0; schema && i < sc_schema_count(schema); i++)
		c->nested |= sc_schema_column(schema, i)->children != NULL;
	c->flat = schema && !c->nested && c->members == sc_schema_count(schema);
}

void sc_chunk_begin(struct sc_chunk *c, duckdb_data_chunk out)
{
	c->out = out;
	c->rows = 0;
	c->bytes = 0;
	for (size_t i = 0; i < c->columns->count; i++) {
		struct sc_vector *v = vector_of(c, i);

		if (v)
			sc_vector_begin(v, sc_duckdb.data_chunk_get_vector(out,
									   c->outputs[i].position));
	}
}

void sc_chunk_set_null(struct sc_chunk *c, size_t column)
{
	if (vector_of(c, column))
		sc_vector_set_null(vector_of(c, column), c->rows);
}

void sc_chunk_set_i64(struct sc_chunk *c, size_t column, int64_t value)
{
	if (vector_of(c, column))
		((int64_t *)c->outputs[column].vector.data)[c->rows] = value;
}

int sc_chunk_set_text(struct sc_chunk *c, size_t column, struct sc_span text)
{
	return vector_of(c, column) ? sc_vector_set_text(vector_of(c, column), c->rows, text) : 0;
}

int sc_chunk_set_json(struct sc_chunk *c, size_t column, struct sc_span json)
{
	return vector_of(c, column) ? sc_vector_set_json(vector_of(c, column), c->rows, json) : 0;
}

/* A stored row has exactly the columns of its schema, in order. */
static int put_stored(struct sc_chunk *c, struct sc_span msg)
{
	struct sc_json_walk walk;
	int rc = 0;

	sc_json_walk_init(&walk, &(struct sc_json){ .kind = SC_JSON_OBJECT, .text = msg });
	for (size_t i = 0; rc == 0 && i < c->members; i++)
		rc = sc_vector_set_member(c->outputs[i].member, c->rows,
					  sc_schema_column(c->schema, i), &walk);
	if (rc == 0 && c->members == sc_schema_count(c->schema) && walk.at != walk.end)
		return SC_E_DATA;
	return rc;
}

/* For a row that is not an object. */
static int put_message(struct sc_chunk *c, struct sc_span msg)
{
	bool null = sc_span_is(msg, "null");
	int rc = null ? 0 : SC_E_DATA;

	for (size_t i = 0; i < c->columns->count; i++) {
		const struct sc_column *source = c->columns->fields[i].source;

		if (!source)
			continue;
		if (!null && sc_span_is(source->name, SC_MESSAGE_COLUMN))
			rc = sc_chunk_set_json(c, i, msg);
		else
			sc_chunk_set_null(c, i);
	}
	return rc;
}

/* Finds the last value of each column. False if a key is escaped or is not a column. */
static bool find_values(struct sc_chunk *c, struct sc_span msg)
{
	int count = (int)sc_schema_count(c->schema);
	struct sc_json_walk walk;
	struct sc_span key;

	for (size_t i = 0; i < c->members; i++)
		if (c->outputs[i].member)
			c->outputs[i].member->value.kind = SC_JSON_NULL;
	sc_json_walk_init(&walk, &(struct sc_json){ .kind = SC_JSON_OBJECT, .text = msg });
	for (int at = 0; sc_vector_next_key(&walk, &key); at++) {
		if (at == count ||
		    !sc_span_equal(key, sc_schema_column(c->schema, (size_t)at)->name))
			at = sc_schema_find(c->schema, key);
		if (at < 0 || memchr(key.data, '\\', key.len) ||
		    !sc_vector_pick(c->outputs[at].member, &walk))
			return false;
	}
	return true;
}

/* Projects only the columns that the query uses. */
static int put_values(struct sc_chunk *c)
{
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < c->members; i++)
		if (c->outputs[i].member)
			rc = sc_vector_set_picked(c->outputs[i].member, c->rows);
	return rc;
}

static int put_inferred(struct sc_chunk *c, struct sc_span msg)
{
	struct sc_err why;
	int rc;

	if (!sc_span_starts(msg, SC_SPAN("{")))
		return put_message(c, msg);
	if (!c->members)
		return 0;
	/* Most rows already have every key, once and in order. Nested values could not be undone. */
	if (c->flat && put_stored(c, msg) == 0)
		return 0;
	for (size_t i = 0; c->flat && i < c->members; i++)
		if (c->outputs[i].member)
			sc_vector_clear_null(c->outputs[i].member, c->rows);
	if (c->nested && find_values(c, msg))
		return put_values(c);
	sc_bytes_clear(&c->projected);
	rc = sc_row_project(c->schema, msg, &c->projected, &why);
	return rc < 0 ? rc : put_stored(c, sc_bytes_span(&c->projected));
}

int sc_chunk_add(struct sc_chunk *c, struct sc_span msg)
{
	int rc = 0;

	for (size_t i = 0; c->any_absent && i < c->columns->count; i++)
		if (c->outputs[i].absent)
			sc_chunk_set_null(c, i);
	if (c->schema)
		rc = c->shared.stored ? put_stored(c, msg) : put_inferred(c, msg);
	if (rc < 0)
		return rc;
	c->rows++;
	c->bytes += msg.len;
	return c->rows < c->rows_max && c->bytes < CHUNK_BYTES;
}

size_t sc_chunk_end(struct sc_chunk *c)
{
	for (size_t i = 0; i < c->columns->count; i++)
		if (vector_of(c, i))
			sc_vector_end(vector_of(c, i), c->rows);
	sc_duckdb.data_chunk_set_size(c->out, c->rows);
	return c->rows;
}
