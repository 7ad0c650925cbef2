/* cast/client/blocks.c: see cast/client/blocks.h. */
#include "cast/client/blocks.h"

int sc_client_blocks_begin(struct sc_client_blocks *b, struct sc_span message, struct sc_err *err)
{
	int rc = sc_lines_decode(&b->decoder, message, &b->rest, err);

	if (rc == 0)
		b->frames_saved--; /* it wraps around only until the first row is taken */
	return rc;
}

int sc_client_blocks_take(struct sc_client_blocks *b, struct sc_session *session,
			  struct sc_delivery *delivery, struct sc_span *ret_line,
			  struct sc_err *err)
{
	uint64_t limit = sc_delivery_run_limit(delivery);
	struct sc_run run = { .rows = 0 };
	int rc;

	if (limit)
		run = sc_session_run(session, b->rest, limit);
	if (!run.rows) {
		b->frames_saved++;
		*ret_line = sc_span_split(&b->rest, '\n');
		return 0;
	}
	b->frames_saved += run.rows;
	b->rest = sc_span_skip(b->rest, run.lines.len);
	rc = sc_delivery_put_run(delivery, &run, err);
	return rc < 0 ? rc : 1;
}

void sc_client_blocks_done(struct sc_client_blocks *b)
{
	sc_lines_done(&b->decoder);
}
