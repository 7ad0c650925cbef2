/*
 * archive/outages.h: the archive's copy of a log's outages (log/report/outages.h).
 *
 * Errors    as archive/archive.h.
 * Safety    the thread of the archive's handle.
 */
#ifndef SC_ARCHIVE_OUTAGES_H
#define SC_ARCHIVE_OUTAGES_H

#include "archive/archive.h"
#include "log/report/losses.h"

/* Into TEXT, which is empty if the archive has none. The lines are not checked. */
int sc_archive_outages_get(struct sc_archive *archive, struct sc_bytes *text, struct sc_err *err);
/* The losses among them. */
int sc_archive_losses_get(struct sc_archive *archive, struct sc_losses *losses, struct sc_err *err);
/* Adds them to the file of the archive's log. */
int sc_archive_outages_fetch(struct sc_archive *archive, struct sc_err *err);
/*
 * The owner makes both copies their union, and also uploads the set-aside messages (archive/refused.h).
 * Without VERIFY, unchanged files cause no request, except one per handle if the archive may have a hole.
 */
int sc_archive_sides_sync(struct sc_archive *archive, bool verify, struct sc_err *err);

#endif
