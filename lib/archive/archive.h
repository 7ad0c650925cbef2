/*
 * archive/archive.h: the third tier: a log's segments in a place elsewhere, written by one machine and
 * read by any.
 *
 * Owns      handles until they are closed; a log that is archived is the caller's and outlives the
 *           handle; runs, texts and steps are borrowed until the next call on the handle, or for
 *           the callback.
 * Units     offsets count rows from 1; sizes in bytes; times in us since 1970 UTC.
 * Errors    what store/store.h says, and: SC_E_NOLOG there is no archive of a log at that URL;
 *           SC_E_NOAUTH another machine took it over; SC_E_DATA damage or missing segments, with
 *           file and last_good, or an object that is not what we would have put there; SC_E_REFUSED
 *           offsets, as log/reader.h; SC_E_CONFIG another stream, a newer format.
 * Safety    a handle stays in its thread. One machine writes; any number read meanwhile, without a
 *           lock. A reader's memory does not grow with the range: one segment's index, a frame,
 *           what is read ahead, and the entries of list.json and a few pages.
 * Source    man/sc-format.5, "Archive".
 *
 * Below the archive's URL, which ends with the log's name:
 *     log.json          as the log's own; log.copy.json is its second copy
 *     epoch.json        who may write, and from which offset on rows are kept; changed only by
 *     compare-and-swap
 *     list.json         the segments, for readers who cannot list (https), and a copy of epoch.json
 *     pages/NAME        the older entries of a long list; see archive/pages.h
 *     sealed/NAME       the segments; created once, and replaced only if damaged
 *     journal/NAME      blocks of journals that are in no segment yet; created once, removed when
 *     segments hold their rows. They are not in list.json.
 */
#ifndef SC_ARCHIVE_ARCHIVE_H
#define SC_ARCHIVE_ARCHIVE_H

#include "log/meta.h"
#include "log/proof.h"
#include "log/range.h"
#include "log/reader.h"
#include "log/seal/seal.h"
#include "store/store.h"

#define SC_RESTORE_JUMP (1ull << 20) /* the fewest offsets that a new owner skips */

struct sc_archive;

/* To read; URL ends with the log's name. SETTINGS may be NULL. Rows that list.json names and no
 * object has are lost, also at either end: reading them gives SC_E_DATA. */
int sc_archive_open(const char *url, const struct sc_store_settings *settings, struct sc_archive **ret_archive,
		    struct sc_err *err);
/* As sc_archive_open; when there is no archive at URL itself: the one of the log NAME in the
 * folder of archives there. */
int sc_archive_find(const char *url, const char *name, const struct sc_store_settings *settings,
		    struct sc_archive **ret_archive, struct sc_err *err);
/* As sc_archive_open, for a URL as archive.json records it. SC_E_NOLOG also if it is not LOG's. */
int sc_archive_open_noted(const struct sc_log *log, const char *url, const struct sc_store_settings *settings,
			  struct sc_archive **ret_archive, struct sc_err *err);
void sc_archive_close(struct sc_archive *archive);
/* See what is there now. Readers that are open go on. */
int sc_archive_refresh(struct sc_archive *archive, struct sc_err *err);
/* How many changes of its owner an archive must remember, and how many it can. */
struct sc_takeovers {
	size_t count, max;
};
/* Counts those with rows before them that have not expired. ARCHIVE may be NULL. */
struct sc_takeovers sc_takeovers_of(const struct sc_archive *archive);

struct sc_archive_state {
	const char *url;          /* to show */
	const char *stream_id;
	uint64_t epoch;           /* 0: nobody has claimed it */
	uint64_t first_offset;    /* of the first row held; = next_offset when none is */
	uint64_t last_offset;     /* of the last row held; 0 when none is */
	uint64_t next_offset;     /* above the last row held; 1 when there never was one */
	uint64_t segments, file_bytes; /* of those listed so far; a page that was not read is one segment */
	uint64_t late;            /* segments of machines that were replaced, which came afterwards and count for nothing */
	uint64_t shipped, shipped_bytes; /* objects of rows that are in no segment yet, or were not when they came */
	uint64_t lost_tail;       /* the first offset of the last segment, if that is lost; else 0 */
	bool lost_ownership;      /* the writer has found that another log took it over */
	bool observed;            /* the log does not own it: see SC_ARCHIVE_OBSERVE */
	const char *host;         /* of the owner */
	uint64_t floor;           /* the rows below it have expired */
	uint64_t common_next;     /* from here on it was found to have other rows than the log */
};
/* As of the opening or the last refresh. */
struct sc_archive_state sc_archive_state(const struct sc_archive *archive);
/* The corrected time of the row at OFFSET, which is stored as TIME; see log/times.h. */
int64_t sc_archive_time(struct sc_archive *archive, uint64_t offset, int64_t time_us);
/* First offset whose append time is at or after WHEN; next_offset if there is none. */
int sc_archive_offset_at(struct sc_archive *archive, int64_t when_us, uint64_t *ret_offset,
		struct sc_err *err);
/* The offset of the row that was appended after ROW others: first_offset if that row has expired,
 * next_offset if it is not archived yet. */
int sc_archive_row_offset(struct sc_archive *archive, uint64_t row, uint64_t *ret_offset,
		struct sc_err *err);
/* 1 and the point before the first row, without its time; 0 if that row is lost or cannot be counted. */
int sc_archive_start(struct sc_archive *archive, struct sc_log_point *ret_point, struct sc_err *err);
/* The point before the oldest segment within LIMIT from which no row is missing up to END. */
int sc_archive_unbroken_start(struct sc_archive *archive, const struct sc_keep *limit,
			      const struct sc_log_point *end, struct sc_log_point *ret_point, struct sc_err *err);
/* Parses the archive's log.json into SETTINGS, which is initialized. */
int sc_archive_settings(struct sc_archive *archive, struct sc_settings *settings, struct sc_err *err);
/* Where to start reading the rows from WHEN on: sc_archive_offset_at, or the start of a hole just
 * before that row, which may have had rows of that time. */
int sc_archive_offset_since(struct sc_archive *archive, int64_t when_us, uint64_t *ret_offset, struct sc_err *err);
/* How many rows were appended up to the archive's end. Without a segment or an anchor, only its own. */
int sc_archive_count_rows(struct sc_archive *archive, uint64_t *ret_rows, struct sc_err *err);
/* 1 and how many of them the objects before OFFSET account for, without reading a later one; 0: unknown. */
int sc_archive_count_before(struct sc_archive *archive, uint64_t offset, uint64_t *ret_rows, struct sc_err *err);
/* The offset for the `since` of RANGE, or unless START, for its `until`. A time among offline segments is no
 * error if the range's own offset is shown to be the tighter bound, which is then the result. */
int sc_archive_time_bound(struct sc_archive *archive, const struct sc_range *range, bool start, uint64_t *ret_offset,
			  struct sc_err *err);
/* As sc_range_resolve. */
int sc_archive_range(struct sc_archive *archive, const struct sc_range *range, uint64_t *ret_from, uint64_t *ret_end,
		     struct sc_err *err);

/* As log/reader.h: FROM 0 is the earliest; SC_E_REFUSED "evicted" or "ahead"; 0 at the end of
 * what the archive held. The archive outlives the reader. */
struct sc_archive_reader;
int sc_archive_reader_open(struct sc_archive *archive, uint64_t from, struct sc_archive_reader **ret_reader,
			   struct sc_err *err);
/* The same for a caller that expects to read up to END: those rows are downloaded ahead of it. */
int sc_archive_reader_open_ahead(struct sc_archive *archive, uint64_t from, uint64_t end,
				 struct sc_archive_reader **ret_reader, struct sc_err *err);
int sc_archive_reader_next(struct sc_archive_reader *reader, size_t max_bytes, struct sc_run *ret_run,
			   struct sc_err *err);
void sc_archive_reader_skip(struct sc_archive_reader *reader, const struct sc_segment_skip *skip);
void sc_archive_reader_close(struct sc_archive_reader *reader);
/* The offset and the time of the first row from FROM on. 1; 0: there is none. RET_TIME_US may be NULL. */
int sc_archive_find_row(struct sc_archive *archive, uint64_t from, uint64_t *ret_offset, int64_t *ret_time_us,
			struct sc_err *err);
/* Whether a reader's ERR reports a hole, which no retry cures, and its offsets [first, next). */
bool sc_archive_hole_of(const struct sc_err *err, uint64_t *ret_first, uint64_t *ret_next);
/* As sc_log_prove. */
int sc_archive_prove(struct sc_archive *archive, uint64_t from, uint64_t end, XXH3_state_t *all,
		     struct sc_log_proof *proof, struct sc_err *err);
/* Read the rows in [from, end) and prove them, as sc_log_verify does; the hash is the same. */
int sc_archive_verify(struct sc_archive *archive, uint64_t from, uint64_t end, struct sc_log_proof *ret_proof,
		      struct sc_err *err);

/* How a log's archive is opened. */
enum {
	SC_ARCHIVE_DRY = 1,         /* nothing is written */
	SC_ARCHIVE_ACCEPT_LOSS = 2, /* it may be an older copy of the recorded archive */
	SC_ARCHIVE_NEW = 4,         /* an empty location replaces the recorded archive */
	SC_ARCHIVE_OBSERVE = 8,     /* a replica or a trial restore may read one that it does not own */
	SC_ARCHIVE_UNCHECKED = 16,  /* for updating its table: its rows are not compared with the log's */
	SC_ARCHIVE_NO_RECORD = 32,  /* a corrupt archive.json counts as none */
	SC_ARCHIVE_ALL_PAGES = 64,  /* the objects of every page are listed */
};
/*
 * To archive LOG in the folder of archives at URL (the log's name is added). Unless it is a dry run,
 * the caller holds the log's seal until the archive is closed. A log that records no archive claims
 * an empty location. Otherwise it has to be the recorded archive, wherever that is now: see
 * archive/holdings.h.
 */
int sc_archive_open_log(struct sc_log *log, const char *url, const struct sc_store_settings *settings, unsigned how,
			struct sc_archive **ret_archive, struct sc_err *err);
/* The same at the location that LOG records. *RET_ARCHIVE is NULL if it records none. */
int sc_archive_open_recorded(struct sc_log *log, const struct sc_store_settings *settings, unsigned how,
			     struct sc_archive **ret_archive, struct sc_err *err);
/* The archive as it is becomes this log's alone: the machine that had it is refused from then on.
 * Not in a dry run. */
int sc_archive_take_over(struct sc_archive *archive, struct sc_err *err);
/*
 * For a log that lost its archive.json, or is another copy of that log: opens and takes over. The
 * archive is proved to be a part of the log before: SC_E_REFUSED "ahead" when it has rows that the
 * log has not (then sc_log_restore is the way), SC_E_DATA when the newest ones are others; then
 * whoever has it keeps it. The log goes on above all that the other one may have given, and what
 * that one has on its way counts for nothing; SC_E_REFUSED "no_offsets", "too_often": there are not
 * so many offsets, or marks. Dry: as the archive is now, nothing is changed.
 */
struct sc_archive_seizure {
	bool dry, accept_loss;
	bool no_jump;             /* no offset is left out: the other one gave none, or the same ones */
	uint64_t jump;            /* so many are, at least; less than 2^20 is that */
	bool jump_given;          /* also when the log takes it back from a restore that has archived nothing */
	int64_t now_us;           /* 0 = the clock's */
	struct sc_damage *damage; /* of the log; a move requires it, and records the damage that it meets */
	/* of what came of it, once it is done */
	char host[80];            /* who had it, and since when; empty: nobody */
	int64_t since_us;
	uint64_t epoch;           /* ours */
	uint64_t first, next;     /* what was left out; the log goes on at NEXT */
	/* of a move */
	char moved_from[1024];    /* empty: nothing was copied */
	uint64_t fork;            /* the rows from here on were not the log's, and were not copied; or 0 */
};
int sc_archive_seize(struct sc_log *log, const char *url, const struct sc_store_settings *settings,
		     struct sc_archive_seizure *seizure, struct sc_archive **ret_archive, struct sc_err *err);
/* The same after copying the log's history from the recorded archive, which stays as it is, to URL.
 * No offset is skipped. It may be killed and called again. */
int sc_archive_move(struct sc_log *log, const char *url, const struct sc_store_settings *settings,
		    struct sc_archive_seizure *seizure, struct sc_archive **ret_archive, struct sc_err *err);

enum sc_archive_act {
	SC_ARCHIVE_UPLOADED,      /* the segment was put there, and verified */
	SC_ARCHIVE_FOUND,         /* it was there, and was verified: an earlier run died before it could note it */
	SC_ARCHIVE_REMOVED,       /* the archive does not hold it any more */
	SC_ARCHIVE_SHIPPED,       /* rows of a journal were put there, and verified */
	SC_ARCHIVE_LOST,          /* rows that were there are not, nor does the log have them: somebody removed their objects */
	SC_ARCHIVE_SKIPPED,       /* the log dropped these rows unarchived; the archive continues after them */
	SC_ARCHIVE_REPAIRED,      /* an object that was damaged or missing is replaced */
	SC_ARCHIVE_UNREADABLE,    /* the log's segment is damaged, and was not uploaded */
};
struct sc_archive_step {
	enum sc_archive_act act;
	uint64_t first, last, file_bytes;
	const char *file;         /* in place of those, for repaired metadata; else NULL */
};
struct sc_damage;
struct sc_limits;
struct sc_archive_options {
	void *arg;                /* of the callbacks; each may be NULL */
	void (*step)(void *arg, const struct sc_archive_step *step); /* after it is done; in a dry run: would be */
	bool (*progress)(void *arg, uint64_t done, uint64_t total); /* bytes of files; false: stop here, with 0 */
	int64_t now_us;           /* 0 = the clock's */
	struct sc_limits *limits; /* from which sc_archive_keep's are derived; NULL: they are final */
	const struct sc_damage *damage; /* local files to skip, or to upload as they are; may be NULL */
};
/*
 * Begins a round that is to delete the local rows [FROM, END), which may be empty. It lists every
 * object if ALL is set, and once a day all or, with pages, a share of them.
 * It also repeats the comparison made at the opening.
 */
int sc_archive_check(struct sc_archive *archive, uint64_t from, uint64_t end, bool all,
		     const struct sc_archive_options *options, struct sc_err *err);
/* After a complete push: reports each range that is still lost as a step. SC_E_DATA "lost" if there
 * is one, unless ACCEPT, which removes them from the record. */
int sc_archive_report_losses(struct sc_archive *archive, bool accept, const struct sc_archive_options *options,
			     struct sc_err *err);
/* Every segment of the log that the archive has not yet, from the lowest. What an upload that died
 * left is finished. */
int sc_archive_push(struct sc_archive *archive, const struct sc_archive_options *options,
		struct sc_err *err);
/*
 * What is in journals and not yet there, each piece of a journal as one object, up to what readers
 * of the log see: whole commits, on disk. Nothing new: nothing is asked. Rows that were sealed
 * before they could be shipped come with their segments: until these were pushed nothing is
 * shipped, so that the archive has no hole. Many small objects are put together as larger ones.
 */
int sc_archive_ship(struct sc_archive *archive, const struct sc_archive_options *options,
		struct sc_err *err);
/* In a dry run, before the next two: SEGMENT would have been put there by now, if it is not
 * held. */
int sc_archive_foresee(struct sc_archive *archive, const struct sc_sealed *segment,
		struct sc_err *err);
/* The archive was seen, in this run, to hold all rows of SEGMENT, the very bytes or those it was
 * made of; or it had them for as long as it keeps rows. */
bool sc_archive_holds(const struct sc_archive *archive, const struct sc_sealed *segment);
/* Segments that are not to be kept go from the archive, from the lowest; the floor is published
 * before. The newest stays. */
int sc_archive_keep(struct sc_archive *archive, const struct sc_keep *keep, const struct sc_archive_options *options,
		    struct sc_err *err);

/* The rest is for the archive's table. A reader may call sc_archive_host and sc_archive_skipped. */

/* sc_archive_open_recorded without its sweep and its hint about retention. */
int sc_archive_open_owned(struct sc_log *log, const struct sc_store_settings *settings, unsigned how,
			  struct sc_archive **ret_archive, struct sc_err *err);
/* Reads epoch.json again. SC_E_NOAUTH if the log no longer owns the archive. */
int sc_archive_fence(struct sc_archive *archive, struct sc_err *err);
struct sc_archive_host {
	struct sc_log *log;
	struct sc_store *store;
	const char *prefix;       /* of the archive's keys */
	const char *owner;        /* changes with each restore and take-over */
	uint64_t first, next;     /* the offsets of its segments, including lost ones */
};
struct sc_archive_host sc_archive_host(const struct sc_archive *archive);
/* The sum of the offset ranges of its segments. */
uint64_t sc_archive_count_offsets(const struct sc_archive *archive);
/* After SC_ARCHIVE_UNCHECKED. Sets only first, last, file_bytes and an estimate of bytes. The caller
 * frees the array. */
int sc_archive_segments(const struct sc_archive *archive, struct sc_sealed **ret_segments,
			size_t *ret_count, struct sc_err *err);
/* 1 if rows were appended between segment I and the one before it. */
int sc_archive_has_rows_between(struct sc_archive *archive, size_t i, struct sc_err *err);
/* Whether a restore or take-over skipped OFFSET. A table file that ends there is invalid. */
bool sc_archive_skipped(const struct sc_archive *archive, uint64_t offset);
struct sc_tables_settings;
/* 1, or 0 and zeroed settings if the archive has no valid ones. */
int sc_archive_get_table_settings(struct sc_archive *archive, struct sc_tables_settings *ret_settings,
				  struct sc_err *err);
/* NULL deletes them. */
int sc_archive_put_table_settings(struct sc_archive *archive, const struct sc_tables_settings *settings,
				  struct sc_err *err);

#endif
