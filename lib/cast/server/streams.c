/* cast/server/streams.c: the list of streams: adding one, following its log, removing it. */
#include <errno.h>
#include <stdlib.h>

#include "base/sys.h"
#include "cast/server/app.h"

#define PUMP_BYTES (4u << 20) /* taken into the ring before the sockets get their turn */
#define BULK_BYTES (64u << 10)
#define STARVED_MS 100 /* without descriptors: then it tries again */

void sc_app_fail(struct sc_app *app, const struct sc_err *err)
{
	app->failure = *err;
	sc_stdin_settle(&app->input);
	sc_service_shutdown(&app->service, SC_CLOSE_FAILED, SC_APP_FAILED);
}

static void pump(struct sc_host *host)
{
	struct sc_err err;
	int wait_ms = 0;
	int rc = sc_stream_pump(host->stream, PUMP_BYTES, &wait_ms, &err);

	if (rc < 0 && (err.errnum == EMFILE || err.errnum == ENFILE)) {
		/* It passes when clients leave, and a stream that is late is better than none. */
		if (!host->starved)
			sc_app_say(host->app, SC_WARNING, "stream '%s' is delayed: %s", host->name,
				   err.reason);
		host->starved = true;
		sc_timer_start(host->timer, STARVED_MS);
		return;
	}
	host->starved = false;
	if (rc < 0 && host->discovered) {
		host->failure = err;
		return;
	}
	if (rc < 0) {
		sc_app_fail(host->app, &err);
		return;
	}
	sc_timer_start(host->timer, rc == 1 ? wait_ms : sc_follow_poll_ms(host->follow));
}

static void on_change(void *arg)
{
	struct sc_host *host = arg;

	if (host->app->service.closing || host->failure.code)
		return;
	/* Publishers can then prepare their next rows while a large commit is framed. */
	if (host->writer && sc_writer_queued_bytes(host->writer) >= BULK_BYTES)
		sc_publish_replies(host);
	pump(host);
}

static void on_timer(void *arg)
{
	struct sc_host *host = arg;
	struct sc_err warning;

	if (host->app->service.closing || host->failure.code)
		return;
	sc_follow_clear(host->follow); /* its watches may have to be set anew */
	if (!host->app->warned_polling && sc_follow_polling(host->follow, &warning)) {
		host->app->warned_polling = true;
		sc_service_say_err(&host->app->service, SC_WARNING, &warning, NULL);
	}
	pump(host);
}

static int follow(struct sc_host *host, struct sc_err *err)
{
	int rc = sc_timer_new(host->app->service.loop, on_timer, host, &host->timer, err);

	if (rc < 0)
		return rc;
	sc_timer_start(host->timer, 0);
	return sc_follow_join(host->app->follows, host->log, on_change, host, &host->follow, err);
}

static void insert(struct sc_app *app, struct sc_host *host)
{
	struct sc_span name = sc_span_str(host->name);
	size_t at = app->host_count;

	for (; at > 0 && sc_span_compare(&app->names[at - 1], &name) > 0; at--)
		app->names[at] = app->names[at - 1];
	app->names[at] = name;
	app->hosts[app->host_count++] = host;
	app->generation++;
}

int sc_streams_add(struct sc_app *app, const char *spec, const char *path,
		   struct sc_host **ret_host, struct sc_err *err)
{
	struct sc_host *host = sc_calloc(1, sizeof(*host));
	int rc;

	if (!host || SC_ARRAY_RESERVE(app->hosts, app->hosts_cap, app->host_count + 1) < 0 ||
	    SC_ARRAY_RESERVE(app->names, app->names_cap, app->host_count + 1) < 0) {
		free(host);
		return sc_err_nomem(err, "cannot serve");
	}
	rc = sc_host_open(app, spec, path, host, err);
	if (rc == 0 && sc_app_host(app, sc_span_str(host->name))) {
		sc_err_set(err, SC_E_USAGE, "cannot serve", "another stream has that name");
		sc_err_on(err, "stream", host->name);
		rc = sc_err_next(err, "rename one of them with NAME=LOG");
	}
	if (rc == 0 && host->log)
		rc = follow(host, err);
	if (rc < 0) {
		sc_host_close(host);
		free(host);
		return rc;
	}
	insert(app, host);
	if (ret_host)
		*ret_host = host;
	return 0;
}

void sc_streams_remove(struct sc_host *host, int code, const char *reason)
{
	struct sc_app *app = host->app;
	size_t hosts = 0, names = 0;

	while (!LIST_EMPTY(&host->visits))
		sc_visit_dismiss(LIST_FIRST(&host->visits), code, reason);
	for (size_t i = 0; i < app->host_count; i++) {
		if (app->hosts[i] != host)
			app->hosts[hosts++] = app->hosts[i];
		if (app->names[i].data != host->name)
			app->names[names++] = app->names[i];
	}
	app->host_count--;
	app->generation++;
	sc_host_close(host);
	free(host);
}
