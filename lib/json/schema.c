/* json/schema.c: a schema read, refused in words, and published. */
#include "json/schema.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/file.h"
#include "base/jsonw.h"
#include "json/schema_internal.h"

#define TRIED "cannot use schema"
#define TEXT_MAX (16u << 20)

/* Types as a schema spells them; the first of a type is what an absent format means. */
static const struct pair {
	const char *type, *format;
	enum sc_column_type column;
} pairs[] = {
	{ "boolean", NULL, SC_COL_BOOL },     { "integer", "int64", SC_COL_INT64 },
	{ "integer", "int32", SC_COL_INT32 }, { "number", "double", SC_COL_DOUBLE },
	{ "number", "float", SC_COL_FLOAT },  { "string", NULL, SC_COL_STRING },
};
#define PAIR_COUNT (sizeof(pairs) / sizeof(pairs[0]))

static const struct pair *pair_of(enum sc_column_type type)
{
	const struct pair *p = pairs;

	while (p->column != type)
		p++;
	return p;
}

const char *sc_column_type_name(enum sc_column_type type)
{
	return pair_of(type)->type;
}

const char *sc_column_format_name(enum sc_column_type type)
{
	return pair_of(type)->format;
}

const char *sc_column_word(enum sc_column_type type)
{
	const char *format = sc_column_format_name(type);

	return format ? format : sc_column_type_name(type);
}

bool sc_name_is_reserved(struct sc_span name)
{
	return sc_span_is(name, "litelink_offset") || sc_span_is(name, "streamcast_ts");
}

void sc_column_hint(struct sc_err *err, const char *advice, struct sc_span name, const char *filter)
{
	bool plain = name.len && !isdigit((unsigned char)name.data[0]);

	for (size_t i = 0; i < name.len; i++)
		plain = plain && (isalnum((unsigned char)name.data[i]) || name.data[i] == '_');
	sc_err_next(err, "%s with jq -c '.%s%.*s%s |= %s'", advice, plain ? "" : "\"",
		    NAME_SHOWN(name), plain ? "" : "\"", filter);
}

/* What is known of a column while the schema is read. */
struct draft {
	size_t name_at, name_len; /* in names */
	struct sc_json spec;
	bool required;
};

struct drafts {
	struct draft *items;
	size_t count, cap;
	struct sc_bytes names;
};

static struct sc_span draft_name(const struct drafts *d, size_t index)
{
	return sc_span(d->names.data + d->items[index].name_at, d->items[index].name_len);
}

static size_t draft_find(const struct drafts *d, struct sc_span raw)
{
	size_t i = 0;

	while (i < d->count && !sc_json_key_is(raw, draft_name(d, i)))
		i++;
	return i;
}

static int draft_add(struct drafts *d, struct sc_span raw_key, const struct sc_json *spec,
		     struct sc_err *err)
{
	size_t at = draft_find(d, raw_key);

	/* A repeated key: its last value, in the place of the first. */
	if (at < d->count) {
		d->items[at].spec = *spec;
		return 0;
	}
	if (d->count == SC_SCHEMA_COLUMNS_MAX)
		return sc_err_set(err, SC_E_CONFIG, TRIED, "it has more than %d columns",
				  SC_SCHEMA_COLUMNS_MAX);
	if (SC_ARRAY_RESERVE(d->items, d->cap, d->count + 1) < 0)
		return sc_err_nomem(err, TRIED);
	d->items[d->count] = (struct draft){ .name_at = d->names.len, .spec = *spec };
	/* An empty name needs memory to point at, too. */
	if (sc_bytes_reserve(&d->names, 1) < 0 || sc_json_unescape(raw_key, &d->names) < 0)
		return sc_err_nomem(err, TRIED);
	d->items[d->count].name_len = d->names.len - d->items[d->count].name_at;
	d->count++;
	return 0;
}

static int read_properties(const struct sc_json *schema, struct drafts *d, struct sc_err *err)
{
	struct sc_json type, properties, spec;
	struct sc_json_walk walk;
	struct sc_span key;
	int rc = 0;

	if (schema->kind != SC_JSON_OBJECT)
		return sc_err_set(err, SC_E_CONFIG, TRIED, "expected an object schema, found %s",
				  sc_json_kind_name(schema->kind));
	if (sc_json_get(schema, "type", &type) &&
	    (type.kind != SC_JSON_STRING || !sc_json_key_is(type.text, SC_SPAN("object"))))
		return sc_err_set(err, SC_E_CONFIG, TRIED,
				  "expected an object schema, found type %.*s",
				  NAME_SHOWN(type.text));
	if (!sc_json_get(schema, "properties", &properties) || properties.kind != SC_JSON_OBJECT)
		return sc_err_set(
			err, SC_E_CONFIG, TRIED,
			"it needs a non-empty properties object that defines the columns");
	sc_json_walk_init(&walk, &properties);
	while (rc == 0 && sc_json_walk_next(&walk, &key, &spec))
		rc = draft_add(d, key, &spec, err);
	if (rc == 0 && d->count == 0)
		return sc_err_set(
			err, SC_E_CONFIG, TRIED,
			"it needs a non-empty properties object that defines the columns");
	return rc;
}

static int read_required(const struct sc_json *schema, struct drafts *d, struct sc_err *err)
{
	struct sc_json required, item;
	struct sc_json_walk walk;
	struct sc_bytes unknown;
	size_t at;
	int rc = 0;

	if (!sc_json_get(schema, "required", &required))
		return 0;
	if (required.kind != SC_JSON_ARRAY)
		return sc_err_set(err, SC_E_CONFIG, TRIED,
				  "required must be a list of names, found %s",
				  sc_json_kind_name(required.kind));
	sc_bytes_init(&unknown, 2000);
	sc_json_walk_init(&walk, &required);
	while (sc_json_walk_next(&walk, NULL, &item)) {
		if (item.kind != SC_JSON_STRING) {
			rc = sc_err_set(err, SC_E_CONFIG, TRIED,
					"required must be a list of names, but contains %s",
					sc_json_kind_name(item.kind));
			goto out;
		}
		at = draft_find(d, item.text);
		if (at < d->count)
			d->items[at].required = true;
		else if (unknown.len + item.text.len + 2 <= unknown.max)
			rc = sc_bytes_putf(&unknown, "%s%.*s", unknown.len ? ", " : "",
					   (int)item.text.len, item.text.data);
		if (rc < 0) {
			rc = sc_err_nomem(err, TRIED);
			goto out;
		}
	}
	if (unknown.len) {
		sc_err_set(err, SC_E_CONFIG, TRIED,
			   "required names columns that are not declared: %.*s", (int)unknown.len,
			   unknown.data);
		rc = sc_err_next(err, "check for a typo, or add them to properties");
	}
out:
	sc_bytes_done(&unknown);
	return rc;
}

static int refuse_column(struct sc_err *err, struct sc_span name, const char *reason,
			 const char *next)
{
	sc_err_set(err, SC_E_CONFIG, TRIED, "column '%.*s': %s", NAME_SHOWN(name), reason);
	return next ? sc_err_next(err, "%s", next) : SC_E_CONFIG;
}

/* "T", ["T"] or ["T","null"], in any order: the raw text of T, and whether null is there. */
static int read_type(const struct sc_json *spec, struct sc_span name, struct sc_span *ret_type,
		     bool *ret_null, struct sc_err *err)
{
	struct sc_json type, item;
	struct sc_json_walk walk;
	size_t types = 0;

	if (spec->kind != SC_JSON_OBJECT) {
		sc_err_set(err, SC_E_CONFIG, TRIED,
			   "column '%.*s': expected a schema object, found %s", NAME_SHOWN(name),
			   sc_json_kind_name(spec->kind));
		return SC_E_CONFIG;
	}
	if (!sc_json_get(spec, "type", &type))
		return refuse_column(err, name, "missing type", NULL);
	*ret_null = false;
	*ret_type = type.text;
	if (type.kind == SC_JSON_STRING && !sc_json_key_is(type.text, SC_SPAN("null")))
		return 0;
	if (type.kind == SC_JSON_ARRAY) {
		sc_json_walk_init(&walk, &type);
		while (sc_json_walk_next(&walk, NULL, &item)) {
			if (item.kind != SC_JSON_STRING)
				return refuse_column(err, name,
						     "a list of types must contain only strings",
						     NULL);
			if (sc_json_key_is(item.text, SC_SPAN("null"))) {
				*ret_null = true;
			} else {
				*ret_type = item.text;
				types++;
			}
		}
		if (types == 1)
			return 0;
		if (types > 1)
			return refuse_column(err, name, "a union is not a column",
					     "specify one type, and optionally null");
		if (!*ret_null)
			return refuse_column(err, name, "missing type: the list is empty", NULL);
	} else if (type.kind != SC_JSON_STRING) {
		return refuse_column(err, name,
				     "type must be a name, or a list of one name and null", NULL);
	}
	return refuse_column(err, name, "null alone is not a column type", "add another type");
}

static int refuse_pair(struct sc_err *err, struct sc_span name, struct sc_span type,
		       const struct sc_json *format)
{
	sc_err_set(err, SC_E_CONFIG, TRIED, "column '%.*s': type %.*s%s%.*s is not a column type",
		   NAME_SHOWN(name), (int)(type.len < 60 ? type.len : 60), type.data,
		   format ? " with format " : "",
		   format ? (int)(format->text.len < 60 ? format->text.len : 60) : 0,
		   format ? format->text.data : "");
	return sc_err_next(err, "the types are boolean, integer, number and string; the formats "
				"int64 and int32 of an "
				"integer, double and float of a number");
}

static int read_column_type(const struct sc_json *spec, struct sc_span name, struct sc_span type,
			    enum sc_column_type *ret_type, struct sc_err *err)
{
	static const char *const times[] = { "date-time", "date", "time" };
	static const char *const blobs[] = { "byte", "binary" };
	struct sc_json format;
	bool formatted = sc_json_get(spec, "format", &format) && format.kind != SC_JSON_NULL;

	if (sc_json_key_is(type, SC_SPAN("object")) || sc_json_key_is(type, SC_SPAN("array")))
		return refuse_column(err, name, "objects and arrays are not columns",
				     "flatten it, or send it as a JSON string");
	if (formatted && format.kind == SC_JSON_STRING) {
		for (size_t i = 0; i < 3; i++) {
			if (sc_json_key_is(format.text, sc_span_str(times[i])))
				return refuse_column(err, name, "dates and times are not stored",
						     "store epoch integers");
		}
		for (size_t i = 0; i < 2; i++) {
			if (sc_json_key_is(format.text, sc_span_str(blobs[i])))
				return refuse_column(err, name, "bytes are not stored",
						     "use a string");
		}
	}
	for (size_t i = 0; i < PAIR_COUNT; i++) {
		if (!sc_json_key_is(type, sc_span_str(pairs[i].type)))
			continue;
		if (formatted && (format.kind != SC_JSON_STRING || !pairs[i].format ||
				  !sc_json_key_is(format.text, sc_span_str(pairs[i].format))))
			continue;
		*ret_type = pairs[i].column;
		return 0;
	}
	return refuse_pair(err, name, type, formatted ? &format : NULL);
}

static int read_column(void *err, const struct sc_json *spec, bool required,
		       struct sc_column *column)
{
	struct sc_span name = column->name, type = { 0 };
	int rc = read_type(spec, name, &type, &column->nullable, err);

	if (rc == 0)
		rc = read_column_type(spec, name, type, &column->type, err);
	if (rc == 0 && !required && !column->nullable)
		return refuse_column(err, name, "it is neither required nor nullable",
				     "add it to required, or add null to its type");
	return rc;
}

static void publish_column(struct sc_jsonw *w, const struct sc_column *c)
{
	const char *type = sc_column_type_name(c->type), *format = sc_column_format_name(c->type);

	sc_jsonw_object(w, NULL);
	if (c->nullable) {
		sc_jsonw_array(w, "type");
		sc_jsonw_str(w, NULL, type);
		sc_jsonw_str(w, NULL, "null");
		sc_jsonw_end(w);
	} else {
		sc_jsonw_str(w, "type", type);
	}
	if (format)
		sc_jsonw_str(w, "format", format);
	sc_jsonw_end(w);
}

/* Writes the published form; each column's key becomes a part of it, once the text no longer
 * moves. */
static int publish(struct sc_schema *s)
{
	struct sc_jsonw w = sc_jsonw_bytes(&s->text);
	size_t key_at[SC_SCHEMA_COLUMNS_MAX];

	sc_jsonw_object(&w, NULL);
	sc_jsonw_str(&w, "type", "object");
	sc_jsonw_object(&w, "properties");
	for (size_t i = 0; i < s->count; i++) {
		key_at[i] = s->text.len + (i > 0); /* after the comma */
		sc_jsonw_key(&w, s->columns[i].name);
		s->columns[i].key.len = s->text.len - key_at[i];
		publish_column(&w, &s->columns[i]);
	}
	sc_jsonw_end(&w);
	sc_jsonw_array(&w, "required");
	for (size_t i = 0; i < s->count; i++)
		if (!s->columns[i].nullable)
			sc_jsonw_utf8(&w, NULL, s->columns[i].name);
	if (sc_jsonw_finish(&w) < 0)
		return SC_E_NOMEM;
	s->frame_size = 2 + s->count - 1;
	for (size_t i = 0; i < s->count; i++) {
		s->columns[i].key.data = s->text.data + key_at[i];
		s->frame_size += s->columns[i].key.len;
	}
	return 0;
}

int sc_schema_find(const struct sc_schema *schema, struct sc_span name)
{
	const struct sc_table_entry *entry = sc_table_find(&schema->by_name, name);

	return entry ? (int)(entry - schema->entries) : -1;
}

int sc_schema_from_columns(const struct sc_column *columns, size_t count,
			   struct sc_schema **ret_schema)
{
	struct sc_schema *s = sc_calloc(1, sizeof(*s));
	size_t names_size = 1;

	if (!s)
		return SC_E_NOMEM;
	for (size_t i = 0; i < count; i++)
		names_size += columns[i].name.len;
	sc_bytes_init(&s->names, names_size);
	sc_bytes_init(&s->text, TEXT_MAX * 8ul);
	s->columns = sc_calloc(count, sizeof(*s->columns));
	s->entries = sc_calloc(count, sizeof(*s->entries));
	if (!s->columns || !s->entries || sc_bytes_reserve(&s->names, names_size) < 0) {
		sc_schema_free(s);
		return SC_E_NOMEM;
	}
	s->count = count;
	for (size_t i = 0; i < count; i++) {
		struct sc_span name = columns[i].name;

		s->columns[i] = columns[i];
		s->columns[i].name.data = memcpy(s->names.data + s->names.len, name.data, name.len);
		s->names.len += name.len;
		sc_table_insert(&s->by_name, &s->entries[i], s->columns[i].name);
	}
	if (publish(s) < 0) {
		sc_schema_free(s);
		return SC_E_NOMEM;
	}
	*ret_schema = s;
	return 0;
}

int sc_schema_read(const struct sc_json *schema, sc_column_read_fn *reader, void *arg,
		   struct sc_schema **ret_schema, struct sc_err *err)
{
	struct sc_column columns[SC_SCHEMA_COLUMNS_MAX] = { 0 };
	struct drafts d = { 0 };
	int rc;

	sc_bytes_init(&d.names, TEXT_MAX + 1ul);
	rc = read_properties(schema, &d, err);
	if (rc == 0)
		rc = read_required(schema, &d, err);
	for (size_t i = 0; rc == 0 && i < d.count; i++) {
		columns[i] = (struct sc_column){ .name = draft_name(&d, i) };
		if (sc_name_is_reserved(columns[i].name))
			rc = refuse_column(err, columns[i].name, "the name is reserved",
					   "choose another name");
		else
			rc = reader(arg, &d.items[i].spec, d.items[i].required, &columns[i]);
	}
	if (rc == 0 && sc_schema_from_columns(columns, d.count, ret_schema) < 0)
		rc = sc_err_nomem(err, TRIED);
	free(d.items);
	sc_bytes_done(&d.names);
	return rc;
}

int sc_schema_parse(struct sc_span text, struct sc_schema **ret_schema, struct sc_err *err)
{
	struct sc_json schema;
	struct sc_err why = { 0 };

	if (text.len > TEXT_MAX)
		return sc_err_set(err, SC_E_CONFIG, TRIED, "it is longer than %u bytes", TEXT_MAX);
	if (sc_json_scan(text, &schema, &why) < 0)
		return sc_err_set(err, SC_E_CONFIG, TRIED, "%s", why.reason);
	return sc_schema_read(&schema, read_column, err, ret_schema, err);
}

void sc_schema_free(struct sc_schema *schema)
{
	if (!schema)
		return;
	free(schema->columns);
	free(schema->entries);
	sc_table_done(&schema->by_name);
	sc_bytes_done(&schema->text);
	sc_bytes_done(&schema->names);
	free(schema);
}

size_t sc_schema_count(const struct sc_schema *schema)
{
	return schema->count;
}

const struct sc_column *sc_schema_column(const struct sc_schema *schema, size_t index)
{
	return &schema->columns[index];
}

struct sc_span sc_schema_text(const struct sc_schema *schema)
{
	return sc_span(schema->text.data, schema->text.len);
}

/* "ts int64, price double or null": as much as fits. */
static void describe(const struct sc_schema *s, char *ret_text, size_t size)
{
	size_t len = 0;

	ret_text[0] = '\0';
	for (size_t i = 0; i < s->count && len < size; i++) {
		const struct sc_column *c = &s->columns[i];
		const char *type = sc_column_word(c->type);
		int n;

		n = snprintf(ret_text + len, size - len, "%s%.*s %s%s", i ? ", " : "",
			     NAME_SHOWN(c->name), type, c->nullable ? " or null" : "");
		len += n > 0 ? (size_t)n : 0;
	}
	if (len >= size)
		memcpy(ret_text + size - 4, "...", 4);
}

int sc_schema_same(const struct sc_schema *a, const struct sc_schema *b, struct sc_err *err)
{
	char list_a[130], list_b[130];
	size_t i = 0;

	for (; i < a->count && i < b->count; i++) {
		const struct sc_column *x = &a->columns[i], *y = &b->columns[i];

		if (x->type != y->type || x->nullable != y->nullable ||
		    !sc_span_equal(x->key, y->key))
			break;
	}
	if (i == a->count && i == b->count)
		return 0;
	describe(a, list_a, sizeof(list_a));
	describe(b, list_b, sizeof(list_b));
	sc_err_set(err, SC_E_CONFIG, TRIED, "its columns are (%s) and should be (%s)", list_b,
		   list_a);
	return sc_err_next(
		err,
		"the first difference is in column %zu; names, types, nulls and order must agree",
		i + 1);
}
