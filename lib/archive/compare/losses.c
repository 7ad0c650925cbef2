/* archive/compare/losses.c: see archive/compare/losses.h. */
#include "archive/compare/losses.h"

#include <stdlib.h>
#include <sys/param.h>

#include "archive/compare/compare_internal.h"
#include "log/hole.h"
#include "log/seal/repair.h"

static int set_all(struct sc_losses *losses, const struct sc_ranges *rows, enum sc_loss_state state,
		   struct sc_err *err)
{
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < rows->count; i++)
		rc = sc_losses_set(losses, rows->items[i], state, err);
	return rc;
}

/* Removes the rows that the log's own files decide: all from FLOOR on, except for the COPIED rows of its holes. */
static int omit_local(struct sc_ranges *rows, uint64_t floor, const struct sc_ranges *copied,
		      struct sc_err *err)
{
	const struct sc_offsets *copy;
	int rc = 0;

	for (; rc == 0 && (copy = sc_ranges_find(copied, floor)); floor = copy->next)
		if (floor < copy->first)
			rc = sc_ranges_remove(rows, floor, copy->first, err);
	sc_ranges_clip(rows, 0, floor);
	return rc;
}

/* Sets the rows of HOLE, except for those in COPIED. */
static int set_hole(const struct sc_hole *hole, const struct sc_ranges *copied,
		    struct sc_losses *losses, struct sc_err *err)
{
	struct sc_ranges rows = { .items = NULL };
	int rc = sc_ranges_add(&rows, hole->first, hole->next, err);

	for (size_t i = 0; rc == 0 && copied && i < copied->count; i++)
		rc = sc_ranges_remove(&rows, copied->items[i].first, copied->items[i].next, err);
	if (rc == 0)
		rc = set_all(losses, &rows, hole->accepted ? SC_LOSS_ACCEPTED : SC_LOSS_FOUND, err);
	sc_ranges_done(&rows);
	return rc;
}

/* Sets the rows of the missing and damaged files. COPIED is NULL, or the rows of holes to leave out. */
static int set_damage(struct sc_log *log, const struct sc_damage *damage,
		      const struct sc_ranges *copied, struct sc_losses *losses, struct sc_err *err)
{
	struct sc_ranges archived = { .items = NULL };
	struct sc_log_state state;
	struct sc_hole *holes = NULL;
	size_t count = 0;
	int rc = sc_log_state(log, &state, err);

	if (rc == 0)
		rc = sc_ranges_add_all(&archived, &damage->found[SC_RETAIN_ARCHIVE], err);
	if (rc == 0)
		rc = omit_local(&archived, state.floor, &damage->rest[SC_RETAIN_LOCAL], err);
	if (rc == 0)
		rc = set_all(losses, &archived, SC_LOSS_FOUND, err);
	sc_ranges_done(&archived);
	if (rc == 0)
		rc = sc_hole_list(log, &holes, &count, err);
	for (size_t i = 0; rc == 0 && i < count; i++)
		rc = set_hole(&holes[i], copied, losses, err);
	free(holes);
	if (rc == 0)
		rc = set_all(losses, &damage->found[SC_RETAIN_LOCAL], SC_LOSS_FOUND, err);
	if (rc < 0)
		return rc;
	sc_ranges_clip(&losses->rows[SC_LOSS_FOUND], 1, state.next_offset);
	return set_all(losses, &damage->accepted, SC_LOSS_ACCEPTED, err);
}

int sc_archive_losses_list(struct sc_log *log, struct sc_losses *losses, struct sc_err *err)
{
	struct sc_archive_record record = { .epoch = 0 };
	struct sc_damage damage = { .hash = 0 };
	int rc = sc_losses_read(log, losses, err);

	if (rc == 0)
		rc = sc_damage_read(log, &damage, err);
	if (rc == 0)
		rc = set_damage(log, &damage, NULL, losses, err);
	if (rc == 0)
		rc = sc_archive_record_read(log, &record, err);
	if (rc == 0)
		rc = set_all(losses, &record.lost, SC_LOSS_FOUND, err);
	/* Nobody needs to accept the loss of rows that a limit has released since. */
	if (rc == 0) {
		uint64_t start = sc_settings_of(log)->floor.offset;

		if (record.url[0])
			start = MIN(start, record.start);
		if (record.lost.count)
			start = MIN(start, record.lost.items[0].first);
		sc_ranges_clip(&losses->rows[SC_LOSS_FOUND], start, UINT64_MAX);
	}
	sc_archive_record_done(&record);
	sc_damage_done(&damage);
	return rc;
}

void sc_archive_losses_note_dropped(struct sc_log *log, uint64_t first, uint64_t next)
{
	struct sc_archive_status status;
	struct sc_err ignored;

	/* A copy does not know how far the archive has got. */
	if (first < next && sc_archive_status(log, &status, &ignored) == 0 && status.has_archive &&
	    !sc_holdings_is_copy(log))
		(void)sc_losses_record(log, (struct sc_offsets){ MAX(first, status.next), next },
				       SC_LOSS_DROPPED, &ignored);
}

/* An intact file can span the offsets of rows that were given up, as after a restore has skipped them. */
static bool log_has_any(struct sc_log *log, struct sc_offsets rows)
{
	struct sc_log_point row;

	return sc_log_locate(log, rows.first, &row, NULL) == 1 && row.offset < rows.next;
}

/* Verifies the local files whose rows are recorded as lost, and are not so NOW. */
static int revisit_log(struct sc_log *log, const struct sc_losses *now, struct sc_err *err)
{
	struct sc_losses recorded = { .latest_us = 0 };
	struct sc_offsets rows, known;
	enum sc_loss_state state;
	uint64_t at = sc_settings_of(log)->floor.offset, bytes;
	int rc = sc_losses_read(log, &recorded, err);

	while (rc == 0 && sc_losses_next(&recorded, at, &rows, &state)) {
		const bool given_up = state != SC_LOSS_FOUND;
		struct sc_err ignored;

		if (sc_losses_next(now, rows.first, &known, &state) && known.first == rows.first) {
			at = known.next;
			continue;
		}
		at = rows.next;
		if (sc_repair_verify(log, rows.first, &at, &bytes, &ignored) != 1)
			continue;
		at = rows.next = MIN(at, rows.next);
		if (!given_up || log_has_any(log, rows))
			rc = sc_losses_record(log, rows, SC_LOSS_RECOVERED, err);
	}
	sc_losses_done(&recorded);
	return rc;
}

int sc_archive_losses_update(struct sc_log *log, const struct sc_damage *damage, struct sc_err *err)
{
	struct sc_losses now = { .latest_us = 0 };
	struct sc_offsets rows = { 0, 0 };
	enum sc_loss_state state;
	/* The record is archived, so it must not give up rows that the archive has. */
	int rc = set_damage(log, damage, &damage->rest[SC_RETAIN_LOCAL], &now, err);

	if (rc == 0)
		rc = revisit_log(log, &now, err);
	while (rc == 0 && sc_losses_next(&now, rows.next, &rows, &state))
		rc = sc_losses_record(log, rows, state, err);
	sc_losses_done(&now);
	return rc;
}

int sc_archive_losses_learn(struct sc_archive *archive, struct sc_err *err)
{
	const uint64_t floor = sc_settings_of(archive->log)->floor.offset;
	struct sc_losses archived = { .latest_us = 0 };
	struct sc_offsets rows = { 0, 0 };
	enum sc_loss_state state;
	int rc = sc_archive_losses_get(archive, &archived, err);

	while (rc == 0 && sc_losses_next(&archived, rows.next, &rows, &state) &&
	       rows.first < floor) {
		rows.next = MIN(rows.next, floor);
		if (state != SC_LOSS_FOUND)
			rc = sc_losses_record(archive->log, rows, state, err);
	}
	sc_losses_done(&archived);
	return rc == SC_E_DATA ? 0 : rc; /* the owner repairs a damaged record */
}

/* An object's name can span rows that it lacks, such as those given up just before it was shipped. */
static bool archive_has_any(struct sc_archive *archive, struct sc_offsets rows)
{
	uint64_t offset;

	return sc_archive_find_row(archive, rows.first, &offset, NULL, NULL) == 1 &&
	       offset < rows.next;
}

/* ITEM spans ROWS, which are recorded as lost, in STATE. */
static int revisit_object(struct sc_archive *archive, const struct sc_archive_item *item,
			  struct sc_offsets rows, enum sc_loss_state state,
			  const struct sc_damage *damage, struct sc_err *err)
{
	int rc;

	if (item->folded || sc_ranges_overlap(&damage->accepted, rows.first, rows.next))
		return 0;
	rc = sc_archive_verify_item(archive, *item, err);
	if (rc == 0 && (state == SC_LOSS_FOUND || archive_has_any(archive, rows)))
		return sc_losses_record(archive->log, rows, SC_LOSS_RECOVERED, err);
	return rc == SC_E_DATA || rc == SC_E_NOLOG || sc_err_has_cause(err, SC_CAUSE_OFFLINE) ? 0
											      : rc;
}

/* Accepts the damaged ITEM if some of its rows are recorded as ACCEPTED, and the others were replaced. */
static int adopt_acceptance(struct sc_archive *archive, struct sc_archive_item item,
			    const struct sc_ranges *accepted, struct sc_damage *damage,
			    struct sc_err *err)
{
	struct sc_ranges settled = { .items = NULL };
	int rc;

	if (!sc_ranges_overlap(accepted, item.first, item.last + 1))
		return 0;
	/* This object has proved intact, so its damage is new. A stored loss can span a whole hole. */
	if (sc_ranges_reach(&damage->rest[SC_RETAIN_LOCAL], item.first) > item.last)
		return 0;
	rc = sc_ranges_add_all(&settled, accepted, err);
	if (rc == 0)
		rc = sc_hidden_verify(archive, item, &settled, err);
	if (rc == 0 && sc_ranges_reach(&settled, item.first) > item.last)
		rc = sc_ranges_add(&damage->accepted, item.first, item.last + 1, err);
	sc_ranges_done(&settled);
	return rc;
}

int sc_archive_losses_revisit(struct sc_archive *archive, struct sc_damage *damage,
			      struct sc_err *err)
{
	struct sc_losses recorded = { .latest_us = 0 };
	struct sc_offsets rows = { 0, 0 };
	struct sc_archive_item item;
	enum sc_loss_state state;
	int rc = sc_losses_read(archive->log, &recorded, err);

	for (state = 0; rc == 0 && state < SC_LOSS_STATES; state++)
		rc = omit_local(&recorded.rows[state], sc_settings_of(archive->log)->floor.offset,
				&damage->rest[SC_RETAIN_LOCAL], err);
	while (rc == 0 && sc_losses_next(&recorded, rows.next, &rows, &state)) {
		if (!sc_archive_object_at(archive, rows.first, &item) || item.first >= rows.next)
			continue;
		rows = (struct sc_offsets){ MAX(rows.first, item.first),
					    MIN(rows.next, item.last + 1) };
		rc = revisit_object(archive, &item, rows, state, damage, err);
	}
	for (size_t i = 0; rc == 0 && i < archive->damaged.count; i++)
		rc = adopt_acceptance(archive, archive->damaged.items[i],
				      &recorded.rows[SC_LOSS_ACCEPTED], damage, err);
	sc_losses_done(&recorded);
	return rc;
}

int sc_archive_losses_record(struct sc_archive *archive, const struct sc_ranges *copied,
			     enum sc_loss_state state, struct sc_err *err)
{
	struct sc_ranges rows = { .items = NULL };
	int rc = sc_archive_update_unseen(archive, err);

	if (rc == 0)
		rc = sc_archive_add_ranges(&rows, &archive->unseen, err);
	sc_ranges_clip(&rows, archive->epoch.floor, UINT64_MAX);
	if (rc == 0)
		rc = omit_local(&rows, sc_settings_of(archive->log)->floor.offset, copied, err);
	for (size_t i = 0; rc == 0 && i < rows.count; i++)
		rc = sc_losses_record(archive->log, rows.items[i], state, err);
	sc_ranges_done(&rows);
	return rc;
}

bool sc_archive_lacks_last_copy(const struct sc_archive *archive)
{
	return archive->unseen.count &&
	       archive->unseen.items[0].first < sc_settings_of(archive->log)->floor.offset;
}

/* 1 if rows were appended at the offsets from FIRST to the archive's next object; 0. */
static int lacks_rows(struct sc_archive *archive, uint64_t first, struct sc_err *err)
{
	int rc = sc_archive_find_row(archive, first, &first, NULL, err);

	return rc < 0 && sc_err_has_cause(err, SC_CAUSE_GAP) ? 1 : MIN(rc, 0);
}

/* No object has the offsets of GAP, which are below those of the log in LOG. */
static int survey_gap(struct sc_archive *archive, const struct sc_log_state *log,
		      struct sc_offsets gap, enum sc_loss_state state, struct sc_err *err)
{
	const struct sc_archive_items *named = &archive->unseen;
	const size_t i = sc_archive_at(named->items, named->count, gap.first);
	struct sc_archive_item after;
	int rc;

	if (i < named->count &&
	    named->items[i].first < gap.next) /* all of the gap shares its state */
		return state == SC_LOSS_ACCEPTED ? sc_losses_record(archive->log, gap, state, err)
						 : 0;
	if (sc_archive_object_at(archive, gap.first, &after))
		rc = lacks_rows(archive, gap.first, err);
	else
		rc = sc_archive_lacks_tail(archive, gap.first, log, err);
	/* A neighbour that cannot be read has no count to compare. */
	if (rc < 0 && (sc_damage_caused(err) || sc_err_has_cause(err, SC_CAUSE_OFFLINE)))
		return 0;
	/* The log's own deletions explain only the hole that ends at its first row. */
	if (state == SC_LOSS_DROPPED && gap.next < log->floor)
		state = SC_LOSS_UNEXPLAINED;
	rc = sc_holdings_recheck(archive, rc, err);
	return rc == 1 ? sc_losses_record(archive->log, gap, state, err) : rc;
}

int sc_archive_losses_survey(struct sc_archive *archive, enum sc_loss_state state,
			     struct sc_err *err)
{
	struct sc_archive_item item;
	const struct sc_floor *floor = &sc_settings_of(archive->log)->floor;
	struct sc_log_state log = { .floor = floor->offset, .rows_before = floor->rows };
	struct sc_offsets start = sc_archive_lost_start(archive);
	bool more = sc_archive_object_at(archive, 0, &item);
	int rc = sc_archive_restores(archive) ? 0 : sc_log_state(archive->log, &log, err);

	start.next = MIN(start.next, log.floor);
	if (rc == 0 && start.first < start.next)
		rc = sc_losses_record(archive->log, start,
				      state == SC_LOSS_ACCEPTED ? state : SC_LOSS_UNEXPLAINED, err);
	while (rc == 0 && more) {
		struct sc_offsets gap = { item.last + 1, log.floor };

		more = sc_archive_object_at(archive, gap.first, &item);
		if (more)
			gap.next = MIN(gap.next, item.first);
		if (gap.first < gap.next)
			rc = survey_gap(archive, &log, gap, state, err);
	}
	return rc;
}

int sc_archive_has_older_object(struct sc_archive *archive, struct sc_err *err)
{
	const uint64_t floor = MAX(archive->epoch.floor, 1);
	const uint64_t first = archive->count ? archive->items[0].first : floor;
	struct sc_archive_items listed = { .items = NULL };
	int rc;

	/* The record counts an accepted loss as held. */
	if (first <= floor || !sc_ranges_overlap(&archive->record.held, floor, first) ||
	    sc_pages_is_unchanged(archive, &archive->pages))
		return 0;
	rc = sc_archive_list_range(archive, floor, first, &listed, err);
	for (size_t i = 0; rc == 0 && i < listed.count; i++)
		rc = !sc_archive_is_late(&archive->epoch, &listed.items[i]);
	free(listed.items);
	return rc;
}
