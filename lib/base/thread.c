/* base/thread.c: threads that leave signals to others. */
#include "base/thread.h"

#include <signal.h>
#include <time.h>

int sc_thread_start(pthread_t *ret_thread, void *(*run)(void *arg), void *arg)
{
	sigset_t all, old;
	int rc;

	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &old);
	rc = pthread_create(ret_thread, NULL, run, arg);
	pthread_sigmask(SIG_SETMASK, &old, NULL);
	return rc;
}

void sc_cond_wait_ms(pthread_cond_t *cond, pthread_mutex_t *lock, int64_t limit_ms)
{
	struct timespec until;
	int64_t ns;

	clock_gettime(CLOCK_MONOTONIC, &until);
	ns = until.tv_nsec + limit_ms * 1000000;
	until.tv_sec += ns / 1000000000;
	until.tv_nsec = ns % 1000000000;
	pthread_cond_clockwait(cond, lock, CLOCK_MONOTONIC, &until);
}
