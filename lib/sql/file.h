/* sql/file.h: a file or a pipe as a view. sc_sql_file_open adds the operand to every error. */
#ifndef SC_SQL_FILE_H
#define SC_SQL_FILE_H

#include "base/file.h"
#include "sql/sql_internal.h"
#include "text/encoding.h"

#define SC_FILE_ERROR(err, ...) sc_err_set(err, SC_E_DATA, "cannot read", __VA_ARGS__)
/* For a descriptor and a delimiter. DuckDB's parallel reader rejects some valid files. */
#define SC_FILE_READ_CSV \
	" FROM read_csv('" SC_SQL_FD_DIR "%d', delim = '%c', auto_detect = false, parallel = false, "

struct sc_sql_file {
	struct sc_sql *sql;
	const char *location; /* or "-" */
	int fd; /* the operand, or an unlinked file with its latest conversion */
	bool piped, at_end, parquet;
	bool foreign_offsets;   /* they are null or from several logs, so they select no range */
	const char *no_keys;    /* as in struct sc_sql_view */
	struct sc_bytes unread; /* by the current filter; between filters, the start of the content */
	struct sc_bytes renames; /* passed on to the view */
	struct sc_db_text select;
};

/* Consumes some of *IN and appends to OUT. More is read when it does neither. */
typedef int sc_sql_filter(void *arg, struct sc_span *in, struct sc_bytes *out, struct sc_err *err);

/* source.c: opens the file, and makes its content seekable, decompressed and UTF-8. */
int sc_sql_source_open(struct sc_sql_file *file, struct sc_err *err);
/* Replaces the content by a temporary file, decoded unless ENCODING is NULL. */
int sc_sql_source_convert(struct sc_sql_file *file, const struct sc_encoding *encoding,
			  struct sc_err *err);
/* Passes the whole content through FILTER. With REPLACE, the output becomes the content. */
int sc_sql_source_filter(struct sc_sql_file *file, sc_sql_filter *filter, void *arg, bool replace,
			 struct sc_err *err);

/* file_json.c, file_csv.c: these check every row, and append a query for them to file->select. */
int sc_sql_json_load(struct sc_sql_file *file, const char *query, struct sc_err *err);
int sc_sql_csv_load(struct sc_sql_file *file, struct sc_err *err);

/* file.c: appends KEY as a name, with the suffix _ID if it is empty or clashes with one in TAKEN. */
void sc_sql_file_put_name(struct sc_sql_file *file, struct sc_db_text *taken, struct sc_span key,
			  int id);
struct sc_span sc_sql_file_field(duckdb_data_chunk chunk, size_t column); /* text, in row 0 */
void sc_sql_file_warn(struct sc_sql_file *file, struct sc_err *warning, const char *hint);

#endif
