/*
 * restore_segments.c: segments of an archive to this disk, from the newest.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>

#include "archive/forecast.h"
#include "archive/restore/restore_internal.h"
#include "base/file.h"
#include "store/prefetch.h"

struct object {
	struct sc_store *store;
	struct sc_forecast *ahead;
	uint64_t size;
	char key[SC_ARCHIVE_KEY];
};

static int fetch(void *arg, int fd, const char *path, struct sc_err *err)
{
	const struct object *object = arg;
	struct sc_store_info info = { .size = object->size };
	char *chunk = object->ahead ? sc_malloc(SC_FORECAST_CHUNK) : NULL;
	uint64_t at = 0;
	int rc = 0;

	while (rc == 0 && chunk && at < info.size) {
		size_t got = sc_forecast_read(object->ahead, at, SC_FORECAST_CHUNK, info.etag,
					      chunk);

		if (!got)
			break;
		rc = sc_write_all(fd, chunk, got, path, err);
		at += got;
	}
	free(chunk);
	return rc < 0 ? rc
		      : sc_store_copy_rest(object->store, object->key, &info, at, fd, path, err);
}

static int copy_rebuilt(void *arg, int fd, const char *path, struct sc_err *err)
{
	const struct sc_rebuilt *rebuilt = arg;
	const size_t size = sc_segment_info(rebuilt->segment)->file_bytes;
	void *data = mmap(NULL, size, PROT_READ, MAP_PRIVATE, rebuilt->fd, 0);
	int rc;

	if (data == MAP_FAILED)
		return sc_err_sys(err, SC_E_IO, errno, "cannot restore");
	rc = sc_write_all(fd, data, size, path, err);
	munmap(data, size);
	return rc;
}

static int download(struct sc_restore *r, struct sc_forecast *ahead,
		    const struct sc_archive_item *item, struct sc_segment_info *ret_info,
		    struct sc_err *err)
{
	char name[SC_STORE_URL_SIZE + SC_ARCHIVE_KEY];
	struct object object = { .store = r->archive->store, .ahead = ahead, .size = item->bytes };
	struct sc_build_segment segment = { item->first, item->last, item->bytes,
					    name,        fetch,      &object };
	struct sc_rebuilt rebuilt = { .segment = NULL };
	int rc;

	sc_forecast_enter(ahead, SC_FORECAST_RESTORE, item);
	sc_archive_key(r->archive, item, object.key);
	snprintf(name, sizeof(name), "%s/%s", sc_store_url(object.store), object.key);
	rc = sc_build_add_segment(r->build, &segment, ret_info, err);
	if (rc == 0)
		return 0;
	rc = sc_restore_rebuild(r, item, rc, &rebuilt, err);
	segment.fetch = copy_rebuilt;
	segment.arg = &rebuilt;
	if (rc == 0)
		rc = sc_build_add_segment(r->build, &segment, ret_info, err);
	sc_rebuilt_close(&rebuilt);
	return rc;
}

/* The lowest of those that were taken: where it begins, and what was there before. */
struct front {
	size_t at;
	uint64_t first, rows;
	struct sc_hash before;
	uint64_t
		overlap; /* rows from here on are in segments that were passed over, too; 0: none */
};

/* The segment with INFO is below FRONT. 1: it is what comes before it; 0: the log begins with
 * FRONT, and what is below stays in the archive. */
static int joins(struct sc_restore *r, const struct sc_segment_info *info,
		 const struct front *front, struct sc_err *err)
{
	uint64_t behind = info->tie.rows_before + info->rows, shipped = 0;
	int rc;

	if (front->at == r->archive->count)
		return 1;
	if (behind == front->rows)
		/* or the same rows, which another copy of the log got in other commits */
		return sc_hash_same(&info->tie.after, &front->before);
	if (front->overlap && front->overlap <= info->last + 1)
		return 0;
	/* Rows that were trimmed before they were sealed are only in pieces. */
	rc = sc_archive_rows_shipped(r->archive, info->last + 1, front->first, &shipped, err);
	if (rc == 0 &&
	    sc_join_find(sc_archive_facts(r->archive), SC_EDGE(info->last + 1, behind + shipped),
			 SC_EDGE(front->first, front->rows)) == SC_JOIN_OFFSET_GAP)
		return 0;
	if (r->o->partial && (rc == 0 || rc == SC_E_NOLOG))
		return 0;
	return rc < 0 ? rc : sc_restore_hole(r, info->last + 1, front->first, err);
}

/*
 * Of the segments from LEFT on each follows the one before it. The log begins behind the first
 * hole, from above, where rows were given up; with --partial, behind any. A segment of which some
 * rows are in the one above it, as another copy of the log divided them or a machine that was
 * replaced put it there late, is passed over.
 */
static int add_segments(struct sc_restore *r, struct sc_forecast *ahead, size_t left,
			struct sc_err *err)
{
	struct sc_archive *archive = r->archive;
	struct sc_segment_info info = { .rows = 0 };
	struct front front = { .at = archive->count };
	int rc = 1;

	/* from the newest: what is left of a restore that stops can be used soonest */
	for (size_t i = r->top; i-- > left;) {
		struct sc_archive_item *item = &archive->items[i];

		if (!sc_restore_goes_on(r, item->bytes))
			return 0;
		if (front.at < archive->count && item->last >= front.first) {
			front.overlap = item->first;
			continue;
		}
		rc = download(r, ahead, item, &info, err);
		if (rc == 0) {
			rc = joins(r, &info, &front, err);
		} else if (r->o->partial && front.at < archive->count &&
			   (rc == SC_E_DATA || rc == SC_E_NOLOG)) {
			r->unreadable = item->first;
			rc = 0;
		}
		if (rc < 0)
			return rc;
		if (rc == 0) { /* what is above it is whole: the log begins there */
			sc_err_clear(err);
			break;
		}
		front = (struct front){ .at = i,
					.first = item->first,
					.rows = info.tie.rows_before,
					.before = info.tie.before };
		r->report->segments++;
		r->report->segment_bytes += item->bytes;
		rc = sc_build_prepend(r->build, &info, err);
		if (rc == 0)
			rc = sc_holdings_add(archive, item->first, info.tie.next, err);
		if (rc < 0)
			return rc;
	}
	r->report->left = front.at == archive->count ? left : front.at;
	return 0;
}

int sc_restore_segments(struct sc_restore *r, size_t left, struct sc_err *err)
{
	uint64_t from = left < r->top ? r->archive->items[left].first : 0;
	struct sc_forecast *ahead = sc_forecast_new(r->archive, from, UINT64_MAX);
	int rc = add_segments(r, ahead, left, err);

	sc_forecast_free(ahead);
	return rc;
}
