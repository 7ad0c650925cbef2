/*
 * json/compact.c: see json/compact.h.
 *
 * No token contains a LF, so the last one stops every loop, and few bounds need checking. Each function
 * returns the end of what it skips, or NULL. The scanner's own parts handle the rarer forms of a token.
 */
#include "json/compact.h"

#include "json/scan_internal.h"

/* The open containers are a stack of bits, 1 for an object, below this marker. */
#define NO_CONTAINER 1u

/* Rows repeat the lengths of their tokens, so a branch for each byte is predictable. */
static inline const char *skip_digits(const char *p)
{
#pragma GCC unroll 20
	for (int i = 0; i < 20; i++, p++)
		if (!sc_scan_is_digit(*p))
			return p;
	while (sc_scan_is_digit(*p))
		p++;
	return p;
}

static inline const char *skip_scalar(struct sc_scan *s, const char *p)
{
	const char *end;
	enum sc_json_kind kind;

	if (*p == '"')
		return sc_scan_short(s, p + 1);
	if (!sc_scan_is_digit(*p))
		return sc_scan_value(s, p, &kind);
	end = *p == '0' ? p + 1 : skip_digits(p + 1);
	if (*end == '.' && sc_scan_is_digit(end[1]))
		end = skip_digits(end + 2);
	return (*end | 0x20) == 'e' ? sc_scan_number_tail(s, end) : end;
}

static inline const char *skip_key(struct sc_scan *s, const char *p)
{
	p = *p == '"' ? sc_scan_short(s, p + 1) : NULL;
	return p && *p == ':' ? p + 1 : NULL;
}

static inline char closing_bracket(uint64_t open)
{
	return open & 1 ? '}' : ']';
}

static inline const char *skip_line(struct sc_scan *s, const char *p)
{
	uint64_t open = NO_CONTAINER;

	while (p) {
		bool expects_member = false;

		if (*p == '{' || *p == '[') {
			if (open >> 63)
				return NULL;
			open = open << 1 | (*p++ == '{');
			expects_member = *p != closing_bracket(open);
		} else if (!(p = skip_scalar(s, p))) {
			return NULL;
		}
		for (; !expects_member; p++) {
			if (open == NO_CONTAINER)
				return *p == '\n' ? p + 1 : NULL;
			if (*p == ',')
				expects_member = true;
			else if (*p == closing_bracket(open))
				open >>= 1;
			else
				return NULL;
		}
		if (open & 1)
			p = skip_key(s, p);
	}
	return NULL;
}

__attribute__((flatten)) size_t sc_json_skip_compact_lines(struct sc_span *lines)
{
	const char *at = lines->data, *next;
	struct sc_scan s;
	size_t count = 0;

	if (!lines->len || at[lines->len - 1] != '\n')
		return 0;
	sc_scan_init(&s, *lines);
	for (; at < s.end && (next = skip_line(&s, at)); at = next)
		count++;
	*lines = sc_span(at, (size_t)(s.end - at));
	return count;
}
