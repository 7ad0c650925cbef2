/* sc-seal.h: what report.c prints about a round, whose arg is a struct sc_progress. */
#ifndef SC_SEAL_PROGRAM_H
#define SC_SEAL_PROGRAM_H

#include "cli/progress.h"
#include "log/archive/round.h"

extern const struct sc_round_hooks report_hooks;

/* On stdout: with JSON an object, in a dry run lines. ERR is NULL when all went well. */
int report_print(const struct sc_round *r, bool json, const struct sc_err *err, struct sc_err *ret_err);
/* What became of the log at large, as a message. */
void report_summary(const struct sc_round *r, bool ok);

#endif
