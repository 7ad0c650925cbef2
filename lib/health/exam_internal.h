/* health/exam_internal.h: one examination of a log, and the table of what it can find. */
#ifndef SC_HEALTH_EXAM_INTERNAL_H
#define SC_HEALTH_EXAM_INTERNAL_H

#include <sys/statvfs.h>

#include "health/health.h"

#define SC_HEALTH_DAILY_MS (26 * INT64_C(3600000)) /* how far a job that runs daily may be behind */
#define SC_CONTINUE_IT "continue it with fg or kill -CONT"

enum sc_severity {
	SC_SEVERITY_DELAY, /* a warning, which a check without levels omits */
	SC_SEVERITY_EVENT, /* a warning: it is over. A check without levels was released failing on it */
	SC_SEVERITY_BROKEN, /* critical: it lasts until it is repaired or accepted */
	SC_SEVERITY_EARLY,  /* critical, but a check without levels was released passing until it recurs */
};

/* The one table of levels: a finding, the kind of problem that it is reported as, and its severity. */
#define SC_FINDINGS(X) \
	X(SILENT, SILENT, BROKEN) \
	X(UNARCHIVED, UNARCHIVED, BROKEN) \
	X(ARCHIVE_BEHIND, UNARCHIVED, DELAY) \
	X(DAMAGE, DAMAGE, BROKEN) \
	X(LOST, LOST, BROKEN) \
	X(UNEXPLAINED_HOLE, LOST, DELAY) \
	X(ARCHIVE, ARCHIVE, BROKEN) \
	X(LAG, LAG, BROKEN) \
	X(CLOCK, CLOCK, BROKEN) \
	X(CLOCK_JUMPED, CLOCK, EVENT) \
	X(DISK, DISK, BROKEN) \
	X(MAINTENANCE, MAINTENANCE, BROKEN) \
	X(MISCONFIGURED, MAINTENANCE, EARLY) \
	X(CAPTURE, CAPTURE, BROKEN) \
	X(CAPTURE_RESTARTED, CAPTURE, EVENT) \
	X(FALSE_START, CAPTURE, EVENT) \
	X(SUBSCRIPTION_REFUSED, CAPTURE, DELAY) \
	X(CURSOR_REFUSED, CAPTURE, DELAY) \
	X(NO_STANDBY, CAPTURE, DELAY) \
	X(REFUSED, REFUSED, BROKEN) \
	X(GAP, GAP, EVENT) \
	X(GAPS_UNCHECKED, GAP, BROKEN) \
	X(MISSING, MISSED, BROKEN) \
	X(MISSED, MISSED, EVENT) \
	X(SET_ASIDE, SET_ASIDE, BROKEN) \
	X(WAS_SET_ASIDE, SET_ASIDE, EVENT) \
	X(CONSUMER, CONSUMER, BROKEN) \
	X(CONSUMER_BEHIND, CONSUMER, DELAY)

enum sc_finding {
#define X(name, problem, severity) SC_FOUND_##name,
	SC_FINDINGS(X)
#undef X
};

/* What an archive in a directory is like now. All zero if it was not examined. */
struct sc_exam_archive {
	struct statvfs disk;
	int audit; /* this and the rest are the results of sc_holdings_audit */
	uint64_t next;
	struct sc_err fault;
};

struct sc_exam {
	struct sc_log *log;
	const char *path;
	const struct sc_health_options *o;
	struct sc_health *h;
	struct sc_exam_archive archive;
	bool short_of_memory;
};

/*
 * Each kind of problem keeps its first finding of the highest level; returns whether that is this one.
 * The text names the remedy, with each command between SC_CMD and SC_CMD_END.
 */
__attribute__((format(printf, 3, 4))) bool sc_exam_add(struct sc_exam *e, enum sc_finding finding,
						       const char *format, ...);
void sc_exam_add_error(struct sc_exam *e, enum sc_finding finding, const struct sc_err *err);
/* If the problem of FINDING quotes the text of REPORT, marks the commands in that too. Call it once. */
void sc_exam_mark_quote(struct sc_exam *e, enum sc_finding finding, const struct sc_status *report);

int64_t sc_exam_ms_since(int64_t us);
bool sc_exam_is_within(uint64_t us, int64_t ms);
/* 0 if the log's directory has no such file, or with NONEMPTY an empty one. */
uint64_t sc_exam_modified_us(const struct sc_exam *e, const char *name, bool nonempty);

/* look.c: fills e->archive, or sets e->h->archive_hangs. */
void sc_exam_look(struct sc_exam *e);

/* The rules, each in the file of its name. */
void sc_exam_disks(struct sc_exam *e);
void sc_exam_consumers(struct sc_exam *e);
void sc_exam_capture(struct sc_exam *e);
void sc_exam_records(struct sc_exam *e);
int sc_exam_data(struct sc_exam *e, struct sc_err *err); /* also fills e->h->archive */

#endif
