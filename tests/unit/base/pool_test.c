/* pool_test: with several callers at once, an awaited job has run once, and a cancelled one is left alone. */
#include <stdlib.h>

#include "../check.h"
#include "base/pool.h"
#include "base/thread.h"

#define CALLERS 4
#define JOBS 16
#define ROUNDS 200

struct counter {
	struct sc_pool_job job;
	int started, finished;
};

static void count(struct sc_pool_job *job)
{
	struct counter *c = (struct counter *)job;

	c->started++;
	for (volatile int i = 0; i < 5000; i++)
		continue;
	c->finished++;
}

static void *call(void *arg)
{
	int *wrong = arg;

	for (int round = 0; round < ROUNDS; round++) {
		struct counter counters[JOBS];
		int seen[JOBS];

		for (int i = 0; i < JOBS; i++) {
			counters[i] = (struct counter){ .job.run = count };
			sc_pool_submit(&counters[i].job);
		}
		for (int i = 0; i < JOBS; i++) {
			if (i % 3) {
				sc_pool_wait(&counters[i].job);
				*wrong += counters[i].finished != 1;
			} else {
				sc_pool_cancel(&counters[i].job);
			}
			seen[i] = counters[i].finished;
		}
		for (int i = 0; i < JOBS; i++)
			*wrong += counters[i].started != seen[i];
	}
	return NULL;
}

TEST(jobs_of_several_callers_run_once)
{
	pthread_t threads[CALLERS];
	int wrong[CALLERS] = { 0 };

	for (int i = 0; i < CALLERS; i++)
		CHECK_INT(sc_thread_start(&threads[i], call, &wrong[i]), 0);
	for (int i = 0; i < CALLERS; i++) {
		CHECK_INT(pthread_join(threads[i], NULL), 0);
		CHECK_INT(wrong[i], 0);
	}
}

TEST(a_job_that_was_not_submitted_does_not_run)
{
	struct counter c = { .job.run = count };

	sc_pool_wait(&c.job);
	sc_pool_cancel(&c.job);
	CHECK_INT(c.started, 0);
}
