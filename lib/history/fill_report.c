/* history/fill_report.c: what --fill has filled, and what remains. */
#include <inttypes.h>
#include <stdio.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/jsonw.h"
#include "cli/say.h"
#include "history/fill_internal.h"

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

int sc_fill_report(struct sc_fill *f, struct sc_err *err)
{
	const bool ends_with_rows = range_end_us(f) == SC_FILL_NEVER;
	size_t counts[SC_FILL_MISSED + 1] = { 0 };

	explain_refusals(f);
	for (size_t i = 0; i < f->periods.count; i++) {
		struct sc_fill_period p = f->periods.items[i];

		if (p.ended_us > SC_FILL_NEVER / 2 && ends_with_rows) /* it is open */
			p.ended_us = open_end_us(f, &p);
		p.began_us = MAX(p.began_us, f->since_us);
		p.ended_us = MIN(p.ended_us, range_end_us(f));
		if (p.began_us > p.ended_us || p.began_us >= f->until_us)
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
	if (f->replay->contiguous && counts[SC_FILL_MISSED])
		return SC_E_REFUSED;
	f->replay->warn(err);
	return 0;
}
