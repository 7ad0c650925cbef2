/*
 * cli/rerun.h: the advice of a writer that fails after it has accepted part of its input.
 *
 * Safety    any thread.
 * Source    man/sc-log.1, "append".
 */
#ifndef SC_CLI_RERUN_H
#define SC_CLI_RERUN_H

#include <stdint.h>

#include "base/err.h"

/* Puts a warning against duplicates before the advice of ERR. NEXT_LINE is the first input line
 * to pass again, or 0 if later ones may be stored too. */
void sc_rerun_advise(uint64_t next_line, struct sc_err *err);

#endif
