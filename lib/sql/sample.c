/* sample.c: what a few of a log's rows show, where reading all would cost too much. */
#include <sys/param.h>
#include <sys/stat.h>

#include "sql/pitfalls.h"
#include "sql/trace.h"
#include "table/infer.h"

#define SAMPLE_BYTES (2u << 20)

/* Adds the first rows of [FROM, END). The query itself reports what cannot be read. */
static void add_rows(const struct sc_sql_view *view, uint64_t from, uint64_t end,
		     struct sc_schema_infer *infer)
{
	struct sc_run run = { .last = 0 };
	struct sc_err ignored;
	size_t bytes = 0;
	int rc = from < end ? sc_history_begin(view->history, from, end, &ignored) : SC_E_NOLOG;

	while (rc == 0 && run.last + 1 < end && bytes < SAMPLE_BYTES &&
	       sc_history_next(view->history, 1 << 16, &run, &ignored) == 1 &&
	       run.first < view->end) {
		sc_run_truncate(&run, view->end);
		bytes += run.lines.len;
		rc = sc_inference_add_run(infer, run, &ignored);
	}
}

struct sc_schema *sc_sql_sample(const struct sc_sql_view *view, bool widths)
{
	struct sc_schema_infer *infer = view->from < view->end ? sc_schema_infer_new(SC_USE_DERIVE)
							       : NULL;
	const uint64_t rows = MIN(view->end - view->from, SC_SQL_SAMPLE_ROWS);
	const bool is_log = sc_history_log(view->history);
	struct sc_schema *schema = NULL;

	if (!infer)
		return NULL;
	if (widths)
		sc_schema_infer_measure(infer);
	if (widths || !is_log)
		add_rows(view, view->from, view->from + rows, infer);
	if (widths || is_log)
		add_rows(view, MAX(view->end - rows, view->from + widths * rows), view->end, infer);
	sc_schema_infer_finish(infer, NULL, &schema, &(struct sc_err){ 0 });
	sc_schema_infer_free(infer);
	return schema;
}

/* For log.id in a subquery, DuckDB reports the NAME log. */
static bool is_key(const struct sc_schema *schema, struct sc_span name, const char *script)
{
	for (struct sc_sql_token t = sc_sql_token(script); t.kind; t = sc_sql_token(t.end))
		if (*t.end == '.' && sc_sql_same_name(t.inner, name) &&
		    sc_trace_find(schema, sc_sql_token(t.end + 1).inner))
			return true;
	return sc_trace_find(schema, name);
}

/* Whether a name that MESSAGE quotes may be a key. A misspelt one must not cost a scan of all rows. */
static bool may_name_key(const struct sc_sql_view *view, struct sc_span message)
{
	struct sc_schema *schema;
	bool found = false;

	/* Then the inference reads few rows, and a table knows the keys of a quiet hour. */
	if (view->has_inferred_table || view->from >= view->end)
		return true;
	schema = sc_sql_sample(view, false);
	while (schema && !found && message.len)
		found = is_key(schema, sc_span_split(&message, '"'), view->sql->script);
	sc_schema_free(schema);
	return found;
}

/* A second run must repeat no output, no write and no read of a pipe. */
static bool can_run_again(const struct sc_sql *sql)
{
	const struct sc_sql_options *o = sql->options;
	struct stat st;

	for (const struct sc_sql_input *in = o->inputs; in < o->inputs + o->input_count; in++)
		if (in->is_file && (!strcmp(in->location, "-") || stat(in->location, &st) < 0 ||
				    !S_ISREG(st.st_mode)))
			return false;
	return !sql->printed && !sql->printed_earlier &&
	       (!o->allowed.count || sql->statement == sc_sql_token(sql->script).start);
}

bool sc_sql_needs_inference(const struct sc_sql *sql)
{
	struct sc_span rest = sc_bytes_span(&sql->message), line = sc_span_split(&rest, '\n');

	if (sql->options->infer || !sc_span_starts(line, SC_SPAN("Binder Error")) ||
	    !memchr(line.data, '"', line.len) || sc_sql_has_name(sql->script, SC_SPAN("msg")) ||
	    !can_run_again(sql))
		return false;
	for (const struct sc_sql_view *v = sql->views; v < sql->views + sql->options->input_count;
	     v++)
		if (v->columns && !v->columns->eras[v->columns->era_count - 1].schema &&
		    may_name_key(v, line))
			return true;
	return false;
}
