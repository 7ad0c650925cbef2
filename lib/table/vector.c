/* table/vector.c: store JSON values in DuckDB vectors. */
#include "table/vector_internal.h"

#include <stdlib.h>

#include "base/sys.h"
#include "json/real.h"

static duckdb_logical_type nested_type(const struct sc_iceberg_field *field, const char *json_alias)
{
	size_t count = field->child_count, made = 0;
	duckdb_logical_type *types = sc_calloc(count, sizeof(duckdb_logical_type)), type = NULL;
	const char **names = sc_calloc(count, sizeof(*names));

	if (!types || !names)
		goto out;
	for (; made < count; made++) {
		names[made] = field->children[made].name;
		types[made] = sc_vector_type(&field->children[made], json_alias);
		if (!types[made])
			goto out;
	}
	if (field->type == SC_ICEBERG_LIST)
		type = sc_duckdb.create_list_type(types[0]);
	else if (field->type == SC_ICEBERG_MAP)
		type = sc_duckdb.create_map_type(types[0], types[1]);
	else
		type = sc_duckdb.create_struct_type(types, names, count);
out:
	while (made)
		sc_duckdb.destroy_logical_type(&types[--made]);
	free(types);
	free(names);
	return type;
}

duckdb_logical_type sc_vector_type(const struct sc_iceberg_field *field, const char *json_alias)
{
	static const duckdb_type types[] = {
		[SC_ICEBERG_BOOLEAN] = DUCKDB_TYPE_BOOLEAN,
		[SC_ICEBERG_INT] = DUCKDB_TYPE_INTEGER,
		[SC_ICEBERG_LONG] = DUCKDB_TYPE_BIGINT,
		[SC_ICEBERG_TIMESTAMPTZ] = DUCKDB_TYPE_TIMESTAMP_TZ,
		[SC_ICEBERG_FLOAT] = DUCKDB_TYPE_FLOAT,
		[SC_ICEBERG_DOUBLE] = DUCKDB_TYPE_DOUBLE,
		[SC_ICEBERG_STRING] = DUCKDB_TYPE_VARCHAR,
		[SC_ICEBERG_JSON] = DUCKDB_TYPE_VARCHAR,
		[SC_ICEBERG_BINARY] = DUCKDB_TYPE_BLOB,
	};
	duckdb_logical_type type;

	if (field->children)
		return nested_type(field, json_alias);
	if (field->type == SC_ICEBERG_DECIMAL)
		return sc_duckdb.create_decimal_type(field->precision, field->scale);
	type = sc_duckdb.create_logical_type(types[field->type]);
	if (json_alias && field->type == SC_ICEBERG_JSON)
		sc_duckdb.logical_type_set_alias(type, json_alias);
	return type;
}

int sc_vector_init(struct sc_vector *v, const struct sc_iceberg_field *field,
		   struct sc_vector_shared *shared)
{
	int rc = 0;

	*v = (struct sc_vector){ .field = field, .shared = shared };
	if (!field->children)
		return 0;
	v->children = sc_calloc(field->child_count, sizeof(*v));
	if (!v->children)
		return SC_E_NOMEM;
	for (size_t i = 0; rc == 0 && i < field->child_count; i++)
		rc = sc_vector_init(&v->children[i], &field->children[i], shared);
	return rc;
}

void sc_vector_done(struct sc_vector *v)
{
	for (size_t i = 0; v->children && i < v->field->child_count; i++)
		sc_vector_done(&v->children[i]);
	free(v->children);
}

void sc_vector_bind(struct sc_vector *v, const struct sc_column *column)
{
	v->column = column;
	for (size_t i = 0; i < v->field->child_count; i++) {
		struct sc_vector *child = &v->children[i];
		int at = column && column->type == v->field->source->type && child->field->source
				 ? sc_schema_find(column->children, child->field->source->name)
				 : -1;

		sc_vector_bind(child,
			       at < 0 ? NULL : sc_schema_column(column->children, (size_t)at));
		if (at >= 0 && !v->field->partial)
			v->children[at].member = child;
	}
}

/* Looks up the addresses of the tree's buffers, which change with each chunk and when a list grows. */
static void locate(struct sc_vector *v, duckdb_vector handle, bool empty)
{
	enum sc_iceberg_type type = v->field->type;

	v->handle = handle;
	if (type != SC_ICEBERG_STRUCT)
		v->data = sc_duckdb.vector_get_data(handle);
	v->validity = NULL;
	if (empty)
		v->items = v->items_cap = 0;
	/* A map is a list of structs with a key and a value. */
	if (type == SC_ICEBERG_LIST || type == SC_ICEBERG_MAP)
		handle = sc_duckdb.list_vector_get_child(handle);
	for (size_t i = 0; i < v->field->child_count; i++)
		locate(&v->children[i],
		       type == SC_ICEBERG_LIST ? handle
					       : sc_duckdb.struct_vector_get_child(handle, i),
		       empty);
}

void sc_vector_begin(struct sc_vector *v, duckdb_vector handle)
{
	locate(v, handle, true);
}

static uint64_t *writable_validity(struct sc_vector *v)
{
	if (!v->validity) {
		sc_duckdb.vector_ensure_validity_writable(v->handle);
		v->validity = sc_duckdb.vector_get_validity(v->handle);
	}
	return v->validity;
}

/* DuckDB may read the entry of a null list or map. */
static void empty_null_lists(struct sc_vector *v, const uint64_t *validity, idx_t rows)
{
	duckdb_list_entry *entries = v->data;

	for (idx_t row = 0, end = 0; row < rows; row++) {
		if (!(validity[row / 64] >> row % 64 & 1))
			entries[row] = (duckdb_list_entry){ end, 0 };
		end += entries[row].length;
	}
}

/* The members of a null struct must be null too. Marking 64 rows at once keeps sparse rows cheap. */
void sc_vector_end(struct sc_vector *v, idx_t rows)
{
	bool is_struct = v->field->type == SC_ICEBERG_STRUCT;
	const uint64_t *validity;

	if (!v->children || !rows)
		return;
	validity = sc_duckdb.vector_get_validity(v->handle);
	if (validity && !is_struct)
		empty_null_lists(v, validity, rows);
	for (size_t i = 0; i < v->field->child_count; i++) {
		struct sc_vector *child = &v->children[i];

		for (idx_t word = 0; validity && is_struct && word * 64 < rows; word++)
			writable_validity(child)[word] &= validity[word];
		sc_vector_end(child, is_struct ? rows : v->items);
	}
}

void sc_vector_set_null(struct sc_vector *v, idx_t row)
{
	writable_validity(v)[row / 64] &= ~(UINT64_C(1) << row % 64);
}

void sc_vector_clear_null(struct sc_vector *v, idx_t row)
{
	if (v->validity)
		v->validity[row / 64] |= UINT64_C(1) << row % 64;
}

static int set_bytes(struct sc_vector *v, idx_t row, struct sc_span bytes)
{
	sc_duckdb.unsafe_vector_assign_string_element_len(v->handle, row,
							  bytes.len ? bytes.data : "", bytes.len);
	return 0;
}

/* DuckDB's own check would turn invalid text into a null. */
int sc_vector_set_text(struct sc_vector *v, idx_t row, struct sc_span text)
{
	return sc_utf8_valid(text) ? set_bytes(v, row, text) : SC_E_DATA;
}

/* One unpaired surrogate would fail every query that uses DuckDB's JSON functions. */
int sc_vector_set_json(struct sc_vector *v, idx_t row, struct sc_span text)
{
	struct sc_bytes *copy = &v->shared->scratch;

	if (!memchr(text.data, '\\', text.len))
		return sc_vector_set_text(v, row, text);
	sc_bytes_clear(copy);
	if (sc_bytes_put(copy, text.data, text.len) < 0)
		return SC_E_NOMEM;
	sc_json_replace_surrogates(copy->data, copy->len);
	return sc_vector_set_text(v, row, sc_bytes_span(copy));
}

/* RAW is what stands between the quotes. */
static int set_escaped(struct sc_vector *v, idx_t row, struct sc_span raw)
{
	if (!memchr(raw.data, '\\', raw.len))
		return sc_vector_set_text(v, row, raw);
	sc_bytes_clear(&v->shared->scratch);
	if (sc_json_unescape(raw, &v->shared->scratch) < 0)
		return SC_E_NOMEM;
	return sc_vector_set_text(v, row, sc_bytes_span(&v->shared->scratch));
}

static int set_string(struct sc_vector *v, idx_t row, const struct sc_json *value)
{
	int rc;

	if (value->kind != SC_JSON_STRING || value->text.len < 2)
		return SC_E_DATA;
	if (v->column->type == SC_COL_STRING)
		return set_escaped(v, row, sc_span(value->text.data + 1, value->text.len - 2));
	sc_bytes_clear(&v->shared->scratch);
	rc = sc_column_decode(v->column, value->text, &v->shared->scratch);
	return rc < 0 ? rc : set_bytes(v, row, sc_bytes_span(&v->shared->scratch));
}

/* The common case, in one pass: consumes a plain number. False leaves the value to sc_vector_set. */
static bool take_number(struct sc_vector *v, idx_t row, const struct sc_column *column,
			struct sc_json_walk *walk)
{
	enum sc_column_type type = (v ? v->field->source : column)->type;
	struct sc_real_plain n;
	size_t len;

	if (type != SC_COL_INT64 && type != SC_COL_DOUBLE)
		return false;
	len = sc_real_scan(sc_span(walk->at, (size_t)(walk->end - walk->at)), &n);
	if (!len || (n.negative && !n.mantissa) || (type == SC_COL_INT64 && n.scale))
		return false;
	if (v && type == SC_COL_INT64)
		((int64_t *)v->data)[row] = n.negative ? -n.mantissa : n.mantissa;
	else if (v && !sc_real_divide(&n, (double *)v->data + row))
		return false;
	walk->at += len;
	return true;
}

static int reserve_item(struct sc_vector *v)
{
	if (v->items < v->items_cap)
		return 0;
	/* The size tells DuckDB how much to keep. */
	sc_duckdb.list_vector_set_size(v->handle, v->items);
	v->items_cap = v->items ? 2 * v->items : sc_duckdb.vector_size();
	if (sc_duckdb.list_vector_reserve(v->handle, v->items_cap) != DuckDBSuccess)
		return SC_E_NOMEM;
	locate(v, v->handle, false);
	return 0;
}

static int set_items(struct sc_vector *v, idx_t row, const struct sc_json *value)
{
	bool map = v->field->type == SC_ICEBERG_MAP;
	idx_t first = v->items;
	struct sc_json_walk walk;
	struct sc_json item;
	struct sc_span key;

	if (value->kind != (map ? SC_JSON_OBJECT : SC_JSON_ARRAY) || !v->children[map].column)
		return SC_E_DATA;
	for (sc_json_walk_init(&walk, value); walk.at < walk.end; v->items++) {
		int rc = reserve_item(v);

		walk.at += *walk.at == ',';
		if (rc == 0 && !map &&
		    take_number(v->children, v->items, v->children->column, &walk))
			continue;
		if (!sc_json_walk_next(&walk, &key, &item))
			return SC_E_DATA;
		if (rc == 0 && map)
			rc = set_escaped(&v->children[0], v->items, key);
		if (rc == 0)
			rc = sc_vector_set(&v->children[map], v->items, &item);
		if (rc < 0)
			return rc;
	}
	((duckdb_list_entry *)v->data)[row] = (duckdb_list_entry){ first, v->items - first };
	sc_duckdb.list_vector_set_size(v->handle, v->items);
	return 0;
}

/* Consumes the object at the start of OUTER. In older rows, the column can be a map that is always empty. */
static int take_struct(struct sc_vector *v, idx_t row, struct sc_json_walk *outer)
{
	size_t count = v->column->type == SC_COL_STRUCT ? sc_schema_count(v->column->children) : 0;
	struct sc_json_walk walk = { .at = outer->at + 1, .end = outer->end };

	if (v->field->partial)
		return sc_vector_pick(v, outer) ? sc_vector_set_picked(v, row) : SC_E_DATA;
	for (size_t i = 0; count < v->field->child_count && i < v->field->child_count; i++)
		if (!v->children[i].column)
			sc_vector_set_null(&v->children[i], row);
	for (size_t i = 0; i < count; i++) {
		struct sc_vector *member = v->children[i].member;
		int rc = sc_vector_set_member(member, row, member->column, &walk);

		if (rc < 0)
			return rc;
	}
	if (walk.at == walk.end || *walk.at != '}')
		return SC_E_DATA;
	outer->at = walk.at + 1;
	return 0;
}

static int set_struct(struct sc_vector *v, idx_t row, const struct sc_json *value)
{
	struct sc_json_walk walk = { .at = value->text.data,
				     .end = value->text.data + value->text.len };

	return value->kind == SC_JSON_OBJECT ? take_struct(v, row, &walk) : SC_E_DATA;
}

static int set_decimal(struct sc_vector *v, idx_t row, const struct sc_json *value)
{
	size_t size = sc_db_decimal_size(v->field->precision);
	__int128 scaled;

	if (!sc_column_decimal(v->field->source, value, &scaled))
		return SC_E_DATA;
	memcpy((char *)v->data + row * size, &scaled, size);
	return 0;
}

/* The field's type decides, which is wider than the column's in rows from before a migration. */
int sc_vector_set(struct sc_vector *v, idx_t row, const struct sc_json *value)
{
	bool valid = false;
	int64_t n = 0;

	if (value->kind == SC_JSON_NULL) {
		sc_vector_set_null(v, row);
		return 0;
	}
	switch (v->field->type) {
	case SC_ICEBERG_BOOLEAN:
		valid = value->kind == SC_JSON_TRUE || value->kind == SC_JSON_FALSE;
		((bool *)v->data)[row] = value->kind == SC_JSON_TRUE;
		break;
	case SC_ICEBERG_INT:
		valid = sc_json_i64(value, &n) && n >= INT32_MIN && n <= INT32_MAX;
		((int32_t *)v->data)[row] = (int32_t)n;
		break;
	case SC_ICEBERG_LONG:
		valid = sc_json_i64(value, (int64_t *)v->data + row);
		break;
	case SC_ICEBERG_FLOAT:
		valid = sc_real_float(value->text, (float *)v->data + row);
		break;
	case SC_ICEBERG_DOUBLE:
		valid = sc_real_double(value->text, (double *)v->data + row);
		break;
	case SC_ICEBERG_TIMESTAMPTZ:
		valid = sc_column_time_us(v->column, value, (int64_t *)v->data + row);
		break;
	case SC_ICEBERG_DECIMAL:
		return set_decimal(v, row, value);
	case SC_ICEBERG_JSON:
		return sc_vector_set_json(v, row, value->text);
	case SC_ICEBERG_STRING:
	case SC_ICEBERG_BINARY:
		return set_string(v, row, value);
	case SC_ICEBERG_LIST:
	case SC_ICEBERG_MAP:
		return set_items(v, row, value);
	case SC_ICEBERG_STRUCT:
		return set_struct(v, row, value);
	}
	return valid ? 0 : SC_E_DATA;
}

/* Consumes the comma and the key if they are spelled as the schema spells them. */
static bool take_key(struct sc_json_walk *object, struct sc_span key)
{
	const char *at = object->at + (object->at < object->end && *object->at == ',');

	if ((size_t)(object->end - at) <= key.len || memcmp(at, key.data, key.len) != 0)
		return false;
	object->at = at + key.len;
	return true;
}

int sc_vector_set_member(struct sc_vector *v, idx_t row, const struct sc_column *column,
			 struct sc_json_walk *object)
{
	struct sc_json value;
	struct sc_span key;

	/* After the key, the walk continues as in an array. */
	object->object = !take_key(object, column->key);
	if (!object->object && take_number(v, row, column, object))
		return 0;
	/* Finding its end first would scan a struct once more for each struct around it. */
	if (!object->object && v && v->field->type == SC_ICEBERG_STRUCT && *object->at == '{')
		return take_struct(v, row, object);
	if (!sc_json_walk_next(object, &key, &value) ||
	    (object->object && !sc_json_key_is(key, column->name)))
		return SC_E_DATA;
	return v ? sc_vector_set(v, row, &value) : 0;
}
