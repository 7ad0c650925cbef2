/*
 * table/upkeep/worker.h: sc_upkeep_run in a child process, which may crash or be slow.
 *
 * Owns      the child, which is killed by sc_upkeep_worker_free and when its parent dies.
 * Errors    those of table/upkeep/upkeep.h; SC_E_INTERNAL if the child died.
 * Safety    for a single-threaded program. The child keeps only descriptors 0 to 2.
 */
#ifndef SC_TABLE_UPKEEP_WORKER_H
#define SC_TABLE_UPKEEP_WORKER_H

#include "table/upkeep/upkeep.h"

struct sc_upkeep_worker;

int sc_upkeep_worker_new(const struct sc_upkeep_job *job, struct sc_upkeep_worker **ret_worker, struct sc_err *err);
void sc_upkeep_worker_free(struct sc_upkeep_worker *worker);
/* 1 if it is still running after WAIT_MS or a signal; otherwise its result, once. */
int sc_upkeep_worker_wait(struct sc_upkeep_worker *worker, int wait_ms, struct sc_err *err);
/* Only the atomic members may be read while it runs. */
const struct sc_upkeep_report *sc_upkeep_worker_report(const struct sc_upkeep_worker *worker);

#endif
