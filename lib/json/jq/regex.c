/* json/jq/regex.c: see json/jq/regex_internal.h. */
#include <math.h>

#include "json/jq/regex_internal.h"

#define SPECIAL "\\^$.?*+()[]{}|"
#define ATTEMPTS_MAX 1e6 /* Oniguruma reports an error after ten times as many at one position */

struct compiler {
	struct sc_regex *re;
	const char *p;
	unsigned states, loops;
	double choices; /* the paths through the pattern, without its loops */
	bool ignores_case, failed;
};

static struct sc_regex_part alternatives(struct compiler *c);

static void fail(struct compiler *c)
{
	c->failed = true;
	c->p = "";
}

static bool consume(struct compiler *c, char wanted)
{
	bool found = *c->p == wanted;

	c->p += found;
	return found;
}

static void accept_range(struct compiler *c, uint64_t state, int from, int to)
{
	for (int byte = from; byte <= to; byte++) {
		c->re->accepts[byte] |= state;
		if (c->ignores_case && (byte | 0x20) >= 'a' && (byte | 0x20) <= 'z')
			c->re->accepts[byte ^ 0x20] |= state;
	}
}

static void negate(struct compiler *c, uint64_t state)
{
	for (size_t byte = 0; byte < SC_COUNT(c->re->accepts); byte++)
		c->re->accepts[byte] ^= state;
	c->re->needs_ascii = true;
}

/* An ASCII character that is escaped punctuation, or is not in RESERVED. */
static int literal(struct compiler *c, const char *reserved)
{
	const bool escaped = consume(c, '\\');
	const unsigned char byte = (unsigned char)*c->p++;
	const bool is_allowed = escaped ? strchr(SPECIAL "-/", byte) != NULL
					: !strchr(reserved, byte);

	if (!byte || byte >= 0x80 || !is_allowed)
		fail(c);
	return byte;
}

/* Consumes \d, \s or \w, if one is next. */
static bool shorthand(struct compiler *c, uint64_t state)
{
	static const char *const classes[][2] = { { "\\d", "09" },
						  { "\\s", "\t\r  " },
						  { "\\w", "09AZ__az" } };

	for (size_t i = 0; i < SC_COUNT(classes); i++) {
		if (strncmp(c->p, classes[i][0], 2) != 0)
			continue;
		for (const char *range = classes[i][1]; *range; range += 2)
			accept_range(c, state, range[0], range[1]);
		c->p += 2;
		c->re->needs_ascii = true;
		return true;
	}
	return false;
}

/* After the opening bracket. */
static void character_class(struct compiler *c, uint64_t state)
{
	const bool is_negated = consume(c, '^');

	/* It would include letters that fold to two ASCII letters. */
	if (is_negated && c->ignores_case)
		fail(c);
	do {
		int from = literal(c, "[]-&");
		int to = consume(c, '-') ? literal(c, "[]-&") : from;

		if (to < from)
			fail(c);
		accept_range(c, state, from, to);
	} while (!c->failed && !consume(c, ']'));
	if (is_negated)
		negate(c, state);
}

static void character(struct compiler *c, uint64_t state)
{
	if (consume(c, '[')) {
		character_class(c, state);
	} else if (consume(c, '.')) {
		accept_range(c, state, '\n', '\n');
		negate(c, state);
	} else if (!shorthand(c, state)) {
		int byte = literal(c, SPECIAL);

		accept_range(c, state, byte, byte);
	}
}

static void add_transitions(struct sc_regex *re, uint64_t from, uint64_t to)
{
	for (; from; from &= from - 1)
		re->follows[__builtin_ctzll(from)] |= to;
}

static inline uint64_t successors(const struct sc_regex *re, uint64_t states)
{
	uint64_t next = 0;

	for (; states; states &= states - 1)
		next |= re->follows[__builtin_ctzll(states)];
	return next;
}

/* An anchor, or a character with its quantifier. */
static struct sc_regex_part atom(struct compiler *c)
{
	const uint64_t state = UINT64_C(1) << (c->states++ % SC_REGEX_STATES_MAX);
	struct sc_regex_part part = { .first = state, .last = state };

	if (consume(c, '^')) {
		c->re->starts |= state;
	} else if (consume(c, '$')) {
		c->re->ends |= state;
	} else {
		character(c, state);
		part.may_be_empty = *c->p == '?' || *c->p == '*';
		if (consume(c, '?')) {
			c->choices *= 2;
		} else if (consume(c, '*') || consume(c, '+')) {
			add_transitions(c->re, state, state);
			c->loops++;
		}
	}
	return part;
}

/* After the opening parenthesis. A group cannot be repeated. */
static struct sc_regex_part group(struct compiler *c)
{
	struct sc_regex_part part = alternatives(c);

	if (!consume(c, ')'))
		fail(c);
	return part;
}

static struct sc_regex_part sequence(struct compiler *c)
{
	struct sc_regex_part all = { .may_be_empty = true };

	while (*c->p && *c->p != '|' && *c->p != ')') {
		struct sc_regex_part next = consume(c, '(') ? group(c) : atom(c);

		add_transitions(c->re, all.last, next.first);
		all.first |= all.may_be_empty ? next.first : 0;
		all.last = next.last | (next.may_be_empty ? all.last : 0);
		all.may_be_empty &= next.may_be_empty;
	}
	return all;
}

static struct sc_regex_part alternatives(struct compiler *c)
{
	struct sc_regex_part all = { 0 };
	unsigned count = 0;

	do {
		struct sc_regex_part next = sequence(c);

		all.first |= next.first;
		all.last |= next.last;
		all.may_be_empty |= next.may_be_empty;
		count++;
	} while (consume(c, '|'));
	c->choices *= count;
	return all;
}

bool sc_regex_compile(struct sc_regex *re, const char *pattern, bool ignores_case)
{
	struct compiler c = { .re = re, .p = pattern, .choices = 1, .ignores_case = ignores_case };

	*re = (struct sc_regex){ .needs_ascii = ignores_case };
	re->whole = alternatives(&c);
	if (c.failed || *c.p || c.states > SC_REGEX_STATES_MAX || c.choices > ATTEMPTS_MAX)
		return false;
	re->len_max = c.loops ? (size_t)pow(ATTEMPTS_MAX / c.choices, 1.0 / c.loops) : SIZE_MAX;
	/* The search reads each end of the text once, like a character. */
	return !successors(re, re->ends) && !(successors(re, UINT64_MAX) & re->starts);
}

bool sc_regex_search(const struct sc_regex *re, struct sc_span text, bool *ret_found)
{
	const uint64_t first = re->whole.first;
	uint64_t active = first & re->starts, reached = active;
	unsigned bits = 0;

	if (text.len > re->len_max)
		return false;
	/* An anchor may also match at a line break. */
	if ((re->starts || re->ends) && memchr(text.data, '\n', text.len))
		return false;
	for (size_t i = 0; i < text.len; i++) {
		const unsigned char byte = (unsigned char)text.data[i];

		active = (first | successors(re, active)) & re->accepts[byte];
		reached |= active;
		bits |= byte;
	}
	if (re->needs_ascii && bits >= 0x80)
		return false;
	reached |= (first | successors(re, active)) & re->ends;
	*ret_found = re->whole.may_be_empty || (reached & re->whole.last);
	return true;
}
