/* memory.c: --store memory, a local store in /dev/shm whose files have no name. */
#include <dirent.h>
#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "cli/say.h"
#include "sc-streams.h"

static void remove_directory(const char *path)
{
	DIR *dir = opendir(path);

	for (const struct dirent *entry; dir && (entry = readdir(dir));)
		(void)unlinkat(dirfd(dir), entry->d_name, 0);
	if (dir)
		closedir(dir);
	(void)rmdir(path);
}

int open_in_memory(const struct sc_ds_settings *settings, struct sc_ds **ret_ds, struct sc_err *err)
{
	char path[] = "/dev/shm/sc-streams.XXXXXX";
	struct sc_ds_settings temporary = *settings;
	int rc;

	if (!mkdtemp(path)) {
		sc_err_sys(err, SC_E_CANTCREAT, errno, "cannot create a store in");
		sc_err_on(err, "directory", "/dev/shm");
		return sc_err_next(err, "omit --store, and specify a directory");
	}
	temporary.is_temporary = true;
	rc = sc_ds_open(path, &temporary, ret_ds, err);
	remove_directory(path);
	if (rc == 0)
		sc_say(SC_NOTICE,
		       "the streams are in memory, so nothing is kept when the server stops");
	return rc;
}
