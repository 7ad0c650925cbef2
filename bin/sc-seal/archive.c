/* archive.c: what was sealed goes into the archive; what is not to be kept there goes from it; what
 * is not sealed yet is shipped. */
#include <stdlib.h>

#include "base/clock.h"
#include "cli/say.h"
#include "log/archive/archive_url.h"
#include "sc-seal.h"

static void on_step(void *arg, const struct sc_archive_step *step)
{
	struct sc_sealed segment = { .first = step->first,
				     .last = step->last,
				     .file_bytes = step->file_bytes };
	static const int acts[] = {
		[SC_ARCHIVE_UPLOADED] = ACT_UPLOADED, [SC_ARCHIVE_FOUND] = ACT_FOUND,
		[SC_ARCHIVE_REMOVED] = ACT_EXPIRED,   [SC_ARCHIVE_SHIPPED] = ACT_SHIPPED,
		[SC_ARCHIVE_LOST] = ACT_LOST,         [SC_ARCHIVE_SKIPPED] = ACT_SKIPPED
	};

	struct round *r = arg;

	/* it would have become a part of another one before */
	for (size_t i = 0; r->o->dry_run && step->act != SC_ARCHIVE_REMOVED && i < r->count; i++)
		if (r->done[i].act == SC_SEAL_COMPACTED &&
		    r->done[i].segment.first <= step->first &&
		    step->last <= r->done[i].segment.last)
			return;
	round_note(r, acts[step->act], &segment, 1, NULL);
}

static bool on_progress(void *arg, uint64_t done, uint64_t total)
{
	struct round *r = arg;

	sc_progress_show(r->progress, done, total);
	ship_between(r);
	return !sc_stop_signal();
}

static void warn(const struct sc_err *err)
{
	sc_say_err(SC_WARNING, err);
}

/* What a dry run would have sealed, it would upload; and that would be there when it is looked for
 * what is to go, and what is to be shipped. */
static int foresee(struct round *r, struct sc_err *err)
{
	struct held l = { NULL, 0, 0 };
	size_t count = r->count;
	int rc = round_held(r, &l, err);

	for (size_t i = 0; rc == 0 && i < count; i++) {
		struct sc_sealed segment = r->done[i].segment;

		if (r->done[i].act == SC_SEAL_SEALED ||
		    (r->done[i].act == SC_SEAL_COMPACTED &&
		     !sc_archive_holds(r->target->archive, &segment)))
			round_note(r, ACT_UPLOADED, &segment, 1, NULL);
	}
	for (size_t i = 0; rc == 0 && i < l.count; i++)
		rc = sc_archive_foresee(r->target->archive, &l.items[i], err);
	free(l.items);
	return rc;
}

int archive_open(struct round *r, struct sc_err *err)
{
	static const struct sc_store_settings settings = { .stop = sc_stop_requested,
							   .warn = warn };
	struct target *t = r->target;
	int rc;

	if (t->archive)
		return 0;
	if (!r->o->archive)
		return sc_archive_open_recorded(t->log, &settings, r->o->dry_run, &t->archive, err);
	if (r->o->take_over && !t->seized) {
		t->seizure = (struct sc_archive_seizure){ .dry = r->o->dry_run,
							  .no_jump = r->o->jump_given &&
								     !r->o->jump,
							  .jump = r->o->jump };
		rc = sc_archive_seize(t->log, r->o->archive, &settings, &t->seizure, &t->archive,
				      err);
		t->seized = rc == 0;
		if (rc == 0)
			round_note(r, ACT_TAKEN_OVER, &(struct sc_sealed){ .first = 0 }, 1, NULL);
	} else {
		rc = sc_archive_open_log(t->log, r->o->archive, &settings, r->o->dry_run,
					 &t->archive, err);
	}
	if (rc == 0)
		report_late(r);
	return rc;
}

/* Uploads, then applies --keep-archive. A loss goes to r->loss, so that it holds up nothing. */
static int sync_segments(struct round *r, struct sc_err *err)
{
	struct sc_archive_options options = {
		.arg = r, .step = on_step, .progress = on_progress, .now_us = r->now_us
	};
	struct sc_keep keep = { .age_us = r->keep_archive->age_us,
				.bytes = r->keep_archive->bytes };
	struct target *t = r->target;
	bool accept = r->o->accept_loss && !t->loss_accepted;
	int rc = sc_archive_check(t->archive, r->due_first, r->due_next,
				  r->o->check_archive || accept, &options, err);

	r->checked = rc == 0;
	if (rc == 0)
		rc = sc_archive_push(t->archive, &options, err);
	if (rc == 0 && r->o->dry_run)
		rc = foresee(r, err);
	if (rc < 0 || sc_stop_signal())
		return rc;
	if (accept) {
		rc = sc_archive_report_losses(t->archive, true, &options, err);
		t->loss_accepted = rc == 0;
	} else {
		sc_archive_report_losses(t->archive, false, &options, &r->loss);
	}
	if (rc == 0 && (keep.age_us || keep.bytes))
		rc = sc_archive_keep(t->archive, &keep, &options, err);
	return rc;
}

int archive_run(struct round *r, struct sc_err *err)
{
	const struct opts *o = r->o;
	struct sc_err now;
	int rc;

	if (!o->archive && (!r->due_next || o->drop_unarchived))
		return 0;
	sc_progress_begin(r->progress, "archive");
	rc = archive_open(r, err);
	r->no_archive = rc == 0 && !r->target->archive;
	if (r->target->archive)
		rc = sync_segments(r, err);
	/* Trouble with an old segment must not leave the newest rows without a copy. */
	if (o->ship_given && r->target->archive && !sc_stop_signal()) {
		int shipped = ship_run(r, true, &now);

		r->shipped = shipped == 0;
		rc = keep_first(rc, shipped, err, &now);
	}
	return rc == SC_E_TIMEOUT && sc_stop_signal() ? 0 : rc;
}

static void on_ship(void *arg, const struct sc_archive_step *step)
{
	struct round *r = arg;
	struct ships *ships = &r->target->ships;
	struct done d = { .act = ACT_SHIPPED,
			  .segment = { .first = step->first,
				       .last = step->last,
				       .file_bytes = step->file_bytes } };

	if (r->o->dry_run)
		round_note(r, ACT_SHIPPED, &d.segment, 1, NULL);
	ships->first = ships->objects ? ships->first : d.segment.first;
	ships->last = step->last;
	ships->bytes += step->file_bytes;
	ships->objects++;
	report_say(r, &d);
}

static bool on_ship_progress(void *arg, uint64_t done, uint64_t total)
{
	(void)arg;
	(void)done;
	(void)total;
	return !sc_stop_signal();
}

int ship_run(struct round *r, bool now, struct sc_err *err)
{
	struct sc_archive_options options = { .arg = r,
					      .step = on_ship,
					      .progress = on_ship_progress };
	struct target *t = r->target;
	int64_t now_us = sc_mono_us();

	if (!r->o->ship_given || !t->archive)
		return 0;
	if (!now && now_us - t->shipped_us < r->o->ship_ms * 1000)
		return 0;
	t->shipped_us = now_us;
	return sc_archive_ship(t->archive, &options, err);
}

void ship_between(struct round *r)
{
	bool now = r->unsealed;
	struct sc_err err;
	char line[1200];

	if (!r->o->watch || r->o->dry_run || sc_stop_signal())
		return;
	r->unsealed = false;
	sc_err_clear(&err);
	if (ship_run(r, now, &err) == 0 || sc_stop_signal())
		return;
	sc_err_line(&err, line, sizeof(line));
	sc_say(SC_WARNING, "%s; tried again", line); /* said once a minute at most */
}

/* Judged by the log's record alone, which is good for a warning but not for a deletion. */
static bool record_lacks(struct sc_log *log, const struct sc_sealed *segment)
{
	struct sc_archive_note note = { .url = NULL };
	struct sc_err ignored;
	bool lacks = sc_archive_note_read(log, &note, &ignored) < 0 ||
		     (note.url && segment->last >= note.held_next);

	sc_archive_note_done(&note);
	return lacks;
}

bool archive_lacks(const struct round *r, const struct sc_sealed *segment)
{
	if (r->no_archive)
		return false;
	if (r->o->drop_unarchived && !r->o->archive)
		return record_lacks(r->target->log, segment);
	if (!r->checked || segment->last >= r->due_next)
		return true;
	/* a dry run would have uploaded it before */
	return !r->o->dry_run && !sc_archive_holds(r->target->archive, segment);
}
