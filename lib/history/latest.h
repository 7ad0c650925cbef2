/*
 * history/latest.h: hold the newest row of each key, then yield those rows in order of arrival.
 *
 * Owns      a copy of each held row, until it is dropped or sc_latest_done; JQ is borrowed.
 * Units     sizes in bytes; times in us.
 * Errors    those of json/jq/jq.h; SC_E_DATA above `max_bytes`; SC_E_NOMEM. The caller names the row.
 * Safety    the thread of all jq programs.
 * Source    man/sc-read.7, --latest.
 */
#ifndef SC_HISTORY_LATEST_H
#define SC_HISTORY_LATEST_H

#include <sys/queue.h>

#include "base/table.h"
#include "json/jq/jq.h"

struct sc_source;

/* Stored as given: TEXT may be a message or a formatted line. */
struct sc_latest_row {
	struct sc_span text;
	uint64_t offset;
	int64_t time_us;
	const struct sc_source *source; /* in a replay; otherwise NULL */
};

struct sc_latest {
	struct sc_jq *jq;
	struct sc_table table;
	TAILQ_HEAD(, sc_latest_held) rows; /* oldest first */
	size_t bytes, max_bytes;           /* of rows, keys and their entries */
};

/* The first result of JQ is a message's key; no result counts as null. The limit is 1 GiB. */
void sc_latest_init(struct sc_latest *latest, struct sc_jq *jq);
void sc_latest_done(struct sc_latest *latest); /* also accepts a zeroed one */

/* Holds a copy of ROW as the newest, in place of the one with MSG's key. An empty MSG has no key. */
int sc_latest_put(struct sc_latest *latest, struct sc_span msg, struct sc_latest_row row,
		  struct sc_err *err);
/* The oldest held row, or NULL. It is valid until the next put or drop. */
const struct sc_latest_row *sc_latest_first(const struct sc_latest *latest);
void sc_latest_drop_first(struct sc_latest *latest);

#endif
