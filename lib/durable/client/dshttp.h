/*
 * durable/client/dshttp.h: HTTP requests on a pipe's connection, one at a time, with retries.
 *
 * Owns      its URL and buffers; the timers are the loop's.
 * Units     ms.
 * Errors    SC_E_USAGE, SC_E_NOMEM when opening; a failure to send ends the pipe.
 * Safety    the loop's thread.
 * Source    RFC 9110, 10.2.3 (Retry-After).
 */
#ifndef SC_DURABLE_CLIENT_DSHTTP_H
#define SC_DURABLE_CLIENT_DSHTTP_H

#include "net/http/client/httpanswer.h"
#include "net/url.h"
#include "pipe/pipe.h"

struct sc_dshttp {
	struct sc_pipe *pipe;
	struct sc_client_retry retry;
	struct sc_url url;
	struct sc_bytes request;
	struct sc_httpanswer answer;   /* the caller feeds it */
	struct sc_timer *answer_timer; /* the caller starts it after sending */
	struct sc_timer *later_timer;  /* no request is sent while it runs */
	bool asking;                   /* a response is outstanding */
	unsigned refusals;             /* in a row; the caller resets it */
};

/* LATE and LATER are the callbacks of the two timers, with the pipe as their argument. */
int sc_dshttp_open(struct sc_dshttp *h, struct sc_pipe *pipe, const struct sc_client_options *options,
		   void (*late)(void *arg), void (*later)(void *arg), struct sc_err *err);
void sc_dshttp_done(struct sc_dshttp *h);
bool sc_dshttp_ready(const struct sc_dshttp *h); /* to send */
/* FIELDS ends with the empty line. */
bool sc_dshttp_send(struct sc_dshttp *h, const char *method, struct sc_span target,
		    struct sc_span fields, struct sc_span body);
/* The response is complete, or the connection is gone. */
void sc_dshttp_end(struct sc_dshttp *h);
/* CODE is from sc_ds_status_err: the server is overloaded, or --retry-refused applies. */
bool sc_dshttp_retryable(const struct sc_dshttp *h, int code);
/* With several URLs: leave the server that sent this retryable response. False with one URL. */
bool sc_dshttp_fail_over(struct sc_dshttp *h, const struct sc_err *refusal);
/* Warns about the refusal and returns the wait before the retry; -1 if no retry is left. */
int64_t sc_dshttp_backoff(struct sc_dshttp *h, const struct sc_err *refusal);

#endif
