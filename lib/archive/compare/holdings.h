/*
 * archive/compare/holdings.h: who holds a log's rows. archive/owner/gate.h verifies that before a copy is deleted.
 *
 * An archive is identified by its stream id, its owner and its rows, not by its URL. A copy counts
 * only if it was shown to hold the same rows: by the hash chain, by a hash of the lines, or byte by
 * byte. The log's record lists the ranges for which that was done.
 *
 * Errors    those of archive/archive.h. A location that is not the recorded archive is refused with
 *           one of these causes:
 *             ARCHIVE_MISSING, RENAMED   no archive is there
 *             ARCHIVE_OTHER, TAKEN_OVER  its claim is older, or newer, than the log's
 *             ARCHIVE_OLDER              it lacks rows that the log has deleted
 *             AHEAD, DIVERGED            from err->first on, it has rows that are not the log's
 * Safety    the thread of the log's handle.
 * Source    man/sc-format.5, "Archive".
 */
#ifndef SC_ARCHIVE_COMPARE_HOLDINGS_H
#define SC_ARCHIVE_COMPARE_HOLDINGS_H

#include "archive/archive.h"
#include "archive/record.h"

/* These read the archive. */

/* After a complete push, or an observer's check: records what the archive holds and has lost. */
int sc_holdings_save(struct sc_archive *archive, struct sc_err *err);
/* Reads epoch.json again. SC_E_NOAUTH if the log no longer owns the archive. */
int sc_archive_fence(struct sc_archive *archive, struct sc_err *err);
/* For a reader of both. SC_E_DATA, DIVERGED: the archive's older rows are not this log's history. A
 * difference among rows that the log holds is only passed to the archive's `warn`. */
int sc_holdings_check_join(struct sc_archive *archive, struct sc_log *log, struct sc_err *err);

/* These read only local files, without a lock. */

/* Whether the log is a backup or a trial restore: it reads an archive that another log owns. */
bool sc_holdings_is_copy(struct sc_log *log);
/* Whether a store may delete its rows [FIRST, NEXT). SHARED is the store's record, and FLOOR that of
 * the leader's replica. */
bool sc_holdings_released(const struct sc_archive_record *shared, uint64_t floor, uint64_t first, uint64_t next);
/* The first row from FROM on that RECORD does not list as archived. As sc_log_locate. */
int sc_holdings_first_unarchived(struct sc_log *log, const struct sc_archive_record *record, uint64_t from,
				 struct sc_log_point *ret_point, struct sc_err *err);
/* How many rows were appended below OFFSET. An append meanwhile can only raise the result. */
int sc_holdings_count_below(struct sc_log *log, uint64_t offset, uint64_t *ret_rows, struct sc_err *err);

/* For monitoring, never for deciding what to delete. Without an archive, only never_worked can be set. */
struct sc_archive_status {
	bool has_archive;
	bool never_worked;        /* it has none, because sc-seal failed on the one it was given */
	enum sc_cause problem;    /* LOST, or why sc-seal last refused the recorded archive */
	uint64_t next;            /* after the last row that was uploaded or shipped; 0: none */
	uint64_t bytes;           /* of segments and shipped rows; 0: none, or not recorded */
	uint64_t unarchived_rows; /* the log's rows from the first unarchived one on */
	int64_t unarchived_us;    /* append time of that one; 0: none */
};
int sc_archive_status(struct sc_log *log, struct sc_archive_status *ret_status, struct sc_err *err);
/* The same if the archive was just seen to end before NEXT, whatever the records list. 0: it was not. */
int sc_archive_status_until(struct sc_log *log, uint64_t next, struct sc_archive_status *ret_status,
			    struct sc_err *err);
/* Adds the offsets below FLOOR that the log's RECORD, which this updates, lists as still archived. */
int sc_holdings_only_archived(struct sc_log *log, struct sc_archive_record *record, uint64_t floor,
			      struct sc_ranges *only, struct sc_err *err);
/* The problem in words, as in "the archive is missing"; NULL if there is none. */
const char *sc_archive_problem(const struct sc_archive_status *status);
/* For the archive's writer. After a failure, the status shows an earlier state. */
void sc_archive_status_save(const struct sc_archive *archive);

/* The archive was seen, in this run, to hold all rows of SEGMENT, the very bytes or those it was
 * made of; or it had them for as long as it keeps rows. */
bool sc_archive_holds(const struct sc_archive *archive, const struct sc_sealed *segment);
/* The log's segments, for the caller to free. A large log's list omits the oldest that are archived. */
int sc_holdings_candidates(const struct sc_archive *archive, struct sc_sealed **ret_items, size_t *ret_count,
			   struct sc_err *err);

#endif
