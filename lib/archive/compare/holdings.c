/* holdings.c: which rows have a copy in the archive, for retention, trim and a store's pruning. */
#include "archive/compare/holdings.h"

#include <sys/param.h>
#include <sys/stat.h>

#include "archive/compare/compare_internal.h"
#include "log/segments.h"

/* The first offset from AT on that was given to a row. A corrupt log may have one at AT. */
static uint64_t skip_unassigned(struct sc_log *log, uint64_t at)
{
	struct sc_log_point point;
	struct sc_err ignored;

	return sc_log_locate(log, at, &point, &ignored) < 0 ? at : MAX(at, point.offset);
}

/* Joins the ranges that only offsets without rows keep apart, so that the list stays short. */
static void join_ranges(struct sc_log *log, struct sc_ranges *held)
{
	struct sc_log_state state;
	size_t kept = 0;

	if (held->count < 2 || sc_log_state(log, &state, NULL) < 0)
		return;
	for (size_t i = 1; i < held->count; i++) {
		uint64_t end = held->items[kept].next;

		if (end >= state.floor && skip_unassigned(log, end) >= held->items[i].first)
			held->items[kept].next = held->items[i].next;
		else
			held->items[++kept] = held->items[i];
	}
	held->count = kept + 1;
}

int sc_holdings_add(struct sc_archive *archive, uint64_t first, uint64_t next, struct sc_err *err)
{
	archive->holdings->unsaved |= sc_ranges_reach(&archive->record.held, first) < next;
	return sc_ranges_add(&archive->record.held, first, next, err);
}

int sc_holdings_write(struct sc_archive *archive, struct sc_err *err)
{
	struct sc_archive_record *record = &archive->record;
	int rc;

	SC_EXPECT(archive->role != SC_ROLE_READER && !archive->dry);
	if (!sc_archive_restores(archive))
		join_ranges(archive->log, &record->held);
	snprintf(record->url, sizeof(record->url), "%s", archive->url);
	rc = sc_archive_record_write(archive->log, record, err);
	if (rc == 0)
		archive->holdings->unsaved = archive->relocated = archive->record.unchecked = false;
	return rc;
}

bool sc_archive_follows(const struct sc_archive *archive)
{
	return sc_archive_observes(archive) && sc_log_store(archive->log);
}

/*
 * If a store was put back, its rows may not be those that expired. So an observer vouches only for rows
 * that it has, and a follower only after it has compared a later one.
 */
static uint64_t expired_end(const struct sc_archive *archive)
{
	struct sc_log_state log;

	if (sc_archive_follows(archive) &&
	    !sc_ranges_find(&archive->record.held, archive->epoch.floor))
		return 1;
	if (sc_archive_observes(archive) && sc_log_state(archive->log, &log, NULL) == 0)
		return MIN(archive->epoch.floor, log.next_offset);
	return archive->epoch.floor;
}

/* RECORDED takes over the memory of NOW. */
static void replace_ranges(struct sc_archive *archive, struct sc_ranges *recorded,
			   struct sc_ranges now)
{
	const size_t bytes = now.count * sizeof(*now.items);

	if (now.count != recorded->count ||
	    (bytes && memcmp(now.items, recorded->items, bytes) != 0))
		archive->holdings->unsaved = true;
	sc_ranges_done(recorded);
	*recorded = now;
}

/* Rows that the log or a segment has are omitted, so a routine shipment changes nothing. */
static int update_pieces(struct sc_archive *archive, struct sc_err *err)
{
	struct sc_ranges pieces = { .items = NULL };
	int rc = sc_archive_add_ranges(&pieces, &archive->ships, err);

	sc_ranges_clip(&pieces, 0, sc_settings_of(archive->log)->floor.offset);
	if (rc == 0)
		rc = sc_ranges_remove_all(&pieces, &archive->record.held, err);
	replace_ranges(archive, &archive->record.pieces, pieces);
	return rc;
}

int sc_holdings_save(struct sc_archive *archive, struct sc_err *err)
{
	struct sc_archive_record *record = &archive->record;
	const struct sc_archive_items *unseen = &archive->unseen;
	uint64_t end = archive->count ? archive->items[archive->count - 1].last + 1 : 0;
	uint64_t start = MAX(archive->count ? archive->items[0].first : 1, archive->epoch.floor);
	struct sc_ranges lost = { .items = NULL };
	int rc;

	/* A new owner may have started a new archive. */
	if (sc_archive_observes(archive) && record->seen_epoch != archive->epoch.epoch) {
		sc_ranges_clip(&record->held, archive->count ? archive->items[0].first : 0, end);
		record->seen_epoch = archive->epoch.epoch;
		archive->holdings->unsaved = true;
	}
	/* Two replicas can also start one each in the same epoch. */
	if (sc_archive_follows(archive) && end < record->end)
		sc_ranges_clip(&record->held, 0, end);
	/* Only the owner can accept the loss of the last rows, so a follower must not forget them. */
	if (sc_archive_follows(archive) && unseen->count)
		end = MAX(end, unseen->items[unseen->count - 1].last + 1);
	rc = sc_holdings_add(archive, 1, expired_end(archive), err);
	if (rc == 0)
		rc = sc_archive_add_ranges(&lost, unseen, err);
	archive->holdings->unsaved |= archive->relocated || record->unchecked ||
				      start != record->start || end != record->end;
	replace_ranges(archive, &record->lost, lost);
	if (rc == 0)
		rc = update_pieces(archive, err);
	if (record->expiring && record->expiring <= archive->epoch.floor) {
		record->expiring = 0;
		archive->holdings->unsaved = true;
	}
	record->start = start;
	record->end = end;
	return rc < 0 || archive->dry || !archive->holdings->unsaved
		       ? rc
		       : sc_holdings_write(archive, err);
}

/* This log verified ITEM from offset AT on, and its own file of that name has the same size. */
static bool is_verified(const struct sc_archive *archive, const struct sc_archive_item *item,
			uint64_t at, bool trims)
{
	const struct sc_sealed own = { .first = item->first, .last = item->last };
	char path[PATH_MAX];
	struct stat st;

	if (item->unseen || sc_ranges_reach(&archive->record.held, at) <= item->last)
		return false;
	/* A repair may change the file's size. A trim cannot upload it, but the gate compares the rows. */
	if (trims && !item->resized)
		return true;
	sc_log_segment_path(archive->log, &own, path);
	return sc_archive_observes(archive) || stat(path, &st) < 0
		       ? !item->resized
		       : (uint64_t)st.st_size == item->bytes;
}

/* The offset after the object that has offset AT; AT if there is none. */
static uint64_t skip_archived(const struct sc_archive *archive, uint64_t at, bool trims)
{
	const struct sc_archive_items *ships = &archive->ships;
	size_t i = sc_archive_item_of(archive, at),
	       j = sc_archive_at(ships->items, ships->count, at);

	if (at < archive->epoch.floor)
		return archive->epoch.floor;
	/* The record is enough to skip an upload. The gate unfolds the page before any deletion. */
	if (sc_archive_spans(archive, at) && archive->items[i].folded)
		return MIN(sc_ranges_reach(&archive->record.held, at), archive->items[i].last + 1);
	if (sc_archive_spans(archive, at) && is_verified(archive, &archive->items[i], at, trims))
		return archive->items[i].last + 1;
	return trims && j < ships->count && ships->items[j].first <= at ? ships->items[j].last + 1
									: at;
}

uint64_t sc_holdings_extent(const struct sc_archive *archive, uint64_t at, uint64_t end, bool trims)
{
	/* What went there after a take-over may count for nothing. */
	while (at < end && archive->role != SC_ROLE_DEPOSED) {
		uint64_t next = skip_archived(archive, at, trims);

		if (next == at)
			next = skip_unassigned(archive->log, at);
		if (next == at)
			break;
		at = next;
	}
	return MIN(at, end);
}

bool sc_archive_holds(const struct sc_archive *archive, const struct sc_sealed *segment)
{
	return sc_holdings_extent(archive, segment->first, segment->last + 1, false) >
	       segment->last;
}

int sc_holdings_candidates(const struct sc_archive *archive, struct sc_sealed **ret_items,
			   size_t *ret_count, struct sc_err *err)
{
	struct sc_segments_total total;
	uint64_t from = 0;
	int rc = sc_segments_total(archive->log, &total, err);

	if (rc < 0)
		return rc;
	if (rc == 1) /* from the last archived one: a push takes the first for the log's oldest */
		from = sc_holdings_extent(archive, total.sum.first, total.sum.last + 1, false) - 1;
	return sc_segments_list(archive->log, SC_SEGMENTS_FROM(from, SIZE_MAX), ret_items,
				ret_count, err);
}

/* The first offset from AT on that RECORD does not list as archived. */
static uint64_t recorded_reach(const struct sc_archive_record *record, uint64_t at)
{
	const struct sc_offsets *lost = sc_ranges_find(&record->lost, at);
	uint64_t next = sc_ranges_reach(&record->held, at);

	return lost ? MIN(next, MAX(at, lost->first)) : next;
}

bool sc_holdings_is_copy(struct sc_log *log)
{
	struct sc_archive_record record = { .epoch = 0 };
	bool is_copy = !sc_log_store(log) && sc_archive_record_read(log, &record, NULL) == 0 &&
		       record.url[0] && !record.epoch &&
		       !sc_archive_record_is_misused(&record, log);

	sc_archive_record_done(&record);
	return is_copy;
}

bool sc_holdings_released(const struct sc_archive_record *shared, uint64_t floor, uint64_t first,
			  uint64_t next)
{
	const struct sc_offsets *oldest = sc_ranges_find(&shared->held, 0);
	const struct sc_offsets *lost = sc_ranges_find(&shared->lost, first);

	/* Rows that no archive is going to get follow the leader's retention. */
	if (!shared->url[0])
		return next <= floor;
	if (oldest && first < oldest->first && !(lost && lost->first < next))
		first = MAX(first, MIN(floor, oldest->first));
	return recorded_reach(shared, first) >= next;
}

int sc_holdings_first_unarchived(struct sc_log *log, const struct sc_archive_record *record,
				 uint64_t from, struct sc_log_point *ret_point, struct sc_err *err)
{
	int rc;

	while ((rc = sc_log_locate(log, recorded_reach(record, from), ret_point, err)) == 1 &&
	       recorded_reach(record, ret_point->offset) > ret_point->offset)
		from = ret_point->offset;
	return rc;
}
