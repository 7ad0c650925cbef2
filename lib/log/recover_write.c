/* recover_write.c: the writes after which a log can continue from what recover.c has found. */
#include <stdlib.h>
#include <sys/stat.h>

#include "base/file.h"
#include "log/log_internal.h"

#define SET_BACK_S 2 /* FAT and some synchronizers count times in steps of two seconds */

int sc_recover_journal(struct sc_log *log, struct sc_recovery *r, struct sc_err *err)
{
	/* The new anchor must not count a commit that is only in the page cache. */
	int rc = sc_journal_use(log, &r->state, NULL) == 0 ? sc_journal_sync(log, err) : 0;

	sc_journal_leave_out(log, &r->state);
	sc_bytes_clear(&log->ext);
	/* A torn file of the right name is overwritten, which a bad sector may not allow. */
	if (rc == 0 && r->torn &&
	    (r->torn != r->state.next || sc_walk_ends_unreadable(log, r->torn, 0)))
		rc = sc_journal_remove(log, r->torn, err);
	if (rc == 0)
		rc = sc_source_checkpoint(r->txn, &log->ext, err);
	if (rc == 0)
		rc = sc_journal_begin(log, &r->state, sc_bytes_span(&log->ext), err);
	sc_journal_close(log);
	return rc;
}

static bool set_modified(int fd, struct timespec modified)
{
	return futimens(fd, (struct timespec[]){ { .tv_nsec = UTIME_OMIT }, modified }) == 0;
}

/*
 * Writes the bytes that the journal already has, without making it look newer: a synchronizer would
 * replace the log's journal with that of a copy. A reader dates a copy's journal back instead. rsync
 * compares whole seconds, and then repeats the transfer, in case it has missed a later write.
 */
static int rewrite(struct sc_log *log, const struct sc_recovery *r, struct sc_span commit,
		   struct sc_err *err)
{
	const bool reads_copy = log->mode == SC_LOG_READ && !r->is_original;
	struct stat before;
	const bool may_set_time = fstat(log->journal_fd, &before) == 0 &&
				  set_modified(log->journal_fd, before.st_mtim);
	int rc;

	/* Only its owner can set a file's time. No sync of ours has failed on a copied file. */
	if (reads_copy && r->has_record && !may_set_time)
		return 0;
	rc = sc_journal_write(log, commit.data, commit.len, r->tail, err);
	if (reads_copy)
		before.st_mtim.tv_sec -= SET_BACK_S;
	if (may_set_time)
		(void)set_modified(log->journal_fd, before.st_mtim);
	return rc;
}

/*
 * The last commit may be in the page cache only, even after a sync that failed: write its bytes
 * again, and sync.
 */
int sc_recover_settle(struct sc_log *log, const struct sc_recovery *r, struct sc_err *err)
{
	char path[PATH_MAX];
	size_t len = (size_t)(r->state.end - r->tail), got = 0;
	char *buf;
	int rc;

	rc = r->torn ? sc_journal_remove(log, r->torn, err) : 0;
	if (rc == 0)
		rc = sc_journal_use(log, &r->state, err);
	if (rc < 0)
		return rc;
	buf = sc_malloc(len);
	if (!buf)
		return sc_err_nomem(err, "cannot rebuild the index");
	sc_journal_path(log, r->state.journal, path);
	rc = sc_pread_all(log->journal_fd, buf, len, (off_t)r->tail, &got, path, err);
	if (rc == 0 && got < len)
		rc = sc_walk_damage(log, r->state.journal, r->tail, r->state.next - 1, err);
	if (rc == 0)
		rc = rewrite(log, r, sc_span(buf, len), err);
	if (rc == 0)
		rc = sc_journal_sync(log, err);
	free(buf);
	if (rc == 0)
		rc = sc_journal_sync_dir(log, err);
	if (rc == 0)
		rc = sc_tier_sync(log, err); /* what covers others is on disk before these go */
	if (rc < 0)
		sc_journal_close(log);
	return rc;
}
