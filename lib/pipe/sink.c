/* pipe/sink.c: the consumer's side of a subscription: which lines are finished. */
#include "pipe/sink.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "base/file.h"
#include "base/sync.h"
#include "net/loop/input.h"
#include "pipe/exec.h"
#include "pipe/output.h"

#define ACK_LINE_MAX 32

struct sc_sink {
	struct sc_sink_options o;
	struct sc_output *output; /* NULL with exec */
	struct sc_watch *out_watch;
	struct sc_exec *exec;  /* NULL without */
	struct sc_input *acks; /* NULL without ack_fd */
	uint64_t acked;
	uint64_t last_put;  /* highest offset put */
	struct stat synced; /* the output of exec, when it was last synced */
	bool has_synced;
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

/* The cursor moves before the next command starts. */
static void on_exec_ended(void *arg, const struct sc_err *failure)
{
	struct sc_sink *s = arg;
	struct sc_err err;

	if (failure) {
		fail(s, failure);
		return;
	}
	if (s->o.moved && s->o.ack_fd < 0)
		s->o.moved(s->o.arg);
	if (sc_exec_flush(s->exec, &err) < 0)
		fail(s, &err);
	else
		tell_room(s);
}

static int take_ack(struct sc_sink *s, const struct sc_input_line *ack, struct sc_err *err)
{
	static const char advice[] = "write the decimal offset of a finished row, one per line";
	struct sc_span line = ack->text;
	uint64_t offset;

	if (ack->too_long) {
		sc_err_set(err, SC_E_DATA, "cannot accept an acknowledgement",
			   "the line is too long");
		return sc_err_next(err, advice);
	}
	if (line.len > 0 && line.data[line.len - 1] == '\r')
		line.len--;
	if (line.len == 0 || ack->unterminated)
		return 0;
	if (!sc_u64_parse(line, &offset)) {
		sc_err_set(err, SC_E_DATA, "cannot accept an acknowledgement",
			   "'%.*s' is not an offset", (int)line.len, line.data);
		return sc_err_next(err, advice);
	}
	if (offset > s->last_put) {
		sc_err_set(err, SC_E_DATA, "cannot accept an acknowledgement",
			   "offset %llu was not delivered, the last one is %llu",
			   (unsigned long long)offset, (unsigned long long)s->last_put);
		return sc_err_next(err, "acknowledge the first element of lines that arrived");
	}
	if (offset > s->acked)
		s->acked = offset;
	return 0;
}

/* End of file (no CAUSE) counts as if the reader of the output had left. */
static void on_acks_lost(void *arg, const struct sc_err *cause)
{
	struct sc_err err;

	sc_err_sys(&err, SC_E_IO, cause ? cause->errnum : EPIPE, "cannot read acknowledgements");
	fail(arg, &err);
}

static void on_acks(void *arg)
{
	struct sc_sink *s = arg;
	uint64_t before = s->acked;
	struct sc_input_line line;
	struct sc_err err;

	while (sc_input_next(s->acks, &line))
		if (take_ack(s, &line, &err) < 0) {
			sc_input_pause(s->acks);
			fail(s, &err);
			return;
		}
	if (sc_input_ended(s->acks))
		on_acks_lost(s, NULL);
	else if (s->acked > before && s->o.moved)
		s->o.moved(s->o.arg);
}

int sc_sink_new(struct sc_loop *loop, const struct sc_sink_options *options,
		struct sc_sink **ret_sink, struct sc_err *err)
{
	static const struct sc_input_hooks acks = { on_acks, on_acks_lost };
	struct sc_sink *s = sc_calloc(1, sizeof(*s));
	int rc = 0;

	if (!s)
		return sc_err_nomem(err, "cannot set up delivery");
	s->o = *options;
	if (options->exec.command) {
		rc = sc_exec_new(loop, &options->exec, options->events, on_exec_ended, s, &s->exec,
				 err);
	} else {
		rc = sc_output_open(options->fd, options->name, &s->output, err);
		/* a file or /dev/null cannot be polled, and never waits */
		if (rc == 0 && sc_output_polls(s->output))
			rc = sc_watch_new(loop, sc_output_fd(s->output), 0, on_output, s,
					  &s->out_watch, err);
	}
	if (rc == 0 && options->ack_fd >= 0)
		rc = sc_input_open(loop, options->ack_fd, ACK_LINE_MAX, &acks, s, &s->acks, err);
	if (s->acks)
		rc = sc_input_resume(s->acks, err);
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
	sc_input_close(s->acks);
	sc_watch_free(s->out_watch);
	sc_exec_free(s->exec);
	sc_output_close(s->output);
	free(s);
}

struct sc_bytes *sc_sink_buffer(struct sc_sink *s)
{
	return s->output && !s->has_failed ? sc_output_buffer(s->output) : NULL;
}

void sc_sink_commit(struct sc_sink *s, bool has_lines, uint64_t offset)
{
	if (s->output)
		sc_output_mark(s->output, offset);
	if (has_lines && offset > s->last_put)
		s->last_put = offset;
	if (sc_sink_full(s))
		s->was_full = true;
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
		sc_sink_commit(s, line.len > 0, offset);
	return rc;
}

int sc_sink_put_run(struct sc_sink *s, const struct sc_run *run, struct sc_err *err)
{
	int rc = sc_output_put_run(s->output, run, err);

	if (rc == 0)
		sc_sink_commit(s, true, run->last);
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
	rc = s->exec ? sc_exec_flush(s->exec, err) : flush_output(s, err);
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

	if (s->o.ack_fd >= 0) /* an acknowledgement says more than a line that was taken */
		return s->acked;
	return done;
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
	return s->o.ack_fd < 0 || s->acked >= s->last_put;
}

/* The command inherits our output, so what it prints to a file is its work on the rows. */
static int settle_exec(struct sc_sink *s, struct sc_err *err)
{
	struct stat st;

	if (fstat(s->o.fd, &st) < 0 || !S_ISREG(st.st_mode) || !st.st_size ||
	    sc_stat_same(&st, &s->synced))
		return 0;
	s->synced = st;
	if (sc_sync_output(s->o.fd, &s->has_synced) == 0)
		return 0;
	sc_err_sys(err, SC_E_IO, errno, "cannot write to");
	return sc_err_on(err, "output", s->o.name);
}

static int settle(struct sc_sink *s, struct sc_err *err)
{
	return s->exec ? settle_exec(s, err) : sc_output_settle(s->output, err);
}

int sc_sink_settle(struct sc_sink *s, struct sc_err *err)
{
	if (!s->unsynced.code && settle(s, &s->unsynced) == 0)
		return 0;
	if (err)
		*err = s->unsynced;
	return s->unsynced.code;
}
