/* restore_leftovers.c: the rows that the archive lacks, and that a backup or an interrupted restore has. */
#include <sys/param.h>

#include "archive/restore/restore_internal.h"
#include "base/plural.h"

/* Removes from ROWS what the archive has. With VERIFY, an object counts only if it is intact. */
static int remove_archived(struct sc_archive *archive, bool verify, struct sc_ranges *rows,
			   struct sc_err *err)
{
	const struct sc_offsets *range;
	uint64_t at = archive->epoch.floor;
	int rc = 0;

	while (rc == 0 && (range = sc_ranges_find(rows, at))) {
		struct sc_archive_item item;

		at = MAX(at, range->first);
		rc = sc_archive_widen(archive, at, err);
		if (rc < 0 || !sc_archive_object_at(archive, at, &item))
			break;
		if (item.first > at) {
			at = item.first;
			continue;
		}
		if (verify && !item.unseen)
			rc = sc_archive_verify_item(archive, item, err);
		if (rc == SC_E_DATA || rc == SC_E_NOLOG)
			rc = 0;
		else if (rc == 0 && !item.unseen)
			rc = sc_ranges_remove(rows, at, item.last + 1, err);
		at = item.last + 1;
	}
	return rc;
}

static int describe_last_copy(const struct sc_restore *r, struct sc_offsets rows,
			      struct sc_err *err)
{
	sc_err_set(err, SC_E_DATA, r->o->partial ? "deleting rows from" : "cannot restore",
		   "the archived copy of %s is damaged or missing, so only the unfinished restore "
		   "has them",
		   SC_NUMBERED("offset", rows.first, rows.next - 1));
	sc_log_err(r->archive->log, err);
	sc_err_field_str(err, "file", r->archive->url);
	sc_err_field_u64(err, "last_good", rows.first - 1);
	sc_err_range(err, rows.first, rows.next - 1);
	return SC_E_DATA;
}

int sc_restore_release(struct sc_restore *r,
		       int (*list)(struct sc_build *b, struct sc_ranges *rows, struct sc_err *err),
		       struct sc_err *err)
{
	struct sc_ranges rows = { .items = NULL };
	struct sc_err warning;
	int rc = r->report->resumed ? list(r->build, &rows, err) : 0;

	sc_ranges_clip(&rows, r->archive->epoch.floor, UINT64_MAX);
	if (rc == 0)
		rc = remove_archived(r->archive, true, &rows, err);
	if (rc == 0 && rows.count && !r->o->partial)
		rc = describe_last_copy(r, rows.items[0], err);
	for (size_t i = 0; rc == 0 && i < rows.count; i++) {
		describe_last_copy(r, rows.items[i], &warning);
		r->archive->warn(&warning);
	}
	sc_ranges_done(&rows);
	return rc;
}

static void warn_of_range(struct sc_log *backup, struct sc_offsets range,
			  void (*warn)(const struct sc_err *warning))
{
	const uint64_t last = range.next - 1;
	struct sc_log_point row;
	struct sc_err warning;

	if (sc_log_locate(backup, range.first, &row, NULL) >= 0)
		range.first = row.offset;
	if (range.first > last) /* these offsets were skipped */
		return;
	sc_err_set(&warning, SC_E_PARTIAL, "did not restore all rows of", "%s only in the backup",
		   SC_NUMBERED_ARE("offset", range.first, last));
	sc_err_on(&warning, "backup", sc_log_path(backup));
	sc_err_next(&warning, "keep it if you need them");
	sc_err_range(&warning, range.first, last);
	warn(&warning);
}

static bool have_same_rows(const char *path, const char *other, uint64_t first, uint64_t last)
{
	struct sc_log_proof ours, theirs;

	return sc_log_verify(path, first, last, &ours, NULL) == 0 &&
	       sc_log_verify(other, first, last, &theirs, NULL) == 0 &&
	       !strcmp(ours.hash, theirs.hash);
}

/*
 * From where on the restored log at PATH has the backup's rows. Its first segment may begin with rows that
 * have expired from the archive, which the search for a fork has therefore not compared.
 */
static uint64_t first_shared(const char *path, const struct sc_restore_report *report,
			     struct sc_offsets backed_up)
{
	const uint64_t first = MAX(report->first, backed_up.first);
	const uint64_t next = MIN(report->archive_floor, backed_up.next);

	return first >= next || have_same_rows(path, report->backup, first, next - 1)
		       ? report->first
		       : next;
}

void sc_restore_warn_of_leftovers(const char *path, const struct sc_restore_report *report,
				  const struct sc_restore_options *o, struct sc_offsets backed_up)
{
	const bool limits_download = o->keep_age_us || o->keep_bytes;
	struct sc_ranges rows = { .items = NULL };
	struct sc_archive *archive = NULL;
	struct sc_log *backup = NULL;
	struct sc_err err;
	int rc;

	if (!o->settings || !o->settings->warn || backed_up.first >= backed_up.next)
		return;
	rc = sc_ranges_add(&rows, backed_up.first, backed_up.next, &err);
	if (rc == 0 && report->rows)
		rc = sc_ranges_remove(&rows, first_shared(path, report, backed_up),
				      report->last + 1, &err);
	if (rc == 0 && rows.count)
		rc = sc_log_open(report->backup, SC_LOG_READ, &backup, &err);
	if (backup)
		rc = sc_archive_open_noted(backup, report->url, o->settings, &archive, &err);
	if (archive)
		rc = remove_archived(archive, o->partial || !limits_download, &rows, &err);
	for (size_t i = 0; rc == 0 && i < rows.count; i++)
		warn_of_range(backup, rows.items[i], o->settings->warn);
	if (rc < 0) {
		sc_err_next(&err,
			    "the log is restored, but keep the backup '%s', which may have rows "
			    "that the archive lacks",
			    report->backup);
		o->settings->warn(&err);
	}
	sc_archive_close(archive);
	sc_log_close(backup);
	sc_ranges_done(&rows);
}
