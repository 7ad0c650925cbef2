/* health/coverage.c: see health/coverage.h. */
#include "health/coverage.h"

#include <stdio.h>
#include <sys/param.h>

#include "base/clock.h"
#include "health/timeline.h"
#include "log/report/outages.h"

struct period {
	int64_t from_us, until_us;
};

/* The union of periods, which are added in the order of their beginnings. */
struct total {
	int64_t until_us, length_us;
};

static void add(struct total *total, struct period period)
{
	total->length_us += MAX(period.until_us - MAX(period.from_us, total->until_us), 0);
	total->until_us = MAX(total->until_us, period.until_us);
}

/* Every capture begins with an outage, so the first one shows since when they are recorded. */
static struct period find_known(struct sc_log *log, const struct sc_health *health,
				struct sc_span outages, int64_t now_us)
{
	struct period known = { INT64_MAX, sc_timeline_known_until_us(log, health, now_us) };
	struct sc_outage o;

	while (sc_outages_next(&outages, &o)) {
		if (known.from_us == INT64_MAX && !o.copied)
			known.from_us = sc_outage_precedes_log(&o) ? o.ended_us : o.began_us;
		if (!o.ended_us && !health->retired)
			known.until_us = now_us;
	}
	return known;
}

static void measure(struct sc_share *share, struct sc_span outages, struct period known,
		    int64_t now_us)
{
	const int64_t from_us = MAX(known.from_us, now_us - share->window_us);
	struct total missed = { .until_us = from_us }, unproven = missed, all = missed;
	struct sc_outage o;

	if (from_us >= known.until_us)
		return;
	while (sc_outages_next(&outages, &o)) {
		const int64_t began_us = sc_outage_order_us(&o);
		/* A gap between messages that arrived together has no length, but must show. */
		const int64_t ended_us = o.ended_us ? MAX(o.ended_us, began_us + 1) : now_us;
		const struct period period = { began_us, MIN(ended_us, known.until_us) };

		if (sc_outage_precedes_log(&o) && o.ended_us <= from_us)
			continue;
		add(&all, period);
		if (!o.resumed)
			add(&missed, period);
		if (!o.resumed || !o.confirmed)
			add(&unproven, period);
	}
	share->known_us = known.until_us - from_us;
	share->outage_us = missed.length_us;
	share->resumed_us = all.length_us - missed.length_us;
	share->unconfirmed_us = unproven.length_us - missed.length_us;
}

void sc_coverage_measure(struct sc_log *log, const struct sc_health *health,
			 struct sc_share *shares, size_t count)
{
	struct sc_bytes text = SC_OUTAGES_TEXT;
	struct sc_err ignored;

	if (sc_outages_read(log, &text, &ignored) == 0) {
		const struct sc_span outages = sc_bytes_span(&text);
		const int64_t now_us = sc_wall_us();
		const struct period known = find_known(log, health, outages, now_us);

		for (size_t i = 0; i < count; i++)
			measure(&shares[i], outages, known, now_us);
	}
	sc_bytes_done(&text);
}

struct sc_coverage sc_coverage_read(struct sc_log *log, const struct sc_health *health)
{
	struct sc_share shares[] = { { .window_us = SC_TIMELINE_DAY_US },
				     { .window_us = SC_TIMELINE_MONTH_US } };

	sc_coverage_measure(log, health, shares, SC_COUNT(shares));
	return (struct sc_coverage){ .day = shares[0], .month = shares[1] };
}

const char *sc_coverage_percent(const struct sc_share *share, char ret_text[SC_PERCENT_SIZE])
{
	const int64_t recorded_us = share->known_us - share->outage_us - share->unconfirmed_us;
	const int thousandths = (int)(recorded_us * 100000 / share->known_us);

	if (thousandths % 1000)
		snprintf(ret_text, SC_PERCENT_SIZE, "%d.%03d", thousandths / 1000,
			 thousandths % 1000);
	else
		snprintf(ret_text, SC_PERCENT_SIZE, "%d", thousandths / 1000);
	return ret_text;
}
