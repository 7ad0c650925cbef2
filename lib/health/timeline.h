/*
 * health/timeline.h: a log's outages, gaps and losses of the last 24 hours and 30 days, for drawing.
 *
 * Units     the JSON has times in ms since 1970 UTC, and offsets as strings.
 * Errors    SC_E_NOMEM. A record that cannot be read makes the whole period unknown.
 * Safety    the thread of the log's handle.
 *
 * until_ms   when it was read
 * known      [from, until]: the only period in which no event means that nothing happened; or null
 * unknown    why the rest is not known
 * windows    for each length_ms and each of outage, gap and loss: their count, the ms that they cover,
 *            and their spans [from, until], joined where a drawing could not tell them apart
 * events     the latest of each of the three types; an outage may be resumed, and then also unconfirmed
 */
#ifndef SC_HEALTH_TIMELINE_H
#define SC_HEALTH_TIMELINE_H

#include "health/health.h"

#define SC_TIMELINE_DAY_US INT64_C(86400000000)
#define SC_TIMELINE_MONTH_US (30 * SC_TIMELINE_DAY_US)
#define SC_TIMELINE_TEXT ((struct sc_bytes){ .max = 1U << 20 })

/* Appends the object. HEALTH is a reading with `look`. 1 if the log is in an outage now, or 0. */
int sc_timeline_put(struct sc_log *log, const struct sc_health *health, struct sc_bytes *out);
/*
 * The periods in which the lost rows of the last 30 days may have arrived, in the order of their beginnings.
 * The caller frees them. SC_E_DATA if a record cannot be read.
 */
struct sc_outage;
int sc_timeline_losses(struct sc_log *log, const struct sc_health *health, struct sc_outage **ret_losses,
		       size_t *ret_count);
/* Up to when the outages are known, unless one is open. */
int64_t sc_timeline_known_until_us(const struct sc_log *log, const struct sc_health *health,
				   int64_t now_us);

#endif
