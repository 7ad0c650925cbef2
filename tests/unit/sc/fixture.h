/* Shared by the tests of the public API. They run in a temporary directory. */
#ifndef SC_TESTS_SC_FIXTURE_H
#define SC_TESTS_SC_FIXTURE_H

#include <ftw.h>
#include <limits.h>
#include <poll.h>
#include <stdbool.h>
#include <stdlib.h>
#include <unistd.h>

#include "../check.h"
#include "sc/error.h"

#define WAIT_MS 30000

#define RETURNS(CALL, WANT) \
	do { \
		int result = (CALL); \
		if (result != (WANT)) \
			FAIL("%s returned %d: %s", #CALL, result, result < 0 ? error.message : ""); \
	} while (0)

static struct sc_error error;
static char directory[PATH_MAX];

static bool readable(int fd, int timeout_ms)
{
	return poll(&(struct pollfd){ .fd = fd, .events = POLLIN }, 1, timeout_ms) == 1;
}

static int remove_entry(const char *path, const struct stat *st, int type, struct FTW *walk)
{
	(void)st, (void)type, (void)walk;
	return remove(path);
}

static void remove_tree(const char *path)
{
	nftw(path, remove_entry, 8, FTW_DEPTH | FTW_PHYS);
}

__attribute__((constructor)) static void enter_directory(void)
{
	const char *parent = getenv("TMPDIR");

	snprintf(directory, sizeof(directory), "%s/libsc-XXXXXX", parent ? parent : "/tmp");
	if (!mkdtemp(directory) || chdir(directory) < 0)
		abort();
}

__attribute__((destructor)) static void remove_directory(void)
{
	remove_tree(directory);
}

#endif
