/* LMDB's large blocks stay out of a heap that has gaps for them, judged by the allocator's counts. */
#include "kv/heap.h"

#include <lmdb.h>

#include "../log/help.h"

#define LOGS 4
#define BUFFERS 64
#define BUFFER_BYTES (512 << 10)

TEST(logs_that_are_opened_after_a_burst_of_buffers_add_little_to_the_heap)
{
	static void *volatile buffers[BUFFERS];
	struct sc_log *logs[LOGS];
	struct mallinfo2 before, after;
	char path[240];
	int major;

	SKIP_UNLESS(!SC_SANITIZED);
	log_new(0);
	sc_kv_tune_heap();
	for (size_t i = 0; i < BUFFERS; i++)
		buffers[i] = malloc(BUFFER_BYTES);
	for (size_t i = 0; i < BUFFERS; i++)
		if (i % 8 != 7)
			free(buffers[i]);
	before = mallinfo2();
	CHECK(before.fordblks > (size_t)LOGS * (3 << 20));

	for (size_t i = 0; i < LOGS; i++) {
		snprintf(path, sizeof(path), "%s/%zu", log_dir, i);
		CHECK_OK(sc_log_create(path, &(struct sc_log_settings){ 0 }, &err), &err);
		CHECK_OK(sc_log_open(path, SC_LOG_READ, &logs[i], &err), &err);
	}
	after = mallinfo2();
	for (size_t i = 0; i < LOGS; i++)
		sc_log_close(logs[i]);
	log_done();
	/* LMDB 1.0 has a third block for each log, of 512 KiB, which is too small to be mapped. */
	mdb_version(&major, NULL, NULL);
	CHECK_INT((after.uordblks - before.uordblks) >> 20, major >= 1 ? LOGS / 2 : 0);
	CHECK_INT(after.hblks - before.hblks, 2 * LOGS);
	CHECK_INT(mallinfo2().hblks, before.hblks);
}
