/*
 * slatedb/memtable.c: when memtables are flushed.
 *
 * SlateDB flushes a full one itself. A flush also keeps the WAL short, because the next open replays
 * it. And the writers of a process share one budget, above which the largest memtable is flushed:
 * a fixed part for each would give a busy database more small tables than compaction can merge.
 */
#include "base/thread.h"
#include "slatedb/db_internal.h"

#define WAL_COMMITS_MAX 256
#define BUDGET_BYTES (64U << 20)

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* also for each writer's memtable */
static LIST_HEAD(, sc_slate) writers;
static uint64_t total_bytes;

int sc_slate_flush(struct sc_slate *db, struct sc_ffi_call *call)
{
	enum { FLUSH_MEMTABLE = 1 };

	return sc_ffi_await(call, SC_FFI_CALL(db, flush_with_options, db->handle,
					      sc_ffi_int(4, FLUSH_MEMTABLE)));
}

/* A failure loses nothing: the commits are in the WAL. */
static void *run_flush(void *arg)
{
	struct sc_ffi_call call = sc_slate_call(arg, "cannot flush", NULL);

	call.timeout_ms = SC_SLATE_BACKGROUND_MS;
	(void)sc_slate_flush(arg, &call);
	return NULL;
}

static void forget_bytes(struct sc_slate_memtable *m)
{
	total_bytes -= m->bytes;
	m->bytes = 0;
}

static bool is_flushing(struct sc_slate_memtable *m)
{
	m->has_flusher = m->has_flusher && pthread_tryjoin_np(m->flusher, NULL) != 0;
	return m->has_flusher;
}

static void start_flush(struct sc_slate *db)
{
	struct sc_slate_memtable *m = &db->memtable;

	m->has_flusher = sc_thread_start(&m->flusher, run_flush, db) == 0;
	m->commits = 0;
	forget_bytes(m);
}

static void flush_largest(void)
{
	struct sc_slate *largest = LIST_FIRST(&writers);

	for (struct sc_slate *db = largest; db; db = LIST_NEXT(db, memtable.link))
		if (db->memtable.bytes > largest->memtable.bytes)
			largest = db;
	if (largest && !is_flushing(&largest->memtable))
		start_flush(largest);
}

void sc_slate_memtable_init(struct sc_slate *db)
{
	pthread_mutex_lock(&lock);
	/* The first commit flushes what was replayed, so that crashes do not add up. */
	db->memtable.commits = WAL_COMMITS_MAX;
	LIST_INSERT_HEAD(&writers, db, memtable.link);
	pthread_mutex_unlock(&lock);
}

void sc_slate_memtable_add(struct sc_slate *db, uint64_t bytes)
{
	struct sc_slate_memtable *m = &db->memtable;

	pthread_mutex_lock(&lock);
	m->bytes += bytes;
	total_bytes += bytes;
	if (m->bytes >= SC_SLATE_MEMTABLE_BYTES)
		forget_bytes(m);
	if (++m->commits >= WAL_COMMITS_MAX && !is_flushing(m))
		start_flush(db);
	if (total_bytes > BUDGET_BYTES)
		flush_largest();
	pthread_mutex_unlock(&lock);
}

void sc_slate_memtable_done(struct sc_slate *db)
{
	pthread_mutex_lock(&lock);
	LIST_REMOVE(db, memtable.link);
	forget_bytes(&db->memtable);
	pthread_mutex_unlock(&lock);
	if (db->memtable.has_flusher)
		pthread_join(db->memtable.flusher, NULL);
}
