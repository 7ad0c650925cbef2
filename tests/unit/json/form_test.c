/* Input that is not one JSON value per line is named, and none of its lines becomes a row. */
#include "json/form.h"

#include "../check.h"
#include "json/scan.h"

/* VERDICTS has a letter per line: row, text, text with a warning, or '-' for refused. */
static void expect(bool wrap, const char *input, const char *verdicts, const char *diagnosis)
{
	struct sc_form form = { 0 };
	char got[32] = "", message[1024] = "";
	size_t count = 0;

	for (struct sc_span rest = sc_span_str(input); rest.len; count++) {
		struct sc_span line = sc_span_split(&rest, '\n');
		struct sc_json value;
		struct sc_err err;
		int rc = sc_form_next(&form, &line, &err);

		got[count] = '-';
		if (rc == 0 && sc_json_scan(line, &value, &err) == 0)
			got[count] = 'r';
		else if (rc == 0 && !wrap)
			sc_form_explain(&form, line, &err);
		else if (rc == 0 && (rc = sc_form_wrap(&form, line, &err)) >= 0)
			got[count] = rc ? 'w' : 't';
		if (!message[0] && strchr("-w", got[count]))
			sc_err_line(&err, message, sizeof(message));
	}
	if (strcmp(got, verdicts) != 0 || !strstr(message, diagnosis))
		FAIL("%s: %s, %s", input, got, message);
}

TEST(other_forms_are_named_and_give_no_rows)
{
	for (int wrap = 0; wrap < 2; wrap++) {
		expect(wrap, "{\n  \"a\": [\n    1\n  ]\n}\n{}", "-----r", "jq -c .");
		expect(wrap, "[\r\n  {\"a\":\"]\"},\r\n  {}\r\n]\r\n1", "----r", "jq -c '.[]'");
		expect(wrap, "[\n{}\n,\n{}\n]", "-----", "jq -c '.[]'");
		expect(wrap, "[{},\n{}\n]", "---", "jq -c '.[]'");
		expect(wrap, "{\"data\":[\n{},\n{}\n]}", "----", "jq -c");
		expect(wrap, "{}{}\n{}\r{}", "--", "several JSON values");
		expect(wrap, "{\"a\":NaN}\n[-Infinity]\n\"NaN\"", "--r", "NaN");
		expect(wrap, "{'t': datetime.date(2026, 1, 1)}", "-", "json.dumps");
		expect(wrap, "[1,]", "-", "comma");
		expect(wrap, "{ a: 1, b: 'x' }", "-", "JSON.stringify");
		expect(wrap, "\033[1;39m{\033[0m", "-", "color");
		expect(wrap, "\x1f\x8b\x08\n7", "--", "gzip -dc");
		expect(wrap, "\xff\xfe{", "-", "iconv -f UTF-16");
	}
	expect(false, "a;b\n1,5;2", "--", "--ifs");
	expect(false, "a\tb", "-", "TSV");
	expect(false, "\"\xe9\"", "-", "iconv");
}

TEST(marks_and_separators_are_skipped)
{
	expect(false, "\xef\xbb\xbf{}\n\x1e{}", "rr", "");
}

TEST(rows_after_a_truncated_row_are_kept)
{
	expect(false, "{\n{}\n{\"a\":\n{}\n{\"a\":1,\n{}\n[7,\n[8,{}]\n{\"a\n{}", "-r-r-r-r-r", "");
}

TEST(a_bad_line_among_rows_is_wrapped_with_a_warning)
{
	expect(true, "{}\n{\"a\":NaN}\n{}", "rwr", "NaN");
	expect(true, "{}\n{\"a\":1,\n{}", "rwr", "truncated");
	expect(true, "{}\n[\n 1\n]", "rwrt", "jq -c");
}

TEST(text_is_wrapped)
{
	expect(true, "[INFO] got {'a': 1}\n{}", "tr", "");
	expect(true, "[ 1.5] up {", "t", "");
	expect(true, "{\"a\":01}", "w", "malformed");
	expect(true, "a,b\n1,2", "wt", "CSV");
	expect(true, "2027-01-04 09:30:00,605 INFO started", "t", "");
	expect(true, "2027-01-04 09:30:00,605: started", "t", "");
	expect(true, "2027-01-04 09:30:00,605,7", "w", "CSV");
	expect(true, "hello, world\n{\n}", "twt", "jq -c");
}

TEST(a_line_that_was_meant_as_json_gets_a_warning_even_among_text)
{
	expect(true, "up\n[a][b] c {\na,b\ndata: 1\n[\"a] b\",", "ttttw", "truncated");
	expect(true, "up\n[1] 2 left\n[1] ,", "ttw", "comma");
	expect(true, "up\n{'a': 1}", "tw", "Python");
	expect(true, "up\n\033[1m{\033[0m", "tw", "color");
}
