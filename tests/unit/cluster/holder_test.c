/* What proves that a holder is dead. tests/cli/sc-streams/cluster-restart.bats has copies and reboots. */
#include "cluster/holder.h"

#include <sys/wait.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "cluster/lease.h"
#include "fixture.h"

static struct sc_holder first, second;
static bool can_prove; /* not every file system has extended attributes */

static void begin(void)
{
	sc_holder_close(&first);
	sc_holder_close(&second);
	new_store();
	can_prove = setxattr(root, "user.test", "", 0, 0) == 0;
	sc_holder_open(&first, root);
	sc_holder_open(&second, root);
}

TEST(a_holder_lives_as_long_as_a_forked_child)
{
	int ends[2];
	pid_t child;
	char byte;

	begin();
	CHECK(pipe(ends) == 0);
	child = fork();
	if (child == 0) {
		close(ends[1]);
		_exit((int)read(ends[0], &byte, 1));
	}
	sc_holder_close(&first);
	CHECK(!sc_holder_outlived(&second, first.name));
	close(ends[0]);
	close(ends[1]);
	CHECK(waitpid(child, NULL, 0) == child);
	CHECK(sc_holder_outlived(&second, first.name) == can_prove);
	CHECK(!sc_holder_outlived(&second, second.name));
}

/* This is all that a clone sees of a holder that started on the other machine. */
TEST(the_same_boot_and_an_unlocked_directory_are_no_proof)
{
	begin();
	sc_holder_close(&first);
	(void)removexattr(root, "user.sc.holders");
	CHECK(!sc_holder_outlived(&second, first.name));
}

TEST(many_brief_holders_do_not_displace_a_living_one)
{
	struct sc_holder brief;

	begin();
	for (int i = 0; i < 100; i++) {
		sc_holder_open(&brief, root);
		sc_holder_close(&brief);
		CHECK(sc_holder_outlived(&second, brief.name) == can_prove);
	}
	CHECK(!sc_holder_outlived(&second, first.name));
	sc_holder_close(&first);
	CHECK(sc_holder_outlived(&second, first.name) == can_prove);
}

TEST(a_deleted_lease_is_not_reclaimed)
{
	struct sc_lease a, b;

	begin();
	sc_lease_init(&a, store, 0, "http://a", SC_LEASE_TTL_MAX_MS);
	sc_lease_init(&b, store, 0, "http://b", SC_LEASE_TTL_MAX_MS);
	sc_lease_set_holder(&a, &first);
	sc_lease_set_holder(&b, &second);
	CHECK_OK(sc_lease_step(&a, true, &err), &err);
	sc_holder_close(&first);
	CHECK_OK(sc_lease_step(&b, false, &err), &err);
	CHECK(b.abandoned == can_prove);
	CHECK_OK(sc_store_delete(store, b.key, &err), &err);
	CHECK_OK(sc_lease_step(&b, true, &err), &err);
	CHECK(!sc_lease_is_own(&b));
}
