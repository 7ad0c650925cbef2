/*
 * cast/client/blocks.h: delivers the rows of a replay's blocks, in runs where no row needs a change.
 *
 * Owns      its decoders and the queued blocks, until sc_client_blocks_done, before the loop is freed.
 * Errors    those of cast/wire/lines.h and pipe/delivery.h end the pipe.
 * Safety    the loop's thread. A zeroed struct may be passed to sc_client_blocks_done.
 * Source    man/sc-wire.7, "BLOCKS".
 *
 * While the consumer keeps up, compressed blocks are queued, and decoded on all cores.
 */
#ifndef SC_CAST_CLIENT_BLOCKS_H
#define SC_CAST_CLIENT_BLOCKS_H

#include "cast/client/session.h"
#include "cast/wire/lines.h"
#include "net/loop/task.h"
#include "pipe/delivery.h"

#define SC_CLIENT_BLOCKS_MAX 8u

struct sc_client_blocks {
	struct sc_pipe *pipe; /* also the argument of the hooks */
	struct sc_session *session;
	struct sc_delivery *delivery;
	/* A line to handle as a data frame, such as the first row of a subscription. */
	void (*line)(void *arg, struct sc_span line);
	void (*delivered)(void *arg); /* after a run */
	void (*batch)(void *arg);     /* see sc_client_blocks_end_read */
	/* private */
	struct sc_task end_of_turn;
	struct sc_lines_decoder decoder;
	struct sc_queued_block *queue; /* a ring of SC_CLIENT_BLOCKS_MAX */
	size_t first, pending;
	uint64_t taken;                       /* blocks */
	uint64_t rows, blocks, dropped_bytes; /* of this connection */
};

/* Delivers or queues the block MESSAGE. */
void sc_client_blocks_put(struct sc_client_blocks *blocks, struct sc_span message);
/*
 * Delivers the queued blocks and calls `batch`: now, or at the end of the loop's turn, so that the
 * other cores have work during the turn's remaining reads.
 */
void sc_client_blocks_end_read(struct sc_client_blocks *blocks);
/* Delivers the queued blocks. Due before any other message or pong. */
void sc_client_blocks_drain(struct sc_client_blocks *blocks);
/* Completes the last read, and makes ENDED count a message for each row and no unwanted block. */
void sc_client_blocks_ended(struct sc_client_blocks *blocks, struct sc_client_ended *ended);
/* A message gave no row, so sc_client_blocks_ended does not count it. */
void sc_client_blocks_discount(struct sc_client_blocks *b, size_t message_bytes);
void sc_client_blocks_done(struct sc_client_blocks *blocks);

#endif
