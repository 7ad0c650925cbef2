/*
 * zone_operands.c: a result of make_timestamp that reaches a TIMESTAMPTZ through an alias, a view or
 * a function. The operand gets its zone where the two meet, so its other uses keep their values.
 */
#include "sql/edit.h"

/* The first two are only for trials. DuckDB orders no TIMESTAMP_NS against a TIMESTAMPTZ. */
#define REQUIRE_ZONELESS "sc_zoneless"
#define FORBID_MEETING "sc_nanoseconds"
#define FROM_UTC "sc_from_utc"
#define DEFINE "CREATE OR REPLACE TEMP MACRO "
#define DIFFERENCES "date_diff datediff date_sub datesub age"
#define CHOICES "coalesce ifnull greatest least"
#define BOUNDARIES \
	SC_EDIT_COMPARISONS " , AND OR NOT BETWEEN IS IN WHEN THEN ELSE AS ON BY DISTINCT"

struct operand {
	size_t first, last; /* tokens; it is empty if first > last */
};

static bool run(struct sc_edit *e, const char *text)
{
	return sc_db_run(e->sql->db, text, SC_SQL_TRIED, NULL, NULL) == 0;
}

static bool is_boundary(const struct sc_edit *e, size_t at)
{
	return at < e->first || at >= e->end || e->tokens[at].opens_clause ||
	       sc_edit_is(e, at, BOUNDARIES);
}

static struct operand operand_before(const struct sc_edit *e, size_t at)
{
	size_t first = at;

	while (!is_boundary(e, first - 1) && first - 1 != e->tokens[at].parent)
		first = e->tokens[first - 1].pair ? e->tokens[first - 1].pair : first - 1;
	return (struct operand){ first, at - 1 };
}

/* Whether the word follows a complete expression, as an alias or JOIN does. */
static bool follows_expression(const struct sc_edit *e, size_t at)
{
	bool is_interval = sc_edit_is(e, at - 1, "INTERVAL") || sc_edit_is(e, at - 2, "INTERVAL");

	return e->tokens[at].text.kind == SC_SQL_NAME && sc_edit_ends_operand(e, at - 1) &&
	       !is_interval && !sc_edit_is(e, at, "OVER FILTER") && !sc_edit_is(e, at - 1, "OVER");
}

static struct operand operand_after(const struct sc_edit *e, size_t at)
{
	const char *closers = sc_edit_is(e, at, "-") ? ") ] } + -" : ") ] }";
	size_t end = at + 1;

	while (!is_boundary(e, end) && !sc_edit_is(e, end, closers) && !follows_expression(e, end))
		end = sc_edit_skip(e, end);
	return (struct operand){ at + 1, end - 1 };
}

static void wrap(struct sc_edit *e, struct operand operand, const char *macro)
{
	struct sc_edit_token *first = &e->tokens[operand.first], *last = &e->tokens[operand.last];

	first->prefix = sc_edit_format(e, " %s(%s", macro, first->prefix ? first->prefix : "");
	last->suffix = sc_edit_format(e, "%s)", last->suffix ? last->suffix : "");
}

static bool binds_within(struct sc_edit *e, struct operand operand, const char *macro)
{
	struct sc_edit_token *saved;
	bool valid;

	if (operand.first > operand.last)
		return false;
	saved = sc_edit_save(e);
	wrap(e, operand, macro);
	sc_zone_require_order(e, operand.first, operand.last);
	valid = sc_edit_binds(e);
	sc_edit_restore(e, saved);
	return valid;
}

/* Whether the zoneless operand would have a zone if make_timestamp gave one. */
static bool is_from_microseconds(struct sc_edit *e, struct operand operand)
{
	bool follows;

	if (!run(e, "CREATE TEMP MACRO make_timestamp(us) AS make_timestamptz(us)"))
		return false;
	follows = sc_edit_binds(e) && !binds_within(e, operand, REQUIRE_ZONELESS);
	if (e->rc == 0)
		e->rc = sc_db_run(e->sql->db, "DROP MACRO temp.make_timestamp", SC_SQL_TRIED, NULL,
				  e->err);
	return follows;
}

static bool convert(struct sc_edit *e, struct operand operand)
{
	bool meets_zone = binds_within(e, operand, REQUIRE_ZONELESS) &&
			  !binds_within(e, operand, FORBID_MEETING) &&
			  binds_within(e, operand, FROM_UTC);

	if (!meets_zone || !is_from_microseconds(e, operand))
		return false;
	wrap(e, operand, FROM_UTC);
	return true;
}

/* Whether it is a string with a date and perhaps a time, but without an offset or a zone's name. */
static bool is_zoneless_string(const struct sc_edit *e, struct operand operand)
{
	struct sc_span text;
	size_t len;

	while (e->tokens[operand.first].pair == operand.last)
		operand = (struct operand){ operand.first + 1, operand.last - 1 };
	if (operand.first != operand.last || e->tokens[operand.first].text.kind != SC_SQL_STRING)
		return false;
	text = e->tokens[operand.first].text.inner;
	len = strspn(text.data, " ");
	len += strspn(text.data + len, "0123456789-/");
	len += strspn(text.data + len, "0123456789T:. ");
	return len == text.len;
}

/* A bound without a zone is in UTC too, as it would be in a comparison of its own. */
static void convert_between(struct sc_edit *e, size_t at, size_t and_at)
{
	struct operand bounds[] = { { at + 1, and_at - 1 }, operand_after(e, and_at) };
	bool converted = convert(e, operand_before(e, at - sc_edit_is(e, at - 1, "NOT")));

	for (size_t i = 0; i < SC_COUNT(bounds); i++) {
		if (!converted)
			convert(e, bounds[i]);
		else if (is_zoneless_string(e, bounds[i]) ||
			 binds_within(e, bounds[i], REQUIRE_ZONELESS))
			wrap(e, bounds[i], FROM_UTC);
	}
}

static void convert_beside(struct sc_edit *e, const char *operators)
{
	SC_EDIT_EACH(e, at)
	{
		if (sc_edit_is(e, at, operators) && !convert(e, operand_before(e, at)))
			convert(e, operand_after(e, at));
	}
}

static void convert_arguments(struct sc_edit *e, const char *functions)
{
	SC_EDIT_EACH(e, at)
	{
		size_t open = e->tokens[at].parent;
		bool begins_argument = open && (at - 1 == open || sc_edit_is(e, at - 1, ","));

		if (begins_argument && sc_edit_is_name(e, open - 1, functions))
			convert(e, operand_after(e, at - 1));
	}
}

/* What can pass a time on comes last, since its result may be an operand of the others. */
void sc_zone_convert_operands(struct sc_edit *e)
{
	if (!run(e, DEFINE REQUIRE_ZONELESS "(t) AS IF(t < make_timestamp_ns(0), t, t)") ||
	    !run(e, DEFINE FORBID_MEETING "(t) AS t::TIMESTAMP_NS") ||
	    !run(e, DEFINE FROM_UTC "(t) AS timezone('UTC', t::TIMESTAMP)"))
		return;
	SC_EDIT_EACH(e, at)
	{
		size_t and_at = sc_edit_is(e, at, "BETWEEN") ? sc_edit_find_and(e, at) : 0;

		if (and_at)
			convert_between(e, at, and_at);
	}
	convert_beside(e, SC_EDIT_COMPARISONS);
	convert_arguments(e, DIFFERENCES);
	convert_beside(e, "-");
	convert_arguments(e, CHOICES);
}

void sc_zone_restore_label(char *label)
{
	for (char *call; (call = strstr(label, FROM_UTC "("));) {
		const char *argument = call + strlen(FROM_UTC "(");
		struct sc_sql_token t = sc_sql_token(argument);
		size_t len;

		for (int depth = 0; t.kind && (depth || *t.start != ')'); t = sc_sql_token(t.end))
			depth += (*t.start == '(') - (*t.start == ')');
		len = (size_t)(t.start - argument);
		memmove(call, argument, len);
		memmove(call + len, t.end, strlen(t.end) + 1);
	}
}
