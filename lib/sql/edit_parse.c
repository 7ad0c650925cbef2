/* edit_parse.c: the brackets, queries and clauses of a script's tokens. */
#include <stdlib.h>

#include "base/sys.h"
#include "sql/edit.h"

#define BEFORE_EXPRESSIONS \
	"SELECT DISTINCT ALL FROM JOIN LATERAL ON USING WHERE BY HAVING QUALIFY LIMIT OFFSET " \
	"RETURNING SET AND OR NOT CASE WHEN THEN ELSE BETWEEN SYMMETRIC IN LIKE ILIKE GLOB " \
	"ESCAPE " \
	"ZONE TO FOR IF INTERVAL ARRAY"
#define DEPTH_MAX 1000 /* DuckDB's own limit; the passes recurse for each bracket */

static bool is_dot(const struct sc_edit *e, size_t at)
{
	return e->tokens[at].text.kind == SC_SQL_SYMBOL && *e->tokens[at].text.start == '.';
}

bool sc_edit_is(const struct sc_edit *e, size_t at, const char *words)
{
	const struct sc_sql_token *t = &e->tokens[at < e->count ? at : 0].text;

	if (t->kind == SC_SQL_NAME && (*t->start == '"' || is_dot(e, at - 1)))
		return false;
	return t->kind && sc_sql_token_is(*t, words);
}

bool sc_edit_is_name(const struct sc_edit *e, size_t at, const char *names)
{
	return e->tokens[at].text.kind == SC_SQL_NAME && sc_sql_token_is(e->tokens[at].text, names);
}

static bool ends_distinct_on(const struct sc_edit *e, size_t at)
{
	size_t open = e->tokens[at].pair;

	return open > 2 && sc_edit_is(e, open - 1, "ON") && sc_edit_is(e, open - 2, "DISTINCT");
}

bool sc_edit_ends_operand(const struct sc_edit *e, size_t at)
{
	if (e->tokens[at].text.kind == SC_SQL_SYMBOL)
		return sc_edit_is(e, at, ") ] }") && !ends_distinct_on(e, at);
	return e->tokens[at].text.kind && !sc_edit_is(e, at, BEFORE_EXPRESSIONS);
}

bool sc_edit_is_new_name(const struct sc_edit *e, size_t at)
{
	bool in_slice = sc_edit_is(e, e->tokens[at].parent, "[");
	bool before_colon = sc_edit_is(e, at + 1, ":") && !sc_edit_is(e, at + 2, ":");

	return sc_edit_ends_operand(e, at - 1) || (before_colon && !in_slice) ||
	       sc_edit_is(e, at + 1, "=>");
}

size_t sc_edit_path(const struct sc_edit *e, size_t at)
{
	while (is_dot(e, at - 1) && e->tokens[at - 2].text.kind == SC_SQL_NAME)
		at -= 2;
	return at;
}

size_t sc_edit_skip(const struct sc_edit *e, size_t at)
{
	return (e->tokens[at].pair > at ? e->tokens[at].pair : at) + 1;
}

size_t sc_edit_back(const struct sc_edit *e, size_t at)
{
	size_t pair = e->tokens[at].pair;

	return (pair && pair < at ? pair : at) - 1;
}

bool sc_edit_is_item(const struct sc_edit *e, size_t first, size_t last)
{
	bool starts = sc_edit_is(e, first - 1, ", SELECT DISTINCT ALL BY RETURNING") ||
		      ends_distinct_on(e, first - 1);
	bool ends = last + 1 == e->end || e->tokens[last + 1].opens_clause ||
		    sc_edit_is(e, last + 1, ", ) ASC DESC NULLS");

	return e->tokens[first].parent == e->tokens[first].query && starts && ends;
}

bool sc_edit_is_sort_key(const struct sc_edit *e, size_t at)
{
	size_t first = at, last = at, open = e->tokens[at].parent;

	if (open > 2 && sc_edit_is(e, open - 1, "ON") && sc_edit_is(e, open - 2, "DISTINCT"))
		return sc_edit_is(e, at - 1, "( ,") && sc_edit_is(e, at + 1, ") ,");
	while (sc_edit_is(e, first - 1, "(") && e->tokens[first - 1].pair == last + 1) {
		first--;
		last++;
	}
	return e->tokens[at].clause == SC_CLAUSE_ORDER && sc_edit_is_item(e, first, last);
}

bool sc_edit_is_group_key(const struct sc_edit *e, size_t at)
{
	for (size_t open = e->tokens[at].parent; open != e->tokens[at].query;
	     open = e->tokens[open].parent)
		if (!sc_edit_is(e, open - 1, "BY ROLLUP CUBE SETS ( ,"))
			return false;
	return e->tokens[at].clause == SC_CLAUSE_GROUP &&
	       (sc_edit_is_item(e, at, at) ||
		(sc_edit_is(e, at - 1, "( ,") && sc_edit_is(e, at + 1, ") ,")));
}

bool sc_edit_merges_rows(const struct sc_edit *e, size_t at)
{
	const size_t query = e->tokens[at].query, end = query ? e->tokens[query].pair : e->end;
	const size_t clause = sc_edit_find_clause(e, at + 1, end, "GROUP ; " SC_EDIT_SET_OPERATORS);

	while (at && !e->tokens[at].opens_clause)
		at = sc_edit_back(e, at);
	return sc_edit_is(e, clause, "GROUP") ||
	       (sc_edit_is(e, at + 1, "DISTINCT") && !sc_edit_is(e, at + 2, "ON"));
}

bool sc_edit_is_lambda_parameter(const struct sc_edit *e, size_t at)
{
	size_t first = at, open = e->tokens[at].parent;

	while (sc_edit_is(e, first - 1, ",") && e->tokens[first - 2].text.kind == SC_SQL_NAME)
		first -= 2;
	return sc_edit_is(e, first - 1, "LAMBDA") || sc_edit_is(e, at + 1, "->") ||
	       (open && first == open + 1 && !sc_edit_ends_operand(e, open - 1) &&
		sc_edit_is(e, e->tokens[open].pair + 1, "->"));
}

bool sc_edit_is_table_alias(const struct sc_edit *e, size_t at)
{
	return e->tokens[at].text.kind == SC_SQL_NAME && !e->tokens[at].opens_clause &&
	       !sc_edit_is(e, at,
			   "JOIN INNER LEFT RIGHT FULL CROSS NATURAL POSITIONAL ASOF SEMI ANTI ON "
			   "USING TABLESAMPLE PIVOT UNPIVOT SET AT WITH");
}

size_t sc_edit_find_and(const struct sc_edit *e, size_t at)
{
	while (at < e->end && !sc_edit_is(e, at, "AND CASE"))
		at = sc_edit_skip(e, at);
	return sc_edit_is(e, at, "AND") ? at : 0;
}

size_t sc_edit_target(const struct sc_edit *e)
{
	size_t at = e->first;

	if (!sc_edit_is(e, at, "CREATE INSERT"))
		return 0;
	while (at < e->end && !sc_edit_is(e, at, "TABLE VIEW MACRO FUNCTION INTO"))
		at++;
	at += sc_edit_is(e, at + 1, "IF") ? 4 : 1;
	while (sc_edit_is(e, at + 1, "."))
		at += 2;
	return at < e->end ? at : 0;
}

struct sc_span sc_edit_span(const struct sc_edit *e, size_t first, size_t last)
{
	const char *start = e->tokens[first].text.start;

	return sc_span(start, (size_t)(e->tokens[last].text.end - start));
}

static int read_tokens(struct sc_edit *e, const char *script)
{
	struct sc_sql_token token = { .end = script };
	size_t capacity = 0, open = 0, depth = 0;

	for (size_t at = 0; at < 2 || e->tokens[at - 1].text.kind; at++) {
		if (SC_ARRAY_RESERVE(e->tokens, capacity, at + 1) < 0)
			return sc_err_nomem(e->err, SC_SQL_TRIED);
		e->tokens[at] = (struct sc_edit_token){ .text = token, .parent = open };
		e->count = at + 1;
		if (sc_edit_is(e, at, "( [ {")) {
			open = at;
			depth++;
		} else if (open && sc_edit_is(e, at, ") ] }")) {
			e->tokens[open].pair = at;
			e->tokens[at].pair = open;
			open = e->tokens[at].parent = e->tokens[open].parent;
			depth--;
		}
		if (depth > DEPTH_MAX)
			return sc_err_set(e->err, SC_E_DATA, SC_SQL_TRIED,
					  "its brackets are nested more than %d deep", DEPTH_MAX);
		token = sc_sql_token(token.end);
	}
	return 0;
}

/* From the end, because a query may begin with another one in parentheses. */
static void find_queries(struct sc_edit *e)
{
	for (size_t at = e->count - 2; at; at--) {
		bool begins_with_query = e->tokens[at + 1].opens_query &&
					 sc_edit_is(e, e->tokens[at + 1].pair + 1,
						    SC_EDIT_SET_OPERATORS " ORDER LIMIT )");

		e->tokens[at].opens_query = e->tokens[at].pair && sc_edit_is(e, at, "(") &&
					    (sc_edit_is(e, at + 1, SC_EDIT_QUERY_STARTS) ||
					     begins_with_query);
	}
}

/* Whether the token begins a clause, and then which. *CLAUSE is the one before it. */
static bool begins_clause(const struct sc_edit *e, size_t at, enum sc_clause *clause)
{
	static const struct {
		const char *words;
		enum sc_clause clause;
		bool first_only; /* the word has other meanings later in a query */
	} starts[] = {
		{ "; " SC_EDIT_SET_OPERATORS, SC_CLAUSE_NONE, false },
		{ "WITH", SC_CLAUSE_WITH, true },
		{ "SELECT RETURNING", SC_CLAUSE_SELECT, false },
		{ "FROM", SC_CLAUSE_FROM, false },
		{ "UPDATE PIVOT UNPIVOT", SC_CLAUSE_FROM, true },
		{ "WHERE", SC_CLAUSE_WHERE, false },
		{ "GROUP", SC_CLAUSE_GROUP, false },
		{ "HAVING", SC_CLAUSE_HAVING, false },
		{ "ORDER", SC_CLAUSE_ORDER, false },
		{ "QUALIFY WINDOW LIMIT OFFSET", SC_CLAUSE_OTHER, false },
		{ "VALUES", SC_CLAUSE_OTHER, true },
	};
	bool is_operator = sc_edit_is(e, at - 1, "WITHIN") ||
			   (sc_edit_is(e, at - 1, "DISTINCT") && sc_edit_is(e, at - 2, "IS NOT"));
	bool is_alias = sc_edit_is(e, at - 1, "AS") && *clause == SC_CLAUSE_SELECT;

	for (size_t i = 0; i < SC_COUNT(starts) && !is_operator && !is_alias; i++)
		if (sc_edit_is(e, at, starts[i].words) &&
		    (!starts[i].first_only || *clause <= SC_CLAUSE_WITH)) {
			*clause = starts[i].clause;
			return true;
		}
	return false;
}

static void find_clauses(struct sc_edit *e)
{
	SC_EDIT_EACH_IN_SCRIPT(e, at)
	{
		struct sc_edit_token *t = &e->tokens[at], *parent = &e->tokens[t->parent];
		const struct sc_edit_token *before = t->pair && t->pair < at ? &e->tokens[t->pair]
									     : t - 1;

		t->query = parent->opens_query ? t->parent : parent->query;
		t->clause = before == parent && parent->opens_query ? SC_CLAUSE_NONE
								    : before->clause;
		t->place = t->pair && t->pair < at ? before[-1].place : before->place;
		if (t->opens_query || sc_edit_is(e, at, "LAMBDA -> " SC_EDIT_SET_OPERATORS))
			t->place = at;
		t->in_result = sc_edit_is(e, at, "SELECT FROM WHERE GROUP HAVING QUALIFY ORDER ;")
				       ? sc_edit_is(e, at, "SELECT")
				       : t[-1].in_result;
		t->opens_clause = t->parent == t->query && begins_clause(e, at, &t->clause);
	}
}

int sc_edit_open(struct sc_edit *e, struct sc_sql *sql, const char *script, struct sc_err *err)
{
	*e = (struct sc_edit){ .sql = sql, .zoneless.max = SIZE_MAX / 2, .err = err };
	e->rc = read_tokens(e, script);
	if (e->rc == 0) {
		find_queries(e);
		find_clauses(e);
	}
	return e->rc;
}

void sc_edit_close(struct sc_edit *e)
{
	for (size_t i = 0; i < e->string_count; i++)
		free(e->strings[i]);
	free(e->strings);
	free(e->tokens);
	sc_bytes_done(&e->zoneless);
}

bool sc_edit_next_statement(struct sc_edit *e)
{
	for (e->first = e->end ? e->end : 1; sc_edit_is(e, e->first, ";");)
		e->first++;
	for (e->end = e->first; e->tokens[e->end].text.kind && !sc_edit_is(e, e->end, ";");)
		e->end++;
	e->trials = 0;
	return e->first < e->end;
}

bool sc_edit_is_in_aggregate(struct sc_edit *e, size_t at)
{
	for (size_t open = e->tokens[at].parent; open != e->tokens[at].query;
	     open = e->tokens[open].parent) {
		const struct sc_sql_token *name = &e->tokens[open - 1].text;

		if (sc_edit_is(e, e->tokens[open].pair + 1, "OVER"))
			continue; /* a window's arguments are computed after grouping */
		if (sc_edit_is(e, open - 1, "FILTER GROUP"))
			return true;
		if (name->kind == SC_SQL_NAME &&
		    sc_sql_is_listed(e->sql, SC_SQL_AGGREGATES, name->inner))
			return true;
	}
	return false;
}

bool sc_edit_renames_all(const struct sc_edit *e, size_t names, size_t query)
{
	size_t left = (e->tokens[names].pair - names) / 2, at = query + 1;

	if (!query || !sc_edit_is(e, at, "SELECT"))
		return false;
	for (at++; at < e->tokens[query].pair && !e->tokens[at].opens_clause;
	     at = sc_edit_skip(e, at)) {
		bool is_star = sc_edit_is(e, at, "* COLUMNS") &&
			       sc_edit_is(e, at - 1, "SELECT DISTINCT , .");

		if (is_star || (sc_edit_is(e, at, ",") && --left == 0))
			return false;
	}
	return true;
}

size_t sc_edit_find_clause(const struct sc_edit *e, size_t at, size_t end, const char *words)
{
	while (at < end && !(e->tokens[at].opens_clause && sc_edit_is(e, at, words)))
		at = sc_edit_skip(e, at);
	return at < end ? at : end;
}
