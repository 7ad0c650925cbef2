/* capture/watch/handover.c: what a switch adds to the recording, and what it skips afterwards. */
#include "capture/watch/pairing_internal.h"

/* When the active connection last delivered KIND, which has stopped there. */
static int64_t last_delivered_us(const struct sc_pairing *p, const struct sc_kind *kind)
{
	const int64_t unpaired_us = MIN(kind->sides[SC_SIDE_ACTIVE].latest_us,
					p->standby.settled_us - 1);

	return MAX(kind->pairs.paired_us[SC_SIDE_STANDBY], unpaired_us);
}

/* If a channel is silent on the active connection, when that last delivered it; otherwise 0. */
static int64_t silent_since_us(struct sc_pairing *p)
{
	struct sc_kind_run all = { .count = 0 };
	int64_t first_us = 0, since_us = 1;

	p->kinds->now_us++; /* the runs are counted again */
	FOR_EACH(e, &p->queues[SC_SIDE_STANDBY]) {
		struct sc_kind *kind = sc_kind_find(p->kinds, e->message.kind);
		const bool continues = sc_lone_is_superseded(p, kind, e); /* by another channel */
		const bool has_just_stopped = !continues && is_reliable(kind, e) &&
					      sc_kind_is_dense(kind);

		if (!is_overtaken(p, e) || !is_unique_data(e) || !sc_lone_is_omitted(p, kind, e))
			continue;
		kind->pairs.is_silent |= sc_lone_is_evidence(p, kind, e, &all);
		if (!kind->pairs.is_silent && !has_just_stopped)
			continue;
		if (!first_us)
			first_us = e->at_us;
		since_us = MAX(since_us,
			       continues ? first_us - GRACE_US : last_delivered_us(p, kind));
	}
	return first_us ? since_us : 0;
}

/* For a message that came after a channel had stopped on the active connection. */
static bool is_of_silent_channel(const struct sc_pairing *p, const struct sc_kind *kind,
				 const struct entry *e)
{
	const struct recent *on_active = &p->recent[SC_SIDE_ACTIVE][e->message.key % RECENT_KEYS];
	const bool exceeds_opening = kind->sides[SC_SIDE_STANDBY].count >
				     kind->sides[SC_SIDE_ACTIVE].count + 1;
	const bool is_last_value = e->ordinal == 1 && on_active->tag == e->message.key >> 32;

	if (!is_after_trial(p, e) && kind->sides[SC_SIDE_STANDBY].count == 1)
		return false; /* it may be the last value of a quiet channel */
	if (is_last_value || !e->message.payload.len)
		return false;
	if (sc_lone_is_superseded(p, kind, e)) /* by another channel, unless it comes on a timer */
		return e->is_shared && kind->bursts && is_after_trial(p, e) &&
		       kind->pairs.lone_us[SC_SIDE_ACTIVE] < p->standby.passed_us;
	return kind->pairs.is_silent ||
	       ((kind->is_broadcast || exceeds_opening) && !is_uneven(kind));
}

/* In both openings, it may as well be of a channel that began earlier on the standby. */
static bool may_be_early(const struct sc_pairing *p, const struct sc_kind *kind,
			 const struct entry *e)
{
	return !is_after_trial(p, e) && !kind->pairs.is_silent && !kind->is_broadcast &&
	       !e->is_shared;
}

/*
 * The active connection may have supplied something newer: the updates after this snapshot, or the
 * snapshot after this update. A rare message that it omitted looks the same, so this needs an outage.
 */
static bool may_be_outdated(const struct sc_pairing *p, const struct sc_kind *kind,
			    const struct entry *e)
{
	const bool may_be_snapshot = kind->sides[SC_SIDE_ACTIVE].count == 1 &&
				     kind->sides[SC_SIDE_STANDBY].count == 1 &&
				     !sc_lone_is_omitted(p, kind, e);

	if (!is_unique_data(e) || !may_be_early(p, kind, e) || p->standby.has_begun)
		return false;
	return is_overtaken(p, e) ||
	       (may_be_snapshot && e->at_us < p->standby.position_us[e->side]);
}

static bool is_to_record(const struct sc_pairing *p, const struct sc_kind *kind,
			 const struct entry *e, int64_t silent_us)
{
	const bool is_in_silence = silent_us && e->at_us > silent_us && !may_be_early(p, kind, e);
	const bool is_recent = p->standby.position_us[e->side] - e->at_us < GRACE_US;

	if (!is_overtaken(p, e))
		return !sc_lone_is_superseded(p, kind, e) ||
		       (sc_kind_is_exact(kind) && !sc_kind_is_own(kind));
	if ((is_in_silence || (kind->pairs.is_silent && is_after_trial(p, e))) &&
	    is_of_silent_channel(p, kind, e))
		return true;
	if (!sc_class_may_be_data(e->message.class) || !sc_lone_is_omitted(p, kind, e))
		return false;
	if (sc_lone_is_superseded(p, kind, e))
		return kind->pairs.is_silent && is_in_silence;
	return is_in_silence || is_recent || (is_reliable(kind, e) && is_after_trial(p, e));
}

/* Returns since when it has dropped messages that may be missing, or 0. */
static int64_t release_surplus(struct sc_pairing *p, int64_t silent_us)
{
	const int64_t near_us = p->standby.position_us[SC_SIDE_STANDBY] - SETTLE_US;
	int64_t doubt_us = silent_us && silent_us < p->standby.settled_us ? silent_us : INT64_MAX;

	FOR_EACH(e, &p->queues[SC_SIDE_STANDBY]) {
		const struct sc_kind *kind = sc_kind_find(p->kinds, e->message.kind);
		const bool may_be_of_silent = silent_us &&
					      (e->at_us > silent_us || kind->pairs.is_silent) &&
					      (!sc_lone_is_superseded(p, kind, e) ||
					       (kind->bursts && e->is_shared));
		/* A timer's messages can be aligned by their times, but dense ones cannot. */
		const bool is_unaligned = e->at_us > near_us && sc_kind_is_dense(kind) &&
					  sc_kind_is_own(kind);
		const bool is_wanted = is_to_record(p, kind, e, silent_us);

		if (is_wanted && !may_be_outdated(p, kind, e))
			put(&p->released, take(&p->queues[SC_SIDE_STANDBY], e));
		else if (is_unique_data(e) && (is_wanted || may_be_of_silent || is_unaligned))
			doubt_us = MIN(doubt_us,
				       is_unaligned ? e->at_us : MAX(e->at_us - OPENING_US, 1));
	}
	return doubt_us == INT64_MAX ? 0 : doubt_us;
}

/* A message of KIND from before this time would be older than one that is recorded. */
static int64_t covered_us(const struct sc_kind *kind)
{
	const int64_t latest_us = kind->sides[SC_SIDE_ACTIVE].latest_us;
	const bool may_be_timer = !kind->bursts &&
				  latest_us > kind->pairs.paired_us[SC_SIDE_ACTIVE];

	if (sc_kind_is_own(kind) || may_be_timer)
		return latest_us + (sc_kind_is_dense(kind) && !sc_kind_is_own(kind) ? 0 : SKEW_US);
	return sc_kind_is_exact(kind) ? 0 : latest_us - SKEW_US;
}

int64_t sc_pairing_switch(struct sc_pairing *p)
{
	const int64_t silent_us = silent_since_us(p);
	const int64_t doubt_us = release_surplus(p, silent_us);

	clear(&p->recorded);
	FOR_EACH(e, &p->queues[SC_SIDE_ACTIVE]) {
		const struct sc_kind *kind = sc_kind_find(p->kinds, e->message.kind);
		const bool is_spent = kind->pairs.paired_us[SC_SIDE_ACTIVE] > e->at_us;

		if (is_overtaken(p, e) &&
		    (e->recurs || is_spent)) /* it would cancel a later copy */
			continue;
		e->other_us = other_us(p, e) - SKEW_US;
		e->is_expected = is_reliable(kind, e) && is_unique_data(e) &&
				 sc_lone_is_omitted(p, kind, e);
		put(&p->recorded, take(&p->queues[SC_SIDE_ACTIVE], e));
	}
	for (size_t i = 0; i < p->kinds->count; i++)
		p->kinds->used[i]->covered_us = covered_us(p->kinds->used[i]);
	p->former = (struct former){ .data_us = p->standby.data_us[SC_SIDE_ACTIVE],
				     .lag_us = lag_us(p),
				     .lacked_channel = silent_us != 0 };
	sc_kinds_promote(p->kinds);
	sc_pairing_leave(p);
	return doubt_us;
}

const struct sc_watch_message *sc_pairing_release(struct sc_pairing *p)
{
	free(p->lent);
	p->lent = TAILQ_FIRST(&p->released.entries);
	return p->lent ? &take(&p->released, p->lent)->message : NULL;
}

bool sc_pairing_is_behind(const struct sc_pairing *p)
{
	return p->former.data_us != 0;
}

bool sc_pairing_is_recorded(struct sc_pairing *p, const struct sc_watch_message *m)
{
	struct sc_kind *kind = sc_kind_find(p->kinds, m->kind);
	struct entry *twin = find_twin(&p->recorded, m->key, false, 0, 0);
	const int64_t now_us = p->kinds->now_us, former_us = now_us - p->former.lag_us;
	const bool is_young = now_us - p->kinds->connections[SC_SIDE_ACTIVE].begun_us < OPENING_US;
	const bool may_be_snapshot = is_young && kind->sides[SC_SIDE_ACTIVE].count == 1 &&
				     !p->former.lacked_channel;

	if (twin) {
		if (twin->is_expected)
			p->former.lag_us = now_us - twin->at_us;
		if (p->former.passed_us && twin->is_expected)
			p->former.passed_us = now_us;
		if (twin->at_us + SKEW_US >= kind->covered_us)
			kind->covered_us = 0;
		free(take(&p->recorded, twin));
		return true;
	}
	if (former_us < kind->covered_us ||
	    (may_be_snapshot && former_us < p->former.data_us - SKEW_US))
		return true;
	if (is_data(m) && !p->former.passed_us)
		p->former.passed_us = now_us;
	return false;
}

bool sc_pairing_finds_gap(struct sc_pairing *p)
{
	const int64_t waited_us = p->former.passed_us ? p->kinds->now_us - p->former.passed_us : 0;
	bool has_skipped = false;

	if (waited_us < GRACE_US)
		return false;
	FOR_EACH(e, &p->recorded) {
		const struct sc_kind *kind = sc_kind_find(p->kinds, e->message.kind);
		/* A timer may give a later value in its place. */
		const bool has_stopped = waited_us >= OPENING_US &&
					 kind->sides[SC_SIDE_ACTIVE].latest_us < e->other_us;

		has_skipped |= e->is_expected && (sc_kind_is_dense(kind) || has_stopped);
	}
	if (p->recorded.bytes && !has_skipped && waited_us < OPENING_US)
		return false;
	clear(&p->recorded);
	p->former = (struct former){ .data_us = 0 };
	return has_skipped;
}
