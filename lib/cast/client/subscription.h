/*
 * cast/client/subscription.h: subscribe to a streamcast server, over any number of connections, and
 * deliver its rows.
 *
 * Owns      everything it opens, until sc_subscription_run returns.
 * Units     offsets count rows from 1; ms.
 * Errors    those of the connection, of the session (cast/client/session.h), of the archive
 *           (cast/client/catchup.h), of the delivery (pipe/delivery.h).
 * Safety    runs a loop of its own in the caller's thread; blocks INT and TERM for the process.
 * Source    man/sc-sub.1.
 */
#ifndef SC_CAST_CLIENT_SUBSCRIPTION_H
#define SC_CAST_CLIENT_SUBSCRIPTION_H

#include "pipe/delivery.h"
#include "pipe/events.h"
#include "cast/client/query.h"
#include "net/ws/client.h"
#include "store/store.h"

struct sc_subscription_options {
	struct sc_client_options connection;
	struct sc_session_options session; /* without its target, which the URL gives */
	struct sc_selection selection;
	bool is_copy;                      /* for sc-log copy, whose user has not asked for outages */
	bool has_start;                    /* --start was given: the URL may not name an offset */
	const char *name;                  /* of the consumer, for progress reports; or NULL */
	struct sc_delivery_options delivery;
	const char *archive;               /* see cast/client/catchup.h; session.rounds asks for it */
	const struct sc_store_settings *store;
	struct sc_events_options events;
};

int sc_subscription_run(const struct sc_subscription_options *options, struct sc_subscription_result *ret_result,
			struct sc_err *err);

#endif
