/*
 * follow.c: notice of new commits.
 *
 * Each commit overwrites index.state last, when its rows can be seen already; a write to
 * index.mdb would be noticed before that. The folder is watched for a new index.state, which a
 * rebuild makes.
 */
#include "log/follow.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/inotify.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"
#include "log/log_internal.h"

#define POLL_NET_MS 1000 /* beside the notices: for file systems that lose them */
#define POLL_ONLY_MS 20  /* without notices */

struct sc_follow_group {
	int fd;
	int errnum; /* why fd is -1 */
	struct sc_follow *members;
};

struct sc_follow {
	struct sc_log *log;
	struct sc_follow_group *group;
	struct sc_follow *next;
	bool owns_group;
	void (*changed)(void *arg);
	void *arg;
	int state_watch, folder_watch;
	int errnum;    /* why a watch could not be added */
	bool notified; /* in the current dispatch */
	bool stale;    /* index.state was replaced */
	dev_t device;  /* of the folder that is watched */
	ino_t inode;
};

/* Followers of the same log share a watch descriptor; the last one removes it. */
static void release_watch(const struct sc_follow_group *group, int watch)
{
	if (watch < 0)
		return;
	for (const struct sc_follow *f = group->members; f; f = f->next)
		if (f->state_watch == watch || f->folder_watch == watch)
			return;
	inotify_rm_watch(group->fd, watch);
}

static void set_watch(struct sc_follow *f, int *watch, const char *path, uint32_t mask)
{
	int old = *watch;

	*watch = inotify_add_watch(f->group->fd, path, mask);
	if (*watch < 0 && errno != ENOENT) /* a missing index.state is reported when it appears */
		f->errnum = errno;
	if (old != *watch)
		release_watch(f->group, old);
}

static void watch_log(struct sc_follow *f)
{
	char path[PATH_MAX];
	struct stat st;

	f->stale = false;
	f->errnum = f->group->errnum;
	if (f->group->fd < 0)
		return;
	if (fstat(f->log->dir_fd, &st) == 0) {
		f->device = st.st_dev;
		f->inode = st.st_ino;
	}
	set_watch(f, &f->folder_watch, f->log->path, IN_CREATE | IN_MOVED_TO | IN_ONLYDIR);
	sc_log_file(f->log, path, SC_STATE_FILE);
	set_watch(f, &f->state_watch, path, IN_MODIFY | IN_DELETE_SELF | IN_MOVE_SELF);
}

/* Another log came to its path, and was opened since. */
static bool has_moved(const struct sc_follow *f)
{
	struct stat st;

	return fstat(f->log->dir_fd, &st) == 0 && (st.st_dev != f->device || st.st_ino != f->inode);
}

static void renew_watches(struct sc_follow *f)
{
	if (f->stale || f->errnum || f->state_watch < 0 || has_moved(f))
		watch_log(f);
}

int sc_follow_group_open(struct sc_follow_group **ret_group, struct sc_err *err)
{
	struct sc_follow_group *group = sc_calloc(1, sizeof(*group));

	if (!group)
		return sc_err_nomem(err, "cannot follow the log");
	group->fd = inotify_init1(IN_NONBLOCK | IN_CLOEXEC);
	group->errnum = group->fd < 0 ? errno : 0;
	*ret_group = group;
	return 0;
}

void sc_follow_group_close(struct sc_follow_group *group)
{
	if (!group)
		return;
	sc_close(&group->fd);
	free(group);
}

int sc_follow_group_fd(const struct sc_follow_group *group)
{
	return group->fd;
}

static void note_event(struct sc_follow *f, const struct inotify_event *event)
{
	if (event->mask & IN_Q_OVERFLOW) {
		f->notified = f->stale = true;
	} else if (event->wd == f->state_watch) {
		f->notified = true;
		f->stale = f->stale || (event->mask & (IN_DELETE_SELF | IN_MOVE_SELF | IN_IGNORED));
	} else if (event->wd == f->folder_watch) {
		f->notified = true;
		f->stale = f->stale || (event->len && !strcmp(event->name, SC_STATE_FILE));
	}
}

void sc_follow_group_dispatch(struct sc_follow_group *group)
{
	char buf[16384] __attribute__((aligned(__alignof__(struct inotify_event))));
	/* one read, so that busy logs cannot hold the caller; the rest keeps the descriptor ready */
	ssize_t len = group->fd < 0 ? 0 : read(group->fd, buf, sizeof(buf));

	for (ssize_t at = 0; at < len;) {
		const struct inotify_event *event = (const void *)(buf + at);

		for (struct sc_follow *f = group->members; f; f = f->next)
			note_event(f, event);
		at += (ssize_t)(sizeof(*event) + event->len);
	}
	for (struct sc_follow *f = group->members; f; f = f->next) {
		if (!f->notified)
			continue;
		f->notified = false;
		renew_watches(f);
		if (f->changed)
			f->changed(f->arg);
	}
}

int sc_follow_join(struct sc_follow_group *group, struct sc_log *log, void (*changed)(void *arg),
		   void *arg, struct sc_follow **ret_follow, struct sc_err *err)
{
	struct sc_follow *f = sc_calloc(1, sizeof(*f));
	struct sc_state state;
	int rc;

	if (!f)
		return sc_err_nomem(err, "cannot follow the log");
	f->log = log;
	f->group = group;
	f->changed = changed;
	f->arg = arg;
	f->state_watch = f->folder_watch = -1;
	f->next = group->members;
	group->members = f;
	watch_log(f);
	rc = sc_index_now(log, &state, err); /* fails if the log is gone */
	if (rc < 0) {
		sc_follow_close(f);
		return rc;
	}
	*ret_follow = f;
	return 0;
}

int sc_follow_open(struct sc_log *log, struct sc_follow **ret_follow, struct sc_err *err)
{
	struct sc_follow_group *group = NULL;
	int rc = sc_follow_group_open(&group, err);

	if (group)
		rc = sc_follow_join(group, log, NULL, NULL, ret_follow, err);
	if (rc < 0)
		sc_follow_group_close(group);
	else
		(*ret_follow)->owns_group = true;
	return rc;
}

void sc_follow_close(struct sc_follow *f)
{
	struct sc_follow **link;

	if (!f)
		return;
	link = &f->group->members;
	while (*link != f)
		link = &(*link)->next;
	*link = f->next;
	if (f->owns_group) {
		sc_follow_group_close(f->group);
	} else {
		release_watch(f->group, f->state_watch);
		release_watch(f->group, f->folder_watch);
	}
	free(f);
}

int sc_follow_fd(const struct sc_follow *f)
{
	return f->group->fd;
}

int sc_follow_poll_ms(const struct sc_follow *f)
{
	return f->errnum || f->folder_watch < 0 ? POLL_ONLY_MS : POLL_NET_MS;
}

bool sc_follow_polling(const struct sc_follow *f, struct sc_err *ret_warning)
{
	if (!f->errnum)
		return false;
	sc_err_set(ret_warning, SC_E_IO, "cannot watch", "inotify failed (%s); polling every %d ms",
		   f->errnum == ENOSPC ? "out of watches" : strerror(f->errnum), POLL_ONLY_MS);
	sc_log_err(f->log, ret_warning);
	if (f->errnum == ENOSPC || f->errnum == EMFILE)
		sc_err_next(ret_warning, "raise the sysctl fs.inotify.max_user_%s",
			    f->errnum == ENOSPC ? "watches" : "instances");
	return true;
}

void sc_follow_clear(struct sc_follow *f)
{
	if (f->owns_group)
		sc_follow_group_dispatch(f->group);
	renew_watches(f);
}
