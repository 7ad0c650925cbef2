/* capture/watch/lone.c: what the messages without a twin show of the two connections. */
#include "capture/watch/pairing_internal.h"

#define RUN_MIN 3 /* messages; two timers alternate, so neither connection gets so many in a row */
#define RUN_MIN_US 2000000
#define IRREGULAR_MIN 20
#define EVEN_PAIRS 100

bool sc_kind_is_own(const struct sc_kind *kind)
{
	const struct sc_kind_pairs *k = &kind->pairs;
	const int64_t both_us = MIN(k->lone_us[0], k->lone_us[1]);
	const int64_t memory_us = sc_kind_is_dense(kind) ? GRACE_US : RARE_US;

	if (is_uneven(kind))
		return both_us && kind->sides[SC_SIDE_ACTIVE].latest_us - both_us < memory_us;
	return k->lone_us[0] > k->paired_us[0] && k->lone_us[1] > k->paired_us[1];
}

bool sc_kind_is_exact(const struct sc_kind *kind)
{
	const bool is_steady = sc_kind_is_dense(kind) && kind->pairs.count >= EVEN_PAIRS;

	return kind->pairs.count && !is_uneven(kind) && (sc_kind_is_bursty(kind) || is_steady);
}

bool sc_lone_is_superseded(const struct sc_pairing *p, const struct sc_kind *kind,
			   const struct entry *e)
{
	const int64_t latest_us = kind->sides[!e->side].latest_us;
	const int64_t margin_us = is_overtaken(p, e) ? 0 : SKEW_US;

	if (kind->pairs.paired_us[e->side] > e->at_us + margin_us)
		return true;
	if (latest_us <= kind->pairs.paired_us[!e->side])
		return false;
	if (sc_kind_is_dense(kind) && !sc_kind_is_own(kind))
		return latest_us > other_us(p, e) + margin_us;
	/* A changing lag makes the times before the position less exact. */
	return latest_us >
	       other_us(p, e) - (e->at_us < p->standby.position_us[e->side] ? SETTLE_US : SKEW_US);
}

/* It may be a snapshot or a last value: the active connection began with as many of its kind. */
static bool is_opening(const struct sc_pairing *p, const struct sc_kind *kind,
		       const struct entry *e)
{
	const struct sc_kind_side *active = &kind->sides[SC_SIDE_ACTIVE];
	const uint64_t count = kind->sides[SC_SIDE_STANDBY].count;
	const int64_t lasted_us = active->latest_us -
				  p->kinds->connections[SC_SIDE_ACTIVE].begun_us;
	const bool is_young = age_us(p, e) < OPENING_US || e->at_us < p->standby.passed_us;
	const bool may_be_series = lasted_us < RARE_US && age_us(p, e) < OPENING_US + lasted_us;
	/* Unchanged snapshots pair, and the others are left on both sides. */
	const bool has_counterpart = kind->pairs.lone_us[!e->side]
					     ? count <= active->count
					     : count == active->count && count >= SERIES_MIN;

	if (e->is_shared && may_be_series && has_counterpart &&
	    (is_young || p->kinds->now_us - active->latest_us >= GRACE_US))
		return true;
	if (!e->is_shared && may_be_series && e->ordinal <= active->count)
		return e->side == SC_SIDE_STANDBY || is_young || is_overtaken(p, e);
	if (kind->is_broadcast && is_after_trial(p, e))
		return is_young && !e->is_shared && (e->side == SC_SIDE_ACTIVE || e->ordinal == 1);
	/* The active connection may lack some of a series, but not half of it. */
	return is_young && count <= 2 * active->count;
}

bool sc_lone_is_omitted(const struct sc_pairing *p, const struct sc_kind *kind,
			const struct entry *e)
{
	if (!is_settled(p, e) || is_opening(p, kind, e))
		return false;
	return !sc_lone_is_superseded(p, kind, e) ||
	       (e->is_shared && is_after_trial(p, e) && sc_kind_is_exact(kind));
}

static bool is_overdue(const struct sc_pairing *p, const struct entry *e)
{
	return is_overtaken(p, e) ||
	       p->kinds->now_us - MAX(e->at_us, p->standby.paired_us) >= GRACE_US;
}

/* Counts E, and returns whether the run is long enough to be evidence. */
static bool extend_run(struct sc_kind_run *run, const struct entry *e, int64_t now_us)
{
	if (run->counted_us != now_us)
		*run = (struct sc_kind_run){ .counted_us = now_us, .first_us = e->at_us };
	if (e->at_us - run->latest_us > SKEW_US) { /* a backlog counts once */
		run->latest_us = e->at_us;
		run->count++;
	}
	return run->count >= RUN_MIN && e->at_us - run->first_us >= RUN_MIN_US &&
	       now_us - run->first_us >= GRACE_US;
}

bool sc_lone_is_evidence(struct sc_pairing *p, struct sc_kind *kind, const struct entry *e,
			 struct sc_kind_run *all)
{
	const int64_t now_us = p->kinds->now_us;
	const bool is_silent = !is_overtaken(p, e) &&
			       now_us - p->standby.data_us[!e->side] >= GRACE_US;
	const bool continues = extend_run(&kind->runs[e->side], e, now_us);

	/* If both stop together, one may still have got a little more. */
	if (is_silent && is_reliable(kind, e))
		return p->standby.data_us[e->side] - p->standby.paired_us > SETTLE_US;
	if (is_silent && !kind->sides[!e->side].count && extend_run(all, e, now_us))
		return true; /* in prose, each message is a kind */
	if (!p->standby.anchored_us[e->side])
		return continues && is_silent;
	if (sc_lone_is_superseded(p, kind,
				  e)) /* a slow opening of numbered channels looks the same */
		return age_us(p, e) > (continues ? 1 : 2) * OPENING_US &&
		       now_us - e->at_us >= GRACE_US;
	if (!e->is_shared && age_us(p, e) < OPENING_US)
		return false;
	return now_us - kind->sides[!e->side].latest_us >= GRACE_US &&
	       (continues || (is_reliable(kind, e) && now_us - e->at_us > RARE_US));
}

/* Whether E shows that the standby was still beginning its channels, just before the position. */
static bool delays_trial(const struct sc_pairing *p, const struct sc_kind *kind,
			 const struct entry *e)
{
	const bool is_young = age_us(p, e) < OPENING_US;

	if (p->standby.position_us[e->side] - e->at_us > SETTLE_US + SKEW_US)
		return false;
	if (!p->is_broadcast && is_young && sc_kind_is_dense(kind))
		return true; /* the position may rest on two equal heartbeats */
	if (e->side == SC_SIDE_STANDBY)
		return !kind->is_broadcast && (sc_kind_is_dense(kind) || e->ordinal == 1) &&
		       is_opening(p, kind, e) && (is_young || !sc_lone_is_superseded(p, kind, e));
	if (!kind->sides[SC_SIDE_STANDBY].count)
		return is_young || e->ordinal > 1;
	return is_young && sc_kind_is_dense(kind);
}

static void note_lone(struct sc_pairing *p, struct sc_kind *kind, const struct entry *e)
{
	const bool has_substitute = kind->pairs.lone_us[!e->side] > other_us(p, e) - GRACE_US &&
				    age_us(p, e) > OPENING_US;
	const bool may_be_timer = !sc_kind_is_exact(kind) || has_substitute;

	kind->pairs.lone_us[e->side] = MAX(kind->pairs.lone_us[e->side], e->at_us);
	if (is_after_trial(p, e) && e->is_shared && is_data(&e->message) && may_be_timer &&
	    is_overtaken(p, e) && sc_lone_is_superseded(p, kind, e))
		kind->pairs.uneven_us = p->kinds->now_us;
}

static void note_first(int64_t *first_us, const struct entry *e)
{
	if (!*first_us)
		*first_us = e->at_us;
}

/* What may yet prove to be of a silent channel is kept for as long as there is space. */
static bool has_expired(const struct sc_pairing *p, const struct sc_kind *kind,
			const struct entry *e)
{
	const int64_t passed_us = p->standby.position_us[e->side] - e->at_us;
	const bool is_old = p->kinds->now_us - e->at_us > 2 * RARE_US;
	const bool is_crowded = p->queues[e->side].bytes > QUEUE_BYTES_MAX / 4;

	if (passed_us <= GRACE_US && !is_old)
		return false;
	if (sc_lone_is_omitted(p, kind, e))
		return is_old &&
		       (is_crowded || sc_lone_is_superseded(p, kind, e) || !is_data(&e->message));
	if (e->side == SC_SIDE_ACTIVE || sc_lone_is_superseded(p, kind, e))
		return is_crowded || is_old || passed_us > 2 * OPENING_US;
	return is_crowded || (is_old && !kind->is_broadcast);
}

/* Its kind never pairs, and is on no timer that both connections have. */
static bool may_be_queued(const struct sc_pairing *p, const struct sc_kind *kind,
			  const struct entry *e)
{
	const bool is_timed = e->message.is_periodic && kind->pairs.lone_us[!e->side];

	return !kind->pairs.count && !is_timed && age_us(p, e) > OPENING_US;
}

struct survey {
	unsigned beginnings; /* signs that the standby has not begun all channels */
	bool has_own_data;
	uint64_t irregular; /* messages that may be a queue's */
};

static struct survey judge_side(struct sc_pairing *p, enum sc_side side,
				struct sc_pairing_findings *f)
{
	struct sc_kind_run all = { .count = 0 }, unpaired = all;
	struct survey survey = { .beginnings = 0 };

	FOR_EACH(e, &p->queues[side]) {
		struct sc_kind *kind = sc_kind_find(p->kinds, e->message.kind);
		const bool counts = is_settled(p, e) && is_unique_data(e);
		const bool is_lacked = counts && sc_lone_is_omitted(p, kind, e);
		const bool is_surplus = is_lacked && side == SC_SIDE_STANDBY &&
					is_overtaken(p, e) && is_reliable(kind, e);

		if (!is_overdue(p, e))
			break;
		if (is_overtaken(p, e))
			e->other_us = other_us(p, e);
		if (is_settled(p, e) && !e->recurs)
			note_lone(p, kind, e);
		if (counts && (e->ordinal > 1 || !kind->sides[!side].count))
			survey.has_own_data |= extend_run(&unpaired, e, p->kinds->now_us);
		survey.irregular += counts && may_be_queued(p, kind, e);
		survey.beginnings += counts && is_overtaken(p, e) && delays_trial(p, kind, e);
		if (is_lacked && sc_lone_is_evidence(p, kind, e, &all))
			note_first(&f->fails_us[!side], e);
		f->has_own_channel |= counts && e->ordinal > EVEN_PAIRS && !kind->pairs.count &&
				      sc_kind_is_dense(kind) && sc_kind_is_own(kind) &&
				      age_us(p, e) > 2 * OPENING_US;
		if (is_surplus)
			note_first(&f->surplus_us, e);
		if (has_expired(p, kind, e))
			free(take(&p->queues[side], e));
	}
	return survey;
}

static void continue_trial(struct sc_pairing *p, unsigned beginnings)
{
	struct standby *s = &p->standby;
	const struct sc_kinds_connection *standby = &p->kinds->connections[SC_SIDE_STANDBY];
	const int64_t position_us = s->position_us[SC_SIDE_STANDBY];
	const bool has_compared = MIN(s->position_us[SC_SIDE_ACTIVE], position_us) >
				  s->settled_us + SETTLE_US;

	if (!s->passed_us && has_compared && beginnings < RUN_MIN &&
	    p->kinds->now_us >= s->settled_us + 2 * SETTLE_US)
		s->passed_us = MAX(s->position_us[SC_SIDE_ACTIVE], position_us);
	if (!s->passed_us || s->has_begun || beginnings)
		return;
	s->has_begun = position_us >= standby->begun_us + OPENING_US ||
		       (position_us >= standby->newest_us + 2 * SETTLE_US &&
			!sc_kinds_awaits(p->kinds, SC_SIDE_STANDBY));
}

static bool may_differ(const struct sc_pairing *p, uint64_t irregular)
{
	if (!p->has_paired_data && !p->standby.paired_us)
		return true;
	return !p->is_broadcast && irregular >= IRREGULAR_MIN;
}

struct sc_pairing_findings sc_pairing_judge(struct sc_pairing *p)
{
	const struct standby *s = &p->standby;
	struct sc_pairing_findings f = { .is_full = false };
	const bool both_deliver = p->kinds->now_us - MIN(s->data_us[0], s->data_us[1]) < GRACE_US;
	struct survey active, standby;

	p->kinds->now_us++; /* the runs are counted again */
	active = judge_side(p, SC_SIDE_ACTIVE, &f);
	standby = judge_side(p, SC_SIDE_STANDBY, &f);
	continue_trial(p, active.beginnings + standby.beginnings);
	f.is_different = active.has_own_data && standby.has_own_data &&
			 may_differ(p, MIN(active.irregular, standby.irregular));
	/* A queue can give each connection other kinds, which looks like a silent channel on both. */
	if (!p->is_broadcast && active.irregular && standby.irregular && both_deliver)
		f.fails_us[SC_SIDE_ACTIVE] = f.fails_us[SC_SIDE_STANDBY] = 0;
	f.is_full = s->is_broken || p->queues[SC_SIDE_STANDBY].bytes > QUEUE_BYTES_MAX * 3 / 2;
	f.is_ahead = f.surplus_us ||
		     s->data_us[SC_SIDE_STANDBY] > s->data_us[SC_SIDE_ACTIVE] + SKEW_US;
	f.has_anchor = s->anchored_us[SC_SIDE_STANDBY] != 0;
	f.can_continue = s->passed_us && !s->is_broken && !f.fails_us[SC_SIDE_STANDBY];
	f.has_begun = s->has_begun;
	return f;
}
