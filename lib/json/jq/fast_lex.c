/* json/jq/fast_lex.c: reads the words and symbols of a program for the fast path's parser. */
#include "json/jq/fast_lex.h"

#include "json/scan_internal.h"

struct sc_fast_node *sc_fast_fail(struct sc_fast_parser *ps)
{
	ps->failed = true;
	ps->p = ps->end;
	return ps->unused;
}

void sc_fast_skip_code(struct sc_fast_parser *ps, const char *stops)
{
	const char *stop = sc_jq_skip_code(ps->p, stops);

	if (stop)
		ps->p = stop;
	else
		sc_fast_fail(ps);
}

void sc_fast_skip_space(struct sc_fast_parser *ps)
{
	for (;;) {
		ps->p += strspn(ps->p, " \t\n");
		if (*ps->p != '#')
			return;
		ps->p += strcspn(ps->p, "\n\r\\");
	}
}

static size_t name_length(const char *p)
{
	size_t len = 0;

	while (p[len] == '_' || ((p[len] | 0x20) >= 'a' && (p[len] | 0x20) <= 'z') ||
	       (len && sc_scan_is_digit(p[len])))
		len++;
	return len;
}

bool sc_fast_consume(struct sc_fast_parser *ps, const char *token)
{
	size_t len = strlen(token);

	sc_fast_skip_space(ps);
	if (strncmp(ps->p, token, len) != 0 || name_length(ps->p) > len)
		return false;
	ps->p += len;
	return true;
}

void sc_fast_expect(struct sc_fast_parser *ps, const char *token)
{
	if (!sc_fast_consume(ps, token))
		sc_fast_fail(ps);
}

struct sc_fast_value sc_fast_scalar(struct sc_fast_parser *ps)
{
	struct sc_fast_value v = { 0 };
	const char *after = NULL;
	struct sc_scan s;

	sc_scan_init(&s, sc_span(ps->p, (size_t)(ps->end - ps->p)));
	if (*ps->p && *ps->p != '[' && *ps->p != '{')
		after = sc_scan_value(&s, ps->p, &v.kind);
	if (!after || name_length(after) || memmem(ps->p, (size_t)(after - ps->p), "\\u", 2)) {
		sc_fast_fail(ps);
		return (struct sc_fast_value){ .text = SC_SPAN("null") };
	}
	v.text = sc_span(ps->p, (size_t)(after - ps->p));
	v.origin = sc_fast_is_number(v.kind) ? SC_FAST_NUMBER_LITERAL : SC_FAST_COPIED;
	v.escaped = memchr(v.text.data, '\\', v.text.len);
	if (v.escaped)
		v.origin = SC_FAST_UNPRINTABLE;
	ps->p = after;
	return v;
}

struct sc_span sc_fast_plain_string(struct sc_fast_parser *ps)
{
	struct sc_fast_value v;

	sc_fast_skip_space(ps);
	v = sc_fast_scalar(ps);
	if (v.kind == SC_JSON_STRING && !v.escaped)
		return sc_fast_unquote(v.text);
	sc_fast_fail(ps);
	return SC_SPAN("");
}

struct sc_span sc_fast_string_part(struct sc_fast_parser *ps)
{
	const char *start = ps->p, *after;
	struct sc_span text;
	struct sc_scan s;

	sc_scan_init(&s, sc_span(start, (size_t)(ps->end - start)));
	after = sc_scan_string(&s, start);
	if (!after && (s.fault != SC_FAULT_ESCAPE || *s.fault_at != '(')) {
		sc_fast_fail(ps);
		return SC_SPAN("");
	}
	ps->p = (after ? after : s.fault_at) - 1;
	text = sc_span(start, (size_t)(ps->p - start));
	if (sc_fast_is_respelled(text))
		sc_fast_fail(ps);
	return text;
}

bool sc_fast_at_template(const char *p)
{
	if (*p != '"')
		return false;
	for (p++; *p && *p != '"'; p += *p == '\\' && p[1] ? 2 : 1)
		if (p[0] == '\\' && p[1] == '(')
			return true;
	return false;
}

struct sc_span sc_fast_key(struct sc_fast_parser *ps)
{
	struct sc_span name = sc_span(ps->p, name_length(ps->p));

	if (*ps->p == '"')
		return sc_fast_plain_string(ps);
	if (!name.len)
		sc_fast_fail(ps);
	ps->p += name.len;
	return name;
}

static bool at_exponent(const char *p)
{
	if ((p[0] | 0x20) != 'e')
		return false;
	if (p[1] == '+' || p[1] == '-')
		p++;
	return sc_scan_is_digit(p[1]);
}

bool sc_fast_at_field(const char *p)
{
	/* libjq 1.6 reads .e1 and .e+1 as malformed numbers. */
	if (p[0] != '.' || at_exponent(p + 1))
		return false;
	return p[1] == '"' || name_length(p + 1);
}

bool sc_fast_consume_question_mark(struct sc_fast_parser *ps)
{
	bool found = ps->p[0] == '?' && ps->p[1] != '/'; /* ?// is a different operator */

	ps->p += found;
	return found;
}

bool sc_fast_is_keyword(struct sc_span name)
{
	static const char *const words[] = { "__loc__", "and",    "as",      "break", "catch",
					     "def",     "elif",   "else",    "end",   "foreach",
					     "if",      "import", "include", "label", "module",
					     "or",      "reduce", "then",    "try" };

	for (size_t i = 0; i < SC_COUNT(words); i++)
		if (sc_span_is(name, words[i]))
			return true;
	return false;
}

bool sc_fast_at_function(const char *p)
{
	struct sc_span name = sc_span(p, name_length(p));

	if (sc_span_is(name, "null") || sc_span_is(name, "true") || sc_span_is(name, "false"))
		return false;
	return name.len && !sc_fast_is_keyword(name);
}

bool sc_fast_next_operator(struct sc_fast_parser *ps, const char *symbols)
{
	sc_fast_skip_space(ps);
	return *ps->p && strchr(symbols, *ps->p) && strncmp(ps->p, "//", 2) != 0;
}

bool sc_fast_at_end_of_stage(const char *p)
{
	struct sc_span word = sc_span(p, name_length(p));

	if (!word.len)
		return !*p || strchr(")];", *p) || (p[0] == '|' && p[1] != '=');
	return sc_span_is(word, "then") || sc_span_is(word, "elif") || sc_span_is(word, "else") ||
	       sc_span_is(word, "end");
}
