/* json/row_nested.c: checks scanned nested and binary values, and writes their stored form. */
#include <stdlib.h>

#include "base/base64.h"
#include "base/file.h"
#include "json/schema_internal.h"

#define TRIED "cannot accept row"
/* No log accepts a longer row. Omitted struct fields can multiply the size of the input. */
#define ROW_BYTES_MAX (64u << 20)

/* The functions here describe SC_E_DATA in ERR, and leave SC_E_NOMEM to finish(). */
struct projection {
	struct sc_bytes *out;
	size_t start;
	struct sc_err *err;
	struct sc_bytes decoded;
	struct sc_json *fields; /* a stack with the values of the open structs; no text: absent */
	size_t field_count, field_cap;
};

struct map_entry {
	struct sc_table_entry entry; /* by the unescaped key */
	struct sc_span raw_key;
	struct sc_json value;
};

static int put_value(struct projection *p, const struct sc_column *column,
		     const struct sc_column_path *path, const struct sc_json *value);

static int put(struct projection *p, struct sc_span text)
{
	return sc_bytes_put(p->out, text.data, text.len);
}

static int put_binary(struct projection *p, const struct sc_column *column,
		      const struct sc_column_path *path, struct sc_span text)
{
	struct sc_bytes *data = &p->decoded, *out = p->out;
	int rc;

	sc_bytes_clear(data);
	rc = sc_column_decode(column, text, data);
	if (rc == SC_E_DATA) {
		sc_err_set(p->err, rc, TRIED, "column '%s': %.*s%s is not %s",
			   sc_column_path_text(path).text, (int)sc_utf8_truncate(text, 40).len,
			   text.data, text.len > 40 ? "..." : "",
			   column->hex ? "base16" : "base64");
		sc_err_next(p->err, "%s",
			    column->hex ? "write two hexadecimal digits per byte, without 0x"
					: "use the standard alphabet (+ and /), padded with =");
	}
	if (rc < 0)
		return rc;
	if (column->fixed_bytes && data->len != column->fixed_bytes)
		return sc_err_set(p->err, SC_E_DATA, TRIED,
				  "column '%s': expected %u bytes, found %zu",
				  sc_column_path_text(path).text, column->fixed_bytes, data->len);
	if (sc_bytes_putc(out, '"') < 0)
		return SC_E_NOMEM;
	rc = column->hex ? sc_bytes_reserve(out, 2 * data->len + 1)
			 : sc_base64_put(out, sc_bytes_span(data));
	if (rc == 0 && column->hex) {
		sc_hex_encode(out->data + out->len, data->data, data->len);
		out->len += 2 * data->len;
	}
	return rc < 0 ? rc : sc_bytes_putc(out, '"');
}

static int put_list(struct projection *p, const struct sc_column *item,
		    const struct sc_column_path *parent, const struct sc_json *list)
{
	struct sc_column_path path = { .parent = parent, .step = SC_STEP_INDEX };
	struct sc_json_walk walk;
	struct sc_json value;
	int rc = sc_bytes_putc(p->out, '[');

	sc_json_walk_init(&walk, list);
	for (; rc == 0 && sc_json_walk_next(&walk, NULL, &value); path.index++) {
		if (path.index && sc_bytes_putc(p->out, ',') < 0)
			return SC_E_NOMEM;
		rc = put_value(p, item, &path, &value);
	}
	return rc < 0 ? rc : sc_bytes_putc(p->out, ']');
}

static int put_field(struct projection *p, const struct sc_schema *schema, size_t index,
		     const struct sc_column_path *parent, struct sc_json value)
{
	const struct sc_column *field = &schema->columns[index];
	struct sc_column_path path = { .parent = parent, .name = field->name };

	if (sc_bytes_putc(p->out, index ? ',' : '{') < 0 || put(p, field->key) < 0)
		return SC_E_NOMEM;
	return put_value(p, field, &path, &value);
}

static int put_struct(struct projection *p, const struct sc_column *column,
		      const struct sc_column_path *path, const struct sc_json *object)
{
	const struct sc_schema *schema = column->children;
	const size_t base = p->field_count;
	struct sc_json_walk walk;
	struct sc_json value;
	struct sc_span key;
	int rc = 0;

	if (SC_ARRAY_RESERVE(p->fields, p->field_cap, base + schema->count) < 0)
		return SC_E_NOMEM;
	memset(p->fields + base, 0, schema->count * sizeof(*p->fields));
	sc_json_walk_init(&walk, object);
	for (size_t i = 0; sc_json_walk_next(&walk, &key, &value); i++) {
		if (i == schema->count || !sc_json_key_is(key, schema->columns[i].name))
			i = sc_schema_find_key(schema, key);
		if (i == SC_NO_COLUMN) {
			sc_err_set(p->err, SC_E_DATA, TRIED, "column '%s' has no field '%.*s'",
				   sc_column_path_text(path).text,
				   (int)sc_utf8_truncate(key, 60).len, key.data);
			sc_err_next(p->err, "its type is %s", sc_column_describe(column).text);
			return SC_E_DATA;
		}
		p->fields[base + i] = value;
	}
	p->field_count += schema->count;
	for (size_t i = 0; rc == 0 && i < schema->count; i++)
		rc = put_field(p, schema, i, path, p->fields[base + i]);
	p->field_count = base;
	if (rc == 0 && p->out->len - p->start > ROW_BYTES_MAX)
		return sc_err_set(p->err, SC_E_DATA, TRIED,
				  "column '%s': the row exceeds %u bytes once omitted fields are "
				  "stored as null",
				  sc_column_path_text(path).text, ROW_BYTES_MAX);
	return rc < 0 ? rc : sc_bytes_putc(p->out, '}');
}

/* A repeated key keeps its first position and its last value. NAMES has space for every key. */
static size_t collect_entries(const struct sc_json *map, struct sc_bytes *names,
			      struct map_entry *entries)
{
	struct sc_table by_name = { 0 };
	struct sc_json_walk walk;
	struct sc_json value;
	struct sc_span key;
	size_t count = 0;

	sc_json_walk_init(&walk, map);
	while (sc_json_walk_next(&walk, &key, &value)) {
		size_t at = names->len;
		struct sc_table_entry *found;
		struct sc_span name;

		(void)sc_json_unescape(key, names);
		name = sc_span_skip(sc_bytes_span(names), at);
		found = sc_table_find(&by_name, name);
		if (!found) {
			entries[count].raw_key = key;
			found = &entries[count++].entry;
			sc_table_insert(&by_name, found, name);
		}
		SC_CONTAINER_OF(found, struct map_entry, entry)->value = value;
	}
	sc_table_done(&by_name);
	return count;
}

static int put_map(struct projection *p, const struct sc_column *element,
		   const struct sc_column_path *parent, const struct sc_json *map)
{
	struct sc_column_path path = { .parent = parent, .step = SC_STEP_KEY };
	size_t count = 0, key_bytes = 0;
	struct map_entry *entries;
	struct sc_json_walk walk;
	struct sc_bytes names;
	struct sc_json value;
	struct sc_span key;
	int rc = 0;

	for (sc_json_walk_init(&walk, map); sc_json_walk_next(&walk, &key, &value); count++)
		key_bytes += key.len;
	if (!count)
		return put(p, SC_SPAN("{}"));
	entries = sc_malloc(count * sizeof(*entries) + key_bytes);
	if (!entries)
		return SC_E_NOMEM;
	names = sc_bytes_fixed((char *)(entries + count), key_bytes);
	count = collect_entries(map, &names, entries);
	for (size_t i = 0; rc == 0 && i < count; i++) {
		path.name = entries[i].raw_key;
		rc = SC_BYTES_JOIN(p->out, i ? SC_SPAN(",\"") : SC_SPAN("{\""), path.name,
				   SC_SPAN("\":"));
		if (rc == 0)
			rc = put_value(p, element, &path, &entries[i].value);
	}
	free(entries);
	return rc < 0 ? rc : sc_bytes_putc(p->out, '}');
}

/* A walk does not report line breaks inside a value. */
static int put_json(struct projection *p, struct sc_json value)
{
	value.newlines = memchr(value.text.data, '\n', value.text.len) ||
			 memchr(value.text.data, '\r', value.text.len);
	return sc_json_put_line(&value, p->out);
}

/* The members of ROW that no other column takes, one with the overflow column's own name included. */
static int put_overflow(struct projection *p, const struct sc_schema *schema,
			const struct sc_json *row)
{
	struct sc_span before = SC_SPAN("{\""), key;
	struct sc_json_walk walk;
	struct sc_json value;
	int rc = SC_BYTES_JOIN(p->out,
			       schema->overflow == schema->columns ? SC_SPAN("{") : SC_SPAN(","),
			       schema->overflow->key);

	sc_json_walk_init(&walk, row);
	while (rc == 0 && sc_json_walk_next(&walk, &key, &value)) {
		size_t at = sc_schema_find_key(schema, key);

		if (at != SC_NO_COLUMN && &schema->columns[at] != schema->overflow)
			continue;
		rc = SC_BYTES_JOIN(p->out, before, key, SC_SPAN("\":"));
		if (rc == 0)
			rc = put_json(p, value);
		before = SC_SPAN(",\"");
	}
	return rc < 0 ? rc : sc_bytes_putc(p->out, '}');
}

/* Stored rows have only the strict spelling of a time. */
static int put_time(struct projection *p, struct sc_span text)
{
	char plain[SC_TIME_SPELLING_MAX], buffer[SC_TIME_SPELLING_MAX];
	struct sc_bytes time = sc_bytes_fixed(plain, sizeof(plain));
	struct sc_span strict;

	if (sc_json_unescape(text, &time) < 0)
		return put(p, text);
	strict = sc_time_respell(sc_bytes_span(&time), buffer);
	return sc_span_equal(strict, sc_bytes_span(&time))
		       ? put(p, text)
		       : SC_BYTES_JOIN(p->out, SC_SPAN("\""), strict, SC_SPAN("\""));
}

static int put_value(struct projection *p, const struct sc_column *column,
		     const struct sc_column_path *path, const struct sc_json *value)
{
	if (value->kind == SC_JSON_NULL && column->nullable)
		return put(p, SC_SPAN("null"));
	if (value->kind == SC_JSON_NULL)
		return sc_err_set(p->err, SC_E_DATA, TRIED, "column '%s' %s",
				  sc_column_path_text(path).text,
				  value->text.len ? "cannot be null" : "is required but absent");
	if (!sc_row_value_fits(column, value->kind, value->text))
		return sc_row_refuse_value(column, path, value->kind, value->text, p->err);
	switch (column->type) {
	case SC_COL_BINARY:
		return put_binary(p, column, path, value->text);
	case SC_COL_TIMESTAMP:
		return column->unit_ns ? put(p, value->text) : put_time(p, value->text);
	case SC_COL_LIST:
		return put_list(p, column->children->columns, path, value);
	case SC_COL_STRUCT:
		return put_struct(p, column, path, value);
	case SC_COL_MAP:
		return put_map(p, column->children->columns, path, value);
	case SC_COL_JSON:
		return put_json(p, *value);
	default:
		return put(p, value->text);
	}
}

static struct projection begin(struct sc_bytes *out, struct sc_err *err)
{
	struct projection p = { .out = out, .start = out->len, .err = err };

	sc_bytes_init(&p.decoded, SIZE_MAX);
	return p;
}

static int finish(struct projection *p, int rc)
{
	sc_bytes_done(&p->decoded);
	free(p->fields);
	if (rc < 0)
		p->out->len = p->start;
	if (rc == SC_E_NOMEM && p->out->full)
		return sc_err_set(p->err, rc, TRIED, "its stored form exceeds the size limit");
	return rc == SC_E_NOMEM ? sc_err_nomem(p->err, TRIED) : rc;
}

int sc_column_project(const struct sc_column *column, const struct sc_json *value,
		      struct sc_bytes *out, struct sc_err *err)
{
	struct sc_column_path path = { .name = column->name };
	struct projection p = begin(out, err);

	return finish(&p, put_value(&p, column, &path, value));
}

int sc_row_put_extended(const struct sc_schema *schema, const struct sc_row *row,
			struct sc_bytes *out, struct sc_err *err)
{
	struct projection p = begin(out, err);
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < schema->count; i++) {
		struct sc_json value = { .kind = SC_JSON_NULL };

		if (row->kind[i] != SC_ROW_ABSENT)
			value = (struct sc_json){ .kind = row->kind[i], .text = row->value[i] };
		rc = row->unknown && &schema->columns[i] == schema->overflow
			     ? put_overflow(&p, schema, &row->whole)
			     : put_field(&p, schema, i, NULL, value);
	}
	return finish(&p, rc < 0 ? rc : sc_bytes_putc(out, '}'));
}
