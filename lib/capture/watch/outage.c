/* capture/watch/outage.c: when an outage begins and ends. It may be too long, but never too short. */
#include <stdlib.h>
#include <sys/param.h>

#include "capture/watch/watch_internal.h"

#define PAUSE_US 2000000    /* between two ticks, shows that the feed was not being read */
#define BACKLOG_US 5000000  /* after a pause, in which what is read may date from it */
#define FAREWELL_US 2000000 /* before the end, in which a row may be the server's last error */
#define MARK_US 1000000     /* by which the outage after a kill may begin too early */
#define EXTEND_US 2000000   /* between two extensions, each of which is a line on disk */

/* A pong waits behind the data, so it shows how far the connection has come. Some servers send none. */
static int64_t pinged_us(const struct sc_feed_watch *w)
{
	const struct sc_watch_connection *active = &w->connections[SC_SIDE_ACTIVE];
	const bool may_answer = w->outage.has_pong ||
				w->mono_us - active->opened_us < active->ping_us + SC_WATCH_RARE_US;

	return active->ping_us && may_answer ? active->pinged_us : INT64_MAX;
}

/* Until when the recording is complete, if it has everything up to a row that came at ARRIVAL_US. */
static int64_t complete_us(const struct sc_feed_watch *w, int64_t arrival_us)
{
	const int64_t surplus_us = w->failover.found.surplus_us;
	int64_t sent_us = surplus_us ? MIN(arrival_us, sc_watch_wall_us(w, surplus_us))
				     : arrival_us;

	/* Other messages were under way, and a standby takes a while to show that a channel is missing. */
	sent_us -= w->connections[SC_SIDE_ACTIVE].handshake_us;
	if (!w->is_stopping || surplus_us)
		sent_us -= w->failover.was_ready ? SC_WATCH_GRACE_US : SC_WATCH_SKEW_US;
	return MAX(MIN(sent_us, pinged_us(w)), MIN(w->outage.subscribed_us, w->wall_us));
}

/* If the former connection did not show all kinds, further ones may still begin. */
static bool awaits_channel(const struct sc_feed_watch *w)
{
	const struct sc_kinds_connection *active = &w->kinds.connections[SC_SIDE_ACTIVE];

	return !active->has_data || active->has_surprise || w->kinds.is_unexplored ||
	       sc_kinds_awaits(&w->kinds, SC_SIDE_ACTIVE);
}

/* The last outage lasts until all channels have begun. IS_FINAL: it cannot be extended later. */
static void extend(struct sc_feed_watch *w, bool is_final)
{
	struct sc_watch_outage *c = &w->outage;
	const int64_t limit_us = w->kinds.connections[SC_SIDE_ACTIVE].begun_us +
				 SC_WATCH_OPENING_US;
	const bool is_over = w->kinds.now_us >= limit_us;
	int64_t ended_us;

	if (!c->is_opening ||
	    !(is_final || is_over || llabs(w->wall_us - c->extended_us) >= EXTEND_US))
		return;
	ended_us = MIN(awaits_channel(w) ? w->wall_us : c->newest_us,
		       sc_watch_wall_us(w, limit_us));
	c->is_opening = !is_over;
	c->extended_us = w->wall_us;
	if (ended_us > c->ended_us)
		SC_WATCH_ACT(w, SC_WATCH_EXTEND, .ended_us = c->ended_us = ended_us);
}

void sc_watch_outage_opened(struct sc_feed_watch *w, int64_t subscribing_us)
{
	struct sc_watch_outage *c = &w->outage;

	c->reading_us = w->wall_us;
	c->subscribed_us = w->wall_us + subscribing_us;
	c->resumed_us = c->newest_us = c->delivered_us[0] = c->delivered_us[1] = 0;
}

void sc_watch_outage_delivers(struct sc_feed_watch *w, int64_t received_us)
{
	struct sc_watch_outage *c = &w->outage;

	c->is_listening = c->is_opening = true;
	c->ended_us = c->subscribed_us = MAX(c->subscribed_us, received_us);
	c->extended_us = w->wall_us;
	SC_WATCH_ACT(w, SC_WATCH_OUTAGE, .began_us = w->status.deaf_us, .ended_us = c->ended_us);
	SC_WATCH_ACT(w, SC_WATCH_COMPLETE, .ended_us = c->complete_us = complete_us(w, 0));
}

/* A feed may have only prose. If nothing was subscribed to, it may also have only one constant value. */
static bool shows_data(const struct sc_feed_watch *w, const struct sc_watch_message *m)
{
	if (w->kinds.has_data)
		return m->class == SC_CLASS_DATA;
	return sc_class_may_be_data(m->class) ||
	       !w->kinds.connections[SC_SIDE_ACTIVE].has_subscribed;
}

void sc_watch_outage_recorded(struct sc_feed_watch *w, const struct sc_watch_message *m)
{
	struct sc_watch_outage *c = &w->outage;

	if (!m->is_row)
		return;
	if (w->kinds.connections[SC_SIDE_ACTIVE].newest_us == w->kinds.now_us)
		c->newest_us = m->received_us;
	if (!shows_data(w, m))
		return;
	c->subscribed_us = MIN(c->subscribed_us, m->received_us);
	c->delivered_us[1] = c->delivered_us[0];
	c->delivered_us[0] = m->received_us;
}

void sc_watch_outage_mark(struct sc_feed_watch *w)
{
	struct sc_watch_outage *c = &w->outage;
	int64_t until_us;

	if (!c->is_listening || llabs(w->wall_us - c->marked_us) < MARK_US)
		return;
	c->marked_us = w->wall_us;
	until_us = complete_us(w, c->delivered_us[0]);
	if (c->is_opening && (c->newest_us > c->ended_us || awaits_channel(w)))
		until_us = MIN(until_us, c->ended_us);
	if (until_us != c->complete_us)
		SC_WATCH_ACT(w, SC_WATCH_COMPLETE, .ended_us = c->complete_us = until_us);
}

/* By the wall clock, which also runs while the machine is suspended. */
static void note_reading(struct sc_feed_watch *w)
{
	struct sc_watch_outage *c = &w->outage;

	if (w->wall_us - c->reading_us > PAUSE_US) {
		c->paused_us = c->reading_us;
		c->resumed_us = w->wall_us;
	}
	c->reading_us = w->wall_us;
}

void sc_watch_outage_tick(struct sc_feed_watch *w, bool is_blocked)
{
	if (!is_blocked)
		note_reading(w);
	extend(w, false);
	sc_watch_outage_mark(w);
}

/*
 * However a connection ends, it may have been stalled since its last data. One whose end is noticed
 * just after a pause may have ended at any time in it.
 */
void sc_watch_outage_ended(struct sc_feed_watch *w, int64_t unproven_us)
{
	struct sc_watch_outage *c = &w->outage;
	const bool may_be_farewell = !w->is_stopping &&
				     w->wall_us - c->delivered_us[0] < FAREWELL_US;
	int64_t alive_us = complete_us(w, c->delivered_us[may_be_farewell]);

	if (!c->is_listening)
		return;
	note_reading(w);
	if (alive_us - c->resumed_us < BACKLOG_US)
		alive_us = MIN(alive_us, c->paused_us);
	w->status.deaf_us = MIN(alive_us, unproven_us);
	if (w->status.deaf_us > c->ended_us) /* otherwise the two outages meet */
		extend(w, true);
	c->is_listening = c->is_opening = false;
	SC_WATCH_ACT(w, SC_WATCH_COMPLETE, .ended_us = w->status.deaf_us);
}

void sc_watch_outage_doubt(struct sc_feed_watch *w, int64_t since_us, int64_t ended_us,
			   const char *reason)
{
	struct sc_watch_outage *c = &w->outage;

	extend(w, true);
	c->ended_us = ended_us;
	SC_WATCH_ACT(w, SC_WATCH_OUTAGE, .began_us = complete_us(w, since_us), .ended_us = ended_us,
		     .reason = reason);
}
