/*
 * base/hex.h: hexadecimal digits and percent-encoding.
 *
 * Errors    SC_E_NOMEM; SC_E_DATA for a malformed escape. OUT is then unchanged.
 * Safety    pure functions; any bytes are safe input.
 * Source    RFC 3986, section 2.
 */
#ifndef SC_BASE_HEX_H
#define SC_BASE_HEX_H

#include "base/bytes.h"

/* The value of a digit in either case, or -1. */
static inline int sc_hex_digit(char c)
{
	int lower = c | 0x20;

	if (c >= '0' && c <= '9')
		return c - '0';
	return lower >= 'a' && lower <= 'f' ? lower - 'a' + 10 : -1;
}

/* Writes 2 * LEN lower-case digits and a NUL. */
void sc_hex_encode(char *ret_text, const void *data, size_t len);
/* False unless TEXT is exactly 2 * LEN digits; RET_DATA may then be partly written. */
bool sc_hex_decode(void *ret_data, size_t len, struct sc_span text);

enum {
	SC_PERCENT_PLUS = 1,    /* '+' is a space, as in a query */
	SC_PERCENT_LENIENT = 2, /* a '%' without two digits stands for itself */
};
/* Appends at most text.len bytes, which may include NUL. */
int sc_percent_decode(struct sc_bytes *out, struct sc_span text, unsigned flags);

#define SC_PERCENT_UNRESERVED "-._~"
/* Appends TEXT with every byte as %XX, except ASCII letters, digits and those in KEEP. */
int sc_percent_encode(struct sc_bytes *out, struct sc_span text, const char *keep);

#endif
