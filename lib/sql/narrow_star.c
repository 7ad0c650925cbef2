/* narrow_star.c: recognizes a SELECT * whose readers decide what it needs. */
#include "sql/narrow.h"

/* DISTINCT, ORDER BY ALL and ORDER BY 3 compare columns without naming them. */
static bool names_its_columns(struct sc_json modifier)
{
	struct sc_json order;

	SC_TREE_EACH(sc_tree_get(modifier, "orders"), order)
	{
		if (!sc_tree_is(sc_tree_get(order, "expression"), "class", "COLUMN_REF"))
			return false;
	}
	return sc_tree_is(modifier, "type", "ORDER_MODIFIER LIMIT_MODIFIER");
}

/* Whether STAR gives the columns of TABLE under their own names, unlike data.* or COLUMNS. */
static bool is_plain_star(const struct sc_sql_view *view, struct sc_json star, struct sc_json table)
{
	char relation[SC_TREE_NAME_SIZE], alias[SC_TREE_NAME_SIZE];

	if (!sc_tree_is(star, "class", "STAR") || sc_json_get_true(&star, "columns") ||
	    sc_tree_has(star, "alias") || sc_tree_has(star, "expr") ||
	    sc_tree_has(star, "replace_list") || sc_tree_has(star, "rename_list") ||
	    sc_tree_has(star, "qualified_exclude_list"))
		return false;
	if (!sc_tree_has(star, "relation_name"))
		return true;
	return sc_json_get_text(&star, "relation_name", relation, sizeof(relation)) &&
	       sc_tree_read_alias(table, alias) && strcasecmp(relation, alias) == 0 &&
	       !sc_narrow_find_field(view, NULL, relation);
}

/* After another item, or in a join, a column whose name is taken would get another. */
bool sc_narrow_passes_columns(const struct sc_sql_view *view, struct sc_json select)
{
	struct sc_json table = sc_tree_get(select, "from_table"), modifier;

	if (!sc_tree_is(table, "type", "BASE_TABLE SUBQUERY TABLE_FUNCTION") ||
	    sc_tree_has(select, "group_sets") || sc_tree_has(select, "having") ||
	    !sc_tree_is(select, "aggregate_handling", "STANDARD_HANDLING"))
		return false;
	SC_TREE_EACH(sc_tree_get(select, "modifiers"), modifier)
	{
		if (!names_its_columns(modifier))
			return false;
	}
	return is_plain_star(view, sc_tree_first(select, "select_list"), table);
}

bool sc_narrow_passes_rows(struct sc_json select)
{
	struct sc_json list = sc_tree_get(select, "select_list"), items[2];

	return sc_json_items(&list, items, 2) == 1 && !sc_tree_has(items[0], "exclude_list") &&
	       !sc_tree_has(select, "modifiers") && !sc_tree_has(select, "qualify");
}
