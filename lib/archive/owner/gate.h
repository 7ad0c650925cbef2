/*
 * archive/owner/gate.h: the one function through which a copy of rows is removed.
 *
 * A copy goes only after the one that remains was read back, or matched the checksum of Amazon S3. A last
 * copy goes only on request: by hand, or by limits that are the newest and were read after the last
 * call to a store, during which they could have changed. It does not age by a clock that has jumped.
 * table/upkeep/last_copy.c applies the first rule to Parquet files.
 *
 * Sealing, compaction and merged shipments are no removals: each replaces files by one that it has
 * just written and read back.
 *
 * Errors    those of archive/compare/holdings.h. SC_E_CONFIG with OUTDATED_LIMITS. A copy that is damaged or
 *           missing is no error: the removal ends before it, and the archive notes it (archive/owner/verify.h).
 * Safety    the thread of the log's handle.
 * Source    man/sc-seal.1, "RETENTION".
 */
#ifndef SC_ARCHIVE_OWNER_GATE_H
#define SC_ARCHIVE_OWNER_GATE_H

#include "archive/owner/owner.h"
#include "log/format/ranges.h"
#include "log/seal/jump.h"

struct sc_limits {
	struct sc_keep given[SC_RETAIN_TIERS]; /* apply unless the log records its own */
	/* For a replica: 1 if it has the latest settings of its store, 0 if it lags. */
	int (*is_latest)(void *arg, struct sc_err *err);
	void *arg;
	const struct sc_jump *clock;
	bool *withheld; /* is set if rows stay only because that clock has jumped */
	/* The caller sets the members above. */
	struct sc_keep keep[SC_RETAIN_TIERS];
	uint64_t store_calls; /* when they were read */
};
/* After a failure there is no limit, so that nothing is deleted. */
int sc_limits_read(struct sc_limits *limits, struct sc_log *log, struct sc_err *err);
/* For assertions just before a deletion. True for NULL. */
bool sc_limits_are_fresh(const struct sc_limits *limits);

enum sc_copy {
	SC_COPY_LOCAL,   /* the log's; the archive's segments remain */
	SC_COPY_TRIMMED, /* the same, but shipped pieces count too */
	SC_COPY_ARCHIVE, /* the archive's; a last copy, since the log then counts them as expired, but its own is read */
	SC_COPY_SPARE,   /* objects whose rows the caller has found in the archive's segments */
	SC_COPY_STORE,   /* a store's commits; the log remains, and has passed this gate for older rows */
};

struct sc_removal {
	enum sc_copy copy;
	struct sc_log *log;
	struct sc_archiver *archiver; /* checked in this round; NULL: it vouches for no row */
	uint64_t first, next;
	/* Local rows may go without another copy, unless `confirmed`, a result of sc_gate_survey, has them. */
	bool drops;
	const struct sc_ranges *confirmed;
	void (*warn)(const struct sc_err *err); /* gets those rows before they go; NULL if no archive is expected */
	struct sc_limits *limits;   /* that ask for it; NULL: the operator does */
	/*
	 * Required with limits: the offset below which rows were due LAG_US ago, by the wall clock. It need
	 * not look beyond ENOUGH.
	 */
	int (*due)(void *arg, int64_t lag_us, uint64_t enough, uint64_t *ret_next, struct sc_err *err);
	/* Removes the copy of the rows below NEXT, which is above `first`. */
	int (*remove)(void *arg, uint64_t next, struct sc_err *err);
	void *arg;
};
/* *RET_NEXT is the offset up to which the rows were removed. None are if the limits have changed. */
int sc_gate_remove(const struct sc_removal *removal, uint64_t *ret_next, struct sc_err *err);
/* Its first step, for plans and dry runs: how far the rows are due, by the clock that applies to each. */
int sc_gate_due(const struct sc_removal *removal, uint64_t *ret_next, struct sc_err *err);
/* The first offset from FROM on whose row would have no copy left; UINT64_MAX if there is none. */
uint64_t sc_gate_first_last_copy(const struct sc_removal *removal, uint64_t from);
/*
 * Its verification alone, so that damage can be repaired first. *RET_NEXT is set in any case, to the
 * first offset whose archived copy neither is intact nor has expired. Until the next sc_archive_check
 * no object is read twice.
 */
int sc_gate_verify(struct sc_archiver *archiver, enum sc_copy copy, uint64_t from, uint64_t end, uint64_t *ret_next,
		   struct sc_err *err);
/* The same past such offsets. CONFIRMED becomes the set of all others, or empty after an error. */
int sc_gate_survey(struct sc_archiver *archiver, enum sc_copy copy, uint64_t from, uint64_t end,
		   struct sc_ranges *confirmed, struct sc_err *err);
/* The first rows in [FROM, END) that the log has archived and the survey has not confirmed, or zeroes. */
struct sc_offsets sc_gate_first_spoiled(const struct sc_archiver *archiver, const struct sc_ranges *confirmed,
					uint64_t from, uint64_t end);

/* The first offset from FROM on, up to END, whose row the log has and cannot read. */
uint64_t sc_gate_read_log(struct sc_log *log, uint64_t from, uint64_t end);

struct sc_archive_items;
/* PIECES are about to be deleted. Omits those that an interrupted merge has left, unless its result is intact. */
int sc_gate_filter_pieces(struct sc_archive *archive, struct sc_archive_items *pieces, struct sc_err *err);
/*
 * Set-aside messages are about to be deleted. 1 if each row of the log's latest recovery, and each earlier
 * one from offset FROM on, is intact or given up; 0. Trimmed rows are read through ARCHIVER, or count as
 * intact if that is NULL.
 */
int sc_gate_verify_recovered(struct sc_log *log, struct sc_archiver *archiver, uint64_t from, struct sc_err *err);

#endif
