/*
 * archive_push.c: segments of a log into its archive, and out of it.
 *
 * Each segment is checked, put under the condition that nothing is there, verified by the store,
 * and then noted in the log. A push that died is taken up by the next: what is there already is
 * compared with our bytes. Before each write the epoch is asked for, so a machine that was replaced
 * stops at its next write.
 */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"
#include "archive/archive_internal.h"

#define TRIED "cannot archive"

/* The object has our segment's name: does it hold the same rows, every one of them? 1, 0; else
 * its etag cannot be told. */
static int has_same_rows(struct sc_archive *archive, const struct sc_archive_item *item,
			 const char *key, struct sc_store_info *ret_info, struct sc_err *err)
{
	struct sc_archive_item theirs = *item;
	struct sc_log_proof here, there;
	int rc = sc_store_head(archive->store, key, ret_info, err);

	theirs.bytes = ret_info->size;
	if (rc == 0)
		rc = sc_archive_add(archive, &theirs, err);
	if (rc == 0)
		rc = sc_archive_verify(archive, item->first, item->last + 1, &there, err);
	if (rc == 0)
		rc = sc_log_verify(sc_log_path(archive->log), item->first, item->last, &here, err);
	return rc < 0 ? rc : here.rows == there.rows && !strcmp(here.hash, there.hash);
}

/*
 * It has our segment's name, and is not its bytes. With the same rows it is one that the machine
 * which we replaced had on its way: it knew nothing of the rows that come behind, and maybe
 * compressed otherwise. Then ours takes its place.
 */
static int replace_same(struct sc_archive *archive, int fd, const struct sc_archive_item *item,
			const char *path, const char *key, struct sc_err *err)
{
	struct sc_store_info info = { .size = 0 };
	struct sc_err other;
	int rc;

	sc_err_clear(&other);
	rc = has_same_rows(archive, item, key, &info, &other);
	if (rc <= 0)
		return SC_E_DATA; /* ERR still has the failed comparison */
	rc = sc_archive_fence(archive, err);
	if (rc == 0)
		rc = sc_store_put_fd(sc_archive_writable(archive), key, fd, 0, item->bytes,
				     info.etag, NULL, err);
	return rc < 0 ? rc : sc_archive_compare(archive, fd, 0, item->bytes, path, key, err);
}

/* One segment into the archive, and into the record. */
static int push_one(struct sc_archive *archive, const struct sc_sealed *segment,
		    enum sc_archive_act *ret_act, struct sc_err *err)
{
	struct sc_archive_item item = { .first = segment->first,
					.last = segment->last,
					.first_us = segment->first_us,
					.last_us = segment->last_us,
					.epoch = sc_archive_tag(archive) };
	const struct sc_archive_item *same = sc_archive_listed(archive, segment);
	bool there = same != NULL;
	char path[PATH_MAX], key[SC_ARCHIVE_KEY];
	int fd = -1, rc;

	sc_log_segment_path(archive->log, segment, path);
	if (same)
		item.epoch = same->epoch;
	sc_archive_key(archive, &item, key);
	rc = sc_log_open_segment(archive->log, segment, &fd, &item.bytes, err);
	if (rc == 0 && !there) {
		rc = sc_segment_verify_fd(fd, path, err); /* the archive never gets a corrupt one */
		if (rc == 0)
			rc = sc_archive_fence(archive, err);
		if (rc == 0 && archive->unswept)
			sc_archive_sweep_store(archive);
		if (rc == 0)
			rc = sc_store_put_fd(sc_archive_writable(archive), key, fd, 0, item.bytes,
					     SC_STORE_ABSENT, NULL, err);
		there = rc == SC_E_BUSY; /* it came there just now */
	}
	if ((rc == 0 || rc == SC_E_BUSY) && there) {
		rc = sc_archive_compare(archive, fd, 0, item.bytes, path, key, err);
		if (rc == SC_E_DATA)
			rc = replace_same(archive, fd, &item, path, key, err);
	}
	sc_close(&fd);
	*ret_act = there ? SC_ARCHIVE_FOUND : SC_ARCHIVE_UPLOADED;
	if (rc == 0)
		rc = sc_archive_add(archive, &item, err);
	if (rc == 0)
		rc = sc_holdings_add(archive, segment->first, segment->next, err);
	if (rc == 0 && archive->record.end <= segment->last)
		archive->record.end = segment->last + 1;
	if (rc == 0)
		rc = sc_holdings_write(archive, err);
	archive->listed_anew = true;
	return rc;
}

/* A local log dropped these rows on request. The store of a replica still has them, and keeps all
 * later rows too, so there the hole counts as a loss until it is filled or accepted. */
static void note_hole(struct sc_archive *archive, uint64_t first, uint64_t last,
		      const struct sc_archive_options *o)
{
	const struct sc_archive_item hole = {
		.first = first, .last = last, .epoch = sc_archive_tag(archive), .unseen = true
	};

	if (!sc_log_store(archive->log) || sc_archive_shelve(&archive->unseen, &hole, NULL) < 0)
		sc_archive_tell(o, SC_ARCHIVE_SKIPPED, first, last, 0);
}

/* OLDEST, the log's first segment, is about to be uploaded. Reports rows between the archive's end
 * and it. The row counts tell them from unassigned offsets; failing to read them stops no upload. */
static void tell_skipped(struct sc_archive *archive, const struct sc_sealed *oldest,
			 const struct sc_archive_options *o)
{
	struct sc_archive_ends ends = { .rows_after = 0 };
	struct sc_archive_state kept;
	struct sc_err ignored;
	uint64_t from = 0, shipped;

	sc_archive_state(archive, &kept);
	if (kept.first_offset == kept.next_offset || kept.next_offset >= oldest->first ||
	    archive->listed_next >= oldest->first)
		return;
	if (archive->count) {
		if (sc_archive_peek(archive, archive->count - 1, &ends, &ignored) < 0)
			return;
		from = archive->items[archive->count - 1].last + 1;
	}
	if (sc_archive_rows_shipped(archive, from, oldest->first, &shipped, &ignored) == 0 &&
	    ends.rows_after + shipped < oldest->rows_before)
		note_hole(archive, kept.next_offset, oldest->first - 1, o);
}

static int push_all(struct sc_archive *archive, const struct sc_archive_options *o,
		    const struct sc_sealed *items, size_t count, bool *ret_stopped,
		    struct sc_err *err)
{
	uint64_t done = 0, total = 0;
	int rc = 0;

	for (size_t i = 0; i < count; i++)
		if (!sc_archive_holds(archive, &items[i]))
			total += items[i].file_bytes;
	for (size_t i = 0; rc == 0 && i < count; i++) {
		enum sc_archive_act act = sc_archive_listed(archive, &items[i])
						  ? SC_ARCHIVE_FOUND
						  : SC_ARCHIVE_UPLOADED;

		if (sc_archive_holds(archive, &items[i]))
			continue;
		if (o->progress && !o->progress(o->arg, done, total)) {
			*ret_stopped = true;
			break;
		}
		if (i == 0)
			tell_skipped(archive, &items[0], o);
		if (!sc_archive_is_dry(archive))
			rc = push_one(archive, &items[i], &act, err);
		if (rc == 0)
			sc_archive_tell(o, act, items[i].first, items[i].last, items[i].file_bytes);
		done += items[i].file_bytes;
	}
	return rc;
}

int sc_archive_push(struct sc_archive *archive, const struct sc_archive_options *options,
		    struct sc_err *err)
{
	struct sc_sealed *items = NULL;
	size_t count = 0;
	bool stopped = false;
	int rc = sc_archive_put_log(archive, !sc_archive_is_dry(archive), err);

	if (rc == 0)
		rc = sc_log_list_segments(archive->log, &items, &count, err);
	if (rc == 0)
		rc = push_all(archive, options, items, count, &stopped, err);
	if (rc == 0)
		rc = sc_archive_publish(archive, err);
	if (rc == 0 && !stopped)
		rc = sc_archive_unship(archive, err);
	free(items);
	return sc_archive_explain(archive, rc, err);
}
