/* pitfalls.c: json columns that hold numbers or strings, and columns that older rows lack. */
#include "sql/pitfalls.h"

#include <stdio.h>

#include "sql/token.h"
#include "table/infer.h"

#define SAMPLE_ROWS 1000
#define TYPE_SIZE 32

/*
 * Looks for the json columns that the script names, and in which a witness saw other types. The witness
 * is an earlier schema of the log, or one that was inferred from rows.
 */
struct search {
	struct sc_sql *sql;
	const char *kind, *name; /* of the operand; NULL if no warning is wanted */
	bool mixed;              /* the witness is inferred, so its json may hold strings */
	struct sc_db_text path;  /* the current value in SQL */
	struct sc_db_text found; /* the paths so far, each between two newlines */
};

/* The token after TOKEN and its subscripts. */
static struct sc_sql_token after_subscripts(struct sc_sql_token token)
{
	int depth = 0;

	for (token = sc_sql_token(token.end); token.kind != SC_SQL_END;
	     token = sc_sql_token(token.end)) {
		if (!depth && *token.start != '[')
			break;
		depth += (*token.start == '[') - (*token.start == ']');
	}
	return token;
}

/* SQL ignores case, unless the exact spelling is another key of SCHEMA. */
static bool means(struct sc_sql_token token, const struct sc_schema *schema, struct sc_span name)
{
	if (token.kind != SC_SQL_NAME || token.inner.len != name.len)
		return false;
	return sc_span_equal(token.inner, name) ||
	       (!strncasecmp(token.inner.data, name.data, name.len) &&
		sc_schema_find(schema, token.inner) < 0);
}

static bool is_named(const char *script, const struct sc_schema *schema, struct sc_span name)
{
	for (struct sc_sql_token t = sc_sql_token(script); t.kind != SC_SQL_END;
	     t = sc_sql_token(t.end))
		if (means(t, schema, name))
			return true;
	return false;
}

/* Whether a call of FUNCTION does not take its json arguments as text. */
static bool understands_json(struct sc_sql_token function)
{
	return sc_sql_token_is(function, "cast try_cast") ||
	       sc_span_starts_nocase(function.inner, "json_");
}

/* Whether SCRIPT uses NAME other than in a cast, a JSON function or operator, or a test for null. */
static bool is_used_as_is(const char *script, const struct sc_schema *schema, struct sc_span name)
{
	unsigned casts = 0; /* a bit for each open parenthesis, the innermost lowest */
	struct sc_sql_token before = sc_sql_token("");

	for (struct sc_sql_token t = sc_sql_token(script); t.kind != SC_SQL_END;
	     before = t, t = sc_sql_token(t.end)) {
		struct sc_sql_token next;

		if (*t.start == '(')
			casts = casts << 1 | understands_json(before);
		else if (*t.start == ')')
			casts >>= 1;
		if (casts & 1 || !means(t, schema, name) || sc_sql_token_is(before, "as"))
			continue;
		next = after_subscripts(t);
		if (sc_sql_token_is(next, "is") && sc_sql_token_is(sc_sql_token(next.end), "null"))
			continue;
		if (strncmp(next.start, "::", 2) != 0 && strncmp(next.start, "->", 2) != 0 &&
		    *next.start != '.' && *next.start != '(')
			return true;
	}
	return false;
}

static bool holds_numbers(const struct sc_column *c)
{
	return c->numbers || c->type == SC_COL_INT32 || c->type == SC_COL_INT64 ||
	       c->type == SC_COL_FLOAT || c->type == SC_COL_DOUBLE || c->type == SC_COL_DECIMAL;
}

static bool may_hold_strings(const struct search *s, const struct sc_column *c)
{
	return c->type == SC_COL_JSON ? s->mixed && !c->overflow
				      : c->type == SC_COL_STRING && !c->guess;
}

static bool has_elements(const struct sc_column *c)
{
	return c->type == SC_COL_LIST || c->type == SC_COL_MAP;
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

/* Returns whether PATH is new. */
static bool note_path(struct search *s, const char *path)
{
	struct sc_bytes *found = &s->found.bytes;
	size_t known = found->len;

	sc_db_putf(&s->found, "\n%s\n", path);
	return !known || !memmem(found->data, known, found->data + known, found->len - known);
}

/* A column that had another type changes the results of existing queries, so that is never hidden. */
static void warn(struct search *s, const struct sc_column *outer, const struct sc_column *seen,
		 const char *former)
{
	const char *path = sc_bytes_str(&s->path.bytes);
	struct sc_db_text advice = SC_DB_TEXT;
	struct sc_err warning;

	if (!path || (s->mixed && s->found.bytes.len) || !note_path(s, path) || !s->kind)
		return;
	sc_err_set(&warning, SC_E_DATA, "values compare as JSON text in",
		   "column '%.*s' has %s of type json", (int)outer->name.len, outer->name.data,
		   has_elements(outer) ? "elements" : "values");
	sc_err_on(&warning, s->kind, s->name);
	if (holds_numbers(seen))
		sc_db_putf(&advice, "TRY_CAST(%s AS DOUBLE) for numbers, ", path);
	if (former)
		sc_db_putf(&advice, "TRY_CAST(%s AS %s) for its former type, ", path, former);
	sc_db_putf(&advice, "%s(%s->>'$') for strings", advice.bytes.len ? "and " : "", path);
	if (sc_bytes_str(&advice.bytes))
		sc_err_next(&warning, "use %s", advice.bytes.data);
	sc_bytes_done(&advice.bytes);
	if (!s->sql->json_warning.code)
		s->sql->json_warning = warning;
	if (s->mixed)
		sc_sql_warn(s->sql, &warning);
	else
		sc_sql_alert(s->sql, &warning);
}

/* IN_JSON: SCHEMA has the fields of a struct that has become json, so each is json now. */
static void find(struct search *s, const struct sc_schema *schema, const struct sc_schema *witness,
		 bool in_json)
{
	size_t parent_len = s->path.bytes.len;

	for (size_t i = 0; i < sc_schema_count(schema); i++) {
		const struct sc_column *outer = sc_schema_column(schema, i), *c = outer, *seen;
		int at = sc_schema_find(witness, c->name);
		char buffer[TYPE_SIZE];
		const char *former;

		if (at < 0)
			continue;
		seen = sc_schema_column(witness, (size_t)at);
		s->path.bytes.len = parent_len;
		sc_db_putf(&s->path, "%s\"", parent_len ? "." : "");
		for (const char *p = c->name.data; p < c->name.data + c->name.len; p++)
			sc_db_putf(&s->path, *p == '"' ? "\"%c" : "%c", *p);
		sc_db_putf(&s->path, "\"");
		while (!in_json && has_elements(c) && c->type == seen->type) {
			sc_db_putf(&s->path, c->type == SC_COL_LIST ? "[1]" : "['KEY']");
			c = sc_schema_column(c->children, 0);
			seen = sc_schema_column(seen->children, 0);
		}
		if (!in_json && c->type != SC_COL_JSON) {
			if (c->children && c->type == seen->type)
				find(s, c->children, seen->children, false);
			continue;
		}
		former = s->mixed ? NULL : former_type(seen, buffer);
		if (!s->mixed && seen->type == SC_COL_STRUCT &&
		    is_named(s->sql->script, schema, outer->name))
			find(s, seen->children, seen->children, true);
		else if ((former || holds_numbers(seen) || may_hold_strings(s, seen)) &&
			 is_used_as_is(s->sql->script, schema, outer->name))
			warn(s, outer, seen, former);
	}
	s->path.bytes.len = parent_len;
}

static struct search begin_search(struct sc_sql *sql, bool mixed, const char *kind,
				  const char *name)
{
	return (struct search){ sql, kind, name, mixed, SC_DB_TEXT, SC_DB_TEXT };
}

/* Returns whether it found a column. */
static bool end_search(struct search *s)
{
	bool found = s->found.bytes.len > 0;

	sc_bytes_done(&s->path.bytes);
	sc_bytes_done(&s->found.bytes);
	return found;
}

void sc_sql_pitfalls_of_schema(struct sc_sql *sql, const struct sc_schema *schema, const char *kind,
			       const char *name)
{
	struct search s = begin_search(sql, true, kind, name);

	if (schema)
		find(&s, schema, schema, false);
	end_search(&s);
}

/* The types in the view's last rows, or NULL. It costs no request to an archive. */
static struct sc_schema *sample(const struct sc_sql_view *view)
{
	struct sc_log *log = sc_history_log(view->history);
	uint64_t from = view->end - view->from > SAMPLE_ROWS ? view->end - SAMPLE_ROWS : view->from;
	struct sc_schema_infer *infer = sc_schema_infer_new(SC_USE_DERIVE);
	struct sc_schema *schema = NULL;
	struct sc_reader *reader = NULL;
	struct sc_err ignored; /* the query reports what it cannot read */
	struct sc_run run = { .last = 0 };
	int rc = log && infer ? sc_reader_open(log, from, &reader, &ignored) : SC_E_NOLOG;

	while (rc == 0 && run.last + 1 < view->end &&
	       sc_reader_next(reader, 1 << 16, &run, &ignored) == 1)
		rc = sc_inference_add_run(infer, run, &ignored);
	if (rc == 0)
		sc_schema_infer_finish(infer, NULL, &schema, &ignored);
	sc_reader_close(reader);
	sc_schema_infer_free(infer);
	return schema;
}

static bool uses_json(struct sc_sql *sql, const struct sc_schema *schema)
{
	struct search s = begin_search(sql, true, NULL, NULL);

	find(&s, schema, schema, false);
	return end_search(&s);
}

/* The log's earlier schemas and a sample of its rows tell what a json column holds. */
static void warn_of_json(struct sc_sql_view *view)
{
	const struct sc_columns *c = view->columns;
	const struct sc_schema *last = c->eras[c->era_count - 1].schema;
	struct search s = begin_search(view->sql, false, "log", sc_history_name(view->history));
	struct sc_schema *sampled = NULL;

	if (!last)
		return;
	for (size_t i = c->era_count - 1; i-- > 0;) /* the latest former type is the widest */
		if (c->eras[i].schema)
			find(&s, last, c->eras[i].schema, false);
	if (!s.found.bytes.len && uses_json(view->sql, last))
		sampled = sample(view);
	s.mixed = true;
	if (sampled)
		find(&s, last, sampled, false);
	end_search(&s);
	sc_schema_free(sampled);
}

static bool selects_untyped_rows(const struct sc_sql_view *view)
{
	const struct sc_columns *c = view->columns;

	for (size_t i = 0; i < c->era_count; i++) {
		uint64_t from = c->eras[i].from > view->from ? c->eras[i].from : view->from;
		bool ended = i + 1 < c->era_count && c->eras[i + 1].from <= from;

		if (!c->eras[i].schema && from < view->end && !ended)
			return true;
	}
	return false;
}

/* A script that also names msg has allowed for those rows. */
static void warn_of_untyped_rows(struct sc_sql_view *view)
{
	const struct sc_columns *c = view->columns;
	const struct sc_schema *last = c->eras[c->era_count - 1].schema;
	struct sc_span name = { 0 };
	struct sc_err warning;

	if (!last || !selects_untyped_rows(view))
		return;
	for (struct sc_sql_token t = sc_sql_token(view->sql->script); t.kind != SC_SQL_END;
	     t = sc_sql_token(t.end)) {
		if (sc_sql_token_is(t, "msg"))
			return;
		for (size_t i = 0; i < sc_schema_count(last); i++)
			if (means(t, last, sc_schema_column(last, i)->name))
				name = t.inner;
	}
	if (!name.len)
		return;
	sc_err_set(&warning, SC_E_DATA, "rows without a schema in",
		   "their values are only in msg, and '%.*s' is null", (int)name.len, name.data);
	sc_err_on(&warning, "log", sc_history_name(view->history));
	sc_err_next(&warning, "add --infer to give them columns");
	sc_sql_warn(view->sql, &warning);
}

void sc_sql_pitfalls_of_log(struct sc_sql_view *view)
{
	warn_of_json(view);
	warn_of_untyped_rows(view);
}
