/*
 * archive_recall.c: finding the lost rows of an archive whose list.json is missing or corrupt.
 *
 * The log's record stands in for the list. Its ranges also span offsets that were never assigned and
 * losses that were accepted, so a gap between two segments is lost only if their row counts show it.
 */
#include <sys/param.h>

#include "archive/archive_internal.h"
#include "log/report/losses.h"

struct recall {
	struct sc_archive *archive;
	struct sc_ranges expected;  /* offsets that the log has seen there, and no longer has */
	struct sc_ranges explained; /* those that are known to have no object */
};

/* Notes the parts of GAP that are in ROWS as lost. */
static int lose(struct sc_archive *archive, const struct sc_ranges *rows, struct sc_offsets gap,
		struct sc_err *err)
{
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < rows->count; i++) {
		const struct sc_archive_item item = sc_archive_lost_item(
			archive, MAX(rows->items[i].first, gap.first),
			MIN(rows->items[i].next, gap.next));

		if (item.first <= item.last)
			rc = sc_archive_shelve(&archive->unseen, &item, err);
	}
	return rc;
}

static uint64_t count_offsets(const struct sc_ranges *set, struct sc_offsets within)
{
	uint64_t count = 0;

	for (size_t i = 0; i < set->count; i++) {
		const uint64_t first = MAX(set->items[i].first, within.first);
		const uint64_t next = MIN(set->items[i].next, within.next);

		count += first < next ? next - first : 0;
	}
	return count;
}

/* 1 if GAP, which ends at segment I, had more rows than are accounted for; 0. */
static int lacks_rows(const struct recall *r, size_t i, struct sc_offsets gap, struct sc_err *err)
{
	struct sc_archive_ends before = { .rows_after = 0 }, after = { .rows_before = 0 };
	const uint64_t explained = count_offsets(&r->explained, gap);
	uint64_t shipped = 0;
	struct sc_err why;
	int rc = sc_archive_peek(r->archive, i - 1, &before, &why);

	if (rc == 0)
		rc = sc_archive_peek(r->archive, i, &after, &why);
	if (rc == 0)
		rc = sc_archive_rows_shipped(r->archive, gap.first, gap.next, &shipped, &why);
	if (rc == 0)
		return sc_join_find(sc_archive_facts(r->archive),
				    SC_EDGE(gap.first, before.rows_after + shipped + explained),
				    SC_EDGE(gap.next, after.rows_before)) == SC_JOIN_LOST;
	/* A neighbour that cannot be read has no count to compare. */
	return sc_archive_tolerate(rc, &why, err);
}

/* Examines the offsets before segment I, or after the last one. */
static int recall_gap(const struct recall *r, size_t i, struct sc_err *err)
{
	struct sc_archive *archive = r->archive;
	const struct sc_offsets gap = {
		.first = i ? archive->items[i - 1].last + 1 : archive->epoch.floor,
		.next = i < archive->count ? archive->items[i].first : UINT64_MAX,
	};
	int rc = lose(archive, &archive->record.lost, gap, err);

	if (rc < 0 || !count_offsets(&r->expected, gap))
		return rc;
	if (i == 0)
		return lose(archive, &r->expected, gap, err);
	if (i == archive->count) /* sc_holdings_confirm refuses an archive that ends too early */
		return 0;
	rc = lacks_rows(r, i, gap, err);
	return rc == 1 ? lose(archive, &r->expected, gap, err) : rc;
}

static int find_explained(struct recall *r, struct sc_err *err)
{
	struct sc_losses losses = { .latest_us = 0 };
	int rc = sc_losses_read(r->archive->log, &losses, err);

	if (rc == 0)
		rc = sc_ranges_add_all(&r->explained, &losses.rows[SC_LOSS_ACCEPTED], err);
	if (rc == 0)
		rc = sc_ranges_add_all(&r->explained, &losses.rows[SC_LOSS_DROPPED], err);
	if (rc == 0)
		rc = sc_ranges_add_all(&r->explained, &losses.rows[SC_LOSS_UNEXPLAINED], err);
	if (rc == 0)
		rc = sc_ranges_add_all(&r->explained, &r->archive->record.lost, err);
	if (rc == 0)
		rc = sc_archive_add_ranges(&r->explained, &r->archive->unseen, err);
	sc_losses_done(&losses);
	return rc;
}

static int find_expected(struct recall *r, struct sc_err *err)
{
	const struct sc_archive_record *record = &r->archive->record;
	const bool knows_start = record->start && record->end &&
				 !strcmp(record->owner, r->archive->epoch.owner);
	struct sc_log_state state = { .floor = 0 };
	int rc = sc_log_state(r->archive->log, &state, err);

	if (rc == 0)
		rc = sc_ranges_add_all(&r->expected, &record->held, err);
	if (rc == 0 &&
	    knows_start) /* a restored log has not compared the segments that it left there */
		rc = sc_ranges_add(&r->expected, record->start, record->held.items[0].first, err);
	sc_ranges_clip(&r->expected, knows_start ? record->start : 1, state.floor);
	for (size_t i = 0; rc == 0 && i < r->explained.count; i++)
		rc = sc_ranges_remove(&r->expected, r->explained.items[i].first,
				      r->explained.items[i].next, err);
	return rc;
}

int sc_archive_recall_unseen(struct sc_archive *archive, struct sc_err *err)
{
	struct recall r = { .archive = archive };
	int rc;

	if (!archive->record.held.count || sc_archive_restores(archive))
		return 0;
	rc = find_explained(&r, err);
	if (rc == 0)
		rc = find_expected(&r, err);
	for (size_t i = 0; rc == 0 && i <= archive->count; i++)
		rc = recall_gap(&r, i, err);
	sc_ranges_done(&r.expected);
	sc_ranges_done(&r.explained);
	return rc;
}

/* The first offset from AT on that was neither given up nor skipped right after such rows. */
static uint64_t skip_accepted(const struct sc_archive *archive, uint64_t at)
{
	uint64_t next;

	while ((next = sc_losses_reach(archive->log, SC_LOSS_ACCEPTED, at)) > at)
		at = sc_archive_past(&archive->epoch, next);
	return at;
}

/* The first offset that the log has recorded there, as present or lost, and that has not expired. */
static uint64_t first_unexpired(const struct sc_archive *archive)
{
	const struct sc_archive_record *record = &archive->record;
	const struct sc_offsets *lost = sc_ranges_find(&record->lost, archive->epoch.floor);
	const uint64_t start = lost ? MIN(record->start, lost->first) : record->start;

	return MAX(start, MAX(archive->epoch.floor, record->expiring));
}

void sc_archive_recall_start(struct sc_archive *archive, uint64_t first, uint64_t next)
{
	const uint64_t floor = archive->epoch.floor;

	if (first < floor && archive->record.end <= floor) /* all that it has seen has expired */
		return;
	if (first < floor)
		first = first_unexpired(archive);
	first = skip_accepted(archive, first);
	if (first < next)
		archive->recalled = sc_archive_lost_item(archive, first, next);
}
