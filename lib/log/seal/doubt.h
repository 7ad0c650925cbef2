/*
 * log/seal/doubt.h: retention limits that may not mean what their author thinks, such as 6m for months.
 *
 * Owns      nothing.
 * Safety    any thread.
 * Source    man/sc-seal.1, "RETENTION".
 */
#ifndef SC_LOG_SEAL_DOUBT_H
#define SC_LOG_SEAL_DOUBT_H

#include "log/seal/seal.h"

#define SC_DOUBT_AGE_US INT64_C(86400000000) /* older last copies are worth a pause */

struct sc_doubt {
	struct sc_keep keep;   /* only the doubtful limits */
	struct sc_err warning; /* code 0: there is none */
};

/*
 * Examines the values of TIER's option, and returns whether any is doubtful. A command that is run ONCE,
 * not by cron, also doubts any age of an archive below a day.
 */
bool sc_doubt_find(const struct sc_opt_list *list, int tier, bool once, struct sc_doubt *doubt);
/*
 * Old last copies of the log at PATH are about to go. Prints the warning if -q has hidden it. At a terminal, it
 * then waits ten seconds or for a stop signal.
 */
void sc_doubt_pause(const struct sc_doubt *doubt, int tier, const char *path);

#endif
