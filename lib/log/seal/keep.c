/* keep.c: retention limits, and the segments that exceed them. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "base/parse.h"
#include "log/seal/seal.h"
#include "log/times.h"

#define DAY_US 86400000000LL
#define MONTHS_MAX 120 /* a larger number before M surely means MiB */

static int refuse(struct sc_err *err, const char *text, const char *reason)
{
	sc_err_set(err, SC_E_USAGE, "cannot use", "'%s' %s", text, reason);
	return sc_err_next(err, "specify an age such as 7d, 6mo or 2y, or a size such as 10G; "
				"repeat the option for both");
}

static int keep_one(const char *text, struct sc_keep *keep, struct sc_err *err)
{
	int64_t ms;
	uint64_t bytes;

	if (*text == '\0' || text[strspn(text, "0123456789.")] == '\0')
		return refuse(err, text, "has no unit");
	if (sc_parse_age(text, &ms)) {
		if (ms <= 0)
			return refuse(err, text, "would keep nothing");
		if (keep->age_us)
			return refuse(err, text, "is a second age");
		if (ms > INT64_MAX / 1000)
			return refuse(err, text, "is too long");
		keep->age_us = ms * 1000;
		return 0;
	}
	if (sc_parse_size(text, &bytes, NULL) < 0)
		return refuse(err, text, "is neither an age nor a size");
	if (bytes == 0)
		return refuse(err, text, "would keep nothing");
	if (keep->bytes)
		return refuse(err, text, "is a second size");
	keep->bytes = bytes;
	return 0;
}

int sc_keep_parse(const struct sc_opt_list *list, const char *flag, struct sc_keep *keep,
		  struct sc_err *err)
{
	for (size_t i = 0; i < list->count; i++) {
		int rc = keep_one(list->items[i], keep, err);

		if (rc < 0 && err)
			snprintf(err->tried, sizeof(err->tried), "cannot use %s", flag);
		if (rc < 0)
			return rc;
	}
	return 0;
}

/* Some programs write months as m or M. */
static bool has_unit_m(const char *text, uint64_t *ret_count)
{
	struct sc_span number = sc_span(text, strspn(text, "0123456789"));

	return strcasecmp(text + number.len, "m") == 0 && sc_u64_parse(number, ret_count);
}

static bool doubt_one(const char *text, bool once, struct sc_err *warning)
{
	struct sc_keep keep = { 0 };
	char words[SC_WORDS_SIZE];
	uint64_t months = 12;
	bool ambiguous = has_unit_m(text, &months), doubtful;

	if (keep_one(text, &keep, NULL) < 0)
		return false;
	doubtful = keep.age_us ? keep.age_us < DAY_US && (ambiguous || once)
			       : ambiguous && months <= MONTHS_MAX;
	if (!doubtful)
		return false;
	if (keep.age_us)
		sc_age_words(keep.age_us / 1000, words);
	else
		sc_size_words(keep.bytes, words);
	sc_err_set(warning, SC_E_USAGE, "check --keep-archive",
		   "'%s' deletes all but the last %s of the archive", text, words);
	if (once)
		sc_err_next(warning, "for months, write %" PRIu64 "mo", months);
	else
		sc_err_next(warning, "write %" PRIu64 "mo for months, or %s%s to confirm it",
			    months, text, keep.age_us ? "in" : "iB");
	return true;
}

bool sc_keep_doubt_archive(const struct sc_opt_list *list, bool once, struct sc_err *warning)
{
	for (size_t i = 0; i < list->count; i++)
		if (doubt_one(list->items[i], once, warning))
			return true;
	return false;
}

void sc_keep_estimate_times(const struct sc_log *log, struct sc_sealed *segments, size_t count)
{
	int64_t now_us = sc_wall_us(), known_us = 0;
	char path[PATH_MAX];

	for (struct sc_sealed *s = segments; s < segments + count; s++) {
		sc_log_segment_path(log, s, path);
		/* A file's time is too low if the clock was behind when it was written. */
		s->last_us = MAX(sc_time_or_mtime(s->last_us, path), known_us);
		if (!sc_time_is_ahead(s->last_us, now_us))
			known_us = s->last_us;
	}
}

size_t sc_keep_drop(const struct sc_keep *keep, const struct sc_sealed *segments, size_t count,
		    int64_t now_us)
{
	uint64_t bytes = 0, rows = 0;
	size_t kept = 0;

	while (kept < count) {
		const struct sc_sealed *s = &segments[count - 1 - kept];

		bytes += s->file_bytes;
		if ((keep->age_us && s->last_us < now_us - keep->age_us) ||
		    (keep->bytes && bytes > keep->bytes) || (keep->count && kept == keep->count) ||
		    (keep->rows && rows >= keep->rows))
			break;
		rows += s->rows;
		kept++;
	}
	return count - kept;
}
