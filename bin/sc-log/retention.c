/* retention.c: the --keep options of create and migrate, and the limits that a log records as text. */
#include <inttypes.h>

#include "base/parse.h"
#include "log/seal/seal.h"
#include "sc-log.h"

/* ROWS is the value of --keep-rows, or NULL. */
static int parse_tier(const struct sc_opt_list *list, const char *rows, int index,
		      struct sc_retention *retention, struct sc_err *err)
{
	const char *flag = index == SC_RETAIN_LOCAL ? "--keep-local" : "--keep-archive";
	struct sc_retention_tier *tier = &retention->tiers[index];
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
	if (sc_keep_parse(list, index, &tier->keep, err) < 0)
		return sc_err_next(err, "%s; a log can also record forever or default", err->next);
	return 0;
}

int retention_parse(const struct retention_opts *o, struct sc_retention *retention,
		    struct sc_err *err)
{
	int rc = parse_tier(&o->local, o->rows, SC_RETAIN_LOCAL, retention, err);

	return rc < 0 ? rc : parse_tier(&o->archive, NULL, SC_RETAIN_ARCHIVE, retention, err);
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

void retention_print(const struct sc_retention *retention)
{
	for (int tier = 0; tier < SC_RETAIN_TIERS; tier++)
		if (retention->tiers[tier].recorded)
			printf(" %s", SC_KEEP_TEXT(&retention->tiers[tier].keep, tier));
}
