/* limits.c: warnings about limits of the command line that are doubtful, or that a log overrides. */
#include <unistd.h>

#include "cli/say.h"
#include "health/space.h"
#include "sc-seal.h"

static void warn_of_doubt(struct work *w, int tier)
{
	struct limit_guard *guard = &w->guards[tier];

	if (guard->doubt.warning.code && !guard->warned)
		sc_say_warning(&guard->doubt.warning);
	guard->warned = true;
}

void limits_init(struct work *w, const struct sc_opt_list *local, const struct sc_opt_list *archive)
{
	const struct sc_opt_list *lists[SC_RETAIN_TIERS] = { local, archive };

	for (int tier = 0; tier < SC_RETAIN_TIERS; tier++) {
		w->guards[tier].typed = lists[tier];
		if (sc_doubt_find(lists[tier], tier, false, &w->guards[tier].doubt))
			w->schedule.round.doubted[tier] = w->guards[tier].doubt.keep;
	}
	warn_of_doubt(w, SC_RETAIN_ARCHIVE);
}

static bool is_nearly_full(const char *path)
{
	struct statvfs disk;

	return statvfs(path, &disk) == 0 && sc_space_is_low(&disk);
}

static bool is_overridden(const struct sc_round *r, int tier)
{
	const struct sc_keep *given = &r->limits.given[tier];

	return sc_keep_has_limit(given) &&
	       sc_settings_of(r->target->log)->retention.tiers[tier].recorded &&
	       memcmp(given, &r->limits.keep[tier], sizeof(*given)) != 0;
}

/* The advice repeats the limits as they were typed, so that 6min stays confirmed and 6m stays doubted. */
static void warn_of_ignored(const struct sc_round *r, int tier)
{
	const struct work *w = r->arg;
	const struct sc_opt_list *typed = w->guards[tier].typed;
	const struct sc_keep rows = { .rows = r->limits.given[tier].rows };
	const char *flag = tier == SC_RETAIN_LOCAL ? "--keep-local" : "--keep-archive";
	const char *store = sc_log_store(r->target->log);
	char text[SC_KEEP_TEXT_SIZE];
	struct sc_bytes given = sc_bytes_fixed(text, sizeof(text));

	for (size_t i = 0; i < typed->count; i++)
		sc_bytes_putf(&given, " %s %s", flag, SC_WORD(typed->items[i]));
	if (rows.rows)
		sc_bytes_putf(&given, " %s", SC_KEEP_TEXT(&rows, tier));
	sc_say(SC_WARNING,
	       "log '%s': ignoring%.*s, because the log records %s; to replace that, run: "
	       "sc-log migrate %s%s%s%.*s",
	       r->target->path, (int)given.len, text, SC_KEEP_TEXT(&r->limits.keep[tier], tier),
	       SC_WORD(r->target->path), store ? " --store " : "", store ? SC_WORD(store) : "",
	       (int)given.len, text);
}

void limits_report_ignored(const struct sc_round *r, bool disk_is_full)
{
	const bool is_wanted = disk_is_full || r->o->dry_run || isatty(STDERR_FILENO) ||
			       sc_says(SC_INFO);
	struct log_data *data = sc_schedule_entry_of(r)->data;

	for (int tier = 0; is_wanted && tier < SC_RETAIN_TIERS; tier++) {
		const bool is_ignored = is_overridden(r, tier);

		if (is_ignored && !data->noted_ignored[tier])
			warn_of_ignored(r, tier);
		data->noted_ignored[tier] = is_ignored;
	}
}

static bool may_delete_last_copy(const struct sc_round *r)
{
	struct sc_archive_status archive;

	return r->o->drop_unarchived ||
	       (!r->o->archive && sc_archive_status(r->target->log, &archive, NULL) == 0 &&
		!archive.has_archive);
}

void limits_review(const struct sc_round *r)
{
	struct work *w = r->arg;
	const bool is_ignored = is_overridden(r, SC_RETAIN_LOCAL);

	/* Cron is warned only by limits_pause. */
	if (w->guards[SC_RETAIN_LOCAL].doubt.warning.code && isatty(STDERR_FILENO) && !is_ignored &&
	    may_delete_last_copy(r))
		warn_of_doubt(w, SC_RETAIN_LOCAL);
	limits_report_ignored(r, is_ignored && is_nearly_full(r->target->path));
}

/* The round keeps its turn, so no other log loses rows meanwhile, and one pause serves them all. */
void limits_pause(const struct sc_round *r, int tier)
{
	struct work *w = r->arg;
	struct limit_guard *guard = &w->guards[tier];

	if (guard->paused || is_overridden(r, tier))
		return;
	warn_of_doubt(w, tier);
	guard->paused = true;
	if (!r->o->dry_run)
		sc_doubt_pause(&guard->doubt, tier, r->target->path);
}
