/* log/hole.c: see log/hole.h. */
#include "log/hole.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/file.h"
#include "base/plural.h"
#include "log/format/ranges.h"
#include "log/log_internal.h"
#include "log/mount.h"
#include "log/reader.h"
#include "log/stored.h"

#define ATTEMPTS 16 /* a seal or a trim may remove a listed file */

bool sc_hole_accepted(const struct sc_log *log, uint64_t from, uint64_t to)
{
	for (size_t i = 0; i < log->settings.holes.count; i++) {
		const uint64_t *hole = log->settings.holes.items[i];

		/* A loss of an unknown number of rows is empty, and matches only its like. */
		if (hole[0] <= from && to <= hole[1] && (from < to || hole[0] >= hole[1]))
			return true;
		/* Adjacent holes, which are listed in order, become one when their journals go. */
		if (hole[0] <= from && from < hole[1] && hole[1] < to)
			from = hole[1];
	}
	return false;
}

bool sc_hole_overlaps(const struct sc_log *log, uint64_t from, uint64_t to)
{
	const struct sc_pair_list *holes = &log->settings.holes;

	for (size_t i = 0; i < holes->count; i++)
		if (holes->items[i][0] < to && holes->items[i][1] > from)
			return true;
	return false;
}

void sc_hole_forget_trimmed(struct sc_log *log)
{
	struct sc_pair_list *holes = &log->settings.holes;
	size_t kept = 0;

	for (size_t i = 0; i < holes->count; i++) {
		const uint64_t *hole = holes->items[i];

		if (hole[0] >= log->settings.floor.rows || hole[1] > log->settings.floor.rows)
			memmove(holes->items[kept++], hole, sizeof(holes->items[i]));
	}
	holes->count = kept;
}

int sc_hole_correct_floor(struct sc_log *log, uint64_t journal, struct sc_err *err)
{
	struct sc_floor *floor = &log->settings.floor;
	struct sc_tier_names names = { .items = NULL };
	uint64_t begin = journal, rows = 0;
	int rc;

	for (size_t i = 0; i < log->settings.holes.count; i++)
		if (log->settings.holes.items[i][1] == floor->rows)
			rows = floor->rows - log->settings.holes.items[i][0];
	rc = rows ? sc_tier_list(log, &names, err) : 0;
	for (size_t i = 0; i < names.count; i++)
		if (names.items[i].last >= floor->offset)
			begin = MIN(begin, names.items[i].first);
	sc_tier_list_done(&names);
	if (rc < 0 || !rows || begin <= floor->offset)
		return rc;
	floor->rows -= MIN(rows, begin - floor->offset);
	return 1;
}

/* The archive may still have rows that only reindex has given up, so log.json does not count. */
static bool is_given_up(const struct sc_log *log, uint64_t first, uint64_t last)
{
	struct sc_bytes text = { .max = SC_DAMAGE_RECORD_MAX };
	struct sc_ranges accepted = { .items = NULL };
	struct sc_json root;
	bool found;

	if (sc_stored_read(log->path, SC_DAMAGE_RECORD, NULL, &text, NULL) == SC_STORED_VALID &&
	    sc_json_scan(sc_bytes_span(&text), &root, NULL) >= 0)
		(void)sc_ranges_parse(&accepted, &root, "accepted", NULL);
	found = sc_ranges_reach(&accepted, first) > last;
	sc_ranges_done(&accepted);
	sc_bytes_done(&text);
	return found;
}

void sc_hole_advise_around(uint64_t previous, struct sc_err *err)
{
	char earlier[80] = "";

	if (previous)
		snprintf(earlier, sizeof(earlier), "stop before it with --to %" PRIu64 ", or ",
			 previous);
	sc_err_next(err, "this loss was accepted; %scontinue after those rows with --from %" PRIu64,
		    earlier, err->last + 1);
}

int sc_hole_advise_accepted(const struct sc_log *log, int rc, struct sc_err *err)
{
	if (rc == SC_E_DATA && err && err->last && is_given_up(log, err->first, err->last)) {
		const uint64_t previous = err->first - 1;
		const bool is_held = previous >= log->settings.floor.offset &&
				     !is_given_up(log, previous, previous);

		sc_hole_advise_around(is_held ? previous : 0, err);
	}
	return rc;
}

int sc_hole_advise(const struct sc_log *log, int rc, struct sc_err *err)
{
	if (rc == SC_E_DATA)
		sc_err_next(err,
			    "repair it from the archive: sc-seal %s --scrub 0; or give those rows "
			    "up: sc-log reindex %s",
			    SC_WORD(log->path), SC_WORD(log->path));
	return rc;
}

int sc_hole_advise_repair(const struct sc_log *log, int rc, struct sc_err *err)
{
	if (rc == SC_E_DATA && err && err->last)
		sc_err_next(err,
			    "repair it from the archive: sc-seal %s --scrub 0; or continue after "
			    "those rows with --from %" PRIu64,
			    SC_WORD(log->path), err->last + 1);
	return sc_hole_advise_accepted(log, rc, err);
}

int sc_hole_error(const struct sc_log *log, uint64_t first, uint64_t next, struct sc_err *err)
{
	sc_err_set(err, SC_E_DATA, "cannot read",
		   "the %s %s missing or damaged; the last good offset is %" PRIu64,
		   SC_ROWS_AT(first, next - 1), first == next - 1 ? "is" : "are", first - 1);
	sc_log_err(log, err);
	sc_err_field_u64(err, "last_good", first - 1);
	sc_err_range(err, first, next - 1);
	return sc_log_or_gone(log, sc_hole_advise_repair(log, SC_E_DATA, err), err);
}

/* The position after SEGMENT, which may be NULL, or the floor if that is later. */
static struct sc_log_point point_after(const struct sc_log *log, const struct sc_sealed *segment)
{
	const struct sc_floor *floor = &log->settings.floor;

	if (!segment || segment->next <= floor->offset)
		return (struct sc_log_point){ floor->offset, floor->rows, floor->bytes, 0 };
	return (struct sc_log_point){ segment->next, segment->rows_before + segment->rows,
				      segment->bytes_before + segment->bytes, 0 };
}

static bool has_rows(const struct sc_loss *loss)
{
	return loss->to.rows > loss->from.rows && loss->to.offset > loss->from.offset;
}

int sc_hole_before(struct sc_log *log, const struct sc_state *state, uint64_t offset,
		   struct sc_spot *spot, struct sc_loss *ret_loss, struct sc_err *err)
{
	struct sc_loss loss = { .absent = true };
	struct sc_sealed before;
	int found = 0, rc;

	while (spot->begin > offset &&
	       (found = sc_find_before(log, spot->begin, &before, err)) == 1 &&
	       before.last >= offset)
		*spot = (struct sc_spot){ .sealed = true,
					  .begin = before.first,
					  .segment = before };
	if (found < 0 || spot->begin <= offset)
		return MIN(found, 0);
	rc = sc_find_counts(log, state, spot, err);
	if (rc == 0) /* a trim raises the floor before it removes a segment */
		rc = sc_settings_check(log, err);
	if (rc < 0)
		return rc;
	loss.from = point_after(log, found ? &before : NULL);
	loss.to = spot->sealed
			  ? sc_find_segment_loss(&spot->segment).from
			  : (struct sc_log_point){ spot->begin, spot->place.rows, spot->place.bytes,
						   spot->place.appended_us };
	loss.from.time_us = loss.to.time_us;
	if (has_rows(&loss))
		*ret_loss = loss;
	return has_rows(&loss);
}

int sc_hole_read(struct sc_log *log, uint64_t from, uint64_t end, struct sc_err *err)
{
	struct sc_reader *reader = NULL;
	struct sc_run run;
	int rc = sc_reader_open_indexed(log, from, &reader, err);

	while (rc >= 0 && (rc = sc_reader_next(reader, 0, &run, err)) == 1 && run.last + 1 < end)
		;
	sc_reader_close(reader);
	return MIN(rc, 0);
}

int sc_hole_explain(struct sc_log *log, uint64_t from, int rc, struct sc_err *err)
{
	struct sc_err why = { .first = 0 };

	if (rc == SC_E_DATA && err && !err->first &&
	    sc_hole_read(log, MAX(from, log->settings.floor.offset), UINT64_MAX, &why) ==
		    SC_E_DATA &&
	    why.first)
		sc_err_range(err, why.first, why.last);
	return sc_hole_advise_accepted(log, rc, err);
}

bool sc_hole_spares_segment(struct sc_log *log, const struct sc_state *state, uint64_t first,
			    uint64_t last)
{
	struct sc_err ignored;

	if (last < state->floor)
		return true;
	return last < state->next &&
	       sc_hole_read(log, MAX(first, state->floor), last + 1, &ignored) == 0;
}

bool sc_hole_spares_journal(struct sc_log *log, const struct sc_state *state, uint64_t name)
{
	struct sc_state found = { .next = name };

	if (sc_walk_end(log, name, state->journal, &found, NULL, NULL) < 0)
		return false;
	/* A damaged last commit looks like the journal's end, so the next row counts too. */
	if (found.next <= state->last)
		found.next++;
	return sc_hole_spares_segment(log, state, name, MAX(found.next - 1, name));
}

uint64_t sc_hole_end(struct sc_log *log, uint64_t offset)
{
	struct sc_err err;

	return sc_hole_read(log, offset, 0, &err) < 0 && err.last ? err.last + 1 : 0;
}

struct holes {
	struct sc_log *log;
	struct sc_state state;
	struct sc_hole *items;
	size_t count, cap;
};

static int add_hole(struct holes *h, const struct sc_loss *loss, struct sc_err *err)
{
	struct sc_hole hole = { MAX(loss->from.offset, h->state.floor), loss->to.offset,
				sc_hole_accepted(h->log, MAX(loss->from.rows, h->state.floor_rows),
						 loss->to.rows) };

	if (h->count)
		hole.first = MAX(hole.first, h->items[h->count - 1].next);
	if (!has_rows(loss) || hole.first >= hole.next)
		return 0;
	if (SC_ARRAY_RESERVE(h->items, h->cap, h->count + 1) < 0)
		return sc_err_nomem(err, "cannot list the lost rows");
	h->items[h->count++] = hole;
	return 0;
}

/* Adds the losses from FROM to below END, which a look-up confirms, since the files may change. */
static int add_losses(struct holes *h, uint64_t from, uint64_t end, struct sc_err *err)
{
	struct sc_err why;
	struct sc_found found;
	int rc = 0;

	for (from = MAX(from, h->state.floor); rc >= 0 && from < end; from = why.last + 1) {
		rc = sc_hole_read(h->log, from, end, &why);
		if (rc == 0 || rc == SC_E_REFUSED || (rc == SC_E_DATA && why.first >= end))
			return 0;
		/* A lost journal also fails a read of the offsets skipped after its last row. */
		if (rc == SC_E_DATA && !why.last && h->count && from > h->state.last)
			return 0;
		if (rc != SC_E_DATA || why.last < from) {
			if (err)
				*err = why;
			return rc;
		}
		rc = sc_find_row(h->log, &h->state, why.last, &found, err);
		if (rc != 1 || found.offset > why.last)
			continue;
		if (!found.lost.to.offset) /* a segment of one row, which the index locates */
			found.lost = (struct sc_loss){
				.from = { .offset = why.last, .rows = found.rows },
				.to = { .offset = why.last + 1, .rows = found.rows + 1 },
			};
		rc = add_hole(h, &found.lost, err);
	}
	return MIN(rc, 0);
}

/*
 * The segments from *RET_FROM on must be compared with their neighbours, and those from *RET_FILES_FROM on
 * with their files. A tidy log lacks no file, and scrubbing finds an old one of the wrong size.
 */
static int choose_segments(struct sc_log *log, uint64_t *ret_from, uint64_t *ret_files_from,
			   struct sc_err *err)
{
	struct sc_segments_total total;
	int rc = sc_segments_are_tidy(log) ? sc_segments_total(log, &total, err) : 0;

	*ret_from = *ret_files_from = 0;
	if (rc != 1)
		return rc;
	rc = sc_segments_recent(log, ret_files_from, err);
	if (!total.has_holes)
		*ret_from = *ret_files_from;
	return rc;
}

static bool has_file(const struct sc_log *log, const struct sc_sealed *segment)
{
	char path[PATH_MAX];
	struct stat st;

	sc_log_segment_path(log, segment, path);
	return stat(path, &st) == 0 && (uint64_t)st.st_size == segment->file_bytes;
}

static int list_segments(struct holes *h, uint64_t *ret_next, struct sc_err *err)
{
	struct sc_sealed *items = NULL;
	uint64_t begin, files_from;
	size_t count = 0;
	int rc = choose_segments(h->log, &begin, &files_from, err);

	if (rc == 0)
		rc = sc_segments_list(h->log, SC_SEGMENTS_FROM(begin, SIZE_MAX), &items, &count,
				      err);
	for (size_t i = 0; rc == 0 && i < count; i++) {
		struct sc_log_point from = point_after(h->log, i ? &items[i - 1] : NULL);
		const bool follows_unlisted = begin && !i;

		if (!follows_unlisted && items[i].rows_before > from.rows)
			rc = add_losses(h, from.offset, items[i].first, err);
		if (rc == 0 && items[i].last >= files_from && !has_file(h->log, &items[i]))
			rc = add_losses(h, items[i].first, items[i].last + 1, err);
	}
	*ret_next = point_after(h->log, count ? &items[count - 1] : NULL).offset;
	free(items);
	return rc;
}

static bool may_have_losses(const struct sc_log *log, uint64_t name, const struct sc_bounds *bounds)
{
	/* A recovery does that to a damaged journal. The other causes are rare, or a seal follows. */
	const bool was_ended_early = bounds->following && bounds->end < log->settings.journal_bytes;
	/* No recovery of ours has ended the active journal if it is damaged. */
	const bool is_unrecovered = !bounds->following && !sc_log_shares_index(log);
	char path[PATH_MAX];
	struct stat st;

	sc_journal_path(log, name, path);
	return was_ended_early || is_unrecovered || !bounds->joined || stat(path, &st) < 0 ||
	       (uint64_t)st.st_size < bounds->end;
}

/* From OFFSET, where the segments end. */
static int list_journals(struct holes *h, uint64_t offset, struct sc_err *err)
{
	struct sc_bounds bounds = { .following = 0 };
	struct sc_spot spot;
	int rc = sc_find_spot(h->log, offset, &spot, err);

	if (rc != 1 || spot.sealed)
		return rc == 1 ? SC_E_NOLOG : rc;
	rc = add_losses(h, offset, spot.begin, err);
	for (uint64_t name = spot.place.journal; rc == 0 && name; name = bounds.following) {
		rc = sc_find_bounds(h->log, &h->state, name, &bounds, err);
		if (rc == 0 && may_have_losses(h->log, name, &bounds))
			rc = add_losses(h, MAX(name, offset), bounds.next.offset, err);
	}
	return rc;
}

int sc_hole_list(struct sc_log *log, struct sc_hole **ret_holes, size_t *ret_count,
		 struct sc_err *err)
{
	struct holes h = { .log = log };
	uint64_t offset = 0;
	int rc = SC_E_NOLOG;

	for (int i = 0; i < ATTEMPTS && rc == SC_E_NOLOG; i++) {
		h.count = 0;
		rc = sc_settings_check(log, err);
		if (rc == 0)
			rc = sc_index_now(log, &h.state, err);
		if (rc == 0)
			rc = list_segments(&h, &offset, err);
		if (rc == 0)
			rc = list_journals(&h, offset, err);
	}
	if (rc < 0) {
		free(h.items);
		return sc_mount_or_stale(log, rc, err);
	}
	*ret_holes = h.items;
	*ret_count = h.count;
	return 0;
}
