/* pipes.c: DuckDB opens a path more than once, so it would lose the start of a pipe. */
#include <errno.h>
#include <fcntl.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "sql/file.h"
#include "sql/token.h"

#define HINT "give a pipe as an operand, NAME=- or NAME=PIPE, and select FROM NAME"
#define INHERITED_MAX 1024 /* shells use much lower descriptors */

/* The first descriptor from FD on that the program inherited for reading a pipe, or -1. */
static int next_pipe(int fd, struct stat *st)
{
	for (; fd < INHERITED_MAX; fd++)
		if (fcntl(fd, F_GETFD) == 0 && (fcntl(fd, F_GETFL) & O_ACCMODE) == O_RDONLY &&
		    fstat(fd, st) == 0 && S_ISFIFO(st->st_mode))
			return fd;
	return -1;
}

static int copy(struct sc_sql *sql, const char *path, struct sc_err *err)
{
	struct sc_sql_file f = { .sql = sql, .fd = -1, .unread.max = SIZE_MAX / 2 };
	struct stat named, st;
	int rc = 0;

	if (stat(path, &named) < 0)
		return 0;
	for (int fd = 0; rc == 0 && (fd = next_pipe(fd, &st)) >= 0; fd++) {
		if (st.st_dev != named.st_dev || st.st_ino != named.st_ino)
			continue;
		if (f.fd < 0) {
			f.fd = fcntl(fd, F_DUPFD_CLOEXEC, 3);
			rc = sc_sql_source_convert(&f, NULL, err);
		}
		if (rc == 0 && (lseek(f.fd, 0, SEEK_SET) < 0 || dup2(f.fd, fd) < 0))
			rc = sc_err_sys(err, SC_E_IO, errno, "cannot read");
	}
	sc_close(&f.fd);
	sc_bytes_done(&f.unread);
	if (rc == 0 && stat(path, &st) == 0 && S_ISFIFO(st.st_mode)) {
		sc_err_set(err, SC_E_USAGE, "cannot read",
			   "DuckDB would lose rows of a named pipe");
		rc = sc_err_next(err, HINT);
	}
	return rc < 0 ? sc_err_on(err, "input", path) : 0;
}

/* Whether a path, or a list of paths, may follow T. */
static bool precedes_path(struct sc_sql_token before, struct sc_sql_token t)
{
	return sc_sql_token_is(t, "FROM JOIN") ||
	       (sc_sql_token_is(t, "(") && sc_span_starts_nocase(before.inner, "read_"));
}

int sc_sql_pipes_copy(struct sc_sql *sql, const char *query, struct sc_err *err)
{
	struct sc_sql_token before = { 0 };
	bool at_path = false, in_list = false;
	char path[PATH_MAX];
	int rc = 0;

	for (struct sc_sql_token t = sc_sql_token(query); rc == 0 && t.kind;
	     before = t, t = sc_sql_token(t.end)) {
		if ((at_path || in_list) && t.kind == SC_SQL_STRING &&
		    sc_span_copy(path, sizeof(path), t.inner))
			rc = copy(sql, path, err);
		in_list = in_list ? *t.start != ']' : at_path && *t.start == '[';
		at_path = precedes_path(before, t);
	}
	return rc;
}

/*
 * Each becomes a decoy: a pipe that holds one byte until DuckDB reads it. Closing them would not do,
 * because read_text and read_blob return no rows for a missing file.
 */
int sc_sql_pipes_hide(struct sc_sql *sql, struct sc_err *err)
{
	struct stat st;
	int ends[2], rc;

	if (next_pipe(0, &st) < 0)
		return 0;
	if (pipe2(ends, O_CLOEXEC) < 0)
		return sc_err_sys(err, SC_E_INTERNAL, errno, SC_SQL_TRIED);
	rc = write(ends[1], "?", 1) == 1 ? 0 : -1;
	for (int fd = 0; rc >= 0 && (fd = next_pipe(fd, &st)) >= 0; fd++)
		sql->decoy_fd = rc = dup2(ends[0], fd);
	sql->has_decoy = rc >= 0;
	rc = rc < 0 ? sc_err_sys(err, SC_E_INTERNAL, errno, SC_SQL_TRIED) : 0;
	close(ends[0]);
	close(ends[1]);
	return rc;
}

int sc_sql_pipes_check(struct sc_sql *sql, int rc, struct sc_err *err)
{
	int unread = 0;

	if (!sql->has_decoy || (ioctl(sql->decoy_fd, FIONREAD, &unread) == 0 && unread))
		return rc;
	sc_bytes_clear(&sql->message); /* it would describe the decoy */
	sc_err_set(err, SC_E_IO, SC_SQL_TRIED, "it reads a pipe by a computed path");
	return sc_err_next(err, HINT);
}
