/* health/coverage.c: see health/coverage.h. */
#include "health/coverage.h"

#include <stdio.h>
#include <stdlib.h>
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

/* In the order of their beginnings. */
struct losses {
	struct sc_outage *items;
	size_t count;
};

/* Moves the LOSSES that begin before BEFORE_US to TOTAL, cut off at UNTIL_US. */
static void add_losses(struct total *total, struct losses *losses, int64_t before_us,
		       int64_t until_us)
{
	for (; losses->count && losses->items->began_us < before_us;
	     losses->items++, losses->count--) {
		const struct sc_outage *loss = losses->items;
		const int64_t ended_us = MAX(loss->ended_us, loss->began_us + 1);

		add(total, (struct period){ loss->began_us, MIN(ended_us, until_us) });
	}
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

static void measure(struct sc_share *share, struct sc_span outages, struct losses losses,
		    struct period known, int64_t now_us)
{
	const int64_t from_us = MAX(known.from_us, now_us - share->window_us);
	struct total missed = { .until_us = from_us }, unproven = missed, all = missed;
	struct total unrecorded = missed;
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
		if (!o.resumed || !o.confirmed) {
			add(&unproven, period);
			add_losses(&unrecorded, &losses, began_us, known.until_us);
			add(&unrecorded, period);
		}
	}
	add_losses(&unrecorded, &losses, known.until_us, known.until_us);
	share->known_us = known.until_us - from_us;
	share->outage_us = missed.length_us;
	share->resumed_us = all.length_us - missed.length_us;
	share->unconfirmed_us = unproven.length_us - missed.length_us;
	share->lost_us = unrecorded.length_us - unproven.length_us;
}

static void measure_all(struct sc_log *log, const struct sc_health *health, bool with_losses,
			struct sc_share *shares, size_t count)
{
	struct sc_bytes text = SC_OUTAGES_TEXT;
	struct losses losses = {};
	struct sc_err ignored;
	int rc = sc_outages_read(log, &text, &ignored);

	if (rc == 0 && with_losses && text.len)
		rc = sc_timeline_losses(log, health, &losses.items, &losses.count);
	if (rc == 0) {
		const struct sc_span outages = sc_bytes_span(&text);
		const int64_t now_us = sc_wall_us();
		const struct period known = find_known(log, health, outages, now_us);

		for (size_t i = 0; i < count; i++)
			measure(&shares[i], outages, losses, known, now_us);
	}
	free(losses.items);
	sc_bytes_done(&text);
}

void sc_coverage_measure(struct sc_log *log, const struct sc_health *health,
			 struct sc_share *shares, size_t count)
{
	measure_all(log, health, false, shares, count);
}

struct sc_coverage sc_coverage_read(struct sc_log *log, const struct sc_health *health)
{
	struct sc_share shares[] = { { .window_us = SC_TIMELINE_DAY_US },
				     { .window_us = SC_TIMELINE_MONTH_US } };

	measure_all(log, health, true, shares, SC_COUNT(shares));
	return (struct sc_coverage){ .day = shares[0], .month = shares[1] };
}

const char *sc_coverage_percent(const struct sc_share *share, char ret_text[SC_PERCENT_SIZE])
{
	const int64_t recorded_us = share->known_us - share->outage_us - share->unconfirmed_us -
				    share->lost_us;
	const int thousandths = (int)(recorded_us * 100000 / share->known_us);

	if (thousandths % 1000)
		snprintf(ret_text, SC_PERCENT_SIZE, "%d.%03d", thousandths / 1000,
			 thousandths % 1000);
	else
		snprintf(ret_text, SC_PERCENT_SIZE, "%d", thousandths / 1000);
	return ret_text;
}
