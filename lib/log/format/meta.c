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
