/* file.c: recognizes the format of a file or pipe, and defines its view. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "sql/file.h"
#include "sql/numbers.h"

static bool is_taken(const struct sc_db_text *taken, const char *name,
		     int (*compare)(const char *, const char *))
{
	for (struct sc_span rest = sc_bytes_span(&taken->bytes); rest.len;)
		if (compare(name, sc_span_split(&rest, '\0').data) == 0)
			return true;
	return !*name;
}

char *sc_sql_file_name(struct sc_sql_file *f, struct sc_db_text *taken, struct sc_span key, int id)
{
	char *name = sc_span_dup(key);
	bool repeated = name && is_taken(taken, name, strcmp); /* then it means the first */

	for (char *old; name && is_taken(taken, name, strcasecmp); free(old)) {
		old = name;
		name = asprintf(&name, "%s_%d", old, id) < 0 ? NULL : name;
	}
	if (!name || sc_bytes_put(&taken->bytes, name, strlen(name) + 1) < 0 ||
	    (!repeated && !sc_span_is(key, name) &&
	     sc_columns_note_rename(&f->view->renames, key, name) < 0)) {
		f->select.failed = true;
		free(name);
		return NULL;
	}
	return name;
}

void sc_sql_file_put_name(struct sc_sql_file *f, struct sc_db_text *taken, struct sc_span key,
			  int id)
{
	char *name = sc_sql_file_name(f, taken, key, id);

	if (name)
		sc_db_put_name(&f->select, name);
	free(name);
}

void sc_sql_file_warn(struct sc_sql_file *f, struct sc_err *warning, const char *hint)
{
	sc_err_on(warning, "input", f->location);
	sc_err_next(warning, "%s", hint);
	sc_sql_warn(f->sql, warning);
}

static int load(struct sc_sql_file *f, const char *query, struct sc_err *err)
{
	struct sc_span start = sc_json_trim(sc_encoding_skip_bom(sc_bytes_span(&f->unread)));
	const char *name = basename(f->location);
	struct sc_json value;

	if (sc_span_starts(start, SC_SPAN("PAR1\x15"))) {
		struct sc_db_text check = SC_DB_TEXT;
		int rc = f->piped && !f->copied ? sc_sql_source_convert(f, NULL, err) : 0;

		if (rc < 0)
			return rc;
		f->view->parquet_file = f->location;
		sc_db_putf(&f->select, "FROM read_parquet('" SC_SQL_FD_DIR "%d')", f->fd);
		sc_db_putf(&check, "FROM parquet_schema('" SC_SQL_FD_DIR "%d')", f->fd);
		rc = sc_db_run_text(f->sql->db, &check, "cannot read", NULL, err);
		return rc < 0 ? rc : sc_sql_file_sample(f, err);
	}
	if (!start.len || strcasestr(name, ".jsonl") ||
	    (!strcasestr(name, ".csv") &&
	     (strchr("{[\x1e", *start.data) ||
	      sc_json_scan(sc_span_split(&start, '\n'), &value, NULL) == 0)))
		return sc_sql_json_load(f, query, err);
	return sc_sql_csv_load(f, err);
}

static void put_range(const struct sc_range *r, struct sc_db_text *text)
{
	sc_db_putf(text, "true");
	if (r->from || r->to_given)
		sc_db_putf(text, " AND " SC_COLUMNS_OFFSET " BETWEEN %" PRIu64 " AND %" PRIu64,
			   r->from, r->to_given ? r->to : INT64_MAX);
	if (r->since_given || r->until_given)
		sc_db_putf(text, " AND " SC_COLUMNS_TIME " BETWEEN %" PRId64 " AND %" PRId64,
			   r->since_given ? r->since_us : -INT64_MAX,
			   r->until_given ? r->until_us - 1 : INT64_MAX);
}

static int create_view(const struct sc_sql_view *view, const struct sc_selection *rows,
		       struct sc_err *err)
{
	const struct sc_range *r = &rows->range;
	struct sc_db_text text = SC_DB_TEXT;

	if (view->foreign_offsets && (r->from || r->to_given || rows->last))
		return SC_E_USAGE;
	sc_db_putf(&text, "CREATE VIEW ");
	sc_db_put_name(&text, view->name);
	sc_db_putf(&text, " AS WITH r AS NOT MATERIALIZED (%.*s) ", (int)view->select.bytes.len,
		   view->select.bytes.data);
	sc_numbers_put_select(view, &text);
	sc_db_putf(&text, "FROM r WHERE ");
	put_range(r, &text);
	if (rows->last) {
		sc_db_putf(&text, " AND " SC_COLUMNS_OFFSET " IN (SELECT " SC_COLUMNS_OFFSET
				  " FROM r WHERE ");
		put_range(r, &text);
		sc_db_putf(&text, " ORDER BY 1 DESC LIMIT %" PRId64 ")", rows->last);
	}
	text.failed |= view->select.failed;
	return sc_db_run_text(view->sql->db, &text, "cannot read", NULL, err);
}

int sc_sql_file_define(struct sc_sql_view *view, struct sc_err *err)
{
	const struct sc_sql_options *o = view->sql->options;
	const char *location = o->inputs[view - view->sql->views].location;

	if (create_view(view, &o->rows, err) == 0)
		return 0;
	if (create_view(view, &(struct sc_selection){ 0 }, err) < 0)
		return sc_err_on(err, "input", location);
	sc_err_set(err, SC_E_USAGE, "cannot select rows of",
		   "the options need one log's offsets, or append times");
	sc_err_on(err, "input", location);
	if (o->input_count == 1)
		return sc_err_next(err, "use WHERE instead, or pipe in `sc-log read --times`");
	sc_err_next(err, "all its rows are in the view; select them with WHERE");
	sc_sql_warn(view->sql, err);
	return 0;
}

int sc_sql_file_open(struct sc_sql *sql, size_t index, const char *query, struct sc_err *err)
{
	const struct sc_sql_input *input = &sql->options->inputs[index];
	struct sc_sql_view *view = &sql->views[index];
	struct sc_sql_file f = { .sql = sql,
				 .view = view,
				 .location = input->location,
				 .unread.max = SIZE_MAX / 2,
				 .select = SC_DB_TEXT };
	int rc;

	pthread_mutex_lock(&sql->terminal);
	*view = (struct sc_sql_view){ .sql = sql,
				      .name = input->name,
				      .renames.max = SIZE_MAX / 2 };
	pthread_mutex_unlock(&sql->terminal);
	snprintf(view->function, sizeof(view->function), "sc_file_%zu", index + 1);
	rc = sc_sql_source_open(&f, err);
	if (rc == 0)
		rc = load(&f, query, err);
	view->file_fd = f.fd;
	sc_bytes_done(&f.unread);
	view->select = f.select;
	return rc < 0 ? sc_err_on(err, "input", input->location) : 0;
}
