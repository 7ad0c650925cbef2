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
