/* archive_writer.c: leftovers, and comparing an object with a file. */
#include <stdio.h>
#include <string.h>

#include "base/file.h"
#include "crypto/digest.h"
#include "archive/archive_internal.h"
#include "archive/archive_url.h"

#define TRIED "cannot archive"

static int sweep_unless_sealed(void *arg, const struct sc_store_item *entry, struct sc_err *err)
{
	struct sc_archive *archive = arg;
	uint64_t removed;

	if (strcmp(entry->key + strlen(archive->prefix), SC_ARCHIVE_SEALED) == 0)
		return 0;
	return sc_store_sweep(sc_archive_writable(archive), entry->key, sc_wall_us(), &removed,
			      err);
}

void sc_archive_sweep_store(struct sc_archive *archive)
{
	char prefix[SC_ARCHIVE_KEY];
	const struct sc_store_listing top = { .prefix = prefix, .folders = true };
	uint64_t removed;

	sc_archive_name(archive, "", prefix);
	if (sc_pages_is_unchanged(archive, &archive->pages))
		sc_store_list(archive->store, &top, sweep_unless_sealed, archive, NULL);
	else
		sc_store_sweep(sc_archive_writable(archive), prefix, sc_wall_us(), &removed, NULL);
	archive->unswept = false;
}

void sc_archive_sweep(struct sc_archive *archive)
{
	char path[PATH_MAX];

	sc_log_file(archive->log, path, SC_ARCHIVE_RECORD);
	sc_replace_sweep(path);
	sc_log_file(archive->log, path, SC_ARCHIVE_CACHE);
	sc_replace_sweep(path);
	/* A sweep reads every name in a directory, which a run that uses the cache avoids.
	 * A head with a new stamp would hide the leftovers, so there it cannot wait. */
	if (archive->list_etag[0] && !archive->pages.stamp)
		archive->unswept = true;
	else
		sc_archive_sweep_store(archive);
}

const struct sc_archive_item *sc_archive_listed(const struct sc_archive *archive,
						const struct sc_sealed *segment)
{
	size_t i = sc_archive_item_of(archive, segment->last);

	return i < archive->count && archive->items[i].first == segment->first &&
			       archive->items[i].last == segment->last
		       ? &archive->items[i]
		       : NULL;
}

int sc_archive_compare(struct sc_archive *archive, int fd, uint64_t at, uint64_t len,
		       const char *path, const char *key, struct sc_err *err)
{
	struct sc_sums sums;
	int rc = sc_digest_fd(fd, at, len, &sums, err);

	if (rc == 0)
		rc = sc_store_verify(archive->store, key, len, sums.sha256, err);
	if (rc != SC_E_DATA)
		return rc;
	sc_err_set(err, SC_E_DATA, TRIED, "'%s/%s' has the name of '%s' but different contents",
		   sc_store_url(archive->store), key, path);
	sc_log_err(archive->log, err);
	sc_err_next(err, "determine which is correct, and remove the other");
	sc_err_field_str(err, "file", path);
	return SC_E_DATA;
}
