/*
 * iceberg/manifest.c: a snapshot's manifest and manifest list, as uncompressed Avro containers.
 *
 * libavro cannot write them: it drops the field ids from a schema and sets no file metadata.
 */
#include "base/hex.h"
#include "iceberg/iceberg_internal.h"

/* clang-format off */
#define INT "\"int\""
#define LONG "\"long\""
#define STRING "\"string\""
#define BYTES "\"bytes\""
#define FIELD(id, name, type) "{\"field-id\":" #id ",\"name\":\"" #name "\",\"type\":" type "}"
#define OPTIONAL(type) "[\"null\"," type "],\"default\":null"
#define RECORD(name, fields) "{\"type\":\"record\",\"name\":\"" name "\",\"fields\":[" fields "]}"
#define MAP(k, v, type) OPTIONAL("{\"type\":\"array\",\"logicalType\":\"map\",\"items\":" \
	RECORD("k" #k "_v" #v, FIELD(k, key, INT) "," FIELD(v, value, type)) "}")

static const char entry_schema[] = RECORD("manifest_entry",
	FIELD(0, status, INT) ","
	FIELD(1, snapshot_id, OPTIONAL(LONG)) ","
	FIELD(3, sequence_number, OPTIONAL(LONG)) ","
	FIELD(4, file_sequence_number, OPTIONAL(LONG)) ","
	FIELD(2, data_file, RECORD("r2",
		FIELD(134, content, INT) ","
		FIELD(100, file_path, STRING) ","
		FIELD(101, file_format, STRING) ","
		FIELD(102, partition, RECORD("r102", "")) ","
		FIELD(103, record_count, LONG) ","
		FIELD(104, file_size_in_bytes, LONG) ","
		FIELD(108, column_sizes, MAP(117, 118, LONG)) ","
		FIELD(109, value_counts, MAP(119, 120, LONG)) ","
		FIELD(110, null_value_counts, MAP(121, 122, LONG)) ","
		FIELD(137, nan_value_counts, MAP(138, 139, LONG)) ","
		FIELD(125, lower_bounds, MAP(126, 127, BYTES)) ","
		FIELD(128, upper_bounds, MAP(129, 130, BYTES)) ","
		FIELD(140, sort_order_id, OPTIONAL(INT)))));

static const char list_schema[] = RECORD("manifest_file",
	FIELD(500, manifest_path, STRING) ","
	FIELD(501, manifest_length, LONG) ","
	FIELD(502, partition_spec_id, INT) ","
	FIELD(517, content, INT) ","
	FIELD(515, sequence_number, LONG) ","
	FIELD(516, min_sequence_number, LONG) ","
	FIELD(503, added_snapshot_id, LONG) ","
	FIELD(504, added_files_count, INT) ","
	FIELD(505, existing_files_count, INT) ","
	FIELD(506, deleted_files_count, INT) ","
	FIELD(512, added_rows_count, LONG) ","
	FIELD(513, existing_rows_count, LONG) ","
	FIELD(514, deleted_rows_count, LONG));
/* clang-format on */

/* The maps of an entry. Except for the first, also the positions in a column's statistics. */
enum { VALUES, NULLS, NANS, LOWER, UPPER, MAPS };

struct avro {
	struct sc_bytes *out;
	int rc; /* the first error */
};

static void put_raw(struct avro *a, const void *data, size_t len)
{
	if (a->rc == 0 && len)
		a->rc = sc_bytes_put(a->out, data, len);
}

/* A zigzag varint. No number in a manifest is negative. */
static void put_number(struct avro *a, uint64_t value)
{
	unsigned char bytes[10];
	size_t len = 0;

	for (value <<= 1; value > 127; value >>= 7)
		bytes[len++] = (unsigned char)(value | 128);
	bytes[len++] = (unsigned char)value;
	put_raw(a, bytes, len);
}

static void put_optional(struct avro *a, uint64_t value)
{
	put_number(a, 1);
	put_number(a, value);
}

static void put_bytes(struct avro *a, struct sc_span bytes)
{
	put_number(a, bytes.len);
	put_raw(a, bytes.data, bytes.len);
}

static void put_uri(struct avro *a, const char *location, const char *name)
{
	put_number(a, strlen(location) + 1 + strlen(name));
	put_raw(a, location, strlen(location));
	put_raw(a, "/", 1);
	put_raw(a, name, strlen(name));
}

/* METADATA is COUNT texts: keys and values in turn. */
static int container(struct sc_bytes *out, const char *const *metadata, size_t count,
		     uint64_t records, const struct avro *body)
{
	struct avro a = { out, body->rc };
	char sync[16];

	sc_random(sync, sizeof(sync));
	put_raw(&a, "Obj\1", 4);
	put_number(&a, count / 2);
	for (size_t i = 0; a.rc == 0 && i < count; i++)
		put_bytes(&a, sc_span_str(metadata[i]));
	put_number(&a, 0);
	put_raw(&a, sync, sizeof(sync));
	if (records) {
		put_number(&a, records);
		put_bytes(&a, sc_bytes_span(body->out));
		put_raw(&a, sync, sizeof(sync));
	}
	return a.rc;
}

/* Writes COLUMN's item of MAP, if it has one, as a block of its own. False if it is malformed. */
static bool put_statistic(struct avro *a, const struct sc_json *column, int map, uint64_t rows)
{
	char bound[SC_ICEBERG_BOUND_MAX];
	struct sc_json_walk walk;
	struct sc_json value;
	struct sc_span key, hex;
	uint64_t id, count = rows;

	sc_json_walk_init(&walk, column);
	if (!sc_json_walk_next(&walk, &key, &value) || !sc_json_u64(&value, &id))
		return false;
	for (int i = 0; i < map; i++)
		if (!sc_json_walk_next(&walk, &key, &value))
			return false;
	if (value.kind == SC_JSON_NULL)
		return true;
	put_number(a, 1);
	put_number(a, id);
	if (map < LOWER) {
		if (map != VALUES && !sc_json_u64(&value, &count))
			return false;
		put_number(a, count);
		return true;
	}
	hex = sc_span(value.text.data + 1, value.text.len - 2);
	if (value.kind != SC_JSON_STRING || hex.len > 2 * sizeof(bound) ||
	    !sc_hex_decode(bound, hex.len / 2, hex))
		return false;
	put_bytes(a, sc_span(bound, hex.len / 2));
	return true;
}

static void put_statistics(struct avro *a, const struct sc_iceberg_file *file)
{
	struct sc_bytes text = { .max = SC_ICEBERG_OBJECT_MAX };
	struct sc_json columns = { .kind = SC_JSON_ARRAY }, column;
	struct sc_json_walk walk;
	struct sc_span key;

	if (a->rc == 0)
		a->rc = SC_BYTES_JOIN(&text, SC_SPAN("["), file->stats, SC_SPAN("]"));
	columns.text = sc_bytes_span(&text);
	for (int map = 0; a->rc == 0 && map < MAPS; map++) {
		put_number(a, 1); /* not null */
		sc_json_walk_init(&walk, &columns);
		while (sc_json_walk_next(&walk, &key, &column))
			if (column.kind != SC_JSON_ARRAY ||
			    !put_statistic(a, &column, map, file->rows))
				a->rc = SC_E_DATA;
		put_number(a, 0);
	}
	sc_bytes_done(&text);
}

static void put_entry(struct avro *a, const struct sc_iceberg_state *s,
		      const struct sc_iceberg_file *file, enum sc_iceberg_status status)
{
	put_number(a, status);
	put_optional(a, status == SC_ICEBERG_DELETED ? s->id : file->snapshot);
	put_optional(a, file->sequence);
	put_optional(a, file->sequence);
	put_number(a, 0); /* content: data */
	put_uri(a, s->location, file->name);
	put_bytes(a, SC_SPAN("PARQUET"));
	put_number(a, file->rows);
	put_number(a, file->size);
	put_optional(a,
		     0); /* column_sizes: empty, because PyIceberg's inspect.entries needs a map */
	put_statistics(a, file);
	put_optional(a, sc_iceberg_sort_id(s, &file->sort));
}

int sc_iceberg_manifest_write(const struct sc_iceberg_state *s,
			      const struct sc_iceberg_delta *delta, struct sc_bytes *out)
{
	struct sc_bytes body = { .max = SC_ICEBERG_OBJECT_MAX }, schema = body;
	struct sc_jsonw w = sc_jsonw_bytes(&schema);
	struct avro a = { &body, 0 };
	uint64_t deleted = delta->files[SC_ICEBERG_DELETED];
	char schema_id[21] = "";
	int rc = SC_E_NOMEM;

	for (size_t i = 0; i < s->file_count; i++)
		put_entry(&a, s, &s->files[i],
			  s->files[i].sequence == s->version ? SC_ICEBERG_ADDED
							     : SC_ICEBERG_EXISTING);
	for (size_t i = 0; i < deleted; i++)
		put_entry(&a, s, &delta->deleted[i], SC_ICEBERG_DELETED);
	sc_u64_digits(schema_id, s->schema_count - 1);
	sc_iceberg_schema_write(&w, s, s->schema_count - 1);
	if (sc_jsonw_finish(&w) == 0 && sc_bytes_str(&schema)) {
		const char *metadata[] = {
			"avro.schema",    entry_schema, "avro.codec",        "null",
			"schema",         schema.data,  "schema-id",         schema_id,
			"partition-spec", "[]",         "partition-spec-id", "0",
			"format-version", "2",          "content",           "data",
		};

		rc = container(out, metadata, SC_COUNT(metadata), s->file_count + deleted, &a);
	}
	sc_bytes_done(&schema);
	sc_bytes_done(&body);
	return rc;
}

int sc_iceberg_manifest_list_write(const struct sc_iceberg_state *s,
				   const struct sc_iceberg_delta *delta, struct sc_bytes *out)
{
	static const char *const metadata[] = {
		"avro.schema", list_schema, "avro.codec", "null", "format-version", "2",
	};
	static const int order[] = { SC_ICEBERG_ADDED, SC_ICEBERG_EXISTING, SC_ICEBERG_DELETED };
	struct sc_iceberg_name manifest = sc_iceberg_name(SC_ICEBERG_MANIFEST, s->version, s->id);
	char record[SC_STORE_URL_SIZE + 256];
	struct sc_bytes body = sc_bytes_fixed(record, sizeof(record));
	struct avro a = { &body, 0 };
	bool empty = !s->file_count && !delta->files[SC_ICEBERG_DELETED];
	uint64_t oldest = s->version;

	for (size_t i = 0; i < s->file_count; i++)
		if (s->files[i].sequence < oldest)
			oldest = s->files[i].sequence;
	put_uri(&a, s->location, manifest.text);
	put_number(&a, s->manifest.size);
	put_number(&a, 0); /* partition_spec_id */
	put_number(&a, 0); /* content: data */
	put_number(&a, s->version);
	put_number(&a, oldest);
	put_number(&a, s->id);
	for (size_t i = 0; i < SC_COUNT(order); i++)
		put_number(&a, delta->files[order[i]]);
	for (size_t i = 0; i < SC_COUNT(order); i++)
		put_number(&a, delta->rows[order[i]]);
	return container(out, metadata, SC_COUNT(metadata), empty ? 0 : 1, &a);
}
