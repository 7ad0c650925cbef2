/*
 * table/vector_internal.h: store the JSON values of one column in a DuckDB vector.
 *
 * Errors    SC_E_NOMEM; SC_E_DATA for a value of another type. Any bytes are safe input, provided
 *           that a delimiter follows them, as it does in a line.
 */
#ifndef SC_TABLE_VECTOR_INTERNAL_H
#define SC_TABLE_VECTOR_INTERNAL_H

#include "duckdb/db.h"
#include "iceberg/schema.h"
#include "json/schema.h"

/* Common to the vectors of a scan. */
struct sc_vector_shared {
	struct sc_bytes scratch; /* for decoding a string */
	bool stored;             /* as for sc_chunk_use_schema */
	struct sc_bytes projected; /* a nested value in its stored form */
};

struct sc_vector {
	const struct sc_iceberg_field *field;
	struct sc_vector_shared *shared;
	duckdb_vector handle;
	void *data;
	uint64_t *validity;         /* NULL until a null is stored */
	idx_t items, items_cap;     /* of all lists or maps in the chunk */
	struct sc_vector *children; /* one for each child of the field */
	const struct sc_column *column; /* in the rows being read; NULL if they lack the field */
	struct sc_vector *member;       /* in child I: the child for member I of those rows */
	struct sc_json value;           /* from sc_vector_pick */
};

/* The caller destroys it. NULL: out of memory. JSON_ALIAS as in struct sc_rows. */
duckdb_logical_type sc_vector_type(const struct sc_iceberg_field *field, const char *json_alias);

/* Call sc_vector_done after a failure too. */
int sc_vector_init(struct sc_vector *v, const struct sc_iceberg_field *field,
		   struct sc_vector_shared *shared);
void sc_vector_done(struct sc_vector *v);
/* Starts the rows of one schema, in which the field is COLUMN. */
void sc_vector_bind(struct sc_vector *v, const struct sc_column *column);
/* Starts a chunk. */
void sc_vector_begin(struct sc_vector *v, duckdb_vector handle);
/* Completes it, after ROWS values were set. */
void sc_vector_end(struct sc_vector *v, idx_t rows);

void sc_vector_set_null(struct sc_vector *v, idx_t row);
/* Undoes that for a field without children. */
void sc_vector_clear_null(struct sc_vector *v, idx_t row);
/* A nested VALUE is in its stored form. */
int sc_vector_set(struct sc_vector *v, idx_t row, const struct sc_json *value);
int sc_vector_set_text(struct sc_vector *v, idx_t row, struct sc_span text);
int sc_vector_set_json(struct sc_vector *v, idx_t row, struct sc_span text);
/* Stores the next member of an object, which must be COLUMN. A NULL V skips it. */
int sc_vector_set_member(struct sc_vector *v, idx_t row, const struct sc_column *column,
			 struct sc_json_walk *object);

/* vector_pick.c: objects with any of their keys, in any order. */
/* Consumes a key and its colon. False at the end of the object, or of WALK. */
bool sc_vector_next_key(struct sc_json_walk *walk, struct sc_span *ret_key);
/* Consumes the value after that, and notes it in V, which may be NULL. False if there is none. */
bool sc_vector_pick(struct sc_vector *v, struct sc_json_walk *walk);
/* Stores the noted value. */
int sc_vector_set_picked(struct sc_vector *v, idx_t row);

#endif
