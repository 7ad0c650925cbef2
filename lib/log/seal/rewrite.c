/*
 * log/seal/rewrite.c: new segments for a range of rows, from the log itself and another copy.
 *
 * A range usually becomes one segment. It is cut where the schema changes, around rows that stay
 * lost, and in a hole where the other copy's segments end. Each part is renamed and indexed under
 * the index's lock, so a rebuild sees either the old files or a whole new one.
 */
#include <stdlib.h>
#include <sys/param.h>

#include "base/plural.h"
#include "log/seal/seal_internal.h"

#define TRIED "cannot repair"

/* What an intact index or anchor records of one end of the range. */
struct link {
	bool known;
	uint64_t rows; /* before that end */
	struct sc_hash hash;
};
struct rewrite {
	struct sc_seal *seal;
	struct sc_log *log;
	const struct sc_rewrite *range;
	const struct sc_seal_options *o;
	struct sc_err *err;
	struct link start, end;
	struct sc_segment_tie end_tie; /* `next` is 0 unless all of it is known */
	struct sc_bytes checkpoint;
	struct sc_hash lines; /* of the old segment, if `start` is known */
	struct sc_tier_names names;
	/* Before the next row. After lost rows in a hole, the counts are lower bounds. */
	struct sc_log_point at;
	bool has_rows, has_bytes;
	bool has_end_bytes; /* the count at the end includes the bytes of the range */
	bool gives_up;      /* lost rows of these journals become a hole */
	uint64_t
		cut_rows; /* the count before the last such loss, plus 1; 0 if there was none yet */
	bool stopped;
	uint64_t filled_first, filled_last; /* the rows that the source was asked for */
	uint64_t lost_first, lost_last;     /* the first that it lacks */
	/* the part that is being written */
	struct sc_seal_file file;
	struct sc_sealed part; /* its offsets, rows, bytes and last time so far */
};

static int keep_checkpoint(struct rewrite *w, struct sc_span checkpoint)
{
	sc_bytes_clear(&w->checkpoint);
	if (sc_bytes_put(&w->checkpoint, checkpoint.data, checkpoint.len) < 0)
		return sc_err_nomem(w->err, TRIED);
	return 0;
}

/* 1; 0: that segment cannot be read. */
static int open_segment(struct rewrite *w, const struct sc_sealed *s, struct sc_tier **ret_tier)
{
	int rc = sc_tier_open(w->log, s->first, s->last, ret_tier, w->err);

	return rc == SC_E_DATA || rc == SC_E_NOLOG ? 0 : rc < 0 ? rc : 1;
}

/* The start of the file that has OFFSET. With WHOLE, also its end; else that of the file before it. */
static int read_links(struct rewrite *w, uint64_t offset, bool whole, struct link *ret_start)
{
	struct sc_tier *tier = NULL;
	struct sc_walk walk;
	struct sc_block block = { .first = 0 };
	struct sc_anchor anchor;
	struct sc_span exts;
	struct sc_spot spot = { .begin = 0 };
	int rc = sc_find_spot(w->log, offset, &spot, w->err);

	if (rc == 1 && spot.sealed && (rc = open_segment(w, &spot.segment, &tier)) == 1) {
		const struct sc_segment_info *info = sc_segment_info(tier->segment);

		*ret_start = (struct link){ true, info->tie.rows_before, info->tie.before };
		if (whole) {
			w->end_tie = info->tie;
			w->lines = info->hash;
			rc = keep_checkpoint(w, info->tie.checkpoint);
		}
		sc_tier_close(tier);
	} else if (rc == 1) {
		rc = sc_walk_anchor(&walk, w->log, spot.place.journal, &block, &anchor, &exts,
				    w->err);
		if (rc == 1)
			*ret_start = (struct link){ true, anchor.rows, block.prev };
		if (rc == 1 && !whole && anchor.rows == w->range->end.rows) {
			w->end_tie = (struct sc_segment_tie){ .after = block.prev,
							      .next = w->range->end.offset,
							      .commit = block.commit,
							      .journal = anchor.prev_journal,
							      .journal_end = anchor.prev_end };
			rc = keep_checkpoint(w, exts);
		}
		sc_walk_close(&walk);
	}
	return rc == SC_E_NOLOG ? 0 : MIN(rc, 0);
}

/* 1 and the source's segment that ends at LAST; 0. */
static int source_ending(struct rewrite *w, uint64_t last, const struct sc_segment_info **ret_info)
{
	const struct sc_repair_source *source = w->range->source;
	int rc = source && last ? source->segment_ending(source->arg, last, ret_info, w->err) : 0;

	return rc == SC_E_DATA || rc == SC_E_REFUSED || rc == SC_E_NOLOG ? 0 : rc;
}

/* 1 and the intact journal block that has the row at OFFSET; 0. */
static int own_block(struct rewrite *w, uint64_t offset, struct sc_block *ret_block,
		     struct sc_place *ret_place)
{
	struct sc_state state;
	struct sc_found found = { .offset = 0 };
	struct sc_walk walk;
	const char *data;
	int rc = sc_index_now(w->log, &state, w->err);

	if (rc == 0 && w->range->kind == SC_REWRITE_JOURNALS)
		rc = sc_find_row(w->log, &state, offset, &found, w->err);
	if (rc != 1 || !found.block.journal)
		return MIN(rc, 0);
	*ret_place = found.block;
	rc = sc_walk_open(&walk, w->log, found.block.journal, found.block.at, INT64_MAX,
			  SC_BLOCK_HEAD, w->err);
	if (rc == 0)
		rc = sc_walk_next(&walk, SC_WALK_HEADS, ret_block, &data, w->err);
	sc_walk_close(&walk);
	return rc == SC_E_DATA ? 0 : rc;
}

/* 1 and the end of the log's segment that directly precedes the part; 0. */
static int previous_end(struct rewrite *w, struct sc_segment_tie *tie)
{
	struct sc_tier *tier = NULL;
	struct sc_sealed previous = { .first = 0 };
	int rc = sc_find_before(w->log, w->part.first, &previous, w->err);

	if (rc != 1 || previous.rows_before + previous.rows != tie->rows_before)
		return MIN(rc, 0);
	rc = open_segment(w, &previous, &tier);
	if (rc == 1) {
		const struct sc_segment_tie *end = &sc_segment_info(tier->segment)->tie;

		tie->before = end->after;
		tie->commit += end->commit;
		/* An old checkpoint repeats rows, but never skips one. */
		if (!w->end_tie.next && keep_checkpoint(w, end->checkpoint) < 0)
			rc = SC_E_NOMEM;
	}
	sc_tier_close(tier);
	return rc;
}

/*
 * The hash before the part. The log's own chain comes first: a replica's differs from the source's.
 * A journal's first rows chain to its anchor, not to the rows before them. If the hash is lost, the
 * chain starts again, which no comparison mistakes for a fork.
 */
static int tie_start(struct rewrite *w, struct sc_segment_tie *tie)
{
	const struct sc_hash genesis = sc_block_genesis(w->log->settings.stream_id);
	const struct sc_segment_info *info;
	struct sc_block block = { .first = 0 };
	struct sc_place place = { .at = 0 };
	int rc = previous_end(w, tie);

	if (rc != 0)
		return rc;
	tie->before = genesis;
	if (w->start.known && w->start.rows == tie->rows_before) {
		tie->before = w->start.hash;
		return 0;
	}
	if (!tie->rows_before)
		return 0;
	if ((rc = own_block(w, w->part.first, &block, &place)) == 1 &&
	    block.first == w->part.first && block.first != place.journal)
		tie->before = block.prev;
	else if (rc >= 0 && (rc = source_ending(w, w->part.first - 1, &info)) == 1)
		tie->before = info->tie.after;
	else if (rc >= 0 && (rc = source_ending(w, w->part.last, &info)) == 1 &&
		 info->first == w->part.first)
		tie->before = info->tie.before;
	return rc;
}

static void copy_end(struct sc_segment_tie *tie, const struct sc_segment_tie *from)
{
	tie->after = from->after;
	tie->commit = from->commit;
	tie->journal = from->journal;
	tie->journal_end = from->journal_end;
}

/* The end of a part of journals. Recovery finds the unsealed rest by the name of its journal. */
static int tie_in_journal(struct rewrite *w, struct sc_segment_tie *tie)
{
	struct sc_block block = { .first = 0 };
	struct sc_place place = { .at = 0 };
	struct sc_spot spot = { .begin = 0 };
	int rc = own_block(w, w->part.last, &block, &place);

	if (rc == 1) {
		tie->after = block.hash;
		tie->commit = block.commit;
		tie->journal_end = place.at + sc_block_size(&block);
	}
	if (rc >= 0 && (rc = sc_find_spot(w->log, w->part.last, &spot, w->err)) == 1)
		tie->journal = spot.place.journal;
	return rc;
}

static int tie_end(struct rewrite *w, struct sc_segment_tie *tie)
{
	const bool is_last = w->at.rows == w->range->end.rows;
	const struct sc_segment_info *info;
	int rc = 0;

	tie->next = is_last ? w->range->end.offset : w->part.last + 1;
	tie->checkpoint = sc_bytes_span(&w->checkpoint);
	if (is_last && w->end_tie.next) {
		copy_end(tie, &w->end_tie);
		return 0;
	}
	rc = source_ending(w, w->part.last, &info);
	if (rc == 1 && info->tie.rows_before + info->rows == w->at.rows) {
		copy_end(tie, &info->tie);
		tie->checkpoint = info->tie.checkpoint;
	}
	if (is_last && w->end.known && w->end.rows == w->at.rows)
		tie->after = w->end.hash;
	return rc >= 0 && w->range->kind == SC_REWRITE_JOURNALS ? tie_in_journal(w, tie) : rc;
}

static int refuse_different(struct rewrite *w)
{
	const uint64_t first = w->filled_first ? w->filled_first : w->range->first;
	const uint64_t last = w->filled_first ? w->filled_last : w->range->end.offset - 1;

	sc_err_set(w->err, SC_E_DATA, TRIED,
		   "the other copy of the %s does not match the log's counts or checksum",
		   SC_ROWS_AT(first, last));
	sc_log_err(w->log, w->err);
	sc_err_next(w->err, "restore the file from a backup");
	sc_err_range(w->err, first, last);
	return SC_E_DATA;
}

static int refuse_lost(struct rewrite *w)
{
	sc_err_set(w->err, SC_E_DATA, TRIED, "the %s %s no intact copy",
		   SC_ROWS_AT(w->lost_first, w->lost_last),
		   w->lost_first == w->lost_last ? "has" : "have");
	sc_log_err(w->log, w->err);
	if (w->range->kind == SC_REWRITE_SEGMENT)
		sc_err_next(w->err, "restore the file from a backup");
	else
		sc_err_next(
			w->err,
			"restore the file from a backup, or give those rows up: sc-log reindex %s",
			SC_WORD(w->log->path));
	sc_err_range(w->err, w->lost_first, w->lost_last);
	return SC_E_DATA;
}

/* Removes the rows of SEALED from the accepted holes of log.json. */
static int heal(struct sc_log *log, const struct sc_sealed *sealed, struct sc_err *err)
{
	const uint64_t from = sealed->rows_before, to = from + sealed->rows;
	struct sc_pair_list *holes = &log->settings.holes, rest = { NULL, 0, 0 };
	bool healed = false;
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < holes->count; i++) {
		const uint64_t *hole = holes->items[i];
		const bool overlaps = hole[0] < to && hole[1] > from;

		healed |= overlaps;
		/* sc_hole_correct_floor would take a rest that ends at the floor for a miscount. */
		if (!overlaps || MAX(hole[0], log->settings.floor.rows) < from)
			rc = sc_pair_list_add(&rest, hole[0], overlaps ? from : hole[1], err);
		if (rc == 0 && overlaps && hole[1] > to)
			rc = sc_pair_list_add(&rest, to, hole[1], err);
	}
	if (rc < 0 || !healed) {
		free(rest.items);
		return rc;
	}
	free(holes->items);
	*holes = rest;
	return sc_settings_put(log, err);
}

static int install(struct rewrite *w, const struct sc_sealed *sealed)
{
	struct sc_kv_txn *txn = NULL;
	struct sc_state state;
	int rc = sc_seal_begin(w->seal, &txn, &state, w->err);

	if (rc < 0)
		return rc;
	if (sealed->first < state.floor) {
		w->stopped = true;
		sc_index_abort(w->log, &txn);
		return 0;
	}
	rc = sc_seal_file_rename(&w->file, sealed, w->err);
	if (rc == 0)
		rc = sc_tier_sync(w->log, w->err);
	if (rc == 0)
		rc = heal(w->log, sealed, w->err);
	if (rc == 0)
		rc = sc_seal_file_record(txn, &state, sealed, w->err);
	if (!state.first || sealed->first <= state.first) {
		state.first = sealed->first;
		state.first_us = sealed->first_us;
	}
	rc = sc_seal_end(w->seal, &txn, &state, rc, w->err);
	if (rc == 0 && w->range->kind == SC_REWRITE_JOURNALS)
		sc_seal_step_done(w->o, SC_SEAL_SEALED, sealed, 1);
	return rc;
}

static void drop_part(struct rewrite *w)
{
	if (w->part.first)
		sc_seal_file_free(&w->file);
	w->part = (struct sc_sealed){ .first = 0 };
}

/* Is it the whole of a segment whose index is intact? */
static bool has_line_hash(const struct rewrite *w, const struct sc_segment_tie *tie)
{
	return w->range->kind == SC_REWRITE_SEGMENT && w->start.known &&
	       w->start.rows == tie->rows_before && w->at.rows == w->range->end.rows;
}

/* The part ends at w->at. It is dropped if its counts are unknown. */
static int end_part(struct rewrite *w)
{
	const struct sc_log_point *end = &w->range->end;
	struct sc_segment_tie tie = { .rows_before = w->at.rows - w->part.rows,
				      .bytes_before = w->at.bytes - MIN(w->part.bytes, w->at.bytes),
				      .commit = 1,
				      .journal = w->part.first };
	struct sc_segment_info info;
	struct sc_sealed sealed;
	int rc = 0;

	if (w->part.rows && w->has_rows) {
		rc = w->at.rows > end->rows ? refuse_different(w) : tie_start(w, &tie);
		if (rc >= 0)
			rc = tie_end(w, &tie);
		if (rc >= 0)
			rc = sc_seal_file_close(&w->file, &tie, &info, w->err);
		if (rc == 0 && has_line_hash(w, &tie) && !sc_hash_same(&info.hash, &w->lines))
			rc = refuse_different(w);
		if (rc == 0) {
			sc_tier_note(&info, &sealed);
			rc = install(w, &sealed);
		}
	}
	drop_part(w);
	return rc;
}

/* Do the counts so far agree with ROWS and BYTES? Those become the counts if they were unknown. */
static bool adopt_counts(struct rewrite *w, uint64_t rows, uint64_t bytes)
{
	if ((w->has_rows ? rows != w->at.rows : rows < w->at.rows) ||
	    (w->has_bytes && bytes != w->at.bytes))
		return false;
	w->at.rows = rows;
	w->at.bytes = bytes;
	w->has_rows = w->has_bytes = true;
	return true;
}

/* In a hole, a part ends where an unreadable file does, or else where a segment of the source does. */
static int may_end_part(struct rewrite *w)
{
	const struct sc_log_point *end = &w->range->end;
	const struct sc_segment_info *info;
	const uint64_t last = w->part.last;
	uint64_t rows;
	int rc;

	for (size_t i = 0; i < w->names.count; i++)
		if (w->names.items[i].first <= last && last < w->names.items[i].last)
			return 0;
	rc = source_ending(w, last, &info);
	if (rc != 1)
		return rc;
	rows = info->tie.rows_before + info->rows;
	/* A mirror counts from another row, so only offsets without a gap confirm the source's count. */
	if (rows >= end->rows || (!w->has_rows && end->rows - rows != end->offset - last - 1))
		return 0;
	return adopt_counts(w, rows, info->tie.bytes_before + info->bytes) ? end_part(w) : 0;
}

/* Times cannot fall within a segment, but they can where the rows of two copies meet. */
static bool time_falls_at_break(const struct rewrite *w, const struct sc_run *run)
{
	return run->appended_us < w->part.last_us &&
	       sc_hole_accepted(w->log, w->at.rows, w->at.rows);
}

/* Adds RUN, unless it ends the part instead: the caller then reads from w->at again. */
static int add_run(struct rewrite *w, const struct sc_run *run)
{
	const struct sc_schema_mark schema = sc_settings_schema_at(&w->log->settings, run->first);
	int rc = 0;

	if (w->part.first && (w->part.schema != schema.version || time_falls_at_break(w, run)))
		return end_part(w);
	if (!w->part.first) {
		w->part = (struct sc_sealed){ .first = run->first, .schema = schema.version };
		rc = sc_seal_file_begin(&w->file, w->seal, w->o, schema.text, w->err);
		w->file.total = w->range->end.bytes - MIN(w->at.bytes, w->range->end.bytes);
	}
	if (rc == 0)
		rc = sc_seal_file_add(&w->file, run, w->err);
	if (rc == SC_E_DATA)
		return refuse_different(w);
	w->stopped = w->file.stopped;
	w->part.last = run->last;
	w->part.last_us = run->appended_us;
	w->part.rows += run->rows;
	w->part.bytes += run->lines.len;
	w->at.offset = run->last + 1;
	w->at.rows += run->rows;
	w->at.bytes += run->lines.len;
	if (rc < 0 || w->stopped || w->range->kind != SC_REWRITE_HOLE)
		return rc;
	return may_end_part(w);
}

/* The position before the first row at or above OFFSET, even a lost one. */
static int locate(struct rewrite *w, uint64_t offset, struct sc_found *ret_found)
{
	const struct sc_log_point *end = &w->range->end;
	struct sc_state state;
	int rc = sc_index_now(w->log, &state, w->err);

	*ret_found = (struct sc_found){ .rows = end->rows, .bytes = end->bytes };
	if (rc == 0 && offset < end->offset)
		rc = sc_find_row(w->log, &state, offset, ret_found, w->err);
	if (rc == 1 && offset == state.floor) {
		ret_found->rows = state.floor_rows;
		ret_found->bytes = state.floor_bytes;
	}
	return MIN(rc, 0);
}

/* Neither copy has the offsets from w->at to below RESUME. The log is readable again at STOP. */
static int pass_lost(struct rewrite *w, uint64_t resume, uint64_t stop)
{
	const bool is_hole = w->range->kind == SC_REWRITE_HOLE;
	struct sc_found next;
	int rc = locate(w, stop, &next);

	/* Counts beside a loss are estimates, which cannot show that offsets were never assigned. */
	if (rc == 0 && w->gives_up && w->at.rows < w->range->end.rows) {
		rc = end_part(w);
		w->cut_rows = w->at.rows + 1;
		w->at = (struct sc_log_point){ stop, MAX(next.rows, w->cut_rows), next.bytes, 0 };
		return rc;
	}
	if (rc < 0 || (w->has_rows && w->at.rows >= next.rows)) {
		w->at.offset = stop; /* they were never assigned */
		return rc;
	}
	if (!w->lost_first || w->lost_last + 1 == w->at.offset) {
		w->lost_first = w->lost_first ? w->lost_first : w->at.offset;
		w->lost_last = resume - 1;
	}
	if (!is_hole)
		return refuse_lost(w);
	rc = end_part(w);
	w->at.offset = resume;
	w->at.rows++;
	w->has_rows = w->has_bytes = false;
	return rc;
}

struct salvage {
	struct rewrite *w;
	uint64_t stop;
	bool has_added;
	int rc;
};

static bool add_leftover(void *arg, struct sc_run *run)
{
	struct salvage *s = arg;

	if (s->rc < 0 || s->w->stopped || run->first >= s->stop)
		return false;
	sc_run_truncate(run, s->stop);
	s->rc = add_run(s->w, run);
	s->has_added = true;
	return s->w->at.offset == run->last + 1;
}

/* 1 if leftover files had some of the rows from w->at to below STOP; 0. */
static int copy_leftovers(struct rewrite *w, uint64_t stop)
{
	struct salvage s = { .w = w, .stop = stop };
	const struct sc_leftover_sink sink = { &w->at.offset, add_leftover, &s };
	int rc;

	if (w->range->kind == SC_REWRITE_JOURNALS || w->at.rows >= w->range->end.rows)
		return 0;
	rc = sc_leftover_read(w->log, &sink, w->err);
	if (rc == 0)
		rc = s.rc;
	return rc < 0 ? rc : s.has_added;
}

/* The rows from w->at to below STOP, from the source, or else from leftover files. */
static int copy_source(struct rewrite *w, uint64_t stop)
{
	const struct sc_repair_source *source = w->range->source;
	struct sc_err why;
	struct sc_run run;
	int rc = 0;

	w->filled_first = w->filled_first ? w->filled_first : w->at.offset;
	w->filled_last = stop - 1;
	while (rc == 0 && !w->stopped && w->at.offset < stop) {
		int salvaged;

		sc_err_clear(&why);
		rc = source ? source->read(source->arg, w->at.offset, &run, &why) : 0;
		salvaged = rc == 1 && run.first < stop ? 0 : copy_leftovers(w, stop);
		if (salvaged) {
			rc = MIN(salvaged, 0);
		} else if ((rc == 1 && run.first >= stop) || (rc < 0 && why.first >= stop)) {
			w->at.offset = stop;
			rc = 0;
		} else if (rc == 1) {
			sc_run_truncate(&run, stop);
			rc = add_run(w, &run);
		} else if (rc == 0 || rc == SC_E_DATA || rc == SC_E_REFUSED) {
			rc = pass_lost(w, why.last >= w->at.offset ? MIN(why.last + 1, stop) : stop,
				       stop);
		} else if (w->err) {
			*w->err = why;
		}
	}
	return rc;
}

/* The rows from w->at on that the log can read, and then those that it cannot. */
static int copy_rows(struct rewrite *w)
{
	const uint64_t end = w->range->end.offset;
	struct sc_reader *reader = NULL;
	struct sc_err why = { .first = 0 };
	struct sc_run run;
	int rc = sc_reader_open(w->log, w->at.offset, &reader, &why), added = 0;

	while (rc >= 0 && (rc = sc_reader_next(reader, 0, &run, &why)) == 1 && run.first < end) {
		added = add_run(w, &run);
		if (added < 0 || w->stopped || w->at.offset != run.last + 1 ||
		    w->at.offset >= end) {
			sc_reader_close(reader);
			return added;
		}
	}
	sc_reader_close(reader);
	if (rc >= 0 || why.first >= end) {
		w->at.offset = end;
		return 0;
	}
	w->stopped = rc == SC_E_REFUSED; /* trimmed meanwhile */
	if (w->stopped)
		return 0;
	if (rc == SC_E_DATA && why.last >= w->at.offset) {
		w->at.offset = MAX(w->at.offset, why.first);
		rc = copy_source(w, MIN(why.last + 1, end));
		if (rc != SC_E_DATA || w->range->source || !w->lost_first)
			return rc;
	}
	if (w->err) /* without a source, the reader's error is the more exact one */
		*w->err = why;
	return rc;
}

/* Keeps the names of the unreadable files in a hole. */
static int list_names(struct rewrite *w)
{
	size_t count = 0;
	int rc = sc_tier_list(w->log, &w->names, w->err);

	for (size_t i = 0; i < w->names.count; i++)
		if (w->names.items[i].last >= w->at.offset &&
		    w->names.items[i].first < w->range->end.offset)
			w->names.items[count++] = w->names.items[i];
	w->names.count = count;
	return rc;
}

static int begin(struct rewrite *w)
{
	const struct sc_floor *floor = &w->log->settings.floor;
	struct sc_sealed previous;
	struct sc_found found = { .offset = 0 };
	int rc = sc_settings_check(w->log, w->err);

	w->at.offset = MAX(w->range->first, floor->offset);
	if (rc == 0)
		rc = locate(w, w->at.offset, &found);
	if (rc < 0)
		return rc;
	w->at.rows = found.rows;
	w->at.bytes = found.bytes;
	if (w->range->resumes && sc_find_before(w->log, w->at.offset, &previous, NULL) == 1 &&
	    previous.next == w->at.offset) {
		w->at.rows = previous.rows_before + previous.rows;
		w->at.bytes = previous.bytes_before + previous.bytes;
	}
	w->gives_up = w->range->kind == SC_REWRITE_JOURNALS && !w->range->is_strict &&
		      (w->range->resumes || w->o->passes_damage ||
		       sc_hole_overlaps(w->log, w->at.rows, w->range->end.rows));
	w->has_rows = true;
	/* A trim into lost rows has estimated the floor's bytes. */
	w->has_bytes = w->at.offset > floor->offset || !floor->rows || !found.lost.to.offset;
	/* A partial restore has counted the lost rows, but not their bytes. */
	w->has_end_bytes = w->range->end.bytes > w->at.bytes;
	w->has_bytes &= w->has_end_bytes;
	rc = w->range->kind == SC_REWRITE_HOLE ? list_names(w)
					       : read_links(w, w->range->first, true, &w->start);
	if (rc == 0 && !w->end_tie.next)
		rc = read_links(w, w->range->end.offset, false, &w->end);
	return rc;
}

int sc_rewrite(struct sc_seal *seal, const struct sc_rewrite *range,
	       const struct sc_seal_options *o, struct sc_err *err)
{
	struct rewrite w = { .seal = seal, .log = seal->log, .range = range, .o = o, .err = err };
	int rc;

	sc_bytes_init(&w.checkpoint, SC_BLOCK_EXT_MAX);
	rc = begin(&w);
	while (rc == 0 && !w.stopped && w.at.offset < range->end.offset)
		rc = copy_rows(&w);
	if (rc == 0 && !w.stopped && (w.part.rows || !w.lost_first)) {
		w.has_bytes &= w.has_end_bytes && w.part.rows != 0 && !w.cut_rows;
		if (w.cut_rows) { /* the rows after a loss are counted from the end */
			w.at.rows = w.cut_rows - 1 + w.part.rows;
			w.has_rows = false;
		}
		rc = adopt_counts(&w, range->end.rows, range->end.bytes) ? end_part(&w)
									 : refuse_different(&w);
	}
	if (rc == 0 && !w.stopped && w.lost_first)
		rc = refuse_lost(&w);
	drop_part(&w);
	sc_tier_list_done(&w.names);
	sc_bytes_done(&w.checkpoint);
	return rc < 0 ? rc : !w.stopped;
}
