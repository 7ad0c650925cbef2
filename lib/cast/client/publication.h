/*
 * cast/client/publication.h: publish lines to a stream of a streamcast server, over any number of
 * connections.
 *
 * Owns      everything it opens, until sc_publication_run returns.
 * Units     lines of input count from 1; a producer's numbers from 1.
 * Errors    those of the connection, of cast/client/outbox.h, of pipe/pubrow.h; SC_E_NOAUTH (the
 *           server takes no publishers), SC_E_IO.
 * Safety    runs a loop of its own in the caller's thread; blocks INT and TERM for the process.
 * Source    man/sc-pub.1.
 */
#ifndef SC_CAST_CLIENT_PUBLICATION_H
#define SC_CAST_CLIENT_PUBLICATION_H

#include "pipe/publines.h"

int sc_publication_run(const struct sc_publication_options *options, struct sc_publication_result *ret_result,
		       struct sc_err *err);

#endif
