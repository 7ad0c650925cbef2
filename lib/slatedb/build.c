/* slatedb/build.c: how sc configures a writer and a reader. */
#include <limits.h>
#include <sys/param.h>

#include "slatedb/db_internal.h"
#include "slatedb/recorder.h"

#define BLOCK_CACHE_BYTES (64U << 20) /* shared by all databases of the process */
#define DISK_CACHE_BYTES (1U << 30)
#define READER_MEMTABLE_BYTES (64U << 20)
#define READER_POLL_MS (UINT64_C(30) * 24 * 3600 * 1000)
#define READER_RETRIES 3
#define OPEN_TIMEOUT_MS 60000

enum { READER_FOLLOW_LATEST = 3 };

/*
 * Values are JSON. Garbage collection keeps its defaults, which never delete a WAL fence: without
 * its fence, a paused writer could acknowledge writes that no successor reads.
 */
static const char *const tuning[][2] = {
	{ "flush_interval", "null" },        /* every commit flushes */
	{ "object_store_max_retries", "3" }, /* each is a series of HTTP retries */
	/* Frequent memtable flushes make many small tables, which must not stall writes. */
	{ "l0_max_ssts", "64" },
	{ "l0_max_ssts_per_key", "64" },
	{ "min_filter_keys", "1" },
	{ "compactor_options.max_concurrent_compactions", "2" },
	{ "compactor_options.worker.max_concurrent_compactions", "2" },
	{ "compactor_options.worker.max_subcompactions", "1" },
	/* The writer should not have to download what it has just uploaded. */
	{ "object_store_cache_options.cache_on_flush", "true" },
	{ "object_store_cache_options.cache_on_compaction", "true" },
	{ "object_store_cache_options.part_size_bytes", "1048576" },
	/* The cache's periodic scan outlives a closed database, and keeps these open for good. */
	{ "object_store_cache_options.max_open_file_handles", "2" },
};

/* A process with many databases gives each a part of `alone`, but at least `least`. */
static const struct {
	const char *key;
	uint64_t alone, least;
} budgets[] = {
	{ "l0_sst_size_bytes", SC_SLATE_MEMTABLE_BYTES,
	  SC_SLATE_MEMTABLE_BYTES }, /* see memtable.c */
	{ "max_unflushed_bytes", 128 << 20, 2 * SC_SLATE_MEMTABLE_BYTES },
	{ "compactor_options.worker.max_sst_size", 64 << 20, 4 << 20 },
	{ "compactor_options.worker.max_fetch_tasks", 2, 1 },
	{ "compactor_options.worker.bytes_to_fetch", 2 << 20, 256 << 10 },
};

/* Such a process also polls less. A writer only learns of finished compactions later. */
static const char *const shared_tuning[][2] = {
	{ "manifest_poll_interval", "\"5s\"" },
	{ "compactor_options.commit_compacted_interval", "\"5s\"" },
};

static uint64_t block_cache;
static atomic_uint_fast64_t cache_users; /* each database needs an id of its own in the cache */

static void create_block_cache(void)
{
	sc_ffi_buffer options = sc_ffi_new(10);

	sc_ffi_put_int(&options, 8, BLOCK_CACHE_BYTES);
	sc_ffi_put_int(&options, 2, 0); /* no time to live, no idle time */
	block_cache = sc_slate_api.dbcache_new_moka_cache(options, SC_FFI_INFALLIBLE);
}

static int set(struct sc_ffi_call *call, uint64_t config, const char *key, const char *json)
{
	sc_ffi_status status = { 0 };

	SC_FFI_CALL(settings, set, config, sc_ffi_string(key), sc_ffi_string(json), &status);
	return sc_ffi_check(call, &status);
}

static int set_disk_cache(struct sc_ffi_call *call, uint64_t config,
			  const struct sc_slate_settings *settings)
{
	char directory[2 * PATH_MAX] = "", size[21] = "";
	struct sc_bytes json = sc_bytes_fixed(directory, sizeof(directory) - 1);
	int rc;

	if (sc_bytes_put_json(&json, sc_span_str(settings->cache_dir)) < 0)
		return sc_ffi_fail(call, SC_E_CONFIG, "the path of its cache is too long");
	sc_u64_digits(size, settings->cache_bytes ? settings->cache_bytes : DISK_CACHE_BYTES);
	rc = set(call, config, "object_store_cache_options.root_folder", directory);
	return rc < 0 ? rc
		      : set(call, config, "object_store_cache_options.max_cache_size_bytes", size);
}

static int set_budgets(struct sc_ffi_call *call, uint64_t config, unsigned databases)
{
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < SC_COUNT(budgets); i++) {
		char number[21] = "";

		sc_u64_digits(number, MAX(budgets[i].alone / databases, budgets[i].least));
		rc = set(call, config, budgets[i].key, number);
	}
	for (size_t i = 0; rc == 0 && databases > 1 && i < SC_COUNT(shared_tuning); i++)
		rc = set(call, config, shared_tuning[i][0], shared_tuning[i][1]);
	return rc;
}

static int build_writer(struct sc_ffi_call *call, const char *path, uint64_t store,
			const struct sc_slate_settings *settings, uint64_t *ret_handle)
{
	uint64_t config = sc_slate_api.settings_default(SC_FFI_INFALLIBLE), builder;
	int rc = settings->cache_dir ? set_disk_cache(call, config, settings) : 0;

	for (size_t i = 0; rc == 0 && i < SC_COUNT(tuning); i++)
		rc = set(call, config, tuning[i][0], tuning[i][1]);
	if (rc == 0)
		rc = set_budgets(call, config, MAX(settings->databases, 1));
	builder = sc_slate_api.dbbuilder_new(sc_ffi_string(path), store, SC_FFI_INFALLIBLE);
	SC_FFI_CALL(dbbuilder, with_settings, builder, config, SC_FFI_INFALLIBLE);
	SC_FFI_CALL(dbbuilder, with_db_cache, builder, SC_FFI_CLONE(dbcache, block_cache),
		    ++cache_users, SC_FFI_INFALLIBLE);
	if (settings->recorder)
		SC_FFI_CALL(dbbuilder, with_metrics_recorder, builder,
			    sc_slate_recorder_interface(settings->recorder), SC_FFI_INFALLIBLE);
	if (rc == 0)
		rc = sc_ffi_await_handle(call, SC_FFI_CALL(dbbuilder, build, builder), ret_handle);
	SC_FFI_FREE(dbbuilder, builder);
	return rc;
}

static int build_reader(struct sc_ffi_call *call, const char *path, uint64_t store,
			uint64_t *ret_handle)
{
	uint64_t builder = sc_slate_api.dbreaderbuilder_new(sc_ffi_string(path), store,
							    SC_FFI_INFALLIBLE);
	sc_ffi_buffer options = sc_ffi_new(30);

	sc_ffi_put_int(&options, 8, READER_POLL_MS);
	sc_ffi_put_int(&options, 8, 4 * READER_POLL_MS); /* checkpoint lifetime: unused */
	sc_ffi_put_int(&options, 8, READER_MEMTABLE_BYTES);
	sc_ffi_put_int(&options, 1, false); /* skip the WAL */
	sc_ffi_put_int(&options, 1, true);
	sc_ffi_put_int(&options, 4, READER_RETRIES);
	SC_FFI_CALL(dbreaderbuilder, with_options, builder, options, SC_FFI_INFALLIBLE);
	/* The only mode that needs no checkpoint, and so no permission to write. */
	SC_FFI_CALL(dbreaderbuilder, with_reader_mode, builder, sc_ffi_int(4, READER_FOLLOW_LATEST),
		    SC_FFI_INFALLIBLE);
	SC_FFI_CALL(dbreaderbuilder, with_db_cache, builder, SC_FFI_CLONE(dbcache, block_cache),
		    ++cache_users, SC_FFI_INFALLIBLE);
	return sc_ffi_await_handle(call, sc_slate_api.dbreaderbuilder_build(builder), ret_handle);
}

struct sc_ffi_call sc_slate_opening(const struct sc_slate_settings *settings, struct sc_err *err)
{
	return (struct sc_ffi_call){
		.tried = "cannot open",
		.err = err,
		.timeout_ms = settings->open_timeout_ms ? settings->open_timeout_ms
							: OPEN_TIMEOUT_MS,
		.stop = settings->stop,
		.stop_arg = settings->stop_arg,
		.starts_threads = true,
	};
}

int sc_slate_build(struct sc_ffi_call *call, const struct sc_place *place,
		   const struct sc_slate_settings *settings, uint64_t *ret_handle)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;
	const char *path = sc_slate_path(place);
	uint64_t store;
	int rc = sc_slate_bucket(call, place, &store);

	if (rc < 0)
		return rc;
	pthread_once(&once, create_block_cache);
	return settings->read_only ? build_reader(call, path, store, ret_handle)
				   : build_writer(call, path, store, settings, ret_handle);
}
