/* narrow.c: replaces the views for one statement, and restores them. */
#include "sql/narrow.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/sys.h"
#include "sql/keys.h"

static int highest_id(const struct sc_iceberg_field *fields, size_t count)
{
	int highest = 0;

	for (size_t i = 0; i < count; i++) {
		int inner = highest_id(fields[i].children, fields[i].child_count);

		highest = MAX(highest, MAX(fields[i].id, inner));
	}
	return highest;
}

static bool attach(struct sc_sql_view *view)
{
	size_t ids = (size_t)highest_id(view->columns->fields, view->columns->count) + 1;

	view->narrow = sc_malloc(sizeof(*view->narrow));
	if (!view->narrow)
		return false;
	*view->narrow = (struct sc_narrow){ .full = view->columns,
					    .needs = sc_calloc(ids, sizeof(enum sc_need)),
					    .conditions = SC_DB_TEXT,
					    .full_segment_offsets = view->segment_offsets };
	return view->narrow->needs != NULL;
}

static void free_pruned(struct sc_iceberg_field *fields, size_t count)
{
	for (size_t i = 0; fields && i < count; i++)
		if (fields[i].partial)
			free_pruned(fields[i].children, fields[i].child_count);
	free(fields);
}

static void detach(struct sc_sql_view *view)
{
	struct sc_narrow *narrow = view->narrow;

	if (!narrow)
		return;
	view->rows.columns = view->columns = narrow->full;
	view->segment_offsets = narrow->full_segment_offsets;
	view->rows.required[0] = 0;
	view->narrow = NULL;
	sc_bytes_done(&narrow->conditions.bytes);
	free(narrow->needs);
	free(narrow->filter);
	narrow->earlier = view->retired;
	view->retired = narrow;
}

void sc_narrow_free_retired(struct sc_sql_view *view)
{
	while (view->retired) {
		struct sc_narrow *narrow = view->retired;

		view->retired = narrow->earlier;
		free_pruned(narrow->pruned.fields, narrow->pruned.count);
		free(narrow);
	}
}

/* False without memory. */
static bool copy_needed(const enum sc_need *needs, const struct sc_iceberg_field *field,
			struct sc_iceberg_field *copy)
{
	*copy = *field;
	if (needs[field->id] != SC_NEED_MEMBERS)
		return true;
	copy->partial = true;
	copy->child_count = 0;
	copy->children = sc_calloc(field->child_count, sizeof(*copy));
	if (!copy->children)
		return false;
	for (size_t i = 0; i < field->child_count; i++)
		if (needs[field->children[i].id] != SC_NEED_NOTHING &&
		    !copy_needed(needs, &field->children[i], &copy->children[copy->child_count++]))
			return false;
	return true;
}

/* Unused columns stay, since DuckDB does not ask a scan for them. */
static void omit_members(struct sc_sql_view *view)
{
	struct sc_narrow *narrow = view->narrow;
	struct sc_columns *pruned = &narrow->pruned;
	bool any_partial = false;

	narrow->needs[SC_COLUMNS_OFFSET_ID] = SC_NEED_ALL; /* every file has it */
	*pruned = *narrow->full;
	pruned->fields = sc_calloc(pruned->count, sizeof(*pruned->fields));
	for (size_t i = 0; pruned->fields && i < pruned->count; i++) {
		if (!copy_needed(narrow->needs, &narrow->full->fields[i], &pruned->fields[i]))
			return;
		any_partial |= pruned->fields[i].partial;
	}
	narrow->omits_members = any_partial;
	if (any_partial)
		view->rows.columns = view->columns = pruned;
}

static char *format_filter(struct sc_sql_view *view)
{
	const struct sc_db_text *conditions = &view->narrow->conditions;
	struct sc_db_text tree = SC_DB_TEXT;
	char *filter = NULL;

	if (view->narrow->unconditional || conditions->failed || !view->part_count)
		return NULL;
	sc_db_putf(&tree, SC_TREE_CONJUNCTION "%.*s]}", "OR", (int)conditions->bytes.len,
		   conditions->bytes.data);
	if (!tree.failed)
		filter = sc_tree_format(view->sql->db, sc_bytes_span(&tree.bytes));
	sc_bytes_done(&tree.bytes);
	return filter;
}

/* Those are read with a schema, and DuckDB 2.0 may then take a member from the wrong position. */
static bool has_retyped_files(const struct sc_sql_view *view)
{
	for (size_t i = 0; i < view->part_count; i++)
		if (view->parts[i].retyped)
			return true;
	return false;
}

/* Returns whether the statement can do with less than the full view. */
static bool plan(struct sc_sql_view *view)
{
	struct sc_narrow *narrow = view->narrow;

	if (!narrow || !narrow->references || has_retyped_files(view))
		return false;
	/* A remote scan counts the rows of segments, to resume in a file. */
	if (narrow->required.len && !view->remote)
		sc_span_copy(view->rows.required, sizeof(view->rows.required), narrow->required);
	/* These two change the plan, which can then fail and need an attempt with the full view. */
	if (!view->sql->current.unrepeatable) {
		narrow->filter = format_filter(view);
		if (!narrow->whole_rows)
			omit_members(view);
	}
	return narrow->omits_members || narrow->filter || view->rows.required[0] ||
	       narrow->from > view->from || narrow->end < view->end;
}

static bool replace_views(struct sc_sql *sql, struct sc_json root)
{
	struct sc_sql_view *end = sql->views + sql->options->input_count;
	bool changed = false;

	for (struct sc_sql_view *view = sql->views; view < end; view++)
		if (sc_sql_keys_renames_view(view) || (view->columns && !attach(view)))
			return false;
	if (!sc_narrow_find_needs(sql, root))
		return false;
	for (struct sc_sql_view *view = sql->views; view < end; view++) {
		if (!plan(view))
			detach(view);
		else if (sc_sql_view_create(view, NULL) == 0)
			changed = true;
		else
			return false;
	}
	return changed;
}

/* Spares most queries on flat rows the cost of a tree. */
static bool may_gain(const struct sc_sql *sql, struct sc_span statement)
{
	bool may_have_range = sc_sql_contains(statement, "where") &&
			      sc_sql_contains(statement, SC_COLUMNS_OFFSET " " SC_COLUMNS_TIME);

	for (size_t i = 0; i < sql->current.table_count; i++)
		may_have_range |= sql->current.tables[i].definition != NULL;
	for (const struct sc_sql_view *v = sql->views; v < sql->views + sql->options->input_count;
	     v++)
		for (size_t i = 0; v->columns && i < v->columns->count; i++)
			if (may_have_range || v->columns->fields[i].type == SC_ICEBERG_STRUCT)
				return true;
	return false;
}

bool sc_narrow_begin(struct sc_sql *sql)
{
	const char *query = sql->current.query;
	bool changed = false;
	struct sc_json root;
	char *tree;

	/* DuckDB 1 has another tree. */
	if (sc_duckdb_is_version_1() || !query || sql->current.has_own_state ||
	    !may_gain(sql, sc_span_str(query)))
		return false;
	tree = sc_statement_parse(sql, &root);
	/* The transaction also gives now() the same value in a bound and in the statement. */
	if (tree && sc_db_run(sql->db, "BEGIN", SC_SQL_TRIED, NULL, NULL) == 0) {
		changed = replace_views(sql, root);
		if (!changed)
			sc_narrow_end(sql, false, NULL); /* it fails only if the run is cancelled */
	}
	free(tree);
	return changed;
}

static int restore(struct sc_sql_view *view, struct sc_err *err)
{
	int rc = sc_sql_view_recreate(view, err);

	if (rc == 0 && view->renaming.len)
		rc = sc_db_run(view->sql->db, view->renaming.data, SC_SQL_TRIED, NULL, err);
	return rc;
}

/* The catalog shows a view with the columns of its last use, even after ROLLBACK. */
static void rebind_script_views(struct sc_sql *sql)
{
	for (size_t i = 0; i < sql->current.table_count; i++) {
		struct sc_db_text text = SC_DB_TEXT;
		duckdb_prepared_statement use;

		if (!sql->current.tables[i].in_tree)
			continue;
		sc_db_putf(&text, "FROM ");
		sc_db_put_name(&text, sql->current.tables[i].name);
		use = sc_db_prepare_text(sc_db_connection(sql->db), &text);
		sc_duckdb.destroy_prepare(&use);
	}
}

int sc_narrow_end(struct sc_sql *sql, bool succeeded, struct sc_err *err)
{
	const bool commits = succeeded && sql->current.stores_rows;
	/* This first waits for the scans, which use the pruned columns. */
	int rc = sc_db_run(sql->db, commits ? "COMMIT" : "ROLLBACK", SC_SQL_TRIED, NULL, err);
	int cancelled;

	for (size_t i = 0; i < sql->options->input_count; i++) {
		const bool stays_narrow = commits && sql->views[i].narrow;

		detach(&sql->views[i]);
		if (rc == 0 && stays_narrow)
			rc = restore(&sql->views[i], err);
	}
	rebind_script_views(sql);
	cancelled = rc < 0 ? sc_sql_cancelled(sql, err) : 0;
	return cancelled ? cancelled : rc;
}
