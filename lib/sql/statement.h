/*
 * sql/statement.h: what narrowing must know of a rewritten statement, and of those before it.
 *
 * DuckDB gives a syntax tree only for a SELECT, so tokens show where the query of another statement
 * is. The text that results is analysed, and never run.
 *
 * Errors    none. Whatever is not understood, also for lack of memory, keeps the full views.
 */
#ifndef SC_SQL_STATEMENT_H
#define SC_SQL_STATEMENT_H

#include "sql/tree.h"

struct sc_sql;

/* A table or view of the script. One that is dropped or replaced stays, which only adds needs. */
struct sc_statement_table {
	char name[SC_TREE_NAME_SIZE];
	char *definition; /* of a view: a SELECT that has it in WITH; otherwise NULL */
	bool in_tree;     /* of the last sc_statement_parse */
};

struct sc_statement {
	char *query;       /* a SELECT that reads what the statement reads, or NULL */
	bool stores_rows;  /* in a table */
	bool unrepeatable; /* a failed attempt may leave some of what it has written */
	bool writes_pipe;  /* or a terminal, where that is certain */
	bool defines_view;

	/* Of the script up to and including it. */
	bool has_own_state; /* a transaction, or a definition that can hide a use of a log */
	struct sc_statement_table *tables;
	size_t table_count, table_capacity;
};

/* Updates sql->current. Call it for each statement, before that runs. */
void sc_statement_read(struct sc_sql *sql, const char *text);
void sc_statement_done(struct sc_statement *statement);
/* As sc_tree_parse, for the query. The definitions of the views that it uses are further statements. */
char *sc_statement_parse(struct sc_sql *sql, struct sc_json *ret_root);
/* The script's latest table or view with that NAME, or NULL. */
const struct sc_statement_table *sc_statement_find_table(const struct sc_statement *statement,
							 struct sc_span name);

#endif
