/* edit_operand.c: finds the operands beside an operator, and wraps them in calls. */
#include "sql/edit.h"

#define BOUNDARIES \
	SC_EDIT_COMPARISONS " , AND OR NOT BETWEEN IS IN CASE WHEN THEN ELSE AS ON BY DISTINCT"

static bool is_boundary(const struct sc_edit *e, size_t at)
{
	if (at < e->first || at >= e->end || e->tokens[at].opens_clause)
		return true;
	if (sc_edit_is(e, at, ":")) /* after an alias or the parameters of a lambda */
		return !sc_edit_is(e, at - 1, ":") && !sc_edit_is(e, at + 1, ":");
	if (sc_edit_is(e, at, "->"))
		return e->tokens[at + 1].text.kind == SC_SQL_NAME || sc_edit_is(e, at + 1, "(");
	if (sc_edit_is(e, at, ">") && sc_edit_is(e, at - 1, "|")) /* see arrows.c */
		return false;
	return sc_edit_is(e, at, BOUNDARIES);
}

/* The other end of the brackets or the CASE that begin at AT, or with BACK end there. Otherwise AT. */
static size_t other_end(const struct sc_edit *e, size_t at, bool back)
{
	const char *opener = back ? "END" : "CASE", *closer = back ? "CASE" : "END";
	size_t depth = 0;

	for (size_t i = at; sc_edit_is(e, at, opener) && i >= e->first && i < e->end;
	     i = back ? sc_edit_back(e, i) : sc_edit_skip(e, i)) {
		depth += sc_edit_is(e, i, opener);
		if (sc_edit_is(e, i, closer) && --depth == 0)
			return i;
	}
	return back ? sc_edit_back(e, at) + 1 : sc_edit_skip(e, at) - 1;
}

struct sc_operand sc_operand_before(const struct sc_edit *e, size_t at)
{
	size_t first = at;

	while (!is_boundary(e, first - 1) && first - 1 != e->tokens[at].parent)
		first = other_end(e, first - 1, true);
	return (struct sc_operand){ first, at - 1 };
}

/* Whether the word follows a complete expression, as an alias or JOIN does. */
static bool follows_expression(const struct sc_edit *e, size_t at)
{
	bool is_interval = sc_edit_is(e, at - 1, "INTERVAL") || sc_edit_is(e, at - 2, "INTERVAL");

	return e->tokens[at].text.kind == SC_SQL_NAME && sc_edit_ends_operand(e, at - 1) &&
	       !is_interval && !sc_edit_is(e, at, "OVER FILTER") && !sc_edit_is(e, at - 1, "OVER");
}

struct sc_operand sc_operand_after(const struct sc_edit *e, size_t at)
{
	const char *closers = sc_edit_is(e, at, "-") ? ") ] } + -" : ") ] }";
	size_t end = at + 1;

	while ((sc_edit_is(e, end, "CASE") || !is_boundary(e, end)) &&
	       !sc_edit_is(e, end, closers) && !follows_expression(e, end))
		end = other_end(e, end, false) + 1;
	return (struct sc_operand){ at + 1, end - 1 };
}

bool sc_operand_same(const struct sc_edit *e, struct sc_operand a, struct sc_operand b)
{
	bool same = a.last - a.first == b.last - b.first;

	for (size_t i = 0; same && a.first + i <= a.last; i++)
		same = sc_sql_same_name(e->tokens[a.first + i].text.inner,
					e->tokens[b.first + i].text.inner);
	return same;
}

void sc_operand_wrap(struct sc_edit *e, struct sc_operand operand, const char *function)
{
	struct sc_edit_token *first = &e->tokens[operand.first], *last = &e->tokens[operand.last];

	first->prefix = sc_edit_format(e, " %s(%s", function, first->prefix ? first->prefix : "");
	last->suffix = sc_edit_format(e, "%s)", last->suffix ? last->suffix : "");
}

void sc_operand_unwrap_label(char *label, const char *call)
{
	for (char *start; (start = strstr(label, call));) {
		const char *argument = start + strlen(call);
		struct sc_sql_token t = sc_sql_token(argument);
		size_t len;

		for (int depth = 0; t.kind && (depth || *t.start != ')'); t = sc_sql_token(t.end))
			depth += (*t.start == '(') - (*t.start == ')');
		len = (size_t)(t.start - argument);
		memmove(start, argument, len);
		memmove(start + len, t.end, strlen(t.end) + 1);
	}
}
