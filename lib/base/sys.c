/* base/sys.c: allocation and system calls that tests can make fail. */
#include "base/sys.h"

#include <errno.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sysexits.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/err.h"

enum call {
	CALL_WRITE,
	CALL_PWRITE,
	CALL_FDATASYNC,
	CALL_FSYNC,
	CALL_RENAME,
	CALL_LINK,
	CALL_UNLINK,
	CALL_MALLOC,
	CALLS
};

#if defined(SC_TEST_HOOKS) && defined(__SANITIZE_ADDRESS__)
/*
 * LeakSanitizer calls this before its check at exit. It then waits for a child, and if a signal
 * interrupts that wait, it prints a false warning about ptrace. The check itself stays on.
 */
int __lsan_is_turned_off(void);
int __lsan_is_turned_off(void)
{
	sigset_t all;

	sigfillset(&all);
	pthread_sigmask(SIG_BLOCK, &all, NULL);
	return 0;
}
#endif

#ifdef SC_TEST_HOOKS
/* Failure injection: SC_FAULT=CALL:N[+]:ERRNO[,...]. Installed builds omit it. */
static const char *const call_names[CALLS] = { "write",  "pwrite", "fdatasync", "fsync",
					       "rename", "link",   "unlink",    "malloc" };
static const struct {
	const char *name;
	int value;
} errnos[] = {
	{ "ENOSPC", ENOSPC }, { "EIO", EIO },     { "ENOMEM", ENOMEM }, { "EROFS", EROFS },
	{ "EACCES", EACCES }, { "EPIPE", EPIPE }, { "EDQUOT", EDQUOT }, { "EINTR", EINTR },
};

struct fault {
	atomic_long left; /* calls until the one that fails */
	bool for_ever;
	int errnum; /* 0 = this call is not failed */
};

static struct fault faults[CALLS];
static atomic_bool armed;

static void arm_one(const char *text, size_t len)
{
	char copy[64], call[32], error[16];
	char plus = 0;
	long nth;

	if (len >= sizeof(copy))
		return;
	memcpy(copy, text, len);
	copy[len] = 0;
	if (sscanf(copy, "%31[a-z]:%ld+%c", call, &nth, &plus) == 3) {
		if (sscanf(copy, "%*[a-z]:%*d+:%15s", error) != 1)
			return;
		plus = 1;
	} else if (sscanf(copy, "%31[a-z]:%ld:%15s", call, &nth, error) == 3) {
		plus = 0;
	} else {
		return;
	}
	for (int c = 0; c < CALLS; c++)
		for (size_t e = 0; e < sizeof(errnos) / sizeof(errnos[0]); e++)
			if (!strcmp(call, call_names[c]) && !strcmp(error, errnos[e].name)) {
				atomic_store(&faults[c].left, nth);
				faults[c].for_ever = plus;
				faults[c].errnum = errnos[e].value;
				atomic_store(&armed, true);
			}
}

__attribute__((constructor)) static void arm(void)
{
	const char *at = getenv("SC_FAULT");

	while (at && *at) {
		size_t len = strcspn(at, ",");

		arm_one(at, len);
		at += len + (at[len] == ',');
	}
}

/* true: this call is to fail, errno is set. */
static bool fails(enum call call)
{
	struct fault *f = &faults[call];
	long left;

	if (!atomic_load_explicit(&armed, memory_order_relaxed) || !f->errnum)
		return false;
	left = atomic_fetch_sub(&f->left, 1);
	if (left != 1 && !(f->for_ever && left < 1))
		return false;
	errno = f->errnum;
	return true;
}
#else
#define fails(call) false
#endif

ssize_t sc_sys_write(int fd, const void *data, size_t len)
{
	return fails(CALL_WRITE) ? -1 : write(fd, data, len);
}

ssize_t sc_sys_pwrite(int fd, const void *data, size_t len, off_t at)
{
	if (fails(CALL_PWRITE)) {
		/* a disk that fills up takes the front of a write: leave it torn, as a real one
		 * would */
		int failed = errno;

		if (len > 1 && pwrite(fd, data, len / 2, at) < 0)
			failed = errno;
		errno = failed;
		return -1;
	}
	return pwrite(fd, data, len, at);
}

int sc_sys_fdatasync(int fd)
{
	return fails(CALL_FDATASYNC) ? -1 : fdatasync(fd);
}

int sc_sys_fsync(int fd)
{
	return fails(CALL_FSYNC) ? -1 : fsync(fd);
}

int sc_sys_rename(const char *from, const char *to)
{
	return fails(CALL_RENAME) ? -1 : rename(from, to);
}

int sc_sys_link(const char *from, const char *to)
{
	return fails(CALL_LINK) ? -1 : link(from, to);
}

int sc_sys_unlink(const char *path)
{
	return fails(CALL_UNLINK) ? -1 : unlink(path);
}

void *sc_malloc(size_t size)
{
	return fails(CALL_MALLOC) ? NULL : malloc(size ? size : 1);
}

void *sc_calloc(size_t count, size_t size)
{
	return fails(CALL_MALLOC) ? NULL : calloc(count ? count : 1, size ? size : 1);
}

void *sc_realloc(void *old, size_t size)
{
	return fails(CALL_MALLOC) ? NULL : realloc(old, size ? size : 1);
}

int sc_array_grow(void *items_ptr, size_t *cap, size_t count, size_t item_size)
{
	size_t new_cap = *cap ? *cap : 8;
	void *items;

	if (count > SIZE_MAX / 8 / item_size)
		return SC_E_NOMEM;
	while (new_cap < count)
		new_cap *= 2;
	memcpy(&items, items_ptr, sizeof(items));
	items = sc_realloc(items, new_cap * item_size);
	if (!items)
		return SC_E_NOMEM;
	memcpy(items_ptr, &items, sizeof(items));
	*cap = new_cap;
	return 0;
}

void sc_sys_expect(bool holds, const char *condition, const char *file, int line)
{
#ifdef SC_LIBSC
	(void)holds, (void)condition, (void)file, (void)line;
#else
	if (holds)
		return;
	fprintf(stderr, "%s: internal error: %s:%d: expected %s; please report this\n",
		program_invocation_short_name, file, line, condition);
	_exit(EX_SOFTWARE);
#endif
}
