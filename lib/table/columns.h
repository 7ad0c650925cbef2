/*
 * table/columns.h: the columns of a log's table: every column that any of its schemas had.
 *
 * Owns      everything that the structure points to, until sc_columns_free.
 * Errors    those of history/history.h; SC_E_DATA if a column changed to a type that is not wider.
 * Safety    immutable once read; any thread.
 * Source    man/sc-table.5.
 *
 * The offset has id 1 and the append time id 2. Other ids count from 3, depth first, in order of
 * first appearance. A migration appends fields to the row or to a struct; a field whose type it
 * changes keeps its name and position, and gets the next id. Rows stored without a schema are in the
 * column "msg". A name that clashes with an earlier one, as "E" does with "e" or "a.x" with a struct
 * "a", gets "_ID" appended, and underscores for its dots.
 */
#ifndef SC_TABLE_COLUMNS_H
#define SC_TABLE_COLUMNS_H

#include "iceberg/iceberg.h"
#include "history/history.h"

#define SC_COLUMNS_OFFSET "litelink_offset"
#define SC_COLUMNS_TIME "streamcast_ts"
enum { SC_COLUMNS_OFFSET_ID = 1, SC_COLUMNS_TIME_ID = 2 };

struct sc_columns {
	struct sc_iceberg_field *fields;
	size_t count;
	bool times;            /* fields[1] is the append time */
	size_t msg;            /* the index of "msg", or 0 if every row has a schema */
	bool own_types;        /* a field is JSON, a timestamp or a decimal */
	size_t renamed;        /* how many columns and struct fields have another name here */
	struct sc_err warning; /* describes them, if there are any */
	struct sc_bytes renames; /* the key and the name of each, both ending in NUL */
	bool msg_clash;        /* "msg" is both a key and the text of rows */
	struct sc_columns_era {
		uint64_t from;            /* its first offset */
		struct sc_schema *schema; /* NULL: any JSON value */
	} *eras;
	size_t era_count;

	/* Set by sc_columns_infer. */
	struct sc_bytes inference;        /* its text; empty without inferred columns */
	struct sc_schema **versions;      /* its schemas */
	size_t version_count;
	const struct sc_schema *inferred; /* the last, which accepts the rows without a schema; may be NULL */
};

/* Call it after fixing the last offset to read, so that no row is newer than the columns. */
int sc_columns_read(struct sc_history *history, bool times, struct sc_columns **ret_columns,
		    struct sc_err *err);
/* Replaces the fields by those of INFERENCE (table/infer.h), which has no "msg". Call it once. */
int sc_columns_infer(struct sc_columns *columns, struct sc_span inference, const char *log_name,
		     struct sc_err *err);
void sc_columns_free(struct sc_columns *columns);
/* Whether both have inferred columns, or neither. */
static inline bool sc_columns_match(const struct sc_columns *columns, const struct sc_iceberg_view *view)
{
	return !columns->inference.len == !view->inferred.len;
}
/* A field with the type of COLUMN, still without children. */
struct sc_iceberg_field sc_columns_field(const struct sc_column *column, int id, const char *name);
/* Appends an entry to a list such as `renames`. */
int sc_columns_note_rename(struct sc_bytes *renames, struct sc_span key, const char *name);

/* Resolves NAMES, separated by commas; NULL or "" is no order. SC_E_USAGE lists the valid names. */
int sc_columns_sort(const struct sc_columns *columns, const char *names,
		    struct sc_iceberg_sort *ret_sort, struct sc_err *err);

#endif
