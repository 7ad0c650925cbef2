/*
 * work.c: the streams that one transaction of the writer has loaded or changed.
 *
 * What a path's stream is during the transaction stands in an entry; records and runs of messages
 * go into the store once, at the end. Entries live for one transaction: between two of them nothing
 * is kept that the store could contradict (another process may write too).
 */
#include <stdlib.h>

#include "base/clock.h"
#include "base/file.h"
#include "durable/checksum.h"
#include "durable/engine_internal.h"

#define ENTRY_MAX (1u << 30)
#define POOL_MAX 256u      /* entries kept, with their memory */
#define RESERVE (1u << 20) /* of room on the disk, which only deleting and trimming may take */
#define TREES_OF_CALL (16u << 10)
#define TREES_MAX (1u << 20)

static struct sc_ds_entry *take_entry(struct sc_ds *ds)
{
	struct sc_ds_entry *entry = ds->pool;
	struct sc_bytes path, record, run;

	if (!entry) {
		entry = sc_calloc(1, sizeof(*entry));
		if (!entry)
			return NULL;
		sc_bytes_init(&entry->path, ENTRY_MAX);
		sc_bytes_init(&entry->record, ENTRY_MAX);
		sc_bytes_init(&entry->run, ENTRY_MAX);
		return entry;
	}
	ds->pool = entry->next_all;
	ds->pooled--;
	path = entry->path;
	record = entry->record;
	run = entry->run;
	*entry = (struct sc_ds_entry){ .path = path, .record = record, .run = run };
	sc_bytes_clear(&entry->path);
	sc_bytes_clear(&entry->record);
	sc_bytes_clear(&entry->run);
	return entry;
}

static void free_entry(struct sc_ds_entry *entry)
{
	sc_bytes_done(&entry->path);
	sc_bytes_done(&entry->record);
	sc_bytes_done(&entry->run);
	free(entry);
}

void sc_ds_pool_free(struct sc_ds *ds)
{
	while (ds->pool) {
		struct sc_ds_entry *entry = ds->pool;

		ds->pool = entry->next_all;
		free_entry(entry);
	}
}

void sc_ds_work_done(struct sc_ds_work *work)
{
	struct sc_ds *ds = work->ds;

	while (work->entries) {
		struct sc_ds_entry *entry = work->entries;

		work->entries = entry->next_all;
		sc_table_remove(&ds->entries, &entry->by_path);
		if (ds->pooled >= POOL_MAX) {
			free_entry(entry);
			continue;
		}
		entry->next_all = ds->pool;
		ds->pool = entry;
		ds->pooled++;
	}
}

/* The state of ENTRY's path, from the store. */
static int fill(struct sc_ds_work *work, struct sc_ds_entry *entry, struct sc_err *err)
{
	struct sc_ds_stream stream;
	struct sc_span path = sc_span(entry->path.data, entry->path.len);
	int rc = sc_ds_load_path(work->txn, path, &stream, err);

	if (rc <= 0)
		return rc;
	/* what the store shows may move with the next write */
	sc_bytes_clear(&entry->record);
	if (sc_ds_stream_encode(&stream, &entry->record) < 0)
		return sc_err_nomem(err, "cannot load a stream");
	rc = sc_ds_stream_decode(sc_span(entry->record.data, entry->record.len), &entry->stream,
				 err);
	entry->exists = rc == 0;
	entry->stored_us = stream.accessed_us;
	sc_ds_access_see(work->ds, &entry->stream, sc_wall_us());
	return rc;
}

struct sc_ds_entry *sc_ds_work_known(struct sc_ds_work *work, struct sc_span path)
{
	return (struct sc_ds_entry *)sc_table_find(&work->ds->entries, path);
}

int sc_ds_work_path(struct sc_ds_work *work, struct sc_span path, struct sc_ds_entry **ret_entry,
		    struct sc_err *err)
{
	struct sc_ds_entry *entry = sc_ds_work_known(work, path);
	int rc;

	if (entry) {
		*ret_entry = entry;
		return 0;
	}
	entry = take_entry(work->ds);
	if (!entry)
		return sc_err_nomem(err, "cannot load a stream");
	if (sc_bytes_put(&entry->path, path.data, path.len) < 0) {
		free_entry(entry);
		return sc_err_nomem(err, "cannot load a stream");
	}
	entry->next_all = work->entries;
	work->entries = entry;
	sc_table_insert(&work->ds->entries, &entry->by_path, sc_bytes_span(&entry->path));
	rc = fill(work, entry, err);
	if (rc == 0)
		*ret_entry = entry;
	return rc;
}

int sc_ds_work_sid(struct sc_ds_work *work, uint64_t sid, struct sc_ds_entry **ret_entry,
		   struct sc_err *err)
{
	struct sc_ds_stream stream;
	struct sc_ds_entry *entry = NULL;
	int rc = sc_ds_load_sid(work->txn, sid, &stream, err);

	if (rc == 1) {
		rc = sc_ds_work_path(work, stream.path, &entry, err);
		if (entry && (!entry->exists || entry->stream.sid != sid))
			rc = sc_ds_damaged(err, "its path belongs to another stream", sid);
	}
	if (rc == 0)
		*ret_entry = entry;
	return rc;
}

int sc_ds_work_tell(struct sc_ds_work *work, enum sc_ds_happened happened,
		    struct sc_ds_entry *entry, struct sc_err *err)
{
	struct sc_ds *ds = work->ds;
	int rc = work->has_subs ? ds->subs->told(work, happened, entry, err) : 0;

	if (rc < 0 || (happened == SC_DS_CHANGED && entry->told))
		return rc;
	if (SC_ARRAY_RESERVE(ds->events, ds->events_cap, ds->events_count + 1) < 0)
		return sc_err_nomem(err, "cannot record a change");
	ds->events[ds->events_count++] = (struct sc_ds_event){
		.happened = happened,
		.sid = entry->stream.sid,
		.tail = entry->stream.tail,
		.path = sc_span(entry->path.data, entry->path.len),
	};
	entry->told = happened == SC_DS_REMOVED ? 0 : ds->events_count;
	return 0;
}

static int flush_run(struct sc_ds_work *work, struct sc_ds_entry *entry, struct sc_err *err)
{
	struct sc_span run = sc_bytes_span(&entry->run);
	struct sc_ds_key key;
	int rc;

	if (!run.len)
		return 0;
	sc_ds_run_key(work->ds, entry->stream.sid, entry->run_at, sc_get_be(run.data, 4),
		      sc_span_skip(run, SC_DS_FRAME_HEAD), &key);
	rc = sc_kv_put(work->txn, SC_DS_RUNS, sc_ds_key_span(&key), run, err);
	sc_bytes_clear(&entry->run);
	return rc;
}

int sc_ds_work_runs(struct sc_ds_work *work, struct sc_err *err)
{
	int rc = 0;

	for (struct sc_ds_entry *entry = work->entries; rc == 0 && entry; entry = entry->next_all)
		rc = flush_run(work, entry, err);
	return rc;
}

int sc_ds_work_claim(struct sc_ds_work *work, uint64_t bytes, struct sc_err *err)
{
	uint64_t trees, want;

	/* whole pages for the data, and those of the trees, which calls share when they are many */
	work->claimed_bytes += bytes + bytes / 8;
	trees = ++work->claimed_calls * TREES_OF_CALL;
	want = work->claimed_bytes + (trees < TREES_MAX ? trees : TREES_MAX) + RESERVE;
	return want <= work->room ? 0 : sc_kv_room(work->txn, want, &work->room, err);
}

/* A message that is longer than a run: straight into the store's page. */
static int put_long(struct sc_ds_work *work, struct sc_ds_entry *entry, uint64_t at,
		    struct sc_span message, struct sc_err *err)
{
	struct sc_ds_key key;
	char *data;
	int rc;

	sc_ds_run_key(work->ds, entry->stream.sid, at, message.len, message, &key);
	rc = sc_kv_reserve(work->txn, SC_DS_RUNS, sc_ds_key_span(&key),
			   SC_DS_FRAME_HEAD + message.len, &data, err);
	if (rc < 0)
		return rc;
	sc_ds_frame_head((uint32_t)message.len, data);
	memcpy(data + SC_DS_FRAME_HEAD, message.data, message.len);
	return 0;
}

int sc_ds_work_append(struct sc_ds_work *work, struct sc_ds_entry *entry, uint64_t at,
		      const struct sc_ds_messages *messages, struct sc_err *err)
{
	struct sc_ds_messages_walk walk;
	struct sc_span message;
	char head[SC_DS_FRAME_HEAD];
	int rc = 0;

	sc_ds_messages_walk(&walk, messages);
	while (rc == 0 && sc_ds_messages_next(&walk, &message)) {
		size_t size = SC_DS_FRAME_HEAD + message.len;

		if (entry->run.len + size > SC_DS_RUN_MAX)
			rc = flush_run(work, entry, err);
		if (rc == 0 && size > SC_DS_RUN_MAX) {
			rc = put_long(work, entry, at, message, err);
		} else if (rc == 0) {
			if (!entry->run.len)
				entry->run_at = at;
			sc_ds_frame_head((uint32_t)message.len, head);
			if (sc_bytes_put(&entry->run, head, sizeof(head)) < 0 ||
			    sc_bytes_put(&entry->run, message.data, message.len) < 0)
				rc = sc_err_nomem(err, "cannot append");
		}
		at += size;
	}
	return rc;
}

static int flush_entry(struct sc_ds_work *work, struct sc_ds_entry *entry, struct sc_err *err)
{
	struct sc_bytes *scratch = &work->ds->scratch;
	int rc = flush_run(work, entry, err);

	if (rc < 0 || !entry->exists || !entry->dirty)
		return rc;
	entry->dirty = false;
	entry->stored = true;
	return sc_ds_record_put(work->txn, &entry->stream, work->ds->checksums, scratch, err);
}

int sc_ds_work_flush(struct sc_ds_work *work, struct sc_err *err)
{
	char sid[8];
	int rc = 0;

	for (struct sc_ds_entry *entry = work->entries; rc == 0 && entry; entry = entry->next_all)
		rc = flush_entry(work, entry, err);
	if (rc == 0 && work->sid_moved) {
		sc_put_be64(sid, work->next_sid);
		rc = sc_kv_put(work->txn, SC_DS_META, SC_SPAN("sid"), sc_span(sid, 8), err);
	}
	return rc;
}
