/* base/session.c: see base/session.h. */
#include "base/session.h"

#include <dirent.h>
#include <signal.h>
#include <unistd.h>

#include "base/bytes.h"

#define GROUPS_MAX 256

static bool is_listed(const pid_t *groups, size_t count, pid_t group)
{
	for (size_t i = 0; i < count; i++)
		if (groups[i] == group)
			return true;
	return false;
}

size_t sc_session_groups(pid_t leader, pid_t *ret_groups, size_t max)
{
	DIR *processes = opendir("/proc");
	const struct dirent *entry;
	size_t count = 0;

	if (!processes)
		return 0;
	while (count < max && (entry = readdir(processes))) {
		uint64_t pid;
		pid_t group;

		if (!sc_u64_parse(sc_span_str(entry->d_name), &pid) || getsid((pid_t)pid) != leader)
			continue;
		group = getpgid((pid_t)pid);
		if (group > 1 && group != leader && !is_listed(ret_groups, count, group))
			ret_groups[count++] = group;
	}
	closedir(processes);
	return count;
}

/* timeout(1) forwards SIGTERM to its group, and a second one would interrupt their clean-up. */
static bool signal_group(pid_t group, int signo)
{
	return (signo == SIGTERM && kill(group, signo) == 0) || kill(-group, signo) == 0;
}

bool sc_session_signal(pid_t leader, int signo)
{
	bool has_reached = kill(-leader, signo) == 0;
	pid_t groups[GROUPS_MAX];
	size_t count;

	if (has_reached && !signo)
		return true;
	count = sc_session_groups(leader, groups, SC_COUNT(groups));
	for (size_t i = 0; i < count; i++)
		has_reached |= signal_group(groups[i], signo);
	return has_reached;
}
