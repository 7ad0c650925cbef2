/* capture/source.c: prepares each connection: runs the commands, builds the URL, follows redirects. */
#include <signal.h>
#include <stdlib.h>
#include <sys/wait.h>

#include "base/session.h"
#include "capture/body.h"
#include "capture/capture_internal.h"
#include "capture/redirect.h"
#include "capture/template.h"
#include "net/http/client/httphead.h"
#include "net/url.h"

#define TRIED "cannot connect"
#define REDIRECTS_MAX 5

static void on_command_ended(void *arg, const struct sc_child_end *end);

static int set_url(struct sc_feed_connection *c, struct sc_span text, struct sc_err *err)
{
	struct sc_feed_source *s = &c->source;
	struct sc_url parsed = { 0 };
	int rc = 0;

	sc_bytes_clear(&s->url);
	s->ws_scheme = sc_capture_is_ws_url(text);
	s->cursor_in_url = sc_capture_has_cursor(c->o) && sc_template_has_cursor(text);
	if (s->cursor_in_url)
		rc = sc_template_url(text, sc_bytes_span(&c->capture->resume.cursor), &s->url, err);
	else if (SC_BYTES_JOIN(&s->url, text) < 0)
		rc = sc_err_nomem(err, TRIED);
	if (rc == 0)
		rc = sc_bytes_str(&s->url) ? sc_url_parse(s->url.data, &parsed, err)
					   : sc_err_nomem(err, TRIED);
	sc_url_done(&parsed);
	return rc;
}

int sc_feed_source_header(void *connection, struct sc_span *line, struct sc_err *err)
{
	struct sc_feed_connection *c = connection;
	struct sc_feed_source *s = &c->source;

	if (!sc_capture_has_cursor(c->o) || !sc_template_has_cursor(*line))
		return 0;
	s->cursor_in_header = true;
	sc_bytes_wipe(&s->header);
	if (sc_template_header(*line, sc_bytes_span(&c->capture->resume.cursor), &s->header) < 0)
		return sc_err_nomem(err, TRIED);
	*line = sc_bytes_span(&s->header);
	if (sc_http_text(*line))
		return 1;
	sc_err_set(err, SC_E_CONFIG, "cannot send the cursor to",
		   "a header cannot hold its control characters");
	return sc_err_next(err, "put {cursor} in the URL, or correct --resume");
}

static int set_body(struct sc_feed_connection *c, struct sc_client_target *target)
{
	struct sc_feed_source *s = &c->source;
	int rc;

	target->content_type = sc_body_content_type(c->o->data);
	target->body = sc_span_str(c->o->data);
	if (!s->cursor_in_body)
		return 0;
	sc_bytes_wipe(&s->body);
	rc = sc_body_expand(c->o->data, sc_bytes_span(&c->capture->resume.cursor), &s->body);
	target->body = sc_bytes_span(&s->body);
	return rc;
}

static int begin(struct sc_feed_connection *c, struct sc_err *err)
{
	struct sc_feed_source *s = &c->source;
	struct sc_client_target target = {
		.url = sc_bytes_str(&s->url),
		.last_event_id = sc_bytes_span(&c->stream.sse.id),
		.anonymous = s->anonymous,
		.secret = c->o->url_command != NULL,
	};

	sc_bytes_clear(&s->last_event_id);
	if (!target.url || (s->post && set_body(c, &target) < 0) ||
	    sc_template_plain(sc_bytes_span(&c->capture->resume.cursor), &s->last_event_id) < 0)
		return sc_err_nomem(err, TRIED);
	sc_feed_negotiate_target(c, &target);
	target.id_is_cursor = !target.last_event_id.len;
	if (target.id_is_cursor && !s->cursor_in_url && !s->cursor_in_body &&
	    !sc_capture_is_jsonl(c))
		target.last_event_id = sc_bytes_span(&s->last_event_id);
	sc_client_begin(c->client, &target);
	return 0;
}

/* Appends an entry for sc_child_options.env, with its NUL. Without a VALUE, it unsets NAME. */
static int put_variable(struct sc_bytes *out, const char *name, const char *value)
{
	return SC_BYTES_JOIN(out, sc_span_str(name), sc_span_str(value ? "=" : ""),
			     sc_span_str(value ? value : ""), SC_SPAN("\0"));
}

/* The cursor comes from the feed, so it goes into the environment and never into the command. */
static int start_command(struct sc_feed_connection *c, const char *command, struct sc_err *err)
{
	struct sc_feed_source *s = &c->source;
	const char *env[5] = { NULL };
	char shell[] = "/bin/sh", flag[] = "-c";
	char *argv[] = { shell, flag, (char *)command, NULL };
	struct sc_child_options options = {
		.argv = argv, .env = env, .detached = true, .output_max = SC_CAPTURE_TEXT_MAX
	};
	struct sc_bytes text;
	int rc;

	sc_bytes_init(&text, SIZE_MAX / 4);
	if (put_variable(&text, "SC_URL", c->url) < 0 ||
	    put_variable(&text, "SC_LOG", c->o->store.path) < 0 ||
	    sc_bytes_puts(&text, c->capture->resume.cursor.len ? "SC_CURSOR=" : "SC_CURSOR") < 0 ||
	    sc_template_plain(sc_bytes_span(&c->capture->resume.cursor), &text) < 0 ||
	    !sc_bytes_str(&text)) {
		rc = sc_err_nomem(err, TRIED);
	} else {
		env[0] = text.data;
		env[1] = strchr(env[0], '\0') + 1;
		env[2] = strchr(env[1], '\0') + 1;
		/* Python holds back 8 KiB of output to a pipe, and stdbuf does not change that. */
		if (c->o->source_command && !getenv("PYTHONUNBUFFERED")) {
			env[3] = "PYTHONUNBUFFERED=1";
			c->stream.may_join_lines = true;
		}
		if (c->o->source_command)
			rc = sc_feed_command_start(c, options, err);
		else
			rc = sc_child_start(c->pipe->loop, &options, on_command_ended, c, &s->child,
					    err);
	}
	sc_bytes_wipe(&text);
	s->child_late = false;
	if (s->child && c->o->command_ms > 0)
		sc_timer_start(s->child_timer, c->o->command_ms);
	return rc;
}

/* The command leads its own session, so its pipelines end with it. */
static void kill_command(void *arg)
{
	struct sc_feed_source *s = arg;

	s->child_late = true;
	if (s->child)
		(void)sc_session_signal(sc_child_pid(s->child), SIGKILL);
}

static int prepare_messages(struct sc_feed_connection *c, struct sc_err *err)
{
	int rc = sc_feed_sender_reload(c, err);

	if (rc < 0)
		return rc;
	c->source.child_gives_url = false;
	return c->o->send_command ? start_command(c, c->o->send_command, err) : begin(c, err);
}

static int take_output(struct sc_feed_connection *c, const struct sc_child_end *end,
		       struct sc_err *err)
{
	const char *option = c->source.child_gives_url ? "--url-cmd" : "--send-cmd";
	struct sc_textfile output;
	struct sc_span url;
	int rc = sc_child_result(end, "cannot run", err);

	if (rc < 0 && c->source.child_late) {
		sc_err_set(err, SC_E_TIMEOUT, "cannot run", "it did not finish within %lld ms",
			   (long long)c->o->command_ms);
		sc_err_next(err, "check the command, or raise --cmd-timeout");
	} else if (rc == 0 && end->output_cut) {
		rc = sc_err_set(err, SC_E_DATA, "cannot run", "it printed more than %u bytes",
				SC_CAPTURE_TEXT_MAX);
	} else if (rc == 0 && (!end->output.len || !sc_json_trim(end->output).len)) {
		rc = sc_err_set(err, SC_E_DATA, "cannot run", "it printed nothing");
	}
	if (rc < 0)
		return sc_err_on(err, "the command of", option);
	rc = sc_textfile_init(&output, end->output, option, "the output of", err);
	if (rc == 0 && !c->source.child_gives_url) {
		rc = sc_feed_sender_add(c, &output, err);
	} else if (rc == 0) {
		rc = sc_textfile_value(&output, &url, err);
		if (rc == 0 && set_url(c, url, err) < 0)
			rc = sc_err_on(err, "from", option);
	}
	sc_textfile_done(&output);
	return rc;
}

static void on_command_ended(void *arg, const struct sc_child_end *end)
{
	struct sc_feed_connection *c = arg;
	struct sc_feed_source *s = &c->source;
	struct sc_err err;
	int rc = take_output(c, end, &err);

	sc_timer_stop(s->child_timer);
	sc_child_free(s->child);
	s->child = NULL;
	if (c->pipe->ending)
		return;
	if (rc == 0)
		rc = s->child_gives_url ? prepare_messages(c, &err) : begin(c, &err);
	if (rc == 0)
		return;
	err.code = SC_E_UNAVAILABLE; /* the next run may succeed */
	if (!err.next[0])
		sc_err_next(&err, "check the command");
	sc_client_abort(c->client, &err);
}

void sc_feed_source_prepare(void *connection)
{
	struct sc_feed_connection *c = connection;
	struct sc_feed_source *s = &c->source;
	struct sc_err err;
	int rc;

	s->begun_us = sc_wall_us();
	if (s->reuse) {
		s->reuse = false;
		rc = begin(c, &err);
	} else {
		sc_feed_negotiate_begin(c);
		s->redirects = 0;
		s->anonymous = false;
		s->post = c->o->data != NULL;
		s->child_gives_url = true;
		if (c->o->source_command)
			rc = start_command(c, c->o->source_command, &err);
		else if (c->o->url_command)
			rc = start_command(c, c->o->url_command, &err);
		else if ((rc = set_url(c, sc_span_str(c->url), &err)) == 0)
			rc = prepare_messages(c, &err);
	}
	if (rc < 0)
		sc_client_abort(c->client, &err);
}

enum sc_bridge_request sc_feed_source_request(const struct sc_feed_connection *c)
{
	const struct sc_feed_source *s = &c->source;

	if (c->negotiation.format == SC_CLIENT_SSE || (s->cursor_in_header && !s->anonymous) ||
	    s->cursor_in_url || s->cursor_in_body ||
	    sc_template_has_cursor(sc_bytes_span(&c->sender.opening)))
		return SC_BRIDGE_ASKED;
	if (s->cursor_in_header || c->o->url_command || c->o->send_command ||
	    c->o->source_command || sc_feed_rules_send_cursor(c->capture) ||
	    (c->o->heartbeat && sc_template_has_cursor(sc_span_str(c->o->heartbeat))))
		return SC_BRIDGE_MAYBE_ASKED;
	return SC_BRIDGE_NOT_ASKED;
}

static int redirect(struct sc_feed_connection *c, struct sc_span location, struct sc_err *err)
{
	struct sc_feed_source *s = &c->source;
	int rc;

	if (++s->redirects > REDIRECTS_MAX) {
		sc_err_set(err, SC_E_UNAVAILABLE, "cannot follow a redirect",
			   "more than %d redirects in a row", REDIRECTS_MAX);
		return sc_err_next(err, "check the URL");
	}
	rc = sc_redirect_follow(&s->url, location, err);
	if (rc < 0)
		return rc;
	/* Messages and --data may hold a login, so the redirect is reported like any other refusal. */
	if (rc > 0 && (sc_capture_sends(c->o) || s->post))
		return 0;
	if (rc > 0 && c->o->events.say)
		c->o->events.say(
			SC_INFO, NULL,
			"redirected to another origin; headers and credentials are not forwarded");
	s->anonymous |= rc > 0;
	return 1;
}

int sc_feed_source_ended(struct sc_feed_connection *c, struct sc_client_ended *ended,
			 struct sc_err *err)
{
	struct sc_httphead head = { .fields = ended->headers };
	struct sc_feed_source *s = &c->source;
	struct sc_span value;
	int status = ended->status, rc;

	if (s->child) { /* a standby was closed while its command ran */
		kill_command(s);
		(void)waitpid(sc_child_pid(s->child), NULL, 0);
		sc_child_free(s->child);
		s->child = NULL;
	}
	if (((status >= 301 && status <= 303) || status == 307 || status == 308) &&
	    sc_httphead_find(&head, "Location", 0, &value)) {
		if (status == 303) /* RFC 9110, 15.4.4 */
			s->post = false;
		rc = redirect(c, value, err);
	} else {
		rc = sc_feed_negotiate_ended(c, ended, err);
	}
	s->reuse = rc > 0;
	return rc;
}

int sc_feed_source_init(struct sc_feed_connection *c, struct sc_err *err)
{
	struct sc_feed_source *s = &c->source;
	int rc = 0;

	sc_bytes_init(&s->url, SC_CAPTURE_TEXT_MAX);
	sc_bytes_init(&s->last_event_id, SIZE_MAX / 4);
	sc_bytes_init(&s->body, SC_CAPTURE_TEXT_MAX);
	sc_bytes_init(&s->header, SC_CAPTURE_TEXT_MAX);
	s->cursor_in_body = c->o->data && sc_capture_has_cursor(c->o) &&
			    sc_template_has_cursor(sc_span_str(c->o->data));
	if (c->url && !c->o->url_command)
		rc = set_url(c, sc_span_str(c->url), err);
	if (rc < 0 && c->capture->awaits_log &&
	    s->cursor_in_url) /* the log may supply the cursor */
		rc = 0;
	return rc < 0 ? rc : sc_timer_new(c->pipe->loop, kill_command, s, &s->child_timer, err);
}

void sc_feed_source_done(struct sc_feed_connection *c)
{
	kill_command(&c->source);
	sc_child_free(c->source.child);
	sc_bytes_wipe(&c->source.url);
	sc_bytes_wipe(&c->source.body);
	sc_bytes_wipe(&c->source.header);
	sc_bytes_done(&c->source.last_event_id);
}
