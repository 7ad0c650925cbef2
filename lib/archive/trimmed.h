/*
 * archive/trimmed.h: rows that were trimmed before they were archived, and must not be uploaded.
 *
 * A trim leaves them in the file that has the log's first row, and files are uploaded as they are.
 *
 * Safety    the thread of the handle, which was opened for a log. No call uses the store.
 * Source    man/sc-log.1, "sc-log trim".
 */
#ifndef SC_ARCHIVE_TRIMMED_H
#define SC_ARCHIVE_TRIMMED_H

#include "archive/archive.h"

/* Whether the archive never had the last row that the log, in STATE, has deleted. */
bool sc_trimmed_is_unarchived(const struct sc_archive *archive, const struct sc_log_state *state);
/* Whether such rows are still in a journal, which then has to be sealed instead of shipped. */
bool sc_trimmed_is_in_journal(const struct sc_archive *archive, const struct sc_log_state *state);

#endif
