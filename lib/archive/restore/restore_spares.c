/* restore_spares.c: shipped pieces stand in for a damaged or missing segment. sc-seal repairs the archive later. */

#include "archive/restore/restore_internal.h"
#include "base/plural.h"

int sc_restore_rebuild(struct sc_restore *r, const struct sc_archive_item *item, int failure,
		       struct sc_rebuilt *ret_rebuilt, struct sc_err *err)
{
	struct sc_err warning;
	int rc = 0;

	if (failure == SC_E_DATA || failure == SC_E_NOLOG)
		rc = sc_rebuilt_open(r->archive, item, ret_rebuilt, err);
	if (rc != 1)
		return rc < 0 ? rc : failure;
	if (!sc_ranges_overlap(&r->rebuilt, item->first, item->last + 1)) {
		sc_err_set(&warning, SC_E_PARTIAL, "cannot use a segment of",
			   "the one with %s is damaged or missing",
			   SC_NUMBERED("offset", item->first, item->last));
		sc_err_on(&warning, "archive", r->archive->url);
		sc_err_next(&warning, "using the shipped copy of its rows; to repair the archive, "
				      "run sc-seal --scrub 0 on the log that owns it");
		r->archive->warn(&warning);
	}
	return sc_ranges_add(&r->rebuilt, item->first, item->last + 1, err);
}

int sc_restore_list(struct sc_restore *r, struct sc_err *err)
{
	struct sc_archive *archive = r->archive;
	int rc = sc_archive_refresh(archive, err);

	for (size_t i = 0; rc == 0 && i < archive->unseen.count; i++) {
		struct sc_archive_item item = archive->unseen.items[i];
		struct sc_rebuilt rebuilt = { .segment = NULL };

		rc = sc_restore_rebuild(r, &item, SC_E_NOLOG, &rebuilt, err);
		if (rc == 0) {
			item.unseen = false;
			item.first_us = sc_segment_info(rebuilt.segment)->first_us;
			item.last_us = sc_segment_info(rebuilt.segment)->last_us;
			rc = sc_archive_add(archive, &item, err);
		} else if (rc == SC_E_NOLOG) {
			rc = 0;
		}
		sc_rebuilt_close(&rebuilt);
	}
	return rc < 0 ? rc : sc_archive_update_unseen(archive, err);
}
