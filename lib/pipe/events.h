/*
 * pipe/events.h: the life of a connection, told in words to a person and as JSON lines to a
 * program (--events FD).
 *
 * Owns      its output; the descriptor stays the caller's.
 * Units     times in us since 1970 UTC, durations in ms.
 * Errors    none: an event that cannot be written is counted and told as lost with the next one; it
 *           never holds up the data.
 * Safety    the loop's thread.
 * Source    man/sc.7, "EVENTS".
 *
 * A line is {"time":"2026-...Z","event":"lost",...}.
 */
#ifndef SC_PIPE_EVENTS_H
#define SC_PIPE_EVENTS_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"
#include "cli/say.h"
#include "net/ws/client.h"

struct sc_events_options {
	int fd;         /* -1: no JSON lines */
	/* How a person is told, or NULL: sc_say_fields of cli/say.h fits. */
	void (*say)(enum sc_level level, const char *fields, const char *format, ...)
		__attribute__((format(printf, 3, 4)));
};

/* For an options table; INTO is the offset of an int, and WHAT describes the events. */
#define SC_EVENTS_OPTION(INTO, WHAT) \
	{ .name = "events", .kind = SC_OPT_FD, .arg = "FD", .into = (INTO), \
	  .help = "write " WHAT " to this descriptor, as JSON lines" }

struct sc_events;

int sc_events_open(const struct sc_events_options *options, struct sc_events **ret_events,
		struct sc_err *err);
void sc_events_close(struct sc_events *events); /* waits a second at most for a slow reader */

void sc_events_connected(struct sc_events *events, const struct sc_client_opened *opened);
/* RESUME: the offset that comes next, 0 = not known. */
void sc_events_ended(struct sc_events *events, const struct sc_client_ended *ended,
		uint64_t resume);
void sc_events_gap(struct sc_events *events, bool known, uint64_t first, uint64_t last);
void sc_events_slow(struct sc_events *events, const struct sc_err *err, uint64_t resume);
void sc_events_skipped(struct sc_events *events, struct sc_span message, const struct sc_err *err,
		uint64_t total);
/* Rows from FIRST on, up to below NEXT, are read from the archive at URL; ROWS were. */
void sc_events_catch_up(struct sc_events *events, const char *url, uint64_t first, uint64_t next);
void sc_events_caught_up(struct sc_events *events, uint64_t rows, uint64_t resume);
/* Lines of a publisher that were sent and not acknowledged. */
void sc_events_in_doubt(struct sc_events *events, uint64_t first, uint64_t last);
/* The cursor was RESTORED from its backup at URI, or was uploaded again after an outage. */
void sc_events_cursor(struct sc_events *events, bool restored, const char *uri, const char *offset);
void sc_events_warning(struct sc_events *events, const char *text);
/* The same event for rows that may be missing, which --quiet does not hide. */
void sc_events_incomplete(struct sc_events *events, const char *text);
/* Any other EVENT. FIELDS is a member list (base/jsonw.h); TEXT, unless NULL, is logged as a loss. */
void sc_events_loss(struct sc_events *events, const char *event, const char *fields, const char *text);

#endif
