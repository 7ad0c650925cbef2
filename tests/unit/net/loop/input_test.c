/* Line input from a pipe and from a file, one read at a time. */
#include "net/loop/input.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include "../../check.h"

static struct sc_loop *loop;
static struct sc_input *input;
static struct sc_input_line line;
static struct sc_err err, failure;
static int fds[2];

static void on_ready(void *arg)
{
	(void)arg;
	sc_loop_stop(loop);
}

static void on_failed(void *arg, const struct sc_err *cause)
{
	failure = *cause;
	on_ready(arg);
}

static void open_input(int fd)
{
	static const struct sc_input_hooks hooks = { on_ready, on_failed };

	fds[0] = fd;
	CHECK_OK(sc_loop_new(&loop, &err), &err);
	CHECK_OK(sc_input_open(loop, fd, 4, &hooks, NULL, &input, &err), &err);
}

static void open_pipe(void)
{
	CHECK(pipe2(fds, O_CLOEXEC) == 0);
	open_input(fds[0]);
}

static void close_input(void)
{
	sc_input_close(input);
	sc_loop_free(loop);
	close(fds[0]);
}

static void read_once(void)
{
	CHECK_OK(sc_input_resume(input, &err), &err);
	CHECK_OK(sc_loop_run(loop, &err), &err);
	sc_input_pause(input);
}

static void feed(const char *text)
{
	CHECK_INT(write(fds[1], text, strlen(text)), (ssize_t)strlen(text));
	CHECK(sc_input_unread(input));
	read_once();
}

static bool next_is(const char *text, uint64_t number)
{
	return sc_input_next(input, &line) && sc_span_is(line.text, text) && line.number == number;
}

TEST(lines_span_reads_and_the_last_needs_no_newline)
{
	open_pipe();
	feed("a\r\n \nbc");
	CHECK_INT(sc_input_pending(input), 2);
	CHECK(next_is("a\r", 1) && next_is(" ", 2));
	CHECK(!sc_input_next(input, &line));
	feed("de\nf");
	CHECK(next_is("bcde", 3) && !line.too_long && !line.unterminated);
	close(fds[1]);
	read_once();
	CHECK(sc_input_eof(input) && !sc_input_ended(input));
	CHECK(next_is("f", 4) && line.unterminated);
	CHECK(sc_input_ended(input));
	close_input();
}

TEST(a_long_line_is_reported_once_and_skipped)
{
	open_pipe();
	feed("12345\n12345");
	CHECK(next_is("", 1) && line.too_long);
	CHECK(next_is("", 2) && line.too_long);
	feed("678901");
	CHECK_INT(sc_input_pending(input), 0);
	CHECK(!sc_input_next(input, &line));
	feed("2\nok\n");
	CHECK(next_is("ok", 3) && !line.too_long);
	close(fds[1]);
	close_input();
}

TEST(reads_a_regular_file)
{
	open_input(memfd_create("input", MFD_CLOEXEC));
	CHECK_INT(pwrite(fds[0], "a\n", 2, 0), 2);
	read_once();
	CHECK(next_is("a", 1));
	read_once();
	CHECK(sc_input_ended(input));
	close_input();
}

TEST(a_read_error_is_not_end_of_file)
{
	open_input(open(".", O_RDONLY | O_CLOEXEC));
	read_once();
	CHECK_INT(failure.errnum, EISDIR);
	CHECK(!sc_input_eof(input));
	close_input();
}
