/* history/survey.h: the ends of an archive; see also sc_history_survey. */
#ifndef SC_HISTORY_SURVEY_H
#define SC_HISTORY_SURVEY_H

#include "archive/archive.h"
#include "history/boundary.h"

/* Without another copy's rows, or a skip at its end, which that copy may have made over offsets that have rows. */
uint64_t sc_survey_rows_end(struct sc_archive_state kept);
/*
 * LOG cannot read the offsets from OFFSET to below END, and ARCHIVE begins after OFFSET or ends before it.
 * Their counts tell whether rows are lost there.
 */
int sc_survey_hole(struct sc_archive *archive, struct sc_log *log, uint64_t offset, uint64_t end,
		   struct sc_boundary *ret_boundary, struct sc_err *err);
/* Whether ARCHIVE counts as many rows before OFFSET as LOG does before END, its floor or the end of a hole. */
bool sc_survey_is_gap(struct sc_archive *archive, struct sc_log *log, uint64_t offset, uint64_t end);
/* SC_E_REFUSED for the rows from the end of ARCHIVE, or its lost last segment, to below NEXT. */
int sc_survey_refuse_lost(const struct sc_archive *archive, const struct sc_log *log, uint64_t next,
			  struct sc_err *err);

#endif
