/* archive_items.c: lists of an archive's objects, by offset. */
#include <string.h>

#include "base/search.h"
#include "base/sys.h"
#include "archive/archive_internal.h"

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

int sc_archive_add(struct sc_archive *archive, const struct sc_archive_item *item,
		   struct sc_err *err)
{
	struct sc_archive_items list = { archive->items, archive->count, archive->cap };
	int rc = sc_archive_shelve(&list, item, err);

	archive->items = list.items;
	archive->count = list.count;
	archive->cap = list.cap;
	return rc;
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

size_t sc_archive_item_of(const struct sc_archive *archive, uint64_t offset)
{
	return sc_archive_at(archive->items, archive->count, offset);
}

bool sc_archive_object_at(const struct sc_archive *archive, uint64_t offset,
			  struct sc_archive_item *ret_item)
{
	const struct sc_archive_items *ships = &archive->ships;
	size_t i = sc_archive_item_of(archive, offset);
	size_t j = sc_archive_at(ships->items, ships->count, offset);
	uint64_t sealed = i < archive->count ? archive->items[i].first : UINT64_MAX;
	bool piece = j < ships->count && sealed > offset && ships->items[j].first < sealed;

	if (!piece && i == archive->count)
		return false;
	*ret_item = piece ? ships->items[j] : archive->items[i];
	return true;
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

void sc_archive_tell(const struct sc_archive_options *o, enum sc_archive_act act, uint64_t first,
		     uint64_t last, uint64_t bytes)
{
	struct sc_archive_step step = { act, first, last, bytes, NULL };

	if (o->step)
		o->step(o->arg, &step);
}

int sc_archive_add_ranges(struct sc_ranges *ranges, const struct sc_archive_items *list,
			  struct sc_err *err)
{
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < list->count; i++)
		rc = sc_ranges_add(ranges, list->items[i].first, list->items[i].last + 1, err);
	return rc;
}
