/*
 * json/jq/jq_quoted.c: the prelude's definitions that compute with quoted numbers, and sort them.
 *
 * Each costs time to compile and to run, so a program gets only those that it uses. A definition
 * sees itself, so the one that it replaces is first given the name __sc_own.
 */
#include "json/jq/jq_internal.h"

/* Sends its input, and then a short request; see jq_guard.c. */
#define ASK "debug|%d|debug|input"

static bool uses_plus(const char *program)
{
	return sc_jq_uses(program, "+") || sc_jq_uses(program, "add");
}

static int put_operators(struct sc_bytes *out, const char *program)
{
	static const char *const operators[][2] = {
		{ "-", "_minus" }, { "*", "_multiply" }, { "/", "_divide" }, { "%", "_mod" }
	};
	int rc = 0;

	if (uses_plus(program))
		rc = sc_bytes_putf(out, "def _plus(a;b): b as $b|a|debug|$b|" ASK ";", '+');
	for (size_t i = 0; rc == 0 && i < SC_COUNT(operators); i++) {
		const char *symbol = operators[i][0];

		/* A string from jq's own operator is a repeated constant. */
		if (sc_jq_uses(program, symbol))
			rc = sc_bytes_putf(out,
					   "def __sc_own: .[0]%s.[1]|__sc_text;"
					   "def %s(a;b): b as $b|a|debug|$b|" ASK
					   "|if . then . else input|__sc_own end;",
					   symbol, operators[i][1], *symbol);
	}
	return rc;
}

static int put_functions(struct sc_bytes *out, const char *program)
{
	static const char *const unary[] = {
		"fabs", "floor", "ceil",  "round", "trunc", "rint", "nearbyint", "sqrt",  "cbrt",
		"log",  "log2",  "log10", "log1p", "exp",   "exp2", "exp10",     "expm1", "sin",
		"cos",  "tan",   "asin",  "acos",  "atan",  "sinh", "cosh",      "tanh",
	};
	static const char *const binary[] = { "pow", "fmin", "fmax", "fmod", "atan2", "hypot" };
	int rc = 0;

	if (sc_jq_uses(program, "-"))
		rc = sc_bytes_putf(out, "def __sc_own: -.; def _negate: " ASK "|__sc_own;",
				   SC_JQ_UNQUOTE);
	for (size_t i = 0; rc == 0 && i < SC_COUNT(unary); i++)
		if (sc_jq_uses(program, unary[i]))
			rc = sc_bytes_putf(out, "def __sc_own: %s; def %s: " ASK "|__sc_own;",
					   unary[i], unary[i], SC_JQ_UNQUOTE);
	for (size_t i = 0; rc == 0 && i < SC_COUNT(binary); i++)
		if (sc_jq_uses(program, binary[i]))
			rc = sc_bytes_putf(out,
					   "def __sc_own(a;b): %s(a|__sc_unquote;b|__sc_unquote);"
					   "def %s(a;b): __sc_own(a;b);",
					   binary[i], binary[i]);
	return rc;
}

int sc_jq_quoted_arithmetic(struct sc_bytes *out, const char *program)
{
	int rc = sc_bytes_putf(out,
			       "def __sc_text: " ASK "; def __sc_constant: " ASK ";"
			       "def __sc_unquote: " ASK "; def __sc_keys: " ASK ";",
			       SC_JQ_TAG_TEXT, SC_JQ_TAG_CONSTANT, SC_JQ_UNQUOTE, SC_JQ_SORT_KEYS);

	if (rc == 0)
		rc = put_operators(out, program);
	if (rc == 0 && sc_jq_uses(program, "add"))
		rc = sc_bytes_putf(out,
				   "def __sc_own: add; def add: if " ASK
				   " then reduce .[] as $x (null;.+$x) else __sc_own end;"
				   "def add(f): [f]|add;",
				   SC_JQ_HAS_QUOTED);
	return rc < 0 ? rc : put_functions(out, program);
}

/* NAME is sort, min or max. */
static int put_ordering(struct sc_bytes *out, const char *name, const char *program)
{
	if (!strstr(program, name))
		return 0;
	return sc_bytes_putf(out,
			     "def __sc_by(k): _%s_by_impl(k); def __sc_own: %s;"
			     "def %s: __sc_keys as $k|if $k then __sc_by($k) else __sc_own end;"
			     "def %s_by(f): __sc_by(map([f])|__sc_keys//.);",
			     name, name, name, name);
}

/* The input may be in the order of sort, or in that of unique, which is the order of text. */
static const char search[] =
	"def __sc_own(t): bsearch(t);"
	"def bsearch($t): __sc_own($t) as $at|if $at<0 and . then [.[],$t]|__sc_keys else false end"
	"|if . and (.[:-1]|.==sort) then .[-1] as $key|.[:-1]|__sc_own($key) else $at end;";

/* Whether a string begins as "20\(.year)" does. libjq joins its parts with +, and that one has no tag. */
static bool interpolates_after_digits(const char *program)
{
	for (const char *p = program; (p = strchr(p, '"')); p++) {
		const size_t len = strspn(p + 1, "0123456789.+-eE");

		if (len && strncmp(p + 1 + len, "\\(", 2) == 0)
			return true;
	}
	return false;
}

/* Tags the results of the builtins whose purpose is text. */
static int put_texts(struct sc_bytes *out, const char *program)
{
	static const char *const texts[][2] = {
		{ "tostring", "" },    { "tojson", "" },           { "join", "(a)" },
		{ "strftime", "(a)" }, { "strflocaltime", "(a)" }, { "format", "(a)" },
	};
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < SC_COUNT(texts); i++) {
		const char *name = texts[i][0], *argument = texts[i][1];

		if (strcmp(name, "format") == 0 ? interpolates_after_digits(program)
						: sc_jq_uses(program, name))
			rc = sc_bytes_putf(out,
					   "def __sc_own%s: %s%s|" ASK "; def %s%s: __sc_own%s;",
					   argument, name, argument, SC_JQ_TAG_TEXT, name, argument,
					   argument);
	}
	return rc;
}

int sc_jq_quoted_builtins(struct sc_bytes *out, const char *program)
{
	static const char *const orderings[] = { "sort", "min", "max" };
	int rc = uses_plus(program) ? put_texts(out, program) : 0;

	/* libjq 1.6 has no abs, and later versions return a string unchanged. fabs raises the error. */
	if (rc == 0 && sc_jq_uses(program, "abs"))
		rc = sc_bytes_puts(out, "def abs: __sc_unquote|if type!=\"number\" then fabs"
					" elif .<0 then -. else . end;");
	if (rc == 0 && sc_jq_uses(program, "bsearch"))
		rc = sc_bytes_puts(out, search);
	for (size_t i = 0; rc == 0 && i < SC_COUNT(orderings); i++)
		rc = put_ordering(out, orderings[i], program);
	return rc;
}
