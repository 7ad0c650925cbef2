/*
 * base/session.h: signals every process of a command that runs in a session of its own.
 *
 * Source    credentials(7). Without /proc, only the leader's process group is reached.
 */
#ifndef SC_BASE_SESSION_H
#define SC_BASE_SESSION_H

#include <stdbool.h>
#include <sys/types.h>

/* False if no process is left, which SIGNO 0 only tests. LEADER may have ended. */
bool sc_session_signal(pid_t leader, int signo);

#endif
