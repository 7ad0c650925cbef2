/* sql/pitfalls.h: warnings about a valid script whose result may not be what its author expects. */
#ifndef SC_SQL_PITFALLS_H
#define SC_SQL_PITFALLS_H

#include "json/schema.h"
#include "sql/sql_internal.h"

#define SC_SQL_SAMPLE_ROWS 1000 /* are examined where no inference has read all rows */

/*
 * These warn about uses of json, and of numbers and times in strings. SCHEMA comes from an inference,
 * and may be NULL. INFERRED: the view has its keys from the rows, not from a header.
 */
void sc_sql_pitfalls_of_file(const struct sc_sql_view *view, const char *location,
			     const struct sc_schema *schema, bool inferred);
/* For a file whose view has only msg. */
void sc_sql_pitfalls_of_messages(const struct sc_sql_view *view, const char *location,
				 const struct sc_schema *schema);
void sc_sql_pitfalls_of_inference(struct sc_sql_view *view, const struct sc_schema *schema);
/* The same for a log's own schemas, and that some selected rows have no schema. */
void sc_sql_pitfalls_of_log(struct sc_sql_view *view);
/* About comparisons of one field with another, which may be in any view. Call it when all are open. */
void sc_sql_pitfalls_of_comparisons(struct sc_sql *sql);
void sc_sql_pitfalls_done(struct sc_sql *sql);

/* local_zone.c: that DuckDB ignores TZ. Call it when the views are open. */
void sc_sql_pitfalls_of_zone(struct sc_sql *sql);

#endif
