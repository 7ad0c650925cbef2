/*
 * base/jsonw.h: the JSON writer. It adds the commas, quotes and escapes.
 *
 *     struct sc_jsonw w = sc_jsonw_bytes(out);
 *
 *     sc_jsonw_object(&w, NULL);
 *     sc_jsonw_str(&w, "name", name);
 *     sc_jsonw_array(&w, "range");
 *     sc_jsonw_u64(&w, NULL, first);
 *     sc_jsonw_u64(&w, NULL, last);
 *     return sc_jsonw_finish(&w);          {"name":"trades","range":[1,9]}
 *
 * KEY is NULL for an array element or a document. Members written outside any object form a list
 * without braces, as sc_say_fields and sc_jsonw_members accept.
 *
 * Owns      nothing; a writer needs no cleanup.
 * Errors    sticky: SC_E_NOMEM removes the unfinished top-level value or member from the output,
 *           and later calls do nothing. Nesting beyond 512 levels is SC_E_INTERNAL.
 * Safety    one thread per writer. A fixed writer never allocates and, except for
 *           sc_jsonw_seconds and sc_jsonw_time, is async-signal-safe.
 * Source    RFC 8259.
 */
#ifndef SC_BASE_JSONW_H
#define SC_BASE_JSONW_H

#include <stdio.h>

#include "base/bytes.h"

struct sc_jsonw {
	struct sc_bytes *bytes; /* the output is one of these three */
	FILE *file;
	struct sc_bytes fixed;
	size_t start;       /* where the current top-level item begins */
	uint8_t arrays[64]; /* one bit per open level */
	unsigned depth;
	bool comma, newline, has_key; /* what precedes the next value */
	int error;
};

/* Appends to OUT. */
static inline struct sc_jsonw sc_jsonw_bytes(struct sc_bytes *out)
{
	return (struct sc_jsonw){ .bytes = out, .start = out->len };
}

/* Writes to TEXT, which is always NUL-terminated; its length is fixed.len. SIZE is at least 1. */
static inline struct sc_jsonw sc_jsonw_fixed(char *text, size_t size)
{
	text[0] = '\0';
	return (struct sc_jsonw){ .fixed = sc_bytes_fixed(text, size - 1) };
}

/* Prints to FILE. As with printf, write errors show in ferror(FILE). */
static inline struct sc_jsonw sc_jsonw_file(FILE *file)
{
	return (struct sc_jsonw){ .file = file };
}

void sc_jsonw_object(struct sc_jsonw *w, const char *key);
void sc_jsonw_array(struct sc_jsonw *w, const char *key);
void sc_jsonw_end(struct sc_jsonw *w); /* closes the innermost object or array */
/* Closes all open levels and returns 0 or the first error. Another document may follow. */
int sc_jsonw_finish(struct sc_jsonw *w);
int sc_jsonw_finish_line(struct sc_jsonw *w); /* also appends LF */

void sc_jsonw_null(struct sc_jsonw *w, const char *key);
void sc_jsonw_bool(struct sc_jsonw *w, const char *key, bool value);
void sc_jsonw_u64(struct sc_jsonw *w, const char *key, uint64_t value);
void sc_jsonw_i64(struct sc_jsonw *w, const char *key, int64_t value);
void sc_jsonw_u64_or_null(struct sc_jsonw *w, const char *key, bool present, uint64_t value);
void sc_jsonw_i64_or_null(struct sc_jsonw *w, const char *key, bool present, int64_t value);
void sc_jsonw_seconds(struct sc_jsonw *w, const char *key, int64_t us);   /* six decimals */
void sc_jsonw_time(struct sc_jsonw *w, const char *key, int64_t wall_us); /* as sc_time_text */

/* Strings. Only '"', '\\' and U+0000..1F are escaped. Each byte that is not UTF-8 becomes U+FFFD,
 * except in sc_jsonw_utf8, which trusts its input. */
void sc_jsonw_str(struct sc_jsonw *w, const char *key, const char *text); /* NULL: null */
void sc_jsonw_span(struct sc_jsonw *w, const char *key, struct sc_span text);
void sc_jsonw_span_or_null(struct sc_jsonw *w, const char *key, struct sc_span text); /* if empty */
void sc_jsonw_utf8(struct sc_jsonw *w, const char *key, struct sc_span text);
void sc_jsonw_base64(struct sc_jsonw *w, const char *key, struct sc_span data);

/* Text that is JSON already: one value (empty: null), or a member list (NULL or empty: nothing). */
void sc_jsonw_raw(struct sc_jsonw *w, const char *key, struct sc_span json);
void sc_jsonw_members(struct sc_jsonw *w, const char *members);

/* A key that comes from data. Write its value next, with a NULL key. */
void sc_jsonw_key(struct sc_jsonw *w, struct sc_span key);
/* Begins a value that other code appends to the returned buffer; pass its result to
 * sc_jsonw_check. Only for a writer from sc_jsonw_bytes. */
struct sc_bytes *sc_jsonw_value(struct sc_jsonw *w, const char *key);
/* Starts the next member or element on a new line. Returns W, for use as an argument. */
struct sc_jsonw *sc_jsonw_newline(struct sc_jsonw *w);
/* Makes a negative RC, from code that prepares a value, the writer's error. */
void sc_jsonw_check(struct sc_jsonw *w, int rc);

#endif
