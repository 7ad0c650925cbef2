/*
 * tier.c: the folder of segments: names, which of them count, opening.
 *
 * A segment has its final name only once it is whole and synced, so a name alone says which rows
 * are there. What a seal or a compaction left when it died overlaps: the longer one counts, it was
 * made of the others. One that cannot be opened counts as missing, and covers nothing.
 */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>
#include <xxhash.h>

#include "base/file.h"
#include "base/search.h"
#include "log/log_internal.h"
#include "log/mount.h"

#define SETTLED_S 2 /* until then, a directory may change again without getting a new time */

void sc_tier_path(const struct sc_log *log, uint64_t first, uint64_t last, char ret_path[PATH_MAX])
{
	char name[SC_SEGMENT_NAME];

	sc_segment_name(first, last, name);
	/* the log's own path was checked to leave room when it was opened */
	snprintf(ret_path, PATH_MAX, "%s/" SC_SEALED_DIR "/%s", log->path, name);
}

void sc_log_segment_path(const struct sc_log *log, const struct sc_sealed *segment,
			 char ret_path[PATH_MAX])
{
	sc_tier_path(log, segment->first, segment->last, ret_path);
}

static int compare(const void *a, const void *b)
{
	const struct sc_tier_name *x = a, *y = b;

	if (x->first != y->first)
		return x->first < y->first ? -1 : 1;
	return (x->last < y->last) - (x->last > y->last);
}

static bool add_name(void *arg, const char *text)
{
	struct sc_tier_names *names = arg;
	struct sc_tier_name name = { .first = 0 };

	if (SC_ARRAY_RESERVE(names->items, names->cap, names->count + 1) < 0)
		return false;
	if (sc_segment_name_parse(text, &name.first, &name.last))
		names->items[names->count++] = name;
	else
		names->strangers++;
	return true;
}

int sc_tier_list(const struct sc_log *log, struct sc_tier_names *ret_names, struct sc_err *err)
{
	struct sc_tier_names names = { .items = NULL };
	char path[PATH_MAX];
	DIR *dir;
	int rc;

	sc_log_file(log, path, SC_SEALED_DIR);
	dir = opendir(path);
	if (!dir && errno != ENOENT)
		return sc_log_sys_err(err, errno == EACCES ? SC_E_NOAUTH : SC_E_IO, "cannot open",
				      "directory", path);
	rc = dir ? sc_log_each_name(dir, path, "cannot list the segments", add_name, &names, err)
		 : 0;
	if (rc < 0) {
		sc_tier_list_done(&names);
		return rc;
	}
	if (names.count)
		qsort(names.items, names.count, sizeof(*names.items), compare);
	*ret_names = names;
	return 0;
}

int sc_tier_relist(struct sc_log *log, struct sc_err *err)
{
	const struct stat *then = &log->listed_stat;
	struct stat now = { .st_ino = 0 };
	char path[PATH_MAX];
	int rc;

	if (log->is_listing_kept)
		return 0;
	sc_log_file(log, path, SC_SEALED_DIR);
	if (!sc_mount_is_foreign(log) && log->listed.count > SC_SEGMENTS_SHARE &&
	    stat(path, &now) == 0 && now.st_ino == then->st_ino && now.st_ctime == then->st_ctime)
		return 0;
	log->listed_stat = now.st_ctime + SETTLED_S <= sc_wall_us() / 1000000
				   ? now
				   : (struct stat){ .st_ino = 0 };
	sc_tier_list_done(&log->listed);
	rc = sc_tier_list(log, &log->listed, err);
	log->is_listing_kept = rc == 0 && sc_mount_is_foreign(log);
	return rc;
}

void sc_tier_list_done(struct sc_tier_names *names)
{
	free(names->items);
	*names = (struct sc_tier_names){ .items = NULL };
}

/* Is it of this log, and are its rows those that its name says? */
static int check_info(const struct sc_log *log, const struct sc_segment_info *info, uint64_t first,
		      uint64_t last, struct sc_err *err)
{
	if (strcmp(info->stream_id, log->settings.stream_id) != 0)
		return sc_err_set(err, SC_E_DATA, "cannot read",
				  "it belongs to another stream, not the one in log.json");
	if (info->first != first || info->last != last)
		return sc_err_set(err, SC_E_DATA, "cannot read", "its rows do not match its name");
	return 0;
}

int sc_tier_open(const struct sc_log *log, uint64_t first, uint64_t last, struct sc_tier **ret_tier,
		 struct sc_err *err)
{
	struct sc_tier *tier;
	char path[PATH_MAX];
	int fd = -1, rc;

	sc_tier_path(log, first, last, path);
	rc = sc_log_open_rows("segment", path, false, &fd, err);
	if (rc < 0)
		return rc;
	tier = sc_malloc(sizeof(*tier) + strlen(path) + 1);
	if (!tier) {
		close(fd);
		return sc_err_nomem(err, "cannot read the log");
	}
	*tier = (struct sc_tier){ .fd = fd };
	memcpy(tier->path, path, strlen(path) + 1);
	rc = sc_segment_open_fd(fd, tier->path, &tier->segment, err);
	if (rc == 0)
		rc = check_info(log, sc_segment_info(tier->segment), first, last, err);
	/* A handle that writes must get past a bad sector; for readers it is an I/O error. */
	if (rc == 0 && log->mode == SC_LOG_APPEND)
		sc_segment_tolerate(tier->segment);
	if (rc < 0 && sc_err_is_bad_sector(err))
		rc = log->mode == SC_LOG_APPEND ? SC_E_DATA : sc_err_range(err, first, last);
	if (rc == SC_E_DATA) {
		rc = sc_segment_unreadable(tier->path, first, last, err);
		rc = sc_log_or_gone(log, sc_hole_advise_repair(log, rc, err), err);
	}
	if (rc < 0) {
		sc_tier_close(tier);
		return rc;
	}
	*ret_tier = tier;
	return 0;
}

void sc_tier_close(struct sc_tier *tier)
{
	if (!tier)
		return;
	sc_segment_close(tier->segment);
	sc_close(&tier->fd);
	free(tier);
}

void sc_tier_note(const struct sc_segment_info *info, struct sc_sealed *ret_sealed)
{
	*ret_sealed = (struct sc_sealed){
		.first = info->first,
		.last = info->last,
		.next = info->tie.next,
		.rows = info->rows,
		.bytes = info->bytes,
		.rows_before = info->tie.rows_before,
		.bytes_before = info->tie.bytes_before,
		.file_bytes = info->file_bytes,
		.first_us = info->first_us,
		.last_us = info->last_us,
		.schema = XXH3_64bits(info->schema.data, info->schema.len),
	};
}

int sc_tier_missing(const struct sc_log *log, uint64_t first, uint64_t last, struct sc_err *err)
{
	char path[PATH_MAX];

	sc_tier_path(log, first, last, path);
	sc_err_set(err, SC_E_DATA, "cannot read",
		   "the segment is missing; the last good offset is %llu",
		   (unsigned long long)(first - 1));
	sc_err_on(err, "file", path);
	sc_hole_advise(log, SC_E_DATA, err);
	sc_err_range(err, first, last);
	sc_err_field_str(err, "file", path);
	sc_err_field_u64(err, "last_good", first - 1);
	return sc_log_or_gone(log, SC_E_DATA, err);
}

/* Where NAME is in log->summaries, or would be. */
static size_t summary_at(const struct sc_log *log, const struct sc_tier_name *name)
{
	const struct sc_sealed *items = log->summaries.items;

	return SC_SEARCH(i, log->summaries.count, items[i].first >= name->first);
}

void sc_tier_remember(struct sc_log *log, const struct sc_sealed *sealed)
{
	struct sc_sealed_list *all = &log->summaries;
	size_t at;

	if (all->count > 2 * log->scanned.segments + SC_SEGMENTS_SHARE && log->scanned.next)
		all->count = 0; /* most of those segments are gone */
	if (!sc_mount_is_foreign(log) || SC_ARRAY_RESERVE(all->items, all->cap, all->count + 1) < 0)
		return;
	at = summary_at(log, &(struct sc_tier_name){ sealed->first, sealed->last });
	if (at == all->count || all->items[at].first != sealed->first)
		memmove(all->items + at + 1, all->items + at,
			(all->count++ - at) * sizeof(*sealed));
	all->items[at] = *sealed;
}

int sc_tier_summarize(struct sc_log *log, const struct sc_tier_name *name,
		      struct sc_sealed *ret_sealed, struct sc_err *err)
{
	const size_t at = summary_at(log, name);
	const struct sc_sealed *known = at < log->summaries.count ? &log->summaries.items[at]
								  : NULL;
	struct sc_tier *tier = NULL;
	int rc;

	if (known && known->first == name->first && known->last == name->last) {
		*ret_sealed = *known;
		return 0;
	}
	rc = sc_tier_open(log, name->first, name->last, &tier, err);
	if (!tier)
		return rc;
	sc_tier_note(sc_segment_info(tier->segment), ret_sealed);
	sc_tier_close(tier);
	sc_tier_remember(log, ret_sealed);
	return 0;
}

int sc_tier_each(const struct sc_log *log,
		 int (*each)(void *arg, const struct sc_segment_info *info, struct sc_err *err),
		 void *arg, struct sc_err *err)
{
	struct sc_tier_names names = { .items = NULL };
	uint64_t next = log->settings.floor.offset;
	int rc = sc_tier_list(log, &names, err);

	for (size_t i = 0; rc == 0 && i < names.count; i++) {
		const struct sc_tier_name *n = &names.items[i];
		struct sc_tier *tier = NULL;

		if (n->last < next)
			continue;
		rc = sc_tier_open(log, n->first, n->last, &tier, err);
		if (rc == 0) {
			next = n->last + 1;
			rc = each(arg, sc_segment_info(tier->segment), err);
		} else if (rc == SC_E_DATA) {
			rc = 0; /* the row counts of its neighbours show the hole */
		}
		sc_tier_close(tier);
	}
	sc_tier_list_done(&names);
	return rc;
}

struct sealed_list {
	struct sc_segments_range range;
	struct sc_sealed *items;
	size_t count, cap;
};

/* 1: the list is complete. */
static int add_sealed(struct sealed_list *list, const struct sc_sealed *segment, struct sc_err *err)
{
	if (segment->first >= list->range.end)
		return 1;
	if (segment->last < list->range.from)
		return 0;
	if (SC_ARRAY_RESERVE(list->items, list->cap, list->count + 1) < 0)
		return sc_err_nomem(err, "cannot list the segments");
	list->items[list->count++] = *segment;
	return list->count >= list->range.limit;
}

/* The segments that count are those of sc_tier_each. */
static int add_files(struct sc_log *log, struct sealed_list *list, struct sc_err *err)
{
	struct sc_tier_names names = { .items = NULL };
	uint64_t next = MAX(log->settings.floor.offset, list->range.from);
	int rc = sc_tier_list(log, &names, err);

	for (size_t i = 0; rc == 0 && i < names.count; i++) {
		struct sc_sealed segment = { .first = 0 };

		if (names.items[i].last < next)
			continue;
		rc = sc_tier_summarize(log, &names.items[i], &segment, err);
		if (rc == 0) {
			next = segment.last + 1;
			rc = add_sealed(list, &segment, err);
		}
		rc = rc == SC_E_DATA ? 0 : rc;
	}
	sc_tier_list_done(&names);
	return rc;
}

static int add_entry(struct sealed_list *list, const struct sc_kv_scan *scan, struct sc_err *err)
{
	struct sc_sealed segment;
	int rc;

	if (scan->value.len != sizeof(segment))
		return sc_err_set(err, SC_E_DATA, "cannot read the index",
				  "an entry has the wrong size");
	memcpy(&segment, scan->value.data, sizeof(segment));
	rc = sc_index_check_segment(scan->txn, scan->key, scan->value, err);
	return rc < 0 ? rc : add_sealed(list, &segment, err);
}

static int add_entries(struct sc_log *log, struct sealed_list *list, struct sc_err *err)
{
	uint64_t first = list->range.from;
	struct sc_kv_scan scan = { .table = SC_T_SEGMENTS, .from = sc_u64_key(&first) };
	int rc = sc_kv_read(log->kv, &scan.txn, err);

	if (rc == 0)
		rc = sc_index_near(scan.txn, SC_T_SEGMENTS, SC_AT_OR_BELOW, &first, NULL, 0, err);
	rc = rc < 0 ? rc : 0;
	while (rc == 0 && (rc = sc_kv_scan_next(&scan, err)) == 1)
		rc = add_entry(list, &scan, err);
	sc_kv_scan_done(&scan);
	sc_kv_abort(&scan.txn);
	return rc;
}

int sc_tier_held(struct sc_log *log, struct sc_segments_range range, struct sc_sealed **ret_items,
		 size_t *ret_count, struct sc_err *err)
{
	struct sealed_list list = { range, sc_malloc(sizeof(*list.items)), 0, 1 };
	int rc;

	if (!list.items)
		return sc_err_nomem(err, "cannot list the segments");
	rc = log->kv ? add_entries(log, &list, err) : add_files(log, &list, err);
	if (rc < 0) {
		free(list.items);
		return rc;
	}
	*ret_items = list.items;
	*ret_count = list.count;
	return 0;
}

int sc_tier_remove(const struct sc_log *log, uint64_t first, uint64_t last, struct sc_err *err)
{
	char path[PATH_MAX];

	SC_EXPECT(sc_log_may_repair(log));
	sc_tier_path(log, first, last, path);
	if (sc_sys_unlink(path) == 0 || errno == ENOENT)
		return 0;
	return sc_log_sys_err(err, SC_E_IO, "cannot remove", "segment", path);
}

int sc_tier_sync(const struct sc_log *log, struct sc_err *err)
{
	char path[PATH_MAX];

	sc_log_file(log, path, SC_SEALED_DIR);
	return access(path, F_OK) == 0 ? sc_sync_dir(path, err) : 0;
}

int sc_log_open_segment(const struct sc_log *log, const struct sc_sealed *segment, int *ret_fd,
			uint64_t *ret_size, struct sc_err *err)
{
	char path[PATH_MAX];
	struct stat st;
	int fd = -1, rc;

	sc_log_segment_path(log, segment, path);
	rc = sc_log_open_rows("segment", path, false, &fd, err);
	if (rc == SC_E_NOLOG)
		return sc_tier_missing(log, segment->first, segment->last, err);
	if (rc == 0 && fstat(fd, &st) < 0)
		rc = sc_log_sys_err(err, SC_E_IO, "cannot open", "segment", path);
	if (rc < 0) {
		sc_close(&fd);
		return rc;
	}
	*ret_fd = fd;
	*ret_size = (uint64_t)st.st_size;
	return 0;
}
