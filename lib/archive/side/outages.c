/* archive/side/outages.c: the archive's copy of a log's outages (log/report/outages.h). */
#include <xxhash.h>

#include "archive/owner/owner_internal.h"
#include "archive/side/refused.h"
#include "base/file.h"
#include "log/report/outages.h"
#include "log/report/side.h"
#include "log/stored.h"

int sc_archive_outages_fetch(struct sc_archive *archive, struct sc_err *err)
{
	struct sc_bytes text = SC_OUTAGES_TEXT;
	int rc = sc_archive_outages_get(archive, &text, err);

	if (rc < 0 && err && sc_damage_caused(err))
		sc_err_next(err, "replace it with an intact copy, or delete it to continue without "
				 "the record of outages and losses");
	if (rc == 0 && text.len)
		rc = sc_outages_merge(archive->log, &text, err);
	sc_bytes_done(&text);
	return rc;
}

#define PLACE_SIZE (SC_ARCHIVE_URL_SIZE + 24)

static uint64_t hash_of(const struct sc_bytes *text)
{
	return text->len ? XXH3_64bits(text->data, text->len) : 0;
}

static int exchange(struct sc_archiver *archiver, bool has_own, struct sc_bytes *text,
		    struct sc_sides_report *report, struct sc_err *err)
{
	int rc = sc_archive_outages_get(&archiver->archive, text, err);
	uint64_t archived = hash_of(text);

	if (rc == SC_E_DATA && has_own && sc_err_has_cause(err, SC_CAUSE_DAMAGED)) {
		sc_err_next(err, "replacing it with the log's copy");
		archiver->archive.warn(err);
		rc = 0;
	}
	if (rc == 0 && (has_own || text->len))
		rc = sc_outages_merge(archiver->archive.log, text, err);
	if (rc < 0 || hash_of(text) == archived)
		return rc;
	rc = sc_archive_put(archiver, SC_OUTAGES_FILE, text, err);
	report->done[SC_SIDES_OUTAGES] |= rc >= 0;
	return rc;
}

/* A merge would change the log's file, so a dry run only compares it with the archive's. */
static int foresee_exchange(struct sc_archive *archive, const struct sc_bytes *own,
			    struct sc_sides_report *report, struct sc_err *err)
{
	struct sc_bytes text = SC_OUTAGES_TEXT;
	int rc = own->len ? sc_archive_outages_get(archive, &text, err) : 0;

	if (rc == SC_E_DATA && sc_err_has_cause(err, SC_CAUSE_DAMAGED))
		rc = 0;
	report->done[SC_SIDES_OUTAGES] |= rc == 0 && hash_of(&text) != hash_of(own);
	sc_bytes_done(&text);
	return rc;
}

/* *GIVEN is the hash of the file as it was last exchanged. */
static int sync_outages(struct sc_archiver *archiver, bool force, uint32_t *given,
			struct sc_sides_report *report, struct sc_err *err)
{
	struct sc_archive *archive = &archiver->archive;
	struct sc_bytes text = SC_OUTAGES_TEXT, own = text;
	struct sc_err damage;
	int rc = sc_outages_load(archive->log, &own, err);
	const uint32_t before = hash_of(&own) >> 32;
	const bool is_due = rc == 0 && (force || before != *given);

	if (is_due && archive->dry) {
		rc = foresee_exchange(archive, &own, report, err);
	} else if (is_due) {
		rc = exchange(archiver, own.len > 0, &text, report, err);
		if (rc == 0)
			rc = sc_outages_load(archive->log, &own, err);
		if (rc == 0)
			*given = hash_of(&text) >> 32;
		if (rc == 0 && sc_outages_check(archive->log, sc_bytes_span(&own), &damage) < 0) {
			*given = before; /* the copies will differ until the operator acts */
			archive->warn(&damage);
		}
	}
	sc_bytes_done(&text);
	sc_bytes_done(&own);
	return rc;
}

/* *GIVEN is the stamp of the files as they were last uploaded. While pieces wait, new rows outdate it. */
static int sync_refused(struct sc_archiver *archiver, bool force, bool verify, uint32_t *given,
			struct sc_sides_report *report, struct sc_err *err)
{
	const uint32_t stamp = (uint32_t)sc_side_files_stamp(archiver->archive.log);
	uint32_t waiting;
	int rc;

	waiting = (uint32_t)XXH3_64bits_withSeed(&stamp, sizeof(stamp),
						 sc_archive_state(&archiver->archive).last_offset);
	if (!force && (*given == stamp || *given == waiting))
		return 0;
	rc = sc_archive_refused_sync(archiver, verify, report, err);
	/* After a failure, no stamp matches. */
	*given = rc < 0 ? ~stamp : rc == 1 ? waiting : stamp;
	return rc < 0 ? rc : 0;
}

static uint64_t count_skipped(const struct sc_archive_epoch *epoch, const struct sc_page *page)
{
	uint64_t skipped = 0;

	for (size_t i = 0; i < epoch->burn_count; i++) {
		const struct sc_archive_burn *burn = &epoch->burns[i];

		if (burn->first > page->first && burn->next <= page->last)
			skipped += burn->next - burn->first;
	}
	return skipped;
}

/* Whether the segments have an offset gap that no take-over has skipped. */
static bool may_have_hole(const struct sc_archive *archive)
{
	for (size_t i = 0; i < archive->pages.count; i++) {
		const struct sc_page *page = &archive->pages.items[i];
		const uint64_t absent = page->last + 1 - page->first - page->offsets;

		if (absent && absent != count_skipped(&archive->epoch, page))
			return true;
	}
	for (size_t i = 1; i < archive->count; i++) {
		const uint64_t next = archive->items[i - 1].last + 1;

		if (sc_archive_past(&archive->epoch, next) < archive->items[i].first)
			return true;
	}
	return false;
}

static int read_state(struct sc_archive *archive, char ret_place[PLACE_SIZE], uint64_t *ret_saved)
{
	snprintf(ret_place, PLACE_SIZE, "%llu %s", (unsigned long long)archive->epoch.epoch,
		 archive->url);
	return sc_stored_read_numbers(archive->log, SC_SIDES_STATE, ret_place, ret_saved, 1);
}

int sc_archive_outages_send(struct sc_archiver *archiver, struct sc_sides_report *report,
			    struct sc_err *err)
{
	struct sc_archive *archive = &archiver->archive;
	struct sc_bytes text = SC_OUTAGES_TEXT, own = text;
	char path[PATH_MAX], place[PLACE_SIZE];
	struct sc_err why;
	struct stat st;
	uint64_t saved;
	uint32_t hash;
	int rc;

	sc_log_file(archive->log, path, SC_OUTAGES_FILE);
	if (archive->dry || !sc_archive_owns(archive) || stat(path, &st) < 0 ||
	    sc_stat_same(&st, &archiver->outages_seen))
		return 0;
	(void)read_state(archive, place, &saved);
	rc = sc_outages_load(archive->log, &own, &why);
	hash = hash_of(&own) >> 32;
	if (rc == 0 && own.len && hash != saved >> 32 && hash != archiver->outages_sent) {
		rc = exchange(archiver, true, &text, report, &why);
		archiver->outages_sent = rc == 0 ? hash_of(&text) >> 32 : 0;
	}
	if (rc == 0)
		archiver->outages_seen = st;
	sc_bytes_done(&text);
	sc_bytes_done(&own);
	/* A fault of this file must not keep rows from their second copy. sc_archive_sides_sync reports it. */
	return rc == SC_E_TIMEOUT || rc == SC_E_UNAVAILABLE ? sc_archive_pass(rc, &why, err) : 0;
}

int sc_archive_sides_sync(struct sc_archiver *archiver, bool verify, struct sc_sides_report *report,
			  struct sc_err *err)
{
	struct sc_archive *archive = &archiver->archive;
	/* The log may be an older copy of the owner, which has given rows up since. */
	const bool may_lack_loss = !archiver->outages_synced && may_have_hole(archive);
	char place[PLACE_SIZE];
	uint32_t outages, refused;
	uint64_t saved, now;
	bool force;
	int stored, rc;

	if (!sc_archive_owns(archive) && !archive->dry)
		return 0;
	stored = read_state(archive, place, &saved);
	outages = archiver->outages_sent ? archiver->outages_sent : saved >> 32;
	archiver->outages_sent = 0;
	refused = (uint32_t)saved;
	force = verify || stored < 0 || stored == SC_STORED_DAMAGED;
	rc = sync_outages(archiver, force || may_lack_loss, &outages, report, err);
	if (rc < 0)
		return rc;
	archiver->outages_synced = true;
	/* A log that was ever captured to, or has a former owner, may have messages there. */
	force |= stored == SC_STORED_ABSENT && (outages || archive->epoch.epoch > 1);
	rc = sync_refused(archiver, force, verify, &refused, report, err);
	now = (uint64_t)outages << 32 | refused;
	if (!archive->dry && (now != saved || (force && stored != SC_STORED_VALID)))
		sc_stored_write_numbers(archive->log, SC_SIDES_STATE, place, &now, 1);
	return rc;
}
