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
#include "json/schema_import.h"

/* How much of a name goes into a message. */
#define NAME_SHOWN(name) (int)((name).len < 100 ? (name).len : 100), (name).data
#define SC_SCHEMA_ANY_ADVICE "to store any JSON value, declare it as {\"" SC_SCHEMA_KEYWORD "\":\"json\"}"

struct sc_schema {
	struct sc_column *columns;
	size_t count;
	struct sc_bytes text;   /* the published form; every column's key is a part of it, with more than 16 bytes after */
	struct sc_bytes names;  /* the unescaped names, back to back */
	size_t frame_size;      /* of a row without its values: braces, keys, commas */
	bool extended;          /* some column is nested, binary, json or a time as text */
	const struct sc_column *overflow; /* or NULL */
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
/* Value and kind suit the column; null, absent, children and encodings are not checked here. */
static inline bool sc_row_value_fits(const struct sc_column *column, enum sc_json_kind kind,
				     struct sc_span value)
{
	struct sc_json json = { .kind = kind, .text = value };
	__int128 scaled;
	int64_t integer;

	switch (column->type) {
	case SC_COL_BOOL:
		return kind == SC_JSON_TRUE || kind == SC_JSON_FALSE;
	case SC_COL_STRING:
	case SC_COL_BINARY:
		return kind == SC_JSON_STRING && column->guess != SC_GUESS_NONE;
	case SC_COL_INT64:
		return kind == SC_JSON_INTEGER && (value.len <= 18 || sc_json_i64(&json, &integer));
	case SC_COL_INT32:
		return kind == SC_JSON_INTEGER &&
		       (value.len <= 9 || (sc_json_i64(&json, &integer) && integer >= INT32_MIN &&
					   integer <= INT32_MAX));
	case SC_COL_DOUBLE:
		if (kind == SC_JSON_INTEGER) /* a time in microseconds has 16 digits */
			return value.len <= 15 || (value.len == 16 && *value.data < '9') ||
			       sc_number_within(value, SC_NUMBER_2_53);
		return kind == SC_JSON_NUMBER && sc_number_fits_double(value);
	case SC_COL_FLOAT:
		if (kind == SC_JSON_INTEGER)
			return value.len <= 7 || sc_number_within(value, SC_NUMBER_2_24);
		return kind == SC_JSON_NUMBER && sc_number_fits_float(value);
	case SC_COL_LIST:
		return kind == SC_JSON_ARRAY;
	case SC_COL_STRUCT:
	case SC_COL_MAP:
		return kind == SC_JSON_OBJECT;
	case SC_COL_JSON:
		return true;
	case SC_COL_TIMESTAMP:
		return sc_column_time_us(column, &json, &integer);
	case SC_COL_DECIMAL:
		return sc_column_decimal(column, &json, &scaled);
	}
	return false;
}

/* The words for a row that was scanned and does not fit; SC_E_DATA. */
int sc_row_refuse(const struct sc_schema *schema, const struct sc_row *row, struct sc_err *err);
/* Appends a ROW of an extended schema whose top level fits. */
int sc_row_put_extended(const struct sc_schema *schema, const struct sc_row *row, struct sc_bytes *out,
			struct sc_err *err);
/* The column that a raw key names, or SC_NO_COLUMN. */
size_t sc_schema_find_key(const struct sc_schema *schema, struct sc_span raw);
#define SC_NO_COLUMN SIZE_MAX

/* A position in a schema or a row, for messages: bids[].price, bids[3].price, tags["a"]. */
struct sc_column_path {
	const struct sc_column_path *parent; /* NULL for a column */
	enum { SC_STEP_FIELD, SC_STEP_EACH, SC_STEP_INDEX, SC_STEP_KEY } step;
	struct sc_span name;
	size_t index;
};
struct sc_column_text sc_column_path_text(const struct sc_column_path *path);
/* Explains why sc_row_value_fits is false; SC_E_DATA. */
int sc_row_refuse_value(const struct sc_column *column, const struct sc_column_path *path,
			enum sc_json_kind kind, struct sc_span value, struct sc_err *err);

struct sc_schema_reader {
	/* Fills COLUMN, whose name is set, from SPEC. The caller frees its children, also on failure. */
	int (*read_column)(struct sc_schema_reader *reader, const struct sc_column_path *path,
			   const struct sc_json *spec, bool required, struct sc_column *column);
	struct sc_err *err;
	size_t nodes;
};
/* Reads the properties of the record (PATH is NULL) or of a struct. */
int sc_schema_read(struct sc_schema_reader *reader, const struct sc_column_path *path,
		   const struct sc_json *schema, struct sc_schema **ret_schema);
/* Completes COLUMN from the SPEC of an object, as a struct or a map. */
int sc_schema_read_object(struct sc_schema_reader *reader, const struct sc_column_path *path,
			  const struct sc_json *spec, struct sc_column *column);
/* Completes COLUMN as a list of ITEMS, which is NULL if the schema has none. */
int sc_schema_read_list(struct sc_schema_reader *reader, const struct sc_column_path *path,
			const struct sc_json *items, struct sc_column *column);
/* These two set COLUMN from a contentEncoding and a format "bytesN"; false for other values. */
bool sc_column_set_encoding(struct sc_column *column, const struct sc_json *encoding);
bool sc_column_set_size(struct sc_column *column, const struct sc_json *format);
/* Sets the type of COLUMN from the value of SC_SCHEMA_KEYWORD. */
int sc_column_set_own_type(struct sc_column *column, const struct sc_column_path *path,
			   const struct sc_json *word, struct sc_err *err);
/* That value; empty for streamcast's types. */
struct sc_column_text sc_column_own_type(const struct sc_column *column);
/* Names that the storage assigns itself. */
bool sc_name_is_reserved(struct sc_span name);
/* TIME in RFC 3339's spelling, if it has a space for the T or a zone of only hours, as databases write. */
#define SC_TIME_SPELLING_MAX 64
struct sc_span sc_time_respell(struct sc_span time, char buffer[SC_TIME_SPELLING_MAX]);

#endif
