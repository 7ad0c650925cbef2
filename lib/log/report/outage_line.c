/* log/report/outage_line.c: see log/report/outage_line.h. */
#include "log/report/outage_line.h"

#include "base/jsonw.h"

int sc_outage_line_put(const struct sc_outage *outage, struct sc_bytes *out)
{
	struct sc_jsonw w = sc_jsonw_bytes(out);
	struct sc_outage shown = *outage;

	shown.connected_us = 0;
	shown.revised_offset = 0;
	shown.copied = false;
	if (sc_outage_is_revisable(outage))
		shown.last_offset = 0;
	sc_jsonw_object(&w, NULL);
	sc_jsonw_object(&w, SC_OUTAGE_KEY);
	sc_outage_put_members(&shown, &w);
	if (outage->continued)
		sc_jsonw_bool(&w, "continued", true);
	return sc_jsonw_finish_line(&w);
}

/* What is wrong with VALUE, or NULL. */
static const char *read_value(const struct sc_json *value, struct sc_outage *o)
{
	struct sc_json offset;

	if (value->kind != SC_JSON_OBJECT)
		return "is not an object";
	if (!sc_outage_read_members(value, o) || o->began_us <= 0 || o->ended_us <= 0)
		return "needs \"began\" and \"ended\", as in \"2024-01-31T09:30:00Z\"";
	if (!o->kind[0] || o->kind[strspn(o->kind, "abcdefghijklmnopqrstuvwxyz")] ||
	    !strcmp(o->kind, SC_LOSS_KIND))
		return "needs a \"kind\" such as \"disconnect\" or \"gap\"";
	if (!o->next_offset && sc_json_get(value, "next_offset", &offset) &&
	    offset.kind != SC_JSON_NULL)
		return "has a \"next_offset\" that is not a positive integer";
	return NULL;
}

int sc_outage_line_parse(struct sc_span line, struct sc_outage *ret_outage, struct sc_err *err)
{
	struct sc_json root, value;
	const char *fault = "is not valid JSON";
	struct sc_outage o;

	if (!sc_span_starts(line, SC_SPAN("{")))
		return 0;
	if (sc_json_scan(line, &root, NULL) == 0 && sc_json_get(&root, SC_OUTAGE_KEY, &value))
		fault = read_value(&value, &o);
	else if (!sc_span_starts(line, SC_SPAN(SC_OUTAGE_START)))
		return 0;
	if (fault)
		return sc_err_set(err, SC_E_DATA, "cannot append", "the outage %s", fault);
	o.confirmed = false;
	o.copied = true;
	*ret_outage = o;
	return 1;
}
