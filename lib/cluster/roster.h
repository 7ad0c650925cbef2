/*
 * cluster/roster.h: the live nodes of a store, and the versions of its leases, from one listing.
 *
 * Each node rewrites a presence object beside the leases. A node is live while that object keeps
 * changing. Nothing here affects safety: a wrong count only unbalances the shards.
 *
 * Owns      its arrays; the store and the URL are borrowed.
 * Units     times are ms on `clock_ms`.
 * Errors    those of store/store.h.
 * Safety    one thread. It does no waiting of its own.
 */
#ifndef SC_CLUSTER_ROSTER_H
#define SC_CLUSTER_ROSTER_H

#include "store/store.h"

#define SC_ROSTER_KEY_SIZE 64

struct sc_roster_version {
	char etag[SC_STORE_ETAG_SIZE]; /* SC_STORE_ABSENT if there is no object */
	uint64_t size;
	int64_t since_ms; /* when this ETag was first seen */
};

struct sc_roster {
	/* The results of the last listing that succeeded. */
	struct sc_roster_version *leases; /* by shard */
	unsigned live;                    /* nodes, always including this one */
	int64_t listed_ms;                /* 0: never */

	int64_t (*clock_ms)(void); /* sc_lease_clock_ms, unless a test replaces it */
	struct sc_store *store;
	const char *url;
	int64_t ttl_ms;
	unsigned shards;
	char key[SC_ROSTER_KEY_SIZE];
	struct sc_roster_member *members; /* the others, by key */
	size_t member_count;
};

int sc_roster_init(struct sc_roster *roster, struct sc_store *store, unsigned shards,
		   const char *url, int64_t ttl_ms, struct sc_err *err);
void sc_roster_done(struct sc_roster *roster);
/* Rewrites this node's presence object. Call it every TTL/5. */
int sc_roster_announce(struct sc_roster *roster, struct sc_err *err);
int sc_roster_withdraw(struct sc_roster *roster, struct sc_err *err);
/* Also deletes the presence object of a node that has been silent for its TTL. */
int sc_roster_list(struct sc_roster *roster, struct sc_err *err);
/* From the next listing, that node counts as dead unless it has announced itself again. */
void sc_roster_dismiss(struct sc_roster *roster, const char *url, int64_t ttl_ms);

#endif
