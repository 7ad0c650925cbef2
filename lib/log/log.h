/*
 * log/log.h: the face of a log: create, open, append, state, trim, sources.
 *
 * Owns      a handle until sc_log_close; texts and lines handed out are borrowed until the next
 *           call on it.
 * Units     offsets count rows from 1; times in us since 1970 UTC; sizes in bytes.
 * Errors    SC_E_NOLOG, SC_E_CANTCREAT, SC_E_IO, SC_E_BUSY, SC_E_DATA, SC_E_CONFIG (network file
 *           system, other format), SC_E_NOAUTH, SC_E_REFUSED (offsets), SC_E_STALE (schema); the
 *           log's path named.
 * Safety    a handle stays in its thread, or is handed from one to another; any number of handles,
 *           threads and processes may append, read, follow and seal one log at once.
 * Source    man/sc-format.5.
 */
#ifndef SC_LOG_LOG_H
#define SC_LOG_LOG_H

#include <limits.h>
#include <stdbool.h>
#include <stdio.h>

#include "base/bytes.h"
#include "base/err.h"
#include "json/schema.h"
#include "log/format/run.h"
#include "log/retention.h"

#define SC_MESSAGE_STANDARD (16u << 20) /* default limit; the same as sc-capture's */
/* Skipped offsets end below this, so that some remain for rows. */
#define SC_NEXT_MAX (UINT64_MAX - 2 - (1ull << 20))

struct sc_log;

struct sc_log_settings {
	struct sc_span schema;    /* text; empty = any JSON value */
	uint64_t message_max;     /* 0 = SC_MESSAGE_STANDARD */
	uint64_t journal_bytes;   /* rotate at; 0 = 8 MiB */
	bool force_network_fs;    /* writers are not refused on any file system */
	struct sc_retention retention;
};
int sc_log_create(const char *path, const struct sc_log_settings *settings, struct sc_err *err);
bool sc_log_exists(const char *path);
/* Records force_network_fs in the log at PATH, if there is one. */
int sc_log_force_network_fs(const char *path, struct sc_err *err);
/* SC_E_CANTCREAT unless PATH does not exist or is an empty directory. */
int sc_log_check_vacant(const char *path, struct sc_err *err);
/* Does a directory with the entry NAME still count as empty, as the root of a new volume does? */
bool sc_log_is_vacant_entry(const char *name);

/* SC_LOG_REPAIR appends too, and goes on although rows are missing from the files: for a trim by
 * hand. */
enum sc_log_mode { SC_LOG_READ, SC_LOG_APPEND, SC_LOG_REPAIR };
int sc_log_open(const char *path, enum sc_log_mode mode, struct sc_log **ret_log,
		struct sc_err *err);
void sc_log_close(struct sc_log *log);
/* Does it use the writers' index? Otherwise it reads the files of a copy, or through another mount. */
bool sc_log_shares_index(const struct sc_log *log);

/* sc_err_on for this log, after sc_err_set. */
int sc_log_err(const struct sc_log *log, struct sc_err *err);
bool sc_log_no_space(const struct sc_err *err); /* a disk or a quota is full */

const char *sc_log_path(const struct sc_log *log);
const char *sc_log_name(const struct sc_log *log);       /* the folder's name: the stream's */
const char *sc_log_stream_id(const struct sc_log *log);
/*
 * The schema as this handle knows it, NULL without one; it lives until sc_log_reload says 1. Others
 * may change it (sc_log_migrate): the version counts from 1, `from` is the first offset that was
 * checked by it.
 */
const struct sc_schema *sc_log_schema(const struct sc_log *log);
uint64_t sc_log_schema_version(const struct sc_log *log);
uint64_t sc_log_schema_from(const struct sc_log *log);
/* 1: the schema was changed, what the handle said of it is gone; 0: it is in force. One stat. */
int sc_log_reload(struct sc_log *log, struct sc_err *err);
/* All that the log ever had, the last one in force; SCHEMA as published, empty: any JSON value. */
int sc_log_schemas(struct sc_log *log,
		   int (*each)(void *arg, uint64_t version, uint64_t from, struct sc_span schema), void *arg,
		   struct sc_err *err);
uint64_t sc_log_message_max(const struct sc_log *log);

struct sc_log_state {
	uint64_t first_offset;    /* the first row that is still held; = next_offset when none is */
	uint64_t last_offset;     /* of the last row held; 0 when none is */
	uint64_t next_offset;     /* the frontier: what the next row will get */
	uint64_t floor;           /* rows below were given up; none was ever between it and first_offset */
	uint64_t rows;            /* held */
	uint64_t bytes;           /* of lines, held */
	uint64_t rows_before;     /* appended below first_offset, and not held any more */
	int64_t first_us, last_us;/* append times of the first and last row held; 0 when none */
	uint64_t journals, segments;
	uint64_t sealed_next;     /* rows below it are in segments (or are not held); 0 when nothing was ever sealed */
	uint64_t sealed_rows, sealed_bytes; /* in segments, also those below first_offset in its segment; bytes of lines */
	uint64_t commit_seq;      /* rises with every commit */
	uint64_t journal_first;   /* the lowest offset that the journal in use can hold */
};
/* As of now; waits for nobody. */
int sc_log_state(struct sc_log *log, struct sc_log_state *ret_state, struct sc_err *err);

/* A position between two rows. It is the same in every copy of a log. */
struct sc_log_point {
	uint64_t offset;          /* of the row after it; at the end, the next offset */
	uint64_t rows, bytes;     /* appended before it, deleted ones included */
	int64_t time_us;          /* of the row after it; at the end, of the last row */
};
/*
 * 1 and the point before the first row held at or above OFFSET; 0 and the end of the log. A lost row
 * counts as held until reindex accepts the loss: SC_E_DATA if the point is between two such rows.
 */
int sc_log_locate(struct sc_log *log, uint64_t offset, struct sc_log_point *ret_point, struct sc_err *err);

struct sc_log_usage {
	uint64_t journal_bytes;   /* files, with what is written ahead */
	uint64_t segment_bytes;   /* files */
	uint64_t index_bytes;
	uint64_t readers;         /* slots of the index in use; 0 when this user cannot see them */
};
int sc_log_usage(struct sc_log *log, struct sc_log_usage *ret_usage, struct sc_err *err);

/*
 * One commit: all rows or none, one fdatasync. MESSAGES are rows as stored (sc_row_project), back
 * to back in TEXT, LENS[i] bytes each. With OFFSETS (mirror) these are the offsets, rising; else
 * the next ones are assigned.
 */
struct sc_log_rows {
	struct sc_span text;
	const uint32_t *lens;
	const uint64_t *offsets;  /* NULL = assign */
	const int64_t *times_us;  /* append times; NULL, or 0 for a row, is now. One below the log's last is raised */
	size_t count;
	uint64_t if_next;         /* not 0: refuse (SC_E_REFUSED) unless the next offset is this */
	struct sc_span source;    /* named source to move in the same commit, or empty */
	/* With a source: each row's offset there, rising. Rows at or below the stored one are skipped. */
	const uint64_t *source_offsets;
	/*
	 * by which schema they were checked (sc_log_schema_version); 0 = by the handle's. If that
	 * is not in force any more: SC_E_STALE and nothing done. Then sc_log_reload, check them
	 * again.
	 */
	uint64_t schema_version;
	/* idempotent producer, or empty: (id, epoch, sequence of the first row). producer_last: of
	 * the last row, where numbers are left out; 0 = one number a row */
	struct sc_span producer;
	uint64_t producer_epoch, producer_seq, producer_last;
	struct sc_span notes;     /* from sc_ext_put_note; the commit sets their `last` */
	bool late;                /* the rows are older than those before them; see SC_NOTE_LATE */
};
struct sc_log_commit {
	uint64_t first, last;     /* offsets given */
	int64_t appended_us;      /* of the last row */
	uint64_t raised;          /* offset of the first row whose time in times_us was raised, or 0 */
	size_t skipped;           /* leading rows that the source had delivered already */
	bool duplicate;           /* all rows were there, and nothing was appended; first/last are theirs, or 0 if unknown */
	struct sc_span lines;     /* the [offset,msg]\n lines, as they are on disk; borrowed until the next append */
};
int sc_log_append(struct sc_log *log, const struct sc_log_rows *rows, struct sc_log_commit *ret_commit,
		  struct sc_err *err);
/*
 * Would sc_log_append find a producer's ROWS to be duplicates? 1 and their first offset, which is 0
 * if unknown. Only the count and the producer's members are used.
 */
int sc_log_has_rows(struct sc_log *log, const struct sc_log_rows *rows, uint64_t *ret_first,
		    struct sc_err *err);

/*
 * Another schema from the next row on; rows that are there stay as they are. SC_E_CONFIG: it may
 * not follow (sc_schema_may_follow), or is none. After 0 it is in force and stays so; after an
 * error nothing was changed; after an error of the disk, a kill or a power cut one of both is in
 * force. The handle's own view moves as by sc_log_reload.
 */
struct sc_log_migration {
	struct sc_span schema;    /* text; may be empty if one of the next three is set */
	uint64_t message_max;     /* not 0: raise the limit to this in the same step; SC_E_CONFIG if lower */
	bool fix_times;           /* if the log is ahead of the clock, correct it (log/times.h) */
	struct sc_retention retention; /* a change; a retired log accepts it too */
	int64_t archive_retention_us;  /* that change gets a stamp above this one, which the archive has */
	uint64_t if_version;      /* not 0: SC_E_STALE unless this schema is in force */
	bool dry;                 /* only say what would be */
	void *arg;
	void (*change)(void *arg, const struct sc_schema_change *change); /* or NULL; as soon as it is decided */
};
struct sc_log_migrated {
	uint64_t version, from;   /* in force now, or would be */
	size_t changes;           /* 0: it was in force already */
	bool limit_raised, times_fixed, retention_changed;
	struct sc_retention retention; /* recorded now, or would be */
};
int sc_log_migrate(struct sc_log *log, const struct sc_log_migration *migration,
		   struct sc_log_migrated *ret_migrated, struct sc_err *err);

/*
 * A retired log refuses appends and migrations from every process. Reading, sealing and trimming
 * continue.
 */
struct sc_retirement {
	int64_t at_us;
	uint64_t end_offset;      /* the next offset at that time; 0: the log is not retired */
};
/* As of the handle's last sc_log_open, sc_log_reload or sc_log_append. */
struct sc_retirement sc_log_retirement(const struct sc_log *log);
/* By the same state: SC_E_REFUSED, with the field why=retired, or 0. */
int sc_log_check_retired(const struct sc_log *log, const char *tried, struct sc_err *err);
/* Retires or revives the log, durably. 1: changed; 0: it was in that state already. */
int sc_log_set_retired(struct sc_log *log, bool retired, struct sc_err *err);

/* Records whether the offset gaps from the next row on are a filter's, and so no sign of a loss. */
int sc_log_set_sparse(struct sc_log *log, bool sparse, struct sc_err *err);
/* The offset since which that has been so without a break, or 0. */
uint64_t sc_log_sparse_from(struct sc_log *log);

/*
 * The URL of the store of which this log is a replica, or NULL. A replica refuses appends, migrations
 * and retirement with SC_E_CONFIG, except through its leader (replication/replication.h).
 */
const char *sc_log_store(const struct sc_log *log);
/* That refusal, by the same state as sc_log_retirement, or 0. */
int sc_log_check_replica(const struct sc_log *log, const char *tried, struct sc_err *err);

/* 1 and the offset; 0 if the log knows no source of that name. */
int sc_log_source(struct sc_log *log, struct sc_span name, uint64_t *ret_offset,
		struct sc_err *err);
/* Each source in turn. */
int sc_log_sources(struct sc_log *log, int (*each)(void *arg, struct sc_span name, uint64_t offset),
		   void *arg, struct sc_err *err);

/*
 * The newest note of each name (log/format/block.h). Stored rows can lack notes,
 * so a writer must cope with one that is missing, or older than the last rows.
 */
struct sc_note;
typedef int sc_note_fn(void *arg, const struct sc_note *note, struct sc_err *err);
int sc_log_notes(struct sc_log *log, sc_note_fn *each, void *arg, struct sc_err *err);
#define SC_NOTE_LATE "late" /* the first offset of the newest run of late rows */

/* 1 and what a producer's last commit was; 0 if the log knows none of that name. */
struct sc_log_produced {
	uint64_t epoch, seq_first, seq_last;
	uint64_t last_offset;
};
int sc_log_producer(struct sc_log *log, struct sc_span name, struct sc_log_produced *ret_produced,
		    struct sc_err *err);

/* A segment as the log knows it. */
struct sc_sealed {
	uint64_t first, last;     /* offsets of its rows; its name is made of them */
	uint64_t next;            /* the lowest offset that may follow it */
	uint64_t rows, bytes;     /* of lines */
	uint64_t rows_before, bytes_before; /* appended to the log before its first row */
	uint64_t file_bytes;      /* 0: not known, in a dry run */
	int64_t first_us, last_us;
	uint64_t schema;          /* a hash of it: the same for the same schema */
};
/* Those that the log holds at one moment, from the lowest. A result other than 0 ends it and is
 * returned. */
int sc_log_segments(struct sc_log *log, int (*each)(void *arg, const struct sc_sealed *segment), void *arg,
		    struct sc_err *err);
/* The same as an array, which the caller frees. */
int sc_log_list_segments(struct sc_log *log, struct sc_sealed **ret_items, size_t *ret_count,
			 struct sc_err *err);
/* Opens its file for reading. SC_E_DATA: it is missing. */
int sc_log_open_segment(const struct sc_log *log, const struct sc_sealed *segment, int *ret_fd,
			uint64_t *ret_size, struct sc_err *err);
void sc_log_segment_path(const struct sc_log *log, const struct sc_sealed *segment,
		char ret_path[PATH_MAX]);

/* Rows below BEFORE are given up, from the lowest, whole journals at a time; rows at or above it
 * stay. The floor itself is exact: reads begin at BEFORE at once, also when its journal holds
 * lower rows. */
int sc_log_trim(struct sc_log *log, uint64_t before, struct sc_err *err);
/* Its refusal, SC_E_REFUSED "ahead", if BEFORE is above the next offset now; or 0. */
int sc_log_check_trim(struct sc_log *log, uint64_t before, struct sc_err *err);

/*
 * The next COUNT offsets, and all others below LEAST, are given to no row any more: at once, for
 * every process, and also after a power cut. What was left out; nothing when COUNT is 0 and LEAST
 * is not above the next offset. SC_E_REFUSED: there are not so many.
 */
int sc_log_skip(struct sc_log *log, uint64_t count, uint64_t least, uint64_t *ret_first,
		uint64_t *ret_next, struct sc_err *err);
/* Its error if too few offsets remain, for callers that check first. */
int sc_log_refuse_skip(const struct sc_log *log, struct sc_err *err);

struct sc_log_proof {
	uint64_t rows, bytes, blocks, first, last; /* blocks: or frames of segments */
	uint64_t segments, journals; /* files that were read */
	uint64_t orphans;          /* files that belong to nothing (warned, not an error) */
	char hash[33];             /* 32 hex digits over the lines in order: the same for live, sealed and archived rows */
};
/*
 * Reads everything (or the range) and checks checksums, chain, counters. SC_E_DATA names file,
 * position and last good offset.
 */
int sc_log_verify(const char *path, uint64_t from, uint64_t to, struct sc_log_proof *ret_proof,
		struct sc_err *err);
/* One line, as text or JSON; only the JSON has the count of orphans, and only with ORPHANS. */
/* NAME is NULL unless there are several logs. */
void sc_log_proof_write(FILE *out, const char *name, const struct sc_log_proof *p, bool json, bool orphans);
/*
 * Throw the index away and rebuild it from the files. Rows that are missing there are given up,
 * but no offset is used twice. 1: there are such.
 */
int sc_log_reindex(const char *path, struct sc_err *err);
/*
 * The same without giving up any row; it does not read the old index.mdb. SC_E_DATA: the active
 * journal is damaged. The old index then stays, with which the log may still open and be repaired.
 */
int sc_log_rebuild_index(const char *path, struct sc_err *err);

#endif
