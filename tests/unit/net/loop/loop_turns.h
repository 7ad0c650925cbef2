/*
 * tests/unit/net/loop/loop_turns.h: counts the turns of event loops by interposing epoll_wait(2).
 *
 * A loop that spins makes thousands of turns where an idle one makes a few. Unlike processor time,
 * the count does not grow on a slow machine.
 */
#ifndef SC_TESTS_LOOP_TURNS_H
#define SC_TESTS_LOOP_TURNS_H

#include <stdatomic.h>
#include <stddef.h>
#include <sys/epoll.h>

static atomic_long loop_turns;

int epoll_wait(int epfd, struct epoll_event *events, int maxevents, int timeout)
{
	loop_turns++;
	return epoll_pwait(epfd, events, maxevents, timeout, NULL);
}

#endif
