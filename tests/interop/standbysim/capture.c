/* A capture's clients and loop, in simulated time. */
#include <xxhash.h>

#include "sim.h"

#define EPOCH_US (1000 * SECOND)
#define STANDBY_IDS 100
#define BACKOFF_MS 500

#define TELL(TYPE, SIDE, ...) \
	tell((struct sc_watch_event){ .type = (TYPE), .side = (SIDE), __VA_ARGS__ })

static struct connection connections[2];
/* The messages that the watch may ask to record, in the order of their unique times. */
static struct arrival {
	int64_t received_us;
	struct item item;
} arrivals[POSITIONS];

static struct run {
	const struct plan *plan;
	struct result *result;
	struct sc_feed_watch *watch;
	struct connection *sides[2];
	bool has_standby;
	enum sc_standby_state state;
	int standbys;
	size_t arrival_count;
	int64_t now_us, received_us, complete_us;
} run;

static int by_time(const void *time_us, const void *arrival)
{
	const int64_t later_us = *(const int64_t *)time_us -
				 ((const struct arrival *)arrival)->received_us;

	return (later_us > 0) - (later_us < 0);
}

static void record_held(const struct sc_watch_message *m)
{
	const struct arrival *arrival = bsearch(&m->received_us, arrivals, run.arrival_count,
						sizeof(*arrivals), by_time);

	if (!arrival || !sc_span_equal(m->payload, server_text(&arrival->item, run.plan)))
		abort();
	judge_row(run.result, run.plan, &arrival->item);
}

static void note_state(enum sc_standby_state state)
{
	int64_t *moments_us = run.result->moments_us;
	const bool is_second = run.standbys > 1;
	const enum moment moments[] = { [SC_STANDBY_CONNECTING] = CONNECTING,
					[SC_STANDBY_ON_TRIAL] = is_second ? SECOND_ON_TRIAL
									  : ON_TRIAL,
					[SC_STANDBY_READY] = is_second ? SECOND_READY : READY,
					[SC_STANDBY_CLOSING] = CLOSING };

	moments_us[moments[state]] = MIN(moments_us[moments[state]], run.now_us);
}

static void add_outage(int64_t began_us, int64_t ended_us)
{
	if (run.result->outage_count == OUTAGES)
		abort();
	run.result->outages[run.result->outage_count++] = (struct period){ began_us - EPOCH_US,
									   ended_us - EPOCH_US };
}

static void ping(struct connection *c)
{
	server_send(c, (struct item){ .sent_us = run.now_us + c->latency_us,
				      .number = run.now_us,
				      .role = PONG });
	c->unanswered_us = MIN(c->unanswered_us, run.now_us);
}

static void carry_out(const struct sc_watch_action *a)
{
	struct connection *c = run.sides[a->side];
	struct result *r = run.result;

	if (run.plan->is_traced && a->type != SC_WATCH_RECORD && a->type != SC_WATCH_COMPLETE)
		printf("# %.3f action %d, side %d, state %d %s\n", (double)run.now_us / 1e6,
		       a->type, a->side, a->state, a->reason ? a->reason : "");
	switch (a->type) {
	case SC_WATCH_OUTAGE:
		add_outage(a->began_us, a->ended_us);
		break;
	case SC_WATCH_EXTEND:
		r->outages[r->outage_count - 1].ended_us = a->ended_us - EPOCH_US;
		break;
	case SC_WATCH_COMPLETE:
		run.complete_us = a->ended_us;
		break;
	case SC_WATCH_CLOSE:
		r->closed_standbys += a->side == SC_SIDE_STANDBY && a->reason;
		c->was_closed = !a->reason && !c->has_notice;
		c->end_us = run.now_us;
		break;
	case SC_WATCH_OPEN:
		run.has_standby = true;
		server_connect(run.sides[SC_SIDE_STANDBY], run.plan, STANDBY_IDS + run.standbys++,
			       run.now_us);
		break;
	case SC_WATCH_PING:
		ping(run.sides[SC_SIDE_ACTIVE]);
		ping(run.sides[SC_SIDE_STANDBY]);
		break;
	case SC_WATCH_SWITCH:
		run.sides[SC_SIDE_ACTIVE] = run.sides[SC_SIDE_STANDBY];
		run.sides[SC_SIDE_STANDBY] = c;
		run.has_standby = false;
		r->recovered_us = run.now_us;
		r->has_early_switch |= run.state != SC_STANDBY_READY;
		r->switches++;
		break;
	case SC_WATCH_RECORD:
		record_held(a->message);
		break;
	case SC_WATCH_STATE:
		run.state = a->state;
		note_state(a->state);
		break;
	default: /* reports */
		break;
	}
}

static void tell(struct sc_watch_event event)
{
	struct sc_watch_action action;

	event.mono_us = event.wall_us = EPOCH_US + run.now_us;
	sc_watch_step(run.watch, &event);
	while (sc_watch_next(run.watch, &action))
		carry_out(&action);
}

/* As net/ws/outcome.h defines it: by a row, or by lasting. */
static void note_delivery(enum sc_side side, int64_t received_us)
{
	if (!run.sides[side]->has_delivered && side == SC_SIDE_ACTIVE)
		TELL(SC_WATCH_DELIVERS, side, .received_us = received_us);
	run.sides[side]->has_delivered = true;
}

static void receive(enum sc_side side)
{
	struct connection *c = run.sides[side];
	const struct item item = c->items[c->head++ % IN_FLIGHT];
	struct sc_watch_message m = { .payload = server_text(&item, run.plan), .is_row = true };

	c->unanswered_us = NEVER;
	if (item.role == PONG) {
		TELL(SC_WATCH_PONG, side, .round_trip_us = run.now_us - item.number);
		return;
	}
	m.key = XXH3_64bits(m.payload.data, m.payload.len);
	m.received_us = run.received_us = MAX(run.received_us + 1, EPOCH_US + run.now_us);
	if (item.role == DATA && side == SC_SIDE_STANDBY)
		setbit(run.result->on_standby, item.position);
	if (item.role == DATA && ++c->data == 2 &&
	    side == SC_SIDE_ACTIVE) /* the first may be a greeting */
		run.result->recovered_us = run.now_us;
	note_delivery(side, m.received_us);
	if (sc_watch_records(run.watch, side))
		judge_row(run.result, run.plan, &item);
	else
		arrivals[run.arrival_count++] = (struct arrival){ m.received_us, item };
	TELL(SC_WATCH_MESSAGE, side, .message = &m);
	c->has_notice |= item.role == NOTICE_TEXT;
	if (c->has_notice)
		TELL(SC_WATCH_NOTICE, side);
}

static void open_connection(enum sc_side side)
{
	struct connection *c = run.sides[side];

	c->is_open = true;
	judge_opening(run.result, c);
	TELL(SC_WATCH_OPENED, side, .opened = { c->handshake_us, c->handshake_us, PING_US });
	TELL(SC_WATCH_SENT, side, .sent = SC_SENT_OPENING);
}

static void end_connection(enum sc_side side)
{
	struct connection *c = run.sides[side];

	run.has_standby &= side == SC_SIDE_ACTIVE;
	TELL(SC_WATCH_ENDED, side,
	     .ended = { .has_failed = !c->was_closed,
			.was_answered = true,
			.switches = sc_watch_can_switch(run.watch),
			.wait_ms = BACKOFF_MS });
	if (c == run.sides[SC_SIDE_ACTIVE])
		server_connect(c, run.plan, ++run.result->reconnects, run.now_us);
}

static void run_timers(enum sc_side side)
{
	struct connection *c = run.sides[side];

	if (run.now_us >= c->ping_us) {
		ping(c);
		c->ping_us += PING_US;
	}
	if (run.now_us >= c->unanswered_us + PING_US)
		c->end_us = run.now_us;
	if (run.now_us >= c->open_us + 5 * SECOND)
		note_delivery(side, 0);
	if (run.plan->heartbeats == REPLIES && c->heartbeat_us < run.now_us + TICK_US)
		TELL(SC_WATCH_SENT, side, .sent = SC_SENT_HEARTBEAT);
	server_play(c, run.plan, run.now_us + TICK_US);
}

static int64_t due_us(enum sc_side side)
{
	struct connection *c = run.sides[side];
	int64_t next_us;

	if (side == SC_SIDE_STANDBY && !run.has_standby)
		return NEVER;
	next_us = c->is_open ? server_due_us(c, run.plan) : c->open_us;
	return MIN(next_us, c->end_us);
}

static void run_until(int64_t until_us)
{
	for (;;) {
		const int64_t active_us = due_us(SC_SIDE_ACTIVE),
			      standby_us = due_us(SC_SIDE_STANDBY);
		const enum sc_side side = standby_us < active_us ? SC_SIDE_STANDBY : SC_SIDE_ACTIVE;

		if (MIN(active_us, standby_us) >= until_us)
			break;
		run.now_us = MAX(run.now_us, MIN(active_us, standby_us));
		if (run.now_us >= run.sides[side]->end_us)
			end_connection(side);
		else if (run.sides[side]->is_open)
			receive(side);
		else
			open_connection(side);
	}
	run.now_us = until_us;
}

static void inject_fault(void)
{
	run.result->round_trip_us = 2 * run.sides[SC_SIDE_ACTIVE]->latency_us;
	run.result->was_ready = sc_watch_status(run.watch)->state == SC_STANDBY_READY;
	if (run.plan->target & ON_ACTIVE)
		server_fail(run.sides[SC_SIDE_ACTIVE], run.plan);
	if (run.plan->target & ON_STANDBY && run.has_standby)
		server_fail(run.sides[SC_SIDE_STANDBY], run.plan);
}

void capture_start(const struct plan *plan, struct result *result)
{
	const struct sc_watch_options options = { .has_standby = plan->has_standby,
						  .resubscribes = plan->resubscribes };

	sc_feed_watch_free(run.watch);
	*result = (struct result){ .reconnects = 0 };
	run = (struct run){ .plan = plan,
			    .result = result,
			    .watch = sc_feed_watch_new(&options),
			    .sides = { &connections[0], &connections[1] } };
	if (!run.watch)
		abort();
	for (enum moment moment = CONNECTING; moment < MOMENTS; moment++)
		result->moments_us[moment] = NEVER;
	server_connect(connections, plan, 0, 0);
	for (int i = 0; i < feed.channels; i++)
		result->first[i] = result->expected[i] = first_after(
			i, connections->channels[i].start_us);
}

void capture_continue(int64_t until_us)
{
	const struct plan *plan = run.plan;

	while (run.now_us + TICK_US <= until_us) {
		if (plan->has_standby || run.now_us % SECOND == 0)
			TELL(SC_WATCH_TICK, SC_SIDE_ACTIVE);
		if (plan->fault_us / TICK_US == run.now_us / TICK_US)
			inject_fault();
		run_timers(SC_SIDE_ACTIVE);
		if (run.has_standby)
			run_timers(SC_SIDE_STANDBY);
		run_until(run.now_us + TICK_US);
	}
}

/* The last outage begins at the time that the watch has last given. */
void capture_kill(void)
{
	add_outage(run.complete_us, NEVER);
}
