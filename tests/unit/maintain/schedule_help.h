/*
 * tests/unit/maintain/schedule_help.h: a schedule over the real logs a, b, c... of one directory.
 *
 * The monotonic clock moves only when a test moves it. Only a has an archive, and its round can be
 * made to hang there. A process can run only one schedule, so each test has its own.
 */
#ifndef SC_TESTS_MAINTAIN_SCHEDULE_HELP_H
#define SC_TESTS_MAINTAIN_SCHEDULE_HELP_H

#include <semaphore.h>
#include <sys/wait.h>

#include "../log/help.h"
#include "base/clock.h"
#include "cli/say.h"
#include "maintain/schedule_internal.h"

#define INTERVAL_MS 60000
#define STALL_MS (SC_STALL_S * 1000 + 1)
#define INSPECT_MS 250 /* long enough for the next look at stalls and claims */
#define HANG_LIMIT_S 60

static struct subject {
	char path[220];
	bool will_hang, hangs;
	sem_t gate;
	int rounds, local_rounds, code; /* reported; the result of the last */
	bool forced;                    /* the last one */
} subjects[6], *const a = &subjects[0], *const b = &subjects[1], *const c = &subjects[2];

static struct sc_schedule schedule;
static char *operands[SC_COUNT(subjects) + 1];
static _Atomic int64_t clock_us = 1000000;
static char reported[64]; /* the names of the logs, in the order of their reports */
static int warnings, retries, failures;
static void (*after_update)(const struct sc_schedule_entry *e);

static inline int64_t read_clock_us(void)
{
	return clock_us;
}

static inline struct subject *subject_at(const char *path)
{
	return &subjects[path[strlen(path) - 1] - 'a'];
}

static inline struct sc_schedule_entry *entry(const struct subject *log)
{
	struct sc_schedule_entry *e;

	TAILQ_FOREACH(e, &schedule.entries, link)
		if (!strcmp(e->target.path, log->path))
			return e;
	FAIL("'%s' is not scheduled", log->path);
}

static inline void on_phase(const struct sc_round *r, const char *name)
{
	struct subject *log = name && !strcmp(name, "archive") ? subject_at(r->target->path) : NULL;
	struct sc_store_watch *watch;

	if (!log || !log->will_hang)
		return;
	log->will_hang = false;
	log->hangs = true;
	watch = r->o->store.watch;
	sc_store_watch_begin(watch, "file:///hung");
	sem_wait(&log->gate);
	sc_store_watch_end(watch, 0);
}

static inline void release(struct subject *log)
{
	log->hangs = false;
	sem_post(&log->gate);
}

static inline int on_report(const struct sc_round *r, const struct sc_err *failure, struct sc_err *unused)
{
	struct subject *log = subject_at(r->target->path);

	(void)unused;
	log->rounds += !r->local;
	log->local_rounds += r->local;
	log->code = failure ? failure->code : 0;
	log->forced = r->force;
	if (strlen(reported) < sizeof(reported) - 1)
		reported[strlen(reported)] = (char)('a' + (log - subjects));
	return 0;
}

static inline void on_updated(const struct sc_schedule_entry *e)
{
	if (after_update)
		after_update(e);
}

#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wunused-parameter"
static inline void on_warning(const struct sc_err *why) { warnings++; }
static inline void on_retry(const struct sc_err *why) { retries++; }
static inline void on_failure(const struct sc_err *why) { failures++; }
static inline void on_ship_failure(const struct sc_round *r, const struct sc_err *why) { retries++; }
static inline void ignore_progress(const struct sc_round *r, uint64_t done, uint64_t total) {}
static inline void ignore_step(const struct sc_round *r, const struct sc_round_step *step) {}
static inline void ignore_round(const struct sc_round *r) {}
static inline void ignore_schedule(struct sc_schedule *s) {}
static inline void ignore_table_step(const struct sc_schedule_entry *e, int table, int action,
				     const struct sc_upkeep_step *step) {}
static inline void ignore_retyped(const struct sc_schedule_entry *e,
				  const struct sc_inference_retypes *retypes) {}
static inline bool never_stop(void *arg) { return false; }
#pragma GCC diagnostic pop

static inline void add_row(const struct subject *log)
{
	struct sc_log *open = NULL;

	CHECK_OK(sc_log_open(log->path, SC_LOG_APPEND, &open, &err), &err);
	CHECK_OK(append_n(open, 1, 1, NULL), &err);
	sc_log_close(open);
}

/* Creates COUNT logs of one row, as operands of a schedule that the test may still adjust. */
static inline void prepare(size_t count)
{
	static char archive[240];

	for (size_t i = 0; i < count; i++) {
		operands[i] = subjects[i].path;
		snprintf(operands[i], sizeof(subjects[i].path), "%s/%c", log_dir, (char)('a' + i));
		CHECK_OK(sc_log_create(operands[i], &(struct sc_log_settings){ 0 }, &err), &err);
		add_row(&subjects[i]);
		sem_init(&subjects[i].gate, 0, 0);
	}
	snprintf(archive, sizeof(archive), "file://%s/archive", log_dir);
	CHECK(mkdir(archive + strlen("file://"), 0777) == 0);
	sc_clock_set(NULL, read_clock_us);
	sc_say_set_level(SC_ERROR);
	schedule = (struct sc_schedule){
		.round = { .archive = archive, .scrub_ms = -1, .store = { .stop = never_stop, .warn = on_warning } },
		.hooks = { .round = { .phase = on_phase,
				      .progress = ignore_progress,
				      .step = ignore_step,
				      .archive_opened = ignore_round,
				      .later_error = on_warning,
				      .ship_failed = on_ship_failure },
			   .report = on_report,
			   .table_step = ignore_table_step,
			   .retyped = ignore_retyped,
			   .failed = on_failure,
			   .retrying = on_retry,
			   .updated = on_updated,
			   .publish = ignore_schedule },
		.data_size = 1,
		.operands = operands,
	};
}

/* Logs that shared an archive directory could wait for its lock, by a clock that stands still. */
static inline void init(void)
{
	struct sc_schedule_entry *e;

	CHECK_OK(sc_schedule_init(&schedule, &err), &err);
	TAILQ_FOREACH(e, &schedule.entries, link)
		if (e != entry(a))
			e->task->options.archive = NULL;
}

static inline int run_once(void)
{
	init();
	return sc_schedule_once(&schedule, &err);
}

static inline bool is_any_task_active(void)
{
	const struct sc_schedule_entry *e;

	TAILQ_FOREACH(e, &schedule.entries, link)
		if (sc_phase_has_ended(e->phase) ||
		    (sc_phase_is_running(e->phase) && !subject_at(e->target.path)->hangs))
			return true;
	return false;
}

/* Runs the watcher until every task has been collected or hangs. FORCE stands for SIGHUP. */
static inline void settle(bool force)
{
	sc_schedule_step(&schedule, INTERVAL_MS, force);
	do {
		sc_task_wait(is_any_task_active());
		sc_schedule_step(&schedule, INTERVAL_MS, false);
	} while (is_any_task_active());
}

static inline void pass_time(int64_t ms)
{
	clock_us += ms * 1000;
	settle(false);
}

/* Includes the first pass. */
static inline void watch(void)
{
	schedule.round.watch = true;
	init();
	settle(false);
}

/* The wait status of BODY, run in a new process and a new directory. */
static inline int run_isolated(void (*body)(void))
{
	const char *tmp = getenv("TMPDIR");
	int status = -1;
	pid_t pid;

	snprintf(log_dir, sizeof(log_dir), "%s/sc-schedule-test.XXXXXX", tmp ? tmp : "/tmp");
	CHECK(mkdtemp(log_dir) != NULL);
	pid = fork();
	if (pid == 0) {
		alarm(HANG_LIMIT_S);
		if (setjmp(sc_test_out))
			_exit(1);
		body();
		_exit(0);
	}
	waitpid(pid, &status, 0);
	log_done();
	return status;
}

#define SCHEDULE_TEST(NAME) \
	static void NAME##_body(void); \
	TEST(NAME) \
	{ \
		CHECK_INT(run_isolated(NAME##_body), 0); \
	} \
	static void NAME##_body(void)

#endif
