/*
 * archive/format/format_internal.h: the contents of epoch.json, list.json and its pages.
 *
 * Safety    pure functions: none has a store, a log or a handle.
 * Source    man/sc-format.5, "Archive" and "Paged archive".
 */
#ifndef SC_ARCHIVE_FORMAT_FORMAT_INTERNAL_H
#define SC_ARCHIVE_FORMAT_FORMAT_INTERNAL_H

#include <limits.h>
#include <xxhash.h>

#include "archive/format/join.h"
#include "base/clock.h"
#include "base/sys.h"
#include "log/format/ranges.h"
#include "log/meta.h"
#include "store/store.h"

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
#define SC_PAGES_FORMAT 2
#define SC_PAGES_DIRECTORY "pages/"
#define SC_PAGE_NAME 56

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
	bool folded;              /* no object: a page that was not read; see struct sc_pages_view */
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
	int64_t floor_us;         /* none of them is later; 0: not known */
	uint64_t start;           /* the offset of the first row that it should have; 0: not recorded */
	uint64_t named;           /* from that epoch on names say the epoch; 0: they never did */
	uint64_t lowest;          /* what came before that epoch counts for nothing; 0: all counts */
	struct sc_archive_burn burns[SC_ARCHIVE_BURNS_MAX]; /* ascending, apart */
	size_t burn_count;
	char etag[SC_STORE_ETAG_SIZE];
	bool paged;               /* it has the format of a paged archive, for good */
	bool needs_rewrite;       /* epoch.json has no checksum, or list.json stood in for it */
};

struct sc_page {
	uint64_t first, last;      /* offsets */
	uint64_t segments, bytes;
	uint64_t offsets;          /* the sum of the segments' ranges */
	uint64_t lost;             /* how many of the segments */
	uint64_t rows_before;      /* known if first_us is */
	int64_t first_us, last_us; /* 0: that segment could not be read */
	uint64_t hash;             /* of its text */
	bool damaged;              /* or missing; not stored */
};
/* What list.json has besides the newest segments. All zero if the list is flat. */
struct sc_pages {
	struct sc_page *items;
	size_t count, cap;
	bool present;
	uint64_t epoch, floor;
	uint64_t stamp;      /* sc_pages_stamp when it was written */
	int64_t checked_us;  /* of the last daily check */
	uint64_t check_from; /* the offset at which the next one continues */
	uint64_t pending;    /* see sc_pages_announce; 0: none */
};

/* archive_items.c */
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
/* Appends the entries of ROOT's array NAME to INTO. 1; 0: they are malformed. */
int sc_archive_list_parse(const struct sc_json *root, const char *name, struct sc_archive_items *into,
			  struct sc_err *err);
/* One entry of such an array. */
void sc_archive_list_put(struct sc_jsonw *w, const struct sc_archive_item *item);

/* epoch.c */
/* The end of the range that is burned where OFFSET is, or OFFSET. */
uint64_t sc_archive_past(const struct sc_archive_epoch *epoch, uint64_t offset);
/* Was it put there by a machine that had been replaced? */
bool sc_archive_is_late(const struct sc_archive_epoch *epoch, const struct sc_archive_item *item);
/* How many offsets are to be left out, LEAST at least: whoever was replaced may have given them, as
 * fast as before, PACE_ROWS from PACE_US to LAST_US, twice over, since LAST_US. */
uint64_t sc_archive_jump(int64_t now_us, int64_t last_us, int64_t pace_us, uint64_t pace_rows,
		uint64_t least);
/* Among the others, where the new one makes some of them superfluous; it has the highest epoch.
 * false: there are too many. */
bool sc_archive_burn_add(struct sc_archive_epoch *now, const struct sc_archive_burn *burn);
/* The members of epoch.json, or of the claim in list.json. NOW must be zeroed. */
bool sc_archive_epoch_parse(const struct sc_json *root, struct sc_archive_epoch *now);
void sc_archive_epoch_put(struct sc_jsonw *w, const struct sc_archive_epoch *now);

/* pages_format.c */
/* Reads the members of a head. 1; 0: they are malformed. */
int sc_pages_parse(const struct sc_json *root, struct sc_pages *pages, struct sc_err *err);
void sc_pages_put(const struct sc_pages *pages, struct sc_jsonw *w);
int sc_pages_append(struct sc_pages *pages, const struct sc_page *page, struct sc_err *err);
/* The first page that ends at or above OFFSET, or NULL. */
const struct sc_page *sc_pages_find(const struct sc_pages *pages, uint64_t offset);
void sc_page_name(const struct sc_page *page, char ret_name[SC_PAGE_NAME]);
/* Sets only last and hash. */
bool sc_page_name_parse(const char *name, struct sc_page *ret_page);
/* 53 bits, which every JSON parser keeps. */
uint64_t sc_pages_hash(const void *data, size_t len);
/* The page of ENTRIES, without its times and rows. */
int sc_page_encode(const char *stream_id, const struct sc_archive_items *entries,
		   struct sc_bytes *text, struct sc_page *ret_page, struct sc_err *err);

/* pages_size.c */
/* In segments. */
struct sc_page_sizes {
	size_t flat_max; /* a longer list gets pages */
	size_t page_max;
	size_t head_min; /* at twice as many, the older half moves to a page */
};
struct sc_page_sizes sc_page_sizes(void);

#endif
