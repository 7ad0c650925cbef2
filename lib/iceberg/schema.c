/* iceberg/schema.c: types as JSON, and bounds in Iceberg's single-value encoding. */
#include "base/endian.h"
#include "base/hex.h"
#include "iceberg/iceberg_internal.h"

static int higher(int a, int b)
{
	return a > b ? a : b;
}

/* Returns the highest id in FIELD. */
static int write_type(struct sc_jsonw *w, const char *key, const struct sc_iceberg_field *field)
{
	static const char *const names[] = { "boolean", "int",    "long",    "timestamptz",
					     "float",   "double", "decimal", "string",
					     "string",  "binary", "list",    "map",
					     "struct" };
	const struct sc_iceberg_field *child = field->children;
	char decimal[20];
	int id;

	if (field->type < SC_ICEBERG_LIST) {
		snprintf(decimal, sizeof(decimal), "decimal(%u, %u)", field->precision,
			 field->scale);
		sc_jsonw_str(w, key,
			     field->type == SC_ICEBERG_DECIMAL ? decimal : names[field->type]);
		return field->id;
	}
	sc_jsonw_object(w, key);
	sc_jsonw_str(w, "type", names[field->type]);
	if (field->type == SC_ICEBERG_LIST) {
		sc_jsonw_i64(w, "element-id", child->id);
		sc_jsonw_bool(w, "element-required", child->required);
		id = write_type(w, "element", child);
	} else if (field->type == SC_ICEBERG_MAP) {
		sc_jsonw_i64(w, "key-id", child[0].id);
		id = write_type(w, "key", &child[0]);
		sc_jsonw_i64(w, "value-id", child[1].id);
		sc_jsonw_bool(w, "value-required", child[1].required);
		id = higher(id, write_type(w, "value", &child[1]));
	} else {
		id = sc_iceberg_fields_write(w, "fields", child, field->child_count);
	}
	sc_jsonw_end(w);
	return higher(id, field->id);
}

int sc_iceberg_fields_write(struct sc_jsonw *w, const char *key,
			    const struct sc_iceberg_field *fields, size_t count)
{
	int id = 0;

	sc_jsonw_array(w, key);
	for (size_t i = 0; i < count; i++) {
		sc_jsonw_object(w, NULL);
		sc_jsonw_i64(w, "id", fields[i].id);
		sc_jsonw_str(w, "name", fields[i].name);
		sc_jsonw_bool(w, "required", fields[i].required);
		id = higher(id, write_type(w, "type", &fields[i]));
		sc_jsonw_end(w);
	}
	sc_jsonw_end(w);
	return id;
}

/* Makes PREFIX greater than all values that begin with it. Returns its new length, or 0. */
static size_t increment(unsigned char *prefix, size_t len, bool utf8)
{
	while (len > 0) {
		unsigned char *last = &prefix[len - 1];

		if (utf8 ? *last != 0x7f && *last != 0xbf : *last != 0xff) {
			++*last;
			break;
		}
		len = utf8 ? sc_utf8_truncate(sc_span((char *)prefix, len), len - 1).len : len - 1;
	}
	return len;
}

static bool encode_bytes(struct sc_span value, bool utf8, bool upper, char *ret_hex)
{
	unsigned char bytes[SC_ICEBERG_BOUND_MAX] = { 0 };
	size_t len = value.len;

	if (len > sizeof(bytes))
		len = utf8 ? sc_utf8_truncate(value, sizeof(bytes)).len : sizeof(bytes);
	if (len)
		memcpy(bytes, value.data, len);
	if (upper && len < value.len)
		len = increment(bytes, len, utf8);
	sc_hex_encode(ret_hex, bytes, len);
	return len > 0 || value.len == 0;
}

/* Big-endian two's complement, in the fewest bytes. */
static bool encode_decimal(__int128 scaled, char *ret_hex)
{
	unsigned char bytes[sizeof(scaled)];
	size_t at = sizeof(bytes);

	for (bool last = false; !last; scaled >>= 8) {
		bytes[--at] = (unsigned char)scaled;
		last = scaled >= INT8_MIN && scaled <= INT8_MAX;
	}
	sc_hex_encode(ret_hex, bytes + at, sizeof(bytes) - at);
	return true;
}

static bool encode(enum sc_iceberg_type type, const union sc_iceberg_value *value, bool upper,
		   char *ret_hex)
{
	union {
		double wide;
		float narrow;
		uint64_t wide_bits;
		uint32_t narrow_bits;
	} number;
	bool wide = type == SC_ICEBERG_LONG || type == SC_ICEBERG_TIMESTAMPTZ ||
		    type == SC_ICEBERG_DOUBLE;
	unsigned char bytes[8];

	if (!value)
		return false;
	if (type >= SC_ICEBERG_STRING)
		return encode_bytes(value->bytes, type != SC_ICEBERG_BINARY, upper, ret_hex);
	if (type == SC_ICEBERG_DECIMAL)
		return encode_decimal(value->integer, ret_hex);
	if (type == SC_ICEBERG_FLOAT || type == SC_ICEBERG_DOUBLE) {
		/* Iceberg orders -0.0 before +0.0; SQL's min and max do not. */
		number.wide = value->real != 0 ? value->real : upper ? 0.0 : -0.0;
		if (!wide)
			number.narrow = (float)number.wide;
		sc_put_le64(bytes, wide ? number.wide_bits : number.narrow_bits);
	} else {
		sc_put_le64(bytes, (uint64_t)value->integer);
	}
	sc_hex_encode(ret_hex, bytes, wide ? 8 : type == SC_ICEBERG_BOOLEAN ? 1 : 4);
	return true;
}

int sc_iceberg_stats_add(struct sc_bytes *stats, const struct sc_iceberg_field *field,
			 uint64_t nulls, const union sc_iceberg_value *lower,
			 const union sc_iceberg_value *upper)
{
	char low[2 * SC_ICEBERG_BOUND_MAX + 1], high[sizeof(low)];
	bool real = field->type == SC_ICEBERG_FLOAT || field->type == SC_ICEBERG_DOUBLE;
	bool bounded = encode(field->type, lower, false, low) &&
		       encode(field->type, upper, true, high);
	struct sc_jsonw w = sc_jsonw_bytes(stats);

	if (stats->len)
		sc_jsonw_check(&w, sc_bytes_putc(stats, ','));
	sc_jsonw_array(&w, NULL);
	sc_jsonw_i64(&w, NULL, field->id);
	sc_jsonw_u64(&w, NULL, nulls);
	sc_jsonw_u64_or_null(&w, NULL, real, 0);
	sc_jsonw_str(&w, NULL, bounded ? low : NULL);
	sc_jsonw_str(&w, NULL, bounded ? high : NULL);
	return sc_jsonw_finish(&w);
}
