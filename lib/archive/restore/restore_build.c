/*
 * restore_build.c: journals from the blocks that were shipped of them.
 *
 * The chain of hashes leads from the last segment, or from the first anchor, through all blocks; where
 * it breaks, rows are missing. Objects overlap where a larger one was made of small ones.
 */
#include "archive/forecast.h"
#include "archive/restore/restore_internal.h"

#define TRIED "cannot restore"

bool sc_restore_goes_on(struct sc_restore *r, uint64_t bytes)
{
	r->done += bytes;
	if (r->o->progress && !r->o->progress(r->o->arg, r->done, r->total))
		r->stopped = true;
	return !r->stopped;
}

int sc_restore_hole(struct sc_restore *r, uint64_t offset, uint64_t next, struct sc_err *err)
{
	sc_err_set(err, SC_E_DATA, TRIED,
		   "'%s' has a hole: no object has the rows from offset %llu up to %llu",
		   r->archive->url, (unsigned long long)offset, (unsigned long long)next);
	sc_log_err(r->archive->log, err);
	sc_err_next(err, "replace the missing objects, or restore the intact rows with --partial");
	sc_err_field_str(err, "file", r->archive->url);
	sc_err_field_u64(err, "last_good", offset - 1);
	return SC_E_DATA;
}

static int add_block(struct sc_restore *r, const struct sc_block *block, const char *data,
		     const char *name, struct sc_err *err)
{
	if (block->rows && !r->report->first)
		r->report->first = block->first;
	r->report->shipped += block->rows;
	if (r->pace_us)
		r->pace_rows += block->rows;
	else if (block->rows)
		r->pace_us = block->appended_us;
	return sc_build_add_block(r->build, block, data, name, err);
}

/* After a partial restore, an anchor continues the chain although it counts the omitted rows too. */
static bool follows_hole(const struct sc_restore *r, const struct sc_block *block, const char *data)
{
	uint64_t last;
	const struct sc_log_point end = sc_build_end(r->build, &last);

	return last && sc_blocks_anchored_rows(block, data) > end.rows;
}

/* Adds the blocks of ITEM that follow the build's end. PROBE only checks that they would. */
static int add_object(struct sc_restore *r, struct sc_forecast *ahead,
		      const struct sc_archive_item *item, bool probe, struct sc_err *err)
{
	struct sc_archive_blocks *blocks = NULL;
	struct sc_block block = { .more = false };
	uint64_t last, next = sc_build_end(r->build, &last).offset;
	bool joined = false;
	const char *data;
	int rc = sc_archive_blocks_open(r->archive, item, ahead, &blocks, err);

	while (rc >= 0 && (rc = sc_archive_blocks_next(blocks, &block, &data, err)) == 1) {
		if (!joined)
			joined = sc_build_follows(r->build, &block) &&
				 !follows_hole(r, &block, data);
		if (joined && !probe)
			rc = add_block(r, &block, data, sc_archive_blocks_name(blocks), err);
		else if (!joined && block.rows && block.last >= next)
			rc = sc_restore_hole(r, last + 1,
					     block.first > item->first ? block.first : item->first,
					     err);
	}
	if (rc == 0 && block.more)
		rc = sc_archive_blocks_damaged(blocks, "its last commit is incomplete", err);
	sc_archive_blocks_close(blocks);
	return rc;
}

int sc_restore_journals(struct sc_restore *r, struct sc_err *err)
{
	const struct sc_archive_items *ships = &r->archive->ships;
	uint64_t last;
	size_t i = sc_archive_at(ships->items, ships->count, sc_build_end(r->build, &last).offset);
	struct sc_forecast *ahead = sc_forecast_new(r->archive, 0, UINT64_MAX);
	int rc = 0;

	for (; rc == 0 && i < ships->count && sc_restore_goes_on(r, ships->items[i].bytes); i++) {
		rc = r->o->partial ? add_object(r, ahead, &ships->items[i], true, err) : 0;
		if (rc == SC_E_DATA || rc == SC_E_NOLOG) {
			sc_err_clear(err);
			rc = 0; /* up to here it is whole */
			break;
		}
		if (rc == 0)
			rc = add_object(r, ahead, &ships->items[i], false, err);
	}
	sc_forecast_free(ahead);
	return rc;
}
