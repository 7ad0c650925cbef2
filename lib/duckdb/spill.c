/* duckdb/spill.c: create and remove spill directories. */
#include "duckdb/spill_internal.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"

#define PREFIX ".sc-spill-"
#define ATTEMPTS 4

static bool set_path(struct sc_spill *spill, const char *parent, const char *name)
{
	return snprintf(spill->path, PATH_MAX, "%s/%s", parent, name) < PATH_MAX;
}

static bool lock(struct sc_spill *spill)
{
	int fd = open(spill->path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	struct stat st;
	bool ours = fd >= 0 && flock(fd, LOCK_EX | LOCK_NB) == 0 && fstat(fd, &st) == 0 &&
		    st.st_nlink > 0 && st.st_uid == geteuid();

	spill->dir = ours ? fdopendir(fd) : NULL;
	if (!spill->dir)
		sc_close(&fd);
	return spill->dir != NULL;
}

static void remove_abandoned(const char *parent)
{
	DIR *dir = opendir(parent);
	struct sc_spill other;

	if (!dir)
		return;
	for (struct dirent *entry; (entry = readdir(dir));)
		if (sc_span_starts(sc_span_str(entry->d_name), SC_SPAN(PREFIX)) &&
		    set_path(&other, parent, entry->d_name) && lock(&other))
			sc_spill_close(&other);
	closedir(dir);
}

void sc_spill_open(struct sc_spill *spill, const char *parent)
{
	if (!parent)
		parent = secure_getenv("TMPDIR");
	if (!parent || !*parent)
		parent = "/var/tmp"; /* /tmp is often in memory */
	remove_abandoned(parent);
	/* Until the new directory is locked, another process may remove it as abandoned. */
	for (int i = 0; i < ATTEMPTS; i++) {
		if (!set_path(spill, parent, PREFIX "XXXXXX") || !mkdtemp(spill->path))
			break;
		if (lock(spill))
			return;
		rmdir(spill->path);
	}
	*spill = (struct sc_spill){ .dir = NULL };
}

void sc_spill_close(struct sc_spill *spill)
{
	if (!spill->dir)
		return;
	for (struct dirent *entry; (entry = readdir(spill->dir));)
		if (entry->d_name[0] != '.')
			unlinkat(dirfd(spill->dir), entry->d_name, 0);
	rmdir(spill->path);
	closedir(spill->dir);
	spill->dir = NULL;
}
