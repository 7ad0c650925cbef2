/* The end: of what fails the first counts, with its place; a consumer gets what is left, and one
 * that takes nothing is waited for only after a signal. */
#include "pipe/pipe.h"

#include <fcntl.h>
#include <signal.h>
#include <unistd.h>

#include "../check.h"

static struct sc_pipe p;
static struct sc_timer *timer;
static struct sc_err err;
static int begun, pipes[2];

static void on_begun(void *arg)
{
	(void)arg;
	begun++;
}

static void on_failed(void *arg, const struct sc_err *failed)
{
	(void)arg;
	sc_pipe_fail(&p, failed);
}

static void open_all(int64_t drain_ms)
{
	struct sc_sink_options o = { .name = "test", .ack_fd = -1, .failed = on_failed };

	signal(SIGPIPE, SIG_IGN);
	CHECK(pipe2(pipes, O_CLOEXEC) == 0);
	o.fd = pipes[1];
	begun = 0;
	CHECK_OK(sc_pipe_open(&p, &(struct sc_events_options){ .fd = -1 }, on_begun, &err), &err);
	CHECK_OK(sc_sink_new(p.loop, &o, &p.sink, &err), &err);
	p.drain_ms = drain_ms;
}

static void close_all(void)
{
	sc_timer_free(timer);
	timer = NULL;
	sc_pipe_done(&p);
	close(pipes[0]);
	close(pipes[1]);
}

static struct sc_err *failure(int code, const char *tried, const char *object)
{
	static struct sc_err e;

	sc_err_set(&e, code, tried, "it did not work");
	if (object)
		sc_err_on(&e, "file", object);
	return &e;
}

TEST(the_first_failure_counts)
{
	struct sc_err got;

	open_all(1000);
	CHECK(!p.err.code);
	CHECK_INT(sc_pipe_result(&p, &got), 0);
	sc_pipe_note(&p, failure(SC_E_DATA, "cannot read", "f"));
	CHECK(!p.ending);
	sc_pipe_give_up(&p, failure(SC_E_PROTOCOL, "cannot go on with", NULL));
	sc_pipe_give_up(&p, failure(SC_E_IO, "cannot go on with", NULL));
	CHECK(p.ending && p.err.code);
	CHECK_INT(begun, 1);
	CHECK_INT(sc_pipe_result(&p, &got), SC_E_DATA);
	CHECK_STR(got.object, "file 'f'");
	CHECK_INT(sc_pipe_result(&p, NULL), SC_E_DATA);
	close_all();
}

static void opened(const char *place)
{
	struct sc_client_opened o = { .where = "h:1", .address = "", .place = place };

	sc_pipe_opened(&p, &o, "at stream");
}

TEST(repeated_protocol_errors_without_progress_end_it)
{
	struct sc_client_ended e = {
		.was_open = true,
		.where = "h:1",
		.address = "",
		.close_reason = SC_SPAN(""),
	};

	open_all(1000);
	e.err = failure(SC_E_PROTOCOL, "cannot read", NULL);
	for (uint64_t i = 0; i < 6; i++)
		sc_pipe_check_stuck(&p, &e, i / 2);
	CHECK_INT(sc_pipe_ended(&p, &e, SC_CLIENT_STANDARD, 0), SC_CLIENT_STANDARD);
	sc_pipe_check_stuck(&p, &e, 2);
	CHECK_INT(sc_pipe_ended(&p, &e, SC_CLIENT_STANDARD, 0), SC_CLIENT_END);
	CHECK_INT(sc_pipe_result(&p, NULL), SC_E_PROTOCOL);
	close_all();
}

TEST(a_failure_without_an_object_gets_the_place)
{
	struct sc_err got;

	open_all(1000);
	opened("h:1/old");
	opened("h:1/a");
	sc_pipe_note(&p, failure(SC_E_DATA, "cannot read", NULL));
	CHECK_INT(sc_pipe_result(&p, &got), SC_E_DATA);
	CHECK_STR(got.object, "at stream 'h:1/a'");
	close_all();
	open_all(1000);
	opened("h:1/a");
	sc_pipe_note(&p, failure(SC_E_DATA, "cannot read", "f"));
	CHECK_INT(sc_pipe_result(&p, &got), SC_E_DATA);
	CHECK_STR(got.object, "file 'f'");
	close_all();
	open_all(1000);
	sc_pipe_note(&p, failure(SC_E_DATA, "cannot read", NULL));
	opened("h:1/a");
	CHECK_INT(sc_pipe_result(&p, &got), SC_E_DATA);
	CHECK_STR(got.object, "");
	close_all();
}

static void fail_now(void *arg)
{
	(void)arg;
	sc_pipe_fail(&p, failure(SC_E_IO, "cannot write", NULL));
}

TEST(what_fails_for_good_stops_the_loop)
{
	open_all(1000);
	CHECK_OK(sc_timer_new(p.loop, fail_now, NULL, &timer, &err), &err);
	sc_timer_start(timer, 1);
	CHECK_INT(sc_pipe_run(&p, &err), SC_E_IO);
	CHECK(!p.ending);
	close_all();
}

/* The consumer takes its line late. */
static void read_now(void *arg)
{
	char line[8];

	(void)arg;
	CHECK_INT(read(pipes[0], line, sizeof(line)), 2);
}

TEST(the_consumer_takes_what_is_left)
{
	open_all(1);
	CHECK_OK(sc_sink_put(p.sink, SC_SPAN("a\n"), 1, &err), &err);
	CHECK_OK(sc_sink_flush(p.sink, &err), &err);
	sc_sink_finish(p.sink);
	CHECK_OK(sc_timer_new(p.loop, read_now, NULL, &timer, &err), &err);
	sc_timer_start(timer, 100);
	sc_pipe_finished(&p, &(struct sc_err){ 0 });
	CHECK_OK(sc_pipe_run(&p, &err), &err);
	CHECK(!sc_timer_runs(timer));
	CHECK_INT(sc_sink_done(p.sink), 1);
	CHECK_INT(p.signo, 0);
	close_all();
}

static void raise_now(void *arg)
{
	(void)arg;
	CHECK(raise(SIGTERM) == 0);
	CHECK_INT(sc_loop_signal_pending(), SIGTERM);
}

TEST(after_a_signal_it_is_waited_for_a_while)
{
	open_all(50);
	CHECK_OK(sc_sink_put(p.sink, SC_SPAN("a\n"), 1, &err), &err);
	CHECK_OK(sc_sink_flush(p.sink, &err), &err);
	CHECK_INT(sc_loop_signal_pending(), 0);
	CHECK_OK(sc_timer_new(p.loop, raise_now, NULL, &timer, &err), &err);
	sc_timer_start(timer, 1);
	CHECK_OK(sc_pipe_run(&p, &err), &err);
	CHECK_INT(p.signo, SIGTERM);
	CHECK_INT(begun, 1);
	CHECK_INT(sc_pipe_result(&p, &err), 0);
	CHECK_INT(sc_sink_done(p.sink), 0);
	CHECK_INT(sc_loop_signal_pending(), 0);
	close_all();
}

static void raise_again(void *arg)
{
	raise_now(arg);
	if (!begun)
		sc_timer_start(timer, 1);
}

TEST(a_second_signal_does_not_wait_for_the_consumer)
{
	open_all(3600000);
	CHECK_OK(sc_sink_put(p.sink, SC_SPAN("a\n"), 1, &err), &err);
	CHECK_OK(sc_timer_new(p.loop, raise_again, NULL, &timer, &err), &err);
	sc_timer_start(timer, 1);
	CHECK_OK(sc_pipe_run(&p, &err), &err);
	CHECK_INT(p.signo, SIGTERM);
	CHECK_INT(sc_sink_undelivered(p.sink), 1);
	close_all();
}
