/*
 * round.c: one log, once: compacts, seals, archives, removes.
 *
 * Small segments come first, so that each step looks at the log as it is before the run: a dry run
 * can then say exactly what a run does. What is sealed now is put together by a later one.
 */
#include "maintain/round.h"

#include <stdlib.h>

#include "archive/archive_url.h"
#include "base/sys.h"
#include "log/replica/status.h"
#include "log/seal/table_record.h"
#include "maintain/claim.h"

struct held {
	struct sc_sealed *items; /* the caller frees it */
	size_t count, cap;
};

bool sc_round_target_is_outdated(const struct sc_round_target *t)
{
	return sc_settings_changed(t->path, &t->settings);
}

int sc_round_target_open(struct sc_round_target *t, bool dry, struct sc_err *err)
{
	int rc = 0;

	if (t->reopen || sc_round_target_is_outdated(t))
		sc_round_target_close(t);
	if (!t->log)
		t->settings = sc_settings_stat(t->path);
	if (!t->log && sc_archive_is_directory(t->path)) {
		sc_err_set(err, SC_E_NOLOG, "cannot seal", "it is an archive, not a log");
		sc_err_on(err, "directory", t->path);
		sc_err_next(err, "specify its log, and pass the directory above it to --archive");
		return SC_E_NOLOG;
	}
	if (!t->log)
		rc = sc_log_open(t->path, dry ? SC_LOG_READ : SC_LOG_APPEND, &t->log, err);
	if (rc == 0 &&
	    t->claim_fd) /* first, so that a run which finds the log locked can borrow it */
		sc_claim_watch(t->path, t->claim_fd);
	if (rc == 0 && !t->seal)
		rc = sc_seal_open(t->log, dry, &t->seal, err);
	if (rc < 0)
		sc_round_target_close(t);
	return rc;
}

void sc_round_target_unlock(struct sc_round_target *t)
{
	sc_seal_close(t->seal);
	t->seal = NULL;
	t->reopen = true;
}

void sc_round_target_close(struct sc_round_target *t)
{
	sc_archive_close(t->archive);
	sc_seal_close(t->seal);
	t->archive = NULL;
	sc_log_close(t->log);
	t->seal = NULL;
	t->log = NULL;
	t->leftovers = t->shipped_next = 0;
	t->reopen = false;
}

static bool stopped(const struct sc_round *r)
{
	return r->o->store.stop && r->o->store.stop(r->o->store.stop_arg);
}

static void round_note(struct sc_round *r, int act, const struct sc_sealed *segment, uint64_t from,
		       const char *why)
{
	if (SC_ARRAY_RESERVE(r->done, r->cap, r->count + 1) < 0) {
		r->short_of_memory = true;
		return;
	}
	r->done[r->count] = (struct sc_round_step){ act, *segment, from, why, false, false };
	r->hooks->step(r, &r->done[r->count++]);
}

/* The first error counts: returns FIRST, or else RC with NOW copied to ERR. */
static int keep_first(const struct sc_round *r, int first, int rc, struct sc_err *err,
		      const struct sc_err *now)
{
	if (rc >= 0)
		return first;
	if (first < 0) {
		r->hooks->later_error(now);
		return first;
	}
	if (err)
		*err = *now;
	return rc;
}

static void on_ship(void *arg, const struct sc_archive_step *step)
{
	struct sc_round *r = arg;
	struct sc_round_ships *ships = &r->target->ships;
	struct sc_round_step d = { .act = SC_ROUND_SHIPPED,
				   .segment = { .first = step->first,
						.last = step->last,
						.file_bytes = step->file_bytes } };

	if (r->o->dry_run)
		round_note(r, SC_ROUND_SHIPPED, &d.segment, 1, NULL);
	ships->first = ships->objects ? ships->first : d.segment.first;
	ships->last = step->last;
	ships->bytes += step->file_bytes;
	ships->objects++;
	sc_archive_status_save(r->target->archive);
	r->hooks->step(r, &d);
}

static bool is_overtaken(const struct sc_round_target *t)
{
	return t->overtaken && *t->overtaken;
}

static bool on_ship_progress(void *arg, uint64_t done, uint64_t total)
{
	const struct sc_round *r = arg;

	(void)done;
	(void)total;
	return !stopped(r) && !is_overtaken(r->target);
}

/* For a replica it is no error that the leader has taken the archive over. */
static bool was_handed_over(struct sc_round *r)
{
	struct sc_round_target *t = r->target;
	struct sc_archive_state state;

	if (!sc_log_store(t->log) || !t->archive)
		return false;
	sc_archive_state(t->archive, &state);
	return state.lost_ownership;
}

/* What is in journals, when it is asked for and due, or NOW. */
static int ship_run(struct sc_round *r, bool now, struct sc_err *err)
{
	struct sc_archive_options options = { .arg = r,
					      .step = on_ship,
					      .progress = on_ship_progress };
	struct sc_round_target *t = r->target;
	int64_t now_us = sc_mono_us();
	struct sc_log_state state;
	int rc;

	if (!r->o->ship_given || !t->archive || was_handed_over(r))
		return 0;
	if (!now && now_us - t->shipped_us < r->o->ship_ms * 1000)
		return 0;
	t->shipped_us = now_us;
	rc = sc_log_state(t->log, &state, err);
	t->shipping = true;
	if (rc == 0)
		rc = sc_archive_ship(t->archive, &options, err);
	t->shipping = false;
	t->shipped_next = rc == 0 ? state.next_offset : 0;
	/* It could have left a hole. The next round uploads the new segment instead. */
	return t->overtaken && atomic_exchange(t->overtaken, false) && rc == SC_E_TIMEOUT ? 0 : rc;
}

static void ship_meanwhile(struct sc_round *r, bool now)
{
	struct sc_err err;

	if (!r->o->watch || r->local || stopped(r))
		return;
	r->unsealed = false;
	sc_err_clear(&err);
	if (ship_run(r, now, &err) < 0 && !stopped(r) && !was_handed_over(r))
		r->hooks->ship_failed(r, &err);
}

void sc_round_ship(struct sc_round *r)
{
	ship_meanwhile(r, true);
}

bool sc_round_has_unshipped(const struct sc_round_target *t)
{
	struct sc_log_state state;

	return t->archive &&
	       (sc_log_state(t->log, &state, NULL) < 0 || state.next_offset != t->shipped_next);
}

static uint64_t target_of(const struct sc_round *r)
{
	return r->o->target ? r->o->target : SC_SEAL_TARGET;
}

static void on_step(void *arg, const struct sc_seal_step *step)
{
	struct sc_round *r = arg;
	const char *why = NULL;

	if (step->act == SC_SEAL_REMOVED)
		return; /* noted before, with its reason */
	if (step->act == SC_SEAL_SEALED)
		why = step->segment->bytes >= target_of(r) / 2 ? "size"
		      : r->force                               ? "force"
							       : "age";
	round_note(r, step->act, step->segment, step->from, why);
}

static bool on_progress(void *arg, uint64_t done, uint64_t total)
{
	struct sc_round *r = arg;

	r->hooks->progress(r, done, total);
	/* before the first journal goes, what is in it must be there: else the archive has a hole
	 * until its segment is */
	ship_meanwhile(r, r->unsealed);
	return !stopped(r);
}

/* If a local round ran during the shipment, the segment that is being written is out of date. */
static bool on_seal_progress(void *arg, uint64_t done, uint64_t total)
{
	const struct sc_round *r = arg;
	uint64_t before = r->target->local_rounds;

	return on_progress(arg, done, total) && r->target->local_rounds == before;
}

/* A dry run's: COUNT segments that would be one. Its size is not known: theirs is the most it will
 * have. */
static void foresee_compacted(struct held *l, const struct sc_sealed *segment)
{
	struct sc_sealed one = *segment;
	size_t at = 0, n;

	while (at < l->count && l->items[at].first < one.first)
		at++;
	one.file_bytes = 0;
	for (n = 0; at + n < l->count && l->items[at + n].last <= one.last; n++)
		one.file_bytes += l->items[at + n].file_bytes;
	if (n == 0)
		return;
	l->items[at] = one;
	memmove(&l->items[at + 1], &l->items[at + n], (l->count - at - n) * sizeof(*l->items));
	l->count -= n - 1;
}

/* A dry run's: how small the lines will be, as those were that are sealed; a fifth when none is. */
static uint64_t foresee_size(const struct held *l, uint64_t bytes)
{
	double files = 0, lines = 0;

	for (size_t i = 0; i < l->count; i++) {
		files += (double)l->items[i].file_bytes;
		lines += (double)l->items[i].bytes;
	}
	return (uint64_t)((double)bytes * (lines > 0 && files > 0 ? files / lines : 0.2));
}

/* The segments there are, in a dry run with what it would have made of them by now. */
static int round_held(struct sc_round *r, struct held *l, struct sc_err *err)
{
	int rc = sc_log_list_segments(r->target->log, &l->items, &l->count, err);

	l->cap = l->count;
	if (l->count && r->keep.age_us)
		sc_keep_estimate_times(r->target->log, l->items, l->count);
	for (size_t i = 0; rc == 0 && r->o->dry_run && i < r->count; i++) {
		struct sc_round_step *d = &r->done[i];

		if (d->act == SC_SEAL_COMPACTED) {
			foresee_compacted(l, &d->segment);
		} else if (d->act == SC_SEAL_SEALED) {
			d->segment.file_bytes = foresee_size(l, d->segment.bytes);
			if (SC_ARRAY_RESERVE(l->items, l->cap, l->count + 1) < 0)
				return sc_err_nomem(err, "cannot seal");
			l->items[l->count++] = d->segment;
		}
	}
	return rc;
}

/* A dry run made it up. */
static bool is_foreseen(const struct sc_round *r, size_t count, const struct sc_sealed *segment)
{
	for (size_t i = 0; r->o->dry_run && i < count; i++)
		if (r->done[i].act <= SC_SEAL_COMPACTED &&
		    r->done[i].segment.first == segment->first &&
		    r->done[i].segment.last == segment->last)
			return true;
	return false;
}

static void on_archive_step(void *arg, const struct sc_archive_step *step)
{
	struct sc_sealed segment = { .first = step->first,
				     .last = step->last,
				     .file_bytes = step->file_bytes };
	static const int acts[] = {
		[SC_ARCHIVE_UPLOADED] = SC_ROUND_UPLOADED, [SC_ARCHIVE_FOUND] = SC_ROUND_FOUND,
		[SC_ARCHIVE_REMOVED] = SC_ROUND_EXPIRED,   [SC_ARCHIVE_SHIPPED] = SC_ROUND_SHIPPED,
		[SC_ARCHIVE_LOST] = SC_ROUND_LOST,         [SC_ARCHIVE_SKIPPED] = SC_ROUND_SKIPPED
	};

	struct sc_round *r = arg;

	/* it would have become a part of another one before */
	for (size_t i = 0; r->o->dry_run && step->act != SC_ARCHIVE_REMOVED && i < r->count; i++)
		if (r->done[i].act == SC_SEAL_COMPACTED &&
		    r->done[i].segment.first <= step->first &&
		    step->last <= r->done[i].segment.last)
			return;
	round_note(r, acts[step->act], &segment, 1, NULL);
}

/* What a dry run would have sealed, it would upload; and that would be there when it is looked for
 * what is to go, and what is to be shipped. */
static int foresee(struct sc_round *r, struct sc_err *err)
{
	struct held l = { NULL, 0, 0 };
	size_t count = r->count;
	int rc = round_held(r, &l, err);

	for (size_t i = 0; rc == 0 && i < count; i++) {
		struct sc_sealed segment = r->done[i].segment;

		if (r->done[i].act == SC_SEAL_SEALED ||
		    (r->done[i].act == SC_SEAL_COMPACTED &&
		     !sc_archive_holds(r->target->archive, &segment)))
			round_note(r, SC_ROUND_UPLOADED, &segment, 1, NULL);
	}
	for (size_t i = 0; rc == 0 && i < l.count; i++)
		rc = sc_archive_foresee(r->target->archive, &l.items[i], err);
	free(l.items);
	return rc;
}

static bool accepts_loss(const struct sc_round *r)
{
	return r->o->accept_loss && !r->target->loss_accepted;
}

/* The replicas of a log have assigned the same offsets, so they skip none. */
static int seize(struct sc_round *r, bool move, struct sc_err *err)
{
	struct sc_round_target *t = r->target;
	int rc;

	t->seizure = (struct sc_archive_seizure){
		.dry = r->o->dry_run,
		.accept_loss = accepts_loss(r),
		.no_jump = r->o->jump_given ? !r->o->jump : sc_log_store(t->log) != NULL,
		.jump = r->o->jump,
		.jump_given = r->o->jump_given,
	};
	rc = (move ? sc_archive_move : sc_archive_seize)(t->log, r->o->archive, &r->o->store,
							 &t->seizure, &t->archive, err);
	if (rc == 0 && (!move || t->seizure.moved_from[0]))
		round_note(r, SC_ROUND_TAKEN_OVER, &(struct sc_sealed){ .first = 0 }, 1, NULL);
	return rc;
}

/* Another replica owns the open archive, and keeps it unless this is the leader. */
static int share_archive(struct sc_round *r, const struct sc_archive_state *state,
			 struct sc_err *err)
{
	const struct sc_archive_options options = { .now_us = r->now_us };
	struct sc_round_target *t = r->target;
	struct sc_replica_status status = sc_replica_status_read(t->log);
	bool leads = r->o->archive && sc_replica_seems_leader(&status);
	int rc = sc_archive_check(t->archive, r->due_first, r->due_next, false, &options, err);

	if (rc == 0)
		rc = sc_holdings_save(t->archive, err);
	if (rc == 0 && !leads) {
		r->shared = true;
		r->archived_next = sc_holdings_reach(t->archive, r->due_first, r->due_next);
		snprintf(r->view.url, sizeof(r->view.url), "%s", state->url);
		snprintf(r->view.host, sizeof(r->view.host), "%s", state->host);
		sc_archive_status_save(t->archive);
	}
	sc_archive_close(t->archive);
	t->archive = NULL;
	return rc == 0 && leads ? seize(r, false, err) : rc;
}

static int open_plainly(struct sc_round *r, struct sc_err *err)
{
	const struct sc_round_options *o = r->o;
	struct sc_round_target *t = r->target;
	struct sc_archive_state state;
	unsigned how = (o->dry_run ? SC_ARCHIVE_DRY : 0) |
		       (accepts_loss(r) ? SC_ARCHIVE_ACCEPT_LOSS : 0) |
		       (o->new_archive && !t->seized ? SC_ARCHIVE_NEW : 0) |
		       (sc_log_store(t->log) ? SC_ARCHIVE_OBSERVE : 0);
	int rc = o->archive
			 ? sc_archive_open_log(t->log, o->archive, &o->store, how, &t->archive, err)
			 : sc_archive_open_recorded(t->log, &o->store, how, &t->archive, err);

	if (rc < 0 || !t->archive)
		return rc;
	sc_archive_state(t->archive, &state);
	return state.observed ? share_archive(r, &state, err) : 0;
}

/* Opened when it is not; without a URL, the one that the log records, if any. */
static int archive_open(struct sc_round *r, struct sc_err *err)
{
	const struct sc_round_options *o = r->o;
	struct sc_round_target *t = r->target;
	int rc;

	if (was_handed_over(r)) {
		sc_archive_close(t->archive);
		t->archive = NULL;
	}
	if (t->archive)
		return 0;
	r->shared = false;
	rc = o->archive && !t->seized && (o->take_over || o->move_archive)
		     ? seize(r, o->move_archive, err)
		     : open_plainly(r, err);
	t->seized |= rc == 0;
	if (rc == 0 && o->archive && t->archive)
		r->hooks->archive_opened(r);
	return rc;
}

static struct sc_keep less_table(struct sc_keep keep, const struct sc_tables_summary *table)
{
	if (keep.bytes && table->size_percent)
		keep.bytes = (uint64_t)((double)keep.bytes /
					(1 + (double)table->size_percent / 100)) +
			     1;
	return keep;
}

/* Repeated before each deletion: the log may have got other limits while its archive was stalled. */
static int set_limits(struct sc_round *r, struct sc_err *err)
{
	struct sc_keep local = r->o->keep, archive = r->o->keep_archive;
	struct sc_tables_record record;
	int rc = sc_log_limits(r->target->log, &local, &archive, err);

	sc_tables_record_read(r->target->log, &record, NULL); /* the table hook reports errors */
	r->keep = less_table(local, &record.local);
	r->keep_archive = less_table(archive, &record.archive);
	return rc;
}

/* Uploads, then applies --keep-archive. A loss goes to r->loss, so that it holds up nothing. */
static int sync_segments(struct sc_round *r, struct sc_err *err)
{
	struct sc_archive_options options = {
		.arg = r, .step = on_archive_step, .progress = on_progress, .now_us = r->now_us
	};
	const struct sc_keep *keep = &r->keep_archive;
	struct sc_round_target *t = r->target;
	bool accept = accepts_loss(r);
	int rc = sc_archive_check(t->archive, r->due_first, r->due_next,
				  r->o->check_archive || accept, &options, err);

	if (rc < 0)
		return rc;
	rc = sc_archive_push(t->archive, &options, err);
	/* A dry run would have uploaded them. */
	r->archived_next = r->o->dry_run ? r->due_next
					 : sc_holdings_reach(t->archive, r->due_first, r->due_next);
	if (rc == 0 && r->o->dry_run)
		rc = foresee(r, err);
	if (rc < 0 || stopped(r))
		return rc;
	r->uploaded = true;
	if (accept) {
		rc = sc_archive_report_losses(t->archive, true, &options, err);
		t->loss_accepted = rc == 0;
	} else {
		sc_archive_report_losses(t->archive, false, &options, &r->loss);
	}
	if (rc == 0)
		rc = set_limits(r, err);
	if (rc == 0 && (keep->age_us || keep->bytes))
		rc = sc_archive_keep(t->archive, keep, &options, err);
	return rc < 0 ? rc : sc_holdings_save(t->archive, err);
}

/* What was sealed into the archive, and out of it what is not to be kept there. */
static int archive_run(struct sc_round *r, struct sc_err *err)
{
	const struct sc_round_options *o = r->o;
	struct sc_err now;
	int rc;

	if (r->local || (!o->archive && !o->sync_recorded && !r->keep_archive.age_us &&
			 !r->keep_archive.bytes && (!r->due_next || o->drop_unarchived)))
		return 0;
	r->hooks->phase(r, "archive");
	rc = archive_open(r, err);
	r->no_archive = rc == 0 && !r->target->archive && !r->shared;
	if (r->no_archive && o->ship_given) { /* only sc-serve may omit --archive */
		sc_err_set(err, SC_E_CONFIG, "cannot ship", "it has no archive");
		sc_err_on(err, "log", r->target->path);
		return sc_err_next(
			err, "start sc-serve with --archive, or run sc-seal once with --archive");
	}
	if (r->target->archive)
		rc = sync_segments(r, err);
	if (rc == SC_E_NOAUTH && sc_log_store(r->target->log)) { /* another replica was faster */
		r->uploaded = false;
		r->archived_next = 0;
		if (archive_open(r, &now) == 0 && r->shared)
			rc = 0;
	}
	/* Trouble with an old segment must not leave the newest rows without a copy. */
	if (o->ship_given && r->target->archive && !stopped(r)) {
		int shipped = ship_run(r, true, &now);

		if (was_handed_over(r))
			shipped = 0;
		r->shipped = shipped == 0;
		rc = keep_first(r, rc, shipped, err, &now);
	}
	if (r->target->archive)
		sc_archive_status_save(r->target->archive);
	return rc == SC_E_TIMEOUT && stopped(r) ? 0 : rc;
}

/* Whether removing SEGMENT would delete rows that the log's archive should have and does not. */
static bool archive_lacks(const struct sc_round *r, const struct sc_sealed *segment)
{
	if (r->no_archive)
		return false;
	if (r->o->drop_unarchived && !r->o->archive && !r->shared)
		return !sc_holdings_recorded(r->target->log, segment->first, segment->last + 1);
	return segment->last >= r->archived_next;
}

/* The archive step needs to know what retention will remove after it. */
static int find_due(struct sc_round *r, struct sc_err *err)
{
	struct held l = { NULL, 0, 0 };
	int rc = round_held(r, &l, err);
	size_t due = rc == 0 ? sc_keep_drop(&r->keep, l.items, l.count, r->now_us) : 0;

	if (due) {
		r->due_first = l.items[0].first;
		r->due_next = l.items[due - 1].last + 1;
	}
	free(l.items);
	return rc;
}

static int retain(struct sc_round *r, const struct sc_seal_options *options, struct sc_err *err)
{
	struct held l = { NULL, 0, 0 };
	int rc = round_held(r, &l, err);
	size_t before = r->count;
	size_t go = rc == 0 ? sc_keep_drop(&r->keep, l.items, l.count, r->now_us) : 0;

	for (size_t i = 0; i < go && !r->o->drop_unarchived; i++)
		if (archive_lacks(r, &l.items[i]))
			go = i;
	if (rc == 0 && r->hooks->table && !stopped(r)) {
		r->floor = go ? l.items[go - 1].next : 0;
		r->sealed_next = l.count ? l.items[l.count - 1].last + 1 : 0;
		r->hooks->table(r);
	}
	if (go && !r->o->dry_run && !stopped(r))
		rc = sc_seal_remove(r->target->seal, l.items[go - 1].next, options, err);
	else if (!r->o->dry_run)
		go = 0;
	for (size_t i = 0; rc == 0 && i < go; i++) {
		round_note(r, SC_SEAL_REMOVED, &l.items[i], 1,
			   sc_keep_why(&r->keep, l.items, l.count, i, r->now_us));
		if (r->count > before) {
			r->done[r->count - 1].foreseen = is_foreseen(r, before, &l.items[i]);
			r->done[r->count - 1].unarchived = archive_lacks(r, &l.items[i]);
		}
	}
	if (rc == 0 && l.count) {
		memmove(l.items, l.items + go, (l.count - go) * sizeof(*l.items));
		r->held = l.items;
		r->held_count = l.count - go;
		for (size_t i = 0; i < r->held_count && !r->held_foreseen; i++)
			r->held_foreseen = is_foreseen(r, before, &l.items[i]);
		return 0;
	}
	free(l.items);
	return rc;
}

static int run_steps(struct sc_round *r, struct sc_err *err)
{
	struct sc_seal *seal = r->target->seal;
	struct sc_seal_options options = {
		.target = r->o->target,
		.age_us = r->o->age_ms > 0 ? r->o->age_ms * 1000 : 0,
		.now_us = r->now_us,
		.force = r->force,
		.every = r->o->compact,
		.level = (int)r->o->level,
		.arg = r,
		.step = on_step,
		.progress = on_seal_progress,
	};
	struct sc_err now;
	int rc = set_limits(r, err);

	sc_err_clear(&now);
	if (r->o->ship_given && r->o->watch && !r->local)
		archive_open(r, NULL); /* what is wrong is told when its turn comes */
	r->hooks->phase(r, "compact");
	if (!r->local) /* the waiting round has a list of the segments */
		rc = keep_first(r, rc, sc_seal_compact(seal, &options, &now), err, &now);
	r->hooks->phase(r, "seal");
	r->unsealed = true;
	if (!stopped(r))
		rc = keep_first(r, rc, sc_seal_run(seal, &options, &now), err, &now);
	r->unsealed = false;
	r->hooks->phase(r, NULL);
	rc = keep_first(r, rc, find_due(r, &now), err, &now);
	if (!stopped(r))
		rc = keep_first(r, rc, archive_run(r, &now), err, &now);
	r->hooks->phase(r, NULL);
	rc = keep_first(r, rc, set_limits(r, &now), err, &now);
	rc = keep_first(r, rc, retain(r, &options, &now), err, &now);
	if (r->short_of_memory)
		rc = keep_first(r, rc, sc_err_nomem(&now, "cannot report"), err, &now);
	rc = keep_first(r, rc, sc_log_state(r->target->log, &r->state, &now), err, &now);
	r->loss_only = rc == 0 && r->loss.code;
	rc = keep_first(r, rc, r->loss.code, err, &r->loss);
	sc_seal_report(seal, &r->report);
	r->leftovers = r->report.leftovers - r->target->leftovers;
	r->target->leftovers = r->report.leftovers;
	return rc;
}

int sc_round_run(struct sc_round *r, struct sc_err *err)
{
	struct sc_round_target *t = r->target;
	int64_t begun_us = sc_mono_us();
	int rc;

	r->now_us = sc_wall_us();
	rc = r->local ? 0 : sc_round_target_open(t, r->o->dry_run, err);
	if (rc == 0) {
		r->force |= sc_log_retirement(t->log).end_offset != 0;
		rc = run_steps(r, err);
	}
	r->ms = (sc_mono_us() - begun_us) / 1000;
	t->reopen |= rc < 0 && !r->loss_only;
	if (r->local && (r->count || rc < 0)) {
		t->local_rounds++;
		t->reopen = true; /* the open archive's view of the segments is out of date */
		*t->overtaken = t->shipping;
	}
	return rc;
}

void sc_round_done(struct sc_round *r)
{
	if (r->target->reopen && !r->shipped && !r->local)
		sc_round_target_close(r->target);
	free(r->done);
	free(r->held);
	r->done = NULL;
	r->held = NULL;
}

int sc_round_prepare_tables(const struct sc_round *r, struct sc_upkeep_job *job,
			    struct sc_upkeep_report *expected, struct sc_err *err)
{
	struct sc_upkeep_moment now = { .log = r->target->log,
					.archive = r->uploaded ? r->target->archive : NULL,
					.sealed_next = r->sealed_next,
					.dry = r->o->dry_run };

	for (size_t i = 0; i < r->count; i++)
		if (r->done[i].act == SC_ROUND_EXPIRED)
			now.archive_floor = r->done[i].segment.last + 1;
	job->path = r->target->path;
	job->store = &r->o->store;
	job->floor = r->floor;
	job->check_archive = r->o->check_archive;
	return sc_upkeep_prepare(&now, job, expected, err);
}
