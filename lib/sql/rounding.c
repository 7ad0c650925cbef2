/* rounding.c: the text that a script equates with a number, and its path in a row. */
#include "sql/rounding.h"

#include <sys/param.h>

#define EQUALITY "= == <> !="
#define BINDS_TIGHTER "+ - * / % | : . ["
#define EXTRACT_TEXT "json_extract_string json_extract_path_text"
#define NO_ROUNDING SIZE_MAX /* in place of a number of decimals */

static bool is_digits(const struct sc_edit *e, size_t at)
{
	uint64_t value;

	return at < e->count && e->tokens[at].text.kind == SC_SQL_NUMBER &&
	       sc_u64_parse(e->tokens[at].text.inner, &value);
}

/* The decimals of the operand that ends with LAST, if it is a constant or an integer field. */
static size_t decimals_until(struct sc_trace *t, size_t last)
{
	const struct sc_edit *e = &t->script;
	struct sc_traced value = sc_trace_value(t, last);
	bool is_integer = value.column && (value.column->type == SC_COL_INT64 ||
					   value.column->type == SC_COL_INT32);
	size_t first = is_integer ? value.first : last, decimals = 0;

	if (!is_integer && !is_digits(e, last))
		return NO_ROUNDING;
	if (!is_integer && sc_edit_is(e, last - 1, ".")) {
		decimals = e->tokens[last].text.inner.len;
		first -= 1 + is_digits(e, last - 2);
	}
	if (sc_edit_is(e, first - 1, "+ -") && !sc_edit_ends_operand(e, first - 2))
		first--;
	if (sc_edit_is(e, first - 1, BINDS_TIGHTER " -> ->>") ||
	    sc_edit_is(e, last + 1, BINDS_TIGHTER))
		return NO_ROUNDING;
	return decimals;
}

/* The same for the operand that begins with FIRST. */
static size_t decimals_from(struct sc_trace *t, size_t first)
{
	const struct sc_edit *e = &t->script;
	size_t last = first + sc_edit_is(e, first, "+ - .");

	while (sc_edit_is(e, last + 1, "."))
		last += 2;
	return last < e->end ? decimals_until(t, last) : NO_ROUNDING;
}

static size_t decimals_in_list(struct sc_trace *t, size_t open)
{
	const struct sc_edit *e = &t->script;
	size_t decimals = decimals_from(t, open + 1);

	for (size_t at = open + 1; at < e->tokens[open].pair; at = sc_edit_skip(e, at))
		if (sc_edit_is(e, at, ","))
			decimals = MAX(decimals, decimals_from(t, at + 1));
	return decimals;
}

static bool is_argument_of(const struct sc_edit *e, size_t first, size_t last, const char *names)
{
	return sc_edit_is(e, first - 2, names) && sc_edit_is(e, first - 1, "(") &&
	       sc_edit_is(e, last + 1, ",");
}

/* The decimals of the number that the tokens FIRST to LAST are equated with. */
static size_t equated_decimals(struct sc_trace *t, size_t first, size_t last)
{
	const struct sc_edit *e = &t->script;
	size_t word = last + 1 + sc_edit_is(e, last + 1, "IS");
	bool is_case = sc_edit_is(e, first - 1, "CASE") && sc_edit_is(e, last + 1, "WHEN");
	bool is_enclosed = sc_edit_is(e, first - 1, "(") && sc_edit_is(e, last + 1, ")");

	if (is_enclosed && !sc_edit_ends_operand(e, first - 2))
		return equated_decimals(t, first - 1, last + 1);
	if (sc_edit_is(e, first - 1, "|") || sc_edit_is(e, last + 1, BINDS_TIGHTER))
		return NO_ROUNDING;
	if (is_case || sc_edit_is(e, last + 1, EQUALITY) ||
	    is_argument_of(e, first, last, "nullif"))
		return decimals_from(t, last + 2);
	word += sc_edit_is(e, word, "NOT");
	if (sc_edit_is(e, word, "DISTINCT") && sc_edit_is(e, word + 1, "FROM"))
		return decimals_from(t, word + 2);
	if (sc_edit_is(e, word, "IN") && sc_edit_is(e, word + 1, "("))
		return decimals_in_list(t, word + 1);
	return sc_edit_is(e, first - 1, EQUALITY) ? decimals_until(t, first - 2) : NO_ROUNDING;
}

/* The trace ends at a JSON path, so this follows its alias, unless that is defined twice. */
static size_t alias_decimals(struct sc_trace *t, const struct sc_rounding *r)
{
	const struct sc_edit *e = &t->script;
	size_t alias = r->last + 1 + sc_edit_is(e, r->last + 1, "AS"), decimals = NO_ROUNDING;

	if (e->tokens[alias].text.kind != SC_SQL_NAME || !sc_edit_is_new_name(e, alias) ||
	    !sc_edit_is(e, r->first - 1, "SELECT DISTINCT ,"))
		return NO_ROUNDING;
	for (size_t at = 1; at < e->end; at++) {
		if (at == alias || e->tokens[at].text.kind != SC_SQL_NAME ||
		    !sc_span_equal(e->tokens[at].text.inner, e->tokens[alias].text.inner))
			continue;
		if (sc_edit_is_new_name(e, at))
			return NO_ROUNDING;
		decimals = MIN(decimals, equated_decimals(t, sc_edit_path(e, at), at));
	}
	return decimals;
}

static void add_step(struct sc_rounding *r, struct sc_span text, bool is_key)
{
	struct sc_rounding_step step = { .index = SC_ROUNDING_EACH };
	uint64_t index;

	if (is_key)
		step.key = text;
	else if (sc_u64_parse(text, &index))
		step.index = index;
	if (r->depth < SC_ROUNDING_STEPS_MAX)
		r->steps[r->depth++] = step;
}

/* PATH is such as .a."b"[0]. */
static void add_json_path(struct sc_rounding *r, struct sc_span path)
{
	while (path.len) {
		bool is_key = *path.data == '.';
		size_t len = 0;

		path = sc_span_skip(path, 1);
		if (!is_key) {
			add_step(r, sc_span_split(&path, ']'), false);
		} else if (sc_span_starts(path, SC_SPAN("\""))) {
			path = sc_span_skip(path, 1);
			add_step(r, sc_span_split(&path, '"'), true);
		} else {
			while (len < path.len && !strchr(".[", path.data[len]))
				len++;
			add_step(r, sc_span(path.data, len), true);
			path = sc_span_skip(path, len);
		}
	}
}

/* TOKEN is a key, an index, a JSON path or a JSON pointer. */
static void add_selector(struct sc_rounding *r, struct sc_sql_token token)
{
	uint64_t index;

	if (sc_span_starts(token.inner, SC_SPAN("$"))) {
		add_json_path(r, sc_span_skip(token.inner, 1));
	} else if (sc_span_starts(token.inner, SC_SPAN("/"))) {
		for (struct sc_span rest = sc_span_skip(token.inner, 1); rest.len;) {
			struct sc_span part = sc_span_split(&rest, '/');

			add_step(r, part, !sc_u64_parse(part, &index));
		}
	} else {
		add_step(r, token.inner, token.kind != SC_SQL_NUMBER);
	}
}

/* Extends R over the JSON operators that are applied to it. */
static void add_extraction(const struct sc_edit *e, struct sc_rounding *r)
{
	for (;;) {
		/* For |>, see arrows.c. */
		bool is_own = sc_edit_is(e, r->last + 1, "|") && sc_edit_is(e, r->last + 2, ">");

		if ((!is_own && !sc_edit_is(e, r->last + 1, "-> ->>")) ||
		    r->last + 2 + is_own >= e->end)
			break;
		r->last += 2 + is_own;
		add_selector(r, e->tokens[r->last].text);
	}
	if (is_argument_of(e, r->first, r->last, EXTRACT_TEXT) && sc_edit_is(e, r->last + 3, ")")) {
		add_selector(r, e->tokens[r->last + 2].text);
		r->first -= 2;
		r->last += 3;
	}
}

struct sc_rounding sc_rounding_locate(struct sc_trace *t, size_t last,
				      const struct sc_column *const *path, size_t depth)
{
	const struct sc_edit *e = &t->script;
	const struct sc_traced value = sc_trace_value(t, last);
	struct sc_rounding r = { .first = value.first, .last = last };
	bool is_element = depth > 1 && path[depth - 2]->type == SC_COL_LIST;
	uint64_t index;

	for (size_t i = 0; i < depth; i++)
		add_step(&r, path[i]->name, !i || path[i - 1]->type == SC_COL_STRUCT);
	/* The positions of a list such as [price, size, orders] hold different things. */
	if (is_element && !value.json_end && sc_edit_is(e, last - 2, "[") &&
	    sc_u64_parse(e->tokens[last - 1].text.inner, &index))
		r.steps[depth - 1].index = index - 1;
	for (size_t at = value.json_end + 1; value.json_end >= value.first && at <= last; at++)
		if (e->tokens[at].text.kind != SC_SQL_SYMBOL)
			add_selector(&r, e->tokens[at].text);
	add_extraction(e, &r);
	return r;
}

bool sc_rounding_find(struct sc_trace *t, size_t last, const struct sc_column *const *path,
		      size_t depth, struct sc_rounding *ret_rounding)
{
	struct sc_rounding r = sc_rounding_locate(t, last, path, depth);
	const bool extracts = r.last != last;

	if (depth && !extracts && sc_trace_value(t, last).column->type != SC_COL_STRING)
		return false; /* a json field has its own warning */
	r.decimals = equated_decimals(t, r.first, r.last);
	if (extracts && r.decimals == NO_ROUNDING)
		r.decimals = alias_decimals(t, &r);
	if (r.decimals == NO_ROUNDING)
		return false;
	*ret_rounding = r;
	return true;
}
