/* capture/capture.c: one feed, held on to, as lines. */
#include "capture/capture.h"

#include <errno.h>
#include <limits.h>
#include <signal.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/peer.h"
#include "capture/capture_internal.h"
#include "cli/notify.h"
#include "pipe/output.h"

/* While closing, the feed is read without backpressure. This much more than the read-ahead may
 * wait for a slow reader: enough for the socket buffers at both ends. */
#define CLOSING_BYTES_MAX (64u << 20)
#define RECEIPTS_MS 5000 /* that an ending capture waits to send --reply-stored */
#define REFUSED_RETRY_MS 600000
#define FIRST_ROW_MS 10000 /* from the first connection to the notice that no row has come */

static bool count_reached(const struct sc_capture *c)
{
	return c->o->count && c->result.messages >= c->o->count;
}

/* The log to resume from, or NULL. */
static const char *resume_log(const struct sc_capture *c)
{
	return c->o->resume.log || !c->o->resume.program ? c->o->resume.log : c->o->store.path;
}

/* Of a local log. A store keeps the interval itself. */
static int64_t commit_interval_ms(const struct sc_capture *c)
{
	return c->o->store.path && !c->o->store.store ? c->o->store.commit_interval_ms : 0;
}

/* Of the current message. One that came with the handshake must not fall into the preceding outage. */
static int64_t arrival_us(const struct sc_capture *c)
{
	return MAX(c->message.received_us, c->listening.opened_us);
}

/* The idle timers measure the feed's silence, so they do not run while our reader holds us up. */
static void restart_row_timer(struct sc_capture *c)
{
	if (c->o->idle_rows && c->o->connection.silence_ms > 0)
		sc_timer_start(c->row_timer, c->o->connection.silence_ms);
}

static void restart_idle_timers(struct sc_capture *c)
{
	sc_pipe_watch(&c->pipe, !sc_client_paused(c->pipe.client));
	restart_row_timer(c);
}

/* Without a close frame, which some feeds take as the end of a resumable session. */
static void drop_connection(struct sc_capture *c, enum sc_outcome least, const struct sc_err *cause)
{
	if (!sc_client_is_open(c->pipe.client))
		return;
	sc_client_credit(c->pipe.client, MAX(least, sc_client_outcome(c->pipe.client)));
	sc_client_abort(c->pipe.client, cause);
}

static void on_no_rows(void *arg)
{
	struct sc_capture *c = arg;
	struct sc_err cause;

	if (sc_client_paused(c->pipe.client))
		return;
	sc_err_set(&cause, SC_E_UNAVAILABLE, SC_CAPTURE_DROPPED,
		   "no row was printed within --idle");
	drop_connection(c, SC_OUTCOME_BRIEF, &cause);
}

/* Explains, once, why a connected capture has no output. Skipped messages have their own report. */
static void notice_no_rows(void *arg)
{
	struct sc_capture *c = arg;
	const struct sc_capture_result *r = &c->result;

	if (!c->o->events.say || c->noticed_no_rows || !c->monitor.connections || r->lines ||
	    c->resume.dropped || r->undecoded || r->rejected || sc_mapper_skipped(c->mapper))
		return;
	c->noticed_no_rows = true;
	if (r->messages)
		c->o->events.say(SC_NOTICE, "\"event\":\"no_rows\"",
				 "%llu message%s arrived, but no row was produced; run without "
				 "--map to see what the feed sends",
				 (unsigned long long)r->messages, r->messages == 1 ? "" : "s");
	else
		c->o->events.say(SC_NOTICE, "\"event\":\"no_messages\"",
				 "connected, but no message has arrived; if the feed needs a "
				 "subscription request, check %s",
				 sc_capture_is_http(c) ? "the URL and --data" : "--send");
}

static void on_room(void *arg)
{
	struct sc_capture *c = arg;

	c->excess_bytes = 0;
	sc_client_resume(c->pipe.client);
	restart_idle_timers(c);
}

/* The commit interval is kept here, so that the writer's thread wakes once for each commit. */
static void push_lines(void *arg)
{
	struct sc_capture *c = arg;

	if (!c->pipe.sink)
		return;
	if (commit_interval_ms(c) && !sc_output_empty(sc_sink_output(c->pipe.sink)))
		sc_timer_start(c->commit_timer, commit_interval_ms(c));
	if (sc_sink_push(c->pipe.sink) && sc_client_paused(c->pipe.client) &&
	    !sc_sink_full(c->pipe.sink))
		on_room(c);
}

static void report_skipped(struct sc_capture *c, struct sc_span message, const struct sc_err *err)
{
	sc_feed_listening_reach(c, SC_OUTCOME_DELIVERED);
	sc_events_skipped(c->pipe.events, message, err,
			  sc_mapper_skipped(c->mapper) + c->result.undecoded + c->result.rejected);
}

/* SHOWN is for the report; the current message is kept. */
static void on_skipped(void *arg, struct sc_span shown, const struct sc_err *err)
{
	struct sc_capture *c = arg;
	const struct sc_client_message *m = &c->message;
	bool is_text = !m->binary || (c->o->rows.binary == SC_BINARY_TEXT && !c->decoder);

	report_skipped(c, shown, err);
	if (c->writer)
		sc_feed_mark(c, sc_mark_unmapped(&c->marks, arrival_us(c), err->reason, m->payload,
						 !is_text));
}

static void close_connection(struct sc_capture *c)
{
	/* Some feeds discard a resumable session after a normal close. */
	uint16_t code = resume_log(c) ? 4000 : 1000;

	c->receipts.awaited = false;
	c->excess_bytes = 0;
	sc_feed_listening_stop(c);
	if (count_reached(c))
		sc_client_close(c->pipe.client, code, "");
	else
		sc_client_finish(c->pipe.client, code, "");
	sc_pipe_close(&c->pipe);
}

static void on_ending(void *arg)
{
	struct sc_capture *c = arg;

	if (sc_timer_runs(c->commit_timer))
		sc_timer_start(c->commit_timer, 0);
	c->receipts.awaited = c->receipts.waiting.len && !c->pipe.err.code &&
			      sc_client_is_open(c->pipe.client);
	if (c->receipts.awaited)
		sc_timer_start(c->stop_timer, RECEIPTS_MS);
	else
		close_connection(c);
}

static void on_stop(void *arg)
{
	struct sc_capture *c = arg;

	if (c->receipts.awaited)
		close_connection(c);
	else
		sc_pipe_end(&c->pipe);
}

static void on_stored(void *arg)
{
	struct sc_capture *c = arg;

	sc_feed_receipts_send(c);
	if (c->receipts.awaited && !c->receipts.waiting.len)
		close_connection(c);
}

/* An event stream's retry field, limited by --retry-wait. */
static int64_t server_wait_ms(const struct sc_capture *c)
{
	int64_t ceiling_ms = c->o->connection.retry.ceiling_ms;

	if (!c->stream.sse.retry_ms)
		return -1;
	return c->stream.sse.retry_ms < ceiling_ms ? c->stream.sse.retry_ms : ceiling_ms;
}

static void on_opened(void *arg, const struct sc_client_opened *opened)
{
	struct sc_capture *c = arg;
	struct sc_client_opened report = *opened;

	if (!c->negotiation.settled) /* any earlier response was no feed, so this is no reconnect */
		report.down_ms = -1;
	sc_pipe_opened(&c->pipe, &report, NULL);
	sc_feed_listening_opened(c);
	if (!c->monitor.connections++)
		sc_timer_start(c->first_row_timer, FIRST_ROW_MS);
	sc_err_clear(&c->rules.reconnect);
	sc_feed_negotiate_opened(c, opened->format);
	sc_feed_stream_opened(c, opened);
	sc_client_hold_off(c->pipe.client, server_wait_ms(c));
	sc_resume_expect_replay(&c->resume);
	if (c->o->resume.program && c->result.lines && !c->resume.rows)
		sc_pipe_warning(c, "--resume has found no cursor in any printed row, so there may "
				   "be a gap; check that --map keeps the value");
	if (c->o->resume.program && !c->negotiation.settled && !sc_feed_source_sends_cursor(c))
		sc_pipe_warning(
			c, "--resume cannot send its cursor, so each reconnect may leave a gap; "
			   "put {cursor} in the URL, a header, a message or --data");
	sc_feed_sender_opened(c);
	if (c->o->idle_rows && opened->number > 1)
		restart_row_timer(c);
	else
		restart_idle_timers(c);
}

/* The marks of a message come before its rows, so that no commit has the rows without them. */
static int queue_lines(struct sc_capture *c, const struct sc_client_message *message,
		       bool has_rules, struct sc_err *err)
{
	uint64_t mapped, tracked = c->resume.rows;
	int rc = sc_mapper_lines(c->mapper, message->payload, message->binary, message->received_us,
				 &c->lines, &mapped, err);

	c->line_count = mapped;
	if (rc == 0)
		rc = sc_resume_filter(&c->resume, &c->lines, &c->line_count, err);
	if (rc < 0)
		return rc;
	c->replayed = mapped && !c->line_count;
	if (mapped)
		sc_feed_listening_reach(c, c->resume.rows > tracked ? SC_OUTCOME_PROGRESSED
								    : SC_OUTCOME_DELIVERED);
	if (has_rules)
		sc_feed_rules_run(c, message->payload, true);
	sc_feed_sequence_cover(c);
	if (c->writer && c->line_count)
		sc_feed_mark(c, sc_resume_mark(&c->resume, c->line_count, &c->marks));
	if (commit_interval_ms(c) && c->line_count)
		sc_feed_mark(c, sc_mark_arrival(&c->marks, arrival_us(c)));
	rc = sc_sink_put(c->pipe.sink, sc_span(c->lines.data, c->lines.len), 0, err);
	if (rc < 0)
		return rc;
	if (c->line_count)
		sc_feed_listening_queued(c, arrival_us(c));
	c->result.messages += !c->replayed;
	c->result.lines += c->line_count;
	c->active |= c->line_count > 0;
	if (c->line_count)
		c->monitor.row_us = message->received_us;
	return 0;
}

static int process(struct sc_capture *c, struct sc_client_message *message, struct sc_err *err)
{
	bool has_rules;
	int rc;

	sc_bytes_clear(&c->lines);
	if (c->decoder && message->binary) {
		rc = sc_decoder_run(c->decoder, message->payload, &message->payload, err);
		if (rc == SC_E_DATA && !c->o->rows.raw) {
			c->result.messages++;
			c->result.undecoded++;
			on_skipped(c, SC_SPAN(""), err);
			return 0;
		}
		if (rc < 0 && rc != SC_E_DATA)
			return rc;
		message->binary = rc < 0;
	}
	has_rules = c->rules.count && (!message->binary || c->o->rows.binary == SC_BINARY_TEXT);
	rc = queue_lines(c, message, has_rules, err);
	if (c->sequence.stop.code && !c->pipe.ending)
		sc_pipe_give_up(&c->pipe, &c->sequence.stop);
	if (rc == 0 && has_rules)
		sc_feed_rules_run(c, message->payload, false);
	return rc;
}

/* The output is full. Rules must keep seeing messages, so with them the read-ahead holds rows. */
static void apply_backpressure(struct sc_capture *c)
{
	uint64_t ahead_max = c->o->connection.ahead_max;

	c->excess_bytes += c->lines.len;
	if (c->pipe.ending) {
		c->broken = c->excess_bytes > ahead_max + CLOSING_BYTES_MAX;
	} else if (!c->rules.count || c->excess_bytes > ahead_max) {
		sc_client_pause(c->pipe.client);
		if (c->o->replies.count)
			sc_pipe_warning(
				c, "the output is blocked and --read-ahead is full, so replies are "
				   "delayed; speed up the reader or raise --read-ahead");
		c->active = true;
	}
}

static void take_message(struct sc_capture *c, const struct sc_client_message *message)
{
	struct sc_err err;

	if (count_reached(c))
		return;
	c->message = *message;
	c->monitor.message_us = message->received_us;
	c->active |= !c->o->idle_rows;
	if (!c->broken && process(c, &c->message, &err) < 0) {
		c->broken = true;
		sc_pipe_give_up(&c->pipe, &err);
	}
	if (c->broken)
		c->result.unprocessed++;
	else if (count_reached(c))
		sc_pipe_end(&c->pipe);
	else if (sc_sink_full(c->pipe.sink))
		apply_backpressure(c);
	else
		c->excess_bytes = 0;
}

static void reject(struct sc_capture *c, const struct sc_err *err)
{
	c->result.rejected++;
	report_skipped(c, SC_SPAN(""), err);
	sc_feed_outage(c, "gap", sc_wall_us(), SC_SPAN(""), sc_peer_strip(err).reason);
}

/* RC is the result of reading MESSAGE from an event stream. */
static void take_event(struct sc_capture *c, int rc, struct sc_span message,
		       const struct sc_err *err)
{
	if (rc > 0) {
		take_message(c, &(struct sc_client_message){ message, false, c->stream.piece_us });
	} else if (rc < 0) {
		c->stream.bad = true;
		reject(c, err);
		sc_client_abort(c->pipe.client, err);
	}
}

static void take_events(struct sc_capture *c, const struct sc_client_message *piece)
{
	struct sc_span rest = piece->payload, message = { 0 };

	while (rest.len && !c->stream.bad && !count_reached(c)) {
		struct sc_err err;
		int rc;

		if (!c->stream.held.len) /* a held line keeps the time of its own piece */
			c->stream.piece_us = piece->received_us;
		rc = sc_feed_stream_read(c, &rest, &message, &err);
		take_event(c, rc, message, &err);
	}
	sc_client_hold_off(c->pipe.client, server_wait_ms(c));
}

static void on_message(void *arg, const struct sc_client_message *message)
{
	struct sc_capture *c = arg;

	if (sc_capture_is_http(c))
		take_events(c, message);
	else
		take_message(c, message);
}

static void on_batch(void *arg)
{
	struct sc_capture *c = arg;

	if (c->active)
		restart_idle_timers(c);
	c->active = false;
	if (!sc_timer_runs(c->commit_timer) || c->pipe.ending || sc_sink_full(c->pipe.sink))
		push_lines(c);
	if (c->rules.reconnect.code) /* only now, so that the rest of the batch is printed */
		drop_connection(c, SC_OUTCOME_FAILED, &c->rules.reconnect);
}

static void take_held_line(void *arg)
{
	struct sc_capture *c = arg;
	struct sc_span message = { 0 };
	struct sc_err err;
	int rc = sc_feed_stream_release(c, &message, &err);

	take_event(c, rc, message, &err);
	if (rc > 0)
		on_batch(c);
}

static void take_last_line(struct sc_capture *c, struct sc_client_ended *ended)
{
	struct sc_span message = { 0 };
	struct sc_err err;
	int rc = sc_feed_stream_finish(c, ended, &message, &err);

	take_event(c, rc, message, &err);
	if (rc > 0)
		on_batch(c);
}

/* Ends the capture if the feed has asked not to be reconnected to, or no attempt can succeed. */
static void check_final(struct sc_capture *c, const struct sc_client_ended *ended)
{
	/* A complete response matches 1000, and also 1006, as it has no close frame. */
	const unsigned code = ended->complete && c->o->exit_on_close[1000] ? 1000
									   : ended->close_code;
	struct sc_err err = *ended->err;

	if (sc_capture_is_http(c) && ended->status == 204) {
		c->no_content = true;
		sc_pipe_end(&c->pipe);
	} else if (code < SC_CAPTURE_CLOSE_CODES && c->o->exit_on_close[code]) {
		c->result.exit_matched = true;
		c->result.exit_close_code = code;
		err.code = SC_E_PROTOCOL;
		sc_err_next(&err, "not reconnecting because of --exit-on-close");
		if (code != 1000)
			sc_pipe_note(&c->pipe, &err);
		sc_pipe_end(&c->pipe);
	} else if (err.errnum == EMFILE) { /* only a new process can get descriptors back */
		err.code = SC_E_UNAVAILABLE;
		sc_err_next(&err, "restart the capture; if this recurs, raise ulimit -n");
		sc_pipe_give_up(&c->pipe, &err);
	} else if (ended->complete && ended->wait_ms < 0 && !c->o->connection.retry.tries) {
		sc_err_next(&err, "to read one complete response, add --exit-on-close 1000");
		sc_err_field_int(&err, "tries", ended->failures);
		sc_pipe_note(&c->pipe, &err);
	} else if (c->monitor.connections && ended->wait_ms < 0 &&
		   !c->o->connection.retry.refused &&
		   (err.code == SC_E_NOAUTH || err.code == SC_E_NOLOG)) {
		sc_err_next(&err, "%s%sif the refusal is temporary, add --retry-refused",
			    ended->err->next, ended->err->next[0] ? "; " : "");
		sc_pipe_note(&c->pipe, &err);
	}
}

static void check_session(struct sc_capture *c, const struct sc_client_ended *ended)
{
	const unsigned close_code = ended->close_code;
	bool dead = close_code < SC_CAPTURE_CLOSE_CODES && c->o->reset_on_close[close_code];
	struct sc_err err;
	int rc = sc_resume_ended(&c->resume, ended->outcome, dead ? close_code : 0, &err);

	if (rc < 0)
		sc_pipe_give_up(&c->pipe, &err);
	if (rc <= 0)
		return;
	sc_bytes_clear(&c->stream.sse.id);
	sc_feed_outage(c, "reset", c->listening.deaf_us, SC_SPAN(""), "the cursor was reset");
}

static enum sc_client_next on_ended(void *arg, const struct sc_client_ended *ended)
{
	struct sc_capture *c = arg;
	struct sc_client_ended report = *ended;
	struct sc_err err;
	int rc;

	if (ended->was_open && sc_capture_is_jsonl(c) && !c->stream.bad)
		take_last_line(c, &report);
	rc = c->pipe.ending ? 0 : sc_feed_source_ended(c, &report, &err);
	if (rc > 0)
		return SC_CLIENT_AT_ONCE;
	if (rc < 0)
		report.err = &err;
	if (rc < 0 && report.wait_ms < 0)
		sc_pipe_give_up(&c->pipe, &err);
	if (sc_capture_is_http(c))
		report.messages = c->stream.events;
	if (ended->was_open && !count_reached(c) && !c->stream.bad &&
	    (ended->err->code == SC_E_PROTOCOL || ended->err->code == SC_E_NOMEM))
		reject(c, ended->err);
	report.outcome = sc_client_outcome(c->pipe.client); /* with that line */
	if (!c->pipe.ending)
		check_final(c, &report);
	sc_feed_listening_ended(c, &report);
	if (!c->pipe.ending && ended->wait_ms >= 0)
		check_session(c, &report);
	sc_sink_push(c->pipe.sink);
	if (c->receipts.awaited)
		close_connection(c);
	/* A feed that resumes would replay an oversized message forever. */
	if (c->resume.cursor.len || c->stream.sse.id.len)
		sc_pipe_check_stuck(&c->pipe, ended,
				    c->resume.rows ? c->resume.rows : c->result.messages);
	return sc_pipe_ended(&c->pipe, &report, SC_CLIENT_STANDARD, 0);
}

static void on_sink_failed(void *arg, const struct sc_err *err)
{
	sc_pipe_fail(arg, err);
}

/* Only now is the log's last row final: until then, another node may have led. */
static void on_log_ready(void *arg)
{
	struct sc_capture *c = arg;
	struct sc_err err;

	c->standby = false;
	if (c->report.is_second)
		sc_events_loss(c->pipe.events, "second_capture", NULL,
			       "another capture is running on this log, and sc-log check watches "
			       "only that one; "
			       "stop one of them, or give each its own log");
	if (sc_feed_identify(c, &err) < 0 ||
	    (resume_log(c) && sc_resume_read_log(&c->resume, resume_log(c), true, &err) < 0) ||
	    sc_feed_sequence_load(c, &err) < 0 || sc_feed_foreign_read(c, &err) < 0)
		sc_pipe_give_up(&c->pipe, &err);
	else
		sc_notify_ready();
	sc_client_reconnect(c->pipe.client);
}

static int open_output(struct sc_capture *c, struct sc_err *err)
{
	const struct sc_feed_writer_options writer = {
		.log = c->o->log,
		.store = c->o->store,
		.exclusive = c->o->store.store && c->o->resume.program,
		.has_arrivals = commit_interval_ms(c) > 0,
		.report = &c->report,
		.ready = on_log_ready,
		.stored = on_stored,
		.arg = c,
	};
	int rc = c->standby ? sc_feed_writer_start(c->pipe.loop, &writer, &c->writer, err) : 0;
	const struct sc_sink_options sink = {
		.fd = c->writer ? sc_feed_writer_fd(c->writer) : c->o->fd,
		.name = "standard output",
		.ack_fd = -1,
		.room = on_room,
		.failed = on_sink_failed,
		.arg = c,
	};

	return rc < 0 ? rc : sc_sink_new(c->pipe.loop, &sink, &c->pipe.sink, err);
}

static int set_up(struct sc_capture *c, struct sc_err *err)
{
	static const struct sc_client_hooks hooks = {
		.prepare = sc_feed_source_prepare,
		.header = sc_feed_source_header,
		.opened = on_opened,
		.message = on_message,
		.batch = on_batch,
		.ended = on_ended,
	};
	struct sc_client_options connection = c->o->connection;
	struct sc_mapper_options rows = c->o->rows;
	int rc;

	rows.skipped = on_skipped;
	rows.warning = sc_pipe_warning;
	rows.arg = c;
	rows.cursor = &c->resume.cursor;
	connection.url = NULL; /* set for each attempt */
	connection.deferred = c->standby = c->o->store.path != NULL;
	connection.retry.at_once = true;
	connection.retry.refused_ms = REFUSED_RETRY_MS;
	rc = sc_pipe_open(&c->pipe, &c->o->events, on_ending, err);
	c->pipe.idle_ms = c->o->quiet_ms;
	if (rc == 0)
		rc = sc_feed_monitor_init(c, err);
	if (rc == 0)
		rc = sc_mapper_new(&rows, &c->mapper, err);
	if (rc == 0)
		rc = sc_resume_init(&c->resume, &c->o->resume, rows.stamp, c->pipe.events, err);
	if (rc == 0 && resume_log(c) && !c->standby)
		rc = sc_resume_read_log(&c->resume, resume_log(c), false, err);
	if (rc == 0) {
		sc_capture_report_path(c, "--map", sc_mapper_program(c->mapper));
		sc_capture_report_path(c, "--resume", &c->resume.program);
		rc = sc_feed_rules_init(c, err);
	}
	if (rc == 0 && c->o->codec != SC_CODEC_NONE)
		rc = sc_decoder_new(c->o->codec, c->o->dictionary, connection.message_max,
				    &c->decoder, err);
	if (rc == 0 && c->o->send_follow) /* before the sender waits for a pipe */
		rc = sc_feed_follow_init(c, err);
	if (rc == 0)
		rc = sc_feed_sender_init(c, err);
	if (rc == 0)
		rc = sc_feed_source_init(c, err);
	if (rc == 0)
		rc = sc_feed_listening_init(c, err);
	if (rc == 0)
		rc = sc_timer_new(c->pipe.loop, on_no_rows, c, &c->row_timer, err);
	if (rc == 0)
		rc = sc_timer_new(c->pipe.loop, notice_no_rows, c, &c->first_row_timer, err);
	if (rc == 0)
		rc = sc_timer_new(c->pipe.loop, on_stop, c, &c->stop_timer, err);
	if (rc == 0)
		rc = sc_timer_new(c->pipe.loop, push_lines, c, &c->commit_timer, err);
	if (rc == 0)
		rc = sc_timer_new(c->pipe.loop, take_held_line, c, &c->stream.hold_timer, err);
	if (rc == 0)
		rc = sc_pipe_connect(&c->pipe, &connection, &hooks, err);
	return rc < 0 ? rc : open_output(c, err); /* last, so that a usage error creates no log */
}

/* Stores every line that is left. That may take long, so a further signal ends the process. */
static int finish_log(struct sc_capture *c, struct sc_err *err)
{
	struct sc_intake_result stored;
	sigset_t signals;
	int rc;

	sigemptyset(&signals);
	sigaddset(&signals, SIGINT);
	sigaddset(&signals, SIGTERM);
	pthread_sigmask(SIG_UNBLOCK, &signals, NULL);
	if (c->pipe.sink)
		(void)sc_output_drain(sc_sink_output(c->pipe.sink), INT_MAX - 1, NULL);
	sc_sink_free(c->pipe.sink);
	c->pipe.sink = NULL;
	rc = sc_feed_writer_finish(c->writer, &stored, err);
	c->writer = NULL;
	c->result.refused = stored.set_aside;
	c->result.unwritten = c->result.lines - stored.rows - stored.set_aside;
	if (rc == 0 && !c->result.unwritten)
		sc_feed_sequence_save(c);
	return rc;
}

/* Run the loop, count what was received and not printed, and decide the result. */
static int run(struct sc_capture *c, struct sc_err *err)
{
	struct sc_output *output = sc_sink_output(c->pipe.sink);
	struct sc_capture_result *r = &c->result;
	struct sc_err why;
	int rc = sc_pipe_run(&c->pipe, &why), appended = 0;

	if (rc == 0)
		notice_no_rows(c);
	if (c->writer) {
		/* A script that prints a few results may well be asking for a boolean. */
		sc_mapper_check_results(c->mapper);
		appended = finish_log(c, err);
	} else {
		sc_output_end_line(output);
		r->unwritten = sc_output_unwritten(output);
		r->backlogged = sc_output_backlogged(output);
	}
	r->skipped = sc_mapper_skipped(c->mapper) + r->undecoded;
	r->replayed = c->resume.dropped;
	r->resets = c->resume.resets;
	r->unchecked = sc_feed_rules_unchecked(c);
	if (!count_reached(c))
		r->unprocessed += sc_client_undelivered(c->pipe.client);
	r->signo = c->pipe.signo;
	if (appended > 0 || (appended == SC_E_TIMEOUT && c->standby && r->signo))
		return 0;
	if (appended < 0)
		return appended;
	r->reader_left = rc == SC_E_IO && why.errnum == EPIPE;
	if (r->reader_left)
		return 0;
	if (rc < 0) {
		*err = why;
		return rc;
	}
	if (r->signo || c->no_content || r->exit_matched || count_reached(c))
		return 0;
	return sc_feed_listening_check(c, err); /* its time is up */
}

static bool has_failed(const struct sc_capture *c, int rc)
{
	return rc < 0 && !(rc == SC_E_PROTOCOL && c->result.exit_matched && c->o->exit_is_normal);
}

int sc_capture_run(const struct sc_capture_options *options, struct sc_capture_result *ret_result,
		   struct sc_err *err)
{
	const char *log = options->store.path;
	struct sc_capture c = { .o = options };
	int rc;

	if (log)
		sc_feed_report_init(&c.report, log, options->store.store != NULL);
	sc_notify_init();
	sc_bytes_init(&c.lines, SIZE_MAX / 4);
	sc_bytes_init(&c.marks, SIZE_MAX / 4);
	sc_feed_stream_init(&c);
	rc = set_up(&c, err);
	if (rc == 0 && options->for_ms >= 0)
		sc_timer_start(c.stop_timer, options->for_ms);
	if (rc == 0 && (!log || options->store.store))
		sc_notify_ready();
	if (rc == 0)
		rc = run(&c, err);
	if (c.writer)
		(void)finish_log(&c, NULL);
	if (log)
		sc_feed_report_end(&c.report, has_failed(&c, rc) ? err : NULL);
	sc_feed_monitor_done(&c, has_failed(&c, rc));
	sc_feed_source_done(&c);
	sc_pipe_done(&c.pipe);
	sc_feed_sender_done(&c);
	sc_feed_rules_done(&c);
	sc_feed_sequence_done(&c);
	sc_resume_done(&c.resume);
	sc_decoder_free(c.decoder);
	sc_feed_stream_done(&c);
	sc_mapper_free(c.mapper);
	sc_bytes_done(&c.lines);
	sc_bytes_done(&c.marks);
	sc_bytes_wipe(&c.receipts.waiting);
	*ret_result = c.result;
	return rc;
}
