/*
 * json/schema_internal.h: what schema.c prepares for the rows.
 *
 * Owns      the schema owns its columns, text, names and entries.
 * Units     sizes in bytes.
 * Errors    as json/schema.h.
 * Safety    as json/schema.h.
 * Source    our own.
 */
#ifndef SC_JSON_SCHEMA_INTERNAL_H
#define SC_JSON_SCHEMA_INTERNAL_H

#include "base/table.h"
#include "json/number_internal.h"
#include "json/scan_internal.h"
#include "json/schema.h"

/* How much of a name goes into a message. */
#define NAME_SHOWN(name) (int)((name).len < 100 ? (name).len : 100), (name).data

struct sc_schema {
	struct sc_column *columns;
	size_t count;
	struct sc_bytes text;   /* the published form; every column's key is a part of it, with more than 16 bytes after */
	struct sc_bytes names;  /* the unescaped names, back to back */
	size_t frame_size;      /* of a row without its values: braces, keys, commas */
	struct sc_table by_name;
	struct sc_table_entry *entries; /* one per column */
};

/* One row while it is read: the last value of each column. */
struct sc_row {
	struct sc_scan scan;
	struct sc_json whole;   /* the row's own text */
	bool as_stored;         /* it is already spelled as the log stores it */
	bool unknown;           /* some key is no column */
	const struct sc_column *column; /* whose value is being scanned, for messages */
	uint8_t kind[SC_SCHEMA_COLUMNS_MAX];     /* enum sc_json_kind, or SC_ROW_ABSENT */
	struct sc_span value[SC_SCHEMA_COLUMNS_MAX];
};
#define SC_ROW_ABSENT 0xff

/* "integer", "number"... and "int64"..., NULL where there is none. */
const char *sc_column_type_name(enum sc_column_type type);
const char *sc_column_format_name(enum sc_column_type type);
/* Value and kind suit the column; null and absent are not asked here. */
static inline bool sc_row_value_fits(enum sc_column_type type, enum sc_json_kind kind,
				     struct sc_span value)
{
	struct sc_json json = { .kind = kind, .text = value };
	int64_t integer;

	switch (type) {
	case SC_COL_BOOL:
		return kind == SC_JSON_TRUE || kind == SC_JSON_FALSE;
	case SC_COL_STRING:
		return kind == SC_JSON_STRING;
	case SC_COL_INT64:
		return kind == SC_JSON_INTEGER && (value.len <= 18 || sc_json_i64(&json, &integer));
	case SC_COL_INT32:
		return kind == SC_JSON_INTEGER &&
		       (value.len <= 9 || (sc_json_i64(&json, &integer) && integer >= INT32_MIN &&
					   integer <= INT32_MAX));
	case SC_COL_DOUBLE:
		if (kind == SC_JSON_INTEGER)
			return value.len <= 15 || sc_number_within(value, SC_NUMBER_2_53);
		return kind == SC_JSON_NUMBER && sc_number_fits_double(value);
	case SC_COL_FLOAT:
		if (kind == SC_JSON_INTEGER)
			return value.len <= 7 || sc_number_within(value, SC_NUMBER_2_24);
		return kind == SC_JSON_NUMBER && sc_number_fits_float(value);
	default:
		return false;
	}
}

/* The words for a row that was scanned and does not fit; SC_E_DATA. */
int sc_row_refuse(const struct sc_schema *schema, const struct sc_row *row, struct sc_err *err);
/* Sets the type and nullability of COLUMN, whose name is set, from the schema of its property. */
typedef int sc_column_read_fn(void *arg, const struct sc_json *spec, bool required, struct sc_column *column);
/* Reads an object schema, calling READER for each property. */
int sc_schema_read(const struct sc_json *schema, sc_column_read_fn *reader, void *arg,
		   struct sc_schema **ret_schema, struct sc_err *err);
/* Copies at least one column; the names are distinct and the keys are ignored. 0 or SC_E_NOMEM. */
int sc_schema_from_columns(const struct sc_column *columns, size_t count, struct sc_schema **ret_schema);
/* Sets the hint "ADVICE with jq -c '.NAME |= FILTER'". */
void sc_column_hint(struct sc_err *err, const char *advice, struct sc_span name, const char *filter);
/* Names that the storage assigns itself. */
bool sc_name_is_reserved(struct sc_span name);

#endif
