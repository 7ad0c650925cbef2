/* net/http/metrics_file.c: metrics in a file that one process replaces. */
#include "net/http/metrics_file.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>

#include "base/file.h"
#include "base/owner.h"

#define TEXT_MAX (64u << 20)
#define SUFFIX ".prom"
#define PATH_HINT "specify DIR/NAME.prom in an existing, writable directory"

static int fail(const char *path, int code, const char *reason, const char *hint,
		struct sc_err *err)
{
	sc_err_set(err, code, "cannot write", "%s", reason);
	sc_err_on(err, "metrics file", path);
	sc_err_next(err, "%s", hint);
	return code;
}

int sc_metrics_file_open(struct sc_metrics_file *file, const char *path, struct sc_err *err)
{
	struct flock lock = { .l_type = F_WRLCK }; /* unlike flock(2), not inherited by a child */
	char lock_path[PATH_MAX], parent[PATH_MAX];
	struct stat st;
	int fd;

	if (!path[0] || !strcmp(path, "-") || (lstat(path, &st) == 0 && !S_ISREG(st.st_mode)))
		return fail(path, SC_E_CONFIG, "it is not a regular file", PATH_HINT, err);
	if (snprintf(lock_path, sizeof(lock_path), "%s.lock", path) >= PATH_MAX ||
	    sc_path_parent(path, parent) < 0)
		return fail(path, SC_E_CONFIG, strerror(ENAMETOOLONG), PATH_HINT, err);
	fd = sc_owner_open(lock_path, O_WRONLY, 0666, parent);
	/* A full disk must not stop the run that would free space. */
	if (fd < 0 && errno != ENOSPC && errno != EDQUOT)
		return fail(path, SC_E_CONFIG, strerror(errno), PATH_HINT, err);
	if (fd >= 0 && fcntl(fd, F_SETLK, &lock) < 0 && (errno == EAGAIN || errno == EACCES)) {
		sc_close(&fd);
		return fail(path, SC_E_BUSY, "another process writes it",
			    "use a separate file for each process", err);
	}
	sc_replace_sweep(path);
	*file = (struct sc_metrics_file){ .path = path, .lock_fd = fd };
	sc_bytes_init(&file->text, TEXT_MAX);
	return 0;
}

void sc_metrics_file_close(struct sc_metrics_file *file)
{
	if (!file->path)
		return;
	sc_close(&file->lock_fd);
	sc_bytes_done(&file->text);
	file->path = NULL;
}

struct sc_metrics sc_metrics_file_begin(struct sc_metrics_file *file, const char *prefix)
{
	const char *slash = strrchr(file->path, '/');
	struct sc_span name = sc_span_str(slash ? slash + 1 : file->path);
	struct sc_metrics m = { .out = &file->text, .prefix = prefix, .common_labels = 1 };

	if (name.len > strlen(SUFFIX) && !strcmp(name.data + name.len - strlen(SUFFIX), SUFFIX))
		name.len -= strlen(SUFFIX);
	sc_bytes_clear(&file->text);
	sc_metrics_label(&m, "name", name);
	return m;
}

int sc_metrics_file_commit(struct sc_metrics_file *file, const struct sc_metrics *m,
			   struct sc_err *err)
{
	struct sc_err cause;

	if (m->rc < 0)
		return sc_err_nomem(err, "cannot write the metrics");
	if (sc_replace_file(file->path, file->text.data, file->text.len, 0666, false, &cause) < 0)
		return fail(file->path, SC_E_IO, cause.reason,
			    "check its directory's permissions and free space", err);
	return 0;
}
