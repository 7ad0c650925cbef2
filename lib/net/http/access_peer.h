/*
 * net/http/access_peer.h: which user owns the other end of a local TCP connection.
 *
 * Owns      nothing; the caller closes the descriptor of sc_access_peer_open.
 * Units     none.
 * Errors    an errno value, as the functions of the user database return it.
 * Safety    any thread.
 * Source    sock_diag(7); proc_net(5), "/proc/net/tcp".
 */
#ifndef SC_NET_HTTP_ACCESS_PEER_H
#define SC_NET_HTTP_ACCESS_PEER_H

#include <sys/types.h>

#include "net/listen.h"

/* A socket for sock_diag, or -1 if that does not find these listeners, as under gVisor and qemu-user. */
int sc_access_peer_open(const struct sc_listen_list *list);
/*
 * 0 and the owner of the peer of the TCP socket FD. ENOENT: this network has no such open socket.
 * If DIAG_FD is -1, it reads the tables in /proc, which costs a line for each socket of the network.
 */
int sc_access_peer_find(int diag_fd, int fd, uid_t *ret_uid);

#endif
