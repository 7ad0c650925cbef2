/*
 * narrow_needs.c: finds the views in a statement, and the fields that it may use.
 *
 * It resolves no names. Within a SELECT that reads a view, every name that could be a field counts.
 * If its star passes the columns on, the same holds for each SELECT that may read those.
 */
#include "sql/keys.h"
#include "sql/narrow.h"

#define QUERY_NODES "SELECT_NODE SET_OPERATION_NODE RECURSIVE_CTE_NODE CTE_NODE"
/* Others may read a view or the catalog, as query_table does. */
#define PLAIN_TABLE_FUNCTIONS \
	"range generate_series unnest json_each json_tree read_csv read_json read_parquet " \
	"read_csv_auto read_json_auto read_ndjson"
#define SCHEMAS "main memory temp"
#define STARS_MAX 32 /* names that hide each other can look like a cycle */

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
	if (!*r->alias) /* DuckDB invents one */
		return strcasestr(path->names[path->count - 1], "unnamed_subquery") != NULL;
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

static void need_fields(const struct sc_narrow_reference *r, struct sc_json node);

/* For a select list that passes columns on. add_reference decides what its star needs. */
static void need_beside_star(const struct sc_narrow_reference *r, struct sc_json items)
{
	struct sc_json_walk walk = sc_tree_walk(items);
	struct sc_json item;

	if (sc_json_walk_next(&walk, NULL, &item) && sc_tree_has(item, "exclude_list"))
		need_names(r, sc_tree_get(item, "exclude_list"), COLUMN_LIST);
	while (sc_json_walk_next(&walk, NULL, &item))
		need_fields(r, item);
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
		if (sc_span_is(key, "select_list") && sc_narrow_passes_columns(r->view, node)) {
			need_beside_star(r, child);
			continue;
		}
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

/* A walk over the tables of all FROM clauses. It ends if `accept` returns false. */
struct visitor {
	bool (*accept)(const struct visitor *visitor, struct sc_narrow_reference *r);
	struct sc_sql *sql;
	struct sc_json root;
	const struct sc_narrow_reference *source; /* whose readers it seeks */
	struct sc_json holder;                    /* of the source's SELECT; see find_holder */
};

static bool visit_table(const struct visitor *v, struct sc_json select, struct sc_json table)
{
	struct sc_narrow_reference r = { .root = v->root, .select = select, .table = table };

	if (sc_tree_is(table, "type", "JOIN"))
		return visit_table(v, select, sc_tree_get(table, "left")) &&
		       visit_table(v, select, sc_tree_get(table, "right"));
	if (sc_tree_is(table, "type", "PIVOT"))
		return visit_table(v, table, sc_tree_get(table, "source"));
	return v->accept(v, &r);
}

static bool visit(const struct visitor *v, struct sc_json node)
{
	struct sc_json child;

	if (sc_tree_has(node, "cte_map") && !sc_tree_is(node, "type", QUERY_NODES))
		return false;
	if (sc_tree_is(node, "type", "SELECT_NODE") &&
	    !visit_table(v, node, sc_tree_get(node, "from_table")))
		return false;
	SC_TREE_EACH(node, child)
	{
		if (!visit(v, child))
			return false;
	}
	return true;
}

static bool is_within(struct sc_json inner, struct sc_json outer)
{
	return inner.text.data >= outer.text.data &&
	       inner.text.data < outer.text.data + outer.text.len;
}

/* Finds the subquery in FROM, or the entry of WITH without a column list, that is just SELECT. */
static bool find_holder(struct sc_json node, struct sc_json select, struct sc_json *ret_holder)
{
	struct sc_json entry = sc_tree_get(node, "value"), subquery = sc_tree_get(node, "subquery");
	bool is_entry = sc_tree_get(entry, "query_node").text.data == select.text.data &&
			!sc_tree_has(entry, "aliases") && !sc_tree_has(entry, "key_targets");
	bool is_table = sc_tree_get(subquery, "node").text.data == select.text.data &&
			!sc_tree_has(node, "class"); /* which an expression has */
	struct sc_json child;

	if (is_entry || is_table) {
		*ret_holder = node;
		return true;
	}
	SC_TREE_EACH(node, child)
	{
		if (is_within(select, child))
			return find_holder(child, select, ret_holder);
	}
	return false;
}

static bool add_reference(struct sc_narrow_reference *r);

/* Another table with the holder's name counts too, which only makes the view larger. */
static bool accept_reader(const struct visitor *v, struct sc_narrow_reference *r)
{
	char name[SC_TREE_NAME_SIZE];
	bool has_its_name = sc_json_get_text(&r->table, "table_name", name, sizeof(name)) &&
			    sc_tree_spells(v->holder, "key", name) &&
			    !is_within(r->table, v->holder);

	if (!has_its_name && r->table.text.data != v->holder.text.data)
		return true;
	r->source = v->source;
	r->view = v->source->view;
	return add_reference(r);
}

static bool add_reference(struct sc_narrow_reference *r)
{
	struct visitor readers = { .accept = accept_reader, .root = r->root, .source = r };
	struct sc_narrow *narrow = r->view->narrow;

	if (!sc_tree_read_alias(r->table, r->alias))
		return false;
	narrow->whole_rows |= sc_tree_has(r->table, "column_name_alias") ||
			      sc_tree_is(r->select, "type", "PIVOT");
	need_fields(r, r->select);
	if (sc_narrow_passes_columns(r->view, r->select)) {
		if (++narrow->stars_followed <= STARS_MAX &&
		    find_holder(r->root, r->select, &readers.holder))
			return visit(&readers, r->root);
		narrow->whole_rows = true;
	}
	sc_narrow_add_rows(r);
	return true;
}

/* A name from WITH that hides a view counts as the view, which only makes that larger. */
static bool visit_named_table(struct sc_sql *sql, struct sc_narrow_reference *r)
{
	char name[SC_TREE_NAME_SIZE];
	bool is_file;

	if (sc_tree_has(r->table, "schema_name") || sc_tree_has(r->table, "catalog_name") ||
	    !sc_json_get_text(&r->table, "table_name", name, sizeof(name)))
		return false;
	for (r->view = sql->views; r->view < sql->views + sql->options->input_count; r->view++)
		if (strcasecmp(name, r->view->name) == 0)
			return !r->view->narrow || add_reference(r);
	is_file = strchr(name, '.') != NULL;
	/* Any other name may show the catalog, as duckdb_columns does. */
	return is_file || sc_statement_find_table(&sql->current, sc_span_str(name)) ||
	       sc_span_ends(sc_span_str(name), SC_SPAN("_outages")) ||
	       sc_tree_mentions(r->root, "key", name);
}

static bool accept_table(const struct visitor *v, struct sc_narrow_reference *r)
{
	if (sc_tree_is(r->table, "type", "BASE_TABLE"))
		return visit_named_table(v->sql, r);
	if (sc_tree_is(r->table, "type", "TABLE_FUNCTION"))
		return sc_tree_is(sc_tree_get(r->table, "function"), "function_name",
				  PLAIN_TABLE_FUNCTIONS);
	if (sc_tree_is(r->table, "show_type", "SUMMARY"))
		return sc_tree_has(r->table, "query");
	return sc_tree_is(r->table, "type", "SUBQUERY EMPTY EXPRESSION_LIST");
}

bool sc_narrow_find_needs(struct sc_sql *sql, struct sc_json root)
{
	return visit(&(struct visitor){ .accept = accept_table, .sql = sql, .root = root }, root);
}
