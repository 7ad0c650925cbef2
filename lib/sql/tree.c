/* tree.c: converts between SQL and DuckDB's syntax tree, and reads its nodes. */
#include "sql/tree.h"

#include <stdlib.h>

#include "sql/token.h"

#define SELECT "SELECT "
#define SELECT_TREE \
	"{\"statements\":[{\"node\":{\"type\":\"SELECT_NODE\",\"cte_map\":{\"map\":[]}," \
	"\"select_list\":[%.*s],\"from_table\":{\"type\":\"EMPTY\"}," \
	"\"aggregate_handling\":\"STANDARD_HANDLING\"}}]}"

char *sc_tree_parse(struct sc_db *db, const char *statement, struct sc_json *ret_root)
{
	struct sc_db_text query = SC_DB_TEXT;
	struct sc_json root;
	char *text;

	sc_db_putf(&query, "SELECT json_serialize_sql(");
	sc_db_put_string(&query, statement);
	sc_db_putf(&query, ")");
	text = sc_db_query_string(db, &query);
	if (!text || sc_json_scan(sc_span_str(text), &root, NULL) < 0 ||
	    !sc_tree_has(root, "statements")) {
		free(text);
		return NULL;
	}
	*ret_root = root;
	return text;
}

char *sc_tree_format(struct sc_db *db, struct sc_span expression)
{
	struct sc_db_text tree = SC_DB_TEXT, query = SC_DB_TEXT;

	sc_db_putf(&tree, SELECT_TREE, (int)expression.len, expression.data);
	query.failed = tree.failed || !sc_bytes_str(&tree.bytes);
	sc_db_putf(&query, "SELECT substr(json_deserialize_sql(");
	sc_db_put_string(&query, query.failed ? "" : tree.bytes.data);
	sc_db_putf(&query, "), %zu)", strlen(SELECT) + 1);
	sc_bytes_done(&tree.bytes);
	return sc_db_query_string(db, &query);
}

bool sc_tree_evaluate(struct sc_db *db, struct sc_json expression, int64_t *ret_value)
{
	struct sc_db_text query = SC_DB_TEXT;
	char *text = sc_tree_format(db, expression.text);
	bool known;

	if (!text)
		return false;
	sc_db_putf(&query,
		   "SELECT v::VARCHAR FROM (SELECT %s) t(v) "
		   "WHERE typeof(v) IN ('INTEGER', 'BIGINT', 'HUGEINT')",
		   text);
	free(text);
	text = sc_db_query_string(db, &query);
	known = text && sc_i64_parse(sc_span_str(text), ret_value);
	free(text);
	return known;
}

struct sc_json_walk sc_tree_walk(struct sc_json node)
{
	struct sc_json_walk walk;

	sc_json_walk_init(&walk, &node);
	return walk;
}

struct sc_json sc_tree_get(struct sc_json node, const char *member)
{
	struct sc_json value = { .kind = SC_JSON_NULL, .text = SC_SPAN("null") };

	sc_json_get(&node, member, &value);
	return value;
}

struct sc_json sc_tree_first(struct sc_json node, const char *member)
{
	struct sc_json first = { .kind = SC_JSON_NULL, .text = SC_SPAN("null") };
	struct sc_json array = sc_tree_get(node, member);

	sc_json_items(&array, &first, 1);
	return first;
}

bool sc_tree_has(struct sc_json node, const char *member)
{
	struct sc_span text = sc_tree_get(node, member).text;

	return !sc_span_is(text, "null") && !sc_span_is(text, "\"\"") && !sc_span_is(text, "[]");
}

bool sc_tree_is(struct sc_json node, const char *member, const char *words)
{
	struct sc_json value = sc_tree_get(node, member);
	struct sc_sql_token word = { .kind = SC_SQL_NAME };

	if (value.kind != SC_JSON_STRING)
		return false;
	word.inner = sc_span(value.text.data + 1, value.text.len - 2);
	return sc_sql_token_is(word, words);
}

bool sc_tree_spells(struct sc_json node, const char *member, const char *name)
{
	char value[SC_TREE_NAME_SIZE];

	return sc_json_get_text(&node, member, value, sizeof(value)) &&
	       strcasecmp(value, name) == 0;
}

bool sc_tree_mentions(struct sc_json node, const char *member, const char *name)
{
	struct sc_json child;

	if (sc_tree_spells(node, member, name))
		return true;
	SC_TREE_EACH(node, child)
	{
		if (sc_tree_mentions(child, member, name))
			return true;
	}
	return false;
}

bool sc_tree_read_alias(struct sc_json table, char alias[SC_TREE_NAME_SIZE])
{
	bool keeps_name = sc_tree_has(table, "table_name") && !sc_tree_has(table, "alias");

	return sc_json_get_text(&table, keeps_name ? "table_name" : "alias", alias,
				SC_TREE_NAME_SIZE);
}

bool sc_tree_read_path(struct sc_json names, struct sc_tree_path *path)
{
	struct sc_json name;

	path->count = 0;
	SC_TREE_EACH(names, name)
	{
		struct sc_bytes text;

		if (path->count == SC_TREE_PATH_MAX || name.kind != SC_JSON_STRING)
			return false;
		text = sc_bytes_fixed(path->names[path->count++], SC_TREE_NAME_SIZE - 1);
		if (sc_json_unescape(name.text, &text) < 0)
			return false;
		text.data[text.len] = 0;
	}
	return path->count > 0;
}
