/*
 * archive/side/refused.h: the archive's copy of a log's set-aside messages (log/report/side.h) and outages.
 *
 * A file is stored in pieces, so that only its end is uploaded as it grows. When it has left the log, its
 * pieces stay until the archive has the rows that were recovered.
 *
 * Errors    as archive/archive.h. A damaged object is a warning, so that it never prevents a restore.
 * Safety    the thread of the archive's handle, beside captures and recoveries.
 * Source    lib/formats.md, "Set-aside messages".
 */
#ifndef SC_ARCHIVE_SIDE_REFUSED_H
#define SC_ARCHIVE_SIDE_REFUSED_H

#include "archive/owner/owner.h"

/* What was uploaded or deleted, or in a dry run would be. */
enum { SC_SIDES_OUTAGES, SC_SIDES_REFUSED, SC_SIDES_REFUSED_DELETED, SC_SIDES_ACTS };
struct sc_sides_report {
	bool done[SC_SIDES_ACTS];
};

/*
 * For a restore whose last row is LAST, with the FACTS of sc_build_facts: adds the messages to the log, and
 * unless it is a trial, claims them.
 */
int sc_archive_refused_restore(struct sc_archiver *archiver, uint64_t last, struct sc_span facts,
			       struct sc_err *err);
/* For the owner. With VERIFY it reads both copies whole. 1: pieces wait for recovered rows, or to be read. */
int sc_archive_refused_sync(struct sc_archiver *archiver, bool verify, struct sc_sides_report *report, struct sc_err *err);

/* Adds the archive's outages to the file of its log. */
int sc_archive_outages_fetch(struct sc_archive *archive, struct sc_err *err);
/* Uploads new outages ahead of their rows. It fails only if the archive is unreachable. */
int sc_archive_outages_send(struct sc_archiver *archiver, struct sc_sides_report *report, struct sc_err *err);
/*
 * The owner makes both copies their union, and also uploads the set-aside messages.
 * Without VERIFY, unchanged files cause no request, except one per handle if the archive may have a hole.
 */
int sc_archive_sides_sync(struct sc_archiver *archiver, bool verify, struct sc_sides_report *report, struct sc_err *err);

#endif
