/*
 * cast/client/reporter.h: sends a consumer's progress to a server that has offered to accept it.
 *
 * Reports use the subscription's connection. A consumer may work for long without one: on the
 * archive, or on buffered rows after the range or the server has ended. A named consumer then opens
 * a second connection to the same server, which carries only reports.
 *
 * Owns      that connection; the pipe, the options and the name must outlive the reporter.
 * Errors    SC_E_USAGE for an invalid name. A report that cannot be sent never ends the subscription.
 * Safety    the loop's thread.
 */
#ifndef SC_CAST_CLIENT_REPORTER_H
#define SC_CAST_CLIENT_REPORTER_H

#include "cast/wire/greeting.h"
#include "cast/wire/progress.h"
#include "pipe/delivery.h"
#include "pipe/pipe.h"

struct sc_reporter {
	struct sc_pipe *pipe;
	const struct sc_client_options *connection;
	uint64_t (*unfinished)(void *pipe); /* the first offset that is not finished; 0: unknown */
	struct sc_progress_report report;
	struct sc_timer *timer;
	struct sc_client *second;
	struct sc_loop *last_loop; /* during the final report */
	struct sc_err failure;     /* of the second connection */
	size_t server;
	struct sc_last_run last_run; /* under this name, until it is compared with our start */
	bool is_filtered;            /* by the server */
	bool offered, greeted, due, warned;
};

/* NAME may be NULL. */
int sc_reporter_init(struct sc_reporter *r, struct sc_pipe *pipe, const struct sc_client_options *connection,
		     const char *name, bool follows, uint64_t (*unfinished)(void *pipe), struct sc_err *err);
/* As sc_pipe_connect, but the request asks for a named consumer's last run. */
int sc_reporter_connect(struct sc_reporter *r, struct sc_client_options connection,
			const struct sc_client_hooks *hooks, struct sc_err *err);
/* The subscription has connected, and then accepted a greeting. */
void sc_reporter_opened(struct sc_reporter *r, const struct sc_client_opened *opened);
void sc_reporter_greeted(struct sc_reporter *r, const struct sc_greeting *greeting);
/* Warns once if a run from offset FIRST takes over another job's name. Call it before CURSOR, if any, is created. */
void sc_reporter_start(struct sc_reporter *r, const struct sc_cursor *cursor, uint64_t first);
/* After the run, whose result is RC: sends a named consumer's final report, waiting at most five seconds.
 * DELIVERY is NULL if the run could not be set up. */
void sc_reporter_finish(struct sc_reporter *r, const struct sc_delivery *delivery, int rc);

#endif
