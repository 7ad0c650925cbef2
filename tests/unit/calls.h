/*
 * tests/unit/calls.h: records the calls that change files, as texts such as "sync /tmp/log/journal".
 *
 * The verbs are write, sync, rename (with the new name), unlink and mkdir. Patterns are those of fnmatch.
 */
#ifndef SC_TESTS_CALLS_H
#define SC_TESTS_CALLS_H

#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "check.h"

#define CALL_SIZE 512

static struct {
	char texts[1024][CALL_SIZE];
	_Atomic size_t count;
	const char *failing; /* the next call that matches fails with ENOSPC */
	const char *garbled; /* the next pwrite that matches stores a wrong byte, and succeeds */
} calls;

static inline bool call_triggers(const char **pattern)
{
	if (!*pattern || fnmatch(*pattern, calls.texts[calls.count - 1], 0) != 0)
		return false;
	*pattern = NULL;
	return true;
}

/* Records a call on FD, or on NAME in that directory. False if it must fail. */
static inline bool call_passes(const char *verb, int fd, const char *name)
{
	char link[32], path[CALL_SIZE / 2] = "";

	if (calls.count == sizeof(calls.texts) / CALL_SIZE)
		calls.count = 0; /* only a test's preparation is that long */
	snprintf(link, sizeof(link), "/proc/self/fd/%d", fd);
	if (fd >= 0 && readlink(link, path, sizeof(path) - 1) < 0)
		abort();
	if (snprintf(calls.texts[calls.count++], CALL_SIZE, "%s %s%s%s", verb, path,
		     *path && *name ? "/" : "", name) >= CALL_SIZE)
		abort(); /* no pattern would match its end */
	if (!call_triggers(&calls.failing))
		return true;
	errno = ENOSPC;
	return false;
}

ssize_t pwrite(int fd, const void *data, size_t len, off_t at)
{
	const ssize_t done = call_passes("write", fd, "") ? syscall(SYS_pwrite64, fd, data, len, at)
							  : -1;

	if (done > 0 && call_triggers(&calls.garbled)) {
		const unsigned char wrong = ((const unsigned char *)data)[done / 2] ^ 1;

		syscall(SYS_pwrite64, fd, &wrong, 1, at + done / 2);
	}
	return done;
}

ssize_t write(int fd, const void *data, size_t len)
{
	return call_passes("write", fd, "") ? syscall(SYS_write, fd, data, len) : -1;
}

int fsync(int fd)
{
	return call_passes("sync", fd, "") ? 0 : -1;
}

int fdatasync(int fd)
{
	return fsync(fd);
}

int renameat2(int from_fd, const char *from, int to_fd, const char *to, unsigned flags)
{
	return call_passes("rename", to_fd, to)
		       ? (int)syscall(SYS_renameat2, from_fd, from, to_fd, to, flags)
		       : -1;
}

int rename(const char *from, const char *to)
{
	return renameat2(AT_FDCWD, from, AT_FDCWD, to, 0);
}

int unlink(const char *path)
{
	return call_passes("unlink", -1, path) ? unlinkat(AT_FDCWD, path, 0) : -1;
}

int mkdirat(int fd, const char *path, mode_t mode)
{
	return call_passes("mkdir", fd, path) ? (int)syscall(SYS_mkdirat, fd, path, mode) : -1;
}

int mkdir(const char *path, mode_t mode)
{
	return mkdirat(AT_FDCWD, path, mode);
}

static inline void check_calls(const char *const *patterns)
{
	for (size_t i = 0; *patterns && i < calls.count; i++)
		patterns += fnmatch(*patterns, calls.texts[i], 0) == 0;
	if (!*patterns)
		return;
	for (size_t i = 0; i < calls.count; i++)
		printf("# %s\n", calls.texts[i]);
	FAIL("'%s' is missing or out of order", *patterns);
}

/* Forgets earlier calls, and runs CALL, which must succeed. */
#define RECORD(CALL, ERR) \
	do { \
		calls.count = 0; \
		CHECK_OK(CALL, ERR); \
	} while (0)
/* The record has these calls in this order, with any others between them. */
#define CHECK_CALLS(...) check_calls((const char *const[]){ __VA_ARGS__, NULL })
/* The calls that replace a file durably. */
#define REPLACED(DIRECTORY, NAME) "sync */" NAME ".*.tmp", "rename */" NAME, "sync */" DIRECTORY

#endif
