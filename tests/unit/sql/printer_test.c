/* Goal: each format quotes, escapes and aligns. Method: one row of text and a number. */
#include "sql/printer.h"

#include "../check.h"

static char printed[512];

static int collect(void *arg, struct sc_span data, struct sc_err *err)
{
	(void)err;
	return sc_bytes_put(arg, data.data, data.len);
}

static void print(enum sc_print_format format, bool terminal, const char *text)
{
	static const struct sc_print_column columns[] = { { "s", SC_PRINT_TEXT },
							  { "n", SC_PRINT_NUMBER } };
	struct sc_print_options options = { .format = format, .terminal = terminal };
	struct sc_bytes out = sc_bytes_fixed(printed, sizeof(printed) - 1);
	struct sc_printer *printer = sc_printer_new(&options, columns, 2, collect, &out);
	struct sc_span row[] = { { text, text ? strlen(text) : 0 }, SC_SPAN("-1") };

	CHECK(printer);
	CHECK_INT(sc_printer_row(printer, row, NULL), 0);
	CHECK_INT(sc_printer_flush(printer, NULL), 0);
	sc_printer_free(printer);
	printed[out.len] = '\0';
}

TEST(csv_quotes_text_and_guards_formulas)
{
	static const char *const cases[][2] = {
		{ NULL, "" },
		{ "", "\"\"" },
		{ "a\"b\"", "\"a\"\"b\"\"\"" },
		{ "a\nb", "\"a\nb\"" },
		{ "a;=1", "\"a;=1\"" },
		{ "-1.5", "-1.5" },
		{ "-1+2", "\"'-1+2\"" },
		{ " =A1", "\"' =A1\"" },
		{ "@x", "\"'@x\"" },
		{ "\t=1", "\"'\t=1\"" },
	};
	char expected[64];

	for (size_t i = 0; i < SC_COUNT(cases); i++) {
		print(SC_PRINT_CSV, false, cases[i][0]);
		snprintf(expected, sizeof(expected), "s,n\n%s,-1\n", cases[i][1]);
		CHECK_STR(printed, expected);
	}
}

TEST(table_aligns_wide_and_combining_characters)
{
	print(SC_PRINT_TABLE, false, "日本e\u0301");
	CHECK_STR(printed, "s       n\n-----  --\n日本e\u0301  -1\n");
}

TEST(terminal_gets_no_control_characters)
{
	print(SC_PRINT_JSON, true, "\x1b\x7f\xc2\x9b");
	CHECK_STR(printed, "{\"s\":\"\\u001b\\u007f\\u009b\",\"n\":-1}\n");
	print(SC_PRINT_CSV, true, "\x1b\n");
	CHECK_STR(printed, "s,n\n\"\\u001b\\n\",-1\n");
}
