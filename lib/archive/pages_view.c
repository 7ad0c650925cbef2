/* pages_view.c: choosing the pages that a handle unfolds. */
#include <stdlib.h>
#include <sys/param.h>

#include "archive/archive_internal.h"

#define READER_PAGES 3 /* several readers may share a handle, each at its own page */
#define DAILY_PAGES 3

const struct sc_page *sc_pages_of(const struct sc_archive *archive,
				  const struct sc_archive_item *item)
{
	return item->folded ? sc_pages_find(&archive->pages, item->last) : NULL;
}

/* Losses that are not published yet, and a dry run's uploads, are in no listing. */
static int save_unlisted(const struct sc_archive *archive, struct sc_archive_items *saved,
			 struct sc_err *err)
{
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < archive->unseen.count; i++)
		rc = sc_archive_append(saved, &archive->unseen.items[i], err);
	for (size_t i = 0; rc == 0 && i < archive->count; i++)
		if (archive->items[i].foreseen)
			rc = sc_archive_append(saved, &archive->items[i], err);
	return rc;
}

static int relist_for_writer(struct sc_archive *archive, struct sc_err *err)
{
	struct sc_archive_items saved = { .items = NULL };
	uint64_t list_hash = archive->list_hash, epoch = archive->epoch.epoch;
	size_t lost = archive->unseen.count;
	bool outdated = archive->outdated;
	int rc = save_unlisted(archive, &saved, err);

	if (rc == 0)
		rc = sc_archive_refresh_cached(archive, err);
	/* If another process has changed the archive, it may no longer be this log's. */
	if (rc == 0 && (!archive->pages.present || archive->list_hash != list_hash ||
			archive->epoch.epoch != epoch)) {
		archive->changed = true;
		rc = sc_archive_refresh(archive, err);
	}
	for (size_t i = 0; rc == 0 && i < saved.count; i++)
		rc = saved.items[i].foreseen
			     ? sc_archive_add(archive, &saved.items[i], err)
			     : sc_archive_shelve(&archive->unseen, &saved.items[i], err);
	free(saved.items);
	if (rc == 0)
		rc = sc_archive_update_unseen(archive, err);
	/* The caller has to repeat its uploads for a loss, whether it was found before or now. */
	archive->outdated |= outdated || archive->unseen.count > lost;
	return rc;
}

/* Adds the items for sc_pages_unfold to the view, so that they also stay unfolded. 1: one is folded. */
static int want(struct sc_archive *archive, uint64_t first, uint64_t next, struct sc_err *err)
{
	const struct sc_archive_item *items = archive->items;
	bool is_folded = false;
	size_t low, high;
	int rc;

	if (!archive->pages.count || !archive->count || first >= next)
		return 0;
	low = MIN(sc_archive_item_of(archive, first), archive->count - 1);
	high = MIN(sc_archive_item_of(archive, next - 1), archive->count - 1);
	if (low > 0 && items[low].first > first)
		low--;
	for (size_t i = low; i <= high; i++)
		is_folded |= items[i].folded;
	rc = sc_ranges_add(&archive->view.wanted, items[low].first, items[high].last + 1, err);
	return rc < 0 ? rc : is_folded;
}

int sc_pages_unfold(struct sc_archive *archive, uint64_t first, uint64_t next, struct sc_err *err)
{
	int rc = 0;

	while (rc == 0 && (rc = want(archive, first, next, err)) == 1)
		rc = sc_archive_is_writer(archive) ? relist_for_writer(archive, err)
						   : sc_archive_refresh_cached(archive, err);
	return rc;
}

int sc_pages_unfold_item(struct sc_archive *archive, size_t i, struct sc_err *err)
{
	uint64_t last = archive->items[i].last;
	int rc = sc_pages_unfold(archive, last, last + 1, err);

	return rc < 0 ? rc : 1;
}

int sc_pages_seek(struct sc_archive *archive, uint64_t offset, struct sc_err *err)
{
	int rc = want(archive, offset, offset + 1, err);

	if (rc != 1)
		return rc;
	if (archive->role == SC_ROLE_READER &&
	    archive->count >= archive->pages.count + READER_PAGES * sc_page_sizes().page_max)
		archive->view.wanted.count = 0;
	return sc_pages_unfold(archive, offset, offset + 1, err);
}

int sc_pages_check_share(struct sc_archive *archive, struct sc_err *err)
{
	const struct sc_page *page;
	uint64_t at = archive->check_from;
	int rc = 0;

	for (int i = 0; rc == 0 && i < DAILY_PAGES && (page = sc_pages_find(&archive->pages, at));
	     i++) {
		at = page->last + 1;
		rc = sc_ranges_add(&archive->view.wanted, page->first, at, err);
	}
	if (rc == 0)
		rc = sc_archive_refresh_cached(archive, err);
	if (rc < 0)
		return rc;
	archive->check_from = sc_pages_find(&archive->pages, at) ? at : 0;
	archive->checked_us = sc_wall_us();
	archive->expired |= archive->epoch.floor > 1; /* a killed run may have left such objects */
	return 0;
}
