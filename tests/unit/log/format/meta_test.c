/* The stored layout of metadata, and the values that its readers reject. */
#include "log/format/meta.h"

#include "../../check.h"

static struct sc_json value;

static const struct sc_json *scan(const char *text)
{
	CHECK_INT(sc_json_scan(sc_span_str(text), &value, NULL), 0);
	return &value;
}

TEST(document_layout)
{
	char text[64];
	struct sc_bytes out = sc_bytes_fixed(text, sizeof(text));
	struct sc_jsonw w = sc_meta_begin(&out, 2, "id");

	sc_jsonw_array(&w, "held");
	sc_meta_put_tuple(&w, (uint64_t[]){ 1, 9 }, 2);
	CHECK_INT(sc_jsonw_finish(&w), 0);
	CHECK(sc_span_is(sc_bytes_span(&out),
			 "{\"format\":2,\n\"stream_id\":\"id\",\"held\":[[1,9]]}"));
}

TEST(strings_are_plain_and_fit)
{
	static const char *const rejected[] = { "\"\"", "\"abcd\"", "\"\\n\"", "1", "[1]" };
	char text[4];

	CHECK(sc_meta_text(scan("{\"id\":\"abc\"}"), "id", text, sizeof(text)));
	CHECK(strcmp(text, "abc") == 0);
	for (size_t i = 0; i < SC_COUNT(rejected); i++)
		CHECK(!sc_meta_string(scan(rejected[i]), text, sizeof(text)));
}

TEST(numbers_stop_at_the_limit_or_another_value)
{
	uint64_t numbers[2];

	CHECK_INT(sc_meta_numbers(scan("[1,2,3]"), numbers, 2), 2);
	CHECK_INT(numbers[1], 2);
	CHECK_INT(sc_meta_numbers(scan("[1,-2]"), numbers, 2), 1);
	CHECK_INT(sc_meta_numbers(scan("{\"a\":1}"), numbers, 2), 0);
}

static bool is_intact(const char *text)
{
	return sc_json_scan(sc_span_str(text), &value, NULL) == 0 &&
	       sc_meta_is_intact(sc_span_str(text), &value);
}

TEST(a_checksum_covers_every_bit_of_the_members_before_it)
{
	char text[128] = "prefix";
	struct sc_bytes out = sc_bytes_fixed(text, sizeof(text) - 1);
	char *document = text + (out.len = strlen(text));
	struct sc_jsonw w = sc_meta_begin(&out, 2, "id");
	size_t covered = out.len;

	sc_meta_put_checksum(&w, &out);
	sc_jsonw_u64(&w, "later", 1);
	CHECK_INT(sc_jsonw_finish(&w), 0);
	CHECK(is_intact(document));
	for (char *at = document; at < text + covered; at++)
		for (int bit = 0; bit < 7; bit++) {
			*at = (char)(*at ^ 1 << bit);
			CHECK(!is_intact(document));
			*at = (char)(*at ^ 1 << bit);
		}
	text[out.len - 2] = '2';
	CHECK(is_intact(document));
	CHECK(is_intact("{\"format\":2}"));
	CHECK(!is_intact("{\"checksum\":null}"));
}
