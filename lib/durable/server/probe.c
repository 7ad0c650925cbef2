/* durable/server/probe.c: see durable/server/probe.h. */
#include "durable/server/probe.h"

#include <poll.h>
#include <stdatomic.h>
#include <stdlib.h>

#include "base/sys.h"
#include "base/thread.h"

#define PAUSE_MS 500 /* between attempts, whose requests have a backoff of their own */
#define PAUSE_STEP_MS 50
#define WARNING_INTERVAL_MS 60000

struct sc_ds_probe {
	struct sc_ds_node_options o;
	int64_t began_ms, retry_for_ms;
	struct sc_wake *done;
	pthread_t thread;
	atomic_bool is_cancelled, is_retrying, is_done;

	/* The thread's. */
	struct sc_ds_node *node;
	struct sc_err failure;
	int64_t next_warning_ms;
};

static bool should_stop(void *arg)
{
	const struct sc_ds_probe *p = arg;
	bool is_over = p->retry_for_ms >= 0 && sc_lease_clock_ms() - p->began_ms >= p->retry_for_ms;

	return p->is_cancelled || (p->is_retrying && is_over);
}

static bool is_outage(int rc)
{
	return rc == SC_E_UNAVAILABLE || rc == SC_E_TIMEOUT;
}

static void warn(struct sc_ds_probe *p)
{
	struct sc_err warning = p->failure;
	char line[1200];

	if (sc_lease_clock_ms() < p->next_warning_ms)
		return;
	p->next_warning_ms = sc_lease_clock_ms() + WARNING_INTERVAL_MS;
	sc_err_next(&warning, "retrying, and responding with 503 meanwhile");
	sc_err_line(&warning, line, sizeof(line));
	p->o.say(SC_WARNING, NULL, "%s", line);
}

static void *run(void *arg)
{
	struct sc_ds_probe *p = arg;
	int rc = sc_ds_node_open(&p->o, &p->node, &p->failure);

	p->is_retrying = true;
	while (is_outage(rc) && !should_stop(p)) {
		struct sc_err err;

		warn(p);
		for (int ms = 0; ms < PAUSE_MS && !should_stop(p); ms += PAUSE_STEP_MS)
			poll(NULL, 0, PAUSE_STEP_MS);
		rc = sc_ds_node_open(&p->o, &p->node, &err);
		/* An attempt that was cut short does not know what is wrong with the bucket. */
		if (rc < 0 && !should_stop(p))
			p->failure = err;
	}
	p->is_done = true;
	sc_wake_up(p->done);
	return NULL;
}

int sc_ds_probe_start(const struct sc_ds_node_options *options, int64_t retry_for_ms,
		      struct sc_wake *done, struct sc_ds_probe **ret_probe, struct sc_err *err)
{
	struct sc_ds_probe *p = sc_calloc(1, sizeof(*p));
	int failed;

	if (!p)
		return sc_err_nomem(err, "cannot open the store");
	p->o = *options;
	p->o.stop = should_stop;
	p->o.stop_arg = p;
	p->began_ms = sc_lease_clock_ms();
	p->retry_for_ms = retry_for_ms;
	p->done = done;
	failed = sc_thread_start(&p->thread, run, p);
	if (failed) {
		free(p);
		return sc_err_sys(err, SC_E_INTERNAL, failed, "cannot start a thread");
	}
	*ret_probe = p;
	return 0;
}

bool sc_ds_probe_is_done(const struct sc_ds_probe *p)
{
	return p->is_done;
}

int sc_ds_probe_finish(struct sc_ds_probe *p, struct sc_ds_node **ret_node, struct sc_err *err)
{
	int rc;

	p->is_cancelled = true;
	pthread_join(p->thread, NULL);
	rc = p->node ? 0 : p->failure.code;
	if (p->node)
		*ret_node = p->node;
	else if (err)
		*err = p->failure;
	free(p);
	return rc;
}
