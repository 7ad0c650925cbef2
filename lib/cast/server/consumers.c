/*
 * cast/server/consumers.c: progress reports, and the named consumers of each stream.
 *
 * They are only for monitoring: no report affects which rows a client gets. They are shared through the
 * log's directory with local readers and the next server, unless that is read-only.
 */
#include <stdlib.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/hex.h"
#include "base/jsonw.h"
#include "base/sys.h"
#include "cast/server/app.h"
#include "cast/server/name.h"
#include "cast/wire/progress.h"
#include "health/consumers.h"
#include "net/http/metrics.h"

#define CONSUMERS_MAX 100U /* of one stream */
#define INFIX "/consumers/"

struct sc_consumer {
	char name[SC_CONSUMER_NAME_MAX + 1];
	LIST_HEAD(, sc_visit) visits;
	struct sc_position left;     /* of the connection that closed last */
	struct sc_log_point waiting; /* caches the time of its oldest unfinished row */
	bool retired; /* stays in the metrics, so that it does not count as missing */
	uint64_t connections, finished, lag_rows; /* these and lag_us are set by measure */
	int64_t lag_us;
	uint64_t set_aside;         /* rows, in its latest run */
	bool is_local;              /* a reader of the log runs under this name */
	struct sc_status saved;     /* as last read or written */
	struct sc_consumer_run run; /* as last reported */
	int hold_fd;                /* while it has connections; or -1 */
	LIST_ENTRY(sc_consumer) link;
};

static void measure(const struct sc_host *host, struct sc_consumer *c);

static void save(const struct sc_host *host, struct sc_consumer *c, bool newly_set_aside)
{
	const char *log = sc_log_path(host->log);
	const bool is_connected = !LIST_EMPTY(&c->visits);
	bool is_due = newly_set_aside || c->saved.set_aside != c->set_aside;

	measure(host, c);
	if (c->connections > 1 && c->saved.started_us) /* the other run has not been killed */
		c->saved.restarts = 0;
	is_due |= sc_jobs_update_consumer(&c->saved, &c->run, c->finished, !c->lag_rows);
	/* The time of the report that a leaving consumer gets starts the wait for its return. */
	is_due |= !is_connected || !c->saved.updated_us || c->saved.retired;
	c->saved.set_aside = c->set_aside;
	c->saved.retired = false;
	if (c->retired)
		c->saved = (struct sc_status){ .retired = true };
	if (is_due)
		(void)sc_status_write_consumer(log, c->name, &c->saved, newly_set_aside, NULL);
	if (!is_connected)
		sc_close(&c->hold_fd);
	else if (c->hold_fd < 0)
		c->hold_fd = sc_jobs_hold_served(log, c->name);
}

/* Retired consumers go first, then the one that was heard from longest ago. */
static bool evict(struct sc_host *host)
{
	struct sc_consumer *oldest = NULL;
	char name[SC_STATUS_NAME_SIZE];

	for (struct sc_consumer *c = LIST_FIRST(&host->consumers); c; c = LIST_NEXT(c, link))
		if (LIST_EMPTY(&c->visits) &&
		    (!oldest || c->left.reported_us <= oldest->left.reported_us))
			oldest = c;
	if (!host->warned_consumers && !(oldest && oldest->retired)) {
		host->warned_consumers = true;
		sc_app_say(host->app, SC_WARNING,
			   "stream '%s' has more than %u consumer names, so some are not shown; "
			   "give each consumer a constant --name",
			   host->name, CONSUMERS_MAX);
	}
	if (!oldest)
		return false;
	sc_status_remove(sc_log_path(host->log), sc_status_of_consumer(oldest->name, name));
	LIST_REMOVE(oldest, link);
	free(oldest);
	return true;
}

/* NULL: there is no room. */
static struct sc_consumer *find_or_add(struct sc_host *host, const char *name)
{
	struct sc_consumer *c;
	size_t count = 0;

	for (c = LIST_FIRST(&host->consumers); c; c = LIST_NEXT(c, link), count++)
		if (strcmp(c->name, name) == 0)
			return c;
	c = count < CONSUMERS_MAX || evict(host) ? sc_calloc(1, sizeof(*c)) : NULL;
	if (!c)
		return NULL;
	sc_span_copy(c->name, sizeof(c->name), sc_span_str(name));
	c->hold_fd = -1;
	LIST_INSERT_HEAD(&host->consumers, c, link);
	return c;
}

/* Adopts what another process has reported. */
static void load(void *arg, const char *consumer)
{
	struct sc_host *host = arg;
	const char *log = sc_log_path(host->log);
	char name[SC_STATUS_NAME_SIZE];
	struct sc_status status;
	struct sc_consumer *c;

	if (!sc_consumer_name_valid(sc_span_str(consumer)))
		return;
	status = sc_status_read(log, sc_status_of_consumer(consumer, name));
	c = status.updated_us ? find_or_add(host, consumer) : NULL;
	if (!c)
		return;
	c->is_local = sc_status_is_held(log, name);
	/* After a failed write, the server knows more than the file. */
	if (status.updated_us <= c->saved.updated_us || !LIST_EMPTY(&c->visits))
		return;
	c->saved = status;
	c->retired = status.retired;
	c->set_aside = status.set_aside;
	c->left = (struct sc_position){ 0 };
	if (!c->retired)
		sc_position_report(&c->left, host->stream, status.finished);
}

void sc_consumers_exchange(struct sc_host *host)
{
	for (struct sc_consumer *c = LIST_FIRST(&host->consumers); c; c = LIST_NEXT(c, link)) {
		c->is_local = false;
		if (!LIST_EMPTY(&c->visits))
			save(host, c, false);
	}
	sc_status_each_consumer(sc_log_path(host->log), load, host);
}

/* A name that the server has forgotten is recorded too, because an alert may still wait for it. */
static struct sc_reply retire(struct sc_host *host, const char *name)
{
	struct sc_consumer *c;
	bool known;

	sc_consumers_exchange(host);
	c = find_or_add(host, name);
	known = c && (c->retired || c->left.reported_us);
	if (!c)
		return (struct sc_reply){
			.status = 409,
			.body = SC_SPAN("too many consumers are connected; stop one first\n")
		};
	if (!LIST_EMPTY(&c->visits) || c->is_local)
		return (struct sc_reply){
			.status = 409, .body = SC_SPAN("the consumer is connected; stop it first\n")
		};
	c->retired = true;
	c->left = (struct sc_position){ 0 };
	save(host, c, false);
	sc_app_say(host->app, SC_NOTICE, "consumer '%s' of stream '%s' was retired", name,
		   host->name);
	return (struct sc_reply){
		.status = 200,
		.body = sc_span_str(known ? "retired\n" : "retired, but this name was not listed\n")
	};
}

struct sc_reply sc_consumers_delete(struct sc_app *app, const struct sc_grant *grant,
				    struct sc_span path)
{
	struct sc_span rest = sc_span_skip(path, path.len > 0);
	const char *infix = memmem(rest.data, rest.len, INFIX, strlen(INFIX));
	size_t len = infix ? (size_t)(infix - rest.data) : 0;
	char decoded[SC_HOST_NAME_MAX], text[3 * SC_CONSUMER_NAME_MAX + 1];
	const struct sc_span stream = sc_name_resolve(app, sc_span(rest.data, len), decoded);
	struct sc_host *host = sc_directory_host(app, stream);
	struct sc_bytes name = sc_bytes_fixed(text, sizeof(text));
	struct sc_reply refusal = { 0 };

	if (!infix)
		return (struct sc_reply){ .status = 405,
					  .fields = "Allow: GET, HEAD\r\n",
					  .body = SC_SPAN("only /STREAM" INFIX
							  "NAME can be deleted\n") };
	if (!sc_permit_stream(grant, SC_MAY_READ, stream, &refusal))
		return refusal;
	if (!host || !host->log)
		return (struct sc_reply){
			.status = 404,
			.body = SC_SPAN("no log is served under that name; see /stats\n")
		};
	if (sc_percent_decode(&name, sc_span_skip(rest, len + strlen(INFIX)), 0) < 0 ||
	    !sc_consumer_name_valid(sc_bytes_span(&name)))
		return (struct sc_reply){ .status = 400,
					  .body = SC_SPAN("a name is " SC_CONSUMER_NAME_RULE
							  ", percent-encoded\n") };
	return retire(host, sc_bytes_str(&name));
}

struct sc_last_run sc_consumers_last_run(const struct sc_host *host, struct sc_span encoded_name)
{
	char text[3 * SC_CONSUMER_NAME_MAX + 1], file[SC_STATUS_NAME_SIZE];
	struct sc_bytes name = sc_bytes_fixed(text, sizeof(text));
	struct sc_last_run last = { .exists = false };
	struct sc_status status;

	if (!encoded_name.len || sc_percent_decode(&name, encoded_name, 0) < 0 ||
	    !sc_consumer_name_valid(sc_bytes_span(&name)))
		return last;
	status = sc_status_read(sc_log_path(host->log),
				sc_status_of_consumer(sc_bytes_str(&name), file));
	last = sc_jobs_last_run(&status);
	if (sc_log_store(host->log)) /* it may have continued on another replica */
		last.may_be_stale = true;
	return last;
}

static struct sc_position *position_of(struct sc_visit *v)
{
	if (v->subscriber)
		return sc_subscriber_position(v->subscriber);
	if (v->consumer) { /* what the filter of its subscription dropped still counts */
		v->position.sent = v->consumer->left.sent;
		v->position.scanned = v->consumer->left.scanned;
	}
	return &v->position;
}

static void join(struct sc_visit *v, const struct sc_progress_report *report)
{
	const char *name = report->name;
	const struct sc_status *saved;
	char text[SC_JOBS_TAKEOVER_SIZE];

	load(v->host, name); /* a local run may have ended since the last exchange */
	v->consumer = find_or_add(v->host, name);
	if (!v->consumer)
		return;
	saved = &v->consumer->saved;
	/* A healthy job may have finished rows before its first report. */
	if (saved->failing && saved->started_us != report->run.started_us &&
	    sc_jobs_is_takeover(sc_jobs_last_run(saved), report->finished, SC_RUN_SAVED_CURSOR))
		sc_app_say(v->app, SC_WARNING, "stream '%s': %s", v->host->name,
			   sc_jobs_describe_takeover(name, saved->finished, report->finished,
						     SC_RUN_SAVED_CURSOR, text));
	v->consumer->retired = false;
	LIST_INSERT_HEAD(&v->consumer->visits, v, consumer_link);
}

/* The position stays as last reported. A run that is working under the same name prevails. */
static void note_failed_start(struct sc_host *host, const struct sc_progress_report *report)
{
	struct sc_consumer *c;

	load(host, report->name);
	c = find_or_add(host, report->name);
	if (!c || !LIST_EMPTY(&c->visits) || c->is_local)
		return;
	c->retired = false;
	c->run = report->run;
	sc_position_report(&c->left, host->stream, c->left.finished);
	save(host, c, false);
}

void sc_consumers_message(struct sc_visit *v, struct sc_span text)
{
	struct sc_progress_report report;
	bool newly_set_aside, was_overtaken;

	if (!sc_progress_parse(text, &report))
		return;
	if (!report.stream_id[0] && report.name[0] && report.run.end == SC_RUN_FAILED)
		note_failed_start(v->host, &report);
	/* After the log was recreated, the offset of another stream id means another row. */
	if (strcmp(report.stream_id, sc_log_stream_id(v->host->log)) != 0)
		return;
	sc_position_report(position_of(v), v->host->stream, report.finished);
	if (!v->consumer && report.name[0])
		join(v, &report);
	if (!v->consumer)
		return;
	/* A run repeats its count after a reconnect, and the next run begins with 0. */
	newly_set_aside = report.set_aside && report.set_aside != v->consumer->set_aside;
	v->consumer->set_aside = report.set_aside;
	/* The final report has a connection of its own, so it can overtake earlier ones. */
	was_overtaken = report.run.started_us == v->consumer->run.started_us &&
			v->consumer->run.end && !report.run.end;
	if (!was_overtaken)
		v->consumer->run = report.run;
	if (newly_set_aside || v->consumer->hold_fd < 0 || report.run.end)
		save(v->host, v->consumer, newly_set_aside);
}

void sc_consumers_leave(struct sc_visit *v)
{
	struct sc_consumer *c = v->consumer;
	struct sc_position position;

	if (!c)
		return;
	position = *position_of(v);
	if (position.reported_us < c->left.reported_us) { /* it outlasted a newer connection */
		position.finished = c->left.finished;
		position.reported_us = c->left.reported_us;
	}
	c->left = position;
	LIST_REMOVE(v, consumer_link);
	v->consumer = NULL;
	/* The end of its run cannot be known if we stop, or if it may continue on another replica. */
	if (!c->run.end && (v->app->service.closing || sc_log_store(v->host->log)))
		c->run.started_us = 0;
	save(v->host, c, false);
}

/* Of several connections, the slowest counts. */
static void measure(const struct sc_host *host, struct sc_consumer *c)
{
	const struct sc_position *slowest = &c->left;
	struct sc_log_point point;

	c->connections = 0;
	for (struct sc_visit *v = LIST_FIRST(&c->visits); v; v = LIST_NEXT(v, consumer_link)) {
		const struct sc_position *p = position_of(v);

		if (!c->connections++ || sc_position_finished(p) < sc_position_finished(slowest))
			slowest = p;
	}
	c->connections += c->is_local;
	c->finished = sc_position_finished(slowest);
	c->lag_rows = c->retired ? 0 : sc_position_lag(slowest, host->stream, c->connections > 0);
	if (c->lag_rows && c->waiting.offset != c->finished + 1 &&
	    sc_log_locate(host->log, c->finished + 1, &point, NULL) >= 0) {
		const int64_t deleted_us = sc_consumer_deleted_us(host->log, c->finished);

		c->waiting.offset = c->finished + 1;
		c->waiting.time_us = deleted_us ? deleted_us : point.time_us;
	}
	c->lag_us = c->lag_rows && c->waiting.time_us ? MAX(sc_wall_us() - c->waiting.time_us, 0)
						      : 0;
}

void sc_consumers_stats(const struct sc_host *host, struct sc_jsonw *w)
{
	sc_jsonw_array(w, "consumers");
	for (struct sc_consumer *c = LIST_FIRST(&host->consumers); c; c = LIST_NEXT(c, link)) {
		if (c->retired)
			continue;
		measure(host, c);
		sc_jsonw_object(w, NULL);
		sc_jsonw_str(w, "name", c->name);
		sc_jsonw_u64(w, "connections", c->connections);
		sc_jsonw_str(w, "state",
			     sc_consumer_state_word(
				     sc_consumer_state_of(&c->saved, c->connections > 0)));
		sc_jsonw_u64(w, "finished_offset", c->finished);
		sc_jsonw_u64(w, "lag_rows", c->lag_rows);
		sc_jsonw_seconds(w, "lag_s", c->lag_us);
		if (sc_consumer_is_behind(c->name, c->lag_us / 1000))
			sc_jsonw_bool(w, "behind", true);
		if (c->set_aside)
			sc_jsonw_u64(w, "set_aside_rows", c->set_aside);
		sc_jsonw_end(w);
	}
	sc_jsonw_end(w);
}

enum family { RETIRED, CONNECTIONS, LAG_ROWS, SET_ASIDE, LAG_SECONDS };

static void put_samples(const struct sc_host *host, enum family family, struct sc_metrics *m)
{
	for (struct sc_consumer *c = LIST_FIRST(&host->consumers); c; c = LIST_NEXT(c, link)) {
		if (family == RETIRED) /* the first one, so that all families agree */
			measure(host, c);
		else if (c->retired)
			continue;
		sc_metrics_label(m, "stream", sc_span_str(host->name));
		sc_metrics_label(m, "consumer", sc_span_str(c->name));
		if (family == LAG_SECONDS)
			sc_metrics_sample_seconds(m, c->lag_us);
		else if (family == RETIRED)
			sc_metrics_sample(m, c->retired);
		else if (family == SET_ASIDE)
			sc_metrics_sample(m, c->set_aside);
		else
			sc_metrics_sample(m, family == LAG_ROWS ? c->lag_rows : c->connections);
	}
}

void sc_consumers_metrics(const struct sc_app *app, struct sc_metrics *m)
{
	static const char *const families[][2] = {
		[RETIRED] = { "consumer_retired", "1 if the named consumer was retired." },
		[CONNECTIONS] = { "consumer_connections", "Clients connected under this name." },
		[LAG_ROWS] = { "consumer_lag_rows", "Rows that the consumer has not finished." },
		[SET_ASIDE] = { "consumer_set_aside_rows", "Rows that its latest run set aside." },
		[LAG_SECONDS] = { "consumer_lag_seconds",
				  "Age of its oldest unfinished row, or 0." },
	};

	for (enum family f = RETIRED; f <= LAG_SECONDS; f++) {
		sc_metrics_family(m, families[f][0], families[f][1]);
		for (size_t i = 0; i < app->host_count; i++)
			put_samples(app->hosts[i], f, m);
	}
}

void sc_consumers_free(struct sc_host *host)
{
	for (struct sc_consumer *c = LIST_FIRST(&host->consumers), *next; c; c = next) {
		next = LIST_NEXT(c, link);
		sc_close(&c->hold_fd);
		free(c);
	}
}
