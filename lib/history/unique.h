/*
 * history/unique.h: recognize the rows whose key was seen shortly before.
 *
 * Owns      one 128-bit hash for each key in the window, until sc_unique_done; JQ is borrowed.
 * Units     times in us.
 * Errors    those of json/jq/jq.h; SC_E_NOMEM.
 * Safety    the thread of all jq programs.
 * Source    man/sc-read.7, --unique.
 *
 * The filter knows no log: the rows of several may pass through one, with the times that order them.
 */
#ifndef SC_HISTORY_UNIQUE_H
#define SC_HISTORY_UNIQUE_H

#include <sys/queue.h>

#include "base/table.h"
#include "json/jq/jq.h"

struct sc_unique {
	bool ignores_nulls; /* members that are null count as absent; the caller may set it */
	struct sc_jq *jq;
	struct sc_table table;
	TAILQ_HEAD(, sc_unique_key) keys; /* oldest first */
	int64_t within_us, now_us;
};

/* The first result of JQ is a message's key. */
void sc_unique_init(struct sc_unique *unique, struct sc_jq *jq, int64_t within_us);
void sc_unique_done(struct sc_unique *unique);

/*
 * Records MSG's key. 0 if it was last recorded at most the window before TIME_US; otherwise 1, also
 * for a null or missing key. A time below an earlier one counts as that one.
 */
int sc_unique_pass(struct sc_unique *unique, struct sc_span msg, int64_t time_us,
		   struct sc_err *err);

#endif
