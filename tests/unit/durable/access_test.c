/*
 * A stream with a sliding TTL stays alive for a read that overlaps the commit of its last access.
 *
 * The test holds the write transaction, and lets the commit happen just after the read's snapshot.
 */
#include "../kv/slate/fixture.h"
#include "durable/backend.h"
#include "durable/engine_internal.h"
#include "engine_fixture.h"
#include "kv/backend.h"

static const struct sc_kv_ops *real;
static _Thread_local struct sc_kv_txn *held;

static bool has_accesses(void)
{
	bool any;

	pthread_mutex_lock(&ds->access_lock);
	any = ds->visits.count > 0;
	pthread_mutex_unlock(&ds->access_lock);
	return any;
}

static int begin_then_commit(void *kv, bool writes, struct sc_kv_txn **ret_txn, struct sc_err *e)
{
	int rc = real->begin(kv, writes, ret_txn, e);

	if (held && has_accesses()) {
		sc_kv_abort(&held);
		while (has_accesses())
			usleep(1000);
	}
	return rc;
}

static void read_and_hold_the_commit(void)
{
	struct sc_kv_txn *txn = NULL;

	CHECK_OK(sc_kv_write(ds->kv, &txn, &err), &err);
	advance(60);
	CHECK_STR(get("/s", NULL), "200 ");
	advance(60);
	held = txn;
}

TEST(a_read_sees_an_access_that_is_stored_after_its_snapshot)
{
	static struct sc_kv_ops ops;
	struct sc_kv *kv;

	atomic_store(&clock_us, START_US);
	sc_clock_set(test_wall, NULL);
	folder_new();
	CHECK_OK(slate_open(folder, sc_ds_counted_tables, (struct sc_slate_settings){ 0 }, &kv,
			    &err),
		 &err);
	real = *(const struct sc_kv_ops **)kv;
	ops = *real;
	ops.begin = begin_then_commit;
	*(const struct sc_kv_ops **)kv = &ops;
	CHECK_OK(sc_ds_open_on(kv, NULL, &quiet, &ds, &err), &err);

	CHECK_INT(put_ttl("/s", "100"), 201);
	read_and_hold_the_commit();
	CHECK_INT(head("/s"), 200);
	advance(-60);
	read_and_hold_the_commit();
	CHECK_STR(get("/s", NULL), "200 ");
	advance(101);
	CHECK_INT(head("/s"), 404);

	sc_ds_close(ds);
	slate_empty_directory(folder);
	folder_done();
}
