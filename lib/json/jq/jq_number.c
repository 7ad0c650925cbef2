/* json/jq/jq_number.c: what both paths take for a number, and how they compute with two. */
#include <math.h>

#include "json/jq/jq_internal.h"
#include "json/number_internal.h"
#include "json/real.h"
#include "json/scan_internal.h"

#define UNIT_MAX 1e22     /* the last power of ten that a double holds */
#define SCALED_MAX 0x1p51 /* below it, scaling a double misses the integer by less than a half */

static const char *skip_digits(const char *p, const char *end)
{
	while (p < end && sc_scan_is_digit(*p))
		p++;
	return p;
}

static const char *skip_sign(const char *p, const char *end)
{
	return p + (p < end && (*p == '-' || *p == '+'));
}

bool sc_jq_quoted_number(struct sc_span text, struct sc_span *ret_digits)
{
	const char *end = text.data + text.len, *start = skip_sign(text.data, end);
	const char *p = skip_digits(start, end);

	if (p < end && *p == '.') {
		p = skip_digits(p + 1, end);
		start++;
	}
	if (p > start && p < end && (*p | 0x20) == 'e') {
		start = skip_sign(p + 1, end);
		p = skip_digits(start, end);
	}
	if (p == start || p != end)
		return false;
	*ret_digits = sc_span_skip(text, text.data[0] == '+');
	return true;
}

bool sc_jq_is_placeholder(struct sc_span text)
{
	const char *end = text.data + text.len, *start = skip_sign(text.data, end);
	const struct sc_span word = sc_span(start, (size_t)(end - start));

	for (const char *p = start; p < end; p++)
		if (sc_scan_is_digit(*p))
			return false;
	return !sc_span_is_nocase(word, "inf") && !sc_span_is_nocase(word, "infinity");
}

/* A double keeps any 15 digits, and any integer below 2^53, such as a time in microseconds. */
static bool is_surely_exact(const struct sc_real_plain *plain)
{
	return plain->mantissa < (plain->scale ? INT64_C(1000000000000000) : INT64_C(1) << 53);
}

bool sc_jq_real(struct sc_span digits, double *ret_real)
{
	struct sc_real_plain plain = { 0 };

	if (sc_real_scan(digits, &plain) == digits.len && is_surely_exact(&plain))
		return sc_real_divide(&plain, ret_real);
	return sc_number_exact(digits, ret_real) && fabs(*ret_real) < SC_JQ_BIG;
}

/* The least power of ten that makes an integer of the decimal for which X stands, or infinity. */
static double unit_of(double x)
{
	double unit = 1;

	while (unit <= UNIT_MAX && rint(x * unit) / unit != x)
		unit *= 10;
	return unit <= UNIT_MAX ? unit : INFINITY;
}

/* Makes integers of *X and *Y, if that is exact. Returns the divisor for their result. */
static double scale(char symbol, double *x, double *y)
{
	double x_unit = unit_of(*x), y_unit = unit_of(*y), unit = x_unit * y_unit;

	if (symbol != '*')
		unit = x_unit = y_unit = fmax(x_unit, y_unit);
	if (unit > UNIT_MAX || fmax(fabs(*x * x_unit), fabs(*y * y_unit)) >= SCALED_MAX)
		return 1;
	*x = rint(*x * x_unit);
	*y = rint(*y * y_unit);
	return symbol == '/' ? 1 : unit;
}

bool sc_jq_compute_decimal(char symbol, double x, double y, double *ret_result)
{
	const double unit = symbol == '%' ? 1 : scale(symbol, &x, &y);

	if (!sc_jq_compute(symbol, x, y, ret_result))
		return false;
	*ret_result /= unit;
	return true;
}
