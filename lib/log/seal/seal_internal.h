/*
 * log/seal/seal_internal.h: what the files that seal share.
 *
 * Owns      struct sc_seal: one handle, one thread; a file being made until sc_seal_file_free.
 * Units     as in log/seal/seal.h.
 * Errors    as in log/seal/seal.h.
 * Safety    inside lib/log only.
 * Source    lib/formats.md, "Sealing".
 */
#ifndef SC_LOG_SEAL_SEAL_INTERNAL_H
#define SC_LOG_SEAL_SEAL_INTERNAL_H

#include "base/clock.h"
#include "log/log_internal.h"
#include "log/seal/repair.h"

struct sc_seal {
	struct sc_log *log;
	bool dry;
	int lock_fd;
	int64_t begun_us;         /* of the transaction in hand */
	struct sc_seal_report report;
};

static inline int64_t sc_seal_now_us(const struct sc_seal_options *o)
{
	return o->now_us ? o->now_us : sc_wall_us();
}

/* seal.c */
void sc_seal_step_done(const struct sc_seal_options *o, enum sc_seal_act act,
		       const struct sc_sealed *segment, uint64_t from);
/* sc_index_begin, timed: appends wait from here until sc_seal_end. */
int sc_seal_begin(struct sc_seal *seal, struct sc_kv_txn **ret_txn, struct sc_state *ret_state,
		  struct sc_err *err);
typedef int sc_seal_sources_exist(struct sc_kv_txn *txn, const void *sources, size_t count, struct sc_err *err);
/* One transaction that indexes SEALED in place of its SOURCES. 1; 0: they went, and no rebuild has indexed it. */
int sc_seal_replace(struct sc_seal *seal, sc_seal_sources_exist *exist, const void *sources, size_t count,
		    const struct sc_sealed *sealed, struct sc_err *err);
/* Commits if RC is 0, else aborts and returns RC. */
int sc_seal_end(struct sc_seal *seal, struct sc_kv_txn **txn, const struct sc_state *state, int rc,
		struct sc_err *err);

/* Deletes the files that are not in the index and not needed, and indexes those that were put back. */
int sc_seal_sweep(struct sc_seal *seal, struct sc_err *err);

/* seal_run.c */
/* sc_seal_run, which repairs damaged journals from SOURCE. With UNTIL: just the journals up to that one. */
int sc_seal_journals(struct sc_seal *seal, uint64_t until, const struct sc_repair_source *source,
		     const struct sc_seal_options *o, struct sc_err *err);
/* Starts a new journal, if ACTIVE is still the active one. */
int sc_seal_end_active(struct sc_seal *seal, uint64_t active, struct sc_err *err);

/* rewrite.c: the rows of a range become new segments, which replace its files. */
struct sc_rewrite {
	enum { SC_REWRITE_SEGMENT, SC_REWRITE_HOLE, SC_REWRITE_JOURNALS } kind;
	uint64_t first;           /* it may be below the floor */
	struct sc_log_point end;
	const struct sc_repair_source *source; /* for rows that cannot be read; may be NULL */
	bool resumes;             /* its first journal is partly sealed */
	bool is_strict;           /* it fails at lost rows, even if reindex has accepted some */
};
/* 1; 0: stopped, or trimmed meanwhile. */
int sc_rewrite(struct sc_seal *seal, const struct sc_rewrite *range, const struct sc_seal_options *o,
	       struct sc_err *err);

/* leftover.c */
struct sc_leftover_sink {
	const uint64_t *from; /* the next offset that is wanted, which `add` advances */
	bool (*add)(void *arg, struct sc_run *run); /* false: no more of this file */
	void *arg;
};
/* Passes on the consecutive intact rows that any file in the log's directories has. There may be none. */
int sc_leftover_read(struct sc_log *log, const struct sc_leftover_sink *sink, struct sc_err *err);

/* repair.c */
/* Seals the journals up to DAMAGED, and those after it up to an intact anchor. 1; 0: stop here. */
int sc_repair_journals(struct sc_seal *seal, uint64_t damaged, const struct sc_repair_source *source,
		       const struct sc_seal_options *o, struct sc_err *err);

/* seal_file.c: a segment that is being made under another name */
struct sc_seal_file {
	struct sc_seal *seal;
	const struct sc_seal_options *o;
	struct sc_segment_writer *writer;
	struct sc_schema *schema; /* our own, or NULL */
	int fd;
	uint64_t done, total;     /* bytes of lines, for progress */
	bool stopped;             /* as progress asked */
	char path[PATH_MAX];
};
/* SCHEMA: as published; empty = none. */
int sc_seal_file_begin(struct sc_seal_file *file, struct sc_seal *seal, const struct sc_seal_options *o,
		       struct sc_span schema, struct sc_err *err);
/* file->stopped afterwards: no more. */
int sc_seal_file_add(struct sc_seal_file *file, const struct sc_run *run, struct sc_err *err);
/* Whole, on disk and read back. */
int sc_seal_file_close(struct sc_seal_file *file, const struct sc_segment_tie *tie,
		       struct sc_segment_info *ret_info, struct sc_err *err);
/* Then renamed, which is durable after sc_tier_sync. */
int sc_seal_file_rename(struct sc_seal_file *file, const struct sc_sealed *sealed, struct sc_err *err);
/* All of that; it is not yet in the index. */
int sc_seal_file_finish(struct sc_seal_file *file, const struct sc_segment_tie *tie, struct sc_sealed *ret_sealed,
			struct sc_err *err);
/* Away with what was not finished. */
void sc_seal_file_free(struct sc_seal_file *file);
/* Puts SEALED into the index, in place of the segments that it overlaps and the journals before its end. */
int sc_seal_file_record(struct sc_kv_txn *txn, struct sc_state *state, const struct sc_sealed *sealed,
			struct sc_err *err);
/* Removes the journals that end at or below NEXT from the index. */
int sc_seal_forget_journals(struct sc_kv_txn *txn, struct sc_state *state, uint64_t next, struct sc_err *err);
/* Is SEGMENT in the index? 1, 0. */
int sc_seal_file_known(struct sc_kv_txn *txn, const struct sc_sealed *segment, struct sc_err *err);
/* The file is not to be, unless the index knows it by now. */
void sc_seal_file_discard(struct sc_seal *seal, const struct sc_sealed *segment);

#endif
