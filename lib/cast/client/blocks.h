/*
 * cast/client/blocks.h: takes the rows of a replay's blocks, in runs where no row needs a change.
 *
 * Owns      a decoder, until sc_client_blocks_done.
 * Errors    those of cast/wire/lines.h and pipe/delivery.h.
 * Safety    the loop's thread. A zeroed struct is valid.
 * Source    man/sc-wire.7, "BLOCKS".
 */
#ifndef SC_CAST_CLIENT_BLOCKS_H
#define SC_CAST_CLIENT_BLOCKS_H

#include "cast/client/session.h"
#include "cast/wire/lines.h"
#include "pipe/delivery.h"

struct sc_client_blocks {
	struct sc_lines_decoder decoder;
	struct sc_span rest;   /* of the current block */
	uint64_t frames_saved; /* rows taken, minus blocks */
};

/* MESSAGE must stay valid while `rest` is taken. */
int sc_client_blocks_begin(struct sc_client_blocks *blocks, struct sc_span message, struct sc_err *err);
/*
 * Takes lines from `rest`. 1: a run was delivered. 0: the caller must handle *RET_LINE as a data frame,
 * as it does the first row of a subscription.
 */
int sc_client_blocks_take(struct sc_client_blocks *blocks, struct sc_session *session,
			  struct sc_delivery *delivery, struct sc_span *ret_line, struct sc_err *err);
void sc_client_blocks_done(struct sc_client_blocks *blocks);

#endif
