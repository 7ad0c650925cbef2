/*
 * archive_push.c: segments of a log into its archive, and out of it.
 *
 * Each segment is checked, put under the condition that nothing is there, verified by the store,
 * and then noted in the log. A push that died is taken up by the next: what is there already is
 * compared with our bytes. Before each write the epoch is asked for, so a machine that was replaced
 * stops at its next write.
 */
#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "base/file.h"
#include "archive/owner/owner_internal.h"
#include "archive/compare/losses.h"
#include "archive/owner/rebuild.h"

/* The object with exactly the offsets of SEGMENT, or NULL. */
static struct sc_archive_item *find_listed(const struct sc_archive *archive,
					   const struct sc_sealed *segment)
{
	const struct sc_archive_items listed = { archive->items, archive->count, archive->cap };
	const struct sc_archive_item item = { .first = segment->first, .last = segment->last };

	return sc_archive_exact(&listed, &item);
}

/* 1: the segment in FD is intact and has the rows of PROOF. 0: it has others. */
static int matches_proof(int fd, const char *path, const struct sc_log_proof *proof,
			 struct sc_err *err)
{
	struct sc_segment *segment = NULL;
	char hash[sizeof(proof->hash)];
	int rc = sc_segment_open_fd(fd, path, &segment, err);

	if (rc == 0)
		rc = sc_segment_verify(segment, err);
	if (rc == 0) {
		const struct sc_segment_info *info = sc_segment_info(segment);

		sc_hash_text(&info->hash, hash);
		rc = info->rows == proof->rows && strcmp(hash, proof->hash) == 0;
	}
	sc_segment_close(segment);
	return rc;
}

/*
 * Whether the object with the name of the segment in FD has the same rows. 1, 0. The file itself is
 * compared, because the log does not read those of its rows that were trimmed.
 */
static int has_same_rows(struct sc_archive *archive, int fd, const struct sc_archive_item *item,
			 const char *path, const char *key, struct sc_store_info *ret_info,
			 struct sc_err *err)
{
	struct sc_archive_item theirs = *item;
	struct sc_log_proof there;
	int rc = sc_store_head(archive->store, key, ret_info, err);

	theirs.bytes = ret_info->size;
	if (rc == 0)
		rc = sc_archive_add(archive, &theirs, err);
	if (rc == 0)
		rc = sc_archive_verify(archive, item->first, item->last + 1, &there, err);
	return rc < 0 ? rc : matches_proof(fd, path, &there, err);
}

/*
 * It has our segment's name, and is not its bytes. With the same rows it was compressed at another
 * level, or is one that the machine which we replaced had on its way, and which knew nothing of the
 * rows that come behind. Then ours takes its place.
 */
static int replace_same(struct sc_archiver *archiver, int fd, const struct sc_archive_item *item,
			const char *path, const char *key, struct sc_err *err)
{
	struct sc_archive *archive = &archiver->archive;
	struct sc_store_info info = { .size = 0 };
	struct sc_err other;
	int rc;

	sc_err_clear(&other);
	rc = has_same_rows(archive, fd, item, path, key, &info, &other);
	if (rc < 0 && sc_err_has_cause(&other, SC_CAUSE_OFFLINE))
		return sc_archive_pass(rc, &other, err);
	if (rc <= 0)
		return SC_E_DATA; /* ERR still has the failed comparison */
	rc = sc_archive_fence(archive, err);
	if (rc == 0)
		rc = sc_store_put_fd(sc_archive_writable(archiver), key, fd, 0, item->bytes,
				     info.etag, NULL, err);
	return rc < 0 ? rc : sc_archive_compare(archive, fd, 0, item->bytes, path, key, err);
}

/* The object was read and is damaged, and the log's file is intact. */
static int replace_damaged(struct sc_archiver *archiver, int fd, struct sc_archive_item *item,
			   const char *key, struct sc_err *err)
{
	struct sc_archive *archive = &archiver->archive;
	struct sc_store_info info;
	int rc = sc_store_head(archive->store, key, &info, err);

	if (rc == 0)
		rc = sc_archive_fence(archive, err);
	if (rc == 0)
		rc = sc_store_put_fd(sc_archive_writable(archiver), key, fd, 0, item->bytes,
				     info.etag, NULL, err);
	if (rc == 0)
		sc_archive_drop_items(&archive->damaged, &(struct sc_archive_items){ item, 1, 1 });
	return rc;
}

/* The file FD, whose rows ITEM describes. THERE: an object with its name is listed. */
static int put_segment(struct sc_archiver *archiver, int fd, struct sc_archive_item *item,
		       const char *path, bool *there, struct sc_err *err)
{
	const char *key = SC_ITEM_KEY(&archiver->archive, item);
	int rc = *there ? SC_E_BUSY : sc_archive_fence(&archiver->archive, err);

	if (rc == 0 && archiver->unswept)
		sc_archive_sweep_store(archiver);
	if (rc == 0)
		rc = sc_store_put_fd(sc_archive_writable(archiver), key, fd, 0, item->bytes,
				     SC_STORE_ABSENT, NULL, err);
	if (rc != SC_E_BUSY)
		return rc;
	if (sc_archive_has_item(&archiver->archive.damaged, item))
		return replace_damaged(archiver, fd, item, key, err);
	*there = true;
	rc = sc_archive_compare(&archiver->archive, fd, 0, item->bytes, path, key, err);
	return rc == SC_E_DATA ? replace_same(archiver, fd, item, path, key, err) : rc;
}

/* 1 and the open file; 0: it is damaged. AS_IS accepts damaged frames, so that the others get a copy. */
static int open_intact(struct sc_archive *archive, const struct sc_sealed *segment, bool as_is,
		       const char *path, int *ret_fd, uint64_t *ret_size, struct sc_err *err)
{
	struct sc_segment *opened = NULL;
	int rc = sc_log_open_segment(archive->log, segment, ret_fd, ret_size, err);

	if (rc == 0)
		rc = sc_segment_open_fd(*ret_fd, path, &opened, err);
	if (rc == 0 && !as_is)
		rc = sc_segment_verify(opened, err);
	sc_segment_close(opened);
	if (rc < 0)
		return sc_damage_caused(err) ? 0 : rc;
	return 1;
}

/* ITEM has the log's bytes now, so an entry with its name may have the size of a replaced object. */
static int list_verified(struct sc_archiver *archiver, const struct sc_sealed *segment,
			 const struct sc_archive_item *item, struct sc_err *err)
{
	const int rc = sc_archive_add(&archiver->archive, item, err);
	struct sc_archive_item *listed = find_listed(&archiver->archive, segment);

	if (rc < 0 || !listed) /* a larger object hides it */
		return rc;
	listed->bytes = item->bytes;
	listed->resized = false;
	return sc_ranges_add(&archiver->uploaded, item->first, item->last + 1, err);
}

/* One segment into the archive, and into the record. */
static int push_one(struct sc_archiver *archiver, const struct sc_sealed *segment, bool as_is,
		    enum sc_archive_act *ret_act, struct sc_err *err)
{
	struct sc_archive *archive = &archiver->archive;
	struct sc_archive_item item = { .first = segment->first,
					.last = segment->last,
					.first_us = segment->first_us,
					.last_us = segment->last_us,
					.epoch = sc_archive_tag(archive) };
	const struct sc_archive_item *same = find_listed(archive, segment);
	bool there = same != NULL;
	char path[PATH_MAX];
	int fd = -1, rc;

	sc_log_segment_path(archive->log, segment, path);
	if (same)
		item.epoch = same->epoch;
	*ret_act = SC_ARCHIVE_UNREADABLE;
	rc = open_intact(archive, segment, as_is, path, &fd, &item.bytes, err);
	if (rc == 1) {
		rc = there ? 0 : sc_pages_announce(archiver, &item, err);
		if (rc == 0)
			rc = put_segment(archiver, fd, &item, path, &there, err);
		*ret_act = there ? SC_ARCHIVE_FOUND : SC_ARCHIVE_UPLOADED;
	}
	sc_close(&fd);
	archive->listed_anew = true;
	if (rc < 0 || *ret_act == SC_ARCHIVE_UNREADABLE)
		return rc;
	rc = list_verified(archiver, segment, &item, err);
	if (rc == 0)
		rc = sc_holdings_add(archive, segment->first, segment->next, err);
	if (rc == 0 && archive->record.end <= segment->last)
		archive->record.end = segment->last + 1;
	return rc < 0 ? rc : sc_holdings_write(archive, err);
}

/* Whether this replica, or an earlier owner of the archive, has accepted the loss of these rows. */
static bool was_accepted(struct sc_archive *archive, uint64_t first, uint64_t last)
{
	struct sc_err ignored;

	if (!archive->dry)
		(void)sc_archive_losses_learn(archive, &ignored);
	return sc_losses_reach(archive->log, SC_LOSS_ACCEPTED, first) > last;
}

/* A local log dropped these rows on request. The store of a replica still has them, and keeps all
 * later rows too, so there the hole counts as a loss until it is filled or accepted. */
static void note_hole(struct sc_archive *archive, uint64_t first, uint64_t last,
		      const struct sc_archive_options *o)
{
	const struct sc_archive_item hole = sc_archive_lost_item(archive, first, last + 1);

	if (sc_log_store(archive->log) && was_accepted(archive, first, last) &&
	    sc_holdings_add(archive, first, last + 1, NULL) == 0)
		return;
	if (!sc_log_store(archive->log) || sc_archive_shelve(&archive->unseen, &hole, NULL) < 0)
		sc_archive_tell(o, SC_ARCHIVE_SKIPPED, first, last, 0);
}

/* OLDEST, the log's first segment, is about to be uploaded. Reports rows between the archive's end
 * and it. The row counts tell them from unassigned offsets; failing to read them stops no upload. */
static void tell_skipped(struct sc_archive *archive, const struct sc_sealed *oldest,
			 const struct sc_archive_options *o)
{
	const struct sc_edge first = SC_EDGE(oldest->first, oldest->rows_before);
	const struct sc_archive_state kept = sc_archive_state(archive);
	struct sc_err ignored;
	struct sc_edge end;

	if (kept.first_offset == kept.next_offset || kept.next_offset >= oldest->first ||
	    archive->listed_next >= oldest->first)
		return;
	end = SC_EDGE(kept.next_offset, SC_UNCOUNTED);
	if (sc_archive_count_edge(archive, &end, &ignored) == 0 &&
	    !sc_join_is_whole(SC_NO_FACTS, end, first))
		note_hole(archive, kept.next_offset, oldest->first - 1, o);
}

static bool is_due(const struct sc_archive *archive, const struct sc_sealed *segment,
		   const struct sc_archive_options *o)
{
	return !sc_archive_holds(archive, segment) &&
	       !(o->damage && sc_ranges_overlap(&o->damage->found[SC_RETAIN_LOCAL], segment->first,
						segment->last + 1));
}

/* Whether the archive has lost rows of SEGMENT that it once had. */
static bool heals(const struct sc_archive *archive, const struct sc_sealed *segment)
{
	const struct sc_archive_items *lost = &archive->unseen;
	size_t i = sc_archive_at(lost->items, lost->count, segment->first);

	/* Without a record, an object that was read and is damaged shows as much. */
	return i < lost->count && lost->items[i].first <= segment->last &&
	       (archive->damaged.count ||
		sc_ranges_overlap(&archive->record.held, segment->first, segment->last + 1));
}

/* A damaged file must not replace an object that may have other intact rows. */
static bool has_any_row(const struct sc_archive *archive, const struct sc_sealed *segment)
{
	size_t i = sc_archive_item_of(archive, segment->first);
	bool found = i < archive->count && archive->items[i].first <= segment->last;

	for (i = 0; i < archive->damaged.count; i++)
		found |= archive->damaged.items[i].first <= segment->last &&
			 archive->damaged.items[i].last >= segment->first;
	return found;
}

/* Unfolds the pages that uploads are going to change. */
static int unfold_due(struct sc_archive *archive, const struct sc_archive_options *o,
		      const struct sc_sealed *items, size_t count, struct sc_err *err)
{
	int rc = 0;

	for (size_t i = 0; rc == 0 && archive->pages.count && i < count; i++) {
		size_t first = i;

		while (i < count && is_due(archive, &items[i], o))
			i++;
		if (i > first)
			rc = sc_pages_unfold(archive, items[first].first, items[i - 1].last + 1,
					     err);
	}
	return sc_holdings_recheck(archive, rc, err);
}

/* OFFLINE gets the error of an object that cannot be compared, which delays no other upload. */
static int push_all(struct sc_archiver *archiver, const struct sc_archive_options *o,
		    const struct sc_sealed *items, size_t count, bool *ret_stopped,
		    struct sc_err *offline, struct sc_err *err)
{
	struct sc_archive *archive = &archiver->archive;
	uint64_t done = 0, total = 0;
	size_t first_due = count;
	int rc = 0;

	for (size_t i = count; i-- > 0;)
		if (is_due(archive, &items[i], o)) {
			total += items[i].file_bytes;
			first_due = i;
		}
	for (size_t i = first_due; rc == 0 && i < count; i++) {
		const struct sc_sealed *s = &items[i];
		enum sc_archive_act act = find_listed(archive, s) ? SC_ARCHIVE_FOUND
								  : SC_ARCHIVE_UPLOADED;
		bool accepted = o->damage &&
				sc_ranges_overlap(&o->damage->accepted, s->first, s->last + 1);
		bool is_repair = heals(archive, s);

		if (!is_due(archive, s, o))
			continue;
		if (o->progress && !o->progress(o->arg, done, total)) {
			*ret_stopped = true;
			break;
		}
		if (i == 0)
			tell_skipped(archive, s, o);
		if (!archive->dry)
			rc = push_one(archiver, s, accepted && !has_any_row(archive, s), &act, err);
		if (rc < 0 && sc_err_has_cause(err, SC_CAUSE_OFFLINE)) {
			*offline = *err;
			sc_err_clear(err);
			rc = 0;
			continue;
		}
		if (rc == 0 && !(accepted && act == SC_ARCHIVE_UNREADABLE))
			sc_archive_tell(o, act, s->first, s->last, s->file_bytes);
		if (rc == 0 && is_repair && act == SC_ARCHIVE_UPLOADED)
			sc_archive_tell(o, SC_ARCHIVE_REPAIRED, s->first, s->last, s->file_bytes);
		done += s->file_bytes;
	}
	return rc;
}

static int put_rebuilt(struct sc_archiver *archiver, const struct sc_rebuilt *rebuilt,
		       uint64_t epoch, const struct sc_archive_options *o, struct sc_err *err)
{
	struct sc_archive *archive = &archiver->archive;
	const struct sc_segment_info *info = sc_segment_info(rebuilt->segment);
	struct sc_archive_item item = {
		.first = info->first, .last = info->last, .epoch = epoch, .bytes = info->file_bytes
	};
	bool there = false;
	int rc;

	/* Another replica has shipped these pieces. With its chain, the segment would look like a fork. */
	if (sc_blocks_compare(archive->log, item.last, &info->tie.after, NULL) == SC_CHAIN_BROKEN &&
	    epoch == sc_archive_tag(archive))
		return 0;
	archive->listed_anew = true;
	rc = put_segment(archiver, rebuilt->fd, &item, "memory", &there, err);
	if (rc == 0)
		rc = sc_archive_add(archive, &item, err);
	if (rc == 0)
		sc_archive_tell(o, SC_ARCHIVE_REPAIRED, item.first, item.last, item.bytes);
	return rc;
}

/* Replaces the lost segments whose rows the log has deleted, if pieces still have them. */
static int rebuild_lost(struct sc_archiver *archiver, const struct sc_archive_options *o,
			struct sc_err *err)
{
	struct sc_archive *archive = &archiver->archive;
	int rc = sc_archive_update_unseen(archive, err);

	for (size_t i = 0; rc == 0 && i < archive->unseen.count; i++) {
		const struct sc_archive_item lost = archive->unseen.items[i];
		struct sc_rebuilt rebuilt = { .segment = NULL };

		if (lost.first < sc_settings_of(archive->log)->floor.offset)
			rc = sc_rebuilt_open(archive, &lost, &rebuilt, err);
		if (rc == 1)
			rc = put_rebuilt(archiver, &rebuilt, lost.epoch, o, err);
		sc_rebuilt_close(&rebuilt);
	}
	return rc;
}

/* Omits the offsets that a restore or takeover skipped: no object that is put back would cover them. */
static int shelve_hole(struct sc_archive *archive, struct sc_archive_item hole, struct sc_err *err)
{
	const uint64_t end = hole.last + 1;
	struct sc_offsets run = { .next = hole.first };
	int rc = 0;

	while (rc == 0 && sc_join_next_assigned(sc_archive_facts(archive), end, &run)) {
		hole.first = run.first;
		hole.last = run.next - 1;
		rc = sc_archive_shelve(&archive->unseen, &hole, err);
	}
	return rc;
}

/* Sealed rows that the log cannot upload are lost to the archive's readers, also at either end. */
static int note_unreadable(struct sc_archive *archive, const struct sc_ranges *damaged,
			   struct sc_err *err)
{
	struct sc_log_state state;
	int rc = damaged->count ? sc_log_state(archive->log, &state, err) : 0;

	for (size_t i = 0; rc == 0 && i < damaged->count; i++) {
		const struct sc_archive_item hole = sc_archive_lost_item(
			archive, damaged->items[i].first, damaged->items[i].next);
		struct sc_archive_item next;

		if (hole.last >= state.sealed_next ||
		    (sc_archive_object_at(archive, hole.first, &next) && next.first <= hole.last))
			continue;
		archive->listed_anew = true;
		rc = shelve_hole(archive, hole, err);
	}
	return rc;
}

/* Whether this log has listed LOST as unreadable, and both copies now show that it had no rows. */
static bool is_offset_gap(struct sc_archive *archive, const struct sc_archive_item *lost)
{
	const size_t i = sc_archive_item_of(archive, lost->first);
	/* All replicas have the same offsets. */
	const bool is_own = lost->epoch == sc_archive_tag(archive) || sc_log_store(archive->log);
	struct sc_log_point row;
	struct sc_err ignored;

	if (lost->bytes || !is_own || lost->first < sc_settings_of(archive->log)->floor.offset)
		return false;
	if (sc_log_locate(archive->log, lost->first, &row, &ignored) != 1 ||
	    row.offset <= lost->last)
		return false;
	if (i == archive->count || archive->items[i].folded || (i && archive->items[i - 1].folded))
		return false;
	if (archive->items[i].first < row.offset) /* the archive has objects within the skip */
		return false;
	return sc_archive_has_rows_between(archive, i, &ignored) == 0;
}

/* A hole includes any skip that the archive has no record of, which remains when its file is put back. */
static void forget_offset_gaps(struct sc_archive *archive)
{
	struct sc_archive_items *lost = &archive->unseen;
	size_t kept = 0;

	for (size_t i = 0; i < lost->count; i++)
		if (!is_offset_gap(archive, &lost->items[i]))
			lost->items[kept++] = lost->items[i];
	archive->listed_anew |= kept < lost->count;
	lost->count = kept;
}

int sc_archive_push(struct sc_archiver *archiver, const struct sc_archive_options *options,
		    struct sc_err *err)
{
	struct sc_archive *archive = &archiver->archive;
	bool stopped = false, writes = !archive->dry;
	struct sc_sealed *items = NULL;
	struct sc_err own, offline = { .code = 0 };
	size_t count = 0;
	int rc = 0;

	err = err ? err : &own;
	if (writes && archive->epoch.needs_rewrite)
		rc = sc_archive_fence(archive, err);
	if (rc == 0 && writes && archive->epoch.needs_rewrite)
		rc = sc_archive_write_epoch(archiver, &archive->epoch, err);
	if (rc == 0)
		rc = sc_archive_put_log(archiver, writes, err);
	if (rc == 0)
		rc = sc_archive_record_start(archiver, err);
	if (rc == 0)
		rc = sc_holdings_candidates(archive, &items, &count, err);
	if (rc == 0)
		rc = unfold_due(archive, options, items, count, err);
	if (rc == 0 && count && options->before_rows)
		rc = options->before_rows(options->arg, err);
	if (rc == 0)
		rc = push_all(archiver, options, items, count, &stopped, &offline, err);
	if (rc == 0 && writes && !stopped)
		rc = rebuild_lost(archiver, options, err);
	if (rc == 0 && writes)
		rc = sc_pages_prepare(archive, err);
	if (rc == 0 && writes && !stopped)
		forget_offset_gaps(archive);
	if (rc == 0 && options->damage)
		rc = note_unreadable(archive, &options->damage->found[SC_RETAIN_LOCAL], err);
	if (rc == 0)
		rc = sc_archive_publish(archiver, err);
	if (rc == 0 && !stopped)
		rc = sc_archive_unship(archiver, err);
	if (rc == 0)
		rc = sc_archive_pass(offline.code, &offline, err);
	free(items);
	return sc_archive_explain(archive, rc, err);
}
