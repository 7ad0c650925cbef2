/*
 * skip_preload.c: an LD_PRELOAD shim whose clocks run, and skip ahead when a test says so.
 *
 * SC_SKIP_FILE names a file with one native 64-bit integer: the seconds skipped so far. Unlike
 * clock_preload.c, it suits programs with threads, because it converts their deadlines back.
 */
#include <dlfcn.h>
#include <fcntl.h>
#include <linux/futex.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/sysinfo.h>
#include <time.h>
#include <unistd.h>

#define WAKE_MS 250

enum { FUTEX_OPERATION = 1, FUTEX_DEADLINE = 3, SYSCALL_ARGUMENTS = 6 };

static const int64_t none;
static const volatile int64_t *skipped_s = &none;

__attribute__((constructor)) static void map_file(void)
{
	const char *path = getenv("SC_SKIP_FILE");
	int fd = path ? open(path, O_RDONLY | O_CLOEXEC) : -1;
	void *map = mmap(NULL, sizeof(*skipped_s), PROT_READ, MAP_SHARED, fd, 0);

	if (map == MAP_FAILED)
		abort();
	close(fd);
	skipped_s = map;
}

static struct timespec real_time(const struct timespec *at)
{
	return (struct timespec){ at->tv_sec - *skipped_s, at->tv_nsec };
}

/* Rust, and so SlateDB, waits this way. */
long syscall(long sysno, ...)
{
	static long (*real)(long, ...);
	void *args[SYSCALL_ARGUMENTS];
	struct timespec deadline;
	va_list list;

	if (!real)
		*(void **)&real = dlsym(RTLD_NEXT, "syscall");
	va_start(list, sysno);
	for (int i = 0; i < SYSCALL_ARGUMENTS; i++)
		args[i] = va_arg(list, void *);
	va_end(list);
	if (sysno == SYS_futex && args[FUTEX_DEADLINE] &&
	    ((int)(intptr_t)args[FUTEX_OPERATION] & FUTEX_CMD_MASK) == FUTEX_WAIT_BITSET) {
		deadline = real_time(args[FUTEX_DEADLINE]);
		args[FUTEX_DEADLINE] = &deadline;
	}
	return real(sysno, args[0], args[1], args[2], args[3], args[4], args[5]);
}

int pthread_cond_clockwait(pthread_cond_t *restrict cond, pthread_mutex_t *restrict mutex,
			   clockid_t clock_id, const struct timespec *restrict abstime)
{
	int (*real)(pthread_cond_t *, pthread_mutex_t *, clockid_t, const struct timespec *);
	struct timespec deadline = real_time(abstime);

	*(void **)&real = dlsym(RTLD_NEXT, "pthread_cond_clockwait");
	return real(cond, mutex, clock_id, &deadline);
}

int sem_clockwait(sem_t *restrict sem, clockid_t clock, const struct timespec *restrict abstime)
{
	int (*real)(sem_t *, clockid_t, const struct timespec *);
	struct timespec deadline = real_time(abstime);

	*(void **)&real = dlsym(RTLD_NEXT, "sem_clockwait");
	return real(sem, clock, &deadline);
}

/* An event loop wakes early, so that it notices a skip. */
int epoll_wait(int epfd, struct epoll_event *events, int maxevents, int timeout)
{
	return epoll_pwait(epfd, events, maxevents, timeout > WAKE_MS ? WAKE_MS : timeout, NULL);
}

int clock_gettime(clockid_t clock_id, struct timespec *tp)
{
	int rc = (int)syscall(SYS_clock_gettime, clock_id, tp);

	if (!rc)
		tp->tv_sec += *skipped_s;
	return rc;
}

int sysinfo(struct sysinfo *info)
{
	int rc = (int)syscall(SYS_sysinfo, info);

	if (!rc)
		info->uptime += *skipped_s;
	return rc;
}

/* libcurl expires its cache of names by this clock. */
time_t time(time_t *timer)
{
	struct timespec now = { 0 };

	(void)clock_gettime(CLOCK_REALTIME, &now);
	if (timer)
		*timer = now.tv_sec;
	return now.tv_sec;
}
