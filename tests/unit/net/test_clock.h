/*
 * tests/unit/net/test_clock.h: a monotonic clock that a test can stop and step.
 *
 * No time-out expires while the clock is stopped, however slow the machine is. An event loop
 * notices a step when its next timer would have been due, so step only past short timers.
 */
#ifndef SC_TESTS_TEST_CLOCK_H
#define SC_TESTS_TEST_CLOCK_H

#include <stdatomic.h>
#include <time.h>

#include "base/clock.h"

#define HOUR_MS 3600000 /* a time-out that must not be what ends the test */

static _Atomic int64_t test_clock_stopped_us; /* 0 while it runs */
static _Atomic int64_t test_clock_skew_us;

static inline int64_t real_us(void)
{
	struct timespec now;

	clock_gettime(CLOCK_MONOTONIC, &now);
	return (int64_t)now.tv_sec * 1000000 + now.tv_nsec / 1000;
}

static inline int64_t test_clock_us(void)
{
	int64_t stopped = test_clock_stopped_us;

	return stopped ? stopped : real_us() + test_clock_skew_us;
}

/* Call this only while no other thread reads the clock. */
static inline void test_clock_stop(void)
{
	test_clock_stopped_us = test_clock_us();
	sc_clock_set(NULL, test_clock_us);
}

/* The clock must be stopped. */
static inline void test_clock_step(int64_t ms)
{
	test_clock_stopped_us += ms * 1000;
}

static inline void test_clock_run(void)
{
	if (!test_clock_stopped_us)
		return;
	test_clock_skew_us = test_clock_stopped_us - real_us();
	test_clock_stopped_us = 0;
}

#endif
