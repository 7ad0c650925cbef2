/* json_case.c: see sql/json_case.h. */
#include "sql/json_case.h"

#include <sys/param.h>

#include "json/line.h"
#include "sql/pitfalls.h"

#define SEARCH_BYTES_MAX (1U << 20)

struct search {
	const struct sc_rounding *path;
	size_t reached;     /* the most steps that any row has */
	char spelling[128]; /* of the next step in some row, or empty */
};

/* Feeds give t and T different meanings, so a single letter is no evidence. */
static bool is_variant(struct sc_span key, struct sc_span wanted)
{
	return wanted.len > 1 && sc_sql_same_name(key, wanted);
}

static void search_value(struct search *s, const struct sc_json *value, size_t depth)
{
	const struct sc_rounding_step *step = s->path->steps + depth;
	struct sc_json_walk walk;
	struct sc_json child;
	struct sc_span key;

	if (depth > s->reached) {
		s->reached = depth;
		s->spelling[0] = '\0';
	}
	sc_json_walk_init(&walk, value);
	while (s->reached < s->path->depth && sc_json_walk_next(&walk, &key, &child))
		if (!step->key.data || sc_json_key_is(key, step->key))
			search_value(s, &child, depth + 1);
		else if (depth == s->reached && is_variant(key, step->key))
			sc_span_copy(s->spelling, sizeof(s->spelling), key);
}

static void search_lines(struct search *s, struct sc_span lines)
{
	struct sc_line line;
	struct sc_json row;

	while (lines.len && s->reached < s->path->depth)
		if (sc_line_parse(sc_span_split(&lines, '\n'), true, &line) &&
		    sc_json_scan(line.msg, &row, NULL) == 0)
			search_value(s, &row, 0);
}

static void search_view(struct search *s, const struct sc_sql_view *view)
{
	struct sc_log *log = sc_history_log(view->history);
	uint64_t from = view->end - MIN(view->end - view->from, SC_SQL_SAMPLE_ROWS);
	struct sc_reader *reader = NULL;
	struct sc_err ignored; /* the query reports what it cannot read */
	struct sc_run run;
	size_t bytes = 0;

	if (!log || view->from >= view->end || sc_reader_open(log, from, &reader, &ignored) < 0)
		return;
	while (from < view->end && bytes < SEARCH_BYTES_MAX && s->reached < s->path->depth &&
	       sc_reader_next(reader, 1 << 16, &run, &ignored) == 1) {
		from = run.last + 1;
		bytes += run.lines.len;
		search_lines(s, run.lines);
	}
	sc_reader_close(reader);
}

bool sc_json_case_differs(const struct sc_sql_view *view, const struct sc_rounding *path,
			  size_t first_step, struct sc_err *ret_warning)
{
	struct search s = { .path = path };
	bool has_word = false;
	struct sc_span key;

	for (size_t i = first_step; i < path->depth; i++)
		has_word |= path->steps[i].key.len > 1;
	if (has_word)
		search_view(&s, view);
	if (!s.spelling[0] || s.reached < first_step)
		return false;
	key = path->steps[s.reached].key;
	sc_err_set(ret_warning, SC_E_DATA, "key in another case in",
		   "recent rows have '%s', so '%.*s' is null inside json", s.spelling, (int)key.len,
		   key.data);
	sc_err_next(ret_warning, "if you mean that key, write %s", s.spelling);
	return true;
}
