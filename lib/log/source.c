/* source.c: named sources and producers: what a commit moved besides its rows. */
#include <stdlib.h>

#include "base/file.h"
#include "log/log_internal.h"

/*
 * Without an index: the anchor of the journal in use holds all sources, its blocks what they
 * moved since.
 */
struct facts {
	struct {
		uint64_t offset;
		size_t len;
		char name[SC_NAME_MAX];
	} * items;
	size_t count, cap;
};

static int learn(struct facts *facts, const struct sc_ext *ext, struct sc_err *err)
{
	size_t i = 0;

	while (i < facts->count && !(facts->items[i].len == ext->name.len &&
				     !memcmp(facts->items[i].name, ext->name.data, ext->name.len)))
		i++;
	if (SC_ARRAY_RESERVE(facts->items, facts->cap, i + 1) < 0)
		return sc_err_nomem(err, "cannot list the sources");
	if (i == facts->count)
		facts->count++;
	facts->items[i].offset = ext->source_offset;
	facts->items[i].len = ext->name.len;
	memcpy(facts->items[i].name, ext->name.data, ext->name.len);
	return 0;
}

static int learn_all(struct sc_log *log, struct facts *facts, struct sc_err *err)
{
	struct sc_state state;
	struct sc_block block;
	struct sc_walk walk;
	const char *data;
	int rc = sc_index_now(log, &state, err);

	if (rc == 0)
		rc = sc_walk_open(&walk, log, state.journal, 0, state.end, 256u << 10, err);
	if (rc < 0)
		return rc;
	while ((rc = sc_walk_next(&walk, SC_WALK_CHECK, &block, &data, err)) == 1) {
		struct sc_span exts = sc_block_exts(&block, data);
		struct sc_ext ext;

		while (rc == 1 && sc_ext_next(&exts, &ext))
			if (ext.kind == SC_EXT_SOURCE && ext.name.len &&
			    learn(facts, &ext, err) < 0)
				rc = SC_E_NOMEM;
		if (rc < 0)
			break;
	}
	if (rc == SC_E_DATA)
		rc = sc_walk_damage(log, state.journal, walk.pos, 0, err);
	sc_walk_close(&walk);
	return rc;
}

static int each_from_files(struct sc_log *log,
			   int (*each)(void *arg, struct sc_span name, uint64_t offset), void *arg,
			   struct sc_err *err)
{
	struct facts facts = { NULL, 0, 0 };
	int rc = learn_all(log, &facts, err);

	for (size_t i = 0; rc == 0 && i < facts.count; i++)
		rc = each(arg, sc_span(facts.items[i].name, facts.items[i].len),
			  facts.items[i].offset);
	free(facts.items);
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
	struct sc_producer producer;
	struct sc_state state;
	int rc = sc_index_now(log, &state, err); /* opens a new index if ours was replaced */

	if (rc < 0)
		return rc;
	if (!log->kv) {
		sc_err_set(err, SC_E_BUSY, "cannot look up a producer in",
			   "its index cannot be opened");
		return sc_log_err(log, err);
	}
	rc = sc_kv_read(log->kv, &txn, err);
	if (rc < 0)
		return rc;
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
		return rc < 0 ? rc : 0;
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
