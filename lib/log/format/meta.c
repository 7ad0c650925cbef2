/* meta.c: values in the JSON metadata of logs, segments and archives. */
#include "log/format/meta.h"

#include <inttypes.h>
#include <xxhash.h>

#include "text/encoding.h"

#define CHECKSUM_SIZE sizeof("\"0123456789abcdef\"")

bool sc_meta_string(const struct sc_json *value, char *ret_text, size_t size)
{
	size_t len = value->text.len - 2; /* without the quotes */

	if (value->kind != SC_JSON_STRING || len == 0 || len >= size ||
	    memchr(value->text.data + 1, '\\', len))
		return false;
	memcpy(ret_text, value->text.data + 1, len);
	ret_text[len] = 0;
	return true;
}

bool sc_meta_text(const struct sc_json *object, const char *name, char *ret_text, size_t size)
{
	struct sc_json member;

	return sc_json_get(object, name, &member) && sc_meta_string(&member, ret_text, size);
}

size_t sc_meta_numbers(const struct sc_json *array, uint64_t *ret_numbers, size_t max)
{
	struct sc_json_walk walk;
	struct sc_json item;
	size_t count = 0;

	if (array->kind != SC_JSON_ARRAY)
		return 0;
	sc_json_walk_init(&walk, array);
	while (count < max && sc_json_walk_next(&walk, NULL, &item) &&
	       sc_json_u64(&item, &ret_numbers[count]))
		count++;
	return count;
}

struct sc_jsonw sc_meta_begin(struct sc_bytes *out, unsigned format, const char *stream_id)
{
	struct sc_jsonw w = sc_jsonw_bytes(out);

	sc_jsonw_object(&w, NULL);
	sc_jsonw_u64(&w, "format", format);
	sc_jsonw_str(sc_jsonw_newline(&w), "stream_id", stream_id);
	return w;
}

void sc_meta_put_numbers(struct sc_jsonw *w, const uint64_t *numbers, size_t count)
{
	for (size_t i = 0; i < count; i++)
		sc_jsonw_u64(w, NULL, numbers[i]);
}

void sc_meta_put_tuple(struct sc_jsonw *w, const uint64_t *numbers, size_t count)
{
	sc_jsonw_array(w, NULL);
	sc_meta_put_numbers(w, numbers, count);
	sc_jsonw_end(w);
}

/* As a JSON string. Line ends do not count, because an editor may save them as CRLF. */
static struct sc_span checksum_of(struct sc_span text, char ret_json[CHECKSUM_SIZE])
{
	uint64_t hash = 0;

	while (text.len) {
		struct sc_span line = sc_span_split(&text, '\n');

		if (sc_span_ends(line, SC_SPAN("\r")))
			line.len--;
		hash = XXH3_64bits_withSeed(line.data, line.len, hash);
	}
	snprintf(ret_json, CHECKSUM_SIZE, "\"%016" PRIx64 "\"", hash);
	return sc_span_str(ret_json);
}

void sc_meta_put_checksum(struct sc_jsonw *w, const struct sc_bytes *out)
{
	char json[CHECKSUM_SIZE];

	sc_jsonw_key(sc_jsonw_newline(w), SC_SPAN("checksum"));
	sc_jsonw_raw(w, NULL, checksum_of(sc_span_skip(sc_bytes_span(out), w->start), json));
}

bool sc_meta_has_checksum(const struct sc_json *root)
{
	struct sc_json stored;

	return sc_json_get(root, "checksum", &stored);
}

bool sc_meta_is_intact(struct sc_span text, const struct sc_json *root)
{
	struct sc_span covered = sc_encoding_skip_bom(text);
	char json[CHECKSUM_SIZE];
	struct sc_json stored;

	if (!sc_json_get(root, "checksum", &stored))
		return true;
	covered.len = (size_t)(stored.text.data - covered.data);
	return sc_span_equal(stored.text, checksum_of(covered, json));
}
