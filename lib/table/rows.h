/*
 * table/rows.h: a log and its archive as a DuckDB table function.
 *
 * Owns      nothing: the source, and what it points to, must outlive the database.
 * Errors    a scan fails its query through sc_db_set_failure: with the errors of
 *           history/history.h, or SC_E_DATA for a row that does not fit the columns.
 * Safety    each scan opens its own history. Callbacks are called from DuckDB's threads.
 * Source    man/sc-table.5.
 */
#ifndef SC_TABLE_ROWS_H
#define SC_TABLE_ROWS_H

#include <stdatomic.h>

#include "duckdb/db.h"
#include "table/columns.h"

#define SC_ROWS_TEXT_SIZE 128

struct sc_rows {
	const char *place, *archive; /* these three as for sc_history_open */
	const struct sc_store_settings *settings;
	const struct sc_columns *columns;
	const char *json_alias; /* the type of JSON fields; NULL for plain VARCHAR, as in Iceberg's files */
	bool parallel;  /* frames may be decoded by threads other than DuckDB's */
	/* Unless it is empty, a scan may omit the rows that have neither this text nor an escape. */
	char required[SC_ROWS_TEXT_SIZE];
	void (*warn)(const struct sc_err *gap); /* offsets that no row ever had; may be NULL */
	_Atomic uint64_t offsets_read, rows_read; /* by all scans so far */
	_Atomic int parsing;                      /* how many scans are filling a chunk now */
	struct sc_db *db;                         /* set by sc_rows_register */
	struct sc_log *log;                       /* of the held files */
	struct sc_held_file *held;                     /* in order; scans prefer them to the history */
	size_t held_count;
	void *owner;                              /* for the callbacks of sc_rows_define */
};

struct sc_rows_call { /* the bind data */
	struct sc_rows *rows;
	uint64_t from, end;
};

/*
 * Defines NAME(from, end): the rows with from <= offset < end, in order; `from` 0 is the earliest.
 * An empty range opens nothing. One call uses one thread; a UNION ALL of ranges runs in parallel.
 */
int sc_rows_register(struct sc_db *db, const char *name, struct sc_rows *rows, struct sc_err *err);
/* A further function with these parameters. Its BIND calls sc_rows_bind. */
int sc_rows_define(struct sc_rows *rows, const char *name, duckdb_table_function_bind_t bind,
		   duckdb_table_function_init_t init, duckdb_table_function_t next, struct sc_err *err);
void sc_rows_bind(duckdb_bind_info info);
/* The type of FIELD in a scan, which the caller destroys. NULL: out of memory. */
duckdb_logical_type sc_rows_type(const struct sc_rows *rows, const struct sc_iceberg_field *field);
/* Records that failure of a callback, and returns the message for DuckDB. */
const char *sc_rows_out_of_memory(struct sc_rows *rows);

/* How many of the first files of VIEW, the log's own table, belong to LOG. The others have rows that
 * it lost when it was reset to a backup. */
size_t sc_rows_current_files(struct sc_log *log, const struct sc_iceberg_view *view);

/*
 * 1 if FILE has as many rows as were appended in its range, whether or not they are still readable;
 * 0 if not. It reads the segments at both ends, and moves HISTORY. An error if they do not tell.
 */
int sc_rows_is_complete(struct sc_history *history, const struct sc_iceberg_file *file, struct sc_err *err);

#endif
