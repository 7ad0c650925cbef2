/*
 * durable/client/dssub.h: read a stream of a Durable Streams server over HTTP, over any number of
 * connections, and deliver its messages.
 *
 * Owns      everything it opens, until sc_dssub_run returns.
 * Units     ms; positions as durable/client/dsread.h.
 * Errors    those of the connection, of durable/client/dsread.h, of the consumer (pipe/sink.h), of the
 *           cursor file.
 * Safety    runs a loop of its own in the caller's thread; blocks INT and TERM for the process.
 * Source    man/sc-sub.1, "DURABLE STREAMS".
 */
#ifndef SC_DURABLE_CLIENT_DSSUB_H
#define SC_DURABLE_CLIENT_DSSUB_H

#include "pipe/delivery.h"
#include "durable/client/dsread.h"

struct sc_dssub_options {
	struct sc_client_options connection;
	struct sc_delivery_options delivery;
	struct sc_events_options events;
	bool until_end;
	const char *offset;     /* NULL: where the cursor says, else `start` */
	const char *start;      /* NULL: "now", or "-1" with until_end; a new cursor needs an empty stream */
	enum sc_ds_live live;
};

int sc_dssub_run(const struct sc_dssub_options *options, struct sc_subscription_result *ret_result,
		 struct sc_err *err);

#endif
