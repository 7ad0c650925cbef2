/* capture/capture.c: one feed, held on to, as lines. */
#include "capture/capture.h"

#include <errno.h>

#include "base/file.h"
#include "pipe/output.h"
#include "pipe/pipe.h"

/* While closing, the feed is read without backpressure. This much more than the read-ahead may
 * wait for a slow reader: enough for the socket buffers at both ends. */
#define CLOSING_BYTES_MAX (64u << 20)
#define SEND_FILE_MAX (16u << 20)

struct capture {
	struct sc_pipe pipe; /* first */
	const struct sc_capture_options *o;
	struct sc_mapper *mapper;
	struct sc_timer *stop_timer;
	struct sc_bytes sends; /* messages, each with a NUL */
	struct sc_bytes lines;
	uint64_t closing_bytes; /* of lines added to a full output while closing */
	bool broken;            /* no more messages can be turned into lines */
	struct sc_capture_result result;
};

static bool count_reached(const struct capture *c)
{
	return c->o->count && c->result.messages >= c->o->count;
}

/* --until-idle measures the feed's silence, so it does not run while our reader holds us up. */
static void restart_quiet_timer(struct capture *c)
{
	sc_pipe_watch(&c->pipe, !sc_client_paused(c->pipe.client));
}

static void on_room(void *arg)
{
	struct capture *c = arg;

	sc_client_resume(c->pipe.client);
	restart_quiet_timer(c);
}

static void on_skipped(void *arg, struct sc_span message, const struct sc_err *err)
{
	struct capture *c = arg;

	sc_events_skipped(c->pipe.events, message, err,
			  sc_mapper_skipped(c->mapper) + c->result.rejected);
}

static void on_ending(void *arg)
{
	struct capture *c = arg;

	if (!count_reached(c))
		sc_client_finish(c->pipe.client, 1000, "");
	sc_pipe_close(&c->pipe);
}

static void on_stop(void *arg)
{
	sc_pipe_end(arg);
}

static void on_opened(void *arg, const struct sc_client_opened *opened)
{
	struct capture *c = arg;
	struct sc_err err;

	sc_pipe_opened(&c->pipe, opened, NULL);
	for (struct sc_span rest = sc_bytes_span(&c->sends); rest.len;)
		if (sc_client_send(c->pipe.client, sc_span_split(&rest, '\0'), false, &err) < 0) {
			sc_pipe_give_up(&c->pipe, &err);
			return;
		}
	restart_quiet_timer(c);
}

static int queue_lines(struct capture *c, const struct sc_client_message *message,
		       struct sc_err *err)
{
	uint64_t lines;
	int rc;

	sc_bytes_clear(&c->lines);
	rc = sc_mapper_lines(c->mapper, message->payload, message->binary, message->received_us,
			     &c->lines, &lines, err);
	if (rc == 0)
		rc = sc_sink_put(c->pipe.sink, sc_span(c->lines.data, c->lines.len), 0, err);
	if (rc < 0)
		return rc;
	c->result.messages++;
	c->result.lines += lines;
	return 0;
}

static void on_message(void *arg, const struct sc_client_message *message)
{
	struct capture *c = arg;
	struct sc_err err;

	if (count_reached(c))
		return;
	if (!c->broken && queue_lines(c, message, &err) < 0) {
		c->broken = true;
		sc_pipe_give_up(&c->pipe, &err);
	}
	if (c->broken) {
		c->result.unprocessed++;
	} else if (count_reached(c)) {
		sc_pipe_end(&c->pipe);
	} else if (sc_sink_full(c->pipe.sink) && c->pipe.ending) {
		c->closing_bytes += c->lines.len;
		c->broken = c->closing_bytes > c->o->connection.ahead_max + CLOSING_BYTES_MAX;
	} else if (sc_sink_full(c->pipe.sink)) {
		sc_client_pause(c->pipe.client);
	}
	restart_quiet_timer(c);
}

static void on_batch(void *arg)
{
	struct capture *c = arg;

	if (sc_sink_push(c->pipe.sink) && sc_client_paused(c->pipe.client) &&
	    !sc_sink_full(c->pipe.sink))
		on_room(c);
}

static enum sc_client_next on_ended(void *arg, const struct sc_client_ended *ended)
{
	struct capture *c = arg;

	if (ended->was_open && !count_reached(c) &&
	    (ended->err->code == SC_E_PROTOCOL || ended->err->code == SC_E_NOMEM)) {
		c->result.rejected++;
		on_skipped(c, SC_SPAN(""), ended->err);
	}
	return sc_pipe_ended(&c->pipe, ended, SC_CLIENT_STANDARD, 0);
}

static void on_sink_failed(void *arg, const struct sc_err *err)
{
	sc_pipe_fail(arg, err);
}

static int add_send(struct capture *c, struct sc_span text, struct sc_err *err)
{
	if (SC_BYTES_JOIN(&c->sends, text, SC_SPAN("\0")) < 0)
		return sc_err_nomem(err, "cannot read what to send");
	return 0;
}

static int read_sends(struct capture *c, const char *path, struct sc_err *err)
{
	struct sc_bytes text;
	struct sc_span rest;
	int rc;

	sc_bytes_init(&text, SEND_FILE_MAX);
	rc = sc_read_file(strcmp(path, "-") ? path : "/dev/stdin", &text, err);
	rest = sc_span(text.data, text.len ? strnlen(text.data, text.len) : 0);
	while (rc == 0 && rest.len) {
		struct sc_span line = sc_span_split(&rest, '\n');

		line.len -= sc_span_ends(line, SC_SPAN("\r"));
		if (line.len)
			rc = add_send(c, line, err);
	}
	sc_bytes_done(&text);
	return rc;
}

static int collect_sends(struct capture *c, struct sc_err *err)
{
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < c->o->sends.count; i++)
		rc = add_send(c, sc_span_str(c->o->sends.items[i]), err);
	for (size_t i = 0; rc == 0 && i < c->o->send_files.count; i++)
		rc = read_sends(c, c->o->send_files.items[i], err);
	return rc;
}

static int set_up(struct capture *c, struct sc_err *err)
{
	static const struct sc_client_hooks hooks = {
		.opened = on_opened,
		.message = on_message,
		.batch = on_batch,
		.ended = on_ended,
	};
	struct sc_mapper_options rows = c->o->rows;
	struct sc_sink_options sink = {
		.fd = c->o->fd,
		.name = "standard output",
		.ack_fd = -1,
		.room = on_room,
		.failed = on_sink_failed,
		.arg = c,
	};
	int rc;

	rows.skipped = on_skipped;
	rows.warning = sc_pipe_warning;
	rows.arg = c;
	rc = sc_pipe_open(&c->pipe, &c->o->events, on_ending, err);
	c->pipe.idle_ms = c->o->quiet_ms;
	if (rc == 0)
		rc = sc_mapper_new(&rows, &c->mapper, err);
	if (rc == 0)
		rc = sc_sink_new(c->pipe.loop, &sink, &c->pipe.sink, err);
	if (rc == 0)
		rc = sc_timer_new(c->pipe.loop, on_stop, c, &c->stop_timer, err);
	if (rc == 0)
		rc = sc_pipe_connect(&c->pipe, &c->o->connection, &hooks, err);
	return rc;
}

/* Run the loop, count what was received and not printed, and decide the result. */
static int run(struct capture *c, struct sc_err *err)
{
	struct sc_output *output = sc_sink_output(c->pipe.sink);
	struct sc_capture_result *r = &c->result;
	struct sc_err why;
	int rc = sc_pipe_run(&c->pipe, &why);

	sc_output_end_line(output);
	r->unwritten = sc_output_unwritten(output);
	r->backlogged = sc_output_backlogged(output);
	r->skipped = sc_mapper_skipped(c->mapper);
	if (!count_reached(c))
		r->unprocessed += sc_client_undelivered(c->pipe.client);
	r->signo = c->pipe.signo;
	r->reader_left = rc == SC_E_IO && why.errnum == EPIPE;
	if (r->reader_left)
		return 0;
	if (rc < 0 && err)
		*err = why;
	return rc < 0 || r->signo ? rc : sc_client_check_reached(c->pipe.client, err);
}

int sc_capture_run(const struct sc_capture_options *options, struct sc_capture_result *ret_result,
		   struct sc_err *err)
{
	struct capture c = { .o = options };
	int rc;

	sc_bytes_init(&c.lines, SIZE_MAX / 4);
	sc_bytes_init(&c.sends, SIZE_MAX / 4);
	rc = collect_sends(&c, err);
	if (rc == 0)
		rc = set_up(&c, err);
	if (rc == 0 && options->for_ms >= 0)
		sc_timer_start(c.stop_timer, options->for_ms);
	if (rc == 0)
		rc = run(&c, err);
	sc_pipe_done(&c.pipe);
	sc_mapper_free(c.mapper);
	sc_bytes_done(&c.lines);
	sc_bytes_done(&c.sends);
	*ret_result = c.result;
	return rc;
}
