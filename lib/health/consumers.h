/*
 * health/consumers.h: the state of a log's named consumers, as their reports show it.
 *
 * Safety    the thread of the log's handle.
 * Source    man/sc-log.1, "check".
 */
#ifndef SC_HEALTH_CONSUMERS_H
#define SC_HEALTH_CONSUMERS_H

#include "log/log.h"
#include "log/report/status.h"

enum sc_consumer_state {
	SC_CONSUMER_RUNNING,
	SC_CONSUMER_STOPPED,
	SC_CONSUMER_FAILED,
	SC_CONSUMER_KILLED
};
enum sc_consumer_state sc_consumer_state_of(const struct sc_status *report, bool runs);
const char *sc_consumer_state_word(enum sc_consumer_state state);

struct sc_health_consumer {
	const char *name;
	struct sc_status report;
	enum sc_consumer_state state;
	/* The archive is not asked, so for rows that the log has deleted both are estimates. */
	uint64_t lag_rows;
	int64_t lag_ms; /* the age of its oldest unfinished row, or 0 */
};

/* If the log has deleted rows after the offset FINISHED, the time of the last of them. 0: none, or unknown. */
int64_t sc_consumer_deleted_us(const struct sc_log *log, uint64_t finished);

/* Whether the check reports such a lag. A name that ends in "hourly" or "daily" is allowed more. */
bool sc_consumer_is_behind(const char *name, int64_t lag_ms);

/* Omits retired names. */
void sc_health_each_consumer(struct sc_log *log,
			     void (*each)(void *arg, const struct sc_health_consumer *c),
			     void *arg);

#endif
