/*
 * archive_list.c: reading the newest entries of list.json, listing objects, and finding a listed one.
 *
 * {"format":1,"stream_id":ID,"floor":N,"segments":[[first,last,bytes,epoch],...]} has one entry per
 * line, in offset order, so its first lines and its last lines together are a valid, shorter list.
 */
#include <stdlib.h>
#include <string.h>

#include "archive/archive_internal.h"

#define HEAD_BYTES 320 /* enough for the other members and the first entry */

/* Puts HEAD, up to its first entry, before the first whole entry of TAIL, which has room for it in
 * front. Empty if the list is laid out differently. */
static struct sc_span join(struct sc_span head, char *tail, size_t tail_len)
{
	const char *head_end = memmem(head.data, head.len, "],\n", 3);
	char *start = memmem(tail, tail_len, "\n[", 2);
	size_t len;

	if (!head_end || !start)
		return SC_SPAN("");
	len = (size_t)(head_end - head.data) + 2;
	start = memcpy(start - len, head.data, len);
	return sc_span(start, (size_t)(tail + tail_len - start));
}

/* 1; 0: TEXT is not a list of this format in offset order. */
static int parse_ordered(struct sc_span text, bool whole, struct sc_archive_items *named,
			 struct sc_err *err)
{
	struct sc_json root;
	uint64_t format, first;
	int rc;

	if (sc_json_scan(text, &root, NULL) < 0 || root.kind != SC_JSON_OBJECT ||
	    !sc_json_get_u64(&root, "format", &format) || format != SC_ARCHIVE_FORMAT ||
	    (whole && !sc_meta_is_intact(text, &root)))
		return 0;
	rc = sc_archive_list_parse(&root, "segments", named, err);
	/* No listing confirms the first entry, which decides where readers begin. */
	if (rc == 1 && named->count && sc_json_get_u64(&root, "first", &first))
		rc = first == named->items[0].first;
	for (size_t i = 1; rc == 1 && i < named->count; i++)
		rc = named->items[i - 1].first < named->items[i].first &&
		     named->items[i - 1].last < named->items[i].last;
	return rc;
}

int sc_archive_list_tail(struct sc_archive *archive, struct sc_archive_items *named,
			 size_t *ret_unlisted, struct sc_err *err)
{
	char key[SC_ARCHIVE_KEY], head[HEAD_BYTES], *tail;
	char *buffer = sc_malloc(HEAD_BYTES + archive->tail_bytes);
	struct sc_store_info info;
	size_t len = 0, head_len = 0;
	bool cut;
	int rc;

	if (!buffer)
		return sc_err_nomem(err, "cannot read");
	tail = buffer + HEAD_BYTES;
	sc_archive_name(archive, SC_ARCHIVE_LIST, key);
	rc = sc_store_tail(archive->store, key, archive->tail_bytes, tail, &len, &info, err);
	cut = rc == 0 && len < info.size;
	if (cut)
		rc = sc_store_range(archive->store, key, info.etag, 0, sizeof(head), head,
				    &head_len, NULL, err);
	if (rc == 0)
		rc = parse_ordered(cut ? join(sc_span(head, head_len), tail, len)
				       : sc_span(tail, len),
				   !cut, named, err);
	free(buffer);
	if (rc == SC_E_NOLOG || rc == SC_E_BUSY || rc == SC_E_DATA || rc == SC_E_CONFIG ||
	    (rc == 1 && cut && named->count < 2)) {
		sc_err_clear(err);
		return 0;
	}
	if (rc == 1)
		*ret_unlisted = cut;
	return rc;
}

struct range_listing {
	const struct sc_archive *archive;
	uint64_t next;
	struct sc_archive_items *into;
	bool pieces;
};

static int each_item(void *arg, const struct sc_store_item *object, struct sc_err *err)
{
	const struct range_listing *listing = arg;
	struct sc_archive_item item;

	if (!sc_archive_key_parse(listing->archive, object, listing->pieces, &item))
		return 0; /* somebody else's */
	if (item.first >= listing->next)
		return 1; /* names are in the order of offsets */
	return sc_archive_append(listing->into, &item, err);
}

/* Sorts just before the segments that begin at OFFSET. */
static void bound_key(const struct sc_archive *archive, uint64_t offset,
		      char ret_key[SC_ARCHIVE_KEY])
{
	snprintf(ret_key, SC_ARCHIVE_KEY, "%s" SC_ARCHIVE_SEALED "%020llu", archive->prefix,
		 (unsigned long long)offset);
}

int sc_archive_list_range(const struct sc_archive *archive, uint64_t first, uint64_t next,
			  struct sc_archive_items *into, struct sc_err *err)
{
	char after[SC_ARCHIVE_KEY], before[SC_ARCHIVE_KEY];
	const struct sc_store_listing what = { .prefix = SC_NAME_KEY(archive, SC_ARCHIVE_SEALED),
					       .after = first ? after : NULL,
					       .before = before };
	struct range_listing listing = { archive, next, into, false };

	bound_key(archive, first, after);
	bound_key(archive, next, before);
	return sc_store_list(archive->store, &what, each_item, &listing, err);
}

int sc_archive_each(const struct sc_archive *archive, const char *directory, sc_store_each *each,
		    void *arg, struct sc_err *err)
{
	const struct sc_store_listing what = { .prefix = SC_NAME_KEY(archive, directory) };

	return sc_store_list(archive->store, &what, each, arg, err);
}

int sc_archive_list_pieces(const struct sc_archive *archive, struct sc_archive_items *into,
			   struct sc_err *err)
{
	struct range_listing listing = { archive, UINT64_MAX, into, true };

	return sc_archive_each(archive, SC_ARCHIVE_JOURNAL, each_item, &listing, err);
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

size_t sc_archive_item_of(const struct sc_archive *archive, uint64_t offset)
{
	return sc_archive_at(archive->items, archive->count, offset);
}

bool sc_archive_spans(const struct sc_archive *archive, uint64_t offset)
{
	size_t i = sc_archive_item_of(archive, offset);

	return i < archive->count && archive->items[i].first <= offset;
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

uint64_t sc_archive_shipped_reach(const struct sc_archive *archive, uint64_t offset)
{
	const struct sc_archive_items *ships = &archive->ships;

	offset = sc_archive_past(&archive->epoch, offset);
	for (size_t i = sc_archive_at(ships->items, ships->count, offset);
	     i < ships->count && ships->items[i].first <= offset; i++)
		offset = sc_archive_past(&archive->epoch, ships->items[i].last + 1);
	return offset;
}
