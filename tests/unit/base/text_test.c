/* text_test: spans, hex digits, percent-encoding, UTF-8, byte order and RFC 3339 at their limits. */
#include "../check.h"
#include "base/endian.h"
#include "base/hex.h"
#include "base/parse.h"
#include "base/utf8.h"

TEST(spans_are_split_trimmed_and_compared)
{
	struct sc_span none = { 0 }, rest = SC_SPAN(" \tAb ,,c"), part;
	char text[3];

	part = sc_span_trim(sc_span_split(&rest, ','));
	CHECK(sc_span_is_nocase(part, "aB") && !sc_span_is_nocase(part, "a"));
	CHECK(sc_span_starts(part, SC_SPAN("A")) && !sc_span_starts(part, SC_SPAN("Ab ")));
	CHECK(sc_span_ends(part, SC_SPAN("b")) && !sc_span_ends(part, SC_SPAN("\tAb")));
	CHECK(sc_span_compare(&SC_SPAN("A"), &part) < 0 && sc_span_compare(&part, &none) > 0);
	CHECK(!sc_span_copy(text, 2, part) && sc_span_copy(text, 3, part));
	CHECK_STR(text, "Ab");
	CHECK(sc_span_is(sc_span_split(&rest, ','), ""));
	CHECK(sc_span_is(sc_span_split(&rest, ','), "c") && rest.len == 0);
	CHECK(sc_span_ends(sc_span_trim(sc_span_split(&none, ',')), none));
}

TEST(a_full_buffer_stays_unchanged)
{
	char text[4];
	struct sc_bytes out = sc_bytes_fixed(text, sizeof(text));

	CHECK_INT(SC_BYTES_JOIN(&out, SC_SPAN("a"), SC_SPAN("b")), 0);
	CHECK_INT(SC_BYTES_JOIN(&out, SC_SPAN("c"), SC_SPAN("de")), SC_E_NOMEM);
	CHECK_INT(sc_percent_encode(&out, SC_SPAN("c "), ""), SC_E_NOMEM);
	CHECK_INT(sc_percent_decode(&out, SC_SPAN("cde"), 0), SC_E_NOMEM);
	CHECK_SPAN(out, "ab");
}

TEST(percent_decoding_follows_its_flags)
{
	static const char *const malformed[] = { "a%", "a%4", "a%4g", "a%g4", "%%" };
	char text[32];
	struct sc_bytes out = sc_bytes_fixed(text, sizeof(text));

	for (size_t i = 0; i < SC_COUNT(malformed); i++, out.len = 0) {
		CHECK_INT(sc_percent_decode(&out, sc_span_str(malformed[i]), 0), SC_E_DATA);
		CHECK_INT(sc_percent_decode(&out, sc_span_str(malformed[i]), SC_PERCENT_LENIENT),
			  0);
		CHECK_SPAN(out, malformed[i]);
	}
	sc_percent_decode(&out, SC_SPAN("+%2b%2541"), 0);
	sc_percent_decode(&out, SC_SPAN("+%2B"), SC_PERCENT_PLUS);
	CHECK_SPAN(out, "++%41 +");
}

TEST(bytes_are_encoded)
{
	char text[32], bytes[2];
	struct sc_bytes out = sc_bytes_fixed(text, sizeof(text));

	sc_percent_encode(&out, SC_SPAN("aZ9~/\0\xff"), SC_PERCENT_UNRESERVED);
	CHECK_SPAN(out, "aZ9~%2F%00%FF");
	CHECK(sc_hex_decode(bytes, 2, SC_SPAN("0aF9")));
	sc_hex_encode(text, bytes, 2);
	CHECK_STR(text, "0af9");
	CHECK(!sc_hex_decode(bytes, 2, SC_SPAN("0aF")) && !sc_hex_decode(bytes, 1, SC_SPAN("`:")));
}

TEST(utf8_is_checked_at_every_position)
{
	static const struct {
		const char *text;
		int len;
		uint32_t point;
	} cases[] = {
		{ "\x7f", 1, 0x7f },
		{ "\xc2\x80", 2, 0x80 },
		{ "\xed\x9f\xbf", 3, 0xd7ff },
		{ "\xf4\x8f\xbf\xbf", 4, 0x10ffff },
		{ "\x80", -1, 0 },
		{ "\xc1\xbf", -1, 0 },
		{ "\xe0\x9f\xbf", -1, 0 },
		{ "\xed\xa0\x80", -1, 0 },
		{ "\xf0\x8f\xbf\xbf", -1, 0 },
		{ "\xf4\x90\x80\x80", -1, 0 },
		{ "\xe2\x82", -2, 0 },
		{ "\xf0\x90\x80", -3, 0 },
	};
	char text[100];

	for (size_t i = 0; i < SC_COUNT(cases); i++) {
		int len = sc_utf8_char(cases[i].text, strlen(cases[i].text));

		CHECK_INT(len, cases[i].len);
		CHECK(len < 0 || sc_utf8_code_point(cases[i].text, len) == cases[i].point);
		for (int at = 0; at <= 80; at++) {
			snprintf(text, sizeof(text), "%*s%s%*s", at, "", cases[i].text, 80 - at,
				 "");
			CHECK_INT(sc_utf8_valid_len(sc_span_str(text)), len < 0 ? at : 80 + len);
		}
	}
	CHECK_INT(sc_utf8_truncate(SC_SPAN("a\u20acz"), 3).len, 1);
	CHECK_INT(sc_utf8_truncate(SC_SPAN("a\u20acz"), 4).len, 4);
}

TEST(integers_have_the_given_byte_order)
{
	char text[] = "........";

	sc_put_be(text + 1, 3, 0xff616263);
	sc_put_le(text + 4, 3, 0xff616263);
	CHECK_STR(text, ".abccba.");
	CHECK_INT(sc_get_be(text, 2), 0x2e61);
	CHECK_INT(sc_get_le32(text), 0x6362612e);
	CHECK_INT(sc_get_be64("\1\2\3\4\5\6\7\10"), 0x0102030405060708);
}

TEST(rfc3339_is_strict)
{
	int64_t us;

	CHECK(sc_parse_rfc3339(SC_SPAN("1970-01-01t01:00:60.12345678901234567890+01:00"), &us));
	CHECK_INT(us, 60123456);
	CHECK(!sc_parse_rfc3339(SC_SPAN("1970-01-01T00:00:00.1234567x901234567890Z"), &us));
	CHECK(!sc_parse_rfc3339(SC_SPAN("1970-01-01T00:00:00Z\0"), &us));
	CHECK(!sc_parse_rfc3339(SC_SPAN("1970-01-01 00:00:00Z"), &us));
	CHECK(!sc_parse_rfc3339(SC_SPAN("1970-01-01"), &us));
	CHECK(!sc_parse_rfc3339(sc_span(NULL, 0), &us));
}
