/* base/session.c: see base/session.h. */
#include "base/session.h"

#include <dirent.h>
#include <signal.h>
#include <unistd.h>

#include "base/bytes.h"

static bool signal_member(pid_t leader, pid_t pid, int signo)
{
	const pid_t group = getsid(pid) == leader ? getpgid(pid) : -1;

	if (group <= 1 || group == leader)
		return false;
	/* The group includes a child that is being forked, but only SIGKILL is safe to repeat. */
	return kill(signo == SIGKILL ? -group : pid, signo) == 0;
}

/* timeout(1) and job control create further process groups, and no system call lists those. */
bool sc_session_signal(pid_t leader, int signo)
{
	bool has_reached = kill(-leader, signo) == 0;
	DIR *processes = has_reached && !signo ? NULL : opendir("/proc");
	const struct dirent *entry;
	uint64_t pid;

	if (!processes)
		return has_reached;
	while ((entry = readdir(processes)))
		if (sc_u64_parse(sc_span_str(entry->d_name), &pid))
			has_reached |= signal_member(leader, (pid_t)pid, signo);
	closedir(processes);
	return has_reached;
}
