/*
 * json/jq/jq_time.c: the parts of jq's time functions that depend on the time zone.
 *
 * A broken-down time of jq has no zone, and libjq 1.6 passes it to the C library as local standard
 * time. That is wrong for UTC, and for local time in summer. The results of localtime, and of
 * strptime with a zone, carry a tag, so that the function for the other zone cannot mislabel them.
 */
#include <ctype.h>
#include <limits.h>
#include <math.h>
#include <strings.h>
#include <time.h>

#include "json/jq/jq_internal.h"

#define CONVERSION_BYTES_MAX 128

/* VALUE is borrowed: seconds since 1970, or [year, month, day, hour, minute, second, ...]. */
static bool to_seconds(jv value, bool local, time_t *ret_s)
{
	struct tm tm = { .tm_isdst = -1, .tm_wday = -1 };
	int *fields[] = {
		&tm.tm_year, &tm.tm_mon, &tm.tm_mday, &tm.tm_hour, &tm.tm_min, &tm.tm_sec
	};
	time_t seconds;

	if (jv_get_kind(value) == JV_KIND_NUMBER && fabs(jv_number_value(value)) < 0x1p63) {
		*ret_s = (time_t)jv_number_value(value);
		return true;
	}
	if (jv_get_kind(value) != JV_KIND_ARRAY)
		return false;
	for (int i = 0; i < (int)SC_COUNT(fields) && i < jv_array_length(jv_copy(value)); i++) {
		jv field = jv_array_get(jv_copy(value), i);
		double number = jv_get_kind(field) == JV_KIND_NUMBER ? jv_number_value(field) : NAN;

		jv_free(field);
		number = trunc(number) - (i == 0 ? 1900 : 0);
		if (isnan(number) || fabs(number) > INT_MAX)
			return false;
		*fields[i] = (int)number;
	}
	seconds = local ? mktime(&tm) : timegm(&tm);
	/* -1 is also a time, but only success sets the weekday. */
	if (tm.tm_wday < 0)
		return false;
	*ret_s = seconds;
	return true;
}

jv sc_jq_mktime(jv value)
{
	time_t seconds;
	bool valid = to_seconds(value, false, &seconds);

	jv_free(value);
	return valid ? jv_number((double)seconds) : jv_null();
}

jv sc_jq_tag_time(jv time, enum sc_jq_tag zone)
{
	jv year = jv_array_get(jv_copy(time), 0);

	year.offset = (unsigned short)zone;
	return jv_array_set(time, 0, year);
}

bool sc_jq_is_time_in(jv time, enum sc_jq_tag zone)
{
	jv year = jv_get_kind(time) == JV_KIND_ARRAY ? jv_array_get(jv_copy(time), 0) : jv_null();
	const bool tagged = jv_get_kind(year) == JV_KIND_NUMBER && year.offset == zone;

	jv_free(year);
	return tagged;
}

/* The first conversion in FORMAT that ends with one of LETTERS; empty if there is none. */
static struct sc_span find_conversion(const char *format, const char *letters)
{
	for (const char *p = strchr(format, '%'); p;) {
		const char *letter = p + 1 + strspn(p + 1, "_-+^#0123456789EO");

		if (!*letter)
			break;
		if (strchr(letters, *letter))
			return sc_span(p, (size_t)(letter + 1 - p));
		p = strchr(letter + 1, '%');
	}
	return SC_SPAN("");
}

/* Appends the result of a CONVERSION such as "%z", or the conversion itself if that fails. */
static jv append_converted(jv out, struct sc_span conversion, jv value, bool local)
{
	char format[CONVERSION_BYTES_MAX], text[CONVERSION_BYTES_MAX];
	/* For %s, strftime assumes local time. */
	bool in_utc = !local && conversion.data[conversion.len - 1] != 's';
	size_t len = 0;
	time_t seconds;
	struct tm tm;

	if (sc_span_copy(format, sizeof(format), conversion) &&
	    to_seconds(value, local, &seconds) &&
	    (in_utc ? gmtime_r(&seconds, &tm) : localtime_r(&seconds, &tm))) {
		if (in_utc)
			tm.tm_zone = "UTC";
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wformat-nonliteral"
		len = strftime(text, sizeof(text), format, &tm);
#pragma GCC diagnostic pop
	}
	return len ? jv_string_append_buf(out, text, (int)len)
		   : jv_string_append_buf(out, conversion.data, (int)conversion.len);
}

jv sc_jq_expand_zone(jv arguments)
{
	jv value = jv_get(jv_copy(arguments), jv_number(0));
	jv format = jv_get(jv_copy(arguments), jv_number(1));
	bool local = jv_equal(jv_get(arguments, jv_number(2)), jv_true());
	const char *rest = jv_get_kind(format) == JV_KIND_STRING ? jv_string_value(format) : "";
	jv out = jv_string("");

	for (struct sc_span found; (found = find_conversion(rest, "szZ")).len;) {
		if (!local && sc_jq_is_time_in(value, SC_JQ_LOCAL)) {
			jv_free(out);
			out = jv_invalid_with_msg(jv_string("strftime would label the result of "
							    "localtime as UTC; use strflocaltime"));
			break;
		}
		out = jv_string_append_buf(out, rest, (int)(found.data - rest));
		out = append_converted(out, found, value, local);
		rest = found.data + found.len;
	}
	if (jv_is_valid(out))
		out = jv_string_append_str(out, rest);
	jv_free(format);
	jv_free(value);
	return out;
}

/* Sets the offset of TM from what %Z matches in TEXT, which strptime skips. False for a name like EST. */
static bool read_zone_name(const char *text, const char *format, struct tm *tm)
{
	const struct sc_span conversion = find_conversion(format, "Z");
	jv before = jv_string_sized(format, (int)(conversion.data - format));
	const char *name = strptime(text, jv_string_value(before), tm), *rest;

	jv_free(before);
	if (!name)
		return false;
	name += strspn(name, " \t\n");
	rest = name + (strncasecmp(name, "UTC", 3) && strncasecmp(name, "GMT", 3) ? 0 : 3);
	if (rest == name && *name)
		rest = strptime(name, "%z", tm);
	return rest && !isalnum((unsigned char)*rest) && *rest != '+' && *rest != '-' &&
	       *rest != ':';
}

/* Consumes TIME, a broken-down time that is OFFSET_S ahead of UTC. */
static jv to_utc(jv time, long offset_s)
{
	time_t seconds;
	struct tm tm;

	if (offset_s && to_seconds(time, false, &seconds) &&
	    gmtime_r(&(time_t){ seconds - offset_s }, &tm)) {
		const double fields[] = { tm.tm_year + 1900.0, tm.tm_mon, tm.tm_mday, tm.tm_hour,
					  tm.tm_min,           tm.tm_sec, tm.tm_wday, tm.tm_yday };

		for (int i = 0; i < (int)SC_COUNT(fields); i++)
			time = jv_array_set(time, i, jv_number(fields[i]));
	}
	return sc_jq_tag_time(time, SC_JQ_UTC);
}

jv sc_jq_apply_zone(jv arguments)
{
	jv input = jv_array_get(jv_copy(arguments), 0), given = jv_array_get(jv_copy(arguments), 1);
	jv time = jv_array_get(arguments, 2);
	const char *text = jv_string_value(input), *format = jv_string_value(given);
	struct tm tm = { 0 };

	if (find_conversion(format, "sz").len) {
		strptime(text, format, &tm);
		time = to_utc(time, tm.tm_gmtoff);
	} else if (find_conversion(format, "Z").len) {
		if (read_zone_name(text, format, &tm)) {
			time = to_utc(time, tm.tm_gmtoff);
		} else {
			jv_free(time);
			time = jv_invalid_with_msg(
				jv_string("strptime cannot apply the name of a zone other than "
					  "UTC; replace it "
					  "with its offset, as in sub(\" EST\"; \"-05:00\"), and "
					  "use fromdate or %z"));
		}
	}
	jv_free(given);
	jv_free(input);
	return time;
}
