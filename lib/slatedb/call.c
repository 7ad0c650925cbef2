/* slatedb/call.c: arguments, errors and futures of the library. */
#include "slatedb/call.h"

#include <semaphore.h>
#include <signal.h>
#include <sys/param.h>
#include <time.h>

#include "base/clock.h"
#include "base/endian.h"
#include "base/peer.h"

#define STOP_POLL_NS 50000000
#define NO_MANIFEST "failed to find latest transactional object" /* has no code of its own */
#define CLOCK_BEHIND "invalid clock tick"                        /* likewise */

enum { STATUS_ERROR = 1 };
enum { ERROR_CLOSED = 2, ERROR_UNAVAILABLE, ERROR_INVALID, ERROR_DATA };
enum { CLOSED_FENCED = 2 };

sc_ffi_buffer sc_ffi_new(size_t capacity)
{
	sc_ffi_buffer buffer = sc_slate_api.buffer_alloc(capacity, SC_FFI_INFALLIBLE);

	buffer.len = 0;
	return buffer;
}

void sc_ffi_free(sc_ffi_buffer *buffer)
{
	if (buffer->data)
		sc_slate_api.buffer_free(*buffer, SC_FFI_INFALLIBLE);
	*buffer = (sc_ffi_buffer){ 0 };
}

void sc_ffi_put_int(sc_ffi_buffer *buffer, size_t len, uint64_t value)
{
	sc_put_be(buffer->data + buffer->len, len, value);
	buffer->len += len;
}

static void put_raw(sc_ffi_buffer *buffer, struct sc_span bytes)
{
	if (bytes.len)
		memcpy(buffer->data + buffer->len, bytes.data, bytes.len);
	buffer->len += bytes.len;
}

void sc_ffi_put_bytes(sc_ffi_buffer *buffer, struct sc_span bytes)
{
	sc_ffi_put_int(buffer, 4, bytes.len);
	put_raw(buffer, bytes);
}

sc_ffi_buffer sc_ffi_int(size_t len, uint64_t value)
{
	sc_ffi_buffer buffer = sc_ffi_new(len);

	sc_ffi_put_int(&buffer, len, value);
	return buffer;
}

sc_ffi_buffer sc_ffi_bytes(struct sc_span bytes)
{
	sc_ffi_buffer buffer = sc_ffi_new(4 + bytes.len);

	sc_ffi_put_bytes(&buffer, bytes);
	return buffer;
}

sc_ffi_buffer sc_ffi_string(const char *text)
{
	sc_ffi_buffer buffer = sc_ffi_new(strlen(text));

	put_raw(&buffer, sc_span_str(text));
	return buffer;
}

uint64_t sc_ffi_take_int(struct sc_span *rest, size_t len)
{
	uint64_t value = rest->len < len ? 0 : sc_get_be(rest->data, len);

	*rest = sc_span_skip(*rest, MIN(rest->len, len));
	return value;
}

struct sc_span sc_ffi_take_bytes(struct sc_span *rest)
{
	size_t len = sc_ffi_take_int(rest, 4);
	struct sc_span bytes = sc_span(rest->data, MIN(len, rest->len));

	*rest = sc_span_skip(*rest, bytes.len);
	return bytes;
}

static int fail(struct sc_ffi_call *call, int code, struct sc_span reason)
{
	sc_err_set(call->err, code, call->tried, "%s", "");
	/* SlateDB includes the response of the object store. */
	sc_peer_quote(call->err, "%.*s", (int)reason.len, reason.len ? reason.data : "");
	sc_err_on(call->err, "database", call->url);
	if (code == SC_E_DATA)
		sc_err_next(call->err, "stop all nodes and restore the store from a backup; for a "
				       "log, you can instead run sc-log detach on its newest "
				       "replica and attach that to a new store");
	/* SlateDB sometimes notices while it opens, before sc_slate_check_clock can. */
	if (reason.len && memmem(reason.data, reason.len, CLOCK_BEHIND, strlen(CLOCK_BEHIND)))
		sc_err_next(call->err, SC_SLATE_CLOCK_ADVICE);
	return code;
}

int sc_ffi_fail(struct sc_ffi_call *call, int code, const char *reason)
{
	return fail(call, code, sc_span_str(reason));
}

static int decode_error(struct sc_ffi_call *call, struct sc_span rest)
{
	uint64_t kind = sc_ffi_take_int(&rest, 4);
	int code = SC_E_IO;

	if (kind == ERROR_CLOSED && sc_ffi_take_int(&rest, 4) == CLOSED_FENCED)
		return sc_ffi_fail(call, SC_E_STALE,
				   "the bucket reported a conflict: another writer has taken it "
				   "over, or the server gave a transient 409");
	if (kind == ERROR_DATA && memmem(rest.data, rest.len, NO_MANIFEST, strlen(NO_MANIFEST)))
		return sc_ffi_fail(call, SC_E_NOLOG, "it does not exist");
	if (kind == ERROR_UNAVAILABLE)
		code = SC_E_UNAVAILABLE;
	else if (kind == ERROR_INVALID)
		code = SC_E_CONFIG;
	else if (kind == ERROR_DATA)
		code = SC_E_DATA;
	return fail(call, code, sc_ffi_take_bytes(&rest));
}

int sc_ffi_check(struct sc_ffi_call *call, sc_ffi_status *status)
{
	struct sc_span error = sc_span(status->error.data, status->error.len);
	int rc;

	if (!status->code)
		return 0;
	rc = status->code == STATUS_ERROR ? decode_error(call, error)
					  : fail(call, SC_E_INTERNAL, error);
	sc_ffi_free(&status->error);
	return rc;
}

struct waiter {
	sem_t woken;
	bool poll_again;
};

/* Called exactly once for each poll, from any thread. */
static void wake(uint64_t arg, int8_t poll_again)
{
	struct waiter *waiter =
		(struct waiter *)(uintptr_t)arg; /* NOLINT(performance-no-int-to-ptr) */

	waiter->poll_again = poll_again;
	sem_post(&waiter->woken);
}

static bool wait_briefly(struct waiter *waiter)
{
	struct timespec until;

	clock_gettime(CLOCK_MONOTONIC, &until);
	until.tv_nsec += STOP_POLL_NS;
	until.tv_sec += until.tv_nsec / 1000000000;
	until.tv_nsec %= 1000000000;
	return sem_clockwait(&waiter->woken, CLOCK_MONOTONIC, &until) == 0;
}

static int check_deadline(struct sc_ffi_call *call)
{
	if (call->stop && call->stop(call->stop_arg))
		return sc_ffi_fail(call, SC_E_TIMEOUT, "the operation was cancelled");
	if (call->waited_us / 1000 < call->timeout_ms)
		return 0;
	sc_err_set(call->err, SC_E_TIMEOUT, call->tried, "no response within %lld ms",
		   (long long)call->timeout_ms);
	sc_err_on(call->err, "database", call->url);
	sc_err_next(call->err, "check that the bucket is reachable");
	return SC_E_TIMEOUT;
}

static void poll_future(const struct sc_ffi_call *call, const struct sc_ffi_future *type,
			uint64_t future, struct waiter *waiter)
{
	sigset_t all, before;

	if (!call->starts_threads) {
		type->poll(future, wake, (uintptr_t)waiter);
		return;
	}
	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &before);
	type->poll(future, wake, (uintptr_t)waiter);
	pthread_sigmask(SIG_SETMASK, &before, NULL);
}

static int wait_until_ready(struct sc_ffi_call *call, const struct sc_ffi_future *type,
			    uint64_t future)
{
	int64_t started_us = sc_mono_us() - call->waited_us;
	struct waiter waiter;
	bool woken = true;
	int rc = 0;

	sem_init(&waiter.woken, 0, 0);
	while (rc == 0) {
		if (woken)
			poll_future(call, type, future, &waiter);
		woken = wait_briefly(&waiter);
		call->waited_us = sc_mono_us() - started_us;
		if (woken && !waiter.poll_again)
			break;
		rc = check_deadline(call);
	}
	/* Cancelling delivers the outstanding callback, which must not outlive the waiter. */
	if (rc < 0)
		type->cancel(future);
	while (!woken)
		woken = wait_briefly(&waiter);
	sem_destroy(&waiter.woken);
	return rc;
}

int sc_ffi_await(struct sc_ffi_call *call, uint64_t future)
{
	sc_ffi_status status = { 0 };
	int rc = wait_until_ready(call, &sc_slate_api.future_void, future);

	if (rc == 0)
		sc_slate_api.complete_void(future, &status);
	sc_slate_api.future_void.release(future);
	return rc < 0 ? rc : sc_ffi_check(call, &status);
}

int sc_ffi_await_handle(struct sc_ffi_call *call, uint64_t future, uint64_t *ret_handle)
{
	sc_ffi_status status = { 0 };
	int rc = wait_until_ready(call, &sc_slate_api.future_u64, future);

	if (rc == 0)
		*ret_handle = sc_slate_api.complete_u64(future, &status);
	sc_slate_api.future_u64.release(future);
	return rc < 0 ? rc : sc_ffi_check(call, &status);
}

int sc_ffi_await_buffer(struct sc_ffi_call *call, uint64_t future, sc_ffi_buffer *ret_buffer)
{
	sc_ffi_status status = { 0 };
	int rc = wait_until_ready(call, &sc_slate_api.future_rust_buffer, future);

	if (rc == 0)
		*ret_buffer = sc_slate_api.complete_rust_buffer(future, &status);
	sc_slate_api.future_rust_buffer.release(future);
	return rc < 0 ? rc : sc_ffi_check(call, &status);
}
