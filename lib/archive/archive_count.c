/* archive_count.c: how many rows precede an edge, according to a segment's index or a piece's anchor. */
#include <sys/param.h>

#include "archive/archive_internal.h"

/* Sets the rows and bytes of POINT to those before PIECE, if that begins with an intact anchor. */
static bool read_anchor(struct sc_archive *archive, const struct sc_archive_item *piece,
			struct sc_log_point *point)
{
	struct sc_archive_blocks *blocks = NULL;
	struct sc_span exts = { .len = 0 };
	struct sc_block block;
	struct sc_err ignored;
	struct sc_ext ext;
	const char *data;
	bool found;

	if (sc_archive_blocks_open(archive, piece, NULL, &blocks, &ignored) == 0 &&
	    sc_archive_blocks_next(blocks, &block, &data, &ignored) == 1)
		exts = sc_block_exts(&block, data);
	found = exts.len && sc_ext_next(&exts, &ext) && ext.kind == SC_EXT_ANCHOR;
	if (found)
		*point = (struct sc_log_point){ piece->first, ext.anchor.rows, ext.anchor.bytes,
						0 };
	sc_archive_blocks_close(blocks);
	return found;
}

/* The last point up to OFFSET that has a count. An anchor also counts any lost rows before it. 1; 0: none. */
static int find_count(struct sc_archive *archive, uint64_t offset, struct sc_log_point *point,
		      struct sc_err *err)
{
	const struct sc_archive_items *ships = &archive->ships;
	const size_t i = sc_archive_item_of(archive, offset);
	size_t j = sc_archive_at(ships->items, ships->count, offset);
	struct sc_archive_ends ends = { .rows_after = 0 };
	int rc;

	point->offset = i ? archive->items[i - 1].last + 1 : 1;
	while (j-- > 0 && ships->items[j].first >= point->offset)
		if (read_anchor(archive, &ships->items[j], point))
			return 1;
	if (!i || archive->items[i - 1].folded)
		return 0;
	rc = sc_archive_peek(archive, i - 1, &ends, err);
	point->rows = ends.rows_after;
	return rc < 0 ? rc : 1;
}

int sc_archive_count_edge(struct sc_archive *archive, struct sc_edge *edge, struct sc_err *err)
{
	struct sc_log_point point;
	struct sc_archive_item next;
	uint64_t shipped;
	int rc;

	edge->rows = SC_UNCOUNTED;
	if (sc_archive_object_at(archive, edge->offset, &next) && next.first < edge->offset)
		return 0;
	rc = find_count(archive, edge->offset, &point, err);
	if (rc != 1)
		return rc;
	rc = sc_archive_rows_shipped(archive, point.offset, edge->offset, &shipped, err);
	if (rc == 0)
		edge->rows = point.rows + shipped;
	return rc;
}

int sc_archive_count_before(struct sc_archive *archive, uint64_t offset, uint64_t *ret_rows,
			    struct sc_err *err)
{
	struct sc_edge edge = SC_EDGE(offset, SC_UNCOUNTED);
	int rc = sc_archive_widen(archive, offset - 1, err);

	if (rc == 0)
		rc = sc_archive_count_edge(archive, &edge, err);
	*ret_rows = edge.rows;
	return rc < 0 ? rc : edge.rows != SC_UNCOUNTED;
}

int sc_archive_start(struct sc_archive *archive, struct sc_log_point *ret_point, struct sc_err *err)
{
	struct sc_archive_item first;
	struct sc_archive_ends ends;
	uint64_t shipped = 0;
	int rc = sc_pages_seek(archive, 0, err);

	if (rc < 0 || !sc_archive_object_at(archive, 0, &first))
		return MIN(rc, 0);
	if (first.first < archive->epoch.floor && archive->count)
		first = archive->items[0];
	if (first.first < archive->epoch.floor || sc_archive_lost_start(archive).first)
		return 0;
	if (first.piece && read_anchor(archive, &first, ret_point))
		return 1;
	if (!archive->count || archive->items[0].unseen)
		return 0;
	rc = sc_archive_peek(archive, 0, &ends, err);
	if (rc == 0 && first.piece)
		rc = sc_archive_rows_shipped(archive, first.first, archive->items[0].first,
					     &shipped, err);
	if (rc < 0)
		return rc == SC_E_NOLOG && first.piece ? 0 : rc;
	*ret_point = (struct sc_log_point){ first.first,
					    ends.rows_before - MIN(shipped, ends.rows_before),
					    ends.bytes_before, 0 };
	return 1;
}

int sc_archive_has_rows_between(struct sc_archive *archive, size_t i, struct sc_err *err)
{
	const uint64_t first = i ? archive->items[i - 1].last + 1 : 1;
	struct sc_archive_ends ends, previous = { .rows_after = 0 };
	int rc = sc_archive_peek(archive, i, &ends, err);

	if (rc == 0 && i > 0)
		rc = sc_archive_peek(archive, i - 1, &previous, err);
	if (rc < 0)
		return rc;
	return !sc_join_is_whole(SC_NO_FACTS, SC_EDGE(first, previous.rows_after),
				 SC_EDGE(archive->items[i].first, ends.rows_before));
}

int sc_archive_lacks_tail(struct sc_archive *archive, uint64_t end, const struct sc_log_state *log,
			  struct sc_err *err)
{
	struct sc_edge left = SC_EDGE(end, SC_UNCOUNTED);
	const int rc = sc_archive_count_rows(archive, &left.rows, err);

	if (rc < 0)
		return rc;
	return sc_join_find(SC_NO_FACTS, left, SC_EDGE(log->floor, log->rows_before)) ==
	       SC_JOIN_LOST;
}
