/* history/survey.h: the ends of an archive; see also sc_history_survey. */
#ifndef SC_HISTORY_SURVEY_H
#define SC_HISTORY_SURVEY_H

#include "archive/archive.h"

/* Without a skip at its end: another copy of the log may have made that, over offsets that have rows. */
uint64_t sc_survey_rows_end(struct sc_archive_state kept);

#endif
