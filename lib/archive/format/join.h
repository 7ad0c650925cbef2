/*
 * archive/format/join.h: the one rule for why the offsets between two edges have no object.
 *
 * Units     offsets count rows from 1.
 * Safety    pure functions.
 * Source    man/sc-format.5, "Archive".
 *
 * Any fact may be absent. A caller for which a count costs a request asks without it first.
 */
#ifndef SC_ARCHIVE_FORMAT_JOIN_H
#define SC_ARCHIVE_FORMAT_JOIN_H

#include "log/format/block.h"
#include "log/format/ranges.h"

#define SC_RESTORE_JUMP (1ull << 20) /* the fewest offsets that a new owner skips */
#define SC_UNCOUNTED UINT64_MAX
#define SC_EDGE(offset, rows) ((struct sc_edge){ (offset), (rows), NULL })

/* The position just before OFFSET, where an object or a log begins or ends. */
struct sc_edge {
	uint64_t offset;
	uint64_t rows;               /* appended before it, or SC_UNCOUNTED */
	const struct sc_hash *chain; /* of the block before it, or NULL */
};

/*
 * The offset gap [first, next) with which an epoch began: the former owner may have assigned those offsets.
 * It may be empty. An object of an earlier epoch is ignored if it ends at or above FROM.
 */
struct sc_archive_burn {
	uint64_t epoch, first, next, from;
};

/* What an archive records about its owner's history. It does not apply to a former owner's rows. */
struct sc_join_facts {
	uint64_t floor; /* the rows below it have expired */
	uint64_t start; /* the offset of the first row that it should have, or 0 */
	const struct sc_archive_burn *gaps;
	size_t gap_count;
};

#define SC_NO_FACTS ((struct sc_join_facts){ .floor = 0 })

enum sc_join {
	SC_JOIN_ADJACENT,
	SC_JOIN_OFFSET_GAP,   /* no row had these offsets */
	SC_JOIN_BEFORE_START, /* the archive is not meant to have them */
	SC_JOIN_EXPIRED,      /* the first of them is below the floor */
	SC_JOIN_LOST,         /* at least one had a row */
	SC_JOIN_UNKNOWN,      /* a reader stops, and no copy is deleted */
};

enum sc_join sc_join_find(struct sc_join_facts facts, struct sc_edge left, struct sc_edge right);
/* Whether that shows that no row lies between the edges. */
bool sc_join_is_whole(struct sc_join_facts facts, struct sc_edge left, struct sc_edge right);
/* Advances RUN to the next offsets below END that are in no recorded offset gap. False: there are none. */
bool sc_join_next_assigned(struct sc_join_facts facts, uint64_t end, struct sc_offsets *run);

#endif
