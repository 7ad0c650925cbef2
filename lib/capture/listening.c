/*
 * capture/listening.c: tells the ledger when the capture was listening, and what it has missed. That
 * follows from the outcome of each connection (net/ws/outcome.h).
 */
#include <stdlib.h>
#include <sys/param.h>

#include "base/peer.h"
#include "capture/capture_internal.h"
#include "capture/control.h"

#define TICK_MS 1000
#define BURST_US 1000           /* after data, in which further rows are not examined */
#define PAUSE_US 2000000        /* between two ticks, shows that the feed was not being read */
#define BACKLOG_US 5000000      /* after a pause, in which what is read may date from it */
#define FAREWELL_US 2000000     /* before the end, in which a row may be the server's last error */
#define SUBSCRIBING_US 10000000 /* that a feed may take from its greeting to its data */
#define HEARD_INTERVAL_US 1000000 /* by which the outage after a kill may begin too early */

void sc_feed_mark(struct sc_capture *c, int rc)
{
	struct sc_err err;

	if (rc < 0)
		sc_err_nomem(&err, "cannot record the state of the capture");
	else if (c->writer && c->marks.len)
		rc = sc_sink_put(c->pipe.sink, sc_bytes_span(&c->marks), 0, &err);
	sc_bytes_clear(&c->marks);
	if (rc < 0)
		sc_pipe_fail(&c->pipe, &err);
}

static void mark_outage(struct sc_capture *c, const char *kind, struct sc_outage outage,
			const char *reason)
{
	if (!c->writer)
		return;
	sc_span_copy(outage.kind, sizeof(outage.kind), sc_span_str(kind));
	sc_span_copy(outage.reason, sizeof(outage.reason),
		     sc_utf8_truncate(sc_span_str(reason), sizeof(outage.reason) - 1));
	if (!sc_outage_is_gap(&outage) && strcmp(kind, SC_MARK_EXTENSION) != 0)
		sc_bridge_describe(&c->resume.bridge, &outage);
	sc_feed_mark(c, sc_mark_outage(&c->marks, &outage));
}

void sc_feed_outage(struct sc_capture *c, const char *kind, int64_t began_us, struct sc_span key,
		    const char *reason)
{
	const struct sc_outage outage = { .began_us = began_us,
					  .ended_us = sc_wall_us(),
					  .key = key };

	mark_outage(c, kind, outage, reason);
}

void sc_feed_outage_between(struct sc_capture *c, int64_t began_us, int64_t ended_us,
			    const char *reason)
{
	const struct sc_outage outage = { .began_us = began_us, .ended_us = ended_us };

	mark_outage(c, "disconnect", outage, reason);
}

static void mark_change(struct sc_capture *c, enum sc_feed_change change)
{
	sc_feed_mark(c, sc_mark_connection(&c->marks, change, 0, ""));
}

/* The next message may have been under way when one arrived. Earlier times are in the last outage. */
static int64_t sent_us(const struct sc_capture *c, int64_t arrival_us)
{
	return MAX(arrival_us - c->active->handshake_us,
		   MIN(c->listening.subscribed_us, sc_wall_us()));
}

/* A standby takes this long to show that a channel is missing. */
static int64_t unconfirmed_us(const struct sc_capture *c)
{
	return c->standby.was_ready && !c->pipe.ending ? SC_PAIRING_GRACE_US : 0;
}

/*
 * A feed starts to deliver some time after it gets the subscription, and a greeting may precede that.
 * Before a second capture, the first one was listening.
 */
static void end_outage(struct sc_capture *c)
{
	struct sc_feed_listening *l = &c->listening;
	const struct sc_outage outage = {
		.began_us = l->deaf_us, .ended_us = MAX(l->subscribed_us, c->monitor.message_us)
	};

	l->may_extend = l->deaf_us || !c->report.is_second;
	if (l->may_extend)
		mark_outage(c, l->deaf_us ? "disconnect" : "start", outage, l->reason);
	l->subscribed_us = outage.ended_us;
	sc_feed_mark(c, sc_mark_heard(&c->marks, sent_us(c, l->opened_us)));
	mark_change(c, SC_FEED_HEARD);
	l->has_heard = true;
}

void sc_feed_listening_reach(struct sc_capture *c, enum sc_outcome outcome)
{
	struct sc_feed_listening *l = &c->listening;
	const enum sc_outcome before = l->outcome;

	if (outcome <= before)
		return;
	l->outcome = outcome;
	sc_client_credit(c->pipe.client, outcome);
	if (sc_outcome_ends_outage(outcome) && !sc_outcome_ends_outage(before))
		end_outage(c);
	if (sc_outcome_is_healthy(outcome) && !sc_outcome_is_healthy(before)) {
		sc_err_clear(&l->thrown_out);
		mark_change(c, SC_FEED_WORKS);
	}
}

/* A greeting has ended the outage, but the data began later. After a long wait, the feed was quiet. */
static void extend_outage(struct sc_capture *c, int64_t data_us)
{
	struct sc_feed_listening *l = &c->listening;

	l->may_extend = false;
	if (data_us - l->subscribed_us >= SUBSCRIBING_US)
		return;
	if (data_us > l->subscribed_us)
		mark_outage(c, SC_MARK_EXTENSION, (struct sc_outage){ .ended_us = data_us }, "");
	l->subscribed_us = data_us; /* also if earlier: the next outage may begin from here on */
}

void sc_feed_listening_queued(struct sc_capture *c, int64_t arrival_us)
{
	struct sc_feed_listening *l = &c->listening;
	bool is_data;

	if (!c->writer)
		return;
	if (l->has_data && !l->may_extend && llabs(arrival_us - l->delivered_us[0]) < BURST_US) {
		l->delivered_us[1] = l->delivered_us[0];
		return;
	}
	is_data = !sc_control_is_likely(c->message.payload);
	l->has_data |= is_data;
	if (l->has_data && !is_data)
		return;
	if (is_data && l->may_extend)
		extend_outage(c, arrival_us);
	l->delivered_us[1] = l->delivered_us[0];
	l->delivered_us[0] = arrival_us;
	if (llabs(arrival_us - l->marked_us) < HEARD_INTERVAL_US)
		return;
	l->marked_us = arrival_us;
	sc_feed_mark(c, sc_mark_heard(&c->marks, sent_us(c, arrival_us - unconfirmed_us(c))));
}

/* By the wall clock, which also runs while the machine is suspended. */
static void note_reading(struct sc_feed_listening *l)
{
	const int64_t now_us = sc_wall_us();

	if (now_us - l->reading_us > PAUSE_US) {
		l->paused_us = l->reading_us;
		l->resumed_us = now_us;
	}
	l->reading_us = now_us;
}

static void on_tick(void *arg)
{
	struct sc_capture *c = arg;
	struct sc_feed_listening *l = &c->listening;

	if (!sc_client_paused(c->pipe.client))
		note_reading(l);
	if (!sc_outcome_is_healthy(l->outcome)) {
		sc_feed_listening_reach(c, sc_client_outcome(c->pipe.client));
		if (!sc_timer_runs(c->commit_timer)) /* which pushes the marks */
			sc_timer_start(c->commit_timer, 0);
	}
	sc_timer_start(l->timer, TICK_MS);
}

int sc_feed_listening_init(struct sc_capture *c, struct sc_err *err)
{
	return sc_timer_new(c->pipe.loop, on_tick, c, &c->listening.timer, err);
}

void sc_feed_listening_opened(struct sc_capture *c)
{
	struct sc_feed_listening *l = &c->listening;

	l->opened_us = l->reading_us = sc_wall_us();
	l->subscribed_us = l->opened_us;
	if (c->active->sender.opening.len)
		l->subscribed_us += sc_feed_sender_delay_ms(c->active) * 1000 +
				    c->active->handshake_us;
	l->resumed_us = 0;
	if (!l->thrown_out.code)
		mark_change(c, SC_FEED_OPENED);
	if (c->writer)
		sc_timer_start(l->timer, TICK_MS);
	sc_sink_push(c->pipe.sink);
}

void sc_feed_listening_stop(struct sc_capture *c)
{
	if (sc_client_is_open(c->pipe.client) && !c->pipe.err.code && !c->listening.thrown_out.code)
		sc_client_credit(c->pipe.client, SC_OUTCOME_BRIEF);
}

/*
 * However a connection ends, it may have been stalled since its last data. One whose end is noticed
 * just after a pause may have ended at any time in it.
 */
static int64_t last_alive_us(struct sc_capture *c)
{
	struct sc_feed_listening *l = &c->listening;
	const bool may_be_farewell = !c->pipe.ending &&
				     sc_wall_us() - l->delivered_us[0] < FAREWELL_US;
	const int64_t alive_us = sent_us(c, l->delivered_us[may_be_farewell] - unconfirmed_us(c));

	note_reading(l);
	return alive_us - l->resumed_us < BACKLOG_US ? MIN(alive_us, l->paused_us) : alive_us;
}

void sc_feed_listening_ended(struct sc_capture *c, const struct sc_client_ended *ended)
{
	struct sc_feed_listening *l = &c->listening;
	const struct sc_err own = sc_peer_strip(ended->err);

	sc_timer_stop(l->timer);
	sc_feed_listening_reach(c, ended->outcome);
	l->outcome = SC_OUTCOME_FAILED;
	if (sc_outcome_ends_outage(ended->outcome)) {
		l->deaf_us = MIN(last_alive_us(c), sc_feed_standby_unproven_us(c));
		sc_feed_mark(c, sc_mark_heard(&c->marks, l->deaf_us));
	}
	if (ended->was_open)
		snprintf(l->reason, sizeof(l->reason), "%s", own.reason);
	if (ended->was_open && ended->err->code && !sc_outcome_is_healthy(ended->outcome))
		l->thrown_out = *ended->err;
	sc_feed_mark(c, sc_mark_connection(&c->marks, SC_FEED_LOST, l->deaf_us, own.reason));
}

int sc_feed_listening_check(const struct sc_capture *c, struct sc_err *err)
{
	const struct sc_feed_listening *l = &c->listening;

	if (l->has_heard || !l->thrown_out.code)
		return sc_client_check_reached(c->pipe.client, err);
	*err = l->thrown_out;
	err->code = SC_E_UNAVAILABLE;
	return sc_err_next(
		err, "no connection lasted or gave a row: check the login and the subscription");
}
