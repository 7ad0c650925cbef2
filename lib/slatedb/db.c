/* slatedb/db.c: the life of a database: opening, poisoning, closing. */
#include <stdlib.h>

#include "base/file.h"
#include "base/thread.h"
#include "slatedb/db_internal.h"

#define TIMEOUT_MS 10000
#define OPEN_TIMEOUT_MS 60000

static bool is_poisoned(void *arg)
{
	struct sc_slate *db = arg;

	return db->poisoned;
}

struct sc_ffi_call sc_slate_call(struct sc_slate *db, const char *tried, struct sc_err *err)
{
	return (struct sc_ffi_call){
		.tried = tried,
		.url = db->place.shown,
		.err = err,
		.timeout_ms = db->timeout_ms,
		.stop = is_poisoned,
		.stop_arg = db,
	};
}

void sc_slate_poison(struct sc_slate *db, const struct sc_err *cause)
{
	pthread_mutex_lock(&db->poison_lock);
	if (!db->poisoned) {
		db->failure = *cause;
		/* Callers take SC_E_DATA to mean one damaged row, and nothing written. */
		if (cause->code == SC_E_DATA)
			db->failure.code = SC_E_IO;
		db->poisoned = true;
	}
	pthread_mutex_unlock(&db->poison_lock);
}

int sc_slate_failure(struct sc_slate *db, struct sc_err *err)
{
	if (!db->poisoned)
		return 0;
	if (err)
		*err = db->failure;
	return db->failure.code;
}

int sc_slate_check(struct sc_slate *db, struct sc_err *err)
{
	struct sc_err cause;
	struct sc_ffi_call call = sc_slate_call(db, "cannot use", &cause);
	sc_ffi_buffer status = { 0 };

	if (!db->read_only && !db->poisoned)
		status = SC_FFI_CALL(db, status, db->handle, SC_FFI_INFALLIBLE);
	/* A sequence number of 8 bytes, then the optional reason for closing. */
	if (status.len > 8 && status.data[8]) {
		/* Any call now fails at once, with the error of the task that closed it. */
		if (sc_ffi_await(&call, SC_FFI_CALL(db, flush, db->handle)) == 0)
			sc_ffi_fail(&call, SC_E_IO, "SlateDB has closed it");
		sc_slate_poison(db, &cause);
	}
	sc_ffi_free(&status);
	return sc_slate_failure(db, err);
}

void sc_slate_abandon(struct sc_slate *db)
{
	struct sc_err cause;
	struct sc_ffi_call call = sc_slate_call(db, "cannot use", &cause);

	sc_ffi_fail(&call, SC_E_UNAVAILABLE, "this process no longer owns it");
	sc_slate_poison(db, &cause);
}

static void free_db(struct sc_slate *db)
{
	pthread_mutex_destroy(&db->poison_lock);
	sc_place_done(&db->place);
	free(db);
}

int sc_slate_open(const char *url, const struct sc_slate_settings *settings,
		  struct sc_slate **ret_db, struct sc_err *err)
{
	struct sc_ffi_call call = {
		.tried = "cannot open",
		.err = err,
		.timeout_ms = settings->open_timeout_ms ? settings->open_timeout_ms
							: OPEN_TIMEOUT_MS,
		.stop = settings->stop,
		.stop_arg = settings->stop_arg,
		.starts_threads = true,
	};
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
		rc = sc_slate_build(&call, &db->place, settings, &db->handle);
	if (rc == 0 && !db->read_only)
		sc_slate_memtable_init(db);
	if (rc < 0)
		free_db(db);
	else
		*ret_db = db;
	return rc;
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
