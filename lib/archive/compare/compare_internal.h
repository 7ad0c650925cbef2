/*
 * archive/compare/compare_internal.h: comparing an archive with a log, without writing to the archive.
 *
 * A location is the log's archive if it has the log's owner, epoch and rows. Rows are compared from
 * the newest object back, by hash chain, hash of the lines or line by line, until the chain or `held`
 * covers the rest. An object that ends just before the log's first row must join its chain. A segment
 * outside `held` must equal the local one. archive.json is written before the archive is claimed, and
 * after each verified upload. A move copies the segments, the blocks, the pages, list.json, log.json and last
 * epoch.json.
 */
#ifndef SC_ARCHIVE_COMPARE_COMPARE_INTERNAL_H
#define SC_ARCHIVE_COMPARE_COMPARE_INTERNAL_H

#include "archive/archive_internal.h"
#include "archive/compare/holdings.h"

/* What the comparison with a log has shown, and what it needs besides the listing. */
struct sc_holdings {
	uint64_t least_epoch;     /* that the recorded archive has reached */
	int64_t confirmed_us;     /* when it was last compared with the log; 0: that failed */
	bool is_unmatched;        /* the last comparison could not show any of its rows to be the log's */
	uint64_t crossed_next;    /* the end of the pieces that have the log's rows in other commits, or 0 */
	bool accepts_loss;
	bool unsaved;             /* the record has changed since it was written */
	struct sc_retention retention; /* of its log.json, as last read or written */
	int64_t retention_us;
};

/* fence.c */
/* As SC_E_NOAUTH: who has it. */
int sc_archive_taken_over(struct sc_archive *archive, const struct sc_archive_epoch *now,
		struct sc_err *err);
/* What went wrong may be that another machine took it over, and replaced or swept away what we were
 * at: then it is that. */
int sc_archive_explain(struct sc_archive *archive, int rc, struct sc_err *err);
/*
 * Call it with the RESULT of a read that may have unfolded a page, before you rely on what was read. If the
 * archive has changed, this confirms again that it is the log's. Returns RESULT, or that refusal.
 */
int sc_holdings_recheck(struct sc_archive *archive, int result, struct sc_err *err);

/* holdings.c */
/* Records [FIRST, NEXT) as held. */
int sc_holdings_add(struct sc_archive *archive, uint64_t first, uint64_t next, struct sc_err *err);
/* The first offset from FROM on, up to END, whose row neither has expired nor is in a segment that was
 * compared at some time. With TRIMS, pieces count too, and the local file may have another size. */
uint64_t sc_holdings_extent(const struct sc_archive *archive, uint64_t from, uint64_t end, bool trims);
/* Writes the record, with this archive's URL. */
int sc_holdings_write(struct sc_archive *archive, struct sc_err *err);
/* It is observed by a replica. */
bool sc_archive_follows(const struct sc_archive *archive);

/* holdings_compare.c */
/* What is in the archive under KEY must be LEN bytes of FD from AT on. A directory is read from its disk. */
int sc_archive_compare(struct sc_archive *archive, int fd, uint64_t at, uint64_t len, const char *path,
		       const char *key, struct sc_err *err);
struct sc_fork {
	uint64_t offset;          /* from here on the archive has rows that are not the log's; 0: none */
	bool is_foreign;          /* nor are its rows below the log's floor */
	bool is_unproven;         /* they may be the log's, which has lost all that could show it */
	struct sc_log_state log;  /* when they were compared */
};
/* The offset from which the archive may have rows of an original, if the log is an older copy. */
uint64_t sc_holdings_known_end(const struct sc_archive_record *record);
/* DISTRUST: the record is not about this archive. SC_E_NOLOG or SC_E_REFUSED: it must be listed again. */
int sc_holdings_compare(struct sc_archive *archive, bool distrust, struct sc_fork *ret_fork, struct sc_err *err);
/* Reads the rows of ITEM from both. 1: they are the same; 0: the log cannot tell, or they differ from
 * fork->offset on. */
int sc_holdings_compare_rows(struct sc_archive *archive, const struct sc_archive_item *item,
			     struct sc_fork *ret_fork, struct sc_err *err);

/* holdings_confirm.c */
/* sc_holdings_compare, repeated if the archive changes meanwhile. */
int sc_holdings_find_fork(struct sc_archive *archive, bool distrust, struct sc_fork *ret_fork, struct sc_err *err);
/* Refuses a location without an archive, if the log records one. */
int sc_holdings_check_present(const struct sc_archive *archive, struct sc_err *err);
/* Refuses an archive with rows that are not the log's, or without rows that only it should have. */
int sc_holdings_confirm(struct sc_archive *archive, bool distrust, struct sc_err *err);
/* The part of that which compares no rows. */
int sc_holdings_check_end(struct sc_archive *archive, struct sc_err *err);
/* ERR says that another log owns the archive. Replaces its advice if a take-over would fail or be unsafe. */
void sc_holdings_advise_loser(struct sc_archive *archive, struct sc_err *err);
/* The advice for a log whose archive another copy owns. */
void sc_holdings_advise_other_owner(const struct sc_archive *archive, struct sc_err *err);
/* Call after a comparison, if the log is going to continue the archive's history. */
void sc_holdings_warn_if_unmatched(const struct sc_archive *archive);
/* After sc_err_set: completes a refusal, leaves it for sc_archive_status, and returns CODE. */
int sc_holdings_refuse(const struct sc_archive *archive, int code, enum sc_cause cause, struct sc_err *err);
int sc_holdings_refuse_fork(const struct sc_archive *archive, const struct sc_fork *fork, struct sc_err *err);
int sc_holdings_refuse_renamed(const struct sc_archive *archive, struct sc_err *err);
int sc_holdings_refuse_stream(const struct sc_archive *archive, struct sc_err *err); /* adds the advice */
/* The reason and the advice for a new log at the path of the lost one whose archive this is. */
void sc_holdings_advise_stranger(const struct sc_archive *archive, struct sc_err *err);
int sc_holdings_refuse_other(const struct sc_archive *archive, const struct sc_archive_epoch *now,
			     struct sc_err *err);

/* holdings_status.c */
/* Whether the archive records other limits than the log, and the log's are not known to be newer. */
bool sc_archive_has_newer_limits(const struct sc_archive *archive);
void sc_archive_status_fail(const struct sc_archive *archive, enum sc_cause cause);
void sc_archive_status_fail_unowned(const struct sc_log *log); /* does nothing if it has a claim */
bool sc_archive_status_had_archive(const struct sc_log *log); /* a failed first attempt does not count */
void sc_archive_status_fail_first(const struct sc_log *log); /* does nothing if it has an archive */
/* The log is a backup that has skipped offsets in a restore, but does not own the archive. */
bool sc_archive_awaits_takeover(const struct sc_archive *archive);
/* The offset after the rows that this log has shipped, or 0. */
uint64_t sc_archive_status_shipped(const struct sc_archive *archive);
/* If the archive ends before rows that its owner has uploaded, its side files are compared again. */
void sc_archive_sides_doubt(const struct sc_archive *archive);

#endif
