/*
 * Forks across shards, with something happening in the middle of the copy.
 *
 * Two engines on SlateDB ask each other directly. /s is the source, in shard 0, and /f its fork, in
 * shard 1. The fixture's functions apply to the engine that `use` has selected.
 */
#include "durable/fork.h"

#include "../kv/slate/fixture.h"
#include "durable/backend.h"
#include "engine_fixture.h"

static struct sc_ds_fork_shard shards[2];
static void (*before_read)(void);
static enum sc_ds_fork_op lost_response; /* of the next query of this kind */

static void use(unsigned shard)
{
	ds = shards[shard].ds;
}

static void ask_directly(void *arg, const struct sc_ds_fork_query *query,
			 struct sc_ds_answer *answer)
{
	(void)arg;
	if (query->op == SC_DS_FORK_READ && before_read)
		before_read();
	sc_ds_fork_serve(shards[query->op == SC_DS_FORK_CHECK].ds, query, answer);
	if (query->op == lost_response) {
		lost_response = 0;
		sc_ds_answer_busy(answer, "lost");
	}
}

static void begin_shards(void)
{
	folder_new();
	before_read = NULL;
	for (unsigned i = 0; i < 2; i++) {
		char directory[sizeof(folder) + 16];
		struct sc_kv *kv;

		snprintf(directory, sizeof(directory), "%s/%u", folder, i);
		shards[i] = (struct sc_ds_fork_shard){ NULL, i, 100, ask_directly, NULL };
		CHECK_OK(slate_open(directory, sc_ds_counted_tables,
				    (struct sc_slate_settings){ 0 }, &kv, &err),
			 &err);
		CHECK_OK(sc_ds_open_on(kv, NULL, &quiet, &shards[i].ds, &err), &err);
	}
	use(0);
	CHECK_INT(put("/s"), 201);
	CHECK_INT(post("/s", "one"), 204);
	CHECK_INT(post("/s", "two"), 204);
}

static void end_shards(void)
{
	for (unsigned i = 0; i < 2; i++) {
		use(i);
		verified();
		sc_ds_close(ds);
	}
	slate_empty_directory(folder);
	folder_done();
}

/* Selects the fork's engine. */
static int create_fork(void)
{
	struct sc_ds_call call = request(SC_DS_PUT, "/f", "own");

	call.request.forked_from = SC_SPAN("/s");
	sc_ds_fork_create(&shards[1], &call.request, &call.answer);
	sc_ds_answer_done(&call.answer);
	use(1);
	return call.answer.status;
}

static void delete_source(void)
{
	use(0);
	CHECK_INT(ask(request(SC_DS_DELETE, "/s", ""), NULL), 204);
}

static void check_nothing_is_left(void)
{
	CHECK_INT(head("/f"), 404);
	delete_source();
	CHECK_INT(head("/s"), 404);
}

static void repair_and_audit(void)
{
	delete_source();
	CHECK_INT(sc_ds_fork_repair(&shards[1], &err), 0);
	CHECK_OK(sc_ds_fork_audit(&shards[0], &err), &err);
	CHECK_INT(head("/s"), 410);
	use(1);
	CHECK_INT(head("/f"), 503);
	CHECK_INT(fork_of("/g", "/f", NULL), 503);
	CHECK_INT(verified().streams, 0);
}

TEST(a_copy_survives_repair_and_the_deletion_of_its_source)
{
	begin_shards();
	before_read = repair_and_audit;
	CHECK_INT(create_fork(), 201);
	CHECK_STR(get("/f", NULL), "200 onetwoown");
	CHECK_INT(create_fork(), 200);
	end_shards();
}

static void trim_source(void)
{
	use(0);
	CHECK_INT(trim("/s", 7), 204);
}

TEST(a_trim_during_the_copy_fails_it_and_a_retry_starts_at_the_trim_point)
{
	begin_shards();
	before_read = trim_source;
	CHECK_INT(create_fork(), 503);
	CHECK_INT(head("/f"), 404);
	CHECK_INT(create_fork(), 201);
	CHECK_STR(get("/f", "-1"), "200 twoown");
	CHECK_STR(get("/f", "0000000000000000_0000000000000000"), "410 ");
	end_shards();
}

static void seal_fork(void)
{
	struct sc_ds_call call = request(SC_DS_PUT, "/f", "");

	use(1);
	call.op = SC_DS_OP_SEAL;
	CHECK_INT(ask(call, NULL), 204);
}

TEST(a_seal_during_the_copy_applies_to_it)
{
	begin_shards();
	before_read = seal_fork;
	CHECK_INT(create_fork(), 409);
	check_nothing_is_left();
	end_shards();
}

TEST(a_failed_fork_leaves_no_reference)
{
	begin_shards();
	lost_response = SC_DS_FORK_REGISTER;
	CHECK_INT(create_fork(), 503);
	shards[1].copy_max = 13;
	CHECK_INT(create_fork(), 413);
	check_nothing_is_left();
	end_shards();
}

TEST(a_fork_is_released_when_its_own_last_fork_is_deleted)
{
	begin_shards();
	shards[1].copy_max = 14;
	CHECK_INT(create_fork(), 201);
	CHECK_INT(fork_of("/g", "/f", NULL), 201);
	CHECK_INT(ask(request(SC_DS_DELETE, "/f", ""), NULL), 204);
	CHECK(!sc_ds_fork_take_due(ds));
	CHECK_STR(get("/g", NULL), "200 onetwoown");
	CHECK_INT(ask(request(SC_DS_DELETE, "/g", ""), NULL), 204);
	CHECK(sc_ds_fork_take_due(ds));
	delete_source();
	CHECK_INT(head("/s"), 410);
	lost_response = SC_DS_FORK_RELEASE;
	CHECK_INT(sc_ds_fork_repair(&shards[1], &err), 1);
	CHECK_INT(sc_ds_fork_repair(&shards[1], &err), 0);
	CHECK_INT(head("/s"), 404);
	end_shards();
}

/* Its snapshot may be older than the fork. */
TEST(a_shard_does_not_deny_a_sid_that_it_has_not_assigned)
{
	const struct sc_ds_fork_query query = { .op = SC_DS_FORK_CHECK, .shard = 1, .sid = 1 };
	struct sc_ds_answer answer;

	begin_shards();
	use(1);
	sc_ds_answer_init(&answer);
	sc_ds_fork_serve(ds, &query, &answer);
	CHECK(sc_span_is(sc_bytes_span(&answer.body), SC_DS_FORK_PRESENT));
	CHECK_INT(put("/f"), 201);
	CHECK_INT(ask(request(SC_DS_DELETE, "/f", ""), NULL), 204);
	sc_ds_fork_serve(ds, &query, &answer);
	CHECK(sc_span_is(sc_bytes_span(&answer.body), SC_DS_FORK_ABSENT));
	sc_ds_answer_done(&answer);
	end_shards();
}
