/*
 * base/pool.h: the process's worker threads, for short computations whose results are needed in order.
 *
 * Owns      its threads, which start on demand, block all signals and last as long as the process.
 *           A job is the caller's, who leaves it alone from submitting it until its wait or cancel.
 * Errors    none. If no thread can start, each job runs when it is awaited.
 * Safety    any thread. A job must not block. After fork(2), the child must exec before it uses this.
 *
 * Jobs start in the order of submission. A thread that waits runs jobs too, so the pool has one thread
 * fewer than there are cores.
 */
#ifndef SC_BASE_POOL_H
#define SC_BASE_POOL_H

#define SC_POOL_CORES_MAX 16u

struct sc_pool_job {
	void (*run)(struct sc_pool_job *job);
	/* private; zero at first */
	enum { SC_POOL_IDLE, SC_POOL_QUEUED, SC_POOL_RUNNING } state;
	struct sc_pool_job *next;
};

/* How many jobs in flight keep the cores busy; 0 if the process may use only one core. */
unsigned sc_pool_depth(void);
void sc_pool_submit(struct sc_pool_job *job);
/* Returns when JOB has run, or at once if it was not submitted. */
void sc_pool_wait(struct sc_pool_job *job);
/* The same, but a job that has not started never runs. */
void sc_pool_cancel(struct sc_pool_job *job);

#endif
