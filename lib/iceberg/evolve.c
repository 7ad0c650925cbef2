/*
 * iceberg/evolve.c: what a change of the table's fields means for each data file.
 *
 * sc finds a field in a file by its name, and casts it. Other engines find it by its id, and read
 * null if the file lacks that id. A retyped field gets a new id, so both are right about a file in
 * which the field is always null.
 */
#include <inttypes.h>
#include <stdio.h>
#include <sys/param.h>

#include "iceberg/iceberg_internal.h"

/* From the least to the most serious. */
enum change {
	SAME,       /* at most, fields were added */
	ONLY_NULLS, /* the retyped fields have no value in the file */
	HIDDEN,     /* likewise, but other engines would lose the list, map or struct around one */
	WIDER,      /* a cast gives the new values */
	OTHER
};

struct comparison {
	const struct sc_iceberg_file *file;
	uint64_t lowest_new_id; /* of the added and retyped fields */
};

/* A column, a member of a struct, or the child of a list or map. */
struct field {
	uint64_t id;
	struct sc_json name, type;
};

static struct field field_of(const struct sc_json *object, const char *id_key, const char *type_key)
{
	struct field field = { .name.text = SC_SPAN(""), .type.text = SC_SPAN("") };

	sc_json_get_u64(object, id_key, &field.id);
	sc_json_get(object, "name", &field.name);
	sc_json_get(object, type_key, &field.type);
	return field;
}

/* Ids are the only integers in a schema. */
static uint64_t highest_id(const struct sc_json *part)
{
	struct sc_json_walk walk;
	struct sc_json child;
	uint64_t id = 0;

	if (part->kind != SC_JSON_ARRAY && part->kind != SC_JSON_OBJECT)
		return sc_json_u64(part, &id) ? id : 0;
	for (sc_json_walk_init(&walk, part); sc_json_walk_next(&walk, NULL, &child);) {
		uint64_t inner = highest_id(&child);

		id = MAX(id, inner);
	}
	return id;
}

static bool is_all_null(const struct sc_iceberg_file *file, uint64_t id)
{
	char entry[48]; /* how its statistics would begin */
	size_t len = (size_t)snprintf(entry, sizeof(entry), "[%" PRIu64 ",%" PRIu64 ",", id,
				      file->rows);
	uint64_t listed;

	/* Without a checksum, the file list cannot record that a file has an earlier schema. */
	if (!file->hashed)
		return false;
	for (struct sc_span rest = file->all_null; rest.len;)
		if (sc_u64_parse(sc_span_split(&rest, ','), &listed) && listed == id)
			return true;
	return file->stats.len && memmem(file->stats.data, file->stats.len, entry, len);
}

/* A float is not among these: its text has other digits than the double that it converts to. */
static bool is_exact_number(struct sc_span type)
{
	return sc_span_is(type, "\"int\"") || sc_span_is(type, "\"long\"") ||
	       sc_span_starts(type, SC_SPAN("\"decimal"));
}

static bool is_number(struct sc_span type)
{
	return is_exact_number(type) || sc_span_is(type, "\"double\"");
}

static enum change compare_field(struct comparison *c, struct field then, struct field now);

/* THEN and NOW are arrays of fields. New ones are at the end. */
static enum change compare_members(struct comparison *c, const struct sc_json *then,
				   const struct sc_json *now)
{
	struct sc_json_walk in_then, in_now;
	enum change change = SAME;
	bool keeps_an_id = false;
	struct sc_json a, b;

	sc_json_walk_init(&in_then, then);
	sc_json_walk_init(&in_now, now);
	while (sc_json_walk_next(&in_then, NULL, &a)) {
		struct field before, after;
		enum change inner;

		if (!sc_json_walk_next(&in_now, NULL, &b))
			return OTHER;
		if (sc_span_equal(a.text, b.text)) {
			keeps_an_id = true;
			continue;
		}
		before = field_of(&a, "id", "type");
		after = field_of(&b, "id", "type");
		inner = compare_field(c, before, after);
		change = MAX(change, inner);
		keeps_an_id |= before.id == after.id;
	}
	while (sc_json_walk_next(&in_now, NULL, &b)) {
		uint64_t id = field_of(&b, "id", "type").id;

		c->lowest_new_id = MIN(c->lowest_new_id, id);
	}
	/* Parquet records only in its members whether a struct is null. */
	return keeps_an_id ? change : MAX(change, HIDDEN);
}

/* False unless the types THEN and NOW are both structs, both lists or both maps. */
static bool compare_children(struct comparison *c, const struct sc_json *then,
			     const struct sc_json *now, enum change *ret_change)
{
	static const char *const keys[][2] = { { "element-id", "element" },
					       { "value-id", "value" } };
	struct sc_json a, b;

	if (then->kind != SC_JSON_OBJECT || now->kind != SC_JSON_OBJECT)
		return false;
	if (sc_json_get_kind(then, "fields", SC_JSON_ARRAY, &a) &&
	    sc_json_get_kind(now, "fields", SC_JSON_ARRAY, &b)) {
		*ret_change = compare_members(c, &a, &b);
		return true;
	}
	for (size_t i = 0; i < SC_COUNT(keys); i++) {
		struct field before = field_of(then, keys[i][0], keys[i][1]);
		struct field after = field_of(now, keys[i][0], keys[i][1]);

		if (before.id && after.id) {
			*ret_change = compare_field(c, before, after);
			return true;
		}
	}
	return false;
}

static enum change compare_field(struct comparison *c, struct field then, struct field now)
{
	const bool same_type = sc_span_equal(then.type.text, now.type.text);
	enum change inner = SAME;
	const bool nested = compare_children(c, &then.type, &now.type, &inner);

	if (inner == OTHER || !sc_span_equal(then.name.text, now.name.text))
		return OTHER;
	if (then.id == now.id && (nested || same_type))
		return inner;
	c->lowest_new_id = MIN(c->lowest_new_id, now.id);
	if (is_all_null(c->file, then.id))
		return ONLY_NULLS;
	if (nested)
		return MAX(inner, HIDDEN);
	if (same_type) /* a string that became JSON */
		return OTHER;
	return is_exact_number(then.type.text) && is_number(now.type.text) ? WIDER : OTHER;
}

static enum change compare_file(const struct sc_iceberg_file *file, const struct sc_json *then,
				const struct sc_json *now)
{
	struct comparison c = { .file = file, .lowest_new_id = UINT64_MAX };
	enum change change = compare_members(&c, then, now);

	/* The inferences of two tables can diverge, and use one id for different fields. */
	if (change == ONLY_NULLS && c.lowest_new_id <= highest_id(then))
		return HIDDEN;
	return change;
}

int sc_iceberg_mark_outdated(struct sc_iceberg *t, const struct sc_iceberg_field *fields,
			     size_t count, struct sc_err *err)
{
	struct sc_bytes text = { .max = SC_ICEBERG_OBJECT_MAX };
	struct sc_jsonw w = sc_jsonw_bytes(&text);
	struct sc_json then = { .kind = SC_JSON_ARRAY }, now = then;
	enum change change = SAME;
	int rc;

	sc_iceberg_fields_write(&w, NULL, fields, count);
	rc = sc_jsonw_finish(&w);
	now.text = sc_bytes_span(&text);
	for (size_t i = 0; rc == 0 && i < t->state.file_count; i++) {
		struct sc_iceberg_file *file = &t->state.files[i];

		then.text = t->state.schemas[file->schema];
		/* Only SAME holds for every file of a schema. */
		if (!i || file[-1].schema != file->schema || change != SAME)
			change = compare_file(file, &then, &now);
		file->outdated = change >= HIDDEN;
		file->castable = change != OTHER;
		file->retyped_nulls = change == ONLY_NULLS || change == HIDDEN;
		file->differs = !sc_span_equal(then.text, now.text);
	}
	sc_bytes_done(&text);
	return rc < 0 ? sc_err_nomem(err, "cannot compare the table's columns") : 0;
}
