/* cluster/holder.c: see cluster/holder.h. */
#include "cluster/holder.h"

#include <fcntl.h>
#include <linux/magic.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/xattr.h>
#include <xxhash.h>

#include "base/file.h"

#define ATTRIBUTE "user.sc.holders"
#define MARKS_MAX 32 /* a holder may die before it has claimed the leases of the one before */
#define ZFS_MAGIC 0x2fc12fc1

/* A network or FUSE file system may give the number of an open directory to another. */
static bool pins_inode_numbers(const struct statfs *fs)
{
	switch ((uint32_t)fs->f_type) {
	case BTRFS_SUPER_MAGIC:
	case EXT4_SUPER_MAGIC:
	case F2FS_SUPER_MAGIC:
	case OVERLAYFS_SUPER_MAGIC:
	case TMPFS_MAGIC:
	case XFS_SUPER_MAGIC:
	case ZFS_MAGIC:
		return true;
	default:
		return false;
	}
}

static bool identify(int fd, uint64_t *ret_seed)
{
	char boot[SC_UUID_TEXT];
	struct statfs fs;
	struct stat st;
	uint64_t seed;

	if (fstat(fd, &st) < 0 || fstatfs(fd, &fs) < 0 || !pins_inode_numbers(&fs))
		return false;
	sc_boot_id(boot);
	seed = XXH64(boot, sizeof(boot), 0);
	seed = XXH64(&st.st_dev, sizeof(st.st_dev), seed);
	seed = XXH64(&st.st_ino, sizeof(st.st_ino), seed);
	/* Btrfs may give the device number of a deleted subvolume to a snapshot of it. */
	*ret_seed = XXH64(&fs.f_fsid, sizeof(fs.f_fsid), seed);
	return true;
}

static int64_t mark_of(const struct sc_holder *holder, const char *name)
{
	return (int64_t)(XXH64(name, strlen(name), holder->seed) >> 2);
}

static bool is_unlocked(int fd, int64_t mark)
{
	struct flock range = { .l_type = F_WRLCK, .l_start = mark, .l_len = 1 };

	return fcntl(fd, F_OFD_GETLK, &range) == 0 && range.l_type == F_UNLCK;
}

/* Oldest first. Returns their number. */
static size_t read_marks(int fd, int64_t ret_marks[MARKS_MAX])
{
	ssize_t len = fgetxattr(fd, ATTRIBUTE, ret_marks, MARKS_MAX * sizeof(*ret_marks));

	return len < 0 ? 0 : (size_t)len / sizeof(*ret_marks);
}

/* A race may lose a mark, which only loses a proof. */
static void list_mark(int fd, int64_t mark)
{
	int64_t marks[MARKS_MAX];
	size_t count = read_marks(fd, marks), dropped = 0;

	if (count == MARKS_MAX) {
		count--;
		while (dropped < count && !is_unlocked(fd, marks[dropped]))
			dropped++;
		memmove(marks + dropped, marks + dropped + 1, (count - dropped) * sizeof(*marks));
	}
	marks[count++] = mark;
	(void)fsetxattr(fd, ATTRIBUTE, marks, count * sizeof(*marks), 0);
}

void sc_holder_open(struct sc_holder *holder, const char *directory)
{
	struct flock range = { .l_type = F_RDLCK, .l_len = 1 };

	sc_uuid(holder->name);
	holder->fd = directory ? open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC) : -1;
	if (holder->fd < 0 || !identify(holder->fd, &holder->seed)) {
		sc_close(&holder->fd);
		return;
	}
	range.l_start = mark_of(holder, holder->name);
	if (fcntl(holder->fd, F_OFD_SETLK, &range) == 0)
		list_mark(holder->fd, range.l_start);
}

void sc_holder_close(struct sc_holder *holder)
{
	if (holder->name[0])
		sc_close(&holder->fd);
}

bool sc_holder_outlived(const struct sc_holder *holder, const char *name)
{
	int64_t marks[MARKS_MAX], mark;

	/* A descriptor does not see its own lock. */
	if (holder->fd < 0 || strcmp(name, holder->name) == 0)
		return false;
	mark = mark_of(holder, name);
	for (size_t i = read_marks(holder->fd, marks); i > 0; i--)
		if (marks[i - 1] == mark)
			return is_unlocked(holder->fd, mark);
	return false;
}
