/*
 * capture/watch/watch.h: decides what a capture has missed, and what its standby connection does.
 *
 * It has no I/O and no clock. The caller reports an event, and then takes the actions until none is left.
 * A guess may lengthen an outage. Only evidence closes a working connection, or adds a row.
 *
 * Units     us. Outages are dated by the wall clock, and waits are by the monotonic one.
 * Errors    none: without memory, the standby fails.
 * Source    man/sc-capture.1, "STANDBY CONNECTION" and "OUTAGES". tests/unit/capture/watch simulates it.
 *
 * WHEN THE STANDBY IS READY
 *
 * The standby is ready once its messages pair up with those of the active connection, and it has
 * had every kind of data. On a busy feed, that takes three seconds, or ten if some channels are
 * quiet. A new subscription through --send-follow starts that period again.
 *
 * If the active connection ends sooner, there is an outage. A standby whose messages have paired
 * for two seconds still takes over, so that usually nothing is missing. Otherwise sc-capture
 * reconnects, and the outage can begin up to a minute earlier, because a channel may have stopped
 * unnoticed.
 *
 * A silent connection may still deliver a backlog, as after a pause of the network. Without a ready
 * standby, it is therefore kept until a ping is answered or times out, or for a minute.
 * --reconnect-on waits for the standby for up to 10 seconds, or 20 if it is nearly ready, and the
 * old connection is recorded meanwhile. --on-gap reconnect never switches, because its purpose is a
 * new snapshot.
 *
 * WHAT A SWITCH CAN LOSE
 *
 * Messages that each connection gets for itself, such as timed tickers, are recorded from the
 * active one. If they come several times a second, a switch cannot align them, and records an
 * outage. If sc-capture cannot show that the standby was listening before a channel stopped, the
 * outage reaches back to that channel's last message.
 *
 * With --on-gap reconnect, sc-capture subscribes again after either outage. To avoid that loss, it
 * records no outage merely because the standby was not yet ready, and leaves it to --sequence to
 * find a channel that had not begun.
 *
 * If a rare channel stops, the switch can take a minute. If the active connection omits a message
 * but continues that channel, the message is recorded late, at a switch, provided that the channel
 * is busy and the standby is 20 seconds old.
 *
 * WHERE AN OUTAGE BEGINS AND ENDS
 *
 * An outage may be recorded too long, because a stalled feed looks like a quiet one. However a
 * connection ends, the outage begins just before its last data. If that row came just before the
 * end, it may be an error message, so the outage begins one row earlier. A WebSocket may also be
 * behind, so the outage begins no later than the sending of the last answered ping.
 *
 * Heartbeats and replies are not data. sc-capture recognizes those that never change, that follow
 * each --heartbeat, or that are short and have, among their first strings, a word such as "pong". A
 * word such as "result" counts only just after a request. If a subscription brings nothing but such
 * rows, that time does not count as recorded.
 *
 * The outage ends when the next connection has delivered each kind of data that the former one had,
 * and at the latest ten seconds after its first data or its last opening message. It can therefore
 * include stored rows, and overlap the next outage. A connection with under 20 seconds of data is
 * not taken to have shown every kind.
 *
 * After a kill, the outage can begin another second earlier. If a connection ends during a pause of
 * over two seconds, as on a suspended machine, the outage includes the pause.
 *
 * capture/bridge.h has the evidence that a feed has resent the messages of an outage.
 */
#ifndef SC_CAPTURE_WATCH_WATCH_H
#define SC_CAPTURE_WATCH_WATCH_H

#include "capture/watch/kind.h"

#define SC_WATCH_TICK_MS 100 /* with a standby; otherwise a second is enough */

struct sc_watch_options {
	bool has_standby, has_two_hosts;
	bool resubscribes; /* after an outage; sequence numbers then check the channels */
};

enum sc_standby_state {
	SC_STANDBY_OFF,
	SC_STANDBY_WAITING,
	SC_STANDBY_CONNECTING,
	SC_STANDBY_ON_TRIAL,
	SC_STANDBY_READY,
	SC_STANDBY_CLOSING,
};

enum sc_watch_event_type {
	SC_WATCH_OPENED,
	SC_WATCH_SENT,
	SC_WATCH_DELIVERS, /* the active connection has ended an outage (net/ws/outcome.h) */
	SC_WATCH_MESSAGE,  /* after it was recorded, if sc_watch_records said so */
	SC_WATCH_PONG,
	SC_WATCH_NOTICE, /* a rule asks to end the connection */
	SC_WATCH_ENDED,  /* an attempt or a connection */
	SC_WATCH_TICK,
	SC_WATCH_STOP,
};

struct sc_watch_event {
	enum sc_watch_event_type type;
	enum sc_side side;
	int64_t mono_us, wall_us;
	bool is_blocked; /* the active connection is not being read */
	union {
		struct {
			int64_t handshake_us;
			int64_t subscribing_us; /* until the feed can have all opening messages */
			int64_t ping_us;        /* their interval, or 0 */
		} opened;
		enum sc_sent sent;
		int64_t received_us; /* DELIVERS: of its latest message, or 0 */
		struct sc_watch_message *message;
		int64_t round_trip_us;
		struct {
			bool is_urgent;
			bool is_idle;           /* it gives no rows */
			bool needs_fresh_start; /* a new subscription must follow it, not the standby */
		} notice;
		struct {
			bool has_failed, is_refused; /* the latter for certain */
			bool was_answered;           /* it was open, or got a client error */
			bool switches;               /* only if sc_watch_can_switch */
			int64_t wait_ms;             /* the backoff of a standby */
		} ended;
	};
};

enum sc_watch_action_type {
	SC_WATCH_OUTAGE,   /* it has ended; a start of 0 is the end of the previous run */
	SC_WATCH_EXTEND,   /* the last outage ended later */
	SC_WATCH_COMPLETE, /* no further outage begins before `ended_us` */
	SC_WATCH_CLOSE,
	SC_WATCH_OPEN,     /* the standby */
	SC_WATCH_PING,     /* both connections */
	SC_WATCH_EXCHANGE, /* the roles of the connections */
	SC_WATCH_SWITCH,   /* the same, and the recording continues */
	SC_WATCH_RECORD,
	SC_WATCH_STATE, /* of the standby */
	SC_WATCH_LOST,  /* the standby, which is retried in `wait_ms` */
	SC_WATCH_DISCARDED,
	SC_WATCH_WARN,
};

struct sc_watch_action {
	enum sc_watch_action_type type;
	enum sc_side side;
	/* NULL for the outage of a disconnect, and for a close that a rule asked for or that is no failure. */
	const char *reason;
	int64_t began_us, ended_us, wait_ms;
	uint64_t count;
	enum sc_standby_state state;
	const struct sc_watch_message *message; /* valid until the next action is taken */
};

struct sc_watch_status {
	enum sc_standby_state state;
	uint64_t switches;
	int64_t failures; /* of the standby, in a row */
	int64_t deaf_us;  /* when the outage of the last disconnect began; 0: before this run */
};

struct sc_feed_watch;

struct sc_feed_watch *sc_feed_watch_new(
	const struct sc_watch_options *options); /* NULL without memory */
void sc_feed_watch_free(struct sc_feed_watch *w);

void sc_watch_step(struct sc_feed_watch *w, const struct sc_watch_event *event);
bool sc_watch_next(struct sc_feed_watch *w, struct sc_watch_action *ret_action);

const struct sc_watch_status *sc_watch_status(const struct sc_feed_watch *w);
/* Whether the caller records the next message of SIDE at once. Otherwise an action may ask for it. */
bool sc_watch_records(const struct sc_feed_watch *w, enum sc_side side);
bool sc_watch_can_switch(const struct sc_feed_watch *w); /* if the active connection ends now */
/* Whether the standby's login may be why the active connection has matched a rule for exiting. */
bool sc_watch_excuses_exit(struct sc_feed_watch *w);

#endif
