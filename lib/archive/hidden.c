/* archive/hidden.c: see archive/hidden.h. */
#include "archive/hidden.h"

#include <stdlib.h>

int sc_hidden_list(const struct sc_archive *archive, struct sc_archive_item damaged,
		   struct sc_archive_items *hidden, struct sc_err *err)
{
	struct sc_archive_items listed = { .items = NULL };
	int rc;

	if (damaged.piece || !archive->can_list)
		return 0;
	rc = sc_archive_list_range(archive, damaged.first, damaged.last + 1, &listed, err);
	sc_archive_drop_items(&listed, &(struct sc_archive_items){ &damaged, 1, 1 });
	for (size_t i = 0; rc == 0 && i < listed.count; i++) {
		const struct sc_archive_item *item = &listed.items[i];
		const bool counts = item->last >= archive->epoch.floor &&
				    !sc_archive_is_late(&archive->epoch, item);

		if (counts && item->last <= damaged.last)
			rc = sc_archive_append(hidden, item, err);
	}
	free(listed.items);
	return rc;
}

int sc_hidden_verify(struct sc_archive *archive, struct sc_archive_item damaged,
		     struct sc_ranges *intact, struct sc_err *err)
{
	struct sc_archive_items hidden = { .items = NULL };
	int rc = sc_hidden_list(archive, damaged, &hidden, err);

	for (size_t i = 0; rc == 0 && i < hidden.count; i++) {
		const struct sc_archive_item *item = &hidden.items[i];

		rc = sc_archive_verify_item(archive, *item, err);
		if (rc < 0 && sc_err_has_cause(err, SC_CAUSE_OFFLINE))
			rc = 0; /* its upload was verified */
		if (rc == 0 && intact)
			rc = sc_ranges_add(intact, item->first, item->last + 1, err);
		else if (rc == SC_E_DATA || rc == SC_E_NOLOG)
			rc = 0;
	}
	free(hidden.items);
	return rc;
}
