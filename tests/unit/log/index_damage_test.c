/* A value in index.mdb is changed under a log. It must be noticed, since LMDB has no checksums. */
#include "seal/repair_help.h"

/* Flips a bit in every copy of VALUE. */
static void corrupt(const void *value, size_t size, size_t at)
{
	struct sc_bytes file = { .max = 1U << 24 };
	size_t hits = 0;

	CHECK_OK(sc_read_file(in_log("index.mdb"), &file, &err), &err);
	for (size_t i = 0; i + size <= file.len; i++)
		if (memcmp(file.data + i, value, size) == 0) {
			flip(in_log("index.mdb"), (off_t)(i + at));
			hits++;
		}
	CHECK(hits > 0);
	sc_bytes_done(&file);
}

TEST(an_open_appender_does_not_reuse_offsets)
{
	struct sc_log_commit commit;
	struct sc_state state;
	struct sc_log *log;

	log_new(0);
	log = open_log(SC_LOG_APPEND);
	CHECK_OK(append_n(log, 1, 20, NULL), &err);
	CHECK_OK(sc_index_now(log, &state, &err), &err);
	corrupt(&state, sizeof(state), offsetof(struct sc_state, next)); /* 21 becomes 5 */
	CHECK_OK(append_n(log, 21, 1, &commit), &err);
	CHECK_INT(commit.first, 21);
	check_holds(log, 1, 21);
	sc_log_close(log);
	log_done();
}

TEST(a_source_keeps_its_offset)
{
	const uint64_t last = 987654321;
	struct sc_log_rows row = { .text = SC_SPAN("1"),
				   .lens = (const uint32_t[]){ 1 },
				   .count = 1,
				   .source = SC_SPAN("src"),
				   .source_offsets = &last };
	struct sc_log_commit commit;
	struct sc_log *log;
	uint64_t offset = 0;

	log_new(0);
	log = open_log(SC_LOG_APPEND);
	CHECK_OK(sc_log_append(log, &row, &commit, &err), &err);
	sc_log_close(log);
	corrupt(&last, sizeof(last), 2);
	log = open_log(SC_LOG_READ);
	CHECK_OK(sc_log_source(log, row.source, &offset, &err), &err);
	CHECK_INT(offset, last);
	sc_log_close(log);
	log_done();
}

TEST(retention_gets_the_true_time_of_a_segment)
{
	struct sc_sealed *before = NULL, *after = NULL;
	struct sc_log *log;
	size_t count;

	make_log();
	log = open_log(SC_LOG_APPEND);
	CHECK_OK(sc_log_list_segments(log, &before, &count, &err), &err);
	corrupt(before, sizeof(*before), offsetof(struct sc_sealed, last_us));
	CHECK_OK(seal_with(log, &forced), &err);
	CHECK_OK(sc_log_list_segments(log, &after, &count, &err), &err);
	CHECK_INT(after->last_us, before->last_us);
	free(before);
	free(after);
	sc_log_close(log);
	log_done();
}
