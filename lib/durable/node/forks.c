/* durable/node/forks.c: see durable/node/forks.h. */
#include "durable/node/forks.h"

#include <poll.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/sys.h"
#include "base/thread.h"
#include "durable/backend.h"
#include "durable/node/peer.h"

#define HANDOVER_MS 3000 /* a client's fork waits this long for a shard to get an owner */
#define RETRY_MS 100
#define SETTLE_MS 2000 /* a client's DELETE waits this long for the source's shard */
#define REPAIR_QUERY_MS 5000
#define REPAIR_RETRY_MS 1000
#define TICK_MS 100

struct schedule {
	uint64_t term;
	int64_t repair_ms, audit_ms;
};

struct sc_ds_forks {
	struct sc_ds_forks_options o;
	pthread_t thread;
	atomic_bool stopping;
	struct schedule schedules[SC_DESCRIPTOR_SHARDS_MAX]; /* the thread's */
};

/* A series of queries from one shard. Once another shard has failed, it is not asked again. */
struct session {
	struct sc_ds_fork_shard shard;
	struct sc_ds_forks *forks;
	int64_t patience_ms, timeout_ms;
	struct sc_ds_peer *peer; /* NULL until it is needed */
	unsigned asked;          /* the shard, and the epoch of its owner */
	uint64_t epoch;
	bool failed[SC_DESCRIPTOR_SHARDS_MAX];
};

bool sc_ds_forks_place(const struct sc_ds_node *node, const struct sc_ds_fork_query *query,
		       unsigned *ret_shard)
{
	if (query->shard >= sc_ds_node_store(node)->shards)
		return false;
	*ret_shard = query->op == SC_DS_FORK_CHECK
			     ? query->shard
			     : sc_ds_node_place(node, query->asked.forked_from);
	return true;
}

bool sc_ds_forks_crosses(const struct sc_ds_node *node, unsigned shard,
			 const struct sc_ds_request *request)
{
	return request->method == SC_DS_PUT && sc_ds_path_valid(request->forked_from) &&
	       sc_ds_node_place(node, request->forked_from) != shard;
}

static bool is_pointless(void *arg)
{
	const struct session *s = arg;
	struct sc_ds_shard_status status;

	sc_ds_node_shard_status(s->forks->o.node, s->asked, &status);
	return sc_ds_stopping(s->shard.ds) || status.tenure.record.epoch != s->epoch;
}

static int open_peer(struct session *s, struct sc_err *err)
{
	const struct sc_ds_peer_options options = {
		.node = s->forks->o.node,
		.tls = s->forks->o.tls,
		/* This host passes any --host. */
		.headers = (const char *const[]){ "Host: localhost", NULL },
		.timeout_ms = s->timeout_ms,
		.stop = is_pointless,
		.stop_arg = s,
	};

	return sc_ds_peer_open(&options, &s->peer, err);
}

static bool is_response(int status)
{
	return status == 200 || status == 400 || status == 404 || status == 409 || status == 413 ||
	       status == 503;
}

/* As sc_ds_peer_post. */
static int ask_peer(struct session *s, const struct sc_ds_shard_status *status,
		    const struct sc_ds_fork_query *query, struct sc_ds_answer *answer,
		    struct sc_err *err)
{
	static const char tried[] = "cannot ask about a fork at";
	char buffer[SC_DS_FORK_QUERY_MAX];
	struct sc_bytes body = sc_bytes_fixed(buffer, sizeof(buffer));
	int rc = s->peer ? 0 : open_peer(s, err);

	if (rc < 0)
		return rc;
	if (s->forks->o.tls_only && !sc_span_starts_nocase(sc_span_str(status->owner), "https:"))
		rc = sc_err_set(err, SC_E_CONFIG, tried,
				"this node uses TLS, but that URL does not");
	else if (sc_ds_fork_query_encode(query, &body) < 0)
		rc = sc_err_nomem(err, tried);
	else
		rc = sc_ds_peer_post(s->peer, status, SC_DS_FORKS_TARGET, sc_bytes_span(&body),
				     answer, err);
	if (rc == 0 && !is_response(answer->status))
		rc = sc_err_set(err, SC_E_PROTOCOL, tried, "it responded with status %d",
				answer->status);
	if (rc < 0)
		sc_err_on(err, "the owner", status->owner);
	return rc;
}

/* False if the shard's owner did not answer. */
static bool attempt(struct session *s, const struct sc_ds_fork_query *query,
		    struct sc_ds_answer *answer)
{
	const struct sc_ds_forks_options *o = &s->forks->o;
	struct sc_ds *ds = sc_ds_node_acquire(o->node, s->asked);
	struct sc_ds_shard_status status;
	struct sc_err err;
	int rc = 1;

	if (ds) {
		bool valid;

		sc_ds_fork_serve(ds, query, answer);
		valid = sc_ds_node_valid(o->node, s->asked);
		sc_ds_node_release(o->node, s->asked);
		return valid;
	}
	sc_ds_node_shard_status(o->node, s->asked, &status);
	s->epoch = status.tenure.record.epoch;
	if (status.owner[0])
		rc = ask_peer(s, &status, query, answer, &err);
	if (rc < 0 && !is_pointless(s))
		o->warn(o->arg, &err);
	if (rc != 0)
		sc_ds_node_refresh(o->node, s->asked);
	return rc == 0;
}

static void ask(void *arg, const struct sc_ds_fork_query *query, struct sc_ds_answer *answer)
{
	struct session *s = arg;
	int64_t until_ms = sc_lease_clock_ms() + s->patience_ms;
	bool exists = sc_ds_forks_place(s->forks->o.node, query, &s->asked);

	while (exists && !s->failed[s->asked] && !sc_ds_stopping(s->shard.ds)) {
		if (attempt(s, query, answer))
			return;
		if (sc_lease_clock_ms() < until_ms)
			poll(NULL, 0, RETRY_MS);
		else
			s->failed[s->asked] = true;
	}
	sc_ds_answer_busy(answer, "the shard of the fork's source is unavailable");
}

static void begin_session(struct session *s, struct sc_ds_forks *forks, unsigned shard,
			  struct sc_ds *ds, int64_t timeout_ms)
{
	*s = (struct session){
		.shard = { ds, shard, forks->o.copy_max, ask, s },
		.forks = forks,
		.timeout_ms = MIN(timeout_ms, forks->o.timeout_ms),
	};
}

void sc_ds_forks_create(struct sc_ds_forks *forks, unsigned shard, struct sc_ds *ds,
			const struct sc_ds_request *request, struct sc_ds_answer *answer)
{
	struct session s;

	begin_session(&s, forks, shard, ds, INT64_MAX);
	s.patience_ms = MIN(HANDOVER_MS, s.timeout_ms);
	sc_ds_fork_create(&s.shard, request, answer);
	sc_ds_peer_close(s.peer);
}

void sc_ds_forks_settle(struct sc_ds_forks *forks, unsigned shard, struct sc_ds *ds, uint64_t sid)
{
	struct session s;

	begin_session(&s, forks, shard, ds, SETTLE_MS);
	(void)sc_ds_fork_settle(&s.shard, sid);
	sc_ds_peer_close(s.peer);
}

/* The repair thread. Both jobs run at the start of each term. */

static void repair_shard(struct session *s)
{
	const struct sc_ds_forks_options *o = &s->forks->o;
	struct schedule *schedule = &s->forks->schedules[s->shard.number];
	struct sc_ds_shard_status status;
	struct sc_err err;
	int rc = 0;

	sc_ds_node_shard_status(o->node, s->shard.number, &status);
	if (status.tenure.claims != schedule->term)
		*schedule = (struct schedule){ .term = status.tenure.claims };
	if (sc_ds_fork_take_due(s->shard.ds) && schedule->repair_ms == INT64_MAX)
		schedule->repair_ms = 0;
	if (sc_lease_clock_ms() >= schedule->repair_ms) {
		rc = sc_ds_fork_repair(&s->shard, &err);
		schedule->repair_ms = rc ? sc_lease_clock_ms() + REPAIR_RETRY_MS : INT64_MAX;
	}
	if (rc >= 0 && sc_lease_clock_ms() >= schedule->audit_ms) {
		rc = sc_ds_fork_audit(&s->shard, &err);
		schedule->audit_ms = sc_lease_clock_ms() + o->audit_ms;
	}
	if (rc < 0 && !sc_ds_stopping(s->shard.ds))
		o->warn(o->arg, &err);
}

static void *run_repairs(void *arg)
{
	struct sc_ds_forks *forks = arg;
	struct sc_ds_node *node = forks->o.node;

	while (!forks->stopping) {
		struct session s;

		begin_session(&s, forks, 0, NULL, REPAIR_QUERY_MS);
		for (; s.shard.number < sc_ds_node_store(node)->shards; s.shard.number++) {
			s.shard.ds = sc_ds_node_acquire(node, s.shard.number);
			if (!s.shard.ds)
				continue;
			repair_shard(&s);
			sc_ds_node_release(node, s.shard.number);
		}
		sc_ds_peer_close(s.peer);
		poll(NULL, 0, TICK_MS);
	}
	return NULL;
}

int sc_ds_forks_start(const struct sc_ds_forks_options *options, struct sc_ds_forks **ret_forks,
		      struct sc_err *err)
{
	struct sc_ds_forks *forks = sc_calloc(1, sizeof(*forks));
	int failed;

	if (!forks)
		return sc_err_nomem(err, "cannot start a thread");
	forks->o = *options;
	failed = sc_thread_start(&forks->thread, run_repairs, forks);
	if (failed) {
		free(forks);
		return sc_err_sys(err, SC_E_INTERNAL, failed, "cannot start a thread");
	}
	*ret_forks = forks;
	return 0;
}

void sc_ds_forks_stop(struct sc_ds_forks *forks)
{
	if (!forks)
		return;
	forks->stopping = true;
	pthread_join(forks->thread, NULL);
	free(forks);
}
