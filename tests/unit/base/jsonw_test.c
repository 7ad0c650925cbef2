/* jsonw_test: exact output of the JSON writer, and what a full buffer leaves behind. */
#include "../check.h"
#include "base/err.h"
#include "base/jsonw.h"

static const char sample[] = "{\"u\":18446744073709551615,\"i\":-9223372036854775808,\n"
			     "\"a\":[\ntrue,{},null,null,null,null,\"\",-1.500000],\"k\\\"\":[1],"
			     "\"x\":1,\"o\":{\"t\":\"1970-01-01T00:00:00.000001Z\"}}\n";

static int write_sample(struct sc_jsonw *w)
{
	sc_jsonw_object(w, NULL);
	sc_jsonw_u64(w, "u", UINT64_MAX);
	sc_jsonw_i64(w, "i", INT64_MIN);
	sc_jsonw_array(sc_jsonw_newline(w), "a");
	sc_jsonw_bool(sc_jsonw_newline(w), NULL, true);
	sc_jsonw_object(w, NULL);
	sc_jsonw_members(w, "");
	sc_jsonw_end(w);
	sc_jsonw_u64_or_null(w, NULL, false, 1);
	sc_jsonw_i64_or_null(w, NULL, false, 1);
	sc_jsonw_str(w, NULL, NULL);
	sc_jsonw_span_or_null(w, NULL, SC_SPAN(""));
	sc_jsonw_span(w, NULL, sc_span(NULL, 0));
	sc_jsonw_seconds(w, NULL, -1500000);
	sc_jsonw_end(w);
	sc_jsonw_key(w, SC_SPAN("k\""));
	sc_jsonw_raw(w, NULL, SC_SPAN("[1]"));
	sc_jsonw_members(w, "\"x\":1");
	sc_jsonw_object(w, "o");
	sc_jsonw_time(w, "t", 1);
	return sc_jsonw_finish_line(w);
}

TEST(a_document_is_written_whole_or_not_at_all)
{
	for (size_t size = 1; size <= sizeof(sample); size++) {
		bool fits = size == sizeof(sample);
		char text[sizeof(sample)];
		struct sc_jsonw w = sc_jsonw_fixed(text, size);
		struct sc_bytes out;

		CHECK_INT(write_sample(&w), fits ? 0 : SC_E_NOMEM);
		CHECK_STR(text, fits ? sample : "");
		sc_bytes_init(&out, size);
		sc_bytes_putc(&out, '>');
		w = sc_jsonw_bytes(&out);
		CHECK_INT(write_sample(&w), fits ? 0 : SC_E_NOMEM);
		CHECK_MEM(out.data + 1, out.len - 1, fits ? sample : "");
		sc_bytes_done(&out);
	}
}

TEST(documents_follow_each_other_in_a_file)
{
	char text[2 * sizeof(sample)];
	FILE *file = fmemopen(text, sizeof(text), "w");
	struct sc_jsonw w = sc_jsonw_file(file);

	write_sample(&w);
	CHECK_INT(write_sample(&w), 0);
	fclose(file);
	CHECK_STR(text + strlen(sample), sample);
}

TEST(a_full_member_list_keeps_its_whole_members)
{
	char text[20];
	struct sc_jsonw w = sc_jsonw_fixed(text, sizeof(text));

	sc_jsonw_u64(&w, "a", 1);
	sc_jsonw_array(&w, "b");
	sc_jsonw_u64(&w, NULL, 1);
	sc_jsonw_str(&w, NULL, "does not fit");
	sc_jsonw_end(&w);
	sc_jsonw_u64(&w, "c", 1);
	CHECK_STR(text, "\"a\":1");
}

TEST(escapes_are_found_at_every_position)
{
	static const char *const cases[][2] = {
		{ "\"", "\\\"" },
		{ "\\", "\\\\" },
		{ "\b\t\n\f\r", "\\b\\t\\n\\f\\r" },
		{ "\x1f", "\\u001f" },
		{ "/\x7f\u20ac", "/\x7f\u20ac" },
		{ "\xe2\x82", "\ufffd\ufffd" },
	};
	char in[80], want[80], got[80];

	for (size_t i = 0; i < SC_COUNT(cases); i++)
		for (int at = 0; at <= 40; at++) {
			struct sc_jsonw w = sc_jsonw_fixed(got, sizeof(got));

			snprintf(in, sizeof(in), "%*s%s%*s", at, "", cases[i][0], 40 - at, "");
			snprintf(want, sizeof(want), "\"%*s%s%*s\"", at, "", cases[i][1], 40 - at,
				 "");
			sc_jsonw_str(&w, NULL, in);
			CHECK_STR(got, want);
		}
}

TEST(an_escape_is_found_in_a_string_of_any_length)
{
	char in[40], want[48], got[48];

	for (int len = 0; len <= 33; len++)
		for (int at = 0; at <= len; at++) {
			struct sc_jsonw w = sc_jsonw_fixed(got, sizeof(got));

			snprintf(in, sizeof(in), "%*s\n%*s", at, "", len - at, "");
			snprintf(want, sizeof(want), "\"%*s\\n%*s\"", at, "", len - at, "");
			sc_jsonw_str(&w, NULL, in);
			CHECK_STR(got, want);
		}
}

TEST(misuse_is_an_error_and_the_first_error_stays)
{
	char text[2000];
	struct sc_jsonw w = sc_jsonw_fixed(text, sizeof(text));

	sc_jsonw_end(&w);
	sc_jsonw_check(&w, SC_E_IO);
	CHECK_INT(sc_jsonw_finish(&w), SC_E_INTERNAL);
	for (int depth = 512; depth <= 513; depth++) {
		w = sc_jsonw_fixed(text, sizeof(text));
		for (int i = 0; i < depth; i++)
			sc_jsonw_array(&w, NULL);
		CHECK_INT(sc_jsonw_finish(&w), depth == 512 ? 0 : SC_E_INTERNAL);
	}
}

TEST(base64_has_padding_only_at_its_end)
{
	static const char zeros[3001];
	char text[5000];
	struct sc_jsonw w = sc_jsonw_fixed(text, sizeof(text));

	sc_jsonw_base64(&w, NULL, sc_span(zeros, sizeof(zeros)));
	CHECK_INT(strspn(text + 1, "A"), 4002);
	CHECK_STR(text + 4003, "==\"");
}

TEST(other_code_can_append_values_until_an_error)
{
	struct sc_bytes out = { .max = 100 };
	struct sc_jsonw w = sc_jsonw_bytes(&out);

	sc_jsonw_check(&w, sc_bytes_puts(sc_jsonw_value(&w, "a"), "1"));
	sc_jsonw_value(&w, "b");
	sc_jsonw_check(&w, SC_E_DATA);
	sc_jsonw_check(&w, sc_bytes_puts(sc_jsonw_value(&w, "c"), "3"));
	CHECK_INT(sc_jsonw_finish(&w), SC_E_DATA);
	CHECK_SPAN(out, "\"a\":1");
	sc_bytes_done(&out);
}
