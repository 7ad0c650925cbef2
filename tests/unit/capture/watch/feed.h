/*
 * Plays a feed of a few channels with a fault, and compares the recording with what the feed sent.
 *
 * Times are multiples of a tick, and count from the opening of the active connection. Channels with
 * the same text are one kind to the watch, as the numbered channels of some venues are.
 */
#ifndef SC_TESTS_WATCH_FEED_H
#define SC_TESTS_WATCH_FEED_H

#include <limits.h>
#include <sys/param.h>

#include "script.h"

#define TICKER "{\"channel\":\"ticker\",\"time\":#}"
#define STATUS "{\"status\":#}"
#define HEARTBEAT "{\"heartbeat\":#}"
#define NUMBERED "[#]"
#define PROSE "$ #"

#define FEED(...) begin_feed((struct plan){ __VA_ARGS__ })
#define CHANNEL(TYPE, ...) add_source((struct source){ .type = (TYPE), .text = __VA_ARGS__ })
#define CHECK_OUTCOME(OUTCOME) CHECK_INT(play_feed(), OUTCOME)

#define TICK_MS SC_WATCH_TICK_MS
#define SOURCES 4
#define BURST_MAX 4
#define PLACES 25000 /* in a channel; a message's number has its channel, owner and place */
#define OWNERS 4     /* everyone, or one of three connections */
#define PATIENCE_MS 20000
#define AFTERMATH_MS 12000

enum source_type {
	BROADCAST,
	TIMER,     /* each connection has its own, which starts with the channel */
	SNAPSHOTS, /* each connection gets `count` of them */
};

struct source {
	enum source_type type;
	const char *text;
	int every_ms;
	int active_ms, standby_ms; /* that it takes to begin on that connection */
	int from_ms, until_ms;     /* it is quiet outside this period */
	int count;                 /* of a broadcast, at a time */
	int changes_ms;            /* a timer sends a common value, if that has changed */
	int unchanged;             /* so many snapshots are the same for everyone */
	bool has_last_value;       /* a broadcast begins with its latest message */
	bool stops_too;            /* in a SILENCE */
};

enum fault {
	NO_FAULT,
	CUT,
	STALL,
	PAUSE,    /* of `pause_ms`, and then the backlog comes */
	SILENCE,  /* of the first channel */
	OMISSION, /* of one of its messages */
};

struct plan {
	enum fault fault;
	int at_ms, pause_ms;
	bool hits_standby, resubscribes;
	int standby_ms;  /* when it opens, if not at once */
	int replaced_ms; /* when it gives way to a second one, as it does after five minutes */
	int lag_ms;      /* of the standby; if negative, it leads */
	int switch_ms;   /* when the feed ends the active connection, after the fault */
	int end_ms;      /* if the watch needs longer than usual */
};

enum outcome {
	UNDISTURBED = 0,
	SWITCH = 1,
	STANDBY_CLOSED = 2,
	WARNING = 4, /* without an outage */
	OUTAGE = 8,
	RECONNECT = 16,
	LOSS = 32,
	LATE_ROW = 64,
	WRONG_ROW = 128, /* a repeated one, or an outdated value or snapshot */
	LOSS_OUTSIDE_OUTAGE = 256,
};

struct link {
	int owner, opened_ms, played_ms, lag_ms;
	enum fault fault;
};

static struct feed {
	struct plan plan;
	struct source sources[SOURCES];
	struct link links[2];
	int source_count, link_count, outcome;
	int ready_ms, acted_ms; /* when the standby got ready, and when a connection was left */
	int outage_ms;          /* the earliest start */
	int broadcast_ms;       /* the latest that is recorded */
	int latest[SOURCES];
	bool is_recorded[SOURCES][PLACES];
} feed;

static inline int place_at(int at_ms)
{
	return at_ms / TICK_MS * BURST_MAX;
}

static inline int begin_ms(const struct source *c, const struct link *link)
{
	return link->opened_ms + TICK_MS + (link->owner == 1 ? c->active_ms : c->standby_ms);
}

static inline bool is_quiet(const struct source *c, int at_ms)
{
	return at_ms < c->from_ms || (c->until_ms && at_ms > c->until_ms);
}

static inline bool is_heartbeat(const struct source *c)
{
	return strcmp(c->text, HEARTBEAT) == 0;
}

static inline void note_row(int number)
{
	const int index = number / PLACES / OWNERS - 1, place = number % PLACES;
	const struct source *c = &feed.sources[index];
	const bool is_repeated = feed.is_recorded[index][place];

	if (is_heartbeat(c))
		return;
	if (c->type == SNAPSHOTS) {
		const int sent_ms = begin_ms(c, feed.links) + place * c->every_ms;

		if (is_repeated && feed.broadcast_ms - sent_ms > SC_WATCH_SKEW_US / 1000)
			feed.outcome |= WRONG_ROW;
	} else if (is_repeated) {
		feed.outcome |= WRONG_ROW;
	} else if (place < feed.latest[index]) {
		feed.outcome |= c->type == TIMER ? WRONG_ROW : LATE_ROW;
	}
	if (c->type == BROADCAST)
		feed.broadcast_ms = MAX(feed.broadcast_ms, place / BURST_MAX * TICK_MS);
	feed.is_recorded[index][place] = true;
	feed.latest[index] = MAX(feed.latest[index], place);
}

static inline void observe_action(const struct sc_watch_action *a)
{
	char text[200] = "";

	if (a->type == SC_WATCH_STATE && a->state == SC_STANDBY_READY)
		feed.ready_ms = s.now_ms;
	if (a->type == SC_WATCH_SWITCH)
		feed.links[SC_SIDE_ACTIVE] = feed.links[SC_SIDE_STANDBY];
	if (a->type == SC_WATCH_OUTAGE)
		feed.outage_ms = MIN(feed.outage_ms, (int)(a->began_us / 1000 - EPOCH_MS));
	if (a->type != SC_WATCH_RECORD)
		return;
	memcpy(text, a->message->payload.data, a->message->payload.len);
	note_row((int)strtol(text + strcspn(text, "123456789"), NULL, 10));
}

static inline void deliver(enum sc_side side, const struct source *c, int owner, int place)
{
	struct link *link = &feed.links[side];
	const int index = (int)(c - feed.sources);
	const int number = ((index + 1) * OWNERS + owner) * PLACES + place;

	if (link->fault == STALL || (link->fault == SILENCE && (index == 0 || c->stops_too)))
		return;
	if (link->fault == OMISSION && index == 0) {
		link->fault = NO_FAULT;
		return;
	}
	if (sc_watch_records(s.watch, side))
		note_row(number);
	s.serial = number - 1;
	emit(1 << side, c->text);
}

static inline void play_source(enum sc_side side, const struct source *c)
{
	const struct link *link = &feed.links[side];
	const int at_ms = link->played_ms, age_ms = at_ms - begin_ms(c, link);
	const int phase_ms = (c->type == BROADCAST ? at_ms : age_ms) % c->every_ms;
	const int turn = age_ms / c->every_ms;

	if (age_ms < 0 || is_quiet(c, at_ms - phase_ms))
		return;
	if (phase_ms) {
		if (c->has_last_value && age_ms == 0)
			deliver(side, c, 0, place_at(at_ms - phase_ms) + c->count - 1);
	} else if (c->type == BROADCAST) {
		for (int i = 0; i < c->count; i++)
			deliver(side, c, 0, place_at(at_ms) + i);
	} else if (c->type == SNAPSHOTS) {
		if (turn < c->count)
			deliver(side, c, turn < c->unchanged ? 0 : link->owner, turn);
	} else if (!c->changes_ms) {
		deliver(side, c, link->owner, place_at(at_ms));
	} else if (at_ms % c->changes_ms < c->every_ms) {
		deliver(side, c, 0, place_at(at_ms - at_ms % c->changes_ms));
	}
}

static inline void play_link(enum sc_side side)
{
	struct link *link = &feed.links[side];
	const bool is_paused = link->fault == PAUSE &&
			       s.now_ms < feed.plan.at_ms + feed.plan.pause_ms;

	while (s.open & 1 << side && !is_paused && link->played_ms < s.now_ms - link->lag_ms) {
		link->played_ms += TICK_MS;
		for (int i = 0; i < feed.source_count; i++)
			play_source(side, &feed.sources[i]);
	}
}

static inline void add_link(enum sc_side side, int lag_ms)
{
	feed.links[side] = (struct link){ .owner = ++feed.link_count,
					  .opened_ms = s.now_ms,
					  .played_ms = s.now_ms,
					  .lag_ms = MAX(lag_ms, 0) };
}

static inline void leave(enum sc_side side)
{
	if (side == SC_SIDE_STANDBY)
		feed.outcome |= STANDBY_CLOSED;
	else
		feed.outcome |= sc_watch_can_switch(s.watch) ? SWITCH : RECONNECT;
	feed.acted_ms = s.now_ms;
	end_connection(side);
}

static inline void follow_plan(void)
{
	const struct plan *plan = &feed.plan;
	const enum sc_side target = plan->hits_standby ? SC_SIDE_STANDBY : SC_SIDE_ACTIVE;

	if (s.now_ms == plan->replaced_ms)
		end_connection(SC_SIDE_STANDBY);
	if (sc_watch_status(s.watch)->state == SC_STANDBY_CONNECTING &&
	    s.now_ms >= plan->standby_ms) {
		open_connection(SC_SIDE_STANDBY);
		add_link(SC_SIDE_STANDBY, plan->lag_ms);
	}
	if (s.now_ms == plan->at_ms)
		feed.links[target].fault = plan->fault;
	if (feed.links[target].fault == CUT)
		leave(target);
	else if (s.now_ms == plan->switch_ms)
		leave(SC_SIDE_ACTIVE);
}

static inline void find_losses(int index)
{
	const struct source *c = &feed.sources[index];

	if (c->type != BROADCAST || is_heartbeat(c))
		return;
	for (int at_ms = 0; at_ms <= feed.links[SC_SIDE_ACTIVE].played_ms; at_ms += c->every_ms) {
		const bool is_sent = at_ms > c->active_ms && !is_quiet(c, at_ms);
		const bool is_in_outage = at_ms >= feed.outage_ms && at_ms <= s.ended_ms;

		for (int i = 0; is_sent && i < c->count; i++)
			if (!feed.is_recorded[index][place_at(at_ms) + i])
				feed.outcome |= is_in_outage ? LOSS : LOSS_OUTSIDE_OUTAGE;
	}
}

static inline bool is_over(void)
{
	if (feed.acted_ms)
		return feed.outcome & RECONNECT || s.now_ms >= feed.acted_ms + AFTERMATH_MS;
	return s.now_ms >= MAX(feed.plan.at_ms + PATIENCE_MS, feed.plan.end_ms);
}

/* Returns a set of outcomes. A connection that is left gets no successor. */
static inline int play_feed(void)
{
	while (!is_over()) {
		s.now_ms += TICK_MS;
		if (!feed.acted_ms)
			follow_plan();
		play_link(SC_SIDE_ACTIVE);
		play_link(SC_SIDE_STANDBY);
		TELL(SC_SIDE_ACTIVE, SC_WATCH_TICK);
		if (s.closed && !feed.acted_ms)
			leave(s.closed & ACTIVE ? SC_SIDE_ACTIVE : SC_SIDE_STANDBY);
	}
	if (feed.outcome & RECONNECT)
		open_connection(SC_SIDE_ACTIVE);
	if (s.actions[SC_WATCH_OUTAGE])
		feed.outcome |= OUTAGE;
	else if (s.actions[SC_WATCH_WARN])
		feed.outcome |= WARNING;
	for (int i = 0; i < feed.source_count; i++)
		find_losses(i);
	return feed.outcome;
}

static inline void add_source(struct source c)
{
	c.count = MAX(c.count, 1);
	c.every_ms = MAX(c.every_ms, TICK_MS);
	feed.sources[feed.source_count++] = c;
}

static inline void begin_feed(struct plan plan)
{
	start((struct sc_watch_options){ .has_standby = true, .resubscribes = plan.resubscribes },
	      0);
	s.observe = observe_action;
	feed = (struct feed){ .plan = plan, .ready_ms = INT_MAX, .outage_ms = INT_MAX };
	add_link(SC_SIDE_ACTIVE, -plan.lag_ms);
}

#endif
