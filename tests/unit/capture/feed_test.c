/* The pure parts of a capture: cursor templates, redirect targets and decompression. */
#include <zlib.h>
#include <zstd.h>

#include "../check.h"
#include "capture/decoder.h"
#include "capture/redirect.h"
#include "capture/template.h"

TEST(a_cursor_is_escaped_for_its_position_in_a_message)
{
	static const char *const cases[][3] = {
		{ "[{cursor},\"{cursor}\"]", "\"a\\\"b\"", "[\"a\\\"b\",\"a\\\"b\"]" },
		{ "[{cursor},\"{cursor}\"]", "", "[null,\"\"]" },
		{ "42[\"\\\"{cursor}\"]", "[\"x\"]", "42[\"\\\"[\\\"x\\\"]\"]" },
		{ "FROM {cursor}", "\"a\\\"b\"", "FROM a\"b" },
		{ "[{cursor.a.b},{cursor.c}]", "{\"a\":{\"b\":1.50}}", "[1.50,null]" },
		{ "{cursors} {cursor", "1", "{cursors} {cursor" },
	};

	for (size_t i = 0; i < SC_COUNT(cases); i++) {
		char text[100];
		struct sc_bytes out = sc_bytes_fixed(text, sizeof(text));

		CHECK_INT(sc_template_message(sc_span_str(cases[i][0]), sc_span_str(cases[i][1]),
					      &out),
			  0);
		CHECK_MEM(out.data, out.len, cases[i][2]);
	}
}

TEST(a_query_parameter_without_a_value_is_omitted)
{
	char text[100];
	struct sc_bytes out = sc_bytes_fixed(text, sizeof(text));
	struct sc_err err;

	CHECK_OK(sc_template_url(SC_SPAN("/?a={cursor.a}&b={cursor.b}&c"),
				 SC_SPAN("{\"b\":\"&/\"}"), &out, &err),
		 &err);
	CHECK_MEM(out.data, out.len, "/?b=%26%2F&c");
}

TEST(a_redirect_keeps_the_login_only_within_the_origin)
{
	static const struct {
		const char *location, *url;
		int rc;
	} cases[] = {
		{ "/x#f", "https://u:p@a/x", 0 },
		{ "x?t=1:2", "https://u:p@a/b/x?t=1:2", 0 },
		{ "../../x", "https://u:p@a/x", 0 },
		{ "?r", "https://u:p@a/b/c?r", 0 },
		{ "wss://A/x", "wss://u:p@a/x", 0 },
		{ "//z/x", "https://z/x", 1 },
		{ "https://a:8/", "https://a:8/", 1 },
		{ "http://a/", NULL, SC_E_PROTOCOL },
		{ "ws+unix:socket", NULL, SC_E_PROTOCOL },
		{ "ftp://a/", NULL, SC_E_PROTOCOL },
	};

	for (size_t i = 0; i < SC_COUNT(cases); i++) {
		struct sc_bytes url;
		struct sc_err err;

		sc_bytes_init(&url, 1000);
		CHECK_INT(sc_bytes_puts(&url, "https://u:p@a/b/c?q"), 0);
		CHECK_INT(sc_redirect_follow(&url, sc_span_str(cases[i].location), &err),
			  cases[i].rc);
		if (cases[i].url)
			CHECK_MEM(url.data, url.len, cases[i].url);
		sc_bytes_done(&url);
	}
}

static char plain[128 << 10], packed[4096];

static void check_decoder(enum sc_codec codec, size_t len)
{
	struct sc_decoder *d = NULL;
	struct sc_span got = { 0 };
	struct sc_err err;

	CHECK_OK(sc_decoder_new(codec, NULL, sizeof(plain), &d, &err), &err);
	for (size_t cut = 0; cut < len; cut++)
		CHECK_INT(sc_decoder_run(d, sc_span(packed, cut), &got, &err), SC_E_DATA);
	CHECK_OK(sc_decoder_run(d, sc_span(packed, len), &got, &err), &err);
	CHECK(sc_span_equal(got, sc_span(plain, sizeof(plain))));
	sc_decoder_free(d);
	CHECK_OK(sc_decoder_new(codec, NULL, sizeof(plain) - 1, &d, &err), &err);
	CHECK_INT(sc_decoder_run(d, sc_span(packed, len), &got, &err), SC_E_DATA);
	sc_decoder_free(d);
}

TEST(decoding_rejects_truncation_and_honors_the_limit_exactly)
{
	static const int window_bits[] = { 31, 15, -15 };

	for (size_t i = 0; i < SC_COUNT(window_bits); i++) {
		z_stream z = { .next_in = (Bytef *)plain,
			       .avail_in = sizeof(plain),
			       .next_out = (Bytef *)packed,
			       .avail_out = sizeof(packed) };

		CHECK_INT(deflateInit2(&z, 6, Z_DEFLATED, window_bits[i], 8, 0), Z_OK);
		CHECK_INT(deflate(&z, Z_FINISH), Z_STREAM_END);
		check_decoder(i ? SC_CODEC_DEFLATE : SC_CODEC_GZIP, z.total_out);
		deflateEnd(&z);
	}
	check_decoder(SC_CODEC_ZSTD,
		      ZSTD_compress(packed, sizeof(packed), plain, sizeof(plain), 1));
}
