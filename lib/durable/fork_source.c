/* durable/fork_source.c: a shard answers queries about forks. See durable/fork.h. */
#include <sys/param.h>

#include "base/clock.h"
#include "durable/engine_internal.h"
#include "durable/fork.h"

#define PAGE_BYTES (2U << 20) /* and the rest of the message that crosses it */

static int respond(struct sc_ds_answer *answer, const char *text, struct sc_err *err)
{
	answer->status = 200;
	return sc_bytes_puts(&answer->body, text) < 0 ? sc_err_nomem(err, "cannot respond") : 0;
}

/* In the writer's transaction. */

static int add_registration(struct sc_ds_work *work, struct sc_ds_entry *source,
			    const struct sc_ds_fork_query *query, struct sc_err *err)
{
	struct sc_ds_key key;
	struct sc_span value;
	int rc;

	sc_ds_key_remote_fork(&key, source->stream.sid, query->shard, query->sid);
	rc = sc_kv_get(work->txn, SC_DS_REMOTE_FORKS, sc_ds_key_span(&key), &value, err);
	if (rc != 0)
		return rc < 0 ? rc : 0;
	source->stream.forks++;
	source->dirty = true;
	return sc_kv_put(work->txn, SC_DS_REMOTE_FORKS, sc_ds_key_span(&key), SC_SPAN(""), err);
}

static int register_fork(struct sc_ds_call *call, struct sc_ds_work *work, struct sc_err *err)
{
	const struct sc_ds_fork_query *query = call->asked;
	const struct sc_ds_create plan = { .asked = query->asked };
	struct sc_ds_fork_point point = { .at = 0 };
	struct sc_ds_fork_grant grant;
	int rc = sc_ds_find_fork(work, &plan, sc_wall_us(), &point, &call->answer, err);

	if (rc <= 0)
		return rc;
	grant = (struct sc_ds_fork_grant){ point.source->stream, point.at, point.prefix };
	if (grant.at - MIN(grant.source.first, grant.at) + grant.prefix.len > query->copy_max) {
		sc_ds_answer_error(&call->answer, 413,
				   "the source is in another shard, and too large to copy; fork it "
				   "within its group, or raise --max-fork-copy");
		return 0;
	}
	call->answer.status = 200;
	if (sc_ds_fork_grant_encode(&grant, &call->answer.body) < 0)
		return sc_err_nomem(err, "cannot register a fork");
	return add_registration(work, point.source, query, err);
}

/* A source keeps its path while a fork is registered, so the path finds the right stream. */
static int release_fork(struct sc_ds_call *call, struct sc_ds_work *work, struct sc_err *err)
{
	const struct sc_ds_fork_query *query = call->asked;
	struct sc_ds_entry *source;
	struct sc_ds_key key;
	int rc = sc_ds_work_path(work, query->asked.forked_from, &source, err);

	if (rc == 0 && source->exists) {
		sc_ds_key_remote_fork(&key, source->stream.sid, query->shard, query->sid);
		rc = sc_kv_del(work->txn, SC_DS_REMOTE_FORKS, sc_ds_key_span(&key), err);
	}
	if (rc == 1) {
		source->stream.forks -= source->stream.forks > 0;
		source->dirty = true;
		if (source->stream.gone && !source->stream.forks)
			rc = sc_ds_purge(work, source, err);
	}
	return rc < 0 ? rc : respond(&call->answer, SC_DS_FORK_ABSENT, err);
}

/* In a read transaction. */

static int read_page(struct sc_kv_txn *txn, const struct sc_ds_fork_query *query,
		     struct sc_ds_answer *answer, struct sc_err *err)
{
	struct sc_ds_stream source;
	struct sc_ds_key key;
	struct sc_span value;
	int rc = sc_ds_load_path(txn, query->asked.forked_from, &source, err);

	if (rc == 1) {
		sc_ds_key_remote_fork(&key, source.sid, query->shard, query->sid);
		rc = sc_kv_get(txn, SC_DS_REMOTE_FORKS, sc_ds_key_span(&key), &value, err);
	}
	if (rc < 0)
		return rc;
	if (rc == 0 || query->from < source.first || query->from >= query->to ||
	    query->to > source.tail) {
		sc_ds_answer_busy(answer, "the source was trimmed while it was being copied");
		return 0;
	}
	answer->status = 200;
	return sc_ds_runs_frames(txn, &source, query->from,
				 MIN(query->to, query->from + PAGE_BYTES), &answer->body, err);
}

/* Sids are never reused, so "absent" is final once the sid has been assigned. A former owner that
 * has not seen it assigned must not report it as absent. */
static int check_fork(struct sc_kv_txn *txn, const struct sc_ds_fork_query *query,
		      struct sc_ds_answer *answer, struct sc_err *err)
{
	struct sc_ds_stream fork;
	struct sc_span next;
	bool absent;
	int rc = sc_kv_get(txn, SC_DS_META, SC_SPAN("sid"), &next, err);

	absent = rc == 1 && next.len == 8 && query->sid < sc_get_be64(next.data);
	if (absent) {
		rc = sc_ds_load_sid(txn, query->sid, &fork, err);
		absent = rc == 0;
	}
	return rc < 0 ? rc : respond(answer, absent ? SC_DS_FORK_ABSENT : SC_DS_FORK_PRESENT, err);
}

static void serve_read(struct sc_ds *ds, const struct sc_ds_fork_query *query,
		       struct sc_ds_answer *answer)
{
	struct sc_kv_txn *txn = NULL;
	struct sc_err err;
	int rc = sc_kv_read(ds->kv, &txn, &err);

	if (rc == 0)
		rc = query->op == SC_DS_FORK_READ ? read_page(txn, query, answer, &err)
						  : check_fork(txn, query, answer, &err);
	sc_kv_abort(&txn);
	if (rc < 0) {
		sc_ds_trouble(ds, &err);
		sc_ds_answer_busy(answer, "the stream cannot be read now");
	}
}

void sc_ds_fork_serve(struct sc_ds *ds, const struct sc_ds_fork_query *query,
		      struct sc_ds_answer *answer)
{
	struct sc_ds_call call = {
		.request.path = query->asked.forked_from,
		.work = query->op == SC_DS_FORK_REGISTER ? register_fork : release_fork,
		.asked = query,
	};

	sc_ds_answer_clear(answer);
	if (query->op == SC_DS_FORK_READ || query->op == SC_DS_FORK_CHECK)
		serve_read(ds, query, answer);
	else
		sc_ds_call_work(ds, &call, answer);
}
