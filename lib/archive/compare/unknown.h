/* archive/compare/unknown.h: a log that was given an archive, but whose record no longer locates it. */
#ifndef SC_ARCHIVE_COMPARE_UNKNOWN_H
#define SC_ARCHIVE_COMPARE_UNKNOWN_H

#include "archive/record.h"

/* Whether LOG's record is damaged, or is missing although sc-seal has used an archive. */
bool sc_archive_is_unknown(struct sc_log *log);

#endif
