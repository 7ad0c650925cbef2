/* capture/pairing.c: see capture/pairing.h. */
#include "capture/pairing.h"

#include <stdlib.h>
#include <sys/param.h>
#include <sys/queue.h>

#include "base/file.h"
#include "base/table.h"
#include "capture/kind.h"

#define GRACE_US SC_PAIRING_GRACE_US
#define SETTLE_US 1000000
#define TRIAL_US 2000000
#define SKEW_US 250000 /* between the channels of one connection, unless more is seen */
#define OWN_KEPT_US 10000000
#define STRAY_KEPT_US 60000000
#define STRAYS_MAX 3
#define FAULTS_MAX 3
#define TRIALS_MAX 10
#define QUEUE_BYTES_MAX (10U << 20)
#define EARLY_BITS (1U << 20)

enum state { WAITING, OWN, STRAY, MISSING };

struct entry {
	struct sc_table_entry by_key; /* first */
	TAILQ_ENTRY(entry) by_time;
	struct sc_pairing_message message;
	uint64_t kind;
	int64_t at_us;        /* no two are equal */
	int64_t heartbeat_us; /* the one that it may be the reply to, or 0 */
	enum state state;
	bool has_digit;
	bool is_early; /* its key was seen before the standby had settled */
	char payload[];
};

/* The unpaired messages of one connection. */
struct queue {
	TAILQ_HEAD(, entry) entries;
	struct sc_table keys;
	size_t bytes;
};

/* What is known of a connection since the standby joined. */
struct side {
	int64_t data_us;   /* its latest row that is no heartbeat */
	int64_t paired_us; /* its latest row that has a twin */
	int64_t heartbeat_us, answered_us;
	uint64_t alone; /* rows that stayed unpaired */
	unsigned strays;
};

struct standby {
	int64_t joined_us, settled_us, ready_us; /* each 0 until it is known */
	int64_t skew_us; /* the most by which a message was overtaken before it paired */
	struct side sides[2];
	uint64_t pairs, unpaired_rows;
	unsigned trials;
	bool is_broken; /* a message could not be kept */
};

struct sc_pairing {
	int64_t now_us;
	struct queue queues[2];
	struct standby standby;
	struct queue recorded; /* by the former active connection, ahead of the present one */
	int64_t caught_up_us;  /* when that first delivered anything else, or 0 */
	struct sc_kind kinds[SC_KINDS];
	uint8_t early[EARLY_BITS / NBBY]; /* by key */
};

static void put(struct queue *q, struct entry *e)
{
	e->by_key.hash = e->message.key;
	sc_table_add(&q->keys, &e->by_key);
	TAILQ_INSERT_TAIL(&q->entries, e, by_time);
	q->bytes += sizeof(*e) + e->message.payload.len;
}

static struct entry *take(struct queue *q, struct entry *e)
{
	sc_table_remove(&q->keys, &e->by_key);
	TAILQ_REMOVE(&q->entries, e, by_time);
	q->bytes -= sizeof(*e) + e->message.payload.len;
	return e;
}

/* The body may take E out of Q. */
#define FOR_EACH(e, q) \
	for (struct entry * (e) = TAILQ_FIRST(&(q)->entries), *next; \
	     (e) && (next = TAILQ_NEXT(e, by_time), true); (e) = next)

static void clear(struct queue *q)
{
	FOR_EACH(e, q)
		free(take(q, e));
}

static struct entry *find_twin(const struct queue *q, uint64_t key)
{
	struct entry *oldest = NULL;

	for (struct sc_table_entry *t = sc_table_chain(&q->keys, key); t; t = t->next) {
		struct entry *e = (struct entry *)t;

		if (t->hash == key && e->state != OWN && (!oldest || e->at_us < oldest->at_us))
			oldest = e;
	}
	return oldest;
}

static struct sc_kind *kind_of(struct sc_pairing *p, const struct entry *e)
{
	return sc_kind_find(p->kinds, e->kind, p->now_us);
}

static bool is_settled(const struct sc_pairing *p, const struct entry *e)
{
	return p->standby.joined_us && e->at_us > p->standby.settled_us;
}

/* The other connection has delivered later messages, so it is not merely behind. */
static bool is_overtaken(const struct sc_pairing *p, enum sc_side side, const struct entry *e)
{
	return p->standby.sides[side].paired_us - e->at_us > MAX(p->standby.skew_us, SKEW_US);
}

/* Each connection gets its own messages of this kind. */
static bool is_private(const struct sc_kind *kind)
{
	return !kind->is_shared && kind->alone[SC_SIDE_ACTIVE] && kind->alone[SC_SIDE_STANDBY];
}

/* A snapshot that came after the standby had settled. Updates that follow it make it stale. */
static bool may_be_snapshot(struct sc_pairing *p, const struct entry *e)
{
	const struct sc_kind *kind = kind_of(p, e);
	const bool is_in_trial = !p->standby.ready_us || e->at_us < p->standby.ready_us;

	if (is_in_trial && kind->paired_us > e->at_us + GRACE_US / 2)
		return true;
	return kind->opening && kind->alone[SC_SIDE_STANDBY] <= kind->opening;
}

/* Whether the other connection should get it too, as far as is known. */
static bool is_data(struct sc_pairing *p, enum sc_side side, const struct entry *e)
{
	const struct sc_kind *kind = kind_of(p, e);

	if (!e->message.is_row || !is_settled(p, e) || e->state == OWN || is_private(kind))
		return false;
	if (e->state != WAITING)
		return true;
	if (side == SC_SIDE_STANDBY && may_be_snapshot(p, e))
		return false;
	return kind->is_shared || (e->has_digit && !e->heartbeat_us);
}

static bool lacks_channel(struct sc_pairing *p)
{
	unsigned overtaken = 0;

	FOR_EACH(e, &p->queues[SC_SIDE_ACTIVE])
		if (is_overtaken(p, SC_SIDE_ACTIVE, e) && is_data(p, SC_SIDE_ACTIVE, e))
			overtaken += kind_of(p, e)->is_shared ? STRAYS_MAX : 1;
	return overtaken >= STRAYS_MAX;
}

/*
 * A message that recurs unchanged can pair with a copy that only one connection could get, and then
 * stays one step off. The surplus copy shows by being overtaken further than any other message.
 */
static void forget_early(struct sc_pairing *p, enum sc_side side)
{
	const int64_t before_us = p->standby.sides[side].paired_us - p->standby.skew_us * 3 / 2;

	FOR_EACH(e, &p->queues[side])
		if (e->is_early && e->at_us < before_us)
			free(take(&p->queues[side], e));
}

static void continue_trial(struct sc_pairing *p)
{
	struct standby *s = &p->standby;
	const int64_t paired_us = MIN(s->sides[0].paired_us, s->sides[1].paired_us);

	if (s->ready_us || paired_us < s->settled_us + TRIAL_US / 2)
		return;
	forget_early(p, SC_SIDE_ACTIVE);
	forget_early(p, SC_SIDE_STANDBY);
	if (p->now_us >= s->settled_us + TRIAL_US && !lacks_channel(p))
		s->ready_us = p->now_us;
}

static void note_pair(struct sc_pairing *p, enum sc_side side, const struct entry *e)
{
	struct side *own = &p->standby.sides[side];
	struct sc_kind *kind = kind_of(p, e);

	if (e->state == WAITING && kind->is_shared)
		p->standby.skew_us = MAX(p->standby.skew_us, own->paired_us - e->at_us);
	if (e->state == STRAY && own->strays)
		own->strays--;
	own->paired_us = MAX(own->paired_us, e->at_us);
	/* Two pongs can be equal by chance. */
	kind->is_shared |= kind->paired_us && kind->paired_key != e->message.key;
	kind->paired_key = e->message.key;
	kind->paired_us = p->now_us;
	kind->opening = kind->faults = 0;
}

static void pair(struct sc_pairing *p, enum sc_side side, const struct entry *e, struct entry *twin)
{
	p->standby.unpaired_rows -= (side == SC_SIDE_STANDBY ? e : twin)->message.is_row;
	if (e->message.is_row && !e->is_early && !twin->is_early) {
		note_pair(p, side, e);
		note_pair(p, !side, twin);
		p->standby.pairs++;
	}
	free(take(&p->queues[!side], twin));
}

static void keep(struct sc_pairing *p, enum sc_side side, const struct entry *e)
{
	/* Only these can be recorded. Of the others, short ones serve to explain a difference. */
	const bool is_needed = side == SC_SIDE_STANDBY && is_settled(p, e);
	struct queue *q = &p->queues[side];
	const bool is_sample = p->standby.joined_us &&
			       q->bytes + e->message.payload.len < QUEUE_BYTES_MAX / 4;
	const size_t len = is_needed || is_sample ? e->message.payload.len : 0;
	const size_t limit = side == SC_SIDE_STANDBY ? 2 * QUEUE_BYTES_MAX : QUEUE_BYTES_MAX;
	struct entry *copy = q->bytes < limit ? sc_malloc(sizeof(*e) + len) : NULL;

	if (!copy) {
		p->standby.is_broken = p->standby.joined_us != 0;
		return;
	}
	*copy = *e;
	if (len)
		memcpy(copy->payload, e->message.payload.data, len);
	copy->message.payload = sc_span(copy->payload, len);
	put(q, copy);
}

static void settle(struct sc_pairing *p)
{
	p->standby.settled_us = p->now_us + SETTLE_US;
	p->standby.ready_us = 0;
	memset(p->early, 0, sizeof(p->early));
	for (size_t side = 0; side < SC_COUNT(p->queues); side++) {
		p->standby.sides[side].strays = 0;
		FOR_EACH(e, &p->queues[side]) {
			setbit(p->early, e->message.key % EARLY_BITS);
			e->is_early = true;
		}
	}
}

static void join(struct sc_pairing *p)
{
	p->standby.joined_us = p->now_us;
	for (size_t i = 0; i < SC_KINDS; i++)
		p->kinds[i].alone[SC_SIDE_ACTIVE] = p->kinds[i].alone[SC_SIDE_STANDBY] = 0;
	settle(p);
}

void sc_pairing_add(struct sc_pairing *p, enum sc_side side, const struct sc_pairing_message *m)
{
	struct side *own = &p->standby.sides[side];
	struct entry e = { .message = *m,
			   .kind = sc_kind_of(m->payload),
			   .at_us = ++p->now_us,
			   .has_digit = sc_kind_has_digit(m->payload) };
	struct entry *twin = find_twin(&p->queues[!side], m->key);

	if (side == SC_SIDE_STANDBY && !p->standby.joined_us)
		join(p);
	if (!is_settled(p, &e)) {
		struct sc_kind *kind = kind_of(p, &e);

		kind->opening += side == SC_SIDE_ACTIVE && !kind->paired_us;
		setbit(p->early, m->key % EARLY_BITS);
	}
	e.is_early = !p->standby.ready_us && isset(p->early, m->key % EARLY_BITS);
	if (e.at_us - own->heartbeat_us < GRACE_US)
		e.heartbeat_us = own->heartbeat_us;
	if (m->is_row && e.has_digit)
		own->data_us = e.at_us;
	p->standby.unpaired_rows += side == SC_SIDE_STANDBY && m->is_row;
	if (twin)
		pair(p, side, &e, twin);
	else
		keep(p, side, &e);
}

/* Each heartbeat explains one message. */
static bool is_pong(struct side *own, const struct entry *e)
{
	if (e->heartbeat_us <= own->answered_us)
		return false;
	own->answered_us = e->heartbeat_us;
	return true;
}

static enum state classify(struct sc_pairing *p, enum sc_side side, const struct entry *e)
{
	struct side *own = &p->standby.sides[side], *other = &p->standby.sides[!side];
	struct sc_kind *kind = kind_of(p, e);

	if (!kind->is_shared && (is_pong(own, e) || !e->has_digit))
		return OWN;
	if (!e->message.is_row)
		return OWN;
	own->alone += e->at_us > p->standby.joined_us + SETTLE_US;
	if (e->is_early)
		return OWN;
	kind->alone[side]++;
	if (side == SC_SIDE_STANDBY && may_be_snapshot(p, e))
		return OWN;
	if (kind->is_shared)
		return MISSING;
	if (kind->alone[side] > kind->alone[!side])
		return ++own->strays < STRAYS_MAX ? STRAY : MISSING;
	other->strays -= other->strays > 0;
	return OWN;
}

/* The other connection got something else in its place, as when a feed batches for each one. */
static bool has_substitute(struct sc_pairing *p, enum sc_side side, const struct entry *e)
{
	FOR_EACH(other, &p->queues[!side])
		if (other->kind == e->kind && is_overtaken(p, !side, other) &&
		    is_data(p, !side, other))
			return true;
	return false;
}

static enum sc_pairing_verdict blame(struct sc_pairing *p, enum sc_side side, const struct entry *e)
{
	const enum sc_pairing_verdict failure = side == SC_SIDE_STANDBY ? SC_PAIRING_ACTIVE_FAILS
									: SC_PAIRING_STANDBY_FAILS;
	struct standby *s = &p->standby;
	struct sc_kind *kind = kind_of(p, e);

	if (s->sides[!side].data_us < e->at_us)
		return failure;
	if (!s->ready_us) { /* a feed may take long to subscribe to many channels */
		if (side == SC_SIDE_STANDBY || !s->pairs)
			return SC_PAIRING_FINE;
		settle(p);
		return ++s->trials < TRIALS_MAX ? SC_PAIRING_FINE : failure;
	}
	/* The numbered pings of two connections pair for as long as those have the same age. */
	if (++kind->faults >= FAULTS_MAX)
		kind->is_shared = false;
	return has_substitute(p, side, e) ? SC_PAIRING_DIFFERENT : failure;
}

static enum sc_pairing_verdict judge_side(struct sc_pairing *p, enum sc_side side)
{
	enum sc_pairing_verdict verdict = SC_PAIRING_FINE;

	FOR_EACH(e, &p->queues[side]) {
		const int64_t age_us = p->now_us - e->at_us;

		if (age_us < GRACE_US)
			break;
		if (e->state == WAITING && p->standby.joined_us)
			e->state = classify(p, side, e);
		else if (!is_data(p, side, e))
			e->state = OWN;
		else if (age_us > STRAY_KEPT_US)
			e->state = MISSING;
		if (e->state == MISSING)
			verdict = blame(p, side, e);
		if (verdict != SC_PAIRING_FINE)
			break;
		if (side == SC_SIDE_ACTIVE || !is_settled(p, e) ||
		    (e->state == OWN && age_us > OWN_KEPT_US))
			free(take(&p->queues[side], e));
	}
	return verdict;
}

/* True if twins of data have failed to come. Then later messages may be missing too. */
static bool expire_recorded(struct sc_pairing *p)
{
	bool has_skipped = false;

	if (!p->caught_up_us || p->now_us - p->caught_up_us < GRACE_US)
		return false;
	FOR_EACH(e, &p->recorded)
		has_skipped |= e->message.is_row && kind_of(p, e)->is_shared;
	clear(&p->recorded);
	return has_skipped;
}

enum sc_pairing_verdict sc_pairing_judge(struct sc_pairing *p)
{
	const struct standby *s = &p->standby;
	enum sc_pairing_verdict verdict;

	if (expire_recorded(p))
		return SC_PAIRING_GAP;
	if (s->is_broken || p->queues[SC_SIDE_STANDBY].bytes > QUEUE_BYTES_MAX * 3 / 2)
		return SC_PAIRING_FULL;
	verdict = judge_side(p, SC_SIDE_ACTIVE);
	if (verdict == SC_PAIRING_FINE)
		verdict = judge_side(p, SC_SIDE_STANDBY);
	if (MIN(s->sides[0].alone, s->sides[1].alone) >= s->pairs + STRAYS_MAX)
		return SC_PAIRING_DIFFERENT;
	if (verdict == SC_PAIRING_FINE)
		continue_trial(p);
	return verdict;
}

bool sc_pairing_is_recorded(struct sc_pairing *p, uint64_t key)
{
	struct entry *twin = find_twin(&p->recorded, key);

	if (!twin) {
		p->caught_up_us = p->caught_up_us ? p->caught_up_us : p->now_us;
		return false;
	}
	free(take(&p->recorded, twin));
	return true;
}

/* The active connection has continued without some of the standby's data. */
static bool has_omission(struct sc_pairing *p)
{
	FOR_EACH(e, &p->queues[SC_SIDE_STANDBY])
		if (is_overtaken(p, SC_SIDE_STANDBY, e) && is_data(p, SC_SIDE_STANDBY, e))
			return true;
	return false;
}

/* An omitted channel must have been on both connections, and still when the standby became ready. */
bool sc_pairing_is_seamless(struct sc_pairing *p)
{
	bool was_on_both = false;

	if (!has_omission(p))
		return true;
	FOR_EACH(e, &p->queues[SC_SIDE_STANDBY]) {
		const bool has_paired = kind_of(p, e)->paired_us > p->standby.settled_us;

		if (!e->message.is_row || !is_overtaken(p, SC_SIDE_STANDBY, e) || !has_paired)
			continue;
		if (e->at_us < p->standby.ready_us)
			return false;
		was_on_both |= is_data(p, SC_SIDE_STANDBY, e);
	}
	return was_on_both;
}

/* After an omission, a kind that looks like a snapshot is more likely a rare one of that channel. */
static bool is_to_record(struct sc_pairing *p, const struct entry *e, bool after_omission)
{
	const bool is_followed = e->at_us < p->standby.sides[SC_SIDE_STANDBY].paired_us;

	if (!is_settled(p, e))
		return false;
	if (!is_followed)
		return true;
	if (is_private(kind_of(p, e)))
		return false;
	if (after_omission && e->at_us > p->standby.ready_us)
		return e->has_digit || kind_of(p, e)->is_shared;
	return !is_overtaken(p, SC_SIDE_STANDBY, e) || is_data(p, SC_SIDE_STANDBY, e);
}

void sc_pairing_switch(struct sc_pairing *p, sc_pairing_visit *record, void *arg)
{
	const bool after_omission = has_omission(p);

	FOR_EACH(e, &p->queues[SC_SIDE_STANDBY])
		if (is_to_record(p, e, after_omission))
			record(arg, &e->message);
	clear(&p->recorded);
	FOR_EACH(e, &p->queues[SC_SIDE_ACTIVE])
		if (!is_overtaken(p, SC_SIDE_ACTIVE, e) || is_data(p, SC_SIDE_ACTIVE, e))
			put(&p->recorded, take(&p->queues[SC_SIDE_ACTIVE], e));
	clear(&p->queues[SC_SIDE_ACTIVE]);
	p->caught_up_us = 0;
	sc_pairing_leave(p);
}

void sc_pairing_leave(struct sc_pairing *p)
{
	clear(&p->queues[SC_SIDE_STANDBY]);
	p->standby = (struct standby){ .joined_us = 0 };
}

void sc_pairing_restart(struct sc_pairing *p)
{
	clear(&p->queues[SC_SIDE_ACTIVE]);
	clear(&p->recorded);
	sc_pairing_leave(p);
}

bool sc_pairing_has_surplus(struct sc_pairing *p, int64_t age_us)
{
	FOR_EACH(e, &p->queues[SC_SIDE_STANDBY])
		if (p->now_us - e->at_us >= age_us && is_data(p, SC_SIDE_STANDBY, e))
			return true;
	return false;
}

void sc_pairing_each(const struct sc_pairing *p, enum sc_side side, sc_pairing_visit *visit,
		     void *arg)
{
	FOR_EACH(e, &p->queues[side])
		if (e->message.is_row && e->message.payload.len && e->state == WAITING)
			visit(arg, &e->message);
}

void sc_pairing_advance(struct sc_pairing *p, int64_t elapsed_us)
{
	p->now_us += elapsed_us;
}

void sc_pairing_subscribed(struct sc_pairing *p)
{
	if (p->standby.joined_us)
		settle(p);
}

void sc_pairing_sent_heartbeat(struct sc_pairing *p, enum sc_side side)
{
	p->standby.sides[side].heartbeat_us = ++p->now_us;
}

bool sc_pairing_is_ready(const struct sc_pairing *p)
{
	return p->standby.ready_us && !p->standby.is_broken;
}

bool sc_pairing_has_pairs(const struct sc_pairing *p)
{
	return p->standby.pairs > 0;
}

uint64_t sc_pairing_unpaired_rows(const struct sc_pairing *p)
{
	return p->standby.unpaired_rows;
}

struct sc_pairing *sc_pairing_new(void)
{
	struct sc_pairing *p = sc_calloc(1, sizeof(*p));

	if (!p)
		return NULL;
	TAILQ_INIT(&p->queues[SC_SIDE_ACTIVE].entries);
	TAILQ_INIT(&p->queues[SC_SIDE_STANDBY].entries);
	TAILQ_INIT(&p->recorded.entries);
	return p;
}

void sc_pairing_free(struct sc_pairing *p)
{
	if (!p)
		return;
	sc_pairing_restart(p);
	sc_table_done(&p->queues[SC_SIDE_ACTIVE].keys);
	sc_table_done(&p->queues[SC_SIDE_STANDBY].keys);
	sc_table_done(&p->recorded.keys);
	free(p);
}
