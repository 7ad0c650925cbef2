/* iceberg/metadata.c: vN.metadata.json, generated from the file list. */
#include "iceberg/iceberg_internal.h"

void sc_iceberg_schema_write(struct sc_jsonw *w, const struct sc_iceberg_state *s, size_t id)
{
	sc_jsonw_object(w, NULL);
	sc_jsonw_str(w, "type", "struct");
	sc_jsonw_u64(w, "schema-id", id);
	sc_jsonw_raw(w, "fields", s->schemas[id]);
	sc_jsonw_end(w);
}

static void write_sort(struct sc_jsonw *w, const struct sc_iceberg_sort *sort, size_t id)
{
	sc_jsonw_object(w, NULL);
	sc_jsonw_u64(w, "order-id", id);
	sc_jsonw_array(w, "fields");
	for (size_t i = 0; i < SC_ICEBERG_SORT_MAX && sort->ids[i]; i++) {
		sc_jsonw_object(w, NULL);
		sc_jsonw_i64(w, "source-id", sort->ids[i]);
		sc_jsonw_str(w, "transform", "identity");
		sc_jsonw_str(w, "direction", "asc");
		sc_jsonw_str(w, "null-order", "nulls-last");
		sc_jsonw_end(w);
	}
	sc_jsonw_end(w);
	sc_jsonw_end(w);
}

static void write_snapshot(struct sc_jsonw *w, const struct sc_iceberg_snapshot *snapshot,
			   const char *location)
{
	struct sc_iceberg_name list = sc_iceberg_name(SC_ICEBERG_MANIFEST_LIST, snapshot->sequence,
						      snapshot->id);
	char uri[SC_STORE_URL_SIZE + SC_ICEBERG_NAME_SIZE];

	snprintf(uri, sizeof(uri), "%s/%s", location, list.text);
	sc_jsonw_object(w, NULL);
	sc_jsonw_u64(w, "snapshot-id", snapshot->id);
	if (snapshot->parent)
		sc_jsonw_u64(w, "parent-snapshot-id", snapshot->parent);
	sc_jsonw_u64(w, "sequence-number", snapshot->sequence);
	sc_jsonw_u64(w, "timestamp-ms", snapshot->time_ms);
	sc_jsonw_u64(w, "schema-id", snapshot->schema);
	sc_jsonw_str(w, "manifest-list", uri);
	sc_jsonw_raw(w, "summary", snapshot->summary);
	sc_jsonw_end(w);
}

int sc_iceberg_metadata_write(const struct sc_iceberg_state *s, struct sc_bytes *out)
{
	const struct sc_iceberg_snapshot *current = &s->snapshots[s->snapshot_count - 1];
	struct sc_iceberg_name list = sc_iceberg_name(SC_ICEBERG_FILE_LIST, s->version, s->id);
	struct sc_jsonw w = sc_jsonw_bytes(out);
	char format[20];

	sc_jsonw_object(&w, NULL);
	sc_jsonw_u64(&w, "format-version", 2);
	sc_jsonw_str(&w, "table-uuid", s->uuid);
	sc_jsonw_str(&w, "location", s->location);
	sc_jsonw_object(&w, "properties");
	sc_jsonw_span(&w, "sc.format", sc_span(format, sc_u64_digits(format, s->format)));
	sc_jsonw_str(&w, "sc.file-list", list.text);
	sc_jsonw_str(&w, "gc.enabled", "false"); /* other engines would take the log for orphans */
	sc_jsonw_end(&w);
	sc_jsonw_u64(&w, "last-sequence-number", current->sequence);
	sc_jsonw_u64(&w, "last-updated-ms", s->time_ms);
	sc_jsonw_u64(&w, "last-column-id", s->last_column_id);
	sc_jsonw_u64(&w, "current-schema-id", s->schema_count - 1);
	sc_jsonw_array(&w, "schemas");
	for (size_t i = 0; i < s->schema_count; i++)
		sc_iceberg_schema_write(&w, s, i);
	sc_jsonw_end(&w);
	sc_jsonw_u64(&w, "default-spec-id", 0);
	sc_jsonw_raw(&w, "partition-specs", SC_SPAN("[{\"spec-id\":0,\"fields\":[]}]"));
	sc_jsonw_u64(&w, "last-partition-id", 999); /* these ids start at 1000 */
	sc_jsonw_u64(&w, "default-sort-order-id", s->sort_id);
	sc_jsonw_array(&w, "sort-orders");
	for (size_t i = 0; i < s->sort_count; i++)
		write_sort(&w, &s->sorts[i], i);
	sc_jsonw_end(&w);
	sc_jsonw_u64(&w, "current-snapshot-id", current->id);
	sc_jsonw_object(&w, "refs");
	sc_jsonw_object(&w, "main");
	sc_jsonw_u64(&w, "snapshot-id", current->id);
	sc_jsonw_str(&w, "type", "branch");
	sc_jsonw_end(&w);
	sc_jsonw_end(&w);
	sc_jsonw_array(&w, "snapshots");
	for (size_t i = 0; i < s->snapshot_count; i++)
		write_snapshot(&w, &s->snapshots[i], s->location);
	sc_jsonw_end(&w);
	sc_jsonw_array(&w, "snapshot-log");
	for (size_t i = 0; i < s->snapshot_count; i++) {
		sc_jsonw_object(&w, NULL);
		sc_jsonw_u64(&w, "snapshot-id", s->snapshots[i].id);
		sc_jsonw_u64(&w, "timestamp-ms", s->snapshots[i].time_ms);
		sc_jsonw_end(&w);
	}
	sc_jsonw_end(&w);
	sc_jsonw_array(&w, "metadata-log");
	return sc_jsonw_finish_line(&w);
}

int sc_iceberg_metadata_parse(struct sc_span text, uint64_t *ret_format,
			      struct sc_iceberg_name *ret_list)
{
	struct sc_json root, properties;
	char value[SC_ICEBERG_NAME_SIZE];

	*ret_format = 0;
	if (sc_json_scan(text, &root, NULL) < 0)
		return SC_E_DATA;
	if (!sc_json_get(&root, "properties", &properties) ||
	    !sc_json_get_text(&properties, "sc.format", value, sizeof(value)) ||
	    !sc_u64_parse(sc_span_str(value), ret_format) || !*ret_format ||
	    *ret_format > SC_ICEBERG_FORMAT_INFERRED)
		return SC_E_CONFIG;
	sc_json_get_text(&properties, "sc.file-list", value, sizeof(value));
	*ret_list = sc_iceberg_name_parse(value);
	return ret_list->kind == SC_ICEBERG_FILE_LIST ? 0 : SC_E_DATA;
}
