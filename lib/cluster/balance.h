/*
 * cluster/balance.h: which shards one node should claim or hand over. Pure functions.
 *
 * Every node decides alone, and the leases arbitrate. A node claims free shards up to its quota and
 * hands over those above it, so a change of membership moves no more shards than necessary. A shard
 * that stays free is adopted above the quota, because the nodes with room may be unable to open it.
 */
#ifndef SC_CLUSTER_BALANCE_H
#define SC_CLUSTER_BALANCE_H

#include <stdint.h>

#define SC_BALANCE_LEAVING_MAX 4 /* handovers at a time: each makes its shard wait */

enum sc_balance_state {
	SC_BALANCE_FOREIGN,  /* another node has it, or this one must not claim it now */
	SC_BALANCE_FREE,
	SC_BALANCE_ORPHANED, /* free for so long that a node with room would have claimed it */
	SC_BALANCE_HELD,     /* or being claimed */
	SC_BALANCE_ADOPTED,  /* held, and not counted toward the quota */
	SC_BALANCE_LEAVING,
};

enum sc_balance_action { SC_BALANCE_KEEP, SC_BALANCE_CLAIM, SC_BALANCE_ADOPT, SC_BALANCE_YIELD };

struct sc_balance_shard {
	enum sc_balance_state state;
	enum sc_balance_action action; /* the result */
};

/* ceil(SHARDS / NODES) */
unsigned sc_balance_quota(unsigned shards, unsigned nodes);
/* Prefers the shards from FIRST on, which should differ between nodes so that claims rarely
 * collide. Returns how many more shards the node has room for afterwards. */
unsigned sc_balance_plan(struct sc_balance_shard *shards, unsigned count, unsigned nodes,
			 unsigned first);

#endif
