/* archive/owner/verify.c: see archive/owner/verify.h. */
#include "archive/owner/verify.h"

#include <sys/param.h>

#include "archive/owner/owner_internal.h"

/* The name of a piece also spans the rows that were given up just before it. Removes those from PIECE. */
static int narrow_piece(struct sc_archive *archive, struct sc_archive_item *piece,
			struct sc_err *err)
{
	struct sc_archive_blocks *blocks = NULL;
	struct sc_block block = { .first = 0 };
	const char *data;
	int rc = sc_archive_blocks_open(archive, piece, NULL, &blocks, err);

	if (rc == 0)
		rc = sc_archive_blocks_next(blocks, &block, &data, err);
	sc_archive_blocks_close(blocks);
	if (rc == 1 && block.first > sc_archive_past(&archive->epoch, piece->first))
		piece->first = block.first;
	return MIN(rc, 0);
}

static int note_intact(struct sc_archive *archive, struct sc_archive_item item,
		       struct sc_damage *damage, struct sc_err *err)
{
	int rc = 0;

	if (item.piece && sc_ranges_overlap(&damage->accepted, item.first, item.last + 1))
		rc = narrow_piece(archive, &item, err);
	if (rc < 0)
		return rc == SC_E_NOLOG ? 0 : rc; /* a segment has replaced it meanwhile */
	for (size_t i = 0; i < archive->damaged.count; i++) {
		const struct sc_archive_item *other = &archive->damaged.items[i];

		if (other->first <= item.last && item.first <= other->last)
			return sc_damage_note_copy(damage, item.first, item.last + 1, err);
	}
	return sc_damage_note_intact(damage, SC_RETAIN_ARCHIVE, item.first, item.last + 1, err);
}

int sc_archive_verify_at(struct sc_archive *archive, uint64_t offset, uint64_t end,
			 struct sc_damage *damage, uint64_t *ret_next, uint64_t *ret_bytes,
			 struct sc_err *err)
{
	struct sc_archive_item item;
	int rc = sc_holdings_recheck(archive, sc_archive_widen(archive, offset, err), err);

	*ret_next = UINT64_MAX;
	*ret_bytes = 0;
	if (rc < 0 || !sc_archive_object_at(archive, offset, &item) || item.first >= end)
		return rc;
	*ret_next = item.last + 1;
	*ret_bytes = item.bytes;
	rc = sc_archive_verify_item(archive, item, err);
	if (rc == 0 && damage)
		return note_intact(archive, item, damage, err);
	if (rc == SC_E_DATA)
		return sc_hidden_verify(archive, item, NULL, err);
	if (rc == SC_E_NOLOG || (rc < 0 && sc_err_has_cause(err, SC_CAUSE_OFFLINE)))
		rc = 0;
	return rc;
}

int sc_archive_relist(struct sc_archive *archive, struct sc_err *err)
{
	const bool outdated = archive->outdated;
	const int rc = outdated ? sc_archive_refresh(archive, err) : 0;

	archive->changed |= outdated;
	return rc < 0 ? rc : sc_holdings_recheck(archive, outdated, err);
}

static int forget_damage(struct sc_archive *archive, size_t kept, struct sc_err *err)
{
	int rc;

	archive->outdated |= kept < archive->damaged.count;
	archive->damaged.count = kept;
	rc = sc_archive_relist(archive, err);
	return MIN(rc, 0);
}

int sc_archive_doubt(struct sc_archive *archive, const struct sc_ranges *offsets,
		     struct sc_err *err)
{
	int rc = forget_damage(archive, 0, err);

	return rc < 0 ? rc : sc_ranges_add_all(&archive->suspects, offsets, err);
}

int sc_archive_verify_suspects(struct sc_archive *archive, const struct sc_archive_options *options,
			       struct sc_err *err)
{
	struct sc_ranges suspects = archive->suspects;
	uint64_t at = 0, bytes;
	int rc = 0;

	archive->suspects = (struct sc_ranges){ .items = NULL };
	for (const struct sc_offsets *range; rc == 0 && (range = sc_ranges_find(&suspects, at));) {
		rc = sc_archive_verify_at(archive, MAX(at, range->first), range->next, NULL, &at,
					  &bytes, err);
		at = MIN(at, range->next);
		if (rc == 0 && options->progress && !options->progress(options->arg, 0, 0))
			rc = sc_err_set(err, SC_E_TIMEOUT, "cannot verify", "stopped on request");
	}
	sc_ranges_done(&archive->suspects); /* what these reads have added is verified */
	if (rc < 0)
		archive->suspects = suspects;
	else
		sc_ranges_done(&suspects);
	return rc;
}

/* Whether the log has a row of one of these segments, at offset FROM or above. */
static bool has_row_of(struct sc_log *log, const struct sc_archive_items *list, uint64_t from)
{
	for (size_t i = 0; i < list->count; i++) {
		const struct sc_archive_item *item = &list->items[i];
		struct sc_log_point row;

		if (item->piece || item->last < from)
			continue;
		if (sc_log_locate(log, MAX(from, item->first), &row, NULL) == 1 &&
		    row.offset <= item->last)
			return true;
	}
	return false;
}

bool sc_archive_needs_seal(struct sc_archiver *archiver, bool ships)
{
	struct sc_archive *archive = &archiver->archive;
	struct sc_log_state state;
	uint64_t from, shipped;

	if (sc_log_state(archive->log, &state, NULL) < 0)
		return false;
	from = MAX(state.sealed_next, state.first_offset);
	for (size_t i = 0; i < archive->damaged.count; i++)
		if (sc_archive_has_item(&archive->ships, &archive->damaged.items[i]) &&
		    archive->damaged.items[i].last >= from)
			return true;
	/* A former owner may have sealed rows that are still in this log's journal. */
	if (has_row_of(archive->log, &archive->damaged, from) ||
	    has_row_of(archive->log, &archive->unseen, from))
		return true;
	/* Only a segment can follow those pieces. */
	if (state.sealed_next < archiver->holdings.crossed_next)
		return true;
	if (ships) /* that replaces a missing piece by itself */
		return sc_archive_cannot_ship(archiver, &state);
	shipped = MAX(sc_archive_status_shipped(archive), archiver->disowned_next);
	return sc_archive_shipped_reach(archive, from) < MIN(shipped, state.next_offset);
}

struct spare {
	struct sc_archiver *archiver;
	const struct sc_archive_item *item;
};

static int remove_segment(void *arg, uint64_t next, struct sc_err *err)
{
	const struct spare *spare = arg;
	int rc;

	if (next <= spare->item->last)
		return 0;
	rc = sc_archive_fence(&spare->archiver->archive, err);
	if (rc == 0)
		rc = sc_archive_delete_spare(
			spare->archiver, SC_ITEM_KEY(&spare->archiver->archive, spare->item), err);
	return MIN(rc, 0);
}

/* 1: other objects have all rows of the damaged ITEM, which is gone; 0: it is still needed. */
static int retire(struct sc_archiver *archiver, const struct sc_archive_item *item,
		  struct sc_err *err)
{
	struct sc_archive *archive = &archiver->archive;
	struct spare spare = { archiver, item };
	const struct sc_removal removal = { .copy = SC_COPY_SPARE,
					    .log = archive->log,
					    .archiver = archiver,
					    .first = item->first,
					    .next = item->last + 1,
					    .remove = remove_segment,
					    .arg = &spare };
	uint64_t next = 0;
	int rc;

	if (item->piece)
		return !sc_archive_has_item(&archive->ships,
					    item); /* a push deletes those that are spare */
	if (item->last < archive->epoch.floor)
		return 1;
	if (!sc_archive_owns(archive) || archive->outdated)
		return 0;
	rc = sc_archive_is_alone(archive, item, err);
	if (rc == 0)
		rc = sc_gate_remove(&removal, &next, err);
	return rc < 0 && rc != SC_E_DATA ? rc : next == removal.next;
}

/* Whether a row of the damaged ITEM was not given up, and is neither in the log nor in another object. */
static bool has_new_loss(const struct sc_archive *archive, const struct sc_archive_item *item,
			 const struct sc_damage *damage)
{
	const uint64_t end = MIN(item->last + 1, sc_settings_of(archive->log)->floor.offset);
	uint64_t at = MAX(item->first, archive->epoch.floor);

	while (at < end) {
		uint64_t next = sc_archive_past(&archive->epoch,
						sc_ranges_reach(&damage->accepted, at));
		struct sc_archive_item other;

		if (sc_archive_object_at(archive, next, &other) && other.first <= next)
			next = other.last + 1;
		if (next == at)
			return true;
		at = next;
	}
	return false;
}

/* 1 if the damage to ITEM was accepted; 0. The rows that were replaced do not stay given up with it. */
static int tolerate(struct sc_archive *archive, const struct sc_archive_item *item,
		    struct sc_damage *damage, struct sc_err *err)
{
	struct sc_ranges replaced = { .items = NULL };
	int rc;

	if (!sc_damage_tolerates(damage, SC_RETAIN_ARCHIVE, item->first, item->last + 1) ||
	    has_new_loss(archive, item, damage))
		return 0;
	rc = sc_hidden_verify(archive, *item, &replaced, err);
	for (size_t i = 0; rc == 0 && i < replaced.count; i++)
		rc = sc_damage_note_copy(damage, replaced.items[i].first, replaced.items[i].next,
					 err);
	sc_ranges_done(&replaced);
	return rc < 0 ? rc : 1;
}

static void tell_files(struct sc_archive *archive, const struct sc_archive_options *options)
{
	for (enum sc_archive_file file = 0; file < SC_FILES; file++) {
		const struct sc_archive_step step = { .act = SC_ARCHIVE_REPAIRED,
						      .file = sc_archive_file_name(file) };

		if (archive->files[file] != (archive->dry ? SC_FILE_BAD : SC_FILE_REWRITTEN))
			continue;
		archive->files[file] = SC_FILE_SOUND;
		if (options->step)
			options->step(options->arg, &step);
	}
}

/* A dry run expects the log to repair the objects whose rows it still has. */
static int foresee_remaining(const struct sc_archive *archive,
			     const struct sc_archive_options *options, struct sc_damage *damage,
			     struct sc_err *err)
{
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < archive->damaged.count; i++) {
		const struct sc_archive_item *item = &archive->damaged.items[i];
		const bool is_in_log = item->first >= sc_settings_of(archive->log)->floor.offset;

		if (is_in_log && item->piece)
			sc_archive_tell(options, SC_ARCHIVE_REPAIRED, item->first, item->last, 0);
		if (!is_in_log &&
		    !sc_damage_tolerates(damage, SC_RETAIN_ARCHIVE, item->first, item->last + 1))
			rc = sc_ranges_add(&damage->found[SC_RETAIN_ARCHIVE], item->first,
					   item->last + 1, err);
	}
	return rc;
}

int sc_archive_settle_damage(struct sc_archiver *archiver, const struct sc_archive_options *options,
			     struct sc_damage *damage, struct sc_err *err)
{
	struct sc_ranges *remaining = &damage->found[SC_RETAIN_ARCHIVE];
	struct sc_archive_items *damaged = &archiver->archive.damaged;
	size_t kept = 0;
	int rc = 0;

	tell_files(&archiver->archive, options);
	if (archiver->archive.dry)
		return foresee_remaining(&archiver->archive, options, damage, err);
	for (size_t i = 0; i < damaged->count; i++) {
		const struct sc_archive_item item = damaged->items[i];
		int settled = rc < 0 ? 0 : retire(archiver, &item, err);

		if (settled == 1 && item.piece)
			sc_archive_tell(options, SC_ARCHIVE_REPAIRED, item.first, item.last, 0);
		if (settled == 0 && rc == 0)
			settled = tolerate(&archiver->archive, &item, damage, err);
		if (settled == 1)
			continue;
		damaged->items[kept++] = item;
		rc = MIN(rc, settled);
		if (sc_ranges_add(remaining, item.first, item.last + 1, NULL) < 0)
			rc = sc_err_nomem(err, "cannot verify");
	}
	if (rc == 0)
		return forget_damage(&archiver->archive, kept, err);
	damaged->count = kept;
	return rc;
}

/* Whether the counts show that the log assigned no offset from FROM up to the archive's first row. */
static bool is_gap_before_archive(struct sc_archive *archive, uint64_t from)
{
	struct sc_log_point start;
	struct sc_err ignored;
	uint64_t rows;

	return sc_archive_start(archive, &start, &ignored) == 1 &&
	       sc_holdings_count_below(archive->log, from, &rows, &ignored) == 0 &&
	       sc_join_is_whole(SC_NO_FACTS, SC_EDGE(from, rows),
				SC_EDGE(start.offset, start.rows));
}

static int read_rows(void *arg, uint64_t from, struct sc_run *ret_run, struct sc_err *err)
{
	struct sc_archive_source *s = arg;
	const struct sc_archive_state state = sc_archive_state(s->archive);
	int rc = 0;

	from = sc_archive_past(&s->archive->epoch, from); /* a hole may begin with a skip */
	if (MAX(from, state.first_offset) >= MIN(state.next_offset, state.common_next))
		return 0;
	if (from < state.first_offset && is_gap_before_archive(s->archive, from))
		from = state.first_offset;
	if (from < state.first_offset) { /* the repair continues after this range */
		sc_err_set(err, SC_E_REFUSED, "cannot repair",
			   "the archive begins after those rows");
		sc_err_range(err, from, state.first_offset - 1);
		return SC_E_REFUSED;
	}
	if (s->reader && s->next != from) {
		sc_archive_reader_close(s->reader);
		s->reader = NULL;
	}
	if (!s->reader)
		rc = sc_archive_reader_open(s->archive, from, &s->reader, err);
	if (rc == 0)
		rc = sc_archive_reader_next(s->reader, 0, ret_run, err);
	rc = sc_holdings_recheck(s->archive, rc, err);
	s->next = rc == 1 ? ret_run->last + 1 : 0;
	if (rc != 1)
		return rc;
	sc_run_truncate(ret_run, state.common_next);
	return ret_run->rows != 0;
}

static int segment_ending(void *arg, uint64_t last, const struct sc_segment_info **ret_info,
			  struct sc_err *err)
{
	struct sc_archive_source *s = arg;
	int rc = sc_holdings_recheck(s->archive, sc_archive_widen(s->archive, last, err), err);
	size_t i = sc_archive_item_of(s->archive, last);

	sc_archive_segment_close(s->segment);
	s->segment = NULL;
	if (rc < 0 || i == s->archive->count || s->archive->items[i].last != last)
		return rc;
	rc = sc_archive_segment_open(s->archive, &s->archive->items[i], &s->segment, err);
	if (rc < 0)
		return rc == SC_E_DATA || rc == SC_E_NOLOG ? 0 : rc;
	*ret_info = sc_segment_info(sc_archive_segment_inner(s->segment));
	return 1;
}

void sc_archive_source_init(struct sc_archive_source *s, struct sc_archive *archive)
{
	*s = (struct sc_archive_source){ .source = { s, read_rows, segment_ending },
					 .archive = archive };
}

void sc_archive_source_done(struct sc_archive_source *s)
{
	sc_archive_reader_close(s->reader);
	sc_archive_segment_close(s->segment);
}
