/* store/ini.c: the syntax of the AWS config and credentials files. */
#include "store/ini.h"

#include "text/textfile.h"

static bool is_blank(char c)
{
	return c == ' ' || c == '\t';
}

/* Returns TEXT up to the first A or B, and leaves in TEXT what follows that. */
static struct sc_span split(struct sc_span *text, char a, char b)
{
	struct sc_span first = sc_span(text->data, 0);
	size_t used;

	while (first.len < text->len && text->data[first.len] != a && text->data[first.len] != b)
		first.len++;
	used = first.len + (first.len < text->len);
	*text = sc_span(text->data + used, text->len - used);
	return first;
}

/* Without enclosing quotes and a comment, which begins with whitespace and '#' or ';'. */
static struct sc_span bare(struct sc_span value)
{
	for (size_t i = 1; i < value.len; i++)
		if ((value.data[i] == '#' || value.data[i] == ';') && is_blank(value.data[i - 1]))
			value.len = i;
	value = sc_textfile_trim(value);
	if (value.len >= 2 && (value.data[0] == '"' || value.data[0] == '\'') &&
	    value.data[value.len - 1] == value.data[0])
		return sc_span(value.data + 1, value.len - 2);
	return value;
}

static bool section_is(struct sc_span line, const char *section)
{
	const char *close = memchr(line.data, ']', line.len);
	struct sc_span name;

	if (!close)
		return false;
	name = sc_textfile_trim(sc_span(line.data + 1, (size_t)(close - line.data) - 1));
	for (const char *want = section; *want || name.len;) {
		/* A name may be quoted, and any whitespace may separate its words. */
		if (name.len && (name.data[0] == '"' || name.data[0] == '\'')) {
			name = sc_span(name.data + 1, name.len - 1);
			continue;
		}
		if (!*want || !name.len)
			return false;
		if (is_blank(*want) && is_blank(name.data[0]))
			name = sc_textfile_trim(name);
		else if (*want == name.data[0])
			name = sc_span(name.data + 1, name.len - 1);
		else
			return false;
		want++;
	}
	return true;
}

bool sc_ini_get(struct sc_span text, const char *section, const char *key, const char *sub,
		struct sc_span *ret_value)
{
	struct sc_span parent = SC_SPAN(""); /* a key without a value: deeper lines belong to it */
	ptrdiff_t parent_indent = 0;
	bool inside = false;
	bool found = false;

	while (text.len > 0) {
		struct sc_span raw = sc_span_split(&text, '\n');
		struct sc_span line = sc_textfile_trim(raw);
		ptrdiff_t indent = line.data - raw.data;
		struct sc_span name;
		bool wanted;

		if (line.len == 0 || line.data[0] == '#' || line.data[0] == ';')
			continue;
		if (line.data[0] == '[') {
			inside = section_is(line, section);
			parent.len = 0;
			continue;
		}
		name = sc_textfile_trim(split(&line, '=', ':'));
		if (parent.len > 0 && indent > parent_indent) {
			wanted = sub && sc_span_is_nocase(parent, key) &&
				 sc_span_is_nocase(name, sub);
		} else {
			wanted = !sub && sc_span_is_nocase(name, key);
			parent = bare(line).len == 0 ? name : SC_SPAN("");
			parent_indent = indent;
		}
		if (inside && wanted) {
			*ret_value = sc_span_is_nocase(name, "credential_process")
					     ? sc_textfile_trim(line)
					     : bare(line);
			found = true;
		}
	}
	return found;
}
