/* archive/outages.c: see archive/outages.h. */
#include "archive/outages.h"

#include <xxhash.h>

#include "archive/archive_internal.h"
#include "base/file.h"
#include "log/report/outages.h"

#define STATE_FILE "outages.state" /* a hash of what the archive was last given */

int sc_archive_outages_get(struct sc_archive *archive, struct sc_bytes *text, struct sc_err *err)
{
	char key[SC_ARCHIVE_KEY];
	struct sc_err why;
	int rc;

	sc_archive_name(archive, SC_OUTAGES_FILE, key);
	rc = sc_store_get(archive->store, key, text, NULL, &why);
	if (rc == SC_E_NOLOG)
		sc_bytes_clear(text);
	else if (rc < 0 && err)
		*err = why;
	return rc == SC_E_NOLOG ? 0 : rc;
}

int sc_archive_outages_fetch(struct sc_archive *archive, struct sc_err *err)
{
	struct sc_bytes text = SC_OUTAGES_TEXT;
	int rc = sc_archive_outages_get(archive, &text, err);

	if (rc == 0 && text.len)
		rc = sc_outages_merge(archive->log, &text, err);
	sc_bytes_done(&text);
	return rc;
}

static uint64_t hash_of(const struct sc_bytes *text)
{
	return text->len ? XXH3_64bits(text->data, text->len) : 0;
}

static int exchange(struct sc_archive *archive, bool has_own, struct sc_bytes *text,
		    struct sc_err *err)
{
	int rc = sc_archive_outages_get(archive, text, err);
	uint64_t archived = hash_of(text);
	char key[SC_ARCHIVE_KEY];

	if (rc == 0 && (has_own || text->len))
		rc = sc_outages_merge(archive->log, text, err);
	if (rc < 0 || hash_of(text) == archived)
		return rc;
	rc = sc_archive_fence(archive, err);
	sc_archive_name(archive, SC_OUTAGES_FILE, key);
	return rc < 0 ? rc
		      : sc_store_put(sc_archive_writable(archive), key, text->data, text->len,
				     SC_STORE_ALWAYS, NULL, err);
}

int sc_archive_outages_sync(struct sc_archive *archive, bool force, struct sc_err *err)
{
	struct sc_bytes text = SC_OUTAGES_TEXT;
	char path[PATH_MAX], place[SC_ARCHIVE_URL_SIZE + 24];
	uint64_t given;
	int rc;

	if (archive->role != SC_ROLE_OWNER)
		return 0;
	snprintf(place, sizeof(place), "%llu %s", (unsigned long long)archive->epoch.epoch,
		 archive->url);
	sc_log_read_hint(archive->log, STATE_FILE, place, &given, 1);
	sc_log_file(archive->log, path, SC_OUTAGES_FILE);
	rc = sc_read_file(path, &text, err);
	if (rc == SC_E_NOLOG)
		rc = 0;
	if (rc == 0 && (force || hash_of(&text) != given))
		rc = exchange(archive, text.len > 0, &text, err);
	if (rc == 0 && hash_of(&text) != given)
		sc_log_write_hint(archive->log, STATE_FILE, place, &(uint64_t){ hash_of(&text) },
				  1);
	sc_bytes_done(&text);
	return rc;
}
