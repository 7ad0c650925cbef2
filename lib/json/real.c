/* json/real.c: convert decimal numbers to binary floating point. */
#include "json/real.h"

#include <stdlib.h>

/* Up to 15 digits and their power of ten are exact as doubles, so one division rounds correctly. */
static bool quick_double(struct sc_span text, double *ret_value)
{
	static const double powers[] = { 1e0, 1e1, 1e2,  1e3,  1e4,  1e5,  1e6,  1e7,
					 1e8, 1e9, 1e10, 1e11, 1e12, 1e13, 1e14, 1e15 };
	size_t i = text.data[0] == '-', digits = 0, after = 0;
	uint64_t mantissa = 0;
	bool point = false;

	if (text.len - i > 16)
		return false;
	for (; i < text.len; i++) {
		char c = text.data[i];

		if (c == '.' && !point) {
			point = true;
			continue;
		}
		if (c < '0' || c > '9' || ++digits > 15)
			return false;
		mantissa = mantissa * 10 + (uint64_t)(c - '0');
		after += point;
	}
	*ret_value = (double)mantissa / powers[after];
	if (text.data[0] == '-')
		*ret_value = -*ret_value;
	return digits > 0;
}

bool sc_real_double(struct sc_span text, double *ret_value)
{
	if (quick_double(text, ret_value))
		return true;
	for (size_t i = 0; i < text.len; i++)
		if ((text.data[i] < '0' || text.data[i] > '9') && !memchr("+-.eE", text.data[i], 5))
			return false;
	*ret_value = strtod(text.data, NULL);
	return true;
}

bool sc_real_float(struct sc_span text, float *ret_value)
{
	uint64_t bits;
	double value;

	if (!sc_real_double(text, &value))
		return false;
	memcpy(&bits, &value, sizeof(bits));
	*ret_value = (float)value;
	/* Rounding twice can be wrong if the double is halfway between two floats. Such a double
	 * has at most 25 significant bits. */
	if (*ret_value != value && bits % (1u << 28) == 0)
		*ret_value = strtof(text.data, NULL);
	return true;
}
