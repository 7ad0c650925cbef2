/* capture/repeats.c: see capture/repeats.h. */
#include "capture/repeats.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/sys.h"
#include "capture/overlap.h"
#include "capture/program.h"
#include "history/history.h"
#include "json/line.h"

#define TRIED "cannot look for repeated rows"

struct expected {
	struct sc_table_entry entry; /* first; it has only a hash */
	bool is_stored;
};

struct sc_repeats {
	struct sc_history *history;
	struct sc_feed_program program;
	struct sc_bytes cursor; /* stays empty */
	struct sc_overlap form;
	struct sc_table rows;
	int64_t since_us;
};

int sc_repeats_new(const struct sc_capture_options *o, struct sc_repeats **ret_repeats,
		   struct sc_err *err)
{
	struct sc_repeats *r = sc_calloc(1, sizeof(*r));
	int rc;

	if (!r)
		return sc_err_nomem(err, TRIED);
	r->since_us = INT64_MAX;
	r->form.stamp = o->rows.stamp;
	rc = sc_feed_program_init(&r->program, o->resume.program, &r->cursor, false, err);
	if (rc < 0)
		sc_err_on(err, "of", "--resume");
	else
		rc = sc_history_open(o->store.path, SC_HISTORY_NOTED, NULL, &r->history, err);
	if (rc < 0) {
		sc_repeats_free(r);
		return rc;
	}
	if (sc_history_log(r->history))
		sc_overlap_set_schema(&r->form, sc_log_schema(sc_history_log(r->history)));
	*ret_repeats = r;
	return 0;
}

static struct expected *find(const struct sc_repeats *r, uint64_t hash)
{
	struct sc_table_entry *e = sc_table_chain(&r->rows, hash);

	while (e && e->hash != hash)
		e = e->next;
	return (struct expected *)e;
}

static int note_cursor(void *arg, struct sc_span result, struct sc_err *err)
{
	bool *has_cursor = arg;

	(void)err;
	*has_cursor |= !sc_span_is(result, "null");
	return 0;
}

int sc_repeats_expect(struct sc_repeats *r, struct sc_span row, int64_t time_us, struct sc_err *err)
{
	const uint64_t hash = sc_overlap_fingerprint(&r->form, row);
	struct expected *expected;
	bool has_cursor = false;
	int rc = sc_feed_program_run(&r->program, row, note_cursor, &has_cursor, err);

	if (rc < 0 || !has_cursor)
		return rc == SC_E_DATA ? 0 : MIN(rc, 0);
	r->since_us = MIN(r->since_us, time_us);
	if (find(r, hash))
		return 0;
	expected = sc_calloc(1, sizeof(*expected));
	if (!expected)
		return sc_err_nomem(err, TRIED);
	expected->entry.hash = hash;
	sc_table_add(&r->rows, &expected->entry);
	return 0;
}

int sc_repeats_read_log(struct sc_repeats *r, struct sc_err *err)
{
	const struct sc_range range = { .since_given = true, .since_us = r->since_us };
	struct sc_line line;
	struct sc_run run;
	uint64_t from, end;
	int rc;

	if (!r->rows.count)
		return 0;
	rc = sc_history_range(r->history, &range, false, &from, &end, err);
	if (rc < 0 || from >= end)
		return MIN(rc, 0);
	rc = sc_history_begin(r->history, from, end, err);
	while (rc >= 0 && (rc = sc_history_next(r->history, 0, &run, err)) > 0)
		while (run.lines.len)
			if (sc_line_parse(sc_span_split(&run.lines, '\n'), true, &line))
				sc_repeats_has(r, sc_overlap_unbox(&r->form, line.msg));
	return rc;
}

bool sc_repeats_has(struct sc_repeats *r, struct sc_span row)
{
	struct expected *expected = find(r, sc_overlap_fingerprint(&r->form, row));
	const bool was_stored = expected && expected->is_stored;

	if (expected)
		expected->is_stored = true;
	return was_stored;
}

void sc_repeats_free(struct sc_repeats *r)
{
	if (!r)
		return;
	for (struct sc_table_entry *e = sc_table_next(&r->rows, NULL), *next; e; e = next) {
		next = sc_table_next(&r->rows, e);
		free(e);
	}
	sc_table_done(&r->rows);
	sc_feed_program_done(&r->program);
	sc_history_close(r->history);
	free(r);
}
