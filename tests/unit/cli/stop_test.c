/* stop_test: each scenario signals itself in a child process, whose exit status is checked. */
#include <poll.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include "../check.h"
#include "cli/stop.h"

#define LONG_MS 60000

static int status_of(bool (*scenario)(void))
{
	pid_t pid = fork();
	int status;

	if (pid == 0) {
		signal(SIGINT, SIG_IGN);
		signal(SIGHUP, SIG_DFL);
		_exit(!scenario());
	}
	CHECK(pid > 0 && waitpid(pid, &status, 0) == pid && WIFEXITED(status));
	return WEXITSTATUS(status);
}

static bool wake_then_stop(void)
{
	struct pollfd stop = { sc_stop_begin(LONG_MS, SC_STOP_HUP_WAKES, NULL), POLLIN, 0 };

	raise(SIGINT);
	raise(SIGHUP);
	if (!sc_stop_wait(LONG_MS) || sc_stop_requested(NULL) || poll(&stop, 1, 0) != 0)
		return false;
	raise(SIGTERM);
	return !sc_stop_wait(LONG_MS) && sc_stop_signal() == SIGTERM && poll(&stop, 1, 0) == 1;
}

TEST(ignored_and_waking_signals_do_not_stop)
{
	CHECK_INT(status_of(wake_then_stop), 0);
}

static bool signal_twice(void)
{
	sc_stop_begin(LONG_MS, 0, NULL);
	raise(SIGHUP);
	raise(SIGTERM);
	return false;
}

TEST(a_second_signal_exits_with_the_status_of_the_first)
{
	CHECK_INT(status_of(signal_twice), 128 + SIGHUP);
}

static void report(void)
{
	_exit(42);
}

static bool outlast_grace(void)
{
	sc_stop_begin(1, 0, NULL);
	sc_stop_on_forced_exit(report);
	raise(SIGTERM);
	poll(NULL, 0, LONG_MS);
	return false;
}

TEST(the_end_of_the_grace_period_is_reported)
{
	CHECK_INT(status_of(outlast_grace), 42);
}
