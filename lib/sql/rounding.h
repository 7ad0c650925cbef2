/*
 * sql/rounding.h: finds equalities such as q <> 0, for which DuckDB rounds text to the type of the number.
 *
 * Only warnings may depend on it, since it examines a sample of the rows.
 */
#ifndef SC_SQL_ROUNDING_H
#define SC_SQL_ROUNDING_H

#include "sql/trace.h"

#define SC_ROUNDING_STEPS_MAX 32
#define SC_ROUNDING_EACH UINT64_MAX

/* An expression, and where its values are in a row. */
struct sc_rounding {
	size_t first, last; /* tokens */
	struct sc_rounding_step {
		struct sc_span key; /* without data for an element */
		uint64_t index;     /* from 0, or SC_ROUNDING_EACH */
	} steps[SC_ROUNDING_STEPS_MAX];
	size_t depth;
	size_t decimals; /* that the comparison keeps */
};

/*
 * Whether the traced expression that ends with LAST, or a JSON path into it, is text that the script
 * equates with a number. The DEPTH columns of PATH lead from the row to it; msg has none.
 */
bool sc_rounding_find(struct sc_trace *trace, size_t last, const struct sc_column *const *path, size_t depth,
		      struct sc_rounding *ret_rounding);
/* The same expression, whatever the script does with it, without `decimals`. */
struct sc_rounding sc_rounding_locate(struct sc_trace *trace, size_t last, const struct sc_column *const *path,
				      size_t depth);

/* rounding_rows.c: whether that changes a value, according to SCHEMA and the rows of LOG. Both may be NULL. */
bool sc_rounding_changes_values(const struct sc_rounding *rounding, const struct sc_schema *schema,
				const struct sc_sql_view *log);

#endif
