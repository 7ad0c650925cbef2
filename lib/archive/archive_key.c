/* archive_key.c: the names of the objects of an archive. */
#include <stdio.h>
#include <string.h>

#include "archive/archive_internal.h"

const char *sc_archive_name(const struct sc_archive *archive, const char *name,
			    char ret_key[SC_ARCHIVE_KEY])
{
	snprintf(ret_key, SC_ARCHIVE_KEY, "%s%s", archive->prefix, name);
	return ret_key;
}

/* FOLDER/FIRST-LAST[.eEPOCH]KIND */
const char *sc_archive_key(const struct sc_archive *archive, const struct sc_archive_item *item,
			   char ret_key[SC_ARCHIVE_KEY])
{
	const char *folder = item->piece ? SC_ARCHIVE_JOURNAL : SC_ARCHIVE_SEALED;
	const char *kind = item->piece ? SC_ARCHIVE_BLOCKS : SC_ARCHIVE_SEGMENT;
	char tag[SC_ARCHIVE_TAG + 1] = "";

	if (item->epoch)
		snprintf(tag, sizeof(tag), ".e%llu", (unsigned long long)item->epoch);
	snprintf(ret_key, SC_ARCHIVE_KEY, "%s%s%020llu-%020llu%s%s", archive->prefix, folder,
		 (unsigned long long)item->first, (unsigned long long)item->last, tag, kind);
	return ret_key;
}

/* What it says, when it is spelled as sc_archive_key does: a name that says the same otherwise, or is
 * in a folder below, is somebody else's. */
bool sc_archive_key_parse(const struct sc_archive *archive, const struct sc_store_item *object,
			  bool piece, struct sc_archive_item *ret_item)
{
	struct sc_archive_item item = { .bytes = object->size, .piece = piece };
	const char *slash = strrchr(object->key, '/'), *name = slash ? slash + 1 : object->key;
	size_t len = strlen(name);

	if (object->folder || len < 41 || !sc_u64_parse(sc_span(name, 20), &item.first) ||
	    !sc_u64_parse(sc_span(name + 21, 20), &item.last) || item.first == 0 ||
	    item.first > item.last || item.last >= UINT64_MAX - 1)
		return false;
	if (name[41] == '.' && name[42] == 'e' &&
	    !sc_u64_parse(sc_span(name + 43, strspn(name + 43, "0123456789")), &item.epoch))
		return false;
	if (strcmp(SC_ITEM_KEY(archive, &item), object->key) != 0)
		return false;
	*ret_item = item;
	return true;
}

uint64_t sc_archive_tag(const struct sc_archive *archive)
{
	const struct sc_archive_epoch *now = &archive->epoch;

	return now->named && now->epoch >= now->named ? now->epoch : 0;
}
