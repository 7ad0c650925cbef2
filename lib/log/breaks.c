/* log/breaks.c: see log/breaks.h. */
#include "log/breaks.h"

#include <inttypes.h>
#include <sys/param.h>

#include "base/advice.h"

#define CHUNK_BYTES (1U << 20)

struct chain_break {
	uint64_t rows;   /* before it, as `holes` in log.json counts them */
	uint64_t offset; /* the first after it */
};
struct sink {
	int (*found)(void *arg, struct chain_break at); /* a negative result ends the search */
	void *arg;
};

bool sc_breaks_follows(const struct sc_log *log, uint64_t rows, const struct sc_hash *prev,
		       const struct sc_hash *hash)
{
	return sc_hash_same(prev, hash) || sc_blocks_chain_restarts(log, rows, prev);
}

/* Whether JOURNAL is intact at its start, and does not continue the block with HASH. */
static bool breaks_after_block(const struct sc_log *log, uint64_t journal,
			       const struct sc_hash *hash)
{
	struct sc_walk walk;
	struct sc_block block;
	struct sc_anchor anchor;
	struct sc_span exts;
	const int rc = sc_walk_anchor(&walk, log, journal, &block, &anchor, &exts, NULL);

	sc_walk_close(&walk);
	return rc == 1 && !sc_breaks_follows(log, anchor.rows, &block.prev, hash);
}

/* The same for the segment that directly precedes JOURNAL. */
static bool breaks_after_segment(struct sc_log *log, uint64_t journal)
{
	struct sc_tier *tier = NULL;
	struct sc_sealed segment;
	struct sc_place start;
	struct sc_err ignored;
	bool breaks;

	if (sc_find_before(log, journal, &segment, &ignored) != 1 || segment.next != journal ||
	    sc_find_anchor(log, journal, &start, NULL, &ignored) < 0 ||
	    segment.rows_before + segment.rows != start.rows ||
	    sc_tier_open(log, segment.first, segment.last, &tier, &ignored) < 0)
		return false;
	breaks = breaks_after_block(log, journal, &sc_segment_info(tier->segment)->tie.after);
	sc_tier_close(tier);
	return breaks;
}

/* Reports the breaks inside the journal at START and at its end, including accepted ones. */
static int find_breaks(const struct sc_log *log, const struct sc_place *start,
		       const struct sc_bounds *bounds, const struct sink *sink, struct sc_err *err)
{
	const struct chain_break end = { bounds->next.rows, bounds->next.offset };
	struct sc_block block, previous = { .last = 0 };
	struct sc_walk walk;
	const char *data;
	uint64_t rows = start->rows;
	bool has_previous = false, reaches_end;
	int rc = sc_walk_open(&walk, log, start->journal, 0, bounds->end, CHUNK_BYTES, err);

	while (rc >= 0 && walk.pos < bounds->end) {
		rc = sc_walk_next(&walk, SC_WALK_CHECK, &block, &data, err);
		if (rc == SC_E_DATA) {
			has_previous = false;
			rc = sc_walk_resync(&walk, &block, err);
			continue;
		}
		if (rc != 1 || block.first >= end.offset) /* such a block was never committed */
			break;
		if (has_previous && !sc_hash_same(&block.prev, &previous.hash))
			rc = sink->found(sink->arg, (struct chain_break){ rows, block.first });
		rows += block.rows;
		previous = block;
		has_previous = true;
	}
	sc_walk_close(&walk);
	if (rc < 0)
		return rc == SC_E_NOLOG ? 0 : rc;
	/* The count is too low after damage, and the offset before a gap. */
	reaches_end = has_previous && (rows == end.rows || previous.last + 1 == end.offset);
	if (reaches_end && bounds->following && bounds->joined &&
	    breaks_after_block(log, bounds->following, &previous.hash))
		return sink->found(sink->arg, end);
	return 0;
}

struct listing {
	struct sc_log *log;
	struct sc_pair_list *holes;
	struct sc_err *err;
};

static int add_accepted(void *arg, struct chain_break at)
{
	const struct listing *l = arg;

	if ((l->log->accepts_loss && sc_log_forgives(l->log)) ||
	    sc_hole_accepted(l->log, at.rows, at.rows))
		return sc_pair_list_add(l->holes, at.rows, at.rows, l->err);
	return 0;
}

int sc_breaks_list_accepted(struct sc_log *log, const struct sc_place *start,
			    const struct sc_bounds *bounds, struct sc_pair_list *holes,
			    struct sc_err *err)
{
	struct listing listing = { log, holes, err };
	const struct sink sink = { add_accepted, &listing };

	if (!log->accepts_loss && !log->settings.holes.count)
		return 0; /* a routine rebuild does not read whole journals */
	return find_breaks(log, start, bounds, &sink, err);
}

static void describe(const struct sc_log *log, const char *tried, uint64_t offset,
		     const char *suspects, struct sc_err *err)
{
	sc_err_set(err, SC_E_DATA, tried,
		   "the hash chain breaks before offset %" PRIu64
		   ", so %s is from another copy of the log",
		   offset, suspects);
	sc_err_next(err,
		    "put back the right file; or, if the archive has those rows, move every "
		    "suspect file away and repeat; or keep the rows as they are with: " SC_CMD
		    "sc-log reindex %s" SC_CMD_END,
		    SC_WORD(log->path));
	sc_err_cause(err, SC_CAUSE_DIVERGED);
}

/* Whether the file that directly follows the segment with INFO does not continue it. */
static bool breaks_at_end(struct sc_log *log, const struct sc_segment_info *info)
{
	const uint64_t rows = info->tie.rows_before + info->rows;
	struct sc_tier *tier = NULL;
	struct sc_spot next;
	struct sc_err ignored;
	bool breaks;

	if (sc_find_spot(log, info->tie.next, &next, &ignored) != 1)
		return false;
	if (!next.sealed)
		return breaks_after_segment(log, next.place.journal);
	if (next.segment.rows_before != rows ||
	    sc_tier_open(log, next.segment.first, next.segment.last, &tier, &ignored) < 0)
		return false;
	breaks = !sc_breaks_follows(log, rows, &sc_segment_info(tier->segment)->tie.before,
				    &info->tie.after);
	sc_tier_close(tier);
	return breaks;
}

int sc_breaks_check_segment(struct sc_log *log, const struct sc_tier *tier, struct sc_err *err)
{
	const struct sc_segment_info *info = sc_segment_info(tier->segment);
	const uint64_t rows = info->tie.rows_before + info->rows;
	int rc;

	if (!breaks_at_end(log, info))
		return 0;
	rc = sc_settings_check(log, err);
	if (rc < 0 || sc_hole_accepted(log, rows, rows))
		return rc;
	describe(log, "cannot compact", info->tie.next, "this segment or the next file", err);
	sc_err_on(err, "segment", tier->path);
	return SC_E_DATA;
}

struct check {
	struct sc_log *log;
	struct sc_state state;
	struct sc_place start;
	struct sc_bounds bounds;
	struct sc_err *err;
};

static int refuse(const struct check *c, struct chain_break at, const char *suspects)
{
	const uint64_t first = MAX(c->start.journal, MAX(c->state.floor, c->state.sealed_next));
	char path[PATH_MAX];

	if (at.offset <= c->state.floor || at.offset < c->state.sealed_next ||
	    sc_hole_accepted(c->log, at.rows, at.rows))
		return 0;
	sc_journal_path(c->log, c->start.journal, path);
	describe(c->log, "cannot seal", at.offset, suspects, c->err);
	sc_err_on(c->err, "journal", path);
	sc_err_range(c->err, first, c->bounds.next.offset - 1);
	return SC_E_DATA;
}

static int on_break(void *arg, struct chain_break at)
{
	const struct check *c = arg;

	return refuse(c, at,
		      at.offset == c->bounds.following ? "this journal or the next one"
						       : "a part of this journal");
}

static int check_journal(struct check *c, uint64_t name)
{
	const struct sink sink = { on_break, c };
	int rc = sc_find_start(c->log, &c->state, name, &c->start, NULL, c->err);

	if (rc == 0)
		rc = sc_find_bounds(c->log, &c->state, name, &c->bounds, c->err);
	if (rc == 0 && breaks_after_segment(c->log, name))
		rc = refuse(c, (struct chain_break){ c->start.rows, name },
			    "this journal or the segment before it");
	return rc < 0 ? rc : find_breaks(c->log, &c->start, &c->bounds, &sink, c->err);
}

int sc_breaks_check(struct sc_log *log, uint64_t first, uint64_t next, struct sc_err *err)
{
	struct check c = { .log = log, .err = err };
	int rc = sc_index_now(log, &c.state, err);

	if (rc == 0)
		rc = sc_settings_check(log, err);
	next = MIN(next, c.state.last + 1);
	for (uint64_t name = first; rc == 0 && name && name < next; name = c.bounds.following)
		rc = check_journal(&c, name);
	return rc;
}

int sc_breaks_check_ends(struct sc_log *log, uint64_t journal, uint64_t next,
			 const struct sc_hash *hash, struct sc_err *err)
{
	if (breaks_after_segment(log, journal) || breaks_after_block(log, next, hash))
		return sc_breaks_check(log, journal, next, err);
	return 0;
}
