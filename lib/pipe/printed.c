/* pipe/printed.c: see pipe/printed.h. */
#include "pipe/printed.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/file.h"
#include "base/owner.h"
#include "base/sync.h"
#include "cli/append.h"
#include "cli/say.h"

#define LINK "/proc/self/fd/1" /* also leads to a file that has no name */
#define COPY_BYTES (256 << 10)
#define RETRY_US 10000
#define RETRIES_MAX 100 /* about a second */

static bool is_error_log(int fd)
{
	struct stat output, errors;

	return fstat(fd, &output) == 0 && fstat(STDERR_FILENO, &errors) == 0 &&
	       errors.st_dev == output.st_dev && errors.st_ino == output.st_ino;
}

void sc_printed_init(struct sc_printed *p, int fd, const char *name, bool has_cursor)
{
	char path[PATH_MAX];

	*p = (struct sc_printed){ .fd = fd, .name = name, .is_error_log = is_error_log(fd) };
	if (sc_append_watch(fd) && has_cursor && sc_file_path(fd, path) > 0 &&
	    !realpath(path, p->path))
		p->path[0] = '\0';
	sc_printed_begin(p);
	p->checked_bytes = p->begun_bytes;
}

void sc_printed_begin(struct sc_printed *p)
{
	struct stat st;

	if (fstat(p->fd, &st) == 0)
		p->begun_bytes = st.st_size;
	p->begun_position = lseek(p->fd, 0, SEEK_CUR);
}

/* PATH had no symbolic link at the start. Since then, another user may have placed anything there. */
static int open_successor(const char *path, const struct stat *deleted)
{
	const int flags = O_WRONLY | O_APPEND | O_NOCTTY;
	char parent[PATH_MAX], real[PATH_MAX];
	struct stat st;
	int fd;

	if (sc_path_parent(path, parent) < 0 || !realpath(parent, real))
		return -1;
	if (strcmp(parent, real) != 0) {
		errno = ELOOP;
		return -1;
	}
	/* In a directory that the job cannot write, a creation can give EACCES instead of EEXIST. */
	if (lstat(path, &st) < 0) {
		fd = sc_owner_open(path, flags | O_EXCL, deleted->st_mode & 0777, LINK);
		if (fd >= 0 || errno != EEXIST)
			return fd;
	}
	fd = open(path, flags | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
	if (fd < 0 || (fstat(fd, &st) == 0 && S_ISREG(st.st_mode) &&
		       (st.st_uid == deleted->st_uid || st.st_uid == geteuid())))
		return fd;
	sc_close(&fd);
	errno = EEXIST;
	return -1;
}

/*
 * A rotation renames the current file, creates the next, and only then gives it to the job's user.
 * A job that looks in between finds a file that has just gone, none, or one that is still root's.
 */
static bool may_be_rotating(int errnum)
{
	return errnum == ENOENT || errnum == EACCES || errnum == EEXIST;
}

/* It waits only once for each deletion, since a job's log is tried again after every run. */
static int await_successor(struct sc_printed *p, const struct stat *deleted)
{
	int retries = p->has_waited ? 0 : RETRIES_MAX;
	int fd = open_successor(p->path, deleted);

	while (fd < 0 && may_be_rotating(errno) && retries-- > 0) {
		usleep(RETRY_US);
		fd = open_successor(p->path, deleted);
	}
	p->has_waited = fd < 0;
	return fd;
}

/* Each write ends with a line if it can, because other jobs may append too. */
static int copy_run(const struct sc_printed *p, int from, off_t end, int to, struct sc_err *err)
{
	char *data = sc_malloc(COPY_BYTES);
	size_t len = 1;
	int rc = 0;

	if (!data)
		return sc_err_nomem(err, "cannot write to");
	for (off_t at = p->begun_bytes; rc == 0 && len && at < end; at += (off_t)len) {
		const char *lf;

		rc = sc_pread_all(from, data, (size_t)MIN(end - at, COPY_BYTES), at, &len, p->name,
				  err);
		if (rc < 0)
			break;
		lf = memrchr(data, '\n', len);
		len = lf ? (size_t)(lf + 1 - data) : len;
		rc = sc_append_lines(to, sc_span(data, len), p->path, err);
	}
	free(data);
	return rc;
}

/* An errno if the path is unusable. A full disk stops the job instead, which then repeats one run. */
static int reopen(struct sc_printed *p, const struct stat *deleted)
{
	int from = open(LINK, O_RDONLY | O_CLOEXEC);
	int to = from < 0 ? -1 : await_successor(p, deleted), errnum = to < 0 ? errno : 0;

	if (errnum == ENOSPC || errnum == EDQUOT) {
		sc_err_sys(&p->failure, SC_E_IO, errnum, "cannot create");
		sc_err_on(&p->failure, "file", p->path);
		errnum = 0;
	} else if (to >= 0) {
		(void)copy_run(p, from, deleted->st_size, to, &p->failure);
		(void)dup2(to, p->fd);
		if (p->is_error_log)
			(void)dup2(to, STDERR_FILENO);
		p->has_synced = false; /* its name may be new */
		if (!p->failure.code)
			sc_say(SC_NOTICE, "the file of standard output was replaced; reopened '%s'",
			       p->path);
		p->checked_bytes = lseek(to, 0, SEEK_END);
	}
	p->is_lost = p->failure.code != 0;
	sc_close(&from);
	sc_close(&to);
	return errnum;
}

static const char *explain(int errnum)
{
	if (errnum == ELOOP)
		return "the path has a symbolic link";
	return errnum == EEXIST ? "it is not this user's regular file" : strerror(errnum);
}

void sc_printed_check(struct sc_printed *p, uint64_t restart)
{
	struct stat st;
	int errnum;

	if (p->is_lost)
		return;
	if (fstat(p->fd, &st) < 0) { /* deleted on a mount's server, so the run cannot be copied */
		p->is_lost = !p->is_error_log && lseek(p->fd, 0, SEEK_CUR) != p->begun_position &&
			     sc_append_is_lost(p->fd);
		return;
	}
	if (st.st_size == p->checked_bytes)
		return;
	p->checked_bytes = st.st_size;
	if (!p->path[0]) {
		p->is_lost = !p->is_error_log && sc_append_is_lost(p->fd);
		return;
	}
	errnum = sc_file_is_named(p->fd) ? 0 : reopen(p, &st);
	if (!errnum || p->is_error_log)
		return;
	p->is_lost = true;
	sc_say(SC_LOSS,
	       "the file of standard output was deleted, and '%s' cannot replace it: %s; further "
	       "lines are in no file, and a restart repeats the work from offset %" PRIu64
	       "; restart this program soon, and let a rotation create the file for its user",
	       p->path, explain(errnum), restart);
}

int sc_printed_sync(struct sc_printed *p, struct sc_err *err)
{
	struct stat st;

	if (p->failure.code) {
		*err = p->failure;
		return err->code;
	}
	if (fstat(p->fd, &st) < 0 || !S_ISREG(st.st_mode) || !st.st_size ||
	    sc_stat_same(&st, &p->synced))
		return 0;
	p->synced = st;
	if (sc_sync_output(p->fd, &p->has_synced) == 0)
		return 0;
	sc_err_sys(err, SC_E_IO, errno, "cannot write to");
	return sc_err_on(err, "output", p->name);
}
