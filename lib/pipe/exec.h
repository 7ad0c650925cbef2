/*
 * pipe/exec.h: a shell command run once for the lines of a row, or of a batch of rows, one run at a time.
 *
 * Owns      its buffer and the handle of the child.
 * Units     offsets count rows from 1.
 * Errors    SC_E_PARTIAL: the command failed; which offsets it had, and how it ended.
 * Safety    the loop's thread.
 * Source    sh(1), net/loop/child.h; man/sc-read.7, "DELIVERY".
 *
 * The command gets the lines on its standard input, and SC_FIRST_OFFSET and SC_OFFSET (the last) in
 * its environment. Its lines are finished when it ends with status 0, whether it read them or not.
 *
 * With retries or a skip file, a failed batch is halved until one row fails. That row is retried,
 * and then set aside, which finishes it.
 */
#ifndef SC_PIPE_EXEC_H
#define SC_PIPE_EXEC_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"
#include "net/loop/loop.h"

#define SC_EXEC_BUFFER (1u << 20) /* lines held while a run is busy */
#define SC_EXEC_ROWS_MAX 100000
/* For an operand that makes no sense. */
#define SC_EXEC_QUOTE_ADVICE "if that is a part of the --exec command, quote the whole command"

struct sc_cursor;
struct sc_events;
struct sc_exec;

/* The texts outlive the handle. */
struct sc_exec_options {
	const char *command;
	int64_t rows;     /* the most for one run; 0 = 1 */
	int64_t retries;  /* for each row */
	const char *skip; /* the file for rows that are set aside, or NULL */
	int64_t timeout_ms; /* of one run; 0 or less: none */
	bool short_queue; /* hold rows for only one run after the current one */
	struct sc_cursor *cursor; /* that records the progress, or NULL */
};

/* ENDED is called with a final failure, or with NULL when sc_exec_flush can start the next run.
 * EVENTS is needed only for retries and skips. */
int sc_exec_new(struct sc_loop *loop, const struct sc_exec_options *options, struct sc_events *events,
		void (*ended)(void *arg, const struct sc_err *failure), void *arg,
		struct sc_exec **ret_exec, struct sc_err *err);
void sc_exec_free(struct sc_exec *exec);
/* An empty line is a row that needs no run: it is finished with the ones before it. */
int sc_exec_put(struct sc_exec *exec, struct sc_span line, uint64_t offset, struct sc_err *err);
/* A line of log/report/outage_line.h gets a run of its own, without input, and with its value in
 * SC_OUTAGE. It is retried as a row is, but never set aside. */
int sc_exec_put_outage(struct sc_exec *exec, struct sc_span line, struct sc_err *err);
int sc_exec_flush(struct sc_exec *exec, struct sc_err *err); /* starts a run if none is going on */
void sc_exec_halt(struct sc_exec *exec);                     /* no further run starts */
bool sc_exec_full(const struct sc_exec *exec);
bool sc_exec_idle(const struct sc_exec *exec);
bool sc_exec_is_due(const struct sc_exec *exec); /* sc_exec_flush would start a run */
uint64_t sc_exec_run_offset(const struct sc_exec *exec); /* the first of the last run, or 0 */
uint64_t sc_exec_pending(const struct sc_exec *exec); /* rows that no run has finished */
uint64_t sc_exec_done(const struct sc_exec *exec);
uint64_t sc_exec_set_aside(const struct sc_exec *exec); /* rows; EXEC may be NULL */
/* Whether retries have failed for over a minute, with no row finished since. EXEC may be NULL. */
bool sc_exec_keeps_failing(const struct sc_exec *exec);
/* SC_E_PARTIAL if rows were set aside. */
int sc_exec_result(const struct sc_exec *exec, struct sc_err *err);
/* The signal that is stopping this program, or 0. Ctrl-C reaches the command as well, whose end may
 * be seen before the loop reports the signal. */
int sc_exec_interrupted(void);

#endif
