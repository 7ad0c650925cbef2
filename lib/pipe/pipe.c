/* pipe/pipe.c: see pipe/pipe.h. */
#include "pipe/pipe.h"

#include <signal.h>

#define DRAIN_MS 1000 /* after a signal: how long a busy consumer is waited for */
#define POLL_MS 10    /* between checks whether it has taken everything */

static void stop_if_drained(void *arg)
{
	struct sc_pipe *p = arg;

	/* the consumer gets the end of its input after the last line */
	if (p->sink && !p->backlog && !p->err.code && !p->signo)
		sc_sink_finish(p->sink);
	if (!p->sink || (sc_sink_idle(p->sink) && (!p->backlog || p->signo)))
		sc_loop_stop(p->loop);
	else
		sc_timer_start(p->poll_timer, POLL_MS);
}

static void on_drain(void *arg)
{
	sc_loop_stop(((struct sc_pipe *)arg)->loop);
}

static void on_idle(void *arg)
{
	struct sc_pipe *p = arg;

	p->was_idle = true;
	sc_pipe_end(p);
}

void sc_pipe_signal(void *arg, int signo)
{
	struct sc_pipe *p = arg;

	if (p->signo) { /* the second one ends it now */
		sc_loop_stop(p->loop);
		return;
	}
	p->signo = signo;
	sc_timer_start(p->drain_timer, p->drain_ms);
	sc_pipe_end(p);
}

int sc_pipe_open(struct sc_pipe *p, const struct sc_events_options *events,
		 void (*on_ending)(void *arg), struct sc_err *err)
{
	int rc;

	*p = (struct sc_pipe){ .drain_ms = DRAIN_MS, .idle_ms = -1, .on_ending = on_ending };
	rc = sc_events_open(events, &p->events, err);
	if (rc == 0)
		rc = sc_loop_new(&p->loop, err);
	if (rc == 0)
		rc = sc_timer_new(p->loop, on_drain, p, &p->drain_timer, err);
	if (rc == 0)
		rc = sc_timer_new(p->loop, stop_if_drained, p, &p->poll_timer, err);
	if (rc == 0)
		rc = sc_timer_new(p->loop, on_idle, p, &p->idle_timer, err);
	return rc;
}

int sc_pipe_run(struct sc_pipe *p, struct sc_err *err)
{
	int rc = p->own_signals ? 0 : sc_loop_signal(p->loop, SIGINT, sc_pipe_signal, p, err);

	if (rc == 0 && !p->own_signals)
		rc = sc_loop_signal(p->loop, SIGTERM, sc_pipe_signal, p, err);
	if (rc == 0)
		rc = sc_loop_run(p->loop, err);
	return rc < 0 ? rc : sc_pipe_result(p, err);
}

void sc_pipe_done(struct sc_pipe *p)
{
	if (p->free_client)
		p->free_client(p->client);
	sc_input_close(p->input);
	sc_sink_free(p->sink);
	sc_loop_free(p->loop);
	sc_events_close(p->events);
}

static void stop_intake(struct sc_pipe *p)
{
	p->ending = true;
	sc_timer_stop(p->idle_timer);
	if (p->input)
		sc_input_pause(p->input);
}

void sc_pipe_end(struct sc_pipe *p)
{
	if (p->ending)
		return;
	stop_intake(p);
	p->on_ending(p);
}

void sc_pipe_finished(void *arg, const struct sc_err *err)
{
	struct sc_pipe *p = arg;

	if (!p->closing && err->code)
		sc_pipe_note(p, err);
	stop_intake(p);
	p->closing = true;
	stop_if_drained(p);
}

void sc_pipe_watch(struct sc_pipe *p, bool on)
{
	if (p->idle_ms < 0)
		return;
	if (on && !p->ending)
		sc_timer_start(p->idle_timer, p->idle_ms);
	else
		sc_timer_stop(p->idle_timer);
}

void sc_pipe_await(struct sc_pipe *p, int64_t least_ms)
{
	if (p->idle_ms >= 0)
		sc_timer_start(p->idle_timer, p->idle_ms > least_ms ? p->idle_ms : least_ms);
}

void sc_pipe_drop_sink(struct sc_pipe *p)
{
	sc_sink_free(p->sink);
	p->sink = NULL;
	sc_timer_start(p->drain_timer, p->drain_ms);
	sc_pipe_end(p);
}

void sc_pipe_name_place(const struct sc_pipe *p, struct sc_err *err)
{
	if (!err->object[0] && p->kind)
		sc_err_on(err, p->kind, p->place);
}

void sc_pipe_note(struct sc_pipe *p, const struct sc_err *err)
{
	if (p->err.code)
		return;
	p->err = *err;
	sc_pipe_name_place(p, &p->err);
}

void sc_pipe_fail(struct sc_pipe *p, const struct sc_err *err)
{
	sc_pipe_note(p, err);
	sc_loop_stop(p->loop);
}

int sc_pipe_result(const struct sc_pipe *p, struct sc_err *err)
{
	if (p->err.code && err)
		*err = p->err;
	return p->err.code;
}

void sc_pipe_warning(void *arg, const char *text)
{
	sc_events_warning(((struct sc_pipe *)arg)->events, text);
}
