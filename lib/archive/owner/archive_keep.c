/*
 * archive_keep.c: what is not to be kept goes from the archive.
 *
 * To apply an age limit, it reads up to 64 KiB of the oldest segment. Shipped rows that were never
 * sealed expire together with a neighbouring segment, and not before the limit releases them.
 */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "archive/owner/owner_internal.h"

/* How many items go from the front because of their size or number. */
static size_t count_excess(const struct sc_archive *archive, const struct sc_keep *keep)
{
	uint64_t bytes = 0, segments = 0;
	size_t kept = 0;

	while (kept < archive->count) {
		const struct sc_archive_item *item = &archive->items[archive->count - 1 - kept];

		bytes += item->bytes;
		segments += item->folded ? sc_pages_of(archive, item)->segments : 1;
		if (kept && ((keep->bytes && bytes > keep->bytes) ||
			     (keep->count && segments > keep->count)))
			break;
		kept++;
	}
	return archive->count - kept;
}

/* Raises *DROP above the items that end before BEFORE. The newest stays: it says where the archive ends.
 * It stops once the rows below ENOUGH go. 1: a page was unfolded. */
static int count_old(struct sc_archive *archive, int64_t before_us, int64_t now_us, uint64_t enough,
		     size_t *drop, struct sc_err *err)
{
	for (size_t i = *drop; i + 1 < archive->count; i++) {
		const struct sc_archive_item *item = &archive->items[i];
		struct sc_store_info info = { .modified_us = 0 };
		int rc;

		if (*drop && archive->items[*drop - 1].last + 1 >= enough)
			break;
		if (item->folded && (!item->last_us || item->last_us >= before_us))
			return sc_pages_unfold_item(archive, i, err);
		rc = sc_archive_know_times(archive, i, err);
		/* Rows with a time in the future are at least as old as their upload. */
		if (rc == 0 && !item->foreseen && sc_time_is_ahead(item->last_us, now_us))
			rc = sc_store_head(archive->store, SC_ITEM_KEY(archive, item), &info, err);
		archive->outdated |= rc == SC_E_NOLOG;
		if (rc == SC_E_NOLOG || (rc < 0 && sc_damage_caused(err)))
			continue; /* it goes with the next one that is old */
		if (rc < 0)
			return rc;
		if ((info.modified_us ? info.modified_us : item->last_us) >= before_us)
			break;
		*drop = i + 1;
	}
	return 0;
}

/* The floor if DROP items go. Lost and damaged rows after those are not known to be due. */
static uint64_t floor_after(const struct sc_archive *archive, size_t drop)
{
	const struct sc_archive_items *lost = &archive->unseen;
	uint64_t floor, next;
	size_t i;

	if (!drop)
		return archive->epoch.floor;
	floor = archive->items[drop].first;
	next = archive->items[drop - 1].last + 1;
	i = sc_archive_at(lost->items, lost->count, next);
	if (i < lost->count)
		floor = MIN(floor, MAX(next, lost->items[i].first));
	return MAX(floor, archive->epoch.floor);
}

/*
 * Lowers FLOOR below the pieces within the limits that lie between the DROP expired items and the next.
 * They are last copies, and go with that segment. Rows from SINCE on are within the age limit.
 */
static uint64_t keep_pieces(struct sc_archive *archive, const struct sc_keep *keep,
			    int64_t since_us, size_t drop, uint64_t floor)
{
	const uint64_t first = archive->items[drop - 1].last + 1, end = archive->items[drop].first;
	uint64_t bytes = 0, offset;
	struct sc_err ignored;

	if (first >= end)
		return floor;
	for (size_t i = drop; i < archive->count; i++)
		bytes += archive->items[i].bytes;
	for (size_t i = archive->ships.count; i-- > 0 && archive->ships.items[i].last >= first;) {
		struct sc_archive_item *piece = &archive->ships.items[i];

		if (piece->first >= end)
			continue;
		bytes += piece->bytes;
		if (keep->bytes && bytes > keep->bytes)
			break;
		if (keep->age_us &&
		    sc_archive_time_in_piece(archive, piece, since_us, &offset, &ignored) == 0)
			break;
		floor = MIN(floor, MAX(piece->first, first));
	}
	return floor;
}

struct expiry {
	struct sc_archiver *archiver;
	const struct sc_keep *keep;
	const struct sc_archive_options *options;
};

static int find_floor(void *arg, int64_t lag_us, uint64_t enough, uint64_t *ret_floor,
		      struct sc_err *err)
{
	const struct expiry *e = arg;
	struct sc_archive *archive = &e->archiver->archive;
	const struct sc_keep *keep = e->keep;
	int64_t now_us = e->options->now_us ? e->options->now_us : sc_wall_us();
	const int64_t since_us = now_us - lag_us - keep->age_us;
	uint64_t floor;
	size_t drop;
	int rc;

	do {
		drop = count_excess(archive, keep);
		if (drop && archive->items[drop - 1].folded) /* a part of it may stay */
			rc = sc_pages_unfold_item(archive, drop - 1, err);
		else
			rc = keep->age_us ? count_old(archive, since_us, now_us, enough, &drop, err)
					  : 0;
	} while (rc == 1);
	if (rc < 0)
		return rc;
	floor = floor_after(archive, drop);
	if (drop)
		floor = keep_pieces(archive, keep, since_us, drop, floor);
	*ret_floor = MAX(floor, archive->record.expiring);
	return 0;
}

static int by_name(const void *a, const void *b)
{
	const struct sc_archive_item *x = a, *y = b;

	if (x->first != y->first)
		return x->first < y->first ? -1 : 1;
	return (x->last > y->last) - (x->last < y->last);
}

/* Those that are not there yet, but would be when it comes to this. */
static int add_foreseen(const struct sc_archive *archive, uint64_t floor,
			struct sc_archive_items *go, struct sc_err *err)
{
	int rc = 0;

	for (size_t i = 0; rc >= 0 && i < archive->count; i++)
		if (archive->items[i].foreseen && archive->items[i].last < floor)
			rc = sc_archive_append(go, &archive->items[i], err);
	if (go->count)
		qsort(go->items, go->count, sizeof(*go->items), by_name);
	return rc;
}

/* Every object below the floor goes, also those that another covers, and what a run that died
 * left. */
static int remove_below(struct sc_archiver *archiver, uint64_t floor,
			const struct sc_archive_options *o, struct sc_err *err)
{
	struct sc_archive *archive = &archiver->archive;
	struct sc_archive_items go = { .items = NULL };
	int rc = sc_archive_list_range(archive, 0, floor, &go, err);

	if (rc == 0 && archive->dry)
		rc = add_foreseen(archive, floor, &go, err);
	for (size_t i = 0; rc == 0 && i < go.count; i++) {
		if (go.items[i].last >= floor)
			continue;
		if (!archive->dry) {
			rc = sc_archive_fence(archive, err);
			if (rc == 0)
				rc = sc_store_delete(sc_archive_writable(archiver),
						     SC_ITEM_KEY(archive, &go.items[i]), err);
		}
		if (rc == 0)
			sc_archive_tell(o, SC_ARCHIVE_REMOVED, go.items[i].first, go.items[i].last,
					go.items[i].bytes);
	}
	free(go.items);
	return rc;
}

/*
 * On a full disk the objects have to go first. The log's record then stands in for the floor, so that
 * an interruption is not taken for a loss.
 */
static int make_space(const struct expiry *e, uint64_t floor, struct sc_err *err)
{
	int rc;

	e->archiver->archive.record.expiring = floor;
	rc = sc_holdings_write(&e->archiver->archive, err);
	return rc < 0 ? rc : remove_below(e->archiver, floor, e->options, err);
}

/* Reports the rows from offset AT to below FLOOR that only pieces have. */
static void report_pieces(struct sc_archive *archive, uint64_t at, uint64_t floor,
			  const struct sc_archive_options *o)
{
	struct sc_archive_item item;
	struct sc_err ignored;
	uint64_t rows;

	for (; sc_archive_object_at(archive, at, &item) && MAX(at, item.first) < floor;
	     at = item.last + 1) {
		const uint64_t first = MAX(at, item.first), end = MIN(item.last + 1, floor);

		if (!item.piece)
			continue;
		/* Its name may begin in an offset gap. */
		if (sc_archive_rows_shipped(archive, first, end, &rows, &ignored) < 0 || rows)
			sc_archive_tell(o, SC_ARCHIVE_PIECE_EXPIRED, first, end - 1, item.bytes);
	}
}

/* As in a new listing, pieces below FLOOR become strays, which the next push deletes. */
static void forget_pieces(struct sc_archive *archive, uint64_t floor)
{
	struct sc_archive_items *ships = &archive->ships;
	const size_t drop = sc_archive_at(ships->items, ships->count, floor);

	if (!drop)
		return;
	ships->count -= drop;
	memmove(ships->items, ships->items + drop, ships->count * sizeof(*ships->items));
	archive->strays = true;
}

/* Rows below FLOOR are given up, from now on and for all. */
static int raise_floor(void *arg, uint64_t floor, struct sc_err *err)
{
	const struct expiry *e = arg;
	struct sc_archiver *archiver = e->archiver;
	struct sc_archive *archive = &archiver->archive;
	struct sc_archive_epoch now = archive->epoch;
	const uint64_t former = now.floor;
	size_t drop = sc_archive_item_of(archive, floor);
	const struct sc_archive_item *newest = drop ? &archive->items[drop - 1] : NULL;
	int rc;

	now.floor = floor;
	now.floor_us = newest && newest->last + 1 == floor ? newest->last_us : 0;
	SC_EXPECT(sc_limits_are_fresh(e->options->limits));
	rc = sc_archive_write_epoch(archiver, &now, err);
	if (rc < 0 && sc_log_no_space(err) && (rc = make_space(e, floor, err)) == 0)
		rc = sc_archive_write_epoch(archiver, &now, err);
	if (rc < 0)
		return rc;
	report_pieces(archive, former, floor, e->options);
	archive->count -= drop;
	memmove(archive->items, archive->items + drop, archive->count * sizeof(*archive->items));
	forget_pieces(archive, floor);
	archive->listed_anew = archive->expired = true;
	return 0;
}

/* *RET_FLOOR is the new floor, which a dry run only foresees. */
static int expire(struct sc_archiver *archiver, const struct sc_keep *keep,
		  const struct sc_archive_options *options, uint64_t *ret_floor, struct sc_err *err)
{
	struct expiry expiry = { archiver, keep, options };
	const struct sc_removal removal = { .copy = SC_COPY_ARCHIVE,
					    .log = archiver->archive.log,
					    .archiver = archiver,
					    .first = archiver->archive.epoch.floor,
					    .next = UINT64_MAX,
					    .due = find_floor,
					    .limits = options->limits,
					    .remove = raise_floor,
					    .arg = &expiry };
	int rc = SC_E_BUSY;

	if (archiver->archive.dry)
		return sc_gate_due(&removal, ret_floor, err);
	/* Whoever replaced epoch.json has usually taken the archive over, which the gate reports. */
	for (int i = 0; i < 3 && rc == SC_E_BUSY; i++)
		rc = sc_gate_remove(&removal, ret_floor, err);
	return rc;
}

int sc_archive_keep(struct sc_archiver *archiver, const struct sc_keep *keep,
		    const struct sc_archive_options *options, struct sc_err *err)
{
	struct sc_archive *archive = &archiver->archive;
	struct sc_err own;
	uint64_t floor = 0;
	int rc;

	err = err ? err : &own;
	rc = expire(archiver, keep, options, &floor, err);
	if (rc == 0 && archive->dry) {
		report_pieces(archive, archive->epoch.floor, floor, options);
		return floor > archive->epoch.floor || archive->expired
			       ? remove_below(archiver, floor, options, err)
			       : 0;
	}
	if (rc == 0)
		rc = sc_archive_publish(archiver, err);
	if (archive->expired && (rc == 0 || sc_log_no_space(err))) {
		rc = remove_below(archiver, archive->epoch.floor, options, err);
		archive->expired = rc < 0;
		archive->listed_anew |= archive->pages.stamp != 0; /* sealed/ has changed */
		if (rc < 0)
			sc_archive_cache_drop(archive); /* the next run has to see what is left */
		else
			rc = sc_archive_publish(archiver, err); /* if there was no space for it */
	}
	return sc_archive_explain(archive, rc, err);
}

int sc_archive_foresee(struct sc_archiver *archiver, const struct sc_sealed *segment,
		       struct sc_err *err)
{
	struct sc_archive *archive = &archiver->archive;
	struct sc_archive_item item = { .first = segment->first,
					.last = segment->last,
					.bytes = segment->file_bytes,
					.first_us = segment->first_us,
					.last_us = segment->last_us,
					.foreseen = true };

	if (archiver->foreseen_next < segment->next)
		archiver->foreseen_next = segment->next;
	return sc_archive_holds(archive, segment) ? 0 : sc_archive_add(archive, &item, err);
}
