/* table/vector_pick.c: finds the wanted members of nested objects in one pass, and skips the others. */
#include "table/vector_internal.h"

/* Skips white space, commas and colons. The text has been validated. */
static void skip_separators(struct sc_json_walk *walk)
{
	while (walk->at < walk->end &&
	       (*walk->at == ',' || *walk->at == ':' || (unsigned char)*walk->at <= ' '))
		walk->at++;
}

bool sc_vector_next_key(struct sc_json_walk *walk, struct sc_span *ret_key)
{
	const char *p;

	skip_separators(walk);
	if (walk->at == walk->end || *walk->at != '"')
		return false;
	for (p = walk->at + 1; p < walk->end && *p != '"'; p++)
		p += *p == '\\' && p + 1 < walk->end;
	if (p == walk->end)
		return false;
	*ret_key = sc_span(walk->at + 1, (size_t)(p - walk->at - 1));
	walk->at = p + 1;
	skip_separators(walk);
	return true;
}

static bool spells(struct sc_span key, struct sc_span name)
{
	bool starts_otherwise = key.len && name.len && *key.data != *name.data && *key.data != '\\';

	return !starts_otherwise && sc_json_key_is(key, name);
}

static struct sc_vector *find_member(struct sc_vector *v, struct sc_span key)
{
	for (size_t i = 0; i < v->field->child_count; i++)
		if (v->children[i].column && spells(key, v->children[i].column->name))
			return &v->children[i];
	return NULL;
}

/* Of a repeated key, the last value counts. */
static bool pick_members(struct sc_vector *v, struct sc_json_walk *walk)
{
	struct sc_span key;

	v->value.kind = SC_JSON_OBJECT;
	for (size_t i = 0; i < v->field->child_count; i++)
		v->children[i].value.kind = SC_JSON_NULL;
	walk->at++;
	while (sc_vector_next_key(walk, &key))
		if (!sc_vector_pick(find_member(v, key), walk))
			return false;
	return walk->at < walk->end && *walk->at++ == '}';
}

bool sc_vector_pick(struct sc_vector *v, struct sc_json_walk *walk)
{
	struct sc_json unused;

	if (v && v->field->partial && walk->at < walk->end && *walk->at == '{')
		return pick_members(v, walk);
	walk->object = false;
	return sc_json_walk_next(walk, NULL, v ? &v->value : &unused);
}

/* A nested value, as it arrived. */
static int set_projected(struct sc_vector *v, idx_t row)
{
	struct sc_bytes *projected = &v->shared->projected;
	struct sc_json value = v->value;
	struct sc_err why;
	int rc;

	sc_bytes_clear(projected);
	rc = sc_column_project(v->column, &value, projected, &why);
	value.text = sc_bytes_span(projected);
	return rc < 0 ? rc : sc_vector_set(v, row, &value);
}

int sc_vector_set_picked(struct sc_vector *v, idx_t row)
{
	int rc = 0;

	if (v->field->partial && v->value.kind == SC_JSON_OBJECT) {
		for (size_t i = 0; rc == 0 && i < v->field->child_count; i++)
			rc = sc_vector_set_picked(&v->children[i], row);
		return rc;
	}
	if (v->value.kind != SC_JSON_NULL && v->column->children && !v->shared->stored)
		return set_projected(v, row);
	return sc_vector_set(v, row, &v->value);
}
