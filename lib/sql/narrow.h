/*
 * sql/narrow.h: views that have only the fields and rows that one statement can use.
 *
 * DuckDB reads a whole struct below a UNION or a cast, and passes no filter to a table function.
 * After a statement has been rewritten and bound with the full views, they are therefore replaced
 * for the length of a transaction. The statement itself stays as it is. Whatever is not understood
 * keeps the full view, and an omitted field is absent, not null, so that naming it is an error.
 */
#ifndef SC_SQL_NARROW_H
#define SC_SQL_NARROW_H

#include "sql/sql_internal.h"
#include "sql/tree.h"

#define SC_NARROW_SOURCE "sc_source" /* the alias of a scan in a view */

enum sc_need { SC_NEED_NOTHING, SC_NEED_MEMBERS, SC_NEED_ALL };

/* What the statement needs from the view of a log. */
struct sc_narrow {
	struct sc_narrow *earlier; /* see `retired` in the view */
	struct sc_columns *full;  /* the view's own columns */
	struct sc_columns pruned; /* the same, without the unused members of structs */
	enum sc_need *needs;      /* by the id of a field */
	size_t references;
	unsigned stars_followed;
	bool whole_rows;    /* it may use fields that it does not name */
	bool omits_members; /* the view has the pruned columns */
	uint64_t from, end; /* it uses no row outside */
	struct sc_span required; /* in the tree: JSON text that those rows have; may be empty */
	/* For each reference, a tree that is true of the rows that it uses; separated by commas. */
	struct sc_db_text conditions;
	bool unconditional; /* some reference has none */
	char *filter;       /* their disjunction as SQL over a Parquet file, or NULL */
	uint64_t full_segment_offsets;
};

/* One occurrence of a view in a FROM clause, or of a query that passes its columns on with a star. */
struct sc_narrow_reference {
	struct sc_sql_view *view;
	struct sc_json root, select, table; /* `select` may also be a PIVOT */
	const struct sc_narrow_reference *source; /* the one in that query, or NULL */
	char alias[SC_TREE_NAME_SIZE];
};

/* narrow.c: returns whether any view has changed. If so, call sc_narrow_end after the statement. */
bool sc_narrow_begin(struct sc_sql *sql);
int sc_narrow_end(struct sc_sql *sql, bool succeeded, struct sc_err *err);
void sc_narrow_free_retired(struct sc_sql_view *view);

/* narrow_needs.c: fills the `narrow` of each log's view. False if the full views must stay. */
bool sc_narrow_find_needs(struct sc_sql *sql, struct sc_json root);
/* The member of PARENT, or without one the column, that rewritten statements call NAME; or NULL. */
const struct sc_iceberg_field *sc_narrow_find_field(const struct sc_sql_view *view,
						    const struct sc_iceberg_field *parent, const char *name);

/* narrow_star.c: whether SELECT begins with a star that only passes on the columns of its one table. */
bool sc_narrow_passes_columns(const struct sc_sql_view *view, struct sc_json select);
/* For such a SELECT: whether its result is exactly the rows that its WHERE accepts. */
bool sc_narrow_passes_rows(struct sc_json select);

/* narrow_where.c: extends the view's range and conditions by the rows that REFERENCE uses. */
void sc_narrow_add_rows(const struct sc_narrow_reference *reference);

static inline bool sc_narrow_omits_members(const struct sc_sql_view *view)
{
	return view->narrow && view->narrow->omits_members;
}

/* narrow_select.c: FILES is a prepared scan of Parquet files. */
/* A hash of the names and types of all fields of FILES. */
uint64_t sc_narrow_shape(duckdb_prepared_statement files);
/* For SELECT: a column for each needed field of SC_NARROW_SOURCE. FILES is NULL if it has them all. */
void sc_narrow_put_flat(const struct sc_sql_view *view, duckdb_prepared_statement files, struct sc_db_text *text);
/* The pruned columns, built from those. RENAMED: with the names that rewritten statements use. */
void sc_narrow_put_nested(const struct sc_sql_view *view, bool renamed, struct sc_db_text *text);

#endif
