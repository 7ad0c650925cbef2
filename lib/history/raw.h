/*
 * history/raw.h: a message as plain text, for --raw.
 *
 * Owns      its buffers, until sc_raw_done.
 * Units     times in us since 1970 UTC.
 * Errors    SC_E_NOMEM; the output may then end with a part of the message.
 * Safety    one thread.
 * Source    man/sc-read.7, under --raw.
 *
 * Each line of a message gets the prefix, and control characters after one are escaped, so that a feed
 * cannot forge a row or an outage.
 */
#ifndef SC_HISTORY_RAW_H
#define SC_HISTORY_RAW_H

#include "base/bytes.h"

struct sc_raw {
	bool times, to_terminal;
	struct sc_bytes text;   /* of the current message */
	struct sc_bytes object; /* that message without its position in a file */
	/* The last time that was printed, and the space after it. */
	int64_t second;
	char time[48];
	size_t time_len, fraction_at;
};

void sc_raw_init(struct sc_raw *raw, bool times, bool to_terminal);
void sc_raw_done(struct sc_raw *raw);
/* Appends MSG, a JSON value without space around it, as one or more lines. NAME, of its log, may be NULL. */
int sc_raw_put(struct sc_raw *raw, int64_t time_us, const char *name, struct sc_span msg,
	       struct sc_bytes *out);

#endif
