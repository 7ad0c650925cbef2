/* archive_start.c: where an archive begins, and where a new copy of its log can. */
#include <sys/param.h>

#include "archive/archive_internal.h"
#include "log/report/losses.h"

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
		if (rc == SC_E_DATA) /* its age is unknown, so the caller meets the damage */
			continue;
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

uint64_t sc_archive_gap_start(const struct sc_archive *archive, uint64_t offset)
{
	const struct sc_archive_epoch *epoch = &archive->epoch;

	for (size_t i = 0; i < epoch->burn_count; i++)
		if (epoch->burns[i].first <= offset && offset < epoch->burns[i].next)
			return epoch->burns[i].first;
	return offset;
}

struct sc_offsets sc_archive_lost_start(const struct sc_archive *archive)
{
	const struct sc_archive_epoch *epoch = &archive->epoch;
	const struct sc_offsets none = { 0, 0 };
	struct sc_edge end = SC_EDGE(0, SC_UNCOUNTED);
	struct sc_archive_item first;

	if (!epoch->start || archive->start_is_stale)
		return none;
	/* A reader that cannot list sees no pieces. */
	if (!archive->can_list || !sc_archive_object_at(archive, 0, &first))
		return none;
	end.offset = first.first;
	if (archive->unseen.count)
		end.offset = MIN(end.offset, archive->unseen.items[0].first);
	if (sc_join_find(sc_archive_facts(archive), SC_EDGE(epoch->start, SC_UNCOUNTED), end) !=
	    SC_JOIN_LOST)
		return none;
	for (size_t i = epoch->burn_count; i-- > 0;)
		if (epoch->burns[i].next == end.offset)
			end.offset = epoch->burns[i].first;
	return (struct sc_offsets){ epoch->start, end.offset };
}

/* Reading every object twice is too expensive over a network, so there the owner's findings select them. */
static bool needs_verifying(const struct sc_archive *archive, const struct sc_losses *losses,
			    const struct sc_archive_item *item)
{
	return sc_store_folder(archive->store) ||
	       sc_ranges_overlap(&losses->rows[SC_LOSS_FOUND], item->first, item->last + 1) ||
	       sc_ranges_overlap(&losses->rows[SC_LOSS_ACCEPTED], item->first, item->last + 1);
}

/* Raises *LOWEST above the newest damaged segment below TOP. */
static int skip_damage(struct sc_archive *archive, size_t top, size_t *lowest, struct sc_err *err)
{
	struct sc_losses losses = { .latest_us = 0 };
	int rc = sc_archive_losses_get(archive, &losses, err);

	if (rc == SC_E_DATA) /* the owner repairs a damaged record */
		rc = 0;
	for (size_t at = top; rc == 0 && at > *lowest; at--) {
		const struct sc_archive_item *item = &archive->items[at - 1];
		bool has_failed = sc_ranges_overlap(&archive->suspects, item->last, item->last + 1);

		if (!has_failed && !is_whole(archive, at - 1))
			break;
		if (has_failed || needs_verifying(archive, &losses, item))
			rc = sc_archive_verify_item(archive, *item, err);
		if (rc == SC_E_DATA)
			*lowest = at;
	}
	sc_losses_done(&losses);
	return rc == SC_E_DATA ? 0 : rc;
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
	rc = skip_damage(archive, top, &beyond, err);
	if (rc < 0 || top == beyond || !is_whole(archive, top - 1))
		return rc;
	rc = sc_archive_peek(archive, top - 1, &ends, err);
	if (rc < 0 || ends.rows_after < end->rows)
		return rc;
	for (at = top; at > beyond && is_whole(archive, at - 1); at--) {
		if (at < top && archive->items[at].first > archive->items[at - 1].last + 1)
			rc = sc_archive_has_rows_between(archive, at, err);
		if (rc != 0)
			break;
	}
	if (rc >= 0)
		rc = sc_archive_peek(archive, at, &ends, err);
	if (rc < 0)
		return rc;
	*ret_point = (struct sc_log_point){ archive->items[at].first, ends.rows_before,
					    ends.bytes_before, archive->items[at].first_us };
	return 1;
}
