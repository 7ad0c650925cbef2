/*
 * duckdb/db.h: an in-memory DuckDB database with one connection, and helpers for SQL and vectors.
 *
 * Owns      the database and its spill directory until sc_db_close.
 * Errors    those of duckdb/api.h. A failed query is SC_E_IO, SC_E_NOMEM, SC_E_INTERNAL or else
 *           SC_E_DATA, with the first line of DuckDB's message.
 * Safety    one thread, except where noted. DuckDB's own threads block all signals.
 * Source    https://duckdb.org/docs/stable/clients/c/overview
 */
#ifndef SC_DUCKDB_DB_H
#define SC_DUCKDB_DB_H

#include "base/bytes.h"
#include "duckdb/api.h"

#define SC_DB_MEMORY_BYTES (320u << 20)
#define SC_DB_FIELD_ID "__duckdb_field_id" /* a reserved key in the FIELD_IDS option of COPY */

struct sc_db;

struct sc_db_options {
	unsigned threads;      /* 0: one for each processor, as far as the memory allows */
	uint64_t memory_bytes; /* larger work spills to disk; 0: SC_DB_MEMORY_BYTES */
	const char *temp_dir;  /* the parent of the spill directory; NULL: $TMPDIR or /var/tmp */
	bool for_users;        /* it runs their SQL, which needs more of DuckDB's settings */
};

/* Loads the library. Extensions are never installed or loaded automatically. */
int sc_db_open(const struct sc_db_options *options, struct sc_db **ret_db, struct sc_err *err);
void sc_db_close(struct sc_db *db);
/* As sc_db_close, but leaves DuckDB's memory and idle threads to the exit of the process, which is
 * faster. Call it once at most, and not if a database file may be attached. */
void sc_db_abandon(struct sc_db *db);
duckdb_database sc_db_database(const struct sc_db *db);
duckdb_connection sc_db_connection(const struct sc_db *db);
/* The spill directory, or "". Callers may put files in it, which are removed with it. */
const char *sc_db_temp_dir(const struct sc_db *db);

/* Runs SQL to completion. RET_RESULT may be NULL; otherwise the caller destroys it after success. */
int sc_db_run(struct sc_db *db, const char *sql, const char *tried, duckdb_result *ret_result,
	      struct sc_err *err);
/* Cancels the running query. Any thread. */
void sc_db_interrupt(struct sc_db *db);

/* Records why a callback fails the query, since DuckDB only passes text on. Any thread. */
void sc_db_set_failure(struct sc_db *db, const struct sc_err *failure);
/* After a failed query: returns and forgets that error, or returns 0 if DuckDB itself failed. */
int sc_db_take_failure(struct sc_db *db, struct sc_err *err);

/* SQL text with a sticky error. Start with SC_DB_TEXT; release `bytes`. */
struct sc_db_text {
	struct sc_bytes bytes;
	bool failed;
};
#define SC_DB_TEXT ((struct sc_db_text){ .bytes.max = 256u << 20 })
void sc_db_putf(struct sc_db_text *sql, const char *format, ...) __attribute__((format(printf, 2, 3)));
void sc_db_put_name(struct sc_db_text *sql, const char *name);   /* "name" */
void sc_db_put_string(struct sc_db_text *sql, const char *text); /* 'text' */
/* A string that names exactly the file PATH to a function that expands wildcards. */
void sc_db_put_path(struct sc_db_text *sql, const char *path);
/* The same for COPY TO, which does not. */
void sc_db_put_target(struct sc_db_text *sql, const char *path);
/* An option of COPY to Parquet, with its comma. SIZE_MAX leaves the limit to DuckDB. */
void sc_db_put_dictionary_limit(struct sc_db_text *sql, size_t values);
/* As sc_db_run; releases SQL. */
int sc_db_run_text(struct sc_db *db, struct sc_db_text *sql, const char *tried,
		   duckdb_result *ret_result, struct sc_err *err);
/* Runs and releases SQL. Returns the last string of its first row, which the caller frees; or NULL. */
char *sc_db_query_string(struct sc_db *db, struct sc_db_text *sql);
/* Binds SQL, and releases it. NULL if it is not valid; otherwise the caller destroys the result. */
duckdb_prepared_statement sc_db_prepare_text(duckdb_connection connection, struct sc_db_text *sql);
/* As sc_db_run_text for one query, whose result EACH receives without its being held. EACH returns 0 or SC_E_NOMEM. */
int sc_db_stream_text(struct sc_db *db, struct sc_db_text *sql, const char *tried,
		      int (*each)(void *arg, duckdb_data_chunk chunk), void *arg, struct sc_err *err);

/* VALIDITY is a vector's mask, or NULL. */
static inline bool sc_db_is_null(const uint64_t *validity, idx_t row)
{
	return validity && !(validity[row / 64] >> row % 64 & 1);
}

/* The bytes of the little-endian integer that holds a DECIMAL of this PRECISION. */
static inline size_t sc_db_decimal_size(unsigned precision)
{
	return precision <= 4 ? 2 : precision <= 9 ? 4 : precision <= 18 ? 8 : 16;
}

/* DATA is that of a VARCHAR or BLOB vector. */
static inline struct sc_span sc_db_string(const void *data, idx_t row)
{
	const duckdb_string_t *s = (const duckdb_string_t *)data + row;
	size_t len = s->value.inlined.length;

	return sc_span(len <= sizeof(s->value.inlined.inlined) ? s->value.inlined.inlined : s->value.pointer.ptr, len);
}

/* The same for a column of CHUNK. A null has no `data`. */
struct sc_span sc_db_string_at(duckdb_data_chunk chunk, idx_t column, idx_t row);

#endif
