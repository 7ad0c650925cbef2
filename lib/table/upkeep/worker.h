/*
 * table/upkeep/worker.h: sc_upkeep_run in a child process, which may crash or be slow.
 *
 * The child executes the parent's program again, because the parent's threads may hold locks at the
 * moment of a fork. That program must call sc_upkeep_worker_main if it is given --table-worker.
 *
 * Owns      the child, which is killed by sc_upkeep_worker_free and when the thread that started it
 *           ends.
 * Errors    those of table/upkeep/upkeep.h; SC_E_INTERNAL if the child died.
 * Safety    one thread at a time. The child uses the default store settings.
 */
#ifndef SC_TABLE_UPKEEP_WORKER_H
#define SC_TABLE_UPKEEP_WORKER_H

#include "table/upkeep/upkeep.h"

struct sc_upkeep_worker;

/* In shared memory. While the child runs, use only the atomic members. */
struct sc_upkeep_shared {
	struct sc_upkeep_report report;
	struct sc_store_watch watch; /* of the archive */
	atomic_bool paused;          /* the child does not continue after its current request */
	atomic_bool announces;       /* the child waits until the parent has printed `announcement` and cleared this */
	struct sc_err announcement;
};

int sc_upkeep_worker_new(const struct sc_upkeep_job *job, struct sc_upkeep_worker **ret_worker, struct sc_err *err);
void sc_upkeep_worker_free(struct sc_upkeep_worker *worker);
/* 1 if it is still running; otherwise its result, once. */
int sc_upkeep_worker_poll(struct sc_upkeep_worker *worker, struct sc_err *err);
struct sc_upkeep_shared *sc_upkeep_worker_shared(struct sc_upkeep_worker *worker);
/* Returns only if this process was not started by sc_upkeep_worker_new. */
int sc_upkeep_worker_main(const char *path, struct sc_err *err);

#endif
