/*
 * net/http/jsonl.h: splits a response body of JSON Lines, which arrives in pieces. No descriptors.
 *
 * Owns      its buffer; a line is valid until the next call.
 * Errors    SC_E_PROTOCOL (a line is too long), SC_E_NOMEM. Call sc_jsonl_begin after either.
 * Source    man/sc-capture.1. Terminated lines are not validated, and blank ones are skipped.
 */
#ifndef SC_NET_HTTP_JSONL_H
#define SC_NET_HTTP_JSONL_H

#include "base/bytes.h"
#include "base/err.h"

struct sc_jsonl {
	struct sc_bytes line;
	bool terminated; /* `line` is dropped by the next call */
};

enum sc_jsonl_end {
	SC_JSONL_NOTHING, /* follows the last line break */
	SC_JSONL_WHOLE,   /* a JSON value that lacks only its line break */
	SC_JSONL_CUT,
};

/* Whether a media type, without parameters, names JSON Lines. There is no standard name. */
bool sc_jsonl_is_type(struct sc_span type);

void sc_jsonl_init(struct sc_jsonl *reader, size_t line_max);
void sc_jsonl_done(struct sc_jsonl *reader);
void sc_jsonl_begin(struct sc_jsonl *reader); /* another response */
/* Consumes *INPUT up to the end of a line and returns 1, or all of it and returns 0. */
int sc_jsonl_read(struct sc_jsonl *reader, struct sc_span *input, struct sc_span *ret_line,
		  struct sc_err *err);
/* What is left when the response has ended. */
enum sc_jsonl_end sc_jsonl_finish(const struct sc_jsonl *reader, struct sc_span *ret_line);

#endif
