/* base/pool.c: see base/pool.h. */
#include "base/pool.h"

#include <sched.h>
#include <sys/param.h>

#include "base/thread.h"

static pthread_once_t counted = PTHREAD_ONCE_INIT;
static unsigned cores;

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t submitted = PTHREAD_COND_INITIALIZER, finished = PTHREAD_COND_INITIALIZER;
static struct sc_pool_job *queue; /* a few dozen at most, so it is searched from the front */
static unsigned threads, unfinished;

static void count_cores(void)
{
	cpu_set_t set;

	cores = sched_getaffinity(0, sizeof(set), &set) == 0 ? (unsigned)CPU_COUNT(&set) : 1;
	cores = MIN(cores, SC_POOL_CORES_MAX);
}

unsigned sc_pool_depth(void)
{
	pthread_once(&counted, count_cores);
	return cores > 1 ? cores + 4 : 0;
}

/* The pointer to JOB in the queue; for NULL, the queue's end. */
static struct sc_pool_job **link_to(const struct sc_pool_job *job)
{
	struct sc_pool_job **link = &queue;

	while (*link && *link != job)
		link = &(*link)->next;
	return link;
}

/* Releases the lock while the queued JOB runs. */
static void run(struct sc_pool_job *job)
{
	*link_to(job) = job->next;
	job->state = SC_POOL_RUNNING;
	pthread_mutex_unlock(&lock);
	job->run(job);
	pthread_mutex_lock(&lock);
	job->state = SC_POOL_IDLE;
	unfinished--;
	pthread_cond_broadcast(&finished);
}

static void *work(void *unused)
{
	pthread_mutex_lock(&lock);
	for (;;) {
		while (!queue)
			pthread_cond_wait(&submitted, &lock);
		run(queue);
	}
	return unused;
}

void sc_pool_submit(struct sc_pool_job *job)
{
	pthread_t thread;

	pthread_once(&counted, count_cores);
	pthread_mutex_lock(&lock);
	job->state = SC_POOL_QUEUED;
	job->next = NULL;
	*link_to(NULL) = job;
	unfinished++;
	if (threads < MIN(unfinished, cores - 1) && sc_thread_start(&thread, work, NULL) == 0) {
		pthread_detach(thread);
		threads++;
	}
	pthread_mutex_unlock(&lock);
	pthread_cond_signal(&submitted);
}

void sc_pool_wait(struct sc_pool_job *job)
{
	pthread_mutex_lock(&lock);
	while (job->state != SC_POOL_IDLE) {
		if (job->state == SC_POOL_QUEUED)
			run(job);
		else if (queue)
			run(queue);
		else
			pthread_cond_wait(&finished, &lock);
	}
	pthread_mutex_unlock(&lock);
}

void sc_pool_cancel(struct sc_pool_job *job)
{
	pthread_mutex_lock(&lock);
	if (job->state == SC_POOL_QUEUED) {
		*link_to(job) = job->next;
		job->state = SC_POOL_IDLE;
		unfinished--;
	}
	while (job->state != SC_POOL_IDLE)
		pthread_cond_wait(&finished, &lock);
	pthread_mutex_unlock(&lock);
}
