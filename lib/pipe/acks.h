/*
 * pipe/acks.h: which rows a consumer has finished, by the offsets that it writes to --ack-fd.
 *
 * Owns      its input and timer; not the descriptor or the output.
 * Errors    SC_E_DATA (an invalid acknowledgement), SC_E_IO (errnum EPIPE at end of file).
 * Safety    the loop's thread.
 * Source    man/sc-read.7, under --ack-fd.
 *
 * A filter can give a row several lines. Some consumers acknowledge each of them, and others the row,
 * so its first acknowledgement leaves such a row open. It is finished by an acknowledgement for each
 * line, by that of a later row, or when the consumer has read everything and stays silent.
 */
#ifndef SC_PIPE_ACKS_H
#define SC_PIPE_ACKS_H

#include "net/loop/loop.h"
#include "pipe/output.h"

struct sc_acks;

/* OUTPUT carries the lines. CHANGED is called with a failure, or with NULL when rows were finished. */
int sc_acks_new(struct sc_loop *loop, int fd, struct sc_output *output,
		void (*changed)(void *arg, const struct sc_err *failure), void *arg,
		struct sc_acks **ret_acks, struct sc_err *err);
void sc_acks_free(struct sc_acks *acks);

/* The row at OFFSET was delivered as so many LINES. With none, it is finished with the rows before it. */
void sc_acks_expect(struct sc_acks *acks, uint64_t offset, uint64_t lines);
/* The consumer has left, which may finish an open row. */
void sc_acks_end(struct sc_acks *acks);
uint64_t sc_acks_done(struct sc_acks *acks);       /* the last finished offset, or 0 */
bool sc_acks_idle(const struct sc_acks *acks);     /* every row is finished */

#endif
