/* base/hex.c: hexadecimal digits and percent-encoding. */
#include "base/hex.h"

#include "base/err.h"

void sc_hex_encode(char *ret_text, const void *data, size_t len)
{
	static const char digits[] = "0123456789abcdef";
	const unsigned char *bytes = data;

	for (size_t i = 0; i < len; i++) {
		*ret_text++ = digits[bytes[i] >> 4];
		*ret_text++ = digits[bytes[i] & 15];
	}
	*ret_text = '\0';
}

bool sc_hex_decode(void *ret_data, size_t len, struct sc_span text)
{
	unsigned char *bytes = ret_data;

	if (text.len != 2 * len)
		return false;
	for (size_t i = 0; i < len; i++) {
		int high = sc_hex_digit(text.data[2 * i]), low = sc_hex_digit(text.data[2 * i + 1]);

		if (high < 0 || low < 0)
			return false;
		bytes[i] = (unsigned char)(high << 4 | low);
	}
	return true;
}

int sc_percent_decode(struct sc_bytes *out, struct sc_span text, unsigned flags)
{
	size_t start = out->len;
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < text.len; i++) {
		char c = text.data[i];

		if (c == '%') {
			if (text.len - i > 2 && sc_hex_decode(&c, 1, sc_span(text.data + i + 1, 2)))
				i += 2;
			else if (!(flags & SC_PERCENT_LENIENT))
				rc = SC_E_DATA;
		} else if (c == '+' && (flags & SC_PERCENT_PLUS)) {
			c = ' ';
		}
		if (rc == 0)
			rc = sc_bytes_putc(out, c);
	}
	if (rc < 0)
		out->len = start;
	return rc;
}

int sc_percent_encode(struct sc_bytes *out, struct sc_span text, const char *keep)
{
	size_t start = out->len;
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < text.len; i++) {
		char c = text.data[i];
		bool plain = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') ||
			     (c >= '0' && c <= '9') || (c && strchr(keep, c));

		rc = plain ? sc_bytes_putc(out, c) : sc_bytes_putf(out, "%%%02X", (unsigned char)c);
	}
	if (rc < 0)
		out->len = start;
	return rc;
}
