/*
 * make.c: a new data file, whole or not there. LMDB makes its file in several writes, and one that
 * a power cut leaves half made is none that it opens again. So a file that must last is made under
 * another name, and gets its own when all of it is on disk.
 */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <lmdb.h>
#include <stdio.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/owner.h"
#include "kv/kv_internal.h"

/* LMDB would create it with the caller's owner and umask. */
static int create_file(const char *path, const char *model)
{
	int fd = sc_owner_open(path, O_RDWR, 0666, model);

	return fd < 0 || close(fd) < 0 ? errno : 0;
}

/* An environment that holds nothing, synced. The lock file is not of this one: nobody knows the
 * name. */
static int make_empty(const char *path)
{
	MDB_env *env = NULL;
	int rc = mdb_env_create(&env);

	if (!rc)
		rc = mdb_env_open(env, path, MDB_NOSUBDIR | MDB_NOLOCK, 0666);
	if (!rc)
		rc = mdb_env_sync(env, 1);
	if (env)
		mdb_env_close(env);
	return rc;
}

/* The name is given once: to whoever comes first. 0 also when that was somebody else. */
static int give_name(const char *temporary, const char *path)
{
	int rc = 0;

	if (renameat2(AT_FDCWD, temporary, AT_FDCWD, path, RENAME_NOREPLACE) == 0)
		return 0;
	rc = errno;
	if ((rc == EINVAL || rc == ENOSYS) && link(temporary, path) == 0)
		rc = 0; /* a file system that cannot rename so */
	else if (rc == EINVAL || rc == ENOSYS)
		rc = errno;
	unlink(temporary);
	return rc == EEXIST ? 0 : rc;
}

void sc_kv_lengthen(MDB_env *env, const char *path)
{
	struct sc_kv_extent size;
	int fd;

	if (sc_kv_measure(env, &size) || size.file >= size.used)
		return;
	fd = open(path, O_RDWR | O_CLOEXEC);
	/* never shorter, and nothing that is there is touched: another process may write */
	if (fd >= 0)
		(void)fallocate(fd, 0, (off_t)size.used - 1, 1);
	sc_close(&fd);
}

int sc_kv_make(const char *path, const struct sc_kv_options *options)
{
	char temporary[PATH_MAX], folder[PATH_MAX], id[SC_UUID_TEXT];
	int rc;

	if (!options->sync)
		return create_file(path, options->model);
	if (faccessat(AT_FDCWD, path, F_OK, 0) == 0 || errno != ENOENT)
		return 0; /* LMDB opens it, or says why not */
	sc_uuid(id);
	rc = snprintf(temporary, sizeof(temporary), "%s.%s.tmp", path, id);
	if (rc < 0 || (size_t)rc >= sizeof(temporary))
		return ENAMETOOLONG;
	rc = create_file(temporary, options->model);
	if (!rc)
		rc = make_empty(temporary);
	if (rc) {
		unlink(temporary);
		return rc;
	}
	rc = give_name(temporary, path);
	if (rc)
		return rc;
	return sc_path_parent(path, folder) < 0 || sc_sync_dir(folder, NULL) < 0 ? EIO : 0;
}
