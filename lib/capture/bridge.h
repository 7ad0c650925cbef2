/*
 * capture/bridge.h: the evidence that a connection has replayed what the outage before it missed.
 *
 * Its callers report what they see, and it knows nothing of an outage's times. Zeroed, it is ready.
 *
 * Source    man/sc-capture.1, "Recorded, missed or unconfirmed".
 *
 * A resumed outage gets confirmed, and counts as recorded, if the next connection gives one of
 * these signs:
 *
 * - It repeats the last stored row that has a cursor, before any new one. A row that may be a
 *   greeting or a heartbeat does not count, nor does any if the program of --resume reads $cursor.
 * - Its first new cursor or event id is the next integer, and neighboring rows do not share one, as
 *   they would a time in seconds.
 * - Every key of --sequence continues with its next number.
 *
 * The first two show only that the replay began in the right place. --sequence checks all of it,
 * and a gap that it finds outweighs every sign.
 *
 * If only a command or a heartbeat can have sent the cursor, or an event id was sent without
 * --resume, the period counts as missed unless there is such a sign. It is also missed if the
 * connection ends at once, with messages but no cursor, unless they look like an empty poll. A
 * connection that had a cursor and gave no row only prolongs the outage, so a later sign confirms
 * all of it.
 */
#ifndef SC_CAPTURE_BRIDGE_H
#define SC_CAPTURE_BRIDGE_H

#include "log/report/outages.h"

/* Whether a connection has asked for a replay. A command, for example, may ignore the cursor. */
enum sc_bridge_request { SC_BRIDGE_NOT_ASKED, SC_BRIDGE_MAYBE_ASKED, SC_BRIDGE_ASKED };

/* Cursors or event ids, which may number the messages. */
struct sc_bridge_counter {
	int64_t last;
	bool has_last;
	bool has_repeated; /* so it counts something else, such as seconds */
};

/* All of it is private, except is_stuck. */
struct sc_bridge {
	struct sc_bridge_counter cursors, ids;
	bool is_stuck; /* the feed seems to refuse the cursor */
	bool marked_stuck;
	bool awaits_verdict; /* every connection that has ended since the last outage was undecided */
	struct sc_bridge_connection {
		enum sc_bridge_request request;
		bool has_content, has_error, has_cursor, has_new_cursor, has_id, has_number;
		bool has_evidence, has_gap;
		size_t continued_keys;
		uint64_t outages; /* that were described; only the first precedes it */
		bool marked_resumed, marked_confirmed;
	} now;
};

/* These are for the connection whose messages are recorded. */
void sc_bridge_opened(struct sc_bridge *b, enum sc_bridge_request request);
void sc_bridge_sent_cursor(struct sc_bridge *b); /* in a reply */
void sc_bridge_message(struct sc_bridge *b, struct sc_span message, bool is_envelope);
void sc_bridge_event_id(struct sc_bridge *b, struct sc_span id);
void sc_bridge_stored_id(struct sc_bridge *b, struct sc_span id); /* before the first connection */
/* Also for stored rows, before the first connection. Both cursors are JSON. */
void sc_bridge_new_row(struct sc_bridge *b, struct sc_span former, struct sc_span cursor);
void sc_bridge_known_row(struct sc_bridge *b, bool is_last_stored);
void sc_bridge_number(struct sc_bridge *b); /* any result of --sequence */
/* Once for each key of --sequence whose first number follows its last. KEYS counts all. */
void sc_bridge_key_continued(struct sc_bridge *b, size_t keys);
void sc_bridge_gap(struct sc_bridge *b); /* across the outage; it outweighs all evidence */
/* WAS_BRIEF: the connection, which had a cursor of --resume, ended at once. */
void sc_bridge_ended(struct sc_bridge *b, bool was_brief);

/* Whether MESSAGE looks like the feed's complaint. */
bool sc_bridge_shows_error(struct sc_span message, bool is_envelope);
bool sc_bridge_is_confirmed(const struct sc_bridge *b); /* the current connection's replay */
/* The connection has shown nothing about its cursor, so the next one's evidence holds for both. */
bool sc_bridge_is_undecided(const struct sc_bridge *b);
/*
 * Sets `resumed` and `confirmed`, and after undecided connections the kind SC_MARK_SEQUEL. Call it for
 * every start or disconnect that is marked.
 */
void sc_bridge_describe(struct sc_bridge *b, struct sc_outage *outage);
/* Appends the marks (capture/ledger.h) for what has changed since. Returns 0 or SC_E_NOMEM. */
int sc_bridge_mark(struct sc_bridge *b, struct sc_bytes *out);

#endif
