/*
 * remote.c: downloads only the Parquet files that a statement reads.
 *
 * Each group of regions starts as a placeholder that has only its bounds. Those that the optimizer
 * cannot remove from the plan are divided or become scans, until EXPLAIN shows no placeholder. A
 * scan downloads a file when it reaches it, and passes on the result of a query on a connection of
 * its own.
 */
#include <inttypes.h>
#include <stdlib.h>

#include "base/sys.h"
#include "sql/narrow.h"
#include "table/parquet.h"

#define READ_FILE "read_parquet('" SC_SQL_FD_DIR "%d', hive_partitioning = false"
#define GROUPS_MAX 6       /* that one group is divided into */
#define NEW_GROUPS_MAX 128 /* in one round, since each costs about a millisecond in every plan */
#define SPLIT_FILES_MAX 2  /* a short range of time can touch two */
#define HEAD_OFFSETS 2048  /* a scan starts in the segments, since a LIMIT may end it there */

struct scan {
	struct sc_sql_view *view;
	struct sc_sql_part *part;
	uint64_t from, next, end;
	uint64_t start, rows; /* of the current query: its first offset, and the rows passed on */
	bool from_segments;
	struct sc_db_text columns;
	struct sc_sparse_fields fields; /* the same, and the offset */
	int sparse_fd;                  /* of the current query, or -1 */
	bool counting;
	duckdb_connection connection;
	duckdb_result result;
	duckdb_data_chunk chunk;
};

/* DuckDB asks for the first column when it only counts rows. */
static void bind_call(duckdb_bind_info info)
{
	duckdb_logical_type type = sc_duckdb.create_logical_type(DUCKDB_TYPE_VARCHAR);

	sc_duckdb.bind_add_result_column(info, SC_SQL_NO_COLUMN, type);
	sc_duckdb.destroy_logical_type(&type);
	sc_rows_bind(info);
}

static void free_scan(void *arg)
{
	struct scan *s = arg;

	sc_duckdb.destroy_data_chunk(&s->chunk);
	sc_duckdb.destroy_result(&s->result);
	sc_duckdb.disconnect(&s->connection);
	sc_bytes_done(&s->columns.bytes);
	sc_sparse_close(&s->sparse_fd);
	free(s->fields.items);
	free(s);
}

static void init_scan(duckdb_init_info info)
{
	const struct sc_rows_call *call = sc_duckdb.init_get_bind_data(info);
	struct sc_sql_view *view = call->rows->owner;
	bool runs = call->from <= call->end && call->end <= view->parts[view->part_count - 1].end;
	struct scan *s = runs ? sc_malloc(sizeof(*s)) : NULL;
	struct sc_err err;

	if (!runs) { /* a placeholder: the plan has changed, for example with now() */
		sc_err_set(&err, SC_E_STALE, SC_SQL_TRIED, "its plan changed when it started");
		sc_db_set_failure(view->sql->db, &err);
	}
	if (!s) {
		sc_duckdb.init_set_error(info, "out of memory");
		return;
	}
	*s = (struct scan){ .view = view,
			    .part = view->parts,
			    .from = call->from,
			    .next = call->from,
			    .end = call->end,
			    .columns = SC_DB_TEXT,
			    .sparse_fd = -1,
			    .counting = true };
	sc_duckdb.init_set_init_data(info, s, free_scan);
	s->fields.items = sc_calloc(sc_duckdb.init_get_column_count(info) + 1,
				    sizeof(*s->fields.items));
	if (!s->fields.items) {
		sc_duckdb.init_set_error(info, "out of memory");
		return;
	}
	s->fields.items[s->fields.count++] = view->columns->fields[0];
	for (idx_t i = 0; i < sc_duckdb.init_get_column_count(info); i++) {
		idx_t at = sc_duckdb.init_get_column_index(info, i) - 1;

		s->counting &= at >= view->columns->count;
		if (at < view->columns->count) {
			s->fields.items[s->fields.count++] = view->columns->fields[at];
			sc_db_put_name(&s->columns, view->columns->fields[at].name);
		} else {
			sc_db_putf(&s->columns, "''");
		}
		sc_db_putf(&s->columns, ",");
	}
	if (!sc_bytes_str(&s->columns.bytes) || s->columns.failed ||
	    sc_duckdb.connect(sc_db_database(view->sql->db), &s->connection) ||
	    sc_duckdb.query(s->connection, "SET streaming_buffer_size = '" SC_SQL_STREAM_BUFFER "'",
			    NULL))
		sc_duckdb.init_set_error(info, "out of memory");
}

static void put_file(const struct scan *s, struct sc_db_text *text)
{
	int fd = s->sparse_fd >= 0 ? s->sparse_fd : s->part->fd;
	duckdb_prepared_statement file = NULL;

	if (sc_narrow_omits_members(s->view)) {
		struct sc_db_text scan = SC_DB_TEXT;

		sc_db_putf(&scan, "FROM " READ_FILE ")", fd);
		file = sc_db_prepare_text(s->connection, &scan);
	}
	sc_sql_view_put_select(s->view, file, text);
	sc_duckdb.destroy_prepare(&file);
	sc_db_putf(text, READ_FILE, fd);
	if (s->part->retyped) {
		sc_db_putf(text, ", ");
		sc_parquet_put_schema(text, s->view->columns);
	}
	sc_db_putf(text, ") " SC_NARROW_SOURCE " WHERE ");
	sc_sql_parts_put_range(s->view, s->part, s->start, s->next, text);
	if (s->rows) /* the offset is the first column */
		sc_db_putf(text, " ORDER BY 1 OFFSET %" PRIu64, s->rows);
}

/* Downloads the scan's fields of the current file, or else all of it. */
static bool download(struct scan *s)
{
	s->sparse_fd = sc_sql_parts_download_fields(s->view, s->part, s->fields);
	return s->sparse_fd >= 0 || sc_sql_parts_download(s->view, s->part);
}

/* Chooses the next range, and appends its source. */
static void put_source(struct scan *s, struct sc_db_text *text)
{
	uint64_t from = s->start = s->next, share;
	struct sc_sql_part *part;

	while (s->part->end <= from)
		s->part++;
	part = s->part;
	share = part->file_rows / SC_SQL_SMALL_SHARE;
	s->next = part->end < s->end ? part->end : s->end;
	s->rows = 0;
	s->from_segments = false;
	if (s->counting &&
	    (part->dense || (part->whole && s->next - from == part->end - part->from)) &&
	    sc_sql_parts_exists(s->view, part)) {
		sc_db_putf(text, "FROM system.range(%" PRIu64 ")",
			   part->dense ? s->next - from : part->file_rows);
		return;
	}
	if (!s->view->sql->options->cache_bytes) /* no file will be downloaded */
		s->next = s->end;
	else if (from == s->from && s->next - from > share)
		s->next = from + (share < HEAD_OFFSETS ? share + 1 : HEAD_OFFSETS);
	else if (s->next - from >= share && download(s)) {
		put_file(s, text);
		return;
	}
	s->from_segments = true;
	sc_sql_view_put_call(s->view, text, "", from, s->next);
}

/* Whether the file can replace segments that have failed, for example in an offline storage class. */
static bool can_resume(struct scan *s)
{
	struct sc_sql *sql = s->view->sql;
	struct sc_err why;
	int rc;

	/* DuckDB may have read more than it was asked for. A hole is no valid page. */
	if (s->sparse_fd >= 0)
		return !s->rows && sc_sql_parts_download(s->view, s->part);
	if (!s->from_segments)
		return false;
	s->from_segments = false;
	rc = sc_db_take_failure(sql->db, &why);
	if (rc == SC_E_UNAVAILABLE || rc == SC_E_TIMEOUT ||
	    !sc_sql_parts_download(s->view, s->part)) {
		if (rc < 0)
			sc_db_set_failure(sql->db, &why);
		return false;
	}
	if (rc == SC_E_DATA) {
		sc_err_next(&why, "reading the table's file instead");
		sc_sql_warn(sql, &why);
	}
	return true;
}

/* An error in the rows is left in the result. */
static bool start_query(struct scan *s, bool resume, duckdb_function_info info)
{
	struct sc_db_text text = SC_DB_TEXT;
	duckdb_prepared_statement statement = NULL;
	duckdb_pending_result pending = NULL;
	const char *error = NULL;

	sc_duckdb.destroy_result(&s->result);
	sc_sparse_close(&s->sparse_fd);
	sc_db_putf(&text, "SELECT %s FROM (SELECT ", s->columns.bytes.data);
	if (sc_narrow_omits_members(s->view))
		sc_narrow_put_nested(s->view, false, &text);
	else
		sc_db_putf(&text, "* ");
	sc_db_putf(&text, "FROM (");
	sc_sql_view_put_call(s->view, &text, "", 0, 0);
	sc_db_putf(&text, " WHERE false UNION ALL BY NAME ");
	if (resume)
		put_file(s, &text);
	else
		put_source(s, &text);
	sc_db_putf(&text, ") " SC_NARROW_SOURCE ")");
	if (text.failed || !sc_bytes_str(&text.bytes))
		error = "out of memory";
	else if (sc_duckdb.prepare(s->connection, text.bytes.data, &statement))
		error = sc_duckdb.prepare_error(statement);
	else if (sc_duckdb.pending_prepared_streaming(statement, &pending))
		error = sc_duckdb.pending_error(pending);
	else
		sc_duckdb.execute_pending(pending, &s->result);
	if (error)
		sc_duckdb.function_set_error(info, error);
	sc_duckdb.destroy_pending(&pending);
	sc_duckdb.destroy_prepare(&statement);
	sc_bytes_done(&text.bytes);
	return !error;
}

static void next_chunk(duckdb_function_info info, duckdb_data_chunk out)
{
	struct scan *s = sc_duckdb.function_get_init_data(info);

	sc_duckdb.destroy_data_chunk(&s->chunk);
	while (!s->start || sc_duckdb.result_error(&s->result) ||
	       !(s->chunk = sc_duckdb.fetch_chunk(s->result))) {
		const char *error = sc_duckdb.result_error(&s->result);

		if (error && !can_resume(s)) {
			sc_duckdb.function_set_error(info, error);
			return;
		}
		if ((!error && s->next == s->end) || !start_query(s, error, info))
			return;
	}
	s->rows += sc_duckdb.data_chunk_get_size(s->chunk);
	sc_sql_relay(&s->result, s->chunk, out);
}

/* Makes groups of the COUNT regions from REGION on. */
static void divide(struct sc_sql_region *region, size_t count)
{
	size_t size = (count + GROUPS_MAX - 1) / GROUPS_MAX;

	for (size_t i = 0; region && i < count; i++, region = region->next) {
		region->needed = false;
		region->group = i % size ? 0 : count - i < size ? count - i : size;
	}
}

/*
 * Replaces the file after BEFORE with groups of its pieces. A large file has hundreds of pieces,
 * and a plan with a placeholder for each would take many seconds.
 */
static bool split_file(struct sc_sql_view *view, struct sc_sql_region *before,
		       struct sc_sql_region **ret_last)
{
	size_t count = 0;

	if (!sc_sql_region_split(view, before, ret_last))
		return false;
	for (const struct sc_sql_region *r = before; r != *ret_last; r = r->next)
		count++;
	divide(before->next, count);
	return true;
}

/* Also drops the regions of files that have been downloaded. */
static void reset_groups(struct sc_sql_view *view)
{
	const struct sc_sql_part *part = view->parts;
	size_t count = 0;

	for (struct sc_sql_region *before = &view->regions, *r; (r = before->next);) {
		while (part->end <= r->from)
			part++;
		if (part->fd < 0) {
			before = r;
			count++;
			continue;
		}
		before->next = r->next;
		r->next = NULL;
		sc_sql_regions_free(r);
	}
	divide(view->regions.next, count);
}

/* Without a PLAN, every region may be read. */
static bool is_missing(const struct sc_sql_view *view, const struct sc_sql_region *region,
		       const char *plan)
{
	char name[SC_SQL_MARK_SIZE];

	sc_sql_region_mark(view, region, name);
	return region->group && !region->needed && (!plan || strstr(plan, name));
}

/* Returns whether PLAN has placeholders. A filter that leaves few files may need only part of them. */
static bool mark_needed(struct sc_sql_view *view, const char *plan)
{
	size_t missing = 0, new_groups = 0, count = 0;

	for (struct sc_sql_region *r = view->regions.next; r; r = r->next, count++)
		if (is_missing(view, r, plan)) {
			missing += r->group;
			new_groups += r->group < GROUPS_MAX ? r->group : GROUPS_MAX;
		}
	for (struct sc_sql_region *before = &view->regions, *r; missing && before->next;
	     before = r) {
		bool divides;
		size_t size;

		r = before->next;
		if (!is_missing(view, r, plan))
			continue;
		size = r->group;
		divides = plan && size > 1 && new_groups <= NEW_GROUPS_MAX;
		if (divides)
			divide(r, size);
		else if (missing <= SPLIT_FILES_MAX && missing < count &&
			 split_file(view, before, &r))
			continue;
		for (r->needed = !divides; --size && r->next; r->needed = !divides)
			r = r->next;
	}
	return missing;
}

/* The caller frees the result. NULL if STATEMENT is, or if it has no single plan. */
static char *explain(struct sc_sql *sql, const char *statement)
{
	struct sc_db_text text = SC_DB_TEXT;

	if (!statement)
		return NULL;
	sc_db_putf(&text, "EXPLAIN (FORMAT json) %s", statement + strspn(statement, "; \t\n"));
	return sc_db_query_string(sql->db, &text);
}

int sc_sql_remote_plan(struct sc_sql *sql, const char *statement, struct sc_err *err)
{
	struct sc_sql_view *end = sql->views + sql->options->input_count;
	bool changed = sql->remote;
	int rc = 0;

	for (struct sc_sql_view *view = sql->views; rc == 0 && view < end; view++) {
		reset_groups(view);
		rc = sc_sql_view_update(view, err);
	}
	while (rc == 0 && changed) {
		char *plan = explain(sql, statement);

		changed = false;
		for (struct sc_sql_view *view = sql->views; rc == 0 && view < end; view++)
			if (mark_needed(view, plan)) {
				changed = true;
				rc = sc_sql_view_update(view, err);
			}
		free(plan);
	}
	return rc;
}

int sc_sql_remote_register(struct sc_sql_view *view, struct sc_err *err)
{
	char name[sizeof(view->function) + sizeof(SC_SQL_REMOTE)];

	snprintf(name, sizeof(name), "%s" SC_SQL_REMOTE, view->function);
	view->rows.owner = view;
	view->remote = view->sql->remote = true;
	reset_groups(view);
	return sc_rows_define(&view->rows, name, bind_call, init_scan, next_chunk, err);
}
