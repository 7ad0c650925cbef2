/* Telling lost rows at the start of a log from trimmed ones. */
#include "log/range.h"

#include <sys/wait.h>

#include "help.h"

#define ROWS 200

/* Each trim leaves the floor on an unassigned offset. */
static void trim_rows(void)
{
	struct sc_log *log = open_log(SC_LOG_APPEND);

	for (uint64_t row = 1; row < ROWS; row++)
		CHECK_OK(sc_log_trim(log, 2 * row + 1, &err), &err);
	sc_log_close(log);
}

TEST(a_concurrent_trim_is_no_loss)
{
	uint64_t offsets[ROWS];
	uint32_t lens[ROWS];
	char text[ROWS];
	const struct sc_log_rows rows = {
		.text = { text, ROWS }, .lens = lens, .offsets = offsets, .count = ROWS
	};
	struct sc_log_commit commit;
	struct sc_log *log;
	int status = -1, losses = 0;
	pid_t trimmer;

	for (size_t i = 0; i < ROWS; i++) {
		text[i] = '0';
		lens[i] = 1;
		offsets[i] = 2 * i + 2;
	}
	log_new(0);
	log = open_log(SC_LOG_APPEND);
	CHECK_OK(sc_log_append(log, &rows, &commit, &err), &err);
	sc_log_close(log);
	trimmer = fork();
	CHECK(trimmer >= 0);
	if (trimmer == 0) {
		trim_rows();
		_exit(0);
	}
	log = open_log(SC_LOG_READ);
	while (waitpid(trimmer, &status, WNOHANG) == 0)
		losses += sc_range_check_earliest(log, &err) < 0;
	sc_log_close(log);
	log_done();
	CHECK_INT(status, 0);
	CHECK_INT(losses, 0);
}
