/* maintain/claim.c: see maintain/claim.h. */
#include "maintain/claim.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"
#include "base/owner.h"
#include "log/meta.h"

#define LOCK_FILE "%s/watch.lock"

enum byte { WATCHED, WANTED };

static bool lock(int fd, enum byte byte, short type)
{
	struct flock range = { .l_type = type, .l_start = byte, .l_len = 1 };

	return fd >= 0 && fcntl(fd, F_OFD_SETLK, &range) == 0;
}

static bool is_locked(int fd, enum byte byte)
{
	struct flock range = { .l_type = F_WRLCK, .l_start = byte, .l_len = 1 };

	return fd >= 0 && fcntl(fd, F_OFD_GETLK, &range) == 0 && range.l_type != F_UNLCK;
}

void sc_claim_watch(const char *path, int *fd)
{
	char file[PATH_MAX], model[PATH_MAX];

	snprintf(file, sizeof(file), LOCK_FILE, path);
	if (*fd >= 0 && sc_file_is_at(*fd, file))
		return;
	sc_close(fd);
	snprintf(model, sizeof(model), "%s/" SC_LOG_SETTINGS, path);
	*fd = sc_owner_open(file, O_RDWR, 0666, model);
	lock(*fd, WATCHED, F_RDLCK);
}

bool sc_claim_is_wanted(int fd)
{
	return is_locked(fd, WANTED);
}

bool sc_claim_was_borrowed(int fd)
{
	return fd >= 0 && lseek(fd, 0, SEEK_END) > 0 && ftruncate(fd, 0) == 0;
}

bool sc_claim_was_removed(int *fd)
{
	if (*fd < 0 || sc_file_is_named(*fd))
		return false;
	sc_close(fd);
	return true;
}

int sc_claim_borrow(const char *path)
{
	char file[PATH_MAX];
	int fd;

	snprintf(file, sizeof(file), LOCK_FILE, path);
	fd = open(file, O_RDWR | O_NOFOLLOW | O_CLOEXEC);
	if (!is_locked(fd, WATCHED) || !lock(fd, WANTED, F_WRLCK) || ftruncate(fd, 1) < 0)
		sc_close(&fd);
	return fd;
}
