/* json/jq/fast_parse.c: parses the subset of jq that the fast path runs. */
#include "json/jq/fast_internal.h"
#include "json/scan_internal.h"

#define NESTING_MAX 64

/* Failure is sticky: the parser records the position and then sees the end of the source. */
struct parser {
	struct sc_fast_program *program;
	const char *p, *end, *failed_at;
	unsigned nesting;
};

static struct sc_fast_node *expression(struct parser *ps, enum sc_fast_op level);
static struct sc_fast_node *term(struct parser *ps);

/* Returns a valid node, so that callers need no check. */
static struct sc_fast_node *fail(struct parser *ps)
{
	if (!ps->failed_at)
		ps->failed_at = ps->p;
	ps->p = ps->end;
	return ps->program->nodes;
}

static struct sc_fast_node *node(struct parser *ps, enum sc_fast_op op,
				 const struct sc_fast_node *left)
{
	struct sc_fast_node *n;

	if (ps->program->count == SC_FAST_NODES_MAX)
		return fail(ps);
	n = &ps->program->nodes[ps->program->count++];
	n->op = op;
	n->left = left;
	return n;
}

/* Stops at CR and at a backslash in a comment, on which libjq versions disagree. */
static void skip_space(struct parser *ps)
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

static bool consume(struct parser *ps, const char *token)
{
	size_t len = strlen(token);

	skip_space(ps);
	if (strncmp(ps->p, token, len) != 0 || name_length(ps->p) > len)
		return false;
	ps->p += len;
	return true;
}

static void expect(struct parser *ps, const char *token)
{
	if (!consume(ps, token))
		fail(ps);
}

/* A JSON scalar without escapes. */
static struct sc_fast_value scalar(struct parser *ps)
{
	struct sc_fast_value v = { 0 };
	const char *after = NULL;
	struct sc_scan s;

	sc_scan_init(&s, sc_span(ps->p, (size_t)(ps->end - ps->p)));
	if (*ps->p && *ps->p != '[' && *ps->p != '{')
		after = sc_scan_value(&s, ps->p, &v.kind);
	if (!after || name_length(after) || memchr(ps->p, '\\', (size_t)(after - ps->p))) {
		fail(ps);
		return (struct sc_fast_value){ .text = SC_SPAN("null") };
	}
	v.text = sc_span(ps->p, (size_t)(after - ps->p));
	v.origin = sc_fast_is_number(v.kind) ? SC_FAST_NUMBER_LITERAL : SC_FAST_COPIED;
	ps->p = after;
	return v;
}

/* An identifier or a string. */
static struct sc_span key(struct parser *ps)
{
	struct sc_span name = sc_span(ps->p, name_length(ps->p));

	if (*ps->p == '"')
		return sc_fast_unquote(scalar(ps).text);
	if (!name.len)
		fail(ps);
	ps->p += name.len;
	return name;
}

static struct sc_fast_node *field(struct parser *ps, struct sc_span name)
{
	struct sc_fast_node *n = node(ps, SC_FAST_FIELD, NULL);

	n->name = name;
	return n;
}

/* After the opening bracket of [], ["name"] or [1]. */
static struct sc_fast_node *subscript(struct parser *ps)
{
	struct sc_fast_node *n;

	if (consume(ps, "]"))
		return node(ps, SC_FAST_ITERATE, NULL);
	if (*ps->p == '"') {
		n = field(ps, key(ps));
	} else {
		n = node(ps, SC_FAST_INDEX, NULL);
		if (!sc_i64_parse(scalar(ps).text, &n->index) || n->index > INT32_MAX ||
		    n->index < -INT32_MAX)
			fail(ps);
	}
	expect(ps, "]");
	return n;
}

static bool at_exponent(const char *p)
{
	if ((p[0] | 0x20) != 'e')
		return false;
	if (p[1] == '+' || p[1] == '-')
		p++;
	return sc_scan_is_digit(p[1]);
}

static bool at_field(const char *p)
{
	/* libjq 1.6 reads .e1 and .e+1 as malformed numbers. */
	if (p[0] != '.' || at_exponent(p + 1))
		return false;
	return p[1] == '"' || name_length(p + 1);
}

/* The steps of a path after BASE, which is NULL for the input. */
static struct sc_fast_node *path(struct parser *ps, struct sc_fast_node *base)
{
	while (*ps->p == '[' || at_field(ps->p)) {
		struct sc_fast_node *step = *ps->p++ == '[' ? subscript(ps) : field(ps, key(ps));

		/* ?// is a different operator. */
		step->optional = ps->p[0] == '?' && ps->p[1] != '/';
		ps->p += step->optional;
		if (base) {
			base = node(ps, SC_FAST_PIPE, base);
			base->right = step;
		} else {
			base = step;
		}
	}
	return base;
}

static bool is_keyword(struct sc_span name)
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

static struct sc_fast_node *member(struct parser *ps)
{
	struct sc_fast_node *n = node(ps, SC_FAST_MEMBER, NULL), *value;
	struct sc_span name;

	skip_space(ps);
	name = key(ps);
	if (consume(ps, ":")) {
		/* Before 1.8, any other operator needs parentheses here. */
		for (value = term(ps); consume(ps, "|"); value->right = term(ps))
			value = node(ps, SC_FAST_PIPE, value);
	} else {
		value = is_keyword(name) ? fail(ps) : field(ps, name);
	}
	n->name = name;
	n->left = value;
	return n;
}

static struct sc_fast_node *object(struct parser *ps)
{
	struct sc_fast_node *n = node(ps, SC_FAST_OBJECT, NULL), *last = n;

	if (consume(ps, "}"))
		return n;
	do {
		struct sc_fast_node *added = member(ps);

		for (const struct sc_fast_node *m = n->right; m && !ps->failed_at; m = m->right)
			if (sc_span_equal(m->name, added->name))
				fail(ps);
		last->right = added;
		last = added;
	} while (consume(ps, ","));
	expect(ps, "}");
	return n;
}

static struct sc_fast_node *enclosed(struct parser *ps, const char *closing)
{
	struct sc_fast_node *n = expression(ps, SC_FAST_PIPE);

	expect(ps, closing);
	return n;
}

static struct sc_fast_node *array(struct parser *ps)
{
	return node(ps, SC_FAST_ARRAY, consume(ps, "]") ? NULL : enclosed(ps, "]"));
}

static struct sc_fast_node *primary(struct parser *ps)
{
	static const char *const builtins[] = {
		[SC_FAST_EMPTY] = "empty",
		[SC_FAST_NOT] = "not",
		[SC_FAST_TONUMBER] = "tonumber",
		[SC_FAST_FROMDATE_US] = "fromdate_us",
	};
	struct sc_fast_node *n;

	for (size_t op = 0; op < SC_COUNT(builtins); op++)
		if (builtins[op] && consume(ps, builtins[op]))
			return node(ps, (enum sc_fast_op)op, NULL);
	if (at_field(ps->p))
		return path(ps, NULL);
	if (consume(ps, "."))
		return *ps->p == '[' ? path(ps, NULL) : node(ps, SC_FAST_IDENTITY, NULL);
	if (consume(ps, "("))
		return path(ps, enclosed(ps, ")"));
	if (consume(ps, "["))
		return path(ps, array(ps));
	if (consume(ps, "{"))
		return path(ps, object(ps));
	if (consume(ps, "select")) {
		expect(ps, "(");
		return path(ps, node(ps, SC_FAST_SELECT, enclosed(ps, ")")));
	}
	n = node(ps, SC_FAST_LITERAL, NULL);
	n->literal = scalar(ps);
	return n;
}

static struct sc_fast_node *term(struct parser *ps)
{
	struct sc_fast_node *n = ++ps->nesting > NESTING_MAX ? fail(ps) : primary(ps);

	ps->nesting--;
	return n;
}

/* Terms with + or - between them, grouped to the left. */
static struct sc_fast_node *sum(struct parser *ps)
{
	struct sc_fast_node *n = term(ps);

	for (;;) {
		const bool subtracts = consume(ps, "-");

		if (!subtracts && !consume(ps, "+"))
			return n;
		n = node(ps, SC_FAST_SUM, n);
		n->subtracts = subtracts;
		n->right = term(ps);
	}
}

/* Comparisons do not chain. The other operators are associative, and are grouped to the right. */
static struct sc_fast_node *expression(struct parser *ps, enum sc_fast_op level)
{
	static const struct {
		const char *token;
		enum sc_fast_op op;
		unsigned orders;
	} operators[] = {
		{ "|", SC_FAST_PIPE, 0 },
		{ ",", SC_FAST_COMMA, 0 },
		{ "//", SC_FAST_ALTERNATIVE, 0 },
		{ "or", SC_FAST_OR, 0 },
		{ "and", SC_FAST_AND, 0 },
		{ "==", SC_FAST_COMPARE, SC_FAST_EQUAL },
		{ "!=", SC_FAST_COMPARE, SC_FAST_LESS | SC_FAST_GREATER },
		{ "<=", SC_FAST_COMPARE, SC_FAST_LESS | SC_FAST_EQUAL },
		{ ">=", SC_FAST_COMPARE, SC_FAST_GREATER | SC_FAST_EQUAL },
		{ "<", SC_FAST_COMPARE, SC_FAST_LESS },
		{ ">", SC_FAST_COMPARE, SC_FAST_GREATER },
	};
	struct sc_fast_node *n = level == SC_FAST_COMPARE ? sum(ps) : expression(ps, level + 1);

	for (size_t i = 0; i < SC_COUNT(operators); i++) {
		if (operators[i].op != level || !consume(ps, operators[i].token))
			continue;
		n = node(ps, level, n);
		n->orders = operators[i].orders;
		n->right = level == SC_FAST_COMPARE ? sum(ps) : expression(ps, level);
		break;
	}
	return n;
}

const char *sc_fast_parse(struct sc_fast_program *program, const char *source)
{
	struct parser ps = { .program = program, .p = source, .end = source + strlen(source) };
	const struct sc_fast_node *root = expression(&ps, SC_FAST_PIPE);

	if (*ps.p)
		fail(&ps);
	program->root = ps.failed_at ? NULL : root;
	return ps.failed_at;
}
