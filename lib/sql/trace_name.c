/* trace_name.c: finds the column that a name selects, through the tables and subqueries of FROM. */
#include "sql/trace_internal.h"
#include "table/columns.h"

/* The search for a column. */
struct lookup {
	struct sc_span name;
	struct sc_traced value;
};

static const struct sc_column *find_key(const struct sc_schema *schema, struct sc_span name)
{
	const struct sc_column *other_case = NULL;
	int exact = sc_schema_find(schema, name);

	if (exact >= 0)
		return sc_schema_column(schema, (size_t)exact);
	for (size_t i = 0; i < sc_schema_count(schema); i++) {
		const struct sc_column *c = sc_schema_column(schema, i);
		uint64_t id;

		if (!other_case && sc_sql_same_name(c->name, name))
			other_case = c;
		else if (other_case && c->name.len > name.len && sc_span_starts(c->name, name) &&
			 c->name.data[name.len] == '_' &&
			 sc_u64_parse(sc_span_skip(c->name, name.len + 1), &id))
			return c; /* an export has the key T, beside t, as T_4 */
	}
	return other_case;
}

const struct sc_column *sc_trace_find(const struct sc_schema *schema, struct sc_span name)
{
	const struct sc_column *column = find_key(schema, name);
	const char *suffix = memrchr(name.data, '_', name.len);
	size_t key_len = suffix ? (size_t)(suffix - name.data) : 0;
	uint64_t id;

	if (column || !key_len || !sc_u64_parse(sc_span_skip(name, key_len + 1), &id))
		return column;
	return find_key(schema, sc_span(name.data, key_len));
}

struct sc_traced sc_trace_key_value(const struct sc_schema *schema, struct sc_span name)
{
	const struct sc_column *c = schema ? sc_trace_find(schema, name) : NULL;
	bool other_case = c && c->name.len == name.len && !sc_span_equal(c->name, name);

	return (struct sc_traced){ .column = c, .other_case = other_case };
}

/* A key that differs from the view's COLUMN only in case is selected by its exact spelling alone. */
static bool selects_own(const struct sc_trace *t, struct sc_span name, const char *column)
{
	return sc_span_is(name, column) || (sc_span_is_nocase(name, column) && t->schema &&
					    sc_schema_find(t->schema, name) < 0);
}

static struct sc_traced view_value(const struct sc_trace *t, struct sc_span name)
{
	if (t->msg && sc_span_is_nocase(name, "msg"))
		return (struct sc_traced){ .column = t->msg };
	if (selects_own(t, name, SC_COLUMNS_OFFSET) || selects_own(t, name, SC_COLUMNS_TIME))
		return (struct sc_traced){ .column = NULL };
	return sc_trace_key_value(t->schema, name);
}

/* In the list after the token LIST. The exact spelling comes first, since t and T can differ. */
static bool find_label(struct sc_trace *t, size_t list, struct lookup *l)
{
	struct item found = { .label = 0 };

	for (struct item item = { .end = list }; list && sc_trace_next_item(t, &item);)
		if (item.label && sc_sql_same_name(word(t, item.label), l->name) &&
		    (!found.label || sc_span_equal(word(t, item.label), l->name)))
			found = item;
	if (found.label)
		l->value = sc_trace_passed_on(t, sc_trace_whole(t, found));
	return found.label;
}

static bool find_in_from(struct sc_trace *t, size_t select, size_t qualifier, struct lookup *l);

/* Among the columns that the ITEM gives, if it is unnest of a struct. */
static bool find_in_unnested(struct sc_trace *t, struct item item, struct lookup *l)
{
	const struct sc_edit *e = &t->script;
	struct item argument = { .end = item.first + 1 };
	const struct sc_column *column;
	bool is_recursive;

	if (!sc_edit_is(e, item.first, "unnest") || e->tokens[argument.end].pair != item.last ||
	    !sc_trace_next_item(t, &argument))
		return false;
	is_recursive = argument.end < item.last; /* recursive or max_depth follows */
	column = sc_trace_value(t, sc_trace_whole(t, argument)).column;
	while (is_recursive && column && column->type == SC_COL_LIST)
		column = sc_schema_column(column->children, 0);
	if (column && column->type == SC_COL_STRUCT)
		l->value = sc_trace_key_value(column->children, l->name);
	return l->value.column;
}

/* In the result of the SELECT that begins at FIRST. */
static bool find_in_select(struct sc_trace *t, size_t first, struct lookup *l)
{
	const struct sc_edit *e = &t->script;
	size_t select = t->tokens[first].select, list = t->tokens[select].list;

	if (!list)
		return find_in_from(t, select, 0, l);
	if (find_label(t, list, l))
		return true;
	for (struct item item = { .end = list }; sc_trace_next_item(t, &item);) {
		size_t qualifier = sc_edit_is(e, item.first + 1, ".") ? item.first : 0;
		size_t star = qualifier ? qualifier + 2 : item.first;
		const struct sc_column *outer;

		if (find_in_unnested(t, item, l))
			return true;
		if (!sc_edit_is(e, star, "*"))
			continue;
		for (size_t at = star; at < item.end; at = sc_edit_skip(e, at))
			if (sc_edit_is(e, at - 1, "REPLACE") && find_label(t, at, l))
				return true;
		outer = sc_trace_value(t, qualifier).column;
		if (outer && outer->type == SC_COL_STRUCT)
			l->value = sc_trace_key_value(outer->children, l->name);
		if (l->value.column || find_in_from(t, select, qualifier, l))
			return true;
	}
	return false;
}

/* In the result of the query that begins at FIRST. Text in any part of a UNION makes the column text. */
static bool find_in_result(struct sc_trace *t, size_t first, struct lookup *l)
{
	bool found = find_in_select(t, first, l);

	for (size_t part = first; !l->value.column && (part = sc_trace_next_part(t, part));) {
		struct lookup later = { .name = l->name };

		find_in_select(t, part, &later);
		if (later.value.column && later.value.column->type == SC_COL_STRING &&
		    !later.value.other_case)
			l->value = later.value;
	}
	l->value.united |= l->value.column && sc_trace_is_united(t, first);
	return found || l->value.column;
}

/* In the list of new column names at OPEN, for the query or the call of unnest at SOURCE. */
static bool find_renamed(struct sc_trace *t, size_t open, size_t source, struct lookup *l)
{
	const struct sc_edit *e = &t->script;

	for (size_t at = open + 1; at < e->tokens[open].pair; at += 2) {
		if (!sc_sql_same_name(word(t, at), l->name))
			continue;
		if (e->tokens[source].opens_query)
			l->value = sc_trace_passed_on(t, sc_trace_item(t, source + 1,
								       (at - open + 1) / 2));
		else if (at == open + 1 && sc_edit_is(e, source, "unnest"))
			l->value = sc_trace_passed_on(t, e->tokens[source + 1].pair);
		return true;
	}
	return false;
}

/* In the subquery or named table at AT. */
static bool find_in_table(struct sc_trace *t, size_t at, struct lookup *l)
{
	const struct sc_edit *e = &t->script;
	const size_t name = e->tokens[at].opens_query ? 0 : sc_trace_defining_name(t, at);

	if (e->tokens[at].opens_query)
		return find_in_result(t, at + 1, l);
	if (name) {
		size_t query = sc_trace_definition(t, name);

		if (sc_edit_is(e, query, "TABLE")) /* a macro, whose brackets have parameters */
			query++;
		else if (sc_edit_is(e, name + 1, "("))
			return find_renamed(t, name + 1, query, l);
		return find_in_result(t, query + e->tokens[query].opens_query, l);
	}
	if (sc_span_is_nocase(word(t, at), t->view) && t->any_key)
		l->value = (struct sc_traced){ .column = t->any_key, .is_key = true };
	else if (sc_span_is_nocase(word(t, at), t->view))
		l->value = view_value(t, l->name);
	else if (sc_edit_is(e, at, "unnest") && sc_span_is_nocase(l->name, "unnest"))
		l->value = sc_trace_passed_on(t, e->tokens[at + 1].pair);
	return l->value.column;
}

/* In the table that the token QUALIFIER names, or in any if that is 0. */
static bool find_in_from(struct sc_trace *t, size_t select, size_t qualifier, struct lookup *l)
{
	const struct sc_edit *e = &t->script;
	size_t from = t->tokens[select].from, tables = 0;
	bool found = false;

	if (!from || t->depth > DEPTH_MAX)
		return false;
	t->depth++;
	for (size_t at = from + 1; !sc_trace_ends_clause(t, at); at = sc_edit_skip(e, at)) {
		size_t alias;
		bool renames;

		if (!sc_trace_begins_table(e, at))
			continue;
		while (sc_edit_is_name(e, at, SCHEMAS) && sc_edit_is(e, at + 1, "."))
			at += 2;
		alias = sc_trace_table_alias(t, at);
		renames = alias != at && sc_edit_is(e, alias + 1, "(");
		if (qualifier && !sc_sql_same_name(word(t, alias), word(t, qualifier)))
			continue;
		tables++;
		if (!found || (t->any_key && !l->value.is_key))
			found |= renames ? find_renamed(t, alias + 1, at, l)
					 : find_in_table(t, at, l);
	}
	t->depth--;
	l->value.is_joined |= found && tables > 1;
	if (tables > 1 && l->value.other_case) /* another table may have the exact spelling */
		l->value = (struct sc_traced){ 0 };
	return found;
}

/* For the ORDER BY after a UNION: in the result of the part that begins at SELECT, or of an earlier one. */
static void find_in_parts(struct sc_trace *t, size_t select, struct lookup *l)
{
	while (!(find_in_result(t, select, l) && l->value.column) &&
	       sc_edit_is(&t->script, select, SC_EDIT_SET_OPERATORS))
		select = t->tokens[select - 1].select;
}

const struct sc_column *sc_trace_result(struct sc_trace *t, size_t at, struct sc_span name)
{
	struct lookup l = { .name = name };

	find_in_parts(t, t->tokens[at].select, &l);
	return l.value.column;
}

const struct sc_column *sc_trace_in_from(struct sc_trace *t, size_t at, struct sc_span name)
{
	struct lookup l = { .name = name };

	find_in_from(t, t->tokens[at].select, 0, &l);
	return l.value.column;
}

struct sc_traced sc_trace_column_value(struct sc_trace *t, size_t at, size_t qualifier)
{
	const struct sc_edit *e = &t->script;
	enum sc_clause clause = e->tokens[at].clause;
	bool prefers_alias = clause == SC_CLAUSE_ORDER
				     ? sc_edit_is_item(e, at, at)
				     : clause == SC_CLAUSE_HAVING &&
					       e->tokens[at].parent == e->tokens[at].query;
	struct lookup l = { .name = word(t, at) };

	if (clause == SC_CLAUSE_ORDER && !qualifier &&
	    sc_edit_is(e, t->tokens[at].select, SC_EDIT_SET_OPERATORS)) {
		find_in_parts(t, t->tokens[at].select, &l);
		l.value.first = at;
		return l.value;
	}
	for (size_t inner = at; inner; inner = e->tokens[inner].query) {
		size_t select = t->tokens[inner].select;
		size_t list = qualifier || inner != at ? 0 : t->tokens[select].list;

		if ((prefers_alias && find_label(t, list, &l)) ||
		    find_in_from(t, select, qualifier, &l) || find_label(t, list, &l))
			break;
		if (!qualifier && t->tokens[select].from)
			break; /* it may be a column of a table that is not traced */
	}
	l.value.first = qualifier ? qualifier : at;
	return l.value;
}
