/* archive_start.c: where a new copy of a log can begin in its archive. */
#include "archive/archive_internal.h"

int sc_archive_count_beyond(struct sc_archive *archive, const struct sc_keep *limit, int64_t now_us,
			    size_t *ret_count, struct sc_err *err)
{
	uint64_t bytes = 0;
	size_t at = archive->count;

	for (; at > 0; at--) {
		const struct sc_archive_item *item = &archive->items[at - 1];
		int rc;

		bytes += item->bytes;
		if (at == archive->count)
			continue;
		if (limit->bytes && bytes > limit->bytes)
			break;
		rc = limit->age_us ? sc_archive_know_times(archive, at - 1, err) : 0;
		if (rc < 0)
			return rc;
		if (limit->age_us && item->last_us < now_us - limit->age_us)
			break;
	}
	*ret_count = at;
	return 0;
}

static bool is_whole(const struct sc_archive *archive, size_t i)
{
	return !archive->items[i].unseen && archive->items[i].first >= archive->epoch.floor;
}

static int point_before(struct sc_archive *archive, size_t i, struct sc_log_point *ret_point,
			struct sc_err *err)
{
	struct sc_archive_ends ends;
	int rc = sc_archive_peek(archive, i, &ends, err);

	if (rc < 0)
		return rc;
	*ret_point = (struct sc_log_point){ archive->items[i].first, ends.rows_before,
					    ends.bytes_before, archive->items[i].first_us };
	return 1;
}

int sc_archive_start(struct sc_archive *archive, struct sc_log_point *ret_point, struct sc_err *err)
{
	int rc = sc_pages_seek(archive, 0, err);

	if (rc < 0)
		return rc;
	return archive->count && is_whole(archive, 0) ? point_before(archive, 0, ret_point, err)
						      : 0;
}

int sc_archive_unbroken_start(struct sc_archive *archive, const struct sc_keep *limit,
			      const struct sc_log_point *end, struct sc_log_point *ret_point,
			      struct sc_err *err)
{
	struct sc_archive_ends ends;
	size_t beyond = 0, top, at;
	int rc = sc_archive_widen(archive, 0, err);

	if (rc == 0)
		rc = sc_pages_unfold(archive, 0, UINT64_MAX, err);
	if (rc == 0)
		rc = sc_archive_count_beyond(archive, limit, sc_wall_us(), &beyond, err);
	if (rc < 0)
		return rc;
	for (top = archive->count; top > beyond && archive->items[top - 1].first >= end->offset;)
		top--;
	if (top == beyond || !is_whole(archive, top - 1))
		return 0;
	rc = sc_archive_peek(archive, top - 1, &ends, err);
	if (rc < 0 || ends.rows_after < end->rows)
		return rc;
	for (at = top; at > beyond && is_whole(archive, at - 1); at--) {
		if (at < top && archive->items[at].first > archive->items[at - 1].last + 1)
			rc = sc_archive_has_rows_between(archive, at, err);
		if (rc != 0)
			break;
	}
	return rc < 0 ? rc : point_before(archive, at, ret_point, err);
}
