/* sql/pitfalls.h: warnings about columns that the script names, and that may not hold what it expects. */
#ifndef SC_SQL_PITFALLS_H
#define SC_SQL_PITFALLS_H

#include "json/schema.h"
#include "sql/sql_internal.h"

/* A json column of an inferred SCHEMA, which may be NULL, compares as JSON text.
 * KIND and NAME describe the operand. */
void sc_sql_pitfalls_of_schema(struct sc_sql *sql, const struct sc_schema *schema, const char *kind,
			 const char *name);
/* The same for a log's own schemas, and that some selected rows have no schema. */
void sc_sql_pitfalls_of_log(struct sc_sql_view *view);

#endif
