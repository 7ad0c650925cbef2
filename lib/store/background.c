/* store/background.c: see store/background.h. */
#include "store/background.h"

#include <stdlib.h>
#include <sys/param.h>
#include <sys/resource.h>

#include "base/clock.h"
#include "base/sys.h"
#include "base/thread.h"
#include "net/http/libcurl.h"
#include "store/store_internal.h"

#define MEMORY_MAX (48U << 20)
#define OVERHEAD_BYTES (32U << 10) /* libcurl's own memory for a finished request */
#define REQUESTS_MAX 32
#define DESCRIPTOR_SHARE 32 /* at most one connection for this many allowed descriptors */
#define POLL_MS 50
#define IDLE_MS 60000
/* Below this rate the caller stops waiting, so that its own request and time limits decide. */
#define PATIENCE_US 1000000
#define PATIENCE_BYTES 1024

struct sc_download {
	struct sc_download *next;
	struct sc_transfer *transfer;
	const struct sc_answer *answer; /* NULL unless it has succeeded */
	bool added;                     /* to the multi handle */
	bool finished, dropped;
	size_t cost_bytes;
	char data[];
};

/* Held while the thread starts or ends. It is locked before pool.lock. */
static pthread_mutex_t lifetime = PTHREAD_MUTEX_INITIALIZER;
static unsigned users;

static struct {
	const struct sc_libcurl *lib;
	CURLM *multi;
	pthread_t thread;
	size_t requests_max;
	atomic_size_t bytes;
	pthread_mutex_t lock; /* for what follows, and for the flags of each download */
	pthread_cond_t changed;
	struct sc_download *running; /* oldest first; only the thread removes entries */
	size_t requests;
	bool closing;
} pool = { .lock = PTHREAD_MUTEX_INITIALIZER, .changed = PTHREAD_COND_INITIALIZER };

static void download_free(struct sc_download *download)
{
	pool.bytes -= download->cost_bytes;
	sc_request_transfer_free(download->transfer);
	free(download);
}

/* Called with the lock, which it releases while libcurl may wait for a name lookup. */
static void finish(struct sc_download **link, bool complete)
{
	struct sc_download *download = *link;

	*link = download->next;
	pthread_mutex_unlock(&pool.lock);
	pool.lib->multi_remove_handle(pool.multi, sc_request_transfer_handle(download->transfer));
	if (complete)
		download->answer = sc_request_transfer_answer(download->transfer);
	pthread_mutex_lock(&pool.lock);
	pool.requests--;
	download->finished = true;
	if (download->dropped)
		download_free(download);
	pthread_cond_broadcast(&pool.changed);
}

static void finish_completed(void)
{
	const CURLMsg *message;
	int left;

	while ((message = pool.lib->multi_info_read(pool.multi, &left))) {
		struct sc_download **link = &pool.running;

		while (sc_request_transfer_handle((*link)->transfer) != message->easy_handle)
			link = &(*link)->next;
		finish(link, message->data.result == CURLE_OK);
	}
}

static void add_and_cancel(void)
{
	for (struct sc_download **link = &pool.running; *link;) {
		struct sc_download *download = *link;
		CURL *curl = sc_request_transfer_handle(download->transfer);

		if (!download->added && !download->dropped)
			download->added = pool.lib->multi_add_handle(pool.multi, curl) == CURLM_OK;
		if (download->added && !download->dropped)
			link = &download->next;
		else
			finish(link, false);
	}
}

static void *run(void *arg)
{
	int active;

	pthread_mutex_lock(&pool.lock);
	while (!pool.closing || pool.running) {
		pthread_mutex_unlock(&pool.lock);
		pool.lib->multi_poll(pool.multi, NULL, 0, IDLE_MS, NULL);
		pool.lib->multi_perform(pool.multi, &active);
		pthread_mutex_lock(&pool.lock);
		finish_completed();
		add_and_cancel();
	}
	pthread_mutex_unlock(&pool.lock);
	return arg;
}

static bool start_thread(void)
{
	struct rlimit files;
	struct sc_err ignored;

	if (getrlimit(RLIMIT_NOFILE, &files) < 0 || sc_libcurl_load(&pool.lib, &ignored) < 0)
		return false;
	pool.requests_max = MIN(files.rlim_cur / DESCRIPTOR_SHARE, REQUESTS_MAX);
	pool.closing = false;
	pool.multi = pool.requests_max ? pool.lib->multi_init() : NULL;
	if (!pool.multi)
		return false;
	pool.lib->multi_setopt(pool.multi, CURLMOPT_MAXCONNECTS, (long)pool.requests_max);
	/* Waking fails if libcurl could not create its socket pair. */
	if (pool.lib->multi_wakeup(pool.multi) == CURLM_OK &&
	    sc_thread_start(&pool.thread, run, NULL) == 0)
		return true;
	pool.lib->multi_cleanup(pool.multi);
	return false;
}

bool sc_background_open(void)
{
	bool runs;

	pthread_mutex_lock(&lifetime);
	runs = users > 0 || start_thread();
	users += runs;
	pthread_mutex_unlock(&lifetime);
	return runs;
}

void sc_background_close(void)
{
	pthread_mutex_lock(&lifetime);
	if (--users == 0) {
		pthread_mutex_lock(&pool.lock);
		pool.closing = true;
		pthread_mutex_unlock(&pool.lock);
		pool.lib->multi_wakeup(pool.multi);
		pthread_join(pool.thread, NULL);
		pool.lib->multi_cleanup(pool.multi);
	}
	pthread_mutex_unlock(&lifetime);
}

static struct sc_download *download_new(struct sc_store *store, const char *key, uint64_t at,
					size_t len)
{
	struct sc_download *download = sc_malloc(sizeof(*download) + len);

	if (!download)
		return NULL;
	*download = (struct sc_download){ .cost_bytes = len + OVERHEAD_BYTES };
	pool.bytes += download->cost_bytes;
	download->transfer = sc_fetch_prepare(store, key, at, len, download->data);
	if (download->transfer)
		return download;
	download_free(download);
	return NULL;
}

struct sc_download *sc_background_start(struct sc_store *store, const char *key, uint64_t at,
					size_t len, size_t held_bytes)
{
	struct sc_download *download = NULL;
	struct sc_download **link = &pool.running;

	pthread_mutex_lock(&pool.lock);
	if (pool.requests < pool.requests_max && pool.bytes + len + held_bytes <= MEMORY_MAX)
		download = download_new(store, key, at, len);
	if (download) {
		while (*link)
			link = &(*link)->next;
		*link = download;
		pool.requests++;
	}
	pthread_mutex_unlock(&pool.lock);
	if (download)
		pool.lib->multi_wakeup(pool.multi);
	return download;
}

static bool finishes_soon(const struct sc_download *download)
{
	bool finished;

	pthread_mutex_lock(&pool.lock);
	if (!download->finished)
		sc_cond_wait_ms(&pool.changed, &pool.lock, POLL_MS);
	finished = download->finished;
	pthread_mutex_unlock(&pool.lock);
	return finished;
}

const char *sc_background_wait(struct sc_download *download,
			       const struct sc_store_settings *settings,
			       const struct sc_answer **ret_answer)
{
	uint64_t seen = sc_request_transfer_moved(download->transfer);
	int64_t moved_us = sc_mono_us();

	do {
		uint64_t moved = sc_request_transfer_moved(download->transfer);

		if (moved >= seen + PATIENCE_BYTES) {
			seen = moved;
			moved_us = sc_mono_us();
			sc_store_watch_moved(settings->watch);
		}
		if (!sc_request_wait(settings, 0) || sc_mono_us() - moved_us > PATIENCE_US)
			return NULL;
	} while (!finishes_soon(download));
	*ret_answer = download->answer;
	return download->answer ? download->data : NULL;
}

void sc_background_drop(struct sc_download *download)
{
	bool finished;

	pthread_mutex_lock(&pool.lock);
	finished = download->finished;
	download->dropped = true;
	pthread_mutex_unlock(&pool.lock);
	if (finished)
		download_free(download);
	else
		pool.lib->multi_wakeup(pool.multi);
}
