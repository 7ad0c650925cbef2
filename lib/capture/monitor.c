/* capture/monitor.c: the metrics file and the progress line. Both omit the URL, which may be secret. */
#include <poll.h>

#include "base/clock.h"
#include "capture/capture_internal.h"
#include "cli/meter.h"

#define METER_MS 1000

static void put_time(struct sc_metrics *m, const char *name, const char *help, int64_t us)
{
	sc_metrics_family(m, name, help);
	sc_metrics_sample_seconds(m, us);
}

static uint64_t switches_of(const struct sc_capture *c)
{
	return c->watch ? sc_watch_status(c->watch)->switches : 0;
}

static void write_file(struct sc_capture *c, bool running, bool failed)
{
	struct sc_feed_monitor *monitor = &c->monitor;
	struct sc_metrics m = sc_metrics_file_begin(&monitor->file, "sc_capture_");
	const struct sc_capture_result *r = &c->result;
	bool was_failing = monitor->failing;
	struct sc_err err;
	char line[1200];

	put_time(&m, "updated_timestamp_seconds", "When this file was written.", sc_wall_us());
	sc_metrics_put(&m, "running", "0 after the process has exited.", running);
	sc_metrics_put(&m, "failed", "1 if an error ended the capture.", failed);
	sc_metrics_put(&m, "connected", "1 while the feed is connected.",
		       running && sc_client_is_open(c->pipe.client));
	sc_metrics_put(&m, "standby", "1 while it waits to lead the log's store.",
		       running && c->awaits_log && c->o->store.store);
	if (c->o->standby) {
		sc_metrics_put(&m, "standby_ready", "1 while the standby connection can take over.",
			       running && c->standby.is_ready);
		sc_metrics_put(&m, "standby_switches_total", "Switches to the standby connection.",
			       switches_of(c));
	}
	sc_metrics_put(&m, "output_blocked", "1 while the output buffer is full.",
		       running && sc_pipe_full(&c->pipe));
	sc_metrics_put(&m, "connections_total", "Connections opened.", monitor->connections);
	sc_metrics_put(&m, "messages_total", "Messages processed.", r->messages);
	sc_metrics_put(&m, "rows_total", "Rows produced.", r->lines);
	sc_metrics_put(&m, "skipped_messages_total", "Messages that could not be converted.",
		       (c->mapper ? sc_mapper_skipped(c->mapper) : 0) + r->undecoded + r->rejected);
	sc_metrics_put(&m, "refused_rows_total", "Rows that the log refused.",
		       c->writer ? sc_feed_writer_refused(c->writer) : r->refused);
	sc_metrics_put(&m, "feed_gaps_total", "Gaps found by --sequence.", r->gaps);
	sc_metrics_put(&m, "replayed_rows_total", "Rows dropped as a replay.", c->resume.dropped);
	sc_metrics_put(&m, "resets_total", "Times that the cursor was reset.", c->resume.resets);
	sc_metrics_put(&m, "rewinds_total", "Replays that were too long to be recognized.",
		       c->resume.rewinds);
	put_time(&m, "last_message_timestamp_seconds", "Receive time of the last message, or 0.",
		 monitor->message_us);
	put_time(&m, "last_row_timestamp_seconds", "Receive time of the last row, or 0.",
		 monitor->row_us);
	monitor->failing = sc_metrics_file_commit(&monitor->file, &m, &err) < 0;
	if (monitor->failing && !was_failing) {
		sc_err_line(&err, line, sizeof(line));
		sc_pipe_warning(c, line);
	}
}

static void on_due(void *arg)
{
	struct sc_capture *c = arg;

	write_file(c, true, false);
	sc_timer_start(c->monitor.timer, c->o->metrics_ms);
}

static const char *state_name(const struct sc_capture *c)
{
	if (c->pipe.ending)
		return "stopping";
	if (c->awaits_log)
		return c->o->store.store ? "standby" : "opening the log";
	if (sc_client_is_open(c->pipe.client))
		return "connected";
	return c->monitor.connections ? "reconnecting" : "connecting";
}

static void update_meter(void *arg)
{
	struct sc_capture *c = arg;
	struct sc_feed_monitor *monitor = &c->monitor;
	const uint64_t rows = c->result.lines;
	const int64_t now_us = sc_mono_us();
	const double per_s = (double)(rows - monitor->metered_rows) * 1e6 /
			     (double)(now_us - monitor->metered_us);
	const uint64_t switches = switches_of(c);
	char text[160], standby[64] = "";

	if (c->o->standby)
		snprintf(standby, sizeof(standby), ", %s, %llu switch%s",
			 c->standby.is_ready ? "standby ready" : "no standby",
			 (unsigned long long)switches, switches == 1 ? "" : "es");
	snprintf(text, sizeof(text), "%s: %llu row%s, %.0f/s%s", state_name(c),
		 (unsigned long long)rows, rows == 1 ? "" : "s", per_s, standby);
	sc_meter_describe(text);
	monitor->metered_rows = rows;
	monitor->metered_us = now_us;
	sc_timer_start(monitor->meter_timer, METER_MS);
}

static int start_meter(struct sc_capture *c, struct sc_err *err)
{
	int rc = sc_timer_new(c->pipe.loop, update_meter, c, &c->monitor.meter_timer, err);

	c->monitor.metered_us = sc_mono_us();
	if (rc == 0)
		sc_timer_start(c->monitor.meter_timer, METER_MS);
	return rc;
}

static int open_file(struct sc_capture *c, struct sc_err *err)
{
	struct sc_feed_monitor *m = &c->monitor;
	const int64_t begun_us = sc_mono_us(), for_ms = c->o->for_ms;
	const int64_t limit_ms = for_ms < 0 ? SC_PREDECESSOR_WAIT_MS
					    : MIN(for_ms, SC_PREDECESSOR_WAIT_MS);
	int rc;

	while ((rc = sc_metrics_file_open(&m->file, c->o->metrics_file, err)) == SC_E_BUSY &&
	       m->waited_ms < limit_ms) {
		sc_err_clear(err);
		(void)poll(NULL, 0, SC_PREDECESSOR_POLL_MS);
		m->waited_ms = (sc_mono_us() - begun_us) / 1000;
	}
	return rc;
}

int sc_feed_monitor_init(struct sc_capture *c, struct sc_err *err)
{
	int rc = sc_meter_runs() ? start_meter(c, err) : 0;

	if (rc < 0 || !c->o->metrics_file)
		return rc;
	rc = open_file(c, err);
	if (rc == 0)
		rc = sc_timer_new(c->pipe.loop, on_due, c, &c->monitor.timer, err);
	if (rc == 0)
		sc_timer_start(c->monitor.timer, 0);
	return rc;
}

void sc_feed_monitor_done(struct sc_capture *c, bool failed)
{
	if (c->monitor.file.path)
		write_file(c, false, failed);
	sc_metrics_file_close(&c->monitor.file);
}
