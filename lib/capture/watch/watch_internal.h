/*
 * capture/watch/watch_internal.h: watch.c passes each event to outage.c, which finds the bounds of
 * outages, and to failover.c, which has the states of the standby.
 */
#ifndef SC_CAPTURE_WATCH_WATCH_INTERNAL_H
#define SC_CAPTURE_WATCH_WATCH_INTERNAL_H

#include "capture/watch/difference.h"
#include "capture/watch/watch.h"

#define SC_WATCH_ACTIONS 32 /* no event causes over ten */

struct sc_watch_connection {
	bool is_open;
	bool needs_fresh_start;
	int64_t opened_us, notice_us; /* monotonic; the latter is 0 without one */
	int64_t handshake_us, ping_us;
	int64_t heard_us;  /* wall clock: its last message or pong */
	int64_t pinged_us; /* wall clock: its last answered ping, or else its request */
};

/* By the wall clock. */
struct sc_watch_outage {
	bool is_listening;              /* the active connection has ended an outage */
	bool is_opening;                /* that outage may still grow */
	bool has_pong;                  /* in this run */
	int64_t subscribed_us;          /* no further outage begins before it */
	int64_t ended_us, extended_us;  /* the last outage, and when that was last moved */
	int64_t newest_us;              /* the first row of the newest kind */
	int64_t delivered_us[2];        /* the last two rows of data, newest first */
	int64_t complete_us, marked_us; /* the last SC_WATCH_COMPLETE, and when it was checked */
	int64_t reading_us;             /* when the feed was last seen being read */
	int64_t paused_us, resumed_us;  /* around the last time that it was not */
};

struct sc_failover {
	struct sc_pairing_findings found;
	int64_t started_us,
		due_us;      /* monotonic: the standby's attempt or login; its next attempt */
	int64_t unproven_us; /* wall clock: since when the active connection may lack a rare channel */
	int64_t probed_us; /* wall clock: when both were pinged, or 0 */
	int64_t evictions;
	bool was_ready;         /* at any time in this run */
	bool active_has_failed; /* and has not been open since */
	bool has_warned;        /* that the messages do not pair */
	char difference[SC_DIFFERENCE_SIZE + 100];
};

struct sc_feed_watch {
	struct sc_watch_options o;
	struct sc_watch_status status;
	int64_t mono_us, wall_us; /* of the current event */
	bool was_blocked;         /* since the last tick */
	bool is_stopping;
	struct sc_watch_connection connections[2];
	struct sc_watch_outage outage;
	struct sc_failover failover;
	struct sc_pairing *pairing; /* NULL without a standby */
	struct sc_watch_action actions[SC_WATCH_ACTIONS];
	size_t added, taken;
	struct sc_kinds kinds; /* their clock stands still while the feed is not read */
};

#define SC_WATCH_ACT(w, ...) \
	((w)->actions[(w)->added++ % SC_WATCH_ACTIONS] = (struct sc_watch_action){ \
		 .type = __VA_ARGS__ })

/* Of a time of the kinds. */
static inline int64_t sc_watch_wall_us(const struct sc_feed_watch *w, int64_t kinds_us)
{
	return w->wall_us - (w->kinds.now_us - kinds_us);
}

void sc_watch_outage_opened(struct sc_feed_watch *w, int64_t subscribing_us);
void sc_watch_outage_delivers(struct sc_feed_watch *w, int64_t received_us);
void sc_watch_outage_recorded(struct sc_feed_watch *w, const struct sc_watch_message *message);
void sc_watch_outage_mark(struct sc_feed_watch *w); /* after the rows of an event */
void sc_watch_outage_tick(struct sc_feed_watch *w, bool is_blocked);
void sc_watch_outage_ended(struct sc_feed_watch *w, int64_t unproven_us);
/* An outage while the recording continues, for messages that were due from SINCE_US on. */
void sc_watch_outage_doubt(struct sc_feed_watch *w, int64_t since_us, int64_t ended_us,
			   const char *reason);

/* Returns the role that the connection has now. */
enum sc_side sc_failover_opened(struct sc_feed_watch *w, enum sc_side side);
void sc_failover_subscribed(struct sc_feed_watch *w);
void sc_failover_notice(struct sc_feed_watch *w, const struct sc_watch_event *event);
void sc_failover_ended(struct sc_feed_watch *w, const struct sc_watch_event *event);
void sc_failover_tick(struct sc_feed_watch *w);

#endif
