/* keys_edit.c: renames the keys in a statement, except where they are keys of JSON or a map. */
#include <stdlib.h>

#include "base/sys.h"
#include "sql/keys.h"

#define BEFORE_DEFINITIONS "AS WITH RECURSIVE TABLE VIEW INTO )"

/* How alike the members in one trial are. An expression in GROUP BY must change in all places. */
enum likeness { SAME_PARENT, SAME_PATH, SAME_PLACE, LIKENESS_COUNT };

static void replace(struct sc_edit *e, size_t at, const char *name)
{
	struct sc_db_text text = SC_DB_TEXT;

	if (e->tokens[at].text.kind == SC_SQL_STRING)
		sc_db_put_string(&text, name);
	else
		sc_db_put_name(&text, name);
	e->tokens[at].replacement = sc_edit_keep(e, &text);
}

/* Whether the word is a function, a keyword or the prefix of a literal, such as DATE or X. */
static bool is_syntax(struct sc_edit *e, size_t at, const struct sc_sql_key *key)
{
	const struct sc_edit_token *t = &e->tokens[at];

	if (t->text.kind != SC_SQL_NAME)
		return false;
	if (sc_edit_is(e, at - 1, "VARIABLE") && sc_edit_is(e, at - 2, "SET RESET"))
		return true; /* strings refer to it */
	if (sc_edit_is(e, at + 1, "(") && !sc_edit_is(e, at - 1, BEFORE_DEFINITIONS) &&
	    !(t->clause == SC_CLAUSE_FROM && sc_edit_ends_operand(e, at - 1)) &&
	    t->clause != SC_CLAUSE_WITH)
		return true;
	if (*t->text.start == '"' || sc_edit_is(e, at - 1, "."))
		return false;
	if (key->reserved || t[1].text.kind == SC_SQL_STRING ||
	    (sc_edit_is(e, at - 1, ":") && sc_edit_is(e, at - 2, ":")))
		return true;
	if (key->keyword && sc_edit_ends_operand(e, at - 1) && !sc_edit_is(e, at - 1, "AS"))
		sc_edit_refuse(
			e, sc_edit_format(e, "'%s' is both a key and a keyword", key->names[0]),
			"put the key in double quotes, and write the keyword in another case");
	return false;
}

static bool has_star(const struct sc_edit *e)
{
	SC_EDIT_EACH(e, at)
	{
		if (!e->tokens[at].parent && sc_edit_is(e, at, "*") &&
		    !sc_edit_ends_operand(e, at - 1))
			return true;
	}
	return false;
}

static bool has_generated_name(const struct sc_edit *e, const struct sc_sql_key *key)
{
	for (size_t i = 1; i < key->count; i++)
		if (sc_sql_find_word(sc_span_str(e->sql->script), key->names[i]))
			return true;
	return false;
}

/* DuckDB labels a column as the view does, but a key that is selected by its spelling keeps that. */
static void choose_labels(struct sc_edit *e, struct sc_sql_key *key)
{
	bool selected = false;

	SC_EDIT_EACH(e, at)
	{
		bool is_table = sc_edit_is(e, at + 1, ".") && sc_edit_is(e, at + 2, "*");

		selected |= e->tokens[at].key == key && e->tokens[at].in_result && !is_table &&
			    !sc_edit_is_new_name(e, at);
	}
	key->in_labels = selected && !has_generated_name(e, key) && !(key->plain && has_star(e));
	if (key->in_labels && key->renaming == SC_KEY_GENERATED)
		sc_edit_label(e, key->names[0], key->names[1]);
}

void sc_sql_keys_rename(struct sc_edit *e)
{
	const struct sc_sql_keys *keys = e->sql->keys;
	char buffer[SC_SQL_INTERNAL_SIZE];

	SC_EDIT_EACH(e, at)
	{
		struct sc_edit_token *t = &e->tokens[at];
		struct sc_sql_key *key;
		size_t variant = 0;

		if (t->text.kind != SC_SQL_NAME && !sc_sql_keys_is_name_string(e, at) &&
		    !sc_sql_keys_is_new_string(e, at))
			continue;
		key = sc_sql_keys_find(keys, t->text);
		if (!key)
			key = sc_sql_keys_find_generated(keys, t->text, &variant);
		if (!key || !key->renaming || is_syntax(e, at, key))
			continue;
		t->key = key;
		t->variant = variant;
		replace(e, at, sc_sql_keys_name(keys, key, variant, buffer));
	}
	for (size_t i = 0; i < keys->count; i++)
		if (keys->items[i].renaming)
			choose_labels(e, &keys->items[i]);
}

/* Whether it has been renamed in x.T or x['T']. EXCLUDE and RENAME take only columns. */
static bool is_member(const struct sc_edit *e, size_t at)
{
	size_t open = e->tokens[at].parent;

	if (!e->tokens[at].key || (open && sc_edit_is(e, open - 1, "EXCLUDE RENAME")))
		return false;
	return sc_edit_is(e, at - 1, ".") ||
	       (sc_edit_is(e, at - 1, "[") && sc_edit_ends_operand(e, at - 2));
}

/* The text before the member, from the start of its path. */
static struct sc_span path_of(const struct sc_edit *e, size_t at)
{
	size_t first = at - 2;

	for (;;) {
		if (e->tokens[first].pair && e->tokens[first].pair < first) {
			first = e->tokens[first].pair;
			if (!sc_edit_ends_operand(e, first - 1))
				break;
			first--;
		} else if (sc_edit_is(e, first - 1, ".")) {
			first -= 2;
		} else {
			break;
		}
	}
	return sc_edit_span(e, first, at - 2);
}

struct member {
	size_t at, place;
	struct sc_span path;
	bool tried, spared;
};

static bool is_alike(const struct sc_edit *e, const struct member *a, const struct member *b,
		     enum likeness likeness)
{
	if (b->spared)
		return false;
	if (likeness == SAME_PARENT)
		return sc_span_equal(e->tokens[a->at - 2].text.inner,
				     e->tokens[b->at - 2].text.inner);
	return sc_span_equal(a->path, b->path) && (likeness == SAME_PATH || a->place == b->place);
}

/* Whether DuckDB binds the statement's expressions only later, so that a trial shows nothing. */
static bool is_bound_later(const struct sc_edit *e)
{
	size_t kind = e->first + 1;

	while (sc_edit_is(e, kind, "OR REPLACE TEMP TEMPORARY"))
		kind++;
	return sc_edit_is(e, e->first, "PREPARE ALTER") ||
	       (sc_edit_is(e, e->first, "CREATE") && sc_edit_is(e, kind, "MACRO FUNCTION"));
}

/* Tries an unknown key for the members like LEADER. Only a value that accepts any key accepts it. */
static void try_members(struct sc_edit *e, struct member *leader, struct member *end,
			enum likeness likeness)
{
	struct sc_edit_token *saved = sc_edit_save(e);
	const struct member first = *leader;
	bool accepts;

	if (is_bound_later(e))
		sc_sql_keys_refuse(e, e->tokens[leader->at].key);
	for (const struct member *m = leader; m < end; m++)
		if (is_alike(e, leader, m, likeness))
			replace(e, m->at, SC_EDIT_UNKNOWN);
	accepts = sc_edit_binds(e);
	sc_edit_restore(e, saved);
	for (struct member *m = leader; m < end; m++) {
		if (!is_alike(e, &first, m, likeness))
			continue;
		m->tried = true;
		m->spared = accepts;
		if (accepts)
			e->tokens[m->at].replacement = NULL;
	}
}

void sc_sql_keys_spare_json(struct sc_edit *e)
{
	struct member *members = NULL;
	size_t count = 0, capacity = 0;

	SC_EDIT_EACH(e, at)
	{
		if (!e->sql->keys->any_keys || !is_member(e, at))
			continue;
		if (SC_ARRAY_RESERVE(members, capacity, count + 1) < 0)
			sc_edit_nomem(e);
		else
			members[count++] = (struct member){ .at = at,
							    .place = e->tokens[at].place,
							    .path = path_of(e, at) };
	}
	for (enum likeness likeness = 0; likeness < LIKENESS_COUNT; likeness++) {
		for (size_t i = 0; i < count; i++)
			members[i].tried = members[i].spared;
		for (size_t i = 0; i < count && e->rc == 0; i++)
			if (!members[i].tried)
				try_members(e, &members[i], members + count, likeness);
	}
	free(members);
}
