/* msg/wire/json.c: msgpack values as JSON text. The way back is in json_pack.c. */
#include "msg/wire/json.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/utf8.h"
#include "msg/wire/json_internal.h"
#include "msg/wire/scan.h"

const char *const sc_msg_json_names[] = {
	[SC_MSG_JSON_BIN] = "$bin",     [SC_MSG_JSON_STR] = "$str", [SC_MSG_JSON_EXT] = "$ext",
	[SC_MSG_JSON_FLOAT] = "$float", [SC_MSG_JSON_MAP] = "$map",
};

/*
 * Whether a map is an object can be told at its end only. So the value is read twice: first each
 * map, in the order in which they begin, gets its answer; then it is printed. Both are one pass,
 * so the time does not grow with the depth. The recursion is limited by SC_PACKED_DEPTH_MAX.
 */
struct printer {
	struct sc_jsonw *w;
	struct sc_span rest;   /* not read yet in this pass */
	struct sc_bytes plain; /* a byte a map: it is an object */
	struct sc_bytes keys;  /* of the open maps, as struct sc_span */
	size_t maps;           /* printed so far */
};

static struct sc_packed next_item(struct printer *p)
{
	struct sc_packed item = { 0 };

	(void)sc_packed_next(&p->rest, &item); /* the scanner has seen it */
	return item;
}

static bool any_twice(struct sc_span *keys, size_t count)
{
	if (count > 1)
		qsort(keys, count, sizeof(*keys), sc_span_compare);
	for (size_t i = 1; i < count; i++)
		if (sc_span_equal(keys[i - 1], keys[i]))
			return true;
	return false;
}

static bool is_name(struct sc_span key)
{
	for (size_t i = 0; i < SC_MSG_JSON_NAMES; i++)
		if (sc_span_is(key, sc_msg_json_names[i]))
			return true;
	return false;
}

static struct sc_packed survey(struct printer *p);

static void survey_map(struct printer *p, uint32_t count)
{
	size_t number = p->plain.len, keys_from = p->keys.len;
	bool plain = true;

	sc_jsonw_check(p->w, sc_bytes_putc(&p->plain, count == 0));
	for (uint32_t i = 0; i < count; i++) {
		struct sc_packed key = survey(p);

		plain = plain && key.kind == SC_PACKED_STR && sc_utf8_valid(key.bytes);
		if (plain)
			sc_jsonw_check(p->w, sc_bytes_put(&p->keys, &key.bytes, sizeof(key.bytes)));
		survey(p);
	}
	if (plain && count && !p->w->error) {
		/* aligned: nothing but spans is in there */
		struct sc_span *keys = (void *)(p->keys.data + keys_from);

		p->plain.data[number] = count == 1 ? !is_name(keys[0]) : !any_twice(keys, count);
	}
	p->keys.len = keys_from;
}

/* Reads one whole value and returns its first item. */
static struct sc_packed survey(struct printer *p)
{
	struct sc_packed item = next_item(p);

	if (item.kind == SC_PACKED_MAP)
		survey_map(p, item.count);
	for (uint32_t i = 0; item.kind == SC_PACKED_ARRAY && i < item.count; i++)
		survey(p);
	return item;
}

static void put_bytes(struct sc_jsonw *w, const char *key, const char *name, struct sc_span data)
{
	sc_jsonw_object(w, key);
	sc_jsonw_base64(w, name, data);
	sc_jsonw_end(w);
}

void sc_msg_json_write_str(struct sc_jsonw *w, const char *key, struct sc_span text)
{
	if (sc_utf8_valid(text))
		sc_jsonw_utf8(w, key, text);
	else
		put_bytes(w, key, "$str", text);
}

/* The fewest digits that give the same double again, and never the look of an integer. */
static void put_float(struct sc_jsonw *w, double value)
{
	char text[40];

	if (!isfinite(value)) {
		sc_jsonw_object(w, NULL);
		sc_jsonw_str(w, "$float", isnan(value) ? "nan" : value > 0 ? "inf" : "-inf");
		sc_jsonw_end(w);
		return;
	}
	/* a normal one gives back any 15 digits, without zeros behind them; below are fewer */
	for (int digits = isnormal(value) ? 15 : 1; digits <= 17; digits++) {
		snprintf(text, sizeof(text), "%.*g", digits, value);
		if (strtod(text, NULL) == value)
			break;
	}
	if (!strpbrk(text, ".e"))
		memcpy(text + strlen(text), ".0", 3);
	sc_jsonw_raw(w, NULL, sc_span_str(text));
}

static void put_value(struct printer *p);

static void put_array(struct printer *p, uint32_t count)
{
	sc_jsonw_array(p->w, NULL);
	while (count--)
		put_value(p);
	sc_jsonw_end(p->w);
}

static void put_map(struct printer *p, uint32_t count)
{
	sc_jsonw_object(p->w, NULL);
	if (p->plain.data[p->maps++]) {
		while (count--) {
			sc_jsonw_key(p->w, next_item(p).bytes);
			put_value(p);
		}
	} else {
		sc_jsonw_array(p->w, "$map");
		while (count--)
			put_array(p, 2);
		sc_jsonw_end(p->w);
	}
	sc_jsonw_end(p->w);
}

static void put_value(struct printer *p)
{
	struct sc_packed item = next_item(p);

	switch (item.kind) {
	case SC_PACKED_NIL:
		sc_jsonw_null(p->w, NULL);
		break;
	case SC_PACKED_BOOL:
		sc_jsonw_bool(p->w, NULL, item.truth);
		break;
	case SC_PACKED_UINT:
		sc_jsonw_u64(p->w, NULL, item.u);
		break;
	case SC_PACKED_INT:
		sc_jsonw_i64(p->w, NULL, item.i);
		break;
	case SC_PACKED_FLOAT:
		put_float(p->w, item.f);
		break;
	case SC_PACKED_STR:
		sc_msg_json_write_str(p->w, NULL, item.bytes);
		break;
	case SC_PACKED_BIN:
		put_bytes(p->w, NULL, "$bin", item.bytes);
		break;
	case SC_PACKED_EXT:
		sc_jsonw_object(p->w, NULL);
		sc_jsonw_array(p->w, "$ext");
		sc_jsonw_i64(p->w, NULL, item.ext);
		sc_jsonw_base64(p->w, NULL, item.bytes);
		sc_jsonw_end(p->w);
		sc_jsonw_end(p->w);
		break;
	case SC_PACKED_ARRAY:
		put_array(p, item.count);
		break;
	case SC_PACKED_MAP:
		put_map(p, item.count);
		break;
	}
}

int sc_msg_json_print(struct sc_span packed, struct sc_bytes *out, struct sc_err *err)
{
	struct sc_jsonw w = sc_jsonw_bytes(out);
	struct printer p = { .w = &w, .rest = packed };
	size_t len = 0;
	enum sc_packed_end end = sc_packed_value(packed, &len);

	if (end != SC_PACKED_OK)
		return sc_err_set(err, SC_E_DATA, "cannot print a value", "%s",
				  sc_packed_fault(end));
	if (len != packed.len)
		return sc_err_set(err, SC_E_DATA, "cannot print a value",
				  "%zu bytes follow its end", packed.len - len);
	sc_bytes_init(&p.plain, SIZE_MAX / 2);
	sc_bytes_init(&p.keys, SIZE_MAX / 2);
	survey(&p);
	p.rest = packed;
	if (!w.error)
		put_value(&p);
	sc_bytes_done(&p.plain);
	sc_bytes_done(&p.keys);
	return w.error ? sc_err_nomem(err, "cannot print a value") : 0;
}
