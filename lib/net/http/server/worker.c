/* net/http/server/worker.c: runs the connections of one loop, from adoption to close. */
#include <malloc.h>
#include <sched.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/file.h"
#include "base/thread.h"
#include "net/http/server/server_internal.h"

enum {
	TURN_STEPS = 96, /* about 32 pipelined requests, before other connections get a turn */
	LINGER_MS = 2000,
	TRIM_FROM_CONNS = 1000,
};

static const struct sc_http_hooks *hooks_of(const struct sc_http_conn *c)
{
	return c->worker->server->options.hooks;
}

struct sc_loop *sc_http_conn_loop(const struct sc_http_conn *c)
{
	return c->worker->loop;
}

void sc_http_conn_exempt(struct sc_http_conn *c)
{
	struct sc_http_server *s = c->worker->server;

	sc_peers_leave(&s->peers, c->address);
	s->over_limit -= c->over_limit;
	c->address = NULL;
	c->over_limit = false;
}

void sc_http_conn_reject(struct sc_http_conn *c)
{
	struct sc_http_server *s = c->worker->server;

	s->rejected++;
	c->exchange.close = true;
	sc_http_put(c, s->options.rejection);
	sc_http_finish(c);
}

/* Closing. */

static void leave_limits(struct sc_http_conn *c)
{
	struct sc_http_server *s = c->worker->server;

	sc_peers_leave(&s->peers, c->address);
	s->over_limit -= c->over_limit;
	s->counted--;
	c->counted = false;
}

static void report_if_empty(struct sc_http_worker *w)
{
	if (w->phase == SC_HTTP_SERVING || w->conn_count > 0)
		return;
	if (w->phase != SC_HTTP_EXITING)
		sc_wake_up(w->server->emptied);
	else if (w->loop != w->server->loop)
		sc_loop_stop(w->loop);
}

static void destroy(struct sc_http_conn *c)
{
	struct sc_http_worker *w = c->worker;

	sc_watch_free(c->watch);
	c->watch = NULL;
	if (c->opened)
		hooks_of(c)->closed(c);
	if (c->counted)
		leave_limits(c);
	else
		w->server->uncounted--;
	sc_http_conn_cancel_wake(c);
	sc_task_cancel(&c->task);
	sc_timer_free(c->timer);
	sc_tls_free(c->tls);
	sc_close(&c->fd);
	sc_bytes_done(&c->in);
	sc_bytes_done(&c->head);
	sc_bytes_done(&c->out);
	sc_bytes_done(&c->encrypted);
	TAILQ_REMOVE(&w->conns, c, link);
	free(c);
	w->conn_count--;
	/* The allocator keeps freed memory that lies below a block in use. */
	if (w->peak_count > TRIM_FROM_CONNS && w->conn_count < w->peak_count / 8) {
		w->peak_count = w->conn_count;
		(void)malloc_trim(0);
	}
	report_if_empty(w);
}

static void linger(struct sc_http_conn *c)
{
	struct sc_http_server *s = c->worker->server;

	if (c->counted && s->uncounted < s->options.uncounted_max) {
		s->uncounted++;
		leave_limits(c);
	}
	sc_tls_end(c->tls);
	sc_timer_start(c->timer, LINGER_MS);
	sc_http_conn_enter(c, SC_HTTP_LINGERING);
	if (shutdown(c->fd, SHUT_WR) < 0)
		sc_http_conn_abort(c);
}

/* Turns. */

static void send_response(struct sc_http_conn *c)
{
	/* The peer may not read before it has sent everything. */
	if (c->exchange.close)
		(void)sc_http_conn_discard(c);
	if (!sc_http_conn_flush(c))
		return;
	if (hooks_of(c)->sent)
		hooks_of(c)->sent(c);
	sc_bytes_done(&c->head);
	if (c->exchange.close) {
		linger(c);
		return;
	}
	c->exchange = (struct sc_http_exchange){ 0 };
	sc_timer_start(c->timer, c->worker->server->options.keep_alive_ms);
	sc_http_conn_enter(c, SC_HTTP_HEAD);
}

/* True if the state has changed. */
static bool step(struct sc_http_conn *c)
{
	enum sc_http_state before = c->state;

	switch (before) {
	case SC_HTTP_HEAD:
		sc_http_receive_head(c);
		if (c->worker->phase != SC_HTTP_SERVING && c->state == before && c->in.len == 0) {
			sc_tls_end(c->tls);
			sc_http_conn_abort(c);
		}
		break;
	case SC_HTTP_BODY:
		sc_http_receive_body(c);
		break;
	case SC_HTTP_ACTIVE:
		hooks_of(c)->run(c);
		break;
	case SC_HTTP_FINISHING:
		send_response(c);
		break;
	case SC_HTTP_LINGERING:
		if (!sc_http_conn_discard(c))
			sc_http_conn_abort(c);
		break;
	case SC_HTTP_ABORTED:
		break;
	}
	return c->state != before;
}

static void turn(void *arg)
{
	struct sc_http_conn *c = arg;
	int steps = 0;

	c->in_turn = true;
	c->turn_bytes = 0;
	while (steps < TURN_STEPS && !c->suspended && step(c))
		steps++;
	c->in_turn = c->hangup = false;
	if (c->state == SC_HTTP_ABORTED && !c->suspended) {
		destroy(c);
		return;
	}
	if (steps == TURN_STEPS)
		sc_http_conn_schedule(c);
	if (c->in.data && c->in.len == 0)
		sc_bytes_done(&c->in);
	if (c->opened && hooks_of(c)->after_turn)
		hooks_of(c)->after_turn(c);
}

static void on_socket(void *arg, int events)
{
	struct sc_http_conn *c = arg;

	if (c->state == SC_HTTP_ABORTED)
		return;
	c->readable |= (events & SC_READABLE) != 0;
	c->writable |= (events & SC_WRITABLE) != 0;
	c->input_ends |= (events & SC_ENDS) != 0;
	c->hangup |= (events & SC_HANGUP) != 0;
	sc_http_conn_schedule(c);
}

static void on_timer(void *arg)
{
	struct sc_http_conn *c = arg;

	if (c->state < SC_HTTP_LINGERING)
		hooks_of(c)->expired(c);
	else
		sc_http_conn_abort(c);
	sc_http_conn_schedule(c);
}

/* New connections and wake-ups. */

static void attach(struct sc_http_conn *c)
{
	struct sc_http_worker *w = c->worker;
	const struct sc_http_options *o = &w->server->options;

	if (w->new_count-- == SC_HTTP_TURN_ACCEPTS)
		sc_wake_up(w->server->caught_up);
	TAILQ_INSERT_HEAD(&w->conns, c, link);
	if (w->conn_count > w->peak_count)
		w->peak_count = w->conn_count;
	c->task = (struct sc_task){ .run = turn, .arg = c };
	c->exchange.close = o->keep_alive_ms == 0;
	sc_bytes_init(&c->in, SIZE_MAX / 2);
	sc_bytes_init(&c->head, o->head_max_bytes);
	sc_bytes_init(&c->out, SIZE_MAX / 2);
	if (w->phase >= SC_HTTP_ABORTING ||
	    sc_timer_new(w->loop, on_timer, c, &c->timer, NULL) < 0 ||
	    sc_watch_new(w->loop, c->fd, SC_READABLE | SC_WRITABLE | SC_EDGE, on_socket, c,
			 &c->watch, NULL) < 0) {
		w->server->accept_failures++;
		sc_http_conn_abort(c);
	} else if (!c->counted) { /* rejected */
		linger(c);
	} else {
		sc_timer_start(c->timer, o->head_ms);
		c->opened = true;
		o->hooks->open(o->arg, c, (unsigned)(w - w->server->workers));
	}
}

void sc_http_worker_adopt(struct sc_http_worker *w, struct sc_http_conn *c)
{
	c->worker = w;
	w->conn_count++;
	w->new_count++;
	if (w->has_thread)
		sc_http_conn_wake(c);
	else
		attach(c);
}

void sc_http_conn_wake(struct sc_http_conn *c)
{
	struct sc_http_worker *w = c->worker;
	bool first;

	w->wakers++;
	pthread_mutex_lock(&w->lock);
	first = TAILQ_EMPTY(&w->woken);
	TAILQ_INSERT_TAIL(&w->woken, c, wake_link);
	c->wake_queued = true;
	pthread_mutex_unlock(&w->lock);
	if (first)
		sc_wake_up(w->wake);
	w->wakers--;
}

void sc_http_conn_cancel_wake(struct sc_http_conn *c)
{
	pthread_mutex_lock(&c->worker->lock);
	if (c->wake_queued)
		TAILQ_REMOVE(&c->worker->woken, c, wake_link);
	c->wake_queued = c->woken = false;
	pthread_mutex_unlock(&c->worker->lock);
}

void sc_http_conn_suspend(struct sc_http_conn *c)
{
	sc_timer_stop(c->timer);
	c->suspended = true;
}

static void follow_phase(struct sc_http_worker *w)
{
	w->phase = w->server->phase;
	for (struct sc_http_conn *c = TAILQ_FIRST(&w->conns); c; c = TAILQ_NEXT(c, link)) {
		if (w->phase >= SC_HTTP_ABORTING)
			sc_http_conn_abort(c);
		sc_http_conn_schedule(c);
	}
	report_if_empty(w);
}

static void on_wake(void *arg)
{
	struct sc_http_worker *w = arg;
	struct sc_http_conn *c;

	w->probed = false;
	pthread_mutex_lock(&w->lock);
	c = TAILQ_FIRST(&w->woken);
	TAILQ_INIT(&w->woken);
	pthread_mutex_unlock(&w->lock);
	for (; c; c = TAILQ_NEXT(c, wake_link)) {
		c->wake_queued = c->suspended = false;
		if (c->task.run) {
			c->woken = true;
			sc_http_conn_schedule(c);
		} else {
			attach(c);
		}
	}
	if (w->phase != w->server->phase)
		follow_phase(w);
}

/* The worker. */

static void *run_thread(void *arg)
{
	struct sc_http_worker *w = arg;

	pthread_setname_np(pthread_self(), "sc-http");
	/* Other threads may still use its connections, so it must outlast them. */
	while (w->phase != SC_HTTP_EXITING || w->conn_count > 0)
		(void)sc_loop_run(w->loop, NULL);
	return NULL;
}

int sc_http_worker_start(struct sc_http_worker *w, struct sc_http_server *s, struct sc_err *err)
{
	int rc = 0;

	w->server = s;
	w->loop = s->loop;
	TAILQ_INIT(&w->conns);
	TAILQ_INIT(&w->woken);
	pthread_mutex_init(&w->lock, NULL);
	w->input = sc_malloc(SC_HTTP_READ_BYTES);
	if (!w->input)
		return sc_err_nomem(err, "cannot start the server");
	if (s->options.threads)
		rc = sc_loop_new(&w->loop, err);
	if (rc == 0)
		rc = sc_wake_new(w->loop, on_wake, w, &w->wake, err);
	if (rc < 0 || !s->options.threads)
		return rc;
	rc = sc_thread_start(&w->thread, run_thread, w);
	w->has_thread = rc == 0;
	return rc ? sc_err_sys(err, SC_E_NOMEM, rc, "cannot start a thread") : 0;
}

void sc_http_worker_stop(struct sc_http_worker *w)
{
	if (w->has_thread) {
		sc_wake_up(w->wake);
		pthread_join(w->thread, NULL);
	}
	follow_phase(w);
	for (struct sc_http_conn *c = TAILQ_FIRST(&w->conns), *next; c; c = next) {
		next = TAILQ_NEXT(c, link);
		destroy(c);
	}
	/* A connection can be handled and closed before the call that woke it has returned. */
	while (w->wakers > 0)
		sched_yield();
	sc_wake_free(w->wake);
	if (w->loop != w->server->loop)
		sc_loop_free(w->loop);
	pthread_mutex_destroy(&w->lock);
	free(w->input);
}
