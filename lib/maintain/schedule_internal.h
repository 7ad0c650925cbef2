/* maintain/schedule_internal.h: the parts of a schedule. All calls need the turn. */
#ifndef SC_MAINTAIN_SCHEDULE_INTERNAL_H
#define SC_MAINTAIN_SCHEDULE_INTERNAL_H

#include <pthread.h>

#include "maintain/schedule.h"

#define SC_STALL_S 7     /* without progress, an archive is stalled */
#define SC_GIVE_UP_S 240 /* a single run fails the log; a silent server has timed out by then */

/* schedule.c: one iteration of sc_schedule_watch. Returns the ms until the next. */
int64_t sc_schedule_step(struct sc_schedule *s, int64_t interval_ms, bool force);

/* entries.c: adds the new logs among the operands, and drops those that left their directory. */
int sc_schedule_scan(struct sc_schedule *s, struct sc_err *err);
void sc_schedule_drop(struct sc_schedule_entry *e);
bool sc_schedule_is_present(const struct sc_schedule_entry *e); /* also as a directory of further logs */
/* Completes ERR, the result of E's round, with what only the whole run shows, such as an omitted log. */
void sc_schedule_explain(const struct sc_schedule_entry *e, struct sc_err *err);

/* task.c: the thread of a log's round or shipment. */
struct sc_task {
	struct sc_schedule_entry *entry; /* NULL: the task is abandoned */
	struct sc_round_options options;
	struct sc_store_watch watch;
	bool (*stop)(void *arg); /* the schedule's */
	pthread_t thread;
	bool has_thread;
	_Atomic int64_t yield_us; /* since when it should release the log; 0: it need not */
	atomic_bool overtaken;    /* rows were sealed under the shipment in progress */
	struct sc_archiver *archiver; /* once it is abandoned */
	struct sc_err err;
};
void sc_task_begin(void); /* gives the main thread the turn */
struct sc_task *sc_task_new(struct sc_schedule_entry *e);
struct sc_round sc_task_round(struct sc_task *task);
/* Without an archive, or if no thread can be started, the task has ended when this returns. */
void sc_task_start(struct sc_task *task, enum sc_phase phase);
void sc_task_join(struct sc_task *task); /* once it has ended */
/*
 * Replaces the entry's running task with an ended one that failed with WHY. The thread never touches
 * the log again. False if too many such threads are still blocked.
 */
bool sc_task_abandon(struct sc_schedule_entry *e, const struct sc_err *why);
bool sc_task_has_file(const struct sc_round_target *t, const char *name);
void sc_task_stop_all(void);
/* Gives up the turn for MS at most: in the main thread until a task ends, or in TASK. */
void sc_task_wait(int64_t ms);
void sc_task_sleep(struct sc_task *task, int64_t ms);

/* stall.c: notices stalls, recoveries and requests for a log, a few times a second. */
void sc_stall_inspect(struct sc_schedule *s);
bool sc_stall_exists(const struct sc_store_watch *watch); /* safe without the turn */
bool sc_stall_is_failure(const struct sc_schedule_entry *e);
void sc_stall_clear(struct sc_schedule_entry *e, enum sc_stall_of of); /* if it has such a stall */
void sc_stall_describe(const struct sc_schedule_entry *e, const struct sc_store_watch *watch, struct sc_err *err);
void sc_schedule_updated(struct sc_schedule_entry *e);

/* outcome.c: begin and end may be repeated. The results are noted, and then recorded together. */
void sc_outcome_begin(struct sc_schedule_entry *e);
void sc_outcome_of_round(struct sc_schedule_entry *e);
void sc_outcome_of_table(struct sc_schedule_entry *e);
void sc_outcome_record(struct sc_schedule_entry *e);
void sc_outcome_end(struct sc_schedule_entry *e);

/* table_queue.c */
void sc_table_queue_add(const struct sc_round *r);
/* In the main thread: collects results and starts updates. Returns the ms until the next call. */
int64_t sc_table_queue_poll(struct sc_schedule *s);
bool sc_table_queue_has(const struct sc_schedule_entry *e);
/* Kills the entry's update. WHY, if not NULL, is its result. */
void sc_table_queue_cancel(struct sc_schedule_entry *e, const struct sc_err *why);

#endif
