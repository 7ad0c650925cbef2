/* pitfalls_json.c: fields of mixed types, whose JSON text a script would use as their value. */
#include <inttypes.h>
#include <stdio.h>

#include "sql/pitfalls_internal.h"
#include "json/schema_import.h"

#define TYPE_SIZE 32

static bool holds_numbers(const struct sc_column *c)
{
	if (c->type == SC_COL_JSON)
		return c->numbers;
	return c->type == SC_COL_INT32 || c->type == SC_COL_INT64 || c->type == SC_COL_FLOAT ||
	       c->type == SC_COL_DOUBLE || c->type == SC_COL_DECIMAL;
}

/* The SQL type of a former column, or NULL if the advice for numbers and strings covers it. */
static const char *former_type(const struct sc_column *c, char buffer[TYPE_SIZE])
{
	const struct sc_column *item = c->type == SC_COL_LIST ? sc_schema_column(c->children, 0)
							      : c;
	const char *list = item == c ? "" : "[]";

	if (item->type == SC_COL_DECIMAL)
		snprintf(buffer, TYPE_SIZE, "DECIMAL(%d,%d)%s", item->precision, item->scale, list);
	else if (item->type == SC_COL_TIMESTAMP && !item->unit_ns)
		snprintf(buffer, TYPE_SIZE, "TIMESTAMPTZ%s", list);
	else if (c->type == SC_COL_DOUBLE || c->type == SC_COL_STRING || c->type == SC_COL_JSON)
		return NULL;
	else if (holds_numbers(item) || item->type == SC_COL_BOOL || item->type == SC_COL_STRING)
		snprintf(buffer, TYPE_SIZE, "%s%s", sc_column_word(item->type), list);
	else
		return *list ? "JSON[]" : NULL;
	return buffer;
}

/* The expression's member of COLUMN, which is its json column with another type. Or NULL. */
static const struct sc_column *member_in(const struct check *c, const struct finding *f,
					 const struct sc_column *column)
{
	size_t end = f->value.subscript ? f->value.subscript : f->last + 1;
	bool names_members = f->value.json_end >= f->value.first && f->value.json_end < end;

	for (size_t at = f->value.json_end + 1; names_members && column && at < end; at++) {
		struct sc_sql_token token = c->trace.script.tokens[at].text;

		if (token.kind >= SC_SQL_STRING && column->type == SC_COL_STRUCT)
			column = sc_trace_find(column->children, token.inner);
	}
	return column;
}

/* What the expression was before a migration of the log made it json, or NULL. */
static const struct sc_column *before_migration(const struct check *c, const struct finding *f)
{
	for (size_t i = c->log && !c->inferred ? c->log->columns->era_count - 1 : 0; i-- > 0;) {
		const struct sc_column *old = member_in(
			c, f, sc_pitfall_field_in(c->log->columns->eras[i].schema, f));

		if (old && old->type != SC_COL_JSON && !old->guess && old->type != SC_COL_STRUCT)
			return old; /* the latest is the widest */
	}
	return NULL;
}

/*
 * The expression's indexes and later members as a JSON path, or NULL if they are not simple constants.
 * The user has counted from BASE, unless an index is 0.
 */
static const char *json_path(struct check *c, const struct finding *f, unsigned base)
{
	struct sc_edit *e = &c->trace.script;
	const char *path = "$";

	for (size_t at = f->value.subscript; at && at < f->last;) {
		bool is_member = sc_edit_is(e, at, ".");
		struct sc_sql_token step = e->tokens[at + 1].text;
		uint64_t index;

		if (!is_member && e->tokens[at].pair != at + 2)
			return NULL;
		if (is_member || step.kind == SC_SQL_STRING)
			path = sc_edit_format(e, "%s.\"%.*s\"", path, SHOWN(step.inner));
		else if (!sc_u64_parse(step.inner, &index))
			return NULL;
		else if (index < base)
			return json_path(c, f, 0);
		else
			path = sc_edit_format(e, "%s[%" PRIu64 "]", path, index - base);
		at += is_member ? 2 : 3;
	}
	return path;
}

/* With to_json, the spelling has the same result whatever type the other rows give the field. */
static const char *json_advice(struct check *c, const struct finding *f, bool numbers,
			       unsigned base)
{
	struct sc_edit *e = &c->trace.script;
	struct sc_span text = sc_pitfall_spelling(c, f);
	const char *path = json_path(c, f, base), *string, *for_strings;

	if (!path)
		return sc_edit_format(e, "TRY_CAST(to_json(%.*s) AS JSON[]), which counts from 1",
				      SHOWN(text));
	string = sc_edit_format(e, "to_json(%.*s)->>'%s%s'", SHOWN(text), path,
				*sc_pitfall_list_suffix(f) ? "[*]" : "");
	for_strings = sc_edit_format(e, "(%s) for strings", string);
	if (f->use == SC_SQL_AS_LIST)
		return sc_edit_format(e,
				      "TRY_CAST(to_json(%.*s)->'%s' AS JSON[]) for lists, and %s",
				      SHOWN(text), path, for_strings);
	if (!numbers)
		return for_strings;
	if (f->value.subscript)
		text = sc_span_str(string);
	return sc_edit_format(e, "TRY_CAST(%.*s AS DOUBLE%s) for numbers, and %s", SHOWN(text),
			      sc_pitfall_list_suffix(f), for_strings);
}

/* Whether it is compared with a constant number, which rounding.c makes a comparison by value. */
static bool meets_number(const struct check *c, const struct finding *f)
{
	const struct sc_edit *e = &c->trace.script;

	return sc_edit_is(e, f->last + 1, SC_EDIT_COMPARISONS " BETWEEN") &&
	       e->tokens[f->last + 2 + sc_edit_is(e, f->last + 2, "-")].text.kind == SC_SQL_NUMBER;
}

/* Whether the use has another result for json than for the value's own type. */
static bool json_misleads(const struct check *c, const struct finding *f, bool numbers)
{
	enum sc_print_format format = c->sql->options->print.format;
	bool shows_quotes = format != SC_PRINT_JSON && format != SC_PRINT_ROWS;

	switch (f->use) {
	case SC_SQL_PASSED:
		return false;
	case SC_SQL_PRINTED:
		return shows_quotes;
	case SC_SQL_COUNTED: /* a null inside json is not SQL's NULL */
		return f->value.json_end;
	case SC_SQL_GROUPED: /* 1.0 is not 1.00 */
		return shows_quotes || numbers || f->value.json_end;
	default:
		return true;
	}
}

/* An index 0 shows that the user counts as json does. */
static bool counts_from_one(struct check *c, const struct finding *f)
{
	const char *path = json_path(c, f, 1);

	return f->value.subscript && (!path || strcmp(path, json_path(c, f, 0)) != 0);
}

void sc_pitfall_check_json(struct check *c, const struct finding *f)
{
	const struct sc_column *old = before_migration(c, f), *seen = old ? old : f->column;
	bool is_own = f->column->overflow || sc_span_is(f->column->name, SC_MESSAGE_COLUMN);
	bool is_mixed = old || (c->inferred && !is_own);
	bool is_indexed = is_mixed && counts_from_one(c, f);
	bool needs_numbers = f->use == SC_SQL_ORDERED || f->use == SC_SQL_COMPARED ||
			     f->use == SC_SQL_COMPUTED;
	struct sc_span text = sc_pitfall_spelling(c, f);
	const char *former, *advice;
	char buffer[TYPE_SIZE];
	struct sc_err warning;

	if (!is_indexed && !json_misleads(c, f, !c->inferred || holds_numbers(seen)))
		return;
	if (!old && !c->inferred)
		seen = member_in(c, f, sc_pitfall_field_in_sample(c, f));
	if (!seen || seen->guess)
		return;
	/* A column that was always json, and is used whole, holds the documents that the user expects. */
	if (!is_mixed && !f->value.json_end && f->use != SC_SQL_AS_LIST &&
	    (seen->children || seen->overflow || seen->type == SC_COL_BOOL))
		return;
	sc_err_set(&warning, SC_E_DATA,
		   is_indexed ? "lists count from 0 in" : "values compare as JSON text in",
		   "'%s' %s json%s", sc_pitfall_field_name(c, f),
		   is_mixed ? "has mixed types, so it is" : "is",
		   is_indexed ? "" : ", whose strings have quotes");
	advice = json_advice(c, f, needs_numbers || f->value.json_end || holds_numbers(seen),
			     is_mixed ? 1 : 0);
	former = old ? former_type(old, buffer) : NULL;
	if (former)
		sc_err_next(&warning, "use %s, or TRY_CAST(%.*s AS %s%s) for its former type",
			    advice, SHOWN(text), former, sc_pitfall_list_suffix(f));
	else
		sc_err_next(&warning, "use %s", advice);
	if (!c->sql->json_warning.code)
		c->sql->json_warning = warning;
	if (is_indexed || (f->use >= SC_SQL_ORDERED && !meets_number(c, f)))
		sc_pitfall_refuse(c, &warning);
	else if (f->use < SC_SQL_ORDERED) /* the JSON text may be what the user wants */
		sc_pitfall_warn(c, &warning);
}
