/*
 * json/jq/fast_text.c: the fast path's `tojson`, `@csv` and `@tsv`, which write a value as text.
 *
 * Each collects its characters in the run's draft, and then makes a string of them.
 */
#include "json/jq/fast_internal.h"

/* Each of SPECIAL is written as ESCAPE and its counterpart in NAMES. */
struct dialect {
	char separator, escape;
	const char *quote, *special, *names;
};

static bool put(struct sc_fast *f, struct sc_span text)
{
	return sc_bytes_put(&f->draft, text.data, text.len) == 0;
}

static bool put_char(struct sc_fast *f, char c)
{
	return sc_bytes_putc(&f->draft, c) == 0;
}

static bool dump_string(struct sc_fast *f, const struct sc_fast_value *v)
{
	struct sc_span text;

	if (!v->escaped || !sc_fast_is_respelled(v->text))
		return put(f, v->text);
	return sc_fast_unescape(f, v, &text) && sc_json_put_string(text, &f->draft) == 0;
}

/* Appends V as libjq spells it. Sets *IS_INEXACT if it has a number that libjq would round. */
static bool dump(struct sc_fast *f, const struct sc_fast_value *v, bool *is_inexact)
{
	const bool is_object = v->kind == SC_JSON_OBJECT;
	struct sc_span text;
	double real;

	if (!sc_fast_spend(f, v->first ? 0 : v->text.len))
		return false;
	if (v->kind == SC_JSON_STRING)
		return dump_string(f, v);
	if (sc_fast_is_number(v->kind) && v->origin == SC_FAST_COPIED &&
	    !sc_jq_real(v->text, &real)) {
		*is_inexact = true;
		return true;
	}
	if (!is_object && v->kind != SC_JSON_ARRAY)
		return sc_fast_spell(f, v, &text) && put(f, text);
	if ((is_object && !sc_fast_has_distinct_keys(f, v->first)) ||
	    !put_char(f, is_object ? '{' : '['))
		return false;
	for (uint32_t i = v->first; i; i = f->values[i].next) {
		const struct sc_fast_value *child = &f->values[i];

		if (is_object &&
		    !(put_char(f, '"') && put(f, child->key) && put(f, SC_SPAN("\":"))))
			return false;
		if (!dump(f, child, is_inexact) || (child->next && !put_char(f, ',')))
			return false;
	}
	return put_char(f, is_object ? '}' : ']');
}

static bool has_char(struct sc_span text, char c)
{
	return memchr(text.data, c, text.len);
}

bool sc_fast_dump(struct sc_fast *f, const struct sc_fast_value *v, struct sc_span *ret_text)
{
	bool is_inexact = false;

	sc_fast_begin_draft(f);
	if (!dump(f, v, &is_inexact))
		return false;
	/* As `print` in jq_guard.c, which copies such a value, but joins its lines. */
	if (is_inexact &&
	    (!sc_fast_lies_in(v, f->row) || has_char(v->text, '\n') || has_char(v->text, '\r')))
		return false;
	*ret_text = is_inexact ? v->text : sc_bytes_span(&f->draft);
	return !has_char(*ret_text, '\x7f'); /* libjq escapes it */
}

bool sc_fast_quote(struct sc_fast *f, struct sc_span characters, struct sc_fast_value *ret_string)
{
	char *rest = sc_fast_scratch(f, 0);
	struct sc_bytes json = sc_bytes_fixed(rest, SC_FAST_SCRATCH_BYTES - f->scratch_len);

	if (!rest || !sc_fast_spend(f, characters.len) || sc_json_put_string(characters, &json) < 0)
		return false;
	f->scratch_len += json.len;
	*ret_string = (struct sc_fast_value){
		.text = sc_bytes_span(&json),
		.kind = SC_JSON_STRING,
		.escaped = json.len > characters.len + strlen("\"\""),
	};
	return true;
}

static bool put_escaped(struct sc_fast *f, struct sc_span text, const struct dialect *d)
{
	size_t from = 0;

	for (size_t i = 0; i < text.len; i++) {
		const char *special = strchr(d->special, text.data[i]);

		if (!special)
			continue;
		if (!put(f, sc_span(text.data + from, i - from)) || !put_char(f, d->escape) ||
		    !put_char(f, d->names[special - d->special]))
			return false;
		from = i + 1;
	}
	return put(f, sc_span_skip(text, from));
}

static bool put_field(struct sc_fast *f, uint32_t value, const struct dialect *d)
{
	const struct sc_fast_value *v = &f->values[value];
	const struct sc_span quote = sc_span_str(d->quote);
	struct sc_span text;

	if (!sc_fast_spend(f, v->text.len))
		return false;
	if (v->kind != SC_JSON_STRING)
		return v->kind == SC_JSON_NULL || (sc_fast_spell(f, v, &text) && put(f, text));
	/* JSON escapes every special character too. */
	return sc_fast_characters(f, value, &text) && put(f, quote) &&
	       (v->escaped ? put_escaped(f, text, d) : put(f, text)) && put(f, quote);
}

static bool push_fields(struct sc_fast *f, uint32_t input, const struct dialect *d)
{
	struct sc_fast_value line;

	if (f->values[input].kind != SC_JSON_ARRAY)
		return false;
	sc_fast_begin_draft(f);
	for (uint32_t i = f->values[input].first; i; i = f->values[i].next)
		if (!put_field(f, i, d) || (f->values[i].next && !put_char(f, d->separator)))
			return false;
	return sc_fast_quote(f, sc_bytes_span(&f->draft), &line) && sc_fast_push_new(f, &line);
}

bool sc_fast_push_csv(struct sc_fast *f, uint32_t input)
{
	static const struct dialect csv = {
		.separator = ',', .escape = '"', .quote = "\"", .special = "\"", .names = "\""
	};

	return push_fields(f, input, &csv);
}

bool sc_fast_push_tsv(struct sc_fast *f, uint32_t input)
{
	static const struct dialect tsv = { .separator = '\t',
					    .escape = '\\',
					    .quote = "",
					    .special = "\t\r\n\\",
					    .names = "trn\\" };

	return push_fields(f, input, &tsv);
}
