/* capture/body.c: see capture/body.h. */
#include "capture/body.h"

#include "capture/template.h"

#define WHITESPACE " \t\r\n"

static bool is_json(const char *text)
{
	char first = text[strspn(text, WHITESPACE)];

	return first == '{' || first == '[';
}

static bool is_form(const char *text)
{
	return !is_json(text) && text[strcspn(text, "=" WHITESPACE)] == '=';
}

const char *sc_body_content_type(const char *text)
{
	if (is_form(text))
		return "application/x-www-form-urlencoded";
	return is_json(text) ? "application/json" : "text/plain; charset=utf-8";
}

int sc_body_expand(const char *text, struct sc_span cursor, struct sc_bytes *out)
{
	if (is_form(text))
		return sc_template_query(sc_span_str(text), cursor, "", out);
	return sc_template_message(sc_span_str(text), cursor, out);
}
