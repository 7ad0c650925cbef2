/* table_record.c: reading and writing LOG/table.json. */
#include "log/seal/table_record.h"

#include "base/file.h"
#include "log/format/meta.h"
#include "log/log_internal.h"
#include "log/stored.h"

#define FORMAT 1
#define AT(member) offsetof(struct sc_tables_summary, member)

static const struct {
	const char *name;
	size_t at;
} numbers[] = {
	{ "first", AT(first) },
	{ "next", AT(next) },
	{ "offsets", AT(offsets) },
	{ "unreadable", AT(unreadable) },
	{ "schema_version", AT(schema_version) },
	{ "files", AT(files) },
	{ "rows", AT(rows) },
	{ "bytes", AT(bytes) },
	{ "size_percent", AT(size_percent) },
	{ "list_percent", AT(list_percent) },
	{ "due_us", AT(due_us) },
};

static void parse_summary(const struct sc_json *root, const char *key, struct sc_tables_summary *s)
{
	struct sc_json object;

	if (!sc_json_get(root, key, &object))
		return;
	sc_json_get_text(&object, "location", s->location, sizeof(s->location));
	sc_json_get_text(&object, "identity", s->identity, sizeof(s->identity));
	for (size_t i = 0; i < SC_COUNT(numbers); i++)
		sc_json_get_u64(&object, numbers[i].name, (void *)((char *)s + numbers[i].at));
	s->streamcast = sc_json_get_true(&object, "streamcast");
}

int sc_tables_record_parse(struct sc_span text, const char *stream_id,
			   struct sc_tables_record *record)
{
	struct sc_tables_settings s;
	struct sc_json root;
	uint64_t format;
	char id[40];

	if (sc_json_scan(text, &root, NULL) < 0 || !sc_meta_is_intact(text, &root) ||
	    !sc_json_get_u64(&root, "format", &format) || format != FORMAT ||
	    !sc_meta_text(&root, "stream_id", id, sizeof(id)) ||
	    !sc_meta_text(&root, "build", s.build, sizeof(s.build)) ||
	    !sc_json_get_text(&root, "sort_by", s.sort_by, sizeof(s.sort_by)))
		return SC_E_DATA;
	if (strcmp(id, stream_id) != 0)
		return 0; /* left by an earlier log in this directory */
	s.times = sc_json_get_true(&root, "times");
	s.infer = sc_json_get_true(&root, "infer");
	s.unchecked = !sc_meta_has_checksum(&root);
	record->settings = s;
	parse_summary(&root, "local", &record->local);
	parse_summary(&root, "archive", &record->archive);
	return 1;
}

int sc_tables_record_read(const struct sc_log *log, struct sc_tables_record *record,
			  struct sc_err *err)
{
	char path[PATH_MAX];
	struct sc_bytes text;
	int rc;

	memset(record, 0, sizeof(*record));
	sc_log_file(log, path, SC_TABLES_RECORD);
	sc_bytes_init(&text, SC_TABLES_RECORD_MAX);
	rc = sc_stored_read(log->path, SC_TABLES_RECORD, NULL, &text, err);
	if (rc == SC_STORED_DAMAGED)
		rc = SC_E_DATA;
	else if (rc == SC_STORED_VALID)
		rc = sc_tables_record_parse(sc_bytes_span(&text), sc_log_stream_id(log), record);
	sc_bytes_done(&text);
	if (rc == SC_E_DATA) {
		sc_err_set(err, rc, "cannot read", "it is not a valid table record");
		sc_err_on(err, "file", path);
		sc_err_next(err, "run sc-seal");
	}
	return rc;
}

static void put_summary(struct sc_jsonw *w, const char *key, const struct sc_tables_summary *s)
{
	if (!s->location[0])
		return;
	sc_jsonw_object(sc_jsonw_newline(w), key);
	sc_jsonw_str(w, "location", s->location);
	sc_jsonw_str(w, "identity", s->identity);
	for (size_t i = 0; i < SC_COUNT(numbers); i++) {
		const uint64_t *value = (const void *)((const char *)s + numbers[i].at);

		sc_jsonw_u64(w, numbers[i].name, *value);
	}
	sc_jsonw_bool(w, "streamcast", s->streamcast);
	sc_jsonw_end(w);
}

int sc_tables_record_format(const struct sc_log *log, const struct sc_tables_record *record,
			    struct sc_bytes *out)
{
	struct sc_jsonw w = sc_meta_begin(out, FORMAT, sc_log_stream_id(log));

	sc_jsonw_str(sc_jsonw_newline(&w), "build", record->settings.build);
	sc_jsonw_str(&w, "sort_by", record->settings.sort_by);
	sc_jsonw_bool(&w, "times", record->settings.times);
	if (record->settings.infer)
		sc_jsonw_bool(&w, "infer", true);
	put_summary(&w, "local", &record->local);
	put_summary(&w, "archive", &record->archive);
	sc_meta_put_checksum(&w, out);
	return sc_jsonw_finish_line(&w);
}

int sc_tables_record_write(const struct sc_log *log, const struct sc_tables_record *record,
			   struct sc_err *err)
{
	char path[PATH_MAX];
	struct sc_bytes text;
	int rc;

	sc_log_file(log, path, SC_TABLES_RECORD);
	sc_replace_sweep(path);
	sc_bytes_init(&text, SC_TABLES_RECORD_MAX);
	rc = sc_tables_record_format(log, record, &text) < 0
		     ? sc_err_nomem(err, "cannot record the table")
		     : sc_log_replace_file(log, path, sc_bytes_span(&text), err);
	sc_bytes_done(&text);
	return rc;
}

static void describe(struct sc_jsonw *w, const char *key, const struct sc_tables_summary *s)
{
	if (!s->location[0]) {
		sc_jsonw_null(w, key);
		return;
	}
	sc_jsonw_object(w, key);
	sc_jsonw_str(w, "location", s->location);
	sc_jsonw_u64(w, "files", s->files);
	sc_jsonw_u64(w, "rows", s->rows);
	sc_jsonw_u64(w, "bytes", s->bytes);
	sc_jsonw_u64(w, "next", s->next);
	sc_jsonw_end(w);
}

void sc_tables_record_describe(const struct sc_tables_record *record, struct sc_jsonw *w)
{
	describe(w, "local", &record->local);
	describe(w, "archive", &record->archive);
}
