/* archive_writer.c: writing a small object, deleting leftovers, and reporting a step. */
#include <string.h>

#include "base/file.h"
#include "archive/owner/owner_internal.h"

int sc_archive_put(struct sc_archive *archive, const char *name, const struct sc_bytes *text,
		   struct sc_err *err)
{
	const int rc = sc_archive_fence(archive, err);

	if (rc < 0)
		return rc;
	return sc_store_put(sc_archive_writable(archive), SC_NAME_KEY(archive, name), text->data,
			    text->len, SC_STORE_ALWAYS, NULL, err);
}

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

void sc_archive_tell(const struct sc_archive_options *o, enum sc_archive_act act, uint64_t first,
		     uint64_t last, uint64_t bytes)
{
	struct sc_archive_step step = { act, first, last, bytes, NULL };

	if (o->step)
		o->step(o->arg, &step);
}

int sc_archive_delete_spare(struct sc_archive *archive, const char *key, struct sc_err *err)
{
	int rc = sc_store_delete(sc_archive_writable(archive), key, err);

	if (rc != SC_E_NOAUTH)
		return rc;
	if (err)
		archive->warn(err);
	sc_err_clear(err);
	return 1;
}
