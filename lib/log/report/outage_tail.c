/* log/report/outage_tail.c: see log/report/outage_tail.h. */
#include "log/report/outage_tail.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "base/file.h"
#include "log/meta.h"

static int cannot_read(struct sc_outage_tail *t, const char *path, struct sc_err *err)
{
	const int errnum = errno;

	sc_outage_tail_done(t);
	if (errnum == ENOENT)
		return 0;
	sc_err_sys(err, errnum == EACCES ? SC_E_NOAUTH : SC_E_IO, errnum, "cannot read");
	return sc_err_on(err, "file", path);
}

int sc_outage_tail_read(struct sc_outage_tail *t, const struct sc_log *log, struct sc_bytes *lines,
			struct sc_err *err)
{
	char path[PATH_MAX];
	struct stat st;
	int rc;

	sc_bytes_clear(lines);
	sc_log_file(log, path, SC_OUTAGES_FILE);
	if (stat(path, &st) < 0)
		return cannot_read(t, path, err);
	if (sc_stat_same(&st, &t->seen))
		return 0;
	if (!t->is_open || st.st_ino != t->seen.st_ino || st.st_size < t->position) {
		sc_outage_tail_done(t);
		t->fd = open(path, O_RDONLY | O_CLOEXEC);
		t->is_open = t->fd >= 0;
	}
	if (!t->is_open || fstat(t->fd, &st) < 0 || lseek(t->fd, t->position, SEEK_SET) < 0)
		return cannot_read(t, path, err);
	rc = sc_read_fd(t->fd, path, lines, err);
	if (rc < 0)
		return rc;
	while (lines->len && lines->data[lines->len - 1] != '\n')
		lines->len--;
	t->position += (off_t)lines->len;
	t->seen = st;
	return 0;
}

void sc_outage_tail_done(struct sc_outage_tail *t)
{
	if (t->is_open)
		close(t->fd);
	*t = (struct sc_outage_tail){ .is_open = false };
}
