/*
 * mutate.h: the switches that tests/model/mutate.py puts around each guard, in its copy of the sources.
 *
 * SC_GUARDS_OFF has a digit for each guard; 1 disables it. A guard that may have made a difference
 * appends its number to the file SC_GUARDS_USED, once in each process.
 */
#ifndef SC_TESTS_MUTATE_H
#define SC_TESTS_MUTATE_H

#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

__attribute__((weak)) _Thread_local int guard_unsynced, guard_unchecked;

static inline bool guard_is_off(int id)
{
	const char *digits = getenv("SC_GUARDS_OFF");

	return digits && digits[id] == '1';
}

/* It avoids open and write, which tests count and fail. */
static inline void guard_note(int id)
{
	const char *path = getenv("SC_GUARDS_USED");
	const int saved = errno;
	const long fd = path ? syscall(SYS_openat, AT_FDCWD, path, O_WRONLY | O_APPEND) : -1;

	if (fd >= 0) {
		dprintf((int)fd, "%d\n", id);
		syscall(SYS_close, fd);
	}
	errno = saved;
}

#define GUARD_NOTE(ID, IS_USED) \
	do { \
		static bool is_noted; \
		if (!is_noted && (IS_USED)) { \
			is_noted = true; \
			guard_note(ID); \
		} \
	} while (0)

#define GUARD_REPLACE(ID, REPLACEMENT, IS_USED, ...) \
	(guard_is_off(ID) ? (REPLACEMENT) : ({ \
		const __auto_type guard_result = (__VA_ARGS__); \
		GUARD_NOTE(ID, IS_USED); \
		guard_result; \
	}))

#define GUARD_MUTE(ID, DEPTH, IS_USED, ...) \
	({ \
		(DEPTH) += guard_is_off(ID); \
		const int guard_result = (__VA_ARGS__); \
		(DEPTH) -= guard_is_off(ID); \
		GUARD_NOTE(ID, IS_USED); \
		guard_result; \
	})

#endif
