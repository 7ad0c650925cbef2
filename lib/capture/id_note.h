/*
 * capture/id_note.h: the notes in which a log keeps the position of an event stream.
 *
 * Each --map of a request has its own position, since several can record into one log at once. A map
 * without one takes over that of the request's latest map, unless that capture is still running.
 *
 * Errors    those of reading the log; SC_E_NOMEM.
 * Source    lib/formats.md, "Records".
 */
#ifndef SC_CAPTURE_ID_NOTE_H
#define SC_CAPTURE_ID_NOTE_H

#include "base/bytes.h"
#include "base/err.h"
#include "log/log.h"

#define SC_EVENT_ID_MAX 16384 /* bytes; common servers accept no longer header */

struct sc_id_note {
	char id[SC_EVENT_ID_MAX + 1]; /* or empty */
	uint64_t sum;                 /* of the event with that id, or 0 */
	uint64_t refusals;            /* of the id, in a row */
	/* Private. */
	uint64_t request, feed;
	uint64_t donor; /* the feed whose position this was, or 0 */
	bool exists, is_announced;
	char id_name[32], state_name[32];
};

/* NOTE is zero. REQUEST and FEED are from sc_feed_hash, without and with the map. */
int sc_id_note_read(struct sc_id_note *note, const char *log, uint64_t request, uint64_t feed,
		    struct sc_err *err);
/* The feed whose position FEED would take over if that capture had ended, or 0. */
uint64_t sc_id_note_donor(struct sc_log *log, uint64_t request, uint64_t feed);
/* Appends the marks (capture/ledger.h) for the position after the next ROWS rows. ID is UTF-8, or empty. */
int sc_id_note_mark(struct sc_id_note *note, struct sc_bytes *out, uint64_t rows, struct sc_span id,
		    uint64_t sum, uint64_t refusals);

#endif
