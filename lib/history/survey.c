/* history/survey.c: the offsets and row counts at the ends of an archive. */
#include "history/survey.h"

#include <sys/param.h>

#include "history/history.h"

uint64_t sc_survey_rows_end(struct sc_archive_state kept)
{
	return kept.last_offset >= kept.first_offset && kept.last_offset ? kept.last_offset + 1
									 : kept.next_offset;
}

int sc_history_survey(struct sc_archive *archive, uint64_t offset, struct sc_extent *ret_extent,
		      struct sc_err *err)
{
	struct sc_log_point start = { .rows = SC_UNCOUNTED };
	struct sc_archive_state kept;
	uint64_t rows = SC_UNCOUNTED;
	int rc = 0;

	sc_archive_state(archive, &kept);
	if (offset < kept.first_offset)
		rc = sc_archive_start(archive, &start, err);
	else if (offset >= sc_survey_rows_end(kept) && !kept.lost_tail)
		rc = sc_archive_count_rows(archive, &rows, err);
	if (rc < 0)
		return rc;
	sc_archive_state(archive, &kept); /* counting may have listed it again */
	*ret_extent = (struct sc_extent){ kept.first_offset, sc_survey_rows_end(kept), true,
					  start.rows, rows };
	return 0;
}

int sc_survey_hole(struct sc_archive *archive, struct sc_log *log, uint64_t offset, uint64_t end,
		   struct sc_boundary *ret_boundary, struct sc_err *err)
{
	struct sc_log_state state, rest = SC_BOUNDARY_LOG_FROM(end);
	struct sc_archive_state kept;
	struct sc_log_point after;
	struct sc_extent extent = { .first = 0 };
	uint64_t later = 0, earlier;
	struct sc_err ignored;
	int rc = sc_log_state(log, &state, err);

	if (rc == 0)
		rc = sc_log_count_from(log, offset, &later, err);
	if (rc == 0)
		rc = sc_history_survey(archive, offset, &extent, err);
	if (rc < 0)
		return rc;
	earlier = state.rows_before + state.rows - later;
	sc_archive_state(archive, &kept);
	/* A hole in which the log counts no row has an unknown number of them. */
	if (offset < kept.common_next && sc_log_locate(log, end, &after, &ignored) >= 0 &&
	    after.rows > earlier)
		rest.rows_before = after.rows;
	*ret_boundary = sc_boundary_find(&rest, &extent, offset, earlier);
	/* Only the count at its end can show that the rest of the hole has no row. */
	if (ret_boundary->place == SC_BOUNDARY_GAP && extent.first >= end)
		ret_boundary->place = SC_BOUNDARY_LOST;
	return 0;
}
