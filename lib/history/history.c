/* history.c: the rows of a log and of its archive as one sequence. */
#include "history/history.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <xxhash.h>

#include "archive/compare/holdings.h"
#include "base/file.h"
#include "log/hole.h"
#include "log/report/losses.h"
#include "log/seal/damage.h"
#include "archive/archive_url.h"
#include "history/history_internal.h"
#include "history/survey.h"

#define TRIED "cannot read"

/* The archive that sc-seal noted in the log. A note that does not tell it matters when the archive
 * is needed, as an archive that cannot be reached: what the log holds is there all the same. */
static int take_note(struct sc_history *h, struct sc_err *err)
{
	struct sc_archive_note note = { .url = NULL };
	struct sc_err why;
	int rc = sc_archive_note_read(h->log, &note, &why);

	if (rc == 1 && note.url) {
		h->url = sc_span_dup(sc_span_str(note.url));
		rc = h->url ? 0 : sc_err_nomem(err, TRIED);
	} else if (rc == SC_E_DATA) {
		h->url = sc_span_dup(sc_span_str(""));
		h->unknown = why;
		rc = h->url ? 0 : sc_err_nomem(err, TRIED);
	} else if (rc < 0 && err) {
		*err = why;
	}
	sc_archive_note_done(&note);
	return rc < 0 ? rc : 0;
}

int sc_history_open(const char *place, const char *archive,
		    const struct sc_store_settings *settings, struct sc_history **ret_history,
		    struct sc_err *err)
{
	struct sc_history *h = sc_calloc(1, sizeof(*h));
	int rc;

	if (!h)
		return sc_err_nomem(err, TRIED);
	h->settings = settings;
	h->end = UINT64_MAX;
	if (sc_store_is_url(place)) {
		rc = sc_archive_open(place, settings, &h->archive, err);
	} else {
		rc = sc_log_open(place, SC_LOG_READ, &h->log, err);
		if (rc == 0 && settings)
			sc_settings_warn(h->log, settings->warn);
		if (rc == 0 && !archive) {
			rc = take_note(h, err);
		} else if (rc == 0 && *archive) {
			h->url = sc_span_dup(sc_span_str(archive));
			if (!h->url)
				rc = sc_err_nomem(err, TRIED);
		}
	}
	if (rc < 0) {
		sc_history_close(h);
		return rc;
	}
	*ret_history = h;
	return 0;
}

int sc_history_share(struct sc_history *owner, struct sc_history **ret_history, struct sc_err *err)
{
	struct sc_history *h = sc_malloc(sizeof(*h));

	if (!h)
		return sc_err_nomem(err, TRIED);
	*h = (struct sc_history){ .settings = owner->settings,
				  .url = owner->archive ? owner->url : NULL,
				  .log = owner->log,
				  .archive = owner->archive,
				  .shared = true };
	*ret_history = h;
	return 0;
}

static void leave(struct sc_history *h)
{
	sc_reader_close(h->log_reader);
	sc_archive_reader_close(h->archive_reader);
	h->log_reader = NULL;
	h->archive_reader = NULL;
}

void sc_history_close(struct sc_history *h)
{
	if (!h)
		return;
	leave(h);
	if (!h->shared) {
		sc_archive_close(h->archive);
		sc_log_close(h->log);
		free(h->url);
	}
	sc_bytes_done(&h->outages);
	free(h);
}

const char *sc_history_name(const struct sc_history *h)
{
	return h->log ? sc_log_path(h->log) : sc_archive_state(h->archive).url;
}

const char *sc_history_stream_id(const struct sc_history *h)
{
	return h->log ? sc_log_stream_id(h->log) : sc_archive_state(h->archive).stream_id;
}

struct sc_log *sc_history_log(const struct sc_history *h)
{
	return h->log;
}

uint64_t sc_history_offset(const struct sc_history *h)
{
	return h->log_reader ? sc_reader_offset(h->log_reader) : h->next;
}

void sc_history_skip(struct sc_history *h, const struct sc_segment_skip *skip)
{
	h->skip = skip;
}

int sc_history_look(struct sc_history *h, struct sc_archive_state *ret_state, struct sc_err *err)
{
	int rc = 0;

	if (h->unknown.code) {
		h->is_unreachable = true;
		if (err)
			*err = h->unknown;
		return h->unknown.code;
	}
	if (h->archive && h->stale) {
		rc = sc_archive_refresh(h->archive, err);
	} else if (!h->archive) {
		rc = sc_archive_find(h->url, sc_log_name(h->log), h->settings, &h->archive, err);
		h->is_unreachable = rc < 0;
		if (rc == 0 &&
		    strcmp(sc_archive_state(h->archive).stream_id, sc_log_stream_id(h->log)) != 0) {
			sc_err_set(err, SC_E_CONFIG, TRIED,
				   "the archive '%s' belongs to another log",
				   sc_archive_state(h->archive).url);
			sc_log_err(h->log, err);
			sc_err_next(err, "specify this log's archive, or --archive none");
			sc_err_cause(err, SC_CAUSE_ARCHIVE_OTHER);
			rc = SC_E_CONFIG;
		}
		if (rc == 0)
			rc = sc_holdings_check_join(h->archive, h->log, err);
		if (rc < 0) {
			sc_archive_close(h->archive);
			h->archive = NULL;
		}
	}
	if (rc < 0)
		return rc;
	h->stale = false;
	*ret_state = sc_archive_state(h->archive);
	return 0;
}

int sc_history_refresh(struct sc_history *h, struct sc_err *err)
{
	struct sc_archive_state kept;

	h->stale = true;
	return sc_history_look(h, &kept, err);
}

int sc_history_archive(struct sc_history *h, struct sc_archive **ret_archive, struct sc_err *err)
{
	struct sc_archive_state kept;
	int rc = h->url ? sc_history_look(h, &kept, err) : 0;

	if (rc == 0)
		*ret_archive = h->archive;
	return rc;
}

int sc_history_schemas(struct sc_history *h,
		       int (*each)(void *arg, uint64_t version, uint64_t from,
				   struct sc_span schema),
		       void *arg, struct sc_err *err)
{
	struct sc_settings settings;
	int rc;

	if (h->log)
		return sc_log_schemas(h->log, each, arg, err);
	sc_settings_init(&settings);
	rc = sc_archive_settings(h->archive, &settings, err);
	for (size_t i = 0; rc == 0 && i < settings.era_count; i++) {
		struct sc_schema_mark mark = sc_settings_era(&settings, i);

		rc = each(arg, mark.version, mark.from, mark.text);
	}
	sc_settings_done(&settings);
	return rc;
}

/* The end of the archive's rows, or of the offset gap after them if that is this log's own. */
static uint64_t own_end(const struct sc_history *h)
{
	const struct sc_archive_state kept = sc_archive_state(h->archive);
	const bool is_own_gap = h->log && kept.next_offset == sc_settings_of(h->log)->next;

	return is_own_gap ? kept.next_offset : sc_survey_rows_end(kept);
}

/* Where OFFSET is, for a log in STATE. The archive is listed only if that is necessary. */
static int locate(struct sc_history *h, const struct sc_log_state *state, uint64_t offset,
		  struct sc_boundary *ret_boundary, struct sc_err *err)
{
	struct sc_archive_state kept = { .first_offset = 0 };
	struct sc_extent extent;
	int rc;

	if (h->archive && !h->stale)
		kept = sc_archive_state(h->archive);
	extent = (struct sc_extent){ .first = kept.first_offset, .next = sc_survey_rows_end(kept) };
	*ret_boundary = sc_boundary_find(state, &extent, offset, 0);
	if (ret_boundary->place != SC_BOUNDARY_SURVEY)
		return 0;
	h->stale = true;
	rc = sc_history_look(h, &kept, err);
	if (rc == 0)
		rc = sc_history_survey(h->archive, offset, &extent, err);
	*ret_boundary = sc_boundary_find(state, &extent, offset, 0);
	/* Pieces alone may have no count. */
	if (ret_boundary->place == SC_BOUNDARY_LOST && kept.shipped && !kept.segments &&
	    own_end(h) == state->floor)
		*ret_boundary = (struct sc_boundary){ SC_BOUNDARY_GAP, state->floor };
	return rc;
}

/* RC is the result of a read of the archive. Nobody is going to repair a loss that was accepted. */
static int advise_accepted(struct sc_history *h, int rc, struct sc_err *err)
{
	struct sc_losses losses = { .latest_us = 0 };
	const struct sc_offsets *rows = NULL;
	struct sc_err ignored;

	if (rc != SC_E_DATA || !err || !err->first)
		return rc;
	if (sc_archive_losses_get(h->archive, &losses, &ignored) == 0)
		rows = sc_ranges_find(&losses.rows[SC_LOSS_ACCEPTED], err->first);
	if (rows && rows->first <= err->first && err->last < rows->next) {
		const bool has_earlier = rows->first > sc_archive_state(h->archive).first_offset;

		sc_hole_advise_around(has_earlier ? rows->first - 1 : 0, err);
	}
	sc_losses_done(&losses);
	return rc;
}

static int open_archive_reader(struct sc_history *h, struct sc_err *err)
{
	uint64_t end = h->log ? MIN(h->end, h->seam) : h->end;
	const int rc = sc_archive_reader_open_ahead(h->archive, h->next, end, &h->archive_reader,
						    err);

	return advise_accepted(h, rc, err);
}

/* The archive has failed with ERR. That does not matter if only an offset gap is left before the seam. */
static bool pass_gap(struct sc_history *h, struct sc_err *err)
{
	if (!h->log)
		return false;
	if (!sc_survey_is_gap(h->archive, h->log, h->next, h->seam)) {
		sc_boundary_advise(h->seam, err);
		return false;
	}
	h->next = h->seam;
	sc_err_clear(err);
	return true;
}

/* The log in STATE has refused h->next. 1: the archive has it; 0: try again from h->next. */
static int enter_archive(struct sc_history *h, const struct sc_log_state *state, struct sc_err *err)
{
	struct sc_boundary here, after = { .place = SC_BOUNDARY_LOG };
	int rc = locate(h, state, h->next, &here, err);

	if (rc == 0 && here.place == SC_BOUNDARY_ARCHIVE && here.next < h->end && !h->shared)
		rc = locate(h, state, here.next, &after, err);
	if (rc < 0 || here.place == SC_BOUNDARY_LOG)
		return rc;
	if (after.place == SC_BOUNDARY_LOST)
		return sc_survey_refuse_lost(h->archive, h->log, after.next, err);
	if (here.place == SC_BOUNDARY_LOST &&
	    h->end > sc_survey_rows_end(sc_archive_state(h->archive)))
		return sc_survey_refuse_lost(h->archive, h->log, here.next, err);
	if (here.place == SC_BOUNDARY_GAP || here.place == SC_BOUNDARY_LOST) {
		h->next = here.next; /* no row that is wanted was there */
		return 0;
	}
	h->seam = MIN(state->floor, sc_archive_state(h->archive).common_next);
	/* This also words the refusal of an expired offset. */
	rc = open_archive_reader(h, err);
	if (rc == SC_E_DATA && pass_gap(h, err))
		return 0;
	return rc < 0 ? rc : 1;
}

/* As enter, for an archive alone. */
static int enter_alone(struct sc_history *h, struct sc_err *err)
{
	struct sc_boundary here = { .place = SC_BOUNDARY_ARCHIVE };
	int rc = 0;

	if (h->next < sc_archive_state(h->archive).first_offset)
		rc = locate(h, &SC_BOUNDARY_LOG_FROM(UINT64_MAX), h->next, &here, err);
	if (here.place == SC_BOUNDARY_GAP)
		h->next = here.next;
	return rc < 0 ? rc : open_archive_reader(h, err);
}

/* Go to where h->next is. */
static int enter(struct sc_history *h, struct sc_err *err)
{
	struct sc_log_state state;
	struct sc_err why;
	int rc;

	leave(h);
	if (!h->log)
		return enter_alone(h, err);
	for (;;) {
		rc = sc_reader_open(h->log, h->next, &h->log_reader, &why);
		if (rc != SC_E_REFUSED || !h->url)
			break;
		rc = sc_log_state(h->log, &state, err);
		if (rc < 0)
			return rc;
		if (h->next > state.next_offset) {
			rc = SC_E_REFUSED;
			break;
		}
		rc = enter_archive(h, &state, err);
		if (rc != 0)
			return rc < 0 ? rc : 0;
	}
	if (rc < 0 && err)
		*err = why;
	return rc;
}

/* The next sc-seal repairs what a reader has found, and sc-log check fails until then. */
static void hint_archive(struct sc_history *h)
{
	if (h->log && h->archive)
		sc_archive_leave_hints(h->archive, h->log);
}

/* A reverse replay enters the same damaged file several times. */
static void warn_bypassed(struct sc_history *h, struct sc_err *why)
{
	const bool is_repeated = why->last && why->last == h->warned;

	if (!h->settings || !h->settings->warn || is_repeated)
		return;
	h->warned = why->last;
	sc_err_next(why, "reading these rows from the archive; sc-seal repairs the log");
	h->settings->warn(why);
}

/* Moves h->next to the archive's first row or to END, if the counts show that no row lies before that. */
static int pass_unassigned(struct sc_history *h, uint64_t end, struct sc_boundary *here,
			   struct sc_err *err)
{
	int rc = sc_survey_hole(h->archive, h->log, h->next, end, here, err);

	if (rc < 0 || here->place != SC_BOUNDARY_GAP)
		return rc;
	h->next = here->next;
	return locate(h, &SC_BOUNDARY_LOG_FROM(end), h->next, here, err);
}

/* An empty archive spans only skipped offsets, and one that has forked has other rows. */
static bool may_fill_hole(const struct sc_history *h)
{
	return sc_archive_state(h->archive).last_offset &&
	       h->next < sc_archive_state(h->archive).common_next;
}

/* A log records a new archive before that has a log.json, and it can fill no hole until it has rows. */
static bool awaits_first_upload(const struct sc_history *h)
{
	struct sc_archive_status status;
	struct sc_err ignored;

	return sc_archive_status(h->log, &status, &ignored) == 0 && status.has_archive &&
	       !status.next;
}

static int resume(struct sc_history *h, struct sc_err *err);

/*
 * Reading at h->next has failed with WHY. If files of the log are missing or damaged there, and the
 * archive has their rows, it takes over. Otherwise the error gets the offsets of those rows.
 */
static int bypass_hole(struct sc_history *h, struct sc_err *why, struct sc_err *err)
{
	uint64_t end = h->log && sc_damage_caused(why) ? sc_hole_end(h->log, h->next) : 0;
	struct sc_boundary here = { .place = SC_BOUNDARY_LOST };
	int rc = 0;

	if (end)
		sc_damage_hint(h->log, SC_RETAIN_LOCAL, why->first ? why->first : h->next, end);
	if (end > h->next && h->url) {
		rc = locate(h, &SC_BOUNDARY_LOG_FROM(end), h->next, &here, err);
		if (rc == 0 && here.place != SC_BOUNDARY_ARCHIVE)
			rc = pass_unassigned(h, end, &here, err);
	}
	if (rc == 0 && here.place == SC_BOUNDARY_LOG)
		return resume(h, err);
	if (rc == 0 && here.place == SC_BOUNDARY_ARCHIVE && may_fill_hole(h)) {
		const uint64_t start = sc_archive_hole_start(h->archive, h->log, h->next, end);

		leave(h);
		h->seam = MIN(end, sc_archive_state(h->archive).common_next);
		if (start < MIN(h->seam, h->end))
			h->next = start;
		rc = open_archive_reader(h, err);
		if (rc == 0) {
			warn_bypassed(h, why);
			return 0;
		}
		if (rc == SC_E_DATA && pass_gap(h, err))
			return resume(h, err);
	}
	hint_archive(h);
	if (sc_store_is_not_found(rc) && awaits_first_upload(h))
		rc = 0;
	if (rc < 0 && rc != SC_E_DATA)
		return rc;
	if (end && !why->cause)
		sc_err_cause(why, SC_CAUSE_GAP);
	if (end && !why->first)
		sc_err_range(why, h->next, end - 1);
	if (err)
		*err = *why;
	return why->code;
}

/* Whether the log can read its next row. A shared history only has to know that. */
static int probe_log(struct sc_history *h, struct sc_err *err)
{
	struct sc_reader *reader = NULL;
	struct sc_run run;
	int rc = sc_reader_open(h->log, h->next, &reader, err);

	if (rc == 0)
		rc = sc_reader_next(reader, 0, &run, err);
	sc_reader_close(reader);
	return rc < 0 && sc_damage_caused(err) ? rc : 0;
}

/* As enter, but for reading. A proof must not pass over a hole. */
static int resume(struct sc_history *h, struct sc_err *err)
{
	struct sc_err why;

	return enter(h, &why) < 0 ? bypass_hole(h, &why, err) : 0;
}

int sc_history_earliest(struct sc_history *h, uint64_t *ret_first, struct sc_err *err)
{
	struct sc_archive_state kept;
	struct sc_log_state state;
	int rc;

	if (!h->log) {
		*ret_first = sc_archive_state(h->archive).first_offset;
		return 0;
	}
	rc = sc_log_state(h->log, &state, err);
	if (rc < 0)
		return rc;
	*ret_first = state.first_offset;
	if (h->url && sc_range_check_earliest(h->log, NULL) == SC_E_DATA)
		*ret_first = state.floor; /* the archive may have the rows of the lost files */
	if (!h->url || state.rows_before == 0)
		return 0; /* the log holds all that there ever was */
	if (h->shared && sc_archive_state(h->archive).next_offset < state.floor)
		h->stale = true; /* it may have received its first rows since */
	rc = sc_history_look(h, &kept, err);
	if (rc == 0 && kept.last_offset && kept.first_offset < *ret_first)
		*ret_first = kept.first_offset;
	return rc;
}

int sc_history_begin(struct sc_history *h, uint64_t from, uint64_t end, struct sc_err *err)
{
	int rc = 0;

	h->next = from;
	h->end = end;
	if (!from)
		rc = sc_history_earliest(h, &h->next, err);
	return rc < 0 ? rc : resume(h, err);
}

int sc_history_next(struct sc_history *h, size_t max_bytes, struct sc_run *ret_run,
		    struct sc_err *err)
{
	struct sc_err why;
	int rc;

	for (;;) {
		if (h->log_reader) {
			h->next = sc_reader_offset(h->log_reader);
			sc_reader_skip(h->log_reader, h->skip);
			rc = h->shared ? probe_log(h, &why)
				       : sc_reader_next(h->log_reader, max_bytes, ret_run, &why);
			if (rc >= 0)
				break;
		} else {
			sc_archive_reader_skip(h->archive_reader, h->skip);
			/* the log is nearer */
			rc = h->log && h->next >= h->seam
				     ? 0
				     : sc_archive_reader_next(h->archive_reader, max_bytes, ret_run,
							      err);
			rc = advise_accepted(h, rc, err);
			hint_archive(h);
			if (rc == SC_E_DATA && pass_gap(h, err))
				rc = 0;
			if (rc == 1 && h->log && ret_run->first >= h->seam) {
				h->next = h->seam; /* the offsets up to there have no rows */
				rc = 0;
			} else if (rc == 1 && h->log) {
				sc_run_truncate(ret_run, h->seam);
			}
			if (rc != 0 || !h->log)
				break;
			/* A filter may have skipped the last rows. */
			h->next = MAX(h->next, MIN(own_end(h), h->seam));
		}
		h->stale = true;
		if (rc == 0 || (rc == SC_E_REFUSED && h->url))
			rc = resume(h, err);
		else
			rc = bypass_hole(h, &why, err);
		if (rc < 0)
			return rc;
	}
	if (rc == 1)
		h->next = ret_run->last + 1;
	return rc;
}

int sc_history_bounds(struct sc_history *h, uint64_t *ret_first, uint64_t *ret_next,
		      struct sc_err *err)
{
	struct sc_archive_state kept = { .first_offset = 0 };
	struct sc_log_state state;
	int rc;

	if (h->archive)
		kept = sc_archive_state(h->archive);
	if (!h->log) {
		*ret_first = kept.first_offset;
		*ret_next = kept.next_offset;
		return 0;
	}
	rc = sc_log_state(h->log, &state, err);
	if (rc < 0)
		return rc;
	*ret_first = kept.last_offset && kept.first_offset < state.first_offset
			     ? kept.first_offset
			     : state.first_offset;
	*ret_next = state.next_offset;
	return 0;
}

/* One part of what is to be proved, from *AT on, where h stands. *AT becomes the end of it. 0,
 * or 1: retention passed it meanwhile, nothing counts. */
static int prove(struct sc_history *h, uint64_t *at, XXH3_state_t *all, struct sc_log_proof *proof,
		 struct sc_err *err)
{
	uint64_t end = h->end;
	struct sc_log_state before, now;
	struct sc_err other;
	int rc;

	*at = h->next;
	if (h->archive_reader) {
		end = h->seam < end ? h->seam : end;
		rc = sc_archive_prove(h->archive, *at, end, all, proof, err);
		*at = end;
		return rc;
	}
	rc = sc_log_state(h->log, &before, err);
	if (rc < 0)
		return rc;
	rc = sc_log_prove(sc_log_path(h->log), *at, end, all, proof, err);
	if (rc == SC_E_DATA && err)
		sc_damage_hint(h->log, SC_RETAIN_LOCAL, err->first, err->last + 1);
	if (sc_log_state(h->log, &now, &other) == 0 &&
	    (rc == SC_E_REFUSED || now.rows_before > before.rows_before))
		return 1;
	*at = end;
	return rc;
}

int sc_history_prove(struct sc_history *h, uint64_t from, uint64_t end, XXH3_state_t *all,
		     struct sc_log_proof *proof, struct sc_err *err)
{
	XXH3_state_t *saved;
	int rc = 0;

	if (!h->log)
		return sc_archive_prove(h->archive, from, end, all, proof, err);
	saved = XXH3_createState();
	if (!saved)
		return sc_err_nomem(err, "cannot verify");
	h->end = end;
	for (uint64_t at = from; rc == 0 && at < end;) {
		struct sc_log_proof part = *proof;

		XXH3_copyState(saved, all);
		h->next = at;
		rc = enter(h, err);
		if (rc == 0)
			rc = prove(h, &at, all, &part, err);
		h->stale = true;
		if (rc == 0) {
			*proof = part;
		} else if (rc == 1) {
			XXH3_copyState(all, saved);
			rc = 0;
		}
	}
	leave(h);
	hint_archive(h);
	XXH3_freeState(saved);
	return rc;
}

uint64_t sc_history_sparse_from(struct sc_history *h)
{
	return h->log ? sc_log_sparse_from(h->log) : sc_archive_state(h->archive).sparse_from;
}
