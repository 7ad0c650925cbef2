/*
 * net/http/http.h: the head of an HTTP/1.1 request, read strictly, and reason phrases.
 *
 * Owns      nothing; spans point into the text that was parsed.
 * Units     bytes.
 * Errors    sc_http_parse returns 0 or the HTTP status to refuse with.
 * Safety    pure functions over any bytes; any thread.
 * Source    RFC 9110, RFC 9112.
 */
#ifndef SC_NET_HTTP_HTTP_H
#define SC_NET_HTTP_HTTP_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"

#define SC_HTTP_FIELDS_MAX 200

struct sc_http_field {
	struct sc_span name, value; /* the value without white space at its ends */
};

struct sc_http_head {
	struct sc_span method, target; /* the target byte for byte as it was sent */
	int minor;                     /* HTTP/1.MINOR */
	struct sc_http_field fields[SC_HTTP_FIELDS_MAX];
	size_t count;
};

/* Where the head ends (after its blank line), or 0 when it is not there yet. FROM: where the
 * search of an earlier call on the same, shorter text ended (its len), to read each byte once. */
size_t sc_http_head_end(const char *data, size_t len, size_t from);
/* Can a request begin with this byte? TLS on a plain port, say, cannot: it would wait for an answer
 * for as long as we wait for the end of a head. */
bool sc_http_begins(char first);
/* To a request in plain text on a port that speaks TLS. */
#define SC_HTTP_WANTS_TLS "this port speaks TLS: write the URL with https:// or wss://"
#define SC_HTTP_HEAD_TOO_LARGE "the request's head is too large"
int sc_http_parse(const char *data, size_t len, struct sc_http_head *ret_head);
/* One header line without its CRLF; false if it is malformed. */
bool sc_http_parse_field(struct sc_span line, struct sc_http_field *ret_field);
/* The first field of that name (any case), or an empty span with NULL data. */
struct sc_span sc_http_field(const struct sc_http_head *head, const char *name);
size_t sc_http_field_count(const struct sc_http_head *head, const char *name);
bool sc_http_token(struct sc_span text); /* RFC 9110, 5.6.2: one character of it or more */
bool sc_http_text(struct sc_span text);  /* no control characters except tabs */
/* Removes the first item from a comma-separated LIST, which is not empty, and returns it trimmed. */
struct sc_span sc_http_next_item(struct sc_span *list);
/* A comma-separated list, over all fields of that name, holds WORD (any case). */
bool sc_http_lists(const struct sc_http_head *head, const char *name, const char *word);

/* The path of a target, which may be a whole URL (RFC 9112, 3.2.2), without its query. */
struct sc_span sc_http_path(struct sc_span target);

const char *sc_http_reason(int status);

#endif
