/*
 * json/jq/jq_operator.c: the arithmetic operators of programs that libjq runs.
 *
 * A test in a jq definition costs more than a call of C, so the operators send all operands here,
 * not only strings. Errors of type, and the rarer operations, go back to jq's own operator.
 */
#include <stdio.h>

#include "json/jq/jq_internal.h"

#define JOIN_ADVICE \
	"to add, write '(.a | tonumber) + .b', or for an array '[0, .[]] | add'; to join, " \
	"write '\"\\(.a)\\(.b)\"' or 'join(\"\")'"

static bool is_a(jv v, jv_kind kind)
{
	return jv_get_kind(v) == kind;
}

static bool is_constant(jv v)
{
	return is_a(v, JV_KIND_STRING) && v.offset == SC_JQ_CONSTANT;
}

static bool is_text(jv v)
{
	return is_a(v, JV_KIND_STRING) && v.offset;
}

static bool is_numeric(jv v)
{
	return is_a(v, JV_KIND_NUMBER) || sc_jq_is_quoted_number(v);
}

static jv decline(struct sc_jq_run *run, jv a, jv b)
{
	jv_free(run->declined);
	run->declined = JV_ARRAY(a, b);
	return jv_false();
}

/* Consumes A and B, and returns ERROR. */
static jv fail(jv a, jv b, jv error)
{
	jv_free(a);
	jv_free(b);
	return error;
}

jv sc_jq_unquote(struct sc_jq_run *run, jv v)
{
	struct sc_span digits;
	double real;
	jv result;

	if (!is_a(v, JV_KIND_STRING) || !sc_jq_quoted_number(sc_jq_span(v), &digits))
		return v;
	result = sc_jq_real(digits, &real) ? jv_number(real) : sc_jq_trap_rounding(run, digits);
	jv_free(v);
	return result;
}

/* A and B are numbers or quoted numbers. */
static jv compute(struct sc_jq_run *run, char symbol, jv a, jv b)
{
	const bool decimal = is_a(a, JV_KIND_STRING) || is_a(b, JV_KIND_STRING);
	double result;

	a = sc_jq_unquote(run, a);
	b = sc_jq_unquote(run, b);
	if (!jv_is_valid(a) || !jv_is_valid(b))
		return fail(a, b, jv_copy(jv_is_valid(a) ? b : a));
	if (!(decimal ? sc_jq_compute_decimal : sc_jq_compute)(symbol, jv_number_value(a),
							       jv_number_value(b), &result))
		return decline(run, a, b);
	jv_free(a);
	jv_free(b);
	return jv_number(result);
}

/* Two ids are joined and two prices are added, and the values cannot tell which they are. */
static jv join(struct sc_jq_run *run, jv a, jv b)
{
	char reason[160];

	if (is_text(a) || is_text(b) || !sc_jq_is_quoted_number(a) || !sc_jq_is_quoted_number(b))
		return sc_jq_tag_string(jv_string_concat(a, b), SC_JQ_TEXT);
	snprintf(reason, sizeof(reason),
		 "+ or add of the quoted numbers \"%.40s\" and \"%.40s\" could be a sum or a text",
		 jv_string_value(a), jv_string_value(b));
	return fail(a, b, sc_jq_trap(run, reason, JOIN_ADVICE));
}

/* In the words of libjq. */
static jv refuse_sum(jv a, jv b)
{
	char x[15], y[15];

	return fail(a, b,
		    jv_invalid_with_msg(jv_string_fmt(
			    "%s (%s) and %s (%s) cannot be added", jv_kind_name(jv_get_kind(a)),
			    jv_dump_string_trunc(jv_copy(a), x, sizeof(x)),
			    jv_kind_name(jv_get_kind(b)),
			    jv_dump_string_trunc(jv_copy(b), y, sizeof(y)))));
}

/* It never declines, which saves a test for each part of a string with \( ). */
static jv plus(struct sc_jq_run *run, jv a, jv b)
{
	if (is_a(a, JV_KIND_STRING) && is_a(b, JV_KIND_STRING))
		return join(run, a, b);
	if (is_numeric(a) && is_numeric(b) && !is_text(a) && !is_text(b))
		return compute(run, '+', a, b);
	if (is_a(a, JV_KIND_ARRAY) && is_a(b, JV_KIND_ARRAY))
		return jv_array_concat(a, b);
	if (is_a(a, JV_KIND_OBJECT) && is_a(b, JV_KIND_OBJECT))
		return jv_object_merge(a, b);
	if (is_a(a, JV_KIND_NULL) || is_a(b, JV_KIND_NULL)) {
		const jv other = is_a(a, JV_KIND_NULL) ? b : a;

		return is_constant(other) ? sc_jq_tag_string(other, SC_JQ_TEXT) : other;
	}
	return refuse_sum(a, b);
}

static jv multiply(struct sc_jq_run *run, jv a, jv b)
{
	const jv word = is_numeric(a) ? b : a, other = is_numeric(a) ? a : b;

	if (is_constant(a) || (is_constant(b) && is_a(a, JV_KIND_NUMBER)))
		return decline(run, a, b);
	if (is_numeric(word))
		return compute(run, '*', a, b);
	if (!is_a(word, JV_KIND_STRING) || !is_numeric(other))
		return decline(run, a, b);
	return fail(a, b,
		    sc_jq_refuse_string(word, "cannot be multiplied; only a constant is repeated, "
					      "as in '\"-\" * 3'"));
}

static jv divide(struct sc_jq_run *run, jv a, jv b)
{
	if (is_numeric(a) && is_numeric(b))
		return compute(run, '/', a, b);
	if (!is_a(a, JV_KIND_STRING) || !is_a(b, JV_KIND_STRING))
		return decline(run, a, b);
	if (is_constant(a) || is_constant(b))
		return jv_string_split(a, b);
	return fail(a, b,
		    sc_jq_refuse_string(is_numeric(a) ? b : a,
					"cannot be used in a division; to split, write "
					"'.sep as $sep | .s | split($sep)'"));
}

jv sc_jq_operate(struct sc_jq_run *run, char symbol, jv a, jv b)
{
	if (is_a(a, JV_KIND_NUMBER) && is_a(b, JV_KIND_NUMBER))
		return compute(run, symbol, a, b);
	if (symbol == '+')
		return plus(run, a, b);
	if (symbol == '*')
		return multiply(run, a, b);
	if (symbol == '/')
		return divide(run, a, b);
	return is_numeric(a) && is_numeric(b) ? compute(run, symbol, a, b) : decline(run, a, b);
}
