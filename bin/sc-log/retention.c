/* retention.c: the --keep options of create and migrate, and the limits that a log records as text. */
#include "base/parse.h"
#include "log/seal/seal.h"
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

static void confirm_tier(const struct sc_keep *keep, const char *rows)
{
	char words[SC_WORDS_SIZE];

	if (keep->age_us) {
		sc_age_words(keep->age_us / 1000, words);
		sc_say(SC_NOTICE, "%s rows expire after %s", rows, words);
	}
	if (keep->bytes) {
		sc_size_words(keep->bytes, words);
		sc_say(SC_NOTICE, "%s rows expire beyond a total size of %s", rows, words);
	}
}

void retention_confirm(const struct retention_opts *o, const struct sc_retention *change)
{
	struct sc_err warning;

	confirm_tier(&change->tiers[SC_RETAIN_LOCAL].keep, "local");
	confirm_tier(&change->tiers[SC_RETAIN_ARCHIVE].keep, "archived");
	if (sc_keep_doubt_archive(&o->archive, true, &warning))
		sc_say_warning(&warning);
}

static void print_limit(const char *flag, enum sc_opt_kind kind, int64_t value)
{
	char text[32];

	sc_opt_value_text(kind, value, text);
	if (value) /* these options require a unit */
		printf(" %s %s%s", flag, text, kind == SC_OPT_SIZE && value % 1024 ? "B" : "");
}

void retention_print(const struct sc_retention *retention)
{
	static const char *const flags[SC_RETAIN_TIERS] = { "--keep-local", "--keep-archive" };

	for (size_t i = 0; i < SC_RETAIN_TIERS; i++) {
		const struct sc_keep *keep = &retention->tiers[i].keep;

		if (retention->tiers[i].recorded && !keep->age_us && !keep->bytes && !keep->rows)
			printf(" %s forever", flags[i]);
		print_limit(flags[i], SC_OPT_DURATION, keep->age_us / 1000);
		print_limit(flags[i], SC_OPT_SIZE, (int64_t)keep->bytes);
		print_limit("--keep-rows", SC_OPT_NUMBER, (int64_t)keep->rows);
	}
}
