/*
 * capture/watch/kind.h: sorts the messages of an unknown feed into kinds, and gives each one a class.
 *
 * A kind is a message's first words. Those are the keys, the channel and the type, so a snapshot, an update
 * and a pong are different kinds, while two updates of one channel are usually the same. Kinds and classes
 * are guesses.
 *
 * Units     us, by the clock `now_us`, unless noted.
 */
#ifndef SC_CAPTURE_WATCH_KIND_H
#define SC_CAPTURE_WATCH_KIND_H

#include "base/bytes.h"

#define SC_KINDS 16384

#define SC_WATCH_SKEW_US 250000      /* between the channels of one connection */
#define SC_WATCH_SETTLE_US 1000000   /* after a subscription, in which its replies usually come */
#define SC_WATCH_GRACE_US 3000000    /* by which a reply, or one connection, may be late */
#define SC_WATCH_OPENING_US 10000000 /* that a feed may take to begin all channels */
#define SC_WATCH_RARE_US 60000000    /* that it may take to find that a rare channel has stopped */

enum sc_side { SC_SIDE_ACTIVE, SC_SIDE_STANDBY };
enum sc_class { SC_CLASS_DATA, SC_CLASS_UNKNOWN, SC_CLASS_HEARTBEAT, SC_CLASS_REPLY };
enum sc_sent { SC_SENT_OPENING, SC_SENT_REPLY, SC_SENT_HEARTBEAT };

struct sc_watch_message {
	uint64_t key; /* a hash; without one, it is not paired */
	struct sc_span payload;
	bool is_row; /* others are paired too, for the sequence checks, but show nothing */
	bool binary;
	int64_t received_us; /* by the wall clock */
	/* Set by sc_kinds_observe. */
	uint64_t kind;
	enum sc_class class;
	bool is_periodic; /* in its kind, at a timer's pace */
};

/* Its messages on one connection. */
struct sc_kind_side {
	uint64_t count, first_hash;
	int64_t first_us, latest_us, interval_us;
	bool has_varied, has_data;
};

/* For the pairing. It is zero for each new standby. */
struct sc_kind_pairs {
	int64_t paired_us[2],
		lone_us[2]; /* each side's latest with a twin, and overdue without one */
	int64_t uneven_us;
	uint64_t count; /* after the standby had settled */
	bool is_silent; /* on the active connection */
};

struct sc_kind {
	uint64_t id;
	int64_t used_us;
	struct sc_kind_side sides[2];
	uint8_t density; /* rises with messages that are too close for a timer, and falls with others */
	uint64_t count,
		bursts;   /* messages, and those that came at nearly the time of the previous one */
	uint64_t awaited; /* messages, by what the former active connection had */
	/* For the pairing. */
	struct sc_kind_pairs pairs;
	bool is_broadcast;  /* it has paired after both openings */
	int64_t covered_us; /* until when the former active connection has supplied it */
	struct sc_kind_run {
		int64_t counted_us, first_us, latest_us;
		unsigned count;
	} runs[2];
};

struct sc_kinds_connection {
	int64_t opened_us, sent_us, data_us;
	int64_t subscribed_us; /* its latest subscription */
	int64_t begun_us;      /* that, or its first data if that followed soon */
	int64_t newest_us;     /* when a kind of data last appeared for the first time */
	uint64_t rows, heartbeats;
	bool has_data;
	bool has_subscribed;
	bool has_surprise; /* a kind that was not awaited has appeared late */
};

/* Zeroed, it is empty. */
struct sc_kinds {
	int64_t now_us;
	struct sc_kinds_connection connections[2];
	bool has_data; /* some kind has repeatedly had that class */
	bool has_former;
	bool is_unexplored; /* the only former connection ended in its opening */
	size_t count;
	struct sc_kind *used[SC_KINDS], slots[SC_KINDS];
};

uint64_t sc_kind_of(struct sc_span message);
/* Adds it if necessary, in place of one that has not been used lately. */
struct sc_kind *sc_kind_find(struct sc_kinds *kinds, uint64_t id);
bool sc_kind_is_dense(const struct sc_kind *kind);  /* at present */
bool sc_kind_is_bursty(const struct sc_kind *kind); /* usually, as not even a fast timer is */

static inline bool sc_class_may_be_data(enum sc_class class)
{
	return class == SC_CLASS_DATA || class == SC_CLASS_UNKNOWN;
}

/* Its last opening message is due in DELAY_US. */
void sc_kinds_opened(struct sc_kinds *kinds, enum sc_side side, int64_t delay_us);
/* Whether it was a subscription. */
bool sc_kinds_sent(struct sc_kinds *kinds, enum sc_side side, enum sc_sent what);
void sc_kinds_observe(struct sc_kinds *kinds, enum sc_side side, struct sc_watch_message *message);
/* Whether SIDE has not yet had each kind of data of the connection that it follows or stands by for. */
bool sc_kinds_awaits(const struct sc_kinds *kinds, enum sc_side side);
void sc_kinds_forget_standby(struct sc_kinds *kinds);
void sc_kinds_promote(
	struct sc_kinds *kinds); /* the standby, if any, replaces the active connection */

#endif
