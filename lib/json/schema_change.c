/* schema_change.c: one schema behind another: what is different, and what may be. */
#include "json/schema.h"
#include "json/schema_internal.h"

#define TRIED "cannot change the schema of"

static const struct sc_column *find(const struct sc_schema *schema, struct sc_span name)
{
	int at = schema ? sc_schema_find(schema, name) : -1;

	return at < 0 ? NULL : sc_schema_column(schema, (size_t)at);
}

/* Names the innermost field whose type differs. */
static int refuse_type(const struct sc_column *old, const struct sc_column *column,
		       const struct sc_column_path *path, const char *verb, struct sc_err *err)
{
	size_t count = column->children && old->type == column->type ? column->children->count : 0;

	for (size_t i = 0; i < count; i++) {
		const struct sc_column *child = &column->children->columns[i];
		const struct sc_column *old_child = find(old->children, child->name);
		struct sc_column_path inner = {
			.parent = path,
			.step = column->type == SC_COL_STRUCT ? SC_STEP_FIELD : SC_STEP_EACH,
			.name = child->name,
		};

		if (old_child && !sc_column_same_type(old_child, child))
			return refuse_type(old_child, child, &inner, verb, err);
	}
	sc_err_set(err, SC_E_CONFIG, TRIED,
		   "column '%s' cannot be %s: it %s %s, and a column's type cannot change",
		   sc_column_path_text(path).text, sc_column_describe(column).text, verb,
		   sc_column_describe(old).text);
	sc_err_next(err, "%suse a different name for the new %scolumn",
		    old->type == SC_COL_STRING && column->type == SC_COL_BINARY
			    ? "remove contentEncoding, or "
			    : "",
		    path->parent ? "top-level " : "");
	return SC_E_CONFIG;
}

/* The type that the column had, in the newest schema that has it. */
static int check_type(const struct sc_schema *const *before, size_t count,
		      const struct sc_column *column, struct sc_err *err)
{
	for (size_t i = count; i-- > 0;) {
		const struct sc_column *old = find(before[i], column->name);

		if (!old)
			continue;
		if (sc_column_same_type(old, column))
			return 0;
		return refuse_type(old, column, &(struct sc_column_path){ .name = column->name },
				   i + 1 < count ? "was removed as" : "is", err);
	}
	return 0;
}

/* The rows that are there, and writers that know the schema in force only. */
static int check_null(const struct sc_schema *last, const struct sc_column *column,
		      struct sc_err *err)
{
	const struct sc_column *old = find(last, column->name);

	if (!last || column->nullable || (old && !old->nullable))
		return 0;
	if (old) {
		sc_err_set(err, SC_E_CONFIG, TRIED,
			   "column '%.*s' is nullable and cannot be made required: stored rows may "
			   "contain null",
			   NAME_SHOWN(column->name));
		return sc_err_next(err,
				   "keep null in its type, or add a column with a different name");
	}
	sc_err_set(err, SC_E_CONFIG, TRIED,
		   "column '%.*s' is added and cannot be required: earlier rows lack it",
		   NAME_SHOWN(column->name));
	return sc_err_next(err, "add null to its type");
}

int sc_schema_may_follow(const struct sc_schema *const *before, size_t count,
			 const struct sc_schema *next, struct sc_err *err)
{
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < sc_schema_count(next); i++) {
		const struct sc_column *column = sc_schema_column(next, i);

		rc = check_type(before, count, column, err);
		if (rc == 0 && count)
			rc = check_null(before[count - 1], column, err);
	}
	return rc;
}

int sc_schema_keep_strings(struct sc_schema **schema, struct sc_span stored, struct sc_err *err)
{
	struct sc_schema *given = *schema, *before = NULL;
	int rc = stored.len && given->extended ? sc_schema_parse(stored, &before, err) : 0;

	if (!before)
		return rc;
	for (struct sc_column *c = given->columns; c < given->columns + given->count; c++) {
		const struct sc_column *old = find(before, c->name);

		if (old && old->type == SC_COL_STRING && c->type == SC_COL_BINARY)
			*c = (struct sc_column){ .name = c->name,
						 .type = SC_COL_STRING,
						 .nullable = c->nullable };
	}
	sc_schema_free(before);
	if (sc_schema_from_columns(given->columns, given->count, schema) < 0)
		return sc_err_nomem(err, "cannot use schema");
	given->count = 0; /* the children have moved */
	sc_schema_free(given);
	return 0;
}

struct changes {
	size_t count;
	void (*each)(void *arg, const struct sc_schema_change *change);
	void *arg;
};

static void tell(struct changes *c, enum sc_schema_act act, const struct sc_column *column)
{
	struct sc_schema_change change = { act, column };

	c->count++;
	if (c->each)
		c->each(c->arg, &change);
}

/* Do the columns that both have come in the same order? */
static bool same_order(const struct sc_schema *from, const struct sc_schema *next)
{
	int last = -1;

	for (size_t i = 0; i < sc_schema_count(next); i++) {
		int at = sc_schema_find(from, sc_schema_column(next, i)->name);

		if (at < 0)
			continue;
		if (at < last)
			return false;
		last = at;
	}
	return true;
}

size_t sc_schema_changes(const struct sc_schema *from, const struct sc_schema *next,
			 void (*each)(void *arg, const struct sc_schema_change *change), void *arg)
{
	struct changes c = { .each = each, .arg = arg };

	for (size_t i = 0; i < sc_schema_count(next); i++) {
		const struct sc_column *column = sc_schema_column(next, i);
		const struct sc_column *old = find(from, column->name);

		if (!old)
			tell(&c, SC_SCHEMA_ADDED, column);
		else if (column->nullable && !old->nullable)
			tell(&c, SC_SCHEMA_NULLABLE, column);
	}
	for (size_t i = 0; from && i < sc_schema_count(from); i++) {
		const struct sc_column *old = sc_schema_column(from, i);

		if (!find(next, old->name))
			tell(&c, SC_SCHEMA_REMOVED, old);
	}
	if (from && !same_order(from, next))
		tell(&c, SC_SCHEMA_ORDER, NULL);
	return c.count;
}
