/* The validator of compact lines against sc_json_scan, on short texts and on every change of a byte. */
#include <stdlib.h>

#include "../check.h"
#include "json/compact.h"
#include "json/scan.h"

#define NEXT_LINE "\"long enough for a vector\"\n"

/* The text is on the heap, so that a sanitizer notices a read past its end. */
static size_t count_lines(struct sc_span line, struct sc_span after)
{
	char *text = calloc(1, line.len + after.len);
	struct sc_span rest = sc_span(text, line.len + after.len);
	size_t count;

	if (!text)
		abort();
	memcpy(text, line.data, line.len);
	memcpy(text + line.len, after.data, after.len);
	count = sc_json_skip_compact_lines(&rest);
	free(text);
	return count;
}

static void compare(struct sc_span line)
{
	struct sc_json value;
	bool is_compact = sc_json_scan(line, &value, NULL) == 0, in_string = false;

	for (size_t i = 0; is_compact && i < line.len; i++) {
		in_string ^= line.data[i] == '"';
		is_compact = in_string || line.data[i] > ' ';
		i += line.data[i] == '\\';
	}
	CHECK_INT(count_lines(line, SC_SPAN("\n")), is_compact ? 1 : 0);
	CHECK_INT(count_lines(line, SC_SPAN("\n" NEXT_LINE)), is_compact ? 2 : 0);
}

static void compare_extensions(char *text, size_t len, size_t len_max)
{
	compare(sc_span(text, len));
	for (const char *c = "{}[]\",:01.e- "; len < len_max && *c; c++) {
		text[len] = *c;
		compare_extensions(text, len + 1, len_max);
	}
}

TEST(every_short_text_is_judged_as_by_the_scanner)
{
	char text[5] = "";

	compare_extensions(text, 0, sizeof(text));
}

TEST(every_changed_byte_and_prefix_is_judged_as_by_the_scanner)
{
	char text[] = "{\"a\":[0,-1.5,10.25E+3,1234567890123456789012345,[],{}],\"\":{\"b\":true},"
		      "\"a key of over 16 bytes\":[null,false,{\"\\\"\\u00e9\":\"\xe2\x82\xac\"}]}";

	CHECK_INT(count_lines(sc_span_str(text), SC_SPAN("\n")), 1);
	for (size_t at = 0; at < sizeof(text) - 1; at++) {
		const char saved = text[at];

		compare(sc_span(text, at));
		for (int byte = 0; byte < 256; byte++) {
			text[at] = (char)byte;
			compare(sc_span(text, sizeof(text) - 1));
		}
		text[at] = saved;
	}
}

TEST(deep_and_unterminated_lines_are_left_to_the_scanner)
{
	struct sc_span rest = SC_SPAN("1\n{}\n[1, 2]\n3\n");
	char text[140];

	for (size_t depth = 1; 2 * depth <= sizeof(text); depth++) {
		memset(text, '[', depth);
		memset(text + depth, ']', depth);
		CHECK_INT(count_lines(sc_span(text, 2 * depth), SC_SPAN("\n")), depth <= 63);
	}
	CHECK_INT(count_lines(SC_SPAN("1\n"), SC_SPAN("2")), 0);
	CHECK_INT(sc_json_skip_compact_lines(&rest), 2);
	CHECK_SPAN(rest, "[1, 2]\n3\n");
}
