/* A store in a bucket: an embedded node, whose leases are checked around each use of an engine. */
#include <errno.h>
#include <signal.h>

#include "base/sys.h"
#include "dl/dl.h"
#include "durable/node/bucket.h"
#include "durable/node/embedded.h"
#include "sc/common_internal.h"
#include "sc/store_internal.h"

/* The defaults and limits of sc-streams. */
#define LEASE_TTL_MS 15000
#define LEASE_TTL_MIN_MS 500
#define CACHE_BYTES (UINT64_C(1) << 30)
#define CACHE_MIN_BYTES (UINT64_C(16) << 20)
#define CACHE_MAX_BYTES (UINT64_C(1) << 44)
#define COMMIT_INTERVAL_MAX_MS 5000

#define TRIED "cannot open the store"

static int check(void *node, struct sc_err *err)
{
	return sc_ds_embedded_check(node, err);
}

/* NULL after a loss. */
static struct sc_ds *enter(void *node, struct sc_span path)
{
	return check(node, NULL) == 0 ? sc_ds_embedded_acquire(node, path) : NULL;
}

/* A loss replaces any result RC. */
static int leave(void *node, int rc, struct sc_err *err)
{
	int lost = check(node, err);

	sc_ds_embedded_release(node);
	return lost < 0 ? lost : rc;
}

static int run_call(void *node, struct sc_ds_call *call, struct sc_err *err)
{
	if (!enter(node, call->request.path))
		return check(node, err);
	sc_ds_embedded_call(node, call);
	return leave(node, 0, err);
}

static int head(void *node, struct sc_span path, struct sc_ds_answer *answer, struct sc_err *err)
{
	struct sc_ds *ds = enter(node, path);

	if (!ds)
		return check(node, err);
	return leave(node, sc_ds_head(ds, path, answer, err), err);
}

static int read_stream(void *node, const struct sc_ds_request *request, struct sc_ds_reader *reader,
		       struct sc_ds_answer *answer, struct sc_err *err)
{
	struct sc_ds *ds = enter(node, request->path);

	if (!ds)
		return check(node, err);
	return leave(node, sc_ds_read(ds, request, reader, false, answer, err), err);
}

static int add_waiter(void *node, struct sc_span path, const struct sc_ds_reader *reader,
		      struct sc_ds_waiter *waiter, struct sc_err *err)
{
	struct sc_ds *ds = enter(node, path);

	if (!ds)
		return check(node, err);
	return leave(node, sc_ds_wait(ds, reader, waiter, err), err);
}

/* An engine keeps its waiters for a moment after its lease has expired. */
static void remove_waiter(void *node, struct sc_span path, struct sc_ds_waiter *waiter)
{
	struct sc_ds *ds = sc_ds_embedded_acquire(node, path);

	if (!ds)
		return;
	sc_ds_unwait(ds, waiter);
	sc_ds_embedded_release(node);
}

static int list(void *node, struct sc_span prefix,
		int (*each)(void *arg, const struct sc_ds_stream *stream), void *arg,
		struct sc_err *err)
{
	if (!enter(node, prefix))
		return check(node, err);
	return leave(node, sc_ds_embedded_list(node, prefix, each, arg, err), err);
}

/*
 * Opening and closing use libcurl in the caller's thread, and its older releases raise SIGPIPE on a
 * broken TLS connection. Returns what was newly blocked.
 */
static sigset_t block_sigpipe(void)
{
	sigset_t blocked, before;

	sigemptyset(&blocked);
	sigaddset(&blocked, SIGPIPE);
	pthread_sigmask(SIG_BLOCK, &blocked, &before);
	if (sigismember(&before, SIGPIPE))
		sigemptyset(&blocked);
	return blocked;
}

static void discard_and_unblock(const sigset_t *blocked)
{
	(void)sigtimedwait(blocked, NULL, &(struct timespec){ 0 });
	pthread_sigmask(SIG_UNBLOCK, blocked, NULL);
}

static void close_state(void *node)
{
	sigset_t blocked = block_sigpipe();

	sc_ds_embedded_close(node);
	discard_and_unblock(&blocked);
}

static const struct sc_api_backend backend = {
	.call = run_call,
	.head = head,
	.read = read_stream,
	.wait = add_waiter,
	.unwait = remove_waiter,
	.list = list,
	.check = check,
	.close = close_state,
};

static int check_options(const struct sc_ds_node_options *o, struct sc_err *err)
{
	if (o->shards > SC_DESCRIPTOR_SHARDS_MAX)
		return sc_err_set(err, SC_E_USAGE, TRIED, "shards must be at most %d",
				  SC_DESCRIPTOR_SHARDS_MAX);
	if (o->lease_ttl_ms < LEASE_TTL_MIN_MS || o->lease_ttl_ms > SC_LEASE_TTL_MAX_MS)
		return sc_err_set(err, SC_E_USAGE, TRIED, "lease_ttl_ms must be from %d to %d",
				  LEASE_TTL_MIN_MS, SC_LEASE_TTL_MAX_MS);
	if (o->commit_interval_ms > COMMIT_INTERVAL_MAX_MS)
		return sc_err_set(err, SC_E_USAGE, TRIED, "commit_interval_ms must be at most %d",
				  COMMIT_INTERVAL_MAX_MS);
	if (o->cache_bytes < CACHE_MIN_BYTES || o->cache_bytes > CACHE_MAX_BYTES)
		return sc_err_set(err, SC_E_USAGE, TRIED,
				  "cache_bytes must be from 16 MiB to 16 TiB");
	return 0;
}

static int load_slatedb(const char *url, struct sc_err *err)
{
	if (!sc_dl_is_static())
		return sc_bucket_check(url, err);
	sc_err_set(err, SC_E_CONFIG, TRIED, "a fully static program cannot load SlateDB");
	return sc_err_next(err, "link it without -static");
}

static int take_cache(struct sc_streams *store, struct sc_err *err)
{
	int rc = sc_ds_cache_create(store->cache, err);

	if (rc == SC_E_CONFIG) { /* the message is worded for the options of sc-streams */
		(void)sc_span_copy(err->tried, sizeof(err->tried),
				   SC_SPAN("cannot keep a cache in"));
		err->code = SC_E_USAGE;
	}
	return rc < 0 ? rc : sc_api_store_lock(store, store->cache, err);
}

static int open_node(struct sc_streams *store, const struct sc_streams_bucket_options *given,
		     struct sc_err *err)
{
	struct sc_ds_node_options options = {
		.store = store->url,
		.directory = store->cache,
		.shards = given->shards,
		.lease_ttl_ms = given->lease_ttl_ms ? given->lease_ttl_ms : LEASE_TTL_MS,
		.cache_bytes = given->cache_bytes ? given->cache_bytes : CACHE_BYTES,
		.commit_interval_ms = given->commit_interval_ms,
		.engine = sc_api_store_settings(store),
	};
	struct sc_ds_embedded *node = NULL;
	sigset_t blocked = block_sigpipe();
	int rc = check_options(&options, err);

	if (rc == 0)
		rc = load_slatedb(store->url, err);
	if (rc == 0)
		rc = take_cache(store, err);
	if (rc == 0)
		rc = sc_ds_embedded_open(&options, &node, err);
	discard_and_unblock(&blocked);
	store->state = node;
	return rc;
}

int sc_streams_open_bucket(const char *url, const char *cache_directory,
			   const struct sc_streams_bucket_options *options,
			   struct sc_streams **ret_store, struct sc_error *error)
{
	static const struct sc_streams_bucket_options defaults;
	struct sc_streams *store;
	struct sc_err err;
	int rc;

	if (!url || !*url || !cache_directory || !*cache_directory || !ret_store)
		return sc_api_fail_null(error, __func__);
	rc = sc_api_refuse_url(cache_directory,
			       "pass the bucket's URL first, then a local directory as its cache",
			       error);
	if (rc < 0)
		return rc;
	store = sc_api_store_new(&backend);
	if (!store)
		return sc_api_fail_errno(error, ENOMEM, TRIED);
	store->url = sc_span_dup(sc_span_str(url));
	store->cache = sc_span_dup(sc_span_str(cache_directory));
	if (store->url && store->cache)
		rc = open_node(store, options ? options : &defaults, &err);
	else
		rc = sc_err_nomem(&err, TRIED);
	if (rc < 0) {
		sc_api_store_free(store);
		return sc_api_fail(error, &err);
	}
	*ret_store = store;
	return 0;
}
