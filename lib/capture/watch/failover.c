/* capture/watch/failover.c: the states of the standby connection, and when it takes over. */
#include <stdio.h>
#include <sys/param.h>

#include "capture/watch/watch_internal.h"

#define NOTICE_US 10000000 /* that --reconnect-on waits for a standby */
#define UNREADY_US 15000000
#define UNREADY_ROWS 100
#define GREETING_ROWS 2 /* with the reply to a login */
#define AGES_APART_US 300000000
#define LONG_WAIT_MS INT64_C(600000)
#define FAILURES_MAX 5  /* in a row, before the long wait, if no standby was ever ready */
#define EVICTIONS_MAX 2 /* likewise; the first may be a coincidence */
#define NEVER INT64_MAX

static void enter(struct sc_feed_watch *w, enum sc_standby_state state)
{
	if (w->status.state == state)
		return;
	w->status.state = state;
	w->failover.was_ready |= state == SC_STANDBY_READY;
	SC_WATCH_ACT(w, SC_WATCH_STATE, .state = state);
}

static bool is_comparing(const struct sc_feed_watch *w)
{
	return w->status.state == SC_STANDBY_ON_TRIAL || w->status.state == SC_STANDBY_READY;
}

static void hold_off(struct sc_feed_watch *w, int64_t wait_ms)
{
	w->failover.due_us = MAX(w->failover.due_us, w->mono_us + wait_ms * 1000);
}

static void close_connection(struct sc_feed_watch *w, enum sc_side side, const char *reason,
			     int64_t wait_ms)
{
	w->connections[side].is_open = false;
	SC_WATCH_ACT(w, SC_WATCH_CLOSE, .side = side, .reason = reason, .wait_ms = wait_ms);
}

/* An outage ends an order book, and only a new subscription brings a snapshot. */
static void resubscribe_if_asked(struct sc_feed_watch *w)
{
	if (!w->o.resubscribes || w->is_stopping || !w->connections[SC_SIDE_ACTIVE].is_open)
		return;
	w->connections[SC_SIDE_ACTIVE].needs_fresh_start = true;
	close_connection(w, SC_SIDE_ACTIVE, "it may have a gap", 0);
}

static void record_doubt(struct sc_feed_watch *w, int64_t since_us, int64_t until_us,
			 const char *reason)
{
	sc_watch_outage_doubt(w, since_us, until_us, reason);
	SC_WATCH_ACT(w, SC_WATCH_WARN, .reason = reason);
	resubscribe_if_asked(w);
}

/* A queue keeps sending to a consumer until it notices the close. FINDING may be NULL. */
static void record_discarded(struct sc_feed_watch *w, const char *finding)
{
	const struct sc_watch_connection *standby = &w->connections[SC_SIDE_STANDBY];
	const int64_t age_us = w->mono_us - standby->opened_us + standby->handshake_us;

	SC_WATCH_ACT(w, SC_WATCH_DISCARDED, .reason = finding,
		     .count = sc_pairing_taken(w->pairing));
	sc_watch_outage_doubt(w, w->wall_us - age_us, w->wall_us + SC_WATCH_GRACE_US,
			      "the standby connection got other messages, which were discarded");
	resubscribe_if_asked(w);
	sc_pairing_leave(w->pairing);
}

static void forget_standby(struct sc_feed_watch *w)
{
	struct sc_failover *f = &w->failover;
	const uint64_t taken = sc_pairing_taken(w->pairing);
	const bool has_only_own = taken > GREETING_ROWS &&
				  w->kinds.connections[SC_SIDE_STANDBY].rows - taken <=
					  GREETING_ROWS;

	/* Sequence numbers show a queue themselves. */
	if (has_only_own && !f->was_ready && !w->o.resubscribes)
		record_discarded(w, "the standby connection ended before any data had reached both "
				    "connections");
	if (f->found.surplus_us && w->kinds.now_us - f->found.surplus_us > SC_WATCH_SETTLE_US)
		record_doubt(w, sc_watch_wall_us(w, f->found.surplus_us), w->wall_us,
			     "messages that only the standby connection got may be missing");
	sc_pairing_leave(w->pairing);
	f->probed_us = 0;
	f->found = (struct sc_pairing_findings){ .can_continue = false };
}

static void close_standby(struct sc_feed_watch *w, const char *reason)
{
	if (!is_comparing(w) && w->status.state != SC_STANDBY_CONNECTING)
		return;
	if (w->status.state == SC_STANDBY_READY)
		w->status.failures = 0;
	close_connection(w, SC_SIDE_STANDBY, reason, 0);
	enter(w, SC_STANDBY_CLOSING);
	forget_standby(w);
}

/* A queue divides its messages among its consumers, so another attempt would lose more of them. */
static void refuse_difference(struct sc_feed_watch *w)
{
	struct sc_failover *f = &w->failover;
	char paths[SC_DIFFERENCE_SIZE];

	sc_difference_find(w->pairing, paths);
	snprintf(f->difference, sizeof(f->difference),
		 "the two connections get different messages%s%s, so the standby was closed",
		 paths[0] ? " at " : "", paths);
	record_discarded(w, f->has_warned ? NULL : f->difference);
	f->has_warned = true;
	if (f->was_ready)
		hold_off(w, LONG_WAIT_MS);
	else
		f->due_us = NEVER;
	close_standby(w, NULL);
}

/*
 * Unless a ready standby has it all, the active connection may still deliver a backlog. It has none if
 * it has answered a later ping, and no pause of the network lasts a minute.
 */
static bool must_leave_active(const struct sc_feed_watch *w)
{
	const struct sc_pairing_findings *found = &w->failover.found;
	const int64_t fails_us = found->fails_us[SC_SIDE_ACTIVE];
	const bool has_answered = w->connections[SC_SIDE_ACTIVE].pinged_us >
				  sc_watch_wall_us(w, fails_us) + SC_WATCH_GRACE_US;

	if (found->is_full && found->can_continue && !w->was_blocked)
		return true;
	return fails_us && (w->status.state == SC_STANDBY_READY || has_answered ||
			    w->kinds.now_us - fails_us > SC_WATCH_RARE_US);
}

/* Some feeds end each connection at a fixed age, which the two must not reach together. */
static bool has_same_age(const struct sc_feed_watch *w)
{
	const int64_t apart_us = w->connections[SC_SIDE_ACTIVE].opened_us + AGES_APART_US;

	return w->connections[SC_SIDE_STANDBY].opened_us < apart_us && w->mono_us > apart_us;
}

/* A connection that is behind does not pair either. A pong shows that it is not. */
static bool confirms_difference(struct sc_feed_watch *w)
{
	struct sc_failover *f = &w->failover;
	const int64_t pinged_us = MIN(w->connections[0].pinged_us, w->connections[1].pinged_us);

	if (!w->connections[0].ping_us || !w->connections[1].ping_us)
		return true;
	if (!f->probed_us) {
		f->probed_us = w->wall_us;
		SC_WATCH_ACT(w, SC_WATCH_PING);
	}
	return pinged_us >= f->probed_us || w->wall_us - f->probed_us > SC_WATCH_OPENING_US;
}

static void compare(struct sc_feed_watch *w)
{
	struct sc_failover *f = &w->failover;
	const struct sc_pairing_findings *found = &f->found;
	/* Without a switch, the other host gets its turn. */
	const int64_t turn_ms = w->connections[SC_SIDE_STANDBY].handshake_us / 500 + 1000;

	if (found->can_continue && found->has_begun)
		enter(w, SC_STANDBY_READY);
	if (found->is_different && confirms_difference(w))
		refuse_difference(w);
	else if (found->fails_us[SC_SIDE_STANDBY])
		close_standby(w, "it lacks messages that the active connection got");
	else if (must_leave_active(w))
		close_connection(w, SC_SIDE_ACTIVE,
				 "it lacks messages that the standby connection got",
				 w->o.has_two_hosts ? turn_ms : 0);
	else if (found->is_full)
		close_standby(w, "the connections are too far apart, or the output is blocked");
	else if (w->status.state == SC_STANDBY_READY && has_same_age(w) && !found->is_ahead)
		close_standby(w, NULL);
}

static void warn_if_unpaired(struct sc_feed_watch *w)
{
	const struct sc_kinds_connection *standby = &w->kinds.connections[SC_SIDE_STANDBY];
	struct sc_failover *f = &w->failover;
	const bool is_unready = !f->was_ready && standby->rows >= UNREADY_ROWS &&
				w->kinds.connections[SC_SIDE_ACTIVE].data_us - standby->begun_us >=
					UNREADY_US;

	if (f->has_warned || !(is_unready || f->found.has_own_channel))
		return;
	f->has_warned = true;
	SC_WATCH_ACT(w, SC_WATCH_WARN,
		     .reason = is_unready ? "the standby connection is not ready, because its "
					    "messages do not pair "
					    "one to one; give --standby-key a value that "
					    "identifies each message"
					  : "a busy channel does not pair, so a switch will cause "
					    "an outage; compare its messages with --standby-key, "
					    "or if it is a queue, remove --standby");
}

/* A standby that can take over already is worth a longer wait, because that avoids an outage. */
static void obey_notice(struct sc_feed_watch *w)
{
	const struct sc_watch_connection *active = &w->connections[SC_SIDE_ACTIVE];
	const int64_t limit_us = active->notice_us + NOTICE_US +
				 (sc_watch_can_switch(w) ? SC_WATCH_OPENING_US : 0);

	if (active->is_open && active->notice_us &&
	    (w->status.state == SC_STANDBY_READY ||
	     MAX(w->mono_us, w->failover.due_us) >= limit_us))
		close_connection(w, SC_SIDE_ACTIVE, NULL, 0);
}

void sc_failover_tick(struct sc_feed_watch *w)
{
	struct sc_failover *f = &w->failover;
	const bool may_take_over = w->o.has_two_hosts && f->active_has_failed;

	f->found = sc_pairing_judge(w->pairing);
	if (sc_pairing_finds_gap(w->pairing))
		record_doubt(w, f->unproven_us, w->wall_us,
			     "both connections failed at a switch, so messages may be missing");
	if (is_comparing(w) && w->connections[SC_SIDE_ACTIVE].is_open)
		compare(w);
	warn_if_unpaired(w);
	obey_notice(w);
	if (w->status.state == SC_STANDBY_WAITING && w->mono_us >= f->due_us &&
	    (w->outage.is_listening || may_take_over)) {
		f->started_us = w->mono_us;
		enter(w, SC_STANDBY_CONNECTING);
		SC_WATCH_ACT(w, SC_WATCH_OPEN);
	}
}

void sc_failover_notice(struct sc_feed_watch *w, const struct sc_watch_event *event)
{
	struct sc_watch_connection *from = &w->connections[event->side];

	from->needs_fresh_start |= event->notice.needs_fresh_start ||
				   (event->notice.is_idle && !w->failover.found.is_ahead);
	if (!from->notice_us)
		from->notice_us = w->mono_us;
	if (event->side == SC_SIDE_STANDBY) {
		/* One that was closed for the same notice has not ended yet, and needs its successor. */
		if (w->connections[SC_SIDE_ACTIVE].is_open || !sc_watch_can_switch(w))
			close_standby(w, NULL);
	} else if (!w->pairing || event->notice.is_urgent || event->notice.is_idle ||
		   from->needs_fresh_start) {
		close_connection(w, SC_SIDE_ACTIVE, NULL, 0);
	} else {
		obey_notice(w);
	}
}

enum sc_side sc_failover_opened(struct sc_feed_watch *w, enum sc_side side)
{
	struct sc_failover *f = &w->failover;

	if (side == SC_SIDE_STANDBY && !f->active_has_failed) {
		enter(w, SC_STANDBY_ON_TRIAL);
		sc_pairing_subscribed(w->pairing);
		return side;
	}
	/* The first to connect is recorded, from its first message. The other is still trying. */
	if (side == SC_SIDE_STANDBY) {
		SC_WATCH_ACT(w, SC_WATCH_EXCHANGE);
		enter(w, SC_STANDBY_CONNECTING);
	}
	f->active_has_failed = false;
	f->unproven_us = w->wall_us;
	return SC_SIDE_ACTIVE;
}

void sc_failover_subscribed(struct sc_feed_watch *w)
{
	if (!is_comparing(w))
		return;
	w->failover.started_us = w->mono_us;
	w->failover.found.can_continue = false;
	sc_pairing_subscribed(w->pairing);
	enter(w, SC_STANDBY_ON_TRIAL);
}

/* A switch would only delay the reconnect, until the standby's own ping has timed out. */
static bool are_both_dead(const struct sc_feed_watch *w)
{
	const struct sc_watch_connection *standby = &w->connections[SC_SIDE_STANDBY];
	const int64_t since_us = w->wall_us - standby->ping_us + SC_WATCH_TICK_MS * 1000;

	return standby->ping_us && w->connections[SC_SIDE_ACTIVE].heard_us <= since_us &&
	       standby->pinged_us < since_us && standby->heard_us < since_us + SC_WATCH_GRACE_US;
}

bool sc_watch_can_switch(const struct sc_feed_watch *w)
{
	return w->failover.found.can_continue && !w->is_stopping && !are_both_dead(w) &&
	       !w->connections[SC_SIDE_ACTIVE].needs_fresh_start;
}

static void take_over(struct sc_feed_watch *w)
{
	/* An outage would cause a new subscription, and so a certain loss in place of a possible one. */
	const bool was_ready = w->status.state == SC_STANDBY_READY || w->o.resubscribes;
	const int64_t doubt_us = sc_pairing_switch(w->pairing);
	const int64_t begun_us = w->kinds.connections[SC_SIDE_ACTIVE].begun_us +
				 SC_WATCH_OPENING_US;
	const int64_t delivered_us = w->outage.delivered_us[1];

	w->connections[SC_SIDE_ACTIVE] = w->connections[SC_SIDE_STANDBY];
	w->connections[SC_SIDE_STANDBY].is_open = false;
	w->status.switches++;
	w->status.failures = 0;
	w->failover.unproven_us = w->outage.delivered_us[0];
	w->failover.found = (struct sc_pairing_findings){ .can_continue = false };
	SC_WATCH_ACT(w, SC_WATCH_SWITCH);
	enter(w, SC_STANDBY_WAITING);
	if (doubt_us)
		record_doubt(w, MIN(sc_watch_wall_us(w, doubt_us), delivered_us), w->wall_us,
			     "some messages did not pair at a switch, and may be missing");
	else if (!was_ready)
		record_doubt(
			w, delivered_us,
			MIN(w->wall_us, MAX(sc_watch_wall_us(w, begun_us), delivered_us)),
			"a channel may have been missing before the standby connection was ready");
	w->outage.is_opening = !was_ready;
}

/* Some feeds allow one login, and end the older connection when another arrives. */
static bool may_be_eviction(const struct sc_feed_watch *w)
{
	const struct sc_failover *f = &w->failover;
	const bool is_new = w->status.state > SC_STANDBY_WAITING &&
			    w->mono_us - f->started_us < SC_WATCH_GRACE_US;

	return is_new && !f->was_ready && !f->active_has_failed && !f->found.has_anchor;
}

bool sc_watch_excuses_exit(struct sc_feed_watch *w)
{
	if (!may_be_eviction(w))
		return false;
	w->failover.evictions = MAX(w->failover.evictions, EVICTIONS_MAX - 1);
	return true;
}

static void lose_active(struct sc_feed_watch *w)
{
	struct sc_failover *f = &w->failover;
	/* A channel may have stopped before the rest, with too little time for a standby to show that. */
	const bool was_watched = w->pairing && !w->is_stopping && f->due_us != NEVER;

	if (f->active_has_failed)
		return;
	if (!w->is_stopping && may_be_eviction(w) && ++f->evictions >= EVICTIONS_MAX) {
		const int64_t wait_ms = LONG_WAIT_MS << MIN(f->evictions - EVICTIONS_MAX, 7);

		hold_off(w, wait_ms);
		SC_WATCH_ACT(
			w, SC_WATCH_LOST, .side = SC_SIDE_ACTIVE, .wait_ms = wait_ms,
			.reason = "the feed ends the first connection when the standby connects; "
				  "if it allows only one login, remove --standby");
	}
	sc_watch_outage_ended(w, was_watched ? MAX(f->unproven_us, w->wall_us - SC_WATCH_RARE_US)
					     : NEVER);
	f->active_has_failed = true;
	close_standby(w, NULL);
	if (w->pairing)
		sc_pairing_restart(w->pairing);
	sc_kinds_promote(&w->kinds);
}

static void lose_standby(struct sc_feed_watch *w, const struct sc_watch_event *event)
{
	struct sc_failover *f = &w->failover;

	if (event->ended.has_failed && !w->is_stopping) {
		const int64_t failures = w->status.state == SC_STANDBY_READY
						 ? 1
						 : w->status.failures + 1;
		const bool is_refused = event->ended.is_refused ||
					(event->ended.was_answered && !f->was_ready &&
					 failures >= FAILURES_MAX);
		const int64_t wait_ms = MAX(event->ended.wait_ms, is_refused ? LONG_WAIT_MS : 0);

		w->status.failures = failures;
		hold_off(w, wait_ms);
		SC_WATCH_ACT(w, SC_WATCH_LOST, .side = SC_SIDE_STANDBY, .wait_ms = wait_ms,
			     .reason = is_refused
					       ? "the feed refuses the standby connection, and may "
						 "allow only one login"
					       : "no standby connection");
	}
	enter(w, f->due_us == NEVER ? SC_STANDBY_OFF : SC_STANDBY_WAITING);
	forget_standby(w);
}

void sc_failover_ended(struct sc_feed_watch *w, const struct sc_watch_event *event)
{
	w->connections[event->side].is_open = false;
	if (event->side == SC_SIDE_STANDBY)
		lose_standby(w, event);
	else if (event->ended.switches)
		take_over(w);
	else
		lose_active(w);
}
