/*
 * http_health.c: the server's one list of problems, for /health, the metrics and the log.
 *
 * A load balancer sends an unhealthy server no requests, and readers give up. So the server itself
 * repeats what has failed, once a second, in a thread that may wait for the store.
 */
#include <stdlib.h>

#include "base/sys.h"
#include "durable/condition.h"
#include "durable/server/http_internal.h"

#define ROUND_MS 1000
#define FAILED_READS_MAX 4096

struct failed_read {
	STAILQ_ENTRY(failed_read) link;
	uint64_t position; /* the highest at which this stream failed */
	unsigned shard;
	bool is_log;
	size_t log_at;
	char path[SC_DS_PATH_MAX + 1];
};

struct sc_ds_monitor {
	struct sc_ds_http *http;
	struct sc_timer *timer;
	int logged_status;
	struct sc_ds_jobs *thread;
	struct sc_ds_job round;
	atomic_bool is_running;

	pthread_mutex_t lock;              /* guards the rest */
	STAILQ_HEAD(, failed_read) failed; /* only a round removes entries */
	size_t failed_count;
	bool has_forgotten; /* a failed read could not be recorded */
};

/* Failed reads. */

static struct failed_read *find_or_add(struct sc_ds_monitor *monitor, const struct sc_ds_conn *conn)
{
	struct failed_read *read;

	for (read = STAILQ_FIRST(&monitor->failed); read; read = STAILQ_NEXT(read, link))
		if (sc_span_is(conn->call.request.path, read->path))
			return read;
	read = monitor->failed_count < FAILED_READS_MAX ? sc_malloc(sizeof(*read)) : NULL;
	if (!read)
		return NULL;
	*read = (struct failed_read){ .shard = conn->shard,
				      .is_log = conn->route == SC_DS_ROUTE_LOG,
				      .log_at = conn->log_at };
	(void)sc_span_copy(read->path, sizeof(read->path), conn->call.request.path);
	STAILQ_INSERT_TAIL(&monitor->failed, read, link);
	monitor->failed_count++;
	return read;
}

void sc_ds_conn_read_failed(struct sc_ds_conn *conn, const struct sc_err *err)
{
	struct sc_ds_monitor *monitor = conn->worker->http->monitor;
	const uint64_t position = conn->route == SC_DS_ROUTE_LOG ? conn->log_reader.at
								 : conn->reader.at;
	struct failed_read *read;

	sc_ds_http_warn(monitor->http, err, "");
	sc_ds_answer_busy(&conn->call.answer, "the stream cannot be read now");
	pthread_mutex_lock(&monitor->lock);
	read = find_or_add(monitor, conn);
	if (read && position > read->position)
		read->position = position;
	if (!read && err->code == SC_E_DATA) /* other errors end without a repair */
		monitor->has_forgotten = true;
	pthread_mutex_unlock(&monitor->lock);
}

/* The HTTP status of a read from OFFSET, or a negative code. DS is not used for a log. */
static int read_from(struct sc_ds_http *http, struct sc_ds *ds, const struct failed_read *read,
		     const char *offset)
{
	const struct sc_ds_request request = { .method = SC_DS_GET,
					       .path = sc_span_str(read->path),
					       .query.offset = sc_span_str(offset) };
	struct sc_ds_log_reader log_reader = { 0 };
	struct sc_ds_reader reader = { 0 };
	struct sc_ds_answer answer;
	struct sc_log *log = NULL;
	struct sc_err err;
	int rc;

	sc_ds_answer_init(&answer);
	if (read->is_log)
		rc = sc_ds_log_read(&http->logs, read->log_at, &log, &request, &log_reader, true,
				    &answer, &err);
	else
		rc = sc_ds_read(ds, &request, &reader, true, &answer, &err);
	if (rc == 0)
		rc = answer.status;
	sc_log_close(log);
	sc_ds_answer_done(&answer);
	return rc;
}

static bool read_succeeds(struct sc_ds_http *http, struct sc_ds *ds, const struct failed_read *read)
{
	char offset[SC_DS_OFFSET_TEXT];
	int status;

	sc_ds_offset_format(read->position, offset);
	status = read_from(http, ds, read, offset);
	if (status == 410) /* a trim may have stopped short of the damage */
		status = read_from(http, ds, read, "-1");
	return status > 0;
}

static bool is_resolved(struct sc_ds_http *http, const struct failed_read *read)
{
	struct sc_ds_node *node = http->o.node;
	struct sc_ds_shard_status shard;
	struct sc_ds *ds;
	bool succeeds;

	if (!node || read->is_log)
		return read_succeeds(http, http->ds, read);
	ds = sc_ds_node_acquire(node, read->shard);
	if (!ds) { /* another owner reports its own reads */
		sc_ds_node_shard_status(node, read->shard, &shard);
		return shard.owner[0] != 0;
	}
	succeeds = read_succeeds(http, ds, read);
	sc_ds_node_release(node, read->shard);
	return succeeds;
}

/* Repeats the oldest failed read. False if there is none or it fails again. */
static bool resolve_oldest(struct sc_ds_monitor *monitor)
{
	struct failed_read *oldest, copy;

	pthread_mutex_lock(&monitor->lock);
	oldest = STAILQ_FIRST(&monitor->failed);
	if (oldest)
		copy = *oldest;
	pthread_mutex_unlock(&monitor->lock);
	if (!oldest || !is_resolved(monitor->http, &copy))
		return false;
	pthread_mutex_lock(&monitor->lock);
	if (oldest->position == copy.position) {
		STAILQ_REMOVE_HEAD(&monitor->failed, link);
		monitor->failed_count--;
		free(oldest);
	}
	pthread_mutex_unlock(&monitor->lock);
	return true;
}

/* The list. Its reasons name no stream, because /health needs no token. */

static void add(struct sc_ds_health *health, const char *kind, const char *reason)
{
	sc_verdict_add(&health->verdict, kind, SC_HEALTH_CRITICAL, reason);
}

static void add_outage(struct sc_ds_health *health, const char *kind, const char *reason)
{
	health->outage = reason;
	add(health, kind, reason);
}

static void add_set_aside(struct sc_ds_health *health)
{
	add(health, "set-aside", "maintenance skips a corrupt record; run sc-streams verify");
}

static void examine_local(struct sc_ds *ds, struct sc_ds_health *health)
{
	const struct sc_ds_condition condition = sc_ds_condition_of(ds);
	struct sc_ds_stats stats;
	struct sc_err err;

	if (condition.is_broken || sc_ds_stats(ds, &stats, &err) < 0)
		add_outage(health, "store", "the store takes no writes");
	else if (condition.is_full)
		add_outage(health, "disk",
			   "the disk is full; free some space, or delete or trim streams");
	if (condition.has_set_aside)
		add_set_aside(health);
}

static void examine_node(struct sc_ds_node *node, struct sc_ds_health *health)
{
	struct sc_ds_node_status status;
	const char *shard_problem = NULL;
	bool has_set_aside = false;

	for (unsigned i = 0; i < sc_ds_node_store(node)->shards; i++) {
		struct sc_ds *ds = sc_ds_node_acquire(node, i);
		struct sc_ds_shard_status shard;

		if (ds) {
			has_set_aside |= sc_ds_condition_of(ds).has_set_aside;
			sc_ds_node_release(node, i);
		}
		sc_ds_node_shard_status(node, i, &shard);
		if (shard.problem)
			shard_problem = shard.problem;
	}
	sc_ds_node_status(node, &status);
	if (status.problem)
		add_outage(health, "store", status.problem);
	else
		add(health, "shard", shard_problem);
	if (has_set_aside)
		add_set_aside(health);
}

struct sc_ds_health sc_ds_http_health(struct sc_ds_http *http)
{
	struct sc_ds_monitor *monitor = http->monitor;
	struct sc_ds_health health = { 0 };

	if (http->is_probing) {
		add_outage(&health, "store", SC_DS_PROBING_REASON);
		return health;
	}
	if (http->o.node)
		examine_node(http->o.node, &health);
	else
		examine_local(http->ds, &health);
	pthread_mutex_lock(&monitor->lock);
	if (monitor->failed_count || monitor->has_forgotten)
		add(&health, "unreadable",
		    "a stream cannot be read; run sc-streams verify, or sc-log verify for a log");
	pthread_mutex_unlock(&monitor->lock);
	return health;
}

/* Rounds. */

/* One read that still fails keeps the problem, so the others need not be repeated yet. */
static void run_round(struct sc_ds_job *job)
{
	struct sc_ds_monitor *monitor = SC_CONTAINER_OF(job, struct sc_ds_monitor, round);

	if (monitor->http->ds)
		sc_ds_condition_probe(monitor->http->ds);
	while (!monitor->http->stopping && resolve_oldest(monitor))
		continue;
	monitor->is_running = false;
}

static void on_timer(void *arg)
{
	struct sc_ds_monitor *monitor = arg;
	struct sc_ds_http *http = monitor->http;
	const struct sc_ds_health health = sc_ds_http_health(http);
	char text[256];

	if (http->stopping)
		return;
	if (http->o.say &&
	    sc_verdict_changed(&health.verdict, &monitor->logged_status, text, sizeof(text)))
		http->o.say(health.verdict.count ? SC_WARNING : SC_NOTICE, NULL, "health: %s",
			    text);
	if (!atomic_exchange(&monitor->is_running, true))
		sc_ds_jobs_submit(monitor->thread, &monitor->round);
	sc_timer_start(monitor->timer, ROUND_MS);
}

int sc_ds_monitor_open(struct sc_ds_http *http, struct sc_err *err)
{
	struct sc_ds_monitor *monitor = sc_calloc(1, sizeof(*monitor));
	int rc;

	if (!monitor)
		return sc_err_nomem(err, "cannot serve");
	http->monitor = monitor;
	monitor->http = http;
	monitor->round.run = run_round;
	pthread_mutex_init(&monitor->lock, NULL);
	STAILQ_INIT(&monitor->failed);
	if (http->ds) /* a restart must not hide a full disk */
		sc_ds_condition_probe(http->ds);
	rc = sc_ds_jobs_new(1, &monitor->thread, err);
	if (rc == 0)
		rc = sc_timer_new(http->loop, on_timer, monitor, &monitor->timer, err);
	if (rc == 0)
		sc_timer_start(monitor->timer, ROUND_MS);
	return rc;
}

void sc_ds_monitor_close(struct sc_ds_monitor *monitor)
{
	if (!monitor)
		return;
	sc_ds_jobs_free(monitor->thread);
	while (!STAILQ_EMPTY(&monitor->failed)) {
		struct failed_read *read = STAILQ_FIRST(&monitor->failed);

		STAILQ_REMOVE_HEAD(&monitor->failed, link);
		free(read);
	}
	pthread_mutex_destroy(&monitor->lock);
	free(monitor);
}
