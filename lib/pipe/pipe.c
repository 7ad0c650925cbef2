/* pipe/pipe.c: see pipe/pipe.h. */
#include "pipe/pipe.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>

#define DRAIN_MS 1000 /* after a signal: how long a busy consumer is waited for */
#define POLL_MS 10    /* between checks whether it has taken everything */
#define FAULTS_MAX 3

static void stop_if_drained(void *arg)
{
	struct sc_pipe *p = arg;

	if (!p->sink || sc_sink_idle(p->sink))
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
	sc_pipe_end(arg);
}

static void on_signal(void *arg, int signo)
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

int sc_pipe_connect(struct sc_pipe *p, const struct sc_client_options *options,
		    const struct sc_client_hooks *hooks, struct sc_err *err)
{
	struct sc_client_hooks all = *hooks;

	all.warning = sc_pipe_warning;
	if (!all.finished)
		all.finished = sc_pipe_finished;
	return sc_client_new(p->loop, options, &all, p, &p->client, err);
}

int sc_pipe_run(struct sc_pipe *p, struct sc_err *err)
{
	int rc = sc_loop_signal(p->loop, SIGINT, on_signal, p, err);

	if (rc == 0)
		rc = sc_loop_signal(p->loop, SIGTERM, on_signal, p, err);
	if (rc == 0)
		rc = sc_loop_run(p->loop, err);
	return rc < 0 ? rc : sc_pipe_result(p, err);
}

void sc_pipe_done(struct sc_pipe *p)
{
	sc_client_free(p->client);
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

void sc_pipe_close(struct sc_pipe *p)
{
	sc_pipe_end(p);
	p->closing = true;
	if (!p->client)
		return;
	sc_client_resume(p->client);
	sc_client_close(p->client, 1000, "");
}

void sc_pipe_finished(void *arg, const struct sc_err *err)
{
	struct sc_pipe *p = arg;

	if (!p->closing && err->code)
		sc_pipe_note(p, err);
	stop_intake(p);
	p->closing = true;
	/* the consumer gets the end of its input after the last line */
	if (p->sink && !p->err.code && !p->signo)
		sc_sink_finish(p->sink);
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

static void name_place(const struct sc_pipe *p, struct sc_err *err)
{
	if (!err->object[0] && p->kind)
		sc_err_on(err, p->kind, p->place);
}

void sc_pipe_note(struct sc_pipe *p, const struct sc_err *err)
{
	if (p->err.code)
		return;
	p->err = *err;
	name_place(p, &p->err);
}

void sc_pipe_give_up(struct sc_pipe *p, const struct sc_err *err)
{
	sc_pipe_note(p, err);
	sc_pipe_close(p);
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

void sc_pipe_opened(struct sc_pipe *p, const struct sc_client_opened *opened, const char *kind)
{
	p->kind = kind;
	snprintf(p->place, sizeof(p->place), "%s", opened->place);
	if (!p->silent)
		sc_events_connected(p->events, opened);
	p->silent = false;
}

enum sc_client_next sc_pipe_ended(struct sc_pipe *p, const struct sc_client_ended *ended,
				  enum sc_client_next next, uint64_t resume)
{
	struct sc_client_ended event = *ended;

	if (p->closing)
		next = SC_CLIENT_END;
	if (next != SC_CLIENT_STANDARD)
		event.wait_ms = -1; /* the retry policy does not apply */
	if (!p->silent)
		sc_events_ended(p->events, &event, resume);
	return next;
}

/* Retrying does not help against, say, a row that is larger than we accept. */
void sc_pipe_check_stuck(struct sc_pipe *p, const struct sc_client_ended *ended, uint64_t progress)
{
	if (p->closing || !ended->was_open || ended->err->code != SC_E_PROTOCOL ||
	    (p->client && sc_client_failing_over(p->client)))
		return;
	if (progress != p->fault_progress)
		p->faults = 0;
	p->fault_progress = progress;
	if (++p->faults >= FAULTS_MAX)
		sc_pipe_give_up(p, ended->err);
}

static bool leave_server(struct sc_pipe *p, const struct sc_err *cause, bool refused)
{
	if (p->ending || !sc_client_fail_over(p->client, cause, refused))
		return false;
	p->silent = false;
	return true;
}

bool sc_pipe_fail_over(struct sc_pipe *p, const struct sc_err *cause, int64_t hold_ms)
{
	struct sc_err named = *cause;

	name_place(p, &named);
	if (!leave_server(p, &named, false))
		return false;
	sc_client_hold_off(p->client, hold_ms);
	return true;
}

int sc_pipe_refused(struct sc_pipe *p, struct sc_err *err)
{
	name_place(p, err);
	sc_client_name_server(p->client, err);
	return leave_server(p, err, true) ? 0 : err->code;
}

int sc_pipe_check_stream(struct sc_pipe *p, struct sc_span id, struct sc_err *err)
{
	if (!sc_client_has_failover(p->client) || !id.len || id.len >= sizeof(p->stream_id))
		return 0;
	if (!p->stream_id[0])
		memcpy(p->stream_id, id.data, id.len);
	if (sc_span_is(id, p->stream_id))
		return 0;
	sc_err_set(err, SC_E_REFUSED, "cannot publish",
		   "it is another stream (stream id %.*s, previously %s)", (int)id.len, id.data,
		   p->stream_id);
	sc_err_field_str(err, "why", "other_log");
	return sc_err_next(err, "list only servers that replicate the same stream");
}

void sc_pipe_reconnect(struct sc_pipe *p)
{
	p->silent = true;
	sc_client_reconnect(p->client);
}

void sc_pipe_warning(void *arg, const char *text)
{
	sc_events_warning(((struct sc_pipe *)arg)->events, text);
}
