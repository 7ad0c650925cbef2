/* view.c: one input as a view: its Parquet files, and the table function for all other rows. */
#include <inttypes.h>
#include <stdio.h>
#include <unistd.h>

#include "archive/archive_url.h"
#include "log/directory.h"
#include "sql/sql_internal.h"
#include "sql/token.h"
#include "table/chunk.h"
#include "table/parquet.h"

#define ATTEMPTS 8
#define SLICE_OFFSETS 500000 /* a scan uses one thread, so longer ranges are divided */
#define SLICES_MAX 8
#define WIDE_FIELDS 200 /* 2,048 such rows, as JSON, fill a thread's share of the memory */

static int open_history(struct sc_sql_view *view, const char *location, struct sc_err *err)
{
	const struct sc_sql_options *o = view->sql->options;
	struct sc_rows *rows = &view->rows;
	bool is_archive = sc_log_is_archive(location);
	int rc = 0;

	rows->place = location;
	rows->archive = o->archive;
	rows->settings = &o->store;
	rows->parallel = !o->threads;
	if (is_archive && o->archive && o->input_count == 1)
		return sc_opt_clash(err, SC_SQL_TRIED, "the operand is already an archive",
				    "omit --archive, or specify a log");
	if (is_archive)
		rc = sc_store_locate(&rows->place, view->url, err);
	else if (o->archive && *o->archive)
		rc = sc_store_locate(&rows->archive, view->url, err);
	if (rc == 0)
		rc = sc_history_open(rows->place, rows->archive, &o->store, &view->history, err);
	if (rc == SC_E_NOLOG && sc_err_has_cause(err, SC_CAUSE_NO_LOG))
		sc_err_next(err, "specify a log's directory, or its archive as DIR/NAME or "
				 "s3://BUCKET/PREFIX/NAME");
	return rc;
}

/* An append between finding the start of --last and fixing the end would add rows. */
static int select_range(struct sc_sql_view *view, struct sc_err *err)
{
	const struct sc_selection *rows = &view->sql->options->rows;
	uint64_t first, next;
	int rc, attempts = 0;

	do {
		rc = sc_history_bounds(view->history, &first, &next, err);
		if (rc == 0)
			rc = sc_history_select(view->history, rows, false, &view->from, &view->end,
					       err);
	} while (rc == 0 && rows->last && view->end > next && ++attempts < ATTEMPTS);
	return rc;
}

/* Refuses expired and lost rows early. A segment that a file replaces may be offline. */
static int check_range(struct sc_sql_view *view, struct sc_err *err)
{
	uint64_t from = view->from;

	for (size_t i = 0; i < view->part_count && view->parts[i].from == from; i++)
		from = view->parts[i].end;
	if (view->part_count && from == view->end)
		return 0;
	return sc_history_begin(view->history, from, view->end, err);
}

static int open_rows(struct sc_sql *sql, size_t index, struct sc_err *err)
{
	struct sc_sql_view *view = &sql->views[index];
	int rc;

	*view = (struct sc_sql_view){ .sql = sql, .name = sql->options->inputs[index].name };
	snprintf(view->function, sizeof(view->function), "sc_rows_%zu", index + 1);
	rc = open_history(view, sql->options->inputs[index].location, err);
	if (rc == 0)
		rc = select_range(view, err);
	if (rc == 0)
		rc = sc_columns_read(view->history, true, &view->columns, err);
	if (rc == 0)
		rc = sc_sql_parts_find(view, err);
	if (rc == 0)
		rc = sc_sql_parts_hold(view, err);
	return rc < 0 ? rc : check_range(view, err);
}

/* DuckDB turns a whole struct into JSON to extract one member with ->>, whatever its size in a file. */
static bool may_expand_to_json(const struct sc_sql_view *view)
{
	if (!sc_sql_contains(sc_span_str(view->sql->script), "-> json"))
		return false;
	for (size_t i = 0; i < view->columns->count; i++)
		if (sc_chunk_width(&view->columns->fields[i]) > WIDE_FIELDS)
			return true;
	return false;
}

int sc_sql_view_open(struct sc_sql *sql, size_t index, struct sc_err *err)
{
	struct sc_sql_view *view = &sql->views[index];
	int rc = open_rows(sql, index, err);

	/* Retention may have removed the first rows before their files were held. */
	for (int i = 1; rc == SC_E_REFUSED && !sql->options->rows.range.from && i < ATTEMPTS; i++) {
		sc_sql_view_close(view);
		rc = open_rows(sql, index, err);
	}
	if (rc < 0)
		return rc;
	if (view->columns->msg_clash)
		sc_sql_warn(sql, &view->columns->warning);
	if (view->part_count && may_expand_to_json(view))
		sql->large_rows = true;
	view->rows.columns = view->columns;
	view->rows.json_type = true;
	rc = sc_rows_register(sql->db, view->function, &view->rows, err);
	return rc == 0 && view->regions.next ? sc_sql_remote_register(view, err) : rc;
}

static void report(const struct sc_sql_view *view, uint64_t offsets)
{
	char text[SC_SQL_NAME_SIZE + 128];
	size_t files = 0;

	for (size_t i = 0; i < view->part_count; i++)
		files += view->parts[i].fd >= 0;
	snprintf(text, sizeof(text),
		 "view '%s': %zu Parquet files, %" PRIu64 " offsets from segments and journals",
		 view->name, files, offsets);
	view->sql->options->info(text);
}

void sc_sql_view_close(struct sc_sql_view *view)
{
	if (view->remote && view->sql->options->info) /* its downloads are known only now */
		report(view, view->rows.offsets_read);
	if (view->file_fd > 0)
		close(view->file_fd);
	sc_bytes_done(&view->renames);
	sc_columns_free(view->file_columns);
	sc_schema_free(view->file_schema);
	sc_sql_parts_done(view);
	sc_columns_free(view->columns);
	sc_history_close(view->history);
}

static void put_segments(struct sc_sql_view *view, struct sc_db_text *text, uint64_t from,
			 uint64_t end)
{
	uint64_t step = (end - from) / SLICES_MAX + SLICE_OFFSETS;

	while (from < end) {
		uint64_t next = end - from > step ? from + step : end;

		sc_db_putf(text, " UNION ALL BY NAME FROM %s(%" PRIu64 ", %" PRIu64 ")",
			   view->function, from, next);
		view->segment_offsets += next - from;
		from = next;
	}
}

/* The same, except for the regions in that range. Adjacent ones share a scan, which a LIMIT ends. */
static void put_regions(struct sc_sql_view *view, struct sc_db_text *text, uint64_t from,
			uint64_t end)
{
	uint64_t step = (end - from) / SLICES_MAX + SLICE_OFFSETS;

	for (const struct sc_sql_region *z = view->regions.next; z && z->from < end; z = z->next) {
		if (z->from < from)
			continue;
		put_segments(view, text, from, z->from);
		from = z->from;
		while (z->needed && z->next && z->next->needed && z->next->from == z->end &&
		       z->end < end && z->end - from < step)
			z = z->next;
		if (z->needed)
			sc_db_putf(text,
				   " UNION ALL BY NAME FROM %s" SC_SQL_REMOTE "(%" PRIu64
				   ", %" PRIu64 ")",
				   view->function, from, z->end);
		from = z->end;
	}
	put_segments(view, text, from, end);
}

/* Appends one scan of the adjacent whole files from part FIRST on. Returns the index after them. */
static size_t put_files(const struct sc_sql_view *view, struct sc_db_text *text, size_t first)
{
	const struct sc_sql_part *parts = view->parts;
	/* Older tables record one schema for all files, so any migration counts. */
	bool narrow = view->columns->era_count > 1;
	bool retyped = false;
	size_t i = first;

	sc_db_putf(text, " UNION ALL BY NAME FROM read_parquet([");
	do {
		narrow |= parts[i].narrow;
		retyped |= parts[i].retyped;
		sc_db_putf(text, "'" SC_SQL_FD_DIR "%d',", parts[i++].fd);
	} while (parts[first].whole && i < view->part_count && parts[i].whole && parts[i].fd >= 0 &&
		 parts[i].from == parts[i - 1].end);
	sc_db_putf(text, "], ");
	if (retyped)
		sc_parquet_put_schema(text, view->columns);
	else /* Matching names opens every file at each bind; otherwise the first gives the columns. */
		sc_db_putf(text, "union_by_name = %s", narrow ? "true" : "false");
	sc_db_putf(text, ", hive_partitioning = false)");
	if (!parts[first].whole)
		sc_db_putf(text, " WHERE " SC_COLUMNS_OFFSET " BETWEEN %" PRIu64 " AND %" PRIu64,
			   parts[first].from, parts[first].end - 1);
	return i;
}

static void put_rows(struct sc_sql_view *view, struct sc_db_text *text)
{
	uint64_t next = view->from;

	view->segment_offsets = 0;
	/* The optimizer removes this branch; it gives the columns and their order. */
	sc_db_putf(text, "FROM %s%s(0, 0) WHERE false", view->function,
		   view->remote ? SC_SQL_REMOTE : "");
	for (size_t i = 0; i < view->part_count;) {
		if (view->parts[i].fd < 0) {
			i++;
			continue;
		}
		put_regions(view, text, next, view->parts[i].from);
		i = put_files(view, text, i);
		next = view->parts[i - 1].end;
	}
	put_regions(view, text, next, view->end);
	for (const struct sc_sql_region *z = view->regions.next; z; z = z->next)
		if (z->group && !z->needed)
			sc_sql_region_put_placeholder(view, z, text);
}

/* Replaces a macro that the view reads, because the user may have replaced the view itself. */
int sc_sql_view_update(struct sc_sql_view *view, struct sc_err *err)
{
	struct sc_db_text text = SC_DB_TEXT;

	if (!view->remote)
		return 0;
	sc_db_putf(&text, "CREATE OR REPLACE TEMP MACRO %s_all() AS TABLE ", view->function);
	put_rows(view, &text);
	return sc_db_run_text(view->sql->db, &text, SC_SQL_TRIED, NULL, err);
}

static int create_view(struct sc_sql_view *view, struct sc_err *err)
{
	struct sc_db_text text = SC_DB_TEXT;
	int rc = sc_sql_view_update(view, err);

	if (rc < 0)
		return rc;
	sc_db_putf(&text, "CREATE OR REPLACE VIEW ");
	sc_db_put_name(&text, *view->moved_to ? view->moved_to : view->name);
	sc_db_putf(&text, " AS ");
	if (view->remote)
		sc_db_putf(&text, "SELECT * EXCLUDE (" SC_SQL_NO_COLUMN ") FROM %s_all()",
			   view->function);
	else
		put_rows(view, &text);
	return sc_db_run_text(view->sql->db, &text, SC_SQL_TRIED, NULL, err);
}

int sc_sql_view_define(struct sc_sql_view *view, struct sc_err *err)
{
	int rc = create_view(view, err);

	if (rc < 0) {
		int dropped = sc_sql_parts_drop_corrupt(view, err);

		if (dropped)
			rc = dropped < 0 ? dropped : create_view(view, err);
	}
	if (rc == 0 && view->sql->options->info && !view->remote)
		report(view, view->segment_offsets);
	return rc;
}
