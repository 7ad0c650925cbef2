/* iceberg/state.c: the file list: a header line, then a line for each data file (lib/formats.md). */
#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>
#include <xxhash.h>

#include "base/hex.h"
#include "base/sys.h"
#include "iceberg/iceberg_internal.h"

#define CHECKSUM_START "{\"checksum\":\""
#define CHECKSUM_DIGITS 16
#define CHECKSUM_END (sizeof(CHECKSUM_START) - 1 + CHECKSUM_DIGITS)

/* Reads the elements of an array in turn. A missing or wrong one sets *rc. */
struct reader {
	struct sc_json_walk walk;
	int *rc;
};

static void require(int *rc, bool condition)
{
	if (*rc == 0 && !condition)
		*rc = SC_E_DATA;
}

static struct reader elements(const struct sc_json *array, int *rc)
{
	struct reader r = { .rc = rc };

	require(rc, array->kind == SC_JSON_ARRAY);
	if (*rc == 0)
		sc_json_walk_init(&r.walk, array);
	return r;
}

static struct reader member(const struct sc_json *object, const char *name, int *rc)
{
	struct sc_json array = { 0 };

	sc_json_get(object, name, &array);
	return elements(&array, rc);
}

static bool next(struct reader *r, struct sc_json *ret_value)
{
	struct sc_span key;

	return *r->rc == 0 && sc_json_walk_next(&r->walk, &key, ret_value);
}

static int64_t integer(struct reader *r)
{
	struct sc_json value;
	int64_t number = 0;

	require(r->rc, next(r, &value) && sc_json_i64(&value, &number));
	return number;
}

static uint64_t natural(struct reader *r)
{
	int64_t number = integer(r);

	require(r->rc, number >= 0);
	return (uint64_t)number;
}

/* The text between the quotes or brackets. */
static struct sc_span inside(struct reader *r, enum sc_json_kind kind)
{
	struct sc_json value;

	if (next(r, &value) && value.kind == kind)
		return sc_span(value.text.data + 1, value.text.len - 2);
	require(r->rc, false);
	return SC_SPAN("");
}

static void parse_digest(struct reader r, struct sc_iceberg_digest *digest)
{
	digest->size = natural(&r);
	require(r.rc, sc_hex_decode(digest->sha256, SC_STORE_SHA256, inside(&r, SC_JSON_STRING)));
}

static void parse_schemas(struct reader r, struct sc_iceberg_state *s)
{
	struct sc_json value;

	while (next(&r, &value)) {
		*r.rc = SC_ARRAY_RESERVE(s->schemas, s->schema_cap, s->schema_count + 1);
		if (*r.rc == 0)
			s->schemas[s->schema_count++] = value.text;
		require(r.rc, value.kind == SC_JSON_ARRAY);
	}
}

static void parse_sorts(struct reader r, struct sc_iceberg_state *s)
{
	struct sc_json value;

	while (next(&r, &value)) {
		struct reader ids = elements(&value, r.rc);
		struct sc_iceberg_sort sort = { { 0 } };
		uint64_t id = 0;

		for (size_t i = 0; i < SC_ICEBERG_SORT_MAX && next(&ids, &value); i++) {
			require(r.rc, sc_json_u64(&value, &id) && id > 0 && id <= INT_MAX);
			sort.ids[i] = (int)id;
		}
		if (*r.rc == 0)
			*r.rc = SC_ARRAY_RESERVE(s->sorts, s->sort_cap, s->sort_count + 1);
		if (*r.rc == 0)
			s->sorts[s->sort_count++] = sort;
	}
}

static void parse_snapshots(struct reader r, struct sc_iceberg_state *s)
{
	struct sc_json value;

	while (next(&r, &value)) {
		struct reader parts = elements(&value, r.rc);
		struct sc_iceberg_snapshot snapshot;

		snapshot.id = natural(&parts);
		snapshot.parent = natural(&parts);
		snapshot.sequence = natural(&parts);
		snapshot.time_ms = natural(&parts);
		snapshot.schema = natural(&parts);
		require(r.rc, next(&parts, &value) && value.kind == SC_JSON_OBJECT);
		snapshot.summary = value.text;
		require(r.rc, snapshot.schema < s->schema_count &&
				      snapshot.sequence <= s->version &&
				      s->snapshot_count < SC_COUNT(s->snapshots));
		if (*r.rc == 0 && s->snapshot_count)
			require(r.rc,
				snapshot.sequence > s->snapshots[s->snapshot_count - 1].sequence);
		if (*r.rc == 0)
			s->snapshots[s->snapshot_count++] = snapshot;
	}
}

static bool is_dense(const struct sc_iceberg_file *file)
{
	return file->rows == file->last - file->first + 1;
}

static int parse_file(struct sc_span line, struct sc_iceberg_state *s)
{
	struct sc_json value = { 0 };
	int rc = sc_json_scan(line, &value, NULL) < 0 ? SC_E_DATA : 0;
	struct reader r = elements(&value, &rc);
	struct sc_iceberg_file file = { .name = "" };
	struct sc_iceberg_name name;
	uint64_t sort_id;

	sc_span_copy(file.name, sizeof(file.name), inside(&r, SC_JSON_STRING));
	name = sc_iceberg_name_parse(file.name);
	file.first = name.first;
	file.last = name.last;
	file.rows = natural(&r);
	file.size = natural(&r);
	file.min_us = integer(&r);
	file.max_us = integer(&r);
	file.written_us = integer(&r);
	sort_id = natural(&r);
	file.snapshot = natural(&r);
	file.sequence = natural(&r);
	file.stats = inside(&r, SC_JSON_ARRAY);
	file.hashed = next(&(struct reader){ r.walk, r.rc }, &value);
	if (file.hashed)
		require(&rc,
			sc_hex_decode(file.sha256, SC_STORE_SHA256, inside(&r, SC_JSON_STRING)));
	file.schema = next(&(struct reader){ r.walk, r.rc }, &value) ? natural(&r)
								     : s->schema_count - 1;
	file.complete = (next(&r, &value) && value.kind == SC_JSON_TRUE) || is_dense(&file);
	if (next(&(struct reader){ r.walk, r.rc }, &value))
		file.all_null = inside(&r, SC_JSON_ARRAY);
	require(&rc, file.schema < s->schema_count);
	require(&rc, name.kind == SC_ICEBERG_DATA && file.first <= file.last &&
			     file.last <= INT64_MAX && file.rows <= file.last - file.first + 1);
	require(&rc, !s->file_count || file.first > s->files[s->file_count - 1].last);
	require(&rc, sort_id < s->sort_count && file.sequence <= s->version);
	if (rc == 0)
		rc = SC_ARRAY_RESERVE(s->files, s->file_cap, s->file_count + 1);
	if (rc == 0) {
		file.sort = s->sorts[sort_id];
		s->files[s->file_count++] = file;
	}
	return rc;
}

/* How TEXT must begin, up to the end of the checksum of all that follows. */
static struct sc_span beginning(struct sc_span text, char buffer[CHECKSUM_END + 1])
{
	struct sc_span rest = sc_span_skip(text, text.len < CHECKSUM_END ? text.len : CHECKSUM_END);

	snprintf(buffer, CHECKSUM_END + 1, CHECKSUM_START "%016" PRIx64,
		 (uint64_t)XXH3_64bits(rest.data, rest.len));
	return sc_span_str(buffer);
}

int sc_iceberg_state_parse(struct sc_iceberg_state *s)
{
	struct sc_span rest = sc_bytes_span(&s->text);
	struct sc_json header, inferred = { 0 };
	char buffer[CHECKSUM_END + 1];
	uint64_t files;
	int rc = 0;

	s->has_checksum = !sc_span_starts(rest, SC_SPAN("{\"sc_table\":"));
	if (s->has_checksum && !sc_span_starts(rest, beginning(rest, buffer)))
		return SC_E_DATA;
	if (!rest.len || sc_json_scan(sc_span_split(&rest, '\n'), &header, NULL) < 0 ||
	    !sc_json_get_u64(&header, "sc_table", &s->format) || !s->format ||
	    s->format > SC_ICEBERG_FORMAT_INFERRED ||
	    !sc_json_get_u64(&header, "version", &s->version) || s->version >= INT64_MAX ||
	    !sc_json_get_u64(&header, "time_ms", &s->time_ms) ||
	    !sc_json_get_u64(&header, "last_column_id", &s->last_column_id) ||
	    !sc_json_get_u64(&header, "sort_order", &s->sort_id) ||
	    !sc_json_get_u64(&header, "files", &files) ||
	    !sc_json_get_text(&header, "uuid", s->uuid, sizeof(s->uuid)) ||
	    !sc_json_get_text(&header, "stream_id", s->stream_id, sizeof(s->stream_id)) ||
	    !sc_json_get_text(&header, "location", s->location, sizeof(s->location)))
		return SC_E_DATA;
	if (s->format == SC_ICEBERG_FORMAT_INFERRED)
		require(&rc, sc_json_get_kind(&header, "inferred", SC_JSON_ARRAY, &inferred));
	s->inferred = inferred.text;
	parse_digest(member(&header, "manifest", &rc), &s->manifest);
	parse_digest(member(&header, "manifest_list", &rc), &s->manifest_list);
	parse_schemas(member(&header, "schemas", &rc), s);
	parse_sorts(member(&header, "sort_orders", &rc), s);
	parse_snapshots(member(&header, "snapshots", &rc), s);
	while (rc == 0 && rest.len)
		rc = parse_file(sc_span_split(&rest, '\n'), s);
	require(&rc, s->snapshot_count && s->sort_id < s->sort_count && s->file_count == files);
	return rc;
}

size_t sc_iceberg_sort_id(const struct sc_iceberg_state *s, const struct sc_iceberg_sort *sort)
{
	size_t id = 0;

	while (id < s->sort_count && memcmp(&s->sorts[id], sort, sizeof(*sort)))
		id++;
	return id;
}

static void write_digest(struct sc_jsonw *w, const char *key,
			 const struct sc_iceberg_digest *digest)
{
	char hex[2 * SC_STORE_SHA256 + 1];

	sc_hex_encode(hex, digest->sha256, SC_STORE_SHA256);
	sc_jsonw_array(w, key);
	sc_jsonw_u64(w, NULL, digest->size);
	sc_jsonw_str(w, NULL, hex);
	sc_jsonw_end(w);
}

static int write_header(struct sc_jsonw *w, const struct sc_iceberg_state *s)
{
	sc_jsonw_object(w, NULL);
	sc_jsonw_str(w, "checksum", "0000000000000000");
	sc_jsonw_u64(w, "sc_table", s->format);
	sc_jsonw_u64(w, "version", s->version);
	sc_jsonw_u64(w, "time_ms", s->time_ms);
	sc_jsonw_u64(w, "last_column_id", s->last_column_id);
	sc_jsonw_u64(w, "sort_order", s->sort_id);
	sc_jsonw_u64(w, "files", s->file_count);
	sc_jsonw_str(w, "uuid", s->uuid);
	sc_jsonw_str(w, "stream_id", s->stream_id);
	sc_jsonw_str(w, "location", s->location);
	write_digest(w, "manifest", &s->manifest);
	write_digest(w, "manifest_list", &s->manifest_list);
	if (s->inferred.len)
		sc_jsonw_raw(w, "inferred", s->inferred);
	sc_jsonw_array(w, "schemas");
	for (size_t i = 0; i < s->schema_count; i++)
		sc_jsonw_raw(w, NULL, s->schemas[i]);
	sc_jsonw_end(w);
	sc_jsonw_array(w, "sort_orders");
	for (size_t i = 0; i < s->sort_count; i++) {
		sc_jsonw_array(w, NULL);
		for (size_t k = 0; k < SC_ICEBERG_SORT_MAX && s->sorts[i].ids[k]; k++)
			sc_jsonw_i64(w, NULL, s->sorts[i].ids[k]);
		sc_jsonw_end(w);
	}
	sc_jsonw_end(w);
	sc_jsonw_array(w, "snapshots");
	for (size_t i = 0; i < s->snapshot_count; i++) {
		sc_jsonw_array(w, NULL);
		sc_jsonw_u64(w, NULL, s->snapshots[i].id);
		sc_jsonw_u64(w, NULL, s->snapshots[i].parent);
		sc_jsonw_u64(w, NULL, s->snapshots[i].sequence);
		sc_jsonw_u64(w, NULL, s->snapshots[i].time_ms);
		sc_jsonw_u64(w, NULL, s->snapshots[i].schema);
		sc_jsonw_raw(w, NULL, s->snapshots[i].summary);
		sc_jsonw_end(w);
	}
	return sc_jsonw_finish_line(w);
}

int sc_iceberg_state_write(const struct sc_iceberg_state *s, struct sc_bytes *out)
{
	struct sc_jsonw w = sc_jsonw_bytes(out);
	char buffer[CHECKSUM_END + 1];
	int rc = write_header(&w, s);

	for (size_t i = 0; rc == 0 && i < s->file_count; i++) {
		const struct sc_iceberg_file *file = &s->files[i];
		char hex[2 * SC_STORE_SHA256 + 1];

		sc_jsonw_array(&w, NULL);
		sc_jsonw_str(&w, NULL, file->name);
		sc_jsonw_u64(&w, NULL, file->rows);
		sc_jsonw_u64(&w, NULL, file->size);
		sc_jsonw_i64(&w, NULL, file->min_us);
		sc_jsonw_i64(&w, NULL, file->max_us);
		sc_jsonw_i64(&w, NULL, file->written_us);
		sc_jsonw_u64(&w, NULL, sc_iceberg_sort_id(s, &file->sort));
		sc_jsonw_u64(&w, NULL, file->snapshot);
		sc_jsonw_u64(&w, NULL, file->sequence);
		sc_jsonw_array(&w, NULL);
		if (file->stats.len)
			sc_jsonw_raw(&w, NULL, file->stats);
		sc_jsonw_end(&w);
		sc_hex_encode(hex, file->sha256, SC_STORE_SHA256);
		if (file->hashed) {
			sc_jsonw_str(&w, NULL, hex);
			sc_jsonw_u64(&w, NULL, file->schema);
			if (file->all_null.len || (file->complete && !is_dense(file)))
				sc_jsonw_bool(&w, NULL, file->complete);
			if (file->all_null.len) {
				sc_jsonw_array(&w, NULL);
				sc_jsonw_raw(&w, NULL, file->all_null);
				sc_jsonw_end(&w);
			}
		}
		rc = sc_jsonw_finish_line(&w);
	}
	if (rc == 0)
		memcpy(out->data, beginning(sc_bytes_span(out), buffer).data, CHECKSUM_END);
	return rc;
}

void sc_iceberg_state_done(struct sc_iceberg_state *s)
{
	sc_bytes_done(&s->text);
	free(s->schemas);
	free(s->sorts);
	free(s->files);
	memset(s, 0, sizeof(*s));
}
