/* durable/client/dshttp.c: see durable/client/dshttp.h. */
#include "durable/client/dshttp.h"

#include "base/clock.h"

int sc_dshttp_open(struct sc_dshttp *h, struct sc_pipe *pipe,
		   const struct sc_client_options *options, void (*late)(void *arg),
		   void (*later)(void *arg), struct sc_err *err)
{
	int rc;

	*h = (struct sc_dshttp){ .pipe = pipe, .retry = options->retry };
	sc_bytes_init(&h->request, SIZE_MAX / 8);
	sc_httpanswer_init(&h->answer);
	rc = sc_url_parse(options->url, &h->url, err);
	if (rc == 0)
		rc = sc_timer_new(pipe->loop, late, pipe, &h->answer_timer, err);
	if (rc == 0)
		rc = sc_timer_new(pipe->loop, later, pipe, &h->later_timer, err);
	return rc;
}

void sc_dshttp_done(struct sc_dshttp *h)
{
	sc_url_done(&h->url);
	sc_bytes_done(&h->request);
	sc_httpanswer_done(&h->answer);
}

bool sc_dshttp_ready(const struct sc_dshttp *h)
{
	return !h->asking && !h->pipe->closing && sc_client_is_open(h->pipe->client) &&
	       !sc_timer_runs(h->later_timer);
}

bool sc_dshttp_send(struct sc_dshttp *h, const char *method, struct sc_span target,
		    struct sc_span fields, struct sc_span body)
{
	struct sc_bytes *out = &h->request;
	struct sc_err err;
	int rc = sc_client_head(h->pipe->client, method, target, fields, out, &err);
	size_t head_len = out->len;

	if (rc == 0 && sc_bytes_put(out, body.data, body.len) < 0)
		rc = sc_err_nomem(&err, "cannot send a request");
	if (rc == 0)
		rc = sc_client_send(h->pipe->client, sc_span(out->data, out->len), true, &err);
	if (head_len)
		explicit_bzero(out->data, head_len); /* it may hold a password */
	sc_bytes_clear(out);
	sc_httpanswer_begin(&h->answer, !strcmp(method, "HEAD"));
	h->asking = rc == 0;
	if (rc < 0)
		sc_pipe_give_up(h->pipe, &err);
	return h->asking;
}

void sc_dshttp_end(struct sc_dshttp *h)
{
	h->asking = false;
	sc_timer_stop(h->answer_timer);
}

bool sc_dshttp_retryable(const struct sc_dshttp *h, int code)
{
	return code == SC_E_BUSY ||
	       (h->retry.refused && (code == SC_E_NOAUTH || code == SC_E_NOLOG));
}

bool sc_dshttp_fail_over(struct sc_dshttp *h, const struct sc_err *refusal)
{
	return sc_pipe_fail_over(h->pipe, refusal,
				 sc_httphead_retry_ms(&h->answer.head, sc_wall_us()));
}

int64_t sc_dshttp_backoff(struct sc_dshttp *h, const struct sc_err *refusal)
{
	int64_t after_ms = sc_httphead_retry_ms(&h->answer.head, sc_wall_us()), wait_ms;
	uint64_t random;

	if (h->retry.tries >= 0 && (int64_t)h->refusals >= h->retry.tries)
		return -1;
	sc_random(&random, sizeof(random));
	wait_ms = sc_client_backoff_ms(&h->retry, ++h->refusals, random);
	sc_pipe_warning(h->pipe, refusal->reason);
	return after_ms > wait_ms ? after_ms : wait_ms;
}
