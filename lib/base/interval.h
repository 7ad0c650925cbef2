/* base/interval.h: the least time between the starts of two commits. Zeroed, it never waits. */
#ifndef SC_BASE_INTERVAL_H
#define SC_BASE_INTERVAL_H

#include "base/clock.h"

struct sc_interval {
	int64_t length_ms;
	int64_t end_us; /* on the monotonic clock */
};

static inline void sc_interval_start(struct sc_interval *interval)
{
	if (interval->length_ms)
		interval->end_us = sc_mono_us() + interval->length_ms * 1000;
}

/* Rounded up; 0 once it is over. */
static inline int sc_interval_left_ms(const struct sc_interval *interval)
{
	const int64_t left_us = interval->length_ms ? interval->end_us - sc_mono_us() : 0;

	return left_us > 0 ? (int)((left_us + 999) / 1000) : 0;
}

#endif
