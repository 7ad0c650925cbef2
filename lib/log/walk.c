/*
 * walk.c: the blocks of one journal in order, read in chunks with pread: a file that is cut short
 * under us is an error then, where a mapping would be a signal.
 */
#include <errno.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/file.h"
#include "log/log_internal.h"

#define SECTOR_BYTES 4096

void sc_walk_init(struct sc_walk *w)
{
	memset(w, 0, sizeof(*w));
	w->fd = -1;
}

void sc_walk_start(struct sc_walk *w, const struct sc_log *log, uint64_t journal, int fd,
		   uint64_t pos, uint64_t limit, size_t chunk)
{
	w->log = log;
	w->journal = journal;
	w->fd = fd;
	w->pos = pos;
	w->limit = limit;
	w->chunk = chunk;
	w->at = pos;
	w->len = 0;
}

int sc_walk_open(struct sc_walk *w, const struct sc_log *log, uint64_t journal, uint64_t pos,
		 uint64_t limit, size_t chunk, struct sc_err *err)
{
	sc_walk_init(w);
	sc_walk_start(w, log, journal, -1, pos, limit, chunk);
	return sc_journal_open(log, journal, false, &w->fd, err);
}

void sc_walk_close(struct sc_walk *w)
{
	sc_close(&w->fd);
	sc_walk_done(w);
}

void sc_walk_done(struct sc_walk *w)
{
	free(w->buf);
	sc_walk_init(w);
}

/* Reads up to WANT bytes at w->pos, one sector at a time. It stops at a bad one after NEED bytes. */
static int read_sectors(struct sc_walk *w, size_t need, size_t want, size_t *ret_got,
			struct sc_err *err)
{
	struct stat st;
	size_t done = 0, got = 1;

	if (fstat(w->fd, &st) < 0)
		return sc_err_sys(err, SC_E_IO, errno, "cannot read");
	want = MIN(want, MAX((uint64_t)st.st_size, w->pos) - w->pos);
	for (; done < want && got; done += got) {
		const uint64_t at = w->pos + done;
		const size_t len = MIN(want - done, SECTOR_BYTES - at % SECTOR_BYTES);
		int rc = sc_pread_all(w->fd, w->buf + done, len, (off_t)at, &got, "", err);

		if (rc == 0)
			continue;
		if (!sc_err_is_bad_sector(err))
			return rc;
		if (done >= need)
			break;
		memset(w->buf + done, 0, len);
		got = len;
		w->met_bad_sector = true;
	}
	*ret_got = done;
	return 0;
}

/* NEED bytes at w->pos: *ret_data, or SC_E_DATA when the file or the limit ends before. */
static int ensure(struct sc_walk *w, size_t need, const char **ret_data, struct sc_err *err)
{
	size_t want = need > w->chunk ? need : w->chunk, got = 0;
	char path[PATH_MAX];
	struct sc_err why;
	int rc;

	if (need > w->limit - w->pos)
		return SC_E_DATA;
	if (w->pos >= w->at && w->pos - w->at <= w->len && w->len - (w->pos - w->at) >= need) {
		*ret_data = w->buf + (w->pos - w->at);
		return 0;
	}
	/* After a large block, the chunk would end inside the next one, which is then read again. */
	if (need > w->chunk / 4)
		want = MIN(want, need + SC_BLOCK_HEAD);
	if (want > w->limit - w->pos)
		want = w->limit - w->pos;
	if (want > w->cap) {
		size_t cap = want > w->chunk ? want : w->chunk;
		char *buf = sc_malloc(cap);

		if (!buf)
			return sc_err_nomem(err, "cannot read the log");
		free(w->buf);
		w->buf = buf;
		w->cap = cap;
	}
	w->len = 0;
	w->at = w->pos;
	rc = sc_pread_all(w->fd, w->buf, want, (off_t)w->pos, &got, "", &why);
	if (rc < 0 && sc_err_is_bad_sector(&why))
		rc = read_sectors(w, need, want, &got, &why);
	if (rc < 0) {
		if (err)
			*err = why;
		sc_journal_path(w->log, w->journal, path);
		sc_err_on(err, "journal", path);
		return rc;
	}
	w->len = got;
	if (got < need)
		return SC_E_DATA;
	*ret_data = w->buf;
	return 0;
}

int sc_walk_next(struct sc_walk *w, enum sc_walk_how how, struct sc_block *ret_block,
		 const char **ret_data, struct sc_err *err)
{
	struct sc_block block;
	const char *data;
	int rc;

	if (w->pos >= w->limit)
		return 0;
	rc = ensure(w, SC_BLOCK_HEAD, &data, err);
	if (rc < 0)
		return rc;
	if (!sc_block_parse(data, &block) || sc_block_size(&block) > w->limit - w->pos)
		return SC_E_DATA;
	if (how == SC_WALK_CHECK) {
		rc = ensure(w, sc_block_size(&block), &data, err);
		if (rc < 0)
			return rc;
		if (!sc_block_check(data, &block))
			return SC_E_DATA;
		*ret_data = data;
	}
	*ret_block = block;
	w->pos += sc_block_size(&block);
	return 1;
}

int sc_walk_anchor(struct sc_walk *w, const struct sc_log *log, uint64_t journal,
		   struct sc_block *ret_block, struct sc_anchor *ret_anchor,
		   struct sc_span *ret_exts, struct sc_err *err)
{
	const char *data = NULL;
	struct sc_ext ext;
	int rc = sc_walk_open(w, log, journal, 0, SC_BLOCK_HEAD + SC_BLOCK_EXT_MAX, 4096, err);

	if (rc == 0)
		rc = sc_walk_next(w, SC_WALK_CHECK, ret_block, &data, err);
	if (rc != 1)
		return rc == SC_E_DATA ? 0 : rc;
	*ret_exts = sc_block_exts(ret_block, data);
	if (!sc_ext_next(ret_exts, &ext) || ext.kind != SC_EXT_ANCHOR)
		return 0;
	*ret_anchor = ext.anchor;
	return 1;
}

bool sc_walk_ends_unreadable(const struct sc_log *log, uint64_t journal, uint64_t pos)
{
	struct sc_walk walk;
	struct sc_block block;
	const char *data;
	bool is_unreadable;

	if (sc_walk_open(&walk, log, journal, pos, INT64_MAX, SC_BLOCK_HEAD, NULL) < 0)
		return false;
	while (sc_walk_next(&walk, SC_WALK_CHECK, &block, &data, NULL) == 1)
		;
	is_unreadable = walk.met_bad_sector;
	sc_walk_close(&walk);
	return is_unreadable;
}

int sc_walk_resync(struct sc_walk *w, struct sc_block *ret_block, struct sc_err *err)
{
	const char *data, *hit;
	int rc;

	for (w->pos++;
	     w->pos < w->limit && (rc = ensure(w, SC_BLOCK_HEAD, &data, err)) != SC_E_DATA;
	     w->pos++) {
		size_t len = w->len - (size_t)(w->pos - w->at);
		uint64_t at;

		if (rc < 0)
			return rc;
		hit = memmem(data, len, sc_block_magic, SC_BLOCK_MAGIC_LEN);
		if (!hit) {
			w->pos += len - SC_BLOCK_MAGIC_LEN; /* the rest may be the start of one */
			continue;
		}
		at = w->pos += (uint64_t)(hit - data);
		rc = sc_walk_next(w, SC_WALK_CHECK, ret_block, &data, err);
		w->pos = at;
		if (rc == 1 ? ret_block->rows > 0 : rc != SC_E_DATA)
			return rc;
	}
	w->pos = w->limit;
	return 0;
}

/* Moves W to the next intact block of the commit LEAST or a later one. 1, 0. */
static int find_commit(struct sc_walk *w, uint64_t least, uint64_t from, uint64_t below,
		       struct sc_block *ret_block, struct sc_err *err)
{
	int rc;

	while ((rc = sc_walk_resync(w, ret_block, err)) == 1 &&
	       (ret_block->commit < least || ret_block->first < from || ret_block->last >= below))
		;
	return rc;
}

int sc_walk_end(const struct sc_log *log, uint64_t journal, uint64_t below, struct sc_state *state,
		uint64_t *beyond, struct sc_err *err)
{
	/* A commit is written only after the previous one, or the anchor, was synced. */
	uint64_t proof = state->end ? state->commit + 2 : 0;
	bool chained = state->end != 0, damaged = false;
	struct sc_hash hash = state->hash;
	struct sc_walk walk;
	struct sc_block block;
	const char *data;
	int rc = sc_walk_open(&walk, log, journal, state->end, INT64_MAX, SC_BLOCK_BODY_MAX, err);

	while (rc >= 0) {
		rc = sc_walk_next(&walk, SC_WALK_CHECK, &block, &data, err);
		if (rc == 1 && damaged && beyond)
			*beyond = MAX(*beyond, block.last + 1);
		if (rc == 1 && (!chained || sc_hash_same(&block.prev, &hash)) &&
		    block.last < below) {
			chained = true;
			hash = block.hash;
			if (block.more)
				continue;
			state->end = walk.pos;
			state->next = block.last + 1;
			proof = block.commit + 2;
			continue;
		}
		if (rc < 0 && rc != SC_E_DATA)
			break;
		if (rc == 1)
			walk.pos -= sc_block_size(&block) + 1; /* it may itself be the proof */
		rc = find_commit(&walk, proof, state->next, below, &block, err);
		if (rc != 1)
			break;
		damaged = true;
		chained = false;
		state->end = walk.pos;
		state->next = block.first;
		proof = block.commit + 1;
	}
	sc_walk_close(&walk);
	return rc < 0 ? rc : 0;
}

/*
 * Adds the lost rows that end at POS, before the offset and commit of NEXT. The estimate is exact if
 * their offsets have no gap, and their blocks have extensions of the same size as NEXT.
 */
static void add_lost(struct sc_measure *m, uint64_t pos, const struct sc_block *next)
{
	const uint64_t head = SC_BLOCK_HEAD + (uint64_t)next->ext_len, size = pos - m->at.end;
	uint64_t rows = next->first - m->at.next, blocks = howmany(size, head + SC_BLOCK_BODY_MAX);

	if (next->first <= m->at.next)
		return;
	if (m->at.end && next->commit > m->at.commit)
		blocks = MAX(blocks, next->commit - m->at.commit - 1);
	if (!m->lost_to) {
		m->lost_from = m->at.rows;
		m->first = m->at.next;
		m->last = next->first - 1;
	}
	m->at.rows += size ? MIN(rows, howmany(size, SC_SHORTEST_LINE)) : rows;
	m->at.bytes += size - MIN(size, blocks * head);
	m->at.next = next->first;
	m->at.last = next->first - 1;
	m->lost_to = m->at.rows;
}

static int add_intact(struct sc_measure *m, uint64_t end, const struct sc_block *block,
		      const char *data, struct sc_err *err)
{
	m->at.end = end;
	m->at.next = block->last + 1;
	m->at.last = block->rows ? block->last : m->at.last;
	m->at.rows += block->rows;
	m->at.bytes += block->body_len;
	m->at.commit = block->commit;
	m->at.hash = block->hash;
	m->at.last_us = block->appended_us;
	if (m->exts && sc_bytes_put(m->exts, data + SC_BLOCK_HEAD, block->ext_len) < 0)
		return sc_err_nomem(err, "cannot read the log");
	return 0;
}

int sc_walk_measure(const struct sc_log *log, uint64_t journal, const struct sc_bounds *bounds,
		    struct sc_measure *m, struct sc_err *err)
{
	struct sc_walk walk;
	struct sc_block block;
	const char *data;
	int rc = sc_walk_open(&walk, log, journal, m->at.end, bounds->end, SC_BLOCK_BODY_MAX, err);

	while (rc >= 0 && walk.pos < bounds->end) {
		rc = sc_walk_next(&walk, SC_WALK_CHECK, &block, &data, err);
		if (rc == 1)
			rc = add_intact(m, walk.pos, &block, data, err);
		else if (rc == SC_E_DATA && (rc = sc_walk_resync(&walk, &block, err)) == 1)
			add_lost(m, walk.pos, &block);
	}
	sc_walk_close(&walk);
	if (rc >= 0 && (m->at.end < bounds->end || !bounds->joined))
		add_lost(m, MAX(bounds->end, m->at.end),
			 &(struct sc_block){ .first = bounds->next.offset });
	return rc < 0 ? rc : 0;
}

int sc_walk_damage(const struct sc_log *log, uint64_t journal, uint64_t pos, uint64_t last_good,
		   struct sc_err *err)
{
	char path[PATH_MAX];

	sc_journal_path(log, journal, path);
	sc_err_set(err, SC_E_DATA, "cannot read",
		   "the block at byte %llu is damaged or missing; the last good offset is %llu",
		   (unsigned long long)pos, (unsigned long long)last_good);
	sc_hole_advise(log, sc_log_corrupt(err, "journal", path, pos, last_good), err);
	return sc_log_or_gone(log, SC_E_DATA, err);
}
