/* What the stores in directories and in buckets share: the handle and the lock of its directory. */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/file.h"
#include "base/owner.h"
#include "sc/store_internal.h"

struct sc_streams *sc_api_store_new(const struct sc_api_backend *backend)
{
	struct sc_streams *store = sc_calloc(1, sizeof(*store));

	if (!store)
		return NULL;
	store->backend = backend;
	store->lock_fd = -1;
	pthread_mutex_init(&store->mutex, NULL);
	return store;
}

static void record_failure(void *arg, const struct sc_err *err)
{
	struct sc_streams *store = arg;

	pthread_mutex_lock(&store->mutex);
	store->failure = *err;
	pthread_mutex_unlock(&store->mutex);
}

/* Callers block and lend their own memory, so nothing queues up that would need a limit. */
struct sc_ds_settings sc_api_store_settings(struct sc_streams *store)
{
	return (struct sc_ds_settings){
		.stream_inflight_max = UINT64_MAX,
		.inflight_max = UINT64_MAX,
		.trouble = record_failure,
		.arg = store,
	};
}

/* The lock of sc-streams serve: an engine does not wake the readers of another. */
int sc_api_store_lock(struct sc_streams *store, const char *directory, struct sc_err *err)
{
	char path[PATH_MAX], model[PATH_MAX];

	(void)snprintf(path, sizeof(path), "%s/serving", directory);
	(void)snprintf(model, sizeof(model), "%s/streams.mdb", directory);
	store->lock_fd = sc_owner_open(path, O_RDWR, 0644, model);
	if (store->lock_fd >= 0 &&
	    fcntl(store->lock_fd, F_OFD_SETLK, &(struct flock){ .l_type = F_WRLCK }) == 0)
		return 0;
	if (errno != EAGAIN) {
		sc_err_sys(err, SC_E_IO, errno, "cannot lock");
		return sc_err_on(err, "file", path);
	}
	sc_err_set(err, SC_E_BUSY, "cannot open", "a server or another handle has it open");
	sc_err_on(err, store->cache ? "cache directory" : "store", directory);
	return sc_err_next(err, "stop the server, or share one handle");
}

void sc_api_store_free(struct sc_streams *store)
{
	if (!store)
		return;
	store->backend->close(store->state);
	if (store->lock_fd >= 0) /* a forked child would otherwise keep the lock */
		fcntl(store->lock_fd, F_OFD_SETLK, &(struct flock){ .l_type = F_UNLCK });
	sc_close(&store->lock_fd);
	pthread_mutex_destroy(&store->mutex);
	free(store->url);
	free(store->cache);
	free(store);
}
