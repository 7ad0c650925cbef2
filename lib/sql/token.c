/* token.c: divides SQL into tokens. Text that ends inside quotes or a comment ends the token. */
#include "sql/token.h"

#include <ctype.h>

static bool is_letter(char c)
{
	return isalnum((unsigned char)c) || c == '_' || c & 0x80;
}

static const char *skip_space(const char *p)
{
	for (size_t depth = 0; *p; p++) {
		if (strncmp(p, depth && *p == '*' ? "*/" : "/*", 2) == 0)
			depth = *p++ == '/' ? depth + 1 : depth - 1;
		else if (!depth && strncmp(p, "--", 2) == 0)
			p += strcspn(p, "\r\n") - 1;
		else if (!depth && !isspace((unsigned char)*p))
			break;
	}
	return p;
}

/* The token at START, whose opening quote is at OPEN. */
static struct sc_sql_token quoted(const char *start, const char *open)
{
	const char *p = open + 1;

	for (; *p && (*p != *open || p[1] == *open); p++)
		p += *p == *open || (start != open && *p == '\\' && p[1]);
	return (struct sc_sql_token){ *open == '"' ? SC_SQL_NAME : SC_SQL_STRING, start, p + !!*p,
				      sc_span(open + 1, (size_t)(p - open - 1)) };
}

/* The token at START, which begins with a $TAG$ of LEN bytes. */
static struct sc_sql_token dollar_quoted(const char *start, size_t len)
{
	const char *p = start + len;

	while (*p && strncmp(p, start, len) != 0)
		p++;
	return (struct sc_sql_token){ SC_SQL_STRING, start, *p ? p + len : p,
				      sc_span(start + len, (size_t)(p - start) - len) };
}

struct sc_sql_token sc_sql_token(const char *text)
{
	const char *p = skip_space(text);
	struct sc_sql_token token = { .kind = *p ? SC_SQL_SYMBOL : SC_SQL_END, .start = p };
	size_t len = !!*p;

	if (*p == '"' || *p == '\'' || ((*p == 'e' || *p == 'E') && p[1] == '\''))
		return quoted(p, p + is_letter(*p));
	if (is_letter(*p)) {
		token.kind = isdigit((unsigned char)*p) ? SC_SQL_NUMBER : SC_SQL_NAME;
		while (is_letter(p[len]) || p[len] == '$')
			len++;
	} else if (*p == '$') {
		while (is_letter(p[len]))
			len++;
		if (p[len] == '$')
			return dollar_quoted(p, len + 1);
	} else if (strncmp(p, "->", 2) == 0) {
		len = p[2] == '>' ? 3 : 2;
	} else if (strspn(p, "<=>!")) {
		len = strspn(p, "<=>!");
	}
	token.end = p + len;
	token.inner = sc_span(p, len);
	return token;
}

bool sc_sql_same_name(struct sc_span a, struct sc_span b)
{
	return a.len == b.len && (!a.len || strncasecmp(a.data, b.data, a.len) == 0);
}

bool sc_sql_token_is(struct sc_sql_token token, const char *words)
{
	for (struct sc_span rest = sc_span_str(words); token.kind != SC_SQL_STRING && rest.len;)
		if (sc_sql_same_name(sc_span_split(&rest, ' '), token.inner))
			return true;
	return false;
}

bool sc_sql_token_spells(struct sc_sql_token token, const char *value)
{
	const char *p = token.inner.data, *end = p + token.inner.len;

	for (; p < end && *p == *value; p++, value++)
		p += end < token.end && *p == *end && *p != '$'; /* a doubled quote */
	return token.kind >= SC_SQL_STRING && p == end && !*value;
}

bool sc_sql_contains(struct sc_span text, const char *parts)
{
	for (struct sc_span rest = sc_span_str(parts); rest.len;) {
		struct sc_span part = sc_span_split(&rest, ' ');

		for (size_t at = 0; at + part.len <= text.len; at++)
			if (strncasecmp(text.data + at, part.data, part.len) == 0)
				return true;
	}
	return false;
}

bool sc_sql_has_name(const char *script, struct sc_span name)
{
	for (struct sc_sql_token t = sc_sql_token(script); t.kind; t = sc_sql_token(t.end))
		if (t.kind == SC_SQL_NAME && sc_sql_same_name(t.inner, name))
			return true;
	return false;
}

char *sc_sql_find_word(struct sc_span text, const char *word)
{
	const char *end = text.data + text.len;
	size_t len = strlen(word);

	for (const char *p = text.data; (p = memmem(p, (size_t)(end - p), word, len)); p++)
		if ((p == text.data || !is_letter(p[-1])) && (p + len == end || !is_letter(p[len])))
			return (char *)p;
	return NULL;
}
