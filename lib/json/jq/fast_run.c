/*
 * json/jq/fast_run.c: evaluates a program on the fast path.
 *
 * A node pushes all of its results on a stack. jq produces them lazily, but only an error could show
 * the difference, and an input that causes one goes to libjq.
 */
#include <stdlib.h>

#include "base/sys.h"
#include "json/jq/fast_internal.h"

#define STEPS_MIN 2048
#define STEPS_PER_BYTE 16
#define STEPS_MAX (1 << 24)
#define ADDEND_LEN_MAX 14

static const struct sc_fast_value constants[] = {
	[SC_JSON_NULL] = { .text = { "null", 4 }, .kind = SC_JSON_NULL },
	[SC_JSON_FALSE] = { .text = { "false", 5 }, .kind = SC_JSON_FALSE },
	[SC_JSON_TRUE] = { .text = { "true", 4 }, .kind = SC_JSON_TRUE },
};

static bool eval(struct sc_fast *f, const struct sc_fast_node *n, uint32_t input);

static inline bool push(struct sc_fast *f, uint32_t value)
{
	if (SC_ARRAY_RESERVE(f->stack, f->stack_cap, f->top + 1) < 0)
		return false;
	f->stack[f->top++] = value;
	return true;
}

/* V must not point into f->values. */
static inline bool push_new(struct sc_fast *f, const struct sc_fast_value *v)
{
	if (f->count == f->cap && !sc_fast_grow(f))
		return false;
	f->values[f->count] = *v;
	return push(f, (uint32_t)f->count++);
}

static bool push_bool(struct sc_fast *f, bool value)
{
	return push_new(f, &constants[value ? SC_JSON_TRUE : SC_JSON_FALSE]);
}

static bool is_true(const struct sc_fast *f, uint32_t value)
{
	return sc_fast_is_true(f->values[value].kind);
}

/* An operand with no result or with several is left to libjq. */
static inline bool eval_one(struct sc_fast *f, const struct sc_fast_node *n, uint32_t input,
			    uint32_t *ret_value)
{
	size_t base = f->top;

	if (!eval(f, n, input) || f->top != base + 1)
		return false;
	*ret_value = f->stack[--f->top];
	return true;
}

/* The last duplicate wins. */
static uint32_t find_member(struct sc_fast *f, uint32_t first, struct sc_span name)
{
	uint32_t found = 0;

	for (uint32_t i = first; i; i = f->values[i].next) {
		const struct sc_fast_value *v = &f->values[i];

		if (sc_fast_has_key(v, name))
			found = i;
		sc_fast_spend(f, v->key.len);
	}
	return found;
}

static uint32_t find_element(struct sc_fast *f, uint32_t first, int64_t index)
{
	uint32_t i;

	for (i = index < 0 ? first : 0; i; i = f->values[i].next, f->budget--)
		index++;
	for (i = first; i && index > 0; i = f->values[i].next, f->budget--)
		index--;
	return index < 0 ? 0 : i;
}

static bool eval_lookup(struct sc_fast *f, const struct sc_fast_node *n,
			const struct sc_fast_value *v)
{
	uint32_t found = 0;

	if (n->op == SC_FAST_FIELD && v->kind == SC_JSON_OBJECT)
		found = find_member(f, v->first, n->name);
	else if (n->op == SC_FAST_INDEX && v->kind == SC_JSON_ARRAY)
		found = find_element(f, v->first, n->index);
	else if (v->kind != SC_JSON_NULL)
		return n->optional;
	return found ? push(f, found) : push_new(f, &constants[SC_JSON_NULL]);
}

static bool eval_iterate(struct sc_fast *f, const struct sc_fast_node *n,
			 const struct sc_fast_value *v)
{
	if (v->kind != SC_JSON_ARRAY && v->kind != SC_JSON_OBJECT)
		return n->optional;
	for (uint32_t i = v->first; i; i = f->values[i].next) {
		const struct sc_fast_value *child = &f->values[i];

		/* libjq merges duplicate keys. */
		if (v->kind == SC_JSON_OBJECT &&
		    (child->key_escaped || find_member(f, child->next, child->key)))
			return false;
		if (!sc_fast_spend(f, 0) || !push(f, i))
			return false;
	}
	return true;
}

static bool eval_tonumber(struct sc_fast *f, uint32_t input)
{
	const struct sc_fast_value *v = &f->values[input];
	struct sc_fast_value number = { .origin = SC_FAST_CONVERTED };
	struct sc_json json;

	if (sc_fast_is_number(v->kind))
		return push(f, input);
	if (v->kind != SC_JSON_STRING || !sc_fast_spend(f, v->text.len) ||
	    sc_json_scan(sc_fast_unquote(v->text), &json, NULL) < 0)
		return false;
	number.kind = json.kind;
	number.text = json.text;
	return sc_fast_is_number(json.kind) && push_new(f, &number);
}

static bool push_integer(struct sc_fast *f, int64_t value)
{
	struct sc_fast_value number = { .kind = SC_JSON_INTEGER };
	char *digits = f->digits + f->digits_len;

	if (sizeof(f->digits) - f->digits_len < 20)
		return false;
	number.text = sc_span(digits, sc_i64_digits(digits, value));
	f->digits_len += number.text.len;
	return push_new(f, &number);
}

static bool eval_fromdate_us(struct sc_fast *f, const struct sc_fast_value *v)
{
	int64_t us;

	return v->kind == SC_JSON_STRING && sc_jq_parse_time(sc_fast_unquote(v->text), &us) &&
	       push_integer(f, us);
}

/* Only short integers, whose sum libjq neither rounds nor prints with an exponent or as -0. */
static bool eval_addend(struct sc_fast *f, const struct sc_fast_node *n, uint32_t input,
			int64_t *ret_addend)
{
	const struct sc_fast_value *v;
	uint32_t value;

	if (!eval_one(f, n, input, &value))
		return false;
	v = &f->values[value];
	if (v->kind != SC_JSON_INTEGER || v->text.len > ADDEND_LEN_MAX || sc_span_is(v->text, "-0"))
		return false;
	return sc_i64_parse(v->text, ret_addend);
}

static bool eval_sum(struct sc_fast *f, const struct sc_fast_node *n, uint32_t input)
{
	int64_t left, right;

	if (!eval_addend(f, n->left, input, &left) || !eval_addend(f, n->right, input, &right))
		return false;
	return push_integer(f, n->subtracts ? left - right : left + right);
}

/* Replaces the results from BASE with a container of copies. MEMBER has the keys of an object. */
static bool construct(struct sc_fast *f, size_t base, enum sc_json_kind kind,
		      const struct sc_fast_node *member)
{
	struct sc_fast_value container = { .kind = kind, .origin = SC_FAST_CONSTRUCTED };

	container.first = f->top > base ? (uint32_t)f->count : 0;
	for (size_t i = base; i < f->top; i++) {
		struct sc_fast_value *child;

		if (!sc_fast_grow(f))
			return false;
		child = &f->values[f->count++];
		*child = f->values[f->stack[i]];
		child->next = i + 1 < f->top ? (uint32_t)f->count : 0;
		if (member) {
			child->key = member->name;
			child->key_escaped = false;
			member = member->right;
		}
	}
	f->top = base;
	return push_new(f, &container);
}

static bool eval_object(struct sc_fast *f, const struct sc_fast_node *n, uint32_t input)
{
	size_t base = f->top;
	uint32_t value;

	for (const struct sc_fast_node *member = n->right; member; member = member->right)
		if (!eval_one(f, member->left, input, &value) || !push(f, value))
			return false;
	return construct(f, base, SC_JSON_OBJECT, n->right);
}

static bool eval_pipe(struct sc_fast *f, const struct sc_fast_node *n, uint32_t input)
{
	size_t base = f->top, end;

	if (!eval(f, n->left, input))
		return false;
	end = f->top;
	for (size_t i = base; i < end; i++)
		if (!eval(f, n->right, f->stack[i]))
			return false;
	for (size_t i = end; i < f->top; i++, f->budget--)
		f->stack[base++] = f->stack[i];
	f->top = base;
	return true;
}

/* For each true result of the operand, "select" yields its input and "//" yields that result. */
static bool eval_true_results(struct sc_fast *f, const struct sc_fast_node *n, uint32_t input)
{
	size_t kept = f->top;

	if (!eval(f, n->left, input))
		return false;
	for (size_t i = kept; i < f->top; i++)
		if (is_true(f, f->stack[i]))
			f->stack[kept++] = n->op == SC_FAST_SELECT ? input : f->stack[i];
	f->top = kept;
	return true;
}

static bool eval_logic(struct sc_fast *f, const struct sc_fast_node *n, uint32_t input)
{
	uint32_t value;

	if (!eval_one(f, n->left, input, &value))
		return false;
	if (is_true(f, value) == (n->op == SC_FAST_AND) && !eval_one(f, n->right, input, &value))
		return false;
	return push_bool(f, is_true(f, value));
}

/* A shortcut for a path such as .a.b whose members all exist. 0 in any other case. */
static uint32_t find_path(struct sc_fast *f, const struct sc_fast_node *n, uint32_t input)
{
	if (n->op == SC_FAST_PIPE) {
		input = find_path(f, n->left, input);
		if (!input)
			return 0;
		n = n->right;
	}
	if (n->op != SC_FAST_FIELD || f->values[input].kind != SC_JSON_OBJECT)
		return 0;
	return find_member(f, f->values[input].first, n->name);
}

static bool push_comparison(struct sc_fast *f, const struct sc_fast_node *n,
			    const struct sc_fast_value *a, const struct sc_fast_value *b)
{
	unsigned order = sc_fast_compare(a, b);

	return order && sc_fast_spend(f, a->text.len + b->text.len) &&
	       push_bool(f, order & n->orders);
}

/* The left operand may have any number of results, as in .tags[] == "a" or .a? == 1. */
static bool eval_compare(struct sc_fast *f, const struct sc_fast_node *n, uint32_t input)
{
	size_t base = f->top, end;
	uint32_t left = n->right->op == SC_FAST_LITERAL ? find_path(f, n->left, input) : 0, right;

	if (left)
		return push_comparison(f, n, &f->values[left], &n->right->literal);
	if (!eval_one(f, n->right, input, &right) || !eval(f, n->left, input))
		return false;
	for (end = f->top, f->top = base; f->top < end;)
		if (!push_comparison(f, n, &f->values[f->stack[f->top]], &f->values[right]))
			return false;
	return true;
}

static bool eval(struct sc_fast *f, const struct sc_fast_node *n, uint32_t input)
{
	size_t base = f->top;

	if (!sc_fast_spend(f, 0))
		return false;
	switch (n->op) {
	case SC_FAST_IDENTITY:
		return push(f, input);
	case SC_FAST_LITERAL:
		return push_new(f, &n->literal);
	case SC_FAST_FIELD:
	case SC_FAST_INDEX:
		return eval_lookup(f, n, &f->values[input]);
	case SC_FAST_ITERATE:
		return eval_iterate(f, n, &f->values[input]);
	case SC_FAST_EMPTY:
		return true;
	case SC_FAST_NOT:
		return push_bool(f, !is_true(f, input));
	case SC_FAST_TONUMBER:
		return eval_tonumber(f, input);
	case SC_FAST_FROMDATE_US:
		return eval_fromdate_us(f, &f->values[input]);
	case SC_FAST_SELECT:
		return eval_true_results(f, n, input);
	case SC_FAST_ARRAY:
		return (!n->left || eval(f, n->left, input)) &&
		       construct(f, base, SC_JSON_ARRAY, NULL);
	case SC_FAST_OBJECT:
		return eval_object(f, n, input);
	case SC_FAST_PIPE:
		return eval_pipe(f, n, input);
	case SC_FAST_COMMA:
		return eval(f, n->left, input) && eval(f, n->right, input);
	case SC_FAST_ALTERNATIVE:
		return eval_true_results(f, n, input) &&
		       (f->top > base || eval(f, n->right, input));
	case SC_FAST_OR:
	case SC_FAST_AND:
		return eval_logic(f, n, input);
	case SC_FAST_COMPARE:
		return eval_compare(f, n, input);
	case SC_FAST_SUM:
		return eval_sum(f, n, input);
	case SC_FAST_MEMBER:
		break;
	}
	return false;
}

static enum sc_jq_sort sort_of(const struct sc_fast_value *v, const struct sc_fast_value *input)
{
	if (!sc_fast_is_true(v->kind))
		return SC_JQ_NO;
	if (v->kind == SC_JSON_TRUE)
		return SC_JQ_TRUE;
	return v->text.data == input->text.data ? SC_JQ_SELF : SC_JQ_OTHER;
}

static void reset(struct sc_fast *f, struct sc_span text)
{
	f->top = f->digits_len = 0;
	f->budget = STEPS_MIN + STEPS_PER_BYTE * (int64_t)text.len;
	if (f->budget > STEPS_MAX)
		f->budget = STEPS_MAX;
}

enum sc_jq_verdict sc_fast_test(struct sc_fast *f, const struct sc_fast_program *program,
				struct sc_span text)
{
	bool keep = false;
	size_t result_bytes = 0;

	reset(f, text);
	if (!sc_fast_read_needed(f, program, text) || sc_fast_is_number(f->values[0].kind) ||
	    !eval(f, program->root, 0))
		return SC_JQ_UNDECIDED;
	for (size_t i = 0; i < f->top; i++) {
		const struct sc_fast_value *v = &f->values[f->stack[i]];

		/* A result that cannot be printed is an error, even in a condition. */
		result_bytes += v->text.len ? v->text.len : text.len;
		if (v->origin != SC_FAST_COPIED || result_bytes > SC_JQ_RESULTS_MAX)
			return SC_JQ_UNDECIDED;
		keep |= sc_fast_is_true(v->kind);
	}
	return keep ? SC_JQ_MATCH : SC_JQ_MISMATCH;
}

bool sc_fast_run(struct sc_fast *f, const struct sc_fast_node *root, struct sc_span text,
		 struct sc_jq_run *run)
{
	reset(f, text);
	/* libjq may consider a number identical to the input because it is equal. */
	if (!sc_fast_read(f, text) || sc_fast_is_number(f->values[0].kind) || !eval(f, root, 0) ||
	    SC_ARRAY_RESERVE(run->list, run->list_cap, f->top) < 0)
		return false;
	sc_bytes_clear(&run->results);
	for (size_t i = 0; i < f->top; i++) {
		const struct sc_fast_value *v = &f->values[f->stack[i]];
		size_t at = run->results.len;

		if (!sc_fast_print(f, v, run))
			return false;
		run->list[i] = (struct sc_jq_result){ at, run->results.len - at,
						      sort_of(v, f->values) };
	}
	run->list_count = f->top;
	return true;
}

void sc_fast_done(struct sc_fast *f)
{
	free(f->values);
	free(f->stack);
}
