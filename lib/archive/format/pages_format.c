/* pages_format.c: the text of a page, and of the members that describe the pages in list.json. */
#include <inttypes.h>

#include "archive/format/format_internal.h"
#include "base/search.h"

enum { FIRST, LAST, SEGMENTS, OFFSETS, BYTES, LOST, ROWS_BEFORE, FIRST_US, LAST_US, HASH, FIELDS };

int sc_pages_append(struct sc_pages *pages, const struct sc_page *page, struct sc_err *err)
{
	if (SC_ARRAY_RESERVE(pages->items, pages->cap, pages->count + 1) < 0)
		return sc_err_nomem(err, "cannot list the archive");
	pages->items[pages->count++] = *page;
	return 0;
}

const struct sc_page *sc_pages_find(const struct sc_pages *pages, uint64_t offset)
{
	size_t at = SC_SEARCH(i, pages->count, pages->items[i].last >= offset);

	return at < pages->count ? &pages->items[at] : NULL;
}

/* Replaces *PAGE with the one after it. */
static bool parse_next(const struct sc_json *entry, struct sc_page *page)
{
	uint64_t n[FIELDS];

	if (sc_meta_numbers(entry, n, FIELDS) != FIELDS || n[FIRST] <= page->first ||
	    n[LAST] <= page->last)
		return false;
	*page = (struct sc_page){ .first = n[FIRST],
				  .last = n[LAST],
				  .segments = n[SEGMENTS],
				  .offsets = n[OFFSETS],
				  .bytes = n[BYTES],
				  .lost = n[LOST],
				  .rows_before = n[ROWS_BEFORE],
				  .first_us = (int64_t)n[FIRST_US],
				  .last_us = (int64_t)n[LAST_US],
				  .hash = n[HASH] };
	return page->first <= page->last && page->last < UINT64_MAX - 1;
}

int sc_pages_parse(const struct sc_json *root, struct sc_pages *pages, struct sc_err *err)
{
	struct sc_page page = { .first = 0 };
	struct sc_json list, entry;
	struct sc_json_walk walk;

	if (!sc_json_get_u64(root, "epoch", &pages->epoch) ||
	    !sc_json_get_u64(root, "floor", &pages->floor) ||
	    !sc_json_get_u64(root, "stamp", &pages->stamp) ||
	    !sc_json_get_i64(root, "checked_us", &pages->checked_us) ||
	    !sc_json_get_u64(root, "check_from", &pages->check_from) ||
	    !sc_json_get_kind(root, "pages", SC_JSON_ARRAY, &list))
		return 0;
	sc_json_get_u64(root, "pending", &pages->pending);
	sc_json_walk_init(&walk, &list);
	while (sc_json_walk_next(&walk, NULL, &entry)) {
		if (!parse_next(&entry, &page))
			return 0;
		if (sc_pages_append(pages, &page, err) < 0)
			return SC_E_NOMEM;
	}
	pages->present = true;
	return 1;
}

void sc_pages_put(const struct sc_pages *pages, struct sc_jsonw *w)
{
	sc_jsonw_u64(sc_jsonw_newline(w), "stamp", pages->stamp);
	sc_jsonw_i64(sc_jsonw_newline(w), "checked_us", pages->checked_us);
	sc_jsonw_u64(sc_jsonw_newline(w), "check_from", pages->check_from);
	if (pages->pending)
		sc_jsonw_u64(sc_jsonw_newline(w), "pending", pages->pending);
	sc_jsonw_array(sc_jsonw_newline(w), "pages");
	for (size_t i = 0; i < pages->count; i++) {
		const struct sc_page *page = &pages->items[i];
		const uint64_t n[FIELDS] = { [FIRST] = page->first,
					     [LAST] = page->last,
					     [SEGMENTS] = page->segments,
					     [OFFSETS] = page->offsets,
					     [BYTES] = page->bytes,
					     [LOST] = page->lost,
					     [ROWS_BEFORE] = page->rows_before,
					     [FIRST_US] = (uint64_t)page->first_us,
					     [LAST_US] = (uint64_t)page->last_us,
					     [HASH] = page->hash };

		sc_meta_put_tuple(sc_jsonw_newline(w), n, FIELDS);
	}
	sc_jsonw_end(w);
}

void sc_page_name(const struct sc_page *page, char ret_name[SC_PAGE_NAME])
{
	snprintf(ret_name, SC_PAGE_NAME, SC_PAGES_DIRECTORY "%020" PRIu64 "-%" PRIu64 ".json",
		 page->last, page->hash);
}

bool sc_page_name_parse(const char *name, struct sc_page *ret_page)
{
	const char *slash = strchr(name, '/'), *dash = strchr(name, '-');
	struct sc_page page = { .first = 0 };
	char spelled[SC_PAGE_NAME];

	if (!slash || !dash ||
	    !sc_u64_parse(sc_span(slash + 1, strcspn(slash + 1, "-")), &page.last) ||
	    !sc_u64_parse(sc_span(dash + 1, strcspn(dash + 1, ".")), &page.hash))
		return false;
	sc_page_name(&page, spelled);
	*ret_page = page;
	return strcmp(name, spelled) == 0;
}

uint64_t sc_pages_hash(const void *data, size_t len)
{
	return XXH3_64bits(data, len) >> 11;
}

int sc_page_encode(const char *stream_id, const struct sc_archive_items *entries,
		   struct sc_bytes *text, struct sc_page *ret_page, struct sc_err *err)
{
	struct sc_jsonw w = sc_meta_begin(text, SC_PAGES_FORMAT, stream_id);
	struct sc_page page = { .first = entries->items[0].first, .segments = entries->count };

	sc_jsonw_array(sc_jsonw_newline(&w), "segments");
	for (size_t i = 0; i < entries->count; i++) {
		const struct sc_archive_item *item = &entries->items[i];

		sc_archive_list_put(sc_jsonw_newline(&w), item);
		page.last = item->last;
		page.offsets += item->last - item->first + 1;
		page.bytes += item->bytes;
		page.lost += item->unseen;
	}
	sc_jsonw_end(&w);
	sc_meta_put_checksum(&w, text);
	if (sc_jsonw_finish_line(&w) < 0)
		return sc_err_nomem(err, "cannot archive");
	page.hash = sc_pages_hash(text->data, text->len);
	*ret_page = page;
	return 0;
}
