/*
 * log/retention.h: the retention limits that a log records in its log.json.
 *
 * Owns      nothing.
 * Units     sizes in bytes; ages in us.
 * Errors    as log/log.h.
 * Safety    the thread of the log's handle.
 * Source    lib/formats.md, "Settings"; man/sc-seal.1, "RETENTION".
 */
#ifndef SC_LOG_RETENTION_H
#define SC_LOG_RETENTION_H

#include "base/jsonw.h"
#include "json/scan.h"

struct sc_log;

/* What to keep; 0 = no limit of that kind. */
struct sc_keep {
	int64_t age_us;           /* segments whose last row is older go */
	uint64_t bytes;           /* of files, of the newest ones */
	uint64_t count;           /* of segments */
	uint64_t rows;            /* the newest segments that hold this many stay; not for an archive */
};

enum { SC_RETAIN_LOCAL, SC_RETAIN_ARCHIVE, SC_RETAIN_TIERS };
struct sc_retention {
	struct sc_retention_tier {
		bool recorded;       /* KEEP replaces sc-seal's limits; without a limit, all rows stay */
		bool removed;        /* only in a change, where a tier with neither flag is left as it is */
		struct sc_keep keep; /* count is never recorded */
	} tiers[SC_RETAIN_TIERS];
};

/*
 * Rereads log.json if it has changed, and overwrites LOCAL and ARCHIVE with the limits that the log
 * records for them, if any. After a failure both are zero, so that nothing is deleted.
 */
int sc_log_limits(struct sc_log *log, struct sc_keep *local, struct sc_keep *archive, struct sc_err *err);

/* Whether it records or removes nothing. */
bool sc_retention_is_empty(const struct sc_retention *retention);
bool sc_retention_same(const struct sc_retention *a, const struct sc_retention *b);
struct sc_retention sc_retention_changed(struct sc_retention retention, const struct sc_retention *change);
/* Whether A certainly keeps every row that B does. */
bool sc_retention_keeps_all_of(const struct sc_retention *a, const struct sc_retention *b);
/* Whether THEIRS differ from OURS and have the later stamp. If the stamps cannot tell, OURS must keep more. */
bool sc_retention_supersedes(const struct sc_retention *theirs, int64_t theirs_us,
			     const struct sc_retention *ours, int64_t ours_us);
/* The stamp that follows STAMP_US, unless the clock is further. */
int64_t sc_retention_stamp_after(int64_t stamp_us);
/* Adds the member "retention", unless it is empty. A removed tier is null. */
void sc_retention_put(const struct sc_retention *retention, struct sc_jsonw *w);
/* Reads that member of ROOT, if it has one. False if any part of it is unknown or invalid. */
bool sc_retention_read(const struct sc_json *root, struct sc_retention *retention);

#endif
