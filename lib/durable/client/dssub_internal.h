/*
 * durable/client/dssub_internal.h: what dssub.c (the connection, the end), dssub_answer.c (requests, pages,
 * events) and dssub_deliver.c (messages to the consumer, the cursor) share.
 *
 * Owns      see durable/client/dssub.h.
 * Units     see durable/client/dssub.h.
 * Errors    see durable/client/dssub.h.
 * Safety    the loop's thread.
 * Source    our own.
 */
#ifndef SC_DURABLE_CLIENT_DSSUB_INTERNAL_H
#define SC_DURABLE_CLIENT_DSSUB_INTERNAL_H

#include "durable/client/dshttp.h"
#include "durable/client/dssub.h"

struct sc_dssub_mark;

struct sc_dssub {
	struct sc_pipe pipe; /* first */
	const struct sc_dssub_options *o;
	struct sc_dsread *read;
	struct sc_delivery *delivery;
	struct sc_dshttp http;
	struct sc_sse sse;
	enum sc_dsread_kind kind;
	struct sc_bytes in;       /* bytes of the answer that wait for the consumer */
	size_t in_at, piece_left; /* taken up to; of that, bytes of body that still wait */
	struct sc_bytes body, target;
	struct sc_dssub_mark *first_mark, **end_mark;
	uint64_t keys; /* given to offsets that are no numbers */
	struct sc_subscription_result result;
	bool refused, page_due;
	bool needs_start;         /* a new cursor has none: it is created only if the stream is empty */
	bool answered;            /* a response is complete, or an attempt has failed */
	bool served;              /* a request has succeeded */
	struct sc_err refusal;    /* the last one that was retried */
	char stream_id[128];      /* empty if the server reports none */
	int64_t asked_us, wait_ms;
	uint64_t rows_before;
};

/* dssub_answer.c: what is there is taken as far as the consumer goes along, and the next request
 * sent when it is time. */
void sc_dssub_process(struct sc_dssub *s);
void sc_dssub_late(void *arg);  /* the answer's time is up */
void sc_dssub_later(void *arg); /* the wait before a request is over */
/* The body of a page is whole. */
int sc_dssub_page(struct sc_dssub *s, struct sc_err *err);

/* dssub_deliver.c: of the messages that are there, as many as the consumer takes: true when none is
 * left. */
bool sc_dssub_deliver(struct sc_dssub *s);
/* What was finished, into the cursor (struct sc_delivery_hooks). */
int sc_dssub_keep(void *arg, struct sc_cursor *cursor, uint64_t done, struct sc_err *err);
/* HEAD is of a successful response: check that it is from the same stream as the cursor and the
 * earlier responses. */
int sc_dssub_identify(struct sc_dssub *s, const struct sc_httphead *head, struct sc_err *err);
/* The first attempt has an outcome: start the idle timer. */
void sc_dssub_answered(struct sc_dssub *s);
/* After the run: count what was received and not delivered. */
uint64_t sc_dssub_undelivered(struct sc_dssub *s);
void sc_dssub_forget(struct sc_dssub *s); /* free what it keeps */

#endif
