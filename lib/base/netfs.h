/*
 * base/netfs.h: whether a file system's locks and caches are shared by everyone who uses its files.
 *
 * A type is known to be local, known to be a network file system, or neither. Writers are refused
 * only on the second kind, because data on the third has always been accepted. Readers rely on their
 * locks only on the first kind.
 *
 * Source    statfs(2) and linux/magic.h.
 */
#ifndef SC_BASE_NETFS_H
#define SC_BASE_NETFS_H

#include <stdbool.h>
#include <stdint.h>

/* "NFS" for a file system that other machines write too (statfs f_type), or NULL. */
const char *sc_netfs_name(uint64_t type);
bool sc_netfs_type_is_local(uint64_t type);
/* The same for the file system of PATH. False if that cannot be examined. */
bool sc_netfs_is_local(const char *path);

#endif
