/*
 * durable/server/jobs.h: threads for requests that may wait for object storage.
 *
 * Owns      its threads; jobs are the caller's memory.
 * Errors    SC_E_NOMEM.
 * Safety    any thread.
 *
 * A thread is added whenever a job would have to wait for one, up to the pool's maximum.
 */
#ifndef SC_DURABLE_SERVER_JOBS_H
#define SC_DURABLE_SERVER_JOBS_H

#include <sys/queue.h>

#include "base/err.h"

enum { SC_DS_JOBS_THREADS_MAX = 128 }; /* of any pool */

struct sc_ds_jobs;

struct sc_ds_job {
	void (*run)(struct sc_ds_job *job); /* may free the job */
	STAILQ_ENTRY(sc_ds_job) link;
};

int sc_ds_jobs_new(size_t threads_max, struct sc_ds_jobs **ret_pool, struct sc_err *err);
void sc_ds_jobs_submit(struct sc_ds_jobs *pool, struct sc_ds_job *job);
/* Waits for all jobs. Accepts NULL. */
void sc_ds_jobs_free(struct sc_ds_jobs *pool);

#endif
