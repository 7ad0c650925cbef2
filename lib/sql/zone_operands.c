/*
 * zone_operands.c: a zoneless time of zone.c that reaches a TIMESTAMPTZ through an alias, a view or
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

static bool run(struct sc_edit *e, const char *text)
{
	return sc_db_run(e->sql->db, text, SC_SQL_TRIED, NULL, NULL) == 0;
}

static bool binds_within(struct sc_edit *e, struct sc_operand operand, const char *macro)
{
	struct sc_edit_token *saved;
	bool valid;

	if (operand.first > operand.last)
		return false;
	saved = sc_edit_save(e);
	sc_operand_wrap(e, operand, macro);
	sc_zone_require_order(e, operand.first, operand.last);
	valid = sc_edit_binds(e);
	sc_edit_restore(e, saved);
	return valid;
}

/* Whether the zoneless operand would have a zone if CALL gave one. */
static bool is_from_call(struct sc_edit *e, struct sc_operand operand,
			 const struct sc_zoneless_call *call)
{
	bool follows;

	if (!run(e, sc_edit_format(e, "CREATE TEMP MACRO %s(n) AS %s(n)", call->name, call->zoned)))
		return false;
	follows = sc_edit_binds(e) && !binds_within(e, operand, REQUIRE_ZONELESS);
	if (e->rc == 0)
		e->rc = sc_db_run(e->sql->db, sc_edit_format(e, "DROP MACRO temp.%s", call->name),
				  SC_SQL_TRIED, NULL, e->err);
	return follows;
}

static bool convert(struct sc_edit *e, struct sc_operand operand)
{
	bool meets_zone = binds_within(e, operand, REQUIRE_ZONELESS) &&
			  !binds_within(e, operand, FORBID_MEETING) &&
			  binds_within(e, operand, FROM_UTC);

	for (size_t i = 0; meets_zone && i < SC_ZONELESS_CALLS; i++) {
		if (strcasestr(e->sql->script, sc_zoneless_calls[i].name) &&
		    is_from_call(e, operand, &sc_zoneless_calls[i])) {
			sc_operand_wrap(e, operand, FROM_UTC);
			return true;
		}
	}
	return false;
}

/* Whether it is a string with a date and perhaps a time, but without an offset or a zone's name. */
static bool is_zoneless_string(const struct sc_edit *e, struct sc_operand operand)
{
	struct sc_span text;
	size_t len;

	while (e->tokens[operand.first].pair == operand.last)
		operand = (struct sc_operand){ operand.first + 1, operand.last - 1 };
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
	struct sc_operand bounds[] = { { at + 1, and_at - 1 }, sc_operand_after(e, and_at) };
	bool converted = convert(e, sc_operand_before(e, at - sc_edit_is(e, at - 1, "NOT")));

	for (size_t i = 0; i < SC_COUNT(bounds); i++) {
		if (!converted)
			convert(e, bounds[i]);
		else if (is_zoneless_string(e, bounds[i]) ||
			 binds_within(e, bounds[i], REQUIRE_ZONELESS))
			sc_operand_wrap(e, bounds[i], FROM_UTC);
	}
}

static void convert_beside(struct sc_edit *e, const char *operators)
{
	SC_EDIT_EACH(e, at)
	{
		if (sc_edit_is(e, at, operators) && !convert(e, sc_operand_before(e, at)))
			convert(e, sc_operand_after(e, at));
	}
}

static void convert_arguments(struct sc_edit *e, const char *functions)
{
	SC_EDIT_EACH(e, at)
	{
		size_t open = e->tokens[at].parent;
		bool begins_argument = open && (at - 1 == open || sc_edit_is(e, at - 1, ","));

		if (begins_argument && sc_edit_is_name(e, open - 1, functions))
			convert(e, sc_operand_after(e, at - 1));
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
	sc_operand_unwrap_label(label, FROM_UTC "(");
}
