/*
 * clock_preload.c: an LD_PRELOAD shim that lets a test set a program's clocks.
 *
 * SC_CLOCK_FILE names a file of two to four native 64-bit integers, in microseconds: CLOCK_REALTIME,
 * CLOCK_MONOTONIC, the uptime that sysinfo(2) reports, and CLOCK_BOOTTIME. Zero, or a missing
 * integer, selects the real value. Kernel timers still run in real time, so a program notices a
 * change when its next timer would have been due.
 */
#include <dlfcn.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/sysinfo.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

enum { UPTIME = 2, BOOTTIME, CLOCKS };

static const volatile int64_t *clocks_us;

__attribute__((constructor)) static void map_clock(void)
{
	const char *path = getenv("SC_CLOCK_FILE");
	int fd = path ? open(path, O_RDONLY | O_CLOEXEC) : -1;
	void *map;

	if (fd < 0)
		abort();
	/* The rest of the page reads as zeros after the end of a shorter file. */
	map = mmap(NULL, CLOCKS * sizeof(*clocks_us), PROT_READ, MAP_SHARED, fd, 0);
	if (map == MAP_FAILED)
		abort();
	close(fd);
	clocks_us = map;
}

int clock_gettime(clockid_t clock_id, struct timespec *tp)
{
	bool ours = clocks_us && (clock_id == CLOCK_REALTIME || clock_id == CLOCK_MONOTONIC);
	int64_t us = ours ? clocks_us[clock_id] : 0;

	if (clocks_us && clock_id == CLOCK_BOOTTIME)
		us = clocks_us[BOOTTIME];
	if (!us)
		return (int)syscall(SYS_clock_gettime, clock_id, tp);
	tp->tv_sec = us / 1000000;
	tp->tv_nsec = us % 1000000 * 1000;
	return 0;
}

/* The caller has computed ABSTIME from the test's clock, but the kernel compares it with the real one. */
int pthread_cond_clockwait(pthread_cond_t *restrict cond, pthread_mutex_t *restrict mutex,
			   clockid_t clock_id, const struct timespec *restrict abstime)
{
	typeof(pthread_cond_clockwait) *wait = dlsym(RTLD_NEXT, "pthread_cond_clockwait");
	struct timespec shown = {}, real = {};
	int64_t ns;

	clock_gettime(clock_id, &shown);
	syscall(SYS_clock_gettime, clock_id, &real);
	ns = ((real.tv_sec + abstime->tv_sec - shown.tv_sec) * INT64_C(1000000000)) + real.tv_nsec +
	     abstime->tv_nsec - shown.tv_nsec;
	return wait(cond, mutex, clock_id, &(struct timespec){ ns / 1000000000, ns % 1000000000 });
}

/* Node.js reads the time this way. */
int gettimeofday(struct timeval *restrict tv, void *restrict tz)
{
	struct timespec now = { 0 };
	int rc = clock_gettime(CLOCK_REALTIME, &now);

	(void)tz;
	TIMESPEC_TO_TIMEVAL(tv, &now);
	return rc;
}

int sysinfo(struct sysinfo *info)
{
	int rc = (int)syscall(SYS_sysinfo, info);
	int64_t us = clocks_us ? clocks_us[UPTIME] : 0;

	if (!rc && us)
		info->uptime = us / 1000000;
	return rc;
}
