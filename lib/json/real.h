/*
 * json/real.h: a number in a stored row as the nearest double or float.
 *
 * TEXT is not empty, and the delimiter that follows it in the row must be readable. The result is
 * false if it is not a number. The process must be in the C locale.
 */
#ifndef SC_JSON_REAL_H
#define SC_JSON_REAL_H

#include "base/bytes.h"

bool sc_real_double(struct sc_span text, double *ret_value);
bool sc_real_float(struct sc_span text, float *ret_value);

/* A number of at most 18 digits, without an exponent: mantissa / 10^scale. */
struct sc_real_plain {
	int64_t mantissa;
	size_t scale;
	bool negative;
};

/* Reads such a number from the start of TEXT. Returns its length, or 0 if there is none. */
static inline size_t sc_real_scan(struct sc_span text, struct sc_real_plain *ret_plain)
{
	size_t sign = text.len && text.data[0] == '-', at = sign, point = 0, digits;
	uint64_t mantissa = 0;

	for (; at < text.len; at++) {
		unsigned digit = (unsigned char)text.data[at] - (unsigned)'0';

		if (digit < 10)
			mantissa = mantissa * 10 + digit;
		else if (text.data[at] == '.' && !point)
			point = at + 1;
		else
			break;
	}
	digits = at - sign - (point != 0);
	if (!digits || digits > 18 || (at < text.len && (text.data[at] | 0x20) == 'e'))
		return 0;
	*ret_plain = (struct sc_real_plain){ (int64_t)mantissa, point ? at - point : 0, sign };
	return at;
}

/* False if the mantissa is too long for this shortcut. */
bool sc_real_divide(const struct sc_real_plain *plain, double *ret_value);

#endif
