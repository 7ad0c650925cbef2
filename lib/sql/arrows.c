/*
 * arrows.c: DuckDB 2 parses msg->'a'->>'b' = 'x' as msg->('a'->>'b' = 'x'), unlike DuckDB 1. In
 * such a chain, each -> becomes |>, an operator of ours that binds as tightly as ->>.
 * DuckDB 1 parses x AND msg->>'b' as (x AND msg)->>'b', so there ->> becomes such an operator too.
 */
#include <stdlib.h>

#include "sql/edit.h"

#define MACRO "CREATE TEMP MACRO \"|>\"(j, path) AS json_extract(j, path)"
#define TEXT_MACRO "CREATE OR REPLACE TEMP MACRO \"|>>\"(j, path) AS json_extract_string(j, path)"
#define TAKE_LAMBDAS \
	"apply array_apply array_transform list_apply list_transform filter array_filter " \
	"list_filter reduce array_reduce list_reduce COLUMNS"

/* The token after the expression that follows ARROW. */
static struct sc_sql_token skip_key(struct sc_sql_token arrow)
{
	struct sc_sql_token t = sc_sql_token(arrow.end);
	bool complete = false;

	for (size_t depth = 0; t.kind; t = sc_sql_token(t.end)) {
		depth += sc_sql_token_is(t, "( [");
		if (!depth &&
		    (t.kind == SC_SQL_SYMBOL ? !sc_sql_token_is(t, "+ - * / % . :") : complete))
			break;
		complete = depth || t.kind != SC_SQL_SYMBOL;
		depth -= sc_sql_token_is(t, ") ]");
	}
	return t;
}

static bool begins_chain(struct sc_sql_token t, bool may_be_lambda)
{
	struct sc_sql_token key = sc_sql_token(t.end);

	if (may_be_lambda &&
	    (key.kind == SC_SQL_NAME || !sc_sql_token_is(sc_sql_token(key.end), "-> ->>")))
		return false;
	while (sc_sql_token_is(t, "->"))
		t = skip_key(t);
	return sc_sql_token_is(t, "->>");
}

int sc_sql_arrows_rewrite(struct sc_sql *sql, char **script, struct sc_err *err)
{
	struct sc_db_text out = SC_DB_TEXT;
	const char *copied = *script; /* the text before it is in OUT */
	struct sc_sql_token before = { 0 };
	uint64_t calls = 0;      /* a bit for each open parenthesis: its function takes a lambda */
	bool parameters = false; /* the argument so far could be a lambda's */

	for (struct sc_sql_token t = sc_sql_token(*script); t.kind;
	     before = t, t = sc_sql_token(t.end)) {
		if (*t.start == '(')
			calls = calls << 1 | sc_sql_token_is(before, TAKE_LAMBDAS);
		else if (*t.start == ')')
			calls >>= 1;
		if (*t.start == '-' && sc_sql_token_is(t, "->") && begins_chain(t, parameters)) {
			/* Unlike ->, our operator would absorb a sign that follows it. */
			sc_db_putf(&out, "%.*s|>%s", (int)(t.start - copied), copied,
				   strspn(t.end, "+-") ? " " : "");
			copied = t.end;
		}
		if (sc_sql_token_is(t, "( ,"))
			parameters |= calls & 1;
		else if (t.kind == SC_SQL_NAME ? before.kind == SC_SQL_NAME : *t.start != ')')
			parameters = false;
	}
	if (copied == *script)
		return 0;
	sc_db_putf(&out, "%s", copied);
	if (out.failed || !sc_bytes_str(&out.bytes)) {
		sc_bytes_done(&out.bytes);
		return sc_err_nomem(err, SC_SQL_TRIED);
	}
	free(*script);
	sql->script = *script = out.bytes.data;
	return sc_db_run(sql->db, MACRO, SC_SQL_TRIED, NULL, err);
}

void sc_edit_text_arrows(struct sc_edit *e)
{
	for (size_t at = e->first; sc_duckdb_is_version_1() && e->rc == 0 && at < e->end; at++) {
		if (!sc_edit_is(e, at, "->>"))
			continue;
		e->tokens[at].replacement = " |>> ";
		e->rc = sc_db_run(e->sql->db, TEXT_MACRO, SC_SQL_TRIED, NULL, e->err);
	}
}
