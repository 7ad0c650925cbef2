/* Preloaded: as under gVisor, signalfd returns 0 when it changes an existing descriptor. */
#include <signal.h>
#include <sys/signalfd.h>
#include <sys/syscall.h>
#include <unistd.h>

int signalfd(int fd, const sigset_t *mask, int flags)
{
	const int rc = (int)syscall(SYS_signalfd4, fd, mask, _NSIG / 8, flags);

	return rc >= 0 && fd >= 0 ? 0 : rc;
}
