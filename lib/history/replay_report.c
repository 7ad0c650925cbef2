/* replay_report.c: what a replay reports about its jq programs. */
#include "history/replay_report.h"

#include <inttypes.h>
#include <stdio.h>

#include "cli/say.h"
#include "history/source.h"

static void report_path(const struct sc_replay *o, const char *option, const struct sc_jq *jq)
{
	char text[256];

	if (!jq || !o->info)
		return;
	snprintf(text, sizeof(text), "%s %s", option, sc_jq_path(jq));
	o->info(text);
}

void sc_replay_report_paths(const struct sc_replay *o)
{
	report_path(o, "--where", o->where);
	report_path(o, "--time-from", o->time_from);
	report_path(o, "--unique", o->unique);
	report_path(o, "--latest", o->latest);
	report_path(o, "--filter", o->filter);
}

static int require_a_time(const struct sc_replay *o, struct sc_err *err)
{
	size_t lacking = 0;

	for (const struct sc_source *s = o->sources; s < o->sources + o->count; s++) {
		if (s->first_us != SC_SOURCE_NO_TIME)
			return 0;
		lacking += s->lacks_times;
	}
	if (lacking < 2)
		return 0;
	sc_err_set(err, SC_E_DATA, "cannot merge", "--time-from gives null for every selected row");
	return sc_err_next(err, "correct it, widen the range, or omit it to merge by append time");
}

/* Only a warning, because a merge can include a log whose messages have no time. */
static void warn_of_times(const struct sc_replay *o)
{
	struct sc_err warning;

	for (const struct sc_source *s = o->sources; s < o->sources + o->count; s++) {
		if (!s->lacks_times)
			continue;
		sc_err_set(&warning, SC_E_DATA, "--time-from finds no time",
			   "its result is null for every row, so the append times apply");
		sc_err_on(&warning, "in log", s->name);
		sc_say_warning(&warning);
	}
}

int sc_replay_check_times(const struct sc_replay *o, struct sc_err *err)
{
	int rc = require_a_time(o, err);

	if (rc == 0)
		warn_of_times(o);
	return rc;
}

void sc_replay_report_totals(const struct sc_replay *o)
{
	struct sc_jq_counts counts;
	uint64_t excluded = 0, segments = 0, unknown = 0, skipped = 0;
	char text[256];

	if (!o->where || !o->info)
		return;
	for (const struct sc_source *s = o->sources; s < o->sources + o->count; s++) {
		excluded += s->prune.excluded;
		segments += s->prune.segments;
		unknown += s->prune.unknown;
		skipped += s->skipped;
	}
	snprintf(text, sizeof(text),
		 "--where skipped %" PRIu64 " of %" PRIu64 " segments, and %" PRIu64
		 " rows in total%s",
		 excluded, segments, skipped,
		 unknown ? "; segments without a schema have no statistics" : "");
	if (o->reverse) /* it enters a segment several times */
		snprintf(text, sizeof(text), "--where skipped %" PRIu64 " rows in total", skipped);
	o->info(text);
	counts = sc_jq_counts(o->where);
	snprintf(text, sizeof(text),
		 "--where tested %" PRIu64 " rows on the fast path and %" PRIu64 " with libjq",
		 counts.fast, counts.libjq);
	o->info(text);
}
