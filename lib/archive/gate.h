/*
 * archive/gate.h: the one function through which a copy of rows is removed.
 *
 * A copy goes only after the one that remains was read back, or matched the store's checksum. A last
 * copy goes only on request: by hand, or by limits that are the newest and were read after the last
 * call to a store, during which they could have changed.
 *
 * Sealing, compaction and merged shipments are no removals: each replaces files by one that it has
 * just written and read back.
 *
 * Errors    those of archive/holdings.h. SC_E_CONFIG with OUTDATED_LIMITS. A copy that is damaged or
 *           missing is no error: the removal ends before it, and the archive notes it (archive/verify.h).
 * Safety    the thread of the log's handle.
 * Source    man/sc-seal.1, "RETENTION".
 */
#ifndef SC_ARCHIVE_GATE_H
#define SC_ARCHIVE_GATE_H

#include "archive/archive.h"

struct sc_limits {
	struct sc_keep given[SC_RETAIN_TIERS]; /* apply unless the log records its own */
	/* For a replica: 1 if it has the latest settings of its store, 0 if it lags. */
	int (*is_latest)(void *arg, struct sc_err *err);
	void *arg;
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
	struct sc_archive *archive; /* checked in this round; NULL: it vouches for no row */
	uint64_t first, next;
	uint64_t last_copy_next;    /* the rows below it are to go even without another copy */
	struct sc_limits *limits;   /* that ask for it; NULL: the operator does */
	/* Removes the copy of the rows below NEXT, which is above `first`. */
	int (*remove)(void *arg, uint64_t next, struct sc_err *err);
	void *arg;
};
/* *RET_NEXT is the offset up to which the rows were removed. None are if the limits have changed. */
int sc_gate_remove(const struct sc_removal *removal, uint64_t *ret_next, struct sc_err *err);
/*
 * Its verification alone, so that damage can be repaired first. *RET_NEXT is set in any case, to the
 * first offset whose archived copy neither is intact nor has expired. Until the next sc_archive_check
 * no object is read twice.
 */
int sc_gate_verify(struct sc_archive *archive, enum sc_copy copy, uint64_t from, uint64_t end, uint64_t *ret_next,
		   struct sc_err *err);

#endif
