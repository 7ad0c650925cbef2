/*
 * table/parquet.h: write and check the Parquet files of a log's table, in bounded memory.
 *
 * Owns      a handle has its own database, and borrows its source.
 * Errors    those of duckdb/db.h and table/rows.h.
 * Safety    one thread. No other thread is started.
 * Source    man/sc-table.5.
 */
#ifndef SC_TABLE_PARQUET_H
#define SC_TABLE_PARQUET_H

#include "table/rows.h"

struct sc_parquet;

/* TEMP_DIR as in struct sc_db_options. */
int sc_parquet_open(struct sc_rows *source, const char *temp_dir, struct sc_parquet **ret_parquet,
		    struct sc_err *err);
void sc_parquet_close(struct sc_parquet *parquet);

struct sc_parquet_job {
	const char *path;          /* the file to create, in an existing directory */
	uint64_t from, end;        /* write the rows with from <= offset < end */
	const char *const *inputs; /* Parquet files in offset order, castable; none: read the source */
	size_t input_count;
	struct sc_iceberg_sort sort;
};

/*
 * Writes the file and reads it back; the caller syncs it. A failure removes it. Sets these members
 * of FILE: rows (may be 0), size, sort, stats and all_null (valid until the next call), and, with
 * append times, min_us and max_us. Rows too large to sort in the memory limit are written unsorted:
 * file->sort is then empty.
 */
int sc_parquet_write(struct sc_parquet *parquet, const struct sc_parquet_job *job,
		     struct sc_iceberg_file *file, struct sc_err *err);

/* SC_E_DATA unless the file's rows in [FROM, END) have the count and checksum of the source's. */
int sc_parquet_verify(struct sc_parquet *parquet, const char *path, uint64_t from, uint64_t end,
		      struct sc_err *err);

/* Appends the option of read_parquet that casts each file to COLUMNS, with null for what it lacks. */
void sc_parquet_put_schema(struct sc_db_text *sql, const struct sc_columns *columns);

#endif
