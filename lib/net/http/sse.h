/*
 * net/http/sse.h: reading and writing server-sent events. No descriptors.
 *
 * Owns      its buffers; an event is good until the next call.
 * Units     sizes in bytes.
 * Errors    SC_E_PROTOCOL (an event is longer than it may be), SC_E_NOMEM.
 * Safety    pure.
 * Source    the HTML standard, 9.2.6 "Interpreting an event stream". Bytes are passed on as they
 *           are, not decoded.
 */
#ifndef SC_NET_HTTP_SSE_H
#define SC_NET_HTTP_SSE_H

#include <stdbool.h>

#include "base/bytes.h"
#include "base/err.h"

#define SC_SSE_NAME 256

struct sc_sse {
	struct sc_bytes line, data;
	struct sc_bytes id;      /* as of the last complete event; survives sc_sse_begin */
	struct sc_bytes next_id; /* of the event being read, if has_id */
	int64_t retry_ms;        /* the last retry field, or 0 */
	char name[SC_SSE_NAME];  /* truncated if longer */
	bool has_data, has_id, after_cr, begun, told;
	bool accepts_json_lines; /* set by the caller: before any data field, such a line is an event */
	bool id_is_own;          /* the last event had an id field */
	bool had_data;           /* in this stream */
	bool has_stray_lines;    /* that are neither a known field nor a comment */
};

struct sc_sse_event {
	const char *name;        /* "" when none was said */
	struct sc_span data;     /* its lines, joined with LF */
};

void sc_sse_init(struct sc_sse *sse, size_t data_max);
void sc_sse_done(struct sc_sse *sse);
void sc_sse_begin(struct sc_sse *sse);  /* another stream */
/* Take some of the bytes: 1 an event with data, 0 all were used. */
int sc_sse_read(struct sc_sse *sse, const char *data, size_t len, size_t *ret_used,
		struct sc_sse_event *ret_event, struct sc_err *err);

#define SC_SSE_KEEP_ALIVE ":\n\n" /* an empty comment */

enum sc_sse_form {
	SC_SSE_LINE,   /* known to hold no CR or LF, so it is not scanned */
	SC_SSE_TEXT,   /* any text: one data field per line */
	SC_SSE_BASE64, /* any bytes */
};

struct sc_sse_message {
	const char *name;   /* NULL: none */
	const uint64_t *id; /* NULL: none. It follows the data of a named event, else precedes it */
	const char *id_text; /* in place of `id`; one line */
	struct sc_span data;
	enum sc_sse_form form;
};
/* Appends one event. On failure OUT is unchanged. */
int sc_sse_put(struct sc_bytes *out, const struct sc_sse_message *message);

#endif
