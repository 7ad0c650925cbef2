/* pitfalls.c: json columns that hold numbers or strings, and columns that older rows lack. */
#include "sql/pitfalls.h"

#include "sql/token.h"
#include "table/infer.h"

#define SAMPLE_ROWS 1000

/* Looks for a json column that the script names, and in which a witness saw numbers or strings. */
struct search {
	const char *script;
	bool mixed;             /* json in the witness means mixed values, which may be strings */
	struct sc_span name;    /* the result: the column or struct field */
	struct sc_db_text path; /* its json value in SQL */
	bool inside;            /* it is a list or map of json */
	bool numbers;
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

static bool find(struct search *s, const struct sc_schema *schema, const struct sc_schema *witness)
{
	size_t parent_len = s->path.bytes.len;

	for (size_t i = 0; i < sc_schema_count(schema); i++) {
		const struct sc_column *outer = sc_schema_column(schema, i), *c = outer, *seen;
		int at = sc_schema_find(witness, c->name);

		if (at < 0)
			continue;
		seen = sc_schema_column(witness, (size_t)at);
		s->path.bytes.len = parent_len;
		sc_db_putf(&s->path, "%s\"", parent_len ? "." : "");
		for (const char *p = c->name.data; p < c->name.data + c->name.len; p++)
			sc_db_putf(&s->path, *p == '"' ? "\"%c" : "%c", *p);
		sc_db_putf(&s->path, "\"");
		while (has_elements(c) && c->type == seen->type) {
			sc_db_putf(&s->path, c->type == SC_COL_LIST ? "[1]" : "['KEY']");
			c = sc_schema_column(c->children, 0);
			seen = sc_schema_column(seen->children, 0);
		}
		if (c->children && c->type == seen->type && find(s, c->children, seen->children))
			return true;
		if (c->type == SC_COL_JSON && (holds_numbers(seen) || may_hold_strings(s, seen)) &&
		    is_used_as_is(s->script, schema, outer->name)) {
			s->name = outer->name;
			s->inside = c != outer;
			s->numbers = holds_numbers(seen);
			return true;
		}
	}
	return false;
}

static bool warn(struct sc_sql *sql, const struct sc_schema *schema,
		 const struct sc_schema *witness, bool mixed, const char *kind, const char *name)
{
	struct search s = { .script = sql->script, .mixed = mixed, .path = SC_DB_TEXT };
	const char *path = witness && find(&s, schema, witness) ? sc_bytes_str(&s.path.bytes)
								: NULL;
	struct sc_err warning;

	if (path) {
		sc_err_set(&warning, SC_E_DATA, "values compare as JSON text in",
			   "column '%.*s' has %s of type json", (int)s.name.len, s.name.data,
			   s.inside ? "elements" : "values");
		sc_err_on(&warning, kind, name);
		if (s.numbers)
			sc_err_next(&warning,
				    "use TRY_CAST(%s AS DOUBLE) for numbers, and (%s->>'$') for "
				    "strings",
				    path, path);
		else
			sc_err_next(&warning, "use (%s->>'$') for strings", path);
		sc_sql_warn(sql, &warning);
	}
	sc_bytes_done(&s.path.bytes);
	return path != NULL;
}

void sc_sql_pitfalls_of_schema(struct sc_sql *sql, const struct sc_schema *schema, const char *kind,
			       const char *name)
{
	warn(sql, schema, schema, true, kind, name);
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

static bool uses_json(const struct sc_sql *sql, const struct sc_schema *schema)
{
	struct search s = { .script = sql->script, .mixed = true, .path = SC_DB_TEXT };
	bool found = find(&s, schema, schema);

	sc_bytes_done(&s.path.bytes);
	return found;
}

/* The log's earlier schemas and a sample of its rows tell what a json column holds. */
static void warn_of_json(struct sc_sql_view *view)
{
	const struct sc_columns *c = view->columns;
	const struct sc_schema *last = c->eras[c->era_count - 1].schema;
	const char *name = sc_history_name(view->history);
	struct sc_schema *sampled;

	if (!last || !uses_json(view->sql, last))
		return;
	for (size_t i = 0; i + 1 < c->era_count; i++)
		if (warn(view->sql, last, c->eras[i].schema, false, "log", name))
			return;
	sampled = sample(view);
	warn(view->sql, last, sampled, true, "log", name);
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
