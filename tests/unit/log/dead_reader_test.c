/* dead_reader_test: LMDB reuses no page while a killed reader's transaction is still registered. */
#include <sys/stat.h>
#include <sys/wait.h>

#include "migrate_help.h"

static void die_while_reading(int go)
{
	struct sc_kv_txn *txn = NULL;
	char byte;

	CHECK(read(go, &byte, 1) == 1);
	CHECK_OK(sc_kv_read(open_log(SC_LOG_READ)->kv, &txn, &err), &err);
	_exit(0);
}

TEST(a_dead_reader_adds_little_to_the_index)
{
	char index[PATH_MAX];
	struct sc_log *log;
	struct stat st;
	int go[2], status;

	migrating_log_new(1 << 20);
	CHECK(pipe(go) == 0);
	if (fork() == 0)
		die_while_reading(go[0]);
	log = open_log(SC_LOG_APPEND);
	CHECK_OK(append_checked(log, 1, 1), &err);
	CHECK(write(go[1], "", 1) == 1);
	CHECK(wait(&status) > 0 && status == 0);

	for (uint64_t offset = 2; offset <= 500; offset++)
		CHECK_OK(append_checked(log, offset, 1), &err);
	sc_log_file(log, index, "index.mdb");
	CHECK(stat(index, &st) == 0);
	printf("# %jd bytes\n", (intmax_t)st.st_size);
	CHECK(st.st_size < 512 * sysconf(_SC_PAGESIZE));

	close(go[0]);
	close(go[1]);
	sc_log_close(log);
	log_done();
}
