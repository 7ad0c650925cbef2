/* net/http/server/peers.c: a table of addresses with their connection counts. */
#include "net/http/server/peers.h"

#include <netinet/in.h>
#include <stdlib.h>

#include "base/file.h"

struct sc_peer {
	struct sc_table_entry entry;
	size_t count;
	char key[sizeof(struct in6_addr)];
};

void sc_peers_init(struct sc_peers *peers, size_t max, bool ipv6_by_network)
{
	*peers = (struct sc_peers){ .max = max, .ipv6_by_network = ipv6_by_network };
	pthread_mutex_init(&peers->lock, NULL);
}

void sc_peers_done(struct sc_peers *peers)
{
	sc_table_done(&peers->table);
	pthread_mutex_destroy(&peers->lock);
}

static struct sc_span key_of(const struct sc_peers *peers, const struct sockaddr *address)
{
	const struct in6_addr *six;

	if (address->sa_family == AF_INET)
		return sc_span((const char *)&((const struct sockaddr_in *)address)->sin_addr, 4);
	six = &((const struct sockaddr_in6 *)address)->sin6_addr;
	if (IN6_IS_ADDR_V4MAPPED(six))
		return sc_span((const char *)six + 12, 4);
	return sc_span((const char *)six, peers->ipv6_by_network ? 8 : 16);
}

static struct sc_peer *find_or_add(struct sc_peers *peers, struct sc_span key)
{
	struct sc_peer *peer = (struct sc_peer *)sc_table_find(&peers->table, key);

	if (peer)
		return peer;
	peer = sc_calloc(1, sizeof(*peer));
	if (peer) {
		memcpy(peer->key, key.data, key.len);
		sc_table_insert(&peers->table, &peer->entry, sc_span(peer->key, key.len));
	}
	return peer;
}

bool sc_peers_enter(struct sc_peers *peers, const struct sockaddr *address,
		    struct sc_peer **ret_peer)
{
	struct sc_peer *peer;
	bool allowed;

	if (!peers->max || (address->sa_family != AF_INET && address->sa_family != AF_INET6)) {
		*ret_peer = NULL;
		return true;
	}
	pthread_mutex_lock(&peers->lock);
	peer = find_or_add(peers, key_of(peers, address));
	allowed = peer && peer->count < peers->max;
	if (allowed) {
		peer->count++;
		*ret_peer = peer;
	}
	pthread_mutex_unlock(&peers->lock);
	return allowed;
}

void sc_peers_leave(struct sc_peers *peers, struct sc_peer *peer)
{
	if (!peer)
		return;
	pthread_mutex_lock(&peers->lock);
	if (--peer->count == 0) {
		sc_table_remove(&peers->table, &peer->entry);
		free(peer);
	}
	pthread_mutex_unlock(&peers->lock);
}
