/* edit.c: writes a changed statement, and asks DuckDB whether it is valid. */
#include "sql/edit.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/sys.h"

#define TRIALS_MAX 300

void sc_edit_nomem(struct sc_edit *e)
{
	if (e->rc == 0)
		e->rc = sc_err_nomem(e->err, SC_SQL_TRIED);
}

void sc_edit_refuse(struct sc_edit *e, const char *reason, const char *advice)
{
	if (e->rc < 0)
		return;
	sc_err_set(e->err, SC_E_DATA, SC_SQL_TRIED, "%s", reason);
	e->rc = sc_err_next(e->err, "%s", advice);
}

static const char *keep(struct sc_edit *e, char *string)
{
	if (!string || SC_ARRAY_RESERVE(e->strings, e->string_capacity, e->string_count + 1) < 0) {
		free(string);
		sc_edit_nomem(e);
		return "";
	}
	e->strings[e->string_count++] = string;
	return string;
}

const char *sc_edit_keep(struct sc_edit *e, struct sc_db_text *text)
{
	char *string = text->failed ? NULL : sc_span_dup(sc_bytes_span(&text->bytes));

	sc_bytes_done(&text->bytes);
	return keep(e, string);
}

const char *sc_edit_format(struct sc_edit *e, const char *format, ...)
{
	va_list arguments;
	char *string;

	va_start(arguments, format);
	if (vasprintf(&string, format, arguments) < 0)
		string = NULL;
	va_end(arguments);
	return keep(e, string);
}

static struct sc_span optional(const char *text)
{
	return sc_span_str(text ? text : "");
}

void sc_edit_put(const struct sc_edit *e, size_t first, size_t end, struct sc_db_text *text)
{
	for (size_t at = first; at < end; at++) {
		const struct sc_edit_token *t = &e->tokens[at];
		const char *space = at > first ? t[-1].text.end : t->text.start;
		struct sc_span word = t->replacement ? sc_span_str(t->replacement)
						     : sc_edit_span(e, at, at);

		if (SC_BYTES_JOIN(&text->bytes, sc_span(space, (size_t)(t->text.start - space)),
				  optional(t->prefix), word, optional(t->suffix)) < 0)
			text->failed = true;
	}
}

duckdb_prepared_statement sc_edit_prepare(struct sc_edit *e, struct sc_db_text *text)
{
	duckdb_prepared_statement statement = NULL;

	if (text->failed || !sc_bytes_str(&text->bytes))
		sc_edit_nomem(e);
	if (e->rc == 0)
		e->rc = sc_sql_cancelled(e->sql, e->err);
	if (e->rc == 0)
		statement = sc_db_prepare_text(sc_db_connection(e->sql->db), text);
	sc_bytes_done(&text->bytes);
	return statement;
}

bool sc_edit_binds(struct sc_edit *e)
{
	struct sc_db_text text = SC_DB_TEXT;
	duckdb_prepared_statement statement;
	bool valid;

	if (++e->trials > TRIALS_MAX)
		sc_edit_refuse(e, "a statement has too many names whose meaning depends on a type",
			       "divide it into several statements");
	if (e->rc < 0)
		return false;
	sc_edit_put(e, e->first, e->end, &text);
	statement = sc_edit_prepare(e, &text);
	valid = statement != NULL;
	/* PIVOT is bound only when it runs. */
	if (valid && sc_duckdb.prepared_statement_type(statement) == DUCKDB_STATEMENT_TYPE_MULTI) {
		sc_db_putf(&text, "EXPLAIN ");
		sc_edit_put(e, e->first, e->end, &text);
		valid = sc_db_run_text(e->sql->db, &text, SC_SQL_TRIED, NULL, NULL) == 0;
	}
	sc_duckdb.destroy_prepare(&statement);
	return valid;
}

static bool ends_clause(const struct sc_edit *e, size_t at)
{
	return at >= e->end || e->tokens[at].opens_clause || sc_edit_is(e, at, ") USING");
}

static void add_pivot_values(struct sc_edit *e, size_t pivot)
{
	size_t at = pivot + 1;

	while (!ends_clause(e, at) && !sc_edit_is(e, at, "ON"))
		at = sc_edit_skip(e, at);
	while (!ends_clause(e, at)) {
		bool has_values = false;

		for (at++; !ends_clause(e, at) && !sc_edit_is(e, at, ","); at = sc_edit_skip(e, at))
			has_values |= sc_edit_is(e, at, "IN");
		if (!has_values)
			e->tokens[at - 1].suffix = sc_edit_format(
				e, "%s IN (NULL) ", optional(e->tokens[at - 1].suffix).data);
	}
}

bool sc_edit_add_pivot_values(struct sc_edit *e)
{
	bool found = false;

	SC_EDIT_EACH(e, at)
	{
		if (e->tokens[at].opens_clause && sc_edit_is(e, at, "PIVOT")) {
			add_pivot_values(e, at);
			found = true;
		}
	}
	return found;
}

struct sc_edit_token *sc_edit_save(struct sc_edit *e)
{
	size_t size = (e->end - e->first) * sizeof(*e->tokens);
	struct sc_edit_token *saved = sc_malloc(size);

	if (saved)
		memcpy(saved, e->tokens + e->first, size);
	else
		sc_edit_nomem(e);
	return saved;
}

void sc_edit_restore(struct sc_edit *e, struct sc_edit_token *saved)
{
	if (saved)
		memcpy(e->tokens + e->first, saved, (e->end - e->first) * sizeof(*saved));
	free(saved);
}

void sc_edit_label(struct sc_edit *e, const char *written, const char *rewritten)
{
	SC_SQL_EACH_RENAME(e->sql->labels, known_written, known)
	{
		if (strcmp(known, rewritten) == 0)
			return;
	}
	if (!sc_sql_find_word(sc_span_str(e->sql->script), rewritten) &&
	    sc_columns_note_rename(&e->sql->labels, sc_span_str(written), rewritten) < 0)
		sc_edit_nomem(e);
}
