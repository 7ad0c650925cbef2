/* Small files give the same lines however they were saved; errors name the line, not its content. */
#include "text/textfile.h"

#include "../check.h"

TEST(every_encoding_gives_the_same_value)
{
	const struct sc_span forms[] = {
		SC_SPAN("xy"),
		SC_SPAN("\xef\xbb\xbfxy\r\n"),
		SC_SPAN("\r \t\r xy\xc2\xa0\r\r"),
		SC_SPAN("\xff\xfex\0y\0\r\0\n\0"),
		SC_SPAN("\xfe\xff\0x\0y"),
		SC_SPAN("\xff\xfe\0\0x\0\0\0y\0\0\0"),
	};
	struct sc_textfile file;
	struct sc_span value;
	struct sc_err err;

	for (size_t i = 0; i < SC_COUNT(forms); i++) {
		CHECK_OK(sc_textfile_init(&file, forms[i], "f", "file", &err), &err);
		CHECK_OK(sc_textfile_value(&file, &value, &err), &err);
		CHECK_SPAN(value, "xy");
		sc_textfile_done(&file);
	}
	CHECK_OK(sc_textfile_init(&file, SC_SPAN("\xff\xfe\xe9\0\xac\x20\x3d\xd8\0\xde"), "f",
				  "file", &err),
		 &err);
	CHECK_SPAN(file.text, "\u00e9\u20ac\U0001f600");
	sc_textfile_done(&file);
}

TEST(skipped_lines_are_counted)
{
	struct sc_textfile file;
	struct sc_span line;
	struct sc_err err;

	CHECK_OK(sc_textfile_init(&file, SC_SPAN(" x \r\r\n  \r\n # note\n\xef\xbb\xbf y \n\n"),
				  "f", "file", &err),
		 &err);
	CHECK(sc_textfile_line(&file, &line));
	CHECK_SPAN(line, " x ");
	CHECK(sc_textfile_entry(&file, &line));
	CHECK_SPAN(line, "y");
	CHECK(!sc_textfile_line(&file, &line));
	CHECK_INT(file.line, 4);
	sc_textfile_done(&file);
}

TEST(errors_name_the_line_and_cause)
{
	const struct {
		struct sc_span text;
		const char *reason;
	} cases[] = {
		{ SC_SPAN(""), "it is empty" },
		{ SC_SPAN("secret\n\nsecret"), "line 3: it holds more than one line" },
		{ SC_SPAN("secret\033[0m"), "line 1: it contains a control character" },
		{ SC_SPAN("secret\nx\0"),
		  "line 2: a NUL byte, as in binary data or appended UTF-16" },
		{ SC_SPAN("\xff\xfe\n\0x"), "line 2: invalid UTF-16" },
		{ SC_SPAN("\xff\xfe\x3d\xd8x\0"), "line 1: invalid UTF-16" },
		{ SC_SPAN("\x1f\x8b\x08"), "it is gzip-compressed" },
	};
	struct sc_textfile file;
	struct sc_span value;
	struct sc_err err;

	for (size_t i = 0; i < SC_COUNT(cases); i++) {
		int rc = sc_textfile_init(&file, cases[i].text, "f", "token file", &err);

		CHECK_INT(rc < 0 ? rc : sc_textfile_value(&file, &value, &err), SC_E_CONFIG);
		CHECK_STR(err.object, "token file 'f'");
		CHECK_STR(err.reason, cases[i].reason);
		sc_textfile_done(&file);
	}
}
