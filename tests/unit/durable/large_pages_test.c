/*
 * large_pages_test: a store made where memory pages have 64 KiB, as on some arm64 kernels.
 *
 * Goal    deletions work in a full store, although LMDB's pages are eight times as large.
 * Method  this program's sysconf reports that page size, also to LMDB.
 */
#include <dlfcn.h>

#include "engine_fixture.h"

#define STREAMS 600

static bool large_pages;

/* A sanitizer calls it before it is ready to check anything. */
__attribute__((no_sanitize("address", "thread", "undefined"))) long sysconf(int name)
{
	long (*next)(int) = (long (*)(int))dlsym(RTLD_NEXT, "sysconf");

	return large_pages && name == _SC_PAGESIZE ? 64 << 10 : next(name);
}

static const char *path_of(int number)
{
	static char paths[STREAMS][16];

	snprintf(paths[number], sizeof(paths[number]), "/s%d", number);
	return paths[number];
}

static atomic_int answered;

static void count_answer(struct sc_ds_call *call)
{
	(void)call;
	answered++;
}

/* One append to each stream, in as few commits as the engine likes. Returns how many were stored. */
static int append_to_all(const char *body)
{
	static struct sc_ds_call calls[STREAMS];
	int stored = 0;

	answered = 0;
	for (int i = 0; i < STREAMS; i++) {
		calls[i] = request(SC_DS_POST, path_of(i), body);
		calls[i].done = count_answer;
		CHECK_INT(sc_ds_submit(ds, &calls[i]), 0);
	}
	until(&answered, STREAMS);
	for (int i = 0; i < STREAMS; i++) {
		CHECK(calls[i].answer.status == 204 || calls[i].answer.status == 503);
		stored += calls[i].answer.status == 204;
		sc_ds_answer_done(&calls[i].answer);
	}
	return stored;
}

TEST(a_full_store_can_be_emptied)
{
	static char body[17001]; /* over half a page, so it takes a whole one */
	struct sc_ds_settings set = quiet;
	int stored = 0;

	set.size_max = 32U << 20;
	large_pages = true;
	begin(&set);
	large_pages = false;
	memset(body, 'x', sizeof(body) - 1);
	for (int i = 0; i < STREAMS; i++)
		CHECK_INT(put(path_of(i)), 201);
	for (int more = 1; more; stored += more)
		more = append_to_all(body);
	CHECK(stored > 300 && stored < 1024);
	CHECK_INT(verified().messages, stored);
	for (int i = 0; i < STREAMS; i++)
		CHECK_INT(ask(request(SC_DS_DELETE, path_of(i), ""), NULL), 204);
	CHECK_OK(sc_ds_upkeep(ds, &err), &err);
	CHECK_INT(put("/a"), 201);
	CHECK_INT(post("/a", body), 204);
	verified();
	end();
}
