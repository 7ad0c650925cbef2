/* Preloaded: every file system has the type of Docker Desktop's bind mounts on macOS. */
#include <sys/syscall.h>
#include <sys/vfs.h>
#include <unistd.h>

#define TYPE 0x6a656a63

static int with_type(long rc, struct statfs *fs)
{
	if (rc == 0)
		fs->f_type = TYPE;
	return (int)rc;
}

int statfs(const char *file, struct statfs *buf)
{
	return with_type(syscall(SYS_statfs, file, buf), buf);
}

int fstatfs(int fildes, struct statfs *buf)
{
	return with_type(syscall(SYS_fstatfs, fildes, buf), buf);
}
