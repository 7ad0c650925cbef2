/*
 * log/build/build_verbatim.c: a copy of a log with accepted losses, file by file.
 *
 * Its hash chain is broken, so it cannot be built from verified blocks. The log's rows are read instead,
 * and its files are then copied as they are, so that what is left in the damaged ones survives.
 */
#include <fcntl.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/file.h"
#include "log/build/build_internal.h"

#define CHUNK_BYTES (1U << 20)

int sc_build_copy_bytes(const char *source, uint64_t bytes_max, int fd, const char *path,
			struct sc_err *err)
{
	char *buffer = sc_malloc(CHUNK_BYTES);
	int in = -1, rc = buffer ? sc_log_open_rows("file", source, false, &in, err)
				 : sc_err_nomem(err, "cannot copy a file");
	size_t len = CHUNK_BYTES;

	for (uint64_t at = 0; rc == 0 && len == CHUNK_BYTES; at += CHUNK_BYTES) {
		rc = sc_pread_all(in, buffer, MIN(CHUNK_BYTES, bytes_max - at), (off_t)at, &len,
				  source, err);
		if (rc == 0)
			rc = sc_write_all(fd, buffer, len, path, err);
	}
	sc_close(&in);
	free(buffer);
	return rc;
}

static bool was_reindexed(struct sc_log *log, const struct sc_state *state, uint64_t offset)
{
	struct sc_found found;
	struct sc_err ignored;

	if (sc_find_row(log, state, offset, &found, &ignored) != 1)
		return false;
	if (!found.lost.to.offset) /* a segment of one row, which the index locates */
		return sc_hole_accepted(log, found.rows, found.rows + 1);
	return sc_hole_accepted(log, MAX(found.lost.from.rows, state->floor_rows),
				found.lost.to.rows);
}

int sc_build_check_accepted(struct sc_log *log, const struct sc_ranges *accepted,
			    struct sc_err *err)
{
	struct sc_state state;
	struct sc_err why;
	uint64_t from = 0;

	for (;;) {
		int rc = sc_index_now(log, &state, err);

		if (rc < 0)
			return rc;
		from = MAX(from, state.floor);
		rc = from < state.next ? sc_hole_read(log, from, state.next, &why) : 0;
		if (rc == 0)
			return 0;
		if (rc == SC_E_REFUSED) /* trimmed meanwhile */
			return SC_E_NOLOG;
		if (rc != SC_E_DATA || why.last < from)
			break;
		if (sc_ranges_reach(accepted, MAX(why.first, from)) <= why.last &&
		    !was_reindexed(log, &state, why.last))
			break;
		from = why.last + 1;
	}
	if (err)
		*err = why;
	return why.code;
}

/* A file gets its name only after it is synced. */
static int copy_file(struct sc_build *b, const char *source, uint64_t bytes_max, const char *path,
		     struct sc_err *err)
{
	char temporary[PATH_MAX];
	int fd, rc;

	sc_log_file(&b->log, temporary, SC_BUILD_TEMPORARY);
	fd = sc_log_open_file(&b->log, temporary, O_RDWR | O_TRUNC);
	if (fd < 0)
		return sc_log_sys_err(err, SC_E_IO, "cannot create", "file", temporary);
	rc = sc_build_copy_bytes(source, bytes_max, fd, temporary, err);
	if (rc == 0 && (sc_sys_fsync(fd) < 0 || sc_sys_rename(temporary, path) < 0))
		rc = sc_log_sys_err(err, SC_E_IO, "cannot create", "file", path);
	sc_close(&fd);
	return rc;
}

static int copy_journals(struct sc_build *b, struct sc_log *from, const struct sc_names *names,
			 struct sc_err *err)
{
	char source[PATH_MAX], path[PATH_MAX];
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < names->count && names->items[i] <= b->state.journal;
	     i++) {
		const bool is_active = names->items[i] == b->state.journal;

		sc_journal_path(from, names->items[i], source);
		sc_journal_path(&b->log, names->items[i], path);
		rc = copy_file(b, source, is_active ? b->state.end : UINT64_MAX, path, err);
	}
	return rc;
}

/* An earlier attempt has copied it, and no repair has replaced it since. */
static bool is_copied(const char *source, const char *path)
{
	struct stat theirs, ours;

	return stat(source, &theirs) == 0 && stat(path, &ours) == 0 &&
	       ours.st_size == theirs.st_size && ours.st_mtime > theirs.st_ctime;
}

static int copy_segments(struct sc_build *b, struct sc_log *from, const struct sc_tier_names *names,
			 struct sc_err *err)
{
	char source[PATH_MAX], path[PATH_MAX];
	int rc = 0;

	for (size_t i = names->count; rc == 0 && i-- > 0;) {
		const struct sc_segment_info info = { .first = names->items[i].first,
						      .last = names->items[i].last };

		sc_tier_path(from, info.first, info.last, source);
		sc_tier_path(&b->log, info.first, info.last, path);
		rc = is_copied(source, path) ? 0 : copy_file(b, source, UINT64_MAX, path, err);
		if (rc == 0)
			rc = sc_build_prepend(b, &info, err);
	}
	return rc;
}

static bool has_same_files(const struct sc_state *a, const struct sc_state *b)
{
	return a->floor == b->floor && a->segments == b->segments &&
	       a->sealed_next == b->sealed_next && a->journal == b->journal;
}

int sc_build_verbatim(struct sc_build *b, struct sc_log *from, const struct sc_state *state,
		      struct sc_err *err)
{
	struct sc_tier_names segments = { .items = NULL };
	struct sc_names journals = { NULL, 0 };
	struct sc_state now = *state;
	int rc = sc_journal_list(from, &journals, NULL, err);

	if (rc == 0)
		rc = sc_tier_list(from, &segments, err);
	if (rc == 0)
		rc = sc_index_now(from, &now, err);
	if (rc == 0)
		rc = has_same_files(state, &now) ? sc_build_begin(b, NULL, err) : SC_E_NOLOG;
	b->state = *state;
	if (rc == 0)
		rc = copy_journals(b, from, &journals, err);
	if (rc == 0)
		rc = copy_segments(b, from, &segments, err);
	b->floor = (struct sc_floor){ state->floor, state->floor_rows, state->floor_bytes };
	sc_journal_list_done(&journals);
	sc_tier_list_done(&segments);
	return rc;
}
