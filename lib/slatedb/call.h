/* slatedb/call.h: arguments, errors and futures of the library, as blocking calls with deadlines. */
#ifndef SC_SLATEDB_CALL_H
#define SC_SLATEDB_CALL_H

#include "base/bytes.h"
#include "base/err.h"
#include "slatedb/api.h"

#define SC_FFI_INFALLIBLE (&(sc_ffi_status){ 0 })
#define SC_FFI_CLONE(type, handle) sc_slate_api.type.clone(handle, SC_FFI_INFALLIBLE)
#define SC_FFI_FREE(type, handle) sc_slate_api.type.release(handle, SC_FFI_INFALLIBLE)
/* Calls a method without consuming HANDLE. */
#define SC_FFI_CALL(type, method, handle, ...) \
	sc_slate_api.type##_##method(SC_FFI_CLONE(type, handle), ##__VA_ARGS__)

/* Buffers do not grow. The library ends the process if it has no memory for one. */
sc_ffi_buffer sc_ffi_new(size_t capacity);
void sc_ffi_free(sc_ffi_buffer *buffer);
void sc_ffi_put_int(sc_ffi_buffer *buffer, size_t len, uint64_t value);
void sc_ffi_put_bytes(sc_ffi_buffer *buffer, struct sc_span bytes);
sc_ffi_buffer sc_ffi_int(size_t len, uint64_t value);
sc_ffi_buffer sc_ffi_bytes(struct sc_span bytes);
sc_ffi_buffer sc_ffi_string(const char *text);
/* These remove an integer of LEN bytes, or a length and its bytes, from the front of REST. */
uint64_t sc_ffi_take_int(struct sc_span *rest, size_t len);
struct sc_span sc_ffi_take_bytes(struct sc_span *rest);

/* One operation, which may be several calls under one deadline. */
struct sc_ffi_call {
	const char *tried, *url; /* for errors */
	struct sc_err *err;
	int64_t timeout_ms, waited_us;
	bool (*stop)(void *arg); /* polled while waiting; may be NULL */
	void *stop_arg;
	bool starts_threads;     /* they inherit a mask that blocks all signals */
};

#define SC_SLATE_CLOCK_ADVICE \
	"synchronize the clocks of all nodes; if the last writer's was ahead, wait until that time, " \
	"or see CLOCKS in sc-cluster(7)"

/* These set the call's error and return its code. The second returns 0 on success. */
int sc_ffi_fail(struct sc_ffi_call *call, int code, const char *reason);
int sc_ffi_check(struct sc_ffi_call *call, sc_ffi_status *status);

/* These consume FUTURE. SC_E_TIMEOUT: it was cancelled, but may still have an effect. */
int sc_ffi_await(struct sc_ffi_call *call, uint64_t future);
int sc_ffi_await_handle(struct sc_ffi_call *call, uint64_t future, uint64_t *ret_handle);
int sc_ffi_await_buffer(struct sc_ffi_call *call, uint64_t future, sc_ffi_buffer *ret_buffer);

#endif
