/* json/binary.c: decodes the values of binary columns. */
#include "base/base64.h"
#include "base/hex.h"
#include "json/schema.h"

static int decode(bool hex, struct sc_span text, struct sc_bytes *out)
{
	if (!text.len)
		return 0;
	if (!hex)
		return sc_base64_get(out, text);
	if (sc_bytes_reserve(out, (text.len + 1) / 2) < 0)
		return SC_E_NOMEM;
	if (!sc_hex_decode(out->data + out->len, text.len / 2, text))
		return SC_E_DATA;
	out->len += text.len / 2;
	return 0;
}

int sc_column_decode(const struct sc_column *column, struct sc_span value, struct sc_bytes *out)
{
	struct sc_bytes plain;
	int rc;

	if (value.len < 2 || value.data[0] != '"')
		return SC_E_DATA;
	if (!memchr(value.data, '\\', value.len))
		return decode(column->hex, sc_span(value.data + 1, value.len - 2), out);
	sc_bytes_init(&plain, value.len);
	rc = sc_json_unescape(value, &plain);
	if (rc == 0)
		rc = decode(column->hex, sc_bytes_span(&plain), out);
	sc_bytes_done(&plain);
	return rc;
}
