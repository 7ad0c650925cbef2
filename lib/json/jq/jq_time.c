/*
 * json/jq/jq_time.c: the parts of mktime, strftime and strflocaltime that depend on the time zone.
 *
 * A broken-down time of jq has no zone, and libjq 1.6 passes it to the C library as local standard
 * time. That is wrong for UTC, and for local time in summer.
 */
#include <limits.h>
#include <math.h>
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

	for (const char *p = strchr(rest, '%'); p;) {
		const char *letter = p + 1 + strspn(p + 1, "_-+^#0123456789EO");

		if (!*letter)
			break;
		if (strchr("szZ", *letter)) {
			out = jv_string_append_buf(out, rest, (int)(p - rest));
			rest = letter + 1;
			out = append_converted(out, sc_span(p, (size_t)(rest - p)), value, local);
		}
		p = strchr(letter + 1, '%');
	}
	out = jv_string_append_str(out, rest);
	jv_free(format);
	jv_free(value);
	return out;
}
