/* What a service manager receives. tests/cli/common/monitoring.bats covers the programs. */
#include "cli/notify.h"

#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include "../check.h"
#include "base/clock.h"

static int64_t now_us = 60000000;

static int64_t test_clock(void)
{
	return now_us;
}

static void expect(int fd, const char *want)
{
	char got[32] = "";

	(void)!recv(fd, got, sizeof(got) - 1, MSG_DONTWAIT);
	CHECK_STR(got, want);
}

TEST(states_are_sent_once_and_never_by_a_child)
{
	struct sockaddr_un address = { .sun_family = AF_UNIX };
	socklen_t len = sizeof(address);
	int fd = socket(AF_UNIX, SOCK_DGRAM, 0);
	pid_t child;

	/* The kernel chooses an abstract name. */
	CHECK_INT(bind(fd, (struct sockaddr *)&address, sizeof(sa_family_t)), 0);
	CHECK_INT(getsockname(fd, (struct sockaddr *)&address, &len), 0);
	address.sun_path[0] = '@';
	setenv("NOTIFY_SOCKET", address.sun_path, 1);
	setenv("WATCHDOG_USEC", "4000000", 1);
	unsetenv("WATCHDOG_PID");
	sc_clock_set(NULL, test_clock);
	CHECK(sc_notify_init());
	CHECK(!getenv("NOTIFY_SOCKET") && !getenv("WATCHDOG_USEC"));

	child = fork();
	if (child == 0) {
		sc_notify_stopping();
		_exit(0);
	}
	CHECK_INT(waitpid(child, NULL, 0), child);
	for (int i = 0; i < 2; i++) {
		sc_notify_ready();
		sc_notify_alive();
	}
	expect(fd, "READY=1");
	expect(fd, "WATCHDOG=1");
	expect(fd, "");
	now_us += sc_notify_interval_ms() * 1000;
	sc_notify_alive();
	sc_notify_stopping();
	sc_notify_stopping();
	expect(fd, "WATCHDOG=1");
	expect(fd, "STOPPING=1");
	expect(fd, "");
	close(fd);
}
