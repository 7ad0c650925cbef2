/* Two clients that get the same input and must have the same events. Only `fast` expects blocks. */
#ifndef SC_TESTS_TWINS_H
#define SC_TESTS_TWINS_H

#include "endpoint.h"

struct twins {
	struct endpoint fast, plain;
};

static inline void twins_open(struct twins *t, struct sc_ws_options options, size_t block_min_bytes)
{
	struct sc_ws_pool *pool = NULL;

	must(sc_ws_pool_new(&pool, NULL) == 0);
	endpoint_open(&t->fast, pool, CLIENT, options);
	endpoint_open(&t->plain, pool, CLIENT, options);
	sc_ws_expect_blocks(t->fast.ws, block_min_bytes);
	sc_ws_pool_free(pool);
}

static inline void twins_close(struct twins *t)
{
	endpoint_close(&t->fast);
	endpoint_close(&t->plain);
}

/* Logs the next event. Skips empty Pongs, whose number and order depend on the pieces. */
static inline int twin_next(struct endpoint *e, struct sc_ws_event *event)
{
	int rc;

	do
		rc = sc_ws_next(e->ws, event, NULL);
	while (rc > 0 && event->kind == SC_FRAME_PONG && !event->data.len);
	if (rc > 0)
		log_event(e, event);
	if (rc < 0 && !e->failed)
		sc_bytes_putf(&e->log, "!%u", event->code);
	e->failed = rc < 0;
	return rc;
}

/* INPUT has at most SC_WS_PONGS_MAX Pings. */
static inline void twins_feed(struct twins *t, struct sc_span input)
{
	struct sc_ws_event fast, plain;
	int rc;

	sc_ws_feed(t->fast.ws, input);
	sc_ws_feed(t->plain.ws, input);
	do {
		rc = twin_next(&t->fast, &fast);
		must(twin_next(&t->plain, &plain) == rc);
		if (rc > 0 && fast.kind == SC_FRAME_BINARY) /* the log has only its length */
			must(sc_span_equal(fast.data, plain.data));
	} while (rc > 0);
	must(sc_span_equal(sc_bytes_span(&t->fast.log), sc_bytes_span(&t->plain.log)));
	if (!t->plain.ws->ended)
		must(sc_ws_in_binary_frame(t->fast.ws) == sc_ws_in_binary_frame(t->plain.ws));
}

#endif
