/* seal_file.c: a segment being made: under a name of its own, then under the one that counts. */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "base/file.h"
#include "log/seal/seal_internal.h"
#include "log/seal/unsealed.h"

#define BACKLOG_MAX (UINT64_C(128) << 20) /* about three seconds of dense compression */

/*
 * Whether too many lines wait behind one segment's worth. The limit shrinks with the free space, so
 * that a backlog which fast compression would clear does not fill the disk. The fast level has about
 * eight times the speed of the default, and produces files up to a fifth larger.
 */
static bool is_behind(const struct sc_seal_file *file)
{
	uint64_t target = file->o->target ? file->o->target : SC_SEAL_TARGET, limit = BACKLOG_MAX;
	struct sc_log_state state;
	struct statvfs disk;

	if (fstatvfs(file->fd, &disk) == 0 && disk.f_blocks)
		limit = MIN(limit, (uint64_t)disk.f_bavail * disk.f_frsize);
	return sc_log_state(file->seal->log, &state, NULL) == 0 &&
	       sc_unsealed_bytes(&state) > target + limit;
}

/* The process that created sealed/ may have been killed, so the first segment's writer syncs that name. */
static int sync_before_first(struct sc_log *log, struct sc_err *err)
{
	struct sc_log_state state;

	if (sc_log_state(log, &state, NULL) == 0 && state.segments)
		return 0;
	return sc_sync_dir(log->path, err);
}

int sc_seal_file_begin(struct sc_seal_file *file, struct sc_seal *seal,
		       const struct sc_seal_options *o, struct sc_span schema, struct sc_err *err)
{
	struct sc_segment_begin begin = { .stream_id = seal->log->settings.stream_id,
					  .level = o->level };
	int rc = 0;

	*file = (struct sc_seal_file){ .seal = seal, .o = o, .fd = -1 };
	if (schema.len)
		rc = sc_schema_parse(schema, &file->schema, err);
	if (rc == 0)
		rc = sync_before_first(seal->log, err);
	if (rc < 0)
		return rc;
	sc_log_file(seal->log, file->path, SC_SEAL_TEMPORARY);
	file->fd = sc_log_open_file(seal->log, file->path, O_RDWR | O_TRUNC);
	if (file->fd < 0)
		return sc_log_sys_err(err, sc_log_denied_or(SC_E_IO), "cannot create", "file",
				      file->path);
	begin.fd = file->fd;
	begin.name = file->path;
	begin.schema = file->schema;
	if (!begin.level && is_behind(file))
		begin.level = SC_SEGMENT_LEVEL_FAST;
	return sc_segment_write_begin(&begin, &file->writer, err);
}

int sc_seal_file_add(struct sc_seal_file *file, const struct sc_run *run, struct sc_err *err)
{
	struct sc_run fixed = *run;
	int rc;

	fixed.appended_us = sc_log_time(file->seal->log, run->last, run->appended_us);
	rc = sc_segment_write_add(file->writer, &fixed, err);
	file->done += run->lines.len;
	if (rc == 0 && file->o->progress &&
	    !file->o->progress(file->o->arg, file->done, file->total))
		file->stopped = true;
	return rc;
}

int sc_seal_file_close(struct sc_seal_file *file, const struct sc_segment_tie *tie,
		       struct sc_segment_info *ret_info, struct sc_err *err)
{
	int rc = sc_segment_write_finish(file->writer, tie, ret_info, err);

	/* What was written is what will be read, before anything that it was made of goes. */
	return rc < 0 ? rc : sc_segment_verify_fd(file->fd, file->path, err);
}

int sc_seal_file_rename(struct sc_seal_file *file, const struct sc_sealed *sealed,
			struct sc_err *err)
{
	char path[PATH_MAX];

	sc_log_segment_path(file->seal->log, sealed, path);
	if (sc_sys_rename(file->path, path) < 0)
		return sc_log_sys_err(err, SC_E_IO, "cannot rename", "file", file->path);
	sc_close(&file->fd);
	return 0;
}

int sc_seal_file_finish(struct sc_seal_file *file, const struct sc_segment_tie *tie,
			struct sc_sealed *ret_sealed, struct sc_err *err)
{
	struct sc_segment_info info;
	int rc = sc_seal_file_close(file, tie, &info, err);

	if (rc < 0)
		return rc;
	sc_tier_note(&info, ret_sealed);
	rc = sc_seal_file_rename(file, ret_sealed, err);
	if (rc < 0)
		return rc;
	rc = sc_tier_sync(file->seal->log, err);
	if (rc < 0)
		sc_seal_file_discard(file->seal, ret_sealed);
	return rc;
}

void sc_seal_file_free(struct sc_seal_file *file)
{
	sc_segment_write_free(file->writer);
	sc_schema_free(file->schema);
	if (file->fd >= 0)
		sc_sys_unlink(file->path);
	sc_close(&file->fd);
}

int sc_seal_forget_journals(struct sc_kv_txn *txn, struct sc_state *state, uint64_t next,
			    struct sc_err *err)
{
	uint64_t count = 0;
	int rc = sc_index_near(txn, SC_T_JOURNALS, SC_AT_OR_BELOW, &next, NULL, 0, err);

	if (rc != 1)
		return rc;
	rc = sc_index_forget(txn, SC_T_BLOCKS, next, &count, err);
	if (rc == 0)
		rc = sc_index_forget(txn, SC_T_JOURNALS, next, &count, err);
	state->journals -= count;
	return rc;
}

int sc_seal_file_record(struct sc_kv_txn *txn, struct sc_state *state,
			const struct sc_sealed *sealed, struct sc_err *err)
{
	struct sc_sealed old;
	uint64_t key = sealed->last;
	int rc;

	while ((rc = sc_index_near(txn, SC_T_SEGMENTS, SC_AT_OR_BELOW, &key, &old, sizeof(old),
				   err)) == 1 &&
	       old.last >= sealed->first) {
		rc = sc_index_delete(txn, SC_T_SEGMENTS, sc_u64_key(&key), err);
		if (rc < 0)
			break;
		state->segments--;
		state->sealed_rows -= old.rows;
		state->sealed_bytes -= old.bytes;
		state->sealed_file_bytes -= old.file_bytes;
	}
	if (rc >= 0)
		rc = sc_index_put(txn, SC_T_SEGMENTS, sealed->first, sealed, sizeof(*sealed), err);
	state->segments++;
	state->sealed_rows += sealed->rows;
	state->sealed_bytes += sealed->bytes;
	state->sealed_file_bytes += sealed->file_bytes;
	if (state->sealed_next < sealed->next)
		state->sealed_next = sealed->next;
	return rc < 0 ? rc : sc_seal_forget_journals(txn, state, sealed->next, err);
}

int sc_seal_file_known(struct sc_kv_txn *txn, const struct sc_sealed *segment, struct sc_err *err)
{
	struct sc_sealed entry;
	int rc = sc_index_get(txn, SC_T_SEGMENTS, sc_u64_key(&segment->first), &entry,
			      sizeof(entry), err);

	return rc == 1 ? entry.last == segment->last : rc;
}

/*
 * Under the index's lock: whoever rebuilds the index takes a file with the right name for what it
 * is, and what it covers away. When the lock cannot be had the next seal removes it.
 */
void sc_seal_file_discard(struct sc_seal *seal, const struct sc_sealed *segment)
{
	struct sc_kv_txn *txn = NULL;
	struct sc_state state;

	if (sc_index_begin(seal->log, &txn, &state, NULL) < 0)
		return;
	if (sc_seal_file_known(txn, segment, NULL) == 0)
		sc_tier_remove(seal->log, segment->first, segment->last, NULL);
	sc_index_abort(seal->log, &txn);
}
