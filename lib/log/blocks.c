/* log/blocks.c: see log/blocks.h. */
#include "log/blocks.h"

#include <sys/param.h>

#include "base/file.h"
#include "log/log_internal.h"

#define CHUNK_BYTES (1U << 20)
#define PIECE_BYTES (8U << 20) /* a longer piece ends with the commit that reaches this */
#define ATTEMPTS 8             /* a seal may move the rows meanwhile */

/* The last journal that begins at or below OFFSET, or else the first. */
static int find_journal(struct sc_log *log, uint64_t offset, uint64_t *ret_name, struct sc_err *err)
{
	struct sc_names names = { NULL, 0 };
	int rc = sc_journal_list(log, &names, NULL, err);

	*ret_name = 0;
	for (size_t i = 0; rc == 0 && i < names.count; i++)
		if (names.items[i] <= offset || i == 0)
			*ret_name = names.items[i];
	sc_journal_list_done(&names);
	return rc;
}

int sc_blocks_start(struct sc_log *log, uint64_t *ret_offset, struct sc_err *err)
{
	return find_journal(log, 0, ret_offset, err);
}

bool sc_blocks_follow_rowless_journal(struct sc_log *log, uint64_t from)
{
	struct sc_names names = {};
	struct sc_log_point row;
	bool found = false;

	if (sc_journal_list(log, &names, nullptr, nullptr) < 0)
		return false;
	for (size_t i = 1; !found && i < names.count; i++)
		found = names.items[i - 1] >= from &&
			sc_log_locate(log, names.items[i - 1], &row, nullptr) == 1 &&
			row.offset >= names.items[i];
	sc_journal_list_done(&names);
	return found;
}

/* The piece of JOURNAL, which is looked through from POS to END, with the rows at and above START.
 * 1; 0: it has none. */
static int cut_piece(struct sc_log *log, uint64_t journal, uint64_t pos, uint64_t end,
		     uint64_t start, struct sc_piece *piece, struct sc_err *err)
{
	struct sc_walk walk;
	struct sc_block block;
	struct sc_hash hash;
	const char *data;
	uint64_t lead = UINT64_MAX; /* the anchor, where no row of the journal was shipped yet */
	bool begun = false, known = false;
	int rc = sc_walk_open(&walk, log, journal, pos, end, CHUNK_BYTES, err);

	if (rc < 0)
		return rc;
	*piece = (struct sc_piece){ .journal = journal, .first = start };
	while (piece->to < piece->from + PIECE_BYTES) {
		uint64_t at = walk.pos;

		rc = sc_walk_next(&walk, SC_WALK_CHECK, &block, &data, err);
		if (rc == 1 && known && !sc_hash_same(&block.prev, &hash))
			rc = SC_E_DATA;
		if (rc != 1)
			break;
		hash = block.hash;
		known = true;
		if (!begun && (block.rows ? block.last : block.first) < start) {
			lead = block.rows ? UINT64_MAX : at;
			continue;
		}
		if (!begun)
			piece->from = piece->to = lead < at ? lead : at;
		begun = true;
		if (block.rows && block.first < piece->first)
			piece->first = block.first;
		if (block.rows && !block.more) {
			piece->to = walk.pos;
			piece->last = block.last;
		}
	}
	if (rc == SC_E_DATA)
		rc = sc_walk_damage(log, journal, walk.pos, piece->last ? piece->last : start - 1,
				    err);
	sc_walk_close(&walk);
	return rc < 0 ? rc : piece->last != 0;
}

/* From POS in JOURNAL on. SC_E_NOLOG: a journal is gone. */
static int search(struct sc_log *log, uint64_t journal, uint64_t pos, uint64_t start,
		  struct sc_piece *piece, struct sc_err *err)
{
	struct sc_state state;
	int rc = sc_index_now(log, &state, err);

	for (uint64_t end, next = 0; rc == 0 && journal; journal = next, pos = 0) {
		rc = sc_find_journal(log, &state, journal, &end, &next, err);
		if (rc == 0)
			rc = cut_piece(log, journal, pos, end, start, piece, err);
	}
	return rc;
}

int sc_blocks_next(struct sc_log *log, uint64_t start, struct sc_piece *piece, struct sc_err *err)
{
	struct sc_piece found;
	uint64_t journal;
	int rc = SC_E_NOLOG;

	if (piece->journal && piece->last < start)
		rc = search(log, piece->journal, piece->to, start, &found, err);
	if (rc == SC_E_NOLOG) {
		rc = find_journal(log, start, &journal, err);
		if (rc == 0)
			rc = search(log, journal, 0, start, &found, err);
	}
	if (rc == 1)
		*piece = found;
	return rc == SC_E_NOLOG ? sc_log_gone(log, err) : sc_hole_explain(log, start, rc, err);
}

int sc_blocks_open(struct sc_log *log, const struct sc_piece *piece, int *ret_fd,
		   char ret_path[PATH_MAX], struct sc_err *err)
{
	int rc = sc_journal_open(log, piece->journal, false, ret_fd, err);

	sc_journal_path(log, piece->journal, ret_path);
	if (rc == SC_E_NOLOG)
		return sc_log_gone(log, err);
	return rc < 0 ? rc : 1;
}

static int compare_block(struct sc_log *log, const struct sc_place *place,
			 const struct sc_hash *hash, struct sc_err *err)
{
	char head[SC_BLOCK_HEAD];
	struct sc_block block;
	size_t got = 0;
	int fd = -1, rc = sc_journal_open(log, place->journal, false, &fd, err);

	if (rc == 0)
		rc = sc_pread_all(fd, head, sizeof(head), (off_t)place->at, &got, "a journal", err);
	sc_close(&fd);
	if (rc < 0)
		return rc;
	return got == sizeof(head) && sc_block_parse(head, &block) &&
	       sc_hash_same(&block.hash, hash);
}

/* A segment keeps only the hash of its last block. */
static int compare_segment(struct sc_log *log, uint64_t last, const struct sc_hash *hash,
			   struct sc_err *err)
{
	struct sc_tier *tier = NULL;
	struct sc_sealed segment;
	int rc = sc_find_before(log, last + 1, &segment, err);

	if (rc != 1 || segment.last != last)
		return rc < 0 ? rc : SC_CHAIN_OTHER;
	rc = sc_tier_open(log, segment.first, last, &tier, err);
	if (rc == 0)
		rc = sc_hash_same(&sc_segment_info(tier->segment)->tie.after, hash);
	sc_tier_close(tier);
	return rc;
}

bool sc_blocks_restarts_at(const char *stream_id, const struct sc_block *block, uint64_t next)
{
	const struct sc_hash genesis = sc_block_genesis(stream_id);

	return !block->rows && block->first == next && sc_hash_same(&block->prev, &genesis);
}

uint64_t sc_blocks_anchored_rows(const struct sc_block *block, const char *data)
{
	struct sc_span exts = sc_block_exts(block, data);
	struct sc_ext ext;

	if (block->rows || !sc_ext_next(&exts, &ext) || ext.kind != SC_EXT_ANCHOR)
		return 0;
	return ext.anchor.rows;
}

bool sc_blocks_chain_restarts(const struct sc_log *log, uint64_t rows_before,
			      const struct sc_hash *prev)
{
	const struct sc_hash genesis = sc_block_genesis(log->settings.stream_id);

	return rows_before && sc_hash_same(prev, &genesis);
}

/* The file after LAST, which has ROWS_BEFORE earlier rows, names the hash of the block before it. */
static int compare_start(struct sc_log *log, uint64_t rows_before, uint64_t last,
			 const struct sc_hash *hash, struct sc_err *err)
{
	struct sc_tier *tier = NULL;
	struct sc_anchor anchor;
	struct sc_block block = { .first = 0 };
	struct sc_walk walk;
	struct sc_span exts;
	struct sc_spot spot;
	int rc = sc_find_spot(log, last + 1, &spot, err);

	if (rc == 1 && spot.sealed) {
		rc = sc_tier_open(log, spot.segment.first, spot.segment.last, &tier, err);
		if (rc == 0)
			block = (struct sc_block){
				.first = spot.segment.first,
				.prev = sc_segment_info(tier->segment)->tie.before
			};
		rc = rc == 0 ? 1 : rc;
		sc_tier_close(tier);
	} else if (rc == 1) {
		rc = sc_walk_anchor(&walk, log, spot.place.journal, &block, &anchor, &exts, err);
		sc_walk_close(&walk);
	}
	if (rc != 1)
		return rc < 0 ? rc : SC_CHAIN_NO_ROW;
	if (sc_hash_same(&block.prev, hash))
		return SC_CHAIN_SAME;
	if (sc_blocks_chain_restarts(log, rows_before, &block.prev))
		return SC_CHAIN_NO_ROW;
	return block.first == last + 1 ? SC_CHAIN_BROKEN : SC_CHAIN_NO_ROW;
}

int sc_blocks_compare_after(struct sc_log *log, uint64_t last, const struct sc_hash *hash)
{
	struct sc_log_point next;
	const int rc = sc_log_locate(log, last + 1, &next, NULL);

	return rc < 0 ? rc : compare_start(log, next.rows, last, hash, NULL);
}

static int compare_once(struct sc_log *log, uint64_t last, const struct sc_hash *hash,
			struct sc_err *err)
{
	struct sc_state state;
	struct sc_found found = { .offset = 0 };
	int rc = sc_index_now(log, &state, err);

	if (rc == 0)
		rc = sc_find_held(log, &state, last, true, &found, err);
	if (rc == 1 && found.offset == last && found.lost.to.offset && !found.sealed)
		return sc_hole_error(log, found.lost.from.offset, found.lost.to.offset, err);
	if (rc < 0)
		return rc;
	if (rc != 1 || found.offset != last)
		return last < state.floor ? compare_start(log, state.floor_rows, last, hash, err)
					  : SC_CHAIN_NO_ROW;
	return found.sealed ? compare_segment(log, last, hash, err)
			    : compare_block(log, &found.block, hash, err);
}

int sc_blocks_compare(struct sc_log *log, uint64_t last, const struct sc_hash *hash,
		      struct sc_err *err)
{
	int rc = SC_E_NOLOG;

	for (int i = 0; i < ATTEMPTS && rc == SC_E_NOLOG; i++)
		rc = compare_once(log, last, hash, err);
	if (rc == SC_E_NOLOG &&
	    sc_hole_read(log, MAX(last, log->settings.floor.offset), 0, err) == SC_E_DATA)
		return SC_E_DATA; /* the file is lost */
	return rc;
}
