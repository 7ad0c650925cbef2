/*
 * archive/archive_internal.h: what the files of the archive share.
 *
 * Owns      as archive/archive.h.
 * Units     as archive/archive.h.
 * Errors    as archive/archive.h.
 * Safety    inside lib/archive only.
 * Source    man/sc-format.5, "Archive".
 *
 * archive-list.json is one line of JSON and then the text of list.json. The line has owner,
 * checked_us (the last full listing), etag_hash and list_hash (64-bit XXH3 of the ETag and the text),
 * and late (the segments that replaced hosts left). It is ignored unless the owner and both hashes
 * match. A writer deletes a killed predecessor's temporary files and unfinished uploads at start-up
 * or, if it uses this cache, when it uploads a segment.
 *
 * A location is the log's archive if it has the log's owner, epoch and rows. Rows are compared from
 * the newest object back, by hash chain, hash of the lines or line by line, until the chain or `held`
 * covers the rest. An object that ends just before the log's first row must join its chain. A segment
 * outside `held` must equal the local one. archive.json is written before the archive is claimed, and
 * after each verified upload. A move copies the segments, the blocks, the pages, list.json, log.json and last
 * epoch.json.
 */
#ifndef SC_ARCHIVE_ARCHIVE_INTERNAL_H
#define SC_ARCHIVE_ARCHIVE_INTERNAL_H

#include <limits.h>
#include <xxhash.h>

#include "base/clock.h"
#include "base/sys.h"
#include "archive/format/join.h"
#include "archive/gate.h"
#include "archive/holdings.h"
#include "archive/pages.h"
#include "archive/verify.h"
#include "log/blocks.h"
#include "log/format/meta.h"
#include "log/seal/damage.h"
#include "log/times.h"
#include "store/decay.h"

#define SC_ARCHIVE_FORMAT 1
#define SC_ARCHIVE_LOG SC_LOG_SETTINGS
#define SC_ARCHIVE_EPOCH "epoch.json"
#define SC_ARCHIVE_LIST "list.json"
#define SC_ARCHIVE_CACHE "archive-list.json" /* in the log */
#define SC_SIDES_STATE "outages.state" /* one number: 32 bits for the outages, and 32 for the messages */
#define SC_ARCHIVE_SEALED "sealed/"
#define SC_ARCHIVE_JOURNAL "journal/"
#define SC_ARCHIVE_BLOCKS ".blocks"
#define SC_ARCHIVE_SEGMENT ".ndjson.zst"
#define SC_ARCHIVE_TAG (sizeof(".e18446744073709551615") - 1)
#define SC_ARCHIVE_KEY \
	(NAME_MAX + 2 + sizeof(SC_ARCHIVE_SEALED) + SC_SEGMENT_NAME + SC_ARCHIVE_TAG)
#define SC_ARCHIVE_HOST 72
#define SC_ARCHIVE_BURNS_MAX 256
#define SC_ARCHIVE_JUMP_MAX (1ull << 40)

struct sc_archive_item {
	uint64_t first, last;     /* offsets, from its name */
	uint64_t epoch;           /* of who put it there, from its name; 0: it does not say */
	uint64_t bytes;           /* of the object */
	int64_t first_us, last_us; /* 0: it was not looked into yet */
	bool alone;               /* of what was shipped: no segment has all its rows */
	bool spare;               /* or they all have, and it is to go */
	bool foreseen;            /* a dry run's: it is not there, but would be */
	bool resized;             /* list.json has another size for it: it is not what was verified */
	bool unseen;              /* no object: rows that list.json says to be there, and nothing has */
	bool folded;              /* no object: a page that was not read; see archive/pages.h */
	bool piece;               /* of a journal, and not a segment */
};
/* By first; none is covered by another. */
struct sc_archive_items {
	struct sc_archive_item *items;
	size_t count, cap;
};

/* epoch.json */
struct sc_archive_epoch {
	char stream_id[40];
	uint64_t epoch;           /* 0: there is none */
	char owner[SC_UUID_TEXT];
	char host[SC_ARCHIVE_HOST];
	int64_t since_us;
	uint64_t floor;           /* rows below are given up */
	uint64_t start;           /* the offset of the first row that it should have; 0: not recorded */
	uint64_t named;           /* from that epoch on names say the epoch; 0: they never did */
	uint64_t lowest;          /* what came before that epoch counts for nothing; 0: all counts */
	struct sc_archive_burn burns[SC_ARCHIVE_BURNS_MAX]; /* ascending, apart */
	size_t burn_count;
	char etag[SC_STORE_ETAG_SIZE];
	bool paged;               /* it has the format of a paged archive, for good */
	bool needs_rewrite;       /* epoch.json has no checksum, or list.json stood in for it */
};

/* The objects that describe an archive. */
enum sc_archive_file { SC_FILE_LOG, SC_FILE_LOG_COPY, SC_FILE_EPOCH, SC_FILE_LIST, SC_FILE_PAGES, SC_FILES };

/* What a handle is to the archive, and so what it may change. */
enum sc_archive_role {
	SC_ROLE_READER,       /* it has no log, and changes nothing */
	SC_ROLE_OWNER,        /* of the log that owns the archive or is claiming it; changes both */
	SC_ROLE_DEPOSED,      /* an owner that has found another log's claim */
	SC_ROLE_OBSERVER,     /* of another copy of that log; changes only its own log's record */
	SC_ROLE_DRY_OWNER,    /* these two look as an owner and an observer do, and change nothing */
	SC_ROLE_DRY_OBSERVER,
	SC_ROLE_TABLE_WRITER, /* a dry owner, except that it changes the archive's table */
	SC_ROLE_RESTORER,     /* an owner whose log is still being built */
	SC_ROLE_COPIER,       /* the same without a claim; changes only the new log */
};

struct sc_archive {
	enum sc_archive_role role;
	struct sc_store *store;
	char *url;                /* of the archive, to show: the store's and the prefix */
	char prefix[NAME_MAX + 2]; /* of every key: empty, or the log's name and a slash */
	char stream_id[40];
	void (*warn)(const struct sc_err *err); /* never NULL */
	struct sc_store_watch *watch; /* of the store's settings; may be NULL */
	bool can_list;
	struct sc_archive_epoch epoch;
	struct sc_archive_item *items; /* by first; none is covered by another */
	size_t count, cap;
	struct sc_archive_items ships; /* what came of the journals */
	bool strays;              /* objects among these were seen that count for nothing */
	struct sc_archive_items unseen; /* lost rows; a reader also has them among its items */
	struct sc_archive_item recalled; /* for a reader: lost rows of which only its log knows */
	int64_t checked_us;       /* when every object, or the daily share of them, was last listed */
	bool was_checked;         /* in an earlier round, so its listing may be up to a day old */
	uint64_t check_from;      /* where the next share begins */
	uint64_t pending;         /* for the head that is being published */
	uint64_t listings;        /* how often ITEMS was replaced */
	struct sc_pages pages;    /* as last read or published */
	struct sc_pages_view view;
	bool no_list;             /* list.json was missing or corrupt at the last listing */
	uint64_t listed_next;     /* above all rows that list.json names */
	struct sc_archive_items late; /* segments of machines that were replaced, which count for nothing */
	/* damage */
	enum sc_file_state { SC_FILE_SOUND, SC_FILE_BAD, SC_FILE_REWRITTEN } files[SC_FILES];
	struct sc_ranges suspects; /* offsets at which a read has failed, and that are not verified yet */
	struct sc_archive_items damaged; /* verified to be; an owner lists these segments as lost */
	bool outdated;            /* ITEMS has a damaged or missing object, and must be listed again */
	struct sc_ranges verified; /* rows whose copy was read back since the last sc_archive_check */
	struct sc_ranges uploaded; /* those that were uploaded since then, from an intact file */
	bool changed;             /* by another process, as an unfolding has shown; see sc_holdings_recheck */
	uint64_t fork;            /* from here on its rows are not those of the log; 0: all are */
	bool is_unmatched;        /* the last comparison could not show any of its rows to be the log's */
	/* A reader lists old segments only when it needs them. */
	size_t tail_bytes;        /* how much of the end of list.json it reads; 0: all */
	uint64_t window;          /* below this offset only items[0] is known; 0: all are */
	struct sc_pair_list time_fixes; /* of its log.json, for a reader */
	bool fixes_current;       /* they were read since the last listing */
	/* to write */
	struct sc_log *log;       /* NULL for a reader */
	bool listed_anew;         /* list.json is not what ITEMS is */
	char list_etag[SC_STORE_ETAG_SIZE]; /* of list.json as this log wrote it; empty: unknown */
	uint64_t list_hash;       /* of that text */
	bool unswept;             /* unfinished uploads are removed before the next segment goes up */
	bool expired;             /* objects below the floor are left to delete */
	struct sc_archive_record record;
	bool relocated;           /* the record has another URL */
	bool unsaved;             /* the record has changed since it was written */
	bool outages_synced;      /* since the handle was opened */
	bool accepts_loss, starts_anew;
	struct sc_retention retention; /* of its log.json, as last read or written */
	int64_t retention_us;
	uint64_t least_epoch;     /* that the recorded archive has reached */
	int64_t confirmed_us;     /* when it was last compared with the log; 0: that failed */
	/* shipping */
	uint64_t log_version;     /* the archive's log.json has this one; 0: not checked yet */
	uint64_t shipped_next;    /* all rows below are there; 0: to be found out */
	uint64_t disowned_next;   /* the end of the pieces that this handle's takeover discarded, or 0 */
	uint64_t crossed_next;    /* the end of the pieces that have the log's rows in other commits, or 0 */
	uint64_t denied_next;     /* the log's sealed_next when the store last refused to delete pieces */
	uint64_t sealed_seen;     /* all segments below this offset are held */
	uint64_t foreseen_next;   /* in a dry run, rows below would be in segments */
	uint64_t chained;         /* the log's blocks were found to follow the segment that ends there */
	struct sc_piece piece;    /* the last one that was cut */
};

/* What a listing found, before it is known what of it counts. */
struct sc_archive_found {
	const struct sc_archive *archive;
	struct sc_archive_items segments, ships;
	struct sc_archive_items named; /* by list.json and its pages */
	size_t unlisted;               /* the first so many of a flat list are assumed to exist */
	struct sc_pages pages;
	struct sc_store_info list;     /* of list.json, if all of it was read */
	uint64_t list_hash;
	bool journals;                 /* it is the directory of a log */
	bool no_list;                  /* list.json is missing or corrupt */
};

static inline bool sc_archive_is_dry(const struct sc_archive *archive)
{
	return archive->role == SC_ROLE_DRY_OWNER || archive->role == SC_ROLE_DRY_OBSERVER ||
	       archive->role == SC_ROLE_TABLE_WRITER;
}

/* An observer lists the archive as a reader does. */
static inline bool sc_archive_observes(const struct sc_archive *archive)
{
	return archive->role == SC_ROLE_OBSERVER || archive->role == SC_ROLE_DRY_OBSERVER;
}

static inline bool sc_archive_is_writer(const struct sc_archive *archive)
{
	return archive->log && !sc_archive_observes(archive);
}

/* Its log cannot be read yet. */
static inline bool sc_archive_restores(const struct sc_archive *archive)
{
	return archive->role == SC_ROLE_RESTORER || archive->role == SC_ROLE_COPIER;
}

/* The store, for every write and deletion outside the table. */
static inline struct sc_store *sc_archive_writable(const struct sc_archive *archive)
{
	SC_EXPECT(archive->role == SC_ROLE_OWNER || archive->role == SC_ROLE_RESTORER);
	return archive->store;
}

/* Rises with each schema and each correction of times. */
static inline uint64_t sc_archive_log_version(const struct sc_log *log)
{
	return sc_log_schema_version(log) + sc_settings_of(log)->time_fixes.count;
}

static inline struct sc_join_facts sc_archive_facts(const struct sc_archive *archive)
{
	const struct sc_archive_epoch *epoch = &archive->epoch;

	return (struct sc_join_facts){ epoch->floor, epoch->start, epoch->burns, epoch->burn_count };
}

/* archive_count.c */
/* Sets edge->rows from the listed objects before it, or to SC_UNCOUNTED. It never lists the archive. */
int sc_archive_count_edge(struct sc_archive *archive, struct sc_edge *edge, struct sc_err *err);

/* The key of a segment or piece, and of any other object. A macro's result lasts until the end of its block. */
const char *sc_archive_key(const struct sc_archive *archive, const struct sc_archive_item *item,
			   char ret_key[SC_ARCHIVE_KEY]);
const char *sc_archive_name(const struct sc_archive *archive, const char *name, char ret_key[SC_ARCHIVE_KEY]);
#define SC_ITEM_KEY(archive, item) sc_archive_key(archive, item, (char[SC_ARCHIVE_KEY]){ 0 })
#define SC_NAME_KEY(archive, name) sc_archive_name(archive, name, (char[SC_ARCHIVE_KEY]){ 0 })
/* Is it the key of a segment, or of a PIECE, as this archive makes it? Fills offsets, epoch and size. */
bool sc_archive_key_parse(const struct sc_archive *archive, const struct sc_store_item *object, bool piece,
			  struct sc_archive_item *ret_item);
/* The epoch for the names of what is put there now; 0: they do not say it. */
uint64_t sc_archive_tag(const struct sc_archive *archive);
/* The end of the range that is burned where OFFSET is, or OFFSET. */
uint64_t sc_archive_past(const struct sc_archive_epoch *epoch, uint64_t offset);
/* Was it put there by a machine that had been replaced? */
bool sc_archive_is_late(const struct sc_archive_epoch *epoch, const struct sc_archive_item *item);

/* archive_items.c */
/* The segment that has OFFSET; or else the segment or piece that comes next. False if there is none.
 * It may be folded, except after sc_archive_widen to OFFSET. */
bool sc_archive_object_at(const struct sc_archive *archive, uint64_t offset, struct sc_archive_item *ret_item);
bool sc_archive_has_item(const struct sc_archive_items *list, const struct sc_archive_item *item);
void sc_archive_drop_items(struct sc_archive_items *list, const struct sc_archive_items *dropped);
int sc_archive_add_ranges(struct sc_ranges *ranges, const struct sc_archive_items *list, struct sc_err *err);
/* Appends ITEM, whatever its offsets. */
int sc_archive_append(struct sc_archive_items *list, const struct sc_archive_item *item, struct sc_err *err);
/* Among the items, in their order; one that others cover is left out, and the other way round. */
int sc_archive_shelve(struct sc_archive_items *list, const struct sc_archive_item *item,
		struct sc_err *err);
/* The first of COUNT that ends at or above OFFSET; COUNT: none. */
size_t sc_archive_at(const struct sc_archive_item *items, size_t count, uint64_t offset);
/* The one of LIST with exactly the offsets of ITEM, or NULL. */
struct sc_archive_item *sc_archive_exact(const struct sc_archive_items *list, const struct sc_archive_item *item);
/* A new segment among the items. */
int sc_archive_add(struct sc_archive *archive, const struct sc_archive_item *item,
		struct sc_err *err);
/* The first item that ends at or above OFFSET; count: none. */
size_t sc_archive_item_of(const struct sc_archive *archive, uint64_t offset);
void sc_archive_tell(const struct sc_archive_options *options, enum sc_archive_act act, uint64_t first,
		     uint64_t last, uint64_t bytes);

/* archive.c */
/* Opens the store; URL is the archive's, or that of the folder where NAME is an archive. */
int sc_archive_connect(struct sc_archive *archive, const char *url, const char *name,
		       const struct sc_store_settings *settings, struct sc_err *err);
void sc_archive_ignore(const struct sc_err *warning);
/* sc_err_on for the object KEY. */
void sc_archive_err(const struct sc_archive *archive, const char *key, struct sc_err *err);
/* Returns RC. If that is an error, it copies WHY to ERR, which may be NULL. */
int sc_archive_pass(int rc, const struct sc_err *why, struct sc_err *err);
/* As sc_archive_pass, but 0 for an object that is missing, damaged or offline. */
int sc_archive_tolerate(int rc, const struct sc_err *why, struct sc_err *err);
int sc_archive_read_epoch(struct sc_archive *archive, struct sc_archive_epoch *ret_epoch,
		struct sc_err *err);
/* Closes with the archive's memory kept. */
void sc_archive_done(struct sc_archive *archive);
/* Notes that FILE is damaged or missing, as WHY says, and that other objects stood in for it. */
void sc_archive_note_bad(struct sc_archive *archive, enum sc_archive_file file, const struct sc_err *why);
/* After FILE was written. */
void sc_archive_note_written(struct sc_archive *archive, enum sc_archive_file file);
const char *sc_archive_file_name(enum sc_archive_file file);
/* SC_E_DATA: the object NAME is invalid, because of WHAT. */
int sc_archive_invalid(const struct sc_archive *archive, const char *name, const char *what, struct sc_err *err);
/* The object NAME, a JSON object of a format we know, into TEXT. SC_E_NOLOG: it is not there. */
int sc_archive_read_json(struct sc_archive *archive, const char *name, struct sc_bytes *text,
			 struct sc_json *ret_root, struct sc_store_info *ret_info, struct sc_err *err);
/* sc_archive_refresh, which relies on a valid cache or an unchanged directory to list less. */
int sc_archive_refresh_cached(struct sc_archive *archive, struct sc_err *err);
/* From now on the handle lists the archive as a reader does. */
void sc_archive_observe(struct sc_archive *archive);
/* Lists further back or unfolds a page, until OFFSET can be read. Indexes of items change. */
int sc_archive_widen(struct sc_archive *archive, uint64_t offset, struct sc_err *err);

/* archive_list.c */
/* Appends the entries of ROOT's array NAME to INTO. 1; 0: they are malformed. */
int sc_archive_list_parse(const struct sc_json *root, const char *name, struct sc_archive_items *into,
			  struct sc_err *err);
/* One entry of such an array. */
void sc_archive_list_put(struct sc_jsonw *w, const struct sc_archive_item *item);
/* The entries in the last tail_bytes of list.json. If that is not all, the first entry precedes them
 * and *RET_UNLISTED is 1. Returns 1; 0: the whole object has to be read. */
int sc_archive_list_tail(struct sc_archive *archive, struct sc_archive_items *named, size_t *ret_unlisted,
			 struct sc_err *err);
/* Appends the objects in sealed/ whose first offset is in [FIRST, NEXT) to INTO. */
int sc_archive_list_range(const struct sc_archive *archive, uint64_t first, uint64_t next,
			  struct sc_archive_items *into, struct sc_err *err);
/* The same for all in journal/, including those that count for nothing. */
int sc_archive_list_pieces(const struct sc_archive *archive, struct sc_archive_items *into, struct sc_err *err);
int sc_archive_each(const struct sc_archive *archive, const char *directory, sc_store_each *each, void *arg,
		    struct sc_err *err);

/* archive_cache.c */
/* The entries of list.json, of which the first *RET_UNLISTED need no listing, and the late segments
 * among those. Sets checked_us, list_etag and list_hash. 1; 0: there is no valid cache. */
int sc_archive_cache_read(struct sc_archive *archive, struct sc_archive_items *named, struct sc_archive_items *late,
			  size_t *ret_unlisted, struct sc_err *err);
/* LIST is the text of list.json. A failure only costs the next run a full listing. */
void sc_archive_cache_write(const struct sc_archive *archive, struct sc_span list);
/* The number of segments in LOG's cache. A short or paged list has none, and gives 0. */
size_t sc_archive_cache_count(const struct sc_log *log);
void sc_archive_cache_drop(struct sc_archive *archive);

/* archive_start.c */
/* The lost offsets from the recorded start to the first object or entry of list.json. Zeros if there are none. */
struct sc_offsets sc_archive_lost_start(const struct sc_archive *archive);
/* For the owner: writes the start that epoch.json should record, if it differs. */
int sc_archive_record_start(struct sc_archive *archive, struct sc_err *err);
/* How many segments, from the oldest, exceed the age or size of LIMIT. The newest never does. */
int sc_archive_count_beyond(struct sc_archive *archive, const struct sc_keep *limit, int64_t now_us,
			    size_t *ret_count, struct sc_err *err);

/* archive_loss.c */
/* Opens any segment from which the row at OFFSET can be read. 1; 0: there is none. ROWS_BEFORE it may be 0. */
struct sc_archive_segment;
int sc_archive_find_stand_in(struct sc_archive *archive, uint64_t offset, uint64_t rows_before,
			     struct sc_archive_item *ret_item, struct sc_archive_segment **ret_segment);
/* Adds to UNSEEN the rows of NAMED that no object of SEGMENTS has and retention did not remove.
 * Raises *RET_NEXT above all that are named. */
int sc_archive_find_unseen(const struct sc_archive_epoch *epoch, const struct sc_archive_items *named,
			   const struct sc_archive_items *segments, struct sc_archive_items *unseen,
			   uint64_t *ret_next, struct sc_err *err);
/* The entry for the lost rows [FIRST, NEXT). */
struct sc_archive_item sc_archive_lost_item(const struct sc_archive *archive, uint64_t first, uint64_t next);
/* Adds to UNSEEN the rows of damaged segments that no object of SEGMENTS has. */
int sc_archive_lose_damaged(const struct sc_archive *archive, const struct sc_archive_epoch *epoch,
			    const struct sc_archive_items *segments, struct sc_archive_items *unseen,
			    struct sc_err *err);
/* Marks the items whose size differs from their entry in NAMED. */
void sc_archive_mark_resized(struct sc_archive *archive, const struct sc_archive_items *named);
/* Forgets lost rows that have since been uploaded again or have expired. */
int sc_archive_update_unseen(struct sc_archive *archive, struct sc_err *err);

/* archive_recall.c */
/* For a writer, after a listing without list.json: adds the lost rows that the log's records show. */
int sc_archive_recall_unseen(struct sc_archive *archive, struct sc_err *err);
/* For a reader. The log records [FIRST, NEXT) before the first object: sets `recalled` to the lost rows. */
void sc_archive_recall_start(struct sc_archive *archive, uint64_t first, uint64_t next);

/* archive_segment.c: a segment in the archive, open */
/* SC_E_NOLOG: it is not there. Notes the times in ITEM. */
int sc_archive_segment_open(struct sc_archive *archive, struct sc_archive_item *item,
			    struct sc_archive_segment **ret_segment, struct sc_err *err);
void sc_archive_segment_close(struct sc_archive_segment *segment);
struct sc_segment *sc_archive_segment_inner(struct sc_archive_segment *segment);
/* Reads the index of segment I. */
struct sc_archive_ends {
	uint64_t rows_before, rows_after; /* appended to the log before it, and up to its end */
	struct sc_hash chain;             /* of its last block */
	uint64_t bytes_before;
	struct sc_hash lines;
};
int sc_archive_peek(struct sc_archive *archive, size_t i, struct sc_archive_ends *ret_ends, struct sc_err *err);
/* The same only for the times of item I, unless they are known. */
int sc_archive_know_times(struct sc_archive *archive, size_t i, struct sc_err *err);

/* archive_blocks.c: blocks of a journal in the archive, open */
struct sc_archive_blocks;
struct sc_forecast;
/* SC_E_NOLOG: it is not there. AHEAD may be NULL, and outlives the blocks. */
int sc_archive_blocks_open(struct sc_archive *archive, const struct sc_archive_item *item,
			   struct sc_forecast *ahead, struct sc_archive_blocks **ret_blocks, struct sc_err *err);
void sc_archive_blocks_close(struct sc_archive_blocks *blocks);
/* The next block, whole and right, chained to the one before it. 1; 0: the end. SC_E_DATA names
 * object, position, last good offset. */
int sc_archive_blocks_next(struct sc_archive_blocks *blocks, struct sc_block *ret_block, const char **ret_data,
			   struct sc_err *err);
/* Reads all of ITEM for the hash of its last block. */
int sc_archive_blocks_chain(struct sc_archive *archive, const struct sc_archive_item *item,
			    struct sc_hash *ret_hash, struct sc_err *err);
/* How many rows of what was shipped are in [from, end). */
int sc_archive_rows_shipped(struct sc_archive *archive, uint64_t from, uint64_t end, uint64_t *ret_rows,
			    struct sc_err *err);
/* SC_E_DATA for the current position. */
int sc_archive_blocks_damaged(const struct sc_archive_blocks *blocks, const char *what, struct sc_err *err);
const char *sc_archive_blocks_name(const struct sc_archive_blocks *blocks);

/* archive_settings.c */
/* Before the claim of an empty location: writes log.json and its copy, unless the former exists. */
int sc_archive_create_settings(struct sc_archive *archive, struct sc_err *err);
/* The stream's id, from log.json. */
int sc_archive_read_id(struct sc_archive *archive, struct sc_err *err);
/* Writes the log's settings there, unless they are the same; without WRITE it only compares. They
 * come before any row. Limits that are newer than the log's stay. */
int sc_archive_put_log(struct sc_archive *archive, bool write, struct sc_err *err);
/* Whether the archive records other limits than the log, and the log's are not known to be newer. */
bool sc_archive_has_newer_limits(const struct sc_archive *archive);

/* verify.c */
/* After a read of ITEM has failed with ERR: notes it as suspect if the cause is damage. */
void sc_archive_suspect(struct sc_archive *archive, const struct sc_archive_item *item, const struct sc_err *err);
/* Reads all of ITEM, and notes it if it is damaged (SC_E_DATA) or missing (SC_E_NOLOG). */
int sc_archive_verify_item(struct sc_archive *archive, struct sc_archive_item item, struct sc_err *err);
int sc_archive_note_damaged(struct sc_archive *archive, const struct sc_archive_item *item, struct sc_err *err);

/* archive_writer.c */
/* What is in the archive under KEY must be LEN bytes of FD from AT on. */
int sc_archive_compare(struct sc_archive *archive, int fd, uint64_t at, uint64_t len, const char *path,
		       const char *key, struct sc_err *err);
/* Connects to the archive NAME in the directory of archives URL, for LOG. */
int sc_archive_begin(struct sc_archive *archive, struct sc_log *log, const char *url, const char *name,
		     const struct sc_store_settings *settings, struct sc_err *err);
/* Reads the record of LOG, which stands in for archive->log. */
int sc_archive_load_record(struct sc_archive *archive, const struct sc_log *log, struct sc_err *err);
/* archive_url.c. SC_E_CONFIG: its directory is inside its log. */
int sc_archive_check_apart(const struct sc_archive *archive, struct sc_err *err);
bool sc_archive_is_recorded(const struct sc_archive *archive); /* under any name of its directory */
/* Connects, reads the record and lists the archive. Refuses only one of another stream. */
int sc_archive_open_only(struct sc_log *log, const char *url, const char *name,
			 const struct sc_store_settings *settings, unsigned how, struct sc_archive **ret_archive,
			 struct sc_err *err);
/* The log leaves the offsets LEFT in its recorded archive: passes those that it cannot read to `warn`. */
int sc_archive_warn_of_holes(const struct sc_archive *archive, const char *action, struct sc_offsets left,
			     struct sc_err *err);
/* What a run left that died: nobody else writes here. That it cannot be looked for, for want of
 * rights or of such a request, is no reason not to archive. */
void sc_archive_sweep(struct sc_archive *archive);
/* The part of it that was put off if archive->unswept is set. */
void sc_archive_sweep_store(struct sc_archive *archive);

/* archive_table.c */
/* Copies the archive's table settings to a log that has none. */
int sc_archive_inherit_table(struct sc_archive *archive, struct sc_err *err);

/* archive_take.c */
int sc_archive_too_often(const struct sc_archive *archive, struct sc_err *err); /* no burn can be added */
/* Raises *NEXT to the offset that the owner has skipped to, which may be above all archived rows. */
int sc_archive_raise_to_skip(struct sc_archive *archive, uint64_t *next, struct sc_err *err);
/* How many offsets are to be left out, LEAST at least: whoever was replaced may have given them, as
 * fast as before, PACE_ROWS from PACE_US to LAST_US, twice over, since LAST_US. */
uint64_t sc_archive_jump(int64_t now_us, int64_t last_us, int64_t pace_us, uint64_t pace_rows,
		uint64_t least);
/* Among the others, where the new one makes some of them superfluous; it has the highest epoch.
 * false: there are too many. */
bool sc_archive_burn_add(struct sc_archive_epoch *now, const struct sc_archive_burn *burn);

/* archive_ship.c */
/* The end of the pieces that follow one another without a hole from OFFSET on. */
uint64_t sc_archive_shipped_reach(const struct sc_archive *archive, uint64_t offset);
/* 1 if a row of ITEM is in no segment. */
int sc_archive_is_alone(struct sc_archive *archive, const struct sc_archive_item *item, struct sc_err *err);
/* Deletes an object whose rows others have. 1: deleting is not permitted, which only wastes space. */
int sc_archive_delete_spare(struct sc_archive *archive, const char *key, struct sc_err *err);
/* All that is sealed is in the archive: what was shipped of it goes, where segments have it. Rows
 * that were given up in the log before they were sealed stay as they are. */
int sc_archive_unship(struct sc_archive *archive, struct sc_err *err);

/* holdings.c */
/* Records [FIRST, NEXT) as held. */
int sc_holdings_add(struct sc_archive *archive, uint64_t first, uint64_t next, struct sc_err *err);
/* The first offset from FROM on, up to END, whose row neither has expired nor is in a segment that was
 * compared at some time. With TRIMS, pieces count too, and the local file may have another size. */
uint64_t sc_holdings_extent(const struct sc_archive *archive, uint64_t from, uint64_t end, bool trims);
/* Writes the record, with this archive's URL. */
int sc_holdings_write(struct sc_archive *archive, struct sc_err *err);

/* holdings_compare.c */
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
/*
 * Call it with the RESULT of a read that may have unfolded a page, before you rely on what was read. If the
 * archive has changed, this confirms again that it is the log's. Returns RESULT, or that refusal.
 */
int sc_holdings_recheck(struct sc_archive *archive, int result, struct sc_err *err);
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
void sc_archive_status_fail(const struct sc_archive *archive, enum sc_cause cause);
void sc_archive_status_fail_unowned(const struct sc_log *log); /* does nothing if it has a claim */
void sc_archive_status_fail_first(const struct sc_log *log); /* does nothing if it has an archive */
/* The log is a backup that has skipped offsets in a restore, but does not own the archive. */
bool sc_archive_awaits_takeover(const struct sc_archive *archive);
/* The offset after the rows that this log has shipped, or 0. */
uint64_t sc_archive_status_shipped(const struct sc_archive *archive);

/* archive_owner.c */
/* As SC_E_NOAUTH: who has it. */
int sc_archive_taken_over(struct sc_archive *archive, const struct sc_archive_epoch *now,
		struct sc_err *err);
/* What went wrong may be that another machine took it over, and replaced or swept away what we were
 * at: then it is that. */
int sc_archive_explain(struct sc_archive *archive, int rc, struct sc_err *err);
/* The epoch behind NOW, with an owner that has just been made up. */
void sc_archive_next_epoch(const struct sc_archive *archive, struct sc_archive_epoch *now);
/* Replace epoch.json if it is still as archive->epoch has it. */
int sc_archive_write_epoch(struct sc_archive *archive, const struct sc_archive_epoch *now,
		struct sc_err *err);
/* sc_archive_take_over, whatever the one who has it writes there meanwhile; SC_E_NOAUTH: another
 * one took it. */
int sc_archive_wrest(struct sc_archive *archive, struct sc_err *err);
/* list.json says what the items are. */
int sc_archive_publish(struct sc_archive *archive, struct sc_err *err);
/* The members of epoch.json, or of the claim in list.json. NOW must be zeroed. */
bool sc_archive_epoch_parse(const struct sc_json *root, struct sc_archive_epoch *now);
void sc_archive_epoch_put(struct sc_jsonw *w, const struct sc_archive_epoch *now);
/* The archive's log.json. */
struct sc_archive_stored {
	struct sc_bytes text;
	struct sc_json root;
	struct sc_store_info info; /* of log.json itself; no ETag if it is missing */
	bool is_copy;              /* TEXT is that of the second copy */
};
/* NAME is that file or its copy. */
int sc_archive_read_copy(struct sc_archive *archive, const char *name, struct sc_archive_stored *s,
		    struct sc_store_info *ret_info, struct sc_err *err);
/* The caller releases s->text in any case. An error is that of log.json. */
int sc_archive_read_stored(struct sc_archive *archive, struct sc_archive_stored *s, struct sc_err *err);
/* If the archive ends before rows that its owner has uploaded, the next sync compares both files again. */
void sc_archive_sides_doubt(const struct sc_archive *archive);
/* It is observed by a replica. */
bool sc_archive_follows(const struct sc_archive *archive);
/* Whether a listed segment spans OFFSET. */
bool sc_archive_spans(const struct sc_archive *archive, uint64_t offset);
/*
 * Of two segments, a listing shows only the one whose offsets include the other's. A damaged segment stays
 * if some of its rows were given up, and so hides the smaller ones that have replaced the rest.
 * Appends them to HIDDEN, which the caller frees in any case. They may overlap. A piece hides none.
 */
int sc_hidden_list(const struct sc_archive *archive, struct sc_archive_item damaged,
		   struct sc_archive_items *hidden, struct sc_err *err);
/* Reads them, notes the damaged ones in the handle, and adds the offsets of the others to INTACT, if given. */
int sc_hidden_verify(struct sc_archive *archive, struct sc_archive_item damaged,
		     struct sc_ranges *intact, struct sc_err *err);
/* Writes or replaces the object NAME, if the log still owns the archive. */
int sc_archive_put(struct sc_archive *archive, const char *name, const struct sc_bytes *text, struct sc_err *err);

#endif
