/*
 * holdings_compare.c: where an archive's rows stop being those of a log.
 *
 * The search runs from the newest object back, until the hash chain or the log's record covers all
 * the rest. Normally the newest object decides, at the cost of one request.
 */
#include <sys/param.h>

#include "archive/compare/compare_internal.h"
#include "base/file.h"
#include "crypto/digest.h"
#include "log/hole.h"
#include "log/proof.h"

enum likeness {
	UNKNOWN, /* the log cannot tell: it does not hold these rows, or its copy is damaged */
	SAME,
	CHAINED, /* and so are all earlier rows */
	DIFFERENT,
};

struct search {
	struct sc_archive *archive;
	struct sc_log_state log;
	struct sc_fork *fork;
	bool distrust;   /* the record */
	bool may_lag;    /* a replica, which cannot have been put back without its store */
	bool has_common; /* some rows were shown to be the same */
	bool met_damage; /* a later object is damaged or missing, and so has shown nothing */
};

static enum likeness differs(struct search *s, uint64_t offset)
{
	s->fork->offset = offset;
	s->fork->is_unproven = false;
	return DIFFERENT;
}

/* Removes the lines that both runs begin with. False if they then differ. */
static bool drop_common(struct sc_run *ours, struct sc_run *theirs)
{
	size_t len = MIN(ours->lines.len, theirs->lines.len), same = 0;
	uint64_t next = MIN(ours->last, theirs->last) + 1;

	if (memcmp(ours->lines.data, theirs->lines.data, len) != 0) {
		for (size_t i = 0; ours->lines.data[i] == theirs->lines.data[i]; i++)
			same += ours->lines.data[i] == '\n';
		ours->first = MIN(sc_run_offset(ours, same), sc_run_offset(theirs, same));
		return false;
	}
	sc_run_drop(ours, next);
	sc_run_drop(theirs, next);
	return true;
}

/* Reads the rows FROM to LAST from both. UNKNOWN if the log fails, and then too WHY is the error. */
static int compare_range(struct search *s, uint64_t from, uint64_t last, struct sc_err *why)
{
	struct sc_run ours = { .rows = 0 }, theirs = { .rows = 0 };
	struct sc_archive_reader *remote = NULL;
	struct sc_reader *local = NULL;
	int rc, likeness = SAME;

	if (from >= s->log.next_offset)
		return differs(s, from);
	rc = sc_archive_reader_open(s->archive, from, &remote, why);
	while (rc >= 0 && likeness == SAME && (theirs.rows || theirs.last < last)) {
		int more;

		if (!theirs.rows && (rc = sc_archive_reader_next(remote, 0, &theirs, why)) != 1)
			break;
		more = local ? 0 : sc_reader_open(s->archive->log, from, &local, why);
		if (more >= 0)
			more = ours.rows ? 1 : sc_reader_next(local, 0, &ours, why);
		if (!more && s->may_lag)
			break;
		if (more == SC_E_DATA && theirs.first < why->first)
			likeness = differs(s, theirs.first); /* in a gap before the damaged rows */
		else if (more < 0)
			likeness = UNKNOWN;
		else if (!more || !drop_common(&ours, &theirs))
			likeness = differs(s, more ? ours.first : theirs.first);
		s->has_common |= likeness == SAME || s->fork->offset > from;
	}
	sc_reader_close(local);
	sc_archive_reader_close(remote);
	return rc < 0 ? rc : likeness;
}

/* Compares the rows of ITEM. Those after a damaged part of either copy can still show a difference. */
static int compare_rows(struct search *s, const struct sc_archive_item *item, struct sc_err *err)
{
	const uint64_t last = s->may_lag ? MIN(item->last, s->log.last_offset) : item->last;
	uint64_t from = MAX(MAX(item->first, s->log.floor), s->archive->epoch.floor);
	int result = SAME;

	do {
		struct sc_err why = { .code = 0 };
		const int rc = compare_range(s, from, item->last, &why);

		if (rc == SAME)
			break;
		if (rc < 0 && err)
			*err = why;
		if (rc != UNKNOWN || result == SAME) /* damage in the archive stays an error */
			result = rc;
		if (rc == DIFFERENT || why.code != SC_E_DATA || why.last < from)
			break;
		from = why.last + 1;
	} while (from <= last);
	return result;
}

int sc_holdings_compare_rows(struct sc_archive *archive, const struct sc_archive_item *item,
			     struct sc_fork *ret_fork, struct sc_err *err)
{
	struct search s = { .archive = archive,
			    .fork = ret_fork,
			    .may_lag = sc_archive_observes(archive) };
	int rc = sc_log_state(archive->log, &s.log, err);

	*ret_fork = (struct sc_fork){ .log = s.log };
	if (rc == 0 && item->last >= s.log.floor)
		rc = compare_rows(&s, item, err);
	return rc < 0 ? rc : rc == SAME;
}

/* Whether ITEM must have the log's chain. A mirror that stood by has the same rows in other commits. */
static bool is_own(const struct search *s, const struct sc_archive_item *item)
{
	const struct sc_archive *archive = s->archive;

	if (s->distrust)
		return archive->record.epoch != 0;
	return item->epoch == sc_archive_tag(archive) &&
	       strcmp(archive->epoch.owner, archive->record.owner) == 0;
}

/* CHAIN ends ITEM, whose rows the log has deleted. */
static int compare_join(struct search *s, const struct sc_archive_item *item, int chain)
{
	return chain == SC_CHAIN_BROKEN && is_own(s, item) ? (int)differs(s, item->first) : UNKNOWN;
}

/* Whether the log has skipped the offset of ITEM's last row, which is then another copy's. */
static bool ends_in_gap(const struct search *s, const struct sc_archive_item *item)
{
	struct sc_log *log = s->archive->log;
	struct sc_log_point row;

	return sc_log_locate(log, item->last, &row, NULL) >= 0 && row.offset > item->last &&
	       !sc_hole_end(log, item->last) && item->last >= sc_settings_of(log)->floor.offset;
}

/* The rest of ITEM cannot be read. As with a missing object, only its offsets are known. */
static int compare_damaged(struct search *s, const struct sc_archive_item *item)
{
	(void)sc_ranges_add(&s->archive->suspects, item->first, item->last + 1, NULL);
	if (ends_in_gap(s, item))
		return differs(s, MAX(item->first, s->log.floor));
	if (item->last < s->log.next_offset || s->may_lag)
		return UNKNOWN;
	return differs(s, s->log.next_offset);
}

uint64_t sc_holdings_known_end(const struct sc_archive_record *record)
{
	/* A backup's `end` follows the uploads of its original. */
	return record->backup_next && !record->epoch ? record->backup_next : record->end;
}

/* The log has no record of ITEM, so it may be an older copy of the one that wrote it. */
static bool may_be_of_original(const struct search *s, const struct sc_archive_item *item)
{
	const struct sc_archive_record *record = &s->archive->record;

	if (sc_log_store(s->archive->log) || item->last < sc_holdings_known_end(record))
		return false;
	return record->backup_next || is_own(s, item);
}

static bool was_shipped(const struct search *s, const struct sc_archive_item *item)
{
	return item->last < sc_archive_status_shipped(s->archive);
}

/* Whether the log cannot read the rows at the end of ITEM, and has no later row to compare instead. */
static bool ends_in_last_hole(const struct search *s, const struct sc_archive_item *item)
{
	const bool lacks_later_proof = s->fork->is_unproven || (s->met_damage && !s->has_common);

	if (item->last < sc_archive_state(s->archive).last_offset && !lacks_later_proof)
		return false;
	return sc_hole_end(s->archive->log, item->last);
}

/*
 * ITEM ends with HASH, and the log cannot read its own rows at those offsets. Only its next file can show
 * whose rows ITEM has. If that is lost too, they must not fill the hole.
 */
static enum likeness compare_in_hole(struct search *s, const struct sc_archive_item *item,
				     const struct sc_hash *hash)
{
	const uint64_t first = MAX(item->first, s->log.floor);
	int chain;

	if (!may_be_of_original(s, item))
		return UNKNOWN;
	chain = sc_blocks_compare_after(s->archive->log, item->last, hash);
	/* The anchor that follows a damaged journal need not have the hash of its last block. */
	if (chain == SC_CHAIN_BROKEN && (!item->piece || item->last < s->log.sealed_next))
		return differs(s, first);
	if (chain == SC_CHAIN_SAME || was_shipped(s, item) || !ends_in_last_hole(s, item))
		return UNKNOWN;
	differs(s, first);
	s->fork->is_unproven = true;
	return DIFFERENT;
}

int sc_holdings_count_below(struct sc_log *log, uint64_t offset, uint64_t *ret_rows,
			    struct sc_err *err)
{
	struct sc_log_state state;
	uint64_t later;
	int rc = sc_log_count_from(log, offset, &later, err);

	if (rc == 0)
		rc = sc_log_state(log, &state, err);
	if (rc == 0)
		*ret_rows = state.rows_before + state.rows - later;
	return rc;
}

/* Whether another owner's ITEM ends in a hole that may hide a skip, and counts more ROWS than fit there. */
static bool overfills_hole(const struct search *s, const struct sc_archive_item *item,
			   uint64_t rows)
{
	const struct sc_archive *archive = s->archive;
	const bool is_owner = strcmp(archive->epoch.owner, archive->record.owner) == 0;
	uint64_t end, own_rows;

	if (is_owner || item->last < archive->record.end ||
	    item->last >= sc_settings_of(archive->log)->next)
		return false;
	end = sc_hole_end(archive->log, item->last);
	return end && sc_holdings_count_below(archive->log, end, &own_rows, NULL) == 0 &&
	       rows > own_rows;
}

static int compare_segment(struct search *s, size_t i, struct sc_err *err)
{
	const struct sc_archive_item item = s->archive->items[i];
	struct sc_log *log = s->archive->log;
	struct sc_archive_ends ends;
	struct sc_log_proof proof;
	char lines[sizeof(proof.hash)];
	bool has_proof, is_unread;
	int chain, rc = sc_archive_peek(s->archive, i, &ends, err);

	if (rc < 0)
		return rc;
	chain = sc_blocks_compare(log, item.last, &ends.chain, NULL);
	if (chain == SC_CHAIN_SAME)
		return CHAINED;
	if (item.last < s->log.floor)
		return compare_join(s, &item, chain);
	sc_hash_text(&ends.lines, lines);
	has_proof = item.first >= s->log.floor &&
		    sc_log_verify_cached(sc_log_path(log), item.first, item.last, &proof, NULL) ==
			    0;
	if (has_proof && strcmp(proof.hash, lines) == 0)
		return SAME;
	rc = compare_rows(s, &item, err);
	if (rc == UNKNOWN && overfills_hole(s, &item, ends.rows_after))
		return differs(s, MAX(item.first, s->log.floor));
	is_unread = rc == UNKNOWN || (rc == SC_E_DATA && sc_hole_end(log, item.last));
	if (is_unread && compare_in_hole(s, &item, &ends.chain) == DIFFERENT)
		return DIFFERENT;
	/* The hashes of the same offsets differ, so damage only hides where the rows do. */
	if (rc == SC_E_DATA && s->distrust && has_proof && item.last < s->log.next_offset)
		return differs(s, item.first);
	return rc;
}

/* Readers use this to recognize their archive, so it may read from the page cache. */
static int compare_bytes(struct sc_archive *archive, int fd, uint64_t at, uint64_t len,
			 const char *key, struct sc_err *err)
{
	struct sc_sums sums;
	const int rc = sc_digest_fd(fd, at, len, &sums, err);

	return rc < 0 ? rc : sc_store_verify(archive->store, key, len, sums.sha256, err);
}

int sc_archive_compare(struct sc_archive *archive, int fd, uint64_t at, uint64_t len,
		       const char *path, const char *key, struct sc_err *err)
{
	int rc;

	sc_store_uncache(archive->store, key);
	rc = compare_bytes(archive, fd, at, len, key, err);
	if (rc != SC_E_DATA)
		return rc;
	sc_err_set(err, SC_E_DATA, "cannot archive",
		   "'%s/%s' has the name of '%s' but different contents",
		   sc_store_url(archive->store), key, path);
	sc_log_err(archive->log, err);
	sc_err_next(err, "determine which is correct, and remove the other");
	sc_err_field_str(err, "file", path);
	return SC_E_DATA;
}

/* A piece is a part of a journal, so the store's checksum can show it without a download. */
static bool is_in_journal(struct sc_archive *archive, const struct sc_archive_item *item)
{
	char path[PATH_MAX];
	struct sc_piece piece = { .journal = 0 };
	int fd = -1, rc = sc_blocks_next(archive->log, item->first, &piece, NULL);

	if (rc == 1 && piece.first == item->first &&
	    sc_blocks_open(archive->log, &piece, &fd, path, NULL) == 1)
		rc = compare_bytes(archive, fd, piece.from, item->bytes, SC_ITEM_KEY(archive, item),
				   NULL);
	else
		rc = SC_E_DATA;
	sc_close(&fd);
	return rc == 0;
}

static int compare_piece(struct search *s, struct sc_archive_item item, struct sc_err *err)
{
	struct sc_hash hash;
	int chain, rc;

	if (item.last < s->log.next_offset && is_in_journal(s->archive, &item))
		return CHAINED;
	chain = sc_archive_blocks_chain(s->archive, &item, &hash, err);
	if (chain == SC_E_DATA && s->distrust && item.last >= s->log.floor)
		return compare_rows(s, &item, err); /* those before the damage */
	if (chain < 0)
		return chain;
	chain = sc_blocks_compare(s->archive->log, item.last, &hash, NULL);
	if (chain == SC_CHAIN_SAME)
		return CHAINED;
	if (item.last < s->log.floor)
		return compare_join(s, &item, chain);
	rc = compare_rows(s, &item, err);
	if (rc == SAME && chain == SC_CHAIN_OTHER)
		s->archive->holdings->crossed_next = MAX(s->archive->holdings->crossed_next,
							 item.last + 1);
	if (rc == UNKNOWN && !was_shipped(s, &item))
		return compare_in_hole(s, &item, &hash);
	return rc;
}

/* 1: the segments need no comparison. */
static int search_pieces(struct search *s, struct sc_err *err)
{
	struct sc_archive *archive = s->archive;
	uint64_t sealed = archive->count ? archive->items[archive->count - 1].last : 0;

	for (size_t j = archive->ships.count; j-- > 0 && archive->ships.items[j].last > sealed;) {
		const struct sc_archive_item item = archive->ships.items[j];
		int rc = item.first >= s->log.next_offset ? (int)differs(s, item.first)
							  : compare_piece(s, item, err);

		s->met_damage |= rc == SC_E_DATA;
		if (rc == SC_E_DATA && !s->distrust) {
			(void)sc_ranges_add(&archive->suspects, item.first, item.last + 1, NULL);
			rc = UNKNOWN;
		}
		if (rc == SC_E_DATA)
			rc = compare_damaged(s, &item);
		s->has_common |= rc == SAME || rc == CHAINED;
		if (rc < 0 || rc == CHAINED || item.last < s->log.floor)
			return rc < 0 ? rc : rc != UNKNOWN;
		j = MIN(j, archive->ships.count); /* a reader may have listed the archive again */
	}
	return 0;
}

/* Records ITEM as a copy, unless a push is going to compare its bytes with a local segment. */
static int note_segment(struct search *s, const struct sc_archive_item *item, int likeness,
			struct sc_err *err)
{
	struct sc_archive *archive = s->archive;

	if (likeness == DIFFERENT ||
	    (item->last >= s->log.floor && (likeness == UNKNOWN || !sc_log_store(archive->log))))
		return 0;
	return sc_holdings_add(archive, item->first, MIN(item->last + 1, s->log.next_offset), err);
}

/* Whether the log has recorded the segments of a folded PAGE, between which there may be gaps. */
static bool is_recorded(const struct sc_archive *archive, const struct sc_archive_item *page)
{
	const struct sc_ranges *held = &archive->record.held;

	return sc_ranges_overlap(held, page->first, page->first + 1) &&
	       sc_ranges_overlap(held, page->last, page->last + 1);
}

/*
 * The search has reached the folded item *I. Unfolds it if it has to be compared or recorded, along
 * with the unrecorded pages just before it, and sets *I above its segments.
 */
static int search_page(struct search *s, bool settled, size_t *i, struct sc_err *err)
{
	struct sc_archive *archive = s->archive;
	const struct sc_archive_item *items = archive->items;
	uint64_t next = items[*i].last + 1;
	bool records = !archive->dry;
	size_t low = *i;
	int rc;

	if (settled && (is_recorded(archive, &items[low]) || (!records && next <= s->log.floor)))
		return 0;
	if (settled && !records && !sc_log_store(archive->log))
		return 0;
	while (records && low > 0 && items[low - 1].folded &&
	       !is_recorded(archive, &items[low - 1]))
		low--;
	rc = sc_pages_unfold(archive, items[low].first, next, err);
	*i = sc_archive_item_of(archive, next);
	return rc;
}

static int search_segments(struct search *s, bool settled, struct sc_err *err)
{
	struct sc_archive *archive = s->archive;
	bool is_replica = sc_log_store(archive->log), newest = true;
	int rc = 0;

	for (size_t i = archive->count; rc >= 0 && i-- > (archive->window != 0);) {
		const struct sc_archive_item item = archive->items[i];
		bool held = sc_ranges_reach(&archive->record.held, item.first) >
			    MIN(item.last, s->may_lag ? s->log.last_offset : item.last);
		bool below = item.last < s->log.floor;

		s->met_damage |= item.unseen;
		if (item.unseen || item.foreseen ||
		    (s->may_lag && item.first >= s->log.next_offset))
			continue;
		if (item.first >= s->log.next_offset) {
			differs(s, item.first);
			continue;
		}
		if (held && !s->distrust && !s->fork->offset && (!newest || s->may_lag))
			continue;
		if (item.folded) {
			rc = search_page(s, settled, &i, err);
			continue;
		}
		rc = settled && (below || !is_replica) ? UNKNOWN : compare_segment(s, i, err);
		s->met_damage |= rc == SC_E_DATA || rc == SC_E_CONFIG;
		/* An object that is damaged or in cold storage is no other log's. */
		if ((rc == SC_E_DATA || rc == SC_E_CONFIG) && !s->distrust)
			rc = UNKNOWN;
		else if (rc == SC_E_DATA)
			rc = compare_damaged(s, &item);
		if (rc >= 0) {
			settled |= below || rc == CHAINED || (rc == SAME && held && !s->distrust);
			s->has_common |= rc == SAME || rc == CHAINED;
			rc = note_segment(s, &item, rc, err);
		}
		newest = false;
		i = MIN(i, archive->count);
	}
	return rc;
}

/* The readable row that has ROWS before it. 1, 0. For a lost row, the look-up returns an earlier offset. */
static int find_row(struct sc_archive *archive, uint64_t rows, uint64_t *ret_offset,
		    struct sc_err *err)
{
	uint64_t offset, previous = 0;
	int rc = sc_archive_row_offset(archive, rows, &offset, err);

	if (rc == 0 && rows)
		rc = sc_archive_row_offset(archive, rows - 1, &previous, err);
	if (rc < 0 || offset <= previous)
		return MIN(rc, 0);
	return sc_archive_find_row(archive, offset, ret_offset, NULL, err);
}

/*
 * A hole hides which of its offsets the log has skipped, and another copy may have archived rows there.
 * The archive then has more rows before the end of the skip than the log counts.
 */
static int search_skip(struct search *s, struct sc_err *err)
{
	struct sc_archive *archive = s->archive;
	const uint64_t skipped_to = sc_settings_of(archive->log)->next;
	const bool is_owner = strcmp(archive->epoch.owner, archive->record.owner) == 0;
	uint64_t rows = 0, surplus = 0;
	int rc;

	if (is_owner || skipped_to <= s->log.floor || !sc_hole_end(archive->log, skipped_to - 1))
		return 0;
	rc = sc_holdings_count_below(archive->log, skipped_to, &rows, err);
	if (rc == 0)
		rc = find_row(archive, rows, &surplus, err);
	if (rc != 1)
		return rc == SC_E_DATA || rc == SC_E_NOLOG ? 0 : rc;
	if (surplus < skipped_to)
		differs(s, s->fork->offset ? MIN(s->fork->offset, surplus) : surplus);
	return 0;
}

/* The rows that follow a later owner's skip are that owner's, even where the log cannot read its own. */
static void search_successors(struct search *s)
{
	const struct sc_archive *archive = s->archive;
	const struct sc_archive_record *record = &archive->record;
	const struct sc_archive_state state = sc_archive_state(archive);

	for (size_t i = 0; i < archive->epoch.burn_count; i++) {
		const struct sc_archive_burn *skip = &archive->epoch.burns[i];
		const bool follows_backup = record->backup_next && skip->next > record->backup_next;
		const bool is_later = record->epoch ? skip->epoch > record->epoch : follows_backup;
		const bool precedes_rows = skip->first < skip->next &&
					   skip->next <= state.last_offset;

		if (s->fork->offset && s->fork->offset <= skip->next)
			continue;
		if (is_later && precedes_rows && sc_hole_end(archive->log, skip->next))
			differs(s, skip->next);
	}
}

/* A writer would reuse or skip the offsets of another copy's rows, whose listed segments are missing. */
static void search_missing_end(struct search *s)
{
	const struct sc_archive *archive = s->archive;
	const struct sc_archive_items *unseen = &archive->unseen;
	const struct sc_archive_item *last = unseen->count ? &unseen->items[unseen->count - 1]
							   : NULL;
	/* Other entries are holes or parts of segments, and need not end with a row. */
	const bool is_last_segment = last && last->bytes && last->last + 1 == archive->listed_next;

	if (archive->listed_next > s->log.next_offset)
		differs(s, s->log.next_offset);
	else if (s->distrust && is_last_segment && ends_in_gap(s, last))
		differs(s, last->last);
}

/* The offset after the last row below OFFSET that one of ITEMS has, at least LEAST. */
static uint64_t end_below(const struct sc_archive_item *items, size_t count, uint64_t offset,
			  uint64_t least)
{
	size_t i = sc_archive_at(items, count, offset);

	if (i < count && items[i].first < offset)
		return offset;
	return i ? MAX(least, items[i - 1].last + 1) : least;
}

/*
 * Whether the log needs no common row, because it wrote the archive. A copy of its directory has the same
 * owner's name, so it must also have recorded the archive's last row, if it has deleted that offset.
 */
static bool is_writer(const struct search *s, uint64_t recorded_end)
{
	const struct sc_archive *archive = s->archive;
	struct sc_archive_state state;

	if (!archive->epoch.epoch || strcmp(archive->epoch.owner, archive->record.owner) != 0)
		return false;
	state = sc_archive_state(archive);
	return state.last_offset >= s->log.floor || state.last_offset < recorded_end ||
	       state.last_offset < sc_archive_status_shipped(archive);
}

/* The end of the log's rows that it has seen archived. A copy also records its original's later ones. */
static uint64_t own_recorded_end(const struct search *s)
{
	const struct sc_archive_record *record = &s->archive->record;

	return record->epoch ? record->end : MIN(record->end, s->log.next_offset);
}

int sc_holdings_compare(struct sc_archive *archive, bool distrust, struct sc_fork *ret_fork,
			struct sc_err *err)
{
	struct search s = { .archive = archive, .fork = ret_fork, .distrust = distrust };
	const uint64_t recorded_end = archive->record.end; /* the search raises it */
	uint64_t common;
	int rc = sc_log_state(archive->log, &s.log, err);

	*ret_fork = (struct sc_fork){ .offset = 0 };
	s.may_lag = sc_archive_observes(archive) && sc_log_store(archive->log);
	if (rc == 0 && !s.may_lag)
		rc = search_pieces(&s, err);
	if (rc >= 0)
		rc = search_segments(&s, rc == 1, err);
	if (rc >= 0 && !s.may_lag)
		rc = search_skip(&s, err);
	if (rc >= 0 && !sc_log_store(archive->log))
		search_successors(&s);
	if (rc >= 0 && sc_archive_is_writer(archive) && !ret_fork->offset)
		search_missing_end(&s);
	archive->holdings->is_unmatched = rc >= 0 && !s.has_common && !is_writer(&s, recorded_end);
	if (rc < 0 || !ret_fork->offset)
		return rc < 0 ? rc : 0;
	/* The log may have rows of its own in an offset gap of the archive. */
	common = end_below(archive->items, archive->count, ret_fork->offset, 0);
	common = end_below(archive->ships.items, archive->ships.count, ret_fork->offset, common);
	/* A missing segment is no such gap, so a replica that ends in one may only lag. */
	if (sc_log_store(archive->log) && ret_fork->offset > s.log.last_offset)
		common = end_below(archive->unseen.items, archive->unseen.count, ret_fork->offset,
				   common);
	if (common)
		ret_fork->offset = common;
	ret_fork->log = s.log;
	ret_fork->is_foreign = !s.has_common && s.log.floor > 1 &&
			       ret_fork->offset < MAX(own_recorded_end(&s), s.log.floor);
	return 0;
}
