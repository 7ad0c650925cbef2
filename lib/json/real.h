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

#endif
