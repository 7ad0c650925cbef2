/* The contract of <sc/streams.h>. */
#include "sc/streams.h"

#include <pthread.h>

#include "fixture.h"

#define THREADS 4
#define APPENDS 20

static struct sc_streams *store;
static struct sc_streams_reader *reader;
static const struct sc_streams_chunk *chunk;
static char offset[SC_STREAMS_OFFSET_SIZE];

static void begin(const char *name, const char *type)
{
	RETURNS(sc_streams_open(name, &store, &error), 0);
	RETURNS(sc_streams_create(store, "/s", type, &error), 0);
	RETURNS(sc_streams_reader_open(store, "/s", SC_STREAMS_END, &reader, &error), 0);
}

static void end(void)
{
	sc_streams_reader_close(reader);
	sc_streams_close(store);
}

static int append(const char *data)
{
	return sc_streams_append(store, "/s", data, strlen(data), NULL, offset, &error);
}

static int produce(uint64_t epoch, uint64_t sequence, const char *data)
{
	struct sc_streams_producer producer = { "p", epoch, sequence };

	return sc_streams_append(store, "/s", data, strlen(data), &producer, offset, &error);
}

static void expect_chunk(const char *data)
{
	RETURNS(sc_streams_reader_next(reader, 0, &chunk, &error), 1);
	CHECK_STR(chunk->data, data);
	CHECK_INT(chunk->size, strlen(data));
	CHECK_STR(chunk->next_offset, offset);
}

TEST(a_closed_stream_is_read_to_its_end)
{
	begin("closed", "application/json");
	RETURNS(append("[1,2]"), 0);
	RETURNS(append("{"), SC_ERROR_INVALID);
	RETURNS(append("3.0"), 0);
	RETURNS(sc_streams_close_stream(store, "/s", &error), 0);
	RETURNS(sc_streams_close_stream(store, "/s", &error), 0);
	RETURNS(append("4"), SC_ERROR_CLOSED);
	expect_chunk("[1,2,3.0]");
	CHECK_STR(chunk->content_type, "application/json");
	RETURNS(sc_streams_reader_next(reader, -1, &chunk, &error), SC_ERROR_CLOSED);
	RETURNS(sc_streams_create(store, "/s", "application/json", &error), SC_ERROR_EXISTS);
	end();
}

#ifndef sc_streams_open /* bucket_test.c runs the other cases on a bucket */
TEST(a_store_that_was_replaced_accepts_no_append)
{
	struct sc_streams *other = NULL;

	begin("moved", NULL);
	CHECK(rename("moved", "renamed") == 0);
	RETURNS(append("kept"), 0);
	RETURNS(sc_streams_open("moved", &other, &error), 0);
	sc_streams_close(other);
	RETURNS(append("refused"), SC_ERROR_IO);
	end();
	RETURNS(sc_streams_open("renamed", &store, &error), 0);
	RETURNS(sc_streams_reader_open(store, "/s", SC_STREAMS_START, &reader, &error), 0);
	RETURNS(sc_streams_reader_next(reader, 0, &chunk, &error), 1);
	CHECK_STR(chunk->data, "kept");
	RETURNS(append("after reopening"), 0);
	remove_tree("renamed");
	RETURNS(append("deleted"), SC_ERROR_IO);
	end();
}
#endif

TEST(producers_and_offsets_outlive_the_handle)
{
	begin("producers", NULL);
	RETURNS(produce(0, 0, "a"), 0);
	end();
	RETURNS(sc_streams_open("producers", &store, &error), 0);
	RETURNS(sc_streams_reader_open(store, "/s", offset, &reader, &error), 0);
	RETURNS(produce(0, 0, "a"), 1);
	RETURNS(produce(0, 2, "x"), SC_ERROR_SEQUENCE);
	CHECK(strstr(error.message, "expected 1, got 2"));
	RETURNS(produce(0, 1, "b"), 0);
	RETURNS(produce(1, 0, "c"), 0);
	RETURNS(produce(0, 2, "x"), SC_ERROR_FENCED);
	expect_chunk("bc");
	end();
}

TEST(mistakes_have_their_own_codes_and_leave_handles_untouched)
{
	begin("codes", NULL);
	RETURNS(sc_streams_open("codes", &store, &error), SC_ERROR_BUSY);
	RETURNS(sc_streams_create(store, "/s", NULL, &error), 1);
	RETURNS(sc_streams_create(store, "/s", "text/plain", &error), SC_ERROR_EXISTS);
	RETURNS(sc_streams_create(store, "orders", NULL, &error), SC_ERROR_INVALID);
	RETURNS(sc_streams_create(store, "/a b", NULL, NULL), SC_ERROR_INVALID);
	RETURNS(sc_streams_create(store, "/t", "a\r\nb", &error), SC_ERROR_INVALID);
	RETURNS(sc_streams_append(store, "/t", "x", 1, NULL, NULL, &error), SC_ERROR_NOT_FOUND);
	RETURNS(sc_streams_delete(store, "", &error), SC_ERROR_NOT_FOUND);
	RETURNS(sc_streams_delete(NULL, "/s", &error), SC_ERROR_INVALID);
	RETURNS(sc_streams_reader_open(store, "/s", "7", &reader, &error), SC_ERROR_OFFSET);
	RETURNS(sc_streams_reader_open(store, "/t", "-1", &reader, &error), SC_ERROR_NOT_FOUND);
	RETURNS(append(""), SC_ERROR_INVALID);
	RETURNS(append("a"), 0);
	expect_chunk("a");
	end();
}

TEST(the_descriptor_reports_appends_and_deletion)
{
	int fd;

	begin("poll", NULL);
	fd = sc_streams_reader_fd(reader, &error);
	CHECK(readable(fd, 0));
	RETURNS(sc_streams_reader_next(reader, 0, &chunk, &error), 0);
	CHECK(!readable(fd, 0));
	RETURNS(append("a"), 0);
	CHECK(readable(fd, WAIT_MS));
	expect_chunk("a");
	RETURNS(sc_streams_reader_next(reader, 5, &chunk, &error), 0);
	RETURNS(sc_streams_delete(store, "/s", &error), 0);
	CHECK(readable(fd, WAIT_MS));
	RETURNS(sc_streams_create(store, "/s", NULL, &error), 0);
	RETURNS(sc_streams_reader_next(reader, 0, &chunk, &error), SC_ERROR_NOT_FOUND);
	end();
}

static void *append_zeros(void *arg)
{
	for (int i = 0; i < APPENDS; i++)
		sc_streams_append(arg, "/s", "\0", 1, NULL, NULL, NULL);
	return NULL;
}

TEST(a_waiting_reader_gets_the_appends_of_every_thread)
{
	pthread_t threads[THREADS];
	size_t total = 0;

	begin("threads", NULL);
	for (int i = 0; i < THREADS; i++)
		CHECK_INT(pthread_create(&threads[i], NULL, append_zeros, store), 0);
	while (total < THREADS * APPENDS &&
	       sc_streams_reader_next(reader, WAIT_MS, &chunk, &error) == 1)
		total += chunk->size;
	for (int i = 0; i < THREADS; i++)
		pthread_join(threads[i], NULL);
	CHECK_INT(total, THREADS * APPENDS);
	end();
}

static void expect_all(const char *path, const char *data)
{
	sc_streams_reader_close(reader);
	RETURNS(sc_streams_reader_open(store, path, SC_STREAMS_START, &reader, &error), 0);
	RETURNS(sc_streams_reader_next(reader, 0, &chunk, &error), 1);
	CHECK_STR(chunk->data, data);
}

TEST(head_describes_a_stream)
{
	struct sc_streams_info *info, *recreated;

	begin("head", "text/plain");
	RETURNS(append("a"), 0);
	RETURNS(sc_streams_close_stream(store, "/s", &error), 0);
	RETURNS(sc_streams_head(store, "/s", &info, &error), 0);
	RETURNS(sc_streams_delete(store, "/s", &error), 0);
	RETURNS(sc_streams_head(store, "/s", &recreated, &error), SC_ERROR_NOT_FOUND);
	RETURNS(sc_streams_create(store, "/s", NULL, &error), 0);
	RETURNS(sc_streams_head(store, "/s", &recreated, &error), 0);
	end();
	CHECK_STR(info->content_type, "text/plain");
	CHECK_STR(info->next_offset, offset);
	CHECK(info->closed && !recreated->closed);
	CHECK(strcmp(info->id, recreated->id) != 0);
	sc_streams_info_free(info);
	sc_streams_info_free(recreated);
	sc_streams_info_free(NULL);
}

static int create_expiring(const char *path, uint64_t ttl_s, int64_t expires_us)
{
	const struct sc_streams_expiry expiry = { ttl_s, expires_us };

	return sc_streams_create_expiring(store, path, NULL, &expiry, &error);
}

static void expect_expiry(const char *path, uint64_t ttl_s, int64_t expires_us)
{
	struct sc_streams_info *info;

	RETURNS(sc_streams_head(store, path, &info, &error), 0);
	CHECK_INT(info->expiry.ttl_s, ttl_s);
	CHECK_INT(info->expiry.expires_us, expires_us);
	sc_streams_info_free(info);
}

TEST(streams_and_their_forks_expire)
{
	const struct sc_streams_expiry later = { .expires_us = 7000000000123456 };

	begin("expiry", NULL);
	RETURNS(create_expiring("/ttl", 3600, 0), 0);
	RETURNS(create_expiring("/ttl", 3600, 0), 1);
	RETURNS(create_expiring("/ttl", 60, 0), SC_ERROR_EXISTS);
	RETURNS(create_expiring("/both", 60, later.expires_us), SC_ERROR_INVALID);
	RETURNS(create_expiring("/far", 0, INT64_MAX), SC_ERROR_INVALID);
	RETURNS(create_expiring("/past", 0, 1), 0);
	RETURNS(sc_streams_close_stream(store, "/past", &error), SC_ERROR_NOT_FOUND);
	RETURNS(sc_streams_fork(store, "/heir", "/ttl", NULL, NULL, &error), 0);
	RETURNS(sc_streams_fork(store, "/own", "/ttl", NULL, &later, &error), 0);
	expect_expiry("/s", 0, 0);
	expect_expiry("/heir", 3600, 0);
	expect_expiry("/own", 0, later.expires_us);
	end();
}

TEST(forks_keep_what_is_trimmed_from_their_source)
{
	const char *beyond = "0000000000000000_0000000000009999";
	char middle[SC_STREAMS_OFFSET_SIZE];

	begin("forks", "application/json");
	RETURNS(sc_streams_append(store, "/s", "1", 1, NULL, middle, &error), 0);
	RETURNS(append("2"), 0);
	RETURNS(sc_streams_fork(store, "/part", "/s", middle, NULL, &error), 0);
	RETURNS(sc_streams_fork(store, "/part", "/s", middle, NULL, &error), 1);
	RETURNS(sc_streams_fork(store, "/all", "/s", SC_STREAMS_END, NULL, &error), 0);
	RETURNS(sc_streams_fork(store, "/x", "/none", NULL, NULL, &error), SC_ERROR_NOT_FOUND);
	RETURNS(sc_streams_fork(store, "/x", "", NULL, NULL, &error), SC_ERROR_INVALID);
	RETURNS(sc_streams_fork(store, "/x", "/s", beyond, NULL, &error), SC_ERROR_INVALID);
	RETURNS(sc_streams_trim(store, "/s", beyond, &error), SC_ERROR_OFFSET);
	RETURNS(sc_streams_trim(store, "/s", SC_STREAMS_END, &error), SC_ERROR_OFFSET);
	RETURNS(sc_streams_trim(store, "/none", middle, &error), SC_ERROR_NOT_FOUND);
	RETURNS(sc_streams_trim(store, "/s", middle, &error), 0);
	expect_all("/s", "[2]");
	expect_all("/part", "[1]");
	expect_all("/all", "[1,2]");
	end();
}

static int delete_until(void *last, const char *path)
{
	return sc_streams_delete(store, path, NULL) < 0 || strcmp(path, last) == 0;
}

TEST(a_sealed_group_is_listed_and_deleted)
{
	char first[] = "/g/.a", none[] = "";

	begin("groups", NULL);
	RETURNS(sc_streams_create(store, "/g/.b", NULL, &error), 0);
	RETURNS(sc_streams_create(store, first, NULL, &error), 0);
	RETURNS(sc_streams_seal(store, first, &error), SC_ERROR_INVALID);
	RETURNS(sc_streams_seal(store, "/g", &error), 0);
	RETURNS(sc_streams_create(store, "/g/.c", NULL, &error), SC_ERROR_EXISTS);
	RETURNS(sc_streams_list(store, "/g/", delete_until, first, &error), 1);
	RETURNS(sc_streams_close_stream(store, first, &error), SC_ERROR_NOT_FOUND);
	RETURNS(sc_streams_close_stream(store, "/g/.b", &error), 0);
	RETURNS(sc_streams_list(store, "/g/", delete_until, none, &error), 0);
	RETURNS(sc_streams_close_stream(store, "/g/.b", &error), SC_ERROR_NOT_FOUND);
	RETURNS(append("not in the group"), 0);
	end();
}
