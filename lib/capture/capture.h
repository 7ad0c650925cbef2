/*
 * capture/capture.h: one feed, held on to, as lines.
 *
 * Owns      everything it opens, until sc_capture_run returns.
 * Units     ms.
 * Errors    those of the connection (UNAVAILABLE, NOAUTH, PROTOCOL, TIMEOUT), SC_E_IO, SC_E_CONFIG.
 * Safety    runs a loop of its own in the caller's thread; blocks INT and TERM for the process.
 * Source    man/sc-capture.1.
 */
#ifndef SC_CAPTURE_CAPTURE_H
#define SC_CAPTURE_CAPTURE_H

#include "capture/mapper.h"
#include "cli/opt.h"
#include "net/ws/client.h"
#include "pipe/events.h"

struct sc_capture_options {
	struct sc_client_options connection;
	struct sc_mapper_options rows;    /* without its hook */
	struct sc_opt_list sends;         /* texts, sent on each connection in this order */
	struct sc_opt_list send_files;    /* then each line of these; "-" is standard input */
	uint64_t count;                   /* stop after so many messages; 0 = no bound */
	int64_t for_ms;                   /* stop after so long; -1 = no bound */
	int64_t quiet_ms;                 /* stop when no message came for so long; -1 = no bound */
	int fd;                           /* the lines */
	struct sc_events_options events;
};

struct sc_capture_result {
	uint64_t messages, lines;
	uint64_t skipped;                 /* messages that the jq program failed on */
	uint64_t rejected;                /* too large or malformed; each ended a connection */
	uint64_t unprocessed;             /* messages received but not turned into lines */
	uint64_t unwritten;               /* lines */
	bool reader_left;                 /* the output was closed by its reader; not an error */
	bool backlogged;                  /* the reader was behind at the end */
	int signo;                        /* ended by this signal; 0 = not */
};

int sc_capture_run(const struct sc_capture_options *options, struct sc_capture_result *ret_result,
		   struct sc_err *err);

#endif
