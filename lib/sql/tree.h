/*
 * sql/tree.h: a SELECT statement as DuckDB's own parser sees it, in the JSON of json_serialize_sql.
 *
 * Owns      nothing; nodes borrow from the text.
 * Errors    none. An absent member is a null without members.
 */
#ifndef SC_SQL_TREE_H
#define SC_SQL_TREE_H

#include "duckdb/db.h"
#include "json/scan.h"

#define SC_TREE_NAME_SIZE 256
#define SC_TREE_PATH_MAX 20
/* A format for the start of an "AND" or "OR". Its operands and "]}" follow. */
#define SC_TREE_CONJUNCTION "{\"class\":\"CONJUNCTION\",\"type\":\"CONJUNCTION_%s\",\"children\":["

/* The names of a.b.c. */
struct sc_tree_path {
	char names[SC_TREE_PATH_MAX][SC_TREE_NAME_SIZE];
	size_t count;
};

/* Sets the variable CHILD to each element of the array NODE, or each value of the object. */
#define SC_TREE_EACH(node, child) \
	for (struct sc_json_walk child##_walk = sc_tree_walk(node); \
	     sc_json_walk_next(&child##_walk, NULL, &(child));)

/* Returns the text of *RET_ROOT, which the caller frees; or NULL if STATEMENT is no SELECT. */
char *sc_tree_parse(struct sc_db *db, const char *statement, struct sc_json *ret_root);
/* The SQL of an EXPRESSION, which the caller frees; or NULL. */
char *sc_tree_format(struct sc_db *db, struct sc_span expression);
/* The value of a constant EXPRESSION. False unless it has an integer type and fits. */
bool sc_tree_evaluate(struct sc_db *db, struct sc_json expression, int64_t *ret_value);

struct sc_json_walk sc_tree_walk(struct sc_json node);
struct sc_json sc_tree_get(struct sc_json node, const char *member);
struct sc_json sc_tree_first(struct sc_json node, const char *member); /* element of that array */
/* Whether MEMBER is neither absent, null nor empty. */
bool sc_tree_has(struct sc_json node, const char *member);
/* Whether MEMBER is one of the strings in WORDS, which spaces separate. Ignores case. */
bool sc_tree_is(struct sc_json node, const char *member, const char *words);
/* Whether MEMBER is the string NAME, in any case. */
bool sc_tree_spells(struct sc_json node, const char *member, const char *name);
/* The same, in NODE or anywhere below it. */
bool sc_tree_mentions(struct sc_json node, const char *member, const char *name);
/* Reads an array of NAMES. False if it is empty or too large. */
bool sc_tree_read_path(struct sc_json names, struct sc_tree_path *path);
/* The name that qualifies the columns of TABLE, which may be empty. False if it is too long. */
bool sc_tree_read_alias(struct sc_json table, char alias[SC_TREE_NAME_SIZE]);

#endif
