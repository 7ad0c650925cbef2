/* cli/notify.c: the sd_notify protocol, one datagram for each change of state. */
#include "cli/notify.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/file.h"
#include "cli/say.h"

static struct {
	int fd; /* kept open, because a busy server may run out of descriptors */
	pid_t pid;
	char name[sizeof((struct sockaddr_un){ 0 }.sun_path)];
	int64_t interval_ms, alive_ms;
	bool ready, stopping, warned;
} manager;

static void warn(const char *name, const char *reason)
{
	if (!manager.warned)
		sc_say(SC_WARNING,
		       "cannot notify the service manager at '%s': %s; check NOTIFY_SOCKET", name,
		       reason);
	manager.warned = true;
}

static uint64_t env_number(const char *name, uint64_t fallback)
{
	const char *text = getenv(name);
	uint64_t value;

	return text && sc_u64_parse(sc_span_str(text), &value) ? value : fallback;
}

static void open_socket(const char *name)
{
	uint64_t watchdog_us = env_number("WATCHDOG_USEC", 0), self = (uint64_t)getpid();
	const struct timeval limit = { .tv_sec = 1 };

	if ((name[0] != '/' && name[0] != '@') || strlen(name) >= sizeof(manager.name)) {
		warn(name, "expected /PATH or @NAME of at most 107 bytes");
		return;
	}
	manager.fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	if (manager.fd < 0) {
		warn(name, strerror(errno));
		return;
	}
	(void)setsockopt(manager.fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof(limit));
	memcpy(manager.name, name, strlen(name) + 1);
	manager.pid = getpid();
	if (watchdog_us && env_number("WATCHDOG_PID", self) == self)
		manager.interval_ms = (int64_t)(watchdog_us / 4000) + 1;
}

bool sc_notify_init(void)
{
	const char *name = getenv("NOTIFY_SOCKET");

	if (name && name[0]) {
		open_socket(name);
		unsetenv("NOTIFY_SOCKET");
		unsetenv("WATCHDOG_USEC");
		unsetenv("WATCHDOG_PID");
	}
	return manager.pid != 0;
}

static void send_state(const char *state, int flags)
{
	struct sockaddr_un address = { .sun_family = AF_UNIX };
	size_t len = strlen(manager.name);
	ssize_t sent;

	if (manager.pid != getpid())
		return;
	memcpy(address.sun_path, manager.name, len);
	if (manager.name[0] == '@')
		address.sun_path[0] = '\0';
	do
		sent = sendto(manager.fd, state, strlen(state), flags | MSG_NOSIGNAL,
			      (struct sockaddr *)&address,
			      (socklen_t)(offsetof(struct sockaddr_un, sun_path) + len));
	while (sent < 0 && errno == EINTR);
	if (sent < 0)
		warn(manager.name, strerror(errno));
}

void sc_notify_ready(void)
{
	if (!manager.pid || manager.ready || manager.stopping)
		return;
	manager.ready = true;
	send_state("READY=1", 0);
}

void sc_notify_stopping(void)
{
	if (!manager.pid || manager.stopping)
		return;
	manager.stopping = true;
	send_state("STOPPING=1", MSG_DONTWAIT);
}

void sc_notify_alive(void)
{
	if (!manager.interval_ms || manager.stopping ||
	    sc_mono_us() / 1000 - manager.alive_ms < manager.interval_ms / 2)
		return;
	manager.alive_ms = sc_mono_us() / 1000;
	send_state("WATCHDOG=1", MSG_DONTWAIT);
}

int64_t sc_notify_interval_ms(void)
{
	return manager.interval_ms;
}
