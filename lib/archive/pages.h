/*
 * archive/pages.h: the list of a large archive, as immutable pages and a small head in list.json.
 *
 * A handle reads only the pages that it needs. Each other page is one "folded" item among its
 * segments, with the page's offsets, size and times. A folded item names no object and may have
 * gaps, so it proves nothing: whoever reads, verifies or replaces a segment unfolds it first. The
 * last item is never folded, nor is a page beside a shipped piece or, for a writer, a known loss.
 *
 * The owner writes pages, then list.json, and then deletes the pages that it no longer names. Before
 * the first head, it changes the format of epoch.json, which stops all releases without pages.
 *
 * Errors    those of archive/archive.h.
 * Safety    inside lib/archive only.
 * Source    man/sc-format.5, "Paged archive".
 */
#ifndef SC_ARCHIVE_PAGES_H
#define SC_ARCHIVE_PAGES_H

#include "archive/archive.h"
#include "log/format/ranges.h"

#define SC_PAGES_FORMAT 2
#define SC_PAGES_DIRECTORY "pages/"
#define SC_PAGE_NAME 56

struct sc_archive_epoch;
struct sc_archive_found;
struct sc_archive_item;
struct sc_archive_items;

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

/* The pages that a handle's next listing unfolds. */
struct sc_pages_view {
	struct sc_ranges wanted;
	bool lists_all;
};

/* pages_size.c. In segments. */
struct sc_page_sizes {
	size_t flat_max; /* a longer list gets pages */
	size_t page_max;
	size_t head_min; /* at twice as many, the older half moves to a page */
};
struct sc_page_sizes sc_page_sizes(void);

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

/* pages_list.c */
/* Changes when a file in sealed/ is created or deleted. 0 if the archive is no directory. */
uint64_t sc_pages_stamp(const struct sc_archive *archive);
/* Whether that shows sealed/ to be as it was when the head PAGES was written. */
bool sc_pages_is_unchanged(const struct sc_archive *archive, const struct sc_pages *pages);
/* FOUND has the head and the shipped pieces. Adds the entries and objects of the handle's view, and
 * the folded items. THOROUGH also finds objects that are not needed. 1: the head was replaced. */
int sc_pages_list(struct sc_archive *archive, bool thorough, struct sc_archive_found *found, struct sc_err *err);
/* Adds to UNSEEN the gaps of each damaged page whose objects do not add up to its offsets. */
int sc_pages_find_unseen(const struct sc_pages *pages, const struct sc_archive_epoch *epoch,
			 const struct sc_archive_items *segments, struct sc_archive_items *unseen,
			 struct sc_err *err);

/* pages_view.c. These may list the archive again, which changes the indexes of its items. */
/* The items with offsets in [FIRST, NEXT), and both beside a gap at either end. */
int sc_pages_unfold(struct sc_archive *archive, uint64_t first, uint64_t next, struct sc_err *err);
/* Item I. Returns 1, for a search that has to start again. */
int sc_pages_unfold_item(struct sc_archive *archive, size_t i, struct sc_err *err);
/* What is needed to read from OFFSET on. A reader may fold the pages that it used before. */
int sc_pages_seek(struct sc_archive *archive, uint64_t offset, struct sc_err *err);
/* Lists the objects of the next few pages, for the daily check. */
int sc_pages_check_share(struct sc_archive *archive, struct sc_err *err);
/* The page that ITEM stands for, or NULL if it is not folded. */
const struct sc_page *sc_pages_of(const struct sc_archive *archive, const struct sc_archive_item *item);

/* pages_write.c */
/* 1 if uploading the log's new segments is going to move older ones to a page; 0. */
int sc_pages_will_overflow(const struct sc_archive *archive, struct sc_err *err);
/* Unfolds the last page if the next head is going to add segments to it. */
int sc_pages_prepare(struct sc_archive *archive, struct sc_err *err);
/* Before ITEM is uploaded. If it reaches beyond the page in which it begins, the readers of its later
 * rows would not list it, so this publishes a head that makes them do so. */
int sc_pages_announce(struct sc_archive *archive, const struct sc_archive_item *item, struct sc_err *err);
/* Moves the older ENTRIES to pages, uploads the new ones, and describes all in the zeroed HEAD. */
int sc_pages_write(struct sc_archive *archive, struct sc_archive_items *entries, struct sc_pages *head,
		   struct sc_err *err);
/* HEAD is published. Swaps it with the handle's, and deletes the pages that it does not name. */
int sc_pages_commit(struct sc_archive *archive, struct sc_pages *head, struct sc_err *err);

#endif
