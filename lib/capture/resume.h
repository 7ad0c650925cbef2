/*
 * capture/resume.h: tracks a feed's cursor and drops the rows that a resumed feed replays.
 *
 * A replay is recognized by content, not by order: cursors may be opaque, shared by several rows,
 * or restart in a new session, and a row that was never printed must not be dropped.
 *
 * Source    man/sc-capture.1, "RESUMING".
 */
#ifndef SC_CAPTURE_RESUME_H
#define SC_CAPTURE_RESUME_H

#include "capture/program.h"
#include "pipe/events.h"

#define SC_RESUME_WINDOW 16384 /* recent rows that are recognized */

struct sc_resume_options {
	const char *program; /* jq, or NULL: the cursor never changes */
	const char *start;   /* JSON or plain text, or NULL */
	const char *log;     /* or NULL */
};

struct sc_resume {
	struct sc_bytes cursor; /* JSON; empty before there is a value */
	uint64_t rows;          /* kept, with a cursor */
	uint64_t dropped;
	struct sc_feed_program program;
	/* Private. */
	struct sc_events *events;
	const char *stamp;
	struct sc_bytes value;
	struct sc_resume_window *window;
};

/* STAMP, a member that comparisons ignore, may be NULL. R must not move, and needs sc_resume_done
 * after a failure too. */
int sc_resume_init(struct sc_resume *r, const struct sc_resume_options *options, const char *stamp,
		   struct sc_events *events, struct sc_err *err);
void sc_resume_done(struct sc_resume *r);
/* A new connection: recent rows may come again. */
void sc_resume_expect_replay(struct sc_resume *r);
/* Removes replayed rows from LINES and from *COUNT, and takes the cursor from the others. */
int sc_resume_filter(struct sc_resume *r, struct sc_bytes *lines, uint64_t *count,
		     struct sc_err *err);

#endif
