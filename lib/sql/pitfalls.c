/* pitfalls.c: json columns that hold numbers, and columns that older rows lack. */
#include "sql/pitfalls.h"

#include "sql/token.h"
#include "table/infer.h"

#define SAMPLE_ROWS 1000

/* Looks for a json column that the script names, and that holds numbers according to a witness. */
struct search {
	const char *script;
	bool any;            /* no witness is needed */
	struct sc_span name; /* the result: the column or struct field */
	bool inside;         /* it is a list or map of json */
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

/* Whether SCRIPT uses NAME other than in a cast or before a JSON operator. */
static bool is_used_as_is(const char *script, const struct sc_schema *schema, struct sc_span name)
{
	unsigned casts = 0; /* a bit for each open parenthesis, the innermost lowest */
	struct sc_sql_token before = sc_sql_token("");

	for (struct sc_sql_token t = sc_sql_token(script); t.kind != SC_SQL_END;
	     before = t, t = sc_sql_token(t.end)) {
		const char *next;

		if (*t.start == '(')
			casts = casts << 1 | sc_sql_token_is(before, "cast try_cast");
		else if (*t.start == ')')
			casts >>= 1;
		if (casts || !means(t, schema, name) || sc_sql_token_is(before, "as"))
			continue;
		next = after_subscripts(t).start;
		if (strncmp(next, "::", 2) != 0 && strncmp(next, "->", 2) != 0 && *next != '.' &&
		    *next != '(')
			return true;
	}
	return false;
}

static bool holds_numbers(const struct sc_column *c)
{
	return c->numbers || c->type == SC_COL_INT32 || c->type == SC_COL_INT64 ||
	       c->type == SC_COL_FLOAT || c->type == SC_COL_DOUBLE || c->type == SC_COL_DECIMAL;
}

static bool has_elements(const struct sc_column *c)
{
	return c->type == SC_COL_LIST || c->type == SC_COL_MAP;
}

static bool find(struct search *s, const struct sc_schema *schema, const struct sc_schema *witness)
{
	for (size_t i = 0; i < sc_schema_count(schema); i++) {
		const struct sc_column *outer = sc_schema_column(schema, i), *c = outer, *seen;
		int at = sc_schema_find(witness, c->name);

		if (at < 0)
			continue;
		seen = sc_schema_column(witness, (size_t)at);
		while (has_elements(c) && c->type == seen->type) {
			c = sc_schema_column(c->children, 0);
			seen = sc_schema_column(seen->children, 0);
		}
		if (c->children && c->type == seen->type && find(s, c->children, seen->children))
			return true;
		if (c->type == SC_COL_JSON && (s->any || holds_numbers(seen)) &&
		    is_used_as_is(s->script, schema, outer->name)) {
			s->name = outer->name;
			s->inside = c != outer;
			return true;
		}
	}
	return false;
}

static bool warn(struct sc_sql *sql, const struct sc_schema *schema,
		 const struct sc_schema *witness, const char *kind, const char *name)
{
	struct search s = { .script = sql->script };
	struct sc_err warning;

	if (!witness || !find(&s, schema, witness))
		return false;
	sc_err_set(&warning, SC_E_DATA, "numbers compare as text in",
		   "column '%.*s' has %s of type json", (int)s.name.len, s.name.data,
		   s.inside ? "elements" : "values");
	sc_err_on(&warning, kind, name);
	sc_err_next(&warning, "to compare or add them, use TRY_CAST(\"%.*s\"%s AS DOUBLE)",
		    (int)s.name.len, s.name.data, s.inside ? "[...]" : "");
	sc_sql_warn(sql, &warning);
	return true;
}

void sc_sql_pitfalls_of_schema(struct sc_sql *sql, const struct sc_schema *schema, const char *kind,
			       const char *name)
{
	warn(sql, schema, schema, kind, name);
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

/* The log's earlier schemas and a sample of its rows tell what a json column holds. */
static void warn_of_numbers(struct sc_sql_view *view)
{
	const struct sc_columns *c = view->columns;
	const struct sc_schema *last = c->eras[c->era_count - 1].schema;
	const char *name = sc_history_name(view->history);
	struct sc_schema *sampled;

	if (!last ||
	    !find(&(struct search){ .script = view->sql->script, .any = true }, last, last))
		return;
	for (size_t i = 0; i + 1 < c->era_count; i++)
		if (warn(view->sql, last, c->eras[i].schema, "log", name))
			return;
	sampled = sample(view);
	warn(view->sql, last, sampled, "log", name);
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
		if (t.kind == SC_SQL_NAME && sc_schema_find(last, t.inner) >= 0)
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
	warn_of_numbers(view);
	warn_of_untyped_rows(view);
}
