/* Compares what a run has recorded with what the feed sent. tests/books/standby.py explains the findings. */
#include "sim.h"

#define UNDER_WAY_US (2 * SECOND) /* at the end of a run */

enum limit {
	NO_LIMIT,
	LATE_CHANNEL,
	SILENT_EVERYWHERE,
	SILENT_NUMBERED,
	SILENT_UNPAIRED,
	RECURRING,
	LEFT_TO_SEQUENCE,
	LIMITS
};

static const char *const unreported_names[] = { "unreported",        "late_channel",
						"silent_everywhere", "silent_numbered",
						"silent_unpaired",   "recurring",
						"left_to_sequence" };

static void trace(const struct plan *plan, const char *what, int position)
{
	if (plan->is_traced)
		printf("# %.3f %s %.150s\n", (double)time_at(position) / 1e6, what,
		       line_at(position)->text);
}

void judge_opening(struct result *r, const struct connection *c)
{
	for (int channel = 0; channel < feed.channels; channel++) {
		const bool is_late = c->channels[channel].start_us > c->open_us + 10 * SECOND;
		int position = is_late ? first_after(channel, c->open_us) : -1;

		for (; position >= 0 && time_at(position) < c->channels[channel].start_us;
		     position += line_at(position)->step)
			setbit(r->is_late, position);
	}
}

void judge_row(struct result *r, const struct plan *plan, const struct item *item)
{
	const struct line *line = line_at(item->position);
	int *expected = &r->expected[line->channel];
	int position = item->role == SNAPSHOT ? item->follows : item->position;

	if (item->role != DATA && item->role != SNAPSHOT && item->role != TICKER &&
	    item->role != STAMPED_TICKER)
		return;
	if (plan->prints_rows && item->position < feed.count)
		printf("row %d\n", item->position);
	if (item->role == STAMPED_TICKER && position + line->step == *expected)
		return; /* the same value, at a later time */
	if (item->role == DATA && is_same_message(position, *expected) && !r->reconnects)
		position = *expected;
	if (position < *expected && *expected != r->first[line->channel]) {
		trace(plan, "disordered", item->position);
		r->disordered += !line->recurs;
		r->disordered_recurring += line->recurs;
	} else if (item->role != SNAPSHOT) {
		setbit(r->recorded, position);
		*expected = position + line_at(position)->step;
	}
}

static bool is_in_outage(const struct result *r, int64_t at_us)
{
	for (const struct period *o = r->outages; o < r->outages + r->outage_count; o++)
		if (o->began_us <= at_us && at_us <= o->ended_us)
			return true;
	return false;
}

static void print_count(const char *name, int count)
{
	if (count)
		printf(" %s=%d", name, count);
}

static int64_t total_outage_us(const struct plan *plan, const struct result *r)
{
	int64_t total_us = 0, until_us = r->outages[0].ended_us;

	for (const struct period *o = r->outages + 1; o < r->outages + r->outage_count - 1; o++) {
		if (plan->is_traced)
			printf("# outage from %.3f to %.3f\n", (double)o->began_us / 1e6,
			       (double)o->ended_us / 1e6);
		total_us += MAX(o->ended_us - MAX(o->began_us, until_us), 0);
		until_us = MAX(until_us, o->ended_us);
	}
	return total_us;
}

/* The limit of sc-capture(1) that a missing message falls under, if any. */
static enum limit limit_of(const struct plan *plan, const struct result *r, int position,
			   bool has_paired)
{
	const struct line *line = line_at(position);

	if (isset(r->is_late, position))
		return LATE_CHANNEL;
	if (plan->fault == SILENCE && line->channel == plan->channel && plan->target & ON_ACTIVE) {
		if (!plan->has_standby || plan->target == ON_BOTH)
			return SILENT_EVERYWHERE;
		if (line->is_numbered)
			return SILENT_NUMBERED;
		if (!has_paired)
			return SILENT_UNPAIRED;
	}
	if (plan->resubscribes && r->has_early_switch && !isset(r->on_standby, position) &&
	    !r->reconnects)
		return LEFT_TO_SEQUENCE;
	return line->recurs && r->switches ? RECURRING : NO_LIMIT;
}

void judge_run(const struct plan *plan, const struct result *r, const struct result *alone)
{
	const int64_t fault_us = MAX(r->recovered_us - plan->fault_us, 0) + r->round_trip_us;
	const int64_t excess_us = total_outage_us(plan, r) - fault_us;
	int missing = 0, lost = 0, worse = 0,
	    unreported[LIMITS] = { [RECURRING] = r->disordered_recurring };
	bool has_paired = false; /* the channel that falls silent */

	for (int position = 0; time_at(position) < plan->end_us - UNDER_WAY_US; position++) {
		const struct line *line = line_at(position);
		const int64_t at_us = time_at(position);
		enum limit limit;

		if (line->role != DATA || position < r->first[line->channel])
			continue;
		has_paired |= line->channel == plan->channel && at_us > plan->ready_us &&
			      at_us < plan->fault_us - SKEW_MAX_US &&
			      isset(r->on_standby, position);
		if (isset(r->recorded, position))
			continue;
		limit = limit_of(plan, r, position, has_paired);
		missing++;
		lost += limit == NO_LIMIT;
		worse += limit == NO_LIMIT && alone && isset(alone->recorded, position);
		unreported[limit] += !is_in_outage(r, at_us);
		trace(plan, is_in_outage(r, at_us) ? "lost" : "unreported", position);
	}
	printf("%s", plan->name);
	for (enum limit limit = 0; limit < LIMITS; limit++)
		print_count(unreported_names[limit], unreported[limit]);
	print_count("missing", missing);
	print_count("lost", lost);
	print_count("worse", worse);
	print_count("disordered", r->disordered);
	print_count("outages", r->outage_count - 2);
	print_count("excess_ms", (int)(MAX(excess_us, 0) / MS));
	print_count("reconnects", r->reconnects);
	print_count("switches", r->switches);
	print_count("closed_standbys", r->closed_standbys);
	print_count("ready", r->was_ready);
	print_count("resubscribes", plan->resubscribes);
	printf("\n");
}
