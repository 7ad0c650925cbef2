/* The thread pool: blocked jobs delay no other, and every job runs. */
#include <semaphore.h>

#include "../../check.h"
#include "durable/server/jobs.h"

static sem_t started, released;

static void block(struct sc_ds_job *job)
{
	(void)job;
	sem_post(&started);
	sem_wait(&released);
}

TEST(jobs_run_concurrently_up_to_the_limit_and_the_rest_follow)
{
	enum { EXTRA = 5, COUNT = SC_DS_JOBS_THREADS_MAX + EXTRA };
	static struct sc_ds_job jobs[COUNT];
	struct sc_ds_jobs *pool;
	int late;

	sem_init(&started, 0, 0);
	sem_init(&released, 0, 0);
	CHECK_INT(sc_ds_jobs_new(SC_DS_JOBS_THREADS_MAX, &pool, NULL), 0);
	for (int i = 0; i < COUNT; i++) {
		jobs[i].run = block;
		sc_ds_jobs_submit(pool, &jobs[i]);
	}
	for (int i = 0; i < SC_DS_JOBS_THREADS_MAX; i++)
		sem_wait(&started);
	CHECK_INT(sem_trywait(&started), -1);
	for (int i = 0; i < COUNT; i++)
		sem_post(&released);
	sc_ds_jobs_free(pool);
	sem_getvalue(&started, &late);
	CHECK_INT(late, EXTRA);
}
