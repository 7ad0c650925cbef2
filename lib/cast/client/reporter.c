/* cast/client/reporter.c: see cast/client/reporter.h. */
#include "cast/client/reporter.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/hex.h"
#include "base/sys.h"
#include "cast/wire/outages.h"
#include "net/http/client/httphead.h"

#define FINAL_MS 5000
#define RETRY_MAX_MS 5000
#define UNSENT "the final progress report was not sent, so the server may show too much lag: "

static bool has_report(struct sc_reporter *r)
{
	uint64_t next = r->offered && r->greeted ? r->unfinished(r->pipe) : 0;
	const struct sc_exec *exec;

	if (!next)
		return false;
	exec = r->pipe->sink ? sc_sink_exec(r->pipe->sink) : NULL;
	r->report.set_aside = sc_exec_set_aside(exec);
	r->due |= r->report.run.keeps_failing != sc_exec_keeps_failing(exec);
	r->report.run.keeps_failing = sc_exec_keeps_failing(exec);
	r->due |= r->report.finished != next - 1;
	r->report.finished = next - 1;
	return true;
}

static void send_report(struct sc_reporter *r, struct sc_client *client)
{
	char text[1024];
	struct sc_bytes out = sc_bytes_fixed(text, sizeof(text));

	r->due = sc_progress_build(&r->report, &out) < 0 ||
		 sc_client_send(client, sc_bytes_span(&out), false, NULL) < 0;
}

static bool accepts_reports(const struct sc_client_opened *opened)
{
	const struct sc_httphead head = { .fields = opened->headers };

	return sc_httphead_has(&head, SC_PROGRESS_HEADER, "1");
}

static void on_second_opened(void *arg, const struct sc_client_opened *opened)
{
	struct sc_reporter *r = arg;

	if (accepts_reports(opened))
		send_report(r, r->second);
	if (r->last_loop)
		sc_client_close(r->second, 1000, "");
}

static void stop_last_loop(void *arg)
{
	struct sc_reporter *r = arg;

	sc_loop_stop(r->last_loop);
}

static enum sc_client_next on_second_ended(void *arg, const struct sc_client_ended *ended)
{
	struct sc_reporter *r = arg;

	r->failure = *ended->err;
	if (r->last_loop)
		stop_last_loop(r);
	return SC_CLIENT_AGAIN;
}

static int open_second(struct sc_reporter *r, struct sc_loop *loop)
{
	static const struct sc_client_hooks hooks = { .opened = on_second_opened,
						      .ended = on_second_ended };
	struct sc_client_options o = *r->connection;
	const char *given = o.server_count > 1 ? o.servers[r->server] : o.url;
	struct sc_bytes url = { .max = 2 << 20 };
	int rc = sc_bytes_putf(&url, "%s%c" SC_PROGRESS_KEY, given, strchr(given, '?') ? '&' : '?');

	o.url = sc_bytes_str(&url);
	o.server_count = 0;
	o.silence_ms = 0;
	o.retry = SC_CLIENT_OPTIONS_STANDARD.retry;
	o.retry.ceiling_ms = RETRY_MAX_MS;
	if (rc == 0)
		rc = o.url ? sc_client_new(loop, &o, &hooks, r, &r->second, &r->failure)
			   : SC_E_NOMEM;
	sc_bytes_wipe(&url);
	return rc;
}

static void close_second(struct sc_reporter *r)
{
	sc_client_free(r->second);
	r->second = NULL;
}

static void on_timer(void *arg)
{
	struct sc_reporter *r = arg;
	struct sc_client *client = r->pipe->client;

	sc_timer_start(r->timer, SC_PROGRESS_MS);
	if (!has_report(r))
		return;
	if (sc_client_reaches_peer(client)) {
		/* A paused client cannot answer pings, so its reports show that it is alive. */
		if (r->due || sc_client_paused(client))
			send_report(r, client);
	} else if (r->report.name[0] && !r->second) {
		(void)open_second(r, r->pipe->loop);
	} else if (r->second && r->due) {
		send_report(r, r->second);
	}
}

int sc_reporter_init(struct sc_reporter *r, struct sc_pipe *pipe,
		     const struct sc_client_options *connection, const char *name, bool follows,
		     uint64_t (*unfinished)(void *pipe), struct sc_err *err)
{
	*r = (struct sc_reporter){ .pipe = pipe,
				   .connection = connection,
				   .unfinished = unfinished };
	sc_span_copy(r->report.name, sizeof(r->report.name), sc_span_str(name ? name : ""));
	r->report.run = (struct sc_consumer_run){ .started_us = (uint64_t)sc_wall_us(),
						  .follows = follows };
	return sc_timer_new(pipe->loop, on_timer, r, &r->timer, err);
}

int sc_reporter_connect(struct sc_reporter *r, struct sc_client_options connection,
			const struct sc_client_hooks *hooks, struct sc_err *err)
{
	char text[sizeof(SC_CONSUMER_HEADER ": ") + 3 * sizeof(r->report.name)];
	struct sc_bytes header = sc_bytes_fixed(text, sizeof(text));
	const char **headers;
	int rc;

	headers = sc_calloc(connection.header_count + 2, sizeof(*headers));
	if (!headers)
		return sc_err_nomem(err, "cannot connect");
	for (size_t i = 0; i < connection.header_count; i++)
		headers[i] = connection.headers[i];
	sc_bytes_putf(&header, SC_CONSUMER_HEADER ": ");
	sc_percent_encode(&header, sc_span_str(r->report.name), "-._");
	if (r->report.name[0])
		headers[connection.header_count++] = sc_bytes_str(&header);
	headers[connection.header_count++] = SC_OUTAGES_HEADER ": 1";
	connection.headers = headers;
	rc = sc_pipe_connect(r->pipe, &connection, hooks, err);
	free(headers);
	return rc;
}

void sc_reporter_start(struct sc_reporter *r, const struct sc_cursor *cursor, uint64_t first)
{
	enum sc_run_cursor kind = SC_RUN_NO_CURSOR;
	const struct sc_last_run last = r->last_run;
	char text[SC_JOBS_TAKEOVER_SIZE];

	if (!last.exists || !first)
		return;
	r->last_run.exists = false;
	if (cursor)
		kind = sc_cursor_exists(cursor) ? SC_RUN_SAVED_CURSOR : SC_RUN_NEW_CURSOR;
	/* The server counts the rows that it filtered out as finished, but the cursor does not. */
	if (r->is_filtered && kind == SC_RUN_SAVED_CURSOR && first <= last.finished)
		return;
	if (!sc_jobs_is_takeover(last, first - 1, kind))
		return;
	sc_jobs_describe_takeover(r->report.name, last.finished, first - 1, kind, text);
	sc_pipe_warning(r->pipe, text);
}

void sc_reporter_opened(struct sc_reporter *r, const struct sc_client_opened *opened)
{
	const struct sc_httphead head = { .fields = opened->headers };
	struct sc_span last_run;

	/* After a greeting, the server may describe this very run. */
	if (!r->greeted && sc_httphead_find(&head, SC_LAST_RUN_HEADER, 0, &last_run))
		r->last_run = sc_progress_parse_last_run(last_run);
	close_second(r);
	r->offered = accepts_reports(opened);
	r->server = sc_client_server(r->pipe->client);
	r->due = true;
}

void sc_reporter_greeted(struct sc_reporter *r, const struct sc_greeting *greeting)
{
	r->greeted = sc_span_copy(r->report.stream_id, sizeof(r->report.stream_id),
				  greeting->stream_id);
	r->is_filtered = greeting->where.len > 0;
	if (r->offered)
		sc_timer_start(r->timer, 0);
	if (r->offered || !r->report.name[0] || r->warned)
		return;
	r->warned = true;
	sc_pipe_warning(r->pipe, "--name has no effect here: progress reports need a log on "
				 "sc-serve 0.2 or later, and the default User-Agent");
}

/* False if there is nothing to report, or no server that would accept it. */
static bool has_final_report(struct sc_reporter *r, const struct sc_delivery *delivery, int rc)
{
	struct sc_consumer_run *run = &r->report.run;

	run->end = delivery ? sc_delivery_end(delivery, rc, run->follows) : SC_RUN_FAILED;
	r->due = has_report(r);
	if (r->due)
		return true;
	r->report.stream_id[0] = '\0';
	return run->end == SC_RUN_FAILED && sc_delivery_start_failed(rc) &&
	       (r->offered || !delivery);
}

void sc_reporter_finish(struct sc_reporter *r, const struct sc_delivery *delivery, int rc)
{
	struct sc_timer *limit = NULL;
	char line[600] = UNSENT;

	close_second(r);
	if (!r->report.name[0] || !has_final_report(r, delivery, rc))
		return;
	sc_err_set(&r->failure, SC_E_UNAVAILABLE, "cannot connect",
		   "the server did not respond in time");
	if (sc_loop_new(&r->last_loop, NULL) == 0 &&
	    sc_timer_new(r->last_loop, stop_last_loop, r, &limit, NULL) == 0 &&
	    open_second(r, r->last_loop) == 0) {
		sc_timer_start(limit, FINAL_MS);
		(void)sc_loop_run(r->last_loop, NULL);
	}
	close_second(r);
	sc_loop_free(r->last_loop);
	sc_err_line(&r->failure, line + strlen(UNSENT), sizeof(line) - strlen(UNSENT));
	if (r->due)
		sc_pipe_warning(r->pipe, line);
}
