/* json/real.c: convert decimal numbers to binary floating point. */
#include "json/real.h"

#include <stdlib.h>

/* Both operands are exact as doubles, so the division rounds correctly. */
bool sc_real_divide(const struct sc_real_plain *plain, double *ret_value)
{
	static const double powers[] = { 1e0,  1e1,  1e2,  1e3,  1e4,  1e5,  1e6,  1e7,  1e8, 1e9,
					 1e10, 1e11, 1e12, 1e13, 1e14, 1e15, 1e16, 1e17, 1e18 };
	double value = (double)plain->mantissa / powers[plain->scale];

	if (plain->mantissa > INT64_C(1) << 53)
		return false;
	*ret_value = plain->negative ? -value : value;
	return true;
}

bool sc_real_double(struct sc_span text, double *ret_value)
{
	struct sc_real_plain plain;
	size_t len = sc_real_scan(text, &plain);

	if (len && len == text.len && sc_real_divide(&plain, ret_value))
		return true;
	for (size_t i = 0; i < text.len; i++) {
		char c = text.data[i];

		if ((c < '0' || c > '9') && c != '.' && c != '-' && c != '+' && (c | 0x20) != 'e')
			return false;
	}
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
