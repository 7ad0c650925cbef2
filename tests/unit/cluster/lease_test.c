/* At most one node may serve at any time. Two handles share a store and a fake clock. */
#include "cluster/lease.h"

#include "fixture.h"

static struct sc_lease a, b;
static int64_t now_ms;

static int64_t fake_clock(void)
{
	return now_ms;
}

static void begin(int64_t a_ttl_ms, int64_t b_ttl_ms)
{
	new_store();
	sc_lease_init(&a, store, 0, "http://a", a_ttl_ms);
	sc_lease_init(&b, store, 0, "http://b", b_ttl_ms);
	a.clock_ms = b.clock_ms = fake_clock;
	now_ms = 0;
}

static bool serves(const struct sc_lease *lease)
{
	return now_ms < lease->valid_until_ms;
}

/* Whether LEASE may serve after a step at AT_MS. */
static bool step(struct sc_lease *lease, int64_t at_ms)
{
	now_ms = at_ms;
	CHECK_OK(sc_lease_step(lease, true, &err), &err);
	CHECK(!(serves(&a) && serves(&b)));
	return serves(lease);
}

TEST(renewals_keep_a_standby_waiting)
{
	begin(1000, 1000);
	for (int at = 0; at < 2000; at += 200) {
		CHECK(step(&a, at) && !step(&b, at));
		CHECK_INT(a.valid_until_ms, at + 800);
		CHECK_INT(a.next_step_ms, at + 200);
	}
	CHECK_STR(b.current.url, "http://a");
	CHECK_INT(b.current.epoch, 1);
}

TEST(a_standby_waits_for_the_ttl_of_the_holder)
{
	static const int64_t standby_ttl_ms[] = { 100, 1000, 60000 };

	for (size_t i = 0; i < 3; i++) {
		begin(1000, standby_ttl_ms[i]);
		CHECK(step(&a, 0) && !step(&b, 50));
		CHECK(b.next_step_ms <= 250);
		CHECK(!step(&b, 1049));
		CHECK_INT(b.next_step_ms, 1050);
		CHECK(step(&b, 1050) && !step(&a, 1050));
		CHECK_STR(a.current.url, "http://b");
		CHECK_INT(a.current.epoch, 2);
	}
}

TEST(a_released_lease_is_free_at_once)
{
	begin(1000, 1000);
	CHECK(step(&a, 0) && !step(&b, 0));
	CHECK_OK(sc_lease_step(&a, false, &err), &err);
	CHECK(step(&b, 1));
}

TEST(a_late_release_leaves_the_successor_alone)
{
	begin(1000, 1000);
	CHECK(step(&a, 0) && !step(&b, 0) && step(&b, 1000));
	CHECK_OK(sc_lease_step(&a, false, &err), &err);
	CHECK(!step(&a, 1001) && step(&b, 1002));
}

TEST(a_lost_response_grants_nothing_until_the_next_step)
{
	begin(1000, 1000);
	for (int at = 0; at < 600; at += 300) {
		int64_t before_ms = a.valid_until_ms;

		now_ms = at;
		faults.lose_response = true;
		CHECK_INT(sc_lease_step(&a, true, &err), SC_E_TIMEOUT);
		CHECK_INT(a.valid_until_ms, before_ms);
		faults.lose_response = false;
		CHECK(step(&a, at + 100));
		CHECK_INT(a.current.epoch, 1);
	}
}

static void pause_for_a_ttl(void)
{
	now_ms += 1000;
}

TEST(validity_counts_from_before_a_pause)
{
	begin(1000, 1000);
	faults = (struct faults){ .key = "leases/0", .before = pause_for_a_ttl };
	CHECK(!step(&a, 0));
}

static void let_b_claim(void)
{
	CHECK(step(&b, now_ms));
}

TEST(one_of_two_claims_wins)
{
	begin(1000, 1000);
	faults = (struct faults){ .key = "leases/0", .before = let_b_claim };
	CHECK(!step(&a, 0));
	CHECK_STR(a.current.url, "http://b");
}

TEST(a_deleted_lease_is_not_free_at_once)
{
	begin(1000, 1000);
	CHECK(step(&a, 0) && !step(&b, 0));
	CHECK_OK(sc_store_delete(store, "leases/0", &err), &err);
	CHECK(!step(&b, 100) && step(&a, 200));
	CHECK_INT(a.current.epoch, 2);
}

TEST(an_older_version_of_the_lease_stops_holder_and_standby_for_good)
{
	struct sc_bytes backup = { .max = 4096 };

	begin(1000, 1000);
	CHECK(step(&a, 0));
	CHECK_OK(sc_store_get(store, "leases/0", &backup, NULL, &err), &err);
	CHECK(step(&a, 200) && !step(&b, 200));
	put("leases/0", sc_bytes_str(&backup));
	for (now_ms = 400; now_ms < 4000; now_ms += 1200) {
		CHECK_INT(sc_lease_step(&a, true, &err), SC_E_CONFIG);
		CHECK_INT(sc_lease_step(&b, true, &err), SC_E_CONFIG);
		CHECK(a.rolled_back && b.rolled_back && !serves(&a) && !serves(&b));
	}
	sc_bytes_done(&backup);
}

TEST(a_deleted_store_is_noticed_although_its_lease_could_be_written)
{
	struct sc_descriptor descriptor = { .kind = "log" };

	begin(1000, 1000);
	CHECK_INT(sc_descriptor_ensure(store, &descriptor, &err), 1);
	a.descriptor = &descriptor;
	CHECK(step(&a, 0));
	CHECK_OK(sc_store_delete(store, "store.json", &err), &err);
	faults.writes = 0;
	CHECK_INT(sc_lease_step(&a, true, &err), SC_E_NOLOG);
	CHECK(a.store_gone && !serves(&a));
	CHECK_INT(faults.writes, 0);
}

TEST(the_stored_form_is_read_and_a_corrupt_one_is_kept)
{
	begin(1000, 1000);
	put("leases/0", "{\"holder\":\"x\",\"url\":\"http://"
			"c\",\"ttl_ms\":9,\"epoch\":4,\"sequence\":7,\"more\":1}\n");
	CHECK(!step(&a, 0) && step(&a, 9));
	CHECK(a.current.epoch == 5 && a.current.sequence == 8);
	put("leases/0", "{}");
	CHECK_INT(sc_lease_step(&a, true, &err), SC_E_DATA);
	CHECK_INT(sc_lease_step(&b, true, &err), SC_E_DATA);
}

TAGGED_TEST(random_faults_never_give_two_holders, "long, asan:release")
{
	unsigned seed = 1;

	begin(1000, 400);
	for (int i = 0; i < 1000; i++) {
		struct sc_lease *lease = rand_r(&seed) % 2 ? &a : &b;
		int fault = rand_r(&seed) % 10;

		faults = (struct faults){ .lose_request = fault == 0,
					  .lose_response = fault == 1,
					  .key = fault == 2 ? "leases/0" : NULL,
					  .before = pause_for_a_ttl };
		now_ms += rand_r(&seed) % 500;
		(void)sc_lease_step(lease, rand_r(&seed) % 10 != 0, &err);
		CHECK(!(serves(&a) && serves(&b)));
	}
	CHECK(a.current.epoch > 20);
}
