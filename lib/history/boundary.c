/* boundary.c: were these offsets lost, or never assigned? */
#include "history/boundary.h"

#include <sys/param.h>

struct sc_boundary sc_boundary_find(const struct sc_log_state *log, const struct sc_extent *archive,
				    uint64_t offset, uint64_t rows)
{
	if (offset >= log->floor)
		return (struct sc_boundary){ SC_BOUNDARY_LOG, UINT64_MAX };
	if (archive && offset >= archive->first && offset < archive->next)
		return (struct sc_boundary){ SC_BOUNDARY_ARCHIVE, MIN(archive->next, log->floor) };
	if (!archive || !archive->surveyed)
		return (struct sc_boundary){ SC_BOUNDARY_SURVEY, log->floor };
	if (offset < archive->first &&
	    sc_join_is_whole(SC_NO_FACTS, SC_EDGE(offset, rows),
			     SC_EDGE(archive->first, archive->rows_before)))
		return (struct sc_boundary){ SC_BOUNDARY_GAP, MIN(archive->first, log->floor) };
	if (offset < archive->first)
		return (struct sc_boundary){ SC_BOUNDARY_EXPIRED,
					     MIN(archive->first, log->first_offset) };
	/* A gap ends at the floor: the log may have lost files between that and its first row. */
	if (sc_join_is_whole(SC_NO_FACTS, SC_EDGE(offset, archive->rows_after),
			     SC_EDGE(log->floor, log->rows_before)))
		return (struct sc_boundary){ SC_BOUNDARY_GAP, log->floor };
	return (struct sc_boundary){ SC_BOUNDARY_LOST, log->first_offset };
}

void sc_boundary_advise(uint64_t seam, struct sc_err *err)
{
	if (err && seam <= err->last)
		sc_err_next(err,
			    "replace the file with an intact copy, or continue in the log with "
			    "--from %llu",
			    (unsigned long long)seam);
}
