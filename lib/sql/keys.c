/* keys.c: finds the keys that clash, chooses their names, and translates those back. */
#include "sql/keys.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/sys.h"

#define PREFIX "sc_key_"
#define TAIL "internalname" /* the case of its letters is the variant, in binary */
#define VARIANTS_MAX (1U << (sizeof(TAIL) - 1))

const char *sc_sql_keys_name(const struct sc_sql_keys *keys, const struct sc_sql_key *key,
			     size_t variant, char buffer[SC_SQL_INTERNAL_SIZE])
{
	char *tail = buffer;

	if (key->renaming != SC_KEY_INTERNAL)
		return key->names[key->renaming == SC_KEY_GENERATED ? 1 : variant];
	tail += snprintf(buffer, SC_SQL_INTERNAL_SIZE, PREFIX "%td_" TAIL, key - keys->items) -
		strlen(TAIL);
	for (; variant; variant >>= 1, tail++)
		*tail = (char)(variant & 1 ? toupper(*tail) : *tail);
	return buffer;
}

/* If TEXT begins with an internal name, consumes it and returns the name that it stands for. */
static const char *read_internal(const struct sc_sql_keys *keys, struct sc_span *text,
				 bool is_label)
{
	struct sc_span rest = sc_span_skip(*text, strlen(PREFIX));
	const struct sc_sql_key *key;
	size_t variant = 0;
	uint64_t index;

	if (!sc_u64_parse(sc_span_split(&rest, '_'), &index) || index >= keys->count ||
	    !sc_span_starts_nocase(rest, TAIL))
		return NULL;
	key = &keys->items[index];
	for (size_t i = 0; i < strlen(TAIL); i++)
		variant |= (size_t)(rest.data[i] != TAIL[i]) << i;
	if (key->renaming != SC_KEY_INTERNAL || variant >= key->count)
		return NULL;
	*text = sc_span_skip(rest, strlen(TAIL));
	return key->names[is_label && key->in_labels ? 0 : variant];
}

bool sc_sql_has_internal_names(const struct sc_sql *sql, struct sc_span text)
{
	return sql->keys->internal && text.len &&
	       memmem(text.data, text.len, PREFIX, strlen(PREFIX));
}

int sc_sql_restore_names(const struct sc_sql *sql, struct sc_span text, bool is_label,
			 struct sc_bytes *out)
{
	while (sc_sql_has_internal_names(sql, text)) {
		const char *at = memmem(text.data, text.len, PREFIX, strlen(PREFIX)), *name;
		struct sc_span before = sc_span(text.data, (size_t)(at - text.data));

		text = sc_span_skip(text, before.len);
		name = read_internal(sql->keys, &text, is_label);
		if (!name) {
			name = PREFIX;
			text = sc_span_skip(text, strlen(PREFIX));
		}
		if (SC_BYTES_JOIN(out, before, sc_span_str(name)) < 0)
			return SC_E_NOMEM;
	}
	return SC_BYTES_JOIN(out, text) < 0 || !sc_bytes_str(out) ? SC_E_NOMEM : 0;
}

struct sc_sql_key *sc_sql_keys_find(const struct sc_sql_keys *keys, struct sc_sql_token token)
{
	for (size_t i = 0; i < keys->count; i++)
		if (sc_sql_token_spells(token, keys->items[i].names[0]))
			return &keys->items[i];
	return NULL;
}

static bool is_real_key(const struct sc_sql_keys *keys, const char *name)
{
	for (size_t i = 0; i < keys->column_count; i++)
		if (strcasecmp(keys->columns[i].key, name) == 0)
			return true;
	return false;
}

struct sc_sql_key *sc_sql_keys_find_generated(const struct sc_sql_keys *keys,
					      struct sc_sql_token token, size_t *ret_variant)
{
	struct sc_sql_key *found = NULL;

	for (struct sc_sql_key *key = keys->items; key < keys->items + keys->count; key++)
		for (size_t i = 1; i < key->count; i++) {
			bool is_exact = sc_sql_token_spells(token, key->names[i]);
			bool is_similar = token.kind == SC_SQL_NAME &&
					  sc_span_is_nocase(token.inner, key->names[i]);

			if ((is_exact || (is_similar && !found)) &&
			    !is_real_key(keys, key->names[i])) {
				found = key;
				*ret_variant = i;
			}
		}
	return found;
}

bool sc_sql_keys_is_name_string(const struct sc_edit *e, size_t at)
{
	size_t open = e->tokens[at].parent;

	if (e->tokens[at].text.kind != SC_SQL_STRING || !open || !sc_edit_is(e, at - 1, "( [ ,"))
		return false;
	if (sc_edit_is(e, open, "("))
		return sc_edit_is_name(e, open - 1, "struct_extract") && sc_edit_is(e, at + 1, ")");
	if (sc_edit_ends_operand(e, open - 1))
		return at == open + 1 && sc_edit_is(e, at + 1, "]");
	return open > 2 && sc_edit_is(e, open - 1, "(") && sc_edit_is(e, open - 2, "COLUMNS") &&
	       sc_edit_is(e, at + 1, ", ]");
}

bool sc_sql_keys_is_new_string(const struct sc_edit *e, size_t at)
{
	size_t open = e->tokens[at].parent;
	bool in_struct = sc_edit_is(e, open, "{") && !sc_edit_is(e, open - 1, "MAP");

	return e->tokens[at].text.kind == SC_SQL_STRING &&
	       ((sc_edit_is(e, at - 1, "AS") && e->tokens[at].clause == SC_CLAUSE_SELECT) ||
		(in_struct && sc_edit_is(e, at - 1, "{ ,") && sc_edit_is(e, at + 1, ":")));
}

static void add_name(struct sc_edit *e, struct sc_sql_key *key, const char *name)
{
	for (size_t i = 0; i < key->count; i++)
		if (strcmp(key->names[i], name) == 0)
			return;
	if (key->count == VARIANTS_MAX)
		key->ambiguous = true;
	else if (SC_ARRAY_RESERVE(key->names, key->capacity, key->count + 1) < 0)
		sc_edit_nomem(e);
	else
		key->names[key->count++] = name;
}

static void add_column(struct sc_edit *e, const struct sc_sql_column *column)
{
	struct sc_sql_keys *keys = e->sql->keys;
	struct sc_sql_key added = { 0 }, *key = &added;

	for (size_t i = 0; i < keys->count; i++)
		if (strcmp(keys->items[i].names[0], column->key) == 0)
			key = &keys->items[i];
	add_name(e, key, column->key);
	add_name(e, key, column->name);
	key->plain |= strcmp(column->key, column->name) == 0;
	key->ambiguous |= column->ambiguous;
	if (key != &added)
		return;
	if (e->rc == 0 && SC_ARRAY_RESERVE(keys->items, keys->capacity, keys->count + 1) == 0) {
		keys->items[keys->count++] = added;
	} else {
		free(added.names);
		sc_edit_nomem(e);
	}
}

/* A key clashes if some view has renamed it, or another spelling of it. */
static void find_clashes(struct sc_edit *e)
{
	struct sc_sql_keys *keys = e->sql->keys;
	const struct sc_sql_column *end = keys->columns + keys->column_count;
	size_t renamed;

	for (const struct sc_sql_column *c = keys->columns; c < end; c++)
		if (strcmp(c->key, c->name) != 0)
			add_column(e, c);
	renamed = keys->count;
	for (const struct sc_sql_column *c = keys->columns; c < end; c++)
		for (size_t i = 0; i < renamed && strcmp(c->key, c->name) == 0; i++)
			if (strcasecmp(keys->items[i].names[0], c->key) == 0)
				add_column(e, c);
}

/* Of the spellings that no view has renamed, the first keeps its name. */
static bool keeps_name(const struct sc_sql_keys *keys, const struct sc_sql_key *key)
{
	for (const struct sc_sql_key *other = keys->items; other < key; other++)
		if (other->count == 1 && strcasecmp(other->names[0], key->names[0]) == 0)
			return false;
	return key->count == 1;
}

/* Whether it is in a list such as those of x(a, b), CREATE TABLE c (a INT) or STRUCT(a INT). */
static bool is_declared(const struct sc_edit *e, size_t at)
{
	size_t open = e->tokens[at].parent;

	if (!open || e->tokens[open].opens_query || !sc_edit_is(e, open, "("))
		return false;
	return e->tokens[at].clause <= SC_CLAUSE_WITH ||
	       sc_edit_is(e, open - 1, "STRUCT UNION ROW") ||
	       (e->tokens[open - 1].text.kind == SC_SQL_NAME &&
		!sc_edit_is(e, open - 1, "USING ON EXCLUDE") && sc_edit_ends_operand(e, open - 1) &&
		sc_edit_ends_operand(e, open - 2));
}

/* Whether the generated name can stand for the key everywhere, and for nothing else. */
static bool has_one_name(const struct sc_edit *e, const struct sc_sql_key *key)
{
	const struct sc_sql_keys *keys = e->sql->keys;

	if (key->count != 2 || key->plain)
		return false;
	for (size_t i = 0; i < keys->column_count; i++)
		if (strcasecmp(keys->columns[i].name, key->names[1]) == 0 &&
		    strcmp(keys->columns[i].key, key->names[0]) != 0)
			return false;
	for (size_t i = 0; i < e->sql->options->input_count; i++)
		if (strcmp(e->sql->views[i].name, key->names[0]) == 0)
			return false;
	SC_EDIT_EACH_IN_SCRIPT(e, at)
	{
		bool is_defined = e->tokens[at].text.kind == SC_SQL_NAME
					  ? sc_edit_is_new_name(e, at) || is_declared(e, at)
					  : sc_sql_keys_is_new_string(e, at);

		if (sc_edit_is(e, at, "ATTACH") ||
		    (is_defined && sc_sql_token_spells(e->tokens[at].text, key->names[0])))
			return false;
	}
	return true;
}

/* Whether the script may mean the key, or may get it in place of another spelling. */
static bool is_needed(const struct sc_edit *e, const struct sc_sql_key *key)
{
	SC_EDIT_EACH_IN_SCRIPT(e, at)
	{
		struct sc_sql_token token = e->tokens[at].text;
		bool is_word = token.kind == SC_SQL_NAME || sc_sql_keys_is_name_string(e, at);
		bool is_table = sc_edit_is(e, at - 1, "JOIN") ||
				(e->tokens[at - 1].opens_clause && sc_edit_is(e, at - 1, "FROM"));
		bool matches_names = sc_edit_is(e, at, "NATURAL") ||
				     (sc_edit_is(e, at, "NAME") && sc_edit_is(e, at - 1, "BY"));

		if (is_word && sc_sql_token_spells(token, key->names[0]))
			return true;
		if (is_word && key->plain && !is_table &&
		    sc_span_is_nocase(token.inner, key->names[0]))
			return true;
		if (matches_names && (key->plain || key->count > 2))
			return true;
	}
	return false;
}

void sc_sql_keys_plan(struct sc_edit *e)
{
	struct sc_sql_keys *keys = e->sql->keys;

	sc_sql_keys_read_views(e);
	if (e->rc == 0)
		find_clashes(e);
	for (size_t i = 0; e->rc == 0 && i < keys->count; i++) {
		struct sc_sql_key *key = &keys->items[i];
		struct sc_span spelling = sc_span_str(key->names[0]);

		if (keeps_name(keys, key) || !is_needed(e, key))
			continue;
		if (key->ambiguous)
			sc_edit_refuse(
				e,
				sc_edit_format(e, "'%s' may mean more than one column of a file",
					       key->names[0]),
				sc_edit_format(
					e,
					"write the name exactly as DESCRIBE shows it, such as '%s'",
					key->names[1]));
		key->renaming = has_one_name(e, key) ? SC_KEY_GENERATED : SC_KEY_INTERNAL;
		key->keyword = spelling.len > 1 &&
			       sc_sql_is_listed(e->sql, SC_SQL_KEYWORDS, spelling);
		key->reserved = key->keyword && sc_sql_is_listed(e->sql, SC_SQL_RESERVED, spelling);
		keys->renamed = key;
		keys->internal |= key->renaming == SC_KEY_INTERNAL;
	}
	SC_EDIT_EACH_IN_SCRIPT(e, at)
	{
		struct sc_span word = e->tokens[at].text.inner;

		keys->any_keys |= e->tokens[at].text.kind == SC_SQL_NAME
					  ? sc_sql_contains(word,
							    "json map variant histogram read_")
					  : sc_edit_is(e, at, "-> |");
	}
	keys->any_keys |= e->sql->options->allowed.count > 0;
	if (e->rc == 0 && keys->internal)
		sc_sql_keys_rename_views(e);
}

void sc_sql_keys_done(struct sc_sql_keys *keys)
{
	for (size_t i = 0; i < keys->column_count; i++) {
		free(keys->columns[i].name);
		free(keys->columns[i].key);
	}
	for (size_t i = 0; i < keys->count; i++)
		free(keys->items[i].names);
	free(keys->columns);
	free(keys->items);
}
