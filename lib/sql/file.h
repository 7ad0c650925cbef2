/* sql/file.h: a file or a pipe as a view. sc_sql_file_open adds the operand to every error. */
#ifndef SC_SQL_FILE_H
#define SC_SQL_FILE_H

#include "base/file.h"
#include "sql/sql_internal.h"
#include "text/encoding.h"

#define SC_FILE_ERROR(err, ...) sc_err_set(err, SC_E_DATA, "cannot read", __VA_ARGS__)

struct sc_sql_file {
	struct sc_sql *sql;
	struct sc_sql_view *view;
	const char *location; /* or "-" */
	int fd; /* the operand, or an unlinked file with its latest conversion */
	bool copied; /* it is the latter */
	bool piped, at_end;
	bool has_messages; /* a program of sc prints them, so no line has an offset */
	struct sc_bytes unread; /* by the current filter; between filters, the start of the content */
	struct sc_db_text select;
};

/* Consumes some of *IN and appends to OUT. More is read when it does neither. */
typedef int sc_sql_filter(void *arg, struct sc_span *in, struct sc_bytes *out, struct sc_err *err);

/* source.c: opens the file, and makes its content decompressed and UTF-8. */
int sc_sql_source_open(struct sc_sql_file *file, struct sc_err *err);
/* Replaces the content by a temporary file, decoded unless ENCODING is NULL. */
int sc_sql_source_convert(struct sc_sql_file *file, const struct sc_encoding *encoding,
			  struct sc_err *err);
/* Passes the whole content through FILTER, whose output becomes the content. */
int sc_sql_source_filter(struct sc_sql_file *file, sc_sql_filter *filter, void *arg,
			 struct sc_err *err);

/* file_json.c, file_csv.c: these check every row, and append a query for them to file->select. */
int sc_sql_json_load(struct sc_sql_file *file, const char *query, struct sc_err *err);
int sc_sql_csv_load(struct sc_sql_file *file, struct sc_err *err);

/* file_sample.c: checks the script against the strings in the first rows of a Parquet file. */
int sc_sql_file_sample(struct sc_sql_file *file, struct sc_err *err);

/* The first columns of the table function over JSON Lines. The rows' members follow them. */
enum { SC_FILE_OFFSET, SC_FILE_TIME, SC_FILE_LOG, SC_FILE_MSG, SC_FILE_PARTS };

/* file_columns.c: sets the view's file_columns, and appends a SELECT clause to file->select. It has
 * MEMBERS, which may be NULL, and the parts whose bit is set in SHOWN. */
int sc_sql_file_columns(struct sc_sql_file *file, const struct sc_schema *members, unsigned shown,
			struct sc_err *err);

struct sc_sql_row {
	struct sc_span log; /* a JSON string, or empty */
	int64_t offset;     /* 0 for null */
	int64_t time_us;
	struct sc_json msg;
};

/* file_rows.c: appends ROW in the form of the temporary copy. 0 or SC_E_NOMEM. */
int sc_sql_rows_put(const struct sc_sql_row *row, struct sc_bytes *out);
/* Defines the table function over COUNT such rows, and appends a FROM clause to file->select. */
int sc_sql_rows_register(struct sc_sql_file *file, size_t count, struct sc_err *err);

/* file.c: KEY as a name, with the suffix _ID if it is empty or clashes with one in TAKEN. The caller
 * frees it. Without memory, it is NULL and file->select has failed. */
char *sc_sql_file_name(struct sc_sql_file *file, struct sc_db_text *taken, struct sc_span key, int id);
/* Appends that name to file->select. */
void sc_sql_file_put_name(struct sc_sql_file *file, struct sc_db_text *taken, struct sc_span key,
			  int id);
void sc_sql_file_warn(struct sc_sql_file *file, struct sc_err *warning, const char *hint);

#endif
