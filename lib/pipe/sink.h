/*
 * pipe/sink.h: the consumer's side of a subscription: where lines go, and which of them are
 * finished.
 *
 * Owns      its output, the child of --exec, its watches; not the descriptors.
 * Units     offsets count rows from 1; ms.
 * Errors    SC_E_IO (errnum EPIPE: the reader has left), SC_E_PARTIAL (the command failed),
 *           SC_E_DATA (a bad acknowledgement).
 * Safety    the loop's thread.
 * Source    man/sc-read.7, "DELIVERY".
 *
 * Three manners of finishing a line:
 *   output     the reader of the pipe has taken it and gone on to the next (pipe/output.h)
 *   --exec     the command, given the line (or lines) on its standard input, ended with status 0
 *   --ack-fd   the consumer wrote the offset, or a higher one, back as a line of digits (pipe/acks.h)
 */
#ifndef SC_PIPE_SINK_H
#define SC_PIPE_SINK_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"
#include "log/format/run.h"
#include "pipe/exec.h"

struct sc_output;
struct sc_sink;

struct sc_sink_options {
	int fd;               /* lines go here; with exec it is only the command's standard output */
	const char *name;     /* of fd, for messages */
	struct sc_exec_options exec; /* its command may be NULL */
	struct sc_events *events;    /* for exec */
	int ack_fd;           /* -1 = none; ignored with exec */
	void (*room)(void *arg);                            /* it was full and is not any more */
	void (*drained)(void *arg);                         /* a backlog was written completely; or NULL */
	void (*moved)(void *arg);                           /* a command or an acknowledgement has finished rows; or NULL */
	void (*failed)(void *arg, const struct sc_err *err);/* told once; nothing more is finished then */
	void *arg;
};

int sc_sink_new(struct sc_loop *loop, const struct sc_sink_options *options, struct sc_sink **ret_sink,
		struct sc_err *err);
void sc_sink_free(struct sc_sink *sink); /* a command that still runs is left to end by itself */

/* A line (or lines) with its LF; OFFSET 0 = the row has none. Empty: a row of which nothing is
 * delivered, finished with those before it. Once the sink has failed: its error. */
int sc_sink_put(struct sc_sink *sink, struct sc_span line, uint64_t offset, struct sc_err *err);
/* A line of log/report/outage_line.h. It needs no acknowledgement, but no later row is finished before it. */
int sc_sink_put_outage(struct sc_sink *sink, struct sc_span line, struct sc_err *err);
/* A row without a copy: append to the buffer, then commit. If it is NULL, use sc_sink_put. */
struct sc_bytes *sc_sink_buffer(struct sc_sink *sink);
void sc_sink_commit(struct sc_sink *sink, uint64_t lines, uint64_t offset);
/* A line for each of consecutive offsets. Only while sc_sink_buffer is not NULL. */
int sc_sink_put_run(struct sc_sink *sink, const struct sc_run *run, struct sc_err *err);
/* No more lines for the moment: let what is buffered out. */
int sc_sink_flush(struct sc_sink *sink, struct sc_err *err);
/* The same, but an error goes to `failed` and the result is false. SINK may be NULL. */
bool sc_sink_push(struct sc_sink *sink);
bool sc_sink_full(const struct sc_sink *sink);
struct sc_output *sc_sink_output(struct sc_sink *sink); /* NULL with exec */
struct sc_exec *sc_sink_exec(struct sc_sink *sink);     /* NULL without */

/* The last offset that the consumer has finished; 0 = none. Never sinks. */
uint64_t sc_sink_done(struct sc_sink *sink);
/* Whether lines went to a deleted file, so that even an idle sink has not finished them. */
bool sc_sink_has_lost(const struct sc_sink *sink);
/* Lines that were put and not wholly written; with exec, rows that are not finished. */
uint64_t sc_sink_undelivered(const struct sc_sink *sink);
/* No more lines come: the last one is finished once it was taken (pipe/output.h). */
void sc_sink_finish(struct sc_sink *sink);
/* Everything put is out and taken; with --exec and --ack-fd it is finished. */
bool sc_sink_idle(struct sc_sink *sink);
/* Before a cursor may move to sc_sink_done: file output is synced, a command's too. */
int sc_sink_settle(struct sc_sink *sink, struct sc_err *err);

#endif
