/* pipe/sink.c: the consumer's side of a subscription: which lines are finished. */
#include "pipe/sink.h"

#include <errno.h>
#include <stdlib.h>

#include "base/file.h"
#include "pipe/acks.h"
#include "pipe/cursor.h"
#include "pipe/exec.h"
#include "pipe/output.h"
#include "pipe/printed.h"

struct sc_sink {
	struct sc_sink_options o;
	struct sc_output *output; /* NULL with exec */
	struct sc_watch *out_watch;
	struct sc_exec *exec;      /* NULL without */
	struct sc_acks *acks;      /* NULL without ack_fd */
	struct sc_printed printed; /* by exec */
	uint64_t kept;             /* the last row that was finished before its lines were lost */
	bool was_full;
	bool has_failed;
	struct sc_err error;
	struct sc_err unsynced; /* a sync that succeeds after a failed one proves nothing */
};

static void fail(struct sc_sink *s, const struct sc_err *err)
{
	if (s->has_failed)
		return;
	s->has_failed = true;
	s->error = *err;
	sc_watch_free(s->out_watch); /* epoll would keep reporting a hang-up */
	s->out_watch = NULL;
	if (s->acks)
		sc_acks_end(s->acks);
	s->o.failed(s->o.arg, &s->error);
}

static void tell_room(struct sc_sink *s)
{
	if (!s->was_full || sc_sink_full(s))
		return;
	s->was_full = false;
	s->o.room(s->o.arg);
}

static int flush_output(struct sc_sink *s, struct sc_err *err)
{
	int rc = sc_output_flush(s->output, err);

	if (rc >= 0 && s->out_watch)
		sc_watch_set(s->out_watch, rc == 0 ? SC_WRITABLE : 0);
	return rc < 0 ? rc : 0;
}

static void on_output(void *arg, int events)
{
	struct sc_sink *s = arg;
	struct sc_err err;

	if (events & SC_HANGUP) { /* noticed also when no line is due */
		sc_err_sys(&err, SC_E_IO, EPIPE, "cannot write to");
		sc_err_on(&err, "output", s->o.name);
		fail(s, &err);
		return;
	}
	if (flush_output(s, &err) < 0) {
		fail(s, &err);
		return;
	}
	if (s->o.drained && sc_output_empty(s->output))
		s->o.drained(s->o.arg);
	tell_room(s);
}

static int flush_exec(struct sc_sink *s, struct sc_err *err)
{
	if (sc_exec_is_due(s->exec) && !s->printed.is_lost) {
		s->kept = sc_exec_done(s->exec);
		sc_printed_begin(&s->printed);
	}
	return sc_exec_flush(s->exec, err);
}

/* A job that began at an explicit offset may have no cursor file yet. */
static uint64_t restart_offset(const struct sc_sink *s)
{
	uint64_t saved;

	return s->o.exec.cursor && sc_cursor_value(s->o.exec.cursor, &saved)
		       ? saved + 1
		       : sc_exec_run_offset(s->exec);
}

/* The cursor moves before the next command starts. */
static void on_exec_ended(void *arg, const struct sc_err *failure)
{
	struct sc_sink *s = arg;
	struct sc_err err;

	sc_printed_check(&s->printed, restart_offset(s));
	if (failure) {
		fail(s, failure);
		return;
	}
	if (s->o.moved)
		s->o.moved(s->o.arg);
	if (flush_exec(s, &err) < 0)
		fail(s, &err);
	else
		tell_room(s);
}

static void on_acks(void *arg, const struct sc_err *failure)
{
	struct sc_sink *s = arg;

	if (failure)
		fail(s, failure);
	else if (s->o.moved)
		s->o.moved(s->o.arg);
}

int sc_sink_new(struct sc_loop *loop, const struct sc_sink_options *options,
		struct sc_sink **ret_sink, struct sc_err *err)
{
	struct sc_sink *s = sc_calloc(1, sizeof(*s));
	int rc = 0;

	if (!s)
		return sc_err_nomem(err, "cannot set up delivery");
	s->o = *options;
	if (options->exec.command) {
		sc_printed_init(&s->printed, options->fd, options->name, options->exec.cursor);
		rc = sc_exec_new(loop, &options->exec, options->events, on_exec_ended, s, &s->exec,
				 err);
	} else {
		rc = sc_output_open(options->fd, options->name, &s->output, err);
		/* a file or /dev/null cannot be polled, and never waits */
		if (rc == 0 && sc_output_polls(s->output))
			rc = sc_watch_new(loop, sc_output_fd(s->output), 0, on_output, s,
					  &s->out_watch, err);
		if (rc == 0 && options->ack_fd >= 0)
			rc = sc_acks_new(loop, options->ack_fd, s->output, on_acks, s, &s->acks,
					 err);
	}
	if (rc < 0) {
		sc_sink_free(s);
		return rc;
	}
	*ret_sink = s;
	return 0;
}

void sc_sink_free(struct sc_sink *s)
{
	if (!s)
		return;
	sc_acks_free(s->acks);
	sc_watch_free(s->out_watch);
	sc_exec_free(s->exec);
	sc_output_close(s->output);
	free(s);
}

struct sc_bytes *sc_sink_buffer(struct sc_sink *s)
{
	return s->output && !s->has_failed ? sc_output_buffer(s->output) : NULL;
}

void sc_sink_commit(struct sc_sink *s, uint64_t lines, uint64_t offset)
{
	if (s->output)
		sc_output_mark(s->output, offset);
	if (s->acks)
		sc_acks_expect(s->acks, offset, lines);
	if (sc_sink_full(s))
		s->was_full = true;
}

static uint64_t count_lines(struct sc_span text)
{
	uint64_t lines = 0;

	for (; text.len; lines++)
		sc_span_split(&text, '\n');
	return lines;
}

int sc_sink_put(struct sc_sink *s, struct sc_span line, uint64_t offset, struct sc_err *err)
{
	int rc;

	if (s->has_failed) {
		if (err)
			*err = s->error;
		return s->error.code;
	}
	rc = s->exec ? sc_exec_put(s->exec, line, offset, err)
		     : sc_output_put(s->output, line, 0, err);
	if (rc == 0)
		sc_sink_commit(s, s->acks ? count_lines(line) : 0, offset);
	return rc;
}

int sc_sink_put_outage(struct sc_sink *s, struct sc_span line, struct sc_err *err)
{
	int rc = s->exec ? sc_exec_put_outage(s->exec, line, err)
			 : sc_output_put(s->output, line, 0, err);

	sc_sink_commit(s, 0, 0);
	return rc;
}

int sc_sink_put_run(struct sc_sink *s, const struct sc_run *run, struct sc_err *err)
{
	int rc = sc_output_put_run(s->output, run, err);

	if (rc == 0)
		sc_sink_commit(s, 1, run->last);
	return rc;
}

int sc_sink_flush(struct sc_sink *s, struct sc_err *err)
{
	int rc;

	if (s->has_failed) {
		if (err)
			*err = s->error;
		return s->error.code;
	}
	rc = s->exec ? flush_exec(s, err) : flush_output(s, err);
	if (rc == 0 && s->was_full && !sc_sink_full(s))
		s->was_full = false; /* the caller sees for itself that there is room */
	return rc;
}

bool sc_sink_push(struct sc_sink *s)
{
	struct sc_err err;

	if (!s || sc_sink_flush(s, &err) == 0)
		return true;
	fail(s, &err);
	return false;
}

bool sc_sink_full(const struct sc_sink *s)
{
	return s->exec ? sc_exec_full(s->exec) : sc_output_full(s->output);
}

struct sc_output *sc_sink_output(struct sc_sink *s)
{
	return s->output;
}

struct sc_exec *sc_sink_exec(struct sc_sink *s)
{
	return s->exec;
}

uint64_t sc_sink_done(struct sc_sink *s)
{
	uint64_t done = s->exec ? sc_exec_done(s->exec) : sc_output_taken(s->output);

	if (s->acks) /* an acknowledgement says more than a line that was taken */
		return sc_acks_done(s->acks);
	return s->printed.is_lost ? s->kept : done;
}

bool sc_sink_has_lost(const struct sc_sink *s)
{
	return s->exec ? s->printed.is_lost : !s->acks && sc_output_has_lost(s->output);
}

uint64_t sc_sink_undelivered(const struct sc_sink *s)
{
	return s->exec ? sc_exec_pending(s->exec) : sc_output_unwritten(s->output);
}

void sc_sink_finish(struct sc_sink *s)
{
	if (s->output)
		sc_output_finish(s->output);
}

bool sc_sink_idle(struct sc_sink *s)
{
	if (s->exec ? !sc_exec_idle(s->exec) : !sc_output_all_taken(s->output))
		return false;
	return !s->acks || sc_acks_idle(s->acks);
}

static int settle(struct sc_sink *s, struct sc_err *err)
{
	return s->exec ? sc_printed_sync(&s->printed, err) : sc_output_settle(s->output, err);
}

int sc_sink_settle(struct sc_sink *s, struct sc_err *err)
{
	if (!s->unsynced.code && settle(s, &s->unsynced) == 0)
		return 0;
	if (err)
		*err = s->unsynced;
	return s->unsynced.code;
}
