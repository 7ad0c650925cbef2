/* log/discard.c: see log/discard.h. */
#include "log/discard.h"

#include <fcntl.h>
#include <libgen.h>
#include <stdio.h>
#include <unistd.h>

#include "base/file.h"
#include "base/remove.h"
#include "log/log_internal.h"

/* Each process that has the index open shares a lock on the first byte of LMDB's lock file. */
static bool has_other_users(const struct sc_log *log)
{
	struct flock lock = { .l_type = F_WRLCK, .l_len = 1 };
	int fd = openat(log->dir_fd, SC_INDEX_FILE "-lock", O_RDONLY | O_CLOEXEC);
	const bool is_free = fd >= 0 && fcntl(fd, F_GETLK, &lock) == 0 && lock.l_type == F_UNLCK;

	sc_close(&fd);
	return !is_free;
}

/* After a kill, nothing must be left that looks like a damaged log. */
static void hide_and_remove(const char *path)
{
	char parent[PATH_MAX], hidden[PATH_MAX];

	snprintf(parent, sizeof(parent), "%s", path);
	if (snprintf(hidden, sizeof(hidden), "%s/.discarded.%d", dirname(parent), (int)getpid()) <
		    PATH_MAX &&
	    rename(path, hidden) == 0)
		sc_remove_tree(hidden);
}

void sc_log_discard_unused(struct sc_log *log)
{
	struct sc_kv_txn *txn = NULL;
	struct sc_state state;

	if (sc_index_begin(log, &txn, &state, NULL) < 0)
		return;
	if (state.next == 1 && !has_other_users(log))
		hide_and_remove(log->path);
	sc_index_abort(log, &txn);
}
