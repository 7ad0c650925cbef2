/* archive_writer.c: writing a small object, deleting leftovers, and reporting a step. */
#include <string.h>

#include "base/file.h"
#include "archive/owner/owner_internal.h"

int sc_archive_put(struct sc_archiver *archiver, const char *name, const struct sc_bytes *text,
		   struct sc_err *err)
{
	const int rc = sc_archive_fence(&archiver->archive, err);

	if (rc < 0)
		return rc;
	return sc_store_put(sc_archive_writable(archiver), SC_NAME_KEY(&archiver->archive, name),
			    text->data, text->len, SC_STORE_ALWAYS, NULL, err);
}

static int sweep_unless_sealed(void *arg, const struct sc_store_item *entry, struct sc_err *err)
{
	struct sc_archiver *archiver = arg;
	uint64_t removed;

	if (strcmp(entry->key + strlen(archiver->archive.prefix), SC_ARCHIVE_SEALED) == 0)
		return 0;
	return sc_store_sweep(sc_archive_writable(archiver), entry->key, sc_wall_us(), &removed,
			      err);
}

void sc_archive_sweep_store(struct sc_archiver *archiver)
{
	const char *prefix = SC_NAME_KEY(&archiver->archive, "");
	const struct sc_store_listing top = { .prefix = prefix, .folders = true };
	uint64_t removed;

	if (sc_pages_is_unchanged(&archiver->archive, &archiver->archive.pages))
		sc_store_list(archiver->archive.store, &top, sweep_unless_sealed, archiver, NULL);
	else
		sc_store_sweep(sc_archive_writable(archiver), prefix, sc_wall_us(), &removed, NULL);
	archiver->unswept = false;
}

void sc_archive_sweep(struct sc_archiver *archiver)
{
	char path[PATH_MAX];

	sc_log_file(archiver->archive.log, path, SC_ARCHIVE_RECORD);
	sc_replace_sweep(path);
	sc_log_file(archiver->archive.log, path, SC_ARCHIVE_CACHE);
	sc_replace_sweep(path);
	/* A sweep reads every name in a directory, which a run that uses the cache avoids.
	 * A head with a new stamp would hide the leftovers, so there it cannot wait. */
	if (archiver->archive.list_etag[0] && !archiver->archive.pages.stamp)
		archiver->unswept = true;
	else
		sc_archive_sweep_store(archiver);
}

void sc_archive_tell(const struct sc_archive_options *o, enum sc_archive_act act, uint64_t first,
		     uint64_t last, uint64_t bytes)
{
	struct sc_archive_step step = { act, first, last, bytes, NULL };

	if (o->step)
		o->step(o->arg, &step);
}

int sc_archive_delete_spare(struct sc_archiver *archiver, const char *key, struct sc_err *err)
{
	int rc = sc_store_delete(sc_archive_writable(archiver), key, err);

	if (rc != SC_E_NOAUTH)
		return rc;
	if (err)
		archiver->archive.warn(err);
	sc_err_clear(err);
	return 1;
}
