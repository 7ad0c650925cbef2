/*
 * A leader writes a large commit while the store receives it, but the rows exist locally only once
 * the store has them. The store is a stub that waits for the early sync, copies the log as a crash
 * would leave it, and then returns a chosen result.
 */
#include <errno.h>
#include <semaphore.h>
#include <sys/syscall.h>
#include <time.h>

#include "help.h"
#include "log/log_internal.h"
#include "log/remote.h"

#define HANG_S 60
#define SMALL 3
#define LARGE 50000 /* four blocks */

static sem_t synced;
static bool storing, sync_fails;
static int store_rc;
static char crashed[240];

int fdatasync(int fd)
{
	bool early = storing;

	storing = false;
	if (!early)
		return (int)syscall(SYS_fdatasync, fd);
	sem_post(&synced);
	errno = EIO;
	return sync_fails ? -1 : 0;
}

static int begin(void *arg, struct sc_err *e)
{
	(void)arg;
	(void)e;
	return 0;
}

static bool end(void *arg, bool failed)
{
	(void)arg;
	(void)failed;
	return false;
}

static int store_rows(void *arg, const struct sc_log *log, const struct sc_pending *commit,
		      struct sc_err *e)
{
	(void)arg;
	(void)log;
	storing = true;
	commit->release_lines(commit->arg);
	CHECK_INT(sem_timedwait(&synced, &(struct timespec){ .tv_sec = time(NULL) + HANG_S }), 0);
	copy_tree(log_path, crashed);
	return store_rc ? sc_err_set(e, store_rc, "cannot store", "the test refuses it") : 0;
}

/* Returns the result of the large append. */
static int append_large(int result, bool failing_sync)
{
	static const struct sc_log_remote remote = { begin, end, store_rows, NULL, NULL };
	struct sc_log *log;
	int rc;

	log_new(0);
	snprintf(crashed, sizeof(crashed), "%s/crashed", log_dir);
	sem_init(&synced, 0, 0);
	store_rc = result;
	sync_fails = failing_sync;
	log = open_log(SC_LOG_APPEND);
	CHECK_OK(append_n(log, 1, SMALL, NULL), &err);
	sc_log_set_remote(log, &remote);
	rc = append_n(log, SMALL + 1, LARGE, NULL);
	sc_log_set_remote(log, NULL);
	if (failing_sync) {
		struct sc_err first = err;

		CHECK_INT(append_n(log, SMALL + 1, 1, NULL), SC_E_IO);
		err = first;
	}
	sc_log_close(log);
	sem_destroy(&synced);
	return rc;
}

/* With its index and without, the log holds the rows up to LAST, and accepts the next. */
static void check_continues(uint64_t last)
{
	for (int i = 0; i < 2; i++) {
		struct sc_log *log = open_log(SC_LOG_APPEND);

		check_holds(log, 1, last);
		CHECK_OK(append_n(log, ++last, 1, NULL), &err);
		sc_log_close(log);
		drop_index();
	}
}

TEST(a_stored_commit_is_complete)
{
	CHECK_OK(append_large(0, false), &err);
	check_continues(SMALL + LARGE);
	log_done();
}

TEST(a_crash_before_the_store_responds_leaves_no_row)
{
	struct stat st;

	CHECK_OK(append_large(0, false), &err);
	copy_tree(crashed, log_path);
	CHECK(stat(last_journal(), &st) == 0 && st.st_size > 512 << 10);
	drop_index();
	check_continues(SMALL);
	log_done();
}

/* If the next journal is lost, no anchor records where this one ends. */
TEST(a_crash_before_the_store_responds_does_not_move_the_end)
{
	struct sc_state found = { .next = 1 };
	struct sc_log *log;

	CHECK_OK(append_large(0, false), &err);
	copy_tree(crashed, log_path);
	log = open_log(SC_LOG_READ);
	CHECK_OK(sc_walk_end(log, 1, UINT64_MAX, &found, NULL, &err), &err);
	CHECK_INT(found.next, SMALL + 1);
	sc_log_close(log);
	log_done();
}

TEST(a_commit_that_the_store_refuses_leaves_no_row)
{
	CHECK_INT(append_large(SC_E_BUSY, false), SC_E_BUSY);
	check_continues(SMALL);
	log_done();
}

TEST(a_failed_early_sync_puts_a_stored_commit_in_doubt)
{
	CHECK_INT(append_large(0, true), SC_E_IO);
	CHECK(sc_err_has_cause(&err, SC_CAUSE_IN_DOUBT));
	check_continues(SMALL);
	log_done();
}

TEST(the_error_of_the_store_precedes_that_of_the_early_sync)
{
	CHECK_INT(append_large(SC_E_UNAVAILABLE, true), SC_E_UNAVAILABLE);
	check_continues(SMALL);
	log_done();
}
