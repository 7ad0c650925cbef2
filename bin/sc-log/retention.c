/* retention.c: the --keep options of create and migrate, and the limits that a log records as text. */
#include <inttypes.h>
#include <sys/param.h>
#include <unistd.h>

#include "archive/compare/holdings.h"
#include "base/parse.h"
#include "base/sys.h"
#include "cli/stop.h"
#include "log/seal/doubt.h"
#include "sc-log.h"

/* ROWS is the value of --keep-rows, or NULL. */
static int parse_tier(const struct sc_opt_list *list, const char *rows, const char *flag,
		      struct sc_retention_tier *tier, struct sc_err *err)
{
	size_t count = list->count + (rows != NULL);

	for (size_t i = 0; i < count; i++) {
		const char *word = i < list->count ? list->items[i] : rows;

		tier->removed = !strcmp(word, "default");
		tier->recorded = !tier->removed;
		if (!tier->removed && strcmp(word, "forever") != 0)
			continue;
		if (count == 1)
			return 0;
		sc_err_set(err, SC_E_USAGE, "cannot record retention",
			   "'%s' excludes other limits for the same rows", word);
		return sc_err_next(err, "specify either %s %s or the limits", flag, word);
	}
	if (rows && (!sc_u64_parse(sc_span_str(rows), &tier->keep.rows) || !tier->keep.rows))
		return sc_opt_clash(err, "cannot use --keep-rows", "it is not a number above 0",
				    "specify a number of rows, forever or default");
	if (sc_keep_parse(list, flag, &tier->keep, err) < 0)
		return sc_err_next(
			err, "specify an age such as 7d or 6mo, a size such as 10G, forever or "
			     "default; repeat the option for an age and a size");
	return 0;
}

int retention_parse(const struct retention_opts *o, struct sc_retention *retention,
		    struct sc_err *err)
{
	int rc = parse_tier(&o->local, o->rows, "--keep-local", &retention->tiers[SC_RETAIN_LOCAL],
			    err);

	return rc < 0 ? rc
		      : parse_tier(&o->archive, NULL, "--keep-archive",
				   &retention->tiers[SC_RETAIN_ARCHIVE], err);
}

void retention_words(const struct sc_retention *retention, size_t tier,
		     char ret_text[RETENTION_WORDS_SIZE])
{
	const struct sc_keep *keep = &retention->tiers[tier].keep;
	struct sc_bytes text = sc_bytes_fixed(ret_text, RETENTION_WORDS_SIZE);
	const char *verb = "expire";
	char words[SC_WORDS_SIZE];

	sc_bytes_puts(&text, tier == SC_RETAIN_LOCAL ? "local rows" : "archived rows");
	if (keep->age_us) {
		sc_age_words(keep->age_us / 1000, words);
		sc_bytes_putf(&text, " %s after %s", verb, words);
		verb = "or";
	}
	if (keep->bytes) {
		sc_size_words(keep->bytes, words);
		sc_bytes_putf(&text, " %s beyond a total size of %s", verb, words);
		verb = "or";
	}
	if (keep->rows)
		sc_bytes_putf(&text, " %s beyond the last %" PRIu64, verb, keep->rows);
	if (!retention->tiers[tier].recorded)
		sc_bytes_puts(&text, " follow the options of sc-seal");
	else if (!keep->age_us && !keep->bytes && !keep->rows)
		sc_bytes_puts(&text, " are kept forever");
	sc_bytes_putc(&text, 0);
}

void retention_confirm(const struct sc_retention *change)
{
	char words[RETENTION_WORDS_SIZE];

	for (size_t i = 0; i < SC_RETAIN_TIERS; i++) {
		retention_words(change, i, words);
		if (change->tiers[i].keep.age_us || change->tiers[i].keep.bytes)
			sc_say(SC_NOTICE, "%s", words);
	}
}

/* Whether the log still has rows that its archive has expired, or never had. */
static bool outlasts_archive(const struct sc_log *log, const struct sc_log_state *state)
{
	struct sc_archive_record record = { .epoch = 0 };
	const bool outlasts = sc_archive_record_read(log, &record, NULL) == 0 &&
			      state->first_offset < MAX(record.start, record.expiring);

	sc_archive_record_done(&record);
	return outlasts;
}

enum risk { RISK_NONE, RISK_LAST_COPIES, RISK_OLD_LAST_COPIES };

/* What KEEP may delete. The archive is not opened, so the rows that only it has count as old. */
static enum risk assess(struct sc_log *log, int tier, const struct sc_keep *keep)
{
	const bool is_local = tier == SC_RETAIN_LOCAL;
	struct sc_archive_status archive = { .has_archive = false };
	struct sc_log_state state;

	if (!log || sc_log_state(log, &state, NULL) < 0)
		return RISK_LAST_COPIES;
	(void)sc_archive_status(log, &archive, NULL);
	if (is_local && archive.has_archive && !(state.rows && outlasts_archive(log, &state)))
		return RISK_NONE;
	if (!is_local && !archive.has_archive)
		return RISK_LAST_COPIES;
	if (!keep->age_us && (is_local ? state.bytes : archive.bytes) <= keep->bytes)
		return RISK_LAST_COPIES;
	if (state.rows && state.first_us < sc_wall_us() - SC_DOUBT_AGE_US)
		return RISK_OLD_LAST_COPIES;
	return !is_local && state.rows_before ? RISK_OLD_LAST_COPIES : RISK_LAST_COPIES;
}

bool retention_warn(const struct retention_opts *o, struct sc_log *log, bool dry)
{
	const struct sc_opt_list *lists[SC_RETAIN_TIERS] = { &o->local, &o->archive };

	for (int tier = 0; tier < SC_RETAIN_TIERS; tier++) {
		struct sc_doubt doubt;
		enum risk risk;

		if (!sc_doubt_find(lists[tier], tier, true, &doubt))
			continue;
		risk = assess(log, tier, &doubt.keep);
		if (tier == SC_RETAIN_ARCHIVE || risk == RISK_OLD_LAST_COPIES ||
		    (risk == RISK_LAST_COPIES && isatty(STDERR_FILENO)))
			sc_say_warning(&doubt.warning);
		/* A running sc-seal applies the limit as soon as it is recorded. */
		if (!dry && risk == RISK_OLD_LAST_COPIES)
			sc_doubt_pause(&doubt, tier, sc_log_path(log));
		if (sc_stop_signal())
			return false;
	}
	return true;
}

void retention_print(const struct sc_retention *retention)
{
	for (int tier = 0; tier < SC_RETAIN_TIERS; tier++)
		if (retention->tiers[tier].recorded)
			printf(" %s", SC_KEEP_TEXT(&retention->tiers[tier].keep, tier));
}
