/* capture/watch/watch.c: see capture/watch/watch.h. */
#include <stdlib.h>
#include <sys/param.h>

#include "base/file.h"
#include "capture/watch/watch_internal.h"

#define STEP_MAX_US 200000 /* a longer step of the clock was a pause of this process */

/* While the output blocks, the active connection is not read, and that is no stall of the feed. */
static void advance(struct sc_feed_watch *w, const struct sc_watch_event *event)
{
	const int64_t step_us = MAX(event->mono_us - w->mono_us, 0);

	w->was_blocked |= event->is_blocked;
	if (!w->pairing)
		w->kinds.now_us += step_us;
	else if (!w->was_blocked)
		w->kinds.now_us += MIN(step_us, STEP_MAX_US);
	w->mono_us += step_us;
	w->wall_us = event->wall_us;
}

static void on_opened(struct sc_feed_watch *w, const struct sc_watch_event *event)
{
	const enum sc_side side = sc_failover_opened(w, event->side);

	w->connections[side] = (struct sc_watch_connection){
		.is_open = true,
		.opened_us = w->mono_us,
		.handshake_us = event->opened.handshake_us,
		.ping_us = event->opened.ping_us,
		.pinged_us = w->wall_us - event->opened.handshake_us,
	};
	sc_kinds_opened(&w->kinds, side, event->opened.subscribing_us);
	if (side == SC_SIDE_ACTIVE)
		sc_watch_outage_opened(w, event->opened.subscribing_us);
}

static void on_message(struct sc_feed_watch *w, enum sc_side side, struct sc_watch_message *m)
{
	if (side == SC_SIDE_STANDBY && w->status.state == SC_STANDBY_CLOSING)
		return;
	sc_kinds_observe(&w->kinds, side, m);
	if (sc_watch_records(w, side)) {
		sc_watch_outage_recorded(w, m);
		sc_watch_outage_mark(w);
	} else if (side == SC_SIDE_ACTIVE && !(m->key && sc_pairing_is_recorded(w->pairing, m))) {
		SC_WATCH_ACT(w, SC_WATCH_RECORD, .message = m);
	}
	if (w->pairing && m->key)
		sc_pairing_add(w->pairing, side, m);
}

void sc_watch_step(struct sc_feed_watch *w, const struct sc_watch_event *event)
{
	const enum sc_side side = event->side;

	advance(w, event);
	switch (event->type) {
	case SC_WATCH_OPENED:
		on_opened(w, event);
		break;
	case SC_WATCH_SENT:
		if (sc_kinds_sent(&w->kinds, side, event->sent) && side == SC_SIDE_STANDBY)
			sc_failover_subscribed(w);
		break;
	case SC_WATCH_DELIVERS:
		sc_watch_outage_delivers(w, event->received_us);
		break;
	case SC_WATCH_MESSAGE:
		w->connections[side].heard_us = w->wall_us;
		on_message(w, side, event->message);
		break;
	case SC_WATCH_PONG:
		w->connections[side].heard_us = w->wall_us;
		w->outage.has_pong = true;
		if (!event->is_blocked) /* or it has overtaken messages that wait to be recorded */
			w->connections[side].pinged_us = w->wall_us - event->round_trip_us;
		break;
	case SC_WATCH_NOTICE:
		sc_failover_notice(w, event);
		break;
	case SC_WATCH_ENDED:
		sc_failover_ended(w, event);
		break;
	case SC_WATCH_TICK:
		if (w->pairing && !w->is_stopping)
			sc_failover_tick(w);
		sc_watch_outage_tick(w, event->is_blocked);
		w->was_blocked = event->is_blocked;
		break;
	case SC_WATCH_STOP:
		w->is_stopping = true;
	}
}

bool sc_watch_next(struct sc_feed_watch *w, struct sc_watch_action *ret_action)
{
	const struct sc_watch_message *held;

	if (w->taken == w->added && w->pairing && (held = sc_pairing_release(w->pairing)))
		SC_WATCH_ACT(w, SC_WATCH_RECORD, .message = held);
	if (w->taken == w->added)
		return false;
	*ret_action = w->actions[w->taken++ % SC_WATCH_ACTIONS];
	if (ret_action->type == SC_WATCH_RECORD && !w->is_stopping) /* a stop may drop it */
		sc_watch_outage_recorded(w, ret_action->message);
	return true;
}

bool sc_watch_records(const struct sc_feed_watch *w, enum sc_side side)
{
	return side == SC_SIDE_ACTIVE && !(w->pairing && sc_pairing_is_behind(w->pairing));
}

const struct sc_watch_status *sc_watch_status(const struct sc_feed_watch *w)
{
	return &w->status;
}

struct sc_feed_watch *sc_feed_watch_new(const struct sc_watch_options *options)
{
	struct sc_feed_watch *w = sc_calloc(1, sizeof(*w));

	if (!w)
		return NULL;
	w->o = *options;
	if (!options->has_standby)
		return w;
	w->status.state = SC_STANDBY_WAITING;
	w->pairing = sc_pairing_new(&w->kinds);
	if (w->pairing)
		return w;
	free(w);
	return NULL;
}

void sc_feed_watch_free(struct sc_feed_watch *w)
{
	if (w)
		sc_pairing_free(w->pairing);
	free(w);
}
