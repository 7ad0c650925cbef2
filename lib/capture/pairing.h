/*
 * capture/pairing.h: compares two connections to one feed. It has no I/O and no clock.
 *
 * Messages with equal keys are twins. They are paired one to one, oldest first, and forgotten. The caller
 * records the active connection at once, so a switch must add the standby's unpaired messages, and skip
 * its later twins of the active one's.
 *
 * A new standby settles for a second, in which its messages may be replies to its subscription. It is
 * ready after a trial of two more. A message that stays unpaired for three seconds is then one of these:
 *
 *   missing  Its kind (capture/kind.h) is known to reach both connections. The other one has failed.
 *   own      It is a pong or a snapshot, or the other connection has an unpaired one of its kind too.
 *   stray    Anything else. It is kept, and three of them, or one for a minute, count as missing.
 *
 * That is decided again at each verdict and switch, because later messages show more about a kind.
 *
 * Units     us.
 * Errors    none: without memory, the standby fails.
 * Source    man/sc-capture.1, "STANDBY CONNECTION".
 */
#ifndef SC_CAPTURE_PAIRING_H
#define SC_CAPTURE_PAIRING_H

#include "base/bytes.h"

#define SC_PAIRING_GRACE_US 3000000 /* by which one connection may be behind the other */
#define SC_PAIRING_RARE_US 60000000 /* that it may take to find that a rare channel has stopped */

enum sc_side { SC_SIDE_ACTIVE, SC_SIDE_STANDBY };

struct sc_pairing_message {
	uint64_t key; /* a hash */
	struct sc_span payload;
	bool is_row; /* others are paired too, for the sequence checks, but show nothing */
	/* Only kept for the caller. */
	bool binary;
	int64_t received_us;
};

enum sc_pairing_verdict {
	SC_PAIRING_FINE,
	SC_PAIRING_ACTIVE_FAILS,
	SC_PAIRING_STANDBY_FAILS,
	SC_PAIRING_DIFFERENT, /* both deliver, but not the same messages */
	SC_PAIRING_FULL,      /* the standby is too far ahead */
	SC_PAIRING_GAP,       /* after a switch, the new connection has skipped messages */
};

struct sc_pairing;
/* It must not change the pairing. */
typedef void sc_pairing_visit(void *arg, const struct sc_pairing_message *message);

struct sc_pairing *sc_pairing_new(void); /* NULL without memory */
void sc_pairing_free(struct sc_pairing *p);

/* Time passes only here. It should not while the caller cannot read. */
void sc_pairing_advance(struct sc_pairing *p, int64_t elapsed_us);
/* Call it several times a second. After a verdict on a connection, switch, leave or restart. */
enum sc_pairing_verdict sc_pairing_judge(struct sc_pairing *p);

/* Ask first for each message of the active connection. If true, neither record nor add it. */
bool sc_pairing_is_recorded(struct sc_pairing *p, uint64_t key);
/* Copies MESSAGE. A standby joins with its first one. */
void sc_pairing_add(struct sc_pairing *p, enum sc_side side, const struct sc_pairing_message *message);
void sc_pairing_subscribed(struct sc_pairing *p); /* the standby has to settle again */
void sc_pairing_sent_heartbeat(struct sc_pairing *p, enum sc_side side);

bool sc_pairing_is_ready(const struct sc_pairing *p);
bool sc_pairing_has_pairs(const struct sc_pairing *p);
/* Whether the standby has had data for AGE_US that the active connection lacks. */
bool sc_pairing_has_surplus(struct sc_pairing *p, int64_t age_us);
uint64_t sc_pairing_unpaired_rows(const struct sc_pairing *p); /* all of this standby's */
void sc_pairing_each(const struct sc_pairing *p, enum sc_side side, sc_pairing_visit *visit, void *arg);

/* Whether the pairs show that the standby was listening before the active connection failed. */
bool sc_pairing_is_seamless(struct sc_pairing *p);
/* The ready standby becomes the active connection. RECORD gets what the former one lacked, in order. */
void sc_pairing_switch(struct sc_pairing *p, sc_pairing_visit *record, void *arg);
void sc_pairing_leave(struct sc_pairing *p);   /* the standby is gone */
void sc_pairing_restart(struct sc_pairing *p); /* both are */

#endif
