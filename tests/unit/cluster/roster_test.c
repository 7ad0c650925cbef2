/* Who is live, and since when a lease is unchanged. Two rosters share a store and a fake clock. */
#include "cluster/roster.h"

#include "cluster/lease.h"
#include "fixture.h"

static struct sc_roster a, b;
static int64_t now_ms;

static int64_t fake_clock(void)
{
	return now_ms;
}

static void begin(int64_t b_ttl_ms)
{
	new_store();
	sc_roster_done(&a);
	sc_roster_done(&b);
	CHECK_OK(sc_roster_init(&a, store, 2, "http://a", 1000, &err), &err);
	CHECK_OK(sc_roster_init(&b, store, 2, "http://b", b_ttl_ms, &err), &err);
	a.clock_ms = fake_clock;
	CHECK_OK(sc_roster_announce(&a, &err), &err);
	CHECK_OK(sc_roster_announce(&b, &err), &err);
}

static unsigned live_at(int64_t at_ms)
{
	now_ms = at_ms;
	CHECK_OK(sc_roster_list(&a, &err), &err);
	return a.live;
}

TEST(a_silent_node_is_dead_before_its_own_ttl_and_then_deleted)
{
	begin(5000);
	CHECK_INT(live_at(0), 2);
	CHECK_INT(live_at(3499), 2);
	CHECK_INT(live_at(3500), 1);
	CHECK_OK(sc_store_head(store, b.key, NULL, &err), &err);
	CHECK_INT(live_at(5000), 1);
	CHECK_INT(sc_store_head(store, b.key, NULL, &err), SC_E_NOLOG);
	CHECK_OK(sc_store_head(store, a.key, NULL, &err), &err);
}

TEST(an_announcement_revives_a_node_and_a_withdrawal_counts_at_once)
{
	begin(1000);
	put("leases/nodes/notes.txt", "not a node");
	CHECK_INT(live_at(0), 2);
	CHECK_INT(live_at(700), 1);
	CHECK_OK(sc_roster_announce(&b, &err), &err);
	CHECK_INT(live_at(800), 2);
	CHECK_OK(sc_roster_withdraw(&b, &err), &err);
	CHECK_INT(live_at(801), 1);
}

TEST(a_lease_expires_a_ttl_after_the_listing_that_first_showed_its_version)
{
	struct sc_lease holder, rival;

	begin(1000);
	put("leases/2", "not a shard of this store");
	sc_lease_init(&holder, store, 1, "http://b", 1000);
	sc_lease_init(&rival, store, 1, "http://a", 1000);
	holder.clock_ms = rival.clock_ms = fake_clock;
	CHECK_OK(sc_lease_step(&holder, true, &err), &err);
	live_at(100);
	live_at(900);
	CHECK_STR(a.leases[0].etag, SC_STORE_ABSENT);
	CHECK_INT(a.leases[1].since_ms, 100);

	CHECK_OK(sc_lease_step(&rival, false, &err), &err);
	sc_lease_backdate(&rival, "\"another version\"", 0);
	sc_lease_backdate(&rival, a.leases[1].etag, a.leases[1].since_ms);
	for (now_ms = 1099; now_ms <= 1100; now_ms++) {
		CHECK_OK(sc_lease_step(&rival, true, &err), &err);
		CHECK_INT(sc_lease_is_own(&rival), now_ms == 1100);
	}
	live_at(1200);
	CHECK_INT(a.leases[1].since_ms, 1200);
}
