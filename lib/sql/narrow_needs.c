/*
 * narrow_needs.c: finds the views in a statement, and the fields that it may use.
 *
 * It resolves no names. Within a SELECT that reads a view, every name that could be a field counts.
 */
#include "sql/keys.h"
#include "sql/narrow.h"

#define QUERY_NODES "SELECT_NODE SET_OPERATION_NODE RECURSIVE_CTE_NODE CTE_NODE"
/* Others may read a view or the catalog, as query_table does. */
#define PLAIN_TABLE_FUNCTIONS \
	"range generate_series unnest json_each json_tree read_csv read_json read_parquet"
#define SCHEMAS "main memory"

const struct sc_iceberg_field *sc_narrow_find_field(const struct sc_sql_view *view,
						    const struct sc_iceberg_field *parent,
						    const char *name)
{
	const struct sc_iceberg_field *fields = parent ? parent->children : view->columns->fields;
	size_t count = parent ? parent->child_count : view->columns->count;
	char buffer[SC_SQL_INTERNAL_SIZE];

	if (parent && parent->type != SC_ICEBERG_STRUCT)
		return NULL;
	for (size_t i = 0; i < count; i++)
		if (strcasecmp(name, sc_sql_keys_field_name(view, &fields[i], buffer)) == 0)
			return &fields[i];
	return NULL;
}

/* Takes name FIRST of PATH as a column, and those below END as its members. */
static void need_path(struct sc_sql_view *view, const struct sc_tree_path *path, size_t first,
		      size_t end)
{
	const struct sc_iceberg_field *field = sc_narrow_find_field(view, NULL, path->names[first]);

	for (size_t i = first + 1; field; i++) {
		enum sc_need *need = &view->narrow->needs[field->id];

		field = i < end ? sc_narrow_find_field(view, field, path->names[i]) : NULL;
		if (*need != SC_NEED_ALL)
			*need = field ? SC_NEED_MEMBERS : SC_NEED_ALL;
	}
}

static bool may_be_row(const struct sc_narrow_reference *r, const struct sc_tree_path *path)
{
	return strcasecmp(path->names[path->count - 1], r->alias) == 0 &&
	       (path->count == 1 || sc_sql_contains(sc_span_str(path->names[0]), SCHEMAS));
}

enum names { COLUMN_PATH, FUNCTION_PATH, COLUMN_LIST };

static void need_names(const struct sc_narrow_reference *r, struct sc_json names, enum names kind)
{
	struct sc_tree_path path;

	if (!sc_tree_read_path(names, &path)) {
		r->view->narrow->whole_rows = true;
		return;
	}
	if (kind == FUNCTION_PATH) /* a.b.f() is f(a.b) */
		path.count--;
	if (path.count && may_be_row(r, &path))
		r->view->narrow->whole_rows = true;
	for (size_t i = 0; i < path.count; i++)
		need_path(r->view, &path, i, kind == COLUMN_LIST ? i + 1 : path.count);
}

/* The tree has it as ORDER BY COLUMNS(*), but it means the columns of the result. */
static bool is_order_by_all(const struct sc_narrow_reference *r, struct sc_json modifier)
{
	struct sc_json orders = sc_tree_get(modifier, "orders"), order, key;

	if (sc_json_items(&orders, &order, 1) != 1 || strcasestr(r->view->sql->script, "columns"))
		return false;
	key = sc_tree_get(order, "expression");
	return sc_tree_is(key, "class", "STAR") && sc_json_get_true(&key, "columns");
}

static bool uses_unnamed_columns(struct sc_json node)
{
	bool is_named_join = sc_tree_is(node, "type", "JOIN") && sc_tree_has(node, "alias");

	return is_named_join || sc_tree_is(node, "class", "STAR POSITIONAL_REFERENCE") ||
	       sc_tree_is(node, "ref_type", "NATURAL");
}

static void need_fields(const struct sc_narrow_reference *r, struct sc_json node)
{
	struct sc_json_walk walk = sc_tree_walk(node);
	struct sc_json child, modifier;
	struct sc_span key;

	r->view->narrow->whole_rows |= uses_unnamed_columns(node);
	if (sc_tree_is(node, "class", "COLUMN_REF"))
		need_names(r, sc_tree_get(node, "column_names"), COLUMN_PATH);
	if (sc_tree_has(node, "schema") || sc_tree_has(node, "catalog"))
		need_names(r, sc_tree_get(sc_tree_get(node, "qualified_name"), "path"),
			   FUNCTION_PATH);
	if (sc_tree_has(node, "using_columns"))
		need_names(r, sc_tree_get(node, "using_columns"), COLUMN_LIST);
	while (sc_json_walk_next(&walk, &key, &child)) {
		if (!sc_span_is(key, "modifiers")) {
			need_fields(r, child);
			continue;
		}
		SC_TREE_EACH(child, modifier)
		{
			if (!is_order_by_all(r, modifier))
				need_fields(r, modifier);
		}
	}
}

static bool add_reference(struct sc_narrow_reference *r)
{
	const char *naming = sc_tree_has(r->table, "alias") ? "alias" : "table_name";

	if (sc_tree_has(r->table, "column_name_alias") ||
	    !sc_json_get_text(&r->table, naming, r->alias, sizeof(r->alias)))
		return false;
	need_fields(r, r->select);
	sc_narrow_add_rows(r);
	r->view->narrow->references++;
	return true;
}

/* A name from WITH that hides a view counts as the view, which only makes that larger. */
static bool visit_named_table(struct sc_sql *sql, struct sc_narrow_reference *r)
{
	char name[SC_TREE_NAME_SIZE];

	if (sc_tree_has(r->table, "schema_name") || sc_tree_has(r->table, "catalog_name") ||
	    !sc_json_get_text(&r->table, "table_name", name, sizeof(name)))
		return false;
	for (r->view = sql->views; r->view < sql->views + sql->options->input_count; r->view++)
		if (strcasecmp(name, r->view->name) == 0)
			return !r->view->narrow || add_reference(r);
	return sc_span_ends(sc_span_str(name), SC_SPAN("_outages")) ||
	       sc_tree_mentions(r->root, "key", name);
}

static bool visit_table(struct sc_sql *sql, struct sc_narrow_reference *r, struct sc_json table)
{
	r->table = table;
	if (sc_tree_is(table, "type", "BASE_TABLE"))
		return visit_named_table(sql, r);
	if (sc_tree_is(table, "type", "JOIN"))
		return visit_table(sql, r, sc_tree_get(table, "left")) &&
		       visit_table(sql, r, sc_tree_get(table, "right"));
	if (sc_tree_is(table, "type", "TABLE_FUNCTION"))
		return sc_tree_is(sc_tree_get(table, "function"), "function_name",
				  PLAIN_TABLE_FUNCTIONS);
	return sc_tree_is(table, "type", "SUBQUERY EMPTY EXPRESSION_LIST");
}

static bool visit(struct sc_sql *sql, struct sc_json root, struct sc_json node)
{
	struct sc_narrow_reference reference = { .root = root, .select = node };
	struct sc_json child;

	if (sc_tree_has(node, "cte_map") && !sc_tree_is(node, "type", QUERY_NODES))
		return false;
	if (sc_tree_is(node, "type", "SELECT_NODE") &&
	    !visit_table(sql, &reference, sc_tree_get(node, "from_table")))
		return false;
	SC_TREE_EACH(node, child)
	{
		if (!visit(sql, root, child))
			return false;
	}
	return true;
}

bool sc_narrow_find_needs(struct sc_sql *sql, struct sc_json root)
{
	return visit(sql, root, root);
}
