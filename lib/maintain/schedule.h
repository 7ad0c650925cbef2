/*
 * maintain/schedule.h: rounds on several logs, once or until a stop signal.
 *
 * Each round runs in a thread, but the threads take turns: another one runs only while the first
 * waits for its archive. Table updates run in child processes, which take turns in the same way.
 *
 * Owns      its entries, threads and children, from init to done.
 * Safety    one per process, in the main thread, after sc_stop_begin. No two hooks run at once. The
 *           callbacks in round.store must be safe in any thread.
 * Source    man/sc-seal.1, --watch and "LIMITS".
 */
#ifndef SC_MAINTAIN_SCHEDULE_H
#define SC_MAINTAIN_SCHEDULE_H

#include <sys/queue.h>
#include <sys/stat.h>

#include "maintain/phase.h"
#include "maintain/round.h"
#include "table/upkeep/worker.h"

/* One log. */
struct sc_schedule_entry {
	TAILQ_ENTRY(sc_schedule_entry) link;
	struct sc_schedule *schedule;
	void *data;             /* for the hooks: data_size bytes, zeroed */
	struct sc_round_target target;
	struct stat directory;  /* when it was added */
	bool named, listed;     /* as an operand; in the last scan of a directory */
	int claim_fd;           /* see maintain/claim.h */
	int hold_fd;            /* see log/report/jobs.h */
	unsigned succeeded;     /* the jobs whose success is not recorded yet */
	unsigned round_job;     /* the one that `err` belongs to */
	enum sc_phase phase;
	enum sc_due due;
	bool fell_behind;       /* a local round has changed the log since its last task began */
	int64_t held_ms;        /* when SC_PHASE_HELD ends; a task sets it to ask for that phase */
	struct sc_task *task;
	struct sc_round round;  /* kept until it is reported */
	struct sc_err err;      /* of the last round; code 0: none */
	int64_t ended_us;       /* when that ended, since 1970; 0: none has */
	int status;             /* of its report, in SC_PHASE_REPORTED */
	bool ahead;             /* of the clock, as of the last round */
	struct sc_err stall;    /* code 0: the archive is not stalled */
	bool stall_is_quiet;    /* the round can do without that server, so the stall is no failure */
	int64_t stalled_us;     /* when that was noticed, on the monotonic clock */
	enum sc_stall_of { SC_STALL_OF_TASK, SC_STALL_OF_TABLE } stall_of;
	enum sc_table_phase table_phase;
	bool table_due;         /* it waits for a worker, or for another after the present one */
	struct sc_upkeep_job job;
	struct sc_upkeep_worker *worker;
	/* The results of table updates since the last report. */
	bool table_changed;
	struct sc_upkeep_step steps[SC_UPKEEP_TABLES][SC_UPKEEP_ACTIONS];
	struct sc_err table_err;
	struct sc_err table_failure; /* until an update succeeds, or none is needed */
};

/* All are required. Warnings go to round.store.warn. */
struct sc_schedule_hooks {
	struct sc_round_hooks round; /* the schedule sets `table` */
	/* Prints a round and its finished table updates. FAILURE may be NULL. An error ends the run. */
	int (*report)(const struct sc_round *r, const struct sc_err *failure, struct sc_err *err);
	void (*table_step)(const struct sc_schedule_entry *e, int table, int action,
			   const struct sc_upkeep_step *step);
	void (*retyped)(const struct sc_schedule_entry *e, const struct sc_inference_retypes *retypes);
	void (*failed)(const struct sc_err *err); /* one of several logs, in a single run */
	void (*retrying)(const struct sc_err *err);
	void (*updated)(const struct sc_schedule_entry *e); /* its result or stall; the log may be open */
	void (*publish)(struct sc_schedule *s);             /* after a batch of those */
};

struct sc_schedule {
	struct sc_round_options round;
	struct sc_schedule_hooks hooks;
	void *arg; /* of the rounds */
	size_t data_size;
	struct sc_upkeep_request table;
	bool force, skip_tables;
	pid_t supervisor; /* if not 0, each operand is one entry, whose removal is no news */
	char *const *operands;
	/* The caller sets the members above and zeroes the rest. */
	TAILQ_HEAD(, sc_schedule_entry) entries;
	size_t count, busy; /* entries; those in a phase that sc_phase_is_busy */
	bool scanned;
	struct sc_round_hooks round_hooks;
	struct sc_schedule_entry *turn; /* whose table update was started last */
	int64_t pass_ms, ship_ms;       /* when a watcher next requests rounds, and shipments */
	int64_t inspected_us;
	int64_t updated_us;  /* of the oldest update that is not published; 0: none */
	bool has_stalled;    /* from then on, a single run also publishes before its end */
	struct sc_err fatal; /* of `report` */
};

static inline struct sc_schedule_entry *sc_schedule_entry_of(const struct sc_round *r)
{
	return SC_CONTAINER_OF(r->target, struct sc_schedule_entry, target);
}

/* Call sc_schedule_done also after a failure. */
int sc_schedule_init(struct sc_schedule *s, struct sc_err *err);
void sc_schedule_done(struct sc_schedule *s);
/* One round on each log. An error, or the exit status of a signal or of the first log that failed. */
int sc_schedule_once(struct sc_schedule *s, struct sc_err *err);
/* Optional before sc_schedule_watch: fails if an operand cannot be opened, or any log is locked. */
int sc_schedule_open(struct sc_schedule *s, struct sc_err *err);
/* Rounds until a stop signal. A failed round is only reported. SIGHUP seals all rows. */
int sc_schedule_watch(struct sc_schedule *s, int64_t interval_ms, struct sc_err *err);
/* Records in the operands' logs that ERR has prevented every round; returns its code. Needs no init. */
int sc_schedule_fail_start(const struct sc_schedule *s, const struct sc_err *err);
/* Why the log is not being maintained, or NULL. */
const struct sc_err *sc_schedule_failure(const struct sc_schedule_entry *e);

#endif
