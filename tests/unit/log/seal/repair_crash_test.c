/* A repair that is killed or fails at any call, or that runs beside other processes, loses no row. */
// run: tags long, asan:release
#include <signal.h>
#include <sys/prctl.h>

#include "../die.h"
#include "repair_help.h"

static void before(void)
{
	reset_log();
	damage_each_kind();
}

static void after(bool through)
{
	(void)through;
	check_repairable();
}

static int run_scrub(void)
{
	counting = true;
	return scrub();
}

static int run_give_up(void)
{
	counting = true;
	return give_up_and_scrub();
}

static void interrupt(enum how way, int (*run)(void))
{
	make_log();
	CHECK_OK(sc_log_rebuild_index(twin_path, &err), &err); /* not among the counted calls */
	each_call(way, 40, before, run, after);
	log_done();
}

TEST(killed_in_a_repair)
{
	interrupt(DIE, run_scrub);
}

TAGGED_TEST(a_call_fails_in_a_repair, "release")
{
	interrupt(FAIL_ONCE, run_scrub);
}

TEST(killed_while_rows_are_given_up_and_fetched)
{
	interrupt(DIE, run_give_up);
}

/* A row is delivered or named as lost, never skipped. Ends when all are delivered. */
static void read_until_whole(void)
{
	struct sc_log *log = open_log(SC_LOG_READ);

	for (bool whole = false; !whole;) {
		whole = true;
		for (uint64_t next = 1; next <= LAST;) {
			struct sc_reader *reader = NULL;
			struct sc_run run;
			int rc = sc_reader_open(log, next, &reader, &err);

			while (rc >= 0 && (rc = sc_reader_next(reader, 0, &run, &err)) == 1) {
				CHECK_INT(run.first, next);
				next = run.last + 1;
			}
			sc_reader_close(reader);
			CHECK(rc == 0 ? next > LAST : rc == SC_E_DATA && err.first <= next);
			CHECK(rc == 0 || (err.last >= next && err.first > 200));
			whole &= rc == 0;
			next = rc == 0 ? next : err.last + 1;
		}
	}
	sc_log_close(log);
}

static void append_rows(void)
{
	struct sc_log *log = open_log(SC_LOG_APPEND);

	for (uint64_t n = LAST + 1; n <= LAST + 20; n++)
		CHECK_OK(append_n(log, n, 1, NULL), &err);
	sc_log_close(log);
}

/* A third could make the others give up with SC_E_BUSY. */
static void rebuild_twice(void)
{
	for (int i = 0; i < 2; i++)
		CHECK_OK(sc_log_rebuild_index(log_path, &err), &err);
}

static pid_t start(void (*run)(void))
{
	pid_t pid;

	(void)fflush(stdout);
	pid = fork();
	CHECK(pid >= 0);
	if (pid)
		return pid;
	prctl(PR_SET_PDEATHSIG, SIGKILL);
	if (setjmp(sc_test_out) == 0) {
		run();
		_exit(0);
	}
	(void)fflush(stdout);
	_exit(1);
}

TEST(beside_a_reader_an_appender_and_rebuilds)
{
	const char *text = getenv("SC_ROUNDS");

	make_log();
	for (long round = text ? strtol(text, NULL, 10) : 5; round > 0; round--) {
		pid_t pids[3];
		int status;

		before();
		CHECK_INT(sc_log_reindex(log_path, &err), 1);
		pids[0] = start(read_until_whole);
		pids[1] = start(append_rows);
		pids[2] = start(rebuild_twice);
		CHECK_OK(scrub(), &err);
		for (size_t i = 0; i < SC_COUNT(pids); i++)
			CHECK(waitpid(pids[i], &status, 0) == pids[i] && status == 0);
		check_whole(1, LAST + 20);
	}
	log_done();
}
