/* verify.c: comparing the local table with the segments. */
#include <unistd.h>

#include "base/plural.h"
#include "table/upkeep/upkeep_internal.h"

static int compare_values(struct sc_history *history, struct sc_iceberg *table, bool times,
			  uint64_t from, uint64_t end, void (*warn)(const struct sc_err *err),
			  struct sc_err *err)
{
	const struct sc_iceberg_view *view = sc_iceberg_view(table);
	struct sc_log *log = sc_history_log(history);
	struct sc_rows source = { .place = sc_log_path(log), .archive = SC_HISTORY_NONE };
	struct sc_columns *columns = NULL;
	struct sc_parquet *parquet = NULL;
	struct sc_err skipped = { 0 };
	int rc = sc_columns_read(history, times, &columns, err);

	if (rc == 0 && view->inferred.len)
		rc = sc_columns_infer(columns, view->inferred, sc_log_path(log), err);
	source.columns = columns;
	if (rc == 0)
		rc = sc_iceberg_mark_outdated(table, columns->fields, columns->count, err);
	if (rc == 0)
		rc = sc_parquet_open(&source, NULL, &parquet, err);
	for (size_t i = 0; rc == 0 && i < view->file_count;) {
		const struct sc_iceberg_file *file = &view->files[i];
		uint64_t first = file->first > from ? file->first : from;
		uint64_t next = file->last < end ? file->last + 1 : end;
		struct sc_log_state state;
		char path[PATH_MAX];

		sc_upkeep_path(log, path, file->name);
		if (first < next && !sc_iceberg_has_current_values(file))
			sc_err_set(&skipped, SC_E_PARTIAL,
				   "cannot check all values in the table of",
				   "a column's type has changed since its last update");
		else if (first < next)
			rc = sc_parquet_verify(parquet, path, first, next, err);
		if (rc == SC_E_REFUSED && sc_log_state(log, &state, err) == 0 &&
		    state.first_offset > first) {
			from = state.first_offset; /* retention is ahead of the table */
			rc = 0;
		} else {
			i++;
		}
	}
	if (skipped.code) {
		sc_err_on(&skipped, "log", sc_log_path(log));
		sc_err_next(&skipped, "run sc-seal");
		warn(&skipped);
	}
	sc_parquet_close(parquet);
	sc_columns_free(columns);
	return rc;
}

/* The log must have no row between two files. */
static int check_gaps(struct sc_log *log, const struct sc_iceberg_view *view, uint64_t from,
		      uint64_t end, struct sc_err *err)
{
	for (size_t i = 1; i < view->file_count; i++) {
		uint64_t first = view->files[i - 1].last >= from ? view->files[i - 1].last + 1
								 : from;
		uint64_t next = view->files[i].first < end ? view->files[i].first : end;
		struct sc_reader *reader = NULL;
		struct sc_run run;
		bool missing = first < next && sc_reader_open(log, first, &reader, err) == 0 &&
			       sc_reader_next(reader, 1, &run, err) == 1 && run.first < next;

		sc_reader_close(reader);
		if (missing) {
			sc_err_set(err, SC_E_DATA, "cannot verify the table of", "it lacks %s",
				   SC_NUMBERED("row", first, next - 1));
			return sc_err_on(err, "log", sc_log_path(log));
		}
	}
	return 0;
}

/* This needs no DuckDB, and also covers the statistics by which readers skip row groups. */
static int check_sums(struct sc_iceberg *table, uint64_t from, uint64_t end, struct sc_err *err)
{
	const struct sc_iceberg_view *view = sc_iceberg_view(table);
	int rc = sc_iceberg_verify(table, true, err);

	for (size_t i = 0; rc == 0 && i < view->file_count; i++)
		if (view->files[i].last >= from && view->files[i].first < end)
			rc = sc_iceberg_verify_file(table, &view->files[i], true, err);
	return rc;
}

static int check(struct sc_history *history, struct sc_iceberg *table,
		 const struct sc_tables_record *record, uint64_t from, uint64_t end,
		 void (*warn)(const struct sc_err *err), struct sc_err *err)
{
	const struct sc_iceberg_view *view = sc_iceberg_view(table);
	struct sc_log *log = sc_history_log(history);
	struct sc_log_state state;
	struct sc_err warning;
	int rc = sc_log_state(log, &state, err);

	if (rc < 0)
		return rc;
	if (view->end > state.next_offset) {
		sc_err_set(err, SC_E_DATA, "cannot verify the table of",
			   "it has rows up to offset %llu, after the log's end",
			   (unsigned long long)view->end - 1);
		return sc_err_on(err, "log", sc_log_path(log));
	}
	if (view->version ? view->moved : record->local.location[0]) {
		sc_err_set(&warning, SC_E_PARTIAL, "other engines cannot read the table of",
			   "it was %s", view->version ? "moved" : "deleted");
		sc_err_on(&warning, "log", sc_log_path(log));
		sc_err_next(&warning, "run sc-seal");
		warn(&warning);
	}
	rc = check_gaps(log, view, from > state.first_offset ? from : state.first_offset, end, err);
	if (rc < 0 || !view->file_count)
		return rc;
	if (sc_duckdb_load(&warning) == 0)
		return compare_values(history, table, record->settings.times, from, end, warn, err);
	snprintf(warning.tried, sizeof(warning.tried),
		 "the table's values were not checked: cannot load%s",
		 warning.object[0] ? "" : " DuckDB");
	warn(&warning);
	return 0;
}

int sc_upkeep_verify(const char *path, uint64_t from, uint64_t end,
		     void (*warn)(const struct sc_err *err), struct sc_err *err)
{
	struct sc_history *history = NULL;
	struct sc_iceberg *table = NULL;
	struct sc_store *store = NULL;
	struct sc_tables_record record;
	char file[PATH_MAX];
	int rc;

	snprintf(file, sizeof(file), "%s/" SC_TABLES_RECORD, path);
	if (access(file, F_OK) < 0)
		return 0; /* without opening the log, which can rebuild its index */
	rc = sc_history_open(path, SC_HISTORY_NONE, NULL, &history, err);
	if (rc < 0)
		return rc;
	rc = sc_tables_record_read(sc_history_log(history), &record, err);
	if (rc == 1) {
		struct sc_iceberg_options options = { .stream_id = sc_log_stream_id(
							      sc_history_log(history)) };

		rc = sc_upkeep_open_store(path, &store, err);
		if (rc == 0)
			rc = sc_iceberg_open(store, &options, &table, err);
		if (rc == 0)
			rc = check_sums(table, from, end, err);
		if (rc == 0 &&
		    (rc = check(history, table, &record, from, end, warn, err)) == SC_E_DATA)
			sc_err_next(err, "the log itself is intact; run sc-seal --rebuild-table");
	}
	sc_iceberg_close(table);
	sc_store_close(store);
	sc_history_close(history);
	return rc;
}
