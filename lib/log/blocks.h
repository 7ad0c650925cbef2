/*
 * log/blocks.h: a log's committed blocks in order, as they are in its journals.
 *
 * Owns      nothing; the caller closes a descriptor that it gets.
 * Errors    as log/log.h; SC_E_DATA names a damaged journal.
 * Safety    the thread of the log's handle. Others may append, seal and trim meanwhile.
 * Source    man/sc-format.5, "Blocks".
 */
#ifndef SC_LOG_BLOCKS_H
#define SC_LOG_BLOCKS_H

#include "log/format/block.h"
#include "log/log.h"

/* Whole commits of one journal: its bytes [from, to), with the rows in [first, last]. */
struct sc_piece {
	uint64_t journal, from, to;
	uint64_t first, last;
};

/* Is TEXT the name of a journal? Returns the lowest offset that it can hold. */
bool sc_journal_name_parse(const char *text, uint64_t *ret_name);
/* The lowest offset that the journals can hold, even if it is below the floor. */
int sc_blocks_start(struct sc_log *log, uint64_t *ret_offset, struct sc_err *err);
/*
 * Whether rows follow a journal that begins at or above FROM and has none, as after an offset gap. That
 * journal gives no piece, so the hashes of the later pieces do not continue those of the earlier objects.
 */
bool sc_blocks_follow_rowless_journal(struct sc_log *log, uint64_t from);
/*
 * Replaces *PIECE, which is zeroed or an earlier result, with up to about 8 MiB from offset START on.
 * 1; 0: no journal has such rows.
 */
int sc_blocks_next(struct sc_log *log, uint64_t start, struct sc_piece *piece, struct sc_err *err);
/* Opens the journal of PIECE. 1; 0: it has been sealed or trimmed. */
int sc_blocks_open(struct sc_log *log, const struct sc_piece *piece, int *ret_fd, char ret_path[PATH_MAX],
		   struct sc_err *err);

enum sc_chain {
	SC_CHAIN_OTHER,  /* no known block ends there with that hash */
	SC_CHAIN_SAME,   /* so all rows up to there are the same, too */
	SC_CHAIN_NO_ROW, /* the log does not hold that row */
	SC_CHAIN_BROKEN, /* nor does it, but its files begin right after it, with another chain */
};
/* Compares HASH, that of the block which ends with row LAST in another copy, with the log's chain. */
int sc_blocks_compare(struct sc_log *log, uint64_t last, const struct sc_hash *hash, struct sc_err *err);
/* The same by the file that begins right after row LAST, which may be unreadable. Negative if that is too. */
int sc_blocks_compare_after(struct sc_log *log, uint64_t last, const struct sc_hash *hash);
/* Whether PREV, the hash before a file with ROWS_BEFORE earlier rows, only stands in for one that was lost. */
bool sc_blocks_chain_restarts(const struct sc_log *log, uint64_t rows_before, const struct sc_hash *prev);
/* Whether BLOCK is an anchor with such a hash, and begins exactly at NEXT, so that no row is missing before it. */
bool sc_blocks_restarts_at(const char *stream_id, const struct sc_block *block, uint64_t next);
/* The number of earlier rows that BLOCK records, if it is an anchor; or 0. It includes the rows of holes. */
uint64_t sc_blocks_anchored_rows(const struct sc_block *block, const char *data);

#endif
