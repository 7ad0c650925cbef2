/*
 * heal.c: the steps of a round that find damaged files, and repair local ones from the archive.
 *
 * A push repairs the archive: see archive/owner/verify.h. Damage that remains is recorded, and its files are
 * verified again by later rounds, so that they notice one that was put back.
 */
#include <stdlib.h>
#include <sys/param.h>

#include "archive/compare/losses.h"
#include "archive/owner/verify.h"
#include "base/advice.h"
#include "base/clock.h"
#include "base/plural.h"
#include "log/directory.h"
#include "log/hole.h"
#include "log/seal/scrub.h"
#include "maintain/round_internal.h"

#define SECOND_US INT64_C(1000000)
#define DOUBT_US (300 * SECOND_US) /* how often a watcher reads files that it knows to be damaged */
/* The longest that one round scrubs, in a watcher and in a single run. */
#define WATCH_BUDGET_US (2 * SECOND_US)
#define RUN_BUDGET_US (60 * SECOND_US)
#define BUDGET_SHARE \
	100 /* a run that comes rarely may scrub for this share of the time since the last */

static bool heals(const struct sc_round *r)
{
	return !r->local && !r->o->dry_run;
}

static void note_repair(struct sc_round *r, const char *file, uint64_t first, uint64_t last)
{
	sc_round_note(r, (struct sc_round_step){ .act = SC_ROUND_REPAIRED,
						 .segment = { .first = first, .last = last },
						 .tier = SC_RETAIN_LOCAL,
						 .file = file });
}

void sc_heal_prepare(struct sc_round *r)
{
	struct sc_err ignored; /* opening the log reports what remains */

	if (!heals(r) || r->o->scrub_ms != 0 || r->o->watch)
		return;
	if (sc_settings_recover(r->target->path, &ignored) == 1)
		note_repair(r, SC_LOG_SETTINGS, 0, 0);
	if (sc_log_exists(r->target->path) && !sc_log_is_archive(r->target->path))
		(void)sc_log_rebuild_index(r->target->path, &ignored);
}

/* Unlike sc_round_progress it does not ship, which would use the archive that is being read. */
static bool on_repair_progress(void *arg, uint64_t done, uint64_t total)
{
	const struct sc_round *r = arg;

	r->hooks->progress(r, done, total);
	return !sc_round_stopped(r);
}

static int repair_file(struct sc_round *r, struct sc_archive *archive, uint64_t offset,
		       struct sc_err *err)
{
	const struct sc_seal_options options = { .target = r->o->target,
						 .level = (int)r->o->level,
						 .arg = r,
						 .progress = on_repair_progress };
	struct sc_archive_source other;
	int rc;

	sc_archive_source_init(&other, archive);
	r->target->repairing = true;
	rc = sc_repair_file(r->target->seal, offset, archive ? &other.source : NULL, &options, err);
	r->target->repairing = false;
	sc_archive_source_done(&other);
	return rc;
}

/*
 * Whether the row at OFFSET was given up. Adjacent missing files form one hole until a repair divides
 * it, so this then lowers *NEXT to any later part that was not.
 */
static bool was_given_up(struct sc_log *log, uint64_t offset, uint64_t *next)
{
	struct sc_hole *holes = NULL;
	size_t count = 0;
	bool found = false;

	(void)sc_hole_list(log, &holes, &count, NULL);
	for (const struct sc_hole *h = holes; h < holes + count; h++) {
		if (found && !h->accepted)
			*next = MIN(*next, h->first);
		found |= h->accepted && h->first <= offset && offset < h->next;
	}
	free(holes);
	return found;
}

/* Rows of a hole that have proved to have a copy stay unaccepted, so that damage to that copy is reported. */
static int accept_hole(struct sc_round *r, uint64_t first, uint64_t next, struct sc_err *err)
{
	struct sc_damage *damage = &r->target->damage;

	if (sc_damage_tolerates(damage, SC_RETAIN_LOCAL, first, next))
		return 0;
	r->gave_up_file = true;
	return sc_ranges_add(&damage->accepted, first, next, err);
}

/*
 * The file at OFFSET, which ends before *END, is damaged as WHY says. 1 if it was repaired. It lowers
 * *END if the rest has to be examined separately.
 */
static int repair(struct sc_round *r, uint64_t offset, uint64_t *end, const struct sc_err *why,
		  struct sc_err *err)
{
	struct sc_damage *damage = &r->target->damage;
	uint64_t next = *end;
	uint64_t first = why->first ? why->first : offset;
	uint64_t last = why->first ? why->last : next - 1;
	struct sc_log_state state;
	struct sc_archiver *archiver = NULL;
	struct sc_err failure;
	int rc;

	/* The archive step reports a failure to open it. */
	(void)sc_round_open_archive(r, &archiver, &failure);
	rc = repair_file(r, sc_archive_of(archiver), offset, &failure);
	if (rc == 1 && (rc = sc_log_state(r->target->log, &state, &failure)) == 0) {
		next = state.sealed_next; /* the journal after the hole was repaired too */
		last = next - 1;
	}
	if (rc == 0 && !sc_round_stopped(r)) {
		note_repair(r, NULL, first, last);
		rc = sc_damage_note_intact(damage, SC_RETAIN_LOCAL, first, next, err);
		return rc < 0 ? rc : 1;
	}
	if (sc_damage_is_accepted(damage, first, next))
		return 0;
	/* If the archive lacks given-up rows too, only scrubbing retries. */
	if (was_given_up(r->target->log, first, end))
		return rc == SC_E_DATA && !r->archive_err.code ? accept_hole(r, first, *end, err)
							       : 0;
	if (sc_damage_tolerates(damage, SC_RETAIN_LOCAL, first, next))
		return 0;
	if (sc_ranges_add(&damage->found[SC_RETAIN_LOCAL], first, next, err) < 0)
		return SC_E_NOMEM;
	/* The archive may have had the first of the unreadable rows. */
	if (rc == SC_E_DATA && !r->unrepaired.code)
		r->unrepaired = failure.first == why->first && failure.last == why->last ? *why
											 : failure;
	if (rc == 0 || rc == SC_E_DATA)
		return 0;
	*err = failure;
	return rc;
}

/* A repair of ROWS that fails may still have filled parts of a hole, or sealed the rest of a journal. */
static int note_partial_repair(struct sc_round *r, struct sc_offsets rows, bool is_hole,
			       struct sc_err *err)
{
	struct sc_damage *damage = &r->target->damage;
	uint64_t next, bytes;
	int rc = 0;

	for (uint64_t at = rows.first; rc == 0 && at && at < rows.next; at = next) {
		struct sc_err ignored;

		next = UINT64_MAX;
		if (sc_repair_verify(r->target->log, at, &next, &bytes, &ignored) != 1 ||
		    next > rows.next)
			continue;
		if (is_hole)
			note_repair(r, NULL, at, next - 1);
		rc = sc_damage_note_intact(damage, SC_RETAIN_LOCAL, at, next, err);
		if (rc == 0 && is_hole)
			rc = sc_ranges_remove(&damage->found[SC_RETAIN_LOCAL], at, next, err);
	}
	return rc;
}

/* A missing file forms one hole with its neighbours. Once it is back, those that were given up are so again. */
static int forget_given_up(struct sc_round *r, struct sc_offsets rows, struct sc_err *err)
{
	struct sc_ranges *found = &r->target->damage.found[SC_RETAIN_LOCAL];
	struct sc_hole *holes = NULL;
	size_t count = 0;
	int rc = 0;

	if (sc_ranges_overlap(found, rows.first, rows.next))
		rc = sc_hole_list(r->target->log, &holes, &count, err);
	for (size_t i = 0; rc == 0 && i < count; i++)
		if (holes[i].accepted && holes[i].first >= rows.first && holes[i].next <= rows.next)
			rc = sc_ranges_remove(found, holes[i].first, holes[i].next, err);
	free(holes);
	return rc;
}

static bool is_repair_listed(const struct sc_round *r, uint64_t offset)
{
	for (const struct sc_round_step *d = r->done; d < r->done + r->count; d++)
		if (d->act == SC_ROUND_REPAIRED && d->segment.first <= offset &&
		    offset <= d->segment.last)
			return true;
	return false;
}

/* A dry run expects the archive's copy of these damaged ROWS to be intact. */
static int foresee_repair(struct sc_round *r, struct sc_offsets rows, struct sc_err *err)
{
	struct sc_damage *damage = &r->target->damage;
	struct sc_archive_state state = { .last_offset = 0 };
	struct sc_archiver *archiver = NULL;
	struct sc_err ignored; /* the archive step reports it */

	if (is_repair_listed(r, rows.first) ||
	    sc_damage_tolerates(damage, SC_RETAIN_LOCAL, rows.first, rows.next))
		return 0;
	if (sc_round_open_archive(r, &archiver, &ignored) == 0 && archiver)
		state = sc_archive_state(sc_archive_of(archiver));
	if (rows.first < state.first_offset || rows.next - 1 > state.last_offset)
		return sc_ranges_add(&damage->found[SC_RETAIN_LOCAL], rows.first, rows.next, err);
	note_repair(r, NULL, rows.first, rows.next - 1);
	return 0;
}

/* Verifies the local file at OFFSET, and repairs it. 1 if it was repaired. */
static int heal_file(struct sc_round *r, uint64_t offset, uint64_t *ret_next, uint64_t *ret_bytes,
		     struct sc_err *err)
{
	const struct sc_ranges *known = &r->target->damage.found[SC_RETAIN_LOCAL];
	struct sc_err why;
	int rc;

	*ret_next = UINT64_MAX;
	*ret_bytes = 0;
	rc = sc_repair_verify(r->target->log, offset, ret_next, ret_bytes, &why);
	if (rc == SC_E_DATA && sc_ranges_overlap(known, *ret_next - 1, *ret_next))
		return 0;
	if (rc == SC_E_DATA && r->o->dry_run)
		return why.first ? foresee_repair(r, (struct sc_offsets){ why.first, why.last + 1 },
						  err)
				 : 0;
	if (rc == SC_E_DATA) {
		const bool is_hole = *ret_bytes == 0;
		const struct sc_offsets rows = { why.first, is_hole ? why.last + 1 : *ret_next };

		rc = repair(r, offset, ret_next, &why, err);
		if (rc == 0)
			rc = note_partial_repair(r, rows, is_hole, err);
		return rc == 0 && is_hole ? forget_given_up(r, rows, err) : rc;
	}
	if (rc < 0)
		*err = why;
	if (rc != 1)
		return rc;
	offset = MAX(offset, sc_settings_of(r->target->log)->floor.offset);
	return sc_damage_note_intact(&r->target->damage, SC_RETAIN_LOCAL, offset, *ret_next, err);
}

bool sc_heal_suspect(struct sc_round *r, const struct sc_err *err)
{
	return heals(r) && sc_damage_caused(err) && err->first &&
	       sc_ranges_add(&r->suspects, err->first, err->last + 1, NULL) == 0;
}

int sc_heal_suspects(struct sc_round *r, struct sc_err *err)
{
	struct sc_ranges *suspects = &r->suspects;
	bool repaired = false;
	uint64_t next, bytes;
	int rc = 0;

	while (rc >= 0 && suspects->count && !sc_round_stopped(r)) {
		rc = heal_file(r, suspects->items[0].first, &next, &bytes, err);
		repaired |= rc == 1;
		if (rc >= 0)
			sc_ranges_clip(suspects, next, UINT64_MAX);
	}
	return rc < 0 ? rc : repaired;
}

/* The archive may have the rows that reindex has given up, but is not opened for those alone. */
static int suspect_holes(struct sc_round *r, struct sc_err *err)
{
	struct sc_hole *holes = NULL;
	size_t count = 0;
	int rc = sc_hole_list(r->target->log, &holes, &count, err);

	for (const struct sc_hole *h = holes; rc == 0 && h < holes + count; h++)
		if (!sc_damage_is_accepted(&r->target->damage, h->first, h->next) &&
		    (!h->accepted || sc_round_wants_archive(r)))
			rc = sc_ranges_add(&r->suspects, h->first, h->next, err);
	free(holes);
	return rc;
}

/* Long enough for a job that runs rarely, but short enough not to hold up the next one. */
static int64_t budget_us(const struct sc_round *r, const struct sc_scrub *scrub)
{
	if (r->o->watch)
		return WATCH_BUDGET_US;
	return MAX(RUN_BUDGET_US, MIN(scrub->elapsed_us, scrub->period_us) / BUDGET_SHARE);
}

/* The share of a tier that is due. ARCHIVE is NULL for the local one. */
static int scrub_tier(struct sc_round *r, struct sc_archive *archive, uint64_t next, uint64_t bytes,
		      struct sc_err *err)
{
	struct sc_scrub scrub = { .log = r->target->log,
				  .tier = archive ? SC_RETAIN_ARCHIVE : SC_RETAIN_LOCAL,
				  .period_us = MIN(r->o->scrub_ms, INT64_MAX / 1000) * 1000,
				  .now_us = r->now_us,
				  .next = next,
				  .bytes = bytes };
	struct sc_offsets *scrubbed = &r->scrubbed[scrub.tier];
	int64_t begun_us = sc_mono_us();
	uint64_t at, done = 0;
	int rc = 0;

	sc_scrub_begin(&scrub);
	while (rc >= 0 && (!scrub.period_us || sc_mono_us() - begun_us < budget_us(r, &scrub)) &&
	       sc_round_progress(r, done, scrub.bytes) && (at = sc_scrub_due(&scrub))) {
		rc = archive ? sc_archive_verify_at(archive, at, UINT64_MAX, &r->target->damage,
						    &next, &bytes, err)
			     : heal_file(r, at, &next, &bytes, err);
		if (rc < 0)
			break;
		sc_scrub_advance(&scrub, next, bytes);
		*scrubbed = (struct sc_offsets){ scrubbed->first ? scrubbed->first : at,
						 scrub.passed ? UINT64_MAX : next };
		done += bytes;
	}
	if (archive && rc >= 0) /* this shows which objects are missing */
		rc = sc_archive_relist(archive, err);
	if (sc_round_record_damage(r, archive)) /* otherwise the next round must find it again */
		sc_scrub_end(&scrub);
	return MIN(rc, 0);
}

static int scrub_log(struct sc_round *r, struct sc_err *err)
{
	struct sc_log_state state;
	struct sc_log_usage usage = { .journal_bytes = 0 };
	int rc = sc_log_state(r->target->log, &state, err);

	if (rc == 0)
		rc = sc_log_usage(r->target->log, &usage, err);
	/* An active journal without rows is at the next offset. */
	return rc < 0 ? rc
		      : scrub_tier(r, NULL, state.next_offset + 1,
				   usage.journal_bytes + usage.segment_bytes, err);
}

/* The recorded damage of the log becomes suspect again. */
static int read_record(struct sc_round *r, struct sc_err *err)
{
	struct sc_round_target *t = r->target;
	struct sc_damage *damage = &t->damage;
	int rc = sc_damage_read(t->log, damage, err);
	bool has_hint = damage->hints[SC_RETAIN_LOCAL].first ||
			damage->hints[SC_RETAIN_ARCHIVE].first;

	r->doubts = has_hint || !t->doubted_us || sc_mono_us() - t->doubted_us > DOUBT_US;
	if (rc < 0 || !r->doubts)
		return rc;
	t->doubted_us = sc_mono_us();
	r->suspects = damage->found[SC_RETAIN_LOCAL];
	damage->found[SC_RETAIN_LOCAL] = (struct sc_ranges){ .items = NULL };
	return suspect_holes(r, err);
}

/* Moves what is found in TIER to the accepted damage. */
static int accept(struct sc_round *r, int tier, struct sc_err *err)
{
	struct sc_damage *damage = &r->target->damage;
	struct sc_ranges *found = &damage->found[tier];
	int rc = sc_ranges_add_all(&damage->accepted, found, err);

	for (size_t i = 0; rc == 0 && i < found->count; i++)
		sc_round_note(r, (struct sc_round_step){
					 .act = SC_ROUND_LOST,
					 .partly = true,
					 .segment = { .first = found->items[i].first,
						      .last = found->items[i].next - 1 } });
	if (rc == 0)
		found->count = 0;
	return rc;
}

/* A segment is repaired whole or not at all. Once reindex has made it a hole, a part of it can be. */
static int fill_holes(struct sc_round *r, struct sc_err *err)
{
	struct sc_hole *holes = NULL;
	size_t count = 0;
	uint64_t next, bytes;
	int rc = sc_hole_list(r->target->log, &holes, &count, err);

	for (size_t i = 0; rc >= 0 && i < count; i++)
		rc = heal_file(r, holes[i].first, &next, &bytes, err);
	free(holes);
	return MIN(rc, 0);
}

/* Rows are given up only if the archive was asked for them. */
static int accept_local(struct sc_round *r, struct sc_err *err)
{
	int rc;

	if (!r->target->damage.found[SC_RETAIN_LOCAL].count || r->archive_err.code)
		return 0;
	if (r->o->dry_run)
		return accept(r, SC_RETAIN_LOCAL, err);
	r->gave_up_file = true;
	rc = sc_log_reindex(r->target->path, err); /* so that sealing and retention pass them */
	if (rc >= 0)
		rc = accept(r, SC_RETAIN_LOCAL, err);
	return rc < 0 || r->no_archive ? rc : fill_holes(r, err);
}

int sc_heal_log(struct sc_round *r, struct sc_err *err)
{
	struct sc_err damaged;
	int rc;

	if (r->local)
		return 0;
	rc = read_record(r, err);
	if (rc == 0 && r->o->dry_run)
		rc = sc_settings_audit(r->target->log, &damaged) < 0;
	else if (rc == 0)
		rc = sc_settings_repair(r->target->log, err);
	if (rc == 1)
		note_repair(r, SC_LOG_SETTINGS " or its copy", 0, 0);
	if (rc >= 0)
		rc = sc_heal_suspects(r, err);
	if (rc >= 0 && r->o->scrub_ms >= 0)
		rc = scrub_log(r, err);
	if (rc >= 0 && sc_round_accepts_loss(r) && !sc_round_stopped(r))
		rc = accept_local(r, err);
	return MIN(rc, 0);
}

/* Whether reading it costs no money. */
static bool is_free(const struct sc_archive *archive)
{
	return sc_store_is_directory(sc_archive_state(archive).url);
}

/* A local file is given up whole. Its rows that have an intact object must not stay accepted. */
static int find_copies(struct sc_round *r, struct sc_archive *archive, struct sc_err *err)
{
	struct sc_damage *damage = &r->target->damage;
	uint64_t at = sc_settings_of(r->target->log)->floor.offset, bytes;
	const struct sc_offsets *rows;
	int rc = 0;

	while (rc == 0 && sc_round_progress(r, 0, 0) &&
	       (rows = sc_ranges_find(&damage->accepted, at))) {
		const uint64_t end = rows->next; /* an intact object changes the set */

		rc = sc_archive_verify_at(archive, MAX(at, rows->first), end, damage, &at, &bytes,
					  err);
		at = MIN(at, end);
	}
	return rc;
}

int sc_heal_scrub_archive(struct sc_round *r, struct sc_archive *archive,
			  const struct sc_archive_options *options, struct sc_err *err)
{
	struct sc_archive_state state;
	bool scrubs;
	int rc = 0;

	if (r->local)
		return 0;
	state = sc_archive_state(archive);
	/* The owner scrubs for all copies of the log. */
	scrubs = r->o->scrub_ms == 0 ||
		 (r->o->scrub_ms > 0 && !r->shared && (is_free(archive) || r->o->scrub_given));
	if (r->doubts || r->shared)
		rc = sc_archive_doubt(archive, &r->target->damage.found[SC_RETAIN_ARCHIVE], err);
	if (rc == 0 && r->o->scrub_ms != 0)
		rc = sc_archive_verify_suspects(archive, options, err);
	if (rc == 0 && r->o->scrub_ms != 0 && r->gave_up_file)
		rc = find_copies(r, archive, err);
	if (rc == 0 && scrubs)
		rc = scrub_tier(r, archive, state.next_offset,
				state.file_bytes + state.shipped_bytes, err);
	if (rc >= 0)
		rc = sc_archive_relist(archive, err);
	return MIN(rc, 0);
}

/* A watcher that has done nothing has no reason to look again. */
static bool may_have_news(const struct sc_round *r)
{
	return heals(r) && !sc_round_stopped(r) && (r->doubts || r->count);
}

int sc_heal_record_losses(struct sc_round *r, struct sc_archive *archive, struct sc_err *err)
{
	const bool accepts = sc_round_accepts_loss(r);
	bool has_dropped = false;
	int rc;

	if (!may_have_news(r))
		return 0;
	for (size_t i = 0; i < r->count; i++) {
		has_dropped |= r->done[i].act == SC_ROUND_SKIPPED;
		/* A backup or trial copy has recorded none of its trims as a loss. */
		has_dropped |= r->done[i].act == SC_ROUND_TAKEN_OVER &&
			       !sc_log_store(r->target->log);
	}
	rc = sc_archive_losses_record(archive, &r->target->damage.rest[SC_RETAIN_LOCAL],
				      accepts ? SC_LOSS_ACCEPTED : SC_LOSS_FOUND, err);
	if (rc == 0 && accepts)
		rc = sc_archive_losses_survey(archive, SC_LOSS_ACCEPTED, err);
	else if (rc == 0 && has_dropped && !r->lacked_record)
		rc = sc_archive_losses_survey(archive, SC_LOSS_DROPPED, err);
	else if (rc == 0 && (has_dropped || r->o->scrub_ms == 0))
		rc = sc_archive_losses_survey(archive, SC_LOSS_UNEXPLAINED, err);
	return rc < 0 ? rc : sc_archive_losses_update(r->target->log, &r->target->damage, err);
}

static int repair_table_record(struct sc_round *r, struct sc_archive *archive, struct sc_err *err)
{
	int rc = sc_upkeep_fetch_record(r->target->log, archive, err);

	if (rc == 1)
		note_repair(r, SC_TABLES_RECORD, 0, 0);
	return MIN(rc, 0);
}

/* A log that does not own its archive makes no survey of it, but must be able to accept these too. */
static int accept_unexplained(const struct sc_log *log, struct sc_err *err)
{
	struct sc_losses losses = { .latest_us = 0 };
	const struct sc_ranges *holes = &losses.rows[SC_LOSS_UNEXPLAINED];
	int rc = sc_losses_read(log, &losses, err);

	for (size_t i = 0; rc == 0 && i < holes->count; i++)
		rc = sc_losses_record(log, holes->items[i], SC_LOSS_ACCEPTED, err);
	sc_losses_done(&losses);
	return rc;
}

/* Brings the log's own records up to date with the archive. */
static int update_records(struct sc_round *r, struct sc_archive *archive, struct sc_err *err)
{
	struct sc_damage *damage = &r->target->damage;
	int rc = 0;

	if (r->shared && (r->o->scrub_ms == 0 || damage->found[SC_RETAIN_ARCHIVE].count))
		rc = sc_archive_losses_learn(archive, err);
	if (rc >= 0 && sc_round_accepts_loss(r))
		rc = accept_unexplained(r->target->log, err);
	if (rc >= 0 && r->o->scrub_ms == 0)
		rc = repair_table_record(r, archive, err);
	if (rc >= 0 && may_have_news(r))
		rc = sc_archive_losses_revisit(archive, damage, err);
	return rc;
}

int sc_heal_settle_archive(struct sc_round *r, struct sc_archiver *archiver,
			   const struct sc_archive_options *options, struct sc_err *err)
{
	struct sc_damage *damage = &r->target->damage;
	struct sc_ranges *found = &damage->found[SC_RETAIN_ARCHIVE];
	bool begins_pass = r->scrubbed[SC_RETAIN_ARCHIVE].first == 1;
	int rc = 0;

	if (r->local || sc_round_stopped(r) || (r->o->dry_run && r->shared))
		return 0;
	if (!r->shared && (is_free(sc_archive_of(archiver)) || r->o->check_archive || begins_pass))
		rc = sc_archive_verify_settings(archiver, err);
	if (r->o->dry_run) /* the archive may not exist yet */
		rc = 0;
	else if (rc >= 0)
		rc = update_records(r, sc_archive_of(archiver), err);
	if (rc < 0)
		return rc;
	found->count = 0;
	rc = sc_archive_settle_damage(archiver, options, damage, err);
	if (rc < 0 || !found->count || !sc_round_accepts_loss(r))
		return rc;
	rc = accept(r, SC_RETAIN_ARCHIVE, err);
	return rc < 0 ? rc : sc_archive_settle_damage(archiver, options, damage, err);
}

/* The start of the advice for these unreadable rows. */
static const char *other_copies(const struct sc_round *r, uint64_t first, uint64_t last)
{
	if (sc_log_store(r->target->log))
		return "if the store or another replica has them, move this replica away and "
		       "replicate again; otherwise ";
	if (sc_upkeep_has_rows(r->target->log,
			       r->uploaded ? sc_archive_of(r->target->archiver) : NULL, first,
			       last))
		return "the table still has them as Parquet, which replays cannot use; ";
	return "no other copy was found; ";
}

static void describe(struct sc_round *r, int tier, struct sc_offsets rows, struct sc_err *err)
{
	if (tier == SC_RETAIN_LOCAL && r->unrepaired.code && r->unrepaired.last >= rows.first) {
		*err = r->unrepaired;
		if (sc_err_has_cause(err, SC_CAUSE_DIVERGED))
			return; /* no row is unreadable, and it has its own advice */
	} else {
		sc_err_set(err, SC_E_DATA, "cannot repair", "%s with %s is damaged",
			   tier == SC_RETAIN_LOCAL ? "the local file" : "the archived object",
			   SC_NUMBERED("offset", rows.first, rows.next - 1));
		sc_log_err(r->target->log, err);
		sc_err_range(err, rows.first, rows.next - 1);
	}
	if (tier == SC_RETAIN_ARCHIVE && r->shared)
		sc_err_next(err,
			    "run sc-seal --scrub 0 on the archive's owner, on %s; if only this "
			    "copy has the rows, run sc-seal here with --archive and --take-over; "
			    "if the owner has accepted their loss, run: " SC_CMD
			    "sc-seal %s --accept-loss" SC_CMD_END,
			    r->view.host, SC_WORD(r->target->path));
	else
		sc_err_next(err,
			    "%sput back an intact file, or give its unreadable "
			    "rows up with: " SC_CMD "sc-seal %s --accept-loss" SC_CMD_END,
			    other_copies(r, err->first, err->last), SC_WORD(r->target->path));
	if (!err->cause)
		sc_err_cause(err, SC_CAUSE_DAMAGED);
}

/* The offset below which the round has removed local rows. */
static uint64_t removed_next(const struct sc_round *r)
{
	uint64_t next = 0;

	for (size_t i = 0; i < r->count; i++)
		if (r->done[i].act == SC_SEAL_REMOVED)
			next = r->done[i].segment.last + 1;
	return next;
}

/* A dry run only warns of the damage that would fail the real one. */
static void foresee_damage(struct sc_round *r)
{
	const struct sc_ranges *found = r->target->damage.found;
	const struct sc_offsets *local = sc_ranges_find(&found[SC_RETAIN_LOCAL], removed_next(r));
	struct sc_err warning;

	if (r->loss.code || r->archive_failed || sc_round_stopped(r))
		return;
	if (local)
		describe(r, SC_RETAIN_LOCAL, *local, &warning);
	else if (found[SC_RETAIN_ARCHIVE].count && r->uploaded)
		describe(r, SC_RETAIN_ARCHIVE, found[SC_RETAIN_ARCHIVE].items[0], &warning);
	else
		return;
	r->foresees_damage = true;
	if (r->o->store.warn)
		r->o->store.warn(&warning);
}

int sc_heal_finish(struct sc_round *r, struct sc_err *err)
{
	struct sc_damage *damage = &r->target->damage;
	struct sc_ranges *local = &damage->found[SC_RETAIN_LOCAL];
	struct sc_ranges *archived = &damage->found[SC_RETAIN_ARCHIVE];
	struct sc_log_state state;
	int rc;

	if (r->o->dry_run)
		foresee_damage(r);
	if (!heals(r))
		return 0;
	rc = sc_log_state(r->target->log, &state, err);
	if (rc == 0)
		rc = sc_ranges_add_all(local, &r->suspects,
				       err); /* the round did not get to them */
	if (rc < 0)
		return rc;
	sc_ranges_clip(local, state.floor, state.next_offset);
	if (r->no_archive)
		archived->count = 0;
	r->target->loss_accepted |= r->uploaded || r->no_archive || r->shared;
	if (local->count && !r->suspects.count)
		describe(r, SC_RETAIN_LOCAL, local->items[0], &r->loss);
	else if (archived->count && (r->uploaded || r->shared) && !sc_round_stopped(r))
		describe(r, SC_RETAIN_ARCHIVE, archived->items[0], &r->loss);
	rc = sc_damage_write(r->target->log, damage, err);
	/* An owner has done this before it archived the record. After a failure, a copy may yet exist. */
	if (rc == 0 && may_have_news(r) && (r->no_archive || !sc_round_wants_archive(r)))
		rc = sc_archive_losses_update(r->target->log, damage, err);
	return rc;
}
