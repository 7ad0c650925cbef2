/*
 * verify.c: a log proved: every block's and frame's hash, the chain, the offsets in the lines, the
 * counters, the files that are there.
 *
 * The proof's hash is XXH3-128 over the lines of the range in order, so it is the same wherever
 * the rows lie by now. Rows may be sealed while they are read: each file is looked up by the
 * offset that comes next, and what was read of it before is not counted twice.
 */
#include <stdlib.h>
#include <unistd.h>
#include <xxhash.h>

#include "base/file.h"
#include "base/jsonw.h"
#include "cli/meter.h"
#include "log/breaks.h"
#include "log/log_internal.h"
#include "log/proof.h"

#define CHUNK (1u << 20)

enum {
	STRICT = 1, /* rows below what is held are not left out in silence */
	CACHED = 2, /* the page cache may stand in for the disk */
};

struct verify {
	unsigned flags;
	struct sc_log *log;
	struct sc_state state;
	uint64_t first, from, to; /* the first one stays */
	uint64_t journal, at;     /* the block in hand */
	struct sc_proof_state {
		bool begun;
		struct sc_hash hash;
		uint64_t next, rows, bytes, commit;
		int64_t last_us;
	} chain;
	XXH3_state_t *hash;
	struct sc_log_proof proof;
	struct sc_err *err;
};

static int damaged(struct verify *v, const char *what)
{
	char path[PATH_MAX];
	uint64_t last_good = v->chain.next ? v->chain.next - 1 : 0;

	sc_journal_path(v->log, v->journal, path);
	sc_err_set(v->err, SC_E_DATA, "cannot verify",
		   "in the block at byte %llu %s; the last good offset is %llu",
		   (unsigned long long)v->at, what, (unsigned long long)last_good);
	return sc_hole_advise(v->log, sc_log_corrupt(v->err, "journal", path, v->at, last_good),
			      v->err);
}

void sc_log_proof_add(struct sc_log_proof *proof, XXH3_state_t *all, const struct sc_run *run)
{
	if (!run->rows)
		return;
	XXH3_128bits_update(all, run->lines.data, run->lines.len);
	sc_meter_add(run->rows, run->lines.len);
	proof->rows += run->rows;
	proof->bytes += run->lines.len;
	proof->first = proof->first ? proof->first : run->first;
	proof->last = run->last;
}

/* The run's lines that are in the range go into the proof. */
static void prove_run(struct verify *v, struct sc_run run)
{
	sc_run_drop(&run, v->from);
	if (run.rows && run.last > v->to)
		sc_run_truncate(&run, v->to + 1);
	sc_log_proof_add(&v->proof, v->hash, &run);
}

/* "[DIGITS,": the offset, or 0. */
static uint64_t head_offset(const char *at, const char *end)
{
	uint64_t offset = 0;

	if (at == end || *at++ != '[')
		return 0;
	for (; at < end && *at >= '0' && *at <= '9'; at++)
		offset = offset * 10 + (uint64_t)(*at - '0');
	return at < end && *at == ',' ? offset : 0;
}

/* The lines are what the header says; those in the range go into the hash. */
static int check_lines(struct verify *v, const struct sc_block *block, const char *data)
{
	struct sc_run run = sc_block_run(block, data);
	const char *at = run.lines.data, *end = at + run.lines.len;
	uint64_t rows = 0, last = block->first - 1;

	while (at < end) {
		const char *lf = memchr(at, '\n', (size_t)(end - at));
		uint64_t offset = lf ? head_offset(at, lf) : 0;

		if (!lf || offset <= last || lf[-1] != ']' || (rows == 0 && offset != block->first))
			return damaged(v, "a line does not match the header");
		last = offset;
		rows++;
		at = lf + 1;
	}
	if (rows != block->rows || last != block->last)
		return damaged(v, "the lines do not match the header's counts");
	prove_run(v, run);
	return 0;
}

/* Whether the file with ROWS rows before it is the first, or follows an accepted break. */
static bool begins_chain(const struct verify *v, uint64_t rows)
{
	return !v->chain.begun || (rows == v->chain.rows && sc_hole_accepted(v->log, rows, rows));
}

static int check_anchor(struct verify *v, const struct sc_block *block, const char *data)
{
	struct sc_span exts = sc_block_exts(block, data);
	struct sc_ext ext;

	if (block->rows || block->first != v->journal || !sc_ext_next(&exts, &ext) ||
	    ext.kind != SC_EXT_ANCHOR)
		return damaged(v, "there is no anchor");
	if (!sc_span_is(ext.anchor.stream_id, v->log->settings.stream_id))
		return damaged(v, "the stream id differs");
	if (begins_chain(v, ext.anchor.rows)) {
		v->chain = (struct sc_proof_state){
			.begun = true,
			.hash = block->hash,
			.next = block->first,
			.rows = ext.anchor.rows,
			.bytes = ext.anchor.bytes,
			.commit = block->commit,
			.last_us = sc_log_time(v->log, block->last, block->appended_us),
		};
		return 0;
	}
	if (ext.anchor.rows != v->chain.rows || ext.anchor.bytes != v->chain.bytes)
		return damaged(v, "the counters do not match the previous journal");
	if (!sc_breaks_follows(v->log, v->chain.rows, &block->prev, &v->chain.hash) ||
	    block->first < v->chain.next)
		return damaged(v, "the chain is broken");
	v->chain.hash = block->hash;
	v->chain.commit = block->commit;
	return 0;
}

static int check_block(struct verify *v, const struct sc_block *block, const char *data)
{
	if (v->at == 0)
		return check_anchor(v, block, data);
	if (!sc_hash_same(&block->prev, &v->chain.hash))
		return damaged(v, "the chain is broken");
	if (block->first < v->chain.next || block->rows == 0)
		return damaged(v, "the offsets do not increase");
	if (block->commit < v->chain.commit || block->commit > v->chain.commit + 1 ||
	    block->appended_us < v->chain.last_us)
		return damaged(v, "the commit's number or time is out of order");
	v->chain.hash = block->hash;
	v->chain.rows += block->rows;
	v->chain.bytes += block->body_len;
	v->chain.commit = block->commit;
	v->chain.last_us = sc_log_time(v->log, block->last, block->appended_us);
	v->proof.blocks++;
	if (check_lines(v, block, data) < 0)
		return SC_E_DATA;
	v->chain.next = block->last + 1;
	return 0;
}

/* The journal in hand up to END. SC_E_NOLOG: it is not there. */
static int check_journal(struct verify *v, uint64_t end)
{
	struct sc_walk walk;
	struct sc_block block;
	const char *data;
	int rc = sc_walk_open(&walk, v->log, v->journal, 0, end, CHUNK, v->err);

	v->at = 0;
	if (rc < 0)
		return rc;
	while ((rc = sc_walk_next(&walk, SC_WALK_CHECK, &block, &data, v->err)) == 1) {
		rc = check_block(v, &block, data);
		if (rc < 0)
			break;
		v->at = walk.pos;
		if (block.rows && block.last >= v->to)
			break;
	}
	if (rc == SC_E_DATA && walk.pos == v->at)
		rc = damaged(v, "the checksum does not match, or the block is truncated");
	sc_walk_close(&walk);
	v->proof.journals++;
	return rc < 0 ? rc : 0;
}

static int segment_damaged(struct verify *v, const struct sc_tier *tier, const char *what)
{
	uint64_t last_good = v->chain.next ? v->chain.next - 1 : 0;

	sc_err_set(v->err, SC_E_DATA, "cannot verify", "%s; the last good offset is %llu", what,
		   (unsigned long long)last_good);
	return sc_log_corrupt(v->err, "segment", tier->path, 0, last_good);
}

/* What the segment says of its place in the log fits what was read before it. */
static int check_tie(struct verify *v, const struct sc_tier *tier)
{
	const struct sc_segment_info *info = sc_segment_info(tier->segment);
	const struct sc_segment_tie *tie = &info->tie;

	if (begins_chain(v, tie->rows_before))
		return 0;
	/* The bytes before it are an estimate if it was repaired after its rows had been given up. */
	if (tie->rows_before > v->chain.rows)
		return segment_damaged(v, tier, "its counters do not match the preceding data");
	/* or it was made of files that were read before it was, and of more */
	if (tie->rows_before == v->chain.rows &&
	    !sc_breaks_follows(v->log, v->chain.rows, &tie->before, &v->chain.hash))
		return segment_damaged(v, tier, "the chain is broken before it");
	return 0;
}

/* All of a segment's lines, also those out of the range: its own checksum is over all. */
static int check_lines_of(struct verify *v, struct sc_tier *tier)
{
	const struct sc_segment_info *info = sc_segment_info(tier->segment);
	XXH3_state_t *hash = XXH3_createState();
	struct sc_run run;
	int rc;

	if (!hash)
		return sc_err_nomem(v->err, "cannot verify");
	XXH3_128bits_reset(hash);
	while ((rc = sc_segment_next(tier->segment, 0, &run, v->err)) == 1) {
		XXH3_128bits_update(hash, run.lines.data, run.lines.len);
		prove_run(v, run);
		if (run.last >= v->to && run.last < info->last)
			break; /* the range ends before the next one */
	}
	if (rc == 0 && !sc_hash_matches(hash, &info->hash))
		rc = segment_damaged(v, tier, "the lines do not match their checksum");
	XXH3_freeState(hash);
	return rc < 0 ? rc : 0;
}

static int check_segment(struct verify *v, const struct sc_sealed *entry)
{
	const struct sc_segment_info *info;
	struct sc_tier *tier = NULL;
	int rc = sc_tier_open(v->log, entry->first, entry->last, &tier, v->err);

	if (rc < 0)
		return rc;
	info = sc_segment_info(tier->segment);
	rc = check_tie(v, tier);
	if (rc == 0)
		rc = sc_hole_advise_repair(v->log, check_lines_of(v, tier), v->err);
	if (rc == 0) {
		v->chain = (struct sc_proof_state){
			.begun = true,
			.hash = info->tie.after,
			.next = info->tie.next,
			.rows = info->tie.rows_before + info->rows,
			.bytes = info->tie.bytes_before + info->bytes,
			.commit = info->tie.commit,
			.last_us = sc_log_time(v->log, info->last, info->last_us),
		};
		v->proof.blocks += info->frames;
		v->proof.segments++;
	}
	sc_tier_close(tier);
	return rc;
}

/* No file has the offsets from AT to below NEXT: are rows of the range lost there? */
static int check_gap(struct verify *v, uint64_t at, uint64_t next)
{
	struct sc_err why;

	if (at >= next || at > v->to || sc_hole_read(v->log, at, 0, &why) != SC_E_DATA ||
	    !why.first || why.first >= next || why.first > v->to)
		return 0;
	if (v->err)
		*v->err = why;
	return SC_E_DATA;
}

void sc_log_uncache_spot(const struct sc_log *log, const struct sc_spot *spot)
{
	char path[PATH_MAX];

	if (spot->sealed)
		sc_tier_path(log, spot->segment.first, spot->segment.last, path);
	else
		sc_journal_path(log, spot->place.journal, path);
	sc_file_uncache_path(path);
}

/* The read that follows reports any error. */
void sc_log_uncache(struct sc_log *log, uint64_t from, uint64_t end)
{
	struct sc_state state;
	struct sc_spot spot;
	uint64_t next, journal_end;

	if (sc_index_now(log, &state, NULL) < 0)
		return;
	for (; from < end && sc_find_spot(log, from, &spot, NULL) == 1; from = next) {
		sc_log_uncache_spot(log, &spot);
		if (spot.sealed)
			next = spot.segment.last + 1;
		else if (sc_find_journal(log, &state, spot.place.journal, &journal_end, &next,
					 NULL) < 0)
			return;
		if (next <= from) /* that was the last journal */
			return;
	}
}

/* The file that SPOT names. 1: it is the journal in use, read to its end. */
static int check_file(struct verify *v, const struct sc_spot *spot)
{
	uint64_t end, next;
	int rc;

	if (!(v->flags & CACHED))
		sc_log_uncache_spot(v->log, spot);
	if (spot->sealed)
		return check_segment(v, &spot->segment);
	v->journal = spot->place.journal;
	rc = sc_find_journal(v->log, &v->state, v->journal, &end, &next, v->err);
	if (rc == 0)
		rc = check_journal(v, end);
	if (rc < 0)
		return rc;
	if (v->journal == v->state.journal)
		return 1;
	rc = check_gap(v, v->chain.next > v->from ? v->chain.next : v->from, next);
	if (v->chain.next < next && v->chain.next <= v->to)
		v->chain.next = next; /* there is a gap */
	return rc;
}

/* Was the journal in use, as it was when we began, read to its end? Then all must add up. */
static int check_end(struct verify *v, uint64_t from)
{
	if (!v->chain.begun || !sc_hash_same(&v->chain.hash, &v->state.hash) ||
	    v->chain.rows != v->state.rows || v->chain.bytes != v->state.bytes)
		return damaged(v, "the end of the journals does not match the index");
	if (from == 0 && v->proof.rows != v->state.rows - v->state.floor_rows)
		return damaged(v, "the number of rows does not match the index");
	return 0;
}

/* What was wrong may be that rows from AT on were given up meanwhile: then it is that. */
static int explain(struct verify *v, int rc, uint64_t at)
{
	struct sc_state now;
	const bool lacks_rows = rc == SC_E_DATA || rc == SC_E_NOLOG || rc == SC_E_BUSY;
	uint64_t earliest;

	if (!lacks_rows || sc_index_now(v->log, &now, NULL) < 0 || at >= now.floor)
		return rc;
	earliest = now.first ? now.first : now.next;
	sc_err_set(v->err, SC_E_REFUSED, "cannot verify",
		   "offset %llu is no longer held; the earliest is %llu", (unsigned long long)at,
		   (unsigned long long)earliest);
	sc_log_err(v->log, v->err);
	sc_err_next(v->err, "rows were removed during the check; verify it again");
	sc_err_field_str(v->err, "why", "evicted");
	sc_err_field_u64(v->err, "offset", at);
	sc_err_field_u64(v->err, "earliest", earliest);
	return SC_E_REFUSED;
}

/* A copy that was made during a seal can lack the new, empty journal. No row is lost with it. */
static bool is_missing_without_rows(struct verify *v, const struct sc_spot *spot)
{
	const struct sc_state *state = &v->state;

	return !spot->sealed && spot->place.journal == state->journal &&
	       state->last < state->journal && sc_find_lacks_active(v->log, state);
}

static int check_files(struct verify *v, uint64_t from)
{
	uint64_t at = v->from ? v->from : 1;
	bool to_end = v->to >= v->state.next - 1;
	struct sc_spot spot;
	int rc = sc_find_spot(v->log, at, &spot, v->err);

	if (to_end)
		v->to = v->state.next - 1; /* what is appended meanwhile is not part of it */
	while (rc == 1) {
		rc = check_gap(v, at, spot.begin);
		if (rc == 0 && is_missing_without_rows(v, &spot))
			return 0;
		if (rc == 0)
			rc = check_file(v, &spot);
		if (rc == SC_E_NOLOG) {
			/* sealed just now, or lost? */
			rc = explain(v, sc_find_again(v->log, at, &spot, v->err), at);
			continue;
		}
		if (rc == 1)
			return to_end ? explain(v, check_end(v, from), v->first) : 0;
		if (rc < 0)
			return explain(v, sc_hole_explain(v->log, at, rc, v->err), at);
		at = v->chain.next;
		if (at > v->from)
			v->from =
				at; /* a segment made meanwhile may hold more than what comes next */
		/* a journal in use that holds no rows is looked at too: it ends the chain */
		if (at > v->to && !(to_end && at == v->state.journal))
			return 0;
		rc = sc_find_spot(v->log, at, &spot, v->err);
	}
	return rc == 0 && !v->chain.begun ? damaged(v, "no block was found") : rc;
}

/* Does the index know this file? Those of a seal that runs now are not counted. */
static int count_orphans(struct verify *v)
{
	struct sc_tier_names tiers = { .items = NULL };
	struct sc_names names = { NULL, 0 };
	struct sc_state state;
	uint64_t strangers = 0, end, next;
	int rc = sc_tier_list(v->log, &tiers, v->err);

	if (rc == 0)
		rc = sc_journal_list(v->log, &names, &strangers, v->err);
	if (rc == 0)
		rc = sc_index_now(v->log, &state, v->err);
	v->proof.orphans = strangers + tiers.strangers;
	for (size_t i = 0; rc == 0 && i < tiers.count; i++) {
		const struct sc_tier_name *n = &tiers.items[i];
		char path[PATH_MAX];
		struct sc_spot spot;

		rc = sc_find_spot(v->log, n->first, &spot, v->err);
		sc_tier_path(v->log, n->first, n->last, path);
		if (rc >= 0 &&
		    (rc == 0 || !spot.sealed || spot.segment.first != n->first ||
		     spot.segment.last != n->last) &&
		    access(path, F_OK) == 0)
			v->proof.orphans++;
		rc = rc < 0 ? rc : 0;
	}
	for (size_t i = 0; rc == 0 && i < names.count && names.items[i] < state.journal; i++) {
		char path[PATH_MAX];

		sc_journal_path(v->log, names.items[i], path);
		rc = sc_find_journal(v->log, &state, names.items[i], &end, &next, v->err);
		if (rc == SC_E_NOLOG) {
			v->proof.orphans += access(path, F_OK) == 0;
			rc = 0;
		}
	}
	sc_tier_list_done(&tiers);
	sc_journal_list_done(&names);
	return rc;
}

void sc_log_proof_hash(const XXH3_state_t *all, struct sc_log_proof *proof)
{
	struct sc_hash hash = sc_hash_digest(all);

	sc_hash_text(&hash, proof->hash);
}

static int prove(const char *path, uint64_t from, uint64_t to, unsigned flags, XXH3_state_t *all,
		 struct sc_log_proof *ret_proof, struct sc_err *err)
{
	struct verify v = { .flags = flags, .to = to, .hash = all, .err = err };
	int rc = sc_log_open(path, SC_LOG_READ, &v.log, err);

	if (rc < 0)
		return rc;
	rc = sc_index_now(v.log, &v.state, err);
	if (rc == 0 && (flags & STRICT) && from < v.state.floor) {
		rc = sc_err_set(err, SC_E_REFUSED, "cannot verify", "offset %llu is no longer held",
				(unsigned long long)from);
		sc_log_err(v.log, err);
	}
	if (rc == 0 && !from && to == UINT64_MAX)
		sc_meter_expect(0, v.state.bytes - v.state.floor_bytes);
	v.first = v.from = from < v.state.floor ? v.state.floor : from;
	if (rc == 0)
		rc = check_files(&v, from);
	if (rc == 0)
		rc = count_orphans(&v);
	if (rc == 0)
		*ret_proof = v.proof;
	rc = sc_log_or_gone(v.log, rc, err);
	sc_log_close(v.log);
	return rc;
}

int sc_log_prove(const char *path, uint64_t from, uint64_t end, XXH3_state_t *all,
		 struct sc_log_proof *proof, struct sc_err *err)
{
	struct sc_log_proof part;
	int rc = prove(path, from, end - 1, STRICT, all, &part, err);

	if (rc < 0)
		return rc;
	proof->rows += part.rows;
	proof->bytes += part.bytes;
	proof->blocks += part.blocks;
	proof->segments += part.segments;
	proof->journals += part.journals;
	proof->orphans += part.orphans;
	if (part.rows) {
		proof->first = proof->first ? proof->first : part.first;
		proof->last = part.last;
	}
	return 0;
}

static int prove_alone(const char *path, uint64_t from, uint64_t to, unsigned flags,
		       struct sc_log_proof *ret_proof, struct sc_err *err)
{
	XXH3_state_t *all = XXH3_createState();
	struct sc_log_proof proof;
	int rc;

	if (!all)
		return sc_err_nomem(err, "cannot verify");
	XXH3_128bits_reset(all);
	rc = prove(path, from, to ? to : UINT64_MAX, flags, all, &proof, err);
	if (rc == 0) {
		sc_log_proof_hash(all, &proof);
		*ret_proof = proof;
	}
	XXH3_freeState(all);
	return rc;
}

int sc_log_verify(const char *path, uint64_t from, uint64_t to, struct sc_log_proof *ret_proof,
		  struct sc_err *err)
{
	return prove_alone(path, from, to, 0, ret_proof, err);
}

int sc_log_verify_cached(const char *path, uint64_t from, uint64_t to,
			 struct sc_log_proof *ret_proof, struct sc_err *err)
{
	return prove_alone(path, from, to, CACHED, ret_proof, err);
}

void sc_log_proof_write(FILE *out, const char *name, const struct sc_log_proof *p, bool json,
			bool orphans)
{
	struct sc_jsonw w = sc_jsonw_file(out);

	if (!json) {
		fprintf(out, "%s %llu-%llu %llu rows %llu bytes%s%s\n", p->hash,
			(unsigned long long)p->first, (unsigned long long)p->last,
			(unsigned long long)p->rows, (unsigned long long)p->bytes, name ? " " : "",
			name ? name : "");
		return;
	}
	sc_jsonw_object(&w, NULL);
	if (name)
		sc_jsonw_str(&w, "name", name);
	sc_jsonw_str(&w, "hash", p->hash);
	sc_jsonw_u64(&w, "rows", p->rows);
	sc_jsonw_u64(&w, "bytes", p->bytes);
	sc_jsonw_u64(&w, "first", p->first);
	sc_jsonw_u64(&w, "last", p->last);
	sc_jsonw_u64(&w, "blocks", p->blocks);
	if (orphans)
		sc_jsonw_u64(&w, "orphans", p->orphans);
	sc_jsonw_finish_line(&w);
}
