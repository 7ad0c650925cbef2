/* The whole contract of <sc/streams.h> on a bucket of several shards, and what only buckets do. */
// run: tags long
#include <glob.h>

#include "durable/node/placement.h"
#include "fixture.h"
#include "sc/streams.h"

#define SHARDS 3

static struct sc_streams_bucket_options options = { .shards = SHARDS };

static int open_with_cache(const char *name, const char *cache, struct sc_streams **ret_store,
			   struct sc_error *ret_error)
{
	char url[2 * PATH_MAX];

	(void)snprintf(url, sizeof(url), "file://%s/%s.bucket", directory, name);
	mkdir(url + strlen("file://"), 0700);
	return sc_streams_open_bucket(url, cache, &options, ret_store, ret_error);
}

#define sc_streams_open(name, ...) open_with_cache(name, name, __VA_ARGS__)
#include "streams_test.c" /* NOLINT(bugprone-suspicious-include) */
#undef sc_streams_open

static int collect(void *names, const char *path)
{
	((char *)names)[strlen(names)] = path[1];
	return 0;
}

TEST(forks_and_listings_cross_shards)
{
	char path[] = "/a", names[16] = "";
	unsigned used = 0;

	begin("crossing", NULL);
	RETURNS(append("x"), 0);
	for (path[1] = 'a'; path[1] <= 'j'; path[1]++) {
		used |= 1U << sc_ds_place(sc_span_str(path), SHARDS);
		RETURNS(sc_streams_fork(store, path, "/s", NULL, NULL, &error), 0);
	}
	CHECK_INT(used, (1U << SHARDS) - 1);
	RETURNS(sc_streams_list(store, "/", collect, names, &error), 0);
	CHECK_STR(names, "abcdefghijs");
	RETURNS(sc_streams_delete(store, "/s", &error), 0);
	for (path[1] = 'a'; path[1] <= 'j'; path[1]++) {
		RETURNS(sc_streams_create(store, "/s", NULL, &error), SC_ERROR_EXISTS);
		expect_all(path, "x");
		RETURNS(sc_streams_delete(store, path, &error), 0);
	}
	RETURNS(sc_streams_create(store, "/s", NULL, &error), 0);
	end();
}

/* Deletes the lease of a shard other than the reader's, and waits for the reader to fail. */
static int lose_lease(void *visits, const char *path)
{
	char lease[64];

	(void)path;
	(*(int *)visits)++;
	(void)snprintf(lease, sizeof(lease), "lost.bucket/leases/%u",
		       (sc_ds_place(SC_SPAN("/s"), SHARDS) + 1) % SHARDS);
	for (int i = 0; i < WAIT_MS / 1000; i++) {
		unlink(lease); /* a renewal that is under way can undo this */
		if (sc_streams_reader_next(reader, 1000, &chunk, &error) == SC_ERROR_IO)
			return 0;
	}
	FAIL("the reader is still waiting");
}

TEST(one_lost_lease_fails_every_call_and_frees_every_shard)
{
	struct sc_streams_reader *pending, *polled;
	struct sc_streams_info *info;
	struct sc_streams *successor;
	int fd, rc, visits = 0;

	options.lease_ttl_ms = 8000;
	begin("lost", NULL);
	RETURNS(append("a"), 0);
	expect_chunk("a");
	RETURNS(sc_streams_create(store, "/t", NULL, &error), 0);
	RETURNS(sc_streams_reader_open(store, "/s", SC_STREAMS_START, &pending, &error), 0);
	RETURNS(sc_streams_reader_open(store, "/s", SC_STREAMS_END, &polled, &error), 0);
	fd = sc_streams_reader_fd(polled, &error);
	RETURNS(sc_streams_reader_next(polled, 0, &chunk, &error), 0);

	RETURNS(sc_streams_list(store, "/", lose_lease, &visits, &error), SC_ERROR_IO);
	CHECK_INT(visits, 1);
	CHECK(readable(fd, WAIT_MS));
	RETURNS(sc_streams_reader_next(polled, -1, &chunk, &error), SC_ERROR_IO);
	RETURNS(sc_streams_reader_next(pending, 0, &chunk, &error), SC_ERROR_IO);
	rc = open_with_cache("lost", "successor", &successor, &error);
	for (int i = 0; rc == SC_ERROR_BUSY && i < 10; i++) /* the shards may still be closing */
		rc = open_with_cache("lost", "successor", &successor, &error);
	RETURNS(rc, 0);
	RETURNS(sc_streams_append(successor, "/s", "b", 1, NULL, NULL, &error), 0);
	sc_streams_close(successor);

	RETURNS(append("x"), SC_ERROR_IO);
	RETURNS(sc_streams_head(store, "/none", &info, &error), SC_ERROR_IO);
	RETURNS(sc_streams_create(store, "/s", NULL, &error), SC_ERROR_IO);
	RETURNS(sc_streams_trim(store, "/s", offset, &error), SC_ERROR_IO);
	CHECK(strstr(error.message, "lost the lease"));
	sc_streams_reader_close(pending);
	sc_streams_reader_close(polled);
	end();
	reader = NULL;
	RETURNS(open_with_cache("lost", "lost", &store, &error), 0);
	expect_all("/s", "ab");
	end();
}

static size_t count_descriptors(void)
{
	glob_t found;
	size_t count;

	CHECK_INT(glob("/proc/self/fd/*", GLOB_NOSORT, NULL, &found), 0);
	count = found.gl_pathc;
	globfree(&found);
	return count;
}

/* SlateDB encodes the name, which must not hide the database from the next open. */
TEST(reopening_leaves_at_most_three_descriptors)
{
	const size_t rounds = 12;
	size_t allowed;

	options = (struct sc_streams_bucket_options){ .shards = 1 };
	begin("re~opened", NULL);
	end();
	allowed = count_descriptors() + 3 * rounds;
	for (size_t i = 0; i < rounds; i++) {
		RETURNS(open_with_cache("re~opened", "re~opened", &store, &error), 0);
		RETURNS(append("x"), 0);
		sc_streams_close(store);
	}
	options.shards = SHARDS;
	for (int ms = 0; ms < WAIT_MS && count_descriptors() > allowed; ms += 10)
		usleep(10000);
	CHECK(count_descriptors() <= allowed);
}

TEST(wrong_options_and_caches_are_refused)
{
	const struct sc_streams_bucket_options wrong[] = {
		{ .shards = 257 },    { .lease_ttl_ms = 15 },   { .commit_interval_ms = 5001 },
		{ .cache_bytes = 1 }, { .shards = SHARDS + 1 },
	};

	begin("wrong", NULL);
	end();
	RETURNS(sc_streams_open("local", &store, &error), 0);
	sc_streams_close(store);
	RETURNS(open_with_cache("wrong", "local", &store, &error), SC_ERROR_INVALID);
	RETURNS(open_with_cache("wrong", "s3://b/x", &store, &error), SC_ERROR_INVALID);
	RETURNS(open_with_cache("wrong", NULL, &store, &error), SC_ERROR_INVALID);
	RETURNS(sc_streams_open_bucket("local", "c", NULL, &store, &error), SC_ERROR_INVALID);
	for (size_t i = 0; i < SC_COUNT(wrong); i++) {
		options = wrong[i];
		RETURNS(open_with_cache("wrong", "c", &store, &error), SC_ERROR_INVALID);
		CHECK(!strstr(error.message, "--"));
	}
	options.shards = 0;
	RETURNS(open_with_cache("wrong", "c", &store, &error), 0);
	sc_streams_close(store);
}
