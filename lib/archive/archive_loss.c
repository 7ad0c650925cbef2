/*
 * archive_loss.c: telling lost rows from expired ones.
 *
 * Retention raises the floor before it deletes. Rows at or above the floor that list.json names and
 * no object has are therefore lost. The writer keeps them in list.json until the loss is accepted.
 */
#include <stdlib.h>

#include "archive/archive_internal.h"
#include "log/report/losses.h"

/* sc_archive_at, without a search if the result is GUESS: two lists of an archive rarely differ. */
static size_t find_near(const struct sc_archive_item *items, size_t count, size_t guess,
			uint64_t offset)
{
	if (guess < count && items[guess].last >= offset &&
	    (!guess || items[guess - 1].last < offset))
		return guess;
	return sc_archive_at(items, count, offset);
}

int sc_archive_find_unseen(const struct sc_archive_epoch *epoch,
			   const struct sc_archive_items *named,
			   const struct sc_archive_items *segments, struct sc_archive_items *unseen,
			   uint64_t *ret_next, struct sc_err *err)
{
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < named->count; i++) {
		uint64_t at = named->items[i].first, last = named->items[i].last;

		if (last < epoch->floor || sc_archive_is_late(epoch, &named->items[i]))
			continue;
		if (*ret_next <= last)
			*ret_next = last + 1;
		if (at < epoch->floor)
			at = epoch->floor;
		while (rc == 0 && at <= last) {
			size_t k = find_near(segments->items, segments->count, i, at);
			struct sc_archive_item item = { .first = at,
							.last = last,
							.epoch = named->items[i].epoch,
							.bytes = named->items[i].bytes,
							.unseen = true };

			if (k < segments->count && segments->items[k].first <= at) {
				at = segments->items[k].last + 1;
				continue;
			}
			if (k < segments->count && segments->items[k].first <= last)
				item.last = segments->items[k].first - 1;
			rc = sc_archive_shelve(unseen, &item, err);
			at = item.last + 1;
		}
	}
	return rc;
}

struct sc_archive_item sc_archive_lost_item(const struct sc_archive *archive, uint64_t first,
					    uint64_t next)
{
	return (struct sc_archive_item){
		.first = first, .last = next - 1, .epoch = sc_archive_tag(archive), .unseen = true
	};
}

int sc_archive_lose_damaged(const struct sc_archive *archive, const struct sc_archive_epoch *epoch,
			    const struct sc_archive_items *segments,
			    struct sc_archive_items *unseen, struct sc_err *err)
{
	uint64_t next = 0;
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < archive->damaged.count; i++) {
		const struct sc_archive_items one = { &archive->damaged.items[i], 1, 1 };

		if (!one.items->piece)
			rc = sc_archive_find_unseen(epoch, &one, segments, unseen, &next, err);
	}
	return rc;
}

void sc_archive_mark_resized(struct sc_archive *archive, const struct sc_archive_items *named)
{
	for (size_t i = 0; i < named->count; i++) {
		const struct sc_archive_item *entry = &named->items[i];
		size_t k = find_near(archive->items, archive->count, i, entry->last);

		if (k == archive->count || archive->items[k].first != entry->first ||
		    archive->items[k].last != entry->last)
			continue;
		archive->items[k].resized = archive->items[k].bytes != entry->bytes;
		if (archive->items[k].resized && archive->log)
			(void)sc_ranges_add(&archive->suspects, entry->first, entry->last + 1,
					    NULL);
	}
}

int sc_archive_update_unseen(struct sc_archive *archive, struct sc_err *err)
{
	const struct sc_archive_items segments = { archive->items, archive->count, archive->cap };
	struct sc_archive_items unseen = { NULL, 0, 0 };
	int rc = sc_archive_find_unseen(&archive->epoch, &archive->unseen, &segments, &unseen,
					&archive->listed_next, err);

	if (rc < 0) {
		free(unseen.items);
		return rc;
	}
	free(archive->unseen.items);
	archive->unseen = unseen;
	return 0;
}

static bool can_read(struct sc_archive_segment *segment, uint64_t offset, uint64_t rows_before)
{
	const struct sc_segment_info *info = sc_segment_info(sc_archive_segment_inner(segment));
	struct sc_segment_place place;
	struct sc_err ignored;

	if (info->first > offset && info->tie.rows_before != rows_before)
		return false;
	return sc_segment_find(sc_archive_segment_inner(segment), offset, &place, &ignored) == 1;
}

/* Segments that overlap or cover others come from replicas and from repairs. */
int sc_archive_find_stand_in(struct sc_archive *archive, uint64_t offset, uint64_t rows_before,
			     struct sc_archive_item *ret_item,
			     struct sc_archive_segment **ret_segment)
{
	const struct sc_page *page = sc_pages_find(&archive->pages, offset);
	size_t pages_before = page ? (size_t)(page - archive->pages.items) : archive->pages.count;
	uint64_t first = pages_before > 1 ? archive->pages.items[pages_before - 1].first : 0;
	const size_t damaged = sc_archive_item_of(archive, offset);
	/* With a count, the stand-in may begin after an offset gap. */
	const uint64_t last = rows_before && damaged < archive->count ? archive->items[damaged].last
								      : offset;
	struct sc_archive_items listed = { .items = NULL };
	struct sc_err ignored;
	int found = 0;

	if (archive->can_list)
		(void)sc_archive_list_range(archive, first, last + 1, &listed, &ignored);
	for (size_t i = 0; !found && i < listed.count; i++) {
		struct sc_archive_segment *segment = NULL;

		if (listed.items[i].last < offset ||
		    sc_archive_is_late(&archive->epoch, &listed.items[i]))
			continue;
		found = sc_archive_segment_open(archive, &listed.items[i], &segment, &ignored) ==
				0 &&
			can_read(segment, offset, rows_before);
		if (found) {
			*ret_item = listed.items[i];
			*ret_segment = segment;
		} else {
			sc_archive_segment_close(segment);
		}
	}
	free(listed.items);
	return found;
}

bool sc_archive_hole_of(const struct sc_err *err, uint64_t *ret_first, uint64_t *ret_next)
{
	if (!sc_err_has_cause(err, SC_CAUSE_GAP) || err->code != SC_E_DATA)
		return false;
	*ret_first = err->first;
	*ret_next = err->last + 1;
	return true;
}

int sc_archive_outages_get(struct sc_archive *archive, struct sc_bytes *text, struct sc_err *err)
{
	struct sc_err why;
	int rc = sc_store_get(archive->store, SC_NAME_KEY(archive, SC_OUTAGES_FILE), text, NULL,
			      &why);

	if (rc == SC_E_NOLOG)
		sc_bytes_clear(text);
	return rc == SC_E_NOLOG ? 0 : sc_archive_pass(rc, &why, err);
}

int sc_archive_losses_get(struct sc_archive *archive, struct sc_losses *losses, struct sc_err *err)
{
	struct sc_bytes text = SC_OUTAGES_TEXT;
	int rc = sc_archive_outages_get(archive, &text, err);

	if (rc == 0)
		rc = sc_losses_parse(sc_bytes_span(&text), losses, err);
	sc_bytes_done(&text);
	return rc;
}
