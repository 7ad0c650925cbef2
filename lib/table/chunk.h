/*
 * table/chunk.h: converts JSON rows into the DuckDB chunks of one scan of a log, file or pipe.
 *
 * Owns      its buffers. The columns and schemas must outlive it.
 * Errors    SC_E_NOMEM; SC_E_DATA for a row that does not fit. Any bytes are safe input, provided
 *           that a delimiter follows them, as it does in a line.
 * Safety    one thread at a time.
 *
 * Only the columns that the query uses are stored; setting another one does nothing.
 */
#ifndef SC_TABLE_CHUNK_H
#define SC_TABLE_CHUNK_H

#include "duckdb/db.h"
#include "table/columns.h"

struct sc_chunk;

/* How many vectors a chunk needs for FIELD and all that is nested in it. */
size_t sc_chunk_width(const struct sc_iceberg_field *field);

/* INFO names the used columns. NULL: out of memory. */
struct sc_chunk *sc_chunk_new(const struct sc_columns *columns, duckdb_init_info info);
void sc_chunk_free(struct sc_chunk *chunk);
/*
 * Sets the schema of the following rows; with NULL, they have no members. STORED rows are in the form
 * of sc_row_project. Otherwise they are as they arrived, and SCHEMA was inferred from them.
 */
void sc_chunk_use_schema(struct sc_chunk *chunk, const struct sc_schema *schema, bool stored);

void sc_chunk_begin(struct sc_chunk *chunk, duckdb_data_chunk out);
/* These set the next row's value in a COLUMN that has no source in the schemas, such as the offset. */
void sc_chunk_set_null(struct sc_chunk *chunk, size_t column);
void sc_chunk_set_i64(struct sc_chunk *chunk, size_t column, int64_t value);
int sc_chunk_set_text(struct sc_chunk *chunk, size_t column, struct sc_span text);
int sc_chunk_set_json(struct sc_chunk *chunk, size_t column, struct sc_span json);
/* Completes that row with the members of MSG. Returns 1 if another row fits, or 0. */
int sc_chunk_add(struct sc_chunk *chunk, struct sc_span msg);
/* Returns the number of rows. */
size_t sc_chunk_end(struct sc_chunk *chunk);

#endif
