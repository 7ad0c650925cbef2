/*
 * scope.c: binds sc_time and sc_offset as DuckDB binds a column. The nearest FROM that has the name,
 * or the column that it is computed from, decides; an alias comes first only where DuckDB prefers
 * aliases, as a key of GROUP BY, and where the column would be an error.
 * Of the columns of a table or query, only those four names matter here.
 */
#include <stdlib.h>

#include "base/sys.h"
#include "sql/edit.h"

/* A set of columns. */
#define REAL(which) (1U << (which))
#define SOURCE(which) (1U << (SC_SHORT_COUNT + (which)))
/* The source, selected by its name. Plain SQL has no short name there, so any real one comes first. */
#define COPIED(which) (1U << (2 * SC_SHORT_COUNT + (which)))
/* DuckDB finds such a copy before a log's source. Only a warning depends on it. */
#define SHADOWED(which) (1U << (3 * SC_SHORT_COUNT + (which)))
#define ANY_SOURCE(which) (SOURCE(which) | COPIED(which))
#define SOURCES (ANY_SOURCE(SC_SHORT_TIME) | ANY_SOURCE(SC_SHORT_OFFSET))

struct table {
	size_t first, last, name; /* tokens; the name may be 0 */
	unsigned columns;
	bool filters_only; /* the right side of a SEMI or ANTI join */
	bool extended;     /* a join by name has given it a column that * must not show */
	bool merged; /* that column is one with the other side's, which an unqualified * shows */
};

struct tables {
	struct table *items;
	size_t count, capacity;
	unsigned matched;  /* the columns that USING or NATURAL has merged */
	unsigned shadowed; /* by a merge in which no log takes part */
};

struct scope {
	const struct scope *outer;
	struct tables ctes, from;
	struct table recursive; /* the CTE that is being read, if it may refer to itself */
	unsigned outputs;
	unsigned aliases;   /* the outputs that are not plain columns */
	unsigned redefined; /* those that are named like a source, but have another value */
	unsigned grouped;   /* the short names that are whole items of SELECT or GROUP BY */
	unsigned selected;  /* those of SELECT */
	size_t alias_end
		[SC_SHORT_COUNT]; /* after the item that gives the name another value, or 0 */
	bool wants_columns;       /* its GROUP BY and ORDER BY accept no expressions */
};

/* Where an alias comes before the column, in the order of the attempts. Never within an aggregate. */
enum preference { ALIAS_AS_USUAL, ALIAS_AFTER_GROUPING, ALIAS_IN_ALL_CLAUSES };

struct binder {
	struct sc_edit *e;
	struct tables catalog; /* tables and views that DuckDB has described */
	bool has_word;         /* the statement has a short name */
	enum preference preference;
	size_t contested; /* a name that became the column, although the user has defined it too */
	size_t aliased;   /* the last such name that `preference` left to the user's definition */
	size_t shadowed;  /* a name whose source may be another column */
	bool doubtful;    /* it did so in several queries, or for a column of several tables */
	bool can_qualify; /* some name has an owner, as in has_rival_sources */
	bool qualifies;   /* this attempt puts the owner before such a name */
};

static unsigned bind_query(struct binder *b, size_t first, size_t end, const struct scope *outer);

static unsigned column_named(struct sc_span name)
{
	for (enum sc_short which = 0; which < SC_SHORT_COUNT; which++) {
		if (sc_span_is_nocase(name, sc_short_names[which].name))
			return REAL(which);
		if (sc_span_is_nocase(name, sc_short_names[which].source))
			return COPIED(which);
	}
	return 0;
}

/* Of a table that has the short names in HIDDEN, as a log does. */
static unsigned with_hidden(unsigned columns, unsigned hidden)
{
	for (enum sc_short which = 0; which < SC_SHORT_COUNT; which++)
		if (columns & COPIED(which) && hidden & SOURCE(which))
			columns ^= ANY_SOURCE(which);
	return columns;
}

/* Adds the source of each short name in COLUMNS. */
static unsigned with_copies(unsigned columns)
{
	for (enum sc_short which = 0; which < SC_SHORT_COUNT; which++)
		if (columns & REAL(which))
			columns |= COPIED(which);
	return columns;
}

/* The sources among LATER that a copy among EARLIER hides. */
static unsigned shadows(unsigned earlier, unsigned later)
{
	unsigned shadowed = 0;

	for (enum sc_short which = 0; which < SC_SHORT_COUNT; which++)
		if ((earlier & ANY_SOURCE(which)) == COPIED(which) && later & SOURCE(which))
			shadowed |= SHADOWED(which);
	return shadowed;
}

static unsigned column_at(const struct sc_edit *e, size_t at)
{
	const struct sc_edit_token *t = &e->tokens[at];

	return t->text.kind == SC_SQL_NAME && !t->key ? column_named(t->text.inner) : 0;
}

static bool is_same_name(const struct sc_edit *e, size_t one, size_t other)
{
	const struct sc_edit_token *a = &e->tokens[one], *b = &e->tokens[other];

	return one && a->key == b->key && sc_sql_same_name(a->text.inner, b->text.inner);
}

static const struct table *find_table(const struct sc_edit *e, const struct tables *tables,
				      size_t name)
{
	for (size_t i = 0; i < tables->count; i++)
		if (is_same_name(e, tables->items[i].name, name))
			return &tables->items[i];
	return NULL;
}

static void add_table(struct sc_edit *e, struct tables *tables, struct table table)
{
	if (SC_ARRAY_RESERVE(tables->items, tables->capacity, tables->count + 1) < 0)
		sc_edit_nomem(e);
	else
		tables->items[tables->count++] = table;
}

/* The columns of a table, view or table function, or none if it is not valid by itself. */
static unsigned describe(struct sc_edit *e, size_t first, size_t end)
{
	struct sc_db_text text = SC_DB_TEXT;
	duckdb_prepared_statement statement;
	unsigned columns = 0;

	sc_db_putf(&text, "FROM ");
	sc_edit_put(e, first, end, &text);
	statement = sc_edit_prepare(e, &text);
	for (idx_t i = 0; statement && i < sc_duckdb.prepared_statement_column_count(statement);
	     i++) {
		char *name = sc_duckdb_prepared_name(statement, i);

		columns |= name ? column_named(sc_span_str(name)) : 0;
		sc_duckdb.free(name);
	}
	sc_duckdb.destroy_prepare(&statement);
	return columns;
}

/* A table that the script has created has the short names only if its query had them. */
static unsigned hidden_columns(const struct sc_edit *e, size_t name)
{
	for (size_t at = e->last_created; at; at = e->tokens[at].created_before)
		if (is_same_name(e, at, name))
			return e->tokens[at].created_columns;
	return SOURCES;
}

static unsigned look_up(struct binder *b, size_t name, const struct scope *scope)
{
	const struct table *table = NULL;
	unsigned columns;

	for (; scope && !table; scope = scope->outer)
		table = find_table(b->e, &scope->ctes, name);
	if (table || (table = find_table(b->e, &b->catalog, name)))
		return table->columns;
	columns = with_hidden(describe(b->e, name, name + 1), hidden_columns(b->e, name));
	add_table(b->e, &b->catalog, (struct table){ .name = name, .columns = columns });
	return columns;
}

static unsigned bind_subquery(struct binder *b, size_t open, const struct scope *outer)
{
	b->e->tokens[open].visited = true;
	return bind_query(b, open + 1, b->e->tokens[open].pair, outer);
}

/* The names in the parentheses at OPEN, which are new columns. */
static unsigned read_column_list(struct sc_edit *e, size_t open)
{
	unsigned columns = 0;

	e->tokens[open].visited = true;
	for (size_t at = open + 1; at < e->tokens[open].pair; at++)
		columns |= column_at(e, at);
	return columns;
}

/* What remains of COLUMNS after the list of new names at NAMES. If one is gone, DuckDB says so. */
static unsigned not_renamed(const struct sc_edit *e, unsigned columns, size_t names, size_t query)
{
	return sc_edit_renames_all(e, names, query) ? 0 : columns;
}

static void read_from(struct binder *b, size_t first, size_t end, struct scope *scope);

/* Adds the FROM item at AT to the scope. Returns the token after it. */
static size_t read_table(struct binder *b, size_t at, struct scope *scope)
{
	struct sc_edit *e = b->e;
	struct table table = { .filters_only = sc_edit_is(e, at - 1, "JOIN") &&
					       sc_edit_is(e, at - 2, "SEMI ANTI") };
	size_t end, alias = 0;

	table.first = at += sc_edit_is(e, at, "LATERAL");
	if (sc_edit_is(e, at + 1, ":")) {
		alias = at;
		at += 2;
	}
	end = sc_edit_skip(e, at);
	if (e->tokens[at].opens_query) {
		table.columns = bind_subquery(b, at, scope);
	} else if (sc_edit_is(e, at, "(")) {
		read_from(b, at + 1, end - 1, scope);
		return end;
	} else {
		while (sc_edit_is(e, end, "."))
			end += 2;
		table.name = end - 1;
		e->tokens[table.name].visited = true;
		end = sc_edit_is(e, end, "(") ? sc_edit_skip(e, end) : end;
		table.columns = end == at + 1 ? look_up(b, at, scope)
					      : with_hidden(describe(e, at, end),
							    hidden_columns(e, table.name));
	}
	end += sc_edit_is(e, end, "AS");
	if (sc_edit_is_table_alias(e, end))
		alias = end++;
	if (alias && sc_edit_is(e, end, "(")) {
		table.columns = read_column_list(e, end) |
				not_renamed(e, table.columns, end,
					    e->tokens[at].opens_query ? at : 0);
		end = sc_edit_skip(e, end);
	}
	table.name = alias ? alias : table.name;
	table.last = end - 1;
	add_table(e, &scope->from, table);
	return end;
}

static unsigned columns_of(const struct tables *tables, size_t first, size_t end, bool in_from)
{
	const unsigned merged = with_copies(tables->matched);
	unsigned columns = tables->shadowed;

	for (size_t i = first; i < end; i++)
		if (in_from || !tables->items[i].filters_only)
			columns |= tables->items[i].columns |
				   shadows(columns & ~merged, tables->items[i].columns);
	return columns;
}

static void add_column(struct sc_edit *e, struct tables *from, size_t first, size_t end,
		       enum sc_short which, unsigned sources)
{
	if (columns_of(from, first, end, true) & REAL(which))
		return;
	for (struct table *t = from->items + first; t < from->items + end; t++)
		if (t->columns & sources) {
			sc_short_add_column(e, which, t->first, t->last, t->name);
			t->columns |= REAL(which);
			t->extended = true;
			t->merged = !from->items[from->count - 1].filters_only;
		}
}

/*
 * A join by name needs the same column on both sides, whose tables begin at the indexes LEFT and
 * RIGHT. Returns whether either has one; if not, both can use the source.
 */
static bool match_sides(struct sc_edit *e, struct tables *from, size_t left, size_t right,
			enum sc_short which, unsigned sources)
{
	if (!(columns_of(from, left, from->count, true) & REAL(which)))
		return false;
	add_column(e, from, left, right, which, sources);
	add_column(e, from, right, from->count, which, sources);
	return true;
}

static void bind_using(struct sc_edit *e, size_t open, struct tables *from, size_t left,
		       size_t right)
{
	unsigned columns = columns_of(from, left, from->count, true);

	e->tokens[open].visited = true;
	for (size_t at = open + 1; at < e->tokens[open].pair; at++) {
		enum sc_short which = sc_short_at(e, at);

		from->matched |= column_at(e, at);
		if (which != SC_SHORT_COUNT &&
		    !match_sides(e, from, left, right, which, ANY_SOURCE(which)) &&
		    columns & ANY_SOURCE(which))
			e->tokens[at].replacement = sc_short_names[which].source;
	}
	from->shadowed = shadows(columns, with_hidden(with_copies(from->matched), SOURCES));
}

/* A statement without the word may not expect a match on a column that DESCRIBE does not show. */
static void bind_natural(struct binder *b, struct tables *from, size_t left, size_t right)
{
	unsigned ours = columns_of(from, left, right, true);
	unsigned theirs = columns_of(from, right, from->count, true);

	for (enum sc_short which = 0; which < SC_SHORT_COUNT; which++) {
		unsigned without = ours & REAL(which) ? theirs : ours;
		bool matches_hidden = (ours ^ theirs) & REAL(which) && without & SOURCE(which);

		if (matches_hidden && !b->has_word)
			sc_edit_refuse(b->e,
				       sc_edit_format(b->e, "NATURAL JOIN may or may not match %s",
						      sc_short_names[which].name),
				       "list the columns with USING");
		if (ours & ANY_SOURCE(which) && theirs & ANY_SOURCE(which))
			from->matched |= COPIED(which);
		match_sides(b->e, from, left, right, which, SOURCE(which));
	}
	from->shadowed = shadows(ours | theirs, with_hidden(from->matched, SOURCES));
}

static void read_from(struct binder *b, size_t first, size_t end, struct scope *scope)
{
	struct sc_edit *e = b->e;
	size_t left = scope->from.count, right = left;
	bool natural = false;

	for (size_t at = first; at < end;) {
		if (at == first || sc_edit_is(e, at - 1, ", JOIN")) {
			right = scope->from.count;
			left = sc_edit_is(e, at - 1, ",") ? right : left;
			at = read_table(b, at, scope);
			if (natural)
				bind_natural(b, &scope->from, left, right);
			natural = false;
			continue;
		}
		natural |= sc_edit_is(e, at, "NATURAL");
		if (sc_edit_is(e, at, "USING") && sc_edit_is(e, at + 1, "("))
			bind_using(e, at + 1, &scope->from, left, right);
		at = sc_edit_skip(e, at);
	}
}

/* The columns of ONLY.*, or of * if that is NULL. */
static unsigned star_columns(struct sc_edit *e, const struct tables *from, const struct table *only)
{
	for (const struct table *t = from->items; t < from->items + from->count; t++) {
		bool shows_added = only ? t == only : !t->filters_only && !t->merged;

		if (t->extended && shows_added)
			sc_edit_refuse(e,
				       "* would show the sc_time or sc_offset that a join matches",
				       "list the columns, or join with ON");
	}
	return only ? only->columns : columns_of(from, 0, from->count, false);
}

/* The columns of *, x.* or COLUMNS at AT, after the EXCLUDE and RENAME that precede END. */
static unsigned read_star(struct sc_edit *e, size_t at, size_t end, const struct scope *scope)
{
	bool qualified = sc_edit_is(e, at - 1, ".");
	const struct table *table = qualified ? find_table(e, &scope->from, at - 2) : NULL;
	unsigned columns = qualified && !table ? 0 : star_columns(e, &scope->from, table);
	unsigned foreign = scope->redefined | columns_of(&scope->from, 0, scope->from.count, false);
	unsigned added = 0;

	for (; at < end; at++) {
		size_t parent = e->tokens[at].parent;
		bool in_list = parent && sc_edit_is(e, parent - 1, "EXCLUDE RENAME");

		if (!column_at(e, at) || !(in_list || sc_edit_is(e, at - 1, "EXCLUDE RENAME")))
			continue;
		e->tokens[at].visited = true;
		if (sc_edit_is(e, at - 1, "AS"))
			added |= column_at(e, at);
		else
			columns &= ~(column_at(e, at) | with_hidden(column_at(e, at), SOURCES));
	}
	return columns | added | shadows(scope->outputs & foreign, columns);
}

/* The names that mean an alias as keys of GROUP BY. A column that is selected too must be the key. */
static unsigned group_aliases(const struct scope *scope)
{
	return scope->aliases & ~scope->selected;
}

/* One item [FIRST, END) of SELECT or GROUP BY. */
static void read_item(struct sc_edit *e, size_t first, size_t end, struct scope *scope)
{
	size_t head = first, last = end - 1;
	size_t alias = sc_edit_is_new_name(e, first) ? first : 0;
	unsigned whole = 0; /* the column that is all of its value */

	while (sc_edit_is(e, head + 1, "."))
		head += 2;
	if (last > head && e->tokens[last].text.kind >= SC_SQL_STRING &&
	    sc_edit_is_new_name(e, last))
		alias = last;
	if (head == last || (alias == last && last - head == 1U + sc_edit_is(e, last - 1, "AS")))
		whole = column_at(e, head);
	if (e->tokens[first].clause == SC_CLAUSE_GROUP && head == first)
		whole &= ~group_aliases(scope);
	scope->grouped |= whole;
	if (e->tokens[first].clause == SC_CLAUSE_GROUP && sc_edit_is(e, first, "ALL"))
		scope->grouped = 0; /* DuckDB finds those groups only after it has bound HAVING */
	if (e->tokens[first].clause != SC_CLAUSE_SELECT)
		return;
	scope->selected = scope->grouped;
	if (sc_edit_is(e, head, "* COLUMNS") && !alias)
		scope->outputs |= read_star(e, head, end, scope);
	else if (head == last)
		scope->outputs |= column_at(e, head);
	if (sc_short_at(e, alias) != SC_SHORT_COUNT && column_at(e, alias) != whole)
		scope->alias_end[sc_short_at(e, alias)] = end;
	scope->redefined |= column_at(e, alias) & ~with_copies(whole);
	scope->aliases |= column_at(e, alias);
	scope->outputs |= scope->aliases;
}

static void read_list(struct sc_edit *e, size_t first, size_t end, struct scope *scope)
{
	first += sc_edit_is(e, first, "DISTINCT ALL BY");
	if (sc_edit_is(e, first, "ON"))
		first = sc_edit_skip(e, first + 1);
	for (size_t at = first; first < end; at = sc_edit_skip(e, at))
		if (at >= end || sc_edit_is(e, at, ",")) {
			read_item(e, first, at, scope);
			first = at + 1;
		}
}

static bool means_output(struct sc_edit *e, size_t at, const struct scope *scope, unsigned column)
{
	bool is_ungrouped_alias = scope->aliases & ~scope->grouped & column;

	if (e->tokens[at].clause == SC_CLAUSE_HAVING)
		return is_ungrouped_alias && !sc_edit_is_in_aggregate(e, at);
	return scope->outputs & column && sc_edit_is_sort_key(e, at);
}

/* The columns of the nearest scope that has one of WANTED, or the table that qualifies AT. */
static unsigned find_columns(struct sc_edit *e, size_t at, const struct scope *scope,
			     unsigned wanted)
{
	bool qualified = sc_edit_is(e, at - 1, ".");

	for (size_t within = at; scope; scope = scope->outer) {
		const struct table *table = qualified ? find_table(e, &scope->from, at - 2) : NULL;
		bool in_from = e->tokens[within].clause == SC_CLAUSE_FROM;
		unsigned columns = columns_of(&scope->from, 0, scope->from.count, in_from);

		if (table && table->columns & wanted)
			return table->columns;
		if (!qualified && columns & wanted)
			return columns;
		if (!qualified && scope->aliases & wanted)
			return scope->aliases;
		if (scope->from.count)
			within = e->tokens[within].query;
	}
	return 0;
}

/*
 * Whether several tables have the source of the short name at AT. If all but one have only copied it,
 * the name belongs to that one, and *RET_OWNER becomes its name. Otherwise it becomes 0.
 */
static bool has_rival_sources(const struct sc_edit *e, size_t at, const struct scope *scope,
			      size_t *ret_owner)
{
	enum sc_short which = sc_short_at(e, at);
	size_t logs = 0, copies = 0, name = 0;

	*ret_owner = 0;
	if (sc_edit_is(e, at - 1, "."))
		return false;
	for (size_t within = at; scope && !logs && !copies; scope = scope->outer) {
		bool in_from = e->tokens[within].clause == SC_CLAUSE_FROM;

		if (scope->from.matched & (REAL(which) | COPIED(which)))
			return false;
		for (size_t i = 0; i < scope->from.count; i++) {
			const struct table *t = &scope->from.items[i];
			bool is_visible = in_from ? t->last < at : !t->filters_only;

			if (is_visible && t->columns & SOURCE(which)) {
				logs++;
				name = t->name;
			} else if (is_visible && t->columns & COPIED(which)) {
				copies++;
			}
		}
		if (scope->from.count)
			within = e->tokens[within].query;
	}
	if (logs == 1 && copies)
		*ret_owner = name;
	return logs + copies > 1;
}

static bool is_macro_parameter(const struct sc_edit *e, size_t at)
{
	size_t macro = sc_edit_is(e, at - 1, ".") ? 0 : sc_edit_target(e);

	if (!macro || !sc_edit_is(e, macro - 1, "MACRO FUNCTION"))
		return false;
	for (size_t i = macro + 2; i < e->tokens[macro + 1].pair; i++)
		if (is_same_name(e, i, at))
			return true;
	return false;
}

/* Whether the name could also be an earlier alias, or a real column of an enclosing query. */
static bool is_contested(const struct sc_edit *e, size_t at, const struct scope *scope)
{
	enum sc_short which = sc_short_at(e, at);

	if (sc_edit_is(e, at - 1, "."))
		return false;
	for (; scope; scope = scope->outer) {
		bool follows_alias = scope->alias_end[which] && at >= scope->alias_end[which];

		if (follows_alias ||
		    columns_of(&scope->from, 0, scope->from.count, false) & REAL(which))
			return true;
	}
	return false;
}

static bool prefers_alias(const struct binder *b, size_t at)
{
	enum sc_clause clause = b->e->tokens[at].clause;
	bool precedes_grouping = clause == SC_CLAUSE_FROM || clause == SC_CLAUSE_WHERE;

	return b->preference >= (precedes_grouping ? ALIAS_IN_ALL_CLAUSES : ALIAS_AFTER_GROUPING) &&
	       !sc_edit_is_in_aggregate(b->e, at);
}

/* ORDER BY prefers a column of the result, but not within the expression that sc_time becomes. */
static bool is_shadowed(const struct sc_edit *e, size_t at, const struct scope *scope,
			unsigned columns)
{
	enum sc_short which = sc_short_at(e, at);
	bool prefers_output = which == SC_SHORT_OFFSET && !sc_edit_is(e, at - 1, ".") &&
			      sc_edit_is_sort_key(e, at);
	unsigned rivals = scope->outputs & columns & ~with_copies(scope->from.matched);

	return columns & SHADOWED(which) ||
	       (prefers_output && (scope->redefined | rivals) & COPIED(which));
}

static void bind_name(struct binder *b, size_t at, const struct scope *scope)
{
	struct sc_edit *e = b->e;
	enum sc_short which = sc_short_at(e, at);
	struct sc_edit_token *t = &e->tokens[at];
	unsigned columns;
	bool has_rivals;
	size_t owner;

	if (which == SC_SHORT_COUNT || sc_edit_is(e, at + 1, "(") || is_macro_parameter(e, at))
		return;
	if (sc_edit_is_lambda_parameter(e, at)) {
		if (!(find_columns(e, at, scope, REAL(which)) & REAL(which)))
			sc_edit_refuse(e, "a lambda's parameter cannot be sc_time or sc_offset",
				       "give it another name");
		return;
	}
	if (sc_edit_is_new_name(e, at) ||
	    (!sc_edit_is(e, at - 1, ".") && means_output(e, at, scope, REAL(which))))
		return;
	columns = find_columns(e, at, scope, REAL(which) | ANY_SOURCE(which));
	if (columns & REAL(which) || !(columns & ANY_SOURCE(which)))
		return;
	if (!(columns & SOURCE(which)) && find_columns(e, at, scope, REAL(which)))
		return;
	if (sc_edit_is_group_key(e, at) && group_aliases(scope) & REAL(which))
		return;
	has_rivals = has_rival_sources(e, at, scope, &owner);
	b->can_qualify |= owner != 0;
	if (is_contested(e, at, scope)) {
		if (prefers_alias(b, at)) {
			b->doubtful |= has_rivals;
			b->doubtful |= b->aliased && e->tokens[b->aliased].query != t->query;
			b->aliased = at;
			return;
		}
		b->contested = at;
	}
	if (columns & SOURCE(which) && !(b->qualifies && owner) &&
	    is_shadowed(e, at, scope, columns))
		b->shadowed = at;
	if (scope->wants_columns && sc_edit_is_item(e, at, at))
		t->replacement = sc_short_names[which].source;
	else
		sc_short_expand(e, at, b->qualifies ? owner : 0);
}

static void bind_expressions(struct binder *b, size_t first, size_t end, const struct scope *scope)
{
	for (size_t at = first; at < end && b->e->rc == 0;) {
		const struct sc_edit_token *t = &b->e->tokens[at];

		if (t->opens_query && !t->visited)
			bind_subquery(b, at, scope);
		else if (!t->visited)
			bind_name(b, at, scope);
		at = t->visited ? sc_edit_skip(b->e, at) : at + 1;
	}
}

static size_t clause_end(const struct sc_edit *e, size_t at, size_t end)
{
	do
		at = sc_edit_skip(e, at);
	while (at < end && !e->tokens[at].opens_clause);
	return at;
}

/* One SELECT, or a query in parentheses. Returns its columns. */
static unsigned bind_select(struct binder *b, size_t first, size_t end, const struct scope *outer)
{
	struct sc_edit *e = b->e;
	struct scope scope = { .outer = outer };
	bool has_list = false;

	for (size_t at = first; at < end; at = sc_edit_skip(e, at)) {
		const struct sc_edit_token *t = &e->tokens[at];

		if (t->opens_clause && t->clause == SC_CLAUSE_FROM)
			read_from(b, at + 1, clause_end(e, at, end), &scope);
		else if (t->opens_query && t->clause <= SC_CLAUSE_WITH && !t->visited)
			add_table(e, &scope.from,
				  (struct table){ .columns = bind_subquery(b, at, outer) });
		if (t->opens_clause && sc_edit_is(e, at, "PIVOT"))
			scope.wants_columns = true;
	}
	for (size_t at = first; at < end; at = sc_edit_skip(e, at)) {
		const struct sc_edit_token *t = &e->tokens[at];

		if (t->opens_clause &&
		    (t->clause == SC_CLAUSE_SELECT || t->clause == SC_CLAUSE_GROUP))
			read_list(e, at + 1, clause_end(e, at, end), &scope);
		has_list |= t->clause == SC_CLAUSE_SELECT;
	}
	if (!has_list)
		scope.outputs = star_columns(e, &scope.from, NULL);
	bind_expressions(b, first, end, &scope);
	free(scope.from.items);
	return scope.outputs;
}

/* Each is NAME [(COLUMNS)] ... AS [MATERIALIZED] (QUERY). Returns the token after the last. */
static size_t read_ctes(struct binder *b, size_t at, size_t end, struct scope *scope)
{
	struct sc_edit *e = b->e;
	bool recursive = sc_edit_is(e, at + 1, "RECURSIVE");

	at += recursive;
	do {
		struct table cte = { .name = ++at };
		bool has_list = sc_edit_is(e, at + 1, "(");
		unsigned columns;

		if (has_list)
			cte.columns = read_column_list(e, at + 1);
		while (at < end && !e->tokens[at].opens_query)
			at = sc_edit_skip(e, at);
		if (at >= end)
			return end;
		cte.first = at + 1;
		if (recursive)
			scope->recursive = cte;
		columns = bind_subquery(b, at, scope);
		cte.columns |= has_list ? not_renamed(e, columns, cte.name + 1, at) : columns;
		add_table(e, &scope->ctes, cte);
		at = sc_edit_skip(e, at);
	} while (sc_edit_is(e, at, ","));
	return at;
}

/* The ORDER BY of a set operation sees only the columns of its result. */
static void bind_set_order(struct binder *b, size_t first, size_t end, unsigned columns)
{
	struct table result = { .columns = columns };
	struct scope scope = { .from = { .items = &result, .count = 1 },
			       .outputs = columns,
			       .wants_columns = true };

	bind_expressions(b, first, end, &scope);
}

static unsigned bind_query(struct binder *b, size_t first, size_t end, const struct scope *outer)
{
	struct sc_edit *e = b->e;
	struct scope with = { .outer = outer };
	size_t at = sc_edit_find_clause(e, first, end, "WITH"), next, order = end;
	unsigned columns;

	at = at < end ? read_ctes(b, at, end, &with) : first;
	next = sc_edit_find_clause(e, at, end, SC_EDIT_SET_OPERATORS);
	if (next < end)
		order = sc_edit_find_clause(e, next, end, "ORDER");
	columns = bind_select(b, at, next, &with);
	if (outer && outer->recursive.name && outer->recursive.first == first)
		add_table(e, &with.ctes,
			  (struct table){ .name = outer->recursive.name,
					  .columns = outer->recursive.columns | columns });
	while (next < order) {
		bool by_name = sc_edit_is(e, next + 1, "BY") || sc_edit_is(e, next + 2, "BY");
		unsigned more;

		at = next + 1;
		next = sc_edit_find_clause(e, at, order, SC_EDIT_SET_OPERATORS);
		more = bind_select(b, at, next, &with);
		columns |= by_name ? more : 0;
	}
	bind_set_order(b, order, end, columns);
	free(with.ctes.items);
	return columns;
}

/* Returns the statement's columns. If no preference makes it valid, the usual one gives the error. */
static unsigned bind_statement(struct binder *b)
{
	struct sc_edit *e = b->e;

	b->preference = ALIAS_AS_USUAL;
	while (b->preference <= ALIAS_IN_ALL_CLAUSES) {
		struct sc_edit_token *saved = sc_edit_save(e);
		unsigned columns = bind_query(b, e->first, e->end, NULL);
		bool has_one_meaning = b->preference == ALIAS_AS_USUAL && !b->contested &&
				       !b->can_qualify;

		if (has_one_meaning || sc_edit_binds(e)) {
			free(saved);
			return columns;
		}
		sc_edit_restore(e, saved);
		b->contested = b->aliased = b->shadowed = 0;
		b->doubtful = false;
		/* Owners come second, since DuckDB may see fewer tables than we have counted. */
		b->qualifies = b->can_qualify && !b->qualifies;
		if (!b->qualifies)
			b->preference++;
	}
	b->preference = ALIAS_AS_USUAL;
	return bind_query(b, e->first, e->end, NULL);
}

void sc_edit_short_names(struct sc_edit *e)
{
	struct binder b = { .e = e };
	bool matters_later = sc_edit_is(e, e->first, "CREATE") &&
			     sc_sql_contains(sc_span_str(e->tokens[e->end].text.start),
					     "sc_time sc_offset natural");
	size_t created = matters_later ? sc_edit_target(e) : 0;
	bool is_natural = false;
	unsigned columns = 0;

	SC_EDIT_EACH(e, at)
	{
		b.has_word |= sc_short_at(e, at) != SC_SHORT_COUNT;
		is_natural |= sc_edit_is(e, at, "NATURAL");
	}
	if (b.has_word || is_natural || created)
		columns = bind_statement(&b);
	if (b.contested && e->rc == 0)
		sc_short_warn_contested(e, b.contested, false);
	if (b.doubtful && e->rc == 0)
		sc_short_warn_contested(e, b.aliased, true);
	if (b.shadowed && e->rc == 0)
		sc_short_warn_shadowed(e, b.shadowed);
	if (created) {
		e->tokens[created].created_columns = columns;
		e->tokens[created].created_before = e->last_created;
		e->last_created = created;
	}
	free(b.catalog.items);
}
