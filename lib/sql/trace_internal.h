/* sql/trace_internal.h: what the parts of sql/trace.h share. */
#ifndef SC_SQL_TRACE_INTERNAL_H
#define SC_SQL_TRACE_INTERNAL_H

#include "sql/trace.h"

/* Beyond these, as in a recursive query, a name stays unresolved. */
#define DEPTH_MAX 200
#define STEPS_MAX 2000000

#define SCHEMAS "memory main" /* where the views are */

struct sc_trace_token {
	size_t select;       /* the first token of the SELECT that it is part of */
	size_t list, from;   /* in that first token: where those clauses begin, or 0 */
	size_t table_before; /* the nearest earlier name that WITH or CREATE defines, or 0 */
	bool known;
	struct sc_traced value;
};

/* One item of a list: "expression", "expression [AS] label" or "label: expression". */
struct item {
	size_t first, last, label;
	size_t end; /* the token after it */
};

static inline struct sc_span word(const struct sc_trace *t, size_t at)
{
	return t->script.tokens[at].text.inner;
}

static inline bool is_name(const struct sc_trace *t, size_t at)
{
	return at < t->script.count && t->script.tokens[at].text.kind == SC_SQL_NAME;
}

/* trace_query.c */
bool sc_trace_ends_clause(struct sc_trace *t, size_t at);
/* Begin with `end` at the token before the list. */
bool sc_trace_next_item(struct sc_trace *t, struct item *item);
/* Its last token, if all of it is one traced expression; otherwise 0. */
size_t sc_trace_whole(struct sc_trace *t, struct item item);
/* The UNION, EXCEPT or INTERSECT that ends the SELECT around AT, or 0. */
size_t sc_trace_next_part(struct sc_trace *t, size_t at);
/* Where WITH or CREATE has defined the table that the token AT names, or 0. */
size_t sc_trace_defining_name(const struct sc_trace *t, size_t at);
bool sc_trace_begins_table(const struct sc_edit *e, size_t at);
/* The token that names the item of FROM at AT. */
size_t sc_trace_table_alias(const struct sc_trace *t, size_t at);

/* trace_name.c */
struct sc_traced sc_trace_key_value(const struct sc_schema *schema, struct sc_span name);
/* The column that AT names, in its own query or in an enclosing one. */
struct sc_traced sc_trace_column_value(struct sc_trace *t, size_t at, size_t qualifier);

/* trace.c: the value of the expression that ends with LAST, under another name. */
struct sc_traced sc_trace_passed_on(struct sc_trace *t, size_t last);

#endif
