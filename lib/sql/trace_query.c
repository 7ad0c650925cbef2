/* trace_query.c: the structure of a script: its queries, and their items, tables and definitions. */
#include <stdlib.h>

#include "base/sys.h"
#include "sql/trace_internal.h"

#define COMBINE "row list_value list array_agg struct_pack coalesce ifnull if"

#define AFTER_TABLE \
	"JOIN ON USING LEFT RIGHT FULL INNER CROSS NATURAL ASOF SEMI ANTI POSITIONAL TABLESAMPLE"

bool sc_trace_ends_clause(struct sc_trace *t, size_t at)
{
	const struct sc_edit_token *token = &t->script.tokens[at];

	return ++t->steps > STEPS_MAX || !token->text.kind || token->opens_clause ||
	       (token->pair && token->pair < at);
}

bool sc_trace_next_item(struct sc_trace *t, struct item *item)
{
	const struct sc_edit *e = &t->script;
	size_t first = item->end + 1, end;

	if (item->first && !sc_edit_is(e, item->end, ","))
		return false;
	first += sc_edit_is(e, first, "DISTINCT ALL");
	if (sc_edit_is(e, first, "ON") && sc_edit_is(e, first + 1, "("))
		first = sc_edit_skip(e, first + 1);
	for (end = first; !sc_trace_ends_clause(t, end) && !sc_edit_is(e, end, ", IGNORE ORDER");)
		end = sc_edit_skip(e, end);
	*item = (struct item){ .first = first, .last = end - 1, .end = end };
	if (end > first + 2 && sc_edit_is(e, first + 1, ":") && !sc_edit_is(e, first + 2, ":")) {
		item->label = first;
		item->first += 2;
	} else if (sc_edit_is(e, end - 1, "END") && !sc_edit_is(e, end - 2, "AS")) {
		item->label = 0;
	} else if (end > first + 1 && is_name(t, end - 1) && sc_edit_ends_operand(e, end - 2)) {
		item->label = end - 1;
		item->last -= 1 + sc_edit_is(e, end - 2, "AS");
	} else if (is_name(t, end - 1) && sc_edit_path(e, end - 1) == first) {
		item->label = end - 1;
	}
	return end > first;
}

size_t sc_trace_whole(struct sc_trace *t, struct item item)
{
	return sc_trace_value(t, item.last).first == item.first ? item.last : 0;
}

size_t sc_trace_item(struct sc_trace *t, size_t at, size_t number)
{
	struct item item = { .end = t->tokens[t->tokens[at].select].list };

	while (item.end && sc_trace_next_item(t, &item) && !sc_edit_is(&t->script, item.last, "*"))
		if (--number == 0)
			return sc_trace_whole(t, item);
	return 0;
}

bool sc_trace_has_star(struct sc_trace *t, size_t at)
{
	const struct sc_edit *e = &t->script;
	struct item item = { .end = t->tokens[t->tokens[at].select].list };

	if (!item.end)
		return true;
	while (sc_trace_next_item(t, &item))
		if (sc_edit_is(e, item.first + 2 * sc_edit_is(e, item.first + 1, "."), "*"))
			return true;
	return false;
}

bool sc_trace_is_alias(struct sc_trace *t, size_t at)
{
	struct item item = { .end = t->tokens[t->tokens[at].select].list };

	while (item.end && sc_trace_next_item(t, &item))
		if (item.label != item.last && (at < item.first || at > item.last) &&
		    sc_sql_same_name(word(t, item.label), word(t, at)))
			return true;
	return false;
}

size_t sc_trace_next_part(struct sc_trace *t, size_t at)
{
	const struct sc_edit *e = &t->script;
	size_t select = t->tokens[at].select;

	for (at = select + sc_edit_is(e, select, "; " SC_EDIT_SET_OPERATORS);
	     e->tokens[at].text.kind && ++t->steps <= STEPS_MAX &&
	     !sc_edit_is(e, at, "; ) " SC_EDIT_SET_OPERATORS);)
		at = sc_edit_skip(e, at);
	return sc_edit_is(e, at, SC_EDIT_SET_OPERATORS) ? at : 0;
}

bool sc_trace_is_united(struct sc_trace *t, size_t at)
{
	return sc_edit_is(&t->script, t->tokens[at].select, SC_EDIT_SET_OPERATORS) ||
	       sc_trace_next_part(t, at);
}

size_t sc_trace_definition(const struct sc_trace *t, size_t at)
{
	const struct sc_edit *e = &t->script;
	size_t as = sc_edit_is(e, at + 1, "(") ? sc_edit_skip(e, at + 1) : at + 1;

	if (!is_name(t, at) || e->tokens[at].clause > SC_CLAUSE_WITH || !sc_edit_is(e, as, "AS"))
		return 0;
	while (sc_edit_is(e, as + 1, "NOT MATERIALIZED"))
		as++;
	return as + 1;
}

size_t sc_trace_defining_name(const struct sc_trace *t, size_t at)
{
	for (size_t name = t->tokens[at].table_before; name; name = t->tokens[name].table_before)
		/* Inside its definition, a name has its earlier meaning. */
		if (sc_sql_same_name(word(t, name), word(t, at)) &&
		    at >= t->script.tokens[sc_trace_definition(t, name)].pair)
			return name;
	return 0;
}

size_t sc_trace_table_alias(const struct sc_trace *t, size_t at)
{
	const struct sc_edit *e = &t->script;
	size_t next = sc_edit_skip(e, is_name(t, at) && sc_edit_is(e, at + 1, "(") ? at + 1 : at);

	next += sc_edit_is(e, next, "AS");
	if (!is_name(t, next) || e->tokens[next].opens_clause || sc_edit_is(e, next, AFTER_TABLE))
		return at;
	return next;
}

bool sc_trace_begins_table(const struct sc_edit *e, size_t at)
{
	const struct sc_edit_token *token = &e->tokens[at];

	return token->clause == SC_CLAUSE_FROM && token->parent == token->query &&
	       (token[-1].opens_clause || sc_edit_is(e, at - 1, ", JOIN LATERAL"));
}

bool sc_trace_is_table(const struct sc_trace *t, size_t at)
{
	for (size_t i = 1; i < t->script.end; i++)
		if (sc_trace_begins_table(&t->script, i) &&
		    sc_sql_same_name(word(t, sc_trace_table_alias(t, i)), word(t, at)))
			return true;
	return false;
}

static bool is_plain_view(const struct sc_trace *t, size_t at)
{
	return is_name(t, at) && sc_trace_begins_table(&t->script, at) &&
	       sc_span_is_nocase(word(t, at), t->view) && !sc_trace_defining_name(t, at) &&
	       !sc_edit_is(&t->script, sc_trace_table_alias(t, at) + 1, "(");
}

bool sc_trace_joins_view(const struct sc_trace *t, size_t at)
{
	size_t join = at;

	/* The left table is NAME, NAME ALIAS or NAME AS ALIAS. */
	for (size_t length = 1; length <= 3 && length < at; length++)
		if (is_plain_view(t, at - length) && sc_trace_table_alias(t, at - length) == at - 1)
			return true;
	while (sc_edit_is(&t->script, join, AFTER_TABLE " OUTER"))
		if (sc_edit_is(&t->script, join++, "JOIN"))
			return is_plain_view(t, join);
	return false;
}

struct sc_span sc_trace_from(struct sc_trace *t, size_t at)
{
	const size_t from = t->tokens[t->tokens[at].select].from;
	size_t end = from + 1;

	while (from && !sc_trace_ends_clause(t, end))
		end = sc_edit_skip(&t->script, end);
	return from ? sc_edit_span(&t->script, from, end - 1) : SC_SPAN("");
}

/* The first token of the query that is all of the FROM of SELECT, in place or under a name; or 0. */
static size_t sole_subquery(struct sc_trace *t, size_t select)
{
	const struct sc_edit *e = &t->script;
	const size_t from = t->tokens[select].from, table = from + 1;
	size_t name, open;

	if (!from || !sc_trace_ends_clause(t, sc_edit_skip(e, sc_trace_table_alias(t, table))))
		return 0;
	name = is_name(t, table) ? sc_trace_defining_name(t, table) : 0;
	open = name && !sc_edit_is(e, name + 1, "(") ? sc_trace_definition(t, name) : table;
	return e->tokens[open].opens_query ? open + 1 : 0;
}

/* Whether the item may give several columns. */
static bool may_expand(const struct sc_edit *e, struct item item)
{
	for (size_t at = item.first; at <= item.last; at++)
		if (sc_edit_is(e, at, "COLUMNS unnest") ||
		    (sc_edit_is(e, at, "*") && (at == item.first || sc_edit_is(e, at - 1, "."))))
			return true;
	return false;
}

/* Whether the item may have the values of a text field other than OWN, as row(p, id) and coalesce(p, q) do. */
static bool has_other_text(struct sc_trace *t, struct item item, const struct sc_column *own)
{
	const struct sc_edit *e = &t->script;

	for (size_t at = item.first; at <= item.last; at++) {
		const struct sc_traced value = sc_trace_value(t, at);

		if (value.column && value.column != own && value.column->type == SC_COL_STRING &&
		    sc_edit_is(e, at + 1, ", ) WHEN ELSE END") &&
		    (sc_edit_is(e, value.first - 1, "THEN ELSE") ||
		     sc_edit_is(e, e->tokens[at].parent - 1, COMBINE)))
			return true;
	}
	return false;
}

/* Whether the item is a column's number, such as #1, or a whole row, which has its table's name. */
static bool is_indirect(struct sc_trace *t, struct item item)
{
	return sc_edit_is(&t->script, item.first, "#") ||
	       (item.first == item.last && !sc_trace_whole(t, item) &&
		sc_trace_is_table(t, item.first));
}

bool sc_trace_position(struct sc_trace *t, size_t at, size_t number, size_t *ret_last)
{
	const struct sc_edit *e = &t->script;

	for (; at && ++t->steps <= STEPS_MAX && !sc_trace_is_united(t, at);
	     at = sole_subquery(t, t->tokens[at].select)) {
		struct item item = { .end = t->tokens[t->tokens[at].select].list };

		while (item.end && sc_trace_next_item(t, &item) && !may_expand(e, item)) {
			if (--number > 0)
				continue;
			*ret_last = sc_trace_whole(t, item);
			if (is_indirect(t, item) ||
			    has_other_text(t, item, sc_trace_value(t, *ret_last).column))
				return false;
			/* A tuple, a list, a struct or a subquery is ordered by the values inside it. */
			return *ret_last || e->tokens[item.first].pair != item.last;
		}
		if (item.end && (item.first != item.last || !sc_edit_is(e, item.first, "*")))
			break;
	}
	return false;
}

size_t sc_trace_macro(const struct sc_trace *t, size_t at)
{
	for (size_t name = t->tokens[at].table_before; name; name = t->tokens[name].table_before)
		if (sc_edit_is(&t->script, name - 1, "MACRO FUNCTION") &&
		    sc_sql_same_name(word(t, name), word(t, at)))
			return name + 1;
	return 0;
}

static void find_selects(struct sc_trace *t)
{
	const struct sc_edit *e = &t->script;

	SC_EDIT_EACH_IN_SCRIPT(e, at)
	{
		const struct sc_edit_token *token = &e->tokens[at];
		size_t before = token->pair && token->pair < at ? token->pair : at - 1;
		bool begins = before == token->query ||
			      (token->opens_clause && token->clause == SC_CLAUSE_NONE);
		size_t select = begins ? at : t->tokens[before].select;

		t->tokens[at].select = select;
		t->tokens[at + 1].table_before = sc_trace_definition(t, at)
							 ? at
							 : t->tokens[at].table_before;
		if (token->opens_clause && token->clause == SC_CLAUSE_SELECT)
			t->tokens[select].list = at;
		if (token->opens_clause && token->clause == SC_CLAUSE_FROM)
			t->tokens[select].from = at;
	}
}

bool sc_trace_open(struct sc_trace *t, struct sc_sql *sql, const char *view,
		   const struct sc_schema *schema)
{
	*t = (struct sc_trace){ .view = view, .schema = schema };
	if (sc_edit_open(&t->script, sql, sql->script, NULL) < 0)
		return false;
	t->script.end = t->script.count - 1;
	t->tokens = sc_calloc(t->script.count, sizeof(*t->tokens));
	if (t->tokens)
		find_selects(t);
	return t->tokens;
}

void sc_trace_close(struct sc_trace *t)
{
	sc_edit_close(&t->script);
	free(t->tokens);
}
