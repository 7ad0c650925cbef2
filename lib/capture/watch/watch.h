/*
 * capture/watch/watch.h: decides what a capture has missed, and what its standby connection does.
 *
 * It has no I/O and no clock. The caller reports an event, and then takes the actions until none is left.
 * A guess may lengthen an outage. Only evidence closes a working connection, or adds a row.
 *
 * Units     us. Outages are dated by the wall clock, and waits are by the monotonic one.
 * Errors    none: without memory, the standby fails.
 * Source    man/sc-capture.1, "STANDBY CONNECTION" and "OUTAGES". tests/unit/capture/watch simulates it.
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
