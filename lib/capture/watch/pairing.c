/* capture/watch/pairing.c: see capture/watch/pairing.h. */
#include "capture/watch/pairing_internal.h"

static void note_pair(struct sc_pairing *p, struct sc_kind *kind, const struct entry *e,
		      const struct entry *twin)
{
	struct standby *s = &p->standby;
	const bool has_data = is_data(&e->message) && is_data(&twin->message);
	const bool is_unique = !e->recurs && !twin->recurs;
	/* Numbered pings are equal too, so heartbeats serve only in place of data. */
	const bool is_common = has_data || (!s->paired_us && e->message.is_row &&
					    e->message.class == SC_CLASS_HEARTBEAT);

	kind->pairs.paired_us[e->side] = e->at_us;
	kind->pairs.paired_us[twin->side] = MAX(kind->pairs.paired_us[twin->side], twin->at_us);
	p->has_paired_data |= is_settled(p, e) && e->message.is_row && is_unique &&
			      e->message.class == SC_CLASS_DATA;
	if (!is_settled(p, twin))
		return;
	kind->pairs.count++;
	if (has_data)
		s->paired_us = e->at_us;
	if (has_data && !e->message.is_periodic && !twin->message.is_periodic)
		p->is_broadcast |= ++s->irregular_pairs >= IRREGULAR_PAIRS_MIN;
	if (!is_unique || !is_common)
		return;
	/* A late snapshot has the same place in both openings. */
	kind->is_broadcast |= s->passed_us && has_data &&
			      (e->ordinal != twin->ordinal || age_us(p, e) > RARE_US);
	if (s->passed_us && s->position_us[twin->side] - twin->at_us > SKEW_US / 2)
		kind->pairs.uneven_us = p->kinds->now_us;
	if (sc_kind_is_dense(kind))
		s->dense_us = e->at_us;
	else if (s->dense_us && e->at_us - s->dense_us < SETTLE_US)
		return; /* it may come on a timer, and there are better anchors */
	if (twin->at_us < s->position_us[twin->side])
		return;
	s->position_us[e->side] = e->at_us;
	s->position_us[twin->side] = twin->at_us;
	if (!s->anchored_us[e->side])
		memcpy(s->anchored_us, s->position_us, sizeof(s->position_us));
}

static void keep(struct sc_pairing *p, const struct entry *e)
{
	/* The others serve only for a channel that stops early, or to explain a difference. */
	const bool is_needed = e->side == SC_SIDE_STANDBY && is_settled(p, e);
	struct queue *q = &p->queues[e->side];
	const bool is_sample = (e->side == SC_SIDE_STANDBY || !p->is_broadcast) &&
			       q->bytes + e->message.payload.len < QUEUE_BYTES_MAX / 4;
	const size_t len = is_needed || is_sample ? e->message.payload.len : 0;
	const size_t limit = e->side == SC_SIDE_STANDBY ? 2 * QUEUE_BYTES_MAX : QUEUE_BYTES_MAX;
	struct entry *copy = q->bytes < limit ? sc_malloc(sizeof(*e) + len) : NULL;

	if (!copy) {
		p->standby.is_broken = true;
		return;
	}
	*copy = *e;
	if (len)
		memcpy(copy->payload, e->message.payload.data, len);
	copy->message.payload = sc_span(copy->payload, len);
	put(q, copy);
}

static bool note_key(struct sc_pairing *p, enum sc_side side, uint64_t key)
{
	struct recent *slot = &p->recent[side][key % RECENT_KEYS];
	const struct recent before = *slot;

	*slot = (struct recent){ (uint32_t)(key >> 32), (uint32_t)(p->kinds->now_us / 1000000) };
	return before.tag == slot->tag && slot->second - before.second <= OPENING_US / 1000000;
}

/* A kind keeps its order, so an earlier message with the same key is another copy. */
static int64_t twins_since_us(const struct sc_kind *kind, enum sc_side side)
{
	/* The standby has begun it after the active connection stopped. */
	if (side == SC_SIDE_STANDBY && !kind->pairs.paired_us[side] &&
	    kind->sides[side].count > SERIES_MIN)
		return kind->sides[side].first_us;
	return kind->pairs.paired_us[!side] - SKEW_US;
}

void sc_pairing_add(struct sc_pairing *p, enum sc_side side, const struct sc_watch_message *m)
{
	struct standby *s = &p->standby;
	struct sc_kind *kind = sc_kind_find(p->kinds, m->kind);
	const struct entry e = { .message = *m,
				 .side = side,
				 .at_us = p->kinds->now_us,
				 .ordinal = kind->sides[side].count,
				 .recurs = note_key(p, side, m->key) ||
					   (kind->sides[side].count > 1 &&
					    !kind->sides[side].has_varied),
				 .is_shared = kind->pairs.count > 0 };
	/* A copy that only one connection could get would leave all later ones a step off. */
	const int64_t copies_us = s->anchored_us[!side] ? MAX(s->anchored_us[!side],
							      s->position_us[!side] - SKEW_US)
							: INT64_MAX;
	struct entry *twin = find_twin(&p->queues[!side], m->key, e.recurs,
				       twins_since_us(kind, side), copies_us);

	if (!s->is_open)
		return;
	if (side == SC_SIDE_STANDBY && !s->settled_us)
		s->settled_us = e.at_us + SETTLE_US;
	if (is_data(m))
		s->data_us[side] = e.at_us;
	s->taken += side == SC_SIDE_STANDBY && is_data(m);
	if (!twin) {
		keep(p, &e);
		return;
	}
	s->taken -= s->taken && is_data(side == SC_SIDE_STANDBY ? m : &twin->message);
	note_pair(p, kind, &e, twin);
	free(take(&p->queues[!side], twin));
}

void sc_pairing_subscribed(struct sc_pairing *p)
{
	struct standby *s = &p->standby;

	s->is_open = true;
	s->has_begun = false;
	s->passed_us = 0;
	if (s->settled_us)
		s->settled_us = p->kinds->now_us + SETTLE_US;
}

void sc_pairing_leave(struct sc_pairing *p)
{
	clear(&p->queues[SC_SIDE_ACTIVE]);
	clear(&p->queues[SC_SIDE_STANDBY]);
	memset(p->recent[SC_SIDE_STANDBY], 0, sizeof(p->recent[SC_SIDE_STANDBY]));
	p->standby = (struct standby){ .is_open = false };
	sc_kinds_forget_standby(p->kinds);
}

void sc_pairing_restart(struct sc_pairing *p)
{
	clear(&p->recorded);
	p->former = (struct former){ .data_us = 0 };
	sc_pairing_leave(p);
}

uint64_t sc_pairing_taken(const struct sc_pairing *p)
{
	const struct standby *s = &p->standby;

	return p->is_broadcast || !s->data_us[SC_SIDE_ACTIVE] ? 0 : s->taken;
}

void sc_pairing_each(const struct sc_pairing *p, enum sc_side side, sc_pairing_visit *visit,
		     void *arg)
{
	FOR_EACH(e, &p->queues[side])
		if (is_data(&e->message) && e->message.payload.len)
			visit(arg, &e->message);
}

struct sc_pairing *sc_pairing_new(struct sc_kinds *kinds)
{
	struct sc_pairing *p = sc_calloc(1, sizeof(*p));

	if (!p)
		return NULL;
	p->kinds = kinds;
	TAILQ_INIT(&p->queues[SC_SIDE_ACTIVE].entries);
	TAILQ_INIT(&p->queues[SC_SIDE_STANDBY].entries);
	TAILQ_INIT(&p->recorded.entries);
	TAILQ_INIT(&p->released.entries);
	return p;
}

void sc_pairing_free(struct sc_pairing *p)
{
	if (!p)
		return;
	sc_pairing_restart(p);
	clear(&p->released);
	sc_table_done(&p->queues[SC_SIDE_ACTIVE].keys);
	sc_table_done(&p->queues[SC_SIDE_STANDBY].keys);
	sc_table_done(&p->recorded.keys);
	sc_table_done(&p->released.keys);
	free(p->lent);
	free(p);
}
