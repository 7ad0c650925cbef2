/* source.c: named sources and producers: what a commit moved besides its rows. */
#include <stdlib.h>

#include "base/file.h"
#include "base/search.h"
#include "log/log_internal.h"
#include "log/mount.h"

#define ATTEMPTS 16 /* a seal may remove the journal */

/*
 * Without an index: the anchor of the journal in use holds all sources, producers and notes, its
 * blocks what they moved since.
 */
struct facts {
	struct sc_bytes exts; /* of those blocks */
	struct sc_ext
		*items; /* the last of each name, sorted as in the index; they point into EXTS */
	size_t count, cap;
};

static void facts_done(struct facts *facts)
{
	sc_bytes_done(&facts->exts);
	free(facts->items);
}

static struct sc_span name_of(const struct sc_ext *ext)
{
	return ext->kind == SC_EXT_NOTE ? ext->note.name : ext->name;
}

static int compare_name(const struct sc_ext *ext, struct sc_span name)
{
	const struct sc_span its = name_of(ext);

	return sc_span_compare(&its, &name);
}

/* Is there a fact of that NAME? *RET_AT is where it is, or would be. */
static bool find_fact(const struct facts *facts, struct sc_span name, size_t *ret_at)
{
	const size_t at = SC_SEARCH(i, facts->count, compare_name(&facts->items[i], name) >= 0);

	*ret_at = at;
	return at < facts->count && compare_name(&facts->items[at], name) == 0;
}

static int learn(struct facts *facts, const struct sc_ext *ext)
{
	size_t at;

	if (!find_fact(facts, name_of(ext), &at)) {
		if (SC_ARRAY_RESERVE(facts->items, facts->cap, facts->count + 1) < 0)
			return SC_E_NOMEM;
		memmove(facts->items + at + 1, facts->items + at,
			(facts->count - at) * sizeof(*ext));
		facts->count++;
	}
	facts->items[at] = *ext;
	return 0;
}

static int read_exts(struct sc_log *log, const struct sc_state *state, struct sc_bytes *exts,
		     struct sc_err *err)
{
	uint64_t last_good = state->journal - 1;
	struct sc_block block;
	struct sc_walk walk;
	const char *data;
	int rc = sc_walk_open(&walk, log, state->journal, 0, state->end, 256u << 10, err);

	sc_bytes_clear(exts);
	while (rc >= 0 && (rc = sc_walk_next(&walk, SC_WALK_CHECK, &block, &data, err)) == 1) {
		last_good = block.last;
		if (sc_bytes_put(exts, data + SC_BLOCK_HEAD, block.ext_len) < 0)
			rc = sc_err_nomem(err, "cannot list the sources");
	}
	if (rc == SC_E_DATA)
		rc = sc_walk_damage(log, state->journal, walk.pos, last_good, err);
	sc_walk_close(&walk);
	return rc;
}

/* The facts of one KIND. The caller releases FACTS, also after a failure. */
static int learn_all(struct sc_log *log, int kind, struct facts *facts, struct sc_err *err)
{
	struct sc_state state;
	struct sc_span rest;
	struct sc_ext ext;
	int rc = SC_E_NOLOG;

	*facts = (struct facts){ .exts.max = SIZE_MAX / 2 };
	for (int i = 0; i < ATTEMPTS && rc == SC_E_NOLOG; i++) {
		rc = sc_index_now(log, &state, err);
		if (rc == 0)
			rc = read_exts(log, &state, &facts->exts, err);
	}
	rc = sc_mount_or_stale(log, rc, err);
	if ((rc == SC_E_DATA || rc == SC_E_NOLOG) && !sc_log_shares_index(log)) {
		/* No recovery has replaced the damaged journal, so find what one would keep. */
		sc_bytes_clear(&facts->exts);
		rc = sc_recover(log, &(struct sc_recovery){ .exts = &facts->exts }, err);
	}
	rest = sc_bytes_span(&facts->exts);
	while (rc == 0 && sc_ext_next(&rest, &ext))
		if (ext.kind == kind && name_of(&ext).len && learn(facts, &ext) < 0)
			rc = sc_err_nomem(err, "cannot list the sources");
	return rc;
}

static int each_from_files(struct sc_log *log,
			   int (*each)(void *arg, struct sc_span name, uint64_t offset), void *arg,
			   struct sc_err *err)
{
	struct facts facts;
	int rc = learn_all(log, SC_EXT_SOURCE, &facts, err);

	for (size_t i = 0; rc == 0 && i < facts.count; i++)
		rc = each(arg, facts.items[i].name, facts.items[i].source_offset);
	facts_done(&facts);
	return rc;
}

static int notes_from_files(struct sc_log *log, sc_note_fn *each, void *arg, struct sc_err *err)
{
	struct facts facts;
	int rc = learn_all(log, SC_EXT_NOTE, &facts, err);

	for (size_t i = 0; rc >= 0 && i < facts.count; i++)
		if (facts.items[i].note.value.len)
			rc = each(arg, &facts.items[i].note, err);
	facts_done(&facts);
	return rc < 0 ? rc : 0;
}

/* 1, 0. */
static int producer_from_files(struct sc_log *log, struct sc_span name,
			       struct sc_producer *ret_producer, struct sc_err *err)
{
	struct facts facts;
	int rc = learn_all(log, SC_EXT_PRODUCER, &facts, err);
	size_t at;

	if (rc == 0 && find_fact(&facts, name, &at)) {
		*ret_producer = facts.items[at].producer;
		rc = 1;
	}
	facts_done(&facts);
	return rc;
}

struct each_source {
	int (*each)(void *arg, struct sc_span name, uint64_t offset);
	void *arg;
};

static int call_each(void *arg, struct sc_span name, const void *value, struct sc_err *err)
{
	const struct each_source *e = arg;
	uint64_t offset;

	(void)err;
	memcpy(&offset, value, sizeof(offset));
	return e->each(e->arg, name, offset);
}

int sc_log_sources(struct sc_log *log, int (*each)(void *arg, struct sc_span name, uint64_t offset),
		   void *arg, struct sc_err *err)
{
	struct each_source e = { each, arg };
	struct sc_kv_txn *txn = NULL;
	struct sc_state state;
	int rc = sc_index_now(log, &state, err); /* opens a new index if ours was replaced */

	if (rc < 0)
		return rc;
	if (!log->kv)
		return each_from_files(log, each, arg, err);
	rc = sc_kv_read(log->kv, &txn, err);
	if (rc < 0)
		return rc;
	rc = sc_index_each(txn, SC_T_SOURCES, sizeof(uint64_t), call_each, &e, err);
	sc_kv_abort(&txn);
	return rc;
}

struct wanted {
	struct sc_span name;
	uint64_t offset;
	bool found;
};

static int match(void *arg, struct sc_span name, uint64_t offset)
{
	struct wanted *w = arg;

	if (name.len == w->name.len && !memcmp(name.data, w->name.data, name.len)) {
		w->offset = offset;
		w->found = true;
	}
	return 0;
}

int sc_log_source(struct sc_log *log, struct sc_span name, uint64_t *ret_offset, struct sc_err *err)
{
	struct wanted w = { name, 0, false };
	int rc = sc_log_sources(log, match, &w, err);

	if (rc < 0)
		return rc;
	if (w.found)
		*ret_offset = w.offset;
	return w.found;
}

int sc_log_producer(struct sc_log *log, struct sc_span name, struct sc_log_produced *ret_produced,
		    struct sc_err *err)
{
	struct sc_kv_txn *txn = NULL;
	struct sc_producer producer = { .epoch = 0 };
	struct sc_state state;
	int rc = sc_index_now(log, &state, err); /* opens a new index if ours was replaced */

	if (rc < 0)
		return rc;
	if (!log->kv)
		rc = producer_from_files(log, name, &producer, err);
	else if ((rc = sc_kv_read(log->kv, &txn, err)) == 0)
		rc = sc_index_get(txn, SC_T_PRODUCERS, name, &producer, sizeof(producer), err);
	if (rc == 1)
		*ret_produced = (struct sc_log_produced){ producer.epoch, producer.seq_first,
							  producer.seq_last, producer.last };
	sc_kv_abort(&txn);
	return rc;
}

int sc_log_notes(struct sc_log *log, sc_note_fn *each, void *arg, struct sc_err *err)
{
	struct sc_kv_txn *txn = NULL;
	struct sc_state state;
	int rc = sc_index_now(log, &state, err); /* opens a new index if ours was replaced */

	if (rc < 0 || !log->kv)
		return rc < 0 ? rc : notes_from_files(log, each, arg, err);
	rc = sc_kv_read(log->kv, &txn, err);
	if (rc == 0)
		rc = sc_index_each_note(txn, each, arg, err);
	sc_kv_abort(&txn);
	return rc;
}

int sc_log_facts(struct sc_log *log, struct sc_bytes *out, struct sc_log_point *ret_end,
		 struct sc_err *err)
{
	struct sc_kv_txn *txn = NULL;
	struct sc_state state;
	int rc = sc_index_begin(log, &txn, &state, err);

	if (rc < 0)
		return rc;
	*ret_end = sc_state_end(&state);
	rc = sc_source_checkpoint(txn, out, err);
	sc_index_abort(log, &txn);
	return rc;
}
