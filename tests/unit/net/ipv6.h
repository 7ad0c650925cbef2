/* tests/unit/net/ipv6.h: containers often have no IPv6, not even on the loopback interface. */
#ifndef SC_TESTS_IPV6_H
#define SC_TESTS_IPV6_H

#include <netinet/in.h>
#include <stdbool.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

static inline bool has_ipv6_loopback(void)
{
	struct sockaddr_in6 address = { .sin6_family = AF_INET6, .sin6_addr = IN6ADDR_LOOPBACK_INIT };
	int fd = socket(AF_INET6, SOCK_STREAM | SOCK_CLOEXEC, 0);
	bool bound = fd >= 0 && bind(fd, (struct sockaddr *)&address, sizeof(address)) == 0;

	if (fd >= 0)
		close(fd);
	if (!bound)
		printf("no IPv6 loopback address: testing IPv4 only\n");
	return bound;
}

#endif
