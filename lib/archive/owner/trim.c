/* trim.c: trimming a log through the gate, and keeping trimmed rows out of its archive. */
#include <sys/param.h>

#include "archive/owner/owner_internal.h"
#include "base/plural.h"

static bool was_given_up(const struct sc_log *log, uint64_t offset)
{
	struct sc_damage damage = { .hash = 0 };
	const bool accepted = sc_damage_read(log, &damage, NULL) == 0 &&
			      sc_damage_is_accepted(&damage, offset, offset + 1);

	sc_damage_done(&damage);
	return accepted;
}

static int refuse_unarchived(const struct sc_archive *archive, uint64_t first, uint64_t end,
			     struct sc_err *err)
{
	size_t i = sc_archive_item_of(archive, first) + sc_archive_spans(archive, first);
	const bool is_copy = sc_archive_observes(archive) && !sc_log_store(archive->log);
	/* Another copy has archived them, and a local log compares only its sealed rows. */
	const bool is_uncompared = sc_archive_spans(archive, first) &&
				   !sc_log_store(archive->log) &&
				   sc_ranges_reach(&archive->record.held, first) == first;
	struct sc_log_state log;

	if (sc_archive_observes(archive) && !is_copy && sc_archive_spans(archive, first) &&
	    sc_log_state(archive->log, &log, NULL) == 0 &&
	    archive->items[i - 1].last >= log.next_offset) {
		sc_err_set(err, SC_E_REFUSED, "cannot trim",
			   "it is behind its archive '%s', so their rows cannot be compared",
			   archive->url);
		sc_err_next(err, "run: sc-log replicate --once --store %s %s",
			    sc_log_store(archive->log), SC_WORD(sc_log_path(archive->log)));
		return sc_holdings_refuse(archive, SC_E_REFUSED, SC_CAUSE_AHEAD, err);
	}
	if (i < archive->count)
		end = MIN(end, archive->items[i].first);
	if (is_uncompared)
		sc_err_set(err, SC_E_REFUSED, "cannot trim",
			   "%s %s not been compared with its archive '%s'",
			   SC_NUMBERED("row", first, end - 1), first == end - 1 ? "has" : "have",
			   archive->url);
	else
		sc_err_set(err, SC_E_REFUSED, "cannot trim", "%s not in its archive '%s'",
			   SC_NUMBERED_ARE("row", first, end - 1), archive->url);
	sc_log_err(archive->log, err);
	if (was_given_up(archive->log, first))
		sc_err_next(err, "they were given up as lost; to delete what is left of them, add "
				 "--drop-unarchived");
	else if (is_copy)
		sc_err_next(err, "a backup or trial copy cannot archive them; to delete them "
				 "anyway, add --drop-unarchived");
	else
		sc_err_next(err, "archive them with sc-seal --force%s, or add --drop-unarchived",
			    sc_archive_observes(archive) ? " on the leader" : "");
	sc_err_cause(err, SC_CAUSE_UNARCHIVED);
	sc_err_range(err, first, end - 1);
	return SC_E_REFUSED;
}

/* *RET_NEXT is how far the recorded archive has the rows from FROM on. Without one, *RET_ARCHIVE stays NULL. */
static int open_verified(struct sc_log *log, enum sc_copy copy, uint64_t from, uint64_t end,
			 struct sc_archiver **ret_archive, uint64_t *ret_next, struct sc_err *err)
{
	const struct sc_archive_options options = { .now_us = sc_wall_us() };
	int rc = sc_archive_open_recorded(log, NULL, SC_ARCHIVE_DRY | SC_ARCHIVE_OBSERVE,
					  ret_archive, err);
	struct sc_archiver *archiver = *ret_archive;

	*ret_next = from;
	if (rc < 0)
		sc_archive_advise_dropping(err);
	if (!archiver)
		return rc;
	rc = sc_archive_check(archiver, from, end, false, &options, err);
	if (rc == 0)
		rc = sc_gate_verify(archiver, copy, from, end, ret_next, err);
	return rc;
}

uint64_t sc_holdings_verified_reach(struct sc_log *log, uint64_t from, uint64_t end)
{
	struct sc_archiver *archiver = NULL;
	struct sc_err ignored;

	(void)open_verified(log, SC_COPY_LOCAL, from, end, &archiver, &from, &ignored);
	sc_archiver_close(archiver);
	return from;
}

static int trim(void *log, uint64_t next, struct sc_err *err)
{
	return sc_log_trim(log, next, err);
}

/* Has the next sc-seal verify the damaged or missing objects at these offsets. */
static void hint_damage(const struct sc_archive *archive, uint64_t first, uint64_t next)
{
	if (archive->damaged.count || archive->suspects.count || archive->outdated)
		sc_damage_hint(archive->log, SC_RETAIN_ARCHIVE, first, next);
}

static int require_copies(struct sc_removal *r, struct sc_err *err)
{
	uint64_t next;
	int rc = open_verified(r->log, r->copy, r->first, r->next, &r->archiver, &next, err);

	r->drops = !r->archiver;
	if (rc < 0 || !r->archiver || next == r->next)
		return rc;
	hint_damage(&r->archiver->archive, next, next + 1);
	return refuse_unarchived(&r->archiver->archive, next, r->next, err);
}

/* Finds the rows that have a copy. An archive that cannot be used has none. */
static void survey_copies(struct sc_removal *r, struct sc_ranges *confirmed,
			  void (*warn)(const struct sc_err *err))
{
	const struct sc_archive_options options = { .now_us = sc_wall_us() };
	struct sc_offsets rows = { .next = r->first };
	struct sc_err why;
	int rc = sc_archive_open_recorded(r->log, NULL, SC_ARCHIVE_DRY | SC_ARCHIVE_OBSERVE,
					  &r->archiver, &why);

	r->drops = true;
	if (rc == 0 && !r->archiver)
		return;
	r->warn = warn;
	if (rc == 0)
		rc = sc_archive_check(r->archiver, r->first, r->next, false, &options, &why);
	if (rc == 0)
		rc = sc_gate_survey(r->archiver, r->copy, r->first, r->next, confirmed, &why);
	if (rc < 0) {
		warn(&why);
		return;
	}
	while ((rows = sc_gate_first_spoiled(r->archiver, confirmed, rows.next, r->next)).first)
		hint_damage(&r->archiver->archive, rows.first, rows.next);
}

/*
 * A follower's trim has relied on uploads that it has no record of, and without one it would accept an
 * older archive. If sc-seal has the lock, that records them.
 */
static void record_uploads(struct sc_archive *archive)
{
	struct sc_archive_record stored = { .epoch = 0 };
	struct sc_seal *seal = sc_seal_hold_briefly(archive->log);
	struct sc_err ignored;

	if (!seal)
		return;
	/* It may have taken the archive over since that was opened. */
	if (sc_archive_record_read(archive->log, &stored, &ignored) == 0 &&
	    stored.epoch < archive->epoch.epoch) {
		archive->dry = false;
		(void)sc_holdings_save(archive, &ignored);
	}
	sc_archive_record_done(&stored);
	sc_seal_close(seal);
}

/* Lets readers report that these shipped rows are only in the archive. If sc-seal has the lock, that does. */
static void record_pieces(const struct sc_archive *archive, uint64_t before)
{
	struct sc_archive_record stored = { .epoch = 0 };
	struct sc_seal *seal = archive->ships.count ? sc_seal_hold_briefly(archive->log) : NULL;
	struct sc_err ignored;

	if (!seal)
		return;
	/* An sc-seal may have changed the record since the archive was opened. */
	if (sc_archive_record_read(archive->log, &stored, &ignored) == 0 && !stored.unchecked &&
	    stored.epoch == archive->epoch.epoch && !strcmp(stored.url, archive->url) &&
	    sc_archive_add_ranges(&stored.pieces, &archive->ships, &ignored) == 0) {
		sc_ranges_clip(&stored.pieces, 0, before);
		if (sc_ranges_remove_all(&stored.pieces, &stored.held, &ignored) == 0 &&
		    stored.pieces.count)
			(void)sc_archive_record_write(archive->log, &stored, &ignored);
	}
	sc_archive_record_done(&stored);
	sc_seal_close(seal);
}

int sc_holdings_trim(struct sc_log *log, uint64_t before, bool drop_unarchived,
		     void (*warn)(const struct sc_err *err), struct sc_err *err)
{
	struct sc_ranges confirmed = { .items = NULL };
	struct sc_removal removal = { .copy = SC_COPY_TRIMMED,
				      .log = log,
				      .next = before,
				      .confirmed = &confirmed,
				      .remove = trim,
				      .arg = log };
	struct sc_log_state state = { .floor = 0 };
	uint64_t next;
	int rc = sc_log_check_trim(log, before, err); /* now, because the log may grow */

	if (rc == 0)
		rc = sc_log_state(log, &state, err);
	if (rc < 0)
		return rc;
	if (before <= state.floor) /* it only finishes a trim that was interrupted */
		return sc_log_trim(log, before, err);
	removal.first = state.floor;
	if (drop_unarchived)
		survey_copies(&removal, &confirmed, warn);
	else
		rc = require_copies(&removal, err);
	if (rc == 0)
		rc = sc_gate_remove(&removal, &next, err);
	if (rc == 0 && removal.archiver && sc_archive_follows(&removal.archiver->archive) &&
	    removal.archiver->archive.record.end < before)
		record_uploads(&removal.archiver->archive);
	else if (rc == 0 && removal.archiver)
		record_pieces(&removal.archiver->archive, before);
	sc_archiver_close(removal.archiver);
	sc_ranges_done(&confirmed);
	return rc;
}

bool sc_trimmed_is_unarchived(const struct sc_archive *archive, const struct sc_log_state *state)
{
	const uint64_t last = state->floor - 1;
	struct sc_archive_item item;

	/* A trim of a replica deletes no row from the log, whose store keeps them for the archive. */
	if (!state->rows_before || sc_log_store(archive->log) || last < archive->epoch.floor)
		return false;
	if (sc_archive_object_at(archive, last, &item) && item.first <= last)
		return false;
	/* The log's file can replace an object that is missing. */
	return !sc_ranges_overlap(&archive->record.held, last, last + 1) &&
	       sc_archive_status_shipped(archive) <= last;
}

bool sc_trimmed_is_in_journal(const struct sc_archive *archive, const struct sc_log_state *state)
{
	uint64_t start = 0;

	return state->sealed_next < state->floor && sc_trimmed_is_unarchived(archive, state) &&
	       sc_blocks_start(archive->log, &start, NULL) >= 0 && start && start < state->floor;
}
