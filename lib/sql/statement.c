/* statement.c: finds the query in a statement, and records the script's tables and views. */
#include "sql/statement.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "base/sys.h"
#include "sql/edit.h"

#define QUERY_MAX (16U << 10) /* the work on a tree grows faster than its size */

/* The first of WORDS from AT on, outside brackets; or the end of the statement. */
static size_t find(const struct sc_edit *e, size_t at, const char *words)
{
	while (at < e->end && !sc_edit_is(e, at, words))
		at = sc_edit_skip(e, at);
	return at;
}

/* The tokens [FIRST, END) between two texts. The caller frees the result, which may be NULL. */
static char *extract(struct sc_edit *e, const char *before, size_t first, size_t end,
		     const char *after)
{
	struct sc_db_text text = SC_DB_TEXT;

	if (first >= end)
		return NULL;
	sc_db_putf(&text, "%s", before);
	sc_edit_put(e, first, end, &text);
	sc_db_putf(&text, "%s", after);
	if (e->rc == 0 && !text.failed && sc_bytes_str(&text.bytes))
		return text.bytes.data;
	sc_bytes_done(&text.bytes);
	return NULL;
}

/* DuckDB removes the files that a failed COPY has created, but cannot restore what it overwrote. */
static void read_target(const struct sc_edit *e, size_t target, struct sc_statement *s)
{
	const struct sc_sql_token *name = &e->tokens[target].text;
	const bool overwrites = sc_sql_contains(sc_span_str(name->end), "overwrite use_tmp_file");
	char path[PATH_MAX];
	struct stat st;

	s->unrepeatable = true;
	if (*name->start != '\'' || e->tokens[target + 1].text.kind == SC_SQL_STRING ||
	    sc_sql_contains(name->inner, "' ~ file:") || /* DuckDB would open another path */
	    !sc_span_copy(path, sizeof(path), name->inner))
		return;
	if (lstat(path, &st) < 0)
		s->unrepeatable = errno != ENOENT;
	else if (S_ISREG(st.st_mode) || S_ISDIR(st.st_mode))
		s->unrepeatable = overwrites;
	else /* such as the symbolic link /dev/stdout */
		s->writes_pipe = stat(path, &st) == 0 &&
				 (S_ISFIFO(st.st_mode) || S_ISCHR(st.st_mode));
}

static void read_copy(struct sc_edit *e, struct sc_statement *s)
{
	size_t source = e->first + 1, to = find(e, source, "TO FROM");

	if (!sc_edit_is(e, to, "TO"))
		return;
	read_target(e, to + 1, s);
	for (size_t at = to; at < e->end; at++)
		if (e->tokens[at].opens_query)
			return;
	if (e->tokens[source].opens_query)
		s->query = extract(e, "", source, to, "");
	else
		s->query = extract(e, "FROM ", source, find(e, source, "( TO"), "");
}

/* With ON CONFLICT or RETURNING, which can have queries of their own, the text is no SELECT. */
static void read_insert(struct sc_edit *e, struct sc_statement *s)
{
	size_t at = e->first;

	while (at < e->end && !e->tokens[at].opens_clause && !e->tokens[at].opens_query)
		at = sc_edit_skip(e, at);
	s->query = extract(e, "", at, e->end, "");
	s->stores_rows = true;
}

/* Whether it is a simple name that can neither hide nor replace one of our views. */
static bool is_free_name(const struct sc_edit *e, size_t at)
{
	const struct sc_sql_token *name = &e->tokens[at].text;

	if (name->kind != SC_SQL_NAME || sc_edit_is(e, at - 1, ".") ||
	    sc_sql_contains(name->inner, "\"") || sc_span_starts_nocase(name->inner, "sc_"))
		return false;
	for (size_t i = 0; i < e->sql->options->input_count; i++)
		if (sc_span_is_nocase(name->inner, e->sql->views[i].name))
			return false;
	return true;
}

/* Returns as read_tokens does. */
static bool read_create(struct sc_edit *e, struct sc_statement *s)
{
	size_t kind = e->first + 1, name = sc_edit_target(e), as;
	struct sc_statement_table table = { 0 };

	while (sc_edit_is(e, kind, "OR REPLACE TEMP TEMPORARY UNIQUE"))
		kind++;
	if (!sc_edit_is(e, kind, "TABLE VIEW"))
		return sc_edit_is(e, kind, "INDEX");
	if (!is_free_name(e, name) || !sc_edit_is(e, name + 1, "( AS") ||
	    !sc_span_copy(table.name, sizeof(table.name), e->tokens[name].text.inner) ||
	    SC_ARRAY_RESERVE(s->tables, s->table_capacity, s->table_count + 1) < 0)
		return false;
	as = find(e, name, "AS");
	if (sc_edit_is(e, kind, "VIEW")) {
		e->tokens[as].suffix = " (";
		table.definition = extract(e, "WITH ", name, e->end, ") SELECT 1");
		if (!table.definition)
			return false;
		s->defines_view = true;
	} else {
		s->query = extract(e, "", as + 1, e->end, "");
		s->stores_rows = true;
	}
	s->tables[s->table_count++] = table;
	return true;
}

/* Returns whether later statements can still be narrowed. */
static bool read_tokens(struct sc_edit *e, struct sc_statement *s)
{
	size_t first;

	while (sc_edit_is(e, e->first, "EXPLAIN ANALYZE"))
		e->first++;
	first = e->first;
	sc_edit_add_pivot_values(e);
	if (sc_edit_is(e, first, "CREATE"))
		return read_create(e, s);
	if (sc_edit_is(e, first, "DROP"))
		return sc_edit_is(e, first + 1, "TABLE VIEW") && is_free_name(e, e->end - 1) &&
		       find(e, first, ", CASCADE RESTRICT") == e->end;
	if (sc_edit_is(e, first, "COPY"))
		read_copy(e, s);
	else if (sc_edit_is(e, first, "INSERT"))
		read_insert(e, s);
	else if (sc_edit_is(e, first, SC_EDIT_QUERY_STARTS) || e->tokens[first].opens_query)
		s->query = extract(e, "", first, e->end, "");
	else if (sc_edit_is(e, first, "SET") && sc_edit_is(e, first + 1, "VARIABLE"))
		s->query = extract(e, "SELECT ", find(e, first, "= TO") + 1, e->end, "");
	else if (sc_edit_is(e, first, "SET RESET"))
		return !sc_sql_contains(sc_edit_span(e, first, e->end - 1), "schema search_path");
	else
		return sc_edit_is(e, first, "SHOW DESC UPDATE DELETE MERGE TRUNCATE");
	return true;
}

void sc_statement_read(struct sc_sql *sql, const char *text)
{
	struct sc_statement *s = &sql->current;
	struct sc_edit e;

	free(s->query);
	s->query = NULL;
	s->stores_rows = s->unrepeatable = s->writes_pipe = s->defines_view = false;
	s->has_own_state |= sc_edit_open(&e, sql, text, NULL) < 0 || !sc_edit_next_statement(&e) ||
			    !read_tokens(&e, s);
	sc_edit_close(&e);
}

void sc_statement_done(struct sc_statement *statement)
{
	for (size_t i = 0; i < statement->table_count; i++)
		free(statement->tables[i].definition);
	free(statement->tables);
	free(statement->query);
}

/* Appends the views that ROOT names and lacks. Returns whether there are any. */
static bool put_views(struct sc_statement *s, struct sc_json root, struct sc_db_text *text)
{
	bool added = false;

	for (size_t i = 0; i < s->table_count; i++) {
		struct sc_statement_table *t = &s->tables[i];

		if (!t->definition || t->in_tree || !sc_tree_mentions(root, "table_name", t->name))
			continue;
		sc_db_putf(text, ";%s", t->definition);
		t->in_tree = added = true;
	}
	return added;
}

char *sc_statement_parse(struct sc_sql *sql, struct sc_json *ret_root)
{
	struct sc_statement *s = &sql->current;
	struct sc_db_text text = SC_DB_TEXT;
	char *tree = NULL;

	for (size_t i = 0; i < s->table_count; i++)
		s->tables[i].in_tree = false;
	sc_db_putf(&text, "%s", s->query);
	while (!text.failed && text.bytes.len <= QUERY_MAX && sc_bytes_str(&text.bytes)) {
		tree = sc_tree_parse(sql->db, text.bytes.data, ret_root);
		if (!tree || !put_views(s, *ret_root, &text))
			break;
		free(tree);
		tree = NULL;
	}
	sc_bytes_done(&text.bytes);
	return tree;
}

const struct sc_statement_table *sc_statement_find_table(const struct sc_statement *statement,
							 struct sc_span name)
{
	for (size_t i = statement->table_count; i > 0; i--)
		if (sc_span_is_nocase(name, statement->tables[i - 1].name))
			return &statement->tables[i - 1];
	return NULL;
}
