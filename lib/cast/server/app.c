/* cast/server/app.c: the server as a whole: set up, following the logs, end. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/jsonw.h"
#include "cast/server/app.h"

#define PUMP_BYTES (4u << 20) /* taken into the ring before the sockets get their turn */
#define STARVED_MS 100        /* without descriptors: then it tries again */
#define TICK_MS 1000
#define KEEP_ALIVE_TICKS 15u
#define FEED_THREADS 4u /* half of them for one archive that does not answer */

static void pump(struct sc_host *host)
{
	struct sc_err err;
	int wait_ms = 0;
	int rc = sc_stream_pump(host->stream, PUMP_BYTES, &wait_ms, &err);

	if (rc < 0 && (err.errnum == EMFILE || err.errnum == ENFILE)) {
		/* It passes when clients leave, and a stream that is late is better than none. */
		if (!host->starved)
			sc_app_say(host->app, SC_WARNING, "stream '%s' waits: %s", host->name,
				   err.reason);
		host->starved = true;
		sc_timer_start(host->timer, STARVED_MS);
		return;
	}
	host->starved = false;
	if (rc < 0) {
		host->app->failure = err;
		sc_stdin_settle(&host->app->input);
		sc_service_shutdown(&host->app->service, SC_CLOSE_FAILED, SC_APP_FAILED);
		return;
	}
	sc_timer_start(host->timer, rc == 1 ? wait_ms : sc_follow_poll_ms(host->follow));
}

static void on_change(void *arg)
{
	struct sc_host *host = arg;

	if (!host->app->service.closing)
		pump(host);
}

static void on_timer(void *arg)
{
	struct sc_host *host = arg;
	struct sc_err warning;

	if (host->app->service.closing)
		return;
	sc_follow_clear(host->follow); /* its watches may have to be set anew */
	if (!host->app->warned_polling && sc_follow_polling(host->follow, &warning)) {
		host->app->warned_polling = true;
		sc_service_say_err(&host->app->service, SC_WARNING, &warning, NULL);
	}
	pump(host);
}

static int start_host(struct sc_host *host, struct sc_err *err)
{
	int rc;

	if (!host->log)
		return sc_stdin_start(&host->app->input, host, err);
	rc = sc_timer_new(host->app->service.loop, on_timer, host, &host->timer, err);
	if (rc < 0)
		return rc;
	sc_timer_start(host->timer, 0);
	return sc_follow_join(host->app->follows, host->log, on_change, host, &host->follow, err);
}

static void on_stop(void *arg)
{
	struct sc_app *app = arg;

	if (!sc_stdin_interrupt(&app->input))
		sc_service_shutdown(&app->service, SC_CLOSE_SHUTDOWN, SC_APP_STOPPING);
}

static void on_tick(void *arg)
{
	struct sc_app *app = arg;

	for (size_t i = 0; i < app->host_count; i++) {
		sc_stream_tick(app->hosts[i]->stream);
		sc_host_look_at_archive(app->hosts[i]);
	}
	if (++app->ticks % KEEP_ALIVE_TICKS == 0)
		sc_events_keep_alive(app);
	sc_timer_start(app->tick, TICK_MS);
}

static void on_read(void *arg) /* in a thread of the feeds */
{
	sc_wake_up(((struct sc_app *)arg)->fed);
}

static void on_fed(void *arg)
{
	sc_stream_fed(((struct sc_app *)arg)->feeds);
}

static int open_feeds(struct sc_app *app, struct sc_err *err)
{
	int rc = sc_wake_new(app->service.loop, on_fed, app, &app->fed, err);

	return rc < 0 ? rc : sc_feed_pool_new(FEED_THREADS, on_read, app, &app->feeds, err);
}

static void on_logs_changed(void *arg, int events)
{
	(void)events;
	sc_follow_group_dispatch(arg);
}

static int open_follows(struct sc_app *app, struct sc_err *err)
{
	int rc = sc_follow_group_open(&app->follows, err);

	if (rc < 0 || sc_follow_group_fd(app->follows) < 0)
		return rc;
	return sc_watch_new(app->service.loop, sc_follow_group_fd(app->follows), SC_READABLE,
			    on_logs_changed, app->follows, &app->follows_watch, err);
}

static int open_hosts(struct sc_app *app, struct sc_err *err)
{
	size_t count = app->o->stream_count;

	app->hosts = sc_calloc(count, sizeof(*app->hosts));
	app->names = sc_calloc(count, sizeof(*app->names));
	if (!app->hosts || !app->names)
		return sc_err_nomem(err, "cannot serve");
	for (size_t i = 0; i < count; i++) {
		struct sc_host *host = sc_calloc(1, sizeof(*host));
		int rc = host ? sc_host_open(app, app->o->streams[i], host, err)
			      : sc_err_nomem(err, "cannot serve");

		if (rc < 0) {
			free(host);
			return rc;
		}
		app->hosts[i] = host;
		if (sc_app_host(app, sc_span_str(host->name))) {
			app->host_count++;
			sc_err_set(err, SC_E_USAGE, "cannot serve", "another stream has that name");
			sc_err_on(err, "stream", host->name);
			return sc_err_next(err, "name one of them otherwise: NAME=LOG");
		}
		app->host_count++;
		app->names[i] = sc_span_str(host->name);
	}
	qsort(app->names, count, sizeof(*app->names), sc_span_compare);
	return 0;
}

static int tell_ready(struct sc_app *app, struct sc_err *err)
{
	struct sc_bytes names = { .max = 1 << 20 };
	struct sc_jsonw w = sc_jsonw_bytes(&names);
	char about[60];
	int rc;

	sc_server_notice_origins(app->service.server, "read these streams",
				 app->o->stream.publish ? "read and publish to these streams"
							: "read these streams",
				 app->o->service.say);
	sc_jsonw_array(&w, "streams");
	for (size_t i = 0; i < app->host_count; i++)
		sc_jsonw_span(&w, NULL, app->names[i]);
	snprintf(about, sizeof(about), ", %zu stream%s", app->host_count,
		 app->host_count == 1 ? "" : "s");
	rc = sc_jsonw_finish(&w) < 0
		     ? sc_err_nomem(err, "cannot tell that it is ready")
		     : sc_server_tell(app->service.server, sc_span(names.data, names.len), about,
				      app->o->service.ready_fd, app->o->service.say, err);
	sc_bytes_done(&names);
	return rc;
}

static const struct sc_token_word token_words[] = {
	{ "read", SC_MAY_READ },
	{ "publish", SC_MAY_PUBLISH },
	{ "all", SC_MAY_READ | SC_MAY_PUBLISH },
	{ NULL, 0 },
};

static int set_up(struct sc_app *app, struct sc_err *err)
{
	int rc = sc_service_open(&app->service, &app->o->service, token_words, err);

	if (rc == 0 && app->o->replay_archive)
		rc = open_feeds(app, err);
	if (rc == 0)
		rc = open_follows(app, err);
	if (rc == 0)
		rc = open_hosts(app, err);
	if (rc == 0)
		rc = sc_timer_new(app->service.loop, on_tick, app, &app->tick, err);
	if (rc == 0)
		rc = sc_survey_start(app, err);
	if (rc == 0)
		rc = sc_service_listen(&app->service, &sc_visit_hooks, on_stop, app, err);
	for (size_t i = 0; rc == 0 && i < app->host_count; i++)
		rc = start_host(app->hosts[i], err);
	if (rc == 0)
		rc = tell_ready(app, err);
	return rc;
}

int sc_serve_run(const struct sc_serve_options *options, struct sc_err *err)
{
	struct sc_app app = { .o = options, .started_us = sc_wall_us() };
	int rc = set_up(&app, err);

	if (rc == 0) {
		sc_timer_start(app.tick, TICK_MS);
		rc = sc_loop_run(app.service.loop, err);
	}
	if (rc == 0 && app.failure.code) {
		rc = app.failure.code;
		if (err)
			*err = app.failure;
	}
	sc_stdin_settle(&app.input);
	if (rc == 0)
		rc = sc_stdin_result(&app.input, err);
	sc_stdin_done(&app.input);
	sc_service_disconnect(&app.service);
	for (size_t i = 0; i < app.host_count; i++) {
		sc_host_close(app.hosts[i]);
		free(app.hosts[i]);
	}
	sc_watch_free(app.follows_watch);
	sc_follow_group_close(app.follows);
	sc_feed_pool_free(app.feeds);
	sc_wake_free(app.fed);
	sc_timer_free(app.tick);
	sc_survey_stop(&app);
	sc_service_close(&app.service);
	free(app.hosts);
	free(app.names);
	return rc;
}
