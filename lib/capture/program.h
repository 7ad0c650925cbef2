/*
 * capture/program.h: a jq program over feed messages, with $cursor and input that is not JSON.
 *
 * Errors    as json/jq/jq.h. A zeroed struct is an absent program.
 */
#ifndef SC_CAPTURE_PROGRAM_H
#define SC_CAPTURE_PROGRAM_H

#include "json/jq/jq.h"

struct sc_feed_program {
	struct sc_jq *jq;
	const struct sc_bytes *cursor; /* NULL unless the program uses $cursor */
	bool text;
	struct sc_err interruption; /* by a signal; later runs fail at once, or each would delay the stop */
	struct sc_bytes input;
};

/* CURSOR (JSON, or empty for null) is borrowed and read at each run; with NULL, $cursor is not
 * defined. With TEXT, a message that is not JSON becomes a string. */
int sc_feed_program_init(struct sc_feed_program *p, const char *source,
			 const struct sc_bytes *cursor, bool text, struct sc_err *err);
void sc_feed_program_done(struct sc_feed_program *p);
/* ERR must not be NULL. */
int sc_feed_program_run(struct sc_feed_program *p, struct sc_span message, sc_jq_emit emit,
			void *arg, struct sc_err *err);

#endif
