/* json/walk.c: reading values of a text that was scanned: it is known to be right, so nothing is
 * checked again. */
#include "json/scan.h"

#include "base/jsonw.h"
#include "json/scan_internal.h"

/* But where it ends is: rows of a file that somebody made up come here, too. */

static const char *skip_blanks(const char *p, const char *end, bool *newlines)
{
	while (p < end && sc_scan_is_blank(*p)) {
		*newlines |= *p == '\n' || *p == '\r';
		p++;
	}
	return p;
}

/* P is after the opening quote; returns what follows the closing one. */
static const char *skip_string(const char *p, const char *end)
{
	struct sc_scan s = { .start = p, .end = end };

	for (p = sc_scan_plain(&s, p); p < end && *p != '"'; p = sc_scan_plain(&s, p))
		p += *p == '\\' ? 2 : 1;
	return p < end ? p + 1 : end;
}

static enum sc_json_kind kind_at(const char *p)
{
	switch (*p) {
	case '"':
		return SC_JSON_STRING;
	case '{':
		return SC_JSON_OBJECT;
	case '[':
		return SC_JSON_ARRAY;
	case 't':
		return SC_JSON_TRUE;
	case 'f':
		return SC_JSON_FALSE;
	case 'n':
		return SC_JSON_NULL;
	default:
		return SC_JSON_INTEGER;
	}
}

#ifdef SC_SCAN_VECTOR
/* Advances 16 bytes at a time, at most to the next bracket or control character outside strings.
 * Neither P nor the result is inside a string. */
static const char *skip_flat(const char *p, const char *end)
{
	unsigned inside = 0; /* all ones if the block starts inside a string */

	for (; end - p >= 16; p += 16) {
		sc_vector block = sc_vector_load(p);
		sc_vector folded = block | 0x20; /* [] become {} */
		unsigned quoted = sc_vector_bits(block == '"'), stops;

		/* Each bit becomes the parity of the quotes up to its byte. */
		quoted ^= quoted << 1;
		quoted ^= quoted << 2;
		quoted ^= quoted << 4;
		quoted ^= quoted << 8;
		quoted ^= inside;
		stops = sc_vector_bits((folded == '{') | (folded == '}') | (block < 0x20));
		stops = (stops & ~quoted) | sc_vector_bits(block == '\\');
		if (stops) {
			p += __builtin_ctz(stops);
			inside = quoted >> __builtin_ctz(stops) & 1;
			break;
		}
		inside = -(quoted >> 15 & 1);
	}
	return inside ? skip_string(p, end) : p;
}
#else
#define skip_flat(p, end) (p)
#endif

/* P is at the opening bracket. */
static const char *skip_nested(const char *p, const char *end, bool *newlines)
{
	size_t depth = 1;

	for (p = skip_flat(p + 1, end); p < end; p = skip_flat(p, end)) {
		char c = *p++;

		if (c == '"') {
			p = skip_string(p, end);
		} else if (c == '{' || c == '[') {
			depth++;
		} else if (c == '}' || c == ']') {
			if (--depth == 0)
				break;
		} else {
			*newlines |= c == '\n' || c == '\r';
		}
	}
	return p;
}

static const char *skip_value(const char *p, const char *end, struct sc_json *ret_value)
{
	const char *begin = p;

	ret_value->kind = kind_at(p);
	ret_value->newlines = false;
	switch (ret_value->kind) {
	case SC_JSON_STRING:
		p = skip_string(p + 1, end);
		break;
	case SC_JSON_OBJECT:
	case SC_JSON_ARRAY:
		p = skip_nested(p, end, &ret_value->newlines);
		break;
	default:
		p = sc_scan_digits(&(struct sc_scan){ .start = p, .end = end }, p);
		while (p < end && *p != ',' && *p != '}' && *p != ']' && !sc_scan_is_blank(*p)) {
			if (*p == '.' || ((*p | 0x20) == 'e' && ret_value->kind == SC_JSON_INTEGER))
				ret_value->kind = SC_JSON_NUMBER;
			p++;
		}
	}
	ret_value->text = sc_span(begin, (size_t)(p - begin));
	return p;
}

void sc_json_walk_init(struct sc_json_walk *walk, const struct sc_json *value)
{
	bool nested = value->kind == SC_JSON_OBJECT || value->kind == SC_JSON_ARRAY;

	walk->object = value->kind == SC_JSON_OBJECT;
	nested = nested && value->text.len >= 2;
	walk->at = nested ? value->text.data + 1 : value->text.data;
	walk->end = nested ? value->text.data + value->text.len - 1 : value->text.data;
}

bool sc_json_walk_next(struct sc_json_walk *walk, struct sc_span *ret_key,
		       struct sc_json *ret_value)
{
	bool newlines = false;
	const char *end = walk->end, *p = skip_blanks(walk->at, end, &newlines);
	struct sc_span key = sc_span(p, 0);

	if (p < end && *p == ',')
		p = skip_blanks(p + 1, end, &newlines);
	if (p >= end) {
		walk->at = end;
		return false;
	}
	if (walk->object) {
		key.data = p + 1;
		p = skip_string(p + 1, end);
		key.len = p > key.data ? (size_t)(p - key.data - 1) : 0;
		p = skip_blanks(p, end, &newlines);
		p = skip_blanks(p < end ? p + 1 : end, end, &newlines);
	}
	walk->at = p < end ? skip_value(p, end, ret_value) : end;
	if (walk->at == p) { /* there is no value, so it was not scanned */
		walk->at = end;
		return false;
	}
	if (ret_key)
		*ret_key = key;
	return true;
}

bool sc_json_walk_indexed(struct sc_json_walk *walk, struct sc_json_index *index,
			  struct sc_json *ret_value)
{
	const char *p = walk->at + (walk->at < walk->end && *walk->at == ',');

	p = skip_blanks(p, walk->end, &(bool){ false });
	for (; index->count && *index->slots <= p; index->count--)
		index->slots++;
	if (!index->count || p == walk->end || (*p != '{' && *p != '['))
		return sc_json_walk_next(walk, NULL, ret_value);
	walk->at = *index->slots;
	*ret_value = (struct sc_json){ kind_at(p), sc_span(p, (size_t)(walk->at - p)), false };
	return true;
}

size_t sc_json_items(const struct sc_json *value, struct sc_json *ret_items, size_t max)
{
	struct sc_json_walk walk;
	struct sc_json other;
	size_t count = 0;

	sc_json_walk_init(&walk, value);
	while (sc_json_walk_next(&walk, NULL, count < max ? &ret_items[count] : &other))
		count++;
	return count;
}

bool sc_json_get(const struct sc_json *value, const char *name, struct sc_json *ret_member)
{
	struct sc_span key, wanted = sc_span_str(name);
	struct sc_json_walk walk;
	struct sc_json member;
	bool found = false;

	if (value->kind != SC_JSON_OBJECT)
		return false;
	sc_json_walk_init(&walk, value);
	while (sc_json_walk_next(&walk, &key, &member)) {
		if (sc_json_key_is(key, wanted)) {
			*ret_member = member;
			found = true;
		}
	}
	return found;
}

bool sc_json_get_kind(const struct sc_json *value, const char *name, enum sc_json_kind kind,
		      struct sc_json *ret_member)
{
	return sc_json_get(value, name, ret_member) && ret_member->kind == kind;
}

bool sc_json_get_u64(const struct sc_json *value, const char *name, uint64_t *ret_value)
{
	struct sc_json member;

	return sc_json_get(value, name, &member) && sc_json_u64(&member, ret_value);
}

bool sc_json_get_i64(const struct sc_json *value, const char *name, int64_t *ret_value)
{
	struct sc_json member;

	return sc_json_get(value, name, &member) && sc_json_i64(&member, ret_value);
}

bool sc_json_get_true(const struct sc_json *value, const char *name)
{
	struct sc_json member;

	return sc_json_get_kind(value, name, SC_JSON_TRUE, &member);
}

bool sc_json_get_text(const struct sc_json *value, const char *name, char *ret_text, size_t size)
{
	struct sc_bytes text = sc_bytes_fixed(ret_text, size - 1);
	struct sc_json member;
	bool found = sc_json_get_kind(value, name, SC_JSON_STRING, &member) &&
		     sc_json_unescape(member.text, &text) == 0 && !memchr(ret_text, 0, text.len);

	ret_text[found ? text.len : 0] = '\0';
	return found;
}

/* The UTF-16 code unit of the \u escape at P, or -1 if there is none. */
static int code_unit(const char *p, const char *end)
{
	return end - p >= 6 && p[0] == '\\' && p[1] == 'u' ? sc_scan_hex4(p + 2) : -1;
}

static bool is_surrogate(unsigned code)
{
	return code >= 0xd800 && code <= 0xdfff;
}

/* Consumes the \u escape at *P, and the next one if they are a surrogate pair. */
static unsigned take_code_point(const char **p, const char *end)
{
	int high = code_unit(*p, end), low = code_unit(*p + 6, end);
	bool pair = high >= 0xd800 && high <= 0xdbff && low >= 0xdc00 && low <= 0xdfff;

	*p += pair ? 12 : 6;
	return (unsigned)(pair ? 0x10000 + ((high - 0xd800) << 10) + (low - 0xdc00) : high);
}

bool sc_json_replace_surrogates(char *text, size_t len)
{
	const char *p = text, *end = text + len;
	bool found = false;

	while (p < end && (p = memchr(p, '\\', (size_t)(end - p))) && end - p >= 6) {
		if (code_unit(p, end) < 0) {
			p += 2;
		} else if (is_surrogate(take_code_point(&p, end))) {
			memcpy(text + (p - text) - 4, (char[]){ 'f', 'f', 'f', 'd' }, 4);
			found = true;
		}
	}
	return found;
}

/* The escape at *P (a backslash), as UTF-8; *P moves behind it. */
static size_t unescape_one(const char **p, const char *end, char ret_text[4])
{
	static const char from[] = "\"\\/bfnrt", to[] = "\"\\/\b\f\n\r\t";
	const char *at = *p, *letter;
	unsigned code;

	letter = end - at >= 2 && at[1] != 'u' ? strchr(from, at[1]) : NULL;
	if (letter) {
		ret_text[0] = to[letter - from];
		*p = at + 2;
		return 1;
	}
	if (code_unit(at, end) < 0) { /* it was not scanned */
		ret_text[0] = *at;
		*p = at + 1;
		return 1;
	}
	code = take_code_point(p, end);
	if (is_surrogate(code))
		code = 0xfffd;
	if (code < 0x80) {
		ret_text[0] = (char)code;
		return 1;
	}
	if (code < 0x800) {
		ret_text[0] = (char)(0xc0 | code >> 6);
		ret_text[1] = (char)(0x80 | (code & 0x3f));
		return 2;
	}
	if (code < 0x10000) {
		ret_text[0] = (char)(0xe0 | code >> 12);
		ret_text[1] = (char)(0x80 | (code >> 6 & 0x3f));
		ret_text[2] = (char)(0x80 | (code & 0x3f));
		return 3;
	}
	ret_text[0] = (char)(0xf0 | code >> 18);
	ret_text[1] = (char)(0x80 | (code >> 12 & 0x3f));
	ret_text[2] = (char)(0x80 | (code >> 6 & 0x3f));
	ret_text[3] = (char)(0x80 | (code & 0x3f));
	return 4;
}

/* A string value with its quotes, or a raw key: a key's first byte is never a bare quote. */
static struct sc_span inside_quotes(struct sc_span raw)
{
	if (raw.len >= 2 && raw.data[0] == '"')
		return sc_span(raw.data + 1, raw.len - 2);
	return raw;
}

bool sc_json_key_is(struct sc_span raw_key, struct sc_span name)
{
	struct sc_span raw = inside_quotes(raw_key);
	const char *p, *end;
	size_t at = 0;

	if (!raw.len || !memchr(raw.data, '\\', raw.len))
		return sc_span_equal(raw, name);
	for (p = raw.data, end = p + raw.len; p < end;) {
		char text[4] = { *p };
		size_t len = 1;

		if (*p == '\\')
			len = unescape_one(&p, end, text);
		else
			p++;
		if (name.len - at < len || memcmp(name.data + at, text, len) != 0)
			return false;
		at += len;
	}
	return at == name.len;
}

int sc_json_unescape(struct sc_span raw, struct sc_bytes *out)
{
	const char *p, *end;
	size_t start = out->len;

	raw = inside_quotes(raw);
	if (!raw.len)
		return 0;
	for (p = raw.data, end = p + raw.len; p < end;) {
		const char *slash = memchr(p, '\\', (size_t)(end - p));
		size_t run = (size_t)((slash ? slash : end) - p);
		char text[4];
		int rc = run ? sc_bytes_put(out, p, run) : 0;

		p += run;
		if (rc == 0 && p < end)
			rc = sc_bytes_put(out, text, unescape_one(&p, end, text));
		if (rc < 0) {
			out->len = start;
			return rc;
		}
	}
	return 0;
}

bool sc_json_u64(const struct sc_json *value, uint64_t *ret_value)
{
	struct sc_span digits = sc_span_is(value->text, "-0") ? SC_SPAN("0") : value->text;

	return value->kind == SC_JSON_INTEGER && sc_u64_parse(digits, ret_value);
}

bool sc_json_i64(const struct sc_json *value, int64_t *ret_value)
{
	return value->kind == SC_JSON_INTEGER && sc_i64_parse(value->text, ret_value);
}

int sc_json_put_string(struct sc_span text, struct sc_bytes *out)
{
	struct sc_jsonw w = sc_jsonw_bytes(out);

	sc_jsonw_utf8(&w, NULL, text);
	return sc_jsonw_finish(&w);
}

int sc_json_put_line(const struct sc_json *value, struct sc_bytes *out)
{
	const char *p = value->text.data, *end = p + value->text.len, *from = p;
	size_t start = out->len;
	int rc = 0;

	if (!value->newlines)
		return sc_bytes_put(out, p, value->text.len);
	while (rc == 0 && p < end) {
		bool newlines = false;
		const char *next;

		if (*p == '"') {
			p = skip_string(p + 1, end);
			continue;
		}
		next = skip_blanks(p, end, &newlines);
		if (newlines) {
			rc = sc_bytes_put(out, from, (size_t)(p - from));
			from = next;
		}
		p = next > p ? next : p + 1;
	}
	if (rc == 0)
		rc = sc_bytes_put(out, from, (size_t)(end - from));
	if (rc < 0)
		out->len = start;
	return rc;
}
