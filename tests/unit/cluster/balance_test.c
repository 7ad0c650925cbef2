/* The plan of one node, and what many nodes that follow it converge to. */
#include "cluster/balance.h"

#include "../check.h"

#define SHARDS_MAX 64
#define NOBODY (-1)

/* One letter for each shard: .=foreign f=free o=orphaned h=held a=adopted l=leaving. The result has
 * .=keep C=claim A=adopt Y=yield. */
static const char *plan(const char *states, unsigned nodes, unsigned first)
{
	static const char letters[] = ".fohal";
	static char actions[SHARDS_MAX + 1];
	struct sc_balance_shard shards[SHARDS_MAX];
	unsigned count = (unsigned)strlen(states);

	for (unsigned i = 0; i < count; i++)
		shards[i].state = (enum sc_balance_state)(strchr(letters, states[i]) - letters);
	sc_balance_plan(shards, count, nodes, first);
	for (unsigned i = 0; i < count; i++)
		actions[i] = ".CAY"[shards[i].action];
	actions[count] = 0;
	return actions;
}

TEST(the_quota_is_rounded_up)
{
	CHECK_INT(sc_balance_quota(8, 1), 8);
	CHECK_INT(sc_balance_quota(8, 3), 3);
	CHECK_INT(sc_balance_quota(8, 4), 2);
	CHECK_INT(sc_balance_quota(64, 100), 1);
}

TEST(free_shards_are_claimed_up_to_the_quota)
{
	CHECK_STR(plan("ffffff", 2, 4), "C...CC");
	CHECK_STR(plan("hh.fff", 2, 0), "...C..");
	CHECK_STR(plan("hhlfff", 2, 0), "......");
}

TEST(surplus_is_handed_over_a_few_at_a_time)
{
	CHECK_STR(plan("hhhh..", 2, 0), "...Y..");
	CHECK_STR(plan("hhhhhhhh", 8, 0), "....YYYY");
	CHECK_STR(plan("hhhhhlll", 8, 0), "....Y...");
}

TEST(an_orphan_is_adopted_and_not_handed_over_again)
{
	CHECK_STR(plan("hoo.", 2, 0), ".CA.");
	CHECK_STR(plan("hha.", 2, 0), "....");
}

/* Lets nodes 0 to NODES-1 plan in turn until nothing changes. Returns the number of claims. */
static unsigned converge(int *owners, int nodes)
{
	unsigned claims = 0;

	for (bool changed = true; changed;) {
		changed = false;
		for (int node = 0; node < nodes; node++) {
			struct sc_balance_shard shards[SHARDS_MAX];

			for (unsigned i = 0; i < SHARDS_MAX; i++)
				shards[i].state = owners[i] == node ? SC_BALANCE_HELD
						  : owners[i] == NOBODY || owners[i] >= nodes
							  ? SC_BALANCE_FREE
							  : SC_BALANCE_FOREIGN;
			sc_balance_plan(shards, SHARDS_MAX, (unsigned)nodes, (unsigned)node * 7);
			for (unsigned i = 0; i < SHARDS_MAX; i++) {
				if (shards[i].action == SC_BALANCE_KEEP)
					continue;
				owners[i] = shards[i].action == SC_BALANCE_CLAIM ? node : NOBODY;
				claims += owners[i] == node;
				changed = true;
			}
		}
	}
	return claims;
}

TEST(every_shard_has_an_owner_as_a_cluster_grows_to_100_nodes_and_shrinks)
{
	int owners[SHARDS_MAX];

	for (unsigned i = 0; i < SHARDS_MAX; i++)
		owners[i] = 0;
	for (int step = 2; step < 200; step++) {
		int nodes = step <= 100 ? step : 200 - step;
		unsigned held[100] = { 0 }, quota = sc_balance_quota(SHARDS_MAX, (unsigned)nodes);
		unsigned must_move = 0;

		for (unsigned i = 0; i < SHARDS_MAX; i++)
			must_move += owners[i] >= nodes || ++held[owners[i]] > quota;
		CHECK_INT(converge(owners, nodes), must_move);
		memset(held, 0, sizeof(held));
		for (unsigned i = 0; i < SHARDS_MAX; i++)
			CHECK(owners[i] != NOBODY && owners[i] < nodes &&
			      ++held[owners[i]] <= quota);
	}
}
