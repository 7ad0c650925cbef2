/*
 * capture/progress.h: what an interrupted recovery has already done with the records of its file.
 *
 * The log's position in that source shows what was stored. What was set aside again is in the new side
 * file, where each reason ends with its origin, because a record has no member for it.
 *
 * Units     a record is numbered by its line; a row has its offset in the source.
 * Errors    those of opening the log; SC_E_IO, SC_E_NOMEM. SC_E_DATA: stored rows are unreadable.
 */
#ifndef SC_CAPTURE_PROGRESS_H
#define SC_CAPTURE_PROGRESS_H

#include <inttypes.h>

#include "base/bytes.h"
#include "base/err.h"

#define SC_RECOVERY_ROW_BITS 24 /* of a source offset, for the rows of one record */
#define SC_RECOVERY_ORIGIN \
	" [%s:%" PRIu64 "]" /* the source, and the offset of a row or of a record's first */
#define SC_RECOVERY_ORIGIN_SIZE 64

struct sc_recovery_set {
	uint64_t *items; /* ascending */
	size_t count, cap;
};

/* Zeroed, nothing was done. */
struct sc_recovery_progress {
	uint64_t stored;                 /* the last row in the log */
	struct sc_recovery_set messages; /* the records that gave no row again */
	struct sc_recovery_set rows;     /* that were refused again */
	struct sc_recovery_set begun;    /* the records of those */
};

enum sc_recovery_state { SC_RECOVERY_UNTOUCHED, SC_RECOVERY_BEGUN, SC_RECOVERY_DONE };

/* PROGRESS is zero, and needs `done` after a failure too, which zeroes it again. */
int sc_recovery_progress_read(struct sc_recovery_progress *progress, const char *log,
			      const char *source, struct sc_err *err);
void sc_recovery_progress_done(struct sc_recovery_progress *progress);
/* BEGUN: some of its rows, or all, are stored or refused. */
enum sc_recovery_state sc_recovery_state_of(const struct sc_recovery_progress *progress,
					    uint64_t record);
bool sc_recovery_was_refused(const struct sc_recovery_progress *progress, uint64_t row);

#endif
