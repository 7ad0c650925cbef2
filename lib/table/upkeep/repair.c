/* repair.c: finding and replacing damaged files of a table. All of them can be derived again. */
#include "json/scan.h"
#include "table/upkeep/upkeep_internal.h"

static bool find_field(const struct sc_iceberg_view *view, int id, struct sc_json *ret_field)
{
	struct sc_json_walk walk;
	int64_t found;

	sc_json_walk_init(&walk, &(struct sc_json){ .kind = SC_JSON_ARRAY, .text = view->fields });
	while (sc_json_walk_next(&walk, NULL, ret_field))
		if (sc_json_get_i64(ret_field, "id", &found) && found == id)
			return true;
	return false;
}

static void derive_settings(const struct sc_iceberg_view *view, struct sc_tables_settings *settings)
{
	char *names = settings->sort_by;
	struct sc_json field;
	size_t used = 0;

	snprintf(settings->build, sizeof(settings->build), "%s", SC_UPKEEP_UNKNOWN_BUILD);
	settings->times = find_field(view, SC_COLUMNS_TIME_ID, &field);
	settings->infer = view->inferred.len;
	for (size_t i = 0; i < SC_ICEBERG_SORT_MAX && used + 2 < SC_TABLES_SORT_SIZE &&
			   find_field(view, view->sort.ids[i], &field);
	     i++) {
		if (i)
			names[used++] = ',';
		sc_json_get_text(&field, "name", names + used, SC_TABLES_SORT_SIZE - used);
		used = strlen(names);
	}
}

int sc_upkeep_read_record(const struct sc_log *log, struct sc_tables_record *record,
			  struct sc_err *damage, struct sc_err *err)
{
	struct sc_iceberg_options options = { .stream_id = sc_log_stream_id(log) };
	struct sc_iceberg *table = NULL;
	struct sc_store *store = NULL;
	char path[PATH_MAX];
	int rc = sc_tables_record_read(log, record, err);

	sc_err_clear(damage);
	if (rc != 0 && rc != SC_E_DATA)
		return rc;
	if (sc_upkeep_has_file(log, SC_UPKEEP_HINT) &&
	    sc_upkeep_open_store(sc_log_path(log), &store, NULL) == 0 &&
	    sc_iceberg_open(store, &options, &table, NULL) == 0 &&
	    sc_iceberg_view(table)->version) {
		derive_settings(sc_iceberg_view(table), &record->settings);
		sc_upkeep_path(log, path, SC_TABLES_RECORD);
		sc_err_set(damage, SC_E_DATA, "cannot use", "it is %s", rc ? "damaged" : "missing");
		sc_err_on(damage, "file", path);
		rc = 1;
	} else if (rc == SC_E_DATA) {
		sc_err_next(err, "remove it and run sc-seal --table");
	}
	sc_iceberg_close(table);
	sc_store_close(store);
	return rc;
}

int sc_upkeep_fetch_record(const struct sc_log *log, struct sc_archive *archive, struct sc_err *err)
{
	struct sc_tables_record record;
	struct sc_archive_state state;
	struct sc_err damage, ignored; /* the table's update reports what remains */
	int rc = sc_upkeep_read_record(log, &record, &damage, &ignored);
	bool is_missing;

	/* Only the archive's owner has to have a table if the archive does. */
	state = sc_archive_state(archive);
	is_missing = rc == 0 && !state.observed;
	if (!is_missing && rc != SC_E_DATA)
		return 0;
	rc = sc_archive_get_table_settings(archive, &record.settings, err);
	if (rc != 1)
		return rc;
	rc = sc_tables_record_write(log, &record, err);
	return rc < 0 ? rc : 1;
}

bool sc_upkeep_verifies(const struct sc_upkeep *u, const struct sc_upkeep_side *side,
			const struct sc_iceberg_file *file)
{
	return u->job->check_archive ||
	       sc_upkeep_scrubs(side->scrub, side->summary.first, file ? file->first : 0);
}

void sc_upkeep_repaired(struct sc_upkeep_side *side, const struct sc_err *damage, uint64_t first,
			uint64_t last)
{
	if (!side->steps[SC_UPKEEP_REPAIR].done)
		*side->repaired = *damage;
	sc_err_next(side->repaired, side->steps[SC_UPKEEP_REPAIR].done
					    ? "repaired it, and further files of the table"
					    : "repaired it");
	sc_upkeep_note(&side->steps[SC_UPKEEP_REPAIR], first, last);
}

/* If some of its rows have no intact copy, the others are converted without them. */
static int replace(struct sc_upkeep *u, struct sc_upkeep_side *side, struct sc_iceberg_file file,
		   const struct sc_err *damage, struct sc_err *err)
{
	struct sc_iceberg_change drop = { .drop = &file, .drop_count = 1 };
	int rc;

	file.castable = false;
	rc = sc_upkeep_renew(u, side, &file, err);
	if (rc == SC_E_DATA)
		rc = sc_iceberg_commit(side->table, &drop, err);
	if (rc == 0)
		sc_upkeep_repaired(side, damage,
				   file.first > side->summary.first ? file.first
								    : side->summary.first,
				   file.last);
	return rc;
}

/* A stored file can span lost rows. A file whose rows cannot be counted is kept. */
static int count_rows(struct sc_upkeep *u, struct sc_upkeep_side *side, size_t index,
		      struct sc_err *err)
{
	const struct sc_iceberg_view *view = sc_iceberg_view(side->table);
	const struct sc_iceberg_file *file = &view->files[index];
	struct sc_history *history = NULL;
	struct sc_err why;
	int rc = sc_history_open(sc_upkeep_place(u, side, file), SC_HISTORY_NOTED, u->job->store,
				 &history, &why);

	if (rc == 0)
		rc = sc_rows_is_complete(history, file, &why);
	sc_history_close(history);
	if (rc == 1)
		sc_iceberg_mark_complete(side->table, index);
	if (rc != 0)
		return 0;
	sc_err_set(&why, SC_E_DATA, "cannot use", "%s lacks rows", file->name);
	sc_err_on(&why, "table", view->location);
	return replace(u, side, *file, &why, err);
}

static int repair_file(struct sc_upkeep *u, struct sc_upkeep_side *side, size_t index,
		       struct sc_err *err)
{
	struct sc_iceberg_file file = sc_iceberg_view(side->table)->files[index];
	bool contents = sc_upkeep_verifies(u, side, &file);
	int rc = side->archive && !contents
			 ? 0
			 : sc_iceberg_verify_file(side->table, &file, contents, err);

	if (rc == SC_E_DATA) {
		struct sc_err damage = *err;

		return replace(u, side, file, &damage, err);
	}
	if (rc < 0 || (file.complete && (file.hashed || !contents)))
		return rc;
	/* The count cannot be recorded without a checksum, nor taken for expired rows. */
	if (file.hashed && file.first >= side->summary.first)
		return count_rows(u, side, index, err);
	file.castable = true;
	return sc_upkeep_renew(u, side, &file, err);
}

int sc_upkeep_repair_files(struct sc_upkeep *u, struct sc_upkeep_side *side, struct sc_err *err)
{
	const struct sc_iceberg_view *view = sc_iceberg_view(side->table);
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < view->file_count;) {
		uint64_t next = view->files[i].last + 1;

		rc = repair_file(u, side, i, err);
		view = sc_iceberg_view(side->table);
		i = sc_upkeep_file_at(view, next);
	}
	return rc < 0 ? rc : sc_iceberg_commit(side->table, &(struct sc_iceberg_change){ 0 }, err);
}
