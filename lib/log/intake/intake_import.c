/*
 * intake_import.c: decides when the rows of an import may be committed.
 *
 * Some batches can be judged only by later lines: whether they repeat the log, whether the times get
 * going, and whether an old time is a ticker's or an older file's. They wait, so that a refused input
 * stores nothing. A cursor's rows cannot wait, because no more come until they are stored.
 */
#include <inttypes.h>
#include <sys/param.h>

#include "log/intake/intake_internal.h"
#include "log/log_internal.h"

#define TRIED "cannot append"
#define PAUSE_MS 1000 /* an input that is silent for so long is a live feed */

int sc_intake_meet_log(struct sc_intake *in, struct sc_span message, int64_t time_us)
{
	struct sc_import *im = &in->import;
	struct sc_state state;
	int rc = sc_index_now(*in->log, &state, in->err);
	bool is_old;

	if (rc < 0)
		return rc;
	im->log_us = state.last_us;
	im->log_next = state.next;
	im->may_repeat = false;
	if (!time_us || time_us > state.last_us)
		return 0;
	is_old = sc_dating_is_old(time_us, state.last_us);
	if (is_old && im->has_missed)
		return sc_intake_check_order(time_us, state.last_us, in->err);
	rc = sc_intake_open_history(in, in->err);
	if (rc == 0)
		rc = in->o->in_order ? 1 : sc_intake_has_row(in, message, time_us);
	if (rc < 0)
		return rc;
	im->may_repeat = rc == 1;
	im->has_missed = is_old && !im->may_repeat;
	return im->may_repeat ? 0 : sc_intake_check_order(time_us, state.last_us, in->err);
}

void sc_intake_note_time(struct sc_intake *in, uint64_t line, int64_t own_us)
{
	struct sc_import *im = &in->import;

	if (own_us && !im->first_line) {
		im->first_line = line;
		in->latest_us = im->may_repeat ? 0 : im->log_us;
	}
	if (own_us)
		im->trail.previous_us = own_us;
	if (own_us || !in->o->in_order)
		sc_dating_count(&im->dating, own_us, in->latest_us);
	in->latest_us = MAX(in->latest_us, own_us);
}

static bool is_unproven(const struct sc_intake *in)
{
	const struct sc_import *im = &in->import;

	return !im->handed.first_line && !im->has_paused && !in->is_paced &&
	       sc_dating_is_unproven(&im->dating);
}

bool sc_intake_import_waits(const struct sc_intake *in)
{
	const struct sc_import *im = &in->import;

	if (in->is_paced)
		return false;
	if (im->dating.old) /* an older file need not be read to its end */
		return sc_dating_judge(&im->dating, false) == SC_DATING_SOUND;
	if (im->handed.first_line)
		return false;
	return is_unproven(in) || (im->may_repeat && in->latest_us <= im->log_us);
}

int sc_intake_import_patience_ms(const struct sc_intake *in)
{
	return in->import.first_line && is_unproven(in) ? PAUSE_MS : -1;
}

bool sc_intake_hinders_rerun(const struct sc_intake *in, const struct sc_batch *b)
{
	const struct sc_import *im = &in->import;

	return im->first_line && !im->handed.first_line && !in->is_paced &&
	       (b->count == 1 || is_unproven(in));
}

static int refuse_older_file(const struct sc_dating *dating, struct sc_err *err)
{
	sc_err_set(err, SC_E_DATA, TRIED,
		   "%" PRIu64 " rows in sequence are over a minute old, so the lines are not in "
		   "the order of receipt",
		   dating->old);
	return sc_err_next(err, "import all files into a new log, the oldest first; if the newest "
				"line is first, pipe the lines through tac");
}

static int refuse_stalled(const struct sc_intake *in)
{
	const struct sc_import *im = &in->import;
	const bool may_waive = in->o->time_from && !in->o->in_order;

	sc_err_set(in->err, SC_E_DATA, TRIED,
		   "the last %" PRIu64 " of %" PRIu64 " rows have no time, or an older one",
		   im->dating.borrowed, im->dating.rows);
	return sc_err_next(in->err,
			   "%stake a time that more messages have%s; if the newest line is first, "
			   "pipe the lines through tac%s",
			   im->handed.first_line ? "they are stored with an earlier row's time; "
						 : "",
			   im->handed.first_line ? ", and use a new log" : "",
			   may_waive ? "; if the feed was idle, run it again with --in-order" : "");
}

int sc_intake_check_dating(const struct sc_intake *in, bool at_end)
{
	switch (sc_dating_judge(&in->import.dating, at_end && !in->is_paced && !in->ended_early)) {
	case SC_DATING_OLDER_FILE:
		return refuse_older_file(&in->import.dating, in->err);
	case SC_DATING_STALLED:
		return refuse_stalled(in);
	default:
		return 0;
	}
}

int sc_intake_release_import(struct sc_intake *in, bool is_last, bool is_full)
{
	struct sc_import *im = &in->import;
	const bool is_first = !im->handed.first_line;
	/* Once rows are stored, so are the rest, unless they are old. The run then fails at its end. */
	const bool at_end = (is_last && (is_first || im->dating.old > 1)) ||
			    (is_full && is_unproven(in));
	const int rc = sc_intake_check_dating(in, at_end);

	if (rc < 0)
		return rc;
	im->handed = (struct sc_import_handed){
		.terms = { .known_end = im->log_next,
			   .by_message = in->o->time_from,
			   .in_order = in->o->in_order,
			   .has_cursor = in->is_paced },
		.first_line = im->first_line,
		.next_hashes = im->next_hashes,
		.log_us = im->log_us,
		.may_repeat = im->may_repeat,
		.cannot_wait = !in->is_paced && (is_last || is_full),
	};
	return 0;
}

int sc_intake_check_old_start(const struct sc_intake *in, const struct sc_batch *b, int64_t log_us,
			      struct sc_err *err)
{
	/* After its first rows, the input's own times have shown which are old. */
	const bool must_be_current = in->import.handed.cannot_wait && !in->import.place.at.next;
	struct sc_dating dating = {};

	for (size_t i = 0; i < b->count; i++) {
		sc_dating_count(&dating, b->times_us[i], log_us);
		if (!dating.old)
			return 0;
		if (sc_dating_judge(&dating, must_be_current && i + 1 == b->count))
			return refuse_older_file(&dating, err);
	}
	return 0;
}
