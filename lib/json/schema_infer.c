/* json/schema_infer.c: finds a schema that accepts every row of a sample. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/file.h"
#include "json/schema_import.h"
#include "json/schema_internal.h"

#define TRIED "cannot infer a schema"
#define KEY_BYTES_MAX (64u << 20)

/* In order of preference. A column of nulls excludes none, and so becomes a string. */
static const enum sc_column_type candidates[] = { SC_COL_STRING, SC_COL_BOOL, SC_COL_INT64,
						  SC_COL_DOUBLE };
#define ALL_CANDIDATES ((1u << SC_COUNT(candidates)) - 1)

struct field {
	struct sc_table_entry entry;
	char *name;
	struct sc_json value;   /* in the current row; null between rows */
	uint64_t values;        /* rows in which it is not null */
	unsigned excluded;      /* a bit for each candidate that refuses some value */
	uint64_t line;          /* of the value that last excluded a candidate */
	enum sc_json_kind kind; /* of that value */
};

struct sc_schema_infer {
	struct field fields[SC_SCHEMA_COLUMNS_MAX];
	size_t count;
	uint64_t rows;
	struct sc_table by_name;
	struct sc_bytes key;
};

struct sc_schema_infer *sc_schema_infer_new(void)
{
	struct sc_schema_infer *infer = sc_calloc(1, sizeof(*infer));

	if (infer)
		sc_bytes_init(&infer->key, KEY_BYTES_MAX);
	return infer;
}

void sc_schema_infer_free(struct sc_schema_infer *infer)
{
	if (!infer)
		return;
	for (size_t i = 0; i < infer->count; i++)
		free(infer->fields[i].name);
	sc_table_done(&infer->by_name);
	sc_bytes_done(&infer->key);
	free(infer);
}

static int add_field(struct sc_schema_infer *infer, struct sc_span name,
		     const struct sc_json *value, struct sc_err *err)
{
	struct field *field = infer->fields + infer->count;

	if (infer->count == SC_SCHEMA_COLUMNS_MAX)
		return sc_err_set(err, SC_E_DATA, TRIED,
				  "the rows have more than %d different keys",
				  SC_SCHEMA_COLUMNS_MAX);
	if (sc_name_is_reserved(name)) {
		sc_err_set(err, SC_E_DATA, TRIED, "column '%.*s': the name is reserved",
			   NAME_SHOWN(name));
		sc_err_next(err, "rename it, or remove it with jq -c 'del(.%.*s)'",
			    NAME_SHOWN(name));
		return SC_E_DATA;
	}
	field->name = sc_span_dup(name);
	if (!field->name)
		return sc_err_nomem(err, TRIED);
	field->value = *value;
	sc_table_insert(&infer->by_name, &field->entry, sc_span(field->name, name.len));
	infer->count++;
	return 0;
}

static int set_value(struct sc_schema_infer *infer, struct sc_span key, const struct sc_json *value,
		     struct sc_err *err)
{
	struct sc_table_entry *entry;

	sc_bytes_clear(&infer->key);
	if (sc_bytes_reserve(&infer->key, 1) < 0 || sc_json_unescape(key, &infer->key) < 0)
		return sc_err_nomem(err, TRIED);
	entry = sc_table_find(&infer->by_name, sc_bytes_span(&infer->key));
	if (!entry)
		return add_field(infer, sc_bytes_span(&infer->key), value, err);
	SC_CONTAINER_OF(entry, struct field, entry)->value = *value;
	return 0;
}

/* EXCLUDED: the candidates that refuse the current value. */
static int refuse(const struct field *field, unsigned excluded, struct sc_err *err)
{
	struct sc_span name = field->entry.key;
	enum sc_json_kind kind = field->value.kind;

	if (kind == SC_JSON_ARRAY || kind == SC_JSON_OBJECT) {
		sc_err_set(err, SC_E_DATA, TRIED,
			   "column '%.*s': objects and arrays are not columns", NAME_SHOWN(name));
		sc_column_hint(err, "flatten it, or convert it to a string", name, "tojson");
	} else if (excluded == ALL_CANDIDATES) {
		sc_err_set(err, SC_E_DATA, TRIED, "column '%.*s': %.*s does not fit in 64 bits",
			   NAME_SHOWN(name), NAME_SHOWN(field->value.text));
		sc_err_next(err, "write it as a string, or use a log without a schema");
	} else if ((kind == SC_JSON_INTEGER && field->kind == SC_JSON_NUMBER) ||
		   (kind == SC_JSON_NUMBER && field->kind == SC_JSON_INTEGER)) {
		sc_err_set(err, SC_E_DATA, TRIED,
			   "column '%.*s' mixes fractions with integers beyond 2^53, here and on "
			   "line %" PRIu64,
			   NAME_SHOWN(name), field->line);
		sc_err_next(err, "write them as strings, or use a log without a schema");
	} else {
		sc_err_set(err, SC_E_DATA, TRIED,
			   "column '%.*s' is %s here, but %s on line %" PRIu64, NAME_SHOWN(name),
			   sc_json_kind_name(kind), sc_json_kind_name(field->kind), field->line);
		sc_column_hint(err, "convert it to one type", name, "tostring");
	}
	return SC_E_DATA;
}

static int narrow(struct field *field, uint64_t line, struct sc_err *err)
{
	unsigned excluded = 0;

	if (field->value.kind == SC_JSON_NULL)
		return 0;
	for (size_t i = 0; i < SC_COUNT(candidates); i++)
		if (!sc_row_value_fits(candidates[i], field->value.kind, field->value.text))
			excluded |= 1u << i;
	if ((field->excluded | excluded) == ALL_CANDIDATES)
		return refuse(field, excluded, err);
	if (excluded & ~field->excluded) {
		field->excluded |= excluded;
		field->line = line;
		field->kind = field->value.kind;
	}
	field->values++;
	field->value.kind = SC_JSON_NULL;
	return 0;
}

int sc_schema_infer_add(struct sc_schema_infer *infer, const struct sc_json *row, uint64_t line,
			struct sc_err *err)
{
	struct sc_json_walk walk;
	struct sc_json value;
	struct sc_span key;
	int rc = 0;

	if (row->kind != SC_JSON_OBJECT) {
		sc_err_set(err, SC_E_DATA, TRIED, "expected an object, found %s",
			   sc_json_kind_name(row->kind));
		sc_err_next(err, "%s",
			    row->kind == SC_JSON_ARRAY
				    ? "split an array of rows with jq -c '.[]'"
				    : "only a log without a schema accepts such rows");
		return SC_E_DATA;
	}
	/* Two passes, because only the last value of a repeated key counts. */
	sc_json_walk_init(&walk, row);
	while (rc == 0 && sc_json_walk_next(&walk, &key, &value))
		rc = set_value(infer, key, &value, err);
	for (size_t i = 0; rc == 0 && i < infer->count; i++)
		rc = narrow(&infer->fields[i], line, err);
	infer->rows++;
	return rc;
}

int sc_schema_infer_finish(const struct sc_schema_infer *infer, sc_schema_note_fn *note,
			   struct sc_schema **ret_schema, struct sc_err *err)
{
	struct sc_column columns[SC_SCHEMA_COLUMNS_MAX];
	char text[200];

	if (infer->count == 0) {
		sc_err_set(err, SC_E_DATA, TRIED, "the sample has no %s",
			   infer->rows ? "keys" : "rows");
		sc_err_next(err, "provide typical rows, one JSON object per line");
		return SC_E_DATA;
	}
	for (size_t i = 0; i < infer->count; i++) {
		const struct field *field = &infer->fields[i];

		columns[i] = (struct sc_column){
			.name = field->entry.key,
			.type = candidates[__builtin_ctz(~field->excluded)],
			.nullable = field->values < infer->rows,
		};
	}
	if (sc_schema_from_columns(columns, infer->count, ret_schema) < 0)
		return sc_err_nomem(err, TRIED);
	for (size_t i = 0; note && i < infer->count; i++) {
		if (infer->fields[i].values)
			continue;
		snprintf(text, sizeof(text),
			 "column '%.*s': always null in the sample; assuming a nullable string",
			 NAME_SHOWN(columns[i].name));
		note(true, text);
	}
	return 0;
}
