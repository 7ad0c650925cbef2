/*
 * capture/writer.h: --log. A thread opens the log, then appends the lines of a pipe as `sc-log append`
 * does, so that neither a lease nor a sync ever delays the loop.
 *
 * Owns      the thread, the pipe and the log. There is one in a process.
 * Errors    those of appender/appender.h and log/intake/intake.h. SC_E_BUSY: another node has led,
 *           or another capture records the feed.
 * Safety    the loop's thread.
 * Source    man/sc-capture.1, "APPENDING TO A LOG".
 */
#ifndef SC_CAPTURE_WRITER_H
#define SC_CAPTURE_WRITER_H

#include "appender/appender.h"
#include "capture/report.h"
#include "net/loop/loop.h"

struct sc_feed_writer;

struct sc_feed_writer_options {
	struct sc_appender_options log;
	struct sc_replication_options store; /* its path is the log's */
	bool exclusive;                      /* fail after any other writer of a store, not only a capture */
	bool has_arrivals;                   /* each row follows a mark with its time */
	int64_t pending_ms;                  /* by which that may precede its commit */
	const char *source;                  /* or NULL; the lines are then pairs, of late rows */
	uint64_t request;                    /* for capture/id_note.h, or 0 if no event id is kept */
	int64_t donor_wait_ms;               /* for the capture whose event id this one would take over */
	struct sc_feed_report *report; /* with a source, a zeroed one, which is never written */
	void (*ready)(void *arg);      /* the log is open, and this node leads */
	void (*stored)(void *arg);     /* there are new receipts (capture/ledger.h) */
	void *arg;
};

/* With a source, LOOP is NULL and no hook is called. */
int sc_feed_writer_start(struct sc_loop *loop, const struct sc_feed_writer_options *options,
			 struct sc_feed_writer **ret_writer, struct sc_err *err);
/* For the lines and marks. After a failure, the pipe has no reader. */
int sc_feed_writer_fd(const struct sc_feed_writer *writer);
/* At `ready`: the log would refuse a row with SC_EVENT_NAME_KEY. */
bool sc_feed_writer_refuses_name(const struct sc_feed_writer *writer);
uint64_t sc_feed_writer_refused(const struct sc_feed_writer *writer); /* rows so far */
uint64_t sc_feed_writer_receipts(const struct sc_feed_writer *writer);
/*
 * Waits until the lines in the pipe are stored, and frees the writer. No other descriptor for the pipe may
 * be open. 1: it was still waiting to lead. RET_RESULT is filled after a failure too.
 */
int sc_feed_writer_finish(struct sc_feed_writer *writer, struct sc_intake_result *ret_result,
			  struct sc_err *err);

#endif
