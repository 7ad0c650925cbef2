/*
 * archive/compare/forfeit.h: the rows that a log gives up if it starts a new archive.
 *
 * Owns      nothing; the macro's result lasts until the end of its block.
 * Errors    none: if the log's record is damaged, all rows that it has deleted count.
 * Safety    the thread of the log's handle. Only local files are read.
 * Source    man/sc-seal.1, --new-archive.
 */
#ifndef SC_ARCHIVE_COMPARE_FORFEIT_H
#define SC_ARCHIVE_COMPARE_FORFEIT_H

#include "log/format/ranges.h"
#include "log/meta.h"

/* Those that LOG has deleted, and its recorded archive may have. The range may be empty. */
struct sc_offsets sc_forfeit_rows(const struct sc_log *log);

/* For advice that continues with "run": "give up rows 1 to 50 and ", or nothing if there are none. */
#define SC_FORFEIT_SIZE 100
const char *sc_forfeit_advice(const struct sc_log *log, char ret_text[SC_FORFEIT_SIZE]);
#define SC_FORFEIT(log) sc_forfeit_advice(log, (char[SC_FORFEIT_SIZE]){})

#endif
