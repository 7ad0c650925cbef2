/*
 * pipe/pipe.h: the life cycle that every client shares: one event loop, one connection that
 * reconnects, lines in or out, and an orderly shutdown.
 *
 * Owns      everything that struct sc_pipe points to; the loop's timers; INT and TERM.
 * Units     ms.
 * Errors    the first one that is recorded is the result of sc_pipe_run.
 * Safety    one thread.
 * Source    man/sc.7, "SIGNALS".
 *
 * A client embeds struct sc_pipe as its FIRST member, so the argument of every hook points to both.
 * It calls sc_pipe_open, creates `sink` and `input` as needed, and then calls sc_pipe_connect,
 * sc_pipe_run and sc_pipe_done.
 *
 * Shutdown has three stages: ending (no new work), closing (the connection), finished (the consumer
 * takes the remaining lines). The loop stops after the last stage, drain_ms after the first signal,
 * or at the second signal.
 */
#ifndef SC_PIPE_PIPE_H
#define SC_PIPE_PIPE_H

#include "net/loop/input.h"
#include "net/ws/client.h"
#include "pipe/events.h"
#include "pipe/sink.h"

struct sc_pipe {
	/* The client may set these. */
	struct sc_sink *sink;   /* NULL: no consumer */
	struct sc_input *input; /* or NULL */
	int64_t drain_ms;
	int64_t idle_ms;        /* see sc_pipe_watch; -1 = never */
	bool silent;            /* a planned reconnect: no events unless an attempt fails */
	bool own_signals;       /* it handles INT and TERM, and calls sc_pipe_signal */
	bool backlog;           /* lines are waiting for the sink: no intake, and no stop yet */
	int signo;              /* the first signal; 0 = none */
	/* It may read these. */
	bool was_idle; /* idle_ms ended it */
	struct sc_loop *loop;
	struct sc_events *events;
	struct sc_client *client; /* without sc_pipe_connect, the client sets and owns it */
	bool ending, closing;
	struct sc_err err;
	/* Private. */
	void (*on_ending)(void *arg);
	void (*free_client)(struct sc_client *client);
	struct sc_timer *drain_timer, *poll_timer, *idle_timer;
	const char *kind;
	char place[256];
	char stream_id[513];
	uint64_t fault_progress;
	unsigned faults;
};

/* ON_ENDING is called once, by sc_pipe_end. The client then calls sc_pipe_close, at once or after
 * its last reply. sc_pipe_done is required after a failure too. */
int sc_pipe_open(struct sc_pipe *p, const struct sc_events_options *events,
		 void (*on_ending)(void *arg), struct sc_err *err);
/* `warning` is always sc_pipe_warning; `finished` defaults to sc_pipe_finished. */
int sc_pipe_connect(struct sc_pipe *p, const struct sc_client_options *options,
		    const struct sc_client_hooks *hooks, struct sc_err *err);
int sc_pipe_run(struct sc_pipe *p, struct sc_err *err);
void sc_pipe_done(struct sc_pipe *p);

/* The stages. Each call is idempotent and includes the stage before it. */
void sc_pipe_end(struct sc_pipe *p);
void sc_pipe_close(struct sc_pipe *p);
void sc_pipe_signal(void *arg, int signo);
/* Restarts or stops the timer that calls sc_pipe_end after idle_ms. */
void sc_pipe_watch(struct sc_pipe *p, bool on);
/* The first wait, which includes connecting: it lasts at least LEAST_MS, so that a short idle_ms
 * does not mistake a slow handshake for a quiet stream. */
void sc_pipe_await(struct sc_pipe *p, int64_t least_ms);
/* The consumer has left: frees the sink and ends within drain_ms. */
void sc_pipe_drop_sink(struct sc_pipe *p);

/* Record an error; also close, delivering what was received; or also stop the loop at once. */
void sc_pipe_note(struct sc_pipe *p, const struct sc_err *err);
void sc_pipe_give_up(struct sc_pipe *p, const struct sc_err *err);
void sc_pipe_fail(struct sc_pipe *p, const struct sc_err *err);
int sc_pipe_result(const struct sc_pipe *p, struct sc_err *err);

/* For the connection's hooks. KIND is NULL or a constant such as "to stream": later errors without
 * an object name the server with it. */
void sc_pipe_opened(struct sc_pipe *p, const struct sc_client_opened *opened, const char *kind);
void sc_pipe_name_place(const struct sc_pipe *p, struct sc_err *err);
/* Reports the event (RESUME as in sc_events_ended). Returns NEXT, or SC_CLIENT_END if closing. */
enum sc_client_next sc_pipe_ended(struct sc_pipe *p, const struct sc_client_ended *ended,
				  enum sc_client_next next, uint64_t resume);
/* Gives up after several protocol errors between which the counter PROGRESS did not change. */
void sc_pipe_check_stuck(struct sc_pipe *p, const struct sc_client_ended *ended, uint64_t progress);
/* With several URLs: leave this server, which cannot serve now and asks for HOLD_MS (or -1) before a
 * retry. False with one URL. */
bool sc_pipe_fail_over(struct sc_pipe *p, const struct sc_err *cause, int64_t hold_ms);
/* ERR is this server's refusal, which another need not share. Returns 0 after leaving the server, or
 * ERR's code if no other is left. */
int sc_pipe_refused(struct sc_pipe *p, struct sc_err *err);
/* For publishers with several URLs: SC_E_REFUSED if ID differs from the first one seen. An empty ID
 * matches any. */
int sc_pipe_check_stream(struct sc_pipe *p, struct sc_span id, struct sc_err *err);
void sc_pipe_reconnect(struct sc_pipe *p); /* silently */
void sc_pipe_finished(void *arg, const struct sc_err *err);
void sc_pipe_warning(void *arg, const char *text);

static inline bool sc_pipe_full(const struct sc_pipe *p)
{
	return p->backlog || (p->sink && sc_sink_full(p->sink));
}

#endif
