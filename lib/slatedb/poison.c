/* slatedb/poison.c: after a failed write, every call on a database fails or is cancelled. */
#include "slatedb/db_internal.h"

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
