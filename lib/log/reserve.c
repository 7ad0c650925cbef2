/*
 * reserve.c: replacing log.json and the small files beside it, also on a full disk.
 *
 * Space that is released could go to any other writer, so the reserve is never released. It
 * consists of spare files with allocated blocks. The new content overwrites a spare, which is then
 * exchanged with the file, so the old file is the next spare. A spare stays with one name, because
 * a slow reader may still have it open under that name.
 */
#include <fcntl.h>
#include <stdio.h>
#include <time.h>
#include <unistd.h>

#include "base/file.h"
#include "log/log_internal.h"

#define SETTINGS_SPARE ".spare." SC_LOG_SETTINGS
#define OUTAGES_FILE "outages.jsonl"
#define GROWTH_BYTES 1024
#define UNASSIGNED_BYTES (8U << 10)

/* A file that does not exist yet uses both: one becomes the file, and the other its spare. */
static const char *const unassigned[] = { ".spare.1", ".spare.2" };

static bool has_blocks(const char *path, size_t bytes)
{
	struct stat st;

	return lstat(path, &st) == 0 && (uint64_t)st.st_blocks * 512 >= bytes;
}

/* Changes no content, so it needs no lock. */
static void allocate(const struct sc_log *log, const char *name, size_t bytes)
{
	char path[PATH_MAX];
	int fd;

	sc_log_file(log, path, name);
	fd = has_blocks(path, bytes) ? -1 : sc_log_open_file(log, path, O_RDWR);
	if (fd >= 0)
		(void)fallocate(fd, FALLOC_FL_KEEP_SIZE, 0, (off_t)bytes);
	sc_close(&fd);
}

void sc_reserve_fill(const struct sc_log *log)
{
	struct stat st;

	if (fstatat(log->dir_fd, SC_LOG_SETTINGS, &st, 0) < 0)
		return;
	allocate(log, SETTINGS_SPARE, (size_t)st.st_size + GROWTH_BYTES);
	for (size_t i = 0; i < SC_COUNT(unassigned); i++)
		allocate(log, unassigned[i], UNASSIGNED_BYTES);
	/* Dropped rows are appended to it, and it can outgrow the spares. */
	if (fstatat(log->dir_fd, OUTAGES_FILE, &st, 0) == 0)
		allocate(log, OUTAGES_FILE, (size_t)st.st_size + GROWTH_BYTES);
}

/* Gives SPARE the blocks for BYTES, if the reserve has them. */
static bool assign(const char *log_path, const char *spare, size_t bytes)
{
	char path[PATH_MAX];

	for (size_t i = 0; i < SC_COUNT(unassigned) && !has_blocks(spare, bytes); i++) {
		snprintf(path, sizeof(path), "%s/%s", log_path, unassigned[i]);
		if (has_blocks(path, bytes))
			sc_sys_rename(path, spare);
	}
	return has_blocks(spare, bytes);
}

static int overwrite(const char *spare, struct sc_span data, struct sc_err *err)
{
	struct timespec times[2] = { { .tv_nsec = UTIME_OMIT } };
	int fd = open(spare, O_WRONLY | O_CLOEXEC | O_NOFOLLOW);
	int rc = fd < 0 ? sc_log_sys_err(err, SC_E_IO, "cannot open", "file", spare)
			: sc_pwrite_all(fd, data.data, data.len, 0, spare, err);

	if (rc == 0 && (ftruncate(fd, (off_t)data.len) < 0 || sc_sys_fsync(fd) < 0))
		rc = sc_log_sys_err(err, SC_E_IO, "cannot write", "file", spare);
	/* The inode recurs, so only its time shows a change, and the kernel's own is coarse. */
	if (rc == 0 && clock_gettime(CLOCK_REALTIME, &times[1]) == 0)
		(void)futimens(fd, times);
	sc_close(&fd);
	return rc;
}

int sc_reserve_replace(const char *log_path, const char *path, struct sc_span data,
		       struct sc_err *err)
{
	char model[PATH_MAX], spare[PATH_MAX];
	struct sc_err own;
	int rc;

	err = err ? err : &own;
	snprintf(model, sizeof(model), "%s/" SC_LOG_SETTINGS, log_path);
	snprintf(spare, sizeof(spare), "%s/.spare.%s", log_path, strrchr(path, '/') + 1);
	rc = sc_replace_file_like(path, data, model, err);
	if (rc == 0 || !sc_log_no_space(err) || !assign(log_path, spare, data.len))
		return rc;
	rc = sc_sync_dir(log_path, err); /* the previous exchange may not be on disk yet */
	if (rc == 0)
		rc = overwrite(spare, data, err);
	if (rc == 0 && renameat2(AT_FDCWD, spare, AT_FDCWD, path, RENAME_EXCHANGE) < 0 &&
	    sc_sys_rename(spare, path) < 0)
		rc = sc_log_sys_err(err, SC_E_IO, "cannot replace", "file", path);
	return rc < 0 ? rc : sc_sync_dir(log_path, err);
}
