/* A store is created once, and a prefix that cannot be used is left as it is. */
#include "cluster/descriptor.h"

#include "fixture.h"

#define ID "11111111-2222-4333-8444-555555555555"
#define DESCRIPTOR(kind, shards) \
	"{\"format\":1,\"kind\":\"" kind "\",\"id\":\"" ID "\",\"shards\":" shards \
	",\"secret\":\"" ID "\"}\n"

static struct sc_descriptor a = { .kind = "streams", .shards = 1 };
static struct sc_descriptor b = { .kind = "streams", .shards = 1 };

static bool exists(const char *key)
{
	return sc_store_head(store, key, NULL, NULL) == 0;
}

TEST(format_1_is_read)
{
	new_store();
	CHECK_INT(sc_descriptor_read(store, &a, &err), SC_E_NOLOG);
	put("store.json", DESCRIPTOR("streams", "1"));
	CHECK_INT(sc_descriptor_ensure(store, &a, &err), 0);
	CHECK_STR(a.id, ID);
}

static void let_b_create(void)
{
	CHECK_INT(sc_descriptor_ensure(store, &b, &err), 1);
}

TEST(nodes_that_start_together_agree)
{
	new_store();
	put("condition-check-" ID, "1");
	faults = (struct faults){ .key = "store.json", .before = let_b_create };
	CHECK_INT(sc_descriptor_ensure(store, &a, &err), 0);
	CHECK_STR(a.id, b.id);
	CHECK_STR(a.secret, b.secret);
}

TEST(an_unusable_prefix_gets_no_write)
{
	static const char *const cases[][3] = {
		{ "store.json", "{\"format\":2}", "it has format 2" },
		{ "store.json", DESCRIPTOR("log", "1"), "its kind is 'log'" },
		{ "store.json", DESCRIPTOR("streams", "8"), "it has 8 shards, not 1" },
		{ "store.json", "[", "not a store descriptor" },
		{ "photos/1.jpg", "x", "holds 'photos/1.jpg'" },
		{ "data/" ID "/0/wal", "x", "not empty" },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		new_store();
		put(cases[i][0], cases[i][1]);
		CHECK_INT(sc_descriptor_ensure(store, &a, &err), SC_E_CONFIG);
		CHECK(strstr(err.reason, cases[i][2]));
		CHECK_INT(sc_descriptor_begin_import(store, &a, &err), SC_E_CONFIG);
		CHECK_INT(faults.writes, 1);
	}
}

TEST(conditional_writes_are_required)
{
	new_store();
	faults.ignore_conditions = true;
	CHECK_INT(sc_descriptor_ensure(store, &a, &err), SC_E_CONFIG);
	CHECK(!exists("store.json"));
}

TEST(an_unfinished_import_keeps_nodes_out_until_another_replaces_it)
{
	char first[SC_DESCRIPTOR_KEY_SIZE], second[SC_DESCRIPTOR_KEY_SIZE];

	new_store();
	CHECK_OK(sc_descriptor_begin_import(store, &a, &err), &err);
	sc_descriptor_key(&a, "0/wal", first);
	put(first, "a");
	CHECK_INT(sc_descriptor_ensure(store, &b, &err), SC_E_BUSY);
	CHECK_INT(sc_descriptor_read(store, &b, &err), SC_E_BUSY);

	CHECK_OK(sc_descriptor_begin_import(store, &b, &err), &err);
	sc_descriptor_key(&b, "0/wal", second);
	put(second, "b");
	CHECK_OK(sc_descriptor_commit_import(store, &b, &err), &err);
	CHECK_OK(sc_descriptor_clean_imports(store, &b, &err), &err);
	CHECK(!exists(first) && exists(second));
	CHECK_INT(sc_descriptor_commit_import(store, &a, &err), SC_E_CANTCREAT);
	CHECK_INT(sc_descriptor_begin_import(store, &a, &err), SC_E_CANTCREAT);
}
