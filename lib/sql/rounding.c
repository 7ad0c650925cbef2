/*
 * rounding.c: DuckDB converts text or JSON to the type of the number that it is compared with, so
 * '0.004' equals 0. Where a trial shows that the two meet, the number gets a type that has fractions.
 */
#include <stdlib.h>

#include "base/sys.h"
#include "sql/edit.h"

#define TO_DOUBLE "sc_double"
#define TO_DECIMAL "sc_decimal" /* keeps long integers exact, and a DOUBLE as it is */
#define IF_TEXT "sc_if_text"
#define DEFINE "CREATE OR REPLACE TEMP MACRO "
#define MACROS DEFINE TO_DOUBLE "(n) AS n::DOUBLE;" DEFINE TO_DECIMAL "(n) AS n + 0::DECIMAL(38,18)"
#define IF_TEXT_MACRO DEFINE IF_TEXT "(n VARCHAR) AS n::DECIMAL(38,18), (n) AS n"
#define DOUBLE_DIGITS 15
#define TEXT_TYPES "VARCHAR TEXT STRING CHAR JSON"
#define NO_TEXT "sc_time sc_offset TRUE FALSE NULL"
#define RETURN_NO_TEXT "count sum avg len length abs round now"

enum type { TEXT, NUMBER };

/* Two operands that are compared, of which the first may be text and the second a number. */
struct meeting {
	struct sc_operand text, number;
	bool is_constant; /* the number, and a DOUBLE can hold it */
	bool decided, widens;
	bool has_parameter; /* it would widen, but the text may also be a number */
};

struct meetings {
	struct sc_edit *e;
	struct meeting *items;
	size_t count, capacity;
};

/* The digits of the operand, if it is a constant number; otherwise 0. */
static size_t constant_digits(const struct sc_edit *e, struct sc_operand operand)
{
	size_t digits = 0;

	for (size_t at = operand.first; at <= operand.last; at++) {
		if (e->tokens[at].text.kind == SC_SQL_NUMBER)
			digits += e->tokens[at].text.inner.len;
		else if (!sc_edit_is(e, at, ". + - ( )"))
			return 0;
	}
	return digits;
}

/* The type of the cast that the operand ends with, or 0. */
static size_t cast_type(const struct sc_edit *e, struct sc_operand operand)
{
	size_t type = operand.last;

	if (sc_edit_is(e, operand.first, "CAST TRY_CAST") && sc_edit_is(e, type, ")"))
		type--;
	if (sc_edit_is(e, type, ")")) /* as in DECIMAL(18,8) */
		type = sc_edit_back(e, type);
	if (sc_edit_is(e, type - 1, "AS") ||
	    (sc_edit_is(e, type - 1, ":") && sc_edit_is(e, type - 2, ":")))
		return type;
	return 0;
}

/* These two only spare trials. */
static bool may_be_text(const struct sc_edit *e, struct sc_operand operand)
{
	size_t type = cast_type(e, operand);

	if (sc_edit_is(e, operand.first, RETURN_NO_TEXT) && sc_edit_is(e, operand.first + 1, "("))
		return false;
	for (size_t at = operand.first; at <= operand.last; at = sc_edit_skip(e, at))
		if (sc_edit_is(e, at, "+ - * / %") && !sc_edit_is(e, operand.first, "CASE") &&
		    !sc_edit_is(e, at - 1, "-> ->> >"))
			return false;
	return (!type || sc_edit_is(e, type, TEXT_TYPES)) && !constant_digits(e, operand) &&
	       !sc_edit_is(e, operand.first, NO_TEXT);
}

static bool may_round(const struct sc_edit *e, struct sc_operand operand)
{
	return !sc_edit_is(e, cast_type(e, operand),
			   "DOUBLE FLOAT REAL HUGEINT DATE TIMESTAMPTZ") &&
	       !sc_edit_is(e, operand.first, "TRUE FALSE NULL sc_time");
}

static bool is_string(const struct sc_edit *e, struct sc_operand operand)
{
	return operand.first == operand.last && e->tokens[operand.first].text.kind == SC_SQL_STRING;
}

/* IN_LIST: other numbers share the type of this one, and may be longer. */
static void add(struct meetings *m, struct sc_operand text, struct sc_operand number, bool in_list)
{
	const struct sc_edit *e = m->e;
	size_t digits;

	if (text.first > text.last || number.first > number.last || is_string(e, text) ||
	    is_string(e, number) || !may_be_text(e, text) || !may_round(e, number))
		return;
	digits = constant_digits(e, number);
	if (digits > DOUBLE_DIGITS && number.last - number.first < 2)
		return; /* an id */
	if (SC_ARRAY_RESERVE(m->items, m->capacity, m->count + 1) < 0)
		sc_edit_nomem(m->e);
	else
		m->items[m->count++] = (struct meeting){
			text, number, .is_constant = digits && digits <= DOUBLE_DIGITS && !in_list
		};
}

static void add_pair(struct meetings *m, struct sc_operand left, struct sc_operand right)
{
	add(m, left, right, false);
	add(m, right, left, false);
}

/* One item gives its type to the whole list at OPEN. */
static void add_list(struct meetings *m, struct sc_operand left, size_t open)
{
	const struct sc_edit *e = m->e;
	struct sc_operand shortest = sc_operand_after(e, open), item;
	bool has_long = false;

	for (size_t at = open; sc_edit_is(e, at, "( ,"); at = item.last + 1) {
		size_t digits;

		item = sc_operand_after(e, at);
		digits = constant_digits(e, item);
		if (digits && digits <= DOUBLE_DIGITS)
			shortest = item;
		else
			has_long = true;
		add(m, item, left, false);
	}
	add(m, left, shortest, has_long);
}

/* As in CASE x WHEN 0. */
static void add_case(struct meetings *m, size_t at)
{
	const struct sc_edit *e = m->e;
	const struct sc_operand subject = sc_operand_after(e, at);

	for (size_t depth = 1; depth && (at = sc_edit_skip(e, at)) < e->end;) {
		depth += sc_edit_is(e, at, "CASE");
		depth -= sc_edit_is(e, at, "END");
		if (depth == 1 && sc_edit_is(e, at, "WHEN"))
			add_pair(m, subject, sc_operand_after(e, at));
	}
}

static void add_operator(struct meetings *m, size_t at)
{
	const struct sc_edit *e = m->e;
	const size_t start = at - sc_edit_is(e, at - 1, "NOT");

	if (sc_edit_is(e, at, SC_EDIT_COMPARISONS) && !sc_edit_is(e, at - 1, "| :")) {
		add_pair(m, sc_operand_before(e, at), sc_operand_after(e, at));
	} else if (sc_edit_is(e, at, "BETWEEN")) {
		add_pair(m, sc_operand_before(e, start), sc_operand_after(e, at));
	} else if (sc_edit_is(e, at, "DISTINCT") && sc_edit_is(e, start - 1, "IS")) {
		add_pair(m, sc_operand_before(e, start - 1), sc_operand_after(e, at + 1));
	} else if (sc_edit_is(e, at, "IN") && sc_edit_is(e, at + 1, "(") &&
		   !e->tokens[at + 1].opens_query) {
		add_list(m, sc_operand_before(e, start), at + 1);
	} else if (sc_edit_is(e, at, "nullif") && sc_edit_is(e, at + 1, "(")) {
		struct sc_operand value = sc_operand_after(e, at + 1);

		add(m, value, sc_operand_after(e, value.last + 1), false);
	} else if (sc_edit_is(e, at, "CASE")) {
		add_case(m, at);
	}
}

/* Whether the meeting I is decided together with FIRST, as GROUP BY needs for equal expressions. */
static bool is_twin(const struct meetings *m, size_t first, size_t i)
{
	const struct meeting *a = &m->items[first], *b = &m->items[i];

	return !b->decided && sc_operand_same(m->e, a->text, b->text) &&
	       ((a->is_constant && b->is_constant) || sc_operand_same(m->e, a->number, b->number));
}

static void require(struct sc_edit *e, struct sc_operand operand, enum type type)
{
	sc_operand_wrap(e, operand, type == TEXT ? "lower" : "abs");
	if (type == TEXT) /* unlike text, JSON can be ordered with a number */
		sc_operand_wrap(e, operand, "json");
}

/* A trial of the meeting FIRST and its twins before END: whether their operands have these types. */
static bool all_have(struct meetings *m, size_t first, size_t end, enum type left, enum type right)
{
	struct sc_edit *e = m->e;
	struct sc_edit_token *saved = sc_edit_save(e);
	bool valid;

	for (size_t i = first; i < end; i++) {
		const struct meeting *x = &m->items[i];

		if (!is_twin(m, first, i))
			continue;
		require(e, x->text, left);
		if (!x->is_constant)
			require(e, x->number, right);
	}
	sc_edit_add_pivot_values(e);
	valid = sc_edit_binds(e);
	e->trials--; /* a statement may have any number of comparisons */
	sc_edit_restore(e, saved);
	return valid;
}

/* The parameter of a macro or a prepared statement passes for any type. */
static bool all_round(struct meetings *m, size_t first, size_t end)
{
	return all_have(m, first, end, TEXT, NUMBER) &&
	       (m->items[first].is_constant || !all_have(m, first, end, TEXT, TEXT));
}

/* Equal spellings can have different types in different parts of a statement. */
static void decide(struct meetings *m, size_t first)
{
	size_t twins = 0;
	bool widens = all_round(m, first, m->count), differ;
	const bool has_parameter = widens && !m->items[first].is_constant &&
				   all_have(m, first, m->count, NUMBER, NUMBER);

	for (size_t i = first; i < m->count; i++)
		twins += is_twin(m, first, i);
	differ = !widens && twins > 1 && !all_have(m, first, m->count, NUMBER, NUMBER);
	for (size_t i = m->count; i-- > first;) {
		if (!is_twin(m, first, i))
			continue;
		m->items[i].widens = differ ? all_round(m, i, i + 1) : widens;
		m->items[i].has_parameter = has_parameter;
		m->items[i].decided = true;
	}
}

/* If a parameter meets a column of numbers, the column stays bare, so that its bounds can skip files. */
static void widen(const struct meetings *m)
{
	struct sc_edit *e = m->e;

	if (e->rc == 0)
		e->rc = sc_db_run(e->sql->db, MACROS ";" IF_TEXT_MACRO, SC_SQL_TRIED, NULL, e->err);
	for (const struct meeting *x = m->items; x < m->items + m->count; x++)
		if (x->has_parameter)
			sc_operand_wrap(e, x->text, IF_TEXT);
		else if (x->widens)
			sc_operand_wrap(e, x->number, x->is_constant ? TO_DOUBLE : TO_DECIMAL);
}

static bool is_valid(struct sc_edit *e)
{
	struct sc_edit_token *saved = sc_edit_save(e);
	bool valid;

	sc_edit_add_pivot_values(e);
	valid = sc_edit_binds(e);
	sc_edit_restore(e, saved);
	return valid;
}

void sc_edit_rounding(struct sc_edit *e)
{
	struct meetings m = { .e = e };
	bool widens = false;

	SC_EDIT_EACH(e, at)
	{
		add_operator(&m, at);
	}
	for (size_t i = 0; e->rc == 0 && i < m.count; i++) {
		if (!m.items[i].decided)
			decide(&m, i);
		widens |= m.items[i].widens;
	}
	if (widens && is_valid(e)) /* otherwise the error should show the user's text */
		widen(&m);
	free(m.items);
}

void sc_rounding_restore_label(char *label)
{
	sc_operand_unwrap_label(label, TO_DOUBLE "(");
	sc_operand_unwrap_label(label, TO_DECIMAL "(");
	sc_operand_unwrap_label(label, IF_TEXT "(");
}
