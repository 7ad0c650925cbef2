/* log/pending.c: see log/pending.h. */
#include "log/pending.h"

#include <fcntl.h>

#include "base/file.h"

#define LOCK_START (1 << 30) /* tells ours from a lock on the whole directory */
#define SYNC_MS 1000

static int open_directory(const char *log)
{
	return open(log, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
}

int sc_pending_announce(const char *log, int64_t interval_ms)
{
	struct flock range = { .l_type = F_RDLCK, .l_start = LOCK_START, .l_len = interval_ms };
	int fd = interval_ms > 0 ? open_directory(log) : -1;

	if (fd >= 0 && fcntl(fd, F_OFD_SETLK, &range) < 0)
		sc_close(&fd);
	return fd;
}

/* Any announced interval above INTERVAL_MS, or 0. */
static int64_t find_longer_ms(int fd, int64_t interval_ms)
{
	struct flock range = { .l_type = F_WRLCK, .l_start = LOCK_START + interval_ms, .l_len = 1 };

	if (fcntl(fd, F_OFD_GETLK, &range) < 0 || range.l_type == F_UNLCK)
		return 0;
	return range.l_start == LOCK_START ? range.l_len : 0;
}

int64_t sc_pending_ms(const char *log)
{
	int fd = open_directory(log);
	int64_t longest_ms = 0, longer_ms;

	while (fd >= 0 && (longer_ms = find_longer_ms(fd, longest_ms)) > 0)
		longest_ms = longer_ms;
	sc_close(&fd);
	return longest_ms ? longest_ms + SYNC_MS : 0;
}
