/*
 * capture/watch/pairing.h: compares two connections to one feed.
 *
 * Messages with equal keys are twins. They are paired one to one, oldest first, and forgotten. The caller
 * records the active connection at once, so a switch must add the standby's unpaired messages, and skip
 * its later twins of the active one's.
 *
 * A pair that each connection got exactly once is an anchor, and the latest one is their common position.
 * An unpaired message is overdue when the position has passed it, or has not moved for three seconds.
 * Bytes cannot show whether it is then its connection's own, or was omitted from the other. It counts as
 * its own if it may belong to the standby's opening, or if the other has continued its kind. The rest are
 * evidence once a kind continues on one connection alone.
 *
 * Units     us, by the clock of the kinds.
 * Errors    none: without memory, the standby fails.
 * Source    man/sc-capture.1, "STANDBY CONNECTION".
 */
#ifndef SC_CAPTURE_WATCH_PAIRING_H
#define SC_CAPTURE_WATCH_PAIRING_H

#include "capture/watch/kind.h"

/* Each time is that of the first message that shows it, or 0. */
struct sc_pairing_findings {
	int64_t fails_us[2]; /* that side lacks what the other one got */
	int64_t surplus_us; /* the active connection may have omitted data; it is too early to say */
	bool is_different;  /* both have data, and none but a periodic status has ever paired */
	bool has_own_channel; /* a busy one has never paired */
	bool is_full;         /* they are too far apart */
	bool is_ahead; /* the standby has had data for a while that the active connection lacks */
	bool can_continue; /* it has passed its trial, so a switch repeats nothing */
	bool has_begun;    /* and all its channels had begun at the common position */
	bool has_anchor;
};

struct sc_pairing;
/* It must not change the pairing. */
typedef void sc_pairing_visit(void *arg, const struct sc_watch_message *message);

struct sc_pairing *sc_pairing_new(struct sc_kinds *kinds); /* NULL without memory */
void sc_pairing_free(struct sc_pairing *p);

/* The standby has opened or subscribed, so its trial begins. */
void sc_pairing_subscribed(struct sc_pairing *p);
/* Copies MESSAGE, which has just been observed. */
void sc_pairing_add(struct sc_pairing *p, enum sc_side side,
		    const struct sc_watch_message *message);
/* Call it several times a second, and before the standby leaves or takes over. */
struct sc_pairing_findings sc_pairing_judge(struct sc_pairing *p);
/* How many rows the standby may have taken from a queue. It is 0 once the feed is known to be none. */
uint64_t sc_pairing_taken(const struct sc_pairing *p);
void sc_pairing_each(const struct sc_pairing *p, enum sc_side side, sc_pairing_visit *visit,
		     void *arg);
void sc_pairing_leave(struct sc_pairing *p);   /* the standby is gone */
void sc_pairing_restart(struct sc_pairing *p); /* both are */

/* The standby becomes the active connection. Returns since when messages may be missing, or 0. */
int64_t sc_pairing_switch(struct sc_pairing *p);
/* What the former one lacked, in order, or NULL. Each is valid until the next call. */
const struct sc_watch_message *sc_pairing_release(struct sc_pairing *p);
/* While the new one may be behind the former, ask for each of its messages whether to skip it. */
bool sc_pairing_is_behind(const struct sc_pairing *p);
bool sc_pairing_is_recorded(struct sc_pairing *p, const struct sc_watch_message *message);
/* True, once, if twins of data have failed to come. Then later messages may be missing too. */
bool sc_pairing_finds_gap(struct sc_pairing *p);

#endif
