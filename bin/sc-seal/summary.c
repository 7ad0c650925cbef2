/* summary.c: one line for a person at a terminal, with all that a round has done to a log. */
#include <inttypes.h>
#include <sys/param.h>
#include <unistd.h>

#include "archive/side/refused.h"
#include "base/plural.h"
#include "cli/say.h"
#include "sc-seal.h"

#define LINE_BYTES 2048

static void begin_clause(struct sc_bytes *line, const char *words)
{
	sc_bytes_putf(line, "%s%s", line->len ? "; " : "", words);
}

/* Adds VERB and the span of the steps of one kind, if there is any. */
static bool put_rows(struct sc_bytes *line, const struct sc_round *r, int act, const char *verb)
{
	uint64_t first = UINT64_MAX, last = 0;

	for (size_t i = 0; i < r->count; i++) {
		if (r->done[i].act != act)
			continue;
		first = MIN(first, r->done[i].segment.first);
		last = MAX(last, r->done[i].segment.last);
	}
	if (!last)
		return false;
	begin_clause(line, verb);
	sc_bytes_putf(line, " %s", SC_NUMBERED("row", first, last));
	return true;
}

/* The local limits that have deleted a segment. */
static struct sc_keep limits_reached(const struct sc_round *r)
{
	const struct sc_keep *all = &r->limits.keep[SC_RETAIN_LOCAL];
	struct sc_keep reached = { 0 };

	for (size_t i = 0; i < r->count; i++) {
		if (r->done[i].act != SC_SEAL_REMOVED)
			continue;
		if (!strcmp(r->done[i].why, "age"))
			reached.age_us = all->age_us;
		else if (!strcmp(r->done[i].why, "size"))
			reached.bytes = all->bytes;
		else
			reached.rows = all->rows;
	}
	return sc_keep_has_limit(&reached) ? reached : *all;
}

/* Adds a clause for each run of removed segments that were, or were not, last copies. */
static bool put_removed(struct sc_bytes *line, const struct sc_round *r)
{
	const struct sc_round_step *first = NULL;
	size_t clause_at = 0;

	for (size_t i = 0; i < r->count; i++) {
		const struct sc_round_step *step = &r->done[i];

		if (step->act != SC_SEAL_REMOVED)
			continue;
		if (!first || first->last_copy != step->last_copy) {
			first = step;
			begin_clause(line, step->last_copy ? "deleted the only copy of "
							   : "deleted the local copy of ");
			clause_at = line->len;
		}
		line->len = clause_at; /* the longer range replaces the previous one */
		sc_bytes_puts(line, SC_NUMBERED("row", first->segment.first, step->segment.last));
	}
	return first != NULL;
}

static void put_deleted(struct sc_bytes *line, const struct sc_round *r)
{
	const struct sc_retention_tier *tiers = sc_settings_of(r->target->log)->retention.tiers;
	const struct sc_keep reached = limits_reached(r);

	if (put_rows(line, r, SC_ROUND_EXPIRED, "deleted the archived copy of"))
		sc_bytes_putf(line, " (%s%s)", tiers[SC_RETAIN_ARCHIVE].recorded ? "recorded " : "",
			      SC_KEEP_TEXT(&r->limits.keep[SC_RETAIN_ARCHIVE], SC_RETAIN_ARCHIVE));
	if (put_removed(line, r))
		sc_bytes_putf(line, " (%s%s)", tiers[SC_RETAIN_LOCAL].recorded ? "recorded " : "",
			      SC_KEEP_TEXT(&reached, SC_RETAIN_LOCAL));
}

static void put_routine(struct sc_bytes *line, const struct sc_round *r,
			const struct sc_round_ships *ships)
{
	put_rows(line, r, SC_SEAL_COMPACTED, "compacted");
	put_rows(line, r, SC_SEAL_SEALED, "sealed");
	put_rows(line, r, SC_ROUND_UPLOADED, "uploaded");
	if (ships->objects) {
		begin_clause(line, "shipped ");
		sc_bytes_puts(line, SC_NUMBERED("row", ships->first, ships->last));
	}
	if (r->sides.done[SC_SIDES_OUTAGES])
		begin_clause(line, "uploaded the record of outages");
	if (r->sides.done[SC_SIDES_REFUSED])
		begin_clause(line, "uploaded set-aside messages");
	if (r->sides.done[SC_SIDES_REFUSED_DELETED])
		begin_clause(line, "deleted set-aside messages from the archive");
	if (sc_schedule_entry_of(r)->table_changed)
		begin_clause(line, "changed the table");
}

void summary_print(const struct sc_round *r, const struct sc_round_ships *ships, bool ok)
{
	char text[LINE_BYTES];
	struct sc_bytes line = sc_bytes_fixed(text, sizeof(text));

	if (r->o->dry_run || !r->target->log || !isatty(STDERR_FILENO))
		return;
	if (!r->o->watch)
		put_routine(&line, r, ships);
	put_deleted(&line, r);
	if (!line.len && ok && !r->o->watch)
		begin_clause(&line, "nothing was sealed, uploaded or deleted");
	if (line.len)
		sc_say(SC_NOTICE, "log '%s': %.*s", r->target->path, (int)line.len, text);
}
