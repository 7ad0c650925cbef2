/*
 * render.c: SQL expressions that turn a value of any type into text.
 *
 * DuckDB formats every scalar. Nested values are assembled around those scalars, because its
 * to_json widens a FLOAT, rounds a DECIMAL and writes a bare NaN.
 */
#include "sql/numbers.h"

static void put_json(struct sc_db_text *text, const char *value, duckdb_logical_type type);

static bool is_json_type(duckdb_logical_type type)
{
	char *alias = sc_duckdb.logical_type_get_alias(type);
	bool json = alias && strcmp(alias, "JSON") == 0;

	sc_duckdb.free(alias);
	return json;
}

static enum sc_print_kind kind_of(duckdb_logical_type type)
{
	duckdb_type id = sc_duckdb.get_type_id(type);

	switch (id) {
	case DUCKDB_TYPE_HUGEINT:
	case DUCKDB_TYPE_UHUGEINT:
	case DUCKDB_TYPE_BIGNUM:
	case DUCKDB_TYPE_DECIMAL:
		return SC_PRINT_NUMBER;
	case DUCKDB_TYPE_BOOLEAN:
	case DUCKDB_TYPE_LIST:
	case DUCKDB_TYPE_ARRAY:
	case DUCKDB_TYPE_STRUCT:
	case DUCKDB_TYPE_MAP:
	case DUCKDB_TYPE_UNION:
	case DUCKDB_TYPE_VARIANT:
		return SC_PRINT_DOCUMENT;
	default:
		if (id >= DUCKDB_TYPE_TINYINT && id <= DUCKDB_TYPE_DOUBLE)
			return SC_PRINT_NUMBER;
		return is_json_type(type) ? SC_PRINT_DOCUMENT : SC_PRINT_TEXT;
	}
}

/* Destroys TYPE. */
static void put_child(struct sc_db_text *text, const char *value, duckdb_logical_type type)
{
	sc_db_putf(text, "coalesce(");
	put_json(text, value, type);
	sc_db_putf(text, ", 'null')");
	sc_duckdb.destroy_logical_type(&type);
}

static void put_list(struct sc_db_text *text, const char *value, duckdb_logical_type element)
{
	sc_db_putf(text, "'[' || coalesce(list_aggregate(list_transform(%s, lambda e: ", value);
	put_child(text, "e", element);
	sc_db_putf(text, "), 'string_agg'), '') || ']'");
}

static void put_map(struct sc_db_text *text, const char *value, duckdb_logical_type type)
{
	duckdb_logical_type key = sc_duckdb.map_type_key_type(type);

	sc_db_putf(text, "'{' || coalesce(list_aggregate(list_transform(map_entries(%s), ", value);
	sc_db_putf(text, "lambda e: to_json(");
	sc_sql_render(text, "struct_extract(e, 'key')", key);
	sc_db_putf(text, ")::VARCHAR || ':' || ");
	put_child(text, "struct_extract(e, 'value')", sc_duckdb.map_type_value_type(type));
	sc_db_putf(text, "), 'string_agg'), '') || '}'");
	sc_duckdb.destroy_logical_type(&key);
}

/* Releases MEMBER, the expression for member INDEX of TYPE. */
static void put_member(struct sc_db_text *text, struct sc_db_text *member, duckdb_logical_type type,
		       idx_t index)
{
	if (member->failed || !sc_bytes_str(&member->bytes))
		text->failed = true;
	else
		put_child(text, member->bytes.data, sc_duckdb.struct_type_child_type(type, index));
	sc_bytes_done(&member->bytes);
}

/* Whether VALUE is a column of sc_result(), such as c0 or c0_2, and not an expression. */
static bool is_column(const char *value)
{
	return value[strspn(value, "c0123456789_")] == '\0';
}

/* A struct without names, such as (1, 2), becomes an array. */
static void put_struct(struct sc_db_text *text, const char *value, duckdb_logical_type type)
{
	bool named = true;

	if (!sc_duckdb.struct_type_child_count(type))
		sc_db_putf(text, "concat('{'");
	for (idx_t i = 0; i < sc_duckdb.struct_type_child_count(type); i++) {
		char *name = sc_duckdb.struct_type_child_name(type, i);
		struct sc_db_text member = SC_DB_TEXT;

		if (i == 0) {
			named = *name;
			sc_db_putf(text, "concat('%c', ", named ? '{' : '[');
		} else {
			sc_db_putf(text, ", ',', ");
		}
		if (named) {
			sc_db_putf(text, "to_json(");
			sc_db_put_string(text, name);
			sc_db_putf(text, ")::VARCHAR, ':', ");
		}
		if (is_column(value)) /* see add_members in result.c */
			sc_db_putf(&member, "%s_%u", value, (unsigned)i);
		else
			sc_db_putf(&member, "struct_extract_at(%s, %u)", value, (unsigned)i + 1);
		put_member(text, &member, type, i);
		sc_duckdb.free(name);
	}
	sc_db_putf(text, ", '%c')", named ? '}' : ']');
}

/* A union is a struct whose first member is the tag. */
static void put_union(struct sc_db_text *text, const char *value, duckdb_logical_type type)
{
	sc_db_putf(text, "CASE enum_code(union_tag(%s))", value);
	for (idx_t i = 1; i < sc_duckdb.struct_type_child_count(type); i++) {
		char *name = sc_duckdb.struct_type_child_name(type, i);
		struct sc_db_text member = SC_DB_TEXT;

		sc_db_putf(text, " WHEN %u THEN ", (unsigned)i - 1);
		sc_db_putf(&member, "union_extract(%s, ", value);
		sc_db_put_string(&member, name);
		sc_db_putf(&member, ")");
		put_member(text, &member, type, i);
		sc_duckdb.free(name);
	}
	sc_db_putf(text, " END");
}

static void put_nested(struct sc_db_text *text, const char *value, duckdb_logical_type type)
{
	duckdb_type id = sc_duckdb.get_type_id(type);

	sc_db_putf(text, "(CASE WHEN %s IS NOT NULL THEN ", value);
	if (id == DUCKDB_TYPE_LIST)
		put_list(text, value, sc_duckdb.list_type_child_type(type));
	else if (id == DUCKDB_TYPE_ARRAY)
		put_list(text, value, sc_duckdb.array_type_child_type(type));
	else if (id == DUCKDB_TYPE_MAP)
		put_map(text, value, type);
	else if (id == DUCKDB_TYPE_STRUCT)
		put_struct(text, value, type);
	else
		put_union(text, value, type);
	sc_db_putf(text, " END)");
}

static void put_float(struct sc_db_text *text, const char *value, const char *quote)
{
	sc_db_putf(text, "CASE WHEN isfinite(%s) THEN %s::VARCHAR", value, value);
	sc_db_putf(text, " WHEN isnan(%s) THEN '%sNaN%s'", value, quote, quote);
	sc_db_putf(text, " WHEN %s > 0 THEN '%sInfinity%s'", value, quote, quote);
	sc_db_putf(text, " WHEN %s < 0 THEN '%s-Infinity%s' END", value, quote, quote);
}

static void put_decimal(struct sc_db_text *text, const char *value, duckdb_logical_type type)
{
	const bool may_be_cast = sc_duckdb.decimal_scale(type) >= SC_NUMBERS_SCALE &&
				 sc_duckdb.decimal_width(type) >= SC_NUMBERS_DIGITS &&
				 sc_duckdb.decimal_width(type) > sc_duckdb.decimal_scale(type);

	if (may_be_cast) /* omit the zeros that the cast of a quoted number has added */
		sc_db_putf(text,
			   "if(getvariable('has_casts'), rtrim(rtrim(%1$s::VARCHAR, '0'), '.'), "
			   "%1$s::VARCHAR)",
			   value);
	else /* a type without integer digits prints as .5 */
		sc_db_putf(text, "regexp_replace(%s::VARCHAR, '^(-?)\\.', '\\10.')", value);
}

static void put_json(struct sc_db_text *text, const char *value, duckdb_logical_type type)
{
	duckdb_type id = sc_duckdb.get_type_id(type);

	if (id == DUCKDB_TYPE_FLOAT || id == DUCKDB_TYPE_DOUBLE) {
		put_float(text, value, "\"");
	} else if (kind_of(type) == SC_PRINT_TEXT) {
		sc_db_putf(text, "to_json(");
		sc_sql_render(text, value, type);
		sc_db_putf(text, ")::VARCHAR");
	} else {
		sc_sql_render(text, value, type);
	}
}

enum sc_print_kind sc_sql_render(struct sc_db_text *text, const char *value,
				 duckdb_logical_type type)
{
	switch (sc_duckdb.get_type_id(type)) {
	case DUCKDB_TYPE_FLOAT:
	case DUCKDB_TYPE_DOUBLE:
		put_float(text, value, "");
		break;
	case DUCKDB_TYPE_DECIMAL:
		put_decimal(text, value, type);
		break;
	case DUCKDB_TYPE_TIMESTAMP_TZ_NS: /* strftime garbles text after nanoseconds */
		sc_db_putf(text,
			   "if(getvariable('for_log') AND isfinite(%1$s::TIMESTAMPTZ), "
			   "replace(make_timestamp_ns("
			   "epoch_ns(%1$s))::VARCHAR, ' ', 'T') || 'Z', %1$s::VARCHAR)",
			   value);
		break;
	case DUCKDB_TYPE_TIMESTAMP_TZ: /* a log's schema accepts only RFC 3339 */
		sc_db_putf(text, "if(getvariable('for_log'), strftime(timezone('UTC', %s), ",
			   value);
		sc_db_putf(text, "'%s'), %s::VARCHAR)", "%Y-%m-%dT%H:%M:%S.%fZ", value);
		break;
	case DUCKDB_TYPE_BLOB:
		sc_db_putf(text, "base64(%s)", value);
		break;
	case DUCKDB_TYPE_VARIANT:
		sc_db_putf(text, "CASE WHEN %s IS NOT NULL THEN %s::JSON::VARCHAR END", value,
			   value);
		break;
	case DUCKDB_TYPE_LIST:
	case DUCKDB_TYPE_ARRAY:
	case DUCKDB_TYPE_MAP:
	case DUCKDB_TYPE_STRUCT:
	case DUCKDB_TYPE_UNION:
		put_nested(text, value, type);
		break;
	default:
		sc_db_putf(text, "%s::VARCHAR", value);
	}
	return kind_of(type);
}
