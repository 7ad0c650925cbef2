/*
 * net/http/server/peers.h: the limit on connections from one IP address.
 *
 * Owns      an entry for each address that has connections.
 * Units     connections.
 * Errors    without memory, a new address is refused.
 * Safety    any thread.
 * Source    RFC 4291, 2.5.4 and 2.5.5.2.
 */
#ifndef SC_NET_HTTP_SERVER_PEERS_H
#define SC_NET_HTTP_SERVER_PEERS_H

#include <pthread.h>
#include <sys/socket.h>

#include "base/table.h"

struct sc_peer;

struct sc_peers {
	pthread_mutex_t lock;
	struct sc_table table;
	size_t max;           /* 0: no limit */
	bool ipv6_by_network; /* a /64 counts as one address */
};

void sc_peers_init(struct sc_peers *peers, size_t max, bool ipv6_by_network);
/* After every connection has left. */
void sc_peers_done(struct sc_peers *peers);
/* False: the address is at its limit. *ret_peer is NULL where no limit applies, as to a Unix
 * socket. */
bool sc_peers_enter(struct sc_peers *peers, const struct sockaddr *address,
		    struct sc_peer **ret_peer);
void sc_peers_leave(struct sc_peers *peers, struct sc_peer *peer);

#endif
