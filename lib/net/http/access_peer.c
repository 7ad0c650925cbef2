/* net/http/access_peer.c: which user owns the other end of a local TCP connection. */
#include "net/http/access_peer.h"

#include <errno.h>
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>

#include "base/file.h"

#define LOOPBACK_INTERFACE 1 /* its index in every network namespace */
#define END_BYTES 40         /* an IPv6 address and a port in hexadecimal */
#define MAPPED_PREFIX_DIGITS 24
#define TABLE_LINE_BYTES 256

union address {
	struct sockaddr any;
	struct sockaddr_in v4;
	struct sockaddr_in6 v6;
};

static void put_end(const union address *end, __be16 *ret_port, __be32 ret_address[4])
{
	if (end->any.sa_family == AF_INET) {
		*ret_port = end->v4.sin_port;
		ret_address[0] = end->v4.sin_addr.s_addr;
	} else {
		*ret_port = end->v6.sin6_port;
		memcpy(ret_address, &end->v6.sin6_addr, sizeof(end->v6.sin6_addr));
	}
}

/* The owner of the open socket that connects FROM to TO, or that listens at FROM if TO is zero. */
static bool ask_diag(int diag_fd, const union address *from, const union address *to,
		     uid_t *ret_uid)
{
	static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
	struct {
		struct nlmsghdr header;
		struct inet_diag_req_v2 body;
	} query = {
		.header = { .nlmsg_len = sizeof(query),
			    .nlmsg_type = SOCK_DIAG_BY_FAMILY,
			    .nlmsg_flags = NLM_F_REQUEST },
		.body = { .sdiag_family = (uint8_t)from->any.sa_family,
			  .sdiag_protocol = IPPROTO_TCP,
			  /* Without the interface, a socket that is bound to it is not found. */
			  .id = { .idiag_if = LOOPBACK_INTERFACE,
				  .idiag_cookie = { INET_DIAG_NOCOOKIE, INET_DIAG_NOCOOKIE } } },
	};
	struct {
		struct nlmsghdr header;
		struct inet_diag_msg body;
	} reply = {};
	struct inet_diag_sockid *id = &query.body.id;

	put_end(from, &id->idiag_sport, id->idiag_src);
	put_end(to, &id->idiag_dport, id->idiag_dst);
	/* The kernel has queued its one reply when send returns. */
	pthread_mutex_lock(&lock);
	/* NOLINTBEGIN(clang-analyzer-unix.BlockInCriticalSection): this recv does not wait */
	if (send(diag_fd, &query, sizeof(query), 0) > 0)
		(void)recv(diag_fd, &reply, sizeof(reply), MSG_DONTWAIT);
	/* NOLINTEND(clang-analyzer-unix.BlockInCriticalSection) */
	pthread_mutex_unlock(&lock);
	/* A closed socket has no inode, and shows root. A missing one yields any listener at FROM. */
	if (reply.header.nlmsg_type != SOCK_DIAG_BY_FAMILY || !reply.body.idiag_inode ||
	    reply.body.id.idiag_dport != id->idiag_dport)
		return false;
	*ret_uid = reply.body.idiag_uid;
	return true;
}

/* A kernel without tcp_diag denies that any socket exists, as it does for another network's. */
static bool finds_listeners(int diag_fd, const struct sc_listen_list *list)
{
	for (size_t i = 0; i < list->count; i++) {
		union address own = {};
		uid_t uid;

		if (list->sockets[i].local)
			continue;
		if (getsockname(list->sockets[i].fd, &own.any, &(socklen_t){ sizeof(own) }) < 0 ||
		    !ask_diag(diag_fd, &own, &(union address){}, &uid))
			return false;
	}
	return true;
}

int sc_access_peer_open(const struct sc_listen_list *list)
{
	int diag_fd = socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG);

	if (!finds_listeners(diag_fd, list))
		sc_close(&diag_fd);
	return diag_fd;
}

/* As /proc/net/tcp6 prints END, which is mapped if it is IPv4. /proc/net/tcp omits the prefix. */
static void print_end(const union address *end, char ret_text[static END_BYTES])
{
	__be32 words[4] = { 0, 0, htonl(0xffff), 0 };
	__be16 port;

	put_end(end, &port, end->any.sa_family == AF_INET ? words + 3 : words);
	snprintf(ret_text, END_BYTES, "%08X%08X%08X%08X:%04X", words[0], words[1], words[2],
		 words[3], ntohs(port));
}

/* FIELDS follow the addresses: state, queues, timer, retransmissions, user, probes and inode. */
static bool parse_owner(const char *fields, uid_t *ret_uid)
{
	unsigned long long inode;
	uid_t uid;

	/* NOLINTNEXTLINE(bugprone-unchecked-string-to-number-conversion,cert-err34-c): they fit */
	if (sscanf(fields, "%*s %*s %*s %*s %u %*s %llu", &uid, &inode) != 2)
		return false;
	if (!inode) /* a closed socket, which shows root */
		return false;
	*ret_uid = uid;
	return true;
}

static int search_table(const char *path, const char *from, const char *to, uid_t *ret_uid)
{
	FILE *table = fopen(path, "re");
	char ends[3 * END_BYTES], line[TABLE_LINE_BYTES];
	bool is_found = false;

	if (!table)
		return errno;
	snprintf(ends, sizeof(ends), ": %s %s ", from, to);
	while (!is_found && fgets(line, sizeof(line), table)) {
		const char *match = strstr(line, ends);

		is_found = match && parse_owner(match + strlen(ends), ret_uid);
	}
	(void)fclose(table);
	return is_found ? 0 : ENOENT;
}

/* Either end of an IPv4 connection can be an IPv6 socket with a mapped address, as Java's are. */
static int search_tables(const union address *from, const union address *to, uid_t *ret_uid)
{
	char from_text[END_BYTES], to_text[END_BYTES];
	int error = ENOENT;

	print_end(from, from_text);
	print_end(to, to_text);
	if (from->any.sa_family == AF_INET || IN6_IS_ADDR_V4MAPPED(&from->v6.sin6_addr))
		error = search_table("/proc/net/tcp", from_text + MAPPED_PREFIX_DIGITS,
				     to_text + MAPPED_PREFIX_DIGITS, ret_uid);
	if (error == ENOENT)
		error = search_table("/proc/net/tcp6", from_text, to_text, ret_uid);
	return error;
}

int sc_access_peer_find(int diag_fd, int fd, uid_t *ret_uid)
{
	union address own = {}, peer = {};

	if (getsockname(fd, &own.any, &(socklen_t){ sizeof(own) }) < 0 ||
	    getpeername(fd, &peer.any, &(socklen_t){ sizeof(peer) }) < 0)
		return errno;
	if (diag_fd < 0)
		return search_tables(&peer, &own, ret_uid);
	return ask_diag(diag_fd, &peer, &own, ret_uid) ? 0 : ENOENT;
}
