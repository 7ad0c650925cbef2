/*
 * health/coverage.h: the share of the last day and of the last 30 days that was recorded without an outage.
 *
 * Gaps count as outages, and confirmed outages as recorded. A period whose rows were lost later does not
 * count as recorded; health/timeline.h finds it.
 *
 * Errors    none: if the outages or losses cannot be read, nothing is known.
 * Safety    the thread of the log's handle.
 * Source    man/sc-log.1, "info".
 */
#ifndef SC_HEALTH_COVERAGE_H
#define SC_HEALTH_COVERAGE_H

#include "health/health.h"

struct sc_share {
	int64_t window_us;
	int64_t known_us; /* the part of it for which outages were recorded; 0: there is no share */
	int64_t outage_us;      /* of that part; overlapping outages count once */
	int64_t resumed_us;     /* of the rest */
	int64_t unconfirmed_us; /* of `resumed_us` */
	int64_t lost_us;        /* it would count as recorded, but its rows are lost */
};

struct sc_coverage {
	struct sc_share day, month;
};

/* HEALTH is a reading of LOG, with or without `look`. */
struct sc_coverage sc_coverage_read(struct sc_log *log, const struct sc_health *health);
/* The same for other windows, without losses. Each of SHARES has only its `window_us` set. */
void sc_coverage_measure(struct sc_log *log, const struct sc_health *health,
			 struct sc_share *shares, size_t count);

/* A JSON number: "100", or rounded down as in "99.999". SHARE must have a known part. */
#define SC_PERCENT_SIZE 24
const char *sc_coverage_percent(const struct sc_share *share, char ret_text[SC_PERCENT_SIZE]);

#endif
