/*
 * capture/body.h: the request body of --data, which is JSON, a form or plain text by its start.
 *
 * Errors    SC_E_NOMEM.
 * Source    man/sc-capture.1, --data.
 */
#ifndef SC_CAPTURE_BODY_H
#define SC_CAPTURE_BODY_H

#include "base/bytes.h"

const char *sc_body_content_type(const char *text);
/* Appends TEXT with its placeholders replaced, as in capture/template.h. */
int sc_body_expand(const char *text, struct sc_span cursor, struct sc_bytes *out);

#endif
