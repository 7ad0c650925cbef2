/* pages_list.c: listing the head of a paged archive, and the pages in a handle's view. */
#include <stdlib.h>
#include <sys/param.h>
#include <sys/stat.h>

#include "archive/archive_internal.h"

/* Consecutive pages, and at the end the head, whose objects are listed together. */
struct stretch {
	uint64_t first, next; /* of the offsets at which its objects may begin */
	size_t entry;         /* the index of its first entry among the named ones */
	bool is_open;
	bool is_damaged;
};

uint64_t sc_pages_stamp(const struct sc_archive *archive)
{
	const char *directory = sc_store_folder(archive->store);
	char path[PATH_MAX + SC_ARCHIVE_KEY];
	uint64_t identity[3];
	struct stat st;

	if (!directory)
		return 0;
	snprintf(path, sizeof(path), "%s/%s" SC_ARCHIVE_SEALED, directory, archive->prefix);
	if (stat(path, &st) < 0)
		return 0;
	identity[0] = st.st_ino;
	identity[1] = (uint64_t)st.st_ctim.tv_sec;
	identity[2] = (uint64_t)st.st_ctim.tv_nsec;
	return sc_pages_hash(identity, sizeof(identity));
}

bool sc_pages_is_unchanged(const struct sc_archive *archive, const struct sc_pages *pages)
{
	return pages->stamp && pages->stamp == sc_pages_stamp(archive);
}

/* Whether the entries of S leave no offset that an unnamed object could add. */
static bool is_complete(const struct sc_archive_found *found, const struct stretch *s)
{
	const struct sc_archive *archive = found->archive;
	uint64_t at = MAX(s->first, found->pages.floor);

	for (size_t i = s->entry; i < found->named.count; i++) {
		if (found->named.items[i].first > at)
			return false;
		at = found->named.items[i].last + 1;
	}
	if (s->next != UINT64_MAX)
		return at >= s->next;
	return at >= archive->record.end && sc_pages_is_unchanged(archive, &found->pages);
}

/* Looks up each entry of S by its name. 1: all exist. 0: nothing was added. */
static int look_up(struct sc_archive_found *found, const struct stretch *s, struct sc_err *err)
{
	const struct sc_archive *archive = found->archive;
	size_t count = found->segments.count;

	for (size_t i = s->entry; i < found->named.count; i++) {
		struct sc_archive_item item = found->named.items[i];
		struct sc_store_info info;

		if (sc_archive_has_item(&archive->damaged, &item) ||
		    sc_store_head(archive->store, SC_ITEM_KEY(archive, &item), &info, NULL) < 0) {
			found->segments.count = count;
			return 0;
		}
		item.bytes = info.size;
		if (sc_archive_append(&found->segments, &item, err) < 0)
			return SC_E_NOMEM;
	}
	return 1;
}

/* Takes the named entries from index FROM on for objects. */
static int trust(struct sc_archive_found *found, size_t from, struct sc_err *err)
{
	int rc = 0;

	for (size_t i = from; rc == 0 && i < found->named.count; i++)
		rc = sc_archive_append(&found->segments, &found->named.items[i], err);
	return rc;
}

static int list_stretch(struct sc_archive_found *found, const struct stretch *s, bool thorough,
			struct sc_err *err)
{
	const struct sc_archive *archive = found->archive;
	int rc = 0;

	if (!archive->can_list)
		return trust(found, s->entry, err);
	/* A directory has no order, so listing any part of it reads all its names. */
	if (sc_store_folder(archive->store) && !thorough && !s->is_damaged && is_complete(found, s))
		rc = look_up(found, s, err);
	if (rc != 0)
		return MIN(rc, 0);
	return sc_archive_list_range(archive, s->first, s->next, &found->segments, err);
}

/* Appends its entries to INTO. SC_E_DATA: it is damaged or missing. */
static int fetch_page(struct sc_archive *archive, const struct sc_page *page,
		      struct sc_archive_items *into, struct sc_err *err)
{
	struct sc_bytes text = { .max = SC_ARCHIVE_JSON_MAX };
	char name[SC_PAGE_NAME];
	struct sc_json root;
	int rc;

	sc_page_name(page, name);
	rc = sc_store_get(archive->store, SC_NAME_KEY(archive, name), &text, NULL, err);
	if (rc == 0 && sc_pages_hash(text.data, text.len) == page->hash &&
	    sc_json_scan(sc_bytes_span(&text), &root, NULL) == 0)
		rc = sc_archive_list_parse(&root, "segments", into, err);
	sc_bytes_done(&text);
	if (rc == 1)
		return 0;
	if (rc == 0)
		sc_archive_invalid(archive, name, "its checksum does not match", err);
	else if (rc == SC_E_NOLOG)
		sc_archive_invalid(archive, name, "it is missing", err);
	else if (!sc_damage_caused(err) && !sc_err_has_cause(err, SC_CAUSE_OFFLINE))
		return rc;
	sc_err_next(err, "to rebuild it, run sc-seal --check-archive on its log");
	return SC_E_DATA;
}

/* 1 if list.json is no longer the one in FOUND, whose pages may then be deleted. */
static int is_replaced(struct sc_archive *archive, const struct sc_archive_found *found,
		       struct sc_err *err)
{
	struct sc_bytes text = { .max = SC_ARCHIVE_JSON_MAX };
	int rc = sc_store_get(archive->store, SC_NAME_KEY(archive, SC_ARCHIVE_LIST), &text, NULL,
			      err);

	if (rc == 0)
		rc = XXH3_64bits(text.data, text.len) != found->list_hash;
	sc_bytes_done(&text);
	return rc;
}

/* A listing stands in for a damaged page. Returns as sc_pages_list. */
static int read_page(struct sc_archive *archive, struct sc_page *page,
		     struct sc_archive_found *found, struct sc_err *err)
{
	struct sc_err why;
	int rc = fetch_page(archive, page, &found->named, &why);
	int replaced = rc == SC_E_DATA ? is_replaced(archive, found, err) : 0;

	if (rc == 0 || replaced != 0)
		return replaced;
	if (rc != SC_E_DATA || !archive->can_list)
		return sc_archive_pass(rc, &why, err);
	page->damaged = true;
	sc_archive_note_bad(archive, SC_FILE_PAGES, &why);
	return sc_ranges_add(&archive->view.wanted, page->first, page->last + 1, err);
}

/* The offsets around which every segment has to be known. */
static int find_landmarks(const struct sc_archive_found *found, struct sc_ranges *landmarks,
			  struct sc_err *err)
{
	const struct sc_archive *archive = found->archive;
	uint64_t pending = found->pages.pending;
	int rc = sc_archive_add_ranges(landmarks, &found->ships, err);

	if (rc == 0 && pending)
		rc = sc_ranges_add(landmarks, pending, pending + 1, err);
	if (rc == 0)
		rc = sc_archive_add_ranges(landmarks, &archive->damaged, err);
	if (rc == 0 && sc_archive_is_writer(archive))
		rc = sc_archive_add_ranges(landmarks, &archive->unseen, err);
	if (rc == 0 && sc_archive_is_writer(archive))
		rc = sc_ranges_add_all(landmarks, &archive->record.lost, err);
	return rc;
}

static bool is_wanted(const struct sc_archive *archive, const struct sc_page *page)
{
	return archive->view.lists_all || (page->lost && archive->log) ||
	       sc_ranges_overlap(&archive->view.wanted, page->first, page->last + 1);
}

/* A page outside the view. A table needs its entries nevertheless. Returns as sc_pages_list. */
static int pass_page(struct sc_archive *archive, struct sc_page *page,
		     struct sc_archive_found *found, struct sc_err *err)
{
	const struct sc_archive_item folded = { .first = page->first,
						.last = page->last,
						.bytes = page->bytes,
						.first_us = page->first_us,
						.last_us = page->last_us,
						.folded = true };
	size_t from = found->named.count;
	int rc = archive->view.names_all ? read_page(archive, page, found, err)
					 : sc_archive_append(&found->named, &folded, err);

	if (rc != 0)
		return rc;
	return page->damaged ? sc_archive_list_range(archive, page->first, page->last + 1,
						     &found->segments, err)
			     : trust(found, from, err);
}

int sc_pages_list(struct sc_archive *archive, bool thorough, struct sc_archive_found *found,
		  struct sc_err *err)
{
	const struct sc_archive_items newest = found->named;
	const struct sc_pages *pages = &found->pages;
	uint64_t head_first = newest.count ? newest.items[0].first : UINT64_MAX - 1;
	struct sc_ranges landmarks = { .items = NULL };
	struct stretch s = { .first = 0 };
	int rc = find_landmarks(found, &landmarks, err);

	found->named = (struct sc_archive_items){ .items = NULL };
	thorough |= archive->view.lists_all || pages->pending;
	for (size_t i = 0; rc == 0 && i < pages->count; i++) {
		struct sc_page *page = &pages->items[i];
		uint64_t below = i ? MIN(page[-1].last, page->first) : 0;
		uint64_t above = i + 1 < pages->count ? page[1].first : head_first;

		if (is_wanted(archive, page) ||
		    sc_ranges_overlap(&landmarks, below, MAX(above, page->last) + 1)) {
			rc = read_page(archive, page, found, err);
			s.is_open = true;
			s.is_damaged |= page->damaged;
			continue;
		}
		s.next = page->first;
		if (s.is_open)
			rc = list_stretch(found, &s, thorough, err);
		if (rc == 0)
			rc = pass_page(archive, page, found, err);
		/* The segments of two replicas may overlap. */
		s = (struct stretch){ .first = MIN(page->last + 1, above),
				      .entry = found->named.count };
	}
	for (size_t i = 0; rc == 0 && i < newest.count; i++)
		rc = sc_archive_append(&found->named, &newest.items[i], err);
	s.next = UINT64_MAX;
	if (rc == 0)
		rc = list_stretch(found, &s, thorough, err);
	sc_ranges_done(&landmarks);
	free(newest.items);
	return rc;
}

/* Which offsets of PAGE had rows is no longer known, so all count that no new owner has skipped. */
static int lose_gaps(const struct sc_page *page, const struct sc_archive_epoch *epoch,
		     const struct sc_archive_items *segments, struct sc_archive_items *unseen,
		     struct sc_err *err)
{
	const struct sc_join_facts facts = { .gaps = epoch->burns, .gap_count = epoch->burn_count };
	struct sc_offsets run = { .next = page->first };
	uint64_t next = 0;
	int rc = 0;

	while (rc == 0 && sc_join_next_assigned(facts, page->last + 1, &run)) {
		struct sc_archive_item entry = { .first = run.first,
						 .last = run.next - 1,
						 .epoch = epoch->named ? epoch->epoch : 0 };

		rc = sc_archive_find_unseen(epoch, &(struct sc_archive_items){ &entry, 1, 1 },
					    segments, unseen, &next, err);
	}
	return rc;
}

int sc_pages_find_unseen(const struct sc_pages *pages, const struct sc_archive_epoch *epoch,
			 const struct sc_archive_items *segments, struct sc_archive_items *unseen,
			 struct sc_err *err)
{
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < pages->count; i++) {
		const struct sc_page *page = &pages->items[i];
		uint64_t offsets = 0;

		if (!page->damaged)
			continue;
		for (size_t k = sc_archive_at(segments->items, segments->count, page->first);
		     k < segments->count && segments->items[k].last <= page->last; k++)
			offsets += segments->items[k].last - segments->items[k].first + 1;
		if (offsets != page->offsets)
			rc = lose_gaps(page, epoch, segments, unseen, err);
	}
	return rc;
}
