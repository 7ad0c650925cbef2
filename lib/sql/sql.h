/*
 * sql/sql.h: runs SQL over logs and archives, and prints the results.
 *
 * Owns      DuckDB's memory and threads may remain until the process exits, so call it once.
 * Errors    SC_E_DATA for a query that DuckDB rejects; SC_E_NOAUTH for file access that is not
 *           allowed; SC_E_TIMEOUT after a stop; those of duckdb/db.h and history/history.h.
 * Safety    the callbacks of the store settings may run in any thread. SIGPIPE must be ignored.
 * Source    man/sc-sql.1.
 */
#ifndef SC_SQL_SQL_H
#define SC_SQL_SQL_H

#include "history/selection.h"
#include "sql/printer.h"
#include "store/store.h"

#define SC_SQL_NAME_SIZE 256

struct sc_sql_input {
	char name[SC_SQL_NAME_SIZE]; /* of its view */
	const char *location;        /* a log's directory, or an archive's directory or URL */
	bool is_file;                /* the location is a file, a pipe or "-" instead */
};

struct sc_sql_options {
	const struct sc_sql_input *inputs;
	size_t input_count;
	struct sc_selection rows; /* the range and `last`, for each input */
	const char *archive;      /* a directory or URL, SC_HISTORY_NOTED or SC_HISTORY_NONE */
	struct sc_store_settings store; /* `stop` and `warn` are required, and apply to all work */
	void (*info)(const char *text);

	bool infer, segments_only;
	const char *cache_dir; /* NULL: the user's cache directory */
	uint64_t cache_bytes;
	uint64_t memory_bytes;
	int64_t threads;
	struct sc_opt_list allowed; /* directories that the query may read and write */

	struct sc_print_options print;
	int out_fd;
	int progress_fd; /* used if it is a terminal; may be -1 */
};

/*
 * Runs the statements of SCRIPT in order, up to the first that fails. If that is DuckDB's failure,
 * DETAIL receives the lines of its message that ERR lacks, escaped for a terminal.
 */
int sc_sql_run(const struct sc_sql_options *options, const char *script, struct sc_bytes *detail,
	       struct sc_err *err);

#endif
