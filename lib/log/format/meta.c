/* meta.c: values in the JSON metadata of logs, segments and archives. */
#include "log/format/meta.h"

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
