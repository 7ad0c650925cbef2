/* durable/node/split.c: see durable/node/split.h. */
#include "durable/node/split.h"

#include <sys/param.h>

#include "durable/checksum.h"
#include "durable/engine_internal.h"
#include "durable/node/placement.h"

#define BUFFER_MAX (2U << 30)

struct split {
	struct sc_kv_txn *local;
	const struct sc_ds_split_target *to;
	int table;
	struct sc_bytes buffer;
	unsigned fork_shard; /* registrations are ordered by it */
};

typedef int visitor(struct split *s, struct sc_span key, struct sc_span value, struct sc_err *err);

int sc_ds_split_check(struct sc_kv *local, unsigned shards, struct sc_err *err)
{
	struct sc_kv_txn *txn = NULL;
	int rc = sc_kv_read(local, &txn, err);
	bool divisible = rc < 0 || shards == 1 || !sc_kv_count(txn, SC_DS_SUBS);

	sc_kv_abort(&txn);
	if (divisible)
		return rc;
	sc_err_set(err, SC_E_CONFIG, "cannot import",
		   "the store has subscriptions, which require one shard");
	return sc_err_next(err, "omit --shards, or delete the subscriptions first");
}

/* Visits the local rows of TABLE whose keys begin with PREFIX. */
static int scan(struct split *s, int table, struct sc_span prefix, visitor *visit,
		struct sc_err *err)
{
	struct sc_kv_scan rows = { .txn = s->local, .table = table, .from = prefix };
	int rc = 0;

	while (rc >= 0 && (rc = sc_kv_scan_next(&rows, err)) == 1 &&
	       (!prefix.len || sc_span_starts(rows.key, prefix)))
		rc = visit(s, rows.key, rows.value, err);
	sc_kv_scan_done(&rows);
	return rc < 0 ? rc : 0;
}

static int emit(struct split *s, struct sc_span key, struct sc_span value, struct sc_err *err)
{
	sc_kv_fetch(value);
	return s->to->row(s->to->arg, s->table, key, value, err);
}

static bool belongs(const struct split *s, struct sc_span path)
{
	return sc_ds_place(path, s->to->shards) == s->to->shard;
}

/* 1 if the stream whose sid is at AT in KEY exists and belongs to the shard. */
static int load_own(struct split *s, struct sc_span key, size_t at, struct sc_ds_stream *ret_stream,
		    struct sc_err *err)
{
	int rc = key.len < at + 8
			 ? 0
			 : sc_ds_load_sid(s->local, sc_get_be64(key.data + at), ret_stream, err);

	return rc == 1 ? belongs(s, ret_stream->path) : rc;
}

/* Paths and seals. */
static int visit_path(struct split *s, struct sc_span key, struct sc_span value, struct sc_err *err)
{
	char path[1 + SC_DS_KEY_MAX] = "/";
	size_t len = MIN(key.len, SC_DS_KEY_MAX);

	memcpy(path + 1, key.data, len);
	return belongs(s, sc_span(path, 1 + len)) ? emit(s, key, value, err) : 0;
}

/* Producers and the expiry index. */
static int visit_by_sid(struct split *s, struct sc_span key, struct sc_span value,
			struct sc_err *err)
{
	struct sc_ds_stream stream;
	int rc = load_own(s, key, s->table == SC_DS_EXPIRY ? 8 : 0, &stream, err);

	return rc == 1 ? emit(s, key, value, err) : rc;
}

static int emit_record(struct split *s, struct sc_span key, struct sc_ds_stream *stream,
		       struct sc_err *err)
{
	if (s->to->shards > 1)
		stream->source_sid = stream->fork_at = stream->fork_depth = 0;
	sc_bytes_clear(&s->buffer);
	if (sc_ds_stream_encode(stream, &s->buffer) < 0)
		return sc_err_nomem(err, "cannot import");
	return emit(s, key, sc_bytes_span(&s->buffer), err);
}

/* The next run of the frames in FRAMES, which it advances. */
static struct sc_span take_run(struct sc_span *frames)
{
	struct sc_span run = sc_span(frames->data, 0), message;

	while (sc_ds_frame_first(*frames, &message) &&
	       (!run.len || run.len + SC_DS_FRAME_HEAD + message.len <= SC_DS_RUN_MAX)) {
		run.len += SC_DS_FRAME_HEAD + message.len;
		*frames = sc_span_skip(*frames, SC_DS_FRAME_HEAD + message.len);
	}
	return run;
}

static int emit_runs(struct split *s, const struct sc_ds_stream *stream, struct sc_err *err)
{
	uint64_t at = stream->first;
	int rc = 0;

	while (rc == 0 && at < stream->tail) {
		struct sc_span frames;

		sc_bytes_clear(&s->buffer);
		rc = sc_ds_runs_frames(s->local, stream, at,
				       MIN(stream->tail, at + 16 * SC_DS_RUN_MAX), &s->buffer, err);
		for (frames = sc_bytes_span(&s->buffer); rc == 0 && frames.len;) {
			struct sc_span run = take_run(&frames);

			rc = emit(s, SC_DS_KEY2(stream->sid, at), run, err);
			at += run.len;
		}
	}
	return rc;
}

/* A row of forks becomes a registration. */
static int visit_fork(struct split *s, struct sc_span key, struct sc_span value, struct sc_err *err)
{
	struct sc_ds_stream fork;
	struct sc_ds_key remote;
	int rc = key.len == 16 ? sc_ds_load_sid(s->local, sc_get_be64(key.data + 8), &fork, err)
			       : 0;

	if (rc != 1 || sc_ds_place(fork.path, s->to->shards) != s->fork_shard)
		return rc;
	sc_ds_key_remote_fork(&remote, fork.source_sid, s->fork_shard, fork.sid);
	return emit(s, sc_ds_key_span(&remote), value, err);
}

/* Records, runs and registrations all follow from the streams. */
static int visit_stream(struct split *s, struct sc_span key, struct sc_span record,
			struct sc_err *err)
{
	struct sc_ds_stream stream;
	int rc = sc_ds_record_read(sc_get_be64(key.data), record, &stream, err);

	if (rc < 0 || !belongs(s, stream.path))
		return rc;
	if (stream.gone) /* its forks have their own copies */
		stream.first = stream.tail;
	if (s->table == SC_DS_STREAMS)
		return emit_record(s, key, &stream, err);
	if (s->table == SC_DS_RUNS)
		return emit_runs(s, &stream, err);
	for (s->fork_shard = 0; rc == 0 && stream.forks && s->fork_shard < s->to->shards;
	     s->fork_shard++)
		rc = scan(s, SC_DS_FORKS, key, visit_fork, err);
	return rc;
}

/* A row without its checksum, which SlateDB's own replace. */
static int visit_plain(struct split *s, struct sc_span key, struct sc_span value,
		       struct sc_err *err)
{
	if (s->table == SC_DS_STREAMS) {
		struct sc_ds_stream stream;
		int rc = sc_ds_record_read(sc_get_be64(key.data), value, &stream, err);

		return rc < 0 ? rc : emit_record(s, key, &stream, err);
	}
	if (s->table == SC_DS_META && sc_span_is(key, "format"))
		return emit(s, key, SC_DS_KEY1(SC_DS_FORMAT), err);
	if (s->table == SC_DS_RUNS)
		key.len = MIN(key.len, SC_DS_RUN_KEY);
	return emit(s, key, value, err);
}

int sc_ds_split_table(struct sc_kv_txn *local, int table, const struct sc_ds_split_target *target,
		      struct sc_err *err)
{
	struct split s = { .local = local, .to = target, .table = table, .buffer.max = BUFFER_MAX };
	const struct sc_span all = SC_SPAN("");
	int rc = 0;

	if (target->shards == 1 || table == SC_DS_META)
		rc = table < SC_DS_TABLES ? scan(&s, table, all, visit_plain, err) : 0;
	else if (table == SC_DS_PATHS || table == SC_DS_SEALS)
		rc = scan(&s, table, all, visit_path, err);
	else if (table == SC_DS_PRODUCERS || table == SC_DS_EXPIRY)
		rc = scan(&s, table, all, visit_by_sid, err);
	else if (table == SC_DS_STREAMS || table == SC_DS_RUNS || table == SC_DS_REMOTE_FORKS)
		rc = scan(&s, SC_DS_STREAMS, all, visit_stream, err);
	sc_bytes_done(&s.buffer);
	return rc;
}
