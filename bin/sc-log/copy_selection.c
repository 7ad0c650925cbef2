/*
 * copy_selection.c: where a copy continues; see copy.h.
 *
 * TO only grows, so a run cannot add rows that an earlier one has omitted before the last stored row. It is
 * refused if it may want such rows. Those after the last stored row are read again.
 */
#include <errno.h>
#include <inttypes.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/advice.h"
#include "base/file.h"
#include "base/sys.h"
#include "copy.h"
#include "json/scan.h"
#include "log/format/ranges.h"

#define SELECTION_TEXT ((struct sc_bytes){ .max = 64U << 20 })

struct selection {
	struct sc_span
		programs; /* a JSON array of the options that select rows, other than the range */
	struct sc_ranges omitted; /* the offsets that a start has passed */
	int64_t omitted_until_us; /* all their rows are older; INT64_MAX: that is not known */
	int64_t started; /* the offset that --start gave, or 0. Only an explicit start wants the rows before it. */
};

/* The filter in a server's URL. Its other keys select no rows, and can be secrets. */
static struct sc_span where_in(const char *url)
{
	struct sc_span query = sc_span_str(url);

	sc_span_split(&query, '?');
	while (query.len) {
		const struct sc_span item = sc_span_split(&query, '&');

		if (sc_span_starts(item, SC_SPAN("where=")))
			return item;
	}
	return SC_SPAN("");
}

static int put_programs(const struct copy *c, struct sc_bytes *out, struct sc_err *err)
{
	const struct sc_selection *rows = &c->o->rows;
	const char *const programs[] = { rows->where, rows->filter, rows->unique };
	struct sc_jsonw w = sc_jsonw_bytes(out);

	sc_jsonw_array(&w, nullptr);
	for (size_t i = 0; i < SC_COUNT(programs); i++)
		sc_jsonw_str(&w, nullptr, programs[i] ? programs[i] : "");
	sc_jsonw_i64(&w, nullptr, rows->unique ? rows->within_ms : 0);
	sc_jsonw_i64(&w, nullptr, rows->last);
	sc_jsonw_span(&w, nullptr, c->is_server ? where_in(c->from) : SC_SPAN(""));
	sc_jsonw_end(&w);
	return sc_jsonw_finish(&w) < 0 ? sc_err_nomem(err, COPY_TRIED) : 0;
}

/* Leaves *S as it is if there is no file. Its programs point into TEXT. */
static int read_selection(const struct copy *c, struct sc_bytes *text, struct selection *s,
			  struct sc_err *err)
{
	struct sc_json root, programs;
	int rc;

	if (access(c->selection, F_OK) < 0)
		return 0;
	rc = sc_read_file(c->selection, text, err);
	if (rc < 0)
		return rc;
	if (sc_json_scan(sc_bytes_span(text), &root, nullptr) == 0 && root.kind == SC_JSON_OBJECT &&
	    sc_json_get(&root, "programs", &programs) &&
	    sc_json_get_i64(&root, "started", &s->started) &&
	    sc_json_get_i64(&root, "omitted_until_us", &s->omitted_until_us)) {
		if (programs.kind != SC_JSON_NULL)
			s->programs = programs.text;
		rc = sc_ranges_parse(&s->omitted, &root, "omitted", err);
		if (rc != SC_E_DATA)
			return rc;
	}
	sc_err_set(err, SC_E_DATA, "cannot read", "it is damaged");
	sc_err_on(err, "file", c->selection);
	return sc_err_next(err, "remove it, and run the copy with the options that it had");
}

/* WAS is the present text of the file. */
static int write_selection(const struct copy *c, const struct selection *s, struct sc_span was,
			   struct sc_err *err)
{
	struct sc_bytes text = SELECTION_TEXT;
	struct sc_jsonw w = sc_jsonw_bytes(&text);
	int rc = 0;

	sc_jsonw_object(&w, nullptr);
	sc_jsonw_raw(&w, "programs", s->programs);
	sc_jsonw_i64(&w, "started", s->started);
	sc_ranges_put(&s->omitted, &w, "omitted");
	sc_jsonw_i64(&w, "omitted_until_us", s->omitted.count ? s->omitted_until_us : 0);
	if (sc_jsonw_finish_line(&w) < 0)
		rc = sc_err_nomem(err, COPY_TRIED);
	else if (!sc_span_equal(sc_bytes_span(&text), was))
		rc = sc_log_replace_file(c->log, c->selection, sc_bytes_span(&text), err);
	sc_bytes_done(&text);
	return rc;
}

static int refuse(const struct copy *c, uint64_t stored, const char *origin, struct sc_err *err)
{
	sc_err_set(err, SC_E_REFUSED, "cannot copy to",
		   "it has rows up to offset %" PRIu64
		   " from a run with %s, and cannot get older ones",
		   stored, origin);
	sc_err_on(err, "log", c->to);
	return sc_err_next(err,
			   "copy to a new log; or to apply these options only to later rows, "
			   "run: " SC_CMD "rm %s" SC_CMD_END,
			   SC_WORD(c->selection));
}

/* The offset of FROM's first row from offset FROM on, which is 0 for the earliest, and from SINCE_US on. */
static int locate(const struct copy *c, uint64_t from, const int64_t *since_us,
		  uint64_t *ret_offset, struct sc_err *err)
{
	const struct sc_range range = { .from_given = true,
					.from = from,
					.since_given = since_us != nullptr,
					.since_us = since_us ? *since_us : 0 };
	struct sc_log_point row;
	const int rc = copy_locate(c, (struct sc_selection){ .range = range }, &row, err);

	*ret_offset = row.offset ? row.offset : UINT64_MAX;
	return rc;
}

/* Those omitted offsets that the range includes. An unchanged job finds none without reading an old row. */
static int find_wanted(const struct copy *c, const struct selection *s,
		       struct sc_offsets *ret_wanted, struct sc_err *err)
{
	const struct sc_range *range = &c->o->rows.range;
	uint64_t first = range->from, next = range->to_given ? range->to + 1 : UINT64_MAX;
	const struct sc_offsets *omitted;
	int rc = 0;

	*ret_wanted = (struct sc_offsets){};
	if (c->o->consumer.start || c->o->rows.last ||
	    !sc_ranges_overlap(&s->omitted, first, next) ||
	    (range->since_given && range->since_us >= s->omitted_until_us))
		return 0;
	if (range->since_given || !first)
		rc = locate(c, first, range->since_given ? &range->since_us : nullptr, &first, err);
	if (rc == 0 && range->until_given && sc_ranges_overlap(&s->omitted, first, next)) {
		uint64_t after = UINT64_MAX;

		rc = locate(c, first, &range->until_us, &after, err);
		next = MIN(next, after);
	}
	omitted = sc_ranges_find(&s->omitted, first);
	if (rc == 0 && omitted && MAX(first, omitted->first) < next)
		*ret_wanted = (struct sc_offsets){ MAX(first, omitted->first), next };
	return rc;
}

/* The same for the rows before an earlier --start. */
static int find_wanted_before_start(const struct copy *c, const struct selection *s,
				    struct sc_offsets *wanted, struct sc_err *err)
{
	const struct sc_range *range = &c->o->rows.range;
	uint64_t first = range->from;
	int rc = 0;

	if (first >= (uint64_t)s->started || (!first && !range->since_given))
		return 0;
	if (range->since_given)
		rc = locate(c, first, &range->since_us, &first, err);
	if (rc == 0 && first < (uint64_t)s->started)
		*wanted = (struct sc_offsets){ first, (uint64_t)s->started };
	return rc;
}

/* Moves P back if this run wants rows that the last ones have passed. */
static int reconsider(const struct copy *c, struct sc_span programs, struct selection *s,
		      struct copy_position *p, struct sc_err *err)
{
	struct sc_offsets wanted = { 1, UINT64_MAX };
	const bool differs = !sc_span_equal(s->programs, programs);
	int rc = differs ? 0 : find_wanted(c, s, &wanted, err);

	if (rc == 0 && !differs)
		rc = find_wanted_before_start(c, s, &wanted, err);
	if (rc != 0 || !wanted.first)
		return rc;
	if (wanted.first <= p->stored)
		return refuse(c, p->stored, differs ? "other options" : "a later start", err);
	s->programs = programs;
	s->started = p->stored ? s->started : 0;
	sc_ranges_clip(&s->omitted, 0, p->stored + 1);
	p->passed = p->stored;
	return 0;
}

/* Moves P on to this run's start. *RET_AWAITS: no row has the time of --since yet. */
static int apply_start(const struct copy *c, struct selection *s, struct copy_position *p,
		       bool *ret_awaits, struct sc_err *err)
{
	const struct sc_range *range = &c->o->rows.range;
	const bool is_earliest = range->from_given && !range->from;
	/* The search begins where the job would continue, so that it reports a loss there. */
	const uint64_t from = is_earliest || !p->passed ? range->from
							: MAX(range->from, p->passed + 1);
	uint64_t first;
	int rc;

	if (p->passed >= c->end ||
	    !(range->since_given || range->from > p->passed + 1 || (is_earliest && p->passed)))
		return 0;
	rc = locate(c, from, range->since_given ? &range->since_us : nullptr, &first, err);
	if (rc != 0)
		return rc;
	*ret_awaits = first == UINT64_MAX && range->since_given;
	if (first == UINT64_MAX)
		first = MAX(c->end, from);
	if (first + *ret_awaits <= p->passed + 1)
		return 0;
	/* Rows that FROM no longer has are not omitted. The next row may be, if it comes too early. */
	if (range->since_given || range->from) {
		const int64_t until_us = range->from > p->passed + 1 ? INT64_MAX : range->since_us;

		s->omitted_until_us = s->omitted.count ? MAX(s->omitted_until_us, until_us)
						       : until_us;
		rc = sc_ranges_add(&s->omitted, p->passed + 1, first + *ret_awaits, err);
	}
	p->passed = MAX(p->passed, first - 1);
	return rc;
}

/* For a first run. The reader applies --start, but with a cursor its --last would count unselected rows too. */
static int apply_first_start(const struct copy *c, struct selection *s, struct copy_position *p,
			     struct sc_err *err)
{
	struct sc_selection rows = c->o->rows;
	struct sc_log_point first;
	uint64_t offset = 0;
	int rc = c->o->consumer.start ? sc_consumer_start(c->o->consumer.start, &offset, err) : 0;

	s->started = (int64_t)(rc == 1 ? c->end : offset);
	if (rc != 0 || !rows.last)
		return MIN(rc, 0);
	rows.speed = 0;
	rows.times = rows.outages = false;
	rc = copy_locate(c, rows, &first, err);
	if (rc == 0)
		p->passed = (first.offset ? first.offset : c->end) - 1;
	return rc;
}

/* A cursor only moves forward, so it is created again. */
static int rewind_cursor(const char *path, struct sc_cursor **cursor, struct sc_err *err)
{
	char directory[PATH_MAX];
	int rc = sc_sys_unlink(path) < 0 ? sc_err_sys(err, SC_E_IO, errno, "cannot remove a cursor")
					 : 0;

	if (rc == 0 && sc_path_parent(path, directory) == 0)
		rc = sc_sync_dir(directory, err);
	sc_cursor_close(*cursor);
	*cursor = nullptr;
	return rc < 0 ? rc : sc_cursor_open(path, cursor, err);
}

static int read_position(const struct copy *c, const struct sc_cursor *cursor, uint64_t *ret_saved,
			 struct copy_position *p, struct sc_err *err)
{
	const int rc = sc_log_source(c->log, sc_span_str(c->label), &p->stored, err);

	if (rc < 0)
		return rc;
	if (sc_cursor_exists(cursor) && !sc_cursor_value(cursor, ret_saved))
		return sc_cursor_reject(cursor, err);
	p->passed = MAX(*ret_saved, p->stored); /* a kill can leave the cursor behind */
	return 0;
}

/* From now on the cursor gives the start. Only a time that no row has reached is left to the reader. */
static void set_start(struct copy_opts *reader, uint64_t passed, bool awaits)
{
	struct sc_range *range = &reader->rows.range;

	awaits &= !range->to_given || range->to > passed;
	range->from_given = range->since_given = awaits;
	range->from = awaits && passed ? passed + 1 : 0;
	range->since_us = awaits ? range->since_us : 0;
	reader->rows.last = 0;
	if (!awaits && !reader->consumer.start)
		reader->consumer.start = "earliest";
}

int copy_position(const struct copy *c, struct copy_opts *reader,
		  struct copy_position *ret_position, struct sc_err *err)
{
	const char *path = c->o->consumer.cursor ? c->o->consumer.cursor : c->cursor;
	struct sc_bytes was = SELECTION_TEXT, programs = SELECTION_TEXT;
	struct sc_cursor *cursor = nullptr;
	struct copy_position p = {};
	struct selection s = {};
	uint64_t saved = 0;
	bool awaits = false;
	int rc = put_programs(c, &programs, err);

	s.programs = sc_bytes_span(&programs);
	if (rc == 0)
		rc = sc_cursor_open(path, &cursor, err); /* its lock keeps other runs out */
	if (rc == 0)
		rc = read_position(c, cursor, &saved, &p, err);
	if (rc == 0 && !p.stored && access(c->cursor, F_OK) < 0) /* so that a later chmod lasts */
		rc = copy_restrict(c, err);
	if (rc == 0)
		rc = read_selection(c, &was, &s, err);
	if (rc == 0)
		rc = reconsider(c, sc_bytes_span(&programs), &s, &p, err);
	/* In this order, a kill never leaves a cursor that has passed more than the selection admits. */
	if (rc == 0 && p.passed < saved)
		rc = rewind_cursor(path, &cursor, err);
	if (rc == 0 && !p.passed && !sc_cursor_exists(cursor))
		rc = apply_first_start(c, &s, &p, err);
	if (rc == 0)
		rc = apply_start(c, &s, &p, &awaits, err);
	if (rc == 0)
		rc = write_selection(c, &s, sc_bytes_span(&was), err);
	if (rc == 0 && p.passed)
		rc = sc_cursor_bind(cursor, sc_span_str(c->id), err);
	if (rc == 0 && p.passed)
		rc = sc_cursor_move(cursor, p.passed, err);
	if (rc == 0) {
		reader->consumer.cursor = path;
		set_start(reader, p.passed, awaits);
		*ret_position = p;
	}
	sc_cursor_close(cursor);
	sc_ranges_done(&s.omitted);
	sc_bytes_done(&programs);
	sc_bytes_done(&was);
	return rc;
}

void copy_forget_programs(const struct copy *c)
{
	struct sc_bytes was = SELECTION_TEXT;
	struct selection s = {};
	struct sc_err ignored;

	if (read_selection(c, &was, &s, &ignored) == 0) {
		s.programs = SC_SPAN("null");
		write_selection(c, &s, sc_bytes_span(&was), &ignored);
	}
	sc_ranges_done(&s.omitted);
	sc_bytes_done(&was);
}
