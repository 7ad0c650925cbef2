/* keys_check.c: refuses the uses of a key that a renaming cannot reach, such as in text. */
#include "sql/keys.h"

#define TO_JSON "to_json row_to_json array_to_json json_quote json_group_array"
/* These convert each of several arguments to JSON or text. */
#define CONVERT_ALL \
	"json_object json_array json_merge_patch json_group_object concat concat_ws format printf"
#define FROM_JSON "from_json from_json_strict json_transform json_transform_strict"
/* These turn the names of columns into values, or keep them beyond the script. */
#define USE_NAMES "UNPIVOT struct_keys information_schema duckdb_columns EXPORT ATTACH"
#define SHOW_NAMES "DESCRIBE SUMMARIZE SHOW typeof alias"

void sc_sql_keys_refuse(struct sc_edit *e, const struct sc_sql_key *key)
{
	sc_edit_refuse(
		e, sc_edit_format(e, "'%s' is ambiguous here", key->names[0]),
		sc_edit_format(e,
			       "for the key, write its generated name, such as '%s' (see "
			       "DESCRIBE); since SQL ignores case, an alias needs another name",
			       key->names[key->count > 1]));
}

/* The key whose column does not have the name that TEXT contains, or NULL. */
static const struct sc_sql_key *key_in_text(const struct sc_sql_keys *keys, struct sc_span text)
{
	for (const struct sc_sql_key *key = keys->items; key < keys->items + keys->count; key++) {
		size_t names = key->renaming == SC_KEY_INTERNAL ? key->count : key->count > 1;

		for (size_t i = 0; i < names; i++)
			if (sc_sql_find_word(text, key->names[i]))
				return key;
	}
	return NULL;
}

static const struct sc_sql_key *key_in_string(const struct sc_edit *e, size_t at)
{
	const struct sc_edit_token *t = &e->tokens[at];

	if (t->text.kind != SC_SQL_STRING || t->replacement)
		return NULL;
	return key_in_text(e->sql->keys, t->text.inner);
}

static bool is_argument_of(const struct sc_edit *e, size_t at, const char *functions)
{
	size_t open = e->tokens[at].parent;

	return open && sc_edit_is_name(e, open - 1, functions);
}

/* A string that a macro or another function passes on as a member's name would get the wrong one. */
static void check_strings(struct sc_edit *e)
{
	struct sc_edit_token *saved = sc_edit_save(e);
	const struct sc_sql_key *found = NULL;
	bool valid;

	SC_EDIT_EACH(e, at)
	{
		const struct sc_sql_key *key = key_in_string(e, at);
		size_t open = e->tokens[at].parent;
		bool is_argument = open && sc_edit_ends_operand(e, open - 1) && !e->tokens[at].key;

		if (key && is_argument_of(e, at, key->renaming ? "query " FROM_JSON : "query"))
			sc_sql_keys_refuse(e, key);
		if (key && is_argument && sc_sql_token_spells(e->tokens[at].text, key->names[0])) {
			found = key;
			e->tokens[at].replacement = "'" SC_EDIT_UNKNOWN "'";
		}
	}
	valid = !found || sc_edit_binds(e);
	sc_edit_restore(e, saved);
	if (!valid && sc_edit_binds(e))
		sc_sql_keys_refuse(e, found);
}

/* The last token of the value that AT is an arrow of, or 0. */
static size_t before_arrow(const struct sc_edit *e, size_t at)
{
	if (sc_edit_is(e, at, ">") && sc_edit_is(e, at - 1, "|")) /* see arrows.c */
		return at - 2;
	return sc_edit_is(e, at, "-> ->>") ? at - 1 : 0;
}

/* The last token of the value in which the string AT is a JSON path, or 0 if it is no path. */
static size_t path_operand(const struct sc_edit *e, size_t at)
{
	size_t operand = before_arrow(e, at - 1), open = e->tokens[at].parent;

	if (open && sc_edit_is(e, open, "[") && !sc_edit_ends_operand(e, open - 1))
		return path_operand(e, open); /* a list of paths */
	if (!operand && open && sc_sql_contains(e->tokens[open - 1].text.inner, "json")) {
		if (open > 2 && sc_edit_is(e, open - 2, "."))
			return open - 3;
		for (operand = open + 1; operand < at && !sc_edit_is(e, operand, ",");)
			operand = sc_edit_skip(e, operand);
		return operand < at && !sc_edit_is_name(e, open - 1, "json_object json_array")
			       ? operand - 1
			       : 0;
	}
	while (operand && before_arrow(e, operand - 1))
		operand = before_arrow(e, operand - 1);
	return operand;
}

/* The last token of the value that AT converts to JSON, or to one of TYPES; or 0. */
static size_t converted_operand(const struct sc_edit *e, size_t at, const char *types)
{
	if (sc_edit_is(e, at, types) && sc_edit_is(e, at - 1, ":") && sc_edit_is(e, at - 2, ":"))
		return at - 3;
	if (sc_edit_is(e, at, types) && sc_edit_is(e, at - 1, "AS") &&
	    is_argument_of(e, at, "CAST TRY_CAST"))
		return at - 2;
	if (sc_edit_is(e, at, ")") && e->tokens[at].pair &&
	    sc_edit_is_name(e, e->tokens[at].pair - 1, TO_JSON))
		return e->tokens[at].pair + 1 < at ? at - 1 : at - 4;
	return 0;
}

/* Calls a function on the value that ends with LAST, unless that is a constant or a type. */
static bool append_call(struct sc_edit *e, size_t last, const char *call)
{
	bool is_type = sc_edit_is(e, last - 1, ":") && sc_edit_is(e, last - 2, ":");

	if (!last || is_type || sc_edit_is(e, last, "NULL") ||
	    (e->tokens[last].text.kind != SC_SQL_NAME && !sc_edit_is(e, last, ") ] }")))
		return false;
	e->tokens[last].suffix = call;
	return true;
}

/* Makes the statement invalid unless that value is text or JSON. */
static bool require_text(struct sc_edit *e, size_t last)
{
	return append_call(e, last, ".lower()");
}

/* Whether it is a struct or a list of them. */
static bool has_members(struct sc_edit *e, size_t last)
{
	static const char *const calls[] = { ".struct_extract_at(1)",
					     ".list_first().struct_extract_at(1)" };
	const char *suffix = e->tokens[last].suffix;
	bool found = false;

	for (size_t i = 0; i < SC_COUNT(calls) && !found; i++)
		found = append_call(e, last, calls[i]) && sc_edit_binds(e);
	e->tokens[last].suffix = suffix;
	return found;
}

/* The end of a call that converts a struct whose last token precedes AT, or 0. */
static size_t converting_call(struct sc_edit *e, size_t at)
{
	size_t open = sc_edit_is(e, at, ")") ? e->tokens[at].pair : e->tokens[at].parent;
	bool converts = open && sc_edit_is(e, at, ", )") &&
			sc_edit_is_name(e, open - 1, CONVERT_ALL);

	return converts && has_members(e, at - 1) ? e->tokens[open].pair : 0;
}

/* Whether a renamed word is compared with values: a member of a cast from JSON, or a value of PIVOT. */
static bool is_matched_with_text(const struct sc_edit *e, size_t at)
{
	size_t open = e->tokens[at].parent, around = e->tokens[open].parent;
	bool is_pivot = e->tokens[at].clause == SC_CLAUSE_FROM &&
			(sc_edit_is(e, around ? around + 1 : e->first, "PIVOT") ||
			 sc_edit_is(e, around - 1, "PIVOT"));

	if (!e->tokens[at].key || !open || !sc_edit_is(e, at - 1, "( ,"))
		return false;
	if (sc_edit_is(e, open - 1, "STRUCT"))
		return e->sql->keys->any_keys && sc_edit_is(e, open - 2, ": AS");
	return is_pivot && sc_edit_is(e, open - 1, "IN") && sc_edit_is(e, at + 1, ", )");
}

/* The key that the token looks up in a JSON value other than msg, or NULL. */
static const struct sc_sql_key *key_in_path(const struct sc_edit *e, size_t at)
{
	const struct sc_edit_token *t = &e->tokens[at];
	const struct sc_sql_key *key = key_in_string(e, at);
	size_t operand = key ? path_operand(e, at) : 0;

	if (t->key && !t->replacement)
		return t->key; /* see sc_sql_keys_spare_json */
	return operand && !sc_edit_is_name(e, operand, "msg") ? key : NULL;
}

void sc_sql_keys_rename_paths(struct sc_edit *e)
{
	const struct sc_sql_keys *keys = e->sql->keys;
	char buffer[SC_SQL_INTERNAL_SIZE];

	SC_EDIT_EACH(e, at)
	{
		struct sc_sql_token name = e->tokens[at].text;
		struct sc_span parents = name.inner;
		const struct sc_sql_key *key;
		size_t variant;

		if (!keys->internal || !key_in_string(e, at))
			continue;
		while (parents.len && parents.data[parents.len - 1] != '.')
			parents.len--;
		name.inner = sc_span_skip(name.inner, parents.len);
		key = sc_sql_keys_find_generated(keys, name, &variant);
		if (key && !key_in_text(keys, parents) && has_members(e, path_operand(e, at)))
			e->tokens[at].replacement = sc_edit_format(
				e, "'%.*s%s'", (int)parents.len, parents.data,
				sc_sql_keys_name(keys, key, variant, buffer));
	}
}

/* Inferred columns have other generated names for other rows, and a path then gives null. */
static void refuse_path(struct sc_edit *e, const struct sc_sql_key *key)
{
	const struct sc_sql_options *o = e->sql->options;
	bool inferred = o->infer;

	for (size_t i = 0; i < o->input_count; i++)
		inferred |= o->inputs[i].is_file;
	if (inferred)
		sc_edit_refuse(e, sc_edit_format(e, "'%s' is ambiguous here", key->names[0]),
			       sc_edit_format(e,
					      "select the key with a dot instead of a JSON path, "
					      "as in COLUMN.\"%s\"",
					      key->names[0]));
	else
		sc_sql_keys_refuse(e, key);
}

/* JSON that is made from a struct has the names of its members, not their keys. */
static void check_paths(struct sc_edit *e)
{
	const struct sc_sql_key *found = NULL;
	struct sc_edit_token *saved = sc_edit_save(e);
	bool changed = false, matters, valid;

	SC_EDIT_EACH(e, at)
	{
		const struct sc_sql_key *key = key_in_path(e, at);

		found = key ? key : found;
		changed |= require_text(e, converted_operand(e, at, "JSON VARIANT"));
		if (key && !e->tokens[at].key)
			changed |= require_text(e, path_operand(e, at));
	}
	matters = found || sc_edit_is(e, e->first, "CREATE INSERT UPDATE SET");
	valid = !changed || !matters || sc_edit_binds(e);
	sc_edit_restore(e, saved);
	e->made_json |= !valid && sc_edit_binds(e);
	SC_EDIT_EACH(e, at)
	{
		e->made_json = e->made_json || (matters && converting_call(e, at));
		if (is_matched_with_text(e, at))
			sc_sql_keys_refuse(e, e->tokens[at].key);
	}
	if (found && e->made_json)
		refuse_path(e, found);
}

/* Whether the conversion that ends with AT is the last step of a column of the result. */
static bool is_only_printed(const struct sc_edit *e, size_t at)
{
	size_t last = at + sc_edit_is(e, at - 1, "AS");
	const struct sc_edit_token *t = &e->tokens[last];
	bool ends = last + 1 == e->end || t[1].text.kind == SC_SQL_NAME ||
		    sc_edit_is(e, last + 1, ",");

	return !t->parent && t->clause == SC_CLAUSE_SELECT &&
	       sc_edit_is(e, e->first, "SELECT WITH FROM") && ends &&
	       !sc_edit_is(e, last + 1, "LIKE ILIKE GLOB SIMILAR NOT IN BETWEEN");
}

/* Whether the token's result would depend on the internal names, or would show them. */
static bool exposes_names(struct sc_edit *e, size_t at)
{
	enum sc_print_format format = e->sql->options->print.format;
	bool restores_values = format != SC_PRINT_PARQUET && format != SC_PRINT_ARROW &&
			       !sc_edit_is(e, e->first, "COPY");
	bool is_star = sc_edit_is(e, at, "*") && !sc_edit_ends_operand(e, at - 1);
	size_t converted = converted_operand(e, at, "JSON VARIANT VARCHAR TEXT STRING");
	size_t call_end = converting_call(e, at);

	if (call_end)
		return !(restores_values && is_only_printed(e, call_end));
	if (converted)
		return !(restores_values && is_only_printed(e, at)) && has_members(e, converted);
	if (sc_edit_is(e, at, "COLUMNS") && sc_edit_is(e, at + 1, "("))
		return !sc_edit_is(e, at + 2, "* [") && !sc_edit_is(e, at + 4, "*");
	if (sc_edit_is(e, at, SHOW_NAMES) && !sc_edit_is_new_name(e, at))
		return !restores_values ||
		       (at != e->first && sc_edit_is(e, at, "DESCRIBE SUMMARIZE"));
	return sc_edit_is(e, at, USE_NAMES) ||
	       (is_star && sc_edit_is(e, at + 1, "LIKE ILIKE GLOB SIMILAR NOT"));
}

/* The outermost subquery around the token that can refer to the columns of an enclosing query, or 0. */
static size_t correlated_query(const struct sc_edit *e, size_t at)
{
	size_t found = 0;

	for (size_t open = e->tokens[at].query; open; open = e->tokens[open].query) {
		bool is_first_table = e->tokens[open - 1].opens_clause &&
				      sc_edit_is(e, open - 1, "FROM");

		if (e->tokens[open].clause > SC_CLAUSE_WITH && !is_first_table)
			found = open;
	}
	return found;
}

/* Whether the query at OPEN may read the view, by its name or through a table of the script's. */
static bool may_read(const struct sc_edit *e, size_t open, const char *view)
{
	SC_EDIT_EACH_IN_SCRIPT(e, at)
	{
		const struct sc_edit_token *t = &e->tokens[at];
		bool is_inside = at > open && at < e->tokens[open].pair;

		if (is_inside
			    ? sc_span_is_nocase(t->text.inner, view) && t->clause == SC_CLAUSE_FROM
			    : sc_edit_is(e, at, "CREATE") || t->clause == SC_CLAUSE_WITH)
			return true;
	}
	return false;
}

/* Whether a nearer table than the intended one may have the key under another name. */
static bool has_rival(const struct sc_edit *e, size_t at)
{
	const struct sc_sql_keys *keys = e->sql->keys;
	const struct sc_edit_token *t = &e->tokens[at];
	size_t open = correlated_query(e, at);

	for (const struct sc_sql_column *c = keys->columns;
	     open && c < keys->columns + keys->column_count; c++)
		if (!c->is_member && strcmp(c->key, t->key->names[0]) == 0 &&
		    strcmp(c->name, t->key->names[t->variant]) != 0 &&
		    may_read(e, open, e->sql->views[c->view].name))
			return true;
	return false;
}

/* One SELECT, and how it uses one key's spelling. */
struct select {
	size_t from, where, end; /* `where` is the place of that clause, even if there is none */
	bool reads;              /* as a bare column, also in a subquery that lacks it */
	bool sorts;              /* in ORDER BY, which after a set operator does not see the FROM */
	bool defines;            /* as an alias, which comes before an enclosing query */
	bool has_operand;        /* its FROM names an operand with that key, which saves a trial */
};

struct search {
	const struct sc_sql_key *key;
	bool at_once;  /* it prepares one trial of every FROM, instead of trying each */
	bool prepared; /* some FROM needs that trial */
};

static bool is_operand_with(const struct sc_edit *e, size_t at, const struct sc_sql_key *key)
{
	const struct sc_sql_keys *keys = e->sql->keys;

	for (const struct sc_sql_column *c = keys->columns; c < keys->columns + keys->column_count;
	     c++)
		if (!c->is_member && strcmp(c->key, key->names[0]) == 0 &&
		    sc_sql_token_spells(e->tokens[at].text, e->sql->views[c->view].name))
			return true;
	return false;
}

static void note_use(const struct sc_edit *e, size_t at, const struct sc_sql_key *key,
		     struct select *s)
{
	const struct sc_edit_token *t = &e->tokens[at];
	bool is_top = t->parent == t->query;
	bool is_table = is_top && t->clause == SC_CLAUSE_FROM &&
			(t[-1].opens_clause || sc_edit_is(e, at - 1, ", JOIN"));

	if (t->text.kind != SC_SQL_NAME || t->clause <= SC_CLAUSE_WITH)
		return;
	s->has_operand |= is_table && is_operand_with(e, at, key);
	if (!sc_sql_token_spells(t->text, key->names[0]) || sc_edit_is(e, at - 1, ".") ||
	    sc_edit_is(e, at + 1, ". ("))
		return;
	if (is_table || sc_edit_is_new_name(e, at))
		s->defines |= is_top && t->clause == SC_CLAUSE_SELECT;
	else if (t->clause == SC_CLAUSE_ORDER)
		s->sorts = true;
	else
		s->reads = true;
}

/* Makes the statement invalid unless the FROM has the key. COLUMNS finds no alias or outer column. */
static void require_column(struct sc_edit *e, const struct select *s, const struct sc_sql_key *key)
{
	bool has_where = sc_edit_is(e, s->where, "WHERE");
	struct sc_edit_token *before = &e->tokens[has_where ? s->where : s->where - 1];
	struct sc_db_text text = SC_DB_TEXT;
	char buffer[SC_SQL_INTERNAL_SIZE];

	sc_db_putf(&text, "%s %s COLUMNS([", before->suffix ? before->suffix : "",
		   has_where ? "" : "WHERE");
	sc_db_put_string(&text, sc_sql_keys_name(e->sql->keys, key, 0, buffer));
	sc_db_putf(&text, "]) IS NULL %s ", has_where ? "AND" : "");
	before->suffix = sc_edit_keep(e, &text);
}

static bool has_column(struct sc_edit *e, const struct select *s, const struct sc_sql_key *key)
{
	struct sc_edit_token *saved = sc_edit_save(e);
	bool found;

	require_column(e, s, key);
	found = sc_edit_binds(e);
	sc_edit_restore(e, saved);
	return found;
}

/* Returns whether the FROM lacks the key. If it has another spelling, plain SQL would select that. */
static bool check_from(struct sc_edit *e, const struct select *s, struct search *search)
{
	const struct sc_sql_keys *keys = e->sql->keys;
	const struct sc_sql_key *key = search->key;

	if (search->at_once) {
		require_column(e, s, key);
		search->prepared = true;
		return false;
	}
	if (has_column(e, s, key))
		return false;
	for (const struct sc_sql_key *other = keys->items; other < keys->items + keys->count;
	     other++)
		if (other != key && other->renaming != SC_KEY_GENERATED &&
		    strcasecmp(other->names[0], key->names[0]) == 0 && has_column(e, s, other))
			sc_edit_refuse(
				e,
				sc_edit_format(e, "the nearest FROM has '%s' only in another case",
					       key->names[0]),
				sc_edit_format(
					e,
					"for its column, write '%s'; otherwise put the enclosing "
					"query's table before it",
					other->names[0]));
	return true;
}

static bool check_query(struct sc_edit *e, size_t first, size_t end, struct search *search);

/* From AT to the next set operator, or to END. Checks the subqueries on the way. */
static struct select read_select(struct sc_edit *e, size_t at, size_t end, struct search *search)
{
	struct select s = { .from = 0 };

	for (; at < end; at++) {
		const struct sc_edit_token *t = &e->tokens[at];

		if (t->opens_query) {
			s.reads |= check_query(e, at + 1, t->pair, search);
			at = t->pair;
		} else if (sc_edit_is(e, at, "USING") && sc_edit_is(e, at + 1, "SAMPLE")) {
			s.where = s.where ? s.where : at;
		} else if (!t->opens_clause) {
			note_use(e, at, search->key, &s);
		} else if (t->clause == SC_CLAUSE_NONE) {
			break;
		} else if (t->clause == SC_CLAUSE_FROM) {
			s.from = at;
		} else if (t->clause > SC_CLAUSE_FROM && !s.where) {
			s.where = at;
		}
	}
	s.where = s.where ? s.where : at;
	s.end = at;
	return s;
}

/* Returns whether the query [FIRST, END) leaves the key to an enclosing one. */
static bool check_query(struct sc_edit *e, size_t first, size_t end, struct search *search)
{
	bool is_correlated = correlated_query(e, first), leaves = false;

	for (size_t at = first; at < end;) {
		struct select s = read_select(e, at, end, search);
		bool reads = s.reads || (s.sorts && at == first);

		if (is_correlated && reads && !s.defines && !s.has_operand)
			leaves |= !s.from || check_from(e, &s, search);
		at = s.end + 1;
	}
	return leaves;
}

/* In a subquery whose FROM has only T, a bare t would select an enclosing query's column. */
static void check_other_case(struct sc_edit *e, const struct sc_sql_key *key)
{
	struct sc_edit_token *saved = sc_edit_save(e);
	struct search all = { .key = key, .at_once = true };
	bool valid;

	check_query(e, e->first, e->end, &all);
	valid = !all.prepared || sc_edit_binds(e);
	sc_edit_restore(e, saved);
	if (!valid && sc_edit_binds(e))
		check_query(e, e->first, e->end, &(struct search){ .key = key });
}

static bool is_result_alias(const struct sc_edit *e, size_t at)
{
	const struct sc_edit_token *t = &e->tokens[at];

	SC_EDIT_EACH(e, i)
	{
		const struct sc_edit_token *other = &e->tokens[i];

		if (other->key == t->key && !other->variant && other->query == t->query &&
		    other->clause == SC_CLAUSE_SELECT && sc_edit_is_new_name(e, i))
			return true;
	}
	return false;
}

/* DuckDB appends _1 to the second of two equal names in a subquery or a table. */
static bool has_duplicate(struct sc_edit *e, size_t at)
{
	struct sc_edit_token *saved = sc_edit_save(e), *t = &e->tokens[at];
	const char *second = sc_edit_format(e, "%.*s_1%c", (int)strlen(t->replacement) - 1,
					    t->replacement, *t->replacement);
	bool valid;

	t->replacement = second;
	valid = sc_edit_binds(e);
	sc_edit_restore(e, saved);
	return valid;
}

/* The generated names of a key now mean the same as the key, so one may get another's column. */
static void check_generated_name(struct sc_edit *e, size_t at)
{
	const struct sc_edit_token *t = &e->tokens[at];
	bool is_bare = t->text.kind == SC_SQL_NAME && !sc_edit_is(e, at - 1, ".");
	bool prefers_alias = t->clause == SC_CLAUSE_HAVING ||
			     (t->clause == SC_CLAUSE_ORDER && sc_edit_is_item(e, at, at));
	/* Outside its subqueries, a macro sees no table that could have the name twice. */
	bool is_of_parameter = !t->query && t->clause == SC_CLAUSE_NONE &&
			       sc_edit_is(e, sc_edit_target(e) - 1, "MACRO FUNCTION");

	if (sc_edit_is_new_name(e, at) || sc_edit_is(e, e->first, "ALTER") || is_of_parameter)
		return;
	if ((is_bare && prefers_alias && is_result_alias(e, at)) || (is_bare && has_rival(e, at)) ||
	    has_duplicate(e, at))
		sc_edit_refuse(
			e,
			sc_edit_format(e, "'%s' is another name for '%s', which is ambiguous here",
				       t->key->names[t->variant], t->key->names[0]),
			"put its table before it, and give each column of a subquery its own name");
}

static void check_internal_names(struct sc_edit *e)
{
	const struct sc_sql_key *key = e->sql->keys->items;

	while (key->renaming != SC_KEY_INTERNAL)
		key++;
	SC_EDIT_EACH(e, at)
	{
		size_t open = sc_edit_is(e, at, ",") ? e->tokens[at].parent : e->tokens[at].pair;
		size_t named = open && sc_edit_is(e, at, ", )") ? open - 1 : at;
		struct sc_span word = sc_edit_span(e, named, named);

		if (e->tokens[at].variant && e->tokens[at].replacement &&
		    e->tokens[at].key->renaming == SC_KEY_INTERNAL)
			check_generated_name(e, at);
		if (exposes_names(e, at))
			sc_edit_refuse(
				e,
				sc_edit_format(
					e, "%.*s reads the names of columns, and '%s' has several",
					(int)word.len, word.data, key->names[0]),
				"list the columns instead, or write only the names that DESCRIBE "
				"shows");
	}
}

/* Whether the statement is valid with NAME for the word msg at ONLY, or for all if that is 0. */
static bool binds_as_key(struct sc_edit *e, size_t only, const char *name)
{
	struct sc_edit_token *saved = sc_edit_save(e);
	bool changed = false, valid;

	SC_EDIT_EACH(e, at)
	{
		bool is_json_text = !e->sql->keys->msg_has_keys &&
				    sc_edit_is(e, at + 1, "-> ->> |");

		if ((!only || at == only) && e->tokens[at].text.kind == SC_SQL_NAME &&
		    sc_sql_token_spells(e->tokens[at].text, "msg") && !is_json_text &&
		    !sc_edit_is_new_name(e, at)) {
			e->tokens[at].replacement = name;
			changed = true;
		}
	}
	valid = changed && sc_edit_binds(e);
	sc_edit_restore(e, saved);
	return valid;
}

/* msg is the text of the rows without a schema, but the user may mean the key. */
static void check_msg(struct sc_edit *e, const char *name)
{
	bool ambiguous;

	if (sc_sql_find_word(sc_span_str(e->sql->script), name))
		return;
	ambiguous = binds_as_key(e, 0, name);
	SC_EDIT_EACH(e, at)
	{
		ambiguous = ambiguous ||
			    (sc_edit_is_name(e, at, "msg") && binds_as_key(e, at, name));
	}
	if (ambiguous)
		sc_edit_refuse(
			e, "'msg' is ambiguous here",
			sc_edit_format(
				e,
				"for the key, write its generated name, such as '%s' (see "
				"DESCRIBE); for the text of rows without a schema, write MSG",
				name));
}

void sc_sql_keys_check(struct sc_edit *e)
{
	const struct sc_sql_keys *keys = e->sql->keys;

	if (keys->msg_name)
		check_msg(e, keys->msg_name);
	if (keys->internal)
		check_internal_names(e);
	for (size_t i = 0; keys->renamed && i < keys->count; i++)
		check_other_case(e, &keys->items[i]);
	if (keys->count) {
		check_strings(e);
		check_paths(e);
	}
}
