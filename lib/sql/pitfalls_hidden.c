/*
 * pitfalls_hidden.c: scripts that order something behind a form that the tracer does not follow, such as
 * UNPIVOT. Any field that can reach that form counts as ordered.
 */
#include "sql/numbers.h"
#include "sql/pitfalls_internal.h"

#define CONVERT "CAST TRY_CAST strptime try_strptime translate"
#define NO_FIELDS "ASC DESC INTERVAL sc_offset sc_time " SC_COLUMNS_OFFSET " " SC_COLUMNS_TIME

bool sc_pitfall_is_ordered_inside(struct check *c, const struct finding *f)
{
	const struct sc_edit *e = &c->trace.script;
	const size_t open = e->tokens[f->last].parent;
	const size_t macro = open ? sc_trace_macro(&c->trace, open - 1) : 0;

	if (macro && sc_edit_is(e, sc_edit_find_clause(e, macro, e->end, ";") - 2, ":"))
		return false; /* its body ends with a cast */
	return open != e->tokens[f->last].query && sc_edit_is(e, f->value.first - 1, "( [ , :") &&
	       sc_edit_is(e, f->last + 1, ", ) ] }") &&
	       (macro || sc_edit_is(e, open - 1, "BY , ( row trim")) &&
	       sc_trace_use(&c->trace, e->tokens[open].pair) == SC_SQL_ORDERED;
}

bool sc_pitfall_is_star_position(struct sc_trace *t, size_t at, uint64_t *position)
{
	const struct sc_edit *e = &t->script;

	return e->tokens[at].clause == SC_CLAUSE_ORDER && sc_edit_is_item(e, at, at) &&
	       (sc_edit_is(e, at, "ALL") || (sc_u64_parse(e->tokens[at].text.inner, position) &&
					     !sc_trace_item(t, at, *position))) &&
	       sc_trace_has_star(t, at);
}

static bool defines_macro(const struct sc_edit *e, size_t at)
{
	return sc_edit_is(e, at, "MACRO FUNCTION") &&
	       sc_edit_is(e, at - 1, "CREATE REPLACE TEMP TEMPORARY");
}

/* Whether the name at AT is followed by new names for the columns of a table or a star. */
static bool renames_star(struct sc_trace *t, size_t at)
{
	const struct sc_edit *e = &t->script;
	size_t query = defines_macro(e, at - 1) ? 0 : sc_trace_definition(t, at);

	if (!query) {
		if (e->tokens[at].clause != SC_CLAUSE_FROM || !sc_edit_is_table_alias(e, at) ||
		    !sc_edit_is_new_name(e, at))
			return false;
		query = e->tokens[at - 1 - sc_edit_is(e, at - 1, "AS")].pair;
		if (!query)
			return true;
	}
	query += sc_edit_is(e, query, "(");
	return sc_edit_is(e, query, "SELECT FROM WITH") && sc_trace_has_star(t, query);
}

/* Whether the token begins a form that hides columns without naming them. */
static bool hides_unnamed(struct sc_trace *t, size_t at)
{
	const struct sc_edit *e = &t->script;

	if (sc_edit_is(e, at + 1, "("))
		return sc_edit_is(e, at, "COLUMNS query") || renames_star(t, at);
	return sc_edit_is(e, at, "*") && sc_edit_is(e, at - 1, "ON");
}

bool sc_sql_may_order_unnamed(struct sc_sql *sql)
{
	struct sc_trace t;
	const size_t end = sc_trace_open(&t, sql, "", NULL) ? t.script.end : 0;
	uint64_t position;
	bool may = false;

	for (size_t at = 1; !may && at < end; at++)
		may = hides_unnamed(&t, at) || sc_pitfall_is_star_position(&t, at, &position);
	sc_trace_close(&t);
	return may;
}

/* Whether the token is a name, a position or ALL that the script orders, and whose field is not known. */
static bool orders_untraced(struct sc_trace *t, size_t at)
{
	const struct sc_edit *e = &t->script;
	uint64_t position;

	if (e->tokens[at].text.kind != SC_SQL_NAME)
		return e->tokens[at].clause == SC_CLAUSE_ORDER && sc_edit_is_item(e, at, at) &&
		       sc_u64_parse(e->tokens[at].text.inner, &position) &&
		       !sc_trace_item(t, at, position);
	if (sc_trace_value(t, at).column || sc_edit_is(e, at + 1, "(") ||
	    sc_edit_is(e, at - 2, ":") || e->tokens[at + 1].text.kind == SC_SQL_STRING ||
	    sc_edit_is_name(e, at, NO_FIELDS))
		return false;
	return sc_trace_use(t, at) == SC_SQL_ORDERED || sc_trace_use(t, at) == SC_SQL_COMPARED;
}

/* How a script names a field. A later one includes the earlier ones. */
enum naming { UNNAMED, CONVERTED, BARE };

static enum naming naming_of(const struct sc_edit *e, struct sc_span name)
{
	enum naming naming = UNNAMED;

	for (size_t at = 1; naming != BARE && at < e->end; at++) {
		size_t next = at + 1 + (sc_edit_is(e, at - 1, "[") && sc_edit_is(e, at + 1, "]"));

		if (!sc_sql_same_name(e->tokens[at].text.inner, name) ||
		    sc_edit_is(e, at + 1, "(") || sc_edit_is_new_name(e, at))
			continue;
		while (sc_edit_is(e, next, "["))
			next = sc_edit_skip(e, next);
		naming = sc_edit_is(e, next, ": . LIKE") || sc_edit_is(e, at - 1, "EXCLUDE") ||
					 sc_edit_is(e, e->tokens[at].parent - 1, CONVERT " EXCLUDE")
				 ? CONVERTED
				 : BARE;
	}
	return naming;
}

/* Treats as ordered the fields of OUTER, or of the row, that the script names without converting them, or else REACHES. */
static void order_fields(struct check *c, struct finding *f, bool reaches)
{
	const struct sc_column *outer = f->depth ? f->path[f->depth - 1] : NULL;
	const struct sc_schema *schema = outer ? outer->children : c->trace.schema;

	for (size_t i = 0; f->depth < SC_COUNT(f->path) && i < sc_schema_count(schema); i++) {
		const struct sc_column *column = sc_schema_column(schema, i);
		const bool is_item = outer && outer->type != SC_COL_STRUCT;
		const enum naming naming = is_item ? UNNAMED
						   : naming_of(&c->trace.script, column->name);
		const bool is_reached = naming == BARE || (naming == UNNAMED && reaches);
		struct sc_sql_number *field;

		f->value.column = f->column = f->path[f->depth++] = column;
		if (column->children) {
			order_fields(c, f, is_reached);
		} else if (column->type == SC_COL_STRING && is_reached &&
			   (field = sc_numbers_field(c->view, f->path, f->depth))) {
			field->is_key = field->is_guess = !field->marked;
			sc_pitfall_check_unnamed(
				c, f, c->csv ? c->hides_columns : naming == BARE && !outer);
		}
		f->depth--;
	}
}

void sc_pitfall_check_hidden(struct check *c)
{
	const struct sc_edit *e = &c->trace.script;
	bool orders = c->hides_position, reaches_all = orders, passes = false, in_macro = false;

	for (size_t at = 1; at < e->end; at++) {
		if (hides_unnamed(&c->trace, at))
			reaches_all = c->hides_columns = true;
		c->hides_columns |= sc_edit_is(e, at, "UNPIVOT RENAME query_table");
		passes |= sc_edit_is(e, at, "PIVOT") || defines_macro(e, at);
	}
	for (size_t at = 1; (c->hides_columns || passes) && at < e->end; at++) {
		const struct sc_sql_token name = e->tokens[at].text;
		const struct finding f = { .path = { sc_trace_find(c->trace.schema, name.inner) },
					   .depth = 1 };

		/* The tracer follows the parameters of a macro. */
		in_macro = defines_macro(e, at) || (in_macro && !sc_edit_is(e, at, "; TABLE"));
		orders |= !in_macro && orders_untraced(&c->trace, at);
		/* A name that is not traced may still be a column. */
		if (c->lacks_values && c->hides_columns && f.path[0] && name.kind == SC_SQL_NAME &&
		    !sc_trace_value(&c->trace, at).column)
			sc_pitfall_refuse_untyped_rows(c, &f);
	}
	if (orders)
		order_fields(c, &(struct finding){ 0 }, reaches_all);
}
