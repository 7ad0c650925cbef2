/*
 * pipe/local.h: a replay to standard output, with the cursor and command of a subscription.
 *
 * Owns      the stop signals and the histories; with --cursor or --exec, a delivery and its loop.
 * Errors    those of pipe/delivery.h and history/replay.h. ERR must not be NULL.
 * Safety    the main thread; once for a process.
 * Source    man/sc-catchup.1.
 *
 * The replay blocks, and runs the loop whenever it has to wait.
 */
#ifndef SC_PIPE_LOCAL_H
#define SC_PIPE_LOCAL_H

#include <stdio.h>

#include "cli/meter.h"
#include "history/source.h"
#include "log/report/status.h"
#include "pipe/consumer.h"
#include "pipe/delivery.h"

struct sc_local {
	struct sc_pipe pipe;
	struct sc_replay replay; /* the program opens its sources, and sets its own options */
	const char *path;        /* set by the program: its first source */
	/* Private. */
	struct sc_selection *rows;
	const struct sc_consumer_options *options;
	struct sc_delivery *delivery;
	struct sc_timer *timer, *report_timer;
	struct sc_status report; /* with --name */
	struct sc_consumer_run run; /* started_us is 0 until the previous report was read */
	int hold_fd;             /* valid from then on */
	struct sc_watch *stop_watch;
	int64_t turned_us;     /* when the loop last ran */
	bool save_start, over; /* over: the replay has ended, with `outcome` */
	struct sc_err outcome;
};

/* LOCAL must be zero but for its path. Several SOURCES allow no cursor. A failure needs sc_local_close too. */
int sc_local_open(struct sc_local *local, size_t sources, struct sc_selection *rows,
		  const struct sc_consumer_options *options, struct sc_err *err);
/* Starts the progress line if the rows go to a file, or if a search prints them on the terminal. */
void sc_local_show_progress(struct sc_local *local, bool follows, const struct sc_common *common);
/* Once the sources and any follower are open: applies the cursor or --start to ROWS, and sets the
 * sources' ranges. Refuses offsets that are not there. */
int sc_local_position(struct sc_local *local, struct sc_err *err);
/* As sc_replay_run; then it waits for the consumer. */
int sc_local_run(struct sc_local *local, struct sc_err *err);
/* Then: warns of the outages that the replay has passed, also after a stop. RC and the result are as below. */
int sc_local_report_outages(struct sc_local *local, int rc, struct sc_err *err);
/* RC is the result so far. Returns that of the program. */
int sc_local_close(struct sc_local *local, int rc, struct sc_err *err);
/* For SC_COPY_IDENTIFY, in place of all that comes between opening the source and sc_local_close. */
int sc_local_identify(struct sc_local *l, FILE *out, struct sc_err *err);

#endif
