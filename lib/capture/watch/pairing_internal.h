/*
 * capture/watch/pairing_internal.h: pairing.c finds the twins. lone.c decides what the other messages
 * show, and handover.c, which of them a switch records.
 */
#ifndef SC_CAPTURE_WATCH_PAIRING_INTERNAL_H
#define SC_CAPTURE_WATCH_PAIRING_INTERNAL_H

#include <stdlib.h>
#include <sys/param.h>
#include <sys/queue.h>

#include "base/file.h"
#include "base/table.h"
#include "capture/watch/pairing.h"

#define SKEW_US SC_WATCH_SKEW_US
#define SETTLE_US SC_WATCH_SETTLE_US
#define GRACE_US SC_WATCH_GRACE_US
#define OPENING_US SC_WATCH_OPENING_US
#define RARE_US SC_WATCH_RARE_US
#define UNEVEN_US 600000000
#define IRREGULAR_PAIRS_MIN 3
#define SERIES_MIN 5
#define QUEUE_BYTES_MAX (10U << 20)
#define RECENT_KEYS 32768

struct entry {
	struct sc_table_entry by_key; /* first */
	TAILQ_ENTRY(entry) by_time;
	struct sc_watch_message message;
	enum sc_side side;
	int64_t at_us;    /* no two are equal */
	int64_t other_us; /* when the other connection passed its place, once that is certain */
	uint64_t ordinal; /* in its kind, on its connection */
	bool recurs;      /* that connection has had its key lately */
	bool is_shared;   /* its kind had paired before it came */
	bool is_expected; /* after a switch, from the new connection */
	char payload[];
};

/* The unpaired messages of one connection. */
struct queue {
	TAILQ_HEAD(, entry) entries;
	struct sc_table keys;
	size_t bytes;
};

/* Its times are 0 until they are known. */
struct standby {
	bool is_open, has_begun;
	bool is_broken;                         /* a message could not be kept */
	int64_t settled_us, passed_us;          /* the start and the end of its trial */
	int64_t anchored_us[2], position_us[2]; /* the first anchor and the latest */
	int64_t paired_us, dense_us;            /* data, and a dense kind of it, most recently */
	int64_t data_us[2];
	uint64_t taken;
	unsigned irregular_pairs;
};

/* The connection that a switch has replaced. */
struct former {
	int64_t data_us;
	int64_t lag_us;    /* of the present one behind it */
	int64_t passed_us; /* when that first delivered other data, or 0 */
	bool lacked_channel;
};

struct sc_pairing {
	struct sc_kinds *kinds;
	struct queue queues[2];
	struct standby standby;
	struct former former;
	struct queue recorded, released; /* what only the former connection had; what it lacked */
	struct entry *lent;
	bool has_paired_data; /* in this run */
	bool is_broadcast; /* and not only a status at a fixed interval, as a queue may send to everyone */
	struct recent {
		uint32_t tag, second;
	} recent[2][RECENT_KEYS];
};

/* The body may take E out of Q. */
#define FOR_EACH(e, q) \
	for (struct entry * (e) = TAILQ_FIRST(&(q)->entries), *next; \
	     (e) && (next = TAILQ_NEXT(e, by_time), true); (e) = next)

static inline void put(struct queue *q, struct entry *e)
{
	e->by_key.hash = e->message.key;
	sc_table_add(&q->keys, &e->by_key);
	TAILQ_INSERT_TAIL(&q->entries, e, by_time);
	q->bytes += sizeof(*e) + e->message.payload.len;
}

static inline struct entry *take(struct queue *q, struct entry *e)
{
	sc_table_remove(&q->keys, &e->by_key);
	TAILQ_REMOVE(&q->entries, e, by_time);
	q->bytes -= sizeof(*e) + e->message.payload.len;
	return e;
}

static inline void clear(struct queue *q)
{
	FOR_EACH(e, q)
		free(take(q, e));
}

/* The oldest after SINCE_US, and if the key recurs, after COPIES_US too. */
static inline struct entry *find_twin(const struct queue *q, uint64_t key, bool recurs,
				      int64_t since_us, int64_t copies_us)
{
	struct entry *oldest = NULL;

	for (struct sc_table_entry *t = sc_table_chain(&q->keys, key); t; t = t->next) {
		struct entry *e = (struct entry *)t;
		const bool is_spent = e->at_us < since_us ||
				      ((recurs || e->recurs) && e->at_us < copies_us);

		if (t->hash == key && !is_spent && (!oldest || e->at_us < oldest->at_us))
			oldest = e;
	}
	return oldest;
}

static inline bool is_data(const struct sc_watch_message *m)
{
	return m->is_row && sc_class_may_be_data(m->class);
}

static inline bool is_unique_data(const struct entry *e)
{
	return is_data(&e->message) && !e->recurs;
}

/* How much later the standby gets a message than the active connection. */
static inline int64_t lag_us(const struct sc_pairing *p)
{
	return p->standby.position_us[SC_SIDE_STANDBY] - p->standby.position_us[SC_SIDE_ACTIVE];
}

/* When the other connection should have got E. */
static inline int64_t other_us(const struct sc_pairing *p, const struct entry *e)
{
	if (e->other_us)
		return e->other_us;
	return e->at_us + (e->side == SC_SIDE_ACTIVE ? lag_us(p) : -lag_us(p));
}

/* Of the standby, when it got E or should have. */
static inline int64_t age_us(const struct sc_pairing *p, const struct entry *e)
{
	return (e->side == SC_SIDE_ACTIVE ? other_us(p, e) : e->at_us) -
	       p->kinds->connections[SC_SIDE_STANDBY].begun_us;
}

/* The other connection has delivered later messages, so it is not merely behind. */
static inline bool is_overtaken(const struct sc_pairing *p, const struct entry *e)
{
	return p->standby.position_us[e->side] - e->at_us > SKEW_US;
}

static inline bool is_settled(const struct sc_pairing *p, const struct entry *e)
{
	return p->standby.settled_us && e->at_us > p->standby.settled_us;
}

static inline bool is_after_trial(const struct sc_pairing *p, const struct entry *e)
{
	return p->standby.passed_us && e->at_us > p->standby.passed_us;
}

/* The two connections have lately got different messages of it, or got them at different times. */
static inline bool is_uneven(const struct sc_kind *kind)
{
	return kind->pairs.uneven_us && kind->used_us - kind->pairs.uneven_us < UNEVEN_US;
}

/* Both connections are known to get its kind alike. */
static inline bool is_reliable(const struct sc_kind *kind, const struct entry *e)
{
	return (e->is_shared || kind->is_broadcast) && !is_uneven(kind);
}

/* Each connection gets messages of it that the other does not. */
bool sc_kind_is_own(const struct sc_kind *kind);
/* It comes on no timer, so even one unpaired message counts. It may be several numbered channels. */
bool sc_kind_is_exact(const struct sc_kind *kind);
/* The other connection has continued its kind, or has its own message in place of it. */
bool sc_lone_is_superseded(const struct sc_pairing *p, const struct sc_kind *kind,
			   const struct entry *e);
/* As far as is known, the other connection should have got it too. */
bool sc_lone_is_omitted(const struct sc_pairing *p, const struct sc_kind *kind,
			const struct entry *e);
/* For omitted data. ALL counts what has come since the other connection's last data. */
bool sc_lone_is_evidence(struct sc_pairing *p, struct sc_kind *kind, const struct entry *e,
			 struct sc_kind_run *all);

#endif
