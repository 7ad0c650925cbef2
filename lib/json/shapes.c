/* json/shapes.c: one pass over each row, along a tree of the paths that have occurred. */
#include "json/shapes.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/sys.h"
#include "json/infer_internal.h"
#include "json/schema_internal.h"
#include "json/strings.h"

#define TEXT_BYTES_MAX (256U << 10)
#define PATHS_MAX (2 * (size_t)SC_SCHEMA_NODES_MAX)
#define SHORT_NUMBER_MAX 15 /* without an exponent, its kind alone decides its class */
#define BLOCK 16
#define HOT static inline __attribute__((always_inline))

/* The classes of values are enum sc_json_kind and these. Strings also count by their form. */
enum { QUOTED_FRACTION = SC_JSON_OBJECT + 1, LONG_NUMBER };

/* The row, a member of an object, or all elements of an array. */
struct path {
	uint64_t classes; /* a bit for each that has occurred */
	uint64_t object;  /* the number of the last one that had this member */
	/* The members that have recently come first in it, and after it. */
	struct path *first[2], *next[2];
	struct path *element, *parent, *older;
	uint8_t form, depth;
	bool is_open; /* the text has the start of its current value */
	struct sc_table members;
	struct sc_table_entry entry;
	size_t key_len;
	char key[]; /* with its quotes and colon; then the name, and BLOCK zeroes */
};

/* Functions that return a position in the row return NULL to give up. */
struct sc_shapes {
	struct sc_scan scan;
	struct path *row, *newest;
	size_t path_count;
	uint64_t offset, objects;
	struct sc_bytes text, name;
	bool gave_up, no_memory;
};

static struct path *add_path(struct sc_shapes *s, struct path *parent, struct sc_span key,
			     struct sc_span name)
{
	struct path *path;

	if (s->path_count++ >= PATHS_MAX || s->text.full)
		return NULL;
	path = sc_calloc(1, sizeof(*path) + key.len + 1 + name.len + BLOCK);
	s->no_memory |= !path;
	if (!path)
		return NULL;
	path->parent = parent;
	path->depth = parent ? parent->depth + 1 : 0;
	path->older = s->newest;
	s->newest = path;
	if (parent && key.len) {
		*(char *)mempcpy(path->key, key.data, key.len) = ':';
		path->key_len = key.len + 1;
		name.data = memcpy(path->key + path->key_len, name.data, name.len);
		sc_table_insert(&parent->members, &path->entry, name);
	}
	return path;
}

struct sc_shapes *sc_shapes_new(void)
{
	struct sc_shapes *s = sc_calloc(1, sizeof(*s));

	if (!s)
		return NULL;
	sc_bytes_init(&s->text, TEXT_BYTES_MAX);
	sc_bytes_init(&s->name, TEXT_BYTES_MAX);
	s->row = add_path(s, NULL, SC_SPAN(""), SC_SPAN(""));
	if (s->row)
		return s;
	free(s);
	return NULL;
}

void sc_shapes_free(struct sc_shapes *s)
{
	if (!s)
		return;
	for (struct path *path = s->newest, *older; path; path = older) {
		older = path->older;
		sc_table_done(&path->members);
		free(path);
	}
	sc_bytes_done(&s->text);
	sc_bytes_done(&s->name);
	free(s);
}

static void check_write(struct sc_shapes *s, int rc, const struct sc_bytes *bytes)
{
	s->gave_up |= rc < 0;
	s->no_memory |= rc < 0 && !bytes->full;
}

static void put(struct sc_shapes *s, struct sc_span text)
{
	check_write(s, sc_bytes_put(&s->text, text.data, text.len), &s->text);
}

/* Writes VALUE, after the start of each container around it that is not yet open. */
static void keep(struct sc_shapes *s, const struct path *path, struct sc_span value)
{
	struct path *parent = path->parent;

	if (!parent) {
		put(s, s->text.len ? SC_SPAN(",[") : SC_SPAN("[["));
		check_write(s, sc_bytes_putf(&s->text, "%" PRIu64 ",", s->offset), &s->text);
	} else if (parent->is_open) {
		put(s, SC_SPAN(","));
	} else {
		keep(s, parent, path->key_len ? SC_SPAN("{") : SC_SPAN("["));
		parent->is_open = true;
	}
	put(s, sc_span(path->key, path->key_len));
	put(s, value);
}

HOT bool has_class(const struct path *path, unsigned class)
{
	return path->classes >> class & 1;
}

HOT void keep_if_new(struct sc_shapes *s, struct path *path, unsigned class, struct sc_span value)
{
	if (has_class(path, class))
		return;
	path->classes |= UINT64_C(1) << class;
	keep(s, path, value);
}

static void classify_string(struct sc_shapes *s, struct path *path, struct sc_span value)
{
	const struct sc_span text = sc_span(value.data + 1, value.len - 2);
	const uint8_t form = sc_strings_add(path->form, text);
	const bool is_fraction = form <= SC_STRINGS_NUMBERS && sc_strings_is_fraction(text);
	const unsigned class = is_fraction ? QUOTED_FRACTION : SC_JSON_STRING;

	if (form == path->form && has_class(path, class))
		return;
	path->form = form;
	path->classes |= UINT64_C(1) << class | 1U << SC_JSON_STRING;
	if (sc_strings_add(SC_STRINGS_NONE, text) == SC_STRINGS_OTHER)
		value = SC_SPAN("\"x\"");
	keep(s, path, value);
}

#ifdef SC_SCAN_VECTOR
/* If the string whose text begins at P is a short number that shows nothing new: its end. Else NULL. */
HOT const char *skip_quoted_number(const struct path *path, const char *p, const char *end)
{
	unsigned others;
	int digits, quote;

	if (end - p <= BLOCK + 1 || !sc_scan_is_digit(*p))
		return NULL;
	others = sc_scan_no_digits(p) | 3U << BLOCK;
	digits = __builtin_ctz(others);
	if ((digits > 1) & (*p == '0'))
		return NULL;
	if (p[digits] == '"') {
		bool is_known = path->form == SC_STRINGS_NUMBERS ||
				path->form == SC_STRINGS_OTHER ||
				path->form == SC_STRINGS_INTEGER_WIDTH + digits;

		return is_known ? p + digits + 1 : NULL;
	}
	quote = __builtin_ctz(others & (others - 1));
	if (p[digits] != '.' || p[quote] != '"' || quote == digits + 1)
		return NULL;
	return has_class(path, QUOTED_FRACTION) ? p + quote + 1 : NULL;
}
#else
#define skip_quoted_number(path, p, end) NULL
#endif

HOT const char *add_string(struct sc_shapes *s, struct path *path, const char *p)
{
	const char *end = skip_quoted_number(path, p + 1, s->scan.end);

	if (end)
		return end;
	end = sc_scan_string(&s->scan, p + 1);
	if (end && (path->form != SC_STRINGS_OTHER || p[1] == '-' || sc_scan_is_digit(p[1])))
		classify_string(s, path, sc_span(p, (size_t)(end - p)));
	return end;
}

HOT const char *add_scalar(struct sc_shapes *s, struct path *path, const char *p)
{
	enum sc_json_kind kind = SC_JSON_NULL;
	const char *end = *p > '9' ? sc_scan_literal(&s->scan, p, &kind)
				   : sc_scan_number(&s->scan, p, &kind);
	unsigned class = kind == SC_JSON_TRUE ? SC_JSON_FALSE : kind;
	struct sc_span text;

	if (!end)
		return NULL;
	text = sc_span(p, (size_t)(end - p));
	if (text.len > SHORT_NUMBER_MAX || s->scan.exponents) {
		class = LONG_NUMBER +
			sc_infer_number_class(&(struct sc_json){ .kind = kind, .text = text });
		s->scan.exponents = false;
	}
	keep_if_new(s, path, class, text);
	return end;
}

static const char *add_object(struct sc_shapes *s, struct path *path, const char *p);
static const char *add_array(struct sc_shapes *s, struct path *path, const char *p);

/* A container that is too deep for a schema is json, whatever it holds. */
static const char *add_opaque(struct sc_shapes *s, struct path *path, const char *p)
{
	keep_if_new(s, path, SC_JSON_ARRAY, SC_SPAN("[]"));
	p = sc_scan_nested(&s->scan, p);
	s->scan.exponents = false;
	return p;
}

/* The byte at *P, after any whitespace; or 0 at the end. */
HOT char peek(struct sc_shapes *s, const char **p)
{
	for (; *p < s->scan.end; ++*p)
		if (__builtin_expect((unsigned char)**p > ' ', true))
			return **p;
	return 0;
}

HOT const char *add_value(struct sc_shapes *s, struct path *path, const char *p)
{
	const char c = peek(s, &p);

	if (c == '"')
		return add_string(s, path, p);
	if (c != '{' && c != '[')
		return c ? add_scalar(s, path, p) : NULL;
	if (path->depth > SC_SCHEMA_DEPTH_MAX + 1)
		return add_opaque(s, path, p);
	return c == '{' ? add_object(s, path, p + 1) : add_array(s, path, p + 1);
}

HOT const char *end_container(struct sc_shapes *s, struct path *path, enum sc_json_kind kind,
			      const char *p)
{
	const struct sc_span brackets = kind == SC_JSON_ARRAY ? SC_SPAN("[]") : SC_SPAN("{}");

	if (path->is_open) {
		put(s, sc_span_skip(brackets, 1));
		path->classes |= UINT64_C(1) << kind;
		path->is_open = false;
	}
	keep_if_new(s, path, kind, brackets);
	return p < s->scan.end ? p + 1 : NULL;
}

static const char *add_array(struct sc_shapes *s, struct path *path, const char *p)
{
	if (!path->element)
		path->element = add_path(s, path, SC_SPAN(""), SC_SPAN(""));
	if (!path->element)
		return NULL;
	if (peek(s, &p) != ']')
		while ((p = add_value(s, path->element, p)) && peek(s, &p) == ',')
			p++;
	return p ? end_container(s, path, SC_JSON_ARRAY, p) : NULL;
}

HOT bool is_key_of(const struct sc_shapes *s, const struct path *member, const char *p)
{
	const size_t left = (size_t)(s->scan.end - p);

	if (!member)
		return false;
#ifdef SC_SCAN_VECTOR
	if (member->key_len <= BLOCK && left >= BLOCK) {
		unsigned same = sc_vector_bits(sc_vector_load(p) == sc_vector_load(member->key));

		return (size_t)__builtin_ctz(~same) >= member->key_len;
	}
#endif
	return member->key_len <= left && memcmp(p, member->key, member->key_len) == 0;
}

/* Reads the key at P and its colon. Its member, which may be new, becomes the first of RECENT. */
static const char *find_member(struct sc_shapes *s, struct path *parent, struct path *recent[2],
			       const char *p)
{
	const char *end = peek(s, &p) == '"' ? sc_scan_string(&s->scan, p + 1) : NULL;
	struct sc_table_entry *entry;
	struct sc_span key, name;

	if (!end || end - p > TEXT_BYTES_MAX)
		return NULL;
	key = sc_span(p, (size_t)(end - p));
	name = sc_span(p + 1, key.len - 2);
	if (memchr(name.data, '\\', name.len)) {
		sc_bytes_clear(&s->name);
		check_write(s, sc_json_unescape(key, &s->name), &s->name);
		name = sc_bytes_span(&s->name);
	}
	entry = s->gave_up ? NULL : sc_table_find(&parent->members, name);
	if (s->gave_up || (!entry && parent == s->row && sc_infer_is_special_key(name)))
		return NULL;
	recent[1] = recent[0];
	recent[0] = entry ? SC_CONTAINER_OF(entry, struct path, entry)
			  : add_path(s, parent, key, name);
	return recent[0] && peek(s, &end) == ':' ? end + 1 : NULL;
}

static const char *add_object(struct sc_shapes *s, struct path *path, const char *p)
{
	const uint64_t object = ++s->objects;

	for (struct path **recent = path->first, *member; peek(s, &p) != '}';
	     recent = member->next) {
		if (is_key_of(s, recent[0], p)) {
			member = recent[0];
			p += member->key_len;
		} else if (is_key_of(s, recent[1], p)) {
			member = recent[1];
			p += member->key_len;
		} else {
			p = find_member(s, path, recent, p);
			member = recent[0];
		}
		/* Of a repeated key, a struct counts the last value, and a map all. */
		if (!p || member->object == object)
			return NULL;
		member->object = object;
		p = add_value(s, member, p);
		if (!p)
			return NULL;
		if (peek(s, &p) != ',')
			break;
		p++;
	}
	return end_container(s, path, SC_JSON_OBJECT, p);
}

int sc_shapes_add(struct sc_shapes *s, uint64_t offset, struct sc_span text)
{
	const size_t len = s->text.len;

	if (s->gave_up)
		return 0;
	s->offset = offset;
	sc_scan_init(&s->scan, text);
	if (text.len && *text.data == '[') /* such a row is one json value */
		keep_if_new(s, s->row, SC_JSON_ARRAY, SC_SPAN("[]"));
	else if (!add_value(s, s->row, s->scan.start))
		s->gave_up = true;
	if (s->text.len != len) {
		put(s, SC_SPAN("]"));
		check_write(s, sc_bytes_reserve(&s->text, 1), &s->text); /* for sc_shapes_finish */
	}
	return s->no_memory ? SC_E_NOMEM : 0;
}

struct sc_span sc_shapes_finish(struct sc_shapes *s)
{
	if (s->gave_up || !s->text.len)
		return SC_SPAN("");
	put(s, SC_SPAN("]"));
	sc_json_replace_surrogates(s->text.data, s->text.len); /* some parsers refuse them */
	return sc_bytes_span(&s->text);
}
