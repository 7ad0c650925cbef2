/* log/seal/doubt.c: see log/seal/doubt.h. */
#include "log/seal/doubt.h"

#include <inttypes.h>
#include <poll.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/parse.h"
#include "base/sys.h"
#include "cli/say.h"
#include "cli/stop.h"

#define PAUSE_S 10
#define POLL_MS 50 /* another thread may get the signal */

static const struct {
	const char *tried, *rows;
	uint64_t months_max; /* a larger number before M surely means MiB */
} tiers[SC_RETAIN_TIERS] = {
	[SC_RETAIN_LOCAL] = { "check --keep-local", "the log, even rows that have no other copy",
			      48 },
	[SC_RETAIN_ARCHIVE] = { "check --keep-archive", "the archive", 120 },
};

/* Some programs write months as m or M. */
static bool has_unit_m(const char *text, uint64_t *ret_count)
{
	struct sc_span number = sc_span(text, strspn(text, "0123456789"));

	return strcasecmp(text + number.len, "m") == 0 && sc_u64_parse(number, ret_count);
}

static void examine(const char *text, int tier, bool once, struct sc_doubt *doubt)
{
	struct sc_keep keep = { 0 };
	char words[SC_WORDS_SIZE];
	uint64_t months = 12;
	const bool ambiguous = has_unit_m(text, &months);
	const bool any_age = once && tier == SC_RETAIN_ARCHIVE;

	if (sc_keep_add(text, &keep, NULL) < 0)
		return;
	if (keep.age_us && keep.age_us < SC_DOUBT_AGE_US && (ambiguous || any_age)) {
		doubt->keep.age_us = keep.age_us;
		sc_age_words(keep.age_us / 1000, words);
	} else if (keep.bytes && ambiguous && months <= tiers[tier].months_max) {
		doubt->keep.bytes = keep.bytes;
		sc_size_words(keep.bytes, words);
	} else {
		return;
	}
	if (doubt->warning.code)
		return;
	sc_err_set(&doubt->warning, SC_E_USAGE, tiers[tier].tried,
		   "'%s' deletes all but the last %s of %s", text, words, tiers[tier].rows);
	if (any_age)
		sc_err_next(&doubt->warning, "for months, write %" PRIu64 "mo", months);
	else
		sc_err_next(&doubt->warning,
			    "write %" PRIu64 "mo for months, or %s%s to confirm it", months, text,
			    keep.age_us ? "in" : "iB");
}

bool sc_doubt_find(const struct sc_opt_list *list, int tier, bool once, struct sc_doubt *doubt)
{
	*doubt = (struct sc_doubt){ .warning.code = 0 };
	for (size_t i = 0; i < list->count; i++)
		examine(list->items[i], tier, once, doubt);
	return doubt->warning.code != 0;
}

void sc_doubt_pause(const struct sc_doubt *doubt, int tier, const char *path)
{
	const int64_t end_us = sc_mono_us() + PAUSE_S * INT64_C(1000000);

	if (!sc_says(SC_WARNING)) /* -q has hidden the reason */
		sc_say_loss(&doubt->warning);
	if (!isatty(STDERR_FILENO))
		return;
	sc_say(SC_LOSS,
	       "log '%s': applying %s to rows that are over a day old in %d seconds; press Ctrl-C "
	       "to keep them",
	       path, SC_KEEP_TEXT(&doubt->keep, tier), PAUSE_S);
	while (!sc_stop_signal() && sc_mono_us() < end_us)
		poll(NULL, 0, POLL_MS);
}
