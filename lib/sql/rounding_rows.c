/* rounding_rows.c: looks for a value that has more decimals than a comparison keeps. */
#include <sys/param.h>

#include "json/line.h"
#include "json/schema_import.h"
#include "json/strings.h"
#include "sql/pitfalls.h"
#include "sql/rounding.h"

#define SEARCH_BYTES_MAX (8U << 20)
#define SEARCH_VALUES_MAX 10000

struct search {
	const struct sc_rounding *rounding;
	uint64_t values, bytes;
	bool found;
};

static void search_value(struct search *s, const struct sc_json *value, size_t depth)
{
	const struct sc_rounding_step *step = s->rounding->steps + depth;
	struct sc_span key, text = value->text;
	struct sc_json_walk walk;
	struct sc_json child;

	if (depth == s->rounding->depth) {
		if (value->kind == SC_JSON_STRING)
			text = sc_span(text.data + 1, text.len - 2);
		s->values += value->kind != SC_JSON_NULL;
		s->found |= sc_strings_exceeds_decimals(text, s->rounding->decimals);
		return;
	}
	sc_json_walk_init(&walk, value);
	for (uint64_t i = 0; sc_json_walk_next(&walk, &key, &child); i++)
		if (step->key.data ? sc_json_key_is(key, step->key)
				   : step->index == i || step->index == SC_ROUNDING_EACH)
			search_value(s, &child, depth + 1);
}

static void search_lines(struct search *s, struct sc_span lines)
{
	struct sc_line line;
	struct sc_json row;

	s->bytes += lines.len;
	while (lines.len && !s->found)
		if (sc_line_parse(sc_span_split(&lines, '\n'), true, &line) &&
		    sc_json_scan(line.msg, &row, NULL) == 0)
			search_value(s, &row, 0);
}

static bool is_over(const struct search *s)
{
	return s->found || s->bytes >= SEARCH_BYTES_MAX || s->values >= SEARCH_VALUES_MAX;
}

/* True if it has read all rows in [FROM, END). */
static bool search_rows(struct search *s, struct sc_history *history, uint64_t from, uint64_t end)
{
	struct sc_err ignored; /* the query reports what it cannot read */
	struct sc_run run;

	if (from < end && (is_over(s) || sc_history_begin(history, from, end, &ignored) < 0))
		return false;
	while (from < end && !is_over(s) &&
	       sc_history_next(history, 1 << 16, &run, &ignored) == 1) {
		from = run.last + 1;
		sc_run_truncate(&run, end);
		search_lines(s, run.lines);
	}
	return from >= end;
}

static bool search_log(struct search *s, const struct sc_sql_view *log)
{
	uint64_t recent = log->end - MIN(log->end - log->from, SC_SQL_SAMPLE_ROWS);

	return log->from >= log->end || (search_rows(s, log->history, recent, log->end) &&
					 search_rows(s, log->history, log->from, recent));
}

static const struct sc_column *column_at(const struct sc_rounding *r,
					 const struct sc_schema *schema)
{
	const struct sc_column *column = NULL;

	for (size_t i = 0; i < r->depth; i++) {
		bool has_keys = !column || column->type == SC_COL_STRUCT;
		int at;

		if (!schema || (has_keys && !r->steps[i].key.data))
			return NULL;
		at = has_keys ? sc_schema_find(schema, r->steps[i].key) : 0;
		if (at < 0)
			return NULL;
		column = sc_schema_column(schema, (size_t)at);
		schema = column->children;
	}
	return column;
}

bool sc_rounding_changes_values(const struct sc_rounding *r, const struct sc_schema *schema,
				const struct sc_sql_view *log)
{
	const struct sc_column *column = column_at(r, schema);
	struct search s = { .rounding = r };

	if (column && sc_strings_kind(column->strings) == SC_STRINGS_LONG_INTEGERS)
		return false;
	if ((log && search_log(&s, log)) || s.found)
		return s.found;
	if (!column || r->decimals)
		return false;
	/* An inference covers all rows, but does not distinguish the positions of a list. */
	if (s.values && r->steps[r->depth - 1].index != SC_ROUNDING_EACH)
		return false;
	if (column->type == SC_COL_DOUBLE || sc_column_has_quoted_fractions(column))
		return true;
	/* A stored table may record only that they are numbers. */
	return log && !s.values && column->strings == SC_STRINGS_NUMBERS;
}
