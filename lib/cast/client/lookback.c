/* cast/client/lookback.c: see cast/client/lookback.h. */
#include "cast/client/lookback.h"

#include <stdio.h>
#include <sys/param.h>

int sc_lookback_check_server(const struct sc_lookback *w, const struct sc_greeting *g,
			     struct sc_err *err)
{
	if (!w->query->o.unique || !g->durable || g->sc_times || g->sc_start)
		return 0;
	sc_err_set(err, SC_E_USAGE, "cannot subscribe",
		   "the server does not support --unique, which looks up earlier rows by time");
	return sc_err_next(err, "use a current sc-serve, or omit --unique");
}

bool sc_lookback_begin(struct sc_lookback *w, const struct sc_data *row)
{
	struct sc_query *q = w->query;

	if (!q->o.unique || w->end || !row->has_offset)
		return false;
	w->end = row->offset;
	if (w->end <= 1)
		return false;
	q->o.last = 0;
	q->o.range.since_us = MAX(row->ts_us, q->o.within_ms * 1000) - q->o.within_ms * 1000;
	q->unresolved = true;
	sc_session_reread(q->session, 0, w->end);
	return true;
}

static void warn_unseen(struct sc_lookback *w, const char *reason)
{
	char text[1024];

	if (w->has_warned)
		return;
	w->has_warned = true;
	snprintf(text, sizeof(text), "%s: %s", SC_UNIQUE_UNSEEN, reason);
	sc_events_incomplete(w->query->events, text);
}

static void continue_at(struct sc_lookback *w, uint64_t offset)
{
	w->query->unresolved = w->query->early = false;
	sc_session_reread(w->query->session, MIN(offset, w->end), w->end);
}

void sc_lookback_resolve(struct sc_lookback *w, const struct sc_feed_info *archive)
{
	struct sc_query *q = w->query;
	const bool may_catch_up = !q->knows_archive && sc_session_archive(q->session)[0];

	if (archive && !sc_feed_seek_result(archive, &q->start))
		warn_unseen(w, SC_UNIQUE_REMOVED);
	else if (!archive && q->older)
		warn_unseen(w, may_catch_up ? SC_UNIQUE_REMOVED
				       "; add --catch-up to read the archive"
					    : SC_UNIQUE_REMOVED);
	continue_at(w, q->start);
}

bool sc_lookback_closed(struct sc_lookback *w, const struct sc_client_ended *ended)
{
	const uint64_t at = sc_session_resume(w->query->session);
	uint64_t next = w->end;
	struct sc_refusal r;

	if (at >= w->end)
		return false;
	sc_refusal_parse(ended->close_code, ended->close_reason, &r);
	if (ended->close_code == SC_CLOSE_FAILED) {
		warn_unseen(w, "the server failed to send the window before the start");
	} else if (r.why == SC_WHY_EVICTED && !w->uses_archive) {
		warn_unseen(w, "the server lacks part of the window before the start");
		next = r.earliest;
	} else if (r.why == SC_WHY_TOO_OLD && !w->uses_archive) {
		warn_unseen(w, "the window before the start exceeds the server's --max-replay");
		next = at + r.behind - r.max_replay;
		if (w->was_too_old) /* the limit moves with each append, so get ahead of it */
			next = MAX(next, w->end - (w->end - at) / 2);
		w->was_too_old = true;
	} else {
		return false;
	}
	continue_at(w, next > at ? next : w->end);
	return true;
}

bool sc_lookback_pass_archive(struct sc_lookback *w, const struct sc_err *failure)
{
	const uint64_t at = sc_session_resume(w->query->session);
	const bool is_lasting = failure->code == SC_E_DATA || failure->code == SC_E_REFUSED ||
				failure->code == SC_E_NOLOG || failure->code == SC_E_ENDPOINT ||
				failure->code == SC_E_CONFIG;

	if (at >= w->end || !is_lasting)
		return false;
	warn_unseen(w, failure->reason);
	w->uses_archive = !w->query->unresolved && failure->last >= at;
	if (w->query->unresolved)
		continue_at(w, w->query->start);
	else
		continue_at(w, MAX(at, failure->last + 1));
	return true;
}
