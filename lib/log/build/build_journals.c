/*
 * log/build/build_journals.c: journals from their blocks.
 *
 * The files get the names and bytes that they had in the other copy, up to the last block.
 */
#include <fcntl.h>

#include "base/file.h"
#include "log/blocks.h"
#include "log/build/build_internal.h"

#define SCRATCH "restore.mdb"

static void remove_scratch(struct sc_build *b)
{
	char path[PATH_MAX];

	sc_log_file(&b->log, path, SCRATCH);
	sc_sys_unlink(path);
	sc_log_file(&b->log, path, SCRATCH "-lock");
	sc_sys_unlink(path);
}

void sc_build_close_journals(struct sc_build *b)
{
	sc_close(&b->journal_fd);
	if (!b->kv)
		return;
	sc_kv_abort(&b->txn);
	sc_kv_close(b->kv);
	b->kv = NULL;
	remove_scratch(b);
}

static int apply_exts(struct sc_build *b, struct sc_span exts, struct sc_err *err)
{
	struct sc_settings *settings = &b->log.settings;
	struct sc_ext ext;
	int rc = 0;

	while (rc == 0 && sc_ext_next(&exts, &ext)) {
		if (ext.kind == SC_EXT_SCHEMA &&
		    ext.schema.version > sc_settings_schema(settings).version)
			rc = sc_settings_add(settings, &ext.schema, err);
		if (rc == 0)
			rc = sc_source_apply(b->txn, &ext, err);
	}
	return rc;
}

int sc_build_old_journals(struct sc_build *b, struct sc_ranges *rows, struct sc_err *err)
{
	struct sc_names names = { NULL, 0 };
	int rc = sc_journal_list(&b->log, &names, NULL, err);

	for (size_t i = 0; rc == 0 && i < names.count; i++) {
		struct sc_state end = { .next = names.items[i] };

		rc = sc_walk_end(&b->log, names.items[i], UINT64_MAX, &end, NULL, err);
		if (rc == 0 && end.next > names.items[i])
			rc = sc_ranges_add(rows, names.items[i], end.next, err);
	}
	sc_journal_list_done(&names);
	return rc;
}

/* Writing the journals of an interrupted build again is faster than verifying them. */
int sc_build_begin_journals(struct sc_build *b, struct sc_span facts, struct sc_err *err)
{
	struct sc_names names = { NULL, 0 };
	char path[PATH_MAX];
	int rc = sc_journal_list(&b->log, &names, NULL, err);

	sc_build_close_journals(b);
	for (size_t i = 0; rc == 0 && i < names.count; i++)
		rc = sc_journal_remove(&b->log, names.items[i], err);
	sc_journal_list_done(&names);
	remove_scratch(b);
	sc_log_file(&b->log, path, SCRATCH);
	if (rc == 0)
		rc = sc_index_open_kv(path, &b->kv, err);
	if (rc == 0)
		rc = sc_kv_write(b->kv, &b->txn, err);
	return rc < 0 ? rc : apply_exts(b, facts, err);
}

static int sync_journal(struct sc_build *b, struct sc_err *err)
{
	char path[PATH_MAX];

	sc_journal_path(&b->log, b->state.journal, path);
	if (b->journal_fd < 0 ||
	    (sc_sys_fsync(b->journal_fd) == 0 && sc_close(&b->journal_fd) == 0))
		return 0;
	return sc_log_sys_err(err, SC_E_IO, "cannot sync", "journal", path);
}

static int misfit(const struct sc_build *b, const char *origin, const char *what,
		  struct sc_err *err)
{
	sc_err_set(err, SC_E_DATA, b->tried, "%s; the last good offset is %llu", what,
		   (unsigned long long)b->state.last);
	sc_err_on(err, "file", origin);
	sc_err_field_str(err, "file", origin);
	sc_err_field_u64(err, "last_good", b->state.last);
	return SC_E_DATA;
}

static int begin_journal(struct sc_build *b, const struct sc_block *block, const char *data,
			 const char *origin, struct sc_err *err)
{
	struct sc_span exts = sc_block_exts(block, data);
	struct sc_state *s = &b->state;
	char path[PATH_MAX];
	struct sc_ext ext;
	int rc;

	if (!sc_ext_next(&exts, &ext) || ext.kind != SC_EXT_ANCHOR)
		return misfit(b, origin, "an empty block is not an anchor", err);
	if (!sc_span_is(ext.anchor.stream_id, b->log.settings.stream_id))
		return misfit(b, origin,
			      "it belongs to another stream, according to the archive's log.json",
			      err);
	if (s->commit && (ext.anchor.rows != s->rows || ext.anchor.bytes != s->bytes))
		return misfit(b, origin,
			      "its counters do not continue those of the preceding object", err);
	rc = sync_journal(b, err);
	if (rc < 0)
		return rc;
	if (!b->chained)
		b->floor = (struct sc_floor){ block->first, ext.anchor.rows, ext.anchor.bytes };
	s->rows = ext.anchor.rows;
	s->bytes = ext.anchor.bytes;
	s->journal = s->next = block->first;
	s->end = 0;
	sc_journal_path(&b->log, s->journal, path);
	b->journal_fd = sc_log_open_file(&b->log, path, O_RDWR | O_TRUNC);
	if (b->journal_fd < 0)
		return sc_log_sys_err(err, SC_E_IO, "cannot create", "journal", path);
	return apply_exts(b, exts, err);
}

bool sc_build_follows(const struct sc_build *b, const struct sc_block *block)
{
	if (!b->chained)
		return block->rows == 0;
	return sc_hash_same(&block->prev, &b->state.hash) ||
	       sc_blocks_restarts_at(b->log.settings.stream_id, block, b->state.next);
}

int sc_build_add_block(struct sc_build *b, const struct sc_block *block, const char *data,
		       const char *origin, struct sc_err *err)
{
	struct sc_state *s = &b->state;
	char path[PATH_MAX];
	int rc;

	if (!block->rows)
		rc = begin_journal(b, block, data, origin, err);
	else if (b->journal_fd < 0)
		rc = misfit(b, origin, "the beginning of its journal is missing", err);
	else
		rc = apply_exts(b, sc_block_exts(block, data), err);
	sc_journal_path(&b->log, s->journal, path);
	if (rc == 0)
		rc = sc_pwrite_all(b->journal_fd, data, sc_block_size(block), (off_t)s->end, path,
				   err);
	if (rc < 0)
		return rc;
	if (block->rows) {
		s->last = block->last;
		s->next = block->last + 1;
	}
	s->rows += block->rows;
	s->bytes += block->body_len;
	s->end += sc_block_size(block);
	s->hash = block->hash;
	s->commit = block->commit;
	s->last_us = block->appended_us;
	b->chained = true;
	return 0;
}

int sc_build_lost_end(struct sc_build *b, struct sc_log *from, struct sc_err *err)
{
	struct sc_bytes exts = { .max = SIZE_MAX / 2 };
	struct sc_recovery found = { .exts = &exts };
	int rc = sc_recover(from, &found, err);

	if (rc == 0)
		rc = apply_exts(b, sc_bytes_span(&exts), err);
	if (rc == 0)
		rc = sync_journal(b, err);
	sc_bytes_done(&exts);
	b->state = found.state;
	b->lost_end = true;
	return rc;
}

int sc_build_end_journals(struct sc_build *b, uint64_t next, struct sc_err *err)
{
	int rc = sync_journal(b, err);

	sc_bytes_done(&b->facts);
	sc_bytes_init(&b->facts, SC_BLOCK_EXT_MAX);
	if (rc == 0)
		rc = sc_source_checkpoint(b->txn, &b->facts, err);
	sc_build_close_journals(b);
	b->state.next = next;
	if (b->lost_end) /* an anchor that names the last journal would hide the loss between them */
		b->state.journal = b->state.end = 0;
	if (rc == 0 && next != b->state.journal)
		rc = sc_journal_begin(&b->log, &b->state, sc_build_facts(b), err);
	sc_journal_close(&b->log);
	return rc;
}

struct sc_span sc_build_facts(const struct sc_build *b)
{
	return sc_bytes_span(&b->facts);
}
