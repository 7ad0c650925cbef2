/* archive_items.c: lists of an archive's objects, by offset, and their text. */
#include <string.h>

#include "base/search.h"
#include "base/sys.h"
#include "archive/format/format_internal.h"

#define TRIED "cannot read"

int sc_archive_append(struct sc_archive_items *list, const struct sc_archive_item *item,
		      struct sc_err *err)
{
	if (SC_ARRAY_RESERVE(list->items, list->cap, list->count + 1) < 0)
		return sc_err_nomem(err, TRIED);
	list->items[list->count++] = *item;
	return 0;
}

int sc_archive_shelve(struct sc_archive_items *list, const struct sc_archive_item *item,
		      struct sc_err *err)
{
	size_t at = list->count, covered;

	if (SC_ARRAY_RESERVE(list->items, list->cap, list->count + 1) < 0)
		return sc_err_nomem(err, TRIED);
	while (at > 0 && list->items[at - 1].first >= item->first)
		at--;
	/* of those that overlap, the one that holds all rows of the others counts: it was made of
	 * them */
	if ((at > 0 && list->items[at - 1].last >= item->last) ||
	    (at < list->count && list->items[at].first == item->first &&
	     list->items[at].last >= item->last))
		return 0;
	for (covered = at; covered < list->count && list->items[covered].last <= item->last;)
		covered++;
	memmove(&list->items[at + 1], &list->items[covered],
		(list->count - covered) * sizeof(*list->items));
	list->items[at] = *item;
	list->count = list->count - (covered - at) + 1;
	return 0;
}

size_t sc_archive_at(const struct sc_archive_item *items, size_t count, uint64_t offset)
{
	return SC_SEARCH(i, count, items[i].last >= offset);
}

struct sc_archive_item *sc_archive_exact(const struct sc_archive_items *list,
					 const struct sc_archive_item *item)
{
	const size_t i = sc_archive_at(list->items, list->count, item->last);
	struct sc_archive_item *found = i < list->count ? &list->items[i] : NULL;

	return found && found->first == item->first && found->last == item->last ? found : NULL;
}

bool sc_archive_has_item(const struct sc_archive_items *list, const struct sc_archive_item *item)
{
	for (size_t i = 0; i < list->count; i++) {
		const struct sc_archive_item *other = &list->items[i];

		if (other->first == item->first && other->last == item->last &&
		    other->epoch == item->epoch && other->piece == item->piece)
			return true;
	}
	return false;
}

void sc_archive_drop_items(struct sc_archive_items *list, const struct sc_archive_items *dropped)
{
	size_t kept = 0;

	for (size_t i = 0; i < list->count; i++)
		if (!sc_archive_has_item(dropped, &list->items[i]))
			list->items[kept++] = list->items[i];
	list->count = kept;
}

int sc_archive_add_ranges(struct sc_ranges *ranges, const struct sc_archive_items *list,
			  struct sc_err *err)
{
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < list->count; i++)
		rc = sc_ranges_add(ranges, list->items[i].first, list->items[i].last + 1, err);
	return rc;
}

static bool parse_entry(const struct sc_json *entry, struct sc_archive_item *ret_item)
{
	uint64_t n[4] = { 0, 0, 0, 0 };

	if (sc_meta_numbers(entry, n, 4) < 3 || !n[0] || n[0] > n[1] || n[1] >= UINT64_MAX - 1)
		return false;
	*ret_item = (struct sc_archive_item){
		.first = n[0], .last = n[1], .bytes = n[2], .epoch = n[3]
	};
	return true;
}

int sc_archive_list_parse(const struct sc_json *root, const char *name,
			  struct sc_archive_items *into, struct sc_err *err)
{
	struct sc_archive_item item;
	struct sc_json list, entry;
	struct sc_json_walk walk;
	struct sc_span key;
	int rc = 0;

	if (!sc_json_get(root, name, &list) || list.kind != SC_JSON_ARRAY)
		return 0;
	sc_json_walk_init(&walk, &list);
	while (rc == 0 && sc_json_walk_next(&walk, &key, &entry)) {
		if (!parse_entry(&entry, &item))
			return 0;
		rc = sc_archive_append(into, &item, err);
	}
	return rc < 0 ? rc : 1;
}

void sc_archive_list_put(struct sc_jsonw *w, const struct sc_archive_item *item)
{
	const uint64_t numbers[] = { item->first, item->last, item->bytes, item->epoch };

	sc_meta_put_tuple(w, numbers, item->epoch ? 4 : 3);
}
