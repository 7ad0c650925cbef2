/* archive/trimmed.c: see archive/trimmed.h. */
#include "archive/trimmed.h"

#include "archive/archive_internal.h"

bool sc_trimmed_is_unarchived(const struct sc_archive *archive, const struct sc_log_state *state)
{
	const uint64_t last = state->floor - 1;
	struct sc_archive_item item;

	/* A trim of a replica deletes no row from the log, whose store keeps them for the archive. */
	if (!state->rows_before || sc_log_store(archive->log) || last < archive->epoch.floor)
		return false;
	if (sc_archive_object_at(archive, last, &item) && item.first <= last)
		return false;
	/* The log's file can replace an object that is missing. */
	return !sc_ranges_overlap(&archive->record.held, last, last + 1) &&
	       sc_archive_status_shipped(archive) <= last;
}

bool sc_trimmed_is_in_journal(const struct sc_archive *archive, const struct sc_log_state *state)
{
	uint64_t start = 0;

	return state->sealed_next < state->floor && sc_trimmed_is_unarchived(archive, state) &&
	       sc_blocks_start(archive->log, &start, NULL) >= 0 && start && start < state->floor;
}
