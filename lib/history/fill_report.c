/* history/fill_report.c: what --fill has filled, and what remains. */
#include <inttypes.h>
#include <stdio.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/jsonw.h"
#include "cli/say.h"
#include "history/fill_internal.h"

#define SHOWN_BYTES 120

void sc_fill_describe_row(const struct sc_fill *f, const char *tried, const char *reason,
			  struct sc_err *warning)
{
	const struct sc_source *s = &f->other.source;
	const struct sc_span shown = sc_utf8_truncate(s->row.msg, SHOWN_BYTES);

	sc_err_set(warning, SC_E_DATA, tried, "%s row %" PRIu64 ", %.*s%s", reason, s->row.offset,
		   (int)shown.len, shown.data, shown.len < s->row.msg.len ? "..." : "");
	sc_err_on(warning, "from log", sc_history_name(s->history));
}

static void list_period(const struct sc_fill_period *p)
{
	const char *state = p->state == SC_FILL_MISSED ? "missed" : "unconfirmed";
	char began[SC_TIME_TEXT], ended[SC_TIME_TEXT], fields[300];
	struct sc_jsonw w = sc_jsonw_fixed(fields, sizeof(fields));

	sc_time_text(p->began_us, began);
	sc_time_text(p->ended_us, ended);
	sc_jsonw_str(&w, "period", state);
	sc_jsonw_str(&w, "began", began);
	sc_jsonw_str(&w, "ended", ended);
	sc_say_fields(SC_INFO, fields, "%s from %s to %s: %s", state, began, ended, p->reason);
}

static void explain_refusals(const struct sc_fill *f)
{
	struct sc_err warning;

	if (f->difference.code)
		f->replay->warn(&f->difference);
	if (f->ignored.code)
		sc_say_warning(&f->ignored);
	if (!f->own.has_outages) {
		sc_err_set(&warning, SC_E_DATA, "nothing to fill", "it has no record of outages");
		sc_err_on(&warning, "in log", sc_history_name(f->own.source.history));
		sc_err_next(&warning,
			    "the operand must be a log that sc-capture --log has recorded");
	} else if (f->lacks_anchor && !f->has_anchor) {
		sc_err_set(&warning, SC_E_DATA, SC_FILL_TRIED,
			   "the two logs have no message in common around them");
		sc_err_on(&warning, "from log", sc_history_name(f->other.source.history));
		sc_err_next(
			&warning, "%s",
			f->key && !f->has_key
				? "correct --fill-key, which failed or returned null for every row"
				: "check that both have the same feed around that time, with "
				  "clocks at most five minutes apart; an import must overlap the "
				  "log; if their bytes differ, let --fill-key identify each "
				  "message");
	} else {
		return;
	}
	f->replay->warn(&warning);
}

/* Without --until, or if --count is reached, the range ends with its last row. */
static int64_t range_end_us(const struct sc_fill *f)
{
	const struct sc_selection *rows = f->replay->rows;

	if (rows->count && f->replay->printed == (uint64_t)rows->count)
		return f->printed_us;
	return rows->range.until_given ? f->until_us : SC_FILL_NEVER;
}

/* Every stopped capture has an open outage. It counts as far as it was filled, unless more was expected. */
static int64_t open_end_us(const struct sc_fill *f, const struct sc_fill_period *p)
{
	const bool lacks_rows = f->difference.code || f->since_us >= p->began_us;

	return p->state == SC_FILL_MISSED && lacks_rows ? sc_wall_us() : f->floor_us;
}

static bool is_open(const struct sc_fill_period *p)
{
	return p->ended_us > SC_FILL_NEVER / 2;
}

/* False if no part of P is in the range. */
static bool clip_to_range(const struct sc_fill *f, struct sc_fill_period *p)
{
	if (is_open(p) && range_end_us(f) == SC_FILL_NEVER)
		p->ended_us = open_end_us(f, p);
	p->began_us = MAX(p->began_us, f->since_us);
	p->ended_us = MIN(p->ended_us, range_end_us(f));
	return p->began_us <= p->ended_us && p->began_us < f->until_us;
}

/* Times alone would be too late, because an outage is recorded until all channels have resumed. */
static bool precedes(const struct sc_fill *f, const struct sc_fill_period *p,
		     const struct sc_source *s)
{
	if (s->time_us > p->ended_us)
		return true;
	if (s != &f->other.source)
		return s->row.offset >= p->offset;
	if (p->other_offset && s->row.offset >= p->other_offset)
		return true;
	return f->inserts.items[f->inserted].offset > p->offset;
}

/* Each range gets the whole period. An open one ends with the range, so that a copy can store it. */
static struct sc_outage outage_of(const struct sc_fill *f, const struct sc_fill_period *p)
{
	struct sc_outage outage = { .began_us = p->began_us,
				    .ended_us = p->ended_us,
				    .resumed = p->state == SC_FILL_UNCONFIRMED };

	if (is_open(p) && f->until_us < INT64_MAX)
		outage.ended_us = f->until_us;
	else if (is_open(p))
		outage.ended_us = MAX(p->began_us, MAX(f->since_us, f->floor_us));
	/* A line with the same beginning would revise a missed part to unconfirmed. */
	for (const struct sc_fill_period *q = p; q > f->periods.items && q[-1].offset == p->offset;
	     q--)
		if (outage.resumed && q[-1].began_us == p->began_us &&
		    q[-1].ended_us < outage.ended_us)
			outage.began_us = q[-1].ended_us;
	snprintf(outage.kind, sizeof(outage.kind), "%s", p->is_gap ? "gap" : "disconnect");
	snprintf(outage.reason, sizeof(outage.reason), "%s", p->reason);
	return outage;
}

bool sc_fill_next_outage(struct sc_fill *f, const struct sc_source *row,
			 struct sc_outage *ret_outage)
{
	while (f->passed_periods < f->periods.count) {
		const struct sc_fill_period *p = &f->periods.items[f->passed_periods];
		struct sc_fill_period part = *p;

		if (row && !precedes(f, p, row))
			break;
		f->passed_periods++;
		if (p->state != SC_FILL_FILLED && clip_to_range(f, &part)) {
			*ret_outage = outage_of(f, p);
			return true;
		}
	}
	return false;
}

void sc_fill_printed(struct sc_fill *f, const struct sc_source *row)
{
	f->printed_periods = f->passed_periods;
	f->rows += row == &f->other.source;
}

int sc_fill_report(struct sc_fill *f, bool was_stopped, struct sc_err *err)
{
	size_t counts[SC_FILL_MISSED + 1] = { 0 };

	explain_refusals(f);
	for (size_t i = 0; i < (was_stopped ? f->printed_periods : f->periods.count); i++) {
		struct sc_fill_period p = f->periods.items[i];

		if (!clip_to_range(f, &p))
			continue;
		counts[p.state]++;
		if (p.state != SC_FILL_FILLED)
			list_period(&p);
	}
	sc_say(isatty(STDERR_FILENO) ? SC_NOTICE : SC_INFO,
	       "filled %zu outage%s, and added %" PRIu64 " row%s from '%s'", counts[SC_FILL_FILLED],
	       counts[SC_FILL_FILLED] == 1 ? "" : "s", f->rows, f->rows == 1 ? "" : "s",
	       sc_history_name(f->other.source.history));
	if (!counts[SC_FILL_MISSED] && !counts[SC_FILL_UNCONFIRMED])
		return 0;
	sc_err_set(err, SC_E_REFUSED, "messages may be missing",
		   "after --fill, this range has %zu missed and %zu unconfirmed period%s",
		   counts[SC_FILL_MISSED], counts[SC_FILL_UNCONFIRMED],
		   counts[SC_FILL_UNCONFIRMED] == 1 ? "" : "s");
	sc_err_on(err, "from log", sc_history_name(f->own.source.history));
	sc_err_field_u64(err, "missed", counts[SC_FILL_MISSED]);
	sc_err_field_u64(err, "unconfirmed", counts[SC_FILL_UNCONFIRMED]);
	if (!sc_says(SC_INFO))
		sc_err_next(err, "add -v to list them");
	if (f->replay->contiguous && counts[SC_FILL_MISSED] && !was_stopped)
		return SC_E_REFUSED;
	f->replay->warn(err);
	return 0;
}
