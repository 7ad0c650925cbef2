/*
 * cast/client/lookback.h: the rows before a subscription's start whose keys --unique needs. No I/O.
 *
 * The time of the first row shows how far back they go. The session then returns there by a lookup,
 * and receives that row again after them. A part that cannot be read is skipped with a warning.
 *
 * Owns      nothing; the query must outlive it.
 * Errors    SC_E_USAGE if the server has no lookups.
 * Source    man/sc-read.7, --unique.
 */
#ifndef SC_CAST_CLIENT_LOOKBACK_H
#define SC_CAST_CLIENT_LOOKBACK_H

#include "cast/client/query.h"
#include "net/ws/client.h"

struct sc_lookback {
	struct sc_query *query;
	uint64_t end;      /* the offset of the first row to deliver; 0 until it is known */
	bool uses_archive; /* --catch-up, until the archive fails in the window */
	bool has_warned, was_too_old;
};

int sc_lookback_check_server(const struct sc_lookback *window, const struct sc_greeting *greeting,
			   struct sc_err *err);
/* Call before delivering a row. True: drop it, and resolve the query on a new connection. */
bool sc_lookback_begin(struct sc_lookback *window, const struct sc_data *row);
/* In place of sc_query_resolve, once the window has begun. */
void sc_lookback_resolve(struct sc_lookback *window, const struct sc_feed_info *archive);
/* True if the server refused rows of the window: connect again, after them. */
bool sc_lookback_closed(struct sc_lookback *window, const struct sc_client_ended *ended);
/* The same for a FAILURE of the archive. */
bool sc_lookback_pass_archive(struct sc_lookback *window, const struct sc_err *failure);

#endif
