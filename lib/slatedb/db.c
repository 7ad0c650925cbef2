/* slatedb/db.c: opening and closing a database. */
#include <stdlib.h>

#include "base/file.h"
#include "base/thread.h"
#include "slatedb/db_internal.h"
#include "slatedb/wal.h"

#define TIMEOUT_MS 10000

static void free_db(struct sc_slate *db)
{
	pthread_mutex_destroy(&db->poison_lock);
	sc_place_done(&db->place);
	free(db);
}

int sc_slate_open(const char *url, const struct sc_slate_settings *settings,
		  struct sc_slate **ret_db, struct sc_err *err)
{
	struct sc_ffi_call call = sc_slate_opening(settings, err);
	struct sc_slate *db;
	int rc = sc_slate_load(err);

	if (rc < 0)
		return rc;
	db = sc_calloc(1, sizeof(*db));
	if (!db)
		return sc_err_nomem(err, "cannot open a database");
	pthread_mutex_init(&db->poison_lock, NULL);
	db->read_only = settings->read_only;
	db->timeout_ms = settings->timeout_ms ? settings->timeout_ms : TIMEOUT_MS;
	db->commit_interval_ms = settings->commit_interval_ms;
	rc = sc_place_parse(url, &db->place, err);
	call.url = db->place.shown;
	if (rc == 0)
		rc = sc_slate_wal_check(url, settings, err);
	if (rc == 0 && (settings->read_only || settings->must_exist))
		rc = sc_ffi_fail(&call, SC_E_NOLOG, "it does not exist");
	/* A writer fences the owner, so its caller must still want that after the check. */
	if (rc >= 0 && settings->stop && settings->stop(settings->stop_arg))
		rc = sc_ffi_fail(&call, SC_E_TIMEOUT, "the operation was cancelled");
	if (rc >= 0)
		rc = sc_slate_build(&call, &db->place, settings, &db->handle);
	if (rc < 0) {
		free_db(db);
		return rc;
	}
	if (!db->read_only) {
		sc_slate_memtable_init(db);
		rc = sc_slate_check_clock(db, settings->clock_wait_ms, err);
	}
	if (rc < 0) {
		sc_slate_abandon(db);
		sc_slate_close(db);
		return rc;
	}
	*ret_db = db;
	return 0;
}

/* Ends the library's background tasks, without a flush. They may be waiting for the network. */
static void *shut_down(void *arg)
{
	struct sc_slate *db = arg;
	struct sc_ffi_call call = { .timeout_ms = db->timeout_ms };

	sc_ffi_await(&call, db->read_only ? sc_slate_api.dbreader_shutdown(db->handle)
					  : sc_slate_api.db_shutdown_with_options(
						    db->handle, sc_ffi_int(1, false)));
	free_db(db);
	return NULL;
}

void sc_slate_close(struct sc_slate *db)
{
	struct sc_ffi_call call;
	pthread_t thread;
	int rc;

	if (!db)
		return;
	call = sc_slate_call(db, "cannot close", NULL);
	rc = sc_slate_check(db, NULL);
	if (rc == 0 && !db->read_only)
		rc = sc_slate_flush(db, &call);
	sc_slate_abandon(db);
	if (!db->read_only)
		sc_slate_memtable_done(db);
	if (rc < 0) {
		db->timeout_ms = SC_SLATE_BACKGROUND_MS;
		if (sc_thread_start(&thread, shut_down, db) == 0) {
			pthread_detach(thread);
			return;
		}
		db->timeout_ms = 0;
	}
	shut_down(db);
}
