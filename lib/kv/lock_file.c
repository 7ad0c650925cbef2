/*
 * kv/lock_file.c: LMDB's lock file: its disk space and its users.
 *
 * Readers and writers change that file through a mapping, so a page that the file system has no
 * block for raises SIGBUS. LMDB creates the file as a hole, and a copy-on-write file system may need
 * a new block even for a page that has one.
 */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/fs.h>
#include <stdio.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/owner.h"
#include "kv/kv_internal.h"

#define READER_BYTES 64 /* sizeof(MDB_reader) */
#define HEADER_BYTES 4096

/* Btrfs accepts this only for an empty file. Other file systems refuse it. */
static void disable_copy_on_write(int fd)
{
	int flags = 0;

	if (ioctl(fd, FS_IOC_GETFLAGS, &flags) < 0 || flags & FS_NOCOW_FL)
		return;
	flags |= FS_NOCOW_FL;
	(void)ioctl(fd, FS_IOC_SETFLAGS, &flags);
}

/* Keeps the file's size, from which LMDB derives the number of readers. */
static int allocate(int fd, off_t bytes)
{
	bool failed = fallocate(fd, FALLOC_FL_KEEP_SIZE, 0, bytes) < 0;

	return failed && (errno == ENOSPC || errno == EDQUOT) ? errno : 0;
}

/*
 * Causes the write fault of every page without changing it, which also unshares the blocks of a
 * cloned file. EFAULT stands for SIGBUS. Linux before 5.14 returns EINVAL.
 */
static int claim_pages(int fd, size_t bytes)
{
	void *map = mmap(NULL, bytes, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
	int rc;

	if (map == MAP_FAILED)
		return errno;
	rc = madvise(map, bytes, MADV_POPULATE_WRITE) < 0 && errno == EFAULT ? ENOSPC : 0;
	munmap(map, bytes);
	return rc;
}

static bool lock_path(const char *path, char ret_lock[PATH_MAX])
{
	return snprintf(ret_lock, PATH_MAX, "%s-lock", path) < PATH_MAX;
}

int sc_kv_prepare_lock_file(const char *path, unsigned readers)
{
	const off_t need = (off_t)readers * READER_BYTES + HEADER_BYTES;
	char lock[PATH_MAX];
	struct stat st;
	int fd, rc;

	if (!lock_path(path, lock))
		return ENAMETOOLONG;
	fd = sc_owner_open(lock, O_RDWR, 0666, path);
	if (fd < 0)
		return errno == EROFS ? 0 : errno; /* LMDB reads a read-only mount without one */
	rc = fstat(fd, &st) < 0 ? errno : 0;
	if (!rc && st.st_size == 0)
		disable_copy_on_write(fd);
	if (!rc && st.st_blocks * 512 < need)
		rc = allocate(fd, need);
	if (!rc && st.st_size > 0)
		rc = claim_pages(fd, (size_t)st.st_size);
	close(fd);
	return rc;
}

/* Users share a lock on the first byte. This kind of lock also conflicts with the process's own. */
int sc_kv_pin_lock_file(const char *path)
{
	char lock[PATH_MAX];
	int fd = lock_path(path, lock) ? open(lock, O_RDONLY | O_NONBLOCK | O_CLOEXEC) : -1;

	if (fd >= 0)
		(void)fcntl(fd, F_OFD_SETLK, &(struct flock){ .l_type = F_RDLCK, .l_len = 1 });
	return fd;
}
