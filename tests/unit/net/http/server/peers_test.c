/*
 * Goal    connections are counted per address, and an address without any leaves no entry.
 * Method  constructed socket addresses; no socket is opened.
 */
#include <arpa/inet.h>

#include "../../../check.h"
#include "net/http/server/peers.h"

enum { ADDRESSES = 5000 };

static struct sc_peers peers;

/* NULL: refused. */
static struct sc_peer *enter(const void *address)
{
	struct sc_peer *peer = NULL;
	bool allowed = sc_peers_enter(&peers, address, &peer);

	CHECK(allowed == (peer != NULL));
	return peer;
}

static struct sc_peer *enter4(uint32_t ip)
{
	return enter(&(struct sockaddr_in){ .sin_family = AF_INET, .sin_addr.s_addr = htonl(ip) });
}

static struct sc_peer *enter6(const char *ip)
{
	struct sockaddr_in6 address = { .sin6_family = AF_INET6 };

	CHECK_INT(inet_pton(AF_INET6, ip, &address.sin6_addr), 1);
	return enter(&address);
}

static bool same(struct sc_peer *a, struct sc_peer *b)
{
	bool equal = a == b;

	CHECK(a && b);
	sc_peers_leave(&peers, a);
	sc_peers_leave(&peers, b);
	return equal;
}

TEST(ipv6_is_counted_by_address_or_by_network)
{
	for (int by_network = 0; by_network < 2; by_network++) {
		sc_peers_init(&peers, 2, by_network);
		CHECK(same(enter6("2001:db8::1"), enter6("2001:db8::ffff:1")) == by_network);
		CHECK(!same(enter6("2001:db8::1"), enter6("2001:db8:0:1::1")));
		CHECK(same(enter6("::ffff:192.0.2.1"), enter4(0xc0000201)));
		sc_peers_done(&peers);
	}
}

TEST(each_address_has_its_own_limit)
{
	static struct sc_peer *entries[ADDRESSES];

	sc_peers_init(&peers, 2, true);
	for (uint32_t i = 0; i < ADDRESSES; i++)
		entries[i] = enter4(i * 7919);
	for (uint32_t i = 0; i < ADDRESSES; i++) {
		CHECK(entries[i] && enter4(i * 7919) == entries[i]);
		CHECK(!enter4(i * 7919));
	}
	for (uint32_t i = 0; i < ADDRESSES; i += 2)
		sc_peers_leave(&peers, entries[i]);
	for (uint32_t i = 0; i < ADDRESSES; i++)
		CHECK((enter4(i * 7919) != NULL) == (i % 2 == 0));
	for (uint32_t i = 0; i < 2 * ADDRESSES; i++)
		sc_peers_leave(&peers, entries[i % ADDRESSES]);
	CHECK_INT(peers.table.count, 0);
	sc_peers_done(&peers);
}

TEST(unix_sockets_have_no_limit)
{
	struct sockaddr local = { .sa_family = AF_UNIX };
	struct sc_peer *peer;

	sc_peers_init(&peers, 2, true);
	for (int i = 0; i < 10; i++)
		CHECK(sc_peers_enter(&peers, &local, &peer) && !peer);
	sc_peers_done(&peers);
}
