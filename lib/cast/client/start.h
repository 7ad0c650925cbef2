/* cast/client/start.h: compares a server's greeting with where a subscription was told to start. */
#ifndef SC_CAST_CLIENT_START_H
#define SC_CAST_CLIENT_START_H

#include "cast/client/subscription.h"

struct sc_start {
	const struct sc_subscription_options *o;
	struct sc_session *session;
	struct sc_cursor *cursor; /* or NULL */
	const struct sc_delivery *delivery;
	struct sc_events *events;
};

bool sc_start_has_rows(const struct sc_greeting *g);
/* Does the cursor belong to the stream that greets us? Without HAS_POSITION, it must have no rows. */
int sc_start_check_cursor(const struct sc_start *start, const struct sc_greeting *g, bool has_position,
			  struct sc_err *err);
/* At the first greeting: refuses an explicit offset that would repeat finished rows. */
int sc_start_check_offset(const struct sc_start *start, const struct sc_greeting *g, struct sc_err *err);
/* After the first greeting: "earliest" without --catch-up omits rows. */
void sc_start_explain(const struct sc_start *start, const struct sc_greeting *g);
/* Adds the remedy to the refusal ERR if the cursor is outside the server's rows. Returns its code. */
int sc_start_advise(const struct sc_start *start, const struct sc_client_ended *ended, struct sc_err *err);

#endif
