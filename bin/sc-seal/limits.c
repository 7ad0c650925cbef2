/* limits.c: warnings about limits of the command line that a log overrides. */
#include <unistd.h>

#include "cli/say.h"
#include "health/space.h"
#include "sc-seal.h"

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

/* The advice repeats the limits as they were typed, so that 6mo does not become 186d. */
static void warn_of_ignored(const struct sc_round *r, int tier)
{
	const struct work *w = r->arg;
	const struct sc_opt_list *typed = w->typed[tier];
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

void limits_review(const struct sc_round *r)
{
	limits_report_ignored(r,
			      is_overridden(r, SC_RETAIN_LOCAL) && is_nearly_full(r->target->path));
}
