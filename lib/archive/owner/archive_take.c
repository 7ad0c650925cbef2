/*
 * archive_take.c: the archive of another copy of the log becomes this one's.
 *
 * The order of steps is what makes it safe:
 *   1. the archive is proved to be a part of the log; else nothing is changed
 *   2. the epoch rises, for an owner that nobody is: whoever had the archive is refused from then
 *   on,
 *      and what it told to be there is there
 *   3. it is proved again, with what came meanwhile; if it fails, or anything behind it, the one
 *   who
 *      had it gets it back
 *   4. the log leaves offsets out: the other copy may have given them, or be giving them yet
 *   5. the epoch rises again, for this log, and says at once from which offset on nothing counts
 *      that comes of an earlier epoch
 * Killed in between, the archive is nobody's until this is done again, or a restore takes it.
 */
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "archive/owner/owner_internal.h"
#include "archive/compare/losses.h"
#include "base/plural.h"
#include "log/hole.h"

#define TRIED "cannot take over"
#define TRIES 8

/* No row of the log is where offsets were left out when another copy went on, and archived rows:
 * then this one is not what those were appended to. */
static int check_gaps(struct sc_archive *archive, struct sc_err *err)
{
	const struct sc_archive_epoch *now = &archive->epoch;
	const struct sc_archive_state kept = sc_archive_state(archive);
	struct sc_fork fork = { .offset = 0 };
	int rc = sc_log_state(archive->log, &fork.log, err);

	for (size_t i = 0;
	     rc >= 0 && i < now->burn_count && now->burns[i].first <= kept.last_offset; i++) {
		struct sc_log_point row;

		rc = sc_log_locate(archive->log, now->burns[i].first, &row, err);
		/* Where rows are lost, their offsets are not known. */
		if (rc == SC_E_DATA || (rc == 1 && sc_hole_end(archive->log, row.offset)))
			rc = 0;
		if (rc == 1 && row.offset < now->burns[i].next) {
			fork.offset = row.offset;
			return sc_holdings_refuse_fork(archive, &fork, err);
		}
	}
	return rc < 0 ? rc : 0;
}

/* The archive is a part of the log. A replica has verified what it recorded as an observer. */
static int check_part(struct sc_archive *archive, struct sc_err *err)
{
	int rc = sc_holdings_confirm(archive, !sc_log_store(archive->log), err);

	return rc < 0 ? rc : check_gaps(archive, err);
}

/* If the archive ends with offsets that another copy skipped, and this log did not: the first of
 * them. Otherwise 0. */
static uint64_t unused_gap(struct sc_archive *archive)
{
	const struct sc_archive_state kept = sc_archive_state(archive);
	struct sc_log_point row;
	uint64_t end;

	end = kept.last_offset ? kept.last_offset + 1 : kept.first_offset;
	return end < kept.next_offset && sc_log_locate(archive->log, end, &row, NULL) >= 0 &&
			       row.offset < kept.next_offset
		       ? end
		       : 0;
}

/* The end of the listed segments that are missing, and that the log has recorded or deleted; or 0. */
static uint64_t lost_end(const struct sc_archive *archive, const struct sc_log_state *log)
{
	uint64_t end = 0;

	for (size_t i = 0; i < archive->unseen.count; i++) {
		const struct sc_archive_item *item = &archive->unseen.items[i];
		const bool is_recorded = sc_ranges_reach(&archive->record.held, item->first) >
					 item->last;

		if (is_recorded || item->first < log->floor)
			end = item->last + 1;
	}
	return MIN(end, MIN(archive->listed_next, log->next_offset));
}

/*
 * The pieces from offset FROM on will be deleted, so the log must be able to read their rows.
 * 1: it cannot, and that loss is accepted.
 */
static int release_pieces(struct sc_archive *archive, uint64_t from, struct sc_err *err)
{
	const struct sc_archive_items *ships = &archive->ships;
	bool loses_rows = false;

	for (size_t i = sc_archive_at(ships->items, ships->count, from); i < ships->count; i++) {
		const uint64_t last = ships->items[i].last;
		const uint64_t first = sc_gate_read_log(archive->log,
							MAX(from, ships->items[i].first), last + 1);

		if (first > last)
			continue;
		sc_err_set(err, SC_E_DATA,
			   archive->holdings->accepts_loss ? "deleting shipped rows of" : TRIED,
			   "it cannot read all of %s, and a take-over deletes the archived copy",
			   SC_NUMBERED("offset", first, last));
		sc_log_err(archive->log, err);
		sc_err_cause(err, SC_CAUSE_DAMAGED);
		sc_err_range(err, first, last);
		if (!archive->holdings->accepts_loss) {
			sc_err_next(
				err,
				"continue in a new directory with sc-log %s, or add --accept-loss",
				sc_log_store(archive->log) ? "replicate" : "restore");
			return SC_E_DATA;
		}
		if (err)
			archive->warn(err);
		sc_err_clear(err);
		loses_rows = true;
	}
	return loses_rows;
}

/* Whether the pieces from offset FROM on have rows that the log has deleted, and so cannot ship again. */
static bool pieces_have_last_copy(const struct sc_archive *archive, uint64_t from, uint64_t floor)
{
	const struct sc_archive_items *ships = &archive->ships;
	const size_t i = sc_archive_at(ships->items, ships->count, from);

	return i < ships->count && MAX(from, ships->items[i].first) < floor;
}

/* From where on nothing counts of what the other one put there, or will have: behind what was
 * proved to be in the log, too. */
static int find_fork(struct sc_archiver *archiver, uint64_t *ret_from, struct sc_err *err)
{
	struct sc_archive *archive = &archiver->archive;
	const struct sc_archive_items *ships = &archive->ships;
	uint64_t sealed = archive->epoch.floor ? archive->epoch.floor : 1,
		 gap = unused_gap(archive);
	struct sc_archive_state kept;
	struct sc_log_state log;
	struct sc_hash hash;
	int rc = sc_log_state(archive->log, &log, err);

	if (rc < 0)
		return rc;
	kept = sc_archive_state(archive);
	if (!gap) /* their entries in list.json are the record of the loss */
		sealed = MAX(sealed, lost_end(archive, &log));
	*ret_from = gap ? gap : MAX(kept.next_offset, sealed);
	if (archive->count && archive->items[archive->count - 1].last >= sealed)
		sealed = archive->items[archive->count - 1].last + 1;
	if (pieces_have_last_copy(archive, sealed, log.floor))
		return 0;
	archiver->holdings.crossed_next = 0;
	/* Another copy may have got the same rows in other commits. Its pieces then stay valid until a
	 * segment replaces them, because this run may end before it has uploaded anything. */
	for (size_t i = ships->count; i-- > 0 && ships->items[i].last >= sealed;) {
		rc = sc_archive_blocks_chain(archive, &ships->items[i], &hash, err);
		if (rc == SC_E_DATA) /* the newest intact piece decides */
			continue;
		if (rc == 0)
			rc = sc_blocks_compare(archive->log, ships->items[i].last, &hash, err);
		if (rc != SC_CHAIN_OTHER)
			return MIN(rc, 0);
		rc = release_pieces(archive, sealed, err);
		if (rc == 1) {
			*ret_from = sealed;
			archiver->disowned_next = ships->items[i].last + 1;
		} else {
			archiver->holdings.crossed_next = ships->items[i].last + 1;
		}
		return MIN(rc, 0);
	}
	return 0;
}

int sc_archive_raise_to_skip(struct sc_archive *archive, uint64_t *next, struct sc_err *err)
{
	struct sc_settings settings;
	int rc;

	sc_settings_init(&settings);
	rc = sc_archive_settings(archive, &settings, err);
	if (rc == 0)
		*next = MAX(*next, settings.next);
	for (size_t i = 0; i < archive->epoch.burn_count; i++)
		*next = MAX(*next, archive->epoch.burns[i].next);
	sc_settings_done(&settings);
	return rc == SC_E_NOLOG ? 0 : rc;
}

/* The archive is taken back from a restore, whose offsets are far above the log's. */
static bool undoes_restore(struct sc_archive *archive, const struct sc_archive_seizure *s)
{
	return !s->no_jump && !s->jump_given && archive->record.epoch && unused_gap(archive);
}

/* How many offsets are to be left out, and above which others they have to be. */
static int find_jump(struct sc_archive *archive, const struct sc_archive_seizure *s,
		     uint64_t *ret_jump, uint64_t *ret_least, struct sc_err *err)
{
	int64_t now_us = s->now_us ? s->now_us : sc_wall_us();
	struct sc_archive_state kept = sc_archive_state(archive);
	struct sc_log_point first, last;
	uint64_t pace;
	int rc;

	*ret_jump = *ret_least = 0;
	if (s->no_jump || !archive->epoch.epoch)
		return 0; /* nobody had it, or it is known what that one gave */
	if (undoes_restore(archive, s))
		return 0;
	*ret_jump = s->jump > SC_RESTORE_JUMP ? s->jump : SC_RESTORE_JUMP;
	rc = sc_archive_raise_to_skip(archive, &kept.next_offset, err);
	if (rc < 0)
		return rc;
	rc = sc_log_locate(archive->log,
			   archive->count ? archive->items[archive->count - 1].first
					  : kept.first_offset,
			   &first, err);
	if (rc == 1)
		rc = sc_log_locate(archive->log,
				   kept.next_offset > first.offset ? kept.next_offset - 1
								   : first.offset,
				   &last, err);
	if (kept.next_offset < SC_NEXT_MAX - *ret_jump)
		*ret_least = kept.next_offset + *ret_jump;
	if (rc != 1)
		return rc == SC_E_DATA ? 0 : rc; /* damaged rows show no pace, like deleted ones */
	pace = sc_archive_jump(now_us, last.time_us, first.time_us, last.rows - first.rows,
			       *ret_jump);
	*ret_least = pace < SC_NEXT_MAX - kept.next_offset ? kept.next_offset + pace : SC_NEXT_MAX;
	return 0;
}

int sc_archive_too_often(const struct sc_archive *archive, struct sc_err *err)
{
	sc_err_set(err, SC_E_REFUSED, sc_archive_restores(archive) ? "cannot restore" : TRIED,
		   "'%s' has had %u owners, and still has rows of each", archive->url,
		   SC_ARCHIVE_BURNS_MAX);
	sc_log_err(archive->log, err);
	sc_err_next(err, "expire older rows with --keep-archive, or append the rows to a new log: "
			 "sc-catchup --payload prints them");
	sc_err_field_str(err, "why", "too_often");
	return SC_E_REFUSED;
}

/* Would it do? What is left out, as of now; nothing is changed. */
static int foresee(struct sc_archiver *archiver, struct sc_archive_seizure *s, struct sc_err *err)
{
	struct sc_archive *archive = &archiver->archive;
	struct sc_archive_epoch now = archive->epoch;
	struct sc_archive_burn burn;
	uint64_t jump, least, next;
	struct sc_log_state state;
	int rc = check_part(archive, err);

	if (rc == 0 && s->dry && archive->epoch.epoch)
		rc = find_fork(archiver, &burn.from, err);
	if (rc == 0)
		rc = find_jump(archive, s, &jump, &least, err);
	if (rc == 0)
		rc = sc_log_state(archive->log, &state, err);
	if (rc != 0)
		return rc;
	next = state.next_offset;
	if (jump > SC_NEXT_MAX || next > SC_NEXT_MAX - jump || least >= SC_NEXT_MAX)
		return sc_log_refuse_skip(archive->log, err);
	next = next + jump > least ? next + jump : least;
	burn = (struct sc_archive_burn){ now.epoch, state.next_offset, next, state.next_offset };
	if (!sc_archive_burn_add(&now, &burn))
		return sc_archive_too_often(archive, err);
	snprintf(s->host, sizeof(s->host), "%s", now.epoch ? now.host : "");
	s->since_us = now.epoch ? now.since_us : 0;
	s->epoch = MAX(now.epoch, archiver->holdings.least_epoch) + (now.epoch ? 2 : 1);
	s->first = state.next_offset;
	s->next = next;
	return 0;
}

/* It was not to be: who had it has it again, if it is still as we left it. */
static void give_back(struct sc_archiver *archiver, const struct sc_archive_epoch *was)
{
	for (int i = 0; i < TRIES; i++)
		if (sc_archive_write_epoch(archiver, was, NULL) != SC_E_NOLOG)
			return;
}

/* NOW was written, or not: it is not known. It shall not be. */
static void undo(struct sc_archiver *archiver, const struct sc_archive_epoch *was,
		 const struct sc_archive_epoch *now)
{
	struct sc_archive_epoch latest;

	if (sc_archive_read_epoch(&archiver->archive, &latest, NULL) < 0 ||
	    strcmp(latest.owner, now->owner) != 0)
		return;
	archiver->archive.epoch = latest;
	give_back(archiver, was);
}

/* Who has it is refused from now on. *RET_WAS: that one's epoch. */
static int hold(struct sc_archiver *archiver, struct sc_archive_epoch *ret_was, struct sc_err *err)
{
	struct sc_archive *archive = &archiver->archive;
	int rc = SC_E_BUSY;

	/* busy: who has it had something to say. Not there: it began a run, and swept away what we
	 * were writing */
	for (int i = 0; i < TRIES && (rc == SC_E_BUSY || rc == SC_E_NOLOG); i++) {
		struct sc_archive_epoch was = archive->epoch, now = was, latest;

		sc_archive_next_epoch(archive, &now);
		rc = sc_archive_write_epoch(archiver, &now, err);
		if (rc == 0) {
			*ret_was = was;
			break;
		}
		if (rc != SC_E_BUSY && rc != SC_E_NOLOG) {
			undo(archiver, &was, &now);
			break;
		}
		if (sc_archive_read_epoch(archive, &latest, err) < 0)
			return err ? err->code : SC_E_IO;
		if (latest.epoch != was.epoch)
			return sc_archive_taken_over(archive, &latest, err);
		archive->epoch = latest;
	}
	return rc;
}

/* The archive is this log's, and says what counts for nothing. */
static int take(struct sc_archiver *archiver, const struct sc_archive_burn *burn,
		struct sc_err *err)
{
	struct sc_archive *archive = &archiver->archive;
	struct sc_archive_epoch held = archive->epoch, latest;
	struct sc_archive_burn marked = *burn;
	int rc = SC_E_NOLOG;

	marked.epoch = held.epoch + 1;
	if (!sc_archive_burn_add(&archive->epoch, &marked))
		return sc_archive_too_often(archive, err);
	for (int i = 0; i < TRIES && rc == SC_E_NOLOG; i++)
		rc = sc_archive_take_over(archiver, err);
	if (rc == SC_E_BUSY) {
		rc = sc_archive_read_epoch(archive, &latest, err);
		if (rc == 0)
			rc = sc_archive_taken_over(archive, &latest, err);
	}
	if (rc < 0)
		archive->epoch = held;
	return rc;
}

/* A refresh adopts the current epoch and ETag, with which we could overwrite a later owner's. */
static int refresh_held(struct sc_archive *archive, struct sc_err *err)
{
	struct sc_archive_epoch held = archive->epoch;
	int rc = sc_archive_refresh(archive, err);

	if (rc == 0 &&
	    (archive->epoch.epoch != held.epoch || strcmp(archive->epoch.owner, held.owner) != 0)) {
		rc = sc_archive_taken_over(archive, &archive->epoch, err);
		archive->epoch = held;
	}
	return rc;
}

/* While it is nobody's: what came until then, and what is to come. */
static int settle(struct sc_archiver *archiver, struct sc_archive_seizure *s, struct sc_err *err)
{
	struct sc_archive *archive = &archiver->archive;
	struct sc_archive_burn burn = { .epoch = 0 };
	uint64_t jump, least;
	int rc = refresh_held(archive, err);

	if (rc == 0)
		rc = check_part(archive, err);
	if (rc == 0)
		rc = sc_archive_inherit_table(archive, err);
	if (rc == 0)
		rc = find_fork(archiver, &burn.from, err);
	if (rc == 0)
		rc = find_jump(archive, s, &jump, &least, err);
	if (rc == 0)
		rc = sc_log_skip(archive->log, jump, least, &burn.first, &burn.next, err);
	if (rc == 0)
		rc = take(archiver, &burn, err);
	if (rc < 0)
		return rc;
	s->epoch = archive->epoch.epoch;
	s->first = burn.first;
	s->next = burn.next;
	/* what counts for nothing from now on */
	return refresh_held(archive, err);
}

/* Another copy has started this archive without the log's oldest rows, or has given them up. */
static void warn_of_later_start(const struct sc_archive *archive)
{
	const struct sc_archive_record *record = &archive->record;
	const bool has_expired = record->start < archive->epoch.floor;
	struct sc_err warning;
	uint64_t next;

	if (!record->start || !record->end || has_expired || sc_log_store(archive->log))
		return;
	next = MIN(sc_archive_state(archive).first_offset,
		   sc_settings_of(archive->log)->floor.offset);
	if (archive->unseen.count) /* those are reported as lost */
		next = MIN(next, archive->unseen.items[0].first);
	if (next <= record->start)
		return;
	sc_err_set(&warning, SC_E_PARTIAL, "continuing without the oldest rows of",
		   "'%s' lacks %s, which the log had archived", archive->url,
		   SC_NUMBERED("offset", record->start, next - 1));
	sc_log_err(archive->log, &warning);
	sc_err_next(&warning, "if you need them, keep the former archive");
	sc_err_range(&warning, record->start, next - 1);
	archive->warn(&warning);
}

/* The archive cannot show whether the restored log has rows. NEXT is this log's next offset. */
static void warn_of_reuse(const struct sc_archive *archive, uint64_t next)
{
	const struct sc_archive_state kept = sc_archive_state(archive);
	struct sc_err warning;
	uint64_t jump;

	jump = MAX(kept.next_offset, next) - next + SC_RESTORE_JUMP;
	sc_err_set(&warning, SC_E_PARTIAL, "undoing a restore of",
		   "both copies can assign the offsets from %llu on",
		   (unsigned long long)kept.next_offset);
	sc_log_err(archive->log, &warning);
	sc_err_next(&warning,
		    "if the restored copy was appended to, run: "
		    "sc-seal %s --archive %s --take-over --jump %llu",
		    SC_WORD(sc_log_path(archive->log)), sc_store_url(archive->store),
		    (unsigned long long)jump);
	archive->warn(&warning);
}

static int seize(struct sc_archiver *archiver, struct sc_archive_seizure *s, struct sc_err *err)
{
	struct sc_archive *archive = &archiver->archive;
	const bool is_empty = !archive->count && !archive->ships.count;
	struct sc_archive_epoch was;
	int rc = 0;

	if (is_empty)
		rc = sc_holdings_check_present(archive, err);
	if (rc == 0 && is_empty && !archive->epoch.epoch)
		rc = sc_archive_check_not_nested(archive, err);
	if (rc == 0 && archive->epoch.epoch && strcmp(archive->epoch.stream_id, archive->stream_id))
		rc = sc_archive_fence(archive, err); /* says so */
	if (rc == 0)
		rc = foresee(archiver, s, err);
	if (rc == 0 && !s->moved_from[0]) /* a move has warned about its source */
		sc_holdings_warn_if_unmatched(archive);
	if (rc == 0)
		warn_of_later_start(archive);
	if (rc == 0 && undoes_restore(archive, s))
		warn_of_reuse(archive, s->next);
	if (rc == 0 && !s->dry)
		rc = sc_store_check_conditions(sc_archive_writable(archiver), archive->prefix, err);
	/* After the take-over, only a gap that follows a segment would still show these rows as lost. */
	if (rc == 0 && !s->dry && s->accept_loss && !archive->count)
		rc = sc_archive_losses_record(archive, &(struct sc_ranges){ .items = NULL },
					      SC_LOSS_ACCEPTED, err);
	if (rc == 0 && !s->dry && !archive->epoch.epoch) {
		rc = sc_archive_wrest(archiver, err); /* nobody ever wrote there */
		s->epoch = archive->epoch.epoch;
	} else if (rc == 0 && !s->dry) {
		rc = hold(archiver, &was, err);
		if (rc == 0) {
			rc = settle(archiver, s, err);
			if (rc < 0)
				give_back(archiver, &was);
		}
	}
	return rc;
}

int sc_archive_seize(struct sc_log *log, const char *url, const struct sc_store_settings *settings,
		     struct sc_archive_seizure *s, struct sc_archiver **ret_archive,
		     struct sc_err *err)
{
	struct sc_archiver *archiver = NULL;
	int rc = sc_archive_open_only(
		log, url, sc_log_name(log), settings,
		SC_ARCHIVE_NO_RECORD | SC_ARCHIVE_ALL_PAGES | s->dry * SC_ARCHIVE_DRY |
			s->expires * SC_ARCHIVE_EXPIRES | s->accept_loss * SC_ARCHIVE_ACCEPT_LOSS,
		&archiver, err);

	if (rc == 0)
		rc = seize(archiver, s, err);
	if (rc < 0) {
		sc_archiver_close(archiver);
		return rc;
	}
	if (!s->dry)
		sc_archive_sweep(archiver);
	*ret_archive = archiver;
	return 0;
}
