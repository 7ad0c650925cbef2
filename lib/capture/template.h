/*
 * capture/template.h: replaces {cursor} and {cursor.KEY}, escaped for their position.
 *
 * CURSOR is JSON, or empty before there is a value. Results are appended to OUT.
 *
 * Errors    SC_E_NOMEM.
 * Source    man/sc-capture.1, --resume.
 */
#ifndef SC_CAPTURE_TEMPLATE_H
#define SC_CAPTURE_TEMPLATE_H

#include "base/bytes.h"
#include "base/err.h"

bool sc_template_has_cursor(struct sc_span text);
/* A string's characters, or the text of any other JSON value. */
int sc_template_plain(struct sc_span json, struct sc_bytes *out);
int sc_template_message(struct sc_span text, struct sc_span cursor, struct sc_bytes *out);
/* A header line, or nothing if a placeholder has no value yet. The result is not validated. */
int sc_template_header(struct sc_span line, struct sc_span cursor, struct sc_bytes *out);
/* NAME=VALUE&..., without the parameters that have no value yet. PREFIX precedes the first. */
int sc_template_query(struct sc_span query, struct sc_span cursor, const char *prefix,
		      struct sc_bytes *out);
/* Omits a query parameter that has no value yet; before the query that is SC_E_USAGE. */
int sc_template_url(struct sc_span url, struct sc_span cursor, struct sc_bytes *out,
		    struct sc_err *err);

#define SC_TEMPLATE_ESCAPES "\\0, \\n, \\r, \\t, \\\\ or \\xHH"
/* Appends TEXT with those escapes replaced. SC_E_DATA if it has another. */
int sc_template_unescape(struct sc_span text, struct sc_bytes *out);

#endif
