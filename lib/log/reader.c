/*
 * reader.c: rows in order as runs of lines.
 *
 * A reader stands in a segment, or at a position in a journal, where it reads blocks up to where
 * the published state, or the journal's entry, says that it ends: never further, since what stands
 * behind may not be on disk yet, or was never acknowledged. Every block's and frame's hash is
 * checked before a line of it is handed out. It holds the file's descriptor, so an unlinked one
 * stays readable; at its end, or where a file is not there any more, the next offset is looked up
 * again, wherever it is by then.
 */
#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/file.h"
#include "log/hole.h"
#include "log/log_internal.h"
#include "log/mount.h"

/* Includes the header of a full block, which would otherwise be read twice. */
#define CHUNK (SC_BLOCK_BODY_MAX + 4096)

struct sc_reader {
	struct sc_log *log;
	uint64_t offset;       /* of the next row, or lower when rows are missing there */
	uint64_t journal;      /* 0 = none is open */
	uint64_t folders;      /* of the log when it was opened */
	uint64_t journal_next; /* the offset after what may be read of that journal */
	bool held;
	bool indexed_only;
	bool compressed; /* see sc_reader_allow_compressed */
	int fd;
	struct sc_tier *tier; /* or this is what is read */
	const struct sc_segment_skip *skip;
	struct sc_walk walk;
	/* what is left of the block that was read last */
	struct sc_run rest;
};

static int refuse(const struct sc_reader *reader, const char *why, uint64_t bound,
		  const char *bound_name, struct sc_err *err)
{
	bool ahead = !strcmp(why, "ahead");

	sc_err_set(err, SC_E_REFUSED, "cannot read",
		   ahead ? "offset %llu is ahead of the end, %llu"
			 : "offset %llu is no longer held; the earliest is %llu",
		   (unsigned long long)reader->offset, (unsigned long long)bound);
	sc_log_err(reader->log, err);
	if (ahead)
		sc_err_next(err, "start at %llu to read only new rows", (unsigned long long)bound);
	else
		sc_err_next(err, "start at the earliest offset, or read the archive");
	sc_err_field_str(err, "why", why);
	sc_err_field_u64(err, "offset", reader->offset);
	sc_err_field_u64(err, bound_name, bound);
	return SC_E_REFUSED;
}

static uint64_t earliest(const struct sc_state *state)
{
	return state->first ? state->first : state->next;
}

static int check_offset(const struct sc_reader *reader, const struct sc_state *state,
			struct sc_err *err)
{
	if (reader->offset < state->floor)
		return refuse(reader, "evicted", earliest(state), "earliest", err);
	if (reader->offset > state->next)
		return refuse(reader, "ahead", state->next, "end_offset", err);
	return 0;
}

static void leave_tier(struct sc_reader *reader)
{
	sc_tier_close(reader->tier);
	reader->tier = NULL;
}

/* Open the journal that holds the next row at POS. SC_E_NOLOG: it is not there. */
static int enter(struct sc_reader *reader, const struct sc_state *state, uint64_t journal,
		 uint64_t pos, struct sc_err *err)
{
	uint64_t end, next;
	int fd = -1, rc = sc_find_journal(reader->log, state, journal, &end, &next, err);

	if (rc == 0)
		rc = sc_journal_open(reader->log, journal, false, &fd, err);
	if (rc < 0)
		return rc;
	leave_tier(reader);
	sc_close(&reader->fd);
	reader->fd = fd;
	reader->journal = journal;
	reader->journal_next = next ? next : state->next;
	reader->folders = reader->log->folders;
	sc_walk_start(&reader->walk, reader->log, journal, fd, pos, end, CHUNK);
	return 0;
}

/* Open the segment that holds the next row. SC_E_NOLOG: it is not there. */
static int enter_tier(struct sc_reader *reader, const struct sc_sealed *segment, struct sc_err *err)
{
	struct sc_tier *tier = NULL;
	int rc = sc_tier_open(reader->log, segment->first, segment->last, &tier, err);

	if (rc < 0)
		return rc;
	sc_segment_seek(tier->segment, reader->offset);
	leave_tier(reader);
	reader->tier = tier;
	reader->journal = 0;
	sc_close(&reader->fd);
	return 0;
}

/*
 * The index has no row where the next one is due: those were never there, or a trim removed them
 * that has not published its floor yet, or died before it did. log.json had that floor before
 * anything went.
 */
static int check_floor(struct sc_reader *reader, struct sc_err *err)
{
	int rc = sc_settings_refresh(reader->log, err);

	if (rc == 0 && reader->offset < reader->log->settings.floor.offset)
		rc = refuse(reader, "evicted", reader->log->settings.floor.offset, "earliest", err);
	return rc;
}

/*
 * No file has the offsets before SPOT. Were they never given, or given up, or are their rows lost?
 * SC_E_NOLOG: the file of SPOT is not there.
 */
static int check_gap(struct sc_reader *reader, const struct sc_state *state, struct sc_spot *spot,
		     struct sc_err *err)
{
	struct sc_loss loss;
	int lost = sc_hole_before(reader->log, state, reader->offset, spot, &loss, err);
	int rc = lost < 0 ? lost : check_floor(reader, err);

	if (rc < 0 || !lost)
		return rc;
	return sc_hole_error(reader->log, MAX(reader->offset, loss.from.offset), loss.to.offset,
			     err);
}

/* The journal NEXT begins behind the offset that comes next: rows are missing unless it names the
 * end of ours. */
static int check_journal_gap(struct sc_reader *reader, uint64_t next, struct sc_err *err)
{
	struct sc_place place;
	struct sc_anchor anchor;
	int rc = sc_find_anchor(reader->log, next, &place, &anchor, err);

	if (rc == SC_E_NOLOG && sc_file_is_named(reader->fd))
		rc = SC_E_DATA; /* a seal or a trim would have removed ours first */
	if (rc < 0 && rc != SC_E_DATA)
		return rc;
	if (rc == 0 && anchor.prev_journal == reader->journal &&
	    anchor.prev_end == reader->walk.pos)
		return 0;
	rc = check_floor(reader, err);
	return rc < 0 ? rc : sc_hole_error(reader->log, reader->offset, next, err);
}

/* Find what to begin with. 1, or 0: there is no row yet at or above the offset. */
static int seek(struct sc_reader *reader, struct sc_state *state, struct sc_err *err)
{
	struct sc_spot spot;
	int rc;

	if (reader->offset >= state->next)
		return 0;
	rc = sc_find_spot(reader->log, reader->offset, &spot, err);
	while (rc == 1) {
		rc = spot.begin > reader->offset ? check_gap(reader, state, &spot, err) : 0;
		if (rc == 0)
			rc = spot.sealed
				     ? enter_tier(reader, &spot.segment, err)
				     : enter(reader, state, spot.place.journal, spot.place.at, err);
		if (rc != SC_E_NOLOG)
			return rc < 0 ? rc : 1;
		/* sealed, compacted or trimmed just now, or lost? */
		rc = sc_index_now(reader->log, state, err);
		if (rc == 0)
			rc = check_offset(reader, state, err);
		if (rc == 0)
			rc = sc_find_again(reader->log, reader->offset, &spot, err);
	}
	return rc == 0 ? check_floor(reader, err) : rc;
}

/* Returns the result RC of a read; or 1 if it met a damaged journal, whose segment is now open. */
static int or_unindexed(struct sc_reader *reader, int rc)
{
	struct sc_sealed segment;

	if (rc != SC_E_DATA || reader->tier || reader->held || reader->indexed_only ||
	    !sc_find_unindexed(reader->log, reader->offset, &segment))
		return rc;
	return enter_tier(reader, &segment, NULL) == 0 ? 1 : rc;
}

static int open_reader(struct sc_log *log, uint64_t from, bool indexed_only,
		       struct sc_reader **ret_reader, struct sc_err *err)
{
	struct sc_reader *reader;
	struct sc_state state;
	int rc = sc_index_now(log, &state, err);

	if (rc < 0)
		return rc;
	reader = sc_calloc(1, sizeof(*reader));
	if (!reader)
		return sc_err_nomem(err, "cannot read the log");
	reader->log = log;
	reader->indexed_only = indexed_only;
	reader->fd = -1;
	sc_walk_init(&reader->walk);
	reader->offset = from ? from : earliest(&state);
	rc = check_offset(reader, &state, err);
	if (rc == 0)
		rc = or_unindexed(reader, seek(reader, &state, err));
	if (rc < 0) {
		sc_reader_close(reader);
		return rc;
	}
	*ret_reader = reader;
	return 0;
}

int sc_reader_open(struct sc_log *log, uint64_t from, struct sc_reader **ret_reader,
		   struct sc_err *err)
{
	return open_reader(log, from, false, ret_reader, err);
}

int sc_reader_open_indexed(struct sc_log *log, uint64_t from, struct sc_reader **ret_reader,
			   struct sc_err *err)
{
	return open_reader(log, from, true, ret_reader, err);
}

int sc_reader_hold(struct sc_log *log, uint64_t from, struct sc_held_file *ret_held,
		   struct sc_err *err)
{
	struct sc_reader *r = NULL;
	int rc = sc_reader_open(log, from, &r, err);

	if (r && (r->tier || r->journal)) {
		int *fd = r->tier ? &r->tier->fd : &r->fd;
		uint64_t end = r->tier ? sc_segment_info(r->tier->segment)->last + 1
				       : r->journal_next;

		*ret_held = (struct sc_held_file){ from,        end,           r->journal,
						   r->walk.pos, r->walk.limit, *fd };
		*fd = -1;
		rc = 1;
	}
	sc_reader_close(r);
	return rc;
}

struct sc_reader *sc_reader_open_held(struct sc_log *log, const struct sc_held_file *held,
				      uint64_t from)
{
	struct sc_reader *r = sc_malloc(sizeof(*r));
	struct sc_err ignored;

	if (!r)
		return NULL;
	*r = (struct sc_reader){ .log = log,
				 .offset = from,
				 .journal = held->journal,
				 .journal_next = held->end,
				 .held = true,
				 .fd = -1 };
	sc_walk_start(&r->walk, log, held->journal, held->fd, held->pos, held->limit, CHUNK);
	if (held->journal)
		return r;
	r->tier = sc_calloc(1, sizeof(*r->tier));
	if (r->tier)
		r->tier->fd = -1;
	if (r->tier && sc_segment_open_fd(held->fd, "", &r->tier->segment, &ignored) == 0) {
		sc_segment_seek(r->tier->segment, from);
		return r;
	}
	sc_reader_close(r);
	return NULL;
}

void sc_reader_close(struct sc_reader *reader)
{
	if (!reader)
		return;
	sc_walk_done(&reader->walk);
	sc_close(&reader->fd);
	leave_tier(reader);
	free(reader);
}

void sc_reader_skip(struct sc_reader *reader, const struct sc_segment_skip *skip)
{
	reader->skip = skip;
}

void sc_reader_allow_compressed(struct sc_reader *reader)
{
	reader->compressed = true;
}

uint64_t sc_reader_offset(const struct sc_reader *reader)
{
	return reader->rest.rows ? reader->rest.first : reader->offset;
}

/* What was open is read to its end: has the log grown, here or in a next file? 1 go on, 0 no. */
static int advance(struct sc_reader *reader, struct sc_err *err)
{
	struct sc_state state;
	uint64_t end, next;
	int rc = sc_index_now(reader->log, &state, err);

	if (rc < 0 || reader->offset >= state.next)
		return rc < 0 ? rc : 0;
	if (reader->folders != reader->log->folders)
		reader->journal = 0; /* another copy of the log came to its path */
	rc = reader->journal
		     ? sc_find_journal(reader->log, &state, reader->journal, &end, &next, err)
		     : SC_E_NOLOG;
	if (rc == SC_E_NOLOG || (rc == 0 && end < reader->walk.pos)) {
		/* no journal is open, or ours is gone or replaced: look the offset up again */
		reader->journal = 0;
		rc = check_offset(reader, &state, err);
		return rc < 0 ? rc : seek(reader, &state, err);
	}
	if (rc < 0)
		return rc;
	if (end > reader->walk.limit && sc_mount_is_foreign(reader->log)) {
		/* Until the journal is opened again, the mount shows the zeros that it has cached. */
		rc = enter(reader, &state, reader->journal, reader->walk.pos, err);
		if (rc == SC_E_NOLOG)
			reader->journal = 0; /* it was sealed just now */
		return rc < 0 && rc != SC_E_NOLOG ? rc : 1;
	}
	if (end > reader->walk.limit) {
		reader->walk.limit = end;
		reader->journal_next = next ? next : state.next;
		return 1;
	}
	if (!next)
		return 0;
	if (reader->offset < state.floor) {
		rc = check_offset(reader, &state, err);
		if (rc < 0)
			return rc;
	}
	rc = next > reader->offset ? check_journal_gap(reader, next, err) : 0;
	if (rc == 0)
		rc = enter(reader, &state, next, 0, err);
	if (rc != SC_E_NOLOG)
		return rc < 0 ? rc : 1;
	/* it went meanwhile: look where its rows are */
	reader->journal = 0;
	rc = sc_index_now(reader->log, &state, err);
	if (rc == 0)
		rc = check_offset(reader, &state, err);
	return rc < 0 ? rc : seek(reader, &state, err);
}

/* The walk stands at damage. It moves on if no row that is wanted can have been there. */
static int pass_damage(struct sc_reader *reader, struct sc_err *err)
{
	const uint64_t at = reader->walk.pos;
	struct sc_block block;
	int rc = sc_walk_resync(&reader->walk, &block, err);
	uint64_t next = rc == 1 ? block.first : reader->journal_next;
	uint64_t first = MAX(reader->offset, reader->journal);

	if (rc >= 0 && next <= first)
		return 0;
	reader->walk.pos = at;
	if (rc < 0)
		return rc;
	rc = sc_walk_damage(reader->log, reader->journal, at, reader->offset - 1, err);
	if (rc == SC_E_DATA)
		sc_err_range(err, first, next - 1);
	return sc_hole_advise_accepted(reader->log, rc, err);
}

/* reader->rest becomes the next block's or frame's. 1, or 0: what is open is read to its end. */
/* A frame's own table lacks a correction of its times. */
static bool may_stay_compressed(const struct sc_reader *reader, const struct sc_segment *segment)
{
	const struct sc_segment_frame *f = reader->compressed
						   ? sc_segment_frame_of(segment, reader->offset)
						   : nullptr;

	return f && sc_log_time(reader->log, f->first, f->last_us) == f->last_us;
}

static int next_here(struct sc_reader *reader, struct sc_err *err)
{
	struct sc_block block;
	const char *data;
	int rc;

	if (reader->tier) {
		struct sc_segment *segment = reader->tier->segment;

		rc = may_stay_compressed(reader, segment)
			     ? sc_segment_next_compressed(segment, &reader->rest, err)
			     : sc_segment_next_or_skip(segment, reader->skip, 0, &reader->rest,
						       err);
		if (rc == 0)
			leave_tier(reader);
		return sc_hole_advise_repair(reader->log, rc, err);
	}
	while (reader->journal) {
		rc = sc_walk_next(&reader->walk, SC_WALK_CHECK, &block, &data, err);
		if (rc == SC_E_DATA && !sc_file_is_named(reader->fd)) {
			reader->journal = 0; /* its rows are in another file by now */
			return 0;
		}
		if (rc == SC_E_DATA && (rc = pass_damage(reader, err)) == 0)
			continue;
		if (rc != 1)
			return rc;
		if (block.rows == 0 || block.last < reader->offset)
			continue;
		reader->rest = sc_block_run(&block, data);
		return 1;
	}
	return 0;
}

/* Fill reader->rest with the next rows that are for us. 1, 0 or an error. */
static int next_block(struct sc_reader *reader, struct sc_err *err)
{
	int rc;

	for (;;) {
		rc = next_here(reader, err);
		if (rc == 0 && !reader->held)
			rc = advance(reader, err);
		else if (rc == 1)
			sc_run_drop(&reader->rest, reader->offset);
		rc = or_unindexed(reader, rc);
		if (rc != 1 || reader->rest.rows)
			return rc;
	}
}

int sc_reader_next(struct sc_reader *reader, size_t max_bytes, struct sc_run *ret_run,
		   struct sc_err *err)
{
	if (reader->rest.rows == 0) {
		int rc = next_block(reader, err);

		/* A mount can fail a read of a file that its server has deleted. */
		if (rc != 1)
			return rc == SC_E_IO ? sc_log_or_gone(reader->log, rc, err) : rc;
	}
	sc_run_take(&reader->rest, reader->rest.compressed ? 0 : max_bytes, ret_run);
	ret_run->appended_us = sc_log_time(reader->log, ret_run->last, ret_run->appended_us);
	reader->offset = ret_run->last + 1;
	return 1;
}
