/* base/parse.c: sizes, durations and factors as people write them. */
#include "base/parse.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"

#define FRACTION_ONE 1000000000u
/* In milliseconds: two of them behind the time of day still fit as microseconds. */
#define DURATION_MAX (INT64_MAX / 4000)
#define DURATION_HINT "it must be whole milliseconds, and less than 73000 years"

/* A decimal: whole + nano / 10^9. */
struct decimal {
	uint64_t whole;
	uint32_t nano;
	bool cut; /* digits beyond the ninth were not zero */
};

static bool is_digit(char c)
{
	return c >= '0' && c <= '9';
}

/* Digits, perhaps a point and digits. Moves *TEXT behind them; false when there are none or they
 * overflow. */
static bool take_decimal(const char **text, struct decimal *ret)
{
	const char *at = *text, *start = at;
	struct decimal d = { 0 };

	while (is_digit(*at))
		at++;
	if (!sc_u64_parse(sc_span(start, (size_t)(at - start)), &d.whole))
		return false;
	if (*at == '.') {
		uint32_t scale = FRACTION_ONE / 10;

		if (!is_digit(*++at))
			return false;
		for (; is_digit(*at); at++, scale /= 10) {
			d.nano += (uint32_t)(*at - '0') * scale;
			if (scale == 0 && *at != '0')
				d.cut = true;
		}
	}
	*text = at;
	*ret = d;
	return true;
}

/* DECIMAL * UNIT as a whole number that fits in MAX. */
static bool multiply(const struct decimal *d, uint64_t unit, uint64_t max, uint64_t *ret)
{
	unsigned __int128 whole = (unsigned __int128)d->whole * unit;
	unsigned __int128 part = (unsigned __int128)d->nano * unit;

	if (d->cut || part % FRACTION_ONE != 0)
		return false;
	whole += part / FRACTION_ONE;
	if (whole > max)
		return false;
	*ret = (uint64_t)whole;
	return true;
}

static int refuse(struct sc_err *err, const char *what, const char *text, const char *next)
{
	sc_err_set(err, SC_E_USAGE, "cannot read", "'%s' is not %s", text, what);
	sc_err_next(err, "%s", next);
	return SC_E_USAGE;
}

static bool size_unit(const char *unit, uint64_t *ret)
{
	static const char letters[] = "KMGTP";
	const char *letter;
	uint64_t base = 1024, value = 1;

	if (*unit == '\0' || strcasecmp(unit, "B") == 0) {
		*ret = 1;
		return true;
	}
	letter = strchr(letters, toupper((unsigned char)*unit));
	if (letter == NULL)
		return false;
	if (strcasecmp(unit + 1, "B") == 0)
		base = 1000;
	else if (unit[1] != '\0' && strcasecmp(unit + 1, "iB") != 0)
		return false;
	for (long i = letter - letters; i >= 0; i--)
		value *= base;
	*ret = value;
	return true;
}

int sc_parse_size(const char *text, uint64_t *ret_bytes, struct sc_err *err)
{
	const char *at = text;
	struct decimal d;
	uint64_t unit, bytes;

	if (!take_decimal(&at, &d))
		return refuse(err, "a size", text,
			      "write a number of bytes, or add a unit such as K, M or GiB");
	while (*at == ' ')
		at++;
	if (!size_unit(at, &unit))
		return refuse(err, "a size", text,
			      "units are B, K, M, G, T, P (1024), KB, MB, ... (1000)");
	if (!multiply(&d, unit, UINT64_MAX, &bytes))
		return refuse(err, "a size", text,
			      "it must be a whole number of bytes below 16 EiB");
	*ret_bytes = bytes;
	return 0;
}

struct time_unit {
	const char *names[5]; /* the first is the singular */
	uint64_t ms;
};

/* Only ages have the first two, at their greatest length. */
#define CALENDAR_UNITS 2
static const struct time_unit time_units[] = {
	{ { "year", "years", "y", "yr", "yrs" }, 366 * 86400000ULL },
	{ { "month", "months", "mo" }, 31 * 86400000ULL },
	{ { "week", "weeks", "w" }, 604800000 },
	{ { "day", "days", "d" }, 86400000 },
	{ { "hour", "hours", "h", "hr", "hrs" }, 3600000 },
	{ { "minute", "minutes", "m", "min", "mins" }, 60000 },
	{ { "second", "seconds", "s", "sec", "secs" }, 1000 },
	{ { "millisecond", "milliseconds", "ms" }, 1 },
};
#define TIME_UNITS (sizeof(time_units) / sizeof(time_units[0]))

static size_t find_time_unit(const char *name, size_t len)
{
	for (size_t u = 0; u < TIME_UNITS; u++)
		for (size_t n = 0; n < 5 && time_units[u].names[n]; n++)
			if (sc_span_is(sc_span(name, len), time_units[u].names[n]))
				return u;
	return TIME_UNITS;
}

static const char *skip_blanks(const char *at)
{
	while (*at == ' ')
		at++;
	return at;
}

/*
 * "1h30m": numbers with units, each smaller than the one before.
 * NULL on success, else what to do.
 */
static const char *take_duration(const char *text, bool calendar, int64_t *ret_ms)
{
	const char *at = text;
	uint64_t sum = 0, part;
	size_t last = TIME_UNITS, u;

	for (;;) {
		struct decimal d;
		size_t len = 0;

		if (!take_decimal(&at, &d))
			return "write a number and a unit: ms, s, m, h, d or w";
		at = skip_blanks(at);
		while (isalpha((unsigned char)at[len]))
			len++;
		u = find_time_unit(at, len);
		if (u == TIME_UNITS || (u < CALENDAR_UNITS && !calendar))
			return "units are w, d, h, m, s and ms";
		if (last != TIME_UNITS && u <= last)
			return "write the larger unit first, and each unit once";
		if (!multiply(&d, time_units[u].ms, DURATION_MAX, &part) ||
		    part > DURATION_MAX - sum)
			return DURATION_HINT;
		sum += part;
		last = u;
		at = skip_blanks(at + len);
		if (*at == '\0')
			break;
	}
	*ret_ms = (int64_t)sum;
	return NULL;
}

int sc_parse_duration(const char *text, int64_t *ret_ms, struct sc_err *err)
{
	const char *at = text, *next;
	struct decimal d;
	uint64_t ms;

	if (take_decimal(&at, &d) && *at == '\0') {
		if (!multiply(&d, 1000, DURATION_MAX, &ms))
			return refuse(err, "a duration", text, DURATION_HINT);
		*ret_ms = (int64_t)ms;
		return 0;
	}
	next = take_duration(text, false, ret_ms);
	return next ? refuse(err, "a duration", text, next) : 0;
}

bool sc_parse_age(const char *text, int64_t *ret_ms)
{
	return take_duration(text, true, ret_ms) == NULL;
}

void sc_age_words(int64_t ms, char ret_text[SC_WORDS_SIZE])
{
	uint64_t count;
	size_t u = 0;
	int len;

	/* "7 days" needs no translation into weeks. */
	while ((uint64_t)ms % time_units[u].ms || u == CALENDAR_UNITS)
		u++;
	count = (uint64_t)ms / time_units[u].ms;
	len = snprintf(ret_text, SC_WORDS_SIZE, "%" PRIu64 " %s%s", count, time_units[u].names[0],
		       count == 1 ? "" : "s");
	if (u < CALENDAR_UNITS)
		snprintf(ret_text + len, SC_WORDS_SIZE - (size_t)len, " (%" PRId64 " days)",
			 ms / 86400000);
}

void sc_size_words(uint64_t bytes, char ret_text[SC_WORDS_SIZE])
{
	static const char *const units[] = { "TiB", "TB", "GiB", "GB", "MiB", "MB", "KiB", "KB" };
	uint64_t size;

	for (size_t i = 0; i < SC_COUNT(units); i++)
		if (size_unit(units[i], &size) && bytes % size == 0) {
			snprintf(ret_text, SC_WORDS_SIZE, "%" PRIu64 " %s", bytes / size, units[i]);
			return;
		}
	snprintf(ret_text, SC_WORDS_SIZE, "%" PRIu64 " byte%s", bytes, bytes == 1 ? "" : "s");
}

int sc_parse_factor(const char *text, double *ret_factor, struct sc_err *err)
{
	const char *at = text;
	struct decimal d;

	if (!take_decimal(&at, &d) || (*at != '\0' && strcasecmp(at, "x") != 0) ||
	    (d.whole == 0 && d.nano == 0))
		return refuse(err, "a factor above 0", text, "write it as 2, 0.5 or 10x");
	*ret_factor = (double)d.whole + (double)d.nano / FRACTION_ONE;
	return 0;
}
