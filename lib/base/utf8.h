/*
 * base/utf8.h: UTF-8 validation. Overlong forms, surrogates and values above U+10FFFF are invalid.
 *
 * Safety    pure functions; any bytes are safe input.
 * Source    RFC 3629, section 4.
 */
#ifndef SC_BASE_UTF8_H
#define SC_BASE_UTF8_H

#include "base/bytes.h"

#define SC_UTF8_REPLACEMENT "\xef\xbf\xbd" /* U+FFFD */

/* The length of the character at DATA; LEN is not 0. If it is invalid or incomplete: minus the
 * number of bytes that one U+FFFD replaces (Unicode's "maximal subpart"). */
static inline int sc_utf8_char(const char *data, size_t len)
{
	const unsigned char *p = (const unsigned char *)data;
	unsigned char low = p[0] == 0xe0 ? 0xa0 : p[0] == 0xf0 ? 0x90 : 0x80;
	unsigned char high = p[0] == 0xed ? 0x9f : p[0] == 0xf4 ? 0x8f : 0xbf;

	if (p[0] < 0x80)
		return 1;
	if (p[0] < 0xc2 || p[0] > 0xf4 || len < 2 || p[1] < low || p[1] > high)
		return -1;
	if (p[0] < 0xe0)
		return 2;
	if (len < 3 || (p[2] & 0xc0) != 0x80)
		return -2;
	if (p[0] < 0xf0)
		return 3;
	return len < 4 || (p[3] & 0xc0) != 0x80 ? -3 : 4;
}

uint32_t sc_utf8_code_point(const char *data, size_t len); /* of one valid character */
size_t sc_utf8_valid_len(struct sc_span text); /* of the longest valid prefix */
bool sc_utf8_valid(struct sc_span text);
/* The longest prefix of at most MAX bytes that does not split a character. */
struct sc_span sc_utf8_truncate(struct sc_span text, size_t max);

#endif
