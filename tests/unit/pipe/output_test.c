/* Output: what a pipe's reader has not taken does not count; a full pipe makes nobody wait; a
 * reader that left is EPIPE. */
#include "pipe/output.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include "../check.h"

static void open_pipe(int ends[2], struct sc_output **ret_output)
{
	struct sc_err err;

	signal(SIGPIPE, SIG_IGN);
	CHECK(pipe(ends) == 0);
	CHECK_OK(sc_output_open(ends[1], "the pipe", ret_output, &err), &err);
}

TEST(counts_what_the_reader_took)
{
	struct sc_output *o = NULL;
	struct sc_err err;
	char data[16];
	int ends[2];

	open_pipe(ends, &o);
	CHECK_OK(sc_output_put(o, SC_SPAN("[1,1]\n"), 1, &err), &err);
	CHECK_OK(sc_output_put(o, SC_SPAN("[2,2]\n"), 2, &err), &err);
	CHECK_INT(sc_output_taken(o), 0);
	CHECK_INT(sc_output_flush(o, &err), 1);
	CHECK_INT(sc_output_taken(o), 0);
	CHECK_INT(read(ends[0], data, 5), 5); /* all of the first line but its end */
	CHECK_INT(sc_output_taken(o), 0);
	CHECK_INT(read(ends[0], data, 1), 1);
	CHECK_INT(sc_output_taken(o), 0); /* taken, and perhaps still worked on */
	CHECK_INT(read(ends[0], data, 1), 1);
	CHECK_INT(sc_output_taken(o), 1);
	CHECK_INT(read(ends[0], data, 16), 5);
	CHECK_INT(sc_output_taken(o), 1);
	sc_output_finish(o);
	CHECK_INT(sc_output_taken(o), 2);
	CHECK_INT(fcntl(ends[1], F_GETFL) & O_NONBLOCK, 0); /* the shared descriptor is as it was */
	sc_output_close(o);
	close(ends[0]);
	close(ends[1]);
}

TEST(a_full_pipe_waits_for_nobody)
{
	static char line[1000], sink[1 << 20];
	struct sc_output *o = NULL;
	struct sc_err err;
	uint64_t put = 0;
	int ends[2];

	open_pipe(ends, &o);
	memset(line, 'x', sizeof(line));
	while (!sc_output_full(o)) {
		CHECK_OK(sc_output_put(o, sc_span(line, sizeof(line)), ++put, &err), &err);
		CHECK(sc_output_flush(o, &err) >= 0);
	}
	CHECK_INT(sc_output_taken(o), 0);
	while (!sc_output_empty(o)) {
		CHECK(read(ends[0], sink, sizeof(sink)) > 0);
		CHECK(sc_output_flush(o, &err) >= 0);
	}
	CHECK(sc_output_taken(o) < put);
	sc_output_finish(o);
	while (sc_output_taken(o) < put)
		CHECK(read(ends[0], sink, 100) > 0);
	close(ends[0]);
	CHECK_OK(sc_output_put(o, SC_SPAN("x\n"), ++put, &err), &err);
	CHECK_INT(sc_output_flush(o, &err), SC_E_IO);
	CHECK_INT(err.errnum, EPIPE);
	sc_output_close(o);
	close(ends[1]);
}

TEST(a_file_counts_once_it_is_synced)
{
	char path[] = "/tmp/sc-output-XXXXXX";
	struct sc_output *o = NULL;
	struct sc_err err;
	int fd = mkstemp(path);

	CHECK(fd >= 0);
	unlink(path);
	CHECK_OK(sc_output_open(fd, "the file", &o, &err), &err);
	CHECK(!sc_output_polls(o));
	CHECK_OK(sc_output_put(o, SC_SPAN("[7,1]\n"), 7, &err), &err);
	CHECK_INT(sc_output_flush(o, &err), 1);
	CHECK_INT(sc_output_taken(o), 0);
	CHECK_OK(sc_output_settle(o, &err), &err);
	CHECK_INT(sc_output_taken(o), 7);
	sc_output_close(o);
	close(fd);
}

TEST(a_socket_counts_when_it_is_empty)
{
	struct sc_output *o = NULL;
	struct sc_err err;
	char data[64];
	int ends[2];

	CHECK(socketpair(AF_UNIX, SOCK_STREAM, 0, ends) == 0);
	CHECK_OK(sc_output_open(ends[1], "the socket", &o, &err), &err);
	CHECK_OK(sc_output_put(o, SC_SPAN("[1,1]\n"), 1, &err), &err);
	CHECK_INT(sc_output_flush(o, &err), 1);
	CHECK_INT(sc_output_taken(o), 0);
	CHECK_INT(read(ends[0], data, sizeof(data)), 6);
	CHECK_INT(sc_output_taken(o), 0);
	sc_output_finish(o);
	CHECK_INT(sc_output_taken(o), 1);
	sc_output_close(o);
	close(ends[0]);
	close(ends[1]);
}

TEST(a_full_device_is_an_error)
{
	struct sc_output *o = NULL;
	struct sc_err err;
	int fd = open("/dev/full", O_WRONLY);

	CHECK(fd >= 0);
	CHECK_OK(sc_output_open(fd, "the device", &o, &err), &err);
	CHECK_OK(sc_output_put(o, SC_SPAN("[1,1]\n"), 1, &err), &err);
	CHECK_INT(sc_output_flush(o, &err), SC_E_IO);
	CHECK_INT(err.errnum, ENOSPC);
	CHECK_INT(sc_output_taken(o), 0);
	sc_output_close(o);
	close(fd);
}

enum { RUN_ROWS = 1000, ROW_BYTES = 100, RUN_BYTES = RUN_ROWS * ROW_BYTES };

static void put_long_run(struct sc_output *o, uint64_t first)
{
	static char lines[RUN_BYTES];
	const struct sc_run run = { .lines = sc_span(lines, sizeof(lines)),
				    .first = first,
				    .last = first + RUN_ROWS - 1,
				    .rows = RUN_ROWS };

	for (size_t i = 0; i < sizeof(lines); i++)
		lines[i] = (i + 1) % ROW_BYTES ? 'x' : '\n';
	CHECK_INT(sc_output_put_run(o, &run, NULL), 0);
	sc_output_mark(o, run.last);
}

TEST(a_long_run_goes_straight_to_a_file_unless_a_line_waits)
{
	int fd = memfd_create("rows", 0);
	struct sc_output *o = NULL;

	CHECK_INT(sc_output_open(fd, "the file", &o, NULL), 0);
	put_long_run(o, 1);
	CHECK_INT(sc_output_put(o, SC_SPAN("y\n"), RUN_ROWS + 1, NULL), 0);
	put_long_run(o, RUN_ROWS + 2);
	CHECK_INT(lseek(fd, 0, SEEK_CUR), RUN_BYTES);
	CHECK_INT(sc_output_flush(o, NULL), 1);
	CHECK_INT(lseek(fd, 0, SEEK_CUR), 2 * RUN_BYTES + 2);
	CHECK_INT(sc_output_taken(o), 0);
	CHECK_INT(sc_output_settle(o, NULL), 0);
	CHECK_INT(sc_output_taken(o), 2 * RUN_ROWS + 1);
	sc_output_close(o);
	close(fd);
}

TEST(a_long_run_that_does_not_fit_leaves_and_counts_whole_lines)
{
	static const rlim_t sizes[] = { 0, 50, 250, RUN_BYTES, RUN_BYTES + 250 };
	struct rlimit limit;

	signal(SIGXFSZ, SIG_IGN);
	getrlimit(RLIMIT_FSIZE, &limit);
	for (size_t i = 0; i < SC_COUNT(sizes); i++) {
		uint64_t rows = sizes[i] / ROW_BYTES;
		int fd = memfd_create("rows", 0), rc;
		struct sc_output *o = NULL;
		struct sc_err err;

		CHECK_INT(sc_output_open(fd, "the file", &o, NULL), 0);
		setrlimit(RLIMIT_FSIZE, &(struct rlimit){ sizes[i], limit.rlim_max });
		put_long_run(o, 1);
		put_long_run(o, RUN_ROWS + 1);
		rc = sc_output_flush(o, &err);
		setrlimit(RLIMIT_FSIZE, &limit);
		CHECK_INT(rc, SC_E_IO);
		CHECK_INT(err.errnum, EFBIG);
		CHECK_INT(lseek(fd, 0, SEEK_END), rows * ROW_BYTES);
		CHECK_INT(sc_output_settle(o, NULL), 0);
		CHECK_INT(sc_output_taken(o), rows);
		CHECK_INT(sc_output_unwritten(o) + rows, 2 * RUN_ROWS);
		sc_output_close(o);
		close(fd);
	}
}
