/* sql/json_case.h: finds a key of a JSON path that a log's last local rows have only in another case. */
#ifndef SC_SQL_JSON_CASE_H
#define SC_SQL_JSON_CASE_H

#include "sql/rounding.h"

/* Only the steps from FIRST_STEP on are inside json. */
bool sc_json_case_differs(const struct sc_sql_view *view, const struct sc_rounding *path, size_t first_step,
			  struct sc_err *ret_warning);

#endif
