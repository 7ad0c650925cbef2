/* history/outages.c: see history/outages.h. */
#include "history/outages.h"

#include <stdio.h>
#include <sys/param.h>
#include <unistd.h>

#include "cli/say.h"
#include "history/history_internal.h"
#include "history/source.h"
#include "log/report/outages.h"

/* A replica that was created later than its log has only the later ones itself. */
static bool needs_archive(const struct sc_history *h)
{
	return !h->log || sc_log_store(h->log);
}

/* Uses the archive only if it is open, so that a read of local rows does not depend on it. */
static int read_lines(struct sc_history *h, struct sc_bytes *lines, struct sc_err *err)
{
	int rc = h->archive && needs_archive(h) ? sc_archive_outages_get(h->archive, lines, err)
						: 0;

	if (rc == 0)
		rc = h->log ? sc_outages_read(h->log, lines, err)
			    : sc_outages_normalize(lines, err);
	return rc > 0 ? sc_outages_describe_damage(sc_history_name(h), err) : rc;
}

int sc_history_outages(struct sc_history *h, struct sc_bytes *lines, struct sc_err *err)
{
	struct sc_archive *archive;
	int rc = needs_archive(h) ? sc_history_archive(h, &archive, err) : 0;

	return rc < 0 ? rc : read_lines(h, lines, err);
}

static bool ends_after_start(const struct sc_outage *o, const struct sc_source *s, bool continues)
{
	const struct sc_range *range = &s->o->rows->range;
	const uint64_t next_offset = MAX(o->next_offset, o->last_offset);

	if (next_offset != s->from)
		return next_offset > s->from;
	if (range->since_given)
		return !o->ended_us || o->ended_us > range->since_us;
	return continues;
}

static bool begins_before_end(const struct sc_outage *o, const struct sc_source *s)
{
	const struct sc_range *range = &s->o->rows->range;
	const bool ends_at_offset = range->to_given && s->end > range->to;

	if (o->next_offset < MIN(s->gaps.next, s->end)) /* the row after it was read */
		return true;
	return s->done && range->until_given && !ends_at_offset && o->began_us < range->until_us;
}

static void warn_of_counts(const struct sc_source *s, size_t gaps, size_t outages,
			   size_t unconfirmed)
{
	const char *place = sc_history_name(s->history);
	char replays[80] = "";
	struct sc_err warning;

	if (unconfirmed)
		snprintf(replays, sizeof(replays), ", and %zu unconfirmed replay%s", unconfirmed,
			 unconfirmed == 1 ? "" : "s");
	sc_err_set(&warning, SC_E_REFUSED, "messages may be missing",
		   "its capture recorded %zu gap%s and %zu outage%s in this range%s", gaps,
		   gaps == 1 ? "" : "s", outages, outages == 1 ? "" : "s", replays);
	sc_err_on(&warning, "from log", place);
	sc_err_field_u64(&warning, "gaps", gaps);
	sc_err_field_u64(&warning, "outages", outages);
	sc_err_field_u64(&warning, "unconfirmed", unconfirmed);
	if (s->history->log)
		sc_err_next(&warning, "list them with: sc-log info %s", SC_WORD(place));
	else
		sc_err_next(&warning,
			    "list them with sc-log info on its log, or with: sc-sql %s 'FROM "
			    "log_outages'",
			    SC_WORD(place));
	s->o->warn(&warning);
}

static void warn_of_source(const struct sc_source *s, bool continues)
{
	struct sc_bytes lines = SC_OUTAGES_TEXT;
	size_t gaps = 0, outages = 0, unconfirmed = 0;
	struct sc_outage o;
	struct sc_err err;

	if (read_lines(s->history, &lines, &err) < 0)
		s->o->warn(&err);
	for (struct sc_span rest = sc_bytes_span(&lines); sc_outages_next(&rest, &o);) {
		const bool is_inside = ends_after_start(&o, s, continues) &&
				       begins_before_end(&o, s);

		if (!is_inside || o.confirmed || sc_outage_precedes_log(&o))
			continue;
		if (sc_outage_is_gap(&o))
			gaps++;
		else if (o.resumed)
			unconfirmed++;
		else
			outages++;
	}
	sc_bytes_done(&lines);
	if (gaps || outages || unconfirmed)
		warn_of_counts(s, gaps, outages, unconfirmed);
}

void sc_history_warn_of_outages(const struct sc_replay *replay, bool continues)
{
	if (!replay->contiguous && !sc_says(SC_INFO) && !isatty(STDERR_FILENO))
		return;
	for (size_t i = 0; i < replay->count; i++)
		warn_of_source(&replay->sources[i], continues);
}
